#include "runtime/monitoring/notify/alert_reminder.hpp"
#include "runtime/monitoring/notify/node_alarms.hpp"
#include "runtime/monitoring/notify/node_watch.hpp"
#include "runtime/monitoring/notify/notifier.hpp"
#include "tests/monitoring/notify/outside.hpp"
#include "tests/monitoring/notify/samples.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <gmock/gmock.h>

#include <algorithm>
#include <atomic>
#include <stdexcept>

using namespace overwatch;
using testing::HasSubstr;

namespace {

class NotifierTest : public testing::Test {
protected:
  void TearDown() override { caf::anon_send_exit(notifier_, caf::exit_reason::kill); }

  void start(const std::string& url, const std::string& from = "degraded", std::chrono::seconds after = {}) {
    notifier_options options;
    options.node = "db1";
    auto& receiver = options.receivers.receivers["ops"];
    receiver.kind = "webhook";
    receiver.from = from;
    receiver.after = after;
    receiver.url = url;
    if (configure_)
      configure_(receiver);
    options.first_pause = milliseconds{10};
    options.max_trials = 2;
    options.clock = [this] { return time_of(seconds_); };
    notifier_ = self_->spawn<caf::linked>(notifier, options);
  }

  /// In order: the answer to it comes after all that was said before.
  try_receiver_reply try_receiver(const std::string& name, failure* fault = nullptr) {
    try_receiver_reply result;
    self_->request(notifier_, std::chrono::seconds{60}, try_receiver_request{name})
      .receive(
        [&](const try_receiver_reply& x) { result = x; },
        [&](const caf::error& x) { fault ? * fault = describe(x) : throw std::runtime_error{describe(x).message}; });
    return result;
  }

  void say(const alert_record& x) { self_->send(notifier_, urgent_alert{x}); }

  caf::actor_system_config config_;
  caf::actor_system system_{config_};
  caf::scoped_actor self_{system_};
  notifier_interface notifier_;
  std::function<void(receiver_settings&)> configure_;
  std::atomic<int64_t> seconds_{night};
};

std::vector<std::string> statuses(const std::vector<boost::json::object>& told) {
  std::vector<std::string> result;
  for (const auto& one : told)
    result.push_back(boost::json::value_to<std::string>(
      boost::json::parse(boost::json::value_to<std::string>(one.at("body"))).at("status")));
  return result;
}

} // namespace

TEST_F(NotifierTest, TrialShowsWhatTheReceiverAnswered) {
  outside server{{"web", "--answers", "200,403", "--body", "said"}};
  start(server.url());
  auto good = try_receiver("ops");
  EXPECT_TRUE(good.taken);
  EXPECT_EQ(good.answer, "200 said");
  auto bad = try_receiver("ops");
  EXPECT_FALSE(bad.taken);
  EXPECT_THAT(bad.answer, HasSubstr("HTTP 403"));
  failure fault;
  try_receiver("pos", &fault);
  EXPECT_EQ(fault.code, ec::not_found);
  EXPECT_THAT(fault.message, HasSubstr("configured: ops"));
}

TEST_F(NotifierTest, UrgentAlertIsToldOnceAnHourAndWhenItIsOver) {
  outside server{{"web", "--answers", "404,200"}};
  start(server.url());
  say(full_disk());
  say(full_disk());
  EXPECT_EQ(server.told(2).size(), 2u) << "it was tried again";
  seconds_ += 3'599;
  say(full_disk());
  try_receiver("ops");
  EXPECT_EQ(server.told(3).size(), 3U);
  seconds_ += 1;
  say(full_disk());
  server.told(4);
  say(with_end(full_disk(), night + 3'600));
  say(with_end(full_disk(), night + 3'600));
  EXPECT_THAT(statuses(server.told(5)), testing::ElementsAre("firing", "firing", "firing", "firing", "resolved"));
}

TEST_F(NotifierTest, UrgentAlertThatReturnsIsToldAtOnceAndThenEveryFiveMinutes) {
  outside server{{"web"}};
  start(server.url());
  for (size_t round = 0; round < 2; ++round) {
    say(full_disk());
    server.told(2 * round + 1);
    say(with_end(full_disk(), night));
    server.told(2 * round + 2);
  }
  seconds_ += 299;
  say(full_disk());
  say(with_end(full_disk(), night + 299)); // nobody was told that it was back
  try_receiver("ops");
  seconds_ += 1;
  say(full_disk());
  EXPECT_THAT(statuses(server.told(6)),
              testing::ElementsAre("firing", "resolved", "firing", "resolved", "firing", "firing"));
}

TEST_F(NotifierTest, AlertmanagerGetsEveryRepetitionOfAnUrgentAlert) {
  outside server{{"web"}};
  configure_ = [](receiver_settings& x) { x.kind = "alertmanager"; };
  start(server.url());
  say(full_disk());
  server.told(1);
  seconds_ += 60;
  say(full_disk());
  EXPECT_EQ(server.told(2).size(), 2u);
}

TEST_F(NotifierTest, UrgentMailIsRetriedForADeferredAddressOnly) {
  outside server{{"mail", "--defer-once", "bob@example.org"}};
  configure_ = [](receiver_settings& x) {
    x.kind = "email";
    x.encryption = "none";
    x.to = {"ann@example.org", "bob@example.org"};
    x.monitors = {"node"};
  };
  start(server.url("smtp"));
  say(full_disk());
  EXPECT_EQ(server.told(2).at(1).at("to"), boost::json::array{"bob@example.org"});
}

TEST_F(NotifierTest, ReceiverIsToldOfWhatItWants) {
  outside server{{"web"}};
  start(server.url(), "critical");
  auto mild = full_disk();
  mild.severity = health_status::degraded;
  say(mild);
  try_receiver("ops");
  EXPECT_EQ(server.told(1).size(), 1u);
}

TEST_F(NotifierTest, ReceiverOfALaterStepIsToldInItsTurn) {
  outside server{{"web"}};
  start(server.url(), "degraded", std::chrono::minutes{30});
  say(full_disk());
  say(with_end(full_disk(), night + 60)); // of which it did not hear
  try_receiver("ops");
  seconds_ += 1'800;
  say(full_disk());
  say(full_disk());
  server.told(2);
  say(with_end(full_disk(), night + 1'860));
  try_receiver("ops");
  auto told = statuses(server.told(4));
  EXPECT_EQ(told.size(), 4u) << "two trials, the alert, and its end";
  EXPECT_EQ(std::count(told.begin(), told.end(), "resolved"), 1);
}

TEST_F(NotifierTest, TrialsThatWaitAreBounded) {
  outside server{{"web", "--silent"}};
  start(server.url());
  for (int i = 0; i < 2; ++i)
    self_->send(notifier_, try_receiver_request{"ops"});
  failure fault;
  try_receiver("ops", &fault);
  EXPECT_EQ(fault.code, ec::overloaded);
  EXPECT_THAT(fault.message, HasSubstr("try again"));
}

TEST_F(NotifierTest, AnErrandThatThrowsIsAFailure) {
  auto runner = self_->spawn<caf::linked>(errand_runner, std::make_shared<cancellation>());
  for (int i = 0; i < 2; ++i)
    self_
      ->request(runner, std::chrono::seconds{60}, errand_request{[](const stop_signal&) -> delivery {
                  throw std::runtime_error{"no descriptor is left"};
                }})
      .receive(
        [](const errand_reply& x) {
          EXPECT_TRUE(x.result.again);
          EXPECT_EQ(x.result.problem, "no descriptor is left");
        },
        [](const caf::error& x) { ADD_FAILURE() << describe(x).message; });
}

TEST(NodeAlarmsTest, FullDiskIsSaidWhileItIsFullAndOnceItIsNot) {
  node_alarms alarms{"db1"};
  node_status status;
  cluster_status cluster;
  EXPECT_TRUE(alarms.judge({status, cluster}, time_of(0)).empty());
  status.disk = disk_state::full;
  for (int second : {10, 20}) {
    auto found = alarms.judge({status, cluster}, time_of(second));
    ASSERT_EQ(found.size(), 1u);
    EXPECT_EQ(found[0].metric, "disk_full");
    EXPECT_EQ(found[0].started_at, time_of(10));
    EXPECT_EQ(found[0].severity, health_status::critical);
  }
  status.disk = disk_state::ok;
  auto over = alarms.judge({status, cluster}, time_of(30));
  ASSERT_EQ(over.size(), 1u);
  EXPECT_EQ(over[0].resolved_at, time_of(30));
  EXPECT_TRUE(alarms.judge({status, cluster}, time_of(40)).empty());
}

TEST(NodeAlarmsTest, MajorityIsMissedAfterAnElectionWouldHaveBeenOver) {
  node_alarms alarms{"db1"};
  cluster_status cluster;
  cluster.partitions.resize(2);
  cluster.partitions[0].leader = "db1";
  cluster.partitions[1].leaderless_since = time_of(100);
  cluster.nodes.resize(1);
  cluster.nodes[0].node = "db2";
  EXPECT_TRUE(alarms.judge({node_status{}, cluster}, time_of(129)).empty());
  auto found = alarms.judge({node_status{}, cluster}, time_of(130));
  ASSERT_EQ(found.size(), 1u);
  EXPECT_EQ(found[0].started_at, time_of(100));
  EXPECT_THAT(found[0].message, testing::AllOf(HasSubstr("1 of 2 partitions"), HasSubstr("db2")));
}

TEST(NodeAlarmsTest, ANodeThatReceivesTheStatePagesOnlyWithoutProgress) {
  node_alarms alarms{"db2"};
  cluster_status cluster;
  cluster.partitions.resize(2);
  for (auto& x : cluster.partitions)
    x.leaderless_since = time_of(100);
  cluster.partitions[0].receiving_from = "db1";
  cluster.partitions[0].receiving = 5 << 20;
  cluster.partitions[0].received_at = time_of(500);
  cluster.nodes.resize(1);
  cluster.nodes[0].node = "db1";
  cluster.nodes[0].up = true;
  EXPECT_TRUE(alarms.judge({node_status{}, cluster}, time_of(529)).empty());
  auto found = alarms.judge({node_status{}, cluster}, time_of(530));
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].metric, "snapshot_stalled");
  EXPECT_THAT(found[0].message, HasSubstr("from node db1 (at least 5 MiB so far)"));
  cluster.nodes[0].up = false;
  found = alarms.judge({node_status{}, cluster}, time_of(540));
  ASSERT_EQ(found.size(), 2U);
  EXPECT_EQ(found[0].state, alert_state::resolved);
  EXPECT_EQ(found[1].metric, "no_majority");
}

/// What the leader of three healthy servers finds, until a test changes it.
class NodeStallTest : public testing::Test {
protected:
  NodeStallTest() {
    status.ready = true;
    cluster.node = "a";
    auto& group = cluster.partitions.emplace_back();
    group.leader = "a";
    group.leads = group.current = true;
    group.committed = group.last = 7;
    for (const auto* name : {"a", "b", "c"}) {
      cluster.nodes.emplace_back().node = name;
      cluster.nodes.back().up = true;
      group.members.push_back({name, 0, true, 7, {}});
    }
  }

  group_status& group() { return cluster.partitions.front(); }

  /// What the last of `count` checks reports, each after `pause` seconds: a message, `resolved` or nothing.
  std::string check(const node_check& x, int count = 1, int pause = 10) {
    std::vector<alert_record> found;
    while (count-- > 0)
      found = alarms_.judge(x, time_of(second += pause));
    if (found.empty())
      return {};
    EXPECT_EQ(found.size(), 1U);
    EXPECT_EQ(found[0].metric, "no_majority");
    return found[0].resolved_at ? "resolved" : found[0].message;
  }

  node_status status;
  cluster_status cluster;
  int second = 1'000;

private:
  node_alarms alarms_{"a"};
};

TEST_F(NodeStallTest, EntriesThatWaitWithoutACommitRaiseTheAlarm) {
  group().last = group().members[0].match_index = 9;
  EXPECT_EQ(check({status, cluster}, 3), "");
  EXPECT_THAT(check({status, cluster}), testing::AllOf(HasSubstr("committed nothing"), HasSubstr("stored them: b, c."),
                                                       testing::Not(HasSubstr("quorum lost"))));
  EXPECT_THAT(check({}), HasSubstr("committed nothing")) << "a missing response resolves nothing";
  EXPECT_THAT(check({status, cluster}, 1, 500), HasSubstr("committed nothing")) << "nor does a late check";
  group().committed = 8;
  EXPECT_EQ(check({status, cluster}), "resolved");
}

TEST_F(NodeStallTest, ALostQuorumIsNamedAlthoughEntriesHaveWaitedLonger) {
  group().last = 9;
  EXPECT_EQ(check({status, cluster}), "");
  cluster.nodes[1].up = cluster.nodes[2].up = group().leads = false;
  group().leader.clear();
  group().leaderless_since = time_of(second + 1);
  EXPECT_THAT(check({status, cluster}, 3), HasSubstr("quorum lost"));
}

TEST_F(NodeStallTest, ABusyPartitionRaisesNothing) {
  for (int i = 0; i < 10; ++i) {
    group().last = ++group().committed + 100;
    EXPECT_EQ(check({status, cluster}), "");
  }
}

TEST_F(NodeStallTest, ADiskThatHangsBeforeTheFirstCheckRaisesTheAlarm) {
  EXPECT_EQ(check({std::nullopt, cluster}, 3), "");
  EXPECT_THAT(check({std::nullopt, cluster}), HasSubstr("its disk hangs"));
  EXPECT_THAT(check({}), HasSubstr("its disk hangs"));
  EXPECT_EQ(check({status, cluster}), "resolved");
}

TEST_F(NodeStallTest, ALateCheckBeginsTheCountAnew) {
  group().last = 9;
  for (const auto pause : {10, 3'600, -3'600}) {
    EXPECT_EQ(check({std::nullopt, cluster}, 1, pause), "");
    EXPECT_EQ(check({std::nullopt, cluster}, 2), "");
  }
  EXPECT_THAT(check({std::nullopt, cluster}),
              testing::AllOf(HasSubstr("not responded"), HasSubstr("committed nothing")));
}

TEST_F(NodeStallTest, StartingMigratingAndReceivingTheStateAreNoStall) {
  EXPECT_EQ(check({node_status{}, cluster_status{}}), "");
  EXPECT_EQ(check({}, 10), "") << "it starts";
  EXPECT_EQ(check({status, cluster}), "");
  group().last = 9;
  EXPECT_EQ(check({std::nullopt, cluster, true}, 10), "") << "it migrates";
  EXPECT_EQ(check({status, cluster}), "");
  for (int i = 0; i < 10; ++i) {
    group().received_at = time_of(second);
    EXPECT_EQ(check({std::nullopt, cluster}), "") << "it receives the state";
  }
  EXPECT_EQ(check({}, 10), "") << "it loads that state";
}

TEST_F(NodeStallTest, ARemovedNodeWaitsForNoCommit) {
  group().last = 9;
  cluster.removed = {"a"};
  EXPECT_EQ(check({status, cluster}, 10), "");
}

TEST_F(NodeStallTest, TheQuorumIsLostOnlyIfMostVotersAreUnreachable) {
  group().leader.clear();
  group().leaderless_since = time_of(0);
  cluster.nodes.emplace_back().node = "never joined";
  cluster.nodes[1].up = false;
  EXPECT_THAT(check({status, cluster}), testing::AllOf(HasSubstr("reaches a majority"), HasSubstr("this node: b"),
                                                       testing::Not(HasSubstr("quorum lost"))));
  cluster.nodes[2].up = false;
  EXPECT_THAT(check({status, cluster}), HasSubstr("quorum lost"));
}

TEST_F(NotifierTest, TheWatchReportsAFailingStatusUnlessTheNodeStops) {
  for (const auto stops : {false, true}) {
    const auto requests = std::make_shared<std::atomic<int>>(stops ? 0 : 50); // the 50th ends the wait for nothing
    caf::scoped_actor listener{self_->system()};
    auto front = self_->spawn([requests, test = caf::actor{listener}](caf::event_based_actor* self) -> caf::behavior {
      cluster_status cluster;
      cluster.partitions.emplace_back().leader = "db1";
      return {[cluster](const cluster_request&) { return cluster; },
              [self, requests, test](const status_request&) -> caf::result<node_status> {
                if (++*requests == 50)
                  self->send(test, caf::ok_atom::value);
                return make_error(ec::timed_out, "the journal does not respond");
              }};
    });
    node_watch_options options;
    options.look_interval = milliseconds{5};
    auto watch = self_->spawn<caf::lazy_init>(node_watch, options, caf::actor_cast<gateway_actor>(front),
                                              caf::actor_cast<notifier_actor>(caf::actor{listener}));
    if (stops)
      caf::anon_send(watch, caf::leave_atom::value);
    else
      caf::anon_send(watch, caf::tick_atom::value);
    std::string first;
    listener->receive([&](const urgent_alert& x) { first = x.alert.metric; }, [&](caf::ok_atom) { first = "nothing"; },
                      caf::after(std::chrono::seconds{60}) >> [] {});
    EXPECT_EQ(first, stops ? "nothing" : "no_majority");
    caf::anon_send_exit(watch, caf::exit_reason::kill);
    caf::anon_send_exit(front, caf::exit_reason::kill);
  }
}

TEST(AlertReminderTest, RepeatsWhatTheReceiverAcceptedUntilFiveMinutesAfterItsEnd) {
  auto alert = full_disk();
  auto later = time_of(night + 3'600);
  receiver_delivery delivery{"ops", delivery_state::retrying};
  EXPECT_FALSE(needs_reminder(alert, delivery, later));
  delivery.accepted = health_status::critical;
  delivery.state = delivery_state::muted;
  EXPECT_TRUE(needs_reminder(alert, delivery, later));
  auto over = with_end(alert, night + 3'600);
  EXPECT_TRUE(needs_reminder(over, delivery, time_of(night + 3'800)));
  EXPECT_FALSE(needs_reminder(over, delivery, time_of(night + 4'000)));
  delivery.accepted = health_status::healthy;
  EXPECT_FALSE(needs_reminder(alert, delivery, later)) << "it was raised again during a mute";
}

TEST_F(NotifierTest, EachRepetitionHasTheAcceptedSeverityAndItsOutcomeIsReported) {
  outside server{{"web", "--answers", "401,200"}};
  auto front = self_->spawn([test = caf::actor{self_}](caf::event_based_actor* self) -> caf::behavior {
    cluster_status cluster;
    cluster.partitions.emplace_back().leader = "db1";
    receiver_delivery delivered{"ops", delivery_state::delivered, {}, {}, health_status::degraded};
    return {[cluster](const cluster_request&) { return cluster; },
            [](const alerts_request&) {
              return alert_page{{full_disk()}, {}};
            },
            [delivered](const deliveries_request& x) {
              return deliveries_reply{{}, {{x.alerts.at(0), {delivered}}}};
            },
            [self, test](const report_repetition_request& x) {
              self->send(test, x);
              return deliveries_reply{};
            }};
  });
  alert_reminder_options options{{}, "db1", milliseconds{5}};
  options.receivers.receivers["ops"].kind = "alertmanager";
  options.receivers.receivers["ops"].url = server.url();
  auto reminder = self_->spawn(alert_reminder, options, caf::actor_cast<gateway_actor>(front));
  std::vector<std::string> reports;
  for (int i = 0; i < 2; ++i)
    self_->receive([&](const report_repetition_request& x) { reports.push_back(x.receiver + ": " + x.error); },
                   caf::after(std::chrono::seconds{60}) >> [] {});
  EXPECT_THAT(reports, testing::ElementsAre(testing::MatchesRegex("ops: .*401.*"), "ops: "));
  EXPECT_THAT(text_at(server.told(1).at(0), "body"), testing::Not(HasSubstr(R"("severity":"critical")")));
  EXPECT_THAT(text_at(server.told(1).at(0), "body"), HasSubstr(R"("degraded")"));
  caf::anon_send_exit(reminder, caf::exit_reason::kill);
  caf::anon_send_exit(front, caf::exit_reason::kill);
}

TEST_F(NotifierTest, ExternalHeartbeatStopsWhileAllReceiversFail) {
  constexpr int recovers_at = 20;
  outside server{{"web"}};
  auto requests = std::make_shared<std::atomic<int>>(0);
  auto front = self_->spawn([requests](caf::event_based_actor*) -> caf::behavior {
    node_status ready;
    ready.ready = true;
    return {[ready](const status_request&) { return ready; }, [](const cluster_request&) { return cluster_status{}; },
            [requests](const deliveries_request&) {
              deliveries_reply reply{{{"mail", timestamp{}}, {"chat", timestamp{}}}, {}};
              if (++*requests == recovers_at)
                reply.receivers[1].failing_since.reset();
              return reply;
            }};
  });
  node_watch_options options;
  options.heartbeat_url = server.url();
  options.look_interval = options.heartbeat_interval = milliseconds{5};
  auto watch = self_->spawn(node_watch, options, caf::actor_cast<gateway_actor>(front), notifier_actor{});
  EXPECT_EQ(server.told(1).size(), 1u);
  EXPECT_GE(*requests, recovers_at);
  caf::anon_send_exit(watch, caf::exit_reason::kill);
  caf::anon_send_exit(front, caf::exit_reason::kill);
}
