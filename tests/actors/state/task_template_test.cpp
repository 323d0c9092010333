#include "actors/state/values/format.hpp"
#include "actors/state/values/task_template.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gtest/gtest.h>

using namespace std::chrono_literals;

namespace overwatch::test {

TEST(TaskTemplateTest, OnlyRelativeTimesMoveWithTheTask) {
  task_spec pattern;
  pattern.created_at = beginning;
  pattern.scheduled_at = beginning + 5s;
  pattern.deadline = beginning + 10s;
  const auto later = beginning + 1h;
  auto task = task_from_template(pattern, {1, 1}, {origin_kind::alert, "a"}, later);
  EXPECT_EQ(task->created_at, later);
  EXPECT_EQ(task->deadline, later + 10s);
  EXPECT_EQ(task->scheduled_at, pattern.scheduled_at);

  pattern.further.set(relative_times, relative_start);
  task = task_from_template(pattern, {1, 1}, {}, later);
  EXPECT_EQ(task->scheduled_at, later + 5s);
  EXPECT_EQ(task->deadline, pattern.deadline);
  EXPECT_TRUE(task->further.empty());

  pattern.created_at = {};
  EXPECT_EQ(task_from_template(pattern, {1, 1}, {}, later)->scheduled_at, pattern.scheduled_at);
}

TEST(ExpiredStartTest, AnExpiredTaskFailsInsteadOfStarting) {
  for (const auto format : {direct_start_format, expiry_format}) {
    played_partition x;
    const auto in_a_second = [](task_spec& spec) { spec.deadline = beginning + 1s; };
    x.apply({setting_command{std::string{format_setting}, std::to_string(format)}, submit(1, in_a_second),
             submit(2, in_a_second)});
    EXPECT_TRUE(x.starts(1));
    x.time += 1s;
    x.start(2);
    EXPECT_EQ(x.status(2), format == expiry_format ? task_status::failed : task_status::running);
  }
}

} // namespace overwatch::test
