#include "tests/actors/health/played_watching.hpp"

namespace overwatch {

class SeriesKeeperTest : public watching {
protected:
  template <class Reply, class Request>
  Reply ask_keeper(const Request& request, failure* fault = nullptr) {
    auto keeper = start_keeper();
    auto response = self_->request(keeper, caf::infinite, request);
    settle();
    return receive_reply<Reply>(response, fault);
  }

  series_keeper_actor start_keeper() {
    auto router = keep(system_.spawn([this](caf::event_based_actor*) -> caf::behavior {
      return {[this](const store_series_request&) -> caf::result<store_series_reply> {
                ++requests;
                if (refuses)
                  return make_error(ec::not_leader, "no leader");
                return store_series_reply{};
              },
              [this](const series_request&) -> caf::result<series_reply> {
                ++requests;
                if (refuses)
                  return make_error(ec::unavailable, "a node did not respond");
                return elsewhere;
              }};
    }));
    series_keeper_options options;
    options.router = caf::actor_cast<partition_gateway_actor>(router);
    return keep(system_.spawn(series_keeper, std::shared_ptr<series_store>{series}, options));
  }

  void report_leader(const series_keeper_actor& keeper, const std::string& node, bool has_old_format = false) {
    caf::anon_send(keeper, leader_report{control_partition, node, node == "here", 1, {}, has_old_format});
    settle();
  }

  size_t requests = 0;
  bool refuses = false;
  series_reply elsewhere; ///< the newest batches that other servers have stored
};

TEST_F(SeriesKeeperTest, WritesPrunesAndReads) {
  series_batch batch{{{"disk", "sda", "used_percent", "%", friday, 50}}, friday};
  EXPECT_EQ(ask_keeper<series_written>(batch).problem, "");
  EXPECT_EQ(series->pruned, (std::vector<timestamp>{friday}));
  EXPECT_EQ(ask_keeper<series_reply>(series_request{"disk", "sda", "used_percent", {}, {}, {}}).points.size(), 1u);
  ask_keeper<series_written>(series_batch{{}, friday + 1min});
  EXPECT_EQ(series->batches, 1u);
}

TEST_F(SeriesKeeperTest, SkipsBatchesOfAnEdgeNodeThatAnotherServerHasStored) {
  auto keeper = start_keeper();
  auto deliver = [&](const std::vector<int>& numbers) {
    series_batch all;
    for (auto number : numbers) {
      auto time = friday + std::chrono::seconds{number};
      all.samples.push_back(
        {"system", "van", "cpu", "%", time, 1, std::make_shared<edge_batch>(edge_batch{"van", 7, time})});
    }
    auto response = self_->request(keeper, caf::infinite, std::move(all));
    settle();
    EXPECT_EQ(receive_reply<series_written>(response, nullptr).problem, "");
  };
  elsewhere.points = {{friday + 1s, 1}, {friday + 2s, 1}};
  deliver({1});
  deliver({2, 3});
  ASSERT_EQ(series->samples.size(), 1u);
  EXPECT_EQ(series->samples[0].time, friday + 3s);
  advance(30s);
  deliver({4});
  EXPECT_EQ(requests, 2u) << "a node that stays costs no request";
  advance(60s);
  refuses = true;
  deliver({5});
  EXPECT_EQ(requests, 3u);
  EXPECT_EQ(series->samples.size(), 3u) << "an unreachable server loses no sample";
}

TEST_F(SeriesKeeperTest, SaysWhatTheStoreSays) {
  series->fault = true;
  series_batch batch{{{"disk", "sda", "used_percent", "%", friday, 50}}, {}};
  EXPECT_EQ(ask_keeper<series_written>(batch).problem, "the disk is full");
  failure fault;
  ask_keeper<series_reply>(series_request{}, &fault);
  EXPECT_EQ(fault.code, ec::no_space);
}

TEST_F(SeriesKeeperTest, ReplicatesOnlyWithALeaderAndAServedFormat) {
  auto keeper = start_keeper();
  series->unsent = 1;
  report_leader(keeper, "other", true);
  advance(10s);
  report_leader(keeper, "");
  advance(10s);
  EXPECT_EQ(series->roles, (std::vector{series_role::offline, series_role::offline}));
  EXPECT_EQ(requests, 0u);
  report_leader(keeper, "other");
  advance(11s);
  EXPECT_EQ(series->roles.back(), series_role::follower);
  EXPECT_EQ(series->unsent, 0u);
  report_leader(keeper, "here");
  advance(10s);
  EXPECT_EQ(series->roles.back(), series_role::leader);
}

TEST_F(SeriesKeeperTest, PacesRequestsAndRetriesInTheNextPass) {
  auto keeper = start_keeper();
  series->unsent = 100;
  refuses = true;
  report_leader(keeper, "other");
  advance(15s);
  EXPECT_EQ(requests, 1u);
  EXPECT_EQ(series->unsent, 100u);
  refuses = false;
  advance(10s);
  EXPECT_EQ(series->unsent, 50u) << "one step each 100 ms, since 20.1 s";
}

} // namespace overwatch
