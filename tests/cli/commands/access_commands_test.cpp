#include "tests/cli/command_run.hpp"
#include "tests/cli/stub_node.hpp"
#include "tests/support/file_content.hpp"
#include "tests/support/temporary_directory.hpp"

#include <boost/json.hpp>
#include <filesystem>
#include <fstream>
#include <gmock/gmock.h>

namespace overwatch::cli {

using testing::HasSubstr;
using testing::Not;

namespace {

namespace fs = std::filesystem;

const std::string ci = R"({"name":"ci","role":"operator","task_types":["build","test"],"subsystem":"lab",
  "fairness_key":null,"requests_per_minute":null,"by":"ann","created_at":"2026-11-22T05:06:16.000000Z",
  "expires_at":null,"expired":false)";

class AccessCommandsTest : public testing::Test {
protected:
  command_run run(std::vector<std::string> arguments, std::map<std::string, std::string> environment = {}) {
    arguments.insert(arguments.end(), {"--url", node.url()});
    run_options options;
    options.environment = std::move(environment);
    options.environment["XDG_CONFIG_HOME"] = home.string();
    return run_command(arguments, options);
  }

  std::string write(const std::string& file, const std::string& text) { return support::write_file(home / file, text); }

  /// What `gates` sent to say who asks.
  std::string sent_key() {
    const auto headers = node.last("GET /gates").headers;
    const auto begin = headers.find("Authorization: ");
    return begin == std::string::npos ? "" : headers.substr(begin + 15, headers.find('\r', begin) - begin - 15);
  }

  stub_node node;
  test::temporary_directory temporary_;
  fs::path home = temporary_.path();
};

} // namespace

TEST_F(AccessCommandsTest, KeysAreListed) {
  node.on("GET /access", {200, R"({"mode":"closed","keys":[)" + ci + "}]}"});
  const auto shown = run({"access"});
  EXPECT_EQ(shown.code, 0) << shown.err;
  EXPECT_EQ(shown.out, "closed: remote clients need an access key\n"
                       "KEY  ROLE      TASKS               EXPIRES  MADE                     BY\n"
                       "ci   operator  build, test in lab  never    2026-11-22 05:06:16 UTC  ann\n");
  EXPECT_EQ(run({"access", "list"}).out, shown.out);
}

TEST_F(AccessCommandsTest, AnOpenClusterIsSaidToBe) {
  node.on("GET /access", {200, R"({"mode":"open","keys":[]})"});
  EXPECT_THAT(run({"access"}).out, HasSubstr("open: authentication is disabled"));
}

TEST_F(AccessCommandsTest, ASecretGoesAloneToStandardOutput) {
  node.on("POST /access/keys", {200, ci + R"(,"secret":"ow_secret"})"});
  const auto made = run({"access", "create", "ci", "--role", "operator", "--task-type", "build", "--task-type", "test",
                         "--expires", "90d", "--rate", "600", "--by", "ann"});
  EXPECT_EQ(made.code, 0) << made.err;
  EXPECT_EQ(made.out, "ow_secret\n");
  EXPECT_EQ(boost::json::parse(node.last("POST /access/keys").body),
            boost::json::parse(R"({"by":"ann","name":"ci","role":"operator","task_types":["build","test"],
              "requests_per_minute":600,"expires_at":"+7776000000ms"})"));
  EXPECT_EQ(run({"access", "create", "ci", "--role", "root"}).code, 2);
  EXPECT_THAT(run({"access", "create", "ci", "--role", "viewer", "--rate", "-1"}).err,
              testing::ContainsRegex("1 (to|-) 1000000"));
}

TEST_F(AccessCommandsTest, AKeyThatIsKeptIsSentFromThenOn) {
  node.on("POST /access/keys", {200, ci + R"(,"secret":"ow_secret"})"});
  node.on("GET /gates", {200, R"({"gates":[]})"});
  const auto made = run({"access", "create", "ann", "--role", "admin", "--keep"});
  EXPECT_EQ(made.code, 0) << made.err;
  EXPECT_THAT(made.out + made.err, Not(HasSubstr("ow_secret")));
  EXPECT_EQ(fs::status(home / "overwatch/key").permissions(), fs::perms::owner_read | fs::perms::owner_write);
  run({"gates"});
  EXPECT_EQ(sent_key(), "Bearer ow_secret");
  const auto asked = node.requests().size();
  EXPECT_EQ(run({"access", "create", "ann2", "--role", "admin", "--keep"}).code, 2);
  EXPECT_EQ(node.requests().size(), asked) << "a key that cannot be kept is not made";
}

TEST_F(AccessCommandsTest, TheNearestKeyCounts) {
  node.on("GET /gates", {200, R"({"gates":[]})"});
  run({"gates"});
  EXPECT_EQ(sent_key(), "");
  write("overwatch/key", "own\n");
  run({"gates"}, {{"OVERWATCH_KEY", "variable"}});
  EXPECT_EQ(sent_key(), "Bearer variable");
  run({"--key-file", write("file", " named \n"), "gates"}, {{"OVERWATCH_KEY", "variable"}});
  EXPECT_EQ(sent_key(), "Bearer named");
}

TEST_F(AccessCommandsTest, AKeyFileMayBeSavedOnWindows) {
  node.on("GET /gates", {200, R"({"gates":[]})"});
  run({"--key-file", write("file", "\xEF\xBB\xBFone\r\n"), "gates"});
  EXPECT_EQ(sent_key(), "Bearer one");
  const auto wide = run({"--key-file", write("file", std::string{"\xFF\xFEt\0w\0o\0\r\0\n\0", 12}), "gates"});
  EXPECT_EQ(wide.code, 2);
  EXPECT_THAT(wide.err, HasSubstr("is not UTF-8 text at line 1"));
}

TEST_F(AccessCommandsTest, WhatIsNoKeyIsNeitherSentNorShown) {
  for (const auto* text : {"", "two words", "line\r\nHost: other"}) {
    const auto refused = run({"--key-file", write("file", text), "gates"});
    EXPECT_EQ(refused.code, 2) << text;
    EXPECT_THAT(refused.err, Not(HasSubstr("Host")));
  }
  EXPECT_EQ(run({"--key-file", (home / "missing").string(), "gates"}).code, 2);
  EXPECT_TRUE(node.requests().empty());
}

TEST_F(AccessCommandsTest, KeysAreRevokedAndTheClusterOpened) {
  node.on("DELETE /access/keys/a%20b?by=ann", {200, ci + "}"});
  EXPECT_EQ(run({"access", "revoke", "a b", "--by", "ann"}).out, "a b  revoked on all nodes\n");
  node.on("PUT /access", {200, R"({"mode":"closed","keys":[]})"});
  EXPECT_EQ(run({"access", "close", "--by", "ann"}).out, "closed: remote clients need an access key\n");
  EXPECT_EQ(boost::json::parse(node.last("PUT /access").body), boost::json::parse(R"({"by":"ann","mode":"closed"})"));
  run({"access", "open"});
  EXPECT_THAT(node.last("PUT /access").body, HasSubstr(R"("mode":"open")"));
}

TEST_F(AccessCommandsTest, TheLogSaysWhoDidWhat) {
  node.on("GET /access/log?limit=2", {200, R"({"entries":[
    {"time":"2026-11-22T05:06:16.000000Z","key":"ci","role":"operator","address":"10.0.0.7","method":"PUT",
     "path":"/api/overwatch/gates/deploy","status":200},
    {"time":"2026-11-22T05:06:15.000000Z","key":null,"role":null,"address":"10.0.0.9","method":"GET",
     "path":"/api/overwatch/tasks","status":401}]})"});
  EXPECT_EQ(run({"access", "log", "--limit", "2"}).out,
            "TIME                     KEY  ROLE      FROM      STATUS  REQUEST\n"
            "2026-11-22 05:06:16 UTC  ci   operator  10.0.0.7     200  PUT /api/overwatch/gates/deploy\n"
            "2026-11-22 05:06:15 UTC                 10.0.0.9     401  GET /api/overwatch/tasks\n");
}

} // namespace overwatch::cli
