#include "actors/scheduling/ready_queue.hpp"

#include "actors/log/ready_reader.hpp"
#include "actors/state/tasks/ready_index.hpp"
#include "actors/state/values/task_codec.hpp"
#include "tests/actors/state/played_partition.hpp"
#include "tests/actors/state/spec_changes.hpp"

#include <gmock/gmock.h>

#include <numeric>
#include <random>

namespace overwatch::test {

namespace {

using namespace std::chrono_literals;

// A ready queue of the type `noop` that follows a real state machine, and reads its store.
class ReadyQueueTest : public ::testing::Test {
protected:
  static bool fits_always(const ready_key& /*key*/) { return true; }

  void begin(size_t window, uint32_t format = newest_format) {
    queue.emplace(ready_queue::options{window, 60s});
    partition.use_format(format);
  }

  void add(const std::string& tenant, size_t count = 1, const spec_change& change = {}) {
    for (; count > 0; --count) {
      const auto entry = partition.apply({submit(++submitted, [&](task_spec& x) {
        x.fairness_key = tenant;
        if (change)
          change(x);
      })});
      queue->insert(*entry.changes.at(0).spec, entry.changes.at(0).state, entry.index);
    }
  }

  void change_leader(size_t window) {
    partition.restart();
    queue.emplace(ready_queue::options{window, 60s});
    queue->expect("noop");
  }

  ready_page read(const ready_request& request) {
    partition.flush();
    auto page = read_ready_positions(partition.db, control_partition, request);
    page.applied = partition.state->applied();
    for (auto& item : page.items) {
      auto spec = std::make_shared<task_spec>();
      EXPECT_TRUE(read_task(partition.db, control_partition, item.id, *spec, item.state, nullptr));
      item.task.spec = std::move(spec);
    }
    return page;
  }

  void load() {
    for (auto wanted = queue->wanted_pages(); !wanted.empty(); wanted = queue->wanted_pages())
      queue->add_page(read(wanted.at(0)));
  }

  turn_time turn_of(const ready_key& x) {
    return last_starts.try_emplace(x.tenant, turn_time{x.arrival}).first->second;
  }

  // Starts the next task of the first queue that has one in memory. Returns its number, or 0.
  uint64_t start_next() {
    auto* all = queue->queues_of("noop");
    if (all == nullptr)
      return 0;
    for (auto& [id, lanes] : *all) {
      while (lanes.next() != nullptr && lanes.turn() < turn_of(*lanes.next())) // as `contenders` does
        lanes.postpone(turn_of(*lanes.next()));
      if (const auto* next = lanes.next()) {
        const auto number = next->id.high >> 16;
        lanes.pop(last_starts[next->tenant] = {queue->newest_arrival(), ++starts});
        return partition.starts(number) ? number : start_next();
      }
    }
    return 0;
  }

  std::vector<uint64_t> start_all() {
    std::vector<uint64_t> result;
    for (load(); const auto number = start_next(); load())
      result.push_back(number);
    return result;
  }

  ready_queue::tasks_ahead ahead_of(uint64_t n) {
    return queue->ahead_of(partition.state->find(id_of(n))->spec, partition.task(n), fits_always);
  }

  static spec_change with_priority(priority importance, double cpu = 0) {
    return [=](task_spec& x) {
      x.importance = importance;
      x.resources.cpu = cpu;
    };
  }

  played_partition partition;
  std::optional<ready_queue> queue;
  uint64_t submitted = 0;
  uint64_t starts = 0;
  std::map<uint64_t, turn_time> last_starts; // by tenant
};

} // namespace

// The parameter is the number of pages that a new leader has got in time.
class LatePageTest : public ReadyQueueTest, public ::testing::WithParamInterface<size_t> {};

TEST_P(LatePageTest, PageThatWasReadBeforeTasksGotOtherNumbersKeepsTheirOrder) {
  begin(8, turns_format);
  partition.apply({gate("deploy", true)});
  for (int i = 0; i < 20; ++i, partition.time += 1ms)
    add("", 1, waits_for_gate("deploy"));
  partition.use_format(newest_format);
  partition.apply({gate("deploy", false)});
  ASSERT_FALSE(partition.starts(1));
  change_leader(8);
  std::optional<ready_page> late;
  for (size_t i = 0; i <= GetParam(); ++i) {
    if (late)
      queue->add_page(*late);
    const auto wanted = queue->wanted_pages();
    late = wanted.empty() ? std::nullopt : std::optional{read(wanted.at(0))};
  }
  const auto entry = partition.apply({gate("deploy", true), promote_command{id_of(1)}});
  for (const auto& change : entry.changes) {
    if (change.old_order != 0)
      queue->erase_former(*change.spec, change.old_order);
    queue->insert(*change.spec, change.state, entry.index);
  }
  if (late)
    queue->add_page(*late);
  std::vector<uint64_t> all(20);
  std::iota(all.begin(), all.end(), 1);
  EXPECT_EQ(start_all(), all);
}

INSTANTIATE_TEST_SUITE_P(Pages, LatePageTest, ::testing::Range<size_t>(0, 4));

TEST_F(ReadyQueueTest, TenantsTakeTurnsWithTheirOldestTasks) {
  begin(16);
  add("a", 3);
  add("b", 2);
  add("c");
  EXPECT_THAT(start_all(), testing::ElementsAre(1, 4, 6, 2, 5, 3));
  EXPECT_TRUE(queue->idle(*task(1).spec));
}

TEST_F(ReadyQueueTest, NewLeaderFindsATenantBehindALargeBacklog) {
  begin(8);
  add("large", 100);
  add("small");
  change_leader(8);
  EXPECT_FALSE(queue->idle(*task(1).spec)) << "the store may have some";
  load();
  EXPECT_LE(queue->size(), 9U);
  const auto order = start_all();
  ASSERT_EQ(order.size(), 101U);
  EXPECT_EQ(order[1], 101U);
}

// Their index is built when the store is opened, because earlier releases have none.
TEST_F(ReadyQueueTest, NewLeaderLoadsNoMoreThanOneWindowOfManyTenants) {
  begin(64);
  for (auto i = 0; i < 20; ++i)
    add("tenant " + std::to_string(i), 20);
  change_leader(64);
  load();
  EXPECT_GE(queue->size(), 20u);
  EXPECT_LE(queue->size(), 64u);
}

TEST_F(ReadyQueueTest, TasksOfAnEarlierReleaseKeepTheirOrderInFrontOfNewOnes) {
  begin(8, turns_format);
  add("a", 20);
  add("b", 2);
  partition.flush();
  write_batch older;
  const auto index = keys::prefix(control_partition, 'R');
  older.erase_range(key_space::state, index, keys::after_prefix(index));
  partition.db.write(older, true);
  partition.crash();
  begin(8);
  add("b");
  add("a");
  change_leader(8);
  const auto order = start_all();
  ASSERT_EQ(order.size(), 24U);
  EXPECT_THAT(std::vector(order.begin(), order.begin() + 7), testing::ElementsAre(1, 21, 2, 22, 3, 23, 4));
  EXPECT_EQ(order.back(), 24U);
  for (const auto& prefix : {keys::prefix(control_partition, 'q'), keys::prefix(control_partition, 'W')})
    EXPECT_FALSE(partition.db.scan(key_space::state, prefix, keys::after_prefix(prefix))->valid());
}

TEST_F(ReadyQueueTest, MoreTenantsThanFitIntoMemoryAllGetTheirTurns) {
  constexpr size_t tenants = 100;
  begin(8);
  for (size_t n = 0; n < tenants; ++n)
    add(std::to_string(n), 5);
  EXPECT_LE(queue->size(), 8U * 5U);
  const auto order = start_all();
  ASSERT_EQ(order.size(), 5 * tenants);
  std::map<uint64_t, size_t> last_start;
  for (size_t i = 0; i < order.size(); ++i)
    EXPECT_LE(i - std::exchange(last_start[(order[i] - 1) / 5], i), 2 * tenants) << "task " << order[i];
}

TEST_F(ReadyQueueTest, NoTaskIsLostWhilePagesAreOnTheirWay) {
  for (unsigned seed = 1; seed <= 30; ++seed) {
    std::mt19937 random{seed};
    begin(2 + random() % 6);
    const auto first = submitted;
    std::optional<ready_page> late;
    std::set<uint64_t> started;
    for (int step = 0; step < 200; ++step) {
      const auto action = random() % 8;
      if (action < 3) {
        add(std::to_string(random() % (2 + seed)));
      } else if (action < 5) {
        started.insert(start_next());
      } else if (late) {
        queue->add_page(*std::exchange(late, std::nullopt));
      } else if (const auto wanted = queue->wanted_pages(); !wanted.empty()) {
        late = read(wanted.at(0));
      }
    }
    if (late)
      queue->add_page(*late);
    for (const auto number : start_all())
      started.insert(number);
    started.erase(0);
    ASSERT_EQ(started.size(), submitted - first) << "seed " << seed;
  }
}

TEST_F(ReadyQueueTest, PageThatFailsIsAskedForAgain) {
  begin(4);
  add("a", 8);
  for (int i = 0; i < 3; ++i)
    start_next();
  const auto wanted = queue->wanted_pages();
  ASSERT_EQ(wanted.size(), 1U);
  start_next();
  EXPECT_TRUE(queue->wanted_pages().empty()) << "it is on its way";
  EXPECT_TRUE(queue->queues_of("noop")->begin()->second.awaits_page());
  queue->page_failed(wanted[0]);
  EXPECT_THAT(start_all(), testing::ElementsAre(5, 6, 7, 8));
}

TEST_F(ReadyQueueTest, QueueThatWasSetAsideAwaitsThePageOfItsBacklog) {
  begin(8);
  add("a", 9);
  for (int i = 0; i < 8; ++i)
    start_next();
  const auto last_page = read(queue->wanted_pages().at(0));
  add("a", 20);
  queue->add_page(last_page);
  const auto id = queue->queues_of("noop")->begin()->first;
  queue->set_aside("noop", id);
  EXPECT_TRUE(queue->wanted_pages().empty());
  queue->wake_queues();
  EXPECT_EQ(start_next(), 9U);
  EXPECT_TRUE(queue->queues_of("noop")->at(id).awaits_page());
  EXPECT_EQ(start_all().size(), 20U);
}

TEST_F(ReadyQueueTest, WaitingRaisesUpToHighAndAQueueByItsOldestTask) {
  begin(16);
  const auto early = partition.time;
  EXPECT_EQ(queue->risen(priority::background, early, early + 90s), 2.5);
  EXPECT_EQ(queue->risen(priority::background, early, early + 1h), static_cast<double>(priority::high));
  EXPECT_EQ(queue->risen(priority::critical, early, early + 1h), static_cast<double>(priority::critical));
  EXPECT_EQ((ready_queue{{16, 0s}}.risen(priority::low, early, early + 1h)), static_cast<double>(priority::low));
  add("old", 2);
  partition.time += 2min;
  add("young");
  start_next();
  const auto& lanes = queue->queues_of("noop")->begin()->second;
  EXPECT_EQ(lanes.next()->id, id_of(3));
  EXPECT_EQ(queue->risen(lanes, partition.time), static_cast<double>(priority::high));
}

TEST_F(ReadyQueueTest, CountsWhatWaitsByThePriorityToWhichItHasRisen) {
  begin(16);
  add("", 5);
  add("", 1, with_priority(priority::critical));
  add("", 1, with_priority(priority::low, 0.5));
  add("", 1, with_priority(priority::low, 0.9));
  auto small = [](const ready_key& key) { return key.demand.cpu < 0.8; };
  EXPECT_EQ(queue->waiting("noop", partition.time + 1s, 100, small), (priority_counts{1, 0, 5, 1, 0}));
  EXPECT_EQ(queue->waiting("noop", partition.time + 61s, 3, small), (priority_counts{1, 3, 1, 0, 0}));
  EXPECT_EQ(queue->waiting("other", partition.time, 100, small), priority_counts{});
}

TEST_F(ReadyQueueTest, OnlyTasksThatTakeOfANodeWaitForItsRoom) {
  begin(16);
  add("", 1, [](task_spec& x) { x.placement.node = "n"; });
  EXPECT_EQ(queue->first_with_demand("noop", partition.time, fits_always), nullptr);
  add("", 1, with_priority(priority::normal, 0.9));
  add("", 1, with_priority(priority::normal, 0.2));
  EXPECT_EQ(queue->first_with_demand("noop", partition.time, fits_always)->id, id_of(2));
}

TEST_F(ReadyQueueTest, CountsWhatIsAheadOrSaysThatThereMayBeMore) {
  begin(32);
  add("a", 1, with_priority(priority::high));
  add("a", 10);
  add("b", 3);
  EXPECT_EQ(ahead_of(1).count, 0U);
  EXPECT_EQ(ahead_of(11).count, 1U + 9U + 3U);
  EXPECT_EQ(ahead_of(14).count, 1U + 2U + 3U);
  EXPECT_FALSE(ahead_of(14).is_lower_bound);
  add("a", 100);
  EXPECT_FALSE(ahead_of(14).is_lower_bound);
  EXPECT_TRUE(ahead_of(submitted).is_lower_bound);
}

TEST_F(ReadyQueueTest, TasksOfAbsentNodesLeaveOnlyWhenThereAreVeryMany) {
  auto is_absent = [](const std::string& node) { return node != "van2"; };
  auto add_one = [&] { add("", 1, [&](task_spec& x) { x.placement.node = "van" + std::to_string(submitted); }); };
  begin(4);
  while (submitted < 64)
    add_one();
  EXPECT_THAT(queue->take_stranded(is_absent, 100), testing::IsEmpty());
  add_one();
  EXPECT_EQ(queue->take_stranded(is_absent, 100).size(), 64U);
}

TEST_F(ReadyQueueTest, RunnableTasksAreCountedWithoutTheBlockedOnes) {
  begin(16);
  add("a", 3, [](task_spec& x) { x.concurrency = {"database", 1}; });
  const auto oldest = *partition.task(1).queued_at;
  partition.time += 1min;
  add("b", 2);
  partition.restart();
  const auto page = read_runnable(partition.db, control_partition);
  ASSERT_EQ(page.types.size(), 1U);
  EXPECT_EQ(page.types[0].count, 3U);
  EXPECT_EQ(page.types[0].oldest, oldest);
}

TEST(PlacementTest, NamesANodeAndItsLabels) {
  std::map<std::string, std::string> labels{{"disk", "ssd"}, {"zone", "a"}};
  EXPECT_TRUE(allows({}, "n", labels));
  EXPECT_TRUE(allows({"n", {{"disk", "ssd"}}}, "n", labels));
  EXPECT_FALSE(allows({"m", {}}, "n", labels));
  EXPECT_FALSE(allows({"", {{"disk", "hdd"}}}, "n", labels));
  EXPECT_FALSE(allows({"", {{"disk", "ssd"}, {"gpu", "1"}}}, "n", labels)) << "all of them";
}

} // namespace overwatch::test
