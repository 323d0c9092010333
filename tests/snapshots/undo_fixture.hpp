#pragma once

#include "tests/snapshots/scratch.hpp"
#include "tests/support/process/program_run.hpp"

#include <filesystem>
#include <map>
#include <string>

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
    run_later([&] { write(changes); });
  }

  undo_decision undo(undo_cause cause, const std::string& name = "deploy") {
    const auto result = store->undo(
      name, cause, [this](const std::string& x) { return x == compensated; }, [] { return false; });
    EXPECT_FALSE(result.restored.error) << result.restored.error.message;
    remark = result.restored.error.message;
    EXPECT_TRUE(result.decision) << "there is no record";
    return result.decision.value_or(undo_decision{});
  }

  /// Runs a shell script in the tree.
  void shell(const std::string& script) const {
    const auto ended =
      support::run_program({"/bin/sh", "-ec", "cd " + tree() + "; " + script}, std::chrono::seconds{60});
    EXPECT_EQ(ended.exit_status, 0) << script << ": " << ended.output;
  }

  /// An attempt that runs `work`, and whose snapshot of the whole tree is kept.
  void run_with(const std::string& name, const std::function<void()>& work) {
    store->begin_attempt(name, workflow);
    capture(name, {tree()});
    work();
    store->end_attempt(name, {workflow});
    EXPECT_FALSE(store->keep(name, until_released));
  }

  void run_later(const std::function<void()>& work) {
    store->begin_attempt("later", workflow);
    work();
    store->end_attempt("later", {workflow});
  }

  /// Where the restore of a snapshot keeps a file of the tree.
  std::string kept(const std::string& path, const std::string& name = "deploy") const {
    return at.store() + "/kept.d/" + name + tree(path);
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
  std::string remark; ///< of the latest `undo`
};

} // namespace overwatch::test
