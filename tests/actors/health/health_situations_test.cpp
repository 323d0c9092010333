#include "tests/actors/health/played_health.hpp"

namespace overwatch::test {

/// What must come out right, whatever it takes.
class HealthSituationsTest : public played_health {
protected:
  HealthSituationsTest() { lead(); }

  /// The task that repairs, if one was made since this was asked before.
  std::optional<submission> take_repair() {
    std::optional<submission> result;
    for (const auto& x : tasks)
      if (x.spec->task_type == "repair")
        result = x;
    tasks.clear();
    return result;
  }

  void monitor_with_repair(const std::string& name) {
    monitor(name, [](monitor_definition& x) {
      auto task = std::make_shared<task_spec>();
      task->name = "restart it";
      task->task_type = "repair";
      task->snapshot.keys = {"web/"};
      x.repair.task = {std::move(task), std::make_shared<const std::string>("{}")};
    });
  }
};

TEST_F(HealthSituationsTest, MetricAtItsLimitIsOneAlertAndOneMessage) {
  for (int i = 0; i < 60; ++i) {
    set_metric("cpu", "cpu_usage_percent", i % 2 == 0 ? 81 : 79,
               i % 2 == 0 ? health_status::degraded : health_status::healthy);
    advance(10s);
  }
  EXPECT_EQ(all_alerts().size(), 1u);
  EXPECT_TRUE(alerts().at(0).flapping);
  EXPECT_EQ(reasons(), texts{"mail: new"});
  advance(5min);
  EXPECT_TRUE(alerts().empty()) << "it is steady and well";
  EXPECT_EQ(reasons(), texts{"mail: resolved"});
}

TEST_F(HealthSituationsTest, DiskThatCannotBeReadKeepsItsAlert) {
  set_metric("/var", "disk_usage_percent", 96, health_status::critical);
  advance(40s);
  EXPECT_EQ(reasons(), texts{"mail: new"});
  set_metric("/var", "disk_usage_percent", std::nullopt, health_status::no_data);
  advance(1h);
  ASSERT_EQ(alerts().size(), 1u);
  EXPECT_TRUE(alerts().at(0).no_data);
  EXPECT_EQ(alerts().at(0).reading.value, 96) << "the last that is known";
  set_metric("/var", "disk_usage_percent", 50, health_status::healthy);
  advance(40s);
  EXPECT_TRUE(alerts().empty());
  EXPECT_EQ(reasons(), texts{"mail: resolved"});
}

TEST_F(HealthSituationsTest, MountThatHangsIsAnAlertOfItsOwn) {
  set_metric("/var", "disk_usage_percent", 50, health_status::healthy);
  set_metric("/net", "disk_usage_percent", 50, health_status::healthy);
  advance(10s);
  set("/net", health_status::no_data, "n1", "filesystem").problem = "the look has hung for 30 s";
  advance(1h);
  ASSERT_EQ(alerts().size(), 1u);
  EXPECT_EQ(alerts().at(0).resource_id, "/net");
  EXPECT_EQ(alerts().at(0).message, "no data for filesystem /net: the look has hung for 30 s");
  EXPECT_EQ(reasons(), texts{"mail: new"});
}

TEST_F(HealthSituationsTest, ReceiverThatIsDownHearsAllInOrder) {
  answer_messages = false;
  set("web", health_status::unhealthy);
  auto failed = now;
  advance(1min);
  set("web", health_status::healthy);
  advance(1min);
  ASSERT_EQ(tasks.size(), 2u);
  EXPECT_EQ(tasks[1].spec->depends_on, std::vector<task_id>{tasks[0].spec->id});
  EXPECT_EQ(tasks[1].spec->on_dependency_failure, dependency_policy::run);
  EXPECT_EQ(tasks[0].spec->concurrency.key, tasks[1].spec->concurrency.key);
  EXPECT_EQ(told.at(0).alerts.at(0).started_at, failed);
  EXPECT_EQ(told.at(0).alerts.at(0).state, alert_state::open);
  EXPECT_EQ(told.at(1).alerts.at(0).started_at, failed) << "the original time";
  EXPECT_EQ(told.at(1).alerts.at(0).state, alert_state::resolved);
  book->task_ended(tasks[0].spec->id, false, "connection refused", now);
  book->task_ended(tasks[1].spec->id, true, {}, now);
  auto alert = all_alerts().at(0);
  EXPECT_EQ(steps(alert),
            (std::vector{alert_step::raised, alert_step::resolved, alert_step::not_told, alert_step::told}));
  EXPECT_EQ(alert.story.at(2).text, "mail: connection refused");
  EXPECT_EQ(alert.story.at(2).task, tasks[0].spec->id);
}

TEST_F(HealthSituationsTest, NodeWithThirtyMonitorsIsOneMessageEachWay) {
  nodes["n2"] = 0;
  for (int i = 0; i < 30; ++i)
    set("m" + std::to_string(i), health_status::healthy, "n2", "process");
  advance(1min);
  down.insert("n2");
  advance(5min);
  ASSERT_EQ(alerts().size(), 1u);
  EXPECT_EQ(alerts().at(0).resource_id, "n2");
  EXPECT_EQ(reasons(), texts{"mail: new"});
  down.clear();
  nodes["n2"] = 0;             // it knows nothing
  for (int i = 0; i < 30; ++i) // and its programs take a while to start
    set("m" + std::to_string(i), health_status::unhealthy, "n2", "process");
  advance(5s);
  for (int i = 0; i < 30; ++i)
    set("m" + std::to_string(i), health_status::healthy, "n2", "process");
  advance(10min);
  EXPECT_TRUE(alerts().empty());
  EXPECT_EQ(reasons(), texts{"mail: resolved"});
}

TEST_F(HealthSituationsTest, NodeThatAnotherOneCannotReachIsOneAlert) {
  nodes["n2"] = 0;
  monitor("n2", [](monitor_definition& x) { x.kind = monitor_kind::node; });
  monitor("m", [](monitor_definition& x) { x.node = "n2"; });
  set("n2", health_status::healthy, "n2", "node");
  set("m", health_status::healthy, "n2", "process");
  advance(1min);
  down.insert("n2");
  set("n2", health_status::unhealthy, "n1", "node"); // as the leader sees it
  advance(5min);
  ASSERT_EQ(alerts().size(), 1u);
  EXPECT_EQ(alerts().at(0).metric, "");
  EXPECT_EQ(reasons(), texts{"mail: new"});
  watch_report now_led_by_another{"n1", nodes["n1"], false, {}, {{"node", "n2"}}};
  book->hear(now_led_by_another, now);
  EXPECT_EQ(alerts().size(), 1u);
  down.clear();
  set("n2", health_status::healthy, "n2", "node");
  set("m", health_status::unhealthy, "n2", "process").checked_at = now - 10s;
  advance(1s);
  EXPECT_EQ(alerts().at(0).held_by.substr(0, 6), "alert ") << "it was looked at before";
  set("m", health_status::healthy, "n2", "process");
  advance(1min);
  EXPECT_TRUE(alerts().empty());
  EXPECT_EQ(reasons(), texts{"mail: resolved"});
}

TEST_F(HealthSituationsTest, HostThatOthersDependOnIsOneMessageEachWay) {
  monitor("host");
  for (int i = 0; i < 30; ++i)
    monitor("m" + std::to_string(i), [](auto& x) { x.depends_on = {"host"}; });
  auto all = [&](health_status status) {
    set("host", status);
    for (int i = 0; i < 30; ++i)
      set("m" + std::to_string(i), status);
  };
  all(health_status::healthy);
  advance(20s);
  all(health_status::unhealthy);
  advance(10min);
  EXPECT_EQ(alerts().size(), 31u);
  ASSERT_EQ(told.size(), 1u);
  EXPECT_EQ(told[0].alerts.at(0).resource_id, "host");
  auto held = alerts().at(0);
  EXPECT_EQ(held.held_by.substr(0, 6), "alert ");
  EXPECT_EQ(steps(held), (std::vector{alert_step::raised, alert_step::silenced}));
  reasons();
  set("host", health_status::healthy); // the others are looked at a moment later
  advance(8s);
  all(health_status::healthy);
  advance(10min);
  EXPECT_TRUE(alerts().empty());
  EXPECT_EQ(reasons(), texts{"mail: resolved"});
}

TEST_F(HealthSituationsTest, CrashAnnouncesNothingAgainAndForgetsNothing) {
  set("web", health_status::unhealthy);
  set("db", health_status::healthy);
  advance(1min);
  EXPECT_EQ(reasons(), texts{"mail: new"});
  lead();                              // after kill -9
  set("db", health_status::unhealthy); // meanwhile
  advance(2min);
  EXPECT_EQ(alerts().size(), 2u);
  ASSERT_EQ(told.size(), 1u);
  EXPECT_EQ(told[0].alerts.at(0).resource_id, "db");
}

TEST_F(HealthSituationsTest, CrashAtAnyMomentTellsEverythingOnce) {
  for (auto crash = 0s; crash < 80s; crash += 1s) {
    documents.clear();
    resources.clear();
    lead();
    set("web", health_status::unhealthy);
    advance(std::min(crash, 40s));
    if (crash >= 40s) {
      set("web", health_status::healthy);
      advance(crash - 40s);
    }
    lose_entries = true; // what it still decides does not get into the log
    advance(1s);
    lose_entries = false;
    lead();
    advance(50s);
    set("web", health_status::healthy);
    advance(1min);
    EXPECT_EQ(reasons(), (texts{"mail: new", "mail: resolved"})) << crash.count();
    EXPECT_EQ(all_alerts().size(), 1u);
  }
}

TEST_F(HealthSituationsTest, ServiceThatCrashesAfterEachRestartIsRepairedThreeTimesThenAPersonIsCalled) {
  receivers = {receiver_rule{"mail"}, receiver_rule{"pager", health_status::critical, 1h}};
  lead();
  monitor_with_repair("web");
  set("web", health_status::unhealthy);
  for (int i = 0; i < 3; ++i) {
    advance(5s);
    auto repair = take_repair();
    ASSERT_TRUE(repair) << i;
    EXPECT_EQ(repair->spec->origin.kind, origin_kind::alert);
    EXPECT_GT(repair->spec->keep_snapshot, 30s);
    advance(5s);
    EXPECT_TRUE(told.empty()) << "it may help";
    book->task_ended(repair->spec->id, true, {}, now);
    set("web", health_status::healthy);
    advance(10s);
    set("web", health_status::unhealthy);
    advance(19s);
    EXPECT_FALSE(take_repair()) << "it is judged later";
    EXPECT_EQ(rollbacks.size(), static_cast<size_t>(i));
  }
  advance(3h);
  EXPECT_FALSE(take_repair());
  EXPECT_EQ(rollbacks.size(), 3u);
  EXPECT_EQ(reasons(), (texts{"mail: needs attention", "pager: needs attention"})) << "everybody, once";
  auto story = steps(alerts().at(0));
  EXPECT_EQ(std::count(story.begin(), story.end(), alert_step::not_repaired), 3);
  EXPECT_EQ(std::count(story.begin(), story.end(), alert_step::gave_up), 1);
}

TEST_F(HealthSituationsTest, RepairIsNotJudgedWithoutData) {
  monitor_with_repair("web");
  set("web", health_status::unhealthy);
  advance(5s);
  auto repair = take_repair();
  ASSERT_TRUE(repair);
  book->task_ended(repair->spec->id, true, {}, now);
  set("web", health_status::no_data);
  advance(5min);
  EXPECT_TRUE(rollbacks.empty());
  set("web", health_status::unhealthy);
  advance(5s);
  EXPECT_EQ(rollbacks, std::vector<task_id>{repair->spec->id});
}

TEST_F(HealthSituationsTest, RepairThatHelpsIsNobodysBusiness) {
  monitor_with_repair("web");
  set("web", health_status::unhealthy);
  advance(5s);
  auto repair = take_repair();
  ASSERT_TRUE(repair);
  lead(); // another node, before the task ends
  EXPECT_EQ(book->unfinished_tasks(), std::vector<task_id>{repair->spec->id});
  book->task_ended(repair->spec->id, true, {}, now);
  set("web", health_status::healthy);
  advance(20s);
  EXPECT_EQ(alerts().size(), 1u) << "it is checked first";
  advance(1h);
  EXPECT_TRUE(alerts().empty());
  EXPECT_EQ(reasons(), texts{});
  EXPECT_EQ(steps(all_alerts().at(0)), (std::vector{alert_step::raised, alert_step::repair, alert_step::silenced,
                                                    alert_step::repaired, alert_step::resolved}));
}

} // namespace overwatch::test
