#include "actors/front/merged_replies.hpp"

#include "actors/events/all_stats.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

namespace overwatch::test {

namespace {

/// What a partition answers: the newest `limit` of its ids older than `before`.
task_page page_of(const std::vector<task_id>& newest_first, std::optional<task_id> before, uint32_t limit) {
  task_page page;
  for (const auto& id : newest_first) {
    if (before && !(id < *before))
      continue;
    if (page.tasks.size() == limit) {
      page.next = page.tasks.back().spec.id;
      return page;
    }
    task_record x;
    x.spec.id = id;
    page.tasks.push_back(std::move(x));
  }
  return page;
}

} // namespace

TEST(MergedRepliesTest, LineThatSeveralNodesHaveIsShownOnce) {
  log_entry first{timestamp{}, log_level::info, 1, 1, "first", {}};
  log_entry second{timestamp{}, log_level::info, 2, 1, "second", {}};
  log_entry other{timestamp{}, log_level::info, 2, 1, "of another node", {}};
  log_page all{{first, second}};
  add_lines(all, {{first, second}});
  EXPECT_EQ(all.entries.size(), 2u);
  add_lines(all, {{other}});
  EXPECT_EQ(all.entries.size(), 3u);
}

TEST(MergedRepliesTest, PagesOverPartitionsShowEveryTaskOnceNewestFirst) {
  std::mt19937 random{2};
  for (int round = 0; round < 100; ++round) {
    std::vector<std::vector<task_id>> partitions(1 + random() % 5);
    std::vector<task_id> all;
    for (auto count = random() % 60; count > 0; --count) {
      task_id id{count, random()};
      partitions[random() % partitions.size()].push_back(id);
      all.push_back(id);
    }
    auto limit = static_cast<uint32_t>(1 + random() % 20);
    std::vector<task_id> seen;
    std::optional<task_id> before;
    do {
      auto page = page_of(partitions[0], before, limit);
      for (size_t i = 1; i < partitions.size(); ++i)
        add_tasks(page, page_of(partitions[i], before, limit), limit);
      ASSERT_LE(page.tasks.size(), limit);
      for (const auto& x : page.tasks)
        seen.push_back(x.spec.id);
      before = page.next;
    } while (before);
    ASSERT_EQ(seen.size(), all.size());
    EXPECT_TRUE(std::equal(seen.begin(), seen.end(), all.begin()));
  }
}

TEST(MergedRepliesTest, NothingIsShownBehindASearchThatWasCutShort) {
  task_page cut;
  cut.cut_short = true;
  cut.next = task_id{5, 0};
  task_page whole = page_of({{7, 0}, {3, 0}}, {}, 10);
  add_tasks(whole, std::move(cut), 10);
  ASSERT_EQ(whole.tasks.size(), 1U);
  EXPECT_EQ(whole.tasks.front().spec.id, (task_id{7, 0}));
  EXPECT_EQ(whole.next, (task_id{5, 0}));
  EXPECT_TRUE(whole.cut_short);
}

TEST(MergedRepliesTest, CountersAddUp) {
  stats_reply all;
  all.counts = {{"a", task_status::completed, priority::normal, 2}};
  all.submitted = 2;
  all.violations["timeout"] = 1;
  stats_reply one;
  one.counts = {{"a", task_status::completed, priority::normal, 3}, {"a", task_status::failed, priority::normal, 1}};
  one.submitted = 4;
  one.violations["timeout"] = 2;
  add_stats(all, std::move(one));
  ASSERT_EQ(all.counts.size(), 2U);
  EXPECT_EQ(all.counts[0].count, 5U);
  EXPECT_EQ(all.counts[1].count, 1U);
  EXPECT_EQ(all.submitted, 6U);
  EXPECT_EQ(all.violations["timeout"], 3U);
}

// A search for each count would take billions of comparisons.
TEST(MergedRepliesTest, CountersOfManyTypesAddUp) {
  constexpr size_t types = 50'000;
  stats_reply one;
  for (size_t n = 0; n < types; ++n)
    one.counts.push_back({std::to_string(n), task_status::queued, priority::normal, n});
  stats_reply all;
  add_stats(all, stats_reply{one});
  add_stats(all, std::move(one));
  ASSERT_EQ(all.counts.size(), types);
  EXPECT_EQ(all.counts.back().count, 2 * (types - 1));
}

TEST(MergedRepliesTest, SnapshotIsThatOfTheNodeThatCaptured) {
  snapshot_record keys; // every node has these
  keys.attempt = 2;
  auto files = keys;
  files.files.push_back({"/etc/app", {}, 1, 0});
  auto handler = keys; // a handler may capture without files
  handler.handler_state = true;
  auto older = files;
  older.attempt = 1;
  for (const auto& captured : {files, handler}) {
    auto here = captured;
    add_snapshot(here, snapshot_record{keys});
    add_snapshot(here, snapshot_record{older});
    EXPECT_EQ(here.handler_state, captured.handler_state);
    EXPECT_EQ(here.files.size(), captured.files.size());
    auto elsewhere = older;
    add_snapshot(elsewhere, snapshot_record{keys});
    add_snapshot(elsewhere, snapshot_record{captured});
    EXPECT_EQ(elsewhere.handler_state, captured.handler_state);
    EXPECT_EQ(elsewhere.files.size(), captured.files.size());
  }
}

TEST(MergedRepliesTest, TheHistoryOfWhatMovedHasOnePointForEachStep) {
  using std::chrono::seconds;
  auto point = [](int at, uint64_t count, double value) {
    return series_point{timestamp{seconds{at}}, count, value, value, value, value, value, value};
  };
  series_reply all{"%", seconds{10}, {point(0, 1, 1), point(10, 1, 3), point(20, 2, 5)}, {}};
  add_points(all, {"%", seconds{20}, {point(20, 6, 9), point(40, 1, 7)}, timestamp{seconds{99}}});
  EXPECT_EQ(all.step, seconds{20});
  EXPECT_EQ(all.full_at, timestamp{seconds{99}}) << "who looked last says it";
  ASSERT_EQ(all.points.size(), 3u);
  EXPECT_EQ(all.points[0].count, 2u);
  EXPECT_EQ(all.points[0].mean, 2);
  EXPECT_EQ(all.points[1].time, timestamp{seconds{20}});
  EXPECT_EQ(all.points[1].count, 8u);
  EXPECT_EQ(all.points[1].min, 5);
  EXPECT_EQ(all.points[1].mean, 8);
  EXPECT_EQ(all.points[1].max, 9);
  EXPECT_EQ(all.points[2].mean, 7);
}

} // namespace overwatch::test
