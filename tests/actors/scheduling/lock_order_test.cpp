// Tasks that share a lock start in arrival order, and step aside only while they cannot run at all.

#include "actors/state/documents/awaited_class_setting.hpp"
#include "actors/state/documents/drain_setting.hpp"
#include "actors/state/tasks/ready_index.hpp"
#include "messages/settlement.hpp"
#include "tests/actors/scheduling/control_node.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gmock/gmock.h>

#include <algorithm>

namespace overwatch::test {

namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

spec_change with_lock(const std::string& task_type, const spec_change& more = {}) {
  return [=](task_spec& x) {
    x.task_type = task_type;
    x.resources.exclusive = {"account"};
    if (more)
      more(x);
  };
}

class LockOrderTest : public control_node {
protected:
  void SetUp() override {
    replication.standalone = true; // it has the newest format at once
    start();
  }

  void wait(milliseconds duration) {
    for (; duration > 0ms; duration -= 250ms)
      advance(250ms);
  }

  // Returns the attempt that fills the key `db`. The task `update` waits for that key, and `delete` only for the lock.
  assignment queue_behind_a_full_key(const pool_actor& pool) {
    set_gate("deploy", true);
    submit("holder", keyed("db", 2));
    submit("holder", keyed("db", 2));
    update = submit("update", with_lock("noop",
                                        [](task_spec& x) {
                                          x.concurrency = {"db", 2};
                                          x.fairness_key = "tenant";
                                          waits_for_gate("deploy")(x);
                                        }))
               .id;
    removal = submit("delete", with_lock("noop")).id;
    const auto running = take_assigned(pool);
    EXPECT_EQ(running.size(), 2U);
    return running.at(0);
  }

  void lose(const pool_actor& pool) {
    caf::anon_send_exit(pool, caf::exit_reason::remote_link_unreachable);
    settle();
  }

  // The type `other` has the worker that comes and goes.
  void submit_update_and_delete() {
    submit("update", with_lock("other"));
    submit("delete", with_lock("noop"));
  }

  void restart_node(milliseconds downtime = 0ms) {
    crash(memory_store::survival::all);
    advance(downtime);
    start();
  }

  void expect_delete_to_pass_after(milliseconds duration, const pool_actor& pool) {
    wait(duration - 1s);
    EXPECT_THAT(run_all(pool), IsEmpty());
    wait(2s);
    EXPECT_THAT(run_all(pool), ElementsAre("delete"));
  }

  size_t count_recorded_deadlines() {
    const auto all = ask<scheduler_status>(links.scheduler, scheduler_status_request{}).settings;
    return static_cast<size_t>(
      std::count_if(all.begin(), all.end(), [](const auto& x) { return awaited_class(x.first).has_value(); }));
  }

  task_id update;
  task_id removal;
};

} // namespace

TEST_F(LockOrderTest, TaskWaitsForAnOlderOneThatHasNoFreeSlot) {
  const auto busy = offer("other", 1);
  const auto idle = offer("noop", 5);
  submit("slow", [](task_spec& x) { x.task_type = "other"; });
  const auto first = submit("update", with_lock("other"));
  const auto second = submit("delete", with_lock("noop"));
  wait(10s);
  EXPECT_THAT(run_all(idle), IsEmpty());
  const auto reply = ask<why_reply>(gateway_handle, why_request{second.id});
  EXPECT_EQ(reply.kind, wait_kind::exclusive);
  EXPECT_THAT(reply.sentence, HasSubstr("Task " + to_string(first.id) + " is in front of it"));
  EXPECT_THAT(run_all(busy), ElementsAre("slow", "update"));
  EXPECT_THAT(run_all(idle), ElementsAre("delete"));
}

TEST_F(LockOrderTest, TaskWaitsForAnOlderOneUnderAnotherLimitButAHigherPriorityDoesNot) {
  const auto pool = offer("noop", 9);
  const auto holder = queue_behind_a_full_key(pool);
  submit("urgent", with_lock("noop", [](task_spec& x) { x.importance = priority::high; }));
  EXPECT_THAT(run_all(pool), ElementsAre("urgent"));
  finish(holder);
  EXPECT_THAT(run_all(pool), ElementsAre("update", "delete"));
}

TEST_F(LockOrderTest, TaskWaitsForAnOlderOneWhoseScopeIsTaken) {
  const auto pool = offer("noop", 9);
  auto with_scope = [](task_spec& x) { x.snapshot.keys = {"app/"}; };
  submit("holder", with_scope);
  const auto holder = take_assigned(pool).at(0);
  submit("update", with_lock("noop", with_scope));
  submit("delete", with_lock("noop"));
  EXPECT_THAT(run_all(pool), IsEmpty());
  finish(holder);
  EXPECT_THAT(run_all(pool), ElementsAre("update", "delete"));
}

TEST_F(LockOrderTest, OlderTaskStepsAsideWhileItIsPausedOrGated) {
  const std::vector<std::function<void()>> ways{
    [&] { set_gate("deploy", false); },
    [&] {
      ask<paused_tenants_reply>(gateway_handle, pause_tenant_request{"tenant", true});
    },
    [&] {
      ask<limit_page>(gateway_handle, change_limit_request{limit_kind::concurrency, "db", false, {}, {}, true});
    },
    [&] {
      propose(cancel_command{update, "not needed"});
    }};
  for (size_t i = 0; i < ways.size(); ++i) {
    crash(memory_store::survival::all);
    db = std::make_unique<memory_store>();
    start();
    const auto pool = offer("noop", 9);
    queue_behind_a_full_key(pool);
    ways[i]();
    EXPECT_THAT(run_all(pool), ElementsAre("delete")) << "way " << i;
  }
}

TEST_F(LockOrderTest, TasksOfAPausedTypeStepAsideAndReturnToTheFront) {
  const auto other = offer("other", 1);
  const auto pool = offer("noop", 1);
  propose(setting_command{"paused_types.other", "1"});
  submit("1", with_lock("other"));
  submit("2", with_lock("noop"));
  submit("3", with_lock("noop"));
  const auto second = take_assigned(pool).at(0);
  propose(setting_command{"paused_types.other", ""});
  finish(second);
  EXPECT_THAT(run_all(pool), IsEmpty());
  EXPECT_THAT(run_all(other), ElementsAre("1"));
  EXPECT_THAT(run_all(pool), ElementsAre("3"));
}

// There are more locks than one log entry wakes.
TEST_F(LockOrderTest, TasksStepAsideOnceTheirWorkerHasStayedAway) {
  constexpr size_t locks = lock_watches::woken_per_entry + 20;
  const auto leaving = offer("other", 0);
  const auto pool = offer("noop", 1'000);
  for (const std::string task_type : {"other", "noop"})
    submit_many(locks, [&](task_spec& x, size_t n) {
      x.task_type = task_type;
      x.resources.exclusive = {std::to_string(n)};
    });
  lose(leaving);
  wait(29s);
  EXPECT_THAT(take_assigned(pool), IsEmpty());
  wait(2s);
  EXPECT_EQ(take_assigned(pool).size(), locks);
}

TEST_F(LockOrderTest, WorkersThatReturnOneByOneAfterARestartKeepTheOrder) {
  offer("other", 0);
  submit_update_and_delete();
  restart_node(1h);
  const auto pool = offer("noop", 1);
  wait(29s);
  EXPECT_THAT(run_all(pool), IsEmpty());
  EXPECT_THAT(run_all(offer("other", 1)), ElementsAre("update"));
  EXPECT_THAT(run_all(pool), ElementsAre("delete"));
}

TEST_F(LockOrderTest, TasksThatArriveDuringADeployKeepTheirOrder) {
  const auto pool = offer("noop", 1);
  lose(offer("other", 1));
  submit_update_and_delete();
  wait(29s);
  EXPECT_THAT(run_all(pool), IsEmpty());
  EXPECT_EQ(count_recorded_deadlines(), 1U);
  EXPECT_EQ(ask<settings_reply>(gateway_handle, settings_request{}).values.size(), gateway_settings.settings.size());
  EXPECT_THAT(run_all(offer("other", 1)), ElementsAre("update"));
  EXPECT_THAT(run_all(pool), ElementsAre("delete"));
  EXPECT_EQ(count_recorded_deadlines(), 0U);
}

TEST_F(LockOrderTest, TaskThatArrivesWithoutAWorkerCountsFromTheDeparture) {
  const auto pool = offer("noop", 1);
  lose(offer("other", 1));
  wait(20s);
  submit_update_and_delete();
  expect_delete_to_pass_after(10s, pool);
  EXPECT_EQ(count_recorded_deadlines(), 0U);
}

TEST_F(LockOrderTest, TaskThatArrivesWithoutAWorkerCountsFromTheDrain) {
  const auto pool = offer("noop", 1);
  const auto drained = offer("other", 1, "there");
  propose(setting_command{drain_setting("there"), "0"});
  wait(10s);
  lose(drained);
  submit_update_and_delete();
  expect_delete_to_pass_after(20s, pool);
}

TEST_F(LockOrderTest, TaskOfAnInheritedTypeCountsFromTheElection) {
  submit("earlier", [](task_spec& x) { x.task_type = "other"; });
  restart_node();
  const auto pool = offer("noop", 1);
  wait(10s);
  submit_update_and_delete();
  expect_delete_to_pass_after(20s, pool);
}

TEST_F(LockOrderTest, TaskOfATypeThatHasHadNoWorkerStepsAsideAtOnce) {
  lose(offer("noop", 1));
  const auto pool = offer("noop", 1);
  submit_update_and_delete();
  EXPECT_THAT(run_all(pool), ElementsAre("delete"));
}

TEST_F(LockOrderTest, LongerAdoptTimeoutIsTheTimeForAWorkerToReturn) {
  scheduling.adopt_timeout = 50s;
  restart_node();
  const auto pool = offer("noop", 1);
  lose(offer("other", 1));
  submit_update_and_delete();
  expect_delete_to_pass_after(50s, pool);
}

TEST_F(LockOrderTest, WorkersThatDoNotFitNeitherExtendTheTimeNorBringATaskBack) {
  const auto pool = offer("noop", 1);
  lose(offer("other", 1, "there"));
  submit("update", with_lock("other", [](task_spec& x) { x.placement.node = "there"; }));
  submit("delete", with_lock("noop"));
  wait(20s);
  lose(offer("other", 1));
  expect_delete_to_pass_after(10s, pool);
  lose(offer("other", 1));
  submit("close", with_lock("noop"));
  EXPECT_THAT(run_all(pool), ElementsAre("close"));
}

TEST_F(LockOrderTest, ElectionsNeitherExtendTheTimeNorBringATaskBack) {
  lose(offer("other", 1));
  submit_update_and_delete();
  for (int i = 0; i < 2; ++i) {
    wait(10s);
    restart_node();
  }
  expect_delete_to_pass_after(10s, offer("noop", 1));
  restart_node();
  submit("close", with_lock("noop"));
  EXPECT_THAT(run_all(offer("noop", 1)), ElementsAre("close"));
}

TEST_F(LockOrderTest, NewLeaderWaitsForThePoolsToReportIfTheTimeEndedWithoutALeader) {
  lose(offer("other", 1));
  submit_update_and_delete();
  restart_node(1h);
  expect_delete_to_pass_after(scheduling.adopt_timeout, offer("noop", 1));
}

TEST_F(LockOrderTest, WorkerThatLeavesAStoppingNodeHasTheWholeTimeAfterItsRestart) {
  const auto leaving = offer("other", 0);
  submit_update_and_delete();
  caf::anon_send(links.scheduler, caf::leave_atom::value);
  settle();
  lose(leaving);
  restart_node(1h);
  expect_delete_to_pass_after(30s, offer("noop", 1));
}

TEST_F(LockOrderTest, CancelledTaskLeavesNoDeadlineBehind) {
  lose(offer("other", 1));
  const auto first = submit("update", with_lock("other"));
  submit("delete", with_lock("noop"));
  ASSERT_EQ(count_recorded_deadlines(), 1U);
  propose(cancel_command{first.id, "not needed"});
  EXPECT_EQ(count_recorded_deadlines(), 0U);
}

TEST_F(LockOrderTest, WhyNamesTheHolderWhetherItRunsOrKeepsTheLock) {
  const auto pool = offer("noop", 9);
  const auto holder = submit("holder", with_lock("noop", [](task_spec& x) { x.further.set(keep_locks, true); })).id;
  const auto attempt = take_assigned(pool).at(0);
  const auto first = submit("update", with_lock("noop")).id;
  const auto second = submit("delete", with_lock("noop")).id;
  auto expect_both_named = [&] {
    EXPECT_THAT(ask<why_reply>(gateway_handle, why_request{first}).sentence,
                HasSubstr("The holder of exclusive:account is task " + to_string(holder)));
    auto reply = ask<why_reply>(gateway_handle, why_request{second});
    EXPECT_EQ(reply.data["holder"], to_string(holder));
    EXPECT_EQ(reply.data["in_front"], to_string(first));
  };
  expect_both_named();
  finish_command failed;
  failed.id = holder;
  failed.fence = attempt.fence;
  failed.kind = violation::exception;
  failed.retry_at = time() + 1h;
  propose(failed);
  ASSERT_EQ(status_of(holder), task_status::retrying);
  expect_both_named();
}

TEST_F(LockOrderTest, WhyExplainsAnUrgentTaskThatLowerPrioritiesOvertake) {
  const auto pool = offer("noop", 9);
  submit_many(9, keyed("db", 2));
  submit_many(9, [](task_spec& x, size_t) { x.rate = {"mail", 1, 1h}; });
  advance(1s);
  const auto urgent = submit("receipt", [](task_spec& x) {
    x.importance = priority::critical;
    x.concurrency = {"db", 2};
    x.rate = {"mail", 1, 1h};
  });
  auto sentence = [&] { return ask<why_reply>(gateway_handle, why_request{urgent.id}).sentence; };
  EXPECT_THAT(sentence(), testing::Not(HasSubstr("lower priority")));
  advance(1s);
  const auto running = take_assigned(pool);
  finish(*std::ranges::find_if(running, [](const auto& x) { return x.task.spec->rate.key.empty(); }));
  EXPECT_THAT(sentence(), testing::AllOf(HasSubstr("lower priority keep taking"), HasSubstr("larger number")));
}

TEST_F(LockOrderTest, WhyBlamesNoLowerPriorityWhileSlotsAreFree) {
  offer("noop", 9);
  submit("holder", with_lock("noop"));
  const auto waiting = submit("update", with_lock("noop"));
  advance(1s);
  submit_many(3, [](task_spec& x, size_t) { x.importance = priority::low; });
  auto sentence = [&] { return ask<why_reply>(gateway_handle, why_request{waiting.id}).sentence; };
  EXPECT_THAT(sentence(), testing::Not(HasSubstr("lower priority")));
  submit_many(9, [](task_spec& x, size_t) { x.importance = priority::low; });
  EXPECT_THAT(sentence(), HasSubstr("lower priority"));
}

TEST_F(LockOrderTest, WhyAdvisesNoWorkersForATaskThatStarvesOnTwoLocks) {
  const auto pool = offer("noop", 9);
  for (const auto* name : {"account", "ledger"})
    submit_many(3, [=](task_spec& x, size_t) { x.resources.exclusive = {name}; });
  advance(1s);
  const auto urgent = submit("transfer", [](task_spec& x) {
    x.importance = priority::critical;
    x.resources.exclusive = {"account", "ledger"};
  });
  advance(1s);
  finish(take_assigned(pool).at(0));
  EXPECT_THAT(ask<why_reply>(gateway_handle, why_request{urgent.id}).sentence,
              testing::AllOf(HasSubstr("With the priority of those tasks"), testing::Not(HasSubstr("Workers"))));
}

TEST_F(LockOrderTest, WhyAdvisesNoLargerNumberForALockOrUnderAnOverride) {
  offer("noop", 9);
  submit_many(9, keyed("db", 1));
  const auto urgent = submit("receipt", [](task_spec& x) {
    x.importance = priority::critical;
    x.concurrency = {"db", 1};
    x.rate = {"mail", 1, 1h};
  });
  wait(6s);
  auto sentence = [&] { return ask<why_reply>(gateway_handle, why_request{urgent.id}).sentence; };
  EXPECT_THAT(sentence(), HasSubstr("larger number as the limit of rate:mail"));
  ask<limit_page>(gateway_handle, change_limit_request{limit_kind::rate, "mail", false, 1, 1h});
  EXPECT_THAT(sentence(), testing::Not(HasSubstr("larger number")));
}

TEST_F(LockOrderTest, WhyExplainsAFrontThatNeedsTwoBusyLimits) {
  offer("noop", 9);
  submit_many(9, keyed("db", 2));
  submit_many(9, [](task_spec& x, size_t) { x.rate = {"mail", 1, 1h}; });
  const auto front = submit("receipt", with_lock("noop", [](task_spec& x) {
                              x.concurrency = {"db", 2};
                              x.rate = {"mail", 1, 1h};
                            }));
  wait(6s);
  EXPECT_THAT(ask<why_reply>(gateway_handle, why_request{front.id}).sentence,
              testing::AllOf(HasSubstr("holds up the younger tasks"), HasSubstr("larger number")));
}

// There are more tasks than one log entry converts, and the node restarts in between.
TEST(LockUpgradeTest, TasksOfTheEarlierFormatGetTheirOrderAndShareOneQueue) {
  constexpr uint64_t accounts = 600;
  played_partition x;
  x.apply({setting_command{std::string{format_setting}, std::to_string(lock_order_format - 1)}});
  x.apply({change_limit_request{limit_kind::rate, "mail", false, {}, {}, {}, 1h}});
  std::vector<command> submits;
  for (uint64_t n = 0; n < 2 * accounts; ++n)
    submits.emplace_back(submit(n + 1, [n](task_spec& spec) {
      spec.resources.exclusive = {std::to_string(n / 2)};
      spec.fairness_key = std::to_string(n % 2);
      spec.resources.memory_mb = n % 2;
      if (n % 2 == 0)
        spec.rate = {"mail", 1, 1s};
    }));
  x.apply(submits);
  auto count_queues = [&] {
    std::set<ready_queue_id> queues;
    for (uint64_t n = 2; n <= 2 * accounts; n += 2)
      queues.insert(ready_position_of(x.state->find(id_of(n))->spec, x.task(n).order).queue);
    return queues.size();
  };
  ASSERT_EQ(count_queues(), accounts);
  EXPECT_TRUE(x.apply({setting_command{std::string{format_setting}, std::to_string(lock_order_format)}}).has_work_left);
  x.restart();
  EXPECT_FALSE(x.apply({continue_command{}}).has_work_left);
  EXPECT_EQ(count_queues(), 1U);
  EXPECT_FALSE(x.starts(2));
  EXPECT_FALSE(x.starts(2 * accounts));
}

// Each account has an older and a younger task, of two types. The result must not depend on what a node has flushed.
TEST(LockUpgradeTest, TasksThatWereReadyBeforeTheQueuesJoinTheirLocksInSlices) {
  constexpr uint64_t accounts = older_ready_tasks::tasks_per_entry + 100;
  std::vector<std::vector<std::string>> waits;
  for (const auto restarts : {false, true}) {
    played_partition x;
    x.apply({setting_command{std::string{format_setting}, std::to_string(queue_format - 1)}});
    std::vector<command> submits;
    for (uint64_t n = 0; n < 2 * accounts; ++n)
      submits.emplace_back(submit(n + 1, [n](task_spec& spec) {
        spec.resources.exclusive = {std::to_string(n / 2)};
        spec.task_type = n % 2 == 0 ? "z" : "a";
      }));
    x.apply(submits);
    command next = setting_command{std::string{format_setting}, std::to_string(lock_order_format)};
    auto& seen = waits.emplace_back();
    for (const auto has_work_left : {true, true, false}) {
      if (restarts) {
        x.flush();
        x.restart();
      }
      EXPECT_EQ(x.apply({std::exchange(next, continue_command{})}).has_work_left, has_work_left);
      for (uint64_t n = 1; n <= 2 * accounts; ++n)
        seen.push_back(x.waits_for(n));
    }
    for (uint64_t n = 0; n < accounts; ++n) {
      ASSERT_FALSE(x.starts(2 * n + 2)) << n;
      ASSERT_TRUE(x.starts(2 * n + 1)) << n;
    }
  }
  EXPECT_EQ(waits[0], waits[1]);
}

} // namespace overwatch::test
