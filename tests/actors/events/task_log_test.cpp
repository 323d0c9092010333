#include "actors/events/task_log.hpp"
#include "actors/state/documents/log_level_setting.hpp"
#include "config/log/log.hpp"
#include "config/settings/settings.hpp"
#include "tests/support/temporary_directory.hpp"

#include <gmock/gmock.h>

namespace overwatch::test {

using testing::HasSubstr;

namespace {

class TaskLogTest : public testing::Test {
protected:
  TaskLogTest() {
    settings values;
    values.log.file = file_;
    values.log.format = "text";
    values.log.level = "debug";
    start_logging(values);
  }
  ~TaskLogTest() override { stop_logging(); }

  /// What the log has for a change in entry 12, behind that of another task.
  std::string line_of(const task_change& change) {
    applied_entry entry;
    entry.index = 12;
    entry.changes = {ended(task_status::completed), change};
    log_changes(entry);
    stop_logging();
    return support::file_content(file_);
  }

  static task_change ended(task_status status) {
    task_change x;
    x.kind = change_kind::ended;
    x.spec = std::make_shared<task_spec>();
    x.before = task_status::running;
    x.state.status = status;
    x.state.execution = std::chrono::milliseconds{1250};
    return x;
  }

  test::temporary_directory directory_;
  std::string file_ = directory_.inside("node.log");
};

} // namespace

TEST_F(TaskLogTest, AnEndHasItsExecutionTimeAndTheCursorOfItsEvent) {
  EXPECT_THAT(line_of(ended(task_status::completed)), HasSubstr(" cursor=0.12.1 execution_time=1.250000"));
}

TEST_F(TaskLogTest, AFailureComesAfterItsViolation) {
  auto failed = ended(task_status::failed);
  failed.state.error = {violation::exception, "broke"};
  EXPECT_THAT(line_of(failed), HasSubstr(" cursor=0.12.2 execution_time=1.250000"));
}

TEST_F(TaskLogTest, TheSettingIsStrongerThanTheConfiguration) {
  follow_log_level({{"log.level", "error"}}, "debug");
  EXPECT_FALSE(log_enabled(severity::warning));
  follow_log_level({{"retention", "5"}}, "warning");
  EXPECT_TRUE(log_enabled(severity::warning));
  EXPECT_FALSE(log_enabled(severity::info));
}

} // namespace overwatch::test
