#include "actors/scheduling/rollbacks.hpp"

#include <gtest/gtest.h>

using namespace std::chrono_literals;

namespace overwatch::test {

/// The test is the log: it takes what is proposed, and says what it did.
class RollbacksTest : public ::testing::Test {
protected:
  captured_files::links no_nodes() {
    captured_files::links x;
    x.is_there = [](const std::string&) { return false; };
    x.hold = [](const std::string&, const task_id&, bool) {};
    x.presence_of = [this](const std::string&) { return presence; };
    return x;
  }

  rollbacks::links links() {
    const auto look_up = [this](const task_id& id, const rollbacks::found& then) {
      auto i = tasks.find(id);
      then(i != tasks.end() ? &i->second : nullptr);
    };
    return {look_up, [](const std::string&) { return false; }, std::chrono::steady_clock::now, now, no_nodes().hold};
  }

  void add_completed(uint64_t n, std::vector<std::string> files = {}) {
    auto& x = tasks[{n, 1}];
    x.spec.id = {n, 1};
    x.spec.snapshot = {{"app/"}, std::move(files)};
    x.state.status = task_status::completed;
    x.state.finished_at = timestamp{std::chrono::seconds{n}};
    x.state.snapshot_until = timestamp{1h};
    x.state.node = "far";
  }

  static workflow_record workflow(const std::vector<uint64_t>& members) {
    workflow_record x;
    x.id = {100, 1};
    for (auto n : members) {
      x.tasks.emplace_back();
      x.tasks.back().id = {n, 1};
      x.tasks.back().status = task_status::completed;
    }
    return x;
  }

  /// Applies all that was proposed. Says which rollbacks that began, and of a workflow how its compensation ended.
  std::vector<std::string> apply(ec fault = ec::none) {
    std::vector<std::string> done;
    while (auto entry = entries.next(++number, [](command_batch&) {})) {
      applied_entry applied;
      applied.proposal = entry->number;
      std::vector<rollback_command> changes;
      for (const auto& x : entry->batch.commands) {
        applied.results.emplace_back();
        if (const auto* change = std::get_if<rollback_command>(&x)) {
          if (change->status != rollback_status::running || fault == ec::none) {
            changes.push_back(*change);
          } else {
            applied.results.back().error = {fault, {}, "its scope is taken"};
          }
        } else if (const auto* deferred = std::get_if<defer_undo_command>(&x)) {
          done.push_back("deferred " + std::to_string(deferred->id.high));
        } else if (const auto* end = std::get_if<compensated_command>(&x)) {
          done.push_back(end->done ? "compensated" : "not compensated");
        }
      }
      for (const auto& x : changes) {
        if (x.status == rollback_status::running)
          done.push_back(std::to_string(x.id.high));
        task_change change;
        change.kind = change_kind::rollback;
        change.spec = std::make_shared<task_spec>(tasks.at(x.id).spec);
        change.state = tasks.at(x.id).state;
        change.state.rollback = x.status;
        subject.follow(change);
      }
      entries.answer_clients(applied);
    }
    return done;
  }

  void ask(uint64_t n) {
    rollback_request x;
    x.id = {n, 1};
    subject.ask(x, [this](const caf::error& error) { answers.push_back(error ? describe(error).code : ec::none); });
  }

  using log = std::vector<std::string>;

  std::map<task_id, task_record> tasks;
  std::vector<ec> answers;
  uint64_t number = 0;
  node_presence presence = node_presence::there;
  clock_record clock;
  proposals entries{{}};
  captured_files files{{}, clock, no_nodes()};
  rollbacks subject{entries, files, 600s, links()};
};

TEST_F(RollbacksTest, ClientHearsWhenTheRollbackHasEnded) {
  add_completed(1);
  ask(1);
  EXPECT_TRUE(answers.empty());
  EXPECT_EQ(apply(), log{"1"});
  EXPECT_EQ(answers, std::vector<ec>{ec::none});
}

TEST_F(RollbacksTest, RefusalReachesTheClient) {
  add_completed(1);
  ask(1);
  apply(ec::conflict);
  EXPECT_EQ(answers, std::vector<ec>{ec::conflict});
}

TEST_F(RollbacksTest, FilesArePutBackFirst) {
  add_completed(1, {"/srv/data"});
  ask(1);
  apply();
  EXPECT_TRUE(answers.empty());
  EXPECT_TRUE(files.find({1, 1})) << "their node is away";
  subject.give_up();
  EXPECT_EQ(answers, std::vector<ec>{ec::not_leader});
}

TEST_F(RollbacksTest, WorkflowIsUndoneFromItsEnd) {
  for (uint64_t n : {1, 2, 3})
    add_completed(n);
  tasks[{2, 1}].state.snapshot_until.reset(); // nothing was captured
  subject.compensate(workflow({1, 2, 3}));
  subject.compensate(workflow({1, 2, 3}));
  EXPECT_EQ(apply(), (log{"3", "1", "compensated"}));
}

TEST_F(RollbacksTest, AnAbsentNodeDelaysOnlyItsOwnUndos) {
  add_completed(1, {"/srv/data"});
  add_completed(2);
  add_completed(3, {"/srv/data"});
  presence = node_presence::away;
  subject.compensate(workflow({1, 2, 3}));
  EXPECT_EQ(apply(), log{});
  presence = node_presence::overdue;
  subject.look();
  EXPECT_EQ(apply(), (log{"deferred 3", "2", "deferred 1", "not compensated"}));
  presence = node_presence::there;
  subject.look();
  EXPECT_EQ(apply(), log{"3"}) << "the older one waits for it";
}

TEST_F(RollbacksTest, ANewLeaderRunsTheDeferredUndosNewestFirst) {
  for (const uint64_t n : {2, 3, 1}) {
    add_completed(n);
    auto& task = tasks[{n, 1}];
    task.spec.further.set(undo_owed, {false, owed_undo::phase::awaits_return, "far"});
    subject.resume(task);
    task.spec.further.take(undo_owed);
  }
  subject.look();
  EXPECT_EQ(apply(), (log{"3", "2", "1"}));
  EXPECT_FALSE(subject.is_busy());
}

TEST_F(RollbacksTest, WhatCannotBeUndoneStopsNoOthers) {
  add_completed(1);
  add_completed(2);
  subject.compensate(workflow({1, 2}));
  EXPECT_EQ(apply(ec::conflict), log{"not compensated"});
}

TEST_F(RollbacksTest, NextLeaderGoesOnWhereTheLastOneWas) {
  add_completed(1);
  add_completed(2);
  auto x = workflow({1, 2});
  x.tasks[1].rollback = rollback_status::running;
  subject.compensate(x);
  EXPECT_EQ(apply(), log{}) << "one after the other";
  subject.undo(tasks[{2, 1}].spec, tasks[{2, 1}].state); // a new leader finds that it has begun
  EXPECT_EQ(apply(), (log{"1", "compensated"}));
}

TEST_F(RollbacksTest, ClientIsNotForgottenWhenAWorkflowWantsTheSame) {
  add_completed(1, {"/srv/data"});
  ask(1);
  apply();
  subject.compensate(workflow({1}));
  EXPECT_EQ(apply(ec::conflict), log{"not compensated"});
  EXPECT_TRUE(answers.empty()) << "its rollback goes on";
  subject.give_up();
  EXPECT_EQ(answers.size(), 1u);
}

} // namespace overwatch::test
