#include "actors/rollouts/rollout_book.hpp"

#include "actors/state/values/attempt_verdict.hpp"
#include "actors/state/documents/edge_documents.hpp"
#include "messages/machine_tasks.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gmock/gmock.h>

using namespace std::chrono_literals;

namespace overwatch::test {

/// The book over a real state machine. Each round reloads it from the documents, as a new leader would.
class RolloutBookTest : public ::testing::Test, public played_partition {
protected:
  RolloutBookTest() {
    apply({setting_command{std::string{format_setting}, std::to_string(fleet_format)}});
    for (const auto* name : {"a", "b", "c"})
      fleet[name].is_edge = true;
    definition.task = test::task(0, [](task_spec& x) { x.timeout = 60s; });
  }

  void create() {
    id = new_id();
    apply({make_rollout({id, definition, "ann"}, fleet, time).value().store()});
    settle();
  }

  failure control(rollout_action action) {
    auto fault = control_rollout(*book.find(id), {id, action, "ann"}, fleet);
    apply({book.find(id)->store()});
    settle();
    return fault;
  }

  size_t round() {
    book = {};
    for (auto [i, last] = state->documents().with_prefix(document_kind::rollout, ""); i != last; ++i)
      book.load(i->first.second, *i->second.value);
    book.finish_loading();
    rollout_changes changes;
    for (const auto& held : book.take_stale(SIZE_MAX))
      book.record(held, {state->find(held), output, {}}, time, changes);
    book.advance(
      fleet, time, [this] { return new_id(); }, changes);
    const auto size = changes.commands.size();
    for (const auto& x : apply(std::move(changes.commands)).changes)
      if (x.kind == change_kind::created)
        tasks[x.spec->placement.node].push_back(x.spec->id);
    return size;
  }

  void settle() {
    while (round() > 0)
      continue;
  }

  bool begin(const std::string& node) { return !result(start_command{tasks.at(node).back(), node, "noop"}).error; }

  finish_command ending(const std::string& node, violation kind = violation::none) {
    finish_command x;
    x.id = tasks.at(node).back();
    x.fence = state->find(x.id)->state.fence;
    x.kind = kind;
    x.result = std::make_shared<const std::string>(R"({"exit_status":3})");
    return x;
  }

  void run_on(const std::string& node, violation kind = violation::none) {
    ASSERT_TRUE(begin(node));
    apply({ending(node, kind)});
    settle();
  }

  void disconnect(const std::string& node, bool lasts = true) {
    fleet[node].obstacle = rollout_node_status::offline;
    fleet[node].obstacle_lasts = lasts;
  }

  void reconnect(const std::string& node) {
    fleet[node].obstacle.reset();
    fleet[node].obstacle_lasts = false;
  }

  rollout_record record() { return record_of(*book.find(id), fleet); }

  /// The status of the rollout, then of each node.
  std::string statuses() {
    settle();
    auto text = std::string{name_of(record().status)} + ':';
    for (const auto& x : record().nodes)
      text += ' ' + std::string{name_of(x.status)};
    return text;
  }

  task_id new_id() { return id_of(++last_id); }

  fleet_view fleet;
  rollout_definition definition;
  rollout_book book;
  task_id id;
  std::map<std::string, std::vector<task_id>> tasks;
  std::vector<log_entry> output;
  uint64_t last_id = 0;
};

TEST_F(RolloutBookTest, OnlyServersTakeTheMaintenanceLock) {
  fleet["a"].is_edge = false;
  definition.task = test::task(0, [](task_spec& x) { x.resources.exclusive = {std::string{maintenance_lock}}; });
  create();
  EXPECT_EQ(state->find(tasks.at("a").back())->spec.resources.exclusive.size(), 1U);
  EXPECT_TRUE(state->find(tasks.at("b").back())->spec.resources.exclusive.empty());
}

TEST_F(RolloutBookTest, MaintenanceLimitsOnlyServers) {
  fleet["b"].is_edge = fleet["c"].is_edge = false;
  definition.task = test::task(0, [](task_spec& x) { x.resources.exclusive = {std::string{maintenance_lock}}; });
  definition.parallel = 1;
  create();
  EXPECT_EQ(statuses(), "running: queued queued waiting");
}

TEST_F(RolloutBookTest, ANodeWithAnUnreadableRecordFailsInsteadOfRunningAgain) {
  create();
  ASSERT_TRUE(begin("a"));
  apply({put_command{document_kind::rollout, to_string(id) + "/a", "\x7F", {}}});
  EXPECT_EQ(statuses(), "running: failed queued queued");
  EXPECT_EQ(tasks.at("a").size(), 1U);
}

/// The parameter is true for edge nodes, and false for servers.
class RolloutKindsTest : public RolloutBookTest, public ::testing::WithParamInterface<bool> {
protected:
  RolloutKindsTest() {
    for (auto& [name, node] : fleet) {
      node.is_edge = GetParam();
      node.incarnation = 1;
    }
  }
};

INSTANTIATE_TEST_SUITE_P(EdgeNodesAndServers, RolloutKindsTest, ::testing::Bool());

class ServerRolloutTest : public RolloutBookTest {
protected:
  ServerRolloutTest() {
    definition.parallel = 1;
    for (auto& [name, node] : fleet) {
      node.is_edge = false;
      node.incarnation = 1;
    }
  }
};

TEST_F(ServerRolloutTest, TheNextServerWaitsUntilTheLastOneHasCaughtUp) {
  create();
  fleet["a"].lags = true;
  run_on("a");
  EXPECT_EQ(statuses(), "running: completed waiting waiting");
  fleet["a"].lags = false;
  settle();
  fleet["b"].lags = fleet["b"].lag_lasts = true;
  run_on("b");
  EXPECT_EQ(statuses(), "running: completed completed waiting");
  time += 60s;
  EXPECT_EQ(statuses(), "failed: completed completed skipped");
  EXPECT_EQ(record().nodes[2].last_line, "server b is down or has not caught up");
}

TEST_F(ServerRolloutTest, AServerThatInterruptedItsCommandMayBeAboutToStop) {
  create();
  run_on("a", violation::lost);
  EXPECT_EQ(statuses(), "running: failed waiting waiting");
  time += 30s;
  EXPECT_EQ(statuses(), "running: failed queued waiting");
}

TEST_F(ServerRolloutTest, NoServerIsRestartedWhileAnotherOneIsDown) {
  definition.wait_restart = true;
  definition.nodes = {"a", "b"};
  fleet["c"].lags = true;
  create();
  EXPECT_EQ(statuses(), "running: waiting waiting");
  fleet["c"].lag_lasts = true;
  EXPECT_EQ(statuses(), "failed: skipped skipped");
}

TEST_F(ServerRolloutTest, OnlyAProcessThatStartedAfterTheCommandIsARestart) {
  definition.wait_restart = true;
  create();
  fleet["a"].incarnation = 2;
  fleet["a"].started_at = time - 1s;
  run_on("a");
  EXPECT_EQ(statuses(), "running: restarting waiting waiting");
  fleet["a"].incarnation = 3;
  fleet["a"].started_at = time + 1s;
  EXPECT_EQ(statuses(), "running: completed queued waiting");
}

TEST_F(ServerRolloutTest, AServerWithUnknownLabelsIsReportedAndRunsNothingWithoutThem) {
  definition.wait_offline = true;
  definition.labels = fleet["a"].labels = {{"role", "db"}};
  disconnect("b");
  fleet["b"].labels_unknown = true;
  create();
  reconnect("b");
  fleet["b"].labels_unknown = false;
  run_on("a");
  EXPECT_EQ(statuses(), "failed: completed skipped");
}

TEST_F(RolloutBookTest, ARestartOfAnEdgeNodeBeforeItsCommandDoesNotCount) {
  definition.wait_restart = true;
  create();
  edge_node_document restarted;
  restarted.incarnation = fleet["a"].incarnation = 2;
  apply({put_command{document_kind::edge, "node/a", encode(restarted), {}},
         start_command{tasks["a"].back(), "a", edge_worker(600s)}});
  apply({ending("a")});
  EXPECT_EQ(statuses(), "running: restarting queued queued");
}

TEST_F(RolloutBookTest, AFailureAndItsRepairAreDueToBeReported) {
  definition.nodes = {"a"};
  create();
  run_on("a", violation::exception);
  auto* failed = book.find_unreported();
  ASSERT_NE(failed, nullptr);
  failed->header.result_due = false;
  apply({failed->store()});
  control(rollout_action::resume);
  EXPECT_EQ(book.find_unreported(), nullptr);
  run_on("a");
  EXPECT_NE(book.find_unreported(), nullptr);
}

TEST_F(RolloutBookTest, OnlyTheSameRequestIsARepetition) {
  create();
  EXPECT_TRUE(is_repetition(definition, *book.find(id)));
  definition.task.payload = std::make_shared<const std::string>(R"({"command":"other"})");
  EXPECT_FALSE(is_repetition(definition, *book.find(id)));
}

TEST_P(RolloutKindsTest, ATaskWithOneAttemptStartsOnce) {
  definition.task = test::task(0, [](task_spec& x) { x.retry.max_attempts = 1; });
  create();
  EXPECT_TRUE(begins_at_most_once(state->find(tasks["a"].back())->spec, GetParam()));
}

TEST_P(RolloutKindsTest, StopsAtTheFailureLimitAndResumesWhatDidNotComplete) {
  definition.parallel = definition.max_failures = 1;
  output = {{{}, log_level::info, 1, 1, "no space", {}}, {{}, log_level::info, 2, 1, "ended", "{}"}};
  create();
  EXPECT_EQ(statuses(), "running: queued waiting waiting");
  EXPECT_EQ(control(rollout_action::resume).code, ec::conflict);
  run_on("a");
  run_on("b", violation::exception);
  EXPECT_EQ(statuses(), "failed: completed failed skipped");
  EXPECT_EQ(record().nodes[1].exit_code, 3);
  EXPECT_EQ(record().nodes[1].last_line, "no space");
  EXPECT_FALSE(control(rollout_action::resume));
  run_on("b");
  run_on("c");
  EXPECT_EQ(statuses(), "completed: completed completed completed");
  EXPECT_EQ(tasks["a"].size(), 1U);
  EXPECT_EQ(control(rollout_action::cancel).code, ec::conflict);
}

TEST_P(RolloutKindsTest, ANodeThatIsReconnectingAtTheFailureLimitIsSkipped) {
  definition.parallel = definition.max_failures = 1;
  create();
  disconnect("b", false);
  disconnect("c");
  run_on("a", violation::exception);
  EXPECT_EQ(statuses(), "failed: failed skipped offline");
}

TEST_P(RolloutKindsTest, ANodeThatIsReconnectingKeepsItsTurn) {
  definition.parallel = 1;
  create();
  disconnect("b", false);
  run_on("a");
  EXPECT_EQ(statuses(), "running: completed waiting waiting");
  disconnect("b");
  EXPECT_EQ(statuses(), "running: completed offline queued");
}

TEST_P(RolloutKindsTest, AnAwaitedNodeGetsNoTaskAfterTheFailureLimit) {
  definition.max_failures = 1;
  definition.wait_offline = true;
  disconnect("c");
  create();
  ASSERT_TRUE(begin("b"));
  run_on("a", violation::exception);
  reconnect("c");
  EXPECT_EQ(statuses(), "running: failed running offline") << "a command that has begun is left alone";
  EXPECT_FALSE(state->find(tasks["b"].back())->state.cancel_requested);
  EXPECT_EQ(tasks.count("c"), 0U);
}

TEST_P(RolloutKindsTest, ATaskThatNeverReachedItsNodeDoesNotStartAfterTheFailureLimit) {
  definition.max_failures = 1;
  create();
  ASSERT_TRUE(begin("b"));
  run_on("a", violation::exception);
  auto requeue = ending("b", violation::lost);
  requeue.requeue = true;
  apply({requeue});
  EXPECT_FALSE(begin("b"));
  EXPECT_EQ(statuses(), "failed: failed skipped skipped");
}

TEST_P(RolloutKindsTest, OnlyALastingAbsenceSkipsANodeThatWasOnline) {
  definition.parallel = 1;
  disconnect("c", false);
  create();
  disconnect("a", false);
  disconnect("b", false);
  EXPECT_EQ(statuses(), "running: queued waiting offline");
  disconnect("a");
  reconnect("b");
  settle();
  run_on("b");
  EXPECT_EQ(statuses(), "failed: offline completed offline");
}

TEST_P(RolloutKindsTest, ASilentNodeKeepsItsSlotUntilTheTimeoutAndItsLateSuccessCounts) {
  definition.parallel = 1;
  create();
  ASSERT_TRUE(begin("a"));
  disconnect("a");
  time += 59s;
  EXPECT_EQ(statuses(), "running: running waiting waiting");
  time += 1s;
  EXPECT_EQ(statuses(), "running: failed queued waiting");
  EXPECT_TRUE(state->find(tasks["a"].back())->state.cancel_requested);
  control(rollout_action::cancel);
  EXPECT_EQ(statuses(), "cancelled: failed cancelled skipped");
  reconnect("a");
  control(rollout_action::resume);
  EXPECT_EQ(statuses(), "running: waiting queued waiting") << "its first task has not ended";
  apply({ending("a")});
  EXPECT_EQ(statuses(), "running: completed queued waiting");
  EXPECT_EQ(tasks["a"].size(), 1U);
}

TEST_P(RolloutKindsTest, DoesNotWaitForARemovedNode) {
  definition.wait_offline = true;
  definition.nodes = {"a"};
  disconnect("a");
  create();
  EXPECT_EQ(statuses(), "running: waiting");
  fleet.erase("a");
  EXPECT_EQ(statuses(), "failed: offline");
}

TEST_P(RolloutKindsTest, ANodeHoldsItsSlotUntilItHasRestarted) {
  definition.parallel = definition.max_failures = 1;
  definition.wait_restart = true;
  create();
  run_on("a");
  EXPECT_EQ(statuses(), "running: restarting waiting waiting");
  ++fleet["a"].incarnation;
  EXPECT_EQ(statuses(), "running: completed queued waiting");
  run_on("b");
  disconnect("b");
  time += 60s;
  EXPECT_EQ(statuses(), "failed: completed failed skipped");
}

TEST_P(RolloutKindsTest, ATaskCanBeRemovedOnlyAfterItsResultIsRecorded) {
  create();
  ASSERT_TRUE(begin("a"));
  apply({ending("a")});
  EXPECT_EQ(code(remove_command{tasks["a"].back()}), ec::conflict);
  settle();
  EXPECT_EQ(code(remove_command{tasks["a"].back()}), ec::none);
  EXPECT_EQ(statuses(), "running: completed queued queued");
}

TEST_F(RolloutBookTest, RefusesWhatWouldNotRunOnEachSelectedNode) {
  const auto refused_field = [this] { return describe(make_rollout({id, definition, {}}, fleet, time).error()).field; };
  definition.nodes = {"a", "z"};
  EXPECT_EQ(refused_field(), "/nodes");
  definition.nodes = {};
  definition.labels = {{"role", "web"}};
  EXPECT_EQ(refused_field(), "/labels");
  fleet["hub"].labels = definition.labels;
  definition.wait_restart = true;
  EXPECT_EQ(refused_field(), "/wait_restart");
  definition.task = test::task(0, [](task_spec& x) { x.cache.key = "k"; });
  EXPECT_EQ(refused_field(), "/task/cache");
}

TEST_F(RolloutBookTest, AThousandNodesTakeAFewBoundedLogEntries) {
  for (int i = 0; i < 997; ++i)
    fleet["n" + std::to_string(i)];
  apply({make_rollout({id = new_id(), definition, {}}, fleet, time).value().store()});
  EXPECT_EQ(round(), rollout_changes::max_commands);
  EXPECT_EQ(round(), rollout_changes::max_commands);
  EXPECT_EQ(round(), 0U);
  EXPECT_EQ(tasks.size(), 1'000U);
}

TEST_F(RolloutBookTest, RemovesTheOldestFinishedRolloutWithItsDocuments) {
  definition.nodes = {"a"};
  disconnect("a");
  create();
  const auto first = id;
  for (size_t i = 0; i < rollout_book::max_finished; ++i) {
    time += 1s;
    create();
  }
  EXPECT_EQ(book.list(false).size(), rollout_book::max_finished);
  const auto [begin, end] = state->documents().with_prefix(document_kind::rollout, to_string(first));
  EXPECT_TRUE(begin == end);
}

} // namespace overwatch::test
