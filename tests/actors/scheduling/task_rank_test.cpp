#include "messages/task_rank.hpp"

#include "actors/state/values/format.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gmock/gmock.h>

namespace overwatch::test {

namespace {

spec_change with_rank(priority importance, uint8_t rank) {
  return [=](task_spec& spec) {
    spec.importance = importance;
    spec.further.set(task_rank, rank);
  };
}

} // namespace

TEST(TaskRankTest, RankOrdersBeforeAgeAlsoAfterAStartAndARestart) {
  played_partition partition;
  const auto high = priority::high;
  partition.apply({submit(1, with_rank(high, 9)), submit(2, with_rank(high, 9)), submit(3, with_rank(high, 9))});
  ASSERT_TRUE(partition.starts(1));
  partition.flush();
  partition.crash();
  partition.apply({submit(4, with_rank(high, 2))});
  EXPECT_LT(partition.task(4).order, partition.task(2).order);
  EXPECT_LT(partition.task(2).order, partition.task(3).order);
}

} // namespace overwatch::test
