// How many tasks a limit that tenants share offers for one free place. Each offer that does not get it is refused.

#include "actors/state/limits/limit_queues.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gtest/gtest.h>

namespace overwatch::test {

namespace {

// Each tenant has one task of each type. Two of them have filled the limit, and the others are parked.
class SharedOffersTest : public testing::TestWithParam<uint64_t> {
protected:
  static constexpr uint64_t tenants = 12;

  void fill_limit(uint32_t format) {
    x.apply({setting_command{std::string{format_setting}, std::to_string(format)}});
    std::vector<command> submits;
    std::vector<command> starts;
    for (uint64_t n = 1; n <= tasks; ++n) {
      submits.emplace_back(submit(n, [n](task_spec& spec) {
        spec.fairness_key = std::to_string((n - 1) % tenants);
        spec.task_type = "export" + std::to_string((n - 1) / tenants);
        spec.concurrency = {"exports", 2};
      }));
      starts.emplace_back(start_command{id_of(n), "here", "noop"});
    }
    x.apply(submits);
    x.apply(starts);
    ASSERT_EQ(x.status(1), task_status::running);
    ASSERT_EQ(count_offers(), 0U);
  }

  uint64_t count_offers() const {
    uint64_t result = 0;
    for (uint64_t n = 1; n <= tasks; ++n)
      result += x.status(n) == task_status::queued && x.waits_for(n).empty() ? 1 : 0;
    return result;
  }

  // As the scheduler does. Returns false if no timer was due.
  bool fire_timers() {
    x.time += milliseconds{1};
    std::vector<command> due;
    for (uint64_t n = 1; n <= tasks; ++n)
      if (const auto time = x.task(n).due; time && *time <= x.time)
        due.emplace_back(promote_command{id_of(n)});
    x.apply(due);
    return !due.empty();
  }

  const uint64_t types = GetParam();
  const uint64_t tasks = tenants * types;
  const uint64_t woken_groups = std::min<uint64_t>(types, limit_queues::max_woken_groups);
  played_partition x;
};

} // namespace

TEST_P(SharedOffersTest, FreePlaceIsOfferedToOneTaskOfEachWokenGroup) {
  ASSERT_NO_FATAL_FAILURE(fill_limit(shared_offers_format));
  x.finish(1);
  EXPECT_EQ(count_offers(), woken_groups);
}

TEST_P(SharedOffersTest, GroupWhoseOfferHasLostThePlaceOffersTheNextOneToAFurtherTenant) {
  ASSERT_NO_FATAL_FAILURE(fill_limit(shared_offers_format));
  x.finish(1);
  uint64_t winner = 3;
  while (!x.waits_for(winner).empty())
    ++winner;
  ASSERT_TRUE(x.starts(winner));
  x.finish(2);
  EXPECT_GE(count_offers(), 2 * woken_groups - 1);
}

TEST_P(SharedOffersTest, FurtherTenantsFollowInSlicesWhileThePlaceStaysFree) {
  ASSERT_NO_FATAL_FAILURE(fill_limit(shared_offers_format));
  x.finish(1);
  x.restart();
  for (auto before = count_offers(); fire_timers(); before = count_offers())
    ASSERT_LE(count_offers() - before, before < types ? woken_groups : limit_queues::max_offered_while_narrow);
  EXPECT_EQ(count_offers(), types * limit_queues::max_offered_while_narrow);
  x.time += limit_queues::narrow_time;
  while (fire_timers()) {
  }
  EXPECT_EQ(count_offers(), tasks - 2);
}

TEST_P(SharedOffersTest, EachGroupHasItsOwnSurplusInTheEarlierFormat) {
  ASSERT_NO_FATAL_FAILURE(fill_limit(shared_offers_format - 1));
  x.finish(1);
  EXPECT_EQ(count_offers(), woken_groups * limit_queues::max_offered_while_narrow);
}

INSTANTIATE_TEST_SUITE_P(Types, SharedOffersTest, testing::Values(1, 10, 40));

} // namespace overwatch::test
