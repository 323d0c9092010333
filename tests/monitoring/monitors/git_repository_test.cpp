#include "runtime/monitoring/monitors/git_repository.hpp"

#include "tests/support/process/program_run.hpp"
#include "tests/support/process/scratch_directory.hpp"

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>

using namespace overwatch;
using namespace overwatch::monitors;
using testing::HasSubstr;

namespace {

class GitRepositoryTest : public testing::Test {
protected:
  void SetUp() override {
    if (support::run_program({"sh", "-c", "command -v git"}).exit_status != 0)
      GTEST_SKIP() << "needs git";
    git({"init", "--quiet", "--initial-branch=main", path("a")});
    EXPECT_EQ(git_fault(path("a")), "") << "without a commit it is valid, too";
    git(
      {"-C", path("a"), "-c", "user.name=a", "-c", "user.email=a@b", "commit", "--quiet", "--allow-empty", "-m", "a"});
  }

  void git(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), "git");
    auto end = support::run_program(arguments);
    ASSERT_EQ(end.exit_status, 0) << end.output;
  }

  std::string path(const std::string& name) const { return here.path() + "/" + name; }

  support::scratch_directory here;
};

} // namespace

TEST_F(GitRepositoryTest, WhatGitMakesIsValid) {
  EXPECT_EQ(git_fault(path("a")), "");
  git({"-C", path("a"), "pack-refs", "--all"});
  EXPECT_EQ(git_fault(path("a")), "") << "the branch is packed";
  git({"clone", "--quiet", "--bare", path("a"), path("bare")});
  EXPECT_EQ(git_fault(path("bare")), "");
  git({"-C", path("bare"), "worktree", "add", "--quiet", "--detach", path("tree")});
  EXPECT_EQ(git_fault(path("tree")), "");
  std::filesystem::remove_all(path("bare"));
  EXPECT_THAT(git_fault(path("tree")), HasSubstr("does not exist"));
}

TEST_F(GitRepositoryTest, DamageIsNamed) {
  std::ofstream{path("a/.git/refs/heads/main")} << "";
  EXPECT_THAT(git_fault(path("a")), HasSubstr("refs/heads/main is corrupt"));
  std::ofstream{path("a/.git/HEAD")} << "";
  EXPECT_THAT(git_fault(path("a")), HasSubstr("HEAD is corrupt"));
  std::filesystem::remove_all(path("a/.git/objects"));
  EXPECT_THAT(git_fault(path("a")), HasSubstr("objects does not exist"));
  EXPECT_FALSE(has_git_repository(here.path()));
  EXPECT_THAT(git_fault(here.path()), HasSubstr("is not a Git repository"));
}
