#include "actors/front/edge_run_checks.hpp"

#include "actors/interfaces/edge.hpp"
#include "actors/state/documents/edge_documents.hpp"
#include "actors/state/documents/edge_run.hpp"
#include "messages/retry.hpp"
#include "tests/actors/state/played_partition.hpp"
#include "tests/support/deterministic_node.hpp"

#include <gtest/gtest.h>

#include <functional>
#include <limits>
#include <string>

using namespace std::chrono_literals;

namespace overwatch::test {

namespace {

/// Failed in its second attempt, an hour before `beginning`.
task_record reported_run(uint64_t n) {
  task_record x{*task(n).spec, {}, "{}", R"({"codes":1})"};
  x.spec.created_at = beginning - 2h;
  x.spec.origin = {origin_kind::schedule, "scan"};
  x.state.status = task_status::failed;
  x.state.fence.attempt = 2;
  x.state.started_at = beginning - 61min;
  x.state.finished_at = beginning - 1h;
  x.state.worker = "noop";
  x.state.error = {violation::timeout, "too slow"};
  x.state.usage.cpu_seconds = 1.5;
  x.state.rollback = rollback_status::done;
  attempt_record first;
  first.attempt = 1;
  first.node = "another";
  first.error.kind = violation::exception;
  task_history history;
  history.add(first);
  x.spec.further.set(past_attempts, history);
  return x;
}

caf::expected<import_command> check_changed_run(const std::function<void(task_record&)>& change) {
  auto x = reported_run(1);
  change(x);
  return checked_run("van", std::move(x), {"noop"}, beginning);
}

output_command reported_line(uint64_t n, uint64_t lines_before, const std::string& text) {
  output_command x{id_of(n), 2, default_output_limit, false, {}};
  x.chunk.start = {lines_before, lines_before * 2};
  x.chunk.add({beginning, log_level::info, 0, 2, text, {}});
  return x;
}

void use_run_format(played_partition& x, uint32_t format) {
  x.apply({setting_command{std::string{format_setting}, std::to_string(format)}});
}

} // namespace

TEST(EdgeRunChecksTest, OnlyFinishedRunsOfSchedulesAndRepairsAreAccepted) {
  auto field_of = [](const std::function<void(task_record&)>& change) {
    auto x = check_changed_run(change);
    return x ? "accepted" : describe(x.error()).field;
  };
  EXPECT_EQ(field_of([](auto& x) { x.spec.origin.kind = origin_kind::alert; }), "accepted");
  EXPECT_EQ(field_of([](auto& x) { x.spec.origin.kind = origin_kind::api; }), "/origin");
  EXPECT_EQ(field_of([](auto& x) { x.state.status = task_status::queued; }), "/status");
  EXPECT_EQ(field_of([](auto& x) { x.spec.id = id_of(1, 3); }), "/id");
  EXPECT_EQ(field_of([](auto& x) { x.spec.id = derived_task_id(beginning, 1); }), "/id");
  EXPECT_EQ(field_of([](auto& x) { x.spec.name.resize(1'000); }), "/name");
  EXPECT_EQ(field_of([](auto& x) { x.result.resize(2 << 20); }), "/result");
}

TEST(EdgeRunChecksTest, NothingWithAMeaningForOthersIsKept) {
  auto run = check_changed_run([](task_record& x) {
    x.spec.task_type = "invented";
    x.spec.placement.node = x.state.node = "another";
    x.spec.unique_key = x.spec.cache.key = x.spec.concurrency.key = x.spec.rate.key = "key";
    x.spec.resources.exclusive = x.spec.snapshot.keys = x.spec.required_gates = {"name"};
    x.spec.depends_on = {id_of(2)};
    x.spec.workflow = id_of(3);
    x.spec.further.set(retry_ancestors, {id_of(4)});
    x.state.rollback = rollback_status::running;
    x.state.due = x.state.finished_at = timestamp::max();
    x.state.percent = std::numeric_limits<double>::quiet_NaN();
    x.state.message.resize(1 << 20);
  });
  ASSERT_TRUE(run);
  const auto& spec = *run->task.spec;
  EXPECT_EQ(spec.task_type, unknown_run_type);
  EXPECT_EQ(spec.context.at("task_type"), "invented");
  EXPECT_EQ(spec.placement.node, "van");
  EXPECT_FALSE(needs_cluster(spec));
  EXPECT_TRUE(spec.workflow.is_nil());
  EXPECT_FALSE(spec.further.get(retry_ancestors));
  EXPECT_EQ(run->state.node, "van");
  EXPECT_EQ(run->state.rollback, rollback_status::none);
  EXPECT_FALSE(run->state.due);
  EXPECT_EQ(run->state.finished_at, beginning);
  EXPECT_EQ(run->state.percent, 0);
  EXPECT_EQ(run->state.message.size(), task_limits::message_bytes);
}

TEST(EdgeRunStateTest, ARunCountsAndIsAnnouncedOnce) {
  played_partition x;
  use_run_format(x, edge_format);
  auto run = *check_changed_run([](auto&) {});
  auto entry = x.apply({run, run});
  ASSERT_EQ(entry.changes.size(), 1U);
  EXPECT_EQ(entry.changes[0].kind, change_kind::ended);
  auto stats = x.state->stats();
  EXPECT_EQ(stats.submitted, 1U);
  EXPECT_EQ(stats.failed, 1U);
  EXPECT_EQ(stats.attempts, 2U);
  EXPECT_EQ(stats.retries, 1U);
  x.flush();
  x.crash();
  auto found = x.state->find(id_of(1)).value();
  EXPECT_EQ(found.state.finished_at, beginning - 1h);
  EXPECT_EQ(found.state.usage.cpu_seconds, 1.5);
  EXPECT_EQ(found.state.rollback, rollback_status::done);
  EXPECT_EQ(found.result, R"({"codes":1})");
  ASSERT_EQ(attempts_of(found).size(), 2U);
  EXPECT_EQ(attempts_of(found)[0].node, "van");
  EXPECT_TRUE(x.db.get(key_space::state, keys::finished(0, id_of(1), beginning))) << "kept from its arrival";
}

TEST(EdgeRunStateTest, ALateOutcomeKeepsItsTimeFromFormat10) {
  auto finished_at = [](uint32_t format, const std::string& worker, std::chrono::microseconds execution) {
    played_partition x;
    use_run_format(x, format);
    x.apply({submit(1, [](task_spec& y) { y.keep_snapshot = 1h; }), start_command{id_of(1), "van", worker}});
    x.time += 72h;
    auto outcome = x.outcome(1);
    outcome.started_at = beginning + 1s;
    outcome.execution = execution;
    outcome.log_lines = 1;
    x.apply({outcome});
    x.flush();
    EXPECT_TRUE(x.db.get(key_space::state, keys::finished(0, id_of(1), x.time)));
    EXPECT_EQ(x.task(1).snapshot_until, x.time + 1h);
    EXPECT_EQ(attempts_of(*x.state->find(id_of(1))).at(0).finished_at, x.task(1).finished_at);
    return x.task(1).finished_at;
  };
  EXPECT_EQ(finished_at(edge_format, edge_worker(600s), 2s), beginning + 3s);
  EXPECT_EQ(finished_at(edge_format, edge_worker(600s), std::chrono::microseconds::max()), beginning + 72h);
  EXPECT_EQ(finished_at(edge_format, "noop", 2s), beginning + 72h);
  EXPECT_EQ(finished_at(retry_format, edge_worker(600s), 2s), beginning + 72h);
}

class EdgeRunsTest : public deterministic_node {
protected:
  ec report(const edge_run_request& x) {
    failure fault;
    ask<edge_receipt>(gateway_handle, x, &fault);
    return fault.code;
  }

  std::string output_of(uint64_t n) {
    std::string text;
    for (const auto& line : ask<output_page>(links.replica, output_request{id_of(n)}).entries)
      text += line.message;
    return text;
  }
};

TEST_F(EdgeRunsTest, OutputIsStoredOnceAndOnlyForTheNodesOwnRuns) {
  start();
  advance(1s); // the newest format takes effect
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(report({"van", reported_run(1), {reported_line(1, 0, "a")}}), ec::none);
    EXPECT_EQ(report({"van", {}, {reported_line(1, 1, "b")}}), ec::none);
  }
  EXPECT_EQ(report({"other", {}, {reported_line(1, 2, "x")}}), ec::invalid);
  EXPECT_EQ(report({"other", reported_run(1), {reported_line(1, 2, "x")}}), ec::invalid);
  EXPECT_EQ(report({"other", reported_run(2), {reported_line(1, 2, "x")}}), ec::invalid);
  EXPECT_EQ(report({"other", {}, {reported_line(3, 0, "x")}}), ec::invalid);
  EXPECT_EQ(output_of(1), "ab");
  EXPECT_EQ(ask<stats_reply>(gateway_handle, stats_request{}).failed, 1U);
}

} // namespace overwatch::test
