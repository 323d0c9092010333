
#include "tests/actors/health/played_health.hpp"

#include "messages/heartbeat.hpp"

#include <algorithm>

namespace overwatch::test {

/// What resolves an alert, what survives a restart, and when a repair may run.
class AlertTrustTest : public played_health {
protected:
  AlertTrustTest() { lead(); }

  resource_state push(const std::string& id, const std::string& metric = {}, std::optional<double> value = {},
                      std::optional<metric_limits> limits = {}, const std::string& type = "custom") {
    auto result = push_all({{type, id, metric, value, {}, limits, std::nullopt}});
    if (result.must_commit)
      write();
    return result.resources.at(0);
  }

  static metric_limits critical_at(double value, milliseconds lasting = 0ms) {
    return {comparison::above, std::nullopt, value, std::nullopt, lasting};
  }

  void heartbeat(const std::string& name, bool paused = false, const std::string& node = {}) {
    monitor(name, [&](monitor_definition& x) {
      x.kind = monitor_kind::heartbeat;
      x.interval = 100s;
      x.paused = paused;
      x.node = node;
    });
    write();
  }

  void with_repair(const std::string& name, bool paused = false) {
    monitor(name, [&](monitor_definition& x) {
      auto task = std::make_shared<task_spec>();
      task->task_type = "repair";
      x.repair.task = {std::move(task), std::make_shared<const std::string>("{}")};
      x.paused = paused;
    });
  }

  std::vector<submission> repair_tasks() const {
    std::vector<submission> result;
    std::ranges::copy_if(tasks, std::back_inserter(result),
                         [](const submission& x) { return x.spec->task_type == "repair"; });
    return result;
  }

  void silence_for(std::chrono::seconds duration) {
    silence x;
    x.reason = "upgrade";
    x.ends_at = now + duration;
    book->silences().set("upgrade", x);
  }

  /// n1 reports with its current orders.
  void hear(bool all, std::vector<resource_state> states, std::vector<resource_book::key> gone = {}) {
    report("n1");
    book->hear({"n1", nodes["n1"], all, std::move(states), std::move(gone)}, now);
  }

  void advance_with_full_reports(std::chrono::seconds duration, const std::vector<resource_state>& states = {}) {
    for (; duration > 0s; duration -= 10s) {
      hear(true, states);
      advance(10s);
    }
  }
};

TEST_F(AlertTrustTest, AnyPushedExitCodeIsShown) {
  heartbeat("job");
  EXPECT_EQ(push("job", std::string{ping_exit}, -1, {}, "heartbeat").problem, "the run exited with code -1");
}

// -- pushed values -------------------------------------------------------------

TEST_F(AlertTrustTest, PushedAlertOutlivesRestartsOtherMetricsAndDaysOfSilence) {
  push("orders", "waiting", 5'000, critical_at(1'000));
  advance(1min);
  lead();
  push("orders", "shipped", 3);
  advance_with_full_reports(5min);
  now += 3 * forget_pushed_after;
  advance(2min);
  ASSERT_EQ(alerts().size(), 1U);
  EXPECT_FALSE(alerts().at(0).no_data);
  EXPECT_EQ(reasons(), (texts{"mail: new", "mail: still open"}));
  push("orders", "waiting", 1);
  advance(1min);
  EXPECT_EQ(reasons(), texts{"mail: resolved"});
}

TEST_F(AlertTrustTest, ThresholdsAndTheirDurationsOutliveARestart) {
  EXPECT_EQ(push("orders", "waiting", 5'000, critical_at(1'000, 10min)).status, health_status::healthy);
  advance(6min);
  lead();
  EXPECT_EQ(push("orders", "waiting", 5'000).status, health_status::healthy);
  advance(4min);
  EXPECT_EQ(push("orders", "waiting", 5'000).status, health_status::critical);
}

TEST_F(AlertTrustTest, AlertOfThePreviousReleaseKeepsItsThresholds) {
  push("orders", "waiting", 5'000, critical_at(1'000));
  pushed.clear(); // that release stored only the alert
  lead();
  EXPECT_EQ(push("orders", "waiting", 4'000).status, health_status::critical);
  EXPECT_EQ(alerts().size(), 1U);
}

TEST_F(AlertTrustTest, AlertIsNeverStoredBeforeItsPushedResource) {
  std::vector<pushed_metric> values;
  for (int i = 1'000; i > 0; --i)
    values.push_back({"custom", std::to_string(i), "waiting", 1, {}, critical_at(10), std::nullopt});
  push_all(values);
  write();
  for (auto& x : values) {
    x.value = 50;
    push_all({x});
  }
  for (const auto& x : book->take_entry(now).commands) // only the first entry is committed
    apply(x);
  ASSERT_FALSE(documents.empty());
  lead();
  advance(1s);
  EXPECT_TRUE(alerts({alert_state::resolved}).empty());
}

TEST_F(AlertTrustTest, AddingAMonitorKeepsTheAlertAndAppliesAtOnce) {
  push("orders", "waiting", 5'000, critical_at(1'000));
  monitor("orders", [](monitor_definition& x) {
    x.kind = monitor_kind::custom;
    x.limits = {{"age", critical_at(60), {}}};
  });
  push("orders", "age", 90);
  ASSERT_EQ(all_alerts().size(), 2U);
  for (const auto& x : all_alerts()) {
    EXPECT_EQ(x.state, alert_state::open);
    EXPECT_EQ(x.monitor, "orders");
  }
  monitors.erase("orders");
  book->monitor_changed("orders", std::nullopt, now);
  write();
  EXPECT_TRUE(alerts().empty());
  EXPECT_TRUE(pushed.empty());
}

TEST_F(AlertTrustTest, MonitorThatIsRemovedDuringAPushRaisesNoAlert) {
  monitor("orders", [](monitor_definition& x) { x.kind = monitor_kind::custom; });
  advance_pushed();
  auto round = book->push({{"custom", "orders", "waiting", 5'000, {}, critical_at(1'000), std::nullopt}}, now);
  ASSERT_TRUE(round);
  book->monitor_changed("orders", std::nullopt, now);
  book->finish_round(reports_of(std::move(*round)), now);
  write();
  EXPECT_TRUE(all_alerts().empty());
  EXPECT_TRUE(pushed.empty());
}

TEST_F(AlertTrustTest, PushToACheckedResourceDoesNotHideTheCheck) {
  set("web", health_status::unhealthy);
  advance(1s);
  push("web", "sessions", 99, critical_at(10), "service");
  set("web", health_status::unhealthy);
  advance(1s);
  ASSERT_EQ(alerts().size(), 2U);
  set("web", health_status::healthy);
  advance(1s);
  ASSERT_EQ(alerts().size(), 1U);
  EXPECT_EQ(alerts().at(0).metric, "sessions");
  EXPECT_FALSE(alerts().at(0).no_data);
}

// -- heartbeats ----------------------------------------------------------------

TEST_F(AlertTrustTest, RestartsNeitherRenewNorShortenAHeartbeat) {
  heartbeat("backup");
  push("backup");
  advance(9s);
  push("backup"); // too soon to be committed
  for (int i = 0; i < 11; ++i) {
    lead();
    advance(9s);
  }
  EXPECT_TRUE(alerts().empty());
  advance(11s);
  ASSERT_EQ(alerts().size(), 1U);
  lead();
  advance(5min);
  EXPECT_EQ(alerts().size(), 1U);
  push("backup");
  EXPECT_TRUE(alerts().empty());
}

TEST_F(AlertTrustTest, HeartbeatThatNeverCameIsMissedAcrossARestart) {
  heartbeat("backup", false, "n2");
  advance(90s);
  lead();
  advance(21s);
  ASSERT_EQ(alerts().size(), 1U);
  EXPECT_EQ(alerts().at(0).node, "n2");
}

TEST_F(AlertTrustTest, PausedHeartbeatIsNotDueUntilAnIntervalAfterItResumes) {
  heartbeat("backup", true);
  advance(10min);
  heartbeat("backup");
  advance(99s);
  EXPECT_TRUE(all_alerts().empty());
  advance(2s);
  EXPECT_EQ(alerts().size(), 1U);
}

TEST_F(AlertTrustTest, OnlyASuccessResolvesAFailedRun) {
  heartbeat("backup");
  push("backup", std::string{ping_exit}, 3);
  ASSERT_EQ(alerts().size(), 1U);
  EXPECT_EQ(alerts().at(0).message, "heartbeat backup: the run exited with code 3");
  push("backup", std::string{ping_start});
  advance(7s);
  lead();
  EXPECT_EQ(alerts().size(), 1U);
  auto state = push("backup", std::string{ping_exit}, 0);
  EXPECT_TRUE(alerts().empty());
  ASSERT_EQ(state.readings.size(), 1U);
  EXPECT_EQ(state.readings[0].metric, "duration_s");
  EXPECT_EQ(state.readings[0].value, 7);
  EXPECT_EQ(push("backup", std::string{ping_fail}).status, health_status::unhealthy);
}

// -- missing state -------------------------------------------------------------

TEST_F(AlertTrustTest, PausingResolvesNothingAndHidesNoDependent) {
  set("host", health_status::unhealthy);
  advance(1min);
  monitor("host", [](monitor_definition& x) { x.paused = true; });
  hear(false, {}, {{"service", "host"}});
  resources.clear();
  advance_with_full_reports(5min);
  lead();
  advance_with_full_reports(5min);
  ASSERT_EQ(alerts().size(), 1U);
  EXPECT_TRUE(alerts().at(0).no_data);
  EXPECT_EQ(reasons(), texts{"mail: new"});
  monitor("web", [](monitor_definition& x) { x.depends_on = {"host"}; });
  set("web", health_status::unhealthy);
  advance(1min);
  EXPECT_EQ(reasons(), texts{"mail: new"});
  monitor("host");
  set("host", health_status::healthy);
  advance(1min);
  EXPECT_EQ(reasons(), texts{"mail: resolved"});
}

TEST_F(AlertTrustTest, UnreportedResourceIsGoneOnlyAfterACompleteCheck) {
  auto blind = set("web", health_status::unhealthy);
  advance(1s);
  resources.clear();
  changed.clear();
  lead();
  advance(10min);
  ASSERT_EQ(alerts().size(), 1U) << "the node has not checked everything";
  EXPECT_TRUE(alerts().at(0).no_data);
  blind.resource_id = "w*";
  blind.status = health_status::no_data;
  advance_with_full_reports(5min, {blind});
  EXPECT_EQ(alerts().size(), 2U) << "the check itself fails";
  hear(false, {}, {{"service", "w*"}});
  advance_with_full_reports(20s);
  EXPECT_TRUE(alerts().empty());
}

// A node that still has earlier orders reports "healthy" until it has confirmed the failure itself.
TEST_F(AlertTrustTest, OnlyTheAssignedNodeDecidesAboutAMonitor) {
  nodes = {{"n1", 0}, {"n2", 0}};
  monitor("site");
  lead();
  advance(11s);
  const auto* assigned = book->plan().looks("n1", "site") ? "n1" : "n2";
  const auto* former = book->plan().looks("n1", "site") ? "n2" : "n1";
  auto open_after = [&](health_status status, const char* node) {
    set("site", status, node);
    advance(2s);
    return book->alerts().list({})->open;
  };
  EXPECT_EQ(open_after(health_status::unhealthy, former), 0u);
  EXPECT_EQ(open_after(health_status::unhealthy, assigned), 1u);
  EXPECT_EQ(open_after(health_status::healthy, former), 1u);
  EXPECT_EQ(open_after(health_status::healthy, assigned), 0u);
}

TEST_F(AlertTrustTest, MetricThatACheckOmitsKeepsItsAlert) {
  set_metric("orders", "waiting", 99, health_status::critical);
  advance(1s);
  set_metric("orders", "shipped", 1, health_status::healthy);
  advance(1min);
  ASSERT_EQ(alerts().size(), 1U);
  EXPECT_TRUE(alerts().at(0).no_data);
}

// -- limits --------------------------------------------------------------------

TEST_F(AlertTrustTest, AlertLimitKeepsRoomForFailuresAndIsAnAlertItself) {
  alert_book::options few;
  few.most_open = 2;
  few.reserved = 1;
  alert_book small{few, [this](timestamp time) { return ids.next(time, control_partition); }};
  auto see = [&](const std::string& id, health_status status) {
    small.see({"", "custom", id, "n1", status, {{"m", 1, "", status, {}, now, ""}}, now, ""}, {}, now);
    small.look(now);
  };
  for (const auto* id : {"a", "b", "c"})
    see(id, health_status::degraded);
  EXPECT_FALSE(small.has_open("custom", "c"));
  EXPECT_TRUE(small.has_open("alerts", "limit"));
  EXPECT_TRUE(small.take_refused().empty());
  see("a", health_status::healthy);
  see("down", health_status::critical);
  EXPECT_TRUE(small.has_open("custom", "down"));
  see("b", health_status::healthy);
  see("down", health_status::healthy);
  EXPECT_EQ(small.take_refused(), (std::set<resource_book::key>{{"custom", "c"}}));
  see("c", health_status::degraded);
  EXPECT_TRUE(small.has_open("custom", "c"));
  EXPECT_FALSE(small.has_open("alerts", "limit"));
}

TEST_F(AlertTrustTest, AlertBetweenTwoPassesIsStoredAtOnceAndSentLater) {
  receivers[0].group_wait = 0ms;
  lead();
  for (int i = 0; i < 50; ++i)
    set("s" + std::to_string(i), health_status::unhealthy);
  advance(1s);
  write();
  told.clear();
  push("orders", "waiting", 50, critical_at(10));
  EXPECT_EQ(documents.size(), 51U);
  EXPECT_TRUE(told.empty());
  now += 1s;
  write();
  EXPECT_EQ(reasons(), texts{"mail: new"});
}

TEST_F(AlertTrustTest, AServerThatStopsBeforeItsFirstReportIsMissed) {
  advance(5min);
  book->plan().expect("n2", now);
  advance(20s);
  EXPECT_TRUE(alerts().empty());
  advance(20s);
  EXPECT_EQ(alerts().at(0).resource_id, "n2");
}

// -- repairs -------------------------------------------------------------------

TEST_F(AlertTrustTest, RepairRunsOnTheNodeThatSawTheFailure) {
  nodes["n2"] = 0;
  with_repair("web");
  report("n1");
  report("n2");
  const std::string first = book->plan().looks("n1", "web") ? "n1" : "n2";
  set("web", health_status::unhealthy, first);
  advance(5s);
  ASSERT_EQ(repair_tasks().size(), 1U);
  EXPECT_EQ(repair_tasks()[0].spec->placement.node, first);
  EXPECT_TRUE(book->take_entry(now).unwanted.empty());
  down.insert(first);
  book->plan().forget(first);
  set("web", health_status::unhealthy, first == "n1" ? "n2" : "n1");
  advance(1s);
  EXPECT_EQ(book->take_entry(now).unwanted.size(), 1U) << "it must not wait for a node that may be gone";
}

TEST_F(AlertTrustTest, WarningsAndExpiringCertificatesAreNotRepaired) {
  with_repair("web");
  set_metric("web", "certificate_days", 3, health_status::critical, "service");
  advance(1min);
  set_metric("web", "latency_ms", 85, health_status::degraded, "service");
  advance(1min);
  EXPECT_TRUE(repair_tasks().empty());
  set_metric("web", "latency_ms", 99, health_status::critical, "service");
  advance(1s);
  EXPECT_EQ(repair_tasks().size(), 1U);
}

TEST_F(AlertTrustTest, RepairWaitsForTheEndOfASilenceAndOfAPause) {
  with_repair("web");
  silence_for(1h);
  set("web", health_status::unhealthy);
  advance(59min);
  with_repair("web", true);
  advance(5min);
  EXPECT_TRUE(repair_tasks().empty());
  with_repair("web");
  set("web", health_status::unhealthy);
  advance(1s);
  EXPECT_EQ(repair_tasks().size(), 1U);
}

TEST_F(AlertTrustTest, QueuedRepairIsUnwantedInASilenceAndAfterRecovery) {
  with_repair("web");
  set("web", health_status::unhealthy);
  advance(5s);
  std::vector queued{repair_tasks().at(0).spec->id};
  EXPECT_TRUE(book->take_entry(now).unwanted.empty());
  silence_for(10s);
  EXPECT_EQ(book->take_entry(now).unwanted, queued);
  advance(10s);
  EXPECT_TRUE(book->take_entry(now).unwanted.empty());
  set("web", health_status::healthy);
  advance(1s);
  EXPECT_EQ(book->take_entry(now).unwanted, queued);
}

TEST_F(AlertTrustTest, RepairOfAServerThatWasAwayWaitsForANewCheck) {
  nodes["n2"] = 0;
  with_repair("web");
  monitor("web", [this](monitor_definition& x) {
    x = *monitors.at("web").definition;
    x.node = "n2";
  });
  set("web", health_status::unhealthy, "n2");
  advance(5s);
  const std::vector queued{repair_tasks().at(0).spec->id};
  down.insert("n2");
  advance(45s);
  EXPECT_EQ(book->take_entry(now).unwanted, queued);
  repairs::withdrawn(book->alerts(), queued[0], now);
  resources.clear(); // it has restarted
  nodes["n2"] = 0;
  down.clear();
  advance(15s);
  EXPECT_EQ(repair_tasks().size(), 1U);
  set("web", health_status::unhealthy, "n2");
  advance(2s);
  EXPECT_EQ(repair_tasks().size(), 2U);
}

// -- uptime --------------------------------------------------------------------

TEST_F(AlertTrustTest, UptimeIsSampledForMonitorsWithACurrentState) {
  set("down", health_status::unhealthy);
  set_metric("slow", "latency_ms", 85, health_status::degraded, "service");
  set("paused", health_status::unhealthy);
  heartbeat("waiting");
  advance(1s);
  monitor("paused", [](monitor_definition& x) { x.paused = true; });
  std::map<std::string, std::optional<double>> samples;
  for (const auto& x : book->take_uptime(now))
    samples[x.resource_id + (x.metric == "uptime" ? "" : " " + x.metric)] = x.value;
  EXPECT_EQ(samples, (std::map<std::string, std::optional<double>>{{"down", 0}, {"slow", 100}, {"slow severity", 1}}));
  EXPECT_TRUE(book->take_uptime(now + 9s).empty());
  EXPECT_EQ(book->take_uptime(now + 10s).size(), 3U);
}

} // namespace overwatch::test
