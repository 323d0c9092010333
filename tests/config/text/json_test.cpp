#include "config/text/json.hpp"

#include <boost/json.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <cstring>
#include <random>

using namespace overwatch;
using testing::HasSubstr;

namespace {

namespace json = boost::json;

json::value parsed(std::string_view text) {
  json::value out;
  auto error = parse_json(text, {}, out);
  EXPECT_FALSE(error) << error->message;
  return out;
}

std::string refusal(std::string_view text) {
  json::value out;
  auto error = parse_json(text, {}, out);
  return error ? error->message : std::string{};
}

} // namespace

TEST(JsonTest, WritesNumbersAsTheyWereRead) {
  for (const auto* text :
       {"0", "-0", "-0.0", "1.10", "0.1", "1e400", "-1E-400", "5.0", "1e2", "9007199254740993", "9223372036854775808",
        "18446744073709551616", "-9223372036854775809", "123456789012345678901234567890.12345678901234567890"}) {
    EXPECT_EQ(json_of(parsed(text)), text);
    auto inside = R"({"a":[)" + std::string{text} + R"(,{"b":)" + text + "}]}";
    EXPECT_EQ(json_of(parsed(inside)), inside);
  }
}

TEST(JsonTest, WritesTextsAndStructureCompactly) {
  EXPECT_EQ(json_of(parsed(" { \"a\" : [ 1 , null, true ,\"x\\u00fc\\n\\u0001\\/\"] , \"b\" : { } }\r\n")),
            "{\"a\":[1,null,true,\"x\xC3\xBC\\n\\u0001/\"],\"b\":{}}");
  EXPECT_EQ(json_of(parsed(R"({"a":1.10,"b":2,"a":3.30})")), R"({"a":3.30,"b":2})") << "the last of equal keys wins";
  auto long_text = '"' + std::string(10'000, 'x') + "\\u00e9\"";
  EXPECT_EQ(json_of(parsed(long_text)), '"' + std::string(10'000, 'x') + "\xC3\xA9\"");
}

TEST(JsonTest, TellsNumbersFromTexts) {
  EXPECT_EQ(number_of(parsed("1.10")), 1.1);
  EXPECT_EQ(number_of(parsed("7")), 7);
  EXPECT_EQ(number_of(parsed("18446744073709551615")), 18446744073709551615.0);
  EXPECT_TRUE(std::isinf(*number_of(parsed("1e400"))));
  EXPECT_EQ(number_of(parsed("\"1.10\"")), std::nullopt);
  EXPECT_EQ(number_of(parsed("null")), std::nullopt);
  EXPECT_EQ(if_text(parsed("\"1.10\"")), "1.10");
  EXPECT_EQ(if_text(parsed("1.10")), std::nullopt);
  EXPECT_EQ(if_text(parsed("\"\"")), "");
  for (const auto* five : {"5", "5.0", "5e0", "0.5E1"})
    EXPECT_EQ(integer_of(parsed(five)), 5);
  for (const auto* other : {"5.5", "1e400", "9223372036854775808", "\"5\"", "true"})
    EXPECT_EQ(integer_of(parsed(other)), std::nullopt) << other;
}

TEST(JsonTest, ReadsTheNearestDouble) {
  std::mt19937_64 random{7};
  for (int i = 0; i < 10'000; ++i) {
    auto bits = random();
    double number = 0;
    std::memcpy(&number, &bits, sizeof(number));
    if (!std::isfinite(number))
      continue;
    std::string text;
    append_number(text, number);
    ASSERT_EQ(number_of(parsed(text)), number) << text;
  }
}

TEST(JsonTest, TakesAByteOrderMarkAndRefusesOtherEncodings) {
  EXPECT_EQ(json_of(parsed("\xEF\xBB\xBF[1]\r\n")), "[1]");
  EXPECT_THAT(refusal({"{\0\"\0a\0\"\0", 8}), HasSubstr("not JSON: the input is not UTF-8 text at line 1"));
  EXPECT_THAT(refusal("{\"a\": \"Gr\xFC\"}"), HasSubstr("is not UTF-8 text at line 1"));
}

TEST(JsonTest, SaysWhereTheSyntaxIsWrong) {
  EXPECT_THAT(refusal("{\"a\":\n  oops}"), HasSubstr("line 2, column 3"));
  EXPECT_THAT(refusal("[1] x"), HasSubstr("extra data"));
  EXPECT_THAT(refusal(" \r\n"), HasSubstr("the input is empty"));
  EXPECT_EQ(refusal(std::string(32, '[') + std::string(32, ']')), "");
  EXPECT_THAT(refusal(std::string(33, '[') + std::string(33, ']')), HasSubstr("deeper than 32"));
  for (const auto* wrong : {"[1,]", "{\"a\":01}", "[NaN]", "[.5]", "[+1]", "[1.]", "\"\\ud800\"", "[1", "\"a\nb\""})
    EXPECT_NE(refusal(wrong), "") << wrong;
}
