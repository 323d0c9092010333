#include "config/text/duration_text.hpp"

#include <boost/json.hpp>
#include <gtest/gtest.h>

#include <fstream>

namespace overwatch {

namespace {

boost::json::array duration_cases(std::string_view list) {
  std::ifstream file{DURATION_CASES_FILE};
  return boost::json::parse(file).at(list).as_array();
}

} // namespace

TEST(DurationTextTest, ReadsTheSharedCases) {
  for (const auto& x : duration_cases("valid")) {
    const std::chrono::milliseconds expected{x.at("ms").as_int64()};
    EXPECT_EQ(parse_duration(x.at("text").as_string()), expected) << x;
    if (const auto* sent = x.as_object().if_contains("sent"))
      EXPECT_EQ(parse_duration(sent->as_string()), expected) << x;
  }
  for (const auto& x : duration_cases("invalid"))
    EXPECT_EQ(parse_duration(x.as_string()), std::nullopt) << x;
}

TEST(DurationTextTest, TheMaximumIs100Years) {
  EXPECT_EQ(parse_duration("36500d"), std::chrono::days{36'500});
  for (const auto* text : {"36500d1s", "99999999999999999d", "1e999"})
    EXPECT_EQ(parse_duration(text), std::nullopt) << text;
}

} // namespace overwatch
