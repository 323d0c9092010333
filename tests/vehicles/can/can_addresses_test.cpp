#include "runtime/vehicles/adapters/can_addresses.hpp"

#include <gtest/gtest.h>

namespace overwatch::vehicles {

TEST(CanAddressesTest, EachUnitIsAskedAtItsOwnAddress) {
  EXPECT_EQ(question_address(0x7E8), 0x7E0u);
  EXPECT_EQ(question_address(0x7EF), 0x7E7u);
  EXPECT_EQ(question_address(0x18DAF110), 0x18DA10F1u);
  EXPECT_EQ(question_address(0x18DAF1FE), 0x18DAFEF1u);
}

} // namespace overwatch::vehicles
