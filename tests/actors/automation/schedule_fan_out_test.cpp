#include "actors/automation/schedule_keeper.hpp"

#include "actors/state/documents/edge_documents.hpp"
#include "actors/state/documents/edge_run.hpp"
#include "actors/state/documents/server_document.hpp"
#include "config/text/run_note.hpp"
#include "tests/actors/automation/played_log.hpp"
#include "tests/actors/automation/played_schedules.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

using namespace std::chrono_literals;

namespace overwatch::test {

/// A schedule keeper over a real state machine, with the servers `web-1`, `web-2` and `db`.
class ScheduleFanOutTest : public ::testing::Test {
protected:
  using counts = std::map<std::string, size_t>;

  ScheduleFanOutTest() {
    partition.time = schedule_test::start;
    partition.apply({setting_command{std::string{format_setting}, std::to_string(edge_format)}});
    for (const auto* name : {"web-1", "web-2", "db"}) {
      census.servers.emplace_back(name);
      connect(name).labels = {{"role", name[0] == 'w' ? "web" : "db"}};
    }
    lead();
  }

  node_resources& connect(const std::string& node) {
    auto& x = census.resources.emplace_back();
    x.node = node;
    return x;
  }

  void add_edge(const std::string& node) {
    edge_node_document x;
    x.record.terms.labels = {{"role", "web"}};
    apply({put_command{document_kind::edge, edge_document_name(edge_node_prefix, node), encode(x), {}}});
  }

  /// A new leader, which knows only the state.
  void lead() {
    log.proposed.clear();
    schedule_links x;
    x.clock = [this] { return partition.time; };
    x.steady_clock = [this] { return clock_watch::steady_time{} + (partition.time - schedule_test::start); };
    x.ids = [this](timestamp time) { return ids.next(time, control_partition); };
    x.propose = log.proposer();
    x.check_task = [](const submission&) { return failure{}; };
    x.ask_unfinished = [this](const task_id& id, const auto& done) {
      done(!is_terminal(partition.state->find(id)->state.status));
    };
    x.read_run = [this](const task_id& id, const auto& done) {
      auto found = *partition.state->find(id);
      done(is_terminal(found.state.status) ? std::optional{ended_run_of(found, {})} : std::nullopt);
    };
    x.wake = [](auto) {};
    x.ask_nodes = [this](const auto& done) { done(census); };
    keeper.emplace(std::move(x));
    for (auto [i, last] = partition.state->documents().with_prefix(document_kind::edge, ""); i != last; ++i)
      keeper->load_edge(i->first.second, *i->second.value);
    if (const auto* row = partition.state->documents().find(document_kind::schedule, "job")) {
      schedule_record record;
      ASSERT_TRUE(decode(*row->value, record));
      keeper->load(std::move(record));
    }
    keeper->begin();
  }

  std::vector<command_result> apply(std::vector<command> commands) {
    auto entry = partition.apply(std::move(commands));
    for (const auto& x : entry.changes)
      if (x.kind == change_kind::created)
        tasks[x.spec->placement.node].push_back(x.spec);
      else if (x.kind == change_kind::ended)
        keeper->run_ended(x.spec->origin.id, x.spec->id);
    for (const auto& x : entry.documents)
      keeper->applied(x);
    return entry.results;
  }

  void apply_one() {
    auto x = log.take();
    x.done(apply(x.commands));
  }

  void settle() {
    keeper->look();
    while (!log.proposed.empty())
      apply_one();
  }

  void next_slot() {
    partition.time += 10s;
    settle();
  }

  /// Every 10 s on each node with `role=web`.
  void put(overlap_policy overlap, const spec_change& change = {}) {
    auto x = schedule_test::each(10s);
    auto spec = std::make_shared<task_spec>(*x.task.spec);
    spec->placement.labels = {{"role", "web"}};
    spec->further.set(on_each_node, true);
    if (change)
      change(*spec);
    x.task.spec = std::move(spec);
    x.overlap = overlap;
    keeper->put({"job", std::move(x)}, [](const auto& answer) { EXPECT_TRUE(answer); });
    settle();
  }

  static void needs_a_gate(task_spec& x) { x.required_gates = {"deploy"}; }

  void end_newest(const std::string& node, violation kind = violation::none) {
    finish_command x;
    x.id = tasks.at(node).back()->id;
    apply({start_command{x.id, node, "noop"}});
    x.fence = partition.state->find(x.id)->state.fence;
    x.kind = kind;
    x.message = "broken";
    ASSERT_FALSE(apply({x}).at(0).error);
    settle();
  }

  void report_run(const std::string& node) {
    import_command x{schedule_test::noop(), {}, nullptr, {}};
    auto spec = std::make_shared<task_spec>(*x.task.spec);
    spec->id = ids.next(partition.time, control_partition);
    spec->created_at = partition.time;
    spec->origin = {origin_kind::schedule, "job"};
    spec->placement.node = x.state.node = node;
    spec->further.set(imported_at, partition.time);
    x.task.spec = std::move(spec);
    x.state.status = task_status::completed;
    x.state.finished_at = partition.time;
    apply({x});
    settle();
  }

  counts per_node() const {
    counts result;
    for (const auto& [node, all] : tasks)
      result[node] = all.size();
    return result;
  }

  std::vector<schedule_slot> history() const { return keeper->find("job")->history; }

  /// The outcome that decides about the schedule's alert.
  run_note first_outcome() const {
    for (const auto& x : history())
      if (auto run = read_run_note(x.note))
        return *run;
    return {};
  }

  played_partition partition;
  played_log log;
  node_census census;
  task_id_generator ids{1};
  std::optional<schedule_keeper> keeper;
  std::map<std::string, std::vector<std::shared_ptr<const task_spec>>> tasks;
};

TEST_F(ScheduleFanOutTest, EachTargetGetsOnePinnedTask) {
  add_edge("van");
  connect("removed").labels = {{"role", "web"}};
  put(overlap_policy::skip, needs_a_gate);
  next_slot();
  EXPECT_EQ(per_node(), (counts{{"van", 1}, {"web-1", 1}, {"web-2", 1}}));
  const auto& spec = *tasks["van"][0];
  EXPECT_FALSE(spec.further.get(on_each_node));
  EXPECT_EQ(spec.id.partition(), control_partition);
  EXPECT_TRUE(tells_time(spec.id, spec.created_at));
  EXPECT_FALSE(is_edge_run_id(spec.id));
  EXPECT_EQ(history().size(), 3U);
}

TEST_F(ScheduleFanOutTest, AServerThatThisLeaderHasNeverSeenIsATargetByItsRecord) {
  census.servers.emplace_back("web-3");
  const auto record = encode(server_document{{{"role", "web"}}, "instance", beginning, "1"});
  keeper->applied({document_kind::edge, "member/web-3", 1, std::make_shared<const std::string>(record)});
  put(overlap_policy::skip);
  next_slot();
  EXPECT_EQ(per_node(), (counts{{"web-1", 1}, {"web-2", 1}, {"web-3", 1}}));
}

TEST_F(ScheduleFanOutTest, OverlapIsDecidedPerNode) {
  put(overlap_policy::skip);
  next_slot();
  end_newest("web-1");
  next_slot();
  EXPECT_EQ(per_node(), (counts{{"web-1", 2}, {"web-2", 1}}));
  EXPECT_EQ(history().at(1).note, "an earlier run is unfinished on web-2");
}

TEST_F(ScheduleFanOutTest, QueuedRunsOfANodeStartOneAtATimeAndAreBounded) {
  put(overlap_policy::queue);
  for (int i = 0; i < 30; ++i)
    next_slot();
  ASSERT_EQ(tasks["web-1"].size(), 30U);
  auto starts = [&](const std::string& node, size_t n) {
    return !apply({start_command{tasks[node][n]->id, node, "noop"}}).at(0).error;
  };
  EXPECT_TRUE(starts("web-1", 0));
  EXPECT_FALSE(starts("web-1", 1));
  EXPECT_TRUE(starts("web-2", 0));
  for (int i = 0; i < 100; ++i)
    next_slot();
  EXPECT_LE(tasks["web-1"].size(), max_queued_slots);
}

TEST_F(ScheduleFanOutTest, NothingPilesUpForAnOfflineNode) {
  add_edge("offline");
  add_edge("online");
  connect("online");
  put(overlap_policy::allow, needs_a_gate);
  for (int i = 0; i < 3; ++i)
    next_slot();
  EXPECT_EQ(per_node(), (counts{{"offline", 1}, {"online", 3}, {"web-1", 3}, {"web-2", 3}}));
}

TEST_F(ScheduleFanOutTest, TenThousandNodesGetOneTaskEachAcrossALostAnswerAndALeaderChange) {
  for (size_t i = 0; i < max_edge_nodes; ++i) {
    add_edge("van-" + std::to_string(i));
    connect("van-" + std::to_string(i));
  }
  put(overlap_policy::allow, needs_a_gate);
  partition.time += 10s;
  keeper->look();
  EXPECT_LE(log.proposed.at(0).commands.size(), fan_out::max_batch_tasks);
  apply(log.lose().commands);
  partition.time += schedule_retry_delay;
  keeper->look();
  apply_one();
  apply_one();
  EXPECT_LT(tasks.size(), max_edge_nodes);
  lead();
  settle();
  EXPECT_EQ(tasks.size(), max_edge_nodes + 2);
  EXPECT_EQ(partition.state->stats().submitted, max_edge_nodes + 2);
  EXPECT_EQ(history().size(), fan_out::listed_tasks);
}

TEST_F(ScheduleFanOutTest, EdgeNodesThatFireThemselvesGetOnlyManualRuns) {
  add_edge("van");
  for (auto each : {true, false}) {
    tasks.clear();
    put(overlap_policy::allow, [&](task_spec& x) {
      x.placement = {"van", {}};
      x.further.set(on_each_node, each);
    });
    auto entries = history().size();
    partition.time += 1min; // the cluster has missed nothing
    next_slot();
    EXPECT_TRUE(tasks.empty());
    EXPECT_EQ(history().size(), entries);
    keeper->control({"job", schedule_action::run_now}, [](const auto& answer) { EXPECT_TRUE(answer); });
    settle();
    ASSERT_EQ(per_node(), (counts{{"van", 1}}));
    EXPECT_TRUE(history().at(0).by_hand);
    EXPECT_EQ(history().at(0).task, tasks["van"][0]->id);
  }
}

TEST_F(ScheduleFanOutTest, TheHistoryReportsThatNoNodeMatches) {
  put(overlap_policy::skip, [](task_spec& x) { x.placement.labels["zone"] = "a"; });
  next_slot();
  EXPECT_EQ(history().at(0).how, slot_outcome::refused);
  EXPECT_EQ(history().at(0).note, "no node has the labels role=web, zone=a");
}

TEST_F(ScheduleFanOutTest, AFailureDecidesUntilItsNodeSucceeds) {
  put(overlap_policy::skip);
  next_slot();
  end_newest("web-1", violation::exception);
  end_newest("web-2");
  next_slot();
  end_newest("web-2");
  EXPECT_EQ(first_outcome().error, "node web-1: broken");
  end_newest("web-1");
  EXPECT_EQ(first_outcome().status, "completed");
}

TEST_F(ScheduleFanOutTest, OrUntilItsNodeIsNoTarget) {
  put(overlap_policy::skip);
  next_slot();
  end_newest("web-1", violation::exception);
  end_newest("web-2");
  census.resources.at(0).labels.clear();
  next_slot();
  EXPECT_EQ(first_outcome().status, "completed");
}

TEST_F(ScheduleFanOutTest, EachNodeKeepsItsOwnHistoryWhileItIsATarget) {
  put(overlap_policy::skip);
  next_slot();
  end_newest("web-1", violation::exception);
  for (size_t i = 0; i < max_schedule_history; ++i) {
    end_newest("web-2", violation::exception);
    next_slot();
  }
  lead();
  const auto nodes = keeper->nodes({"job", {}})->nodes;
  ASSERT_EQ(nodes.size(), 2U);
  EXPECT_EQ(nodes[0].history.at(0).count, max_schedule_history - 1);
  EXPECT_EQ(read_run_note(nodes[0].history.at(2).note).value().error, "broken");
  EXPECT_EQ(nodes[1].history.size(), max_node_history);
  census.resources.at(0).labels.clear();
  next_slot();
  EXPECT_TRUE(keeper->nodes({"job", "web-1"})->nodes.empty());
  keeper->remove({"job"}, [](const auto& answer) { EXPECT_TRUE(answer); });
  settle();
  EXPECT_EQ(partition.state->documents().find(document_kind::edge, "runs/job/web-2"), nullptr);
}

TEST_F(ScheduleFanOutTest, AFailureThatAnOlderReleaseRecordedEntersTheHistoryOfItsNode) {
  put(overlap_policy::skip);
  next_slot();
  end_newest("web-1", violation::exception);
  apply({put_command{document_kind::edge, "runs/job/web-1", std::nullopt, {}}});
  lead();
  EXPECT_EQ(read_run_note(keeper->nodes({"job", "web-1"})->nodes.at(0).history.at(0).note).value().error, "broken");
}

TEST_F(ScheduleFanOutTest, OnlyATargetCanReportRunsIntoTheHistory) {
  add_edge("van");
  add_edge("other");
  put(overlap_policy::skip, [](task_spec& x) { x.placement.node = "van"; });
  report_run("other");
  EXPECT_TRUE(history().empty());
  report_run("van");
  EXPECT_EQ(first_outcome().status, "completed");
  EXPECT_EQ(keeper->find("job")->last_task, history().at(0).task);
}

TEST_F(ScheduleFanOutTest, ARunForOneNodeLeavesOutTheOthers) {
  put(overlap_policy::skip);
  for (const auto* node : {"web-2", "db"}) {
    keeper->run_on_node({"job", node}, [](const auto& answer) { EXPECT_TRUE(answer); });
    settle();
  }
  EXPECT_EQ(per_node(), (counts{{"web-2", 1}}));
}

} // namespace overwatch::test
