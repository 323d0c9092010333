// What an exclusive name orders beyond one attempt: retries, undos, ancestors that wake, and handlers that run on.

#include "actors/state/values/tenant_setting.hpp"
#include "tests/actors/state/locked_partition.hpp"
#include "tests/actors/state/spec_changes.hpp"

#include <gmock/gmock.h>

#include <ranges>

namespace overwatch::test {

namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

class LockKeepersTest : public testing::Test, public locked_partition {
protected:
  static spec_change with_priority(priority importance) {
    return [=](task_spec& x) { x.importance = importance; };
  }

  /// Completes tasks until none is ready, the youngest first. Returns their names.
  std::vector<std::string> run_all() {
    std::vector<std::string> names;
    for (auto next = ready_after(); !next.empty(); next = ready_after()) {
      const auto id = *std::ranges::max_element(next, {}, [this](const auto& x) { return record_of(x).spec.name; });
      if (!begin(id))
        continue;
      names.push_back(record_of(id).spec.name);
      if (record_of(id).spec.further.get(rollback_of))
        write(id, {step_kind::undo, "write"});
      end(id);
    }
    return names;
  }

  /// Task 1 runs with the name `a`, and task 2 waits for it.
  void begin_first_of_two(const spec_change& both = {}) {
    add(1, "a", both);
    add(2, "a", both);
    ASSERT_TRUE(begin(id_of(1)));
  }

  /// Task 1 sleeps for 1 s, while its child 3 is in a backoff of 10 s. Task 2 is older than its wake-up.
  void begin_backoff_of_child(const std::string& parents_locks = "a", const std::string& childs_locks = "a") {
    add(1, parents_locks);
    ASSERT_TRUE(begin(id_of(1)));
    add_child(id_of(1), 3, childs_locks);
    add(2, parents_locks, [](task_spec& x) { x.further.set(keep_order, true); });
    sleep(id_of(1), 1s);
    ASSERT_TRUE(begin(id_of(3)));
    end(id_of(3), violation::exception, 10s);
  }

  uint64_t holders_of(const std::string& reason) {
    flush();
    return state->admission().list_limits({reason, {}, 1}).limits.at(0).running;
  }
};

} // namespace

// -- arrivals ------------------------------------------------------------------

TEST_F(LockKeepersTest, RetryThatIsHandedBackStaysAheadOfYoungerTasks) {
  begin_first_of_two();
  end(id_of(1), violation::exception, 2s);
  restart();
  ASSERT_THAT(ready_after(2s), ElementsAre(id_of(1)));
  EXPECT_GE(task(1).queued_at, time) << "the backoff is no part of its latency";
  ASSERT_TRUE(begin(id_of(1)));
  hand_back(id_of(1));
  EXPECT_THAT(run_all(), ElementsAre("task 1", "task 2"));
}

TEST_F(LockKeepersTest, AttemptAfterTheBackoffOfAStepThatIsHandedBackStaysAhead) {
  begin_first_of_two();
  sleep(id_of(1), 2s, true);
  ASSERT_THAT(ready_after(2s), ElementsAre(id_of(1)));
  ASSERT_TRUE(begin(id_of(1)));
  hand_back(id_of(1));
  EXPECT_THAT(run_all(), ElementsAre("task 1", "task 2"));
}

TEST_F(LockKeepersTest, RetryThatWakesFromASleepJoinsTheBack) {
  begin_first_of_two();
  add(3, "a");
  end(id_of(1), violation::exception, 0s);
  ASSERT_TRUE(begin(id_of(1)));
  sleep(id_of(1), 1s);
  ready_after(1s);
  EXPECT_THAT(run_all(), ElementsAre("task 2", "task 3", "task 1"));
}

// A large backlog returns over several log entries, in the order of this rank.
TEST_F(LockKeepersTest, RetryReturnsFromItsGateOrTenantBeforeYoungerTasks) {
  const std::string pause = std::string{paused_tenants_setting} + "shop";
  uint64_t n = 0;
  play(gate("crm", true));
  for (const auto& stop : {command{gate("crm", false)}, command{setting_command{pause, "1"}}}) {
    const auto both = [](task_spec& x) {
      waits_for_gate("crm")(x);
      x.fairness_key = "shop";
    };
    const auto name = std::to_string(++n);
    const auto older = add(10 * n, name, both);
    ASSERT_TRUE(begin(older));
    end(older, violation::exception, 2s);
    play(stop);
    time += 1s;
    const auto younger = add(10 * n + 1, name, both);
    ready_after(1s);
    const auto rank_of = [this](const task_id& id) { return parked_rank(record_of(id).spec, record_of(id).state); };
    ASSERT_EQ(record_of(older).state.waits_for, record_of(younger).state.waits_for);
    EXPECT_LT(rank_of(older), rank_of(younger));
    play(gate("crm", true));
    play(setting_command{pause, ""});
    play(promote_command{younger});
    EXPECT_FALSE(begin(younger));
  }
}

// -- priorities ----------------------------------------------------------------

TEST_F(LockKeepersTest, RetryThatCannotStartLetsOnlyHigherPrioritiesPassAfterFiveSeconds) {
  begin_first_of_two();
  add(3, "a", with_priority(priority::high));
  add(4, "a", with_priority(priority::low));
  end(id_of(1), violation::exception, 60s);
  EXPECT_THAT(ready_after(59s), IsEmpty());
  EXPECT_THAT(ready_after(1s), ElementsAre(id_of(1)));
  restart();
  EXPECT_THAT(ready_after(4'900ms), ElementsAre(id_of(1)));
  EXPECT_THAT(ready_after(100ms), ElementsAre(id_of(1), id_of(3)));
  ASSERT_TRUE(begin(id_of(3)));
  end(id_of(3));
  EXPECT_THAT(ready_after(1h), ElementsAre(id_of(1)));
}

TEST_F(LockKeepersTest, RetryOfAnUrgentTaskPrecedesTheRetryThatItHasPassed) {
  add(1, "a");
  ASSERT_TRUE(begin(id_of(1)));
  end(id_of(1), violation::exception, 0s);
  add(2, "a", with_priority(priority::high));
  ready_after(5s);
  ASSERT_TRUE(begin(id_of(2)));
  end(id_of(2), violation::exception, 1s);
  ready_after(1s);
  EXPECT_FALSE(begin(id_of(1)));
  EXPECT_THAT(run_all(), ElementsAre("task 2", "task 1"));
}

TEST_F(LockKeepersTest, RetryFromBeforeTheUpgradeLetsUrgentTasksPass) {
  use_format(backoff_locks_format);
  begin_first_of_two();
  add(3, "a", with_priority(priority::high));
  end(id_of(1), violation::exception, 0s);
  EXPECT_THAT(ready_after(1h), ElementsAre(id_of(1)));
  use_format(kept_arrival_format);
  EXPECT_THAT(run_all(), ElementsAre("task 3", "task 1", "task 2"));
}

// -- ancestors -----------------------------------------------------------------

TEST_F(LockKeepersTest, ParentThatWakesCancelsItsChildDuringTheBackoff) {
  begin_backoff_of_child();
  ASSERT_THAT(ready_after(1s), ElementsAre(id_of(1)));
  ASSERT_TRUE(begin(id_of(1)));
  play(cancel_command{id_of(3), "withdrawn"});
  restart();
  EXPECT_THAT(ready_after(1min), IsEmpty()) << "the parent still holds the name";
  end(id_of(1));
  EXPECT_THAT(run_all(), ElementsAre("task 2"));
}

TEST_F(LockKeepersTest, ParentThatWokeBeforeTheFailurePassesToo) {
  add(1, "a");
  ASSERT_TRUE(begin(id_of(1)));
  add_child(id_of(1), 3, "a");
  sleep(id_of(1), 1s);
  ASSERT_TRUE(begin(id_of(3)));
  EXPECT_THAT(ready_after(1s), IsEmpty());
  end(id_of(3), violation::exception, 10s);
  EXPECT_THAT(ready_after(), ElementsAre(id_of(1)));
}

TEST_F(LockKeepersTest, RetryWaitsForTheAttemptOfItsParentAndKeepsAllItsNames) {
  begin_backoff_of_child("a", "ab");
  add(4, "a", with_priority(priority::critical));
  add(5, "b", with_priority(priority::critical));
  ready_after(1s);
  ASSERT_TRUE(begin(id_of(1)));
  EXPECT_THAT(ready_after(10s), IsEmpty());
  restart();
  EXPECT_THAT(ready_after(1h), IsEmpty());
  end(id_of(1));
  EXPECT_THAT(ready_after(), ElementsAre(id_of(3)));
}

TEST_F(LockKeepersTest, ParentPassesATaskThatWaitsForTheBackoffAtAnotherLock) {
  begin_backoff_of_child("ab", "a");
  ASSERT_THAT(ready_after(1s), ElementsAre(id_of(1)));
  EXPECT_TRUE(begin(id_of(1)));
}

TEST_F(LockKeepersTest, ParentThatMissesTheBackoffReturnsToItsPosition) {
  begin_backoff_of_child();
  ready_after(1s);
  add(4, "a");
  time += 10s;
  const auto entry = apply({promote_command{id_of(3)}, start_command{id_of(1), "here", "noop"}});
  EXPECT_TRUE(entry.results.at(1).error);
  EXPECT_THAT(run_all(), ElementsAre("task 3", "task 2", "task 1", "task 4"));
}

TEST_F(LockKeepersTest, TwoAncestorsRunOneAfterTheOther) {
  add(1, "a");
  for (const uint64_t n : {1, 2}) {
    ASSERT_TRUE(begin(id_of(n)));
    add_child(id_of(n), n + 1, "a");
    sleep(id_of(n), 1s);
  }
  ASSERT_TRUE(begin(id_of(3)));
  end(id_of(3), violation::exception, 10s);
  ASSERT_THAT(ready_after(1s), ElementsAre(id_of(1), id_of(2)));
  ASSERT_TRUE(begin(id_of(1)));
  EXPECT_FALSE(begin(id_of(2)));
  end(id_of(1));
  EXPECT_THAT(run_all(), ElementsAre("task 2"));
}

TEST_F(LockKeepersTest, PausedNameStopsTheParentToo) {
  begin_backoff_of_child();
  ready_after(1s);
  change_limit_request pause{limit_kind::exclusive, "a"};
  for (const auto paused : {true, false}) {
    pause.paused = paused;
    play(pause);
    EXPECT_EQ(begin(id_of(1)), !paused);
  }
}

TEST_F(LockKeepersTest, ParentWaitsForTheBackoffOfItsChildsStep) {
  add(1, "a");
  ASSERT_TRUE(begin(id_of(1)));
  add_child(id_of(1), 3, "a");
  sleep(id_of(1), 1s);
  ASSERT_TRUE(begin(id_of(3)));
  sleep(id_of(3), 10s, true);
  EXPECT_THAT(ready_after(1s), IsEmpty());
}

// -- undos ---------------------------------------------------------------------

TEST_F(LockKeepersTest, UndoOfAHolderComesBeforeTheNextTaskOfAnyPriority) {
  const std::vector<std::function<void()>> ways{[this] { end(id_of(1), violation::exception); },
                                                [this] { end(id_of(1), violation::exception, 10s); },
                                                [this] { sleep(id_of(1), 10s, true); }};
  for (const auto& [n, way] : ways | std::views::enumerate) {
    SCOPED_TRACE(n);
    begin_first_of_two();
    add(3, "a", with_priority(priority::critical));
    write(id_of(1), StepsTest::run("write", "1", "revert"));
    way();
    play(cancel_command{id_of(1), "withdrawn"});
    const auto undo = ready_after();
    ASSERT_THAT(undo, ElementsAre(state->steps({id_of(1)})->rollback_task));
    ASSERT_TRUE(begin(undo.front()));
    play(cancel_command{id_of(3), "done"});
    hand_back(undo.front());
    EXPECT_THAT(run_all(), ElementsAre("Roll back task 1", "task 2"));
    for (const auto& id : {id_of(1), id_of(2), id_of(3), undo.front()})
      ASSERT_FALSE(play(remove_command{id}).error);
  }
}

TEST_F(LockKeepersTest, CleanupOfACompletedTaskJoinsTheBack) {
  begin_first_of_two();
  auto cleanup = StepsTest::run("write", {}, "defer");
  cleanup.deferred = true;
  write(id_of(1), cleanup);
  end(id_of(1));
  EXPECT_THAT(run_all(), ElementsAre("task 2", "Roll back task 1"));
}

TEST_F(LockKeepersTest, UndoOfATaskThatHadGivenUpItsNamesJoinsTheBack) {
  begin_first_of_two();
  write(id_of(1), StepsTest::run("write", "1", "revert"));
  sleep(id_of(1), 10s);
  play(cancel_command{id_of(1), "withdrawn"});
  EXPECT_THAT(run_all(), ElementsAre("task 2", "Roll back task 1"));
}

// -- handlers that ignore their stop -----------------------------------------------

TEST_F(LockKeepersTest, StoppedAttemptLosesOnlyItsConcurrencyKeys) {
  const auto with_scope = [](task_spec& x) { x.snapshot.keys = {"app"}; };
  add(1, "a", [&](task_spec& x) {
    keyed("crm")(x);
    with_scope(x);
  });
  ASSERT_TRUE(begin(id_of(1)));
  add(2, "b", keyed("crm"));
  add(3, "a");
  add(4, "", with_scope);
  for (int repeats = 0; repeats < 2; ++repeats)
    EXPECT_FALSE(play(free_keys_command{id_of(1), task(1).fence}).error);
  restart();
  ASSERT_THAT(ready_after(), ElementsAre(id_of(2)));
  ASSERT_TRUE(begin(id_of(2)));
  end(id_of(1), violation::timeout, 0s);
  EXPECT_EQ(holders_of("concurrency:crm"), 1U);
  EXPECT_EQ(waits_for(1), "concurrency:crm") << "its retry needs the key again";
  EXPECT_TRUE(play(free_keys_command{id_of(1), task(1).fence}).error);
}

TEST_F(LockKeepersTest, StoppedAttemptKeepsTheKeyThatItKeepsUntilItsEnd) {
  add(1, "a", [](task_spec& x) {
    keyed("row")(x);
    x.further.set(more_concurrency, {{"crm", 2}});
    x.further.set(keep_locks, true);
  });
  ASSERT_TRUE(begin(id_of(1)));
  add(2, "", keyed("row"));
  add(3, "", keyed("crm", 2));
  play(free_keys_command{id_of(1), task(1).fence});
  restart();
  EXPECT_EQ(holders_of("concurrency:crm"), 0U);
  EXPECT_THAT(run_all(), ElementsAre("task 3"));
  end(id_of(1), violation::timeout);
  EXPECT_THAT(run_all(), ElementsAre("task 2"));
}

} // namespace overwatch::test
