#include "config/settings/loader.hpp"
#include "config/settings/options.hpp"
#include "tests/support/written_file.hpp"

#include <gmock/gmock.h>

namespace overwatch {

namespace {

using testing::HasSubstr;
using testing::Not;

std::string diagnostics_of(const std::string& configuration) {
  const auto loaded = load_settings(support::written_file{configuration}.path(), {}, {});
  std::string result;
  for (const auto* list : {&loaded.problems, &loaded.warnings})
    for (const auto& problem : *list)
      result += problem.message + '\n';
  return result;
}

} // namespace

TEST(SecretOutputTest, NoMistakeInAConfigurationPrintsTheSecret) {
  for (const auto* text : {
         "heady { api-key = x4711 }",
         "heady { api-key = 4711x }",
         "heady { api-key = 4711 }",
         "heady { api-key x4711 }",
         "heady {\n api-key =\n x4711 }",
         "heady { api_key = x4711 }",
         R"(heady { api-key = "a"x4711" })",
         R"(heady { api-key-file = "x4711" })",
         "HC_AUTOMATION_API_KEY=x4711",
         R"(backup { key-file = "x4711" })",
         R"(backup { postgresql = "host=db password=x4711" })",
         R"(notify { heartbeat-url-file = "https://example.org/x4711" })",
         R"(receivers { a { kind = "slack", url-file = "https://example.org/x4711" } })",
         R"(mcp { a { url = "https://example.org", token-file = "x4711" } })",
         R"(mcp { a { argv = "server --token x4711" } })",
         R"(mcp { a { argv = ["server"], environment = "TOKEN=x4711" } })",
         R"(commands { a { argv = ["true"], environment { PIN = 4711 } } })",
         R"(commands { a { argv = ["true"], environment { KEY = x4711 } } })",
         R"(commands { a { argv = ["true", "--pin", 4711] } })",
         R"(commands { a { argv = ["/usr/bin/mysql -px4711"] } })",
         R"(http { port = "https://ann:x4711@example.org" })",
         R"(http { trusted-proxies = ["https://ann:x4711@example.org"] })",
       }) {
    const auto diagnostics = diagnostics_of(text);
    EXPECT_NE(diagnostics, "") << text;
    EXPECT_THAT(diagnostics, Not(HasSubstr("4711"))) << text;
  }
}

TEST(SecretOutputTest, ShownUrlsHaveNoCredentials) {
  settings values;
  values.security.vulnerability_source = "https://ann:x4711@example.org/a?token=x4711";
  EXPECT_EQ(option_text(*find_option("security.vulnerability-source"), values), "https://***@example.org/a?token=***");
}

TEST(SecretOutputTest, AnUnusableSecretFileIsReportedWithItsCause) {
  const support::written_file file{"x4711\xE4"};
  const auto diagnostics = diagnostics_of(R"(heady { api-key-file = ")" + file.path() + R"(" })");
  EXPECT_THAT(diagnostics, HasSubstr("is not UTF-8 text at line 1"));
  EXPECT_THAT(diagnostics, Not(HasSubstr("x4711")));
}

} // namespace overwatch
