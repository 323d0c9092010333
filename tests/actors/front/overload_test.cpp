#include "actors/front/router.hpp"
#include "tests/actors/scheduling/control_node.hpp"

#include <caf/event_based_actor.hpp>
#include <gmock/gmock.h>

/// Batches beside other requests: in the limits, on a link between servers, and on their way into the Raft log.
namespace overwatch::test {

using std::chrono_literals::operator""s;
using testing::ElementsAre;

class OverloadTest : public control_node {
protected:
  void TearDown() override {
    for (const auto& x : actors)
      caf::anon_send_exit(x, caf::exit_reason::kill);
    actors.clear();
    forwarded.clear();
    settle();
  }

  static submit_request tasks(const std::string& name, size_t count, priority importance = priority::normal) {
    submit_request x;
    for (size_t i = 0; i < count; ++i) {
      auto spec = std::make_shared<task_spec>();
      spec->name = name;
      spec->task_type = "noop";
      spec->importance = importance;
      x.tasks.push_back({std::move(spec), std::make_shared<const std::string>("{}")});
    }
    return x;
  }

  /// One client sends all requests without waiting. Their responses are noted in `stored` or `refused`.
  void send(const caf::actor& to, const std::vector<submit_request>& requests) {
    system_.spawn([=, this](caf::event_based_actor* client) {
      for (const auto& x : requests) {
        const auto name = x.tasks.front().spec->name;
        client->request(to, caf::infinite, x)
          .then([=, this](const submit_reply&) { stored.push_back(name); },
                [=, this](const caf::error& why) { refused[name] = describe(why).code; });
      }
    });
  }

  caf::actor own_gateway() const { return caf::actor_cast<caf::actor>(gateway_handle); }

  /// The router of the node "own". Any other `leader` is played, and keeps its requests in `forwarded`.
  caf::actor router_with_leader(const std::string& leader, const write_load& limit = default_in_flight_limit) {
    router_options options;
    options.node = "own";
    options.clock = [this] { return time(); };
    options.max_in_flight = limit;
    const auto handle = system_.spawn(router, options);
    caf::anon_send(handle, caf::join_atom::value, control_partition,
                   caf::actor_cast<caf::strong_actor_ptr>(gateway_handle));
    if (leader != options.node) {
      actors.push_back(system_.spawn([this](caf::event_based_actor* self) -> caf::behavior {
        return {
          [this, self](const submit_request& x) -> caf::result<submit_reply> {
            arrived.push_back(x.tasks.front().spec->name);
            return forwarded[arrived.back()] = self->make_response_promise<submit_reply>();
          },
          [this](const std::string& name) { forwarded.at(name).deliver(submit_reply{}); },
        };
      }));
      peer_report peer;
      peer.node = leader;
      peer.up = true;
      peer.protocol = protocol_version;
      peer.handles.gateways = {caf::actor_cast<caf::strong_actor_ptr>(actors.back())};
      caf::anon_send(handle, std::move(peer));
    }
    caf::anon_send(handle, leader_report{control_partition, leader, leader == options.node, 1, {}});
    settle();
    return actors.emplace_back(caf::actor_cast<caf::actor>(handle));
  }

  void answer(const std::string& name) {
    caf::anon_send(actors.front(), name);
    settle();
  }

  std::vector<caf::actor> actors;
  std::vector<std::string> stored;
  std::map<std::string, ec> refused;
  std::vector<std::string> arrived;
  std::map<std::string, caf::typed_response_promise<submit_reply>> forwarded;
};

TEST_F(OverloadTest, BatchesLeaveRoomForSmallRequests) {
  gateway_settings.max_tasks_in_flight = 300;
  start();
  send(own_gateway(), {tasks("first", 200), tasks("second", 100), tasks("single", 1)});
  settle();
  EXPECT_EQ(refused, (std::map<std::string, ec>{{"second", ec::overloaded}}));
  send(own_gateway(), {tasks("whole limit", 300), tasks("beside it", 1)});
  settle();
  EXPECT_THAT(stored, testing::UnorderedElementsAre("first", "single", "whole limit", "beside it"));
}

TEST_F(OverloadTest, ASmallSubmitOvertakesOnlyTheBatchesOfOtherClients) {
  start();
  propose(setting_command{std::string{format_setting}, std::to_string(overload_format)});
  const auto front = router_with_leader("own");
  send(front, {tasks("batch", 4'000), tasks("same client", 1)});
  send(front, {tasks("other client", 1)});
  settle();
  EXPECT_THAT(stored, ElementsAre("other client", "batch", "same client"));
}

TEST_F(OverloadTest, UrgentTasksEndDuringAnImport) {
  start();
  submit_many(90, [](task_spec& x, size_t) { x.importance = priority::high; });
  const auto pool = offer("noop", 10);
  auto& played = *pools_.at(pool.address());
  send(own_gateway(), {tasks("import", 9'000, priority::background)});
  size_t ended = 0;
  while (stored.empty() && ended < 90 && coordinator_.try_run_once())
    for (const auto& x : std::exchange(played.assigned, {})) {
      caf::anon_send(links.scheduler, outcome_batch{{outcome_of(x)}});
      ++ended;
    }
  EXPECT_EQ(ended, 90U);
  settle();
}

TEST_F(OverloadTest, ALinkCarriesTwoLargeBatchesAndSmallRequestsPassTheRest) {
  start();
  const auto front = router_with_leader("far");
  for (const auto* name : {"a", "b", "c"})
    send(front, {tasks(name, 4'000)});
  send(front, {tasks("d", 100)});
  send(front, {tasks("single", 1)});
  settle();
  EXPECT_THAT(arrived, ElementsAre("a", "b", "single"));
  answer("b");
  EXPECT_THAT(arrived, ElementsAre("a", "b", "single", "c", "d"));
}

TEST_F(OverloadTest, TheLargestBatchesTakeTurnsOnALink) {
  start();
  const auto front = router_with_leader("far");
  for (const auto* name : {"a", "b"})
    send(front, {tasks(name, max_submit_tasks)});
  settle();
  EXPECT_THAT(arrived, ElementsAre("a"));
  answer("a");
  EXPECT_THAT(arrived, ElementsAre("a", "b"));
}

TEST_F(OverloadTest, TheSubmitsOfOneClientKeepTheirOrderOnALink) {
  start();
  send(router_with_leader("far"), {tasks("batch", 100), tasks("single", 1), tasks("next batch", 100)});
  settle();
  EXPECT_THAT(arrived, ElementsAre("batch"));
  answer("batch");
  EXPECT_THAT(arrived, ElementsAre("batch", "single", "next batch"));
}

TEST_F(OverloadTest, ARouterRefusesBatchesBeyondTheLimitAndThoseThatWaitTooLong) {
  start();
  const auto front = router_with_leader("far", {15'000, 1'000'000});
  for (const auto* name : {"a", "b", "waits", "too many"})
    send(front, {tasks(name, 4'000)});
  settle();
  EXPECT_EQ(refused, (std::map<std::string, ec>{{"too many", ec::overloaded}}));
  advance(16s, 1s);
  EXPECT_EQ(refused["waits"], ec::overloaded);
  answer("a");
  send(front, {tasks("later", 4'000)});
  settle();
  EXPECT_THAT(arrived, ElementsAre("a", "b", "later"));
}

TEST_F(OverloadTest, APageOfKeysEndsAtItsByteLimit) {
  start();
  for (const auto* key : {"a", "b", "c", "d", "e", "f"})
    ask<key_record>(gateway_handle, put_key_request{key, std::string(1'000'000, 'x'), {}});
  const auto first = ask<key_page>(gateway_handle, list_keys_request{});
  EXPECT_EQ(first.keys.size(), 4U);
  EXPECT_TRUE(first.more);
  const auto rest = ask<key_page>(gateway_handle, list_keys_request{.prefix = {}, .after = "d"});
  EXPECT_EQ(rest.keys.size(), 2U);
  EXPECT_FALSE(rest.more);
  EXPECT_EQ(ask<key_page>(gateway_handle, list_keys_request{.prefix = {}, .after = {}, .values = false}).keys.size(),
            6U);
}

} // namespace overwatch::test
