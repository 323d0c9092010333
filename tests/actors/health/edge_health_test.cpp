#include "tests/actors/health/played_health.hpp"

#include "actors/edge/edge_samples.hpp"
#include "actors/edge/local_monitors.hpp"
#include "actors/health/checks/edge_rules.hpp"
#include "actors/health/alerts/uptime_samples.hpp"

namespace overwatch::test {

/// The edge node "van" with a simulated watcher and outbox, and the health book of its cluster.
class EdgeHealthTest : public played_health {
protected:
  EdgeHealthTest() {
    edges["van"] = {"van", {{{"role", "van"}}, 1h, false}, now, {}, "n1", true, now};
    monitor("web", [](monitor_definition& x) { x.node = "van"; });
    lead();
    boot();
    run(60s);
  }

  /// Also after a power cut.
  void boot() {
    local.emplace("van", ++boots, values, now);
    watched = 0;
  }

  void set_online(bool online) {
    edges["van"].online = online;
    edges["van"].since = now;
    book->edge_changed("van", edges["van"]);
  }

  void with_repair(const std::function<void(task_spec&)>& change = {}) {
    monitor("web", [&](monitor_definition& x) {
      auto task = std::make_shared<task_spec>();
      task->task_type = "repair";
      if (change)
        change(*task);
      x.node = "van";
      x.repair.task = {std::move(task), std::make_shared<const std::string>("secret")};
    });
    run(30s);
  }

  resource_state web(const std::string& id = "van:tcp://localhost:80") const {
    auto status = is_down ? health_status::unhealthy : health_status::healthy;
    return {"web", "service", id, "van", status, {}, now, is_down ? "connection refused" : ""};
  }

  void store(edge_effects out) {
    for (auto& [key, value] : out.values)
      if (value)
        values[key] = *value;
      else
        values.erase(key);
    for (const auto& entry : out.entries)
      outbox.push_back(*read_status(entry, now));
    started.insert(started.end(), out.tasks.begin(), out.tasks.end());
  }

  watch_orders send(std::vector<edge_status_change> changes, std::optional<watch_report> current = {}) {
    edge_watch_request x{"van", local->version(), std::move(changes), std::move(current)};
    while (!book->replay(x, now))
      write();
    auto orders = *book->hear(x, now);
    write();
    return orders;
  }

  void run(std::chrono::seconds duration) {
    for (; duration > 0s; duration -= 5s) {
      edge_effects out;
      for (; ended < started.size(); ++ended) {
        task_record task{*started[ended].spec, {}, {}, {}};
        task.state.status = task_status::completed;
        local->task_ended(task, now, out);
      }
      auto resources = watched == 0 ? std::vector<resource_state>{} : std::vector{web()};
      watched = local->hear({"van", watched, watched != 0, resources, {}}, now, out).version;
      local->tick(now, out);
      store(std::exchange(out, {}));
      if (edges["van"].online)
        local->obey(send(std::exchange(outbox, {}), local->current()), now, out);
      store(std::move(out));
      advance(5s);
    }
  }

  std::set<std::string> ordered() {
    std::set<std::string> result;
    const auto orders = *book->hear(edge_watch_request{"van"}, now);
    for (const auto& x : orders.monitors)
      result.insert(x.name);
    return result;
  }

  std::optional<double> uptime() {
    now += uptime_sample_interval;
    for (const auto& x : book->take_uptime(now))
      if (x.resource_id == "web")
        return x.value;
    return std::nullopt;
  }

  std::optional<local_monitors> local;
  edge_values values;
  std::vector<edge_status_change> outbox;
  std::vector<submission> started;
  size_t ended = 0;
  uint64_t boots = 100;
  uint64_t watched = 0;
  bool is_down = false;
};

TEST_F(EdgeHealthTest, ANodeGetsOnlyItsOwnMonitors) {
  monitor("anywhere");
  monitor("other", [](monitor_definition& x) { x.node = "n1"; });
  monitor("vans", [](monitor_definition& x) { x.options["node-labels"] = "role=van"; });
  monitor("zone", [](monitor_definition& x) { x.options["node-labels"] = "role=van,zone=a"; });
  EXPECT_EQ(ordered(), (std::set<std::string>{"disk", "system", "vans", "web"}));
  run(10s);
  lead();
  EXPECT_FALSE(send({}).changed) << "a new leader has the same version";
  edges["van"].terms.labels["zone"] = "a";
  set_online(true);
  EXPECT_EQ(ordered().count("zone"), 1u);
  EXPECT_EQ(book->plan().nodes(), std::set<std::string>{"n1"});
}

TEST_F(EdgeHealthTest, LabelsSelectServersToo) {
  monitor("vans", [](monitor_definition& x) { x.options["node-labels"] = "role=van"; });
  EXPECT_TRUE(book->plan().lacks_labels());
  EXPECT_FALSE(book->plan().looks("n1", "vans"));
  book->plan().set_labels("n1", {{"role", "web"}});
  EXPECT_FALSE(book->plan().looks("n1", "vans"));
  book->plan().set_labels("n1", {{"role", "van"}, {"zone", "a"}});
  EXPECT_TRUE(book->plan().looks("n1", "vans"));
  put_monitor_request x{"bad", {}, {}};
  for (const auto* labels : {"", "role", "=web", "a=1,", "a=1,a=2"}) {
    x.definition.options["node-labels"] = labels;
    EXPECT_EQ(describe(book->monitors().check(x, now).error()).field, "/node_labels") << labels;
  }
}

TEST_F(EdgeHealthTest, ANodeCannotReportForAnother) {
  monitor("other", [](monitor_definition& x) { x.node = "n1"; });
  is_down = true;
  watch_report forged{"n1", 0, false, {web("n1:tcp://localhost:80"), web("tcp://localhost:80"), web(), web()}, {}};
  forged.resources[2].monitor = "other";
  forged.resources[3].resource_type = "disk";
  send({{UINT64_MAX, now, forged}}, forged);
  EXPECT_TRUE(all_alerts().empty());
  EXPECT_EQ(book->list_monitors("web")[0].resources.size(), 1u);
}

TEST_F(EdgeHealthTest, ResourcesAndAlertsOfANodeAreBounded) {
  is_down = true;
  for (int round = 0; round < 3; ++round) {
    watch_report flood;
    for (int i = 0; i < 150; ++i) {
      flood.resources.push_back(web("van:tcp://localhost:" + std::to_string(1'000 + 150 * round + i)));
      flood.resources.back().problem.assign(10'000, 'x');
    }
    send({}, flood);
  }
  auto resources = book->list_monitors("web")[0].resources;
  EXPECT_EQ(resources.size(), max_edge_resources);
  EXPECT_EQ(resources[0].problem.size(), max_edge_text_bytes);
  EXPECT_EQ(book->alerts().list({})->open, max_edge_alerts);
}

TEST_F(EdgeHealthTest, AnOfflineNodeKeepsItsStateAlsoUnderANewLeader) {
  EXPECT_EQ(uptime(), 100);
  is_down = true;
  run(60s);
  EXPECT_EQ(reasons(), texts{"mail: new"});
  EXPECT_EQ(uptime(), 0);
  set_online(false);
  run(10min);
  lead();
  run(10min);
  EXPECT_EQ(uptime(), std::nullopt);
  ASSERT_EQ(all_alerts().size(), 1u);
  EXPECT_EQ(steps(alerts().at(0)), (std::vector{alert_step::raised, alert_step::told}));
  EXPECT_EQ(book->list_monitors("web")[0].resources.at(0).status, health_status::unhealthy);
}

TEST_F(EdgeHealthTest, AnOverdueNodeRaisesOneAlert) {
  set_online(false);
  run(40min);
  lead();
  run(19min);
  EXPECT_TRUE(all_alerts().empty());
  run(2min);
  lead();
  run(5min);
  ASSERT_EQ(all_alerts().size(), 1u);
  EXPECT_EQ(alerts().at(0).resource_id, "van");
  set_online(true);
  run(60s);
  EXPECT_TRUE(alerts().empty());
  EXPECT_EQ(reasons(), (texts{"mail: new", "mail: resolved"}));
}

TEST_F(EdgeHealthTest, TheAlertOfAnOverdueNodeLeavesNoTraceInWhatItDeliversLater) {
  set_online(false);
  run(10s);
  is_down = true;
  run(61min);
  set_online(true);
  run(60s);
  ASSERT_EQ(alerts().size(), 1u);
  EXPECT_EQ(steps(alerts()[0]), (std::vector{alert_step::raised, alert_step::told}));
}

TEST_F(EdgeHealthTest, AThousandIdleNodesAddNothingToTheLog) {
  std::vector<edge_watch_request> requests;
  for (int i = 0; i < 1'000; ++i) {
    auto record = edges["van"];
    const auto& name = record.node += std::to_string(i);
    book->edge_changed(name, record);
    resource_state state{"system", "system", name, name, health_status::healthy, {}, now, {}};
    requests.push_back({name, 0, {}, watch_report{name, 0, true, {state}, {}}});
  }
  auto ask_all = [&] {
    for (auto& x : requests)
      x.orders = book->hear(x, now)->version;
  };
  ask_all();
  write();
  EXPECT_EQ(edge_documents.size(), 1'001u);
  advance(20s);
  ask_all();
  EXPECT_TRUE(book->take_entry(now).commands.empty());
  EXPECT_EQ(book->list_monitors("system")[0].resources.size(), 1'000u);
}

TEST_F(EdgeHealthTest, ASilentNodeIsOverdueEvenIfNoServerRecordedADisconnect) {
  advance(62min);
  EXPECT_EQ(alerts().at(0).metric, report_age_metric);
}

TEST_F(EdgeHealthTest, AnIncidentThatEndedOfflineIsOneAlertWithItsTrueTimes) {
  set_online(false);
  run(60s);
  const auto began = now;
  is_down = true;
  run(5min);
  boot();
  run(5min);
  const auto recovered = now;
  is_down = false;
  run(10min);
  set_online(true);
  ASSERT_EQ(outbox.size(), 2u);
  send({outbox[0]});
  advance(40s); // the rest of its outbox takes time
  lead();
  advance(20s);
  send(outbox);
  lead();
  run(5min); // which sends both once more
  ASSERT_EQ(all_alerts().size(), 1u);
  auto alert = all_alerts()[0];
  EXPECT_EQ(alert.started_at, began);
  EXPECT_EQ(alert.resolved_at, recovered);
  EXPECT_EQ(steps(alert), (std::vector{alert_step::raised, alert_step::resolved, alert_step::told}));
  EXPECT_EQ(reasons(), texts{"mail: occurred while the node was offline"});
  EXPECT_TRUE(book->alerts().active().empty());
}

TEST_F(EdgeHealthTest, ARepairRunsOfflineAndAppearsInTheTimeline) {
  with_repair();
  set_online(false);
  is_down = true;
  run(10s);
  is_down = false;
  run(5min);
  ASSERT_EQ(started.size(), 1u);
  set_online(true);
  run(5min);
  auto alert = all_alerts().at(0);
  EXPECT_EQ(steps(alert),
            (std::vector{alert_step::raised, alert_step::repair, alert_step::repaired, alert_step::resolved}));
  EXPECT_EQ(alert.story[1].task, started[0].spec->id);
  EXPECT_EQ(book->alerts().find_by_edge_id(*parse_task_id(started[0].spec->origin.id))->record.id, alert.id);
  EXPECT_TRUE(tasks.empty()) << "no second repair, and no notification";
}

TEST_F(EdgeHealthTest, AWaitingRepairIsNoLongerWantedOnceTheResourceHasRecovered) {
  with_repair();
  is_down = true;
  ended = 1; // the repair waits
  run(10s);
  const auto repair = started.at(0).spec->id;
  EXPECT_TRUE(local->wants_repair(repair, now));
  is_down = false;
  run(5s);
  EXPECT_FALSE(local->wants_repair(repair, now));
}

TEST_F(EdgeHealthTest, TheResourcesOfAnOfflineNodeAreNotListedAsHealthy) {
  EXPECT_EQ(book->list_monitors("web").at(0).resources.at(0).status, health_status::healthy);
  set_online(false);
  EXPECT_EQ(book->list_monitors("web").at(0).resources.at(0).status, health_status::no_data);
}

TEST_F(EdgeHealthTest, TheLimitOfRepairsSurvivesPowerCuts) {
  with_repair();
  is_down = true;
  run(60s);
  EXPECT_TRUE(reasons().empty()) << "a repair may still help";
  for (int i = 0; i < 10; ++i) {
    boot();
    run(60s);
  }
  EXPECT_EQ(started.size(), 3u);
  EXPECT_EQ(reasons(), texts{"mail: needs attention"});
  EXPECT_EQ(tasks.size(), 1u);
}

TEST_F(EdgeHealthTest, ASilenceStopsRepairsOfflineUntilItEnds) {
  silence what;
  what.reason = "upgrade";
  what.ends_at = now + 10min;
  book->silences().set("upgrade", what);
  with_repair();
  set_online(false);
  is_down = true;
  boot();
  run(9min);
  EXPECT_TRUE(started.empty());
  run(1min);
  EXPECT_EQ(started.size(), 1u);
}

TEST_F(EdgeHealthTest, TheClusterStartsARepairThatNeedsIt) {
  with_repair([](task_spec& x) { x.required_gates = {"daytime"}; });
  EXPECT_EQ(values.at("monitor/orders").find("secret"), std::string::npos);
  is_down = true;
  run(10s);
  EXPECT_TRUE(started.empty());
  ASSERT_EQ(tasks.size(), 1u);
  EXPECT_EQ(tasks[0].spec->placement.node, "van");
}

TEST_F(EdgeHealthTest, DroppedEntriesRaiseOneWarning) {
  edges["van"].dropped = 12;
  set_online(true);
  run(60s);
  EXPECT_EQ(alerts().at(0).reading.value, 12);
  lead();
  run(61min);
  EXPECT_TRUE(alerts().empty());
  EXPECT_EQ(all_alerts().size(), 1u);
}

TEST_F(EdgeHealthTest, AWrongClockACloneAndAFullDiskEachRaiseOneAlert) {
  auto& van = edges["van"];
  van.clock_offset = -3h;
  van.cloned_at = now;
  van.disk_full = true;
  set_online(true);
  run(60s);
  lead();
  run(60s);
  std::set<std::string> metrics;
  for (const auto& x : alerts())
    metrics.insert(x.metric);
  EXPECT_EQ(metrics, (std::set<std::string>{"clock_offset_s", "cloned", "disk_full"}));
  van.clock_offset = 2s;
  van.disk_full = false;
  set_online(true);
  run(5min);
  EXPECT_TRUE(alerts().empty());
  EXPECT_EQ(all_alerts().size(), 3u);
}

TEST_F(EdgeHealthTest, RemovalResolvesItsAlertsAlsoIfTheLeaderMissedIt) {
  is_down = true;
  run(10s);
  set_online(false);
  run(61min);
  EXPECT_EQ(alerts().size(), 2u);
  edges.clear();
  lead();
  advance(5s);
  EXPECT_TRUE(alerts().empty());
  EXPECT_TRUE(edge_documents.empty());
  EXPECT_EQ(describe(book->hear(edge_watch_request{"van"}, now).error()).code, ec::not_found);
}

} // namespace overwatch::test
