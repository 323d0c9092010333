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

TEST(EncodingTest, TakesMarkedTextAsItIsMeant) {
  for (const auto& written : {std::string{sample}, "\xEF\xBB\xBF" + std::string{sample},
                              utf16(u"\uFEFF{\"name\": \"Gr\u00FC\u00DFe \u20AC \U0001F600\"}\r\n", true),
                              utf16(u"\uFEFF{\"name\": \"Gr\u00FC\u00DFe \u20AC \U0001F600\"}\r\n", false)}) {
    auto text = written;
    EXPECT_EQ(make_utf8(text), "");
    EXPECT_EQ(text, sample);
  }
}

TEST(EncodingTest, NamesOtherEncodings) {
  auto reason = [](std::string text) { return make_utf8(text); };
  EXPECT_THAT(reason(utf16(u"{\"a\": 1}", true)), HasSubstr("UTF-16"));
  EXPECT_THAT(reason(utf16(u"{\"a\": 1}", false)), HasSubstr("UTF-16"));
  EXPECT_THAT(reason(utf16(u"\uFEFF\xD83D", true)), HasSubstr("invalid character"));
  EXPECT_THAT(reason("\xFF\xFE{"), HasSubstr("invalid character"));
  EXPECT_THAT(reason("\x1F\x8B\x08"), HasSubstr("gzip"));
  EXPECT_THAT(reason("{\n \"Gr\xFC\xDF"
                     "e\"}"),
              testing::AllOf(HasSubstr("0xFC at line 2, column 5"), HasSubstr("\"\xC3\xBC\"")));
  EXPECT_THAT(reason("\x80 5"), HasSubstr("0x80"));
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
