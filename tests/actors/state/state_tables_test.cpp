#include "tests/actors/state/played_partition.hpp"

#include <gtest/gtest.h>

/// The classes that `partition_state` consists of, each without those above it.
namespace overwatch::test {

/// A task table over a store in memory: the base of the other tables. It is partition 0 of two.
struct state_tables : ::testing::Test {
  state_tables() {
    context.format = newest_format;
    context.totals.last_time = beginning;
  }

  task_entry& add(uint64_t n, const spec_change& change = {}) {
    auto& x = tasks.add(task(n, change));
    tasks.count(x, 1);
    tasks.touch(x);
    return x;
  }

  /// Writes the context and a table, if one is given.
  void write(const std::function<void(write_batch&)>& flush_table = [](write_batch&) {}) {
    write_batch batch;
    context.flush(batch, 1);
    flush_table(batch);
    db.write(batch, false);
    context.flushed(1);
  }

  memory_store db;
  partition_context context{db, 0, 2};
  task_table tasks{context};
  applied_entry out;
};

/// Adds `task_lifecycle` and the tables that it uses.
struct lifecycle_tables : state_tables {
  task_entry& start(uint64_t n, const spec_change& change = {}) {
    lifecycle.add_task(task(n, change), true, out);
    auto& x = *tasks.lookup(id_of(n));
    EXPECT_FALSE(lifecycle.begin_attempt(x, "node", "worker", out));
    return x;
  }

  submission_keys unique_keys{context};
  admission_control admission{context, tasks};
  dependency_graph dependencies{context, tasks};
  document_table documents{db, 0};
  step_table steps{context};
  output_table outputs{context};
  task_lifecycle lifecycle{context, tasks, unique_keys, admission, dependencies, documents, steps, outputs};
};

using TaskTableTest = state_tables;
using SubmissionKeysTest = state_tables;
using AdmissionControlTest = state_tables;
using DependencyGraphTest = state_tables;
using WorkflowTableTest = state_tables;
using TaskLifecycleTest = lifecycle_tables;
using StepCommandsTest = lifecycle_tables;
using TaskRetriesTest = lifecycle_tables;

TEST_F(TaskTableTest, StaleCopyDoesNotReplaceATaskThatWasEvictedDuringTheRead) {
  auto& x = add(1);
  const auto stale = x;
  const auto reading = tasks.begin_reading();
  tasks.set_status(x, task_status::completed);
  write([&](write_batch& batch) { tasks.flush(batch, 1); });
  tasks.flushed(1);
  EXPECT_EQ(tasks.dirty_tasks(), 0U);
  tasks.keep(reading, id_of(1), stale.spec, stale.cached_payload, stale.state);
  EXPECT_EQ(tasks.find(id_of(1))->state.status, task_status::completed);
  ASSERT_EQ(tasks.counts().size(), 1U);
  EXPECT_EQ(tasks.counts()[0].status, task_status::completed);
}

TEST_F(TaskTableTest, ACopyThatWasReadForAnEarlierStateIsIgnored) {
  const auto stale = add(1);
  tasks.keep(7, id_of(2), stale.spec, stale.cached_payload, stale.state);
  EXPECT_FALSE(tasks.peek(id_of(2)));
}

TEST_F(SubmissionKeysTest, StoredKeysExpire) {
  task_spec spec;
  spec.id = id_of(1);
  spec.unique_key = "u";
  spec.unique_for = milliseconds{10};
  spec.cache = {"c", milliseconds{20}};
  submission_keys table{context};
  table.claim(spec);
  table.store_result(spec, "1");
  write();
  EXPECT_EQ(table.holder_of("u"), id_of(1));
  context.totals.last_time += milliseconds{10};
  EXPECT_FALSE(table.holder_of("u"));
  const auto no_task = [](const task_id&) -> const task_spec* { return nullptr; };
  EXPECT_NE(table.find_result(spec, no_task), nullptr);
  context.totals.last_time += milliseconds{10};
  EXPECT_EQ(table.find_result(spec, no_task), nullptr);
}

TEST_F(AdmissionControlTest, ReleasedNameGoesToTheTaskThatWasParkedFirst) {
  admission_control admission{context, tasks};
  const spec_change exclusive = [](task_spec& spec) { spec.resources.exclusive = {"db"}; };
  auto& first = add(1, exclusive);
  auto& second = add(2, exclusive);
  EXPECT_EQ(admission.admit(first, out), change_kind::queued);
  admission.start(first);
  EXPECT_EQ(admission.admit(second, out), change_kind::parked);
  admission.release(first, out);
  auto& third = add(3, exclusive);
  EXPECT_EQ(admission.admit(third, out), change_kind::parked);
  admission.settle(out);
  EXPECT_EQ(second.state.waits_for, "");
  EXPECT_EQ(third.state.waits_for, "exclusive:db");
  EXPECT_TRUE(admission.parked_reasons().empty());
}

TEST_F(DependencyGraphTest, LocalAndRemoteEdgesSurviveARestart) {
  dependency_graph graph{context, tasks};
  auto& child = add(2, [](task_spec& spec) { spec.depends_on = {id_of(1), id_of(7, 1), id_of(1)}; });
  EXPECT_EQ(graph.check_parents(*child.spec).field, "/depends_on/0");
  add(1);
  EXPECT_TRUE(graph.join_parents(child, out).is_nil());
  EXPECT_EQ(child.state.parents_left, 2U);
  write([&](write_batch& batch) { graph.flush(batch); });
  dependency_graph restarted{context, tasks};
  EXPECT_TRUE(restarted.is_needed(id_of(1)));
  EXPECT_EQ(restarted.take_children(id_of(1)), std::vector{id_of(2)});
  restarted.forget_parents(*child.spec, out);
  EXPECT_FALSE(restarted.is_needed(id_of(1)));
  EXPECT_EQ(out.forsaken_parents, std::vector{id_of(7, 1)});
}

TEST_F(WorkflowTableTest, FirstFailureCancelsTheOthersAndTheLastEndStartsCompensation) {
  workflow_table workflows{context, tasks};
  workflow_record record;
  record.id = id_of(9);
  record.compensation = compensation_status::ready;
  for (uint64_t n : {1U, 2U}) {
    auto& member = record.tasks.emplace_back();
    member.id = add(n, [](task_spec& spec) { spec.workflow = id_of(9); }).spec->id;
    member.name = std::to_string(n);
  }
  auto& workflow = workflows.add(record, 2);
  EXPECT_TRUE(workflows.member_ended(*tasks.lookup(id_of(1)), task_status::failed).cancels_others);
  workflows.finish_if_done(workflow, out);
  EXPECT_TRUE(out.workflows.empty());
  EXPECT_FALSE(workflows.member_ended(*tasks.lookup(id_of(2)), task_status::failed).cancels_others);
  workflows.finish_if_done(workflow, out);
  write([&](write_batch& batch) { workflows.flush(batch, 1); });
  EXPECT_EQ(workflow_table(context, tasks).unfinished().at(0).compensation, compensation_status::running);
}

TEST_F(TaskLifecycleTest, CancelledAttemptEndsWithItsOutcomeAndReleasesItsKey) {
  auto& x = start(1, [](task_spec& spec) { spec.unique_key = "k"; });
  lifecycle.cancel(x, "obsolete", out);
  EXPECT_FALSE(lifecycle.take_ended());
  EXPECT_EQ(unique_keys.holder_of("k"), id_of(1));
  finish_command outcome;
  outcome.fence = x.state.fence;
  outcome.kind = violation::exception;
  ASSERT_FALSE(lifecycle.run(outcome, x, out).error);
  EXPECT_EQ(lifecycle.take_ended(), std::pair(id_of(1), task_status::cancelled));
  EXPECT_FALSE(lifecycle.take_ended());
  EXPECT_FALSE(unique_keys.holder_of("k"));
}

TEST_F(StepCommandsTest, FailureAfterAStepWithAnUndoAddsARollbackTask) {
  step_commands commands{context, tasks, dependencies, steps, lifecycle};
  auto& x = start(1);
  const write_steps_request request{id_of(1), x.state.fence, {{step_kind::run, "charge", "1", {}, "refund"}}};
  ASSERT_FALSE(commands.run(request, x, out).error);
  EXPECT_EQ(commands.page({id_of(1)})->steps.size(), 1U);
  lifecycle.fail(x, violation::exception, "broken", out);
  commands.settle_steps(x, out);
  EXPECT_EQ(out.changes.back().spec->further.get(rollback_of), id_of(1));
  EXPECT_EQ(commands.check_undos_allow_retry(x).code, ec::conflict);
}

TEST_F(TaskRetriesTest, OriginalLinksToOneRetryAndRecordsItsOutcome) {
  workflow_table workflows{context, tasks};
  step_commands undos{context, tasks, dependencies, steps, lifecycle};
  task_retries retries{context, tasks, unique_keys, dependencies, workflows, undos, documents};
  auto& original = start(1);
  EXPECT_EQ(retries.run(retry_command{id_of(1), id_of(2)}, out).error.code, ec::conflict);
  lifecycle.fail(original, violation::exception, "broken", out);
  ASSERT_EQ(retries.run(retry_command{id_of(1), id_of(2)}, out).id, id_of(2));
  EXPECT_EQ(retries.run(retry_command{id_of(1), id_of(3)}, out).id, id_of(2));
  lifecycle.cancel(*tasks.lookup(id_of(2)), {}, out);
  retries.settle_links(*tasks.lookup(id_of(2)), out);
  EXPECT_EQ(original.spec->further.get(retried_by)->status, task_status::cancelled);
}

} // namespace overwatch::test
