#include "config/text/script.hpp"
#include "tests/support/written_file.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

using namespace overwatch;
using testing::HasSubstr;

namespace {

std::string fault_of(std::string_view content) { return script_fault(support::written_file{content}.path()); }

} // namespace

TEST(ScriptTest, NamesWhatWindowsLeftInTheFirstLine) {
  EXPECT_THAT(fault_of("#!/bin/bash\r\necho\r\n"), HasSubstr("ends in a carriage return"));
  EXPECT_THAT(fault_of("#!/usr/bin/env python3\r\n"), HasSubstr("ends in a carriage return"));
  EXPECT_THAT(fault_of("\xEF\xBB\xBF#!/bin/sh\n"), HasSubstr("byte order mark"));
  EXPECT_THAT(fault_of({"\xFF\xFE#\0!\0/\0b\0\n\0", 12}), HasSubstr("is not UTF-8 text at line 1"));
}

TEST(ScriptTest, HasNothingAgainstOtherFiles) {
  EXPECT_EQ(fault_of("#!/bin/sh\necho\r\n"), "");
  EXPECT_EQ(fault_of("a,b\r\n1,2\r\n"), "");
  EXPECT_EQ(fault_of("#!/bin/sh\necho caf\xE9\n"), "");
  EXPECT_EQ(fault_of(""), "");
  EXPECT_EQ(script_fault("/bin/sh"), "");
  EXPECT_EQ(script_fault("/nonexistent/script"), "");
  EXPECT_EQ(script_fault("/usr/bin"), "");
}
