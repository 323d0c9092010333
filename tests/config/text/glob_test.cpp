#include "config/text/glob.hpp"

#include <gtest/gtest.h>

namespace overwatch {

namespace {

using texts = std::vector<std::string>;

} // namespace

// What bash answers to `echo`.
TEST(GlobTest, BracesAreExpandedAsShellsDo) {
  const std::vector<std::pair<std::string, texts>> answers{
    {"*.{tmp,bak}", {"*.tmp", "*.bak"}},
    {"a{,.old}", {"a", "a.old"}},
    {"{a,b}{1,2}", {"a1", "a2", "b1", "b2"}},
    {"{a,b{c,d}}", {"a", "bc", "bd"}},
    {"x{1..3}", {"x1", "x2", "x3"}},
    {"{08..10}", {"08", "09", "10"}},
    {"{3..1}", {"3", "2", "1"}},
    {"{-1..1}", {"-1", "0", "1"}},
    {"{1..7..3}", {"1", "4", "7"}},
    {"{a..c}", {"a", "b", "c"}},
    {"{tmp}", {"{tmp}"}},
    {"{}", {"{}"}},
    {"{a{b,c}}", {"{ab}", "{ac}"}},
    {"{a,b", {"{a,b"}},
    {"\\{a,b}", {"\\{a,b}"}},
    {"{a\\,b,c}", {"a\\,b", "c"}},
    {"plain", {"plain"}},
    {"", {""}},
  };
  for (const auto& [pattern, wanted] : answers)
    EXPECT_EQ(expand_braces(pattern), wanted) << pattern;
}

TEST(GlobTest, TooManyAlternativesAreSaid) {
  EXPECT_FALSE(expand_braces("{1..5000}"));
  EXPECT_FALSE(expand_braces("{1..99}{1..99}"));
  EXPECT_FALSE(expand_braces(std::string(100'000, '{')));
  EXPECT_NE(wrong_pattern("{1..5000}").find("more than 1000"), std::string::npos);
  EXPECT_EQ(wrong_pattern("*.{tmp,bak}"), "");
}

TEST(GlobTest, NamesMatchByCharacterWhateverTheirBytes) {
  EXPECT_TRUE(glob_pattern{"gr?n.{txt,md}"}.matches_name("grün.md"));
  EXPECT_TRUE(glob_pattern{"caf*"}.matches_name("caf\xe9"));
  EXPECT_TRUE(glob_pattern{"*"}.matches_name(".hidden"));
  EXPECT_FALSE(glob_pattern{"*.{tmp,bak}"}.matches_name("x.txt"));
}

TEST(GlobTest, TwoStarsStandForAnyNumberOfDirectories) {
  glob_pattern any{"**/cache/*.tmp"};
  EXPECT_TRUE(any.matches_path("cache/a.tmp"));
  EXPECT_TRUE(any.matches_path("a/b/cache/a.tmp"));
  EXPECT_FALSE(any.matches_path("cache/b/a.tmp"));
  EXPECT_TRUE(glob_pattern{"a/**"}.matches_path("a/b/c"));
  EXPECT_FALSE(glob_pattern{"a/**"}.matches_path("a"));
  EXPECT_TRUE(glob_pattern{"a/**/x/**/y"}.matches_path("a/x/x/b/y"));
  EXPECT_FALSE(glob_pattern{"cache/*.tmp"}.matches_path("cache/deeper/a.tmp"));
}

} // namespace overwatch
