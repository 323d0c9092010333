// What tasks that share a key or a rate are promised: their order, and the limit in any window.

#include "messages/task_rank.hpp"
#include "tests/actors/state/played_partition.hpp"
#include "tests/actors/state/spec_changes.hpp"
#include "tests/support/deterministic_node.hpp"

#include <gmock/gmock.h>

#include <algorithm>
#include <numeric>
#include <random>
#include <set>

namespace overwatch::test {

namespace {

using namespace std::chrono_literals;

void with_concurrency_key(task_spec& x) { x.concurrency = {"account", 1}; }
void with_two_at_once(task_spec& x) { x.concurrency = {"account", 2}; }
void with_exclusive_name(task_spec& x) { x.resources.exclusive = {"printer"}; }
void with_rate(task_spec& x) { x.rate = {"sms", 3, 300ms}; }

class StartOrderTest : public deterministic_node, public ::testing::WithParamInterface<void (*)(task_spec&)> {};

// Two tasks run under the limits `account` and `db`. Two more have been parked while ten other tasks have started.
class UnblockedOrderTest : public ::testing::Test {
protected:
  void park_two(uint64_t older, uint64_t younger) {
    for (const auto n : {uint64_t{1}, uint64_t{2}, older, younger}) {
      x.apply({submit(n, [](task_spec& spec) {
        with_two_at_once(spec);
        spec.further.set(more_concurrency, {db});
      })});
      EXPECT_EQ(x.starts(n), n <= 2);
    }
    for (uint64_t n = 10; n <= 20; ++n)
      x.apply({submit(n)});
    for (uint64_t n = 10; n < 20; ++n)
      x.complete(n);
  }

  std::pair<uint64_t, uint64_t> position(uint64_t n) const { return {x.task(n).order, n}; }

  void expect_order_of_arrival(uint64_t older, uint64_t younger) {
    park_two(older, younger);
    x.finish(1);
    x.apply({submit(5, [](task_spec& spec) { spec.concurrency = db; })});
    x.finish(2);
    ASSERT_EQ(x.waits_for(older) + x.waits_for(younger) + x.waits_for(5), "");
    EXPECT_LT(position(older), position(younger));
    EXPECT_LT(position(younger), position(5));
  }

  static inline const concurrency_limit db{"db", 9};
  played_partition x;
};

} // namespace

// Submits and outcomes reach the scheduler together, and ids are random, as clients choose them.
TEST_P(StartOrderTest, TasksOfOneKeyStartInTheOrderOfSubmission) {
  constexpr uint64_t seed = 29;
  constexpr int count = 120;
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937_64 random{seed};
  start();
  auto pool = offer("noop", 3);
  std::vector<assignment> running;
  std::vector<int> started;
  for (int submitted = 0, step = 0; started.size() < count && step < 10'000; ++step) {
    submit_request batch;
    for (auto n = random() % 5 == 0 ? random() % 4 : 0; n > 0 && submitted < count; --n)
      batch.tasks.push_back(task(1 + (random() >> 24), [&](task_spec& spec) {
        spec.name = std::to_string(submitted++);
        GetParam()(spec);
      }));
    if (!running.empty() && random() % 2 == 0) {
      caf::anon_send(links.scheduler, outcome_batch{{outcome_of(running.front())}});
      running.erase(running.begin());
    }
    for (auto messages = random() % 12; messages > 0; --messages)
      coordinator_.try_run_once();
    if (!batch.tasks.empty())
      ask<submit_reply>(gateway_handle, batch);
    advance(20ms);
    for (auto& x : take_assigned(pool)) {
      started.push_back(std::stoi(x.task.spec->name));
      running.push_back(std::move(x));
    }
  }
  std::vector<int> submitted(count);
  std::ranges::iota(submitted, 0);
  EXPECT_EQ(started, submitted);
}

INSTANTIATE_TEST_SUITE_P(Keys, StartOrderTest,
                         ::testing::Values(with_concurrency_key, with_two_at_once, with_exclusive_name, with_rate),
                         [](const auto& info) { return std::to_string(info.index); });

TEST(ParkedOrderTest, NewTaskWaitsBehindParkedOnesAfterARestartButAHigherPriorityDoesNot) {
  played_partition x;
  x.apply({setting_command{std::string{format_setting}, std::to_string(ordering_format)}});
  x.apply({submit(9, with_concurrency_key)});
  x.start(9);
  x.apply({submit(8, with_concurrency_key)});
  x.finish(9);
  x.flush();
  x.crash();
  x.apply({submit(7, with_concurrency_key), submit(6, [](task_spec& spec) {
             with_concurrency_key(spec);
             spec.importance = priority::high;
           })});
  EXPECT_EQ(x.waits_for(7), "concurrency:account");
  EXPECT_EQ(x.waits_for(6), "");
  x.apply({promote_command{id_of(7)}});
  EXPECT_EQ(x.waits_for(7), "concurrency:account");
  patch_command sooner;
  sooner.id = id_of(7);
  sooner.importance = priority::high;
  x.apply({sooner, promote_command{id_of(8)}, promote_command{id_of(7)}});
  EXPECT_EQ(x.waits_for(8), "concurrency:account");
  EXPECT_EQ(x.waits_for(7), "");
}

TEST_F(UnblockedOrderTest, TaskGoesBetweenAnOlderAndAYoungerOneOfItsLimit) { expect_order_of_arrival(3, 4); }

TEST_F(UnblockedOrderTest, TheOrderOfTheIdsDoesNotMatter) { expect_order_of_arrival(4, 3); }

TEST(InterruptedOrderTest, AttemptKeepsItsPositionAtAClosedGateAcrossARestart) {
  played_partition x;
  x.apply({gate("deploy", true)});
  x.apply({submit(30, waits_for_gate("deploy"))});
  const auto position = x.task(30).order;
  for (uint64_t n = 10; n <= 20; ++n)
    x.apply({submit(n)});
  x.start(30);
  for (uint64_t n = 10; n < 20; ++n)
    x.complete(n);
  auto interruption = x.outcome(30);
  interruption.requeue = true;
  x.apply({gate("deploy", false), interruption});
  ASSERT_EQ(x.waits_for(30), "gate:deploy");
  x.restart();
  x.apply({gate("deploy", true), promote_command{id_of(30)}});
  ASSERT_EQ(x.waits_for(30), "");
  EXPECT_EQ(x.task(30).order, position);
  EXPECT_LT(position, x.task(20).order);
}

// Tasks 1 to 4 of one lane were queued in an earlier format.
class OlderLaneTest : public ::testing::TestWithParam<uint32_t> {
protected:
  void queue_four(const spec_change& first_two = [](task_spec&) {}) {
    x.use_format(GetParam());
    x.apply({gate("deploy", true)});
    for (uint64_t n = 1; n <= 4; ++n) {
      x.time += 1ms;
      x.apply({submit(n, [&](task_spec& spec) {
        waits_for_gate("deploy")(spec);
        if (n <= 2)
          first_two(spec);
      })});
    }
  }

  // Queues `count` tasks in the earlier format, upgrades, and closes their gate, which parks only the first.
  static void park_first_of_backlog(played_partition& partition, uint64_t count) {
    partition.use_format(GetParam());
    partition.apply({gate("deploy", true)});
    for (uint64_t n = 1; n <= count; ++n) {
      partition.time += 1ms;
      partition.apply({submit(n, waits_for_gate("deploy"))});
    }
    partition.use_format(newest_format);
    partition.apply({gate("deploy", false)});
    ASSERT_FALSE(partition.starts(1));
  }

  // Wakes the parked tasks, and then always proposes the lane's first ready task, as the scheduler does.
  std::vector<uint64_t> starts() {
    std::vector<uint64_t> result;
    for (uint64_t n = 1; n <= 4; ++n)
      x.apply({promote_command{id_of(n)}});
    x.restart();
    for (int proposals = 0; proposals < 4; ++proposals) {
      std::set<std::pair<uint64_t, uint64_t>> ready;
      for (uint64_t n = 1; n <= 4; ++n)
        if (x.status(n) == task_status::queued && x.waits_for(n).empty())
          ready.emplace(x.task(n).order, n);
      if (!ready.empty() && x.starts(ready.begin()->second)) {
        result.push_back(ready.begin()->second);
        x.finish(result.back());
      }
    }
    return result;
  }

  void expect_order_after_gate(uint64_t parked) {
    x.apply({gate("deploy", false)});
    for (uint64_t n = 1; n <= parked; ++n) {
      ASSERT_FALSE(x.starts(n));
      ASSERT_EQ(x.waits_for(n), "gate:deploy");
    }
    x.use_format(newest_format);
    x.apply({gate("deploy", true)});
    EXPECT_THAT(starts(), testing::ElementsAre(1, 2, 3, 4));
  }

  played_partition x;
};

TEST_P(OlderLaneTest, KeepsItsOrderWhenAGateHasParkedItsFront) {
  queue_four();
  x.use_format(newest_format);
  expect_order_after_gate(2);
}

TEST_P(OlderLaneTest, KeepsItsOrderWhenTheGateHasClosedBeforeTheUpgrade) {
  queue_four();
  expect_order_after_gate(2);
}

TEST_P(OlderLaneTest, KeepsItsOrderWhenAGateHasParkedATaskBehindItsFront) {
  queue_four();
  x.apply({gate("deploy", false)});
  ASSERT_FALSE(x.starts(2));
  ASSERT_EQ(x.waits_for(2), "gate:deploy");
  x.use_format(newest_format);
  x.restart();
  x.apply({gate("deploy", true)});
  EXPECT_THAT(starts(), testing::ElementsAre(1, 2, 3, 4));
}

TEST_P(OlderLaneTest, TasksWithALimitStayInFrontOfYoungerOnesAtAGate) {
  queue_four(keyed("account", 2));
  x.use_format(newest_format);
  expect_order_after_gate(4);
}

TEST_P(OlderLaneTest, TasksWithASnapshotStayInFrontOfYoungerOnesAtAGate) {
  queue_four([](task_spec& spec) { spec.snapshot.keys = {"app/"}; });
  x.use_format(newest_format);
  expect_order_after_gate(3);
}

TEST_P(OlderLaneTest, LongBacklogIsRenumberedInSlicesWhateverHasBeenFlushed) {
  constexpr uint64_t count = 2 * older_ready_tasks::tasks_per_entry + 100;
  std::set<uint64_t> digests;
  for (const auto restarts : {false, true}) {
    played_partition y;
    ASSERT_NO_FATAL_FAILURE(park_first_of_backlog(y, count));
    auto entry = y.apply({gate("deploy", true), promote_command{id_of(1)}});
    for (; entry.has_work_left; entry = y.apply({continue_command{}})) {
      ASSERT_LE(entry.changes.size(), older_ready_tasks::tasks_per_entry + 1);
      ASSERT_LT(y.task(2).order, y.task(count).order);
      if (restarts)
        y.restart();
    }
    for (uint64_t n = 1; n < count; ++n)
      ASSERT_LT(y.task(n).order, y.task(n + 1).order) << n;
    digests.insert(y.digest());
  }
  EXPECT_EQ(digests.size(), 1U);
}

TEST_P(OlderLaneTest, RenumberingLeavesMostEntriesToOtherWorkUntilTheBacklogStarts) {
  constexpr uint64_t count = 5 * older_ready_tasks::tasks_per_entry;
  ASSERT_NO_FATAL_FAILURE(park_first_of_backlog(x, count));
  x.apply({gate("deploy", true), promote_command{id_of(1)}});
  size_t changes = 0;
  for (uint64_t n = count + 1; n <= count + 32; ++n) {
    changes += x.apply({submit(n)}).changes.size();
    changes += x.start(n).changes.size();
  }
  EXPECT_EQ(changes, 64 + older_ready_tasks::tasks_per_entry);

  uint64_t next = 2;
  for (int claims = 0; claims < 3; ++claims) {
    std::vector<command> claim;
    while (claim.size() < 100)
      claim.emplace_back(start_command{id_of(next++), "here", "noop"});
    x.apply(std::move(claim));
  }
  EXPECT_LT(x.task(1).order, x.task(next).order);
}

INSTANTIATE_TEST_SUITE_P(Formats, OlderLaneTest, ::testing::Values(queue_format - 1, queue_format, turns_format));

TEST(GatedOrderTest, TaskThatArrivedForAPausedTenantPassesNoOlderOneByWayOfAGate) {
  played_partition x;
  x.use_format(turns_format);
  x.apply({gate("deploy", true), setting_command{"paused_tenants.acme", "1"}});
  for (uint64_t n = 1; n <= 3; ++n) {
    x.time += 1ms;
    x.apply({submit(n, [n](task_spec& spec) {
      spec.fairness_key = "acme";
      if (n == 2)
        waits_for_gate("deploy")(spec);
    })});
    ASSERT_EQ(x.waits_for(n), "tenant:acme");
  }
  x.use_format(newest_format);
  x.apply({gate("deploy", false), setting_command{"paused_tenants.acme", ""}});
  for (uint64_t n = 1; n <= 3; ++n)
    x.apply({promote_command{id_of(n)}});
  ASSERT_EQ(x.waits_for(2), "gate:deploy");
  x.restart();
  x.apply({gate("deploy", true), promote_command{id_of(2)}});
  ASSERT_EQ(x.waits_for(1) + x.waits_for(2) + x.waits_for(3), "");
  EXPECT_LT(x.task(1).order, x.task(2).order);
  EXPECT_LT(x.task(2).order, x.task(3).order);
}

TEST(RateWindowTest, NoWindowHasMoreStartsThanTheLimitAndAlmostAllAreUsed) {
  for (uint32_t limit : {1U, 10U, 1'000U}) {
    const rate_limit rate{"sms", limit, 6s};
    rate_bucket bucket;
    std::vector<timestamp> starts;
    for (auto time = beginning; time < beginning + 20 * rate.per;
         time = std::max(time + 7us, bucket.next_start(rate))) {
      bucket.take(rate, time);
      bucket.add_start(rate, time);
      starts.push_back(time);
      ASSERT_LE(bucket.window.size(), rate_bucket::slices + 2U);
      ASSERT_GE(bucket.expires_at(), time + rate.per);
    }
    for (size_t i = limit; i < starts.size(); ++i)
      ASSERT_GE(starts[i] - starts[i - limit], rate.per) << "limit " << limit << ", start " << i;
    EXPECT_GE(starts.size(), 19 * limit);
  }
}

} // namespace overwatch::test
