#include "config/settings/document.hpp"

#include <gtest/gtest.h>

#include <random>

using namespace overwatch;

namespace {

const config_entry& entry(const config_value::map& map, size_t index) { return map.entries.at(index); }

const config_value::map& map_of(const config_value& value) { return std::get<config_value::map>(value.data); }

void expect_position(config_position position, unsigned line, unsigned column) {
  EXPECT_EQ(position.line, line);
  EXPECT_EQ(position.column, column);
}

struct syntax_case {
  std::string text;
  unsigned line;
  unsigned column;
  std::string message_part;
};

} // namespace

TEST(DocumentTest, BothWaysToWriteASectionReadTheSame) {
  auto document = parse_document("http { port = 1 }\n[log]\nlevel = \"info\" ; a comment\n");
  ASSERT_TRUE(document.errors.empty());
  ASSERT_EQ(document.sections.entries.size(), 2u);
  EXPECT_EQ(entry(document.sections, 0).key, "http");
  EXPECT_EQ(std::get<int64_t>(entry(map_of(entry(document.sections, 0).value), 0).value.data), 1);
  EXPECT_EQ(entry(document.sections, 1).key, "log");
  EXPECT_EQ(std::get<std::string>(entry(map_of(entry(document.sections, 1).value), 0).value.data), "info");
}

TEST(DocumentTest, KeysAndValuesHaveTheirPositions) {
  auto document = parse_document("\n  a {\n    b =   [1, ; one\n      30s]\n  }\n");
  ASSERT_TRUE(document.errors.empty());
  auto& section = entry(document.sections, 0);
  expect_position(section.position, 2, 3);
  expect_position(section.value.position, 2, 5);
  auto& option = entry(map_of(section.value), 0);
  expect_position(option.position, 3, 5);
  expect_position(option.value.position, 3, 11);
  auto& items = std::get<config_value::list>(option.value.data).items;
  ASSERT_EQ(items.size(), 2u);
  expect_position(items[0].position, 3, 12);
  expect_position(items[1].position, 4, 7);
  EXPECT_EQ(std::get<caf::timespan>(items[1].data), caf::timespan{std::chrono::seconds{30}});
}

TEST(DocumentTest, LeadingZerosAreDecimal) {
  auto document = parse_document("a = 030\nb = [009,00]\nc { 007 = 010s}\n");
  ASSERT_TRUE(document.errors.empty()) << document.errors[0].message;
  EXPECT_EQ(std::get<int64_t>(entry(document.sections, 0).value.data), 30);
  const auto& items = std::get<config_value::list>(entry(document.sections, 1).value.data).items;
  EXPECT_EQ(std::get<int64_t>(items.at(0).data), 9);
  EXPECT_EQ(std::get<int64_t>(items.at(1).data), 0);
  const auto& inner = entry(map_of(entry(document.sections, 2).value), 0);
  EXPECT_EQ(inner.key, "007");
  EXPECT_EQ(std::get<caf::timespan>(inner.value.data), caf::timespan{std::chrono::seconds{10}});
  EXPECT_EQ(std::get<int64_t>(parse_value("08080").data), 8080);
}

TEST(DocumentTest, CommentsBeginWithAHashToo) {
  auto document = parse_document("# a node\nhttp { # its API; here\n  port = 1 # not 2\n}\nlog { file = \"a#b;c\" }\n");
  ASSERT_TRUE(document.errors.empty()) << document.errors[0].message;
  ASSERT_EQ(document.sections.entries.size(), 2u);
  EXPECT_EQ(map_of(entry(document.sections, 0).value).entries.size(), 1u);
  EXPECT_EQ(std::get<std::string>(entry(map_of(entry(document.sections, 1).value), 0).value.data), "a#b;c");
}

TEST(DocumentTest, DurationsAreReadAsPeopleWriteThem) {
  auto document = parse_document("a = 1m30s\nb = [5m, 2d, ; then\n  1.5h]\nc { d = 1w, 5m = 2, e = 3 }\nf = 7\n");
  ASSERT_TRUE(document.errors.empty()) << document.errors[0].message;
  const auto seconds = [](const config_value& value) {
    return std::chrono::duration_cast<std::chrono::seconds>(std::get<caf::timespan>(value.data)).count();
  };
  EXPECT_EQ(seconds(entry(document.sections, 0).value), 90);
  const auto& items = std::get<config_value::list>(entry(document.sections, 1).value.data).items;
  ASSERT_EQ(items.size(), 3u);
  EXPECT_EQ(seconds(items[0]), 300);
  EXPECT_EQ(seconds(items[1]), 2 * 86'400);
  EXPECT_EQ(seconds(items[2]), 5400);
  const auto& map = map_of(entry(document.sections, 2).value);
  EXPECT_EQ(seconds(entry(map, 0).value), 7 * 86'400);
  EXPECT_EQ(entry(map, 1).key, "5m");
  EXPECT_EQ(std::get<int64_t>(entry(document.sections, 3).value.data), 7);
}

TEST(DocumentTest, SyntaxErrorsSayWhereAndWhat) {
  std::vector<syntax_case> cases{
    {"http { level = info }", 1, 16, "double quotes"},
    {"http {\n  wait = 5x\n}", 2, 11, "expected a number, or a duration such as 30s"},
    {"http {\n  wait = 1.5us\n}", 2, 13, "an integer with a unit"},
    {"http.port = 3", 1, 5, "section { option = value }"},
    {"http {\n port = 1\n", 3, 1, "brace at line 1, column 6 is not closed"},
    {"http { port = 1 level = 2 }", 1, 17, "one option per line"},
    {"port = 1 level = 2", 1, 10, "on a new line"},
    {"text = \"\\q\"", 1, 10, "unknown escape"},
    {"number = 99999999999999999999", 1, 28, "too large"},
  };
  for (auto& one : cases) {
    auto document = parse_document(one.text);
    ASSERT_FALSE(document.errors.empty()) << one.text;
    auto& error = document.errors.front();
    EXPECT_NE(error.message.find(one.message_part), std::string::npos) << one.text << ": " << error.message;
    EXPECT_EQ(error.position.line, one.line) << one.text;
    EXPECT_EQ(error.position.column, one.column) << one.text;
  }
}

TEST(DocumentTest, WhatStandsBeforeASyntaxErrorIsKept) {
  auto document = parse_document("http {\n  port = 1\n  threads = x\n}\n");
  ASSERT_EQ(document.errors.size(), 1u);
  ASSERT_EQ(document.sections.entries.size(), 1u);
  EXPECT_EQ(entry(map_of(entry(document.sections, 0).value), 0).key, "port");
}

TEST(DocumentTest, DurationsThatDoNotFitAreRefused) {
  EXPECT_TRUE(std::holds_alternative<config_value::unusable>(parse_value("9999999999999h").data));
  EXPECT_TRUE(std::holds_alternative<config_value::unusable>(parse_value("-9999999999999min").data));
  EXPECT_TRUE(std::holds_alternative<caf::timespan>(parse_value("2562047h").data));
}

TEST(DocumentTest, DeepNestingIsRefusedNotFollowed) {
  for (std::string part : {"[", "a {", "a=["}) {
    std::string text = part == "[" ? "x = " : "";
    for (int i = 0; i < 100'000; ++i)
      text += part;
    EXPECT_FALSE(parse_document(text).errors.empty());
  }
  std::string section = "[a";
  for (int i = 0; i < 100'000; ++i)
    section += ".a";
  auto document = parse_document(section + "]");
  ASSERT_FALSE(document.errors.empty());
  EXPECT_NE(document.errors.front().message.find("at most 16 levels deep"), std::string::npos);
}

TEST(DocumentTest, HugeFilesAreRefused) {
  auto document = parse_document(std::string(config_limits::file_bytes + 1, ' '));
  ASSERT_EQ(document.errors.size(), 1u);
}

TEST(DocumentTest, NoInputCrashesOrHangs) {
  std::mt19937 random{20261122};
  const std::vector<std::string> pieces{"http",
                                        " ",
                                        "{",
                                        "}",
                                        "[",
                                        "]",
                                        "=",
                                        "\n",
                                        ",",
                                        ";",
                                        "\"",
                                        "'",
                                        "\\",
                                        "-",
                                        "1",
                                        "0x",
                                        "s",
                                        "min",
                                        "h",
                                        "e9",
                                        ".",
                                        "<",
                                        ">",
                                        "true",
                                        "fa",
                                        "9223372036854775807",
                                        "\xff",
                                        "\r\n",
                                        "global",
                                        "a:b",
                                        std::string(1, '\0'),
                                        "\xC3\xA4"};
  for (int round = 0; round < 50'000; ++round) {
    std::string text;
    for (auto length = random() % 40; length > 0; --length)
      text += random() % 8 == 0 ? std::string(1, static_cast<char>(random())) : pieces[random() % pieces.size()];
    for (auto& error : parse_document(text).errors) {
      ASSERT_GE(error.position.line, 1u);
      ASSERT_GE(error.position.column, 1u);
      ASSERT_FALSE(error.message.empty());
    }
    parse_value(text);
  }
}
