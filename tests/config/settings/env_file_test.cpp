#include "config/settings/env_file.hpp"

#include "config/settings/loader.hpp"
#include "tests/support/written_file.hpp"

#include <gmock/gmock.h>

namespace overwatch {

using testing::HasSubstr;

TEST(EnvFileTest, ValuesAreReadAsDotenvReadsThem) {
  for (const auto& [line, value] : std::map<std::string, std::string>{{"A=1   # one", "1"},
                                                                      {"  export A = 1 ", "1"},
                                                                      {"A=a#b=c", "a#b=c"},
                                                                      {"A= # nothing", ""},
                                                                      {R"(A="a # \"b\"\n\d" # c)", "a # \"b\"\n\\d"},
                                                                      {R"(A='${B}\n')", "${B}\\n"},
                                                                      {"A=\"two\nlines\"", "two\nlines"},
                                                                      {"A=0\nA=${A}${B}${C:-c}${D}", "0bc"}}) {
    const auto file = parse_env_file("# comment\n\n" + line, {{"B", "b"}});
    EXPECT_TRUE(file.errors.empty()) << line;
    EXPECT_EQ(file.variables.at("A").value, value) << line;
  }
}

TEST(EnvFileTest, ErrorsHaveTheirLineAndNoValue) {
  const auto file = parse_env_file("A='x\ny'\nhunter2\nB=\"a\"hunter2\nC=3\nD=\"hunter2\n", {});
  std::vector<unsigned> lines;
  for (const auto& error : file.errors) {
    lines.push_back(error.line);
    EXPECT_THAT(error.message, testing::Not(HasSubstr("hunter2")));
  }
  EXPECT_THAT(lines, testing::ElementsAre(3, 4, 6));
  EXPECT_EQ(file.variables.at("C").line, 5U);
}

TEST(EnvFileTest, ExpansionIsBounded) {
  std::string text = "A=x\n";
  for (int i = 0; i < 20; ++i)
    text += "A=${A}${A}\n";
  EXPECT_THAT(parse_env_file(text, {}).errors.at(0).message, HasSubstr("has more than"));
}

TEST(EnvFileTest, TheEnvironmentWinsOverTheFile) {
  const support::written_file file{"\xEF\xBB\xBFNUM_INTERNAL_WORKERS=7  # workers\r\nDEFAULT_MAX_STEPS=8\r\n"};
  const auto loaded = load_settings("", {{"DEFAULT_MAX_STEPS", "9"}}, {{"env-file", file.path()}});
  EXPECT_TRUE(loaded.ok());
  EXPECT_EQ(loaded.values.executor.workers, 7U);
  EXPECT_EQ(loaded.sources.at("executor.workers"), "environment NUM_INTERNAL_WORKERS (" + file.path() + ":1)");
  EXPECT_EQ(loaded.values.executor.max_steps, 9U);
  EXPECT_THAT(load_settings(file.path(), {}, {}).problems.at(0).message, HasSubstr("--env-file"));
  EXPECT_THAT(load_settings("", {}, {{"env-file", file.path() + ".missing"}}).problems.at(0).message,
              HasSubstr("cannot be read"));
}

TEST(EnvFileTest, LinesThatWerePassedOnUnparsedAreUnderstood) {
  const auto loaded = load_settings("",
                                    {{"TASK_RETENTION_MS", "7200000   # 2 hours"},
                                     {"TASK_CLEANUP_INTERVAL_MS", "60000\r"},
                                     {"AUTO_START_WORKERS", "\"False\" # later"},
                                     {"OVERWATCH_BACKUP_KEEP_DAILY", "030"},
                                     {"HC_AUTOMATION_API_KEY", "a #b\r"}},
                                    {});
  EXPECT_TRUE(loaded.ok());
  EXPECT_EQ(loaded.values.tasks.retention, std::chrono::hours{2});
  EXPECT_EQ(loaded.values.tasks.cleanup_interval, std::chrono::minutes{1});
  EXPECT_EQ(loaded.values.executor.auto_start, "false");
  EXPECT_EQ(loaded.values.backup.keep_daily, 30U);
  EXPECT_EQ(loaded.values.heady.api_key, "a #b");
}

} // namespace overwatch
