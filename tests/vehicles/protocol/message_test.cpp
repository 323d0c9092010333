#include "runtime/vehicles/protocol/message.hpp"

#include <gtest/gtest.h>

namespace overwatch::vehicles {

TEST(MessageTest, BytesAreReadAsTheyAreWritten) {
  const bytes all{0x00, 0x0C, 0x7F, 0xAB, 0xFF};
  EXPECT_EQ(hex_text(all), "000C7FABFF");
  EXPECT_EQ(read_hex("000C7FABFF"), all);
  EXPECT_EQ(read_hex("000c7fabff"), all);
  EXPECT_EQ(read_hex(""), bytes{});
  for (const auto* wrong : {"0", "010", "0G", "G0", "-1", "+1", " 1", "1 ", "0x", "01 0C"})
    EXPECT_FALSE(read_hex(wrong)) << wrong;
}

TEST(MessageTest, AnAddressHasAtMostEightDigits) {
  EXPECT_EQ(read_hex_number("7E8"), 0x7E8U);
  EXPECT_EQ(read_hex_number("18DAF110"), 0x18DAF110U);
  for (const auto* wrong : {"", "118DAF110", "000000010", "7E8 ", "0x7E8", "-7"})
    EXPECT_FALSE(read_hex_number(wrong)) << wrong;
}

TEST(MessageTest, AnAnswerRepeatsServiceAndParameter) {
  EXPECT_TRUE(is_answer_to({0x01, 0x0C}, {0x41, 0x0C, 0x1A, 0xF8}));
  EXPECT_FALSE(is_answer_to({0x01, 0x0C}, {0x41, 0x0D, 0x00})) << "of the question before";
  EXPECT_FALSE(is_answer_to({0x01, 0x0C}, {0x42, 0x0C, 0x00, 0x00}));
  EXPECT_TRUE(is_answer_to({0x01, 0x0C, 0x0D}, {0x41, 0x0D, 0x00})) << "of several, a unit may have one";
  EXPECT_TRUE(is_answer_to({0x02, 0x0C, 0x00}, {0x42, 0x0C, 0x00, 0x1A, 0xF8}));
  EXPECT_FALSE(is_answer_to({0x02, 0x0C, 0x00}, {0x42, 0x0C, 0x01, 0x1A, 0xF8})) << "another frame";
  EXPECT_TRUE(is_answer_to({0x22, 0xF4, 0x0C}, {0x62, 0xF4, 0x0C, 0x1A, 0xF8}));
  EXPECT_FALSE(is_answer_to({0x22, 0xF4, 0x0C}, {0x62, 0xF4, 0x0D, 0x1A}));
  EXPECT_TRUE(is_answer_to({0x02, 0x0C}, {0x42, 0x0C, 0x00, 0x1A, 0xF8})) << "whichever frame";
  EXPECT_TRUE(is_answer_to({0x19, 0x42, 0x33}, {0x59, 0x42, 0x33}));
  EXPECT_FALSE(is_answer_to({0x19, 0x42, 0x33}, {0x59, 0x33, 0x42})) << "what follows is no question";
  EXPECT_TRUE(is_answer_to({0x03}, {0x43, 0x00}));
  EXPECT_FALSE(is_answer_to({0x03}, {}));
  EXPECT_FALSE(is_answer_to({}, {0x40}));
}

TEST(MessageTest, ARefusalNamesTheService) {
  EXPECT_TRUE(is_answer_to({0x04}, {0x7F, 0x04, 0x22}));
  EXPECT_FALSE(is_answer_to({0x04}, {0x7F, 0x03, 0x22}));
}

TEST(MessageTest, OnlySomeRefusalsAskForTime) {
  EXPECT_TRUE(is_pending({0x7F, 0x04, 0x78}));
  EXPECT_FALSE(is_pending({0x7F, 0x04, 0x22}));
  EXPECT_FALSE(is_pending({0x7F, 0x04}));
}

TEST(MessageTest, WhatChangesSomethingIsNoReading) {
  for (const uint8_t service : {0x01, 0x03, 0x09, 0x19, 0x22})
    EXPECT_TRUE(only_reads({service})) << int{service};
  for (const uint8_t service : {0x00, 0x04, 0x08, 0x10, 0x11, 0x14, 0x27, 0x2E, 0x2F, 0x31, 0x34, 0x3E})
    EXPECT_FALSE(only_reads({service})) << int{service};
  EXPECT_FALSE(only_reads({}));
}

} // namespace overwatch::vehicles
