#include "config/text/comma_list.hpp"

#include <gtest/gtest.h>

namespace overwatch {

using elements = std::vector<std::string>;

TEST(CommaListTest, OnlyAnEscapedCommaIsAnEscape) {
  EXPECT_EQ(split_comma_list(",a,,b,"), (elements{"a", "b"}));
  EXPECT_EQ(split_comma_list(R"(Berlin\,Mitte,\,)"), (elements{"Berlin,Mitte", ","}));
  EXPECT_EQ(split_comma_list(R"(\\host\share,C:\)"), (elements{R"(\\host\share)", R"(C:\)"}));
  EXPECT_EQ(split_comma_list(""), elements{});
}

TEST(CommaListTest, AnEscapedElementIsReadAsItWas) {
  for (const auto* element : {"a", "a,b", ",", ",,", R"(a\,b)", R"(a\\,)", R"(a\)"})
    EXPECT_EQ(split_comma_list(escape_commas(element)), elements{element});
}

} // namespace overwatch
