#include "config/text/text_file.hpp"

#include "config/text/pem.hpp"
#include "tests/support/written_file.hpp"

#include <gmock/gmock.h>

#include <string>
#include <vector>

namespace overwatch {

namespace {

using support::written_file;
using testing::HasSubstr;
using testing::Not;

std::string ascii_as_utf16(std::string_view text, bool little_endian) {
  std::string result;
  for (const char c : text)
    result += little_endian ? std::string{c, '\0'} : std::string{'\0', c};
  return result;
}

std::string pem_error_of(const std::string& content) { return pem_file_error(written_file{content}.path()); }

} // namespace

TEST(TextFileTest, AByteOrderMarkAndAllLineEndingsGiveTheSameText) {
  for (const auto& content :
       std::vector<std::string>{"a\n\nb\n", "a\r\n\r\nb\r\n", "a\r\rb\r", "\357\273\277a\n\r\nb\r"}) {
    const auto file = read_text_file(written_file{content}.path(), 100);
    EXPECT_EQ(file.error, "");
    EXPECT_EQ(file.text, "a\n\nb\n");
  }
}

TEST(TextFileTest, ErrorsNameTheCause) {
  const auto error_of = [](const std::string& content) {
    return read_text_file(written_file{content}.path(), 10).error;
  };
  EXPECT_THAT(error_of("a\rB\xFCro"), HasSubstr("is not UTF-8 text at line 2"));
  EXPECT_THAT(error_of(ascii_as_utf16("key", false)), HasSubstr("is not UTF-8 text at line 1"));
  EXPECT_THAT(error_of("\xFF\xFE" + ascii_as_utf16("key", true)), HasSubstr("is not UTF-8 text at line 1"));
  EXPECT_EQ(error_of("0123456789"), "");
  EXPECT_EQ(error_of("0123456789x"), "has more than 10 bytes");
  EXPECT_THAT(read_text_file("/", 10).error, HasSubstr("Is a directory"));
}

TEST(TextFileTest, ASecretIsTheFirstNonBlankLine) {
  for (const auto& content : std::vector<std::string>{"two words", " two words \t\r\n", "\n\ntwo words\rcomment",
                                                      "two words\xC2\xA0\n", "\xEF\xBB\xBFtwo words\xE2\x80\x8B"})
    EXPECT_EQ(read_secret_file(written_file{content}.path()).text, "two words") << content;
  EXPECT_EQ(read_secret_file(written_file{" \r\n"}.path()).error, "is empty");
}

TEST(TextFileTest, ASecretInPlaceOfAPathIsNotShown) {
  EXPECT_EQ(quoted_secret_path("/etc/missing"), "\"/etc/missing\"");
  EXPECT_THAT(quoted_secret_path("hunter2"), Not(HasSubstr("hunter2")));
}

TEST(PemTest, ErrorsNameTheCause) {
  const std::string block = "-----BEGIN CERTIFICATE-----\r\nAAAA\r\n-----END CERTIFICATE-----";
  EXPECT_EQ(pem_error_of("\xEF\xBB\xBF" + block + "\nsubject=x\n" + block), "");
  EXPECT_THAT(pem_error_of("\xFF\xFE" + ascii_as_utf16(block, true)), HasSubstr("is not UTF-8 text at line 1"));
  EXPECT_EQ(pem_error_of("friendlyName: B\xFCro\n" + block), "") << "OpenSSL accepts it";
  EXPECT_THAT(pem_error_of("\x30\x82\x01"), HasSubstr("DER"));
  EXPECT_THAT(pem_error_of("-----BEGIN X-----\rAAAA\r-----END X-----\r"), HasSubstr("CR line endings"));
  EXPECT_THAT(pem_error_of(block + block), HasSubstr("in front of -----BEGIN at line 3"));
  EXPECT_THAT(pem_error_of(block + "\n  " + block), HasSubstr("in front of -----BEGIN at line 4"));
  EXPECT_THAT(pem_error_of(block + '\n' + block.substr(0, 32)), HasSubstr("truncated: the block at line 4"));
  EXPECT_THAT(pem_error_of("text"), HasSubstr("no -----BEGIN"));
}

} // namespace overwatch
