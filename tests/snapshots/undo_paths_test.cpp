#include "tests/snapshots/scratch.hpp"

#include <sys/stat.h>

#include <atomic>
#include <filesystem>
#include <thread>

using namespace std::chrono_literals;

namespace overwatch::test {

/// The release `deploy` has a snapshot of the whole tree, and has changed `version` from 0 to 1.
class UndoPathsTest : public SnapshotFixture {
protected:
  using files = std::map<std::string, std::string>;

  UndoPathsTest() : SnapshotFixture{scratch::place::memory} {
    make_directory(tree());
    write({{"/version", "0"}, {"/prices", "0"}, {"/conf", "0"}});
    run("deploy", "", {{"/version", "1"}}, {workflow});
  }

  void write(const files& all) {
    for (const auto& [path, text] : all) {
      std::filesystem::create_directories(std::filesystem::path{tree(path)}.parent_path());
      write_file(tree(path) + ".new", text); // the new inode shows the change, however coarse the clock is
      std::filesystem::rename(tree(path) + ".new", tree(path));
    }
  }

  /// An attempt with a snapshot, which is kept.
  void run(const std::string& name, const std::string& scope, const files& changes, const attempt_traits& traits = {}) {
    if (!traits.workflow.is_nil())
      store->begin_attempt(name, traits.workflow);
    capture(name, {tree(scope)});
    write(changes);
    store->end_attempt(name, traits);
    EXPECT_FALSE(store->keep(name, until_released));
  }

  /// A later task of the workflow, without a snapshot.
  void run_in_workflow(const files& changes) {
    store->begin_attempt("later", workflow);
    write(changes);
    store->end_attempt("later", {workflow});
  }

  undo_decision undo(undo_cause cause, const std::string& name = "deploy") {
    const auto result = store->undo(
      name, cause, [this](const std::string& x) { return x == compensated; }, [] { return false; });
    EXPECT_FALSE(result.restored.error) << result.restored.error.message;
    EXPECT_TRUE(result.decision) << "there is no record";
    return result.decision.value_or(undo_decision{});
  }

  files found() const {
    files result;
    for (const auto& x : std::filesystem::recursive_directory_iterator{tree()})
      if (x.is_regular_file())
        result[x.path().string().substr(tree().size())] = file_content(x.path());
    return result;
  }

  static files with(files changes) {
    changes.merge(files{{"/version", "0"}, {"/prices", "0"}, {"/conf", "0"}});
    return changes;
  }

  const task_id workflow{7, 1};
  std::string compensated;
};

TEST_F(UndoPathsTest, OtherWritersKeepTheirFilesAlsoAfterARestart) {
  write({{"/upload", "a"}});
  run_in_workflow({{"/conf", "1"}, {"/cache/page", "1"}});
  run("neighbour", "/prices", {{"/prices", "5"}});
  EXPECT_FALSE(store->drop("neighbour"));
  write({{"/uploads/b", "b"}});
  reopen(at.options());
  EXPECT_EQ(undo(undo_cause::cancel).outcome, undo_outcome::restored);
  EXPECT_EQ(found(), with({{"/prices", "5"}, {"/upload", "a"}, {"/uploads/b", "b"}}));
  EXPECT_FALSE(exists(tree("/cache")));
}

TEST_F(UndoPathsTest, ACreatedDirectoryStaysWithTheFilesOfOthers) {
  run_in_workflow({{"/new/own", "1"}});
  write({{"/new/upload", "a"}});
  EXPECT_EQ(undo(undo_cause::cancel).outcome, undo_outcome::restored);
  EXPECT_EQ(found(), with({{"/new/upload", "a"}}));
}

TEST_F(UndoPathsTest, ALaterTaskWithOneOfThePathsRefusesTheRestoreUntilItIsRolledBack) {
  run_in_workflow({{"/conf", "1"}});
  run("next", "", {{"/version", "2"}});
  for (const auto cause : {undo_cause::failure, undo_cause::cancel, undo_cause::repair}) {
    const auto decision = undo(cause);
    EXPECT_EQ(decision.outcome, undo_outcome::refused);
    EXPECT_EQ(decision.captures, std::vector<std::string>{"next"});
    EXPECT_EQ(decision.path, tree("/version"));
  }
  EXPECT_EQ(found(), with({{"/version", "2"}, {"/conf", "1"}}));
  EXPECT_EQ(undo(undo_cause::cancel, "next").outcome, undo_outcome::restored);
  EXPECT_EQ(undo(undo_cause::cancel).outcome, undo_outcome::restored);
  EXPECT_EQ(found(), with({}));
}

TEST_F(UndoPathsTest, ACancelOfRewrittenWorkHasNothingToDo) {
  run_in_workflow({{"/lib/code", "1"}});
  run("next", "", {{"/version", "2"}, {"/lib/code", "2"}});
  EXPECT_EQ(undo(undo_cause::failure).outcome, undo_outcome::refused);
  EXPECT_EQ(undo(undo_cause::cancel).outcome, undo_outcome::superseded);
  EXPECT_EQ(found(), with({{"/version", "2"}, {"/lib/code", "2"}}));
}

TEST_F(UndoPathsTest, ALaterTaskWithThePathsInItsScopeLeavesDoubt) {
  run("reader", "", {});
  run("next", "", {{"/conf", "2"}});
  EXPECT_EQ(undo(undo_cause::cancel).outcome, undo_outcome::refused);
  const auto decision = undo(undo_cause::failure);
  EXPECT_EQ(decision.outcome, undo_outcome::restored_with_alert);
  EXPECT_EQ(decision.captures, std::vector<std::string>{"next"});
  EXPECT_EQ(found(), with({{"/conf", "2"}}));
}

TEST_F(UndoPathsTest, AServiceThatRewritesAPathHasTheWholeScopeRestoredAfterAFailure) {
  run("neighbour", "/prices", {{"/prices", "5"}});
  write({{"/version", "service"}, {"/conf", "service"}, {"/upload", "a"}});
  EXPECT_EQ(undo(undo_cause::cancel).outcome, undo_outcome::refused);
  const auto decision = undo(undo_cause::failure);
  EXPECT_EQ(decision.conflict, undo_conflict::other_changed_path);
  EXPECT_EQ(decision.outcome, undo_outcome::restored_with_alert);
  EXPECT_EQ(found(), with({{"/prices", "5"}}));
}

TEST_F(UndoPathsTest, AFailedAttemptAndItsRestoreAreNoChange) {
  capture("next", {tree()});
  write({{"/version", "2"}, {"/conf", "2"}});
  store->end_attempt("next", {});
  restore("next");
  restore("next"); // as after a leader change
  EXPECT_FALSE(store->drop("next"));
  EXPECT_EQ(undo(undo_cause::cancel).outcome, undo_outcome::restored);
  EXPECT_EQ(found(), with({}));
}

TEST_F(UndoPathsTest, ARolledBackTaskHidesNoEarlierChangeOfTheService) {
  write({{"/version", "service"}});
  run("next", "", {{"/version", "2"}});
  restore("next");
  EXPECT_EQ(undo(undo_cause::cancel).conflict, undo_conflict::other_changed_path);
}

TEST_F(UndoPathsTest, TheWorkflowsOwnUndosAreNoChange) {
  run("second", "", {{"/version", "2"}}, {workflow});
  run("third", "", {{"/prices", "3"}}, {workflow, true});
  run_in_workflow({{"/conf", "2"}, {"/version", "3"}});
  for (const auto* name : {"second", "deploy"})
    EXPECT_EQ(undo(undo_cause::cancel, name).outcome, undo_outcome::restored) << name;
  EXPECT_EQ(found(), with({}));
}

TEST_F(UndoPathsTest, ACompensatedTaskIsNoChange) {
  run("next", "", {{"/version", "2"}}, {{}, true});
  write({{"/version", "1"}});
  compensated = "next";
  EXPECT_EQ(undo(undo_cause::cancel).outcome, undo_outcome::restored);
  EXPECT_EQ(found(), with({}));
}

TEST_F(UndoPathsTest, ARepairDoesNotBringARolledBackReleaseBack) {
  run("repair", "", {}, {{}, false, true});
  EXPECT_FALSE(store->keep("repair", now() + 1h));
  EXPECT_EQ(undo(undo_cause::failure).outcome, undo_outcome::restored);
  EXPECT_EQ(undo(undo_cause::repair, "repair").outcome, undo_outcome::restored);
  EXPECT_EQ(found(), with({}));
}

TEST_F(UndoPathsTest, TheRestoreOfAnEarlierSnapshotIsAChange) {
  run("next", "", {{"/version", "2"}});
  restore("deploy");
  EXPECT_EQ(undo(undo_cause::failure, "next").captures, std::vector<std::string>{"deploy"});
  EXPECT_EQ(found(), with({}));
}

TEST_F(UndoPathsTest, ARunningNeighbourAddsNoPathAndRemovesNone) {
  store->begin_attempt("test", workflow);
  write({{"/conf", "1"}});
  capture("neighbour", {tree("/prices"), tree("/conf")});
  write({{"/prices", "5"}});
  store->end_attempt("test", {workflow});
  store->end_attempt("neighbour", {});
  EXPECT_EQ(undo(undo_cause::failure).conflict, undo_conflict::task_changed_scope);
  EXPECT_EQ(found(), with({{"/prices", "5"}}));
}

TEST_F(UndoPathsTest, ADatabaseAndItsCompanionsAreOnePath) {
  const std::string header{"SQLite format 3\0", 16};
  write({{"/db", header + "old"}});
  run("migrate", "", {{"/db", header + "new"}});
  write({{"/db-wal", "rows"}});
  const auto refused = undo(undo_cause::cancel, "migrate");
  EXPECT_EQ(refused.outcome, undo_outcome::refused);
  EXPECT_EQ(refused.path, tree("/db"));
  undo(undo_cause::failure, "migrate");
  EXPECT_EQ(found(), with({{"/version", "1"}, {"/db", header + "old"}}));
}

TEST_F(UndoPathsTest, AGitRepositoryIsOnePath) {
  write({{"/.git/HEAD", "old"}});
  run("pull", "", {{"/.git/objects/commit", "new"}});
  write({{"/.git/refs/tags/candidate", "commit"}});
  EXPECT_EQ(undo(undo_cause::cancel, "pull").outcome, undo_outcome::refused);
}

TEST_F(UndoPathsTest, ReadersAndBackupsChangeNothing) {
  const std::string header{"SQLite format 3\0", 16};
  write({{"/db", header + "old"}, {"/.git/index", "old"}});
  run("migrate", "", {{"/db", header + "new"}, {"/.git/index", "new"}, {"/conf", "new"}});
  write({{"/db-wal", ""}, {"/db-shm", "reader"}, {"/.git/index", "refreshed"}});
  const auto ctime = [this] {
    struct stat st {};
    EXPECT_EQ(::stat(tree("/conf").c_str(), &st), 0);
    return std::pair{st.st_ctim.tv_sec, st.st_ctim.tv_nsec};
  };
  for (const auto before = ctime(); ctime() == before;) { // the clock of file times is coarse
    std::filesystem::remove(at.data("/backup"));
    std::filesystem::create_hard_link(tree("/conf"), at.data("/backup"));
  }
  EXPECT_EQ(undo(undo_cause::cancel, "migrate").outcome, undo_outcome::restored);
  EXPECT_EQ(found(), with({{"/version", "1"}, {"/db", header + "old"}, {"/db-wal", ""}, {"/.git/index", "old"}}));
}

TEST_F(UndoPathsTest, ARepeatedUndoChangesNothing) {
  undo(undo_cause::cancel);
  write({{"/version", "offline work"}});
  reopen(at.options());
  EXPECT_EQ(undo(undo_cause::failure).outcome, undo_outcome::restored);
  EXPECT_EQ(found(), with({{"/version", "offline work"}}));
}

TEST_F(UndoPathsTest, AnInterruptedUndoIsNotTakenForAnotherWriter) {
  run_in_workflow({{"/conf", "1"}, {"/a/new", "1"}});
  write({{"/upload", "a"}});
  for (int checks = 1;; ++checks) {
    const auto result = store->undo(
      "deploy", undo_cause::cancel, [](const auto&) { return false; },
      [left = checks]() mutable { return --left <= 0; });
    ASSERT_EQ(result.decision.value_or(undo_decision{{}, undo_outcome::refused}).outcome, undo_outcome::restored);
    if (!result.restored.error)
      break;
    reopen(at.options());
  }
  EXPECT_EQ(found(), with({{"/upload", "a"}}));
}

TEST_F(UndoPathsTest, ASnapshotThatOnlyAnOperatorCanRestoreHasNoRecord) {
  EXPECT_FALSE(store->keep("deploy", now() + 1h));
  EXPECT_FALSE(store->undo("deploy", undo_cause::failure, {}, [] { return false; }).decision);
  EXPECT_TRUE(std::filesystem::is_empty(at.store() + "/paths.d"));
}

TEST_F(UndoPathsTest, AJobThatRunsOftenDoesNotMakeTheRecordGrow) {
  uintmax_t size = 0;
  for (int i = 0; i < 30; ++i) {
    run("job-" + std::to_string(i), "/prices", {{"/prices", std::to_string(i)}});
    EXPECT_FALSE(store->drop("job-" + std::to_string(i)));
    write({{"/prices", "service"}});
    size = i == 3 ? std::filesystem::file_size(at.store() + "/paths.d/deploy") : size;
  }
  EXPECT_LE(std::filesystem::file_size(at.store() + "/paths.d/deploy"), size + 2);
}

TEST_F(UndoPathsTest, FilesThatVanishDuringAScanAreNoError) {
  std::atomic<bool> is_over{false};
  std::thread service{[&] {
    while (!is_over) {
      make_directory(tree("/tmp"));
      write_file(tree("/tmp/session"), "x");
      remove_all(tree("/tmp"));
    }
  }};
  for (int i = 0; i < 200; ++i)
    run_in_workflow({});
  is_over = true;
  service.join();
  undo(undo_cause::failure);
  EXPECT_EQ(found(), with({}));
}

} // namespace overwatch::test
