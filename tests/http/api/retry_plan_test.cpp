#include "http/api/retry_plan.hpp"

#include <gmock/gmock.h>

#include <algorithm>
#include <ranges>

using namespace std::chrono_literals;
using testing::ElementsAre;

namespace overwatch::http {

class RetryPlanTest : public testing::Test {
protected:
  /// All have the same creation time, like the tasks of one batch.
  task_spec& add_task(std::string unique_key = {}) {
    auto& spec = specs.emplace_back();
    spec.id = ids.next(time, 0);
    spec.created_at = time;
    spec.unique_key = std::move(unique_key);
    return spec;
  }

  /// Runs all requests, and returns the positions in `specs` of the retried tasks.
  std::vector<size_t> retry_all(size_t usual, milliseconds spread = {}) {
    std::vector<size_t> order;
    std::optional<retry_cursor> cursor;
    do {
      retry_plan plan{usual, 10, cursor};
      for (auto& spec : std::views::reverse(specs))
        plan.add(spec);
      const auto batch = plan.take(false, spread);
      for (const auto& task : batch.tasks) {
        const auto found = std::ranges::find_if(specs, [&](const auto& x) { return x.id == task.id; });
        order.push_back(static_cast<size_t>(found - specs.begin()));
        delays.push_back(task.delay);
      }
      superseded += batch.superseded;
      cursor = batch.next && spread.count() > 0 ? parse_retry_cursor(to_string(*batch.next)) : batch.next;
      ++requests;
    } while (cursor);
    return order;
  }

  task_id_generator ids{1};
  timestamp time{std::chrono::seconds{1'700'000'000}};
  std::vector<task_spec> specs;
  std::vector<std::chrono::microseconds> delays;
  uint64_t superseded = 0;
  int requests = 0;
};

TEST_F(RetryPlanTest, OrderAndSpreadHoldAcrossRequests) {
  for (int i = 0; i < 5; ++i)
    add_task();
  EXPECT_THAT(retry_all(2, 50s), ElementsAre(0, 1, 2, 3, 4));
  EXPECT_THAT(delays, ElementsAre(0s, 10s, 20s, 30s, 40s));
}

TEST_F(RetryPlanTest, TheRunsOfAScheduleOnOneNodeDoNotSupersedeEachOther) {
  for (int i = 0; i < 3; ++i) {
    auto& run = add_task("schedule:job:node@web-1");
    run.origin = {origin_kind::schedule, "job"};
    run.placement.node = "web-1";
  }
  EXPECT_THAT(retry_all(2), ElementsAre(0, 1, 2));
  EXPECT_EQ(superseded, 0U);
}

TEST_F(RetryPlanTest, FiveTimesTheTasksTakeNoMoreRequests) {
  for (int i = 0; i < 50; ++i)
    add_task();
  EXPECT_EQ(retry_all(2).size(), 50U);
  EXPECT_EQ(requests, 5);
}

TEST_F(RetryPlanTest, ARequestNeverHoldsMoreThanItsLimit) {
  for (int i = 0; i < 400; ++i)
    add_task();
  EXPECT_EQ(retry_all(10).size(), 400U);
  EXPECT_EQ(requests, 40);
}

TEST_F(RetryPlanTest, TheNewestOfAUniqueKeyWinsAcrossRequests) {
  for (const auto* key : {"a", "b", "a", "", "a"})
    add_task(key);
  EXPECT_THAT(retry_all(2), ElementsAre(1, 3, 4));
  EXPECT_EQ(superseded, 2U);
}

TEST_F(RetryPlanTest, AFailedRetryHasThePlaceOfItsOriginal) {
  const auto first = add_task("a").id;
  add_task();
  time += 1h;
  add_task("a").further.set(retry_ancestors, {first});
  specs[0].further.set(retried_by, {specs[2].id, task_status::failed, true});
  EXPECT_THAT(retry_all(10), ElementsAre(2, 1));
}

TEST_F(RetryPlanTest, ANewerTaskThatHasRecoveredStillSupersedes) {
  add_task("a");
  add_task("a").further.set(retried_by, {ids.next(time, 0), task_status::completed, false});
  EXPECT_TRUE(retry_all(10).empty());
}

TEST_F(RetryPlanTest, ADamagedCursorIsRefused) {
  const auto id = to_string(add_task().id);
  for (const auto* rest : {"", "_1_2_3", "_1_2_3_4_5", "_1_2_-3_4", "_1_2_3_9223372036854775807", "_1_2_3_x"})
    EXPECT_FALSE(parse_retry_cursor(id + rest)) << rest;
}

} // namespace overwatch::http
