#include "actors/health/health_manager.hpp"

#include "actors/automation/gate_manager.hpp"
#include "config/log/log.hpp"
#include "config/settings/settings.hpp"
#include "actors/state/documents/node_document.hpp"
#include "config/monitors/monitor_home.hpp"
#include "messages/codec.hpp"
#include "messages/heartbeat.hpp"
#include "tests/actors/health/resource_actors.hpp"
#include "tests/support/deterministic_node.hpp"
#include "tests/support/written_file.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/scoped_actor.hpp>

#include <fstream>

using namespace std::chrono_literals;

namespace overwatch::test {

/// The manager on a node with a real log: what it decides is durable. Decisions have tests of their own.
class HealthManagerTest : public deterministic_node {
protected:
  void run() {
    start();
    run_manager();
  }

  void run_manager() {
    health_manager_options x;
    x.node = "here";
    x.receivers = {receiver_rule{"mail"}};
    x.write = [](const notification& message) { return "{\"reason\":\"" + message.reason + "\"}"; };
    x.clock = [this] { return time(); };
    x.seed = ++seed_;
    x.task_types = {"noop"};
    x.board = board;
    x.watcher = watcher;
    manager = system_.spawn(health_manager, std::move(x), links.scheduler, links.replica);
    spawned_.push_back(caf::actor_cast<caf::actor>(manager));
    settle();
    pass(2s);
  }

  void pass(std::chrono::seconds duration) {
    for (; duration > 0s; duration -= 1s)
      advance(1s);
  }

  watch_orders report(const std::string& id, health_status status) {
    resource_state x;
    x.resource_type = "service";
    x.resource_id = id;
    x.node = "here";
    x.status = status;
    x.checked_at = time();
    metric_reading latency;
    latency.metric = "latency";
    latency.value = 0.5;
    x.readings = {latency};
    return ask<watch_orders>(manager, watch_report{"here", orders, orders == 0, {x}, {}});
  }

  /// The node reports as nodes do, and nothing changes.
  void pass_with_reports(std::chrono::seconds duration) {
    for (; duration > 0s; duration -= 10s) {
      orders = ask<watch_orders>(manager, watch_report{"here", orders, false, {}, {}}).version;
      pass(10s);
    }
  }

  std::vector<alert_record> alerts() { return ask<alert_page>(manager, alerts_request{}).alerts; }

  health_manager_actor manager;
  watcher_actor watcher;
  std::shared_ptr<metric_board> board = std::make_shared<metric_board>();
  uint64_t orders = 0;

private:
  uint64_t seed_ = 0;
};

TEST_F(HealthManagerTest, MonitorsAndSilencesOutliveACrash) {
  run();
  put_monitor_request web{"web", {}, "ann"};
  web.definition.kind = monitor_kind::service;
  web.definition.repair.task = {std::make_shared<task_spec>(), std::make_shared<const std::string>("{}")};
  failure fault;
  ask<monitor_record>(manager, web, &fault);
  EXPECT_EQ(fault.field, "/repair/task/name");
  web.definition.repair = {};
  EXPECT_EQ(ask<monitor_record>(manager, web).by, "ann");
  ask<monitor_record>(manager, remove_monitor_request{"disk", "ann"});
  put_silence_request quiet;
  quiet.what.reason = "maintenance";
  quiet.what.ends_at = time() + 1h;
  auto silence = ask<silence_record>(manager, quiet);
  EXPECT_TRUE(silence.active);
  crash(memory_store::survival::none);
  run();
  std::vector<std::string> names;
  for (const auto& x : ask<monitors_reply>(manager, monitors_request{}).monitors)
    names.push_back(x.name);
  EXPECT_EQ(names, (std::vector<std::string>{"node", "system", "task_queue", "web"}));
  auto silences = ask<silences_reply>(manager, silences_request{}).silences;
  ASSERT_EQ(silences.size(), 1u);
  EXPECT_EQ(silences[0].name, silence.name);
  ask<silence_record>(manager, remove_silence_request{silence.name, "ann"});
  EXPECT_TRUE(ask<silences_reply>(manager, silences_request{}).silences.empty());
}

TEST_F(HealthManagerTest, AnUnreadableDocumentHasAnAlertUntilItIsReplaced) {
  auto store = [this](document_kind kind, std::optional<std::string> value) {
    ask<propose_reply>(links.scheduler, propose_request{{put_command{kind, "deploy", std::move(value), {}}}});
    pass(2s);
  };
  auto open_alerts = [this] {
    std::set<std::string> resources;
    for (const auto& x : alerts())
      if (!x.resolved_at)
        resources.insert(x.resource_id);
    return resources;
  };
  start();
  pass(1s);
  store(document_kind::monitor, "\x7F");
  run_manager();
  store(document_kind::gate, "\x7F");
  EXPECT_EQ(open_alerts(), (std::set<std::string>{"gate \"deploy\"", "monitor \"deploy\""}));
  store(document_kind::rollout, "\x7F");
  EXPECT_EQ(open_alerts().count("rollout \"deploy\""), 1U);
  store(document_kind::rollout, std::nullopt);
  store(document_kind::gate, encode(gate_record{}));
  store(document_kind::monitor, std::nullopt);
  EXPECT_EQ(open_alerts(), std::set<std::string>{});
}

TEST_F(HealthManagerTest, ALongLivedKeyHasAWarningFromAWeekBeforeItsExpiryUntilItIsRevoked) {
  const auto store = [this](const std::string& name, std::optional<std::string> value) {
    ask<propose_reply>(links.scheduler,
                       propose_request{{put_command{document_kind::access, name, std::move(value), {}}}});
    pass(2s);
  };
  const auto key_for = [this](std::chrono::seconds age, std::chrono::seconds left) {
    access_key key;
    key.created_at = time() - age;
    key.expires_at = time() + left;
    return encode(key);
  };
  constexpr std::chrono::days week{7};
  run();
  store("deploy", key_for(0s, week));
  store("old", key_for(10 * week, -2 * week));
  store("ci", key_for(week, week + 60s));
  EXPECT_TRUE(alerts().empty());
  pass_with_reports(120s);
  caf::anon_send_exit(manager, caf::exit_reason::kill);
  run_manager();
  pass_with_reports(120s);
  ASSERT_EQ(alerts().size(), 1U);
  EXPECT_EQ(alerts().front().resource_id, "ci");
  EXPECT_EQ(alerts().front().severity, health_status::degraded);
  EXPECT_FALSE(alerts().front().resolved_at);
  store("ci", std::nullopt);
  EXPECT_TRUE(std::ranges::all_of(alerts(), [](const auto& x) { return x.resolved_at.has_value(); }));
}

TEST_F(HealthManagerTest, KnowsAFormatThatTheSchedulerHasNotHeardOf) {
  start();
  pass(1s);
  auto lagging = [scheduler = links.scheduler](caf::event_based_actor* self) -> caf::behavior {
    scheduler_status without_settings;
    without_settings.leads = true;
    return {[without_settings](const settle_request&) { return without_settings; },
            [self, scheduler](propose_request& x) { return self->delegate(scheduler, std::move(x)); }};
  };
  links.scheduler = caf::actor_cast<scheduler_actor>(spawned_.emplace_back(system_.spawn(lagging)));
  run_manager();
  put_monitor_request web{"web", {}, "ann"};
  web.definition.kind = monitor_kind::service;
  web.definition.options["node-labels"] = "role=shop";
  EXPECT_EQ(ask<monitor_record>(manager, web).name, "web");
}

TEST_F(HealthManagerTest, SavingAgainThroughAnotherServerMovesNoMonitor) {
  start();
  pass(1s); // the newest format takes effect
  run_manager();
  const auto save = [this](const std::string& name, const std::string& target, const std::string& asked) {
    put_monitor_request x{name, {}, "ann"};
    x.definition.kind = monitor_kind::service;
    x.definition.target = target;
    set_home(x.definition.options, {asked, false});
    return home_in(ask<monitor_record>(manager, x).definition.options).server;
  };
  EXPECT_EQ(save("web", "http://localhost:1", "b"), "b");
  EXPECT_EQ(save("web", "http://localhost:1", "c"), "b");
  EXPECT_EQ(save("web", "http://localhost:2", "c"), "b");
  EXPECT_EQ(save("web", "http://example.org", "c"), "");
  EXPECT_EQ(save("old", "http://localhost:3", ""), "");
  EXPECT_EQ(save("old", "http://localhost:3", "c"), "");
  EXPECT_EQ(save("old", "http://localhost:4", "c"), "c");
}

TEST_F(HealthManagerTest, ARemovedHomeHasAnAlertUntilItsMonitorsAreSavedAgain) {
  start();
  pass(1s);
  run_manager();
  const auto save = [this](const std::string& name, const std::string& asked) {
    put_monitor_request x{name, {}, "ann"};
    x.definition.kind = monitor_kind::service;
    x.definition.target = "http://localhost:1/" + name;
    set_home(x.definition.options, {asked, false});
    ask<monitor_record>(manager, x);
  };
  const auto open_alerts = [this] {
    pass(2s);
    std::string all;
    for (const auto& x : alerts())
      all += !x.resolved_at && x.resource_type == "home" ? x.message : std::string{};
    return all;
  };
  save("shop", "b");
  save("web", "b");
  resource_state up;
  up.monitor = "web";
  up.resource_type = "service";
  up.resource_id = "http://localhost:1/web";
  up.node = "b";
  up.status = health_status::healthy;
  up.checked_at = time();
  ask<watch_orders>(manager, watch_report{"b", 0, true, {up}, {}});
  const auto status = [this] {
    return ask<monitors_reply>(manager, monitors_request{"web"}).monitors.at(0).resources.at(0).status;
  };
  EXPECT_EQ(status(), health_status::healthy);
  EXPECT_EQ(open_alerts(), "");
  ask<propose_reply>(links.scheduler,
                     propose_request{{put_command{document_kind::node, "b", encode(node_document{{}, true}), {}}}});
  EXPECT_NE(open_alerts().find("shop and 1 more"), std::string::npos);
  EXPECT_EQ(status(), health_status::no_data);
  crash(memory_store::survival::all);
  run();
  save("shop", "here");
  EXPECT_NE(open_alerts(), "");
  save("web", "here");
  EXPECT_EQ(open_alerts(), "");
}

// A node repeats its findings in every full report until its next check.
TEST_F(HealthManagerTest, AnEarlierFindingAboutARemovedServerRaisesNoAlert) {
  run();
  const auto finding = [this](const std::string& by, health_status status) {
    resource_state x;
    x.monitor = x.resource_type = "node";
    x.resource_id = "b";
    x.node = by;
    x.status = status;
    x.problem = status == health_status::healthy ? "" : "b is unreachable";
    x.checked_at = time();
    return x;
  };
  const auto has_open_alert_after = [this](const resource_state& x) {
    ask<watch_orders>(manager, watch_report{x.node, 0, true, {x}, {}});
    pass(1s);
    return std::ranges::any_of(alerts(), [](const auto& one) { return one.resource_id == "b" && !one.resolved_at; });
  };
  const auto set_removed = [this](bool is_removed) {
    const auto document = encode(node_document{{}, is_removed});
    ask<propose_reply>(links.scheduler, propose_request{{put_command{document_kind::node, "b", document, {}}}});
    pass(1s);
  };
  const auto lost = finding("here", health_status::unhealthy);
  ASSERT_TRUE(has_open_alert_after(lost));
  ASSERT_FALSE(has_open_alert_after(finding("b", health_status::healthy)));
  set_removed(true);
  EXPECT_FALSE(has_open_alert_after(lost));
  set_removed(false);
  EXPECT_TRUE(has_open_alert_after(finding("here", health_status::unhealthy))) << "it was added again";
}

TEST_F(HealthManagerTest, AHomeThatIsNoMemberCountsAsRemoved) {
  start();
  pass(1s);
  run_manager();
  const auto save = [this](const std::string& name, const monitor_home& asked, const std::string& node = {}) {
    put_monitor_request x{name, {}, "ann"};
    x.definition.kind = monitor_kind::service;
    x.definition.target = "http://localhost:1/" + name;
    x.definition.node = node;
    x.definition.paused = name == "paused";
    set_home(x.definition.options, asked);
    return home_in(ask<monitor_record>(manager, x).definition.options).server;
  };
  const auto open_alerts = [this] {
    pass(6s);
    std::map<std::string, timestamp> started;
    for (const auto& x : alerts())
      if (!x.resolved_at && x.resource_type == "home")
        started[x.resource_id] = x.started_at;
    return started;
  };
  const auto restart = [this] {
    crash(memory_store::survival::all);
    run();
  };
  save("shop", {"b", false});
  save("paused", {"c", false});
  save("named", {}, "b");
  save("renamed", {"former", true});
  restart();
  const auto first = open_alerts();
  ASSERT_EQ(first.size(), 1U);
  EXPECT_EQ(first.count("b"), 1U);
  restart();
  EXPECT_EQ(open_alerts(), first) << "a new leader neither resolves nor repeats it";
  EXPECT_EQ(save("renamed", {"other", false}), "here");
  EXPECT_EQ(save("paused", {"here", false}), "here");
  EXPECT_EQ(save("shop", {"here", false}), "here");
  EXPECT_TRUE(open_alerts().empty()) << "a node that a monitor names may join later";
}

TEST_F(HealthManagerTest, GatesGetNoValueFromAServerThatIsAway) {
  run();
  const auto report_there = [this] {
    resource_state x;
    x.resource_type = "file";
    x.resource_id = "flag";
    x.node = "there";
    x.checked_at = time();
    x.readings.emplace_back().metric = "exists";
    x.readings.back().value = 1;
    ask<watch_orders>(manager, watch_report{"there", 0, true, {x}, {}});
  };
  for (int outage = 0; outage < 2; ++outage) {
    report_there();
    pass_with_reports(20s);
    EXPECT_EQ(board->find("file/flag/exists"), 1);
    pass_with_reports(20s);
    EXPECT_EQ(board->find("file/flag/exists"), std::nullopt);
  }
}

TEST_F(HealthManagerTest, AnswerSaysThatNobodyKnowsTheNode) {
  run();
  put_monitor_request web{"web", {}, "ann"};
  web.definition.kind = monitor_kind::service;
  web.definition.node = "there";
  auto answer = ask<monitor_record>(manager, web);
  ASSERT_EQ(answer.resources.size(), 1u);
  EXPECT_EQ(answer.resources[0].problem, "no node \"there\" has reported yet; known nodes: here");
  ask<watch_orders>(manager, watch_report{"there", 0, true, {}, {}});
  EXPECT_TRUE(ask<monitors_reply>(manager, monitors_request{"web"}).monitors.at(0).resources.empty());
}

TEST_F(HealthManagerTest, NodesHearWhatToLookAt) {
  run();
  auto reply = ask<watch_orders>(manager, watch_report{"here", 0, true, {}, {}});
  EXPECT_TRUE(reply.changed);
  EXPECT_EQ(reply.monitors.size(), 4u);
  EXPECT_FALSE(ask<watch_orders>(manager, watch_report{"here", reply.version, false, {}, {}}).changed);
  report("web", health_status::healthy);
  EXPECT_EQ(board->find("service/web/latency"), 0.5);
}

TEST_F(HealthManagerTest, PeopleAreToldOnceOverACrashAndWhileDispatchIsStopped) {
  run();
  ask<dispatch_reply>(gateway_handle, dispatch_request{false, false});
  auto pool = offer(std::string{notification_type}, 1);
  report("web", health_status::unhealthy);
  pass_with_reports(40s);
  auto messages = take_assigned(pool);
  ASSERT_EQ(messages.size(), 1u);
  EXPECT_EQ(*messages[0].task.payload, "{\"reason\":\"new\"}");
  EXPECT_EQ(messages[0].task.spec->origin.id, to_string(alerts().at(0).id));
  finish(messages[0]);
  pass(2s);
  auto alert = alerts().at(0);
  EXPECT_EQ(alert.story.back().step, alert_step::told);
  EXPECT_EQ(alert.story.back().task, messages[0].task.spec->id);
  crash(memory_store::survival::none);
  orders = 0;
  run();
  pool = offer(std::string{notification_type}, 1);
  report("web", health_status::unhealthy);
  pass_with_reports(5min);
  EXPECT_TRUE(take_assigned(pool).empty());
  EXPECT_EQ(alerts().at(0).id, alert.id);
}

TEST_F(HealthManagerTest, EachChangeOfAnAlertIsLoggedOnce) {
  support::written_file file{""};
  settings values;
  values.log.file = file.path();
  values.log.format = "text";
  start_logging(values);
  run();
  report("web", health_status::unhealthy);
  pass(1s);
  crash(memory_store::survival::none);
  orders = 0;
  run();
  report("web", health_status::healthy);
  pass(1s);
  stop_logging();
  std::map<std::string, int> steps;
  std::ifstream log{file.path()};
  for (std::string line; std::getline(log, line);)
    if (line.find("an alert changed") != std::string::npos)
      ++steps[line.find("resolved") == std::string::npos ? "raised" : "resolved"];
  EXPECT_EQ(steps, (std::map<std::string, int>{{"raised", 1}, {"resolved", 1}}));
}

TEST_F(HealthManagerTest, EndOfAMessageIsNoticedAlsoWhenNobodyLed) {
  run();
  auto pool = offer(std::string{notification_type}, 1);
  report("web", health_status::unhealthy);
  pass_with_reports(40s);
  auto messages = take_assigned(pool);
  ASSERT_EQ(messages.size(), 1u);
  caf::anon_send_exit(manager, caf::exit_reason::kill);
  settle();
  finish(messages[0]);
  run_manager();
  EXPECT_EQ(alerts().at(0).story.back().step, alert_step::told);
}

TEST_F(HealthManagerTest, FailedAttemptsOfOneTaskMakeItsReceiverFail) {
  run();
  auto pool = offer(std::string{notification_type}, 1);
  report("web", health_status::unhealthy);
  for (uint32_t i = 0; i < failing_receiver_attempts; ++i) {
    pass_with_reports(40s);
    EXPECT_FALSE(ask<deliveries_reply>(manager, deliveries_request{}).receivers.at(0).failing_since);
    finish(take_assigned(pool).at(0), violation::exception, "HTTP 503");
  }
  pass(1s);
  crash(memory_store::survival::none);
  run();
  const auto reply = ask<deliveries_reply>(manager, deliveries_request{{alerts().back().id}});
  EXPECT_TRUE(reply.receivers.at(0).failing_since);
  EXPECT_EQ(reply.alerts.at(0).receivers.at(0).state, delivery_state::retrying);
  EXPECT_EQ(reply.alerts.at(0).receivers.at(0).error, "HTTP 503");
}

TEST_F(HealthManagerTest, FailedRepetitionsMakeAReceiverFailUntilOneSucceeds) {
  run();
  const auto name = ask<deliveries_reply>(manager, deliveries_request{}).receivers.at(0).name;
  auto repeat = [&](const std::string& error) {
    return ask<deliveries_reply>(manager, report_repetition_request{name, error}).receivers.at(0).error;
  };
  EXPECT_EQ(repeat("HTTP 401"), "");
  EXPECT_EQ(repeat("HTTP 401"), "");
  EXPECT_EQ(repeat("HTTP 401"), "HTTP 401");
  pass(1s);
  crash(memory_store::survival::none);
  run();
  EXPECT_EQ(alerts().at(0).resource_id, name);
  EXPECT_EQ(repeat({}), "");
}

TEST_F(HealthManagerTest, AcceptedRepetitionsDoNotHideAFailingNotification) {
  run();
  auto pool = offer(std::string{notification_type}, 1);
  const auto name = ask<deliveries_reply>(manager, deliveries_request{}).receivers.at(0).name;
  report("web", health_status::unhealthy);
  std::string error;
  for (uint32_t i = 0; i < failing_receiver_attempts; ++i) {
    pass_with_reports(40s);
    finish(take_assigned(pool).at(0), violation::exception, "HTTP 413");
    pass(1s);
    error = ask<deliveries_reply>(manager, report_repetition_request{name, {}}).receivers.at(0).error;
  }
  EXPECT_EQ(error, "HTTP 413");
}

TEST_F(HealthManagerTest, AcknowledgedIsDurable) {
  run();
  report("web", health_status::unhealthy);
  pass(1s);
  auto id = alerts().at(0).id;
  EXPECT_EQ(ask<alert_record>(manager, change_alert_request{id, alert_action::acknowledge, "ann", "on it"}).state,
            alert_state::acknowledged);
  crash(memory_store::survival::none);
  run();
  EXPECT_EQ(ask<alert_record>(manager, alert_request{id}).acknowledged_by, "ann");
  failure fault;
  ask<alert_record>(manager, alert_request{{1, 2}}, &fault);
  EXPECT_EQ(fault.code, ec::not_found);
}

TEST_F(HealthManagerTest, NodeThatWasThereBeforeTheCrashIsMissed) {
  run();
  ask<watch_orders>(manager, watch_report{"there", 0, true, {}, {}});
  report("web", health_status::healthy);
  pass(6s);
  crash(memory_store::survival::none);
  orders = 0;
  run();
  pass_with_reports(40s);
  ASSERT_EQ(alerts().size(), 1u);
  EXPECT_EQ(alerts().at(0).resource_id, "there");
  ask<alert_record>(manager, change_alert_request{alerts().at(0).id, alert_action::resolve, "ann", "it was sold"});
  pass_with_reports(5min);
  EXPECT_TRUE(alerts().empty());
}

TEST_F(HealthManagerTest, AFrozenLeaderMissesOnlyTheNodesThatStaySilent) {
  run();
  ask<watch_orders>(manager, watch_report{"there", 0, true, {}, {}});
  pass_with_reports(10s);
  coordinator_.clock().advance_time(1min); // no actor runs
  pass(2s);
  EXPECT_TRUE(alerts().empty());
  pass_with_reports(20s);
  ASSERT_EQ(alerts().size(), 1u);
  EXPECT_EQ(alerts().at(0).resource_id, "there");
}

TEST_F(HealthManagerTest, RepeatedFreezesOfTheLeaderDoNotHideASilentNode) {
  run();
  ask<watch_orders>(manager, watch_report{"there", 0, true, {}, {}});
  for (auto freezes = 0; freezes < 7; ++freezes) { // 5 s of each count as silence
    coordinator_.clock().advance_time(1min);
    report("web", health_status::healthy);
    pass(1s);
  }
  ASSERT_EQ(alerts().size(), 1u);
  EXPECT_EQ(alerts().at(0).resource_id, "there");
}

TEST_F(HealthManagerTest, PushedValuesAndUptimeGoToTheWatcher) {
  std::set<std::string> recorded;
  watcher = caf::actor_cast<watcher_actor>(system_.spawn([&recorded](caf::event_based_actor*) -> caf::behavior {
    return {[&recorded](const push_metrics_request& x) {
              for (const auto& sample : x.metrics)
                recorded.insert(sample.resource_type + '/' + sample.resource_id + '/' + sample.metric);
              return resources_state_reply{};
            },
            [](const pushed_update&) {}};
  }));
  spawned_.push_back(caf::actor_cast<caf::actor>(watcher));
  run();
  put_monitor_request oven{"oven", {}, "ann"};
  oven.definition.kind = monitor_kind::custom;
  ask<monitor_record>(manager, oven);
  push_metrics_request x{{{"custom", "oven", "heat", 200, {}, std::nullopt, std::nullopt}}};
  EXPECT_EQ(ask<resources_state_reply>(manager, x).resources.at(0).resource_id, "oven");
  pass(11s);
  EXPECT_EQ(recorded, (std::set<std::string>{"custom/oven/heat", "monitor/oven/uptime"}));
}

TEST_F(HealthManagerTest, AnAnswerToAPushMeansThatItsThresholdAndAlertAreStored) {
  run();
  push_metrics_request x{{{"custom", "oven", "heat", 200, {}, metric_limits{}, std::nullopt}}};
  x.metrics[0].limits->critical = 300;
  ask<resources_state_reply>(manager, x);
  crash(memory_store::survival::none);
  run();
  x.metrics[0].limits.reset();
  x.metrics[0].value = 400;
  ask<resources_state_reply>(manager, x);
  crash(memory_store::survival::none);
  run();
  ASSERT_EQ(alerts().size(), 1u);
  EXPECT_EQ(alerts().at(0).resource_id, "oven");
}

TEST_F(HealthManagerTest, EachPushedResourceHasASupervisedActor) {
  run();
  const auto others = system_.registry().running();
  put_monitor_request backup{"backup", {}, "ann"};
  backup.definition.kind = monitor_kind::heartbeat;
  ask<monitor_record>(manager, backup);
  push_metrics_request x{{{"custom", "oven", "heat", 200, {}, metric_limits{}, std::nullopt}}};
  x.metrics[0].limits->critical = 300;
  ask<resources_state_reply>(manager, x);
  EXPECT_EQ(system_.registry().running(), others + 2);
  x.metrics[0].limits.reset();
  x.metrics[0].value = 400;
  {
    caf::scoped_actor client{system_, true};
    auto response = client->request(manager, caf::infinite, x);
    ASSERT_TRUE(fail_next_resource_actor(dynamic_cast<caf::scheduler::test_coordinator&>(system_.scheduler())));
    settle();
    response.receive([](const resources_state_reply&) { ADD_FAILURE() << "the push was not evaluated"; },
                     [](const caf::error& why) { EXPECT_EQ(describe(why).code, ec::unavailable); });
  }
  EXPECT_EQ(ask<resources_state_reply>(manager, x).resources.at(0).status, health_status::critical);
  ask<monitor_record>(manager, remove_monitor_request{"backup", "ann"});
  EXPECT_EQ(system_.registry().running(), others + 1);
}

TEST_F(HealthManagerTest, HeartbeatKeepsItsPingTokenAndItsDeadline) {
  run();
  put_monitor_request backup{"backup", {}, "ann"};
  backup.definition.kind = monitor_kind::heartbeat;
  backup.definition.interval = 20s;
  auto token = ask<monitor_record>(manager, backup).definition.options.at(ping_token_option);
  EXPECT_EQ(token.size(), 32u);
  pass(15s);
  crash(memory_store::survival::none);
  run();
  EXPECT_EQ(ask<monitor_record>(manager, backup).definition.options.at(ping_token_option), token);
  pass(7s);
  EXPECT_EQ(alerts().size(), 1u);
  ask<monitor_record>(manager, remove_monitor_request{"backup", "ann"});
  EXPECT_NE(ask<monitor_record>(manager, backup).definition.options.at(ping_token_option), token);
  for (const auto& [option, value] :
       {std::pair{ping_token_option, "guessable"}, {"failures", "0"}, {"failures", "2x"}}) {
    failure fault;
    backup.definition.options = {{option, value}};
    ask<monitor_record>(manager, backup, &fault);
    EXPECT_EQ(fault.field, std::string{"/options/"} + option);
  }
}

TEST_F(HealthManagerTest, HeartbeatOfThePreviousReleaseGetsAPingToken) {
  start();
  pass(2s);
  auto definition = std::make_shared<monitor_definition>();
  definition->kind = monitor_kind::heartbeat;
  put_command stored{document_kind::monitor, "backup", encode(monitor_document{definition, {}, time()}), std::nullopt};
  ask<propose_reply>(links.scheduler, propose_request{{stored}, true});
  run_manager();
  auto monitor = ask<monitors_reply>(manager, monitors_request{"backup"}).monitors.at(0);
  EXPECT_EQ(monitor.definition.options.count(ping_token_option), 1u);
}

TEST_F(HealthManagerTest, SilenceCancelsARepairThatHasNotStarted) {
  run();
  auto task = std::make_shared<task_spec>();
  task->name = "restart";
  task->task_type = "noop";
  put_monitor_request backup{"backup", {}, "ann"};
  backup.definition.kind = monitor_kind::heartbeat;
  backup.definition.interval = 1s;
  backup.definition.repair.task = {task, std::make_shared<const std::string>("{}")};
  ask<monitor_record>(manager, backup);
  pass(4s);
  auto repair = alerts().at(0).story.at(1).task;
  EXPECT_EQ(status_of(repair), task_status::queued);
  put_silence_request quiet;
  quiet.what.reason = "upgrade";
  quiet.what.ends_at = time() + 1h;
  ask<silence_record>(manager, quiet);
  pass(2s);
  EXPECT_EQ(status_of(repair), task_status::cancelled);
  EXPECT_EQ(alerts().at(0).story.back().text, "the repair was cancelled before it started");
}

TEST_F(HealthManagerTest, ARepairIsRolledBackBeforeTheNextOneStarts) {
  run();
  auto pool = offer("noop", 1);
  auto task = std::make_shared<task_spec>();
  task->name = "restart";
  task->task_type = "noop";
  task->snapshot.keys = {"config/"};
  put_monitor_request backup{"backup", {}, "ann"};
  backup.definition.kind = monitor_kind::heartbeat;
  backup.definition.interval = 1s;
  backup.definition.repair = {{task, std::make_shared<const std::string>("{}")}, {}, 3, 1s};
  ask<monitor_record>(manager, backup);
  pass(4s);
  auto first = take_assigned(pool).at(0);
  finish(first);
  pass(25s);
  EXPECT_EQ(take_assigned(pool).size(), 1u);
  EXPECT_EQ(get(first.task.spec->id).state.rollback, rollback_status::done);
}

TEST_F(HealthManagerTest, LoadGateIsEvaluatedForTheNodeThatWouldRunTheTask) {
  run();
  double own_load = 10;
  gate_manager_options options;
  options.clock = [this] { return time(); };
  options.node = "here";
  options.sample = [&own_load] { return node_load{{"cpu_percent", own_load}}; };
  options.other_nodes = [this] { return board->loads(); };
  gate_manager_actor gates;
  auto start_gates = [&] {
    gates = system_.spawn(gate_manager, options, links.scheduler, std::vector{links.replica});
    spawned_.push_back(caf::actor_cast<caf::actor>(gates));
  };
  auto set_loads = [&](double here, double there) {
    own_load = here;
    resource_state load;
    load.monitor = node_load_monitor;
    load.readings = {{"cpu_percent", there, "", health_status::healthy, {}, time(), ""}};
    ask<watch_orders>(manager, watch_report{"there", 0, false, {load}, {}});
    pass(2s);
  };
  auto submit_on = [&](const std::string& node) {
    return submit("work",
                  [&](task_spec& x) {
                    x.required_gates = {"calm"};
                    x.on_closed_gate = gate_policy::wait;
                    x.cancel_on_gate_close = true;
                    x.placement.node = node;
                  })
      .id;
  };
  auto is_open = [&] { return ask<gates_reply>(gates, gates_request{}).gates.at(0).open; };
  start_gates();
  auto here = offer("noop", 5);
  caf::anon_send(links.scheduler, node_capacity{"there", 5, 4, 4'096, {}});
  auto there = offer("noop", 5, "there");
  gate_definition calm;
  calm.kind = gate_kind::health;
  calm.closes_while = {"cpu_percent", comparison::above, 90, 5, 0ms};
  ask<gate_record>(gates, set_gate_request{"calm", calm, {}, {}, {}});
  set_loads(10, 99);
  auto pinned = submit_on("there");
  submit_on("");
  submit_on("");
  EXPECT_EQ(take_assigned(here).size(), 2u);
  EXPECT_EQ(ask<why_reply>(gateway_handle, why_request{pinned}).sentence,
            "Waiting for gate calm, which is closed on node there.");
  caf::anon_send_exit(gates, caf::exit_reason::kill);
  start_gates();
  set_loads(10, 88);
  EXPECT_TRUE(take_assigned(there).empty()) << "within the margin, also for a new leader";
  set_loads(99, 10);
  EXPECT_TRUE(is_open());
  EXPECT_EQ(take_assigned(there).size(), 1u);
  EXPECT_EQ(take_stops(here).size(), 2u);
  EXPECT_TRUE(take_stops(there).empty());
  set_loads(99, 99);
  EXPECT_FALSE(is_open());
  submit_on("here");
  EXPECT_TRUE(take_assigned(here).empty());
  ask<gate_record>(gates, remove_gate_request{"calm"}); // only the gateway refuses that
  EXPECT_TRUE(take_assigned(here).empty()) << "an undeclared gate is closed";
  ask<gate_record>(gates, set_gate_request{"calm", gate_definition{}, true, {}, {}});
  EXPECT_EQ(take_assigned(here).size(), 1u);
}

} // namespace overwatch::test
