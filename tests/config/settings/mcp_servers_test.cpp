#include "config/settings/loader.hpp"
#include "tests/support/written_file.hpp"

#include <gmock/gmock.h>

using namespace overwatch;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::UnorderedElementsAre;

namespace {

load_result load_servers(const std::string& servers) {
  return load_settings(support::written_file{"mcp {\n" + servers + "}\n"}.path(), {}, {});
}

std::vector<std::string> wrong_servers(const std::string& servers) {
  std::vector<std::string> result;
  for (const auto& problem : load_servers(servers).problems)
    result.push_back(std::to_string(problem.line) + ": " + problem.message);
  return result;
}

} // namespace

TEST(McpServersTest, AreNamedInTheFile) {
  auto result = load_servers("  files { argv = [\"/bin/cat\", \"-u\"], environment { A = \"b\" }, slots = 2 }\n"
                             "  search { url = \"https://example.org/mcp\", tools = { find = \"web_search\" } }\n");
  for (const auto& problem : result.problems)
    ADD_FAILURE() << problem.to_string();
  EXPECT_THAT(result.values.mcp.at("files").argv, ElementsAre("/bin/cat", "-u"));
  EXPECT_EQ(result.values.mcp.at("files").slots, 2u);
  EXPECT_EQ(result.values.mcp.at("search").tools.at("find"), "web_search");
}

TEST(McpServersTest, WhatIsWrongIsSaidWithItsLine) {
  EXPECT_THAT(
    wrong_servers("  a { slots = 2 }\n"
                  "  b { argv = [\"/bin/cat\"], url = \"https://x\" }\n"
                  "  c { argv = [\"/bin/cat\"], token = \"t\" }\n"
                  "  d { url = \"ftp://x\" }\n"
                  "  e { argv = [\"/bin/cat\"], tools = { a = \"No Type\" } }\n"
                  "  Files { argv = [\"/bin/cat\"] }\n"),
    UnorderedElementsAre(HasSubstr("2: `mcp.a.argv` or `url` is required"), HasSubstr("3: `mcp.b.argv` and `url`"),
                         HasSubstr("4: `mcp.c.token` has no effect"), HasSubstr("5: `mcp.d.url` must begin"),
                         HasSubstr("6: `mcp.e.tools` must name a task type"), HasSubstr("7: `mcp.Files` must have")));
}

TEST(McpServersTest, PlainTextToOtherMachinesIsAWarning) {
  EXPECT_THAT(load_servers("  a { url = \"http://127.0.0.1:4000/mcp\" }\n").warnings, IsEmpty());
  EXPECT_EQ(load_servers("  a { url = \"http://example.org/mcp\" }\n").warnings.size(), 1u);
}
