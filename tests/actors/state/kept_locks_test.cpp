// The order of arrival under locks never deadlocks a task that holds a lock and waits for another task.

#include "messages/lock_order.hpp"
#include "messages/settlement.hpp"
#include "tests/actors/scheduling/scheduling_model.hpp"
#include "tests/actors/state/steps_fixture.hpp"

#include <gmock/gmock.h>

#include <algorithm>
#include <random>

namespace overwatch::test {

namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

/// Each letter of a task's `locks` is an exclusive name.
class KeptLocksTest : public testing::Test, public played_partition {
protected:
  spec_change needs(const std::string& locks, bool keeps, uint64_t parent = 0) const {
    return [=, this](task_spec& x) {
      if (all_keep_order && !locks.empty())
        x.further.set(keep_order, true);
      for (const auto name : locks)
        x.resources.exclusive.emplace_back(1, name);
      if (keeps)
        x.further.set(keep_locks, true);
      if (parent != 0)
        x.further.set(parent_task, id_of(parent));
    };
  }

  void add(uint64_t n, const std::string& locks, bool keeps = false) {
    ASSERT_FALSE(result(submit(n, needs(locks, keeps))).error);
    open.insert(n);
  }

  /// The running task `parent` submits the child `n`, and suspends itself.
  void await_child(uint64_t parent, uint64_t n, const std::string& locks, bool keeps = false) {
    const auto step = StepsTest::child(n, needs(locks, keeps, parent));
    ASSERT_FALSE(result(write_steps_request{id_of(parent), task(parent).fence, {step}}).error);
    auto suspension = outcome(parent, violation::exception);
    suspension.requeue = true;
    suspension.message = suspension_message;
    apply({suspension});
    open.insert(n);
  }

  /// As the scheduler does: lets the timers fire, and returns the tasks that are in the ready queue.
  std::vector<uint64_t> ready() {
    time += step;
    for (const auto n : open)
      if (task(n).due && *task(n).due <= time)
        apply({promote_command{id_of(n)}});
    std::vector<uint64_t> result;
    std::ranges::copy_if(open, std::back_inserter(result),
                         [&](uint64_t n) { return status(n) == task_status::queued && waits_for(n).empty(); });
    return result;
  }

  void end(uint64_t n) {
    finish(n);
    open.erase(n);
  }

  /// Completes tasks until none is ready, the youngest first. Returns them in that order.
  std::vector<uint64_t> run_all() {
    std::vector<uint64_t> order;
    for (auto next = ready(); !next.empty(); next = ready())
      if (starts(next.back()))
        end(order.emplace_back(next.back()));
    return order;
  }

  std::string describe_open() const {
    std::string text;
    for (const auto n : open) {
      const auto spec = state->find(id_of(n)).value().spec;
      text += spec.name + " needs " + testing::PrintToString(spec.resources.exclusive) +
              (spec.further.get(parent_task) ? " as a child" : "") + " and waits for " + waits_for(n) + '\n';
    }
    return text;
  }

  std::set<uint64_t> open;
  bool all_keep_order = true; // so that no task steps aside for a long hold
  milliseconds step = 1min;
};

/// Task 1 holds `a`, and its handler waits for task 3, which is not its child. Task 2 needs both locks.
class LongHoldTest : public KeptLocksTest {
protected:
  LongHoldTest() {
    use_format(lock_order_format);
    all_keep_order = false;
    step = 20s;
  }

  void queue_behind_holder(bool keeps) {
    add(1, "a", keeps);
    start(1);
    add(2, "ab");
    add(3, "b");
  }
};

} // namespace

TEST_F(KeptLocksTest, OnlyTheChildPassesTheTasksThatWaitForItsParent) {
  use_format(lock_order_format);
  add(1, "a", true);
  start(1);
  add(2, "ab");
  add(3, "b");
  await_child(1, 4, "b");
  restart();
  EXPECT_THAT(run_all(), ElementsAre(4, 1, 2, 3));
}

TEST_F(KeptLocksTest, ChildPassesWithoutATimerWhenItsParentSuspends) {
  use_format(lock_order_format);
  add(1, "a", true);
  add(2, "a", true);
  add(3, "ab");
  for (const uint64_t parent : {1, 2}) {
    start(parent);
    await_child(parent, parent + 3, "b");
    ASSERT_EQ(waits_for(parent + 3), "");
    for (const auto n : {parent + 3, parent}) {
      start(n);
      end(n);
    }
  }
}

TEST_F(KeptLocksTest, GrandchildPassesATaskThatWaitsBehindAnother) {
  use_format(lock_order_format);
  add(1, "a", true);
  start(1);
  add(2, "ab");
  add(3, "bc");
  await_child(1, 4, "");
  start(4);
  await_child(4, 5, "c");
  EXPECT_THAT(run_all(), ElementsAre(5, 4, 1, 2, 3));
}

TEST_F(KeptLocksTest, ChildWaitsForAnOlderTaskWhoseOtherLockIsMerelyInUse) {
  use_format(lock_order_format);
  add(1, "a", true);
  add(2, "c");
  start(1);
  start(2);
  add(3, "bc");
  await_child(1, 4, "b");
  EXPECT_THAT(run_all(), IsEmpty());
  end(2);
  EXPECT_THAT(run_all(), ElementsAre(3, 4, 1));
}

TEST_F(KeptLocksTest, ChildThatWasQueuedBeforeTheUpgradePassesToo) {
  use_format(lock_order_format - 1);
  add(1, "a", true);
  add(2, "b");
  start(1);
  start(2);
  add(3, "ab");
  await_child(1, 4, "b");
  use_format(lock_order_format);
  end(2);
  EXPECT_THAT(run_all(), ElementsAre(4, 1, 3));
}

TEST_F(LongHoldTest, TaskStepsAsideAfterHalfAMinuteAndReturnsToTheFront) {
  queue_behind_holder(false);
  add(4, "b");
  EXPECT_THAT(ready(), IsEmpty());
  restart();
  EXPECT_THAT(ready(), ElementsAre(3));
  start(3);
  end(3);
  end(1);
  EXPECT_THAT(run_all(), ElementsAre(2, 4));
}

TEST_F(LongHoldTest, ShortHoldsKeepTheOrderHoweverLongTheyLastTogether) {
  for (uint64_t n = 1; n <= 5; ++n)
    add(n, "a");
  add(6, "ab");
  add(7, "b");
  for (uint64_t n = 1; n <= 5; ++n) {
    start(n);
    EXPECT_THAT(ready(), IsEmpty());
    end(n);
  }
  EXPECT_THAT(run_all(), ElementsAre(6, 7));
}

TEST_F(LongHoldTest, HolderWithAShortTimeoutGetsHalfOfIt) {
  apply({submit(1, [](task_spec& x) {
    x.resources.exclusive = {"a"};
    x.timeout = 10s;
  })});
  start(1);
  add(2, "ab");
  add(3, "b");
  step = 3s;
  EXPECT_THAT(ready(), IsEmpty());
  EXPECT_THAT(ready(), ElementsAre(3));
}

TEST_F(LongHoldTest, HolderMayStateALargerNumberForTheKey) {
  apply({submit(1, [](task_spec& x) { x.concurrency = {"db", 10}; })});
  start(1);
  apply({submit(2, [](task_spec& x) {
    x.concurrency = {"db", 1};
    x.resources.exclusive = {"b"};
  })});
  add(3, "b");
  EXPECT_THAT(ready(), IsEmpty());
  EXPECT_THAT(ready(), ElementsAre(3));
}

TEST_F(LongHoldTest, HolderThatStartsLaterIsNoticed) {
  add(1, "a");
  add(2, "ab");
  add(3, "b");
  EXPECT_THAT(ready(), ElementsAre(1));
  start(1);
  EXPECT_THAT(ready(), IsEmpty());
  EXPECT_THAT(ready(), ElementsAre(3));
}

TEST_F(LongHoldTest, KeepOrderStaysInFrontAlsoBehindATaskThatStepsAside) {
  add(1, "a");
  start(1);
  add(2, "ab");
  all_keep_order = true;
  add(3, "ab");
  add(4, "b");
  step = 1h;
  EXPECT_THAT(ready(), IsEmpty());
  EXPECT_FALSE(task(4).due) << "nothing polls";
  end(1);
  EXPECT_THAT(run_all(), ElementsAre(2, 3, 4));
}

TEST_F(LongHoldTest, KeeperHoldsItsLockSinceItsFirstAttempt) {
  queue_behind_holder(true);
  finish(1, violation::exception, time + 1s);
  EXPECT_THAT(ready(), ElementsAre(1));
  start(1);
  finish(1, violation::exception, time + 1h);
  restart();
  EXPECT_THAT(ready(), ElementsAre(3));
}

TEST_F(LongHoldTest, FrontBeyondThePassedLinesCausesNoBusyTimer) {
  add(1, "a");
  start(1);
  for (uint64_t n = 2; n < 120; ++n)
    apply({submit(n, [n](task_spec& x) { x.resources.exclusive = {"a", "b", std::to_string(n)}; })});
  add(200, "b");
  step = 1min;
  ready();
  EXPECT_GT(task(200).due.value_or(timestamp::max()), time);
}

// A child needs only later letters than its ancestors, so the tasks themselves cannot deadlock.
TEST_F(KeptLocksTest, RandomFamiliesAllEnd) {
  use_format(lock_order_format);
  uint64_t last = 0;
  const auto [first_seed, last_seed] = scheduling_seeds(60, 600);
  for (auto seed = first_seed; seed <= last_seed && !HasFailure(); ++seed) {
    std::mt19937_64 dice{seed};
    std::map<uint64_t, char> next_letter; // of the tasks that have yet to submit a child
    auto draw_locks = [&](char first) {
      std::string locks;
      for (auto name = first; name <= 'f' && locks.size() < 2; ++name)
        if (dice() % 2 == 0)
          locks += name;
      if (++last; dice() % 2 == 0)
        next_letter[last] = locks.empty() ? first : static_cast<char>(locks.back() + 1);
      return locks;
    };
    auto keeps = [&](const std::string& locks) { return !locks.empty() && next_letter.contains(last); };
    for (auto arrivals = 12; (arrivals > 0 || !open.empty()) && !HasFailure();) {
      const auto next = ready();
      if (arrivals > 0 && (next.empty() || dice() % 3 > 0)) {
        const auto locks = draw_locks(static_cast<char>('a' + dice() % 4));
        add(last, locks, keeps(locks));
        --arrivals;
        continue;
      }
      ASSERT_FALSE(next.empty()) << "seed " << seed << " deadlocks:\n" << describe_open();
      const auto n = next[dice() % next.size()];
      if (!starts(n))
        continue;
      if (const auto own = next_letter.extract(n)) {
        const auto locks = draw_locks(own.mapped());
        await_child(n, last, locks, keeps(locks));
      } else {
        end(n);
      }
    }
  }
}

} // namespace overwatch::test
