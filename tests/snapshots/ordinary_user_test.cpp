#include "tests/snapshots/scratch.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <format>
#include <fstream>

/// The node runs as an ordinary user, and the tree belongs to another user and to the node's group.
namespace overwatch::test {

class OrdinaryUserTest : public SnapshotFixture {
protected:
  static constexpr uid_t web_user = 33;
  static constexpr gid_t node_group = 65534;

  void SetUp() override {
    if (::geteuid() != 0)
      GTEST_SKIP() << "needs root to make another's file";
    ASSERT_EQ(::chmod(at.path().c_str(), 0777), 0);
    make_directory(tree("/static"));
    write_file(tree("/static/settings"), "good");
    share(tree(), 02775);
    share(tree("/static"), 02775);
    share(settings, 0664);
  }

  static void share(const std::string& path, mode_t mode, uid_t owner = web_user) {
    ASSERT_EQ(::chown(path.c_str(), owner, node_group), 0);
    ASSERT_EQ(::chmod(path.c_str(), mode), 0);
  }

  /// Returns the restore's remark, or its error after "failed: ".
  std::string roll_back(const std::function<void()>& work) {
    return run_as_nobody([&] {
      auto error = store->capture("one", {{tree()}, {}}, {}).error;
      work();
      error = error ? error : store->restore("one", {}).error;
      return (error ? "failed: " : "") + error.message;
    });
  }

  static std::string owner_and_mode(const std::string& path) {
    struct stat st {};
    EXPECT_EQ(::stat(path.c_str(), &st), 0);
    return std::format("{} {:o}", st.st_uid, st.st_mode & 07777U);
  }

  const std::string settings = tree("/static/settings");
};

TEST_F(OrdinaryUserTest, AGroupWritableFileIsRestoredInPlace) {
  for (const mode_t directory : {02775U, 0755U, 01777U}) {
    share(tree("/static"), directory);
    remove_all(at.store());
    const auto said = roll_back([this] { std::ofstream{settings} << "broken for good"; });
    EXPECT_EQ(said, "the files that the restore displaced are kept in '" + at.store() + "/kept.d/one'");
    EXPECT_EQ(file_content(settings) + ' ' + owner_and_mode(settings), "good 33 664");
    EXPECT_EQ(file_content(at.store() + "/kept.d/one" + settings), "broken for good");
  }
}

TEST_F(OrdinaryUserTest, WhatItHasDeletedComesBackAsItsOwnWithoutTheSetuidBit) {
  share(settings, 04775);
  const auto said = roll_back([this] { std::filesystem::remove_all(tree("/static")); });
  EXPECT_TRUE(said.starts_with("the node's user may not restore the owner or the mode of 2 paths")) << said;
  EXPECT_EQ(file_content(settings) + ' ' + owner_and_mode(settings), "good 65534 775");
  EXPECT_EQ(owner_and_mode(tree("/static")), "65534 2775");
}

TEST_F(OrdinaryUserTest, AFileThatOnlyItsOwnerCanWriteIsNotTakenFromThatOwner) {
  share(settings, 0644);
  EXPECT_EQ(run_as_nobody([this] { return store->capture("one", {{tree()}, {}}, {}).error.message; }), "");
  std::ofstream{settings} << "by its owner";
  const auto said = run_as_nobody([this] { return store->restore("one", {}).error.message; });
  EXPECT_TRUE(said.starts_with("cannot restore the owner of '" + settings + "'")) << said;
  EXPECT_EQ(owner_and_mode(settings), "33 644");
}

} // namespace overwatch::test
