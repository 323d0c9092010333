#include "tests/snapshots/undo_fixture.hpp"

#include <atomic>
#include <filesystem>
#include <thread>

using namespace std::chrono_literals;

namespace overwatch::test {

TEST_F(UndoPathsTest, OtherWritersKeepTheirFilesAlsoAfterARestart) {
  write({{"/upload", "a"}});
  run_in_workflow({{"/conf", "1"}, {"/cache/page", "1"}});
  run("neighbour", "/prices", {{"/prices", "5"}});
  EXPECT_FALSE(store->drop("neighbour"));
  write({{"/uploads/b", "b"}});
  reopen(at.options());
  EXPECT_EQ(undo(undo_cause::cancel).outcome, undo_outcome::restored_with_alert);
  EXPECT_TRUE(remark.contains("removed 1 file that this task did not create ('" + tree("/cache/page"))) << remark;
  EXPECT_EQ(found(), with({{"/prices", "5"}, {"/upload", "a"}, {"/uploads/b", "b"}}));
  EXPECT_FALSE(exists(tree("/cache")));
}

TEST_F(UndoPathsTest, ItsOwnFilesAndThoseOfGitAndPythonRaiseNoAlert) {
  run("release", "", {{"/new.js", "1"}, {"/.git/HEAD", "1"}}, {workflow});
  run_in_workflow({{"/.git/ORIG_HEAD", "1"}, {"/conf", "1"}, {"/__pycache__/app.pyc", "1"}});
  EXPECT_EQ(undo(undo_cause::cancel, "release").outcome, undo_outcome::restored);
  EXPECT_EQ(found(), with({{"/version", "1"}}));
}

TEST_F(UndoPathsTest, TheRemarkNamesWhatOthersHaveChanged) {
  write({{"/prices", "5"}, {"/up/a", "a"}, {"/up/b", "b"}, {"/up/c", "c"}, {"/gone", "soon"}});
  run_in_workflow({});
  remove_all(tree("/gone"));
  EXPECT_EQ(undo(undo_cause::cancel).outcome, undo_outcome::restored);
  const auto first = remark;
  EXPECT_TRUE(first.contains("left 4 paths that others changed ('" + tree("/prices") + "', '" + tree("/up/a")))
    << first;
  reopen(at.options());
  undo(undo_cause::cancel);
  EXPECT_EQ(remark, first) << "a repetition";
}

TEST_F(UndoPathsTest, ACreatedDirectoryGoesWithTheFilesOfOthersOnceTheyAreKept) {
  run_in_workflow({{"/new/own", "1"}});
  write({{"/new/__pycache__/own.pyc", "a"}});
  EXPECT_EQ(undo(undo_cause::cancel).outcome, undo_outcome::restored_with_alert);
  EXPECT_FALSE(exists(tree("/new")));
  EXPECT_EQ(file_content(kept("/new/__pycache__/own.pyc")), "a");
  EXPECT_TRUE(remark.contains(tree("/new/__pycache__/own.pyc"))) << remark;
}

TEST_F(UndoPathsTest, AFileOfOthersThatCannotBeKeptStaysWithItsDirectory) {
  auto options = at.options();
  options.limits.max_bytes = 100'000;
  reopen(options);
  run_in_workflow({{"/new/own", "1"}});
  write({{"/new/film", std::string(200'000, 'f')}, {"/new/photo", "a"}});
  EXPECT_EQ(undo(undo_cause::cancel).outcome, undo_outcome::restored_with_alert);
  EXPECT_EQ(found(), with({{"/new/film", std::string(200'000, 'f')}}));
  EXPECT_EQ(file_content(kept("/new/photo")), "a");
  EXPECT_TRUE(remark.contains("remain in 1 directory that the work created ('" + tree("/new") + "')")) << remark;
}

TEST_F(UndoPathsTest, ACreatedDirectoryStaysIfATaskWithASnapshotHasWrittenThere) {
  run_in_workflow({{"/new/own", "1"}, {"/new/lib/own", "1"}});
  run("job", "/new/report", {{"/new/report", "r"}});
  write({{"/new/upload", "a"}, {"/new/lib/cache", "c"}});
  EXPECT_EQ(undo(undo_cause::cancel).outcome, undo_outcome::restored_with_alert);
  EXPECT_EQ(found(), with({{"/new/report", "r"}, {"/new/upload", "a"}}));
}

TEST_F(UndoPathsTest, ADirectoryThatReplacedAFileGoesToo) {
  run_later([this] { shell("rm conf; mkdir conf; echo 1 > conf/own"); });
  run_later([] {});
  write({{"/conf/cache", "c"}});
  EXPECT_EQ(undo(undo_cause::repair).outcome, undo_outcome::restored) << "a repair raises no alert";
  EXPECT_EQ(found(), with({}));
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
    ASSERT_EQ(result.decision.value_or(undo_decision{{}, undo_outcome::refused}).outcome,
              result.restored.error ? undo_outcome::restored : undo_outcome::restored_with_alert);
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
