#include "config/settings/loader.hpp"
#include "config/settings/options.hpp"
#include "tests/support/written_file.hpp"

#include <gmock/gmock.h>

using namespace overwatch;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

namespace {

const std::string secret = "hunter2";

load_result load(const std::string& text, const std::map<std::string, std::string>& command_line = {}) {
  return load_settings(support::written_file{text}.path(), {}, command_line);
}

/// Line and message of all that is wrong.
std::vector<std::string> problems(const std::string& text) {
  std::vector<std::string> result;
  for (const auto& problem : load(text).problems)
    result.push_back(std::to_string(problem.line) + ": " + problem.message);
  return result;
}

} // namespace

TEST(ReceiversTest, AreNamedInTheFile) {
  auto result =
    load("receivers {\n"
         "  ops { kind = \"email\", url = \"smtp://mail.example.org:587\", to = [\"ops@example.org\"] }\n"
         "  pager { kind = \"webhook\", url = \"https://example.org/x\", from = \"critical\", after = 15m }\n"
         "}\n");
  for (const auto& problem : result.problems)
    ADD_FAILURE() << problem.to_string();
  const auto& pager = result.values.receivers.at("pager");
  EXPECT_EQ(pager.from, "critical");
  EXPECT_EQ(pager.after, std::chrono::minutes{15});
  EXPECT_EQ(result.values.receivers.at("ops").to, std::vector<std::string>{"ops@example.org"});
}

TEST(ReceiversTest, WhatIsMissingIsSaidWithItsLine) {
  EXPECT_THAT(
    problems("receivers {\n"
             "  a { from = \"critical\" }\n"
             "  b { kind = \"email\", url = \"smtp://m\" }\n"
             "  c { kind = \"webhook\" }\n"
             "  d { kind = \"command\", command = \"none\" }\n"
             "  e { kind = \"slack\", url = \"ftp://x\" }\n"
             "  f { kind = \"syslog\", to = [\"a@b\"] }\n"
             "  g { kind = \"email\", url = \"smtp://m\", to = [\"Ann <a@b>\"] }\n"
             "  h { kind = \"fax\" }\n"
             "}\n"),
    ElementsAre(
      HasSubstr("9: `receivers.h.kind` must be one of webhook"), HasSubstr("2: `receivers.a.kind` is required"),
      HasSubstr("3: `receivers.b.to` must list the recipients"), HasSubstr("4: `receivers.c.url` is required"),
      HasSubstr("5: `receivers.d.command` \"none\" is not defined in `commands`"),
      HasSubstr("6: `receivers.e.url` must begin with https://"), HasSubstr("7: `receivers.f.to` does not apply"),
      HasSubstr("8: `receivers.g.to` \"Ann <a@b>\" must be an address")));
}

TEST(ReceiversTest, AddressOfNtfyHasItsTopic) {
  for (const auto* url : {"https://ntfy.sh", "https://ntfy.sh/"})
    EXPECT_THAT(problems(std::string{"receivers { a { kind = \"ntfy\", url = \""} + url + "\" } }"),
                ElementsAre(HasSubstr("has no topic")));
  EXPECT_TRUE(problems("receivers { a { kind = \"ntfy\", url = \"https://ntfy.sh/mine\" } }").empty());
}

TEST(ReceiversTest, WhatChangesNothingIsSaid) {
  auto result = load("receivers { a { kind = \"alertmanager\", url = \"https://example.org\", repeat = 5m } }\n"
                     "notify { heartbeat-url = \"https://example.org\", heartbeat-url-file = \"/dev/null\" }\n");
  EXPECT_TRUE(result.ok());
  ASSERT_EQ(result.warnings.size(), 2u);
  EXPECT_THAT(result.warnings[0].message, HasSubstr("`receivers.a.repeat` has no effect"));
  EXPECT_THAT(result.warnings[1].message, HasSubstr("`notify.heartbeat-url` is ignored"));
}

TEST(ReceiversTest, SecretsAreInNoProblem) {
  for (const auto& value : {secret, "[\"" + secret + "\"]", "\"a\"" + secret, "\"a=b\"" + secret,
                            "{ " + secret + " = 1 }", "'" + secret + "'x"})
    for (const auto& found :
         problems("receivers {\n  a {\n    kind = \"webhook\"\n    token = " + value + "\n  }\n}\n"))
      EXPECT_THAT(found, Not(HasSubstr(secret)));
  for (const auto& found : problems("receivers { a { kind = \"email\", password = 12345678 } }"))
    EXPECT_THAT(found, Not(HasSubstr("12345678")));
  for (const auto& found : problems("receivers { a { kind = \"slack\", url = \"" + secret + "\" } }"))
    EXPECT_THAT(found, Not(HasSubstr(secret)));
}

TEST(ReceiversTest, SecretOfTheNodeIsNotShownAndNotTakenFromTheCommandLine) {
  auto result = load("notify { heartbeat-url = \"https://example.org/" + secret + "\" }");
  EXPECT_TRUE(result.ok());
  EXPECT_EQ(option_text(*find_option("notify.heartbeat-url"), result.values), "(set)");
  auto given = load("", {{"notify.heartbeat-url", "https://example.org/" + secret}});
  ASSERT_EQ(given.problems.size(), 1u);
  EXPECT_THAT(given.problems[0].message,
              testing::AllOf(HasSubstr("--notify-heartbeat-url-file"), Not(HasSubstr(secret))));
}

TEST(ReceiversTest, SelectAlertsByNameOrTag) {
  auto result = load(R"(receivers { log { kind = "syslog", monitors = ["web*"], schedules = ["a"], tags = ["db"] } })");
  EXPECT_TRUE(result.problems.empty());
  EXPECT_THAT(result.values.receivers.at("log").tags, ElementsAre("db"));
  EXPECT_THAT(problems(R"(receivers { log { kind = "syslog", tags = [""] } })"), ElementsAre(HasSubstr("empty")));
  EXPECT_THAT(problems(R"(notify { public-url = "example.org" })"), ElementsAre(HasSubstr("must begin with https://")));
}

TEST(ReceiversTest, HeadersAreWrittenWithADotOrAsAMap) {
  const auto result = load(R"(receivers {
    a { kind = "webhook", header.X-Key = "1", url = "https://example.org", body = "{\"a\": \" header.b \"}"
        header.Accept = "2" }
    b { kind = "webhook", url = "https://example.org", header { X-Key = "1" }, header.Accept = "2" }
  })");
  ASSERT_TRUE(result.ok()) << result.problems.front().to_string();
  for (const auto* name : {"a", "b"})
    EXPECT_THAT(result.values.receivers.at(name).headers,
                ElementsAre(testing::Pair("Accept", "2"), testing::Pair("X-Key", "1")));
  EXPECT_EQ(result.values.receivers.at("a").body, R"({"a": " header.b "})");
}

TEST(ReceiversTest, WrongHeadersAndTemplatesAreRefusedWithoutTheirSecrets) {
  for (const auto& [options, reason] : std::initializer_list<std::pair<const char*, const char*>>{
         {R"(header.A = "hunter2\r\nB: c")", "without line breaks"},
         {R"(header.A = "hunter2", header.a = "b")", "is set twice"},
         {R"(header.Content-Length = "1")", "is set by the node"},
         {R"(header.Authorization = "hunter2", token = "t")", "conflicts with `token`"},
         {R"(header.Content-Type = "text/xml", body = "<a>{{text}}</a>")", "Content-Type must be"},
         {R"(header.Content-Type = "text/plain")", "Content-Type must be"},
         {R"(body = "{\"hunter2\": {{text}}}")", "is not valid JSON"},
         {R"(body = "{\"hunter2\": \"{{msg}}\"}")", "unknown placeholder {{msg}}: use {{title}}"},
         {R"(body = "{\"a\": \"{{text\"}")", "has {{ without }}"},
         {R"(body = "{\"a\": \"{{token}}\"}")", "token` is required"}})
    EXPECT_THAT(problems(std::string{R"(receivers { a { kind = "webhook", url = "https://x", )"} + options + " } }"),
                ElementsAre(testing::AllOf(HasSubstr(reason), Not(HasSubstr(secret)))));
}

TEST(ReceiversTest, AppriseTakesExactlyOneUrl) {
  auto of_url = [](const std::string& url) {
    return problems("receivers { a { kind = \"apprise\", url = \"" + url + "\" } }");
  };
  EXPECT_THAT(of_url("pover://user@hunter2/phone,tablet"), testing::IsEmpty());
  for (const auto* url : {"hunter2", "include json://hunter2", "json://hunter2 xml://b", "json://hunter2,xml://b"})
    EXPECT_THAT(of_url(url), ElementsAre(testing::AllOf(HasSubstr("url` must"), Not(HasSubstr(secret))))) << url;
}
