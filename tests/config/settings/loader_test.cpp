#include "config/settings/loader.hpp"
#include "tests/support/temporary_directory.hpp"

#include <gmock/gmock.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

using namespace overwatch;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::UnorderedElementsAre;

namespace {

class LoaderTest : public testing::Test {
protected:
  load_result load(const std::string& text, const std::map<std::string, std::string>& environment = {},
                   const std::map<std::string, std::string>& command_line = {}) {
    std::ofstream{file_} << text;
    return load_settings(file_.string(), environment, command_line);
  }

  /// Problems as `line:column: message`.
  std::vector<std::string> problems(const std::string& text) {
    std::vector<std::string> result;
    for (auto& one : load(text).problems) {
      EXPECT_EQ(one.file, file_.string());
      result.push_back(one.to_string().substr(file_.string().size() + 1));
    }
    return result;
  }

  overwatch::test::temporary_directory temporary_;
  std::filesystem::path directory_ = temporary_.path();
  std::filesystem::path file_ = directory_ / "node.conf";
};

} // namespace

TEST_F(LoaderTest, AValueThatTheServicesUnitOverridesIsReported) {
  const std::string text = R"(node { data-dir = "/srv/big" })";
  const std::map<std::string, std::string> service{{service_variable, "/var/lib/overwatch"}};
  const auto warnings = load(text, service, {{"node.data-dir", "/var/lib/overwatch"}}).warnings;
  ASSERT_EQ(warnings.size(), 1U);
  EXPECT_THAT(warnings[0].to_string(), HasSubstr("node.conf:1:"));
  EXPECT_THAT(warnings[0].message, HasSubstr("`node.data-dir` has no effect, because the service's unit overrides it"));
  EXPECT_THAT(load(text, service, {{"node.data-dir", "/srv/big"}}).warnings, IsEmpty());
  EXPECT_THAT(load(text, {}, {{"node.data-dir", "/var/lib/overwatch"}}).warnings, IsEmpty()) << "the user typed it";
}

TEST_F(LoaderTest, WithoutAnythingTheDefaultsHold) {
  auto result = load_settings("", {}, {});
  EXPECT_TRUE(result.ok());
  EXPECT_THAT(result.warnings, IsEmpty());
  EXPECT_EQ(result.values.http.port, settings{}.http.port);
  EXPECT_EQ(result.sources["http.port"], "default");
}

TEST_F(LoaderTest, TheDefaultDataDirectoryIsTheSameInEveryFolder) {
  auto home = directory_.string();
  auto of_home = [&] { return load_settings("", {{"HOME", home}}, {}).values.node.data_dir; };
  EXPECT_EQ(of_home(), home + "/.local/share/overwatch");
  auto before = std::filesystem::current_path();
  std::filesystem::current_path(directory_);
  EXPECT_EQ(of_home(), home + "/.local/share/overwatch");
  EXPECT_EQ(load_settings("", {{"HOME", home}, {"XDG_DATA_HOME", "/data"}}, {}).values.node.data_dir,
            "/data/overwatch");
  // What an earlier version began here is found.
  std::filesystem::create_directory("overwatch-data");
  std::ofstream{"overwatch-data/FORMAT"} << "overwatch-store 1\n";
  auto found = load_settings("", {{"HOME", home}}, {});
  std::filesystem::current_path(before);
  EXPECT_EQ(std::filesystem::path{found.values.node.data_dir},
            std::filesystem::canonical(directory_) / "overwatch-data");
  ASSERT_EQ(found.warnings.size(), 1u);
  EXPECT_THAT(found.warnings[0].message, HasSubstr("which an earlier version created"));
}

TEST_F(LoaderTest, LaterSourcesWin) {
  auto file = "tasks {\n max-concurrent-tasks = 2\n max-lost = 2\n ageing-step = 2min\n}\n";
  std::map<std::string, std::string> environment{{"OVERWATCH_MAX_CONCURRENT_TASKS", "3"},
                                                 {"OVERWATCH_TASKS_MAX_LOST", "3"}};
  auto result = load(file, environment, {{"tasks.max-lost", "4"}});
  EXPECT_THAT(result.problems, IsEmpty());
  EXPECT_EQ(result.values.tasks.ageing_step, std::chrono::minutes{2});
  EXPECT_EQ(result.values.tasks.max_concurrent_tasks, 3u);
  EXPECT_EQ(result.values.tasks.max_lost, 4u);
  EXPECT_EQ(result.sources["tasks.ageing-step"], file_.string() + ":4");
  EXPECT_EQ(result.sources["tasks.max-concurrent-tasks"], "environment OVERWATCH_MAX_CONCURRENT_TASKS");
  EXPECT_EQ(result.sources["tasks.max-lost"], "command line --tasks-max-lost");
}

TEST_F(LoaderTest, AWrongValueIsReportedThoughALaterSourceSetsTheOption) {
  auto result = load("http { port = 70000 }", {}, {{"http.port", "80"}});
  EXPECT_EQ(result.problems.size(), 1u);
}

TEST_F(LoaderTest, TheVariablesOfTheFirstOverwatchWork) {
  auto result = load_settings("",
                              {{"OVERWATCH_MAX_CONCURRENT_TASKS", "20"},
                               {"OVERWATCH_GENERATION_INTERVAL", "90"},
                               {"OVERWATCH_LOG_LEVEL", "WARNING"}},
                              {});
  EXPECT_TRUE(result.ok());
  EXPECT_EQ(result.values.tasks.max_concurrent_tasks, 20u);
  EXPECT_EQ(result.values.tasks.generation_interval.count(), 90);
  EXPECT_EQ(result.values.log.level, "warning");
}

TEST_F(LoaderTest, EveryProblemOfAFileIsReportedWithItsPlace) {
  auto found = problems("http {\n"
                        "  port = 70000\n"
                        "  thread = 3\n"
                        "  max_body_mb = 3\n"
                        "  threads = \"x\"\n"
                        "  threads = 5\n"
                        "  request-timeout = 1500ms\n"
                        "}\n"
                        "htp { }\n"
                        "port = 3\n"
                        "[tasks]\n"
                        "slots { noop = 0 }\n"
                        "task-types = [\"a\", 3]\n"
                        "max-lost = true\n"
                        "retention = \"x\"\n");
  EXPECT_THAT(
    found,
    ElementsAre("2:10: `http.port` must be an integer from 0 to 65535, not 70000",
                "3:3: `http.thread` is not an option; did you mean `http.threads`?",
                "4:3: `max_body_mb` is not an option: names use dashes, write `max-body-mb`",
                "5:13: `http.threads` must be an integer from 4 to 4096, not the string \"x\"",
                "6:3: `http.threads` is set twice: first in line 5",
                "7:21: `http.request-timeout` must be a whole number of seconds: a duration from 1s to 1h",
                "9:1: `htp` is not a section: expected one of commands, receivers, mcp, vehicles, node, http, caf, "
                "edge, cluster, scheduler, log, tasks, storage, resources, workers, snapshots, rules, maintenance, "
                "backup, security, notify, monitors, heady, executor; did you mean `http`?",
                "10:1: `port` is outside any section; did you mean `http.port`?",
                "12:7: `tasks.slots` must be a map of task types to integers from 1 to 65536; \"noop\" has 0",
                "13:14: `tasks.task-types` must be a list of task types; one entry is 3",
                "14:12: `tasks.max-lost` must be an integer from 1 to 100, not true",
                "15:13: `tasks.retention` must be a duration from 0s to 87600h, not the string \"x\""));
}

TEST_F(LoaderTest, DurationsMayStandInQuotes) {
  auto result = load("tasks { retention = \"10m\", ageing-step = 1m30s } # live");
  EXPECT_THAT(result.problems, IsEmpty());
  EXPECT_EQ(result.values.tasks.retention, std::chrono::minutes{10});
  EXPECT_EQ(result.values.tasks.ageing_step, std::chrono::seconds{90});
}

TEST_F(LoaderTest, AnOptionInTheWrongSectionIsSentToTheRightOne) {
  EXPECT_THAT(
    problems("http { max-concurrent-tasks = 3 }"),
    ElementsAre("1:8: `http.max-concurrent-tasks` is not an option; did you mean `tasks.max-concurrent-tasks`?"));
}

TEST_F(LoaderTest, AnOptionSetInTwoOpeningsOfItsSectionIsADuplicate) {
  EXPECT_THAT(problems("http { port = 1 }\n[http]\nport = 2\n"),
              ElementsAre("3:1: `http.port` is set twice: first in line 1"));
}

TEST_F(LoaderTest, SectionsOfCafAreRefusedWithTheReason) {
  EXPECT_THAT(problems("middleman { heartbeat-interval = 1s }"),
              ElementsAre(HasSubstr("are scheduler.max-threads and")));
  EXPECT_THAT(problems("scheduler { max-threads = 2, policy = 'sharing' }"), IsEmpty());
}

TEST_F(LoaderTest, CommandsAreRead) {
  auto result = load("commands {\n  backup_db {\n    argv = [\"/bin/sh\", \"-c\"], description = \"Saves\"\n"
                     "    environment { A = \"b\" }\n    cpu-seconds = 10\n  }\n}\n");
  ASSERT_THAT(result.problems, IsEmpty());
  auto& command = result.values.commands.at("backup_db");
  EXPECT_THAT(command.argv, ElementsAre("/bin/sh", "-c"));
  EXPECT_EQ(command.description, "Saves");
  EXPECT_EQ(command.environment, (std::map<std::string, std::string>{{"A", "b"}}));
  EXPECT_EQ(command.cpu_seconds, 10u);
  EXPECT_EQ(command.open_files, 1024u);
}

TEST_F(LoaderTest, ProblemsOfCommandsHaveTheirPlace) {
  EXPECT_THAT(problems("commands {\n"
                       "  a { }\n"
                       "  b { argv = [\"x/y\"] }\n"
                       "  c = 3\n"
                       "  d { argv = \"/bin/sh\", cpu_seconds = 3 }\n"
                       "  e { argv = [\"true\"], environment { OVERWATCH_X = \"b\" } }\n"
                       "  e { argv = [\"true\"], colour = 1 }\n"
                       "}\n"),
              ElementsAre(HasSubstr("4:3: `commands.c` must be a command"),
                          HasSubstr("5:14: `commands.d.argv` must be a list of strings"),
                          HasSubstr("5:25: `cpu_seconds` is not an option: names use dashes, write `cpu-seconds`"),
                          "7:3: `commands.e` is set twice: first in line 6",
                          HasSubstr("2:3: `commands.a.argv` must name a program"),
                          HasSubstr("3:14: `commands.b.argv` \"x/y\" must be an absolute path"),
                          HasSubstr("6:36: `commands.e.environment` \"OVERWATCH_X\" is set by the node")));
}

TEST_F(LoaderTest, AMissingFileAndADirectoryAreProblems) {
  auto missing = load_settings((directory_ / "none").string(), {}, {});
  ASSERT_EQ(missing.problems.size(), 1u);
  EXPECT_THAT(missing.problems[0].to_string(), HasSubstr("none: cannot be read: No such file or directory"));
  auto directory = load_settings(directory_.string(), {}, {});
  ASSERT_EQ(directory.problems.size(), 1u);
  EXPECT_THAT(directory.problems[0].message, HasSubstr("cannot be read: Is a directory"));
}

TEST_F(LoaderTest, ProblemsOfVariablesAndFlagsNameThem) {
  auto result = load_settings("", {{"OVERWATCH_HTTP_THREADS", "huge"}}, {{"log.level", "loud"}, {"http.prt", "1"}});
  std::vector<std::string> found;
  for (auto& one : result.problems)
    found.push_back(one.to_string());
  EXPECT_THAT(found, ElementsAre("environment OVERWATCH_HTTP_THREADS: `http.threads` must be an integer from 4 to "
                                 "4096, not the string \"huge\"",
                                 "command line: `http.prt` is not an option",
                                 "command line --log-level: `log.level` must be one of trace, debug, info, warning, "
                                 "error, not the string \"loud\""));
}

TEST_F(LoaderTest, OnlyLikelyMistakesInVariablesAreWarnedOf) {
  auto result = load_settings("", {{"OVERWATCH_HTTP_PRT", "1"}, {"OVERWATCH_URL", "x"}, {"HOME", "/"}}, {});
  EXPECT_TRUE(result.ok());
  ASSERT_EQ(result.warnings.size(), 1u);
  EXPECT_THAT(result.warnings[0].to_string(), HasSubstr("OVERWATCH_HTTP_PRT: is not an option"));
  EXPECT_THAT(result.warnings[0].to_string(), HasSubstr("did you mean OVERWATCH_HTTP_PORT?"));
}

TEST_F(LoaderTest, TwoVariablesOfOneOptionMustAgree) {
  std::map<std::string, std::string> both{{"OVERWATCH_MAX_CONCURRENT_TASKS", "3"},
                                          {"OVERWATCH_TASKS_MAX_CONCURRENT_TASKS", "4"}};
  EXPECT_EQ(load_settings("", both, {}).problems.size(), 1u);
  both["OVERWATCH_TASKS_MAX_CONCURRENT_TASKS"] = "3";
  EXPECT_TRUE(load_settings("", both, {}).ok());
}

TEST_F(LoaderTest, VariablesOfHeadyCountInMilliseconds) {
  auto result = load_settings("",
                              {{"MONITORING_INTERVAL_MS", "2500"},
                               {"METRICS_HISTORY_SIZE", "50"},
                               {"TASK_LOG_MAX_SIZE", "20"},
                               {"ALERT_CPU_WARNING", "75"},
                               {"ALERT_CPU_CRITICAL", "90"},
                               {"ALERT_MEMORY_WARNING", "76"},
                               {"ALERT_MEMORY_CRITICAL", "91"},
                               {"TASK_CLEANUP_INTERVAL_MS", "3600000"},
                               {"TASK_RETENTION_MS", "86400000"},
                               {"HC_AUTOMATION_API_KEY", "old key"}},
                              {});
  for (auto& problem : result.problems)
    ADD_FAILURE() << problem.to_string();
  const auto& values = result.values;
  EXPECT_EQ(values.heady.metrics_interval, std::chrono::seconds{3}) << "rounded up";
  EXPECT_EQ(values.heady.metrics_history, 50u);
  EXPECT_EQ(values.heady.task_log, 20u);
  EXPECT_EQ(values.monitors.cpu_warning, 75u);
  EXPECT_EQ(values.monitors.cpu_critical, 90u);
  EXPECT_EQ(values.monitors.memory_warning, 76u);
  EXPECT_EQ(values.monitors.memory_critical, 91u);
  EXPECT_EQ(values.tasks.cleanup_interval, std::chrono::hours{1});
  EXPECT_EQ(values.tasks.retention, std::chrono::hours{24});
  EXPECT_EQ(values.heady.api_key, "old key");
  EXPECT_EQ(result.sources["tasks.retention"], "environment TASK_RETENTION_MS");
}

TEST_F(LoaderTest, OneOptionMayHaveSeveralVariables) {
  std::map<std::string, std::string> environment{
    {"HC_MONITORING_ENABLED", "true"}, {"HC_MONITORING_INTERVAL_MS", "7000"}, {"MONITORING_INTERVAL_MS", "5000"}};
  EXPECT_EQ(load_settings("", environment, {}).values.heady.metrics_interval, std::chrono::seconds{7});
  environment["HC_MONITORING_ENABLED"] = "false";
  EXPECT_EQ(load_settings("", environment, {}).values.heady.metrics_interval, std::chrono::seconds{0});
}

TEST_F(LoaderTest, OtherSystemsMayAskForMoreThanThereIs) {
  auto result = load_settings("", {{"TASK_LOG_MAX_SIZE", "500"}, {"TASK_CLEANUP_INTERVAL_MS", "604800000"}}, {});
  EXPECT_THAT(result.problems, IsEmpty());
  EXPECT_EQ(result.values.heady.task_log, 100u);
  EXPECT_EQ(result.values.tasks.cleanup_interval, std::chrono::hours{24});
  ASSERT_EQ(result.warnings.size(), 2u);
  EXPECT_EQ(result.warnings[0].to_string(),
            "environment TASK_CLEANUP_INTERVAL_MS: `tasks.cleanup-interval` is limited to 24h"
            ", which is used instead of 604800000");
  EXPECT_FALSE(load_settings("", {{"OVERWATCH_HEADY_TASK_LOG", "500"}}, {}).ok());
  EXPECT_FALSE(load_settings("", {{"OVERWATCH_MAX_CONCURRENT_TASKS", "70000"}}, {}).ok());
  EXPECT_FALSE(load_settings("", {{"TASK_LOG_MAX_SIZE", "many"}}, {}).ok());
}

TEST_F(LoaderTest, APortIsHeadysWhereItsOtherVariablesAre) {
  std::map<std::string, std::string> environment{{"PORT", "4100"}};
  EXPECT_EQ(load_settings("", environment, {}).values.http.port, 8765);
  environment["HC_MONITORING_ENABLED"] = "true";
  auto result = load_settings("", environment, {});
  EXPECT_EQ(result.values.http.port, 4100);
  EXPECT_EQ(result.sources["http.port"], "environment PORT");
  EXPECT_EQ(load_settings("", environment, {{"http.port", "81"}}).values.http.port, 81);
  environment["OVERWATCH_HTTP_LISTEN"] = "127.0.0.1:82";
  EXPECT_EQ(load_settings("", environment, {}).values.http.port, 82) << "the list has all addresses";
}

TEST_F(LoaderTest, AnEmptyVariableIsNotSet) {
  auto result = load_settings("", {{"OVERWATCH_HTTP_PORT", ""}}, {});
  EXPECT_TRUE(result.ok());
  EXPECT_EQ(result.sources["http.port"], "default");
}

TEST_F(LoaderTest, AnAddressFlagSetsAddressAndPort) {
  auto result = load_settings("", {}, {{"http", "127.0.0.2:8080"}, {"caf", "[::1]:9000"}});
  EXPECT_THAT(result.problems, IsEmpty());
  EXPECT_EQ(result.values.http.address, "127.0.0.2");
  EXPECT_EQ(result.values.http.port, 8080);
  EXPECT_EQ(result.values.caf.address, "::1");
  EXPECT_EQ(result.values.caf.port, 9000);
  EXPECT_EQ(load_settings("", {}, {{"http", "localhost"}}).values.http.address, "127.0.0.1");
  for (auto wrong : {"", ":80", "127.0.0.1:", "127.0.0.1:x", "nowhere:80", "127.0.0.1:99999"})
    EXPECT_FALSE(load_settings("", {}, {{"http", wrong}}).ok()) << wrong;
}

TEST_F(LoaderTest, CrossChecksPointAtTheValueThatBreaksThem) {
  EXPECT_THAT(problems("caf {\n  address = \"0.0.0.0\"\n}\n"),
              ElementsAre(HasSubstr("2:13: `caf.address` must be a loopback address")));
  auto open = load("http { address = \"0.0.0.0\" }");
  EXPECT_TRUE(open.ok());
  ASSERT_EQ(open.warnings.size(), 1u);
  EXPECT_THAT(open.warnings[0].to_string(), HasSubstr(":1:18: `http.address` traffic to 0.0.0.0 is not encrypted"));
}

TEST_F(LoaderTest, MaintenanceRulesHaveNames) {
  auto result = load("maintenance {\n  roots = [\"/srv\"]\n  cleanup {\n"
                     "    uploads { path = \"/srv/up\", older-than = 48h, directories = \"remove-empty\" }\n  }\n"
                     "  rotate {\n    site { path = \"/srv/log\", max-mb = 1, method = \"copytruncate\" }\n  }\n}\n");
  EXPECT_THAT(result.problems, IsEmpty());
  const auto& cleanup = result.values.maintenance.cleanup.at("uploads");
  EXPECT_EQ(cleanup.path, "/srv/up");
  EXPECT_EQ(cleanup.older_than, std::chrono::hours{48});
  EXPECT_EQ(cleanup.directories, "remove-empty");
  EXPECT_EQ(result.values.maintenance.rotate.at("site").method, "copytruncate");
}

TEST_F(LoaderTest, MaintenanceRulesThatWouldDoHarmAreRefused) {
  EXPECT_THAT(problems("maintenance {\n"
                       "  roots = [\"/\"]\n"
                       "  actions = [\"polish\"]\n"
                       "  cleanup {\n"
                       "    all { path = \"/srv\" }\n"
                       "    near { path = \"srv\", keep-newest = 1 }\n"
                       "    odd { path = \"/srv\", keep_newest = 1, older-than = 1h }\n"
                       "  }\n"
                       "  rotate { log = 3 }\n"
                       "}\n"),
              UnorderedElementsAre(
                HasSubstr("2:11: `maintenance.roots` \"/\" must not be the root directory"),
                HasSubstr("3:13: `maintenance.actions` \"polish\" is not an action: expected one of retention"),
                HasSubstr("5:5: `maintenance.cleanup.all` would remove every file"),
                HasSubstr("6:19: `maintenance.cleanup.near.path` must be an absolute path"),
                HasSubstr("7:26: `keep_newest` is not an option: names use dashes"),
                HasSubstr("9:12: `maintenance.rotate.log` must be a rule")));
}

TEST_F(LoaderTest, ConfDIsReadAfterTheFileAndBeforeTheEnvironment) {
  std::filesystem::create_directory(directory_ / "conf.d");
  std::filesystem::permissions(directory_ / "conf.d", std::filesystem::perms::owner_all);
  std::ofstream{directory_ / "conf.d/a.conf"} << "commands { a { argv = [\"/bin/true\"] } }\nhttp { port = 1 }";
  for (const auto* ignored : {"a.conf~", "a.conf.dpkg-old", ".hidden.conf", "a.json"})
    std::ofstream{directory_ / "conf.d" / ignored} << "}";
  auto result = load("commands { b { argv = [\"/bin/true\"] } }", {{"OVERWATCH_HTTP_PORT", "2"}});
  EXPECT_TRUE(result.ok());
  EXPECT_EQ(result.values.commands.size(), 2u);
  EXPECT_EQ(result.values.http.port, 2);
  EXPECT_EQ(result.values.node.config_dir, (directory_ / "conf.d").string());
  EXPECT_THAT(load("", {}, {{"node.config-dir", "/nonexistent"}}).values.commands, IsEmpty());
  EXPECT_EQ(load_settings("", {{"HOME", "/home/ann"}}, {}).values.node.config_dir,
            "/home/ann/.config/overwatch/conf.d");
}

TEST_F(LoaderTest, ProblemsInConfDNameTheirFile) {
  const auto conf_d = directory_ / "conf.d";
  std::filesystem::create_directory(conf_d);
  std::filesystem::permissions(conf_d, std::filesystem::perms::owner_all);
  std::ofstream{conf_d / "a.conf"} << "http { port = 1 }\ncommands { a { argv = [\"x/y\"] } }";
  std::ofstream{conf_d / "b.conf"} << "node { config-dir = \"/x\" }";
  std::vector<std::string> found;
  for (const auto& one : load("\nhttp { port = 2 }").problems)
    found.push_back(one.to_string());
  EXPECT_THAT(found,
              ElementsAre(HasSubstr("a.conf:1:8: `http.port` is set twice: first in line 2 of " + file_.string()),
                          HasSubstr("b.conf:1:8: `node.config-dir` can be set only in the main"),
                          HasSubstr("a.conf:2:23: `commands.a.argv`")));

  std::filesystem::permissions(conf_d, std::filesystem::perms::all);
  const auto open_to_all = load("");
  ASSERT_EQ(open_to_all.problems.size(), 1u);
  EXPECT_THAT(open_to_all.problems[0].to_string(), HasSubstr("conf.d: is writable by every user"));
  EXPECT_THAT(open_to_all.values.commands, IsEmpty());
}
