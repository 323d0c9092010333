#include "config/text/digits.hpp"

#include <gtest/gtest.h>

namespace overwatch::strings {

TEST(DigitsTest, OnlyAWholeStringInRangeIsANumber) {
  EXPECT_EQ(parse_number<int>("-12"), -12);
  EXPECT_EQ(parse_number<uint8_t>("fF", 16), 255);
  EXPECT_EQ(parse_number<double>("1.5e1"), 15.0);
  for (const auto* text : {"", " 1", "1 ", "+1", "-1", "1x", "65536"})
    EXPECT_FALSE(parse_number<uint16_t>(text)) << text;
}

TEST(DigitsTest, DigitsArePaddedAndNeverCut) {
  EXPECT_EQ(hex(0, 2), "00");
  EXPECT_EQ(hex(0x7E8, 2), "7E8");
  EXPECT_EQ(hex(UINT64_MAX, 1), "FFFFFFFFFFFFFFFF");
  EXPECT_EQ(octal(0644), "0644");
  EXPECT_EQ(octal(0100644), "100644");
}

} // namespace overwatch::strings
