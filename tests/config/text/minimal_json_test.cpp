#include "config/text/minimal_json.hpp"

#include "config/text/json_scan.hpp"
#include "config/text/validated_json.hpp"
#include "tests/support/exhaustive.hpp"

#include <boost/json/parse.hpp>
#include <gtest/gtest.h>

#include <array>
#include <random>
#include <string>

namespace overwatch::test {

namespace {

constexpr size_t fuzzed_depth = 5;

// The tokens at the edges of the grammar, valid or not.
constexpr std::array<std::string_view, 44> edge_tokens{
  "{",    "}",       "[",    "]",        ",",    ":",    "\"",   "\\",   "\\\"", "\\\\", "\\n",
  "\\/",  "\\u0041", " ",    "\n",       "\x7F", "\x1F", "0",    "-",    "+",    ".",    "e",
  "E",    "00",      "1e99", "1e999999", "true", "null", "nul",  "\x80", "\xBF", "\xC0", "\xC2",
  "\xE0", "\xED",    "\xF0", "\xF4",     "\xF5", "\x8F", "\x90", "\x9F", "\xA0", "[[[",  std::string_view{"\0", 1}};

std::string random_json(std::mt19937& random, size_t depth) {
  constexpr std::array<std::string_view, 12> scalars{
    "0",
    "-0.5",
    "12345678901234567890123",
    "1.5e-7",
    "2E+10",
    "true",
    "false",
    "null",
    R"("")",
    R"("a\"b\\\n")",
    R"("a text of more than two words")",
    "\"\xC2\x80\xE0\xA0\x80\xED\x9F\xBF\xF0\x90\x80\x80\xF4\x8F\xBF\xBF\""};
  if (depth > 0 && (depth == fuzzed_depth || random() % 3 > 0))
    return std::string{scalars[random() % scalars.size()]};
  const auto is_object = random() % 2 == 0;
  std::string text{is_object ? "{" : "["};
  for (auto left = random() % 5; left > 0; --left)
    text +=
      (is_object ? "\"k" + std::to_string(left) + "\":" : "") + random_json(random, depth + 1) + (left > 1 ? "," : "");
  return text + (is_object ? "}" : "]");
}

bool is_accepted_by_boost(std::string_view text) {
  boost::json::parse_options options;
  options.max_depth = fuzzed_depth;
  boost::json::error_code error;
  boost::json::parse(text, error, {}, options);
  return !error;
}

} // namespace

TEST(MinimalJsonTest, AcceptsCompactDocumentsAndNothingThatBoostRefuses) {
  std::mt19937 random{78};
  size_t accepted = 0;
  const auto rounds = usual_or_exhaustive<uint64_t>(40'000, 3'000'000);
  for (uint64_t round = 0; round < rounds; ++round) {
    auto text = random_json(random, 0);
    ASSERT_EQ(minimal_json_bytes(text, fuzzed_depth), text.size()) << text;
    for (auto edits = 1 + random() % 2; edits > 0; --edits)
      text.replace(random() % text.size(), random() % 3, edge_tokens[random() % edge_tokens.size()]);
    const std::vector<char> exact(text.begin(), text.end()); // without a terminator, so that ASan sees an overrun
    const auto bytes = minimal_json_bytes({exact.data(), exact.size()}, fuzzed_depth);
    ASSERT_TRUE(bytes == 0 || is_accepted_by_boost(text.substr(0, bytes))) << text;
    const auto scanned = scan_json(text, fuzzed_depth);
    ASSERT_EQ(scanned && scanned->bytes == text.size(), is_accepted_by_boost(text)) << text;
    accepted += bytes > 0 ? 1 : 0;
  }
  EXPECT_GT(accepted, rounds / 20);
}

TEST(MinimalJsonTest, LeavesWhatIsNotMinimalToTheParser) {
  for (const auto* text : {"[1, 2]", R"(["\u0041"])", R"(["\/"])", "[1] "}) {
    const auto scanned = scan_json(text, fuzzed_depth);
    ASSERT_TRUE(scanned) << text;
    EXPECT_EQ(scanned->bytes, std::string_view{text}.size()) << text;
    EXPECT_FALSE(scanned->is_minimal) << text;
  }
}

TEST(MinimalJsonTest, RefusesEveryPrefixOfADocument) {
  const std::string text = "{\"key of some length\":[-1.5e3,true,\"\\n\xE2\x82\xAC\"],\"b\":{}}";
  for (size_t size = 0; size < text.size(); ++size)
    EXPECT_EQ(minimal_json_bytes(std::string_view{text}.substr(0, size), fuzzed_depth), 0u) << size;
}

TEST(ValidatedJsonTest, TheMarkStaysWithThePointerAndNotWithTheText) {
  const auto plain = std::make_shared<const std::string>(R"({"a":")" + std::string(1'000, 'x') + "\"}");
  const auto marked = as_validated_object(plain);
  EXPECT_EQ(marked.get(), plain.get());
  EXPECT_TRUE(is_validated_object(marked));
  EXPECT_FALSE(is_validated_object(plain));
  EXPECT_FALSE(is_validated_object(std::make_shared<const std::string>(*marked)));
}

} // namespace overwatch::test
