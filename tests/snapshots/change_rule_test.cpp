#include "config/fs/durable_files.hpp"
#include "messages/codec.hpp"
#include "runtime/snapshots/scan.hpp"
#include "tests/snapshots/undo_fixture.hpp"

/// What counts as a change of a file.
namespace overwatch::test {

class ChangeRuleTest : public UndoPathsTest {
protected:
  /// Writes in place and keeps the mtime, like `cp -a` from a reproducible build.
  void install(const std::string& path, const std::string& text) const {
    shell("printf " + text + " > ." + path + "; touch -d 1985-10-26 ." + path);
  }

  void chown_and_link() const { shell("chown -R $(id -u):$(id -g) .; rm -rf ../backup; cp -al . ../backup"); }

  void git(const std::string& script) const {
    shell("export HOME=/nonexistent GIT_AUTHOR_NAME=a GIT_AUTHOR_EMAIL=a@b GIT_COMMITTER_NAME=a "
          "GIT_COMMITTER_EMAIL=a@b; " +
          script);
  }

  /// `app` is a clone at v1 of `origin`, which is outside the tree.
  void clone(const std::string& options = {}) const {
    git("git init -q " + options +
        " ../origin; cd ../origin; for v in v1 v2; do printf $v > code; mkdir -p lib; echo $v > lib/$v; git add .; "
        "git commit -qm $v; git tag $v; done; git clone -q . ../tree/app; git -C ../tree/app checkout -q v1");
  }

  void read_and_fetch(const std::string& tag) const {
    git("git -C ../origin commit -qm more --allow-empty; git -C ../origin tag " + tag +
        "; cd app; git fetch -q; rm .git/index; git read-tree HEAD; git status");
  }
};

TEST_F(ChangeRuleTest, ANewCtimeAloneIsNoChange) {
  run_with("release", [this] {
    write({{"/conf", "1"}});
    chown_and_link();
  });
  write({{"/upload", "a"}, {"/prices", "5"}});
  run_later([this] { chown_and_link(); });
  chown_and_link();
  reopen(at.options());
  EXPECT_EQ(undo(undo_cause::cancel, "release").outcome, undo_outcome::restored);
  EXPECT_EQ(found(), with({{"/version", "1"}, {"/prices", "5"}, {"/upload", "a"}}));
}

TEST_F(ChangeRuleTest, AWriteOfTheWorkflowThatKeepsSizeAndMtimeIsRestored) {
  install("/conf", "1.0.1");
  run_with("release", [] {});
  run_later([this] { install("/conf", "1.0.2"); });
  EXPECT_EQ(undo(undo_cause::failure, "release").outcome, undo_outcome::restored);
  EXPECT_EQ(file_content(tree("/conf")), "1.0.1");
}

TEST_F(ChangeRuleTest, SuchAWriteOfOthersIsAConflict) {
  install("/conf", "1.0.1");
  run_with("release", [this] { install("/conf", "1.0.2"); });
  reopen(at.options());
  install("/conf", "1.0.3");
  EXPECT_EQ(undo(undo_cause::cancel, "release").conflict, undo_conflict::other_changed_path);
  EXPECT_EQ(file_content(tree("/conf")), "1.0.3");
}

TEST_F(ChangeRuleTest, ARecordOfRelease080IsStillUsed) {
  std::map<std::string, uint64_t> seen;
  const auto scan = snapshots::scan(snapshots::root_set{{at.data()}}, {tree("/version")}, {}, at.store(), {});
  seen[tree("/version")] = snapshots::status_of(scan.entries.at(0));
  using texts = std::vector<std::string>;
  std::string bytes;
  encoder{bytes}(1U, workflow, false, texts{tree()}, texts{}, seen, false, false, texts{tree("/version")}, texts{}, 1U);
  ASSERT_TRUE(write_atomically(at.store() + "/paths.d/deploy", bytes));
  reopen(at.options());
  write({{"/upload", "a"}});
  EXPECT_EQ(undo(undo_cause::cancel).outcome, undo_outcome::restored);
  EXPECT_EQ(found(), with({{"/upload", "a"}}));
}

TEST_F(ChangeRuleTest, StatusAndFetchOfOthersAreNoConflict) {
  clone();
  run_with("release", [this] { git("git -C app checkout -q v2"); });
  read_and_fetch("v3");
  EXPECT_EQ(undo(undo_cause::cancel, "release").outcome, undo_outcome::restored);
  git("cd app; git fsck; test $(git describe --tags) = v1; test -z \"$(git status --porcelain)\"");
}

TEST_F(ChangeRuleTest, TheHousekeepingAfterAFetchIsNoConflict) {
  clone();
  run_with("release", [this] { git("git -C app checkout -q v2"); });
  read_and_fetch("v3");
  git("git -C app gc -q");
  EXPECT_EQ(undo(undo_cause::cancel, "release").outcome, undo_outcome::restored);
  git("cd app; git fsck; test $(git describe --tags) = v1");
}

TEST_F(ChangeRuleTest, StatusAndFetchOfTheWorkflowDoNotMakeTheRepositoryItsPath) {
  clone();
  run_with("release", [this] { read_and_fetch("v3"); });
  run_later([this] { read_and_fetch("v4"); });
  git("git -C app checkout -q v2");
  EXPECT_EQ(undo(undo_cause::cancel, "release").outcome, undo_outcome::restored);
  git("cd app; git fsck; test $(git describe --tags) = v2");
}

TEST_F(ChangeRuleTest, EveryOtherUseOfARepositoryIsAConflict) {
  clone();
  for (const std::string command : {"tag candidate", "commit -qm fix --allow-empty", "config a.b c"}) {
    run_with("release", [this] { git("git -C app config release.running yes"); });
    git("git -C app " + command);
    EXPECT_EQ(undo(undo_cause::cancel, "release").path, tree("/app/.git")) << command;
    EXPECT_FALSE(store->drop("release"));
  }
}

TEST_F(ChangeRuleTest, WhatIsStagedCountsInEveryFormatOfTheIndex) {
  for (const auto& [options, version] : {std::pair{"", "2"}, {"", "4"}, {"--object-format=sha256", "2"}}) {
    shell("rm -rf app ../origin");
    clone(options);
    git(std::string{"git -C app update-index --index-version "} + version);
    run_with("release", [this] { git("git -C app checkout -q v2 -- ."); });
    EXPECT_EQ(undo(undo_cause::cancel, "release").outcome, undo_outcome::restored);
    git("cd app; test $(cat code) = v1; test -z \"$(git status --porcelain)\"");
    EXPECT_FALSE(store->drop("release"));
  }
}

} // namespace overwatch::test
