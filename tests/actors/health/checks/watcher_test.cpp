#include "messages/immediate_check.hpp"
#include "tests/actors/health/played_watching.hpp"

namespace overwatch {

using WatcherTest = watching;

TEST_F(WatcherTest, LooksAtWhatItIsOrderedAndReportsIt) {
  manager.monitors = {filesystem("/srv")};
  set("/srv", 50);
  start();
  ASSERT_EQ(manager.reports.size(), 1u) << "it asks for orders at once";
  EXPECT_EQ(manager.reports[0].second.orders, 0u);
  EXPECT_FALSE(manager.reports[0].second.all) << "it knows nothing yet";
  advance(2s);
  auto state = known("/srv");
  ASSERT_TRUE(state);
  EXPECT_EQ(state->monitor, "fs /srv");
  EXPECT_EQ(state->resource_type, "filesystem");
  EXPECT_EQ(state->node, "here");
  EXPECT_EQ(state->status, health_status::healthy);
  EXPECT_EQ(state->readings.at(0).value, 50);
}

TEST_F(WatcherTest, ChangesToItsOrdersLeaveTheOtherMonitorsAlone) {
  manager.monitors = {filesystem("/kept"), filesystem("/old")};
  start();
  advance(2s);
  manager.changes = {filesystem("/new"), filesystem("/old")};
  manager.changes.back().definition.paused = true;
  advance(4s);
  things.by_target["/kept"].looks = things.by_target["/old"].looks = things.by_target["/new"].looks = 0;
  advance(20s);
  EXPECT_GT(things.by_target["/kept"].looks, 0U);
  EXPECT_GT(things.by_target["/new"].looks, 0U);
  EXPECT_EQ(things.by_target["/old"].looks, 0U);
}

TEST_F(WatcherTest, AnOverloadIsLeftToTheMonitorOfTheNodeIfThereIsOne) {
  auto node = filesystem("node");
  node.definition.kind = monitor_kind::node;
  manager.monitors = {node, filesystem("/srv")};
  set("/srv", 50);
  start();
  advance(2s);
  auto all = manager.monitors;
  for (auto i = 0; i < 32; ++i) {
    all.push_back(filesystem("/mnt" + std::to_string(i)));
    things.by_target[all.back().definition.target].hangs = true;
  }
  manager.order(all);
  advance(15s);
  things.by_target["node"].looks = 0;
  advance(1min);
  EXPECT_EQ(known("/srv")->status, health_status::healthy);
  EXPECT_GE(things.missed_checks(), 5U);
  EXPECT_GE(things.by_target["node"].looks, 5U);
  all.erase(all.begin());
  manager.order(all);
  advance(1min);
  EXPECT_EQ(known("/srv")->status, health_status::no_data);
}

class LateWatcherTest : public watching {
protected:
  void SetUp() override {
    manager.monitors = {filesystem("/srv"), filesystem("node")};
    manager.monitors.back().definition.kind = monitor_kind::node;
    set("/srv", 50);
    set("node", 50);
    looking.max_threads = 1'000;
    start();
    advance(20s);
  }

  /// Time passes while no actor runs.
  void freeze(caf::timespan duration) { coordinator_.clock().advance_time(duration); }

  void await_check() {
    for (const auto before = service.looks; service.looks == before;)
      advance(100ms);
  }

  bool was_ever_unhealthy() const {
    for (const auto& [when, report] : manager.reports)
      for (const auto& x : report.resources)
        if (x.resource_id == "/srv" && x.status != health_status::healthy)
          return true;
    return false;
  }

  played_things::thing& service = things.by_target["/srv"];
};

TEST_F(LateWatcherTest, ATimeoutWhileTheNodeIsLateIsMissedByTheNode) {
  service.findings = {{"/srv", {}, "timed out after 4500 ms"}};
  service.while_looking = [this] { freeze(5s); };
  await_check();
  EXPECT_EQ(things.missed_checks(), 0U) << "one stall only repeats the check";
  await_check();
  await_check();
  advance(1s);
  EXPECT_EQ(things.missed_checks(), 2U);
  EXPECT_FALSE(was_ever_unhealthy());
  service.while_looking = nullptr;
  advance(11s);
  EXPECT_EQ(known("/srv")->problem, "timed out after 4500 ms");
  EXPECT_EQ(things.missed_checks(), 2U);
}

TEST_F(LateWatcherTest, OnlyValuesThatDoNotDependOnTimeCountWhileTheNodeIsLate) {
  service.while_looking = [this] { freeze(2s); };
  service.findings = {{"/srv", {{"latency_ms", 2'000, "ms", {}}}, {}}, used("/full", 99)};
  advance(30s);
  EXPECT_EQ(known("/srv")->readings.at(0).metric, "used_percent");
  EXPECT_EQ(known("/full")->status, health_status::critical);
}

TEST_F(LateWatcherTest, ACheckHangsOnlyForTheTimeInWhichTheNodeWasPunctual) {
  service.hangs = things.by_target["node"].hangs = true;
  for (auto i = 0; i < 10; ++i) {
    freeze(4s);
    settle();
  }
  advance(1s);
  EXPECT_FALSE(was_ever_unhealthy());
  EXPECT_GT(things.missed_checks(), 0U);
  EXPECT_EQ(known("node")->problem.rfind("the node is overloaded", 0), 0U) << known("node")->problem;
  advance(20s);
  EXPECT_EQ(known("/srv")->status, health_status::unhealthy);
}

TEST_F(LateWatcherTest, ThreadsAreAddedOnlyWhileTheNodeIsPunctual) {
  auto all = manager.monitors;
  for (auto i = 0; i < 200; ++i) {
    all.push_back(filesystem("/mnt" + std::to_string(i)));
    things.by_target[all.back().definition.target].hangs = true;
  }
  manager.order(all);
  advance(20s, 400ms);
  EXPECT_LE(threads.size(), looking.quick_looks + 1);
  EXPECT_GT(things.missed_checks(), 0U);
  advance(2s);
  EXPECT_GE(threads.size(), 200U);
}

TEST_F(LateWatcherTest, WithoutAMonitorOfTheNodeALastingOverloadLeavesNoData) {
  manager.order({manager.monitors.front()});
  advance(3s);
  service.findings = {{"/srv", {}, "timed out after 4500 ms"}};
  service.while_looking = [this] { freeze(5s); };
  advance(1min);
  EXPECT_EQ(known("/srv")->status, health_status::no_data);
}

TEST_F(WatcherTest, ValueAtTheEdgeIsOneChange) {
  manager.monitors = {filesystem("/srv")};
  set("/srv", 79);
  start();
  size_t changes = 0;
  auto before = health_status::healthy;
  for (auto minute = 0; minute < 60; ++minute) {
    advance(10s);
    set("/srv", minute % 2 == 0 ? 81 : 79);
    auto now = known("/srv")->status;
    changes += now != before ? 1 : 0;
    before = now;
  }
  EXPECT_EQ(changes, 1u);
  EXPECT_EQ(before, health_status::degraded);
  auto with_content = std::count_if(manager.reports.begin(), manager.reports.end(),
                                    [](const auto& x) { return !x.second.resources.empty(); });
  EXPECT_LE(with_content, 64) << "signs of life, and little beside them";
}

TEST_F(WatcherTest, ChangesAreGatheredAndToldAtOnce) {
  std::vector<monitor_record> monitors;
  for (const auto* target : {"/a", "/b", "/c"}) {
    monitors.push_back(filesystem(target));
    monitors.back().definition.interval = 1s;
    set(target, 50);
  }
  manager.monitors = monitors;
  start();
  advance(20s);
  for (const auto* target : {"/a", "/b", "/c"})
    set(target, 99);
  manager.reports.clear();
  advance(1300ms);
  for (const auto* target : {"/a", "/b", "/c"})
    EXPECT_EQ(known(target)->status, health_status::critical);
  auto with_content = std::count_if(manager.reports.begin(), manager.reports.end(),
                                    [](const auto& x) { return !x.second.resources.empty(); });
  EXPECT_LE(with_content, 4);
}

TEST_F(WatcherTest, GivesASignOfLifeWithEverything) {
  manager.monitors = {filesystem("/a"), filesystem("/b")};
  set("/a", 10);
  set("/b", 20);
  start();
  advance(60s);
  std::vector<timestamp> times;
  for (const auto& [when, report] : manager.reports)
    if (report.all) {
      times.push_back(when);
      EXPECT_EQ(report.resources.size(), 2u);
    }
  ASSERT_GE(times.size(), 5u);
  for (size_t i = 1; i < times.size(); ++i)
    EXPECT_LE(times[i] - times[i - 1], 10s + 100ms);
  manager.reports.clear();
  manager.knows_nothing = true; // a new one
  advance(3s);
  EXPECT_GE(reports_of_everything(), 1u) << "it need not wait for ten seconds";
}

TEST_F(WatcherTest, GoesOnJudgingWhileNobodyLeads) {
  manager.monitors = {filesystem("/srv")};
  set("/srv", 50);
  start();
  advance(20s);
  manager.away = true;
  set("/srv", 99);
  auto looks = things.by_target["/srv"].looks;
  advance(10min);
  EXPECT_GE(things.by_target["/srv"].looks, looks + 59);
  manager.reports.clear();
  manager.away = false;
  advance(3s);
  ASSERT_FALSE(manager.reports.empty());
  EXPECT_TRUE(manager.reports[0].second.all);
  EXPECT_EQ(known("/srv")->status, health_status::critical);
}

TEST_F(WatcherTest, WhatHangsHarmsOnlyItself) {
  manager.monitors = {filesystem("/mnt"), filesystem("/srv")};
  set("/mnt", 50);
  set("/srv", 50);
  start();
  advance(20s);
  things.by_target["/mnt"].hangs = true;
  auto looks = things.by_target["/srv"].looks;
  advance(1h, 1s);
  EXPECT_EQ(known("/mnt")->status, health_status::unhealthy);
  EXPECT_EQ(known("/mnt")->problem.rfind("no response for 3", 0), 0u) << known("/mnt")->problem;
  EXPECT_EQ(known("/srv")->status, health_status::healthy);
  EXPECT_GE(things.by_target["/srv"].looks, looks + 355);
  EXPECT_EQ(threads.size(), 2u);
  things.by_target["/mnt"].hangs = false;
  for (const auto& x : threads)
    caf::anon_send(x, caf::flush_atom::value);
  advance(1s);
  EXPECT_EQ(known("/mnt")->status, health_status::healthy);
  looks = things.by_target["/mnt"].looks;
  advance(30s);
  EXPECT_EQ(things.by_target["/mnt"].looks, looks + 3);
}

TEST_F(WatcherTest, ResourcesOfAPatternComeAndGo) {
  manager.monitors = {filesystem("/tmp/agent_*")};
  auto& found = things.by_target["/tmp/agent_*"].findings;
  found = {used("/tmp/agent_1", 10), used("/tmp/agent_2", 10)};
  start();
  advance(5s);
  EXPECT_TRUE(known("/tmp/agent_1"));
  found = {used("/tmp/agent_2", 10), used("/tmp/agent_3", 10)};
  advance(11s);
  EXPECT_FALSE(known("/tmp/agent_1"));
  EXPECT_TRUE(known("/tmp/agent_3"));
  found.clear();
  advance(11s);
  EXPECT_FALSE(known("/tmp/agent_2"));
  EXPECT_FALSE(known("/tmp/agent_3"));
}

TEST_F(WatcherTest, OrdersStartChangeAndEndMonitors) {
  manager.monitors = {filesystem("/a"), filesystem("/b")};
  set("/a", 85);
  set("/b", 10);
  start();
  advance(15s);
  EXPECT_EQ(known("/a")->status, health_status::degraded);
  auto other = filesystem("/a");
  other.definition.limits = {{"used_percent", {comparison::above, 84, 90, std::nullopt, 0ms}, {}}};
  manager.order({other});
  advance(13s);
  EXPECT_EQ(known("/a")->readings.at(0).limits.warning, 84);
  auto looks = things.by_target["/b"].looks;
  advance(30s);
  EXPECT_EQ(things.by_target["/b"].looks, looks);
  EXPECT_FALSE(known("/b"));
  manager.order({});
  advance(21s);
  EXPECT_FALSE(known("/a"));
  looks = things.by_target["/a"].looks;
  advance(30s);
  EXPECT_EQ(things.by_target["/a"].looks, looks);
}

TEST_F(WatcherTest, SaysWhatCannotBeLookedAtHere) {
  auto vehicle = filesystem("car");
  vehicle.definition.kind = monitor_kind::vehicle;
  manager.monitors = {filesystem("wrong"), vehicle};
  start();
  advance(1s);
  EXPECT_EQ(known("wrong")->status, health_status::no_data);
  EXPECT_EQ(known("wrong")->problem, "there is no such target");
  EXPECT_EQ(known("car")->problem, "this node does not support monitors of kind vehicle");
}

TEST_F(WatcherTest, LookThatFailsIsNoDataAfterThreeIntervals) {
  manager.monitors = {filesystem("/srv")};
  set("/srv", 85);
  start();
  advance(15s);
  things.by_target["/srv"].throws = true;
  advance(15s);
  EXPECT_EQ(known("/srv")->status, health_status::degraded);
  advance(20s);
  EXPECT_EQ(known("/srv")->status, health_status::no_data);
  EXPECT_EQ(known("/srv")->problem, "the check failed: no such thing");
}

TEST_F(WatcherTest, SaysThatItReportsEverythingOnlyWhenItKnowsEverything) {
  manager.monitors = {filesystem("/srv"), filesystem("/mnt")};
  set("/srv", 50);
  things.by_target["/mnt"].findings = {{"/mnt", {}, "permission denied", true}};
  start();
  advance(15s);
  EXPECT_TRUE(known("/srv"));
  EXPECT_FALSE(known("/mnt"));
  EXPECT_EQ(reports_of_everything(), 0u) << "an alert of /mnt would seem to be over";
  advance(30s);
  EXPECT_EQ(known("/mnt")->status, health_status::no_data);
  EXPECT_GE(reports_of_everything(), 1u);
}

TEST_F(WatcherTest, TrialLooksOnceAndKeepsNothing) {
  start();
  set("/srv", 99);
  auto definition = filesystem("/srv").definition;
  definition.limits = {{"used_percent", {comparison::above, 90, 95, std::nullopt, 1h}, {}}};
  auto reply = ask<resources_state_reply>(try_monitor_request{definition});
  ASSERT_EQ(reply.resources.size(), 1u);
  EXPECT_EQ(reply.resources[0].status, health_status::critical) << "it need not last";
  advance(1min);
  EXPECT_EQ(things.by_target["/srv"].looks, 1u);
  EXPECT_FALSE(known("/srv"));
  EXPECT_TRUE(series->samples.empty());
}

TEST_F(WatcherTest, AnImmediateCheckRunsOnceAndIsReported) {
  auto monitor = filesystem("/srv");
  monitor.definition.interval = 1h;
  manager.monitors = {monitor};
  set("/srv", 50);
  start();
  advance(1min);
  set("/srv", 60);
  things.by_target["/srv"].looks = 0;
  const auto reply = ask<resources_state_reply>(immediate_check(monitor.name, "here", 5s));
  EXPECT_EQ(reply.resources.at(0).readings.at(0).value, 60);
  advance(15s);
  EXPECT_EQ(known("/srv")->readings.at(0).value, 60);
  EXPECT_EQ(things.by_target["/srv"].looks, 1U);
  failure fault;
  ask<resources_state_reply>(immediate_check("other", "here", 5s), &fault);
  EXPECT_EQ(fault.code, ec::conflict);
}

TEST_F(WatcherTest, TrialSaysWhatIsWrong) {
  start();
  failure fault;
  ask<resources_state_reply>(try_monitor_request{filesystem("wrong").definition}, &fault);
  EXPECT_EQ(fault.field, "/target");
  auto heartbeat = filesystem("backup").definition;
  heartbeat.kind = monitor_kind::heartbeat;
  ask<resources_state_reply>(try_monitor_request{heartbeat}, &fault);
  EXPECT_EQ(fault.field, "/kind");
  things.by_target["/mnt"].hangs = true;
  auto response = send(try_monitor_request{filesystem("/mnt").definition});
  advance(7s);
  auto reply = receive_reply<resources_state_reply>(response);
  EXPECT_EQ(reply.resources.at(0).status, health_status::unhealthy);
  EXPECT_EQ(reply.resources.at(0).problem, "no response for 6 s");
}

TEST_F(WatcherTest, PushedValuesAreRecordedAndExportedWhileTheirManagerLives) {
  start();
  ask<resources_state_reply>(push_metrics_request{{{"custom", "mail", "depth", 12, {}, std::nullopt, time()}}});
  EXPECT_EQ(ask<series_reply>(series_request{"custom", "mail", "depth", {}, {}, {}}).points.size(), 1u);
  auto sender = system_.spawn([this](caf::event_based_actor* self) -> caf::behavior {
    self->send(handle, pushed_update{{{"", "custom", "mail", "here", health_status::degraded, {}, time(), ""}}, {}});
    return {[](int) {}};
  });
  settle();
  EXPECT_FALSE(ask<metrics_reply>(metrics_request{}).families.empty());
  caf::anon_send_exit(sender, caf::exit_reason::kill);
  settle();
  EXPECT_TRUE(ask<metrics_reply>(metrics_request{}).families.empty());
}

TEST_F(WatcherTest, FailureThatMayStartARepairIsCheckedAgainSoon) {
  auto repaired = filesystem("/srv");
  repaired.definition.interval = 1h;
  repaired.definition.repair.task.spec = std::make_shared<task_spec>();
  manager.monitors = {repaired};
  set("/srv", 99);
  start();
  advance(2s);
  EXPECT_EQ(known("/srv")->status, health_status::healthy);
  advance(3s);
  EXPECT_EQ(known("/srv")->status, health_status::critical);
  advance(20s);
  EXPECT_EQ(things.by_target["/srv"].looks, 2u);
}

TEST_F(WatcherTest, HangsCountAsFailures) {
  auto patient = filesystem("/mnt");
  patient.definition.options = {{"failures", "5"}};
  manager.monitors = {patient};
  set("/mnt", 50);
  start();
  advance(20s);
  things.by_target["/mnt"].hangs = true;
  advance(30s);
  EXPECT_EQ(known("/mnt")->status, health_status::healthy);
  advance(1min);
  EXPECT_EQ(known("/mnt")->status, health_status::unhealthy);
}

TEST_F(WatcherTest, HistoryGetsEachValueOnce) {
  manager.monitors = {filesystem("/a"), filesystem("/b"), filesystem("/c")};
  for (const auto* target : {"/a", "/b", "/c"})
    set(target, 50);
  start();
  advance(10min);
  size_t looks = 0;
  for (const auto& [target, thing] : things.by_target)
    looks += thing.looks;
  auto reply = ask<series_reply>(series_request{"filesystem", "/a", "used_percent", {}, {}, {}});
  EXPECT_EQ(reply.points.size(), things.by_target["/a"].looks) << "the newest, too";
  EXPECT_EQ(series->samples.size(), looks);
  EXPECT_GE(series->pruned.size(), 8u);
}

TEST_F(WatcherTest, ValuesReachTheHistoryInOneBatchWithinASecond) {
  start();
  advance(3s);
  for (double value : {1, 2, 3}) {
    pushed_metric x;
    x.resource_id = "mail";
    x.metric = "depth";
    x.value = value;
    ask<resources_state_reply>(push_metrics_request{{x}});
  }
  advance(500ms);
  EXPECT_EQ(series->samples.size(), 3u);
  EXPECT_EQ(series->batches, 1u);
}

TEST_F(WatcherTest, LastValuesReachTheHistoryWhenTheWatcherEnds) {
  start();
  pushed_metric x;
  x.resource_id = "mail";
  x.metric = "depth";
  x.value = 1;
  ask<resources_state_reply>(push_metrics_request{{x}});
  caf::anon_send_exit(handle, caf::exit_reason::kill);
  settle();
  EXPECT_EQ(series->samples.size(), 1u);
}

TEST_F(WatcherTest, ExportsItsReadings) {
  manager.monitors = {filesystem("/srv")};
  set("/srv", 85);
  start();
  advance(2s);
  auto reply = ask<metrics_reply>(metrics_request{});
  auto has = [&](double value) {
    return std::any_of(reply.families.begin(), reply.families.end(), [&](const metric_family& family) {
      return std::any_of(family.samples.begin(), family.samples.end(), [&](const auto& x) { return x.value == value; });
    });
  };
  EXPECT_TRUE(has(0.85)) << "percent as a ratio";
}

} // namespace overwatch
