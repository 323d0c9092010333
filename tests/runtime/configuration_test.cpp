#include "runtime/configuration.hpp"

#include "config/log/log.hpp"
#include "tests/support/process/scratch_directory.hpp"

#include <gmock/gmock.h>

#include <filesystem>
#include <unistd.h>

namespace overwatch {

namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class ConfigurationTest : public testing::Test {
protected:
  ConfigurationTest() {
    first.values.node.data_dir = directory.path();
    first.values.log.file = directory.path() + "/node.log";
    next = first;
    first.again = [this] { return next; };
  }
  ~ConfigurationTest() override { stop_logging(); }

  configuration make() {
    return {first, [this](const reread_settings& x) { used.push_back(x); }};
  }

  support::scratch_directory directory;
  load_result first, next;
  std::vector<reread_settings> used;
};

} // namespace

TEST_F(ConfigurationTest, PutsWhatIsNewIntoForce) {
  auto tested = make();
  next.values.tasks.retention = std::chrono::hours{1};
  next.values.http.port = 1;
  const auto& note = tested.reread();
  EXPECT_THAT(note.changed, ElementsAre("tasks.retention"));
  EXPECT_THAT(note.need_restart, ElementsAre("http.port"));
  EXPECT_EQ(describe(note), "needs a restart for http.port");
  ASSERT_EQ(used.size(), 1u);
  EXPECT_EQ(used[0].values.tasks.retention, std::chrono::hours{1});
  EXPECT_EQ(tested.current().tasks.retention, std::chrono::hours{1});
  EXPECT_THAT(tested.reread().changed, IsEmpty());
  EXPECT_EQ(used.size(), 1u);
}

TEST_F(ConfigurationTest, ErrorsChangeNothing) {
  auto tested = make();
  next.values.tasks.retention = std::chrono::hours{1};
  next.problems.push_back({"node.conf", 3, 1, "`x` is wrong"});
  const auto& note = tested.reread();
  EXPECT_THAT(note.problems, ElementsAre("node.conf:3:1: `x` is wrong"));
  EXPECT_EQ(describe(note), "keeps its previous configuration: node.conf:3:1: `x` is wrong");
  EXPECT_TRUE(used.empty());
  EXPECT_EQ(tested.current().tasks.retention, first.values.tasks.retention);
}

TEST_F(ConfigurationTest, LeavesANoteForWhoAsked) {
  auto tested = make();
  tested.offer();
  auto found = cli::find_reload_note(directory.path());
  ASSERT_TRUE(found);
  EXPECT_EQ(found->pid, ::getpid());
  EXPECT_EQ(found->times, 0u);
  next.values.log.level = "error";
  tested.reread();
  found = cli::find_reload_note(directory.path());
  ASSERT_TRUE(found);
  EXPECT_EQ(found->times, 1u);
  EXPECT_THAT(found->changed, ElementsAre("log.level"));
  EXPECT_FALSE(log_enabled(severity::warning));
}

TEST_F(ConfigurationTest, ALogThatWasMovedAwayBeginsAnew) {
  auto tested = make();
  start_logging(tested.current());
  std::filesystem::rename(directory.path() + "/node.log", directory.path() + "/node.log.1");
  tested.reread();
  stop_logging();
  EXPECT_GT(std::filesystem::file_size(directory.path() + "/node.log"), 0u);
}

} // namespace overwatch
