#include "messages/compensation.hpp"
#include "messages/workflow_ancestor.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gtest/gtest.h>

using namespace std::chrono_literals;

namespace overwatch::test {

/// The test is the scheduler. Workflow N has the id 1000 + N, and the completed task N.
class LaterUndosTest : public ::testing::Test, public played_partition {
protected:
  LaterUndosTest() { apply({setting_command{std::string{format_setting}, std::to_string(newest_format)}}); }

  static void deploy(task_spec& x) {
    x.task_type = "user_task";
    x.snapshot.files = {"/srv/app"};
    x.keep_snapshot = 1h;
  }

  void release(uint64_t n, const spec_change& change = deploy) {
    workflow_command x;
    x.record.id = id_of(1000 + n);
    x.record.compensation = compensation_status::ready;
    x.tasks = {test::task(n,
                          [&](task_spec& y) {
                            y.workflow = x.record.id;
                            change(y);
                          }),
               test::task(5000 + n, [&](task_spec& y) { y.workflow = x.record.id; })};
    for (const auto& member : x.tasks) {
      x.record.tasks.emplace_back().id = member.spec->id;
      x.record.tasks.back().name = member.spec->name;
    }
    time += 1s;
    apply({x});
    complete(n);
  }

  void cancel(uint64_t n) { apply({cancel_workflow_command{id_of(1000 + n), "stale"}}); }

  /// An automatic restore with this result on its node.
  applied_entry undo(uint64_t n, const undo_verdict& verdict) {
    EXPECT_EQ(code(rollback_command{id_of(n), rollback_status::running, {}, true}), ec::none);
    const auto status = verdict.outcome == undo_outcome::refused ? rollback_status::failed : rollback_status::done;
    return apply({undo_verdict_command{id_of(n), verdict}, rollback_command{id_of(n), status, verdict.reason}});
  }

  task_spec spec(uint64_t n) const { return state->find(id_of(n)).value().spec; }
  type_health_reply health() const { return state->type_health(time, task_id{}); }
};

TEST_F(LaterUndosTest, DescendantsWorkForAWorkflowWhileTheirAncestorIsUnfinished) {
  release(1);
  start(5001);
  auto member = spec(5001);
  member.further.set(records_paths, true); // a `noop` does not get it
  apply({submit(2, [&member](task_spec& x) { inherit_workflow_ancestor(x, member); })});
  for (const uint64_t n : {3, 4})
    apply({submit(n, [this](task_spec& x) { inherit_workflow_ancestor(x, spec(2)); })});
  start(3);
  EXPECT_EQ(served_member_of(spec(3)).value_or(ancestor_member{}).workflow, id_of(1001));
  apply({outcome(5001)});
  start(4);
  EXPECT_FALSE(served_member_of(spec(4)));
}

TEST_F(LaterUndosTest, ASupersededRestoreIsDueAgainAfterARestartWhenItsSuccessorIsRolledBack) {
  release(1);
  release(2);
  EXPECT_TRUE(spec(1).further.get(records_paths));
  cancel(1);
  undo(1, {undo_outcome::superseded, "rewritten", {id_of(2)}});
  apply({compensated_command{id_of(1001)}});
  EXPECT_EQ(undo_cause_of(spec(1), task(1)), undo_cause::cancel);
  EXPECT_TRUE(needs_snapshot(spec(1)));
  EXPECT_TRUE(health().workflows.empty());
  restart();
  cancel(2);
  EXPECT_EQ(undo(2, {}).due_restores, std::vector{id_of(1)});
  restart();
  ASSERT_EQ(state->undos().waiting().size(), 1U) << "the next leader tries it";
  undo(1, {});
  EXPECT_FALSE(needs_snapshot(spec(1)));
  EXPECT_TRUE(state->undos().ids().empty());
}

TEST_F(LaterUndosTest, ASupersededTaskGivesUpItsSnapshotOnRequest) {
  release(1);
  cancel(1);
  undo(1, {undo_outcome::superseded, "rewritten", {id_of(2)}});
  EXPECT_EQ(apply({undo_verdict_command{id_of(1), {undo_outcome::superseded}}}).unneeded_snapshots.size(), 1U);
  EXPECT_FALSE(needs_snapshot(spec(1)));
  EXPECT_TRUE(state->undos().ids().empty());
}

TEST_F(LaterUndosTest, EachWorkflowIsReportedUpToALimit) {
  for (uint64_t n = 1; n <= max_unsettled_workflows + 2; ++n) {
    release(n);
    cancel(n);
    undo(n, {n == 1 ? undo_outcome::restored_with_alert : undo_outcome::refused, "changed"});
  }
  restart();
  EXPECT_EQ(health().workflows.size(), max_unsettled_workflows);
  EXPECT_EQ(health().more_workflows, 2U);
  EXPECT_EQ(health().workflows.at(0).nodes, std::vector<std::string>{"here"});
  EXPECT_EQ(health().owed.size(), max_unsettled_workflows + 1);
  EXPECT_TRUE(health().unsettled.empty());
  time += 61min;
  EXPECT_EQ(health().more_workflows, 1U) << "an alert with nothing owed has ended";
}

TEST_F(LaterUndosTest, ARefusedRepairOwesNothing) {
  apply({submit(1, deploy)});
  complete(1);
  undo(1, {undo_outcome::refused, "changed"});
  EXPECT_EQ(task(1).rollback, rollback_status::failed);
  EXPECT_FALSE(owed_undo_of(spec(1)));
  EXPECT_TRUE(health().unsettled.empty());
}

TEST_F(LaterUndosTest, ADeferredRestoreKeepsOnlyTheFilesOfItsNode) {
  const auto with_keys = [](task_spec& x) {
    deploy(x);
    x.snapshot.keys = {"app/"};
  };
  release(1, with_keys);
  apply({key("app/mode", "new")});
  cancel(1);
  EXPECT_EQ(code(defer_undo_command{id_of(1), "here", true, "away"}), ec::none);
  EXPECT_EQ(value("app/mode"), std::nullopt);
  restart();
  apply({submit(2, with_keys), submit(3, deploy)});
  EXPECT_FALSE(starts(3));
  EXPECT_EQ(code(start_command{id_of(2), "there", "user_task"}), ec::none);
  apply({key("app/mode", "fixed")});
  finish(2);
  undo(1, {});
  EXPECT_EQ(value("app/mode"), "fixed");
  EXPECT_TRUE(health().owed.empty());
}

TEST_F(LaterUndosTest, ALaterTaskThatChangedNoKeyDoesNotCount) {
  const auto keys = [](task_spec& x) {
    x.snapshot.keys = {"app/"};
    x.keep_snapshot = 1h;
  };
  release(1, keys);
  apply({key("app/mode", "new"), submit(2, keys), submit(3, keys)});
  complete(2);
  EXPECT_FALSE(spec(1).further.get(later_changes));
  time += 1s;
  start(3);
  apply({key("app/mode", "newer")});
  finish(3);
  cancel(1);
  apply({rollback_command{id_of(1), rollback_status::running, {}, true}});
  EXPECT_TRUE(owed_undo_of(spec(1)));
  apply({rollback_command{id_of(3), rollback_status::running, {}}});
  EXPECT_EQ(apply({rollback_command{id_of(3), rollback_status::done, {}}}).due_restores, std::vector{id_of(1)});
}

TEST_F(LaterUndosTest, ACompensationLeavesARemovedServerUnlessItHasStarted) {
  for (const uint64_t n : {1, 2}) {
    release(n, [](task_spec& x) { x.further.set(compensating_task, test::task(0)); });
    cancel(n);
    apply({compensate_command{id_of(n), true}});
    const auto first = spec(n).further.get(compensated_by).value();
    EXPECT_EQ(state->find(first)->spec.placement.node, "here");
    if (n == 2)
      apply({start_command{first, "here", "noop"}});
    EXPECT_EQ(result(compensate_command{id_of(n), true, true}).existing, n == 2);
    const auto latest = state->find(spec(n).further.get(compensated_by).value()).value();
    EXPECT_EQ(latest.spec.placement.node, n == 2 ? "here" : "");
    EXPECT_EQ(state->find(first)->state.status, n == 2 ? task_status::running : task_status::cancelled);
    apply({compensate_command{id_of(n), true, true}});
    EXPECT_EQ(spec(n).further.get(compensated_by), latest.spec.id) << "a new leader repeats the command";
  }
}

} // namespace overwatch::test
