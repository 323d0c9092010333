#include "actors/health/checks/slot_scaler.hpp"

#include <gtest/gtest.h>

namespace overwatch {

namespace {

uint32_t next(uint32_t slots, uint32_t busy, health_status machine) {
  pool_status now;
  now.slots = slots;
  now.busy = busy;
  return next_slots({2, 16}, now, machine);
}

} // namespace

TEST(SlotScalerTest, GrowsWhileAllAreBusyAndTheMachineIsWell) {
  EXPECT_EQ(next(2, 2, health_status::healthy), 3u);
  EXPECT_EQ(next(12, 12, health_status::healthy), 15u);
  EXPECT_EQ(next(15, 15, health_status::healthy), 16u);
  EXPECT_EQ(next(16, 16, health_status::healthy), 16u);
  EXPECT_EQ(next(4, 3, health_status::healthy), 4u);
}

TEST(SlotScalerTest, GivesBackWhatTheMachineCannotBear) {
  EXPECT_EQ(next(16, 16, health_status::degraded), 12u);
  EXPECT_EQ(next(3, 0, health_status::degraded), 2u);
  EXPECT_EQ(next(16, 16, health_status::critical), 8u);
  EXPECT_EQ(next(3, 3, health_status::critical), 2u);
  EXPECT_EQ(next(2, 2, health_status::critical), 2u);
}

TEST(SlotScalerTest, LeavesWhatItDoesNotKnowAndWhatAPersonSet) {
  EXPECT_EQ(next(8, 8, health_status::no_data), 8u);
  EXPECT_EQ(next(1, 1, health_status::healthy), 1u);
  EXPECT_EQ(next(20, 20, health_status::critical), 20u);
}

} // namespace overwatch
