#include "actors/log/task_search.hpp"
#include "actors/state/search/creation_index.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <ranges>

using namespace std::chrono_literals;

namespace overwatch::test {

/// Lists with a time filter, among tasks whose clients have chosen their ids.
class OddIdSearchTest : public ::testing::Test, public played_partition {
protected:
  /// A minute later. Every tenth id tells its time.
  void add(int count, const std::string& task_type = "noop") {
    time += 1min;
    std::vector<command> commands;
    for (int i = 0; i < count; ++i) {
      const task_id id{i % 10 == 9 ? first_task_id_at(time).high : random_(), random_()};
      commands.emplace_back(submit(++newest_, [&](task_spec& x) {
        x.id = id;
        x.created_at = time;
        x.task_type = task_type;
      }));
      tasks[id] = {time, task_type};
    }
    apply(std::move(commands));
  }

  void remove_first(int count) {
    for (; count > 0; --count) {
      const auto id = tasks.extract(tasks.begin()).key();
      apply({cancel_command{id, ""}, remove_command{id}});
    }
  }

  /// Expects the right tasks on all pages together. Returns how many tasks the searches have read.
  size_t expect_exact(const task_filter& filter, uint32_t limit = 50) {
    flush();
    std::vector<task_id> expected;
    for (const auto& task : std::views::reverse(tasks))
      if (const auto& [created_at, task_type] = task.second;
          created_at >= filter.created_from.value_or(created_at) &&
          created_at < filter.created_to.value_or(timestamp::max()) &&
          (filter.task_types.empty() || filter.task_types.front() == task_type))
        expected.push_back(task.first);
    std::vector<task_id> found;
    size_t reads = 0;
    list_request request;
    request.filter = filter;
    request.limit = limit;
    do {
      task_search search{db, 0, request};
      while (!search.look_at(1))
        ++reads;
      const auto page = search.take();
      for (const auto& task : page.tasks)
        found.push_back(task.spec.id);
      request.before = page.next;
    } while (request.before);
    EXPECT_EQ(found, expected);
    return reads;
  }

  static task_filter period(std::optional<timestamp> from, std::optional<timestamp> to) {
    task_filter result;
    result.created_from = from;
    result.created_to = to;
    return result;
  }

  size_t indexed() const { return count_keys(keys::prefix(0, 'K')) - 1; }

  std::map<task_id, std::pair<timestamp, std::string>> tasks;

private:
  std::mt19937_64 random_{5};
  uint64_t newest_ = 0;
};

TEST_F(OddIdSearchTest, AShortPeriodReadsOnlyItsOwnTasks) {
  add(1'000);
  add(20);
  const auto middle = time;
  add(1'000);
  EXPECT_LE(expect_exact(period(middle, middle + 1s)), 20U);
  EXPECT_EQ(expect_exact(period({}, beginning)), 0U);
  EXPECT_EQ(expect_exact(period(time + 1min, {})), 0U);
}

TEST_F(OddIdSearchTest, ALongPeriodReadsOnlyTheTasksOfItsType) {
  add(2'000);
  add(10, "rare");
  auto filter = period(beginning, {});
  filter.task_types = {"rare"};
  EXPECT_LE(expect_exact(filter), 10U);
}

TEST_F(OddIdSearchTest, EveryPeriodIsExactOnPagesOfAnySize) {
  for (const auto count : {70, 1, 150, 30})
    add(count, count == 30 ? "rare" : "noop");
  remove_first(20);
  for (auto from = beginning; from <= time + 1min; from += 1min)
    for (auto to = beginning; to <= time + 1min; to += 1min)
      for (const auto limit : {7U, 1'000U})
        expect_exact(period(from, to), limit);
}

TEST_F(OddIdSearchTest, TasksOfAnEarlierReleaseAreFoundBeforeAndAfterTheyAreIndexed) {
  add(100);
  flush();
  remove_first(50);
  add(1'500);
  add(20);
  flush_without([](const std::string& key) { return key[2] == 'K'; });
  crash();
  const auto last_minute = period(time, {});
  while (state->local_tasks().extend_indexes()) {
    remove_first(5);
    expect_exact(last_minute);
    restart();
  }
  EXPECT_TRUE(has_creation_index(db, 0));
  EXPECT_EQ(indexed(), count_keys(keys::prefix(0, 'k')));
  EXPECT_LE(expect_exact(last_minute), 20U);
}

} // namespace overwatch::test
