#include "runtime/monitoring/monitors/tree_size.hpp"
#include "tests/monitoring/monitors/looking.hpp"
#include "tests/support/process/program_run.hpp"
#include "tests/support/process/scratch_directory.hpp"

#include <sqlite3.h>

#include <filesystem>
#include <fstream>

using namespace overwatch;
using namespace overwatch::test;
using testing::HasSubstr;
namespace fs = std::filesystem;

namespace {

/// Sum of the sizes of all files, as `find` sees them.
double find_bytes(const std::string& directory) {
  auto command = "find '" + directory + "' -type f -printf '%s\\n' | awk '{ sum += $1 } END { print sum + 0 }'";
  return std::stod(support::run_program({"sh", "-c", command}).output);
}

void fill(const std::string& directory, int files, size_t bytes) {
  fs::create_directories(directory + "/deep/er");
  for (int i = 0; i < files; ++i)
    std::ofstream{directory + (i % 2 == 0 ? "/deep/" : "/deep/er/") + std::to_string(i)} << std::string(bytes, 'x');
}

/// An agent with a directory of its own at the usual place.
struct agent_directory {
  agent_directory() { fs::create_directory(path); }
  ~agent_directory() { fs::remove_all(path); }

  std::string id = "overwatch-test-" + std::to_string(::getpid());
  std::string path = "/tmp/agent_" + id;
};

} // namespace

TEST(WorkspaceProbeTest, AgentsAreFoundByNameAndByPattern) {
  agent_directory agent;
  fill(agent.path, 10, 200'000);
  auto found = only(make(definition_of(monitor_kind::agent, agent.id))->look(usual_limit));
  EXPECT_EQ(found.resource_id, agent.id);
  EXPECT_EQ(number(found, "agent_active"), 1);
  EXPECT_DOUBLE_EQ(number(found, "workspace_size_mb"), find_bytes(agent.path) / (1024 * 1024));
  EXPECT_FALSE(has(found, "git_repository_valid")) << "it has none, and needs none";

  auto probe =
    make(definition_of(monitor_kind::agent, "/tmp/agent_overwatch-test-" + std::to_string(::getpid()) + "*"));
  EXPECT_EQ(only(probe->look(usual_limit)).resource_id, agent.id);
  fs::remove_all(agent.path);
  EXPECT_TRUE(probe->look(usual_limit).empty()) << "it went with its directory";
  found = only(make(definition_of(monitor_kind::agent, agent.id))->look(usual_limit));
  EXPECT_EQ(number(found, "agent_active"), 0) << "it was asked for by name";
}

TEST(WorkspaceProbeTest, WorkspacesNeedARepository) {
  support::scratch_directory here;
  auto found = only(make(definition_of(monitor_kind::workspace, here.path()))->look(usual_limit));
  EXPECT_EQ(found.resource_id, here.path());
  EXPECT_EQ(number(found, "workspace_exists"), 1);
  EXPECT_EQ(number(found, "git_repository_valid"), 0);
  EXPECT_THAT(reading(found, "git_repository_valid").note, HasSubstr("is not a Git repository"));
  found = only(make(definition_of(monitor_kind::workspace, here.path(), {{"git", "ignored"}}))->look(usual_limit));
  EXPECT_FALSE(has(found, "git_repository_valid"));
  found = only(make(definition_of(monitor_kind::workspace, here.path() + "/none"))->look(usual_limit));
  EXPECT_EQ(number(found, "workspace_exists"), 0);
}

TEST(WorkspaceProbeTest, DatabaseOfAWorkspaceIsOpened) {
  support::scratch_directory here;
  auto probe = make(definition_of(monitor_kind::workspace, here.path(), {{"database", "state.db"}}));
  auto found = only(probe->look(usual_limit));
  EXPECT_EQ(number(found, "database_reachable"), 0);
  EXPECT_THAT(reading(found, "database_reachable").note, HasSubstr("does not exist"));
  sqlite3* database = nullptr;
  sqlite3_open((here.path() + "/state.db").c_str(), &database);
  EXPECT_EQ(sqlite3_exec(database, "CREATE TABLE a(b)", nullptr, nullptr, nullptr), SQLITE_OK);
  sqlite3_close(database);
  EXPECT_EQ(number(only(probe->look(usual_limit)), "database_reachable"), 1);
}

TEST(WorkspaceProbeTest, SizeIsNotTakenAtEveryLook) {
  support::scratch_directory here;
  fill(here.path(), 2, 1024 * 1024);
  auto probe = make(definition_of(monitor_kind::workspace, here.path(), {{"size-every", "1h"}}));
  EXPECT_DOUBLE_EQ(number(only(probe->look(usual_limit)), "workspace_size_mb"), 2);
  fill(here.path(), 4, 1024 * 1024);
  EXPECT_DOUBLE_EQ(number(only(probe->look(usual_limit)), "workspace_size_mb"), 2);
  auto never = definition_of(monitor_kind::workspace, here.path(), {{"size-every", "0"}});
  EXPECT_FALSE(has(only(make(never)->look(usual_limit)), "workspace_size_mb"));
}

TEST(WorkspaceProbeTest, ADirectoryThatWasMadeAnewIsMeasuredAnew) {
  support::scratch_directory here;
  auto path = here.path() + "/project";
  fill(path, 2, 1024 * 1024);
  auto probe = make(definition_of(monitor_kind::workspace, path, {{"size-every", "1h"}}));
  EXPECT_DOUBLE_EQ(number(only(probe->look(usual_limit)), "workspace_size_mb"), 2);
  fs::remove_all(path);
  EXPECT_EQ(number(only(probe->look(usual_limit)), "workspace_exists"), 0);
  fill(path, 1, 1024 * 1024);
  EXPECT_DOUBLE_EQ(number(only(probe->look(usual_limit)), "workspace_size_mb"), 1);
}

TEST(TreeSizeTest, LargeTreesTakeSeveralSteps) {
  support::scratch_directory here;
  fill(here.path(), 4, 1000);
  fs::create_directory_symlink(here.path(), here.path() + "/deep/again");
  monitors::tree_size size;
  size.begin(here.path());
  int steps = 0;
  for (; size.counting(); ++steps) {
    EXPECT_FALSE(size.bytes());
    size.go_on({}); // the time is over at once
  }
  EXPECT_EQ(steps, 3) << "one for each directory";
  EXPECT_EQ(size.bytes(), 4000u);
}
