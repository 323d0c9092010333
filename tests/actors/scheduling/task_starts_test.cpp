#include "actors/scheduling/task_starts.hpp"

#include "actors/seams/notification.hpp"
#include "messages/task_rank.hpp"
#include "tests/actors/scheduling/played_fleet.hpp"

using namespace std::chrono_literals;

namespace overwatch::test {

/// What starts where, of tasks that the test queues.
class TaskStartsTest : public played_fleet {
protected:
  void queue(uint64_t n, const std::function<void(task_spec&)>& change = {}) {
    auto task = spec(n);
    if (change)
      change(*task);
    task_state state;
    state.status = task_status::queued;
    state.order = ranked_order(task->further.get(task_rank).value_or(0), first_arrival + n);
    state.queued_at = now;
    ready.insert(*task, state, n);
  }

  static command submit(uint64_t n, priority importance = priority::normal) {
    auto task = spec(n);
    task->importance = importance;
    return submit_command{{std::move(task), std::make_shared<const std::string>("{}")}};
  }

  /// The tasks that start in an entry with these commands.
  std::vector<uint64_t> start(std::vector<command> commands = {}, standstill still = standstill::none) {
    command_batch entry{now, std::move(commands)};
    subject.add_to(entry, 100, now, still);
    std::vector<uint64_t> ids;
    for (const auto& x : entry.commands)
      if (const auto* one = std::get_if<start_command>(&x)) {
        ids.push_back(one->id.high);
        last = *one;
      }
    return ids;
  }

  using ids = std::vector<uint64_t>;

  timestamp now{1'700'000'000s};
  start_command last;
  ready_queue ready{{}};
  attempts running{{}, nodes, talk, {}};
  task_starts subject{30s, ready, nodes, running};
};

TEST_F(TaskStartsTest, AsManyStartAsThereAreSlots) {
  auto& pool = add_pool("here", 2);
  for (uint64_t n = 1; n <= 3; ++n)
    queue(n);
  EXPECT_EQ(start(), (ids{1, 2}));
  EXPECT_EQ(last.node, "here");
  EXPECT_EQ(last.worker, "noop");
  EXPECT_EQ(start(), ids{});
  running.refuse_start({1, 1});
  EXPECT_EQ(start(), ids{3});
  EXPECT_EQ(pool.work.busy, 2u);
}

TEST_F(TaskStartsTest, AgeingOvertakesNeitherACriticalNorARankedTask) {
  add_pool("here", 9);
  queue(1, [](task_spec& x) { x.importance = priority::low; });
  now += 1h;
  queue(2, [](task_spec& x) { x.importance = priority::critical; });
  for (const uint8_t n : {3, 4})
    queue(n, [n](task_spec& x) { x.further.set(task_rank, static_cast<uint8_t>(10 - n)); });
  EXPECT_EQ(start(), (ids{2, 4, 3, 1}));
}

TEST_F(TaskStartsTest, AgedTasksGetHalfOfTheSlotsAndNoneWithoutAgeing) {
  add_pool("here", 4);
  for (uint64_t n = 1; n <= 4; ++n)
    queue(n);
  for (uint64_t n = 11; n <= 16; ++n)
    queue(n, [](task_spec& x) { x.importance = priority::high; });
  EXPECT_EQ(start(), (ids{11, 12, 13, 14}));
  for (uint64_t n = 11; n <= 14; ++n)
    running.refuse_start({n, 1});
  now += 1min;
  EXPECT_EQ(start(), (ids{1, 15, 16, 2}));
}

TEST_F(TaskStartsTest, SingleSlotOwesAHigherPriorityTheTimeThatAnAgedTaskHasTaken) {
  add_pool("here", 1);
  queue(1);
  queue(2);
  now += 1min;
  for (uint64_t n = 11; n <= 20; ++n)
    queue(n, [](task_spec& x) { x.importance = priority::high; });
  ids order;
  while (order.size() < 6) {
    order.push_back(start().at(0));
    now += order.back() < 10 ? 4s : 1s;
    running.refuse_start({order.back(), 1});
  }
  EXPECT_EQ(order, (ids{1, 11, 12, 13, 14, 2}));
}

TEST_F(TaskStartsTest, StartsOnOtherWorkersCostATenantNoTurn) {
  add_pool("here", 1);
  add_pool("here", 1, true, "other");
  for (uint64_t n = 1; n <= 9; ++n)
    queue(n, [n](task_spec& x) {
      x.task_type = n <= 5 ? "other" : "noop";
      x.fairness_key = n <= 7 ? "busy" : "quiet";
    });
  ids order;
  for (int entry = 0; entry < 4; ++entry)
    for (const auto n : start()) {
      subject.settle({n, 1}, true);
      running.refuse_start({n, 1});
      if (n > 5)
        order.push_back(n);
    }
  EXPECT_EQ(order, (ids{6, 8, 7, 9}));
}

TEST_F(TaskStartsTest, TasksThatFitNoPoolCostNothingUntilTheFleetChanges) {
  add_pool("here", 9);
  for (uint64_t n = 1; n <= 300; ++n)
    queue(n, [n](task_spec& x) {
      if (n % 2 == 0)
        x.placement.node = "node " + std::to_string(n);
      else
        x.resources.memory_mb = 2'000 + n;
    });
  EXPECT_EQ(start(), ids{});
  const auto before = subject.examined();
  queue(301);
  EXPECT_EQ(start(), ids{301});
  EXPECT_LE(subject.examined() - before, 5u);
  EXPECT_EQ(ready.size(), 300u);
  add_pool("node 8");
  EXPECT_EQ(start(), ids{8});
}

TEST_F(TaskStartsTest, SizesOfATypeWithoutAWorkerAddNothingToTheCostOfAStart) {
  add_pool("here", 9);
  for (uint64_t n = 1; n <= 300; ++n)
    queue(n, [n](task_spec& x) {
      x.task_type = "report";
      x.resources.memory_mb = n;
    });
  queue(301);
  EXPECT_EQ(start(), ids{301});
  EXPECT_LE(subject.examined(), 10U);
}

TEST_F(TaskStartsTest, BacklogsOfOtherTypesAddNothingToTheCostOfAStart) {
  constexpr uint64_t types = 300;
  nodes.update(node_capacity{"here", 10, 4, 1'000, {{std::string{default_limit_label}, "1"}}});
  for (uint64_t n = 1; n <= types; ++n) {
    pool_offer offer{"type " + std::to_string(n), "here", 1, true, "here:worker"};
    const fleet::address who{++last_pool, {}};
    nodes.add({}, who, offer, {});
    nodes.update(*nodes.find(who), offer);
    nodes.set_agreed(*nodes.find(who), true);
    for (const auto number : {n, types + n})
      queue(number, [&](task_spec& x) { x.task_type = offer.task_type; });
  }
  size_t started = 0;
  for (int entry = 0; entry < 4; ++entry)
    started += start().size();
  ASSERT_EQ(started, types);
  EXPECT_LE(subject.examined(), 10 * types);
  const auto before = subject.examined();
  running.refuse_start({7, 1});
  EXPECT_EQ(start(), ids{types + 7});
  EXPECT_LE(subject.examined() - before, 20u);
}

TEST_F(TaskStartsTest, StartsOnManyOtherWorkersCostATenantNoTurn) {
  auto& imports = add_pool("here", 1, true, "import");
  auto& reports = add_pool("here", 1, true, "report");
  imports.kind = reports.kind = pool_kind::attached;
  start_turns turns{nodes};
  const ready_queue_id id;
  ready_key task{first_arrival, {1, 1}};
  task.arrival = first_arrival;
  const auto before = turns.turn_for_slot({reports.task_type, id, task});
  for (uint64_t n = 0; n < 50; ++n) {
    auto& pool = add_pool("here", 1, true, "import");
    pool.kind = pool_kind::attached;
    turns.count({imports.task_type, id, task}, pool, task.arrival, task.arrival + 1);
    turns.settle(task.id, true);
    nodes.remove(fleet::address{pool.who});
  }
  EXPECT_FALSE(before < turns.turn_for_slot({reports.task_type, id, task}));
}

TEST_F(TaskStartsTest, OnlyMessagesToPeopleStartWhileDispatchIsStopped) {
  add_pool("here");
  add_pool("here", 9, true, std::string{notification_type});
  auto tell = [](task_spec& x) { x.task_type = notification_type; };
  queue(1);
  queue(2, tell);
  auto submitted = spec(3);
  tell(*submitted);
  submit_command message{{std::move(submitted), std::make_shared<const std::string>("{}")}};
  EXPECT_EQ(start({message, submit(4)}, standstill::disk_full), ids{});
  EXPECT_EQ(start({submit(4)}, standstill::stopped), ids{2});
  EXPECT_EQ(start({message}, standstill::stopped), ids{3});
  EXPECT_EQ(start(), ids{1});
}

TEST_F(TaskStartsTest, SubmittedTaskStartsInItsOwnEntryWhenNobodyWaits) {
  add_pool("here", 1);
  EXPECT_EQ(start({submit(1), submit(2, priority::high)}), ids{2});
  queue(1);
  running.refuse_start({2, 1});
  EXPECT_EQ(start({submit(3)}), ids{1}) << "who waits comes first";
}

TEST_F(TaskStartsTest, TaskThatStartedWithItsSubmitDoesNotStartAgain) {
  add_pool("here", 9);
  EXPECT_EQ(start({submit(1)}), ids{1});
  queue(1); // the store had it before the start was applied
  EXPECT_EQ(start(), ids{});
  EXPECT_EQ(start({submit(1)}), ids{}) << "its submit came twice";
}

TEST_F(TaskStartsTest, TaskThatWaitsForLongGetsTheNextRoom) {
  auto& pool = add_pool("here", 9);
  auto small = [](task_spec& x) { x.resources.memory_mb = 400; };
  nodes.take(pool, {0, 0, 400});
  queue(1, [](task_spec& x) { x.resources.memory_mb = 900; });
  queue(2, small);
  EXPECT_EQ(start(), ids{2}) << "it may pass for a while";
  running.refuse_start({2, 1});
  now += 29s;
  queue(3, small);
  EXPECT_EQ(start(), ids{3});
  running.refuse_start({3, 1});
  now += 1s;
  queue(4, small);
  queue(5);
  EXPECT_EQ(start(), ids{5}) << "who asks for nothing still may";
  nodes.give_back(pool, {0, 0, 400});
  EXPECT_EQ(start(), ids{1});
}

TEST_F(TaskStartsTest, AReservationDoesNotOverrideARank) {
  auto& pool = add_pool("here", 9);
  auto task_with = [](priority importance, uint8_t rank) {
    return [=](task_spec& x) {
      x.importance = importance;
      x.further.set(task_rank, rank);
      x.resources.memory_mb = 600;
    };
  };
  nodes.take(pool, {0, 0, 600});
  queue(1, task_with(priority::low, 1));
  now += 1h;
  queue(2, task_with(priority::normal, 2));
  now += 1s;
  queue(3, task_with(priority::normal, 1));
  EXPECT_EQ(start(), ids{});
  now += 30s;
  nodes.give_back(pool, {0, 0, 600});
  EXPECT_EQ(start(), ids{3});
}

TEST_F(TaskStartsTest, NobodyHasWaitedForLongWhenTheClockWasCorrected) {
  add_pool("here", 9).host->memory_mb = 500;
  nodes.take(*nodes.pools().begin()->second, {0, 0, 200});
  queue(1, [](task_spec& x) { x.resources.memory_mb = 400; });
  EXPECT_EQ(start(), ids{});
  now += 1h;
  subject.forget_waits();
  start();
  EXPECT_FALSE(nodes.at("here").work.reserved_for);
}

TEST_F(TaskStartsTest, WhatCouldStartWithMoreSlotsIsCountedByPriority) {
  auto& pool = add_pool("here", 1);
  queue(1);
  queue(2, [](task_spec& x) { x.importance = priority::critical; });
  queue(3, [](task_spec& x) { x.placement.node = "far"; });
  auto waiting = subject.waiting_for(pool, now);
  EXPECT_EQ(waiting[static_cast<size_t>(priority::critical)], 1u);
  EXPECT_EQ(waiting[static_cast<size_t>(priority::normal)], 1u);
  nodes.drain("here", std::nullopt);
  EXPECT_EQ(subject.waiting_for(pool, now), priority_counts{});
}

} // namespace overwatch::test
