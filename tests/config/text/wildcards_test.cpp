#include "config/text/glob.hpp"

#include <gtest/gtest.h>

#include <fnmatch.h>

#include <string>
#include <string_view>
#include <vector>

namespace overwatch {

namespace {

/// All strings of up to `length` characters of `alphabet`.
std::vector<std::string> all_strings(std::string_view alphabet, size_t length) {
  std::vector<std::string> result{""};
  for (size_t i = 0; result[i].size() < length; ++i)
    for (const char next : alphabet)
      result.push_back(result[i] + next);
  return result;
}

/// Replaces each `E` by a character of three bytes.
std::string with_euro_signs(std::string_view text) {
  std::string result;
  for (const char next : text)
    result += next == 'E' ? std::string{"\xE2\x82\xAC"} : std::string{next};
  return result;
}

/// fnmatch(3) on bytes, with only `*` and `?` left special.
bool fnmatch_wildcards(std::string_view pattern, const std::string& text) {
  std::string escaped;
  for (const char next : pattern)
    escaped += next == '[' || next == '\\' ? std::string{'\\', next} : std::string{next};
  return ::fnmatch(escaped.c_str(), text.c_str(), 0) == 0;
}

} // namespace

TEST(WildcardsTest, AgreeWithFnmatchOnAllShortPatterns) {
  const auto texts = all_strings("/E[\\", 3);
  for (const auto& pattern : all_strings("/E[\\*?", 4)) {
    const auto wide_pattern = with_euro_signs(pattern);
    for (const auto& text : texts) {
      const auto wide_text = with_euro_signs(text);
      ASSERT_EQ(fits_wildcards(wide_pattern, wide_text), fnmatch_wildcards(pattern, text)) << pattern << ' ' << text;
      ASSERT_EQ(fits_wildcards(wide_pattern, wide_text, pattern_unit::byte), fnmatch_wildcards(wide_pattern, wide_text))
        << pattern << ' ' << text;
    }
  }
}

TEST(WildcardsTest, ShellPatternsOnBytesAgreeWithFnmatch) {
  const auto texts = all_strings(".E", 2);
  for (const auto& narrow : all_strings("E[]\\*?", 4)) {
    const auto pattern = with_euro_signs(narrow);
    for (const auto& name : texts) {
      const auto text = with_euro_signs(name);
      for (const int flags : {0, FNM_PERIOD})
        ASSERT_EQ(fits(pattern, text, flags, pattern_unit::byte), ::fnmatch(pattern.c_str(), text.c_str(), flags) == 0)
          << pattern << ' ' << text;
    }
  }
}

// Stored silences, suppressions and monitors depend on each of these differences.
TEST(WildcardsTest, SyntaxesAndUnitsDiffer) {
  EXPECT_TRUE(fits_wildcards("a[1]", "a[1]"));
  EXPECT_FALSE(fits("a[1]", "a[1]"));
  const auto disk = with_euro_signs("diskE");
  EXPECT_TRUE(fits_wildcards("disk?", disk));
  EXPECT_FALSE(fits_wildcards("disk?", disk, pattern_unit::byte));
  EXPECT_TRUE(fits("disk?", disk));
  EXPECT_FALSE(fits("disk?", disk, 0, pattern_unit::byte));
}

TEST(WildcardsTest, EmptyFilterMatchesEverything) {
  EXPECT_TRUE(fits_filter("", "anything"));
  EXPECT_FALSE(fits_wildcards("", "anything"));
  EXPECT_TRUE(fits_filter("/var/*", "/var/lib/db"));
  EXPECT_FALSE(fits_filter("disk", "disk1"));
}

} // namespace overwatch
