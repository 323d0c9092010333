// Backlogs under limits, what operators change about them, and conflicts over a unique key.

#include "tests/actors/scheduling/control_node.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gmock/gmock.h>

#include <algorithm>
#include <cmath>

namespace overwatch::test {

namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

class FlowControlTest : public control_node {
protected:
  void SetUp() override {
    replication.standalone = true; // it has the newest format at once
    start();
  }

  static auto of_tenant(const std::string& tenant, const std::string& task_type = "noop") {
    return [=](task_spec& x, size_t = 0) {
      x.name = x.fairness_key = tenant;
      x.task_type = task_type;
      x.rate = {"mail", 1, 1s};
    };
  }

  static auto on_conflict_of(conflict_policy policy) {
    return [=](task_spec& x) {
      x.unique_key = "document";
      x.further.set(on_conflict, {policy});
    };
  }

  uint64_t entries() { return ask<stats_reply>(gateway_handle, stats_request{}).applied; }
  limit_record change(const change_limit_request& x) { return ask<limit_page>(gateway_handle, x).limits.at(0); }

  // The names of the tasks that start on the pools within the next seconds.
  std::vector<std::string> run_for(int seconds, const std::vector<pool_actor>& pools) {
    std::vector<std::string> names;
    for (int step = 0; step < 4 * seconds; ++step) {
      advance(250ms);
      for (const auto& pool : pools)
        for (auto& name : run_all(pool))
          names.push_back(std::move(name));
    }
    return names;
  }
};

} // namespace

// -- backlogs ------------------------------------------------------------------

TEST_F(FlowControlTest, BacklogUnderALimitCostsNoLogEntries) {
  submit_many(2'000, [](task_spec& x, size_t n) {
    x.rate = {"mail", 1, 1h};
    x.concurrency = {"tenant" + std::to_string(n % 500), 5};
  });
  const auto plain = submit("plain");
  const auto before = entries();
  offer("noop", 4);
  EXPECT_EQ(status_of(plain.id), task_status::running);
  EXPECT_LE(entries() - before, 3u);
}

TEST_F(FlowControlTest, ATaskUnderAnOpenLimitStartsInTheEntryOfItsSubmit) {
  offer("noop", 4);
  const auto before = entries();
  const auto task = submit("limited", [](task_spec& x) { x.concurrency = {"db", 3}; });
  EXPECT_EQ(status_of(task.id), task_status::running);
  EXPECT_EQ(entries() - before, 1u);
}

TEST_F(FlowControlTest, SuchATaskDoesNotTakeTheRoomThatAParkedOneWaitsFor) {
  auto limited = [](priority importance) {
    return [=](task_spec& x) {
      x.concurrency = {"db", 2};
      x.importance = importance;
    };
  };
  const auto pool = offer("noop", 8);
  submit("first", limited(priority::normal));
  submit("second", limited(priority::normal));
  const auto urgent = submit("urgent", limited(priority::high));
  advance(2s);
  const auto running = take_assigned(pool).at(0);
  finish_command outcome;
  outcome.id = running.task.spec->id;
  outcome.fence = running.fence;
  auto late = std::make_shared<task_spec>(*running.task.spec);
  late->id.low += 1'000'000;
  propose_request one_entry{{outcome, submit_command{{late, running.task.payload}}}};
  one_entry.together = true;
  ask<propose_reply>(links.scheduler, one_entry);
  EXPECT_EQ(status_of(urgent.id), task_status::running);
  EXPECT_EQ(status_of(late->id), task_status::queued);
}

TEST_F(FlowControlTest, BacklogWhoseGateHasClosedIsParkedInBulk) {
  set_gate("deploy", true);
  const auto ids = submit_many(1'000, waits_for_gate("deploy"));
  const auto plain = submit("plain");
  set_gate("deploy", false);
  const auto before = entries();
  offer("noop", 1);
  EXPECT_EQ(status_of(plain.id), task_status::running);
  EXPECT_EQ(get(ids.back()).state.waits_for, "gate:deploy");
  EXPECT_LE(entries() - before, 10u);
}

TEST_F(FlowControlTest, TasksOfManySizesThatFitNowhereHoldUpNobody) {
  scheduling.waiting.ready.window = 16;
  crash(memory_store::survival::all);
  start();
  offer("noop", 1);
  submit_many(500, [](task_spec& x, size_t n) { x.resources.memory_mb = 10'000 + (n % 2 == 0 ? n : 0); });
  EXPECT_EQ(status_of(submit("small", [](task_spec& x) { x.resources.memory_mb = 1; }).id), task_status::running);
}

TEST_F(FlowControlTest, TaskWithoutAWorkerDoesNotKeepItsKeyFromOthers) {
  const auto pool = offer("noop", 1);
  submit("first", keyed("db"));
  const auto stuck = submit_many(2, [](task_spec& x, size_t) {
    x.task_type = "nobody";
    x.concurrency = {"db", 1};
  });
  submit("last", keyed("db"));
  EXPECT_EQ(why(stuck[1]), wait_kind::concurrency);
  EXPECT_EQ(run_all(pool), (std::vector<std::string>{"first", "last"}));
  EXPECT_EQ(why(stuck[1]), wait_kind::handler_missing) << "the key is free";
}

TEST_F(FlowControlTest, TenantsTakeTurnsUnderARateAlsoAcrossTypesAndAfterOtherTraffic) {
  const std::vector pools{offer("noop", 5), offer("other", 5)};
  submit_many(100, of_tenant("big"));
  submit_many(200, [](task_spec& x, size_t) { x.name = "plain"; });
  run_for(2, pools);
  submit("", of_tenant("small"));
  submit("", of_tenant("tiny", "other"));
  EXPECT_THAT(run_for(5, pools), testing::IsSupersetOf({"small", "tiny"}));
}

TEST_F(FlowControlTest, MoreTypesEarnATenantNoOddStartsOfARate) {
  const std::vector pools{offer("noop", 9), offer("other", 9), offer("nobody", 9)};
  submit_many(120, [](task_spec& x, size_t n) {
    of_tenant(n % 2 == 0 ? "many" : "one", n % 2 == 1 ? "nobody" : n % 4 == 0 ? "noop" : "other")(x);
    x.rate.limit = 3;
  });
  const auto names = run_for(14, pools);
  EXPECT_NEAR(2.0 * static_cast<double>(std::count(names.begin(), names.end(), "many")),
              static_cast<double>(names.size()), 3);
}

TEST_F(FlowControlTest, ExclusiveNameGoesByArrivalAcrossTenantsAndSizes) {
  std::vector<std::string> names;
  for (uint32_t n = 0; n < 12; ++n)
    submit(names.emplace_back(std::to_string(n)), [n](task_spec& x) {
      x.fairness_key = n < 8 ? "big" : "small";
      x.resources = {0, 1 + n % 3, 0, {"printer"}};
    });
  EXPECT_EQ(run_all(offer("noop", 5)), names);
}

TEST_F(FlowControlTest, CancelledTasksCostTheirTenantNoTurns) {
  auto tenant = [](const char* name) { return [=](task_spec& x, size_t) { x.name = x.fairness_key = name; }; };
  auto mistakes = submit_many(30, tenant("a"));
  std::ranges::rotate(mistakes, mistakes.begin() + 10);
  std::swap(mistakes[3], mistakes[25]);
  for (size_t i = 0; i < mistakes.size(); ++i) {
    propose(cancel_command{mistakes[i], {}});
    if (i == 15) {
      ask<uint64_t>(links.replica, flush_request{});
      crash(memory_store::survival::all);
      start();
    }
  }
  submit_many(20, tenant("b"));
  submit_many(1, tenant("a"));
  const auto order = run_all(offer("noop", 1));
  EXPECT_THAT((std::vector{order.at(0), order.at(1)}), testing::UnorderedElementsAre("a", "b"));
}

TEST_F(FlowControlTest, ChildInheritsTheFairnessKeyUnlessItHasItsOwn) {
  const auto pool = offer("noop", 1);
  const auto parent = submit("parent", [](task_spec& x) { x.fairness_key = "tenant"; });
  write_steps_request request{parent.id, take_assigned(pool).at(0).fence};
  for (const std::string own : {"", "own"}) {
    auto& step = request.steps.emplace_back(step_write{step_kind::child, "child " + own});
    step.task = task(1, [&](task_spec& x) {
      x.id = {};
      x.fairness_key = own;
    });
  }
  const auto steps = ask<step_page>(gateway_handle, request).steps;
  EXPECT_EQ(get(steps.at(0).child).spec.fairness_key, "tenant");
  EXPECT_EQ(get(steps.at(1).child).spec.fairness_key, "own");
}

TEST(LimitUpgradeTest, TasksThatWereParkedBeforeTheFormatKeepTheirOrder) {
  played_partition x;
  x.apply({setting_command{std::string{format_setting}, std::to_string(queue_format - 1)}});
  x.apply({submit(1, keyed("db", 2)), submit(2, keyed("db", 2))});
  x.start(1);
  x.start(2);
  x.apply({submit(9, keyed("db", 2)), submit(8, keyed("db", 2))});
  x.apply({setting_command{std::string{format_setting}, std::to_string(queue_format)}});
  x.apply({submit(7, [](task_spec& spec) {
    spec.concurrency = {"db", 2};
    spec.fairness_key = "new";
  })});
  x.finish(1);
  x.restart();
  EXPECT_THAT(x.state->admission().free_reasons(), testing::ElementsAre("concurrency:db"));
  x.apply({promote_command{id_of(9)}});
  EXPECT_EQ(x.waits_for(7), "concurrency:db");
  x.apply({promote_command{id_of(8)}});
  EXPECT_THAT(x.state->admission().free_reasons(), testing::IsEmpty());
  for (uint64_t n : {9, 8, 7}) {
    for (uint64_t later = 7; later < n; ++later)
      EXPECT_EQ(x.waits_for(later), "concurrency:db") << later;
    ASSERT_TRUE(x.starts(n)) << n;
    x.finish(n);
  }
}

// -- operators -----------------------------------------------------------------

TEST_F(FlowControlTest, OverrideAppliesToWaitingTasksAndSurvivesARestart) {
  auto pool = offer("noop", 10);
  submit_many(10, [](task_spec& x, size_t) { x.rate = {"mail", 1, 1h}; });
  EXPECT_EQ(run_all(pool).size(), 1u);
  auto record = change({limit_kind::rate, "mail", false, 4, 10s});
  EXPECT_TRUE(record.overridden);
  EXPECT_EQ(run_for(1, {pool}).size(), 3u) << "the earlier start still counts";
  crash(memory_store::survival::all);
  start();
  EXPECT_EQ(run_for(11, {offer("noop", 10)}).size(), 4u);
  record = change({limit_kind::rate, "mail", true});
  EXPECT_EQ(std::tuple(record.overridden, record.limit, record.waiting), std::tuple(false, 1u, 2u));
}

TEST_F(FlowControlTest, HeldKeyStartsNothingUntilItsTimeAndAReleaseCostsNoAttempt) {
  const auto pool = offer("noop", 10);
  const auto ids = submit_many(3, keyed("api", 1));
  auto outcome = outcome_of(take_assigned(pool).at(0));
  EXPECT_TRUE(change({limit_kind::concurrency, "api", false, {}, {}, {}, 5s}).held_until);
  outcome.requeue = true;
  finish(outcome);
  EXPECT_THAT(ask<why_reply>(gateway_handle, why_request{ids[1]}).sentence, HasSubstr("overwatch limits"));
  EXPECT_THAT(run_for(4, {pool}), testing::IsEmpty());
  EXPECT_THAT(run_for(2, {pool}), testing::ElementsAre("task 0", "task 1", "task 2"));
  EXPECT_THAT(ask<limit_page>(gateway_handle, limits_request{}).limits, testing::IsEmpty());
}

TEST_F(FlowControlTest, WhyNamesAPausedKeyWhileAllSlotsAreBusy) {
  offer("noop", 1);
  submit_many(1, keyed("other", 2));
  change({limit_kind::concurrency, "api", false, {}, {}, true});
  const auto why = ask<why_reply>(gateway_handle, why_request{submit_many(1, keyed("api", 2)).at(0)});
  EXPECT_EQ(why.kind, wait_kind::concurrency);
  EXPECT_THAT(why.sentence, HasSubstr("concurrency:api is paused"));
}

TEST_F(FlowControlTest, WhyNamesAnOverrideAndGivesNoFalseNumber) {
  offer("noop", 3);
  change({limit_kind::concurrency, "plan", false, 20});
  const auto why = ask<why_reply>(gateway_handle, why_request{submit_many(100, keyed("plan", 2)).back()});
  EXPECT_EQ(why.kind, wait_kind::slot);
  EXPECT_EQ(why.sentence, "All 3 slots of noop are busy; at least 17 tasks are ahead of it. 97 tasks are queued under "
                          "concurrency:plan. An override sets concurrency:plan to 20.");
}

TEST_F(FlowControlTest, MetricsCountOnlyTheRunnableTasksOfTypesThatAreNotPaused) {
  auto gauges = [&] {
    advance(5s);
    std::map<std::string, double> result;
    for (const auto& family : ask<metrics_reply>(gateway_handle, metrics_request{}).families)
      if (family.name.contains("runnable"))
        result[family.name] = std::round(family.samples.at(0).value);
    return std::pair{result.at("overwatch_tasks_runnable"), result.at("overwatch_oldest_runnable_seconds")};
  };
  submit_many(50, keyed("api", 2));
  submit_many(3, [](task_spec&, size_t) {});
  EXPECT_EQ(gauges(), std::pair(5.0, 5.0));
  propose(setting_command{"paused_types.noop", "1"});
  EXPECT_EQ(gauges(), std::pair(0.0, 0.0));
}

TEST_F(FlowControlTest, DeclaringATaskTypeCopiesNoOtherOne) {
  auto declare = [&](const std::string& task_type) {
    return ask<settings_reply>(gateway_handle, settings_request{{{"task_types." + task_type, "1"}}, true}).values;
  };
  const auto settings = declare("first").size();
  for (int n = 0; n < 20; ++n)
    EXPECT_EQ(declare("type" + std::to_string(n)).size(), settings);
  propose(setting_command{"paused_types.first", "1"});
  EXPECT_EQ(declare("first").count("paused_types.first"), 1u);
  EXPECT_EQ(submit("task", [](task_spec& x) { x.task_type = "type7"; }).status, task_status::queued);
}

TEST_F(FlowControlTest, ListHasTheKeysInUseInPages) {
  offer("noop", 10);
  submit_many(5, keyed("a", 2));
  submit_many(1, keyed("b", 2));
  change({limit_kind::exclusive, "c", false, {}, {}, true});
  auto page = ask<limit_page>(gateway_handle, limits_request{{}, {}, 2});
  ASSERT_EQ(page.limits.size(), 2u);
  EXPECT_TRUE(page.more);
  EXPECT_EQ(std::tuple(page.limits[0].key, page.limits[0].waiting, page.limits[0].running), std::tuple("a", 3u, 2u));
  EXPECT_EQ(std::tuple(page.limits[1].key, page.limits[1].limit, page.limits[1].running), std::tuple("b", 2u, 1u));
  page = ask<limit_page>(gateway_handle, limits_request{{}, "concurrency:b", 2});
  EXPECT_TRUE(page.limits.at(0).paused && !page.more);
  EXPECT_THAT(ask<limit_page>(gateway_handle, limits_request{"concurrency:", "rate:"}).limits, testing::IsEmpty());
  failure fault;
  ask<limit_page>(gateway_handle, change_limit_request{limit_kind::rate, "mail", false, 5}, &fault);
  EXPECT_EQ(fault.field, "/per");
}

// -- unique keys ---------------------------------------------------------------

TEST_F(FlowControlTest, ReplaceCancelsAWaitingHolderAndFollowsARunningOne) {
  const auto pool = offer("noop", 5);
  const auto running = submit("1", on_conflict_of(conflict_policy::replace));
  const auto second = submit("2", on_conflict_of(conflict_policy::replace));
  propose(cancel_command{second.id, "by hand"});
  const auto third = submit("3", on_conflict_of(conflict_policy::replace));
  const auto fourth = submit("4", on_conflict_of(conflict_policy::replace));
  EXPECT_THAT(get(third.id).state.cancel_reason, HasSubstr(to_string(fourth.id)));
  EXPECT_THAT(ask<why_reply>(gateway_handle, why_request{fourth.id}).sentence, HasSubstr(to_string(running.id)));
  EXPECT_EQ(submit("5", on_conflict_of(conflict_policy::keep)).id, fourth.id);
  EXPECT_THAT(run_all(pool), testing::ElementsAre("1", "4"));
}

TEST_F(FlowControlTest, CancelStopsTheHolderWhichThenAbsorbsNoSubmit) {
  const auto pool = offer("noop", 5);
  for (auto policy : {conflict_policy::cancel, conflict_policy::keep}) {
    const auto old = submit("old", on_conflict_of(policy));
    if (policy == conflict_policy::keep)
      propose(cancel_command{old.id, "by hand"});
    const auto next = submit("new", on_conflict_of(policy));
    EXPECT_EQ(next.status, task_status::pending);
    EXPECT_THAT(run_all(pool), testing::ElementsAre("old", "new"));
    EXPECT_EQ(status_of(old.id), task_status::cancelled);
  }
}

TEST_F(FlowControlTest, DebounceRunsTheLastSubmitWithinTheMaximumDelay) {
  const auto pool = offer("noop", 5);
  std::vector<std::string> started;
  for (int second = 0; second < 7; ++second) {
    submit(std::to_string(second), [&](task_spec& x) {
      x.unique_key = "search";
      x.scheduled_at = time() + 2s;
      x.further.set(on_conflict, {conflict_policy::replace, 4500ms});
    });
    for (auto& name : run_for(second < 6 ? 1 : 3, {pool}))
      started.push_back(std::move(name));
  }
  EXPECT_THAT(started, testing::ElementsAre("4", "6"));
}

} // namespace overwatch::test
