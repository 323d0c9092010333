// The capacity that one log entry frees goes to the higher priority, even if a lower one was offered earlier.

#include "messages/flow_control.hpp"
#include "messages/lock_order.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gtest/gtest.h>

namespace overwatch::test {

namespace {

// All tasks share the key `all`. The high tasks 1 and 2 fill their tenant's key, and 3 to 6 wait for that key. The
// low tasks 11 and 12 of another tenant have different types, so both are offered.
class FreedPriorityTest : public testing::Test {
protected:
  void queue_under(uint32_t limit_of_all, uint32_t format = lock_order_format) {
    x.apply({setting_command{std::string{format_setting}, std::to_string(format)}});
    const auto of_tenant = [=](const std::string& tenant, priority importance, const std::string& task_type) {
      return [=](task_spec& spec) {
        spec.task_type = task_type;
        spec.importance = importance;
        spec.fairness_key = tenant;
        spec.concurrency = {tenant, 2};
        spec.further.set(more_concurrency, {{"all", limit_of_all}});
      };
    };
    for (uint64_t n = 1; n <= 6; ++n)
      x.apply({submit(n, of_tenant("urgent", priority::high, "noop"))});
    ASSERT_TRUE(x.starts(1));
    ASSERT_TRUE(x.starts(2));
    for (const uint64_t n : {11U, 12U}) {
      x.apply({submit(n, of_tenant("patient", priority::low, std::to_string(n)))});
      ASSERT_EQ(x.waits_for(n), "");
    }
  }

  // Returns how many low tasks start in the entry that ends both running tasks.
  int end_both_and_start_low() {
    x.apply(
      {x.outcome(1), x.outcome(2), start_command{id_of(11), "here", "11"}, start_command{id_of(12), "here", "12"}});
    return static_cast<int>(x.status(11) == task_status::running) +
           static_cast<int>(x.status(12) == task_status::running);
  }

  played_partition x;
};

} // namespace

TEST_F(FreedPriorityTest, LowTasksLeaveTheCapacityThatTheFreedTasksNeed) {
  queue_under(3);
  EXPECT_EQ(end_both_and_start_low(), 1);
  EXPECT_TRUE(x.starts(3));
  EXPECT_TRUE(x.starts(4));
}

// Replicas of the earlier format must reach the same state.
TEST_F(FreedPriorityTest, TheEarlierFormatKeepsItsResult) {
  queue_under(3, lock_order_format - 1);
  EXPECT_EQ(end_both_and_start_low(), 2);
}

TEST_F(FreedPriorityTest, ALongerBacklogClaimsNoMoreThanItsOwnKeyAllows) {
  queue_under(4);
  EXPECT_EQ(end_both_and_start_low(), 2);
  EXPECT_TRUE(x.starts(3));
  EXPECT_TRUE(x.starts(4));
}

} // namespace overwatch::test
