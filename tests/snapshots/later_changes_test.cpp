#include "tests/snapshots/scratch.hpp"

#include <filesystem>

using namespace std::chrono_literals;

namespace overwatch::test {

/// The snapshot `first` is kept. Its attempt has changed `tree/app/version`.
class LaterChangesTest : public SnapshotFixture {
protected:
  using names = std::vector<std::string>;

  LaterChangesTest() {
    make_directory(tree("/app"));
    write_file(tree("/app/version"), "0");
    std::filesystem::create_directory_symlink("app", tree("/current"));
    capture("first", {tree("/current/")});
    write_file(tree("/app/version"), "1");
    keep("first");
  }

  void keep(const std::string& name) { EXPECT_FALSE(store->keep(name, now() + 1h)); }

  /// An attempt that writes a file, and whose snapshot is not kept.
  void complete(const std::string& name, const std::string& scope, const std::string& file) {
    capture(name, {tree(scope)});
    write_file(tree(file), name);
    EXPECT_FALSE(store->drop(name));
  }

  names later_changes(const std::string& name = "first") {
    names result;
    EXPECT_FALSE(store->list_later_changes(name, result));
    return result;
  }
};

TEST_F(LaterChangesTest, AChangeOfALinksTargetIsKnownAfterARestart) {
  complete("second", "/app", "/app/upload");
  EXPECT_EQ(later_changes(), names{"second"});
  reopen(at.options());
  EXPECT_EQ(later_changes(), names{"second"});
}

TEST_F(LaterChangesTest, AnAttemptThatChangesNothingInTheScopeDoesNotCount) {
  capture("reader", {tree("/app")});
  EXPECT_FALSE(store->drop("reader"));
  complete("neighbour", "", "/other");
  write_file(tree("/app/log"), "not by a task");
  EXPECT_EQ(later_changes(), names{});
}

TEST_F(LaterChangesTest, AnAttemptCountsBeforeItsSnapshotIsReleased) {
  capture("second", {tree("/app")});
  EXPECT_EQ(later_changes(), names{});
  remove_all(tree("/app/version"));
  EXPECT_EQ(later_changes(), names{"second"});
}

TEST_F(LaterChangesTest, ARestoredAttemptNoLongerCounts) {
  capture("second", {tree("/app")});
  write_file(tree("/app/version"), "second");
  keep("second");
  EXPECT_EQ(later_changes(), names{"second"});
  EXPECT_EQ(later_changes("second"), names{}) << "an earlier change is no later one";
  restore("second");
  EXPECT_FALSE(store->drop("second"));
  reopen(at.options());
  EXPECT_EQ(later_changes(), names{});
}

TEST_F(LaterChangesTest, ManyChangesOutsideTheScopeDoNotCount) {
  for (const std::string folder : {"/", "/app/"}) {
    capture("second", {tree()});
    for (int i = 0; i < 100; ++i)
      write_file(tree(folder + std::to_string(i)), "new");
    EXPECT_FALSE(store->drop("second"));
    EXPECT_EQ(later_changes(), folder == "/" ? names{} : names{"second"});
  }
}

TEST_F(LaterChangesTest, ASecondReleaseOfTheSameVersionIsAChange) {
  capture("second", {tree("/app")});
  write_file(tree("/app/version"), "1");
  EXPECT_FALSE(store->drop("second"));
  EXPECT_EQ(later_changes(), names{"second"});
}

TEST_F(LaterChangesTest, ALinkThatIsSetAgainIsAChange) {
  capture("second", {tree("/current")});
  std::filesystem::create_directory_symlink("app", tree("/next"));
  std::filesystem::rename(tree("/next"), tree("/current"));
  EXPECT_FALSE(store->drop("second"));
  EXPECT_EQ(later_changes(), names{"second"});
}

TEST_F(LaterChangesTest, TheRestoreOfAnOlderSnapshotIsALaterChange) {
  capture("second", {tree("/app")});
  keep("second");
  restore("first");
  EXPECT_FALSE(store->drop("first"));
  reopen(at.options());
  EXPECT_EQ(later_changes("second"), names{"first"});
}

// A service may write behind a link of a release's directory at any time. That must not block the target's rollback.
TEST_F(LaterChangesTest, AWriteBehindALinkCountsOnlyIfTheSnapshotNamesThatLink) {
  make_directory(tree("/site"));
  std::filesystem::create_directory_symlink("../app", tree("/site/shared"));
  for (const std::string scope : {"/site", "/site/shared/"}) {
    capture("second", {tree(scope)});
    write_file(tree("/app/version"), scope);
    EXPECT_FALSE(store->drop("second"));
    EXPECT_EQ(later_changes(), scope == "/site" ? names{} : names{"second"});
  }
}

TEST_F(LaterChangesTest, RecordsEndWithTheLastSnapshotThatNeedsThem) {
  complete("second", "/app", "/app/version");
  EXPECT_FALSE(std::filesystem::is_empty(at.store() + "/changes.d"));
  EXPECT_FALSE(store->drop("first"));
  complete("third", "/app", "/app/version");
  EXPECT_TRUE(std::filesystem::is_empty(at.store() + "/changes.d"));
}

} // namespace overwatch::test
