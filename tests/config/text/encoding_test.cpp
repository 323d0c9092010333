#include "config/text/encoding.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

using namespace overwatch;
using testing::HasSubstr;

namespace {

constexpr std::string_view sample = "{\"name\": \"Gr\xC3\xBC\xC3\x9F"
                                    "e \xE2\x82\xAC \xF0\x9F\x98\x80\"}\r\n";

// As PowerShell's `>` and Notepad's "Unicode" write it.
std::string utf16(std::u16string_view text, bool little_endian) {
  std::string out;
  for (char16_t unit : text) {
    auto low = static_cast<char>(unit & 0xFF), high = static_cast<char>(unit >> 8);
    out += little_endian ? low : high;
    out += little_endian ? high : low;
  }
  return out;
}

} // namespace

TEST(EncodingTest, OnlyALeadingByteOrderMarkIsIgnored) {
  const auto marked = "\uFEFF" + std::string{sample};
  EXPECT_EQ(text_error(marked), "");
  EXPECT_EQ(without_mark(marked), sample);
  EXPECT_EQ(without_mark(" " + marked), " " + marked);
  EXPECT_EQ(without_mark("\xEF\xBB"), "\xEF\xBB");
}

TEST(EncodingTest, EverythingButUtf8GetsOneError) {
  for (const auto& text : {utf16(u"\uFEFFsecret", true), utf16(u"\uFEFFsecret", false), utf16(u"secret", true),
                           utf16(u"secret", false), std::string{"secr\xE9t"}, std::string{"secret\xE2\x82"}})
    EXPECT_EQ(text_error(text), "is not UTF-8 text at line 1: save it as UTF-8; PowerShell's `>` writes UTF-16, and "
                                "Excel needs CSV UTF-8");
}

TEST(EncodingTest, TheErrorNamesTheFirstWrongLine) {
  EXPECT_THAT(text_error("a\nb\r\nc\r\xFC\n\xFC"), HasSubstr("line 4:"));
  EXPECT_THAT(text_error({"a\n\0\n\xFC", 5}), HasSubstr("line 2:"));
  EXPECT_THAT(text_error("a\n\xFC", 10), HasSubstr("line 11:"));
}

TEST(EncodingTest, CompressedDataIsNamed) { EXPECT_THAT(why_not_utf8("\x1F\x8B\x08"), HasSubstr("gzip")); }

TEST(EncodingTest, ACharacterDoesNotDependOnWhatFollows) {
  EXPECT_EQ(character_size("a\xFF"), 1U);
  EXPECT_EQ(character_size("ä\xFF"), 2U);
  EXPECT_EQ(character_size("€€"), 3U);
  EXPECT_EQ(character_size("\U0001F600"), 4U);
  EXPECT_EQ(character_size("\xE2\x82"), 0U);
  EXPECT_EQ(first_character("€a"), U'€');
}

TEST(EncodingTest, TellsUtf8FromWhatIsNone) {
  EXPECT_TRUE(is_utf8(sample));
  EXPECT_TRUE(is_utf8(""));
  for (const auto* wrong : {"\xFF", "\xC3", "\x80", "\xC0\xAF", "\xED\xA0\x80", "\xE0\x80\x80", "\xF4\x90\x80\x80"})
    EXPECT_FALSE(is_utf8(wrong));
  for (size_t i = 0; i < 20; ++i) {
    std::string text(20, 'a');
    EXPECT_TRUE(is_utf8(text.substr(0, i) + "\xC3\xBC" + text));
    text[i] = '\xFF';
    EXPECT_FALSE(is_utf8(text));
  }
}
