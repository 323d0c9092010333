#include "actors/automation/schedule_keeper.hpp"
#include "actors/edge/local_schedules.hpp"
#include "actors/health/alerts/schedule_alerts.hpp"
#include "actors/state/documents/edge_documents.hpp"
#include "tests/actors/automation/played_log.hpp"
#include "tests/actors/automation/played_schedules.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gmock/gmock.h>

#include <deque>
#include <optional>
#include <string>
#include <vector>

using namespace std::chrono_literals;

namespace overwatch::test {

/// Who decides about the slots of the schedule.
enum class schedule_home : uint8_t { server, edge_node, each_edge_node };

/// The schedule `sweep` runs every 100 s. The keeper, the state machine, the edge node's schedules and the alerts are
/// real. Slots are given by their number.
class ScheduleConformanceTest : public ::testing::TestWithParam<schedule_home> {
protected:
  using slots = std::vector<int64_t>;
  static constexpr std::chrono::seconds interval{100};

  ScheduleConformanceTest() {
    partition_.time = schedule_test::start;
    partition_.apply({setting_command{std::string{format_setting}, std::to_string(edge_format)}});
    edge_node_document van;
    van.record.terms.labels = {{"role", "van"}};
    partition_.apply({put_command{document_kind::edge, "node/van", encode(van), {}}});
    boot();
  }

  void put(missed_policy missed, overlap_policy overlap) {
    auto x = schedule_test::each(interval);
    auto spec = std::make_shared<task_spec>(*x.task.spec);
    spec->placement.node = GetParam() == schedule_home::edge_node ? "van" : "";
    if (GetParam() == schedule_home::each_edge_node)
      spec->further.set(on_each_node, true);
    x.task.spec = std::move(spec);
    x.missed = missed;
    x.overlap = overlap;
    keeper_->put({"sweep", std::move(x)}, [](const auto& answer) { EXPECT_TRUE(answer); });
    send_charter();
  }

  void control(schedule_action action) {
    keeper_->control({"sweep", action}, [](const auto& answer) { EXPECT_TRUE(answer); });
    send_charter();
  }

  /// Returns the slots that got a task.
  slots pass(std::chrono::seconds duration) {
    for (const auto end = partition_.time + duration; partition_.time < end;) {
      partition_.time += 5s;
      settle();
    }
    return std::exchange(started_, {});
  }

  /// No machine runs meanwhile.
  slots power_cut(std::chrono::seconds duration) {
    partition_.time += duration;
    boot();
    return std::exchange(started_, {});
  }

  slots end_oldest_run(task_status status = task_status::completed) {
    const auto task = unfinished_.front();
    unfinished_.pop_front();
    if (GetParam() == schedule_home::server)
      finish_on_server(task.spec->id, status);
    else
      finish_on_edge(task, status);
    settle();
    return std::exchange(started_, {});
  }

  /// What users see of the newest slots, such as `skipped 2`.
  std::vector<std::string> history() const {
    const auto nodes = keeper_->nodes({"sweep", "van"})->nodes;
    const auto own = keeper_->find("sweep")->history;
    std::vector<std::string> result;
    for (const auto& x : nodes.empty() ? own : nodes.front().history)
      result.push_back(std::string{name_of(x.how)} + ' ' + std::to_string(x.count));
    return result;
  }

  /// The messages of the open alerts, one per line.
  std::string alert() const {
    std::string result;
    for (const auto* x : alerts_.of_resource("schedule", "sweep"))
      result += x->is_open() ? x->record.message.substr(x->record.message.find(": ") + 2) + '\n' : "";
    return result;
  }

private:
  void boot() {
    schedule_links x;
    x.clock = [this] { return partition_.time; };
    x.steady_clock = [this] { return clock_watch::steady_time{} + (partition_.time - schedule_test::start); };
    x.ids = [this](timestamp time) { return ids_.next(time, control_partition); };
    x.propose = log_.proposer();
    x.check_task = [](const submission&) { return failure{}; };
    x.ask_unfinished = [this](const task_id& id, const auto& done) {
      done(!is_terminal(partition_.state->find(id)->state.status));
    };
    x.read_run = [this](const task_id& id, const auto& done) {
      const auto found = partition_.state->find(id);
      done(found && is_terminal(found->state.status) ? std::optional{ended_run_of(*found, {})} : std::nullopt);
    };
    x.wake = [](auto) {};
    x.ask_nodes = [](const auto& done) { done(node_census{}); };
    keeper_.emplace(std::move(x));
    for (auto [i, last] = partition_.state->documents().with_prefix(document_kind::edge, ""); i != last; ++i)
      keeper_->load_edge(i->first.second, *i->second.value);
    const auto* row = partition_.state->documents().find(document_kind::schedule, "sweep");
    if (schedule_record record; row != nullptr && decode(*row->value, record))
      keeper_->load(std::move(record));
    keeper_->begin();
    std::vector<task_id> unfinished;
    for (const auto& task : unfinished_)
      unfinished.push_back(task.spec->id);
    edge_.emplace("van", ++boots_, values_, unfinished, partition_.time);
    settle();
  }

  void send_charter() {
    settle();
    auto record = *keeper_->find("sweep");
    record.handled = partition_.time;
    edge_effects out;
    if (GetParam() != schedule_home::server)
      edge_->obey({record}, partition_.time, out);
    carry_out(out);
  }

  void started(const submission& task) {
    started_.push_back((*task.spec->scheduled_at - schedule_test::start) / interval);
    unfinished_.push_back(task);
  }

  void carry_out(const edge_effects& out) {
    for (const auto& [name, value] : out.values)
      values_[name] = value.value_or("");
    for (const auto& task : out.tasks)
      started(task);
  }

  void finish_on_server(const task_id& id, task_status status) {
    apply({start_command{id, "here", "noop"}});
    finish_command x;
    x.id = id;
    x.fence = partition_.state->find(id)->state.fence;
    x.kind = status == task_status::failed ? violation::exception : violation::none;
    x.message = "broken";
    apply({x});
  }

  void finish_on_edge(const submission& task, task_status status) {
    auto spec = std::make_shared<task_spec>(*task.spec);
    spec->further.set(imported_at, partition_.time);
    import_command x{{spec, task.payload}, {}, nullptr, {}};
    x.state.node = "van";
    x.state.status = status;
    x.state.finished_at = partition_.time;
    if (status == task_status::failed)
      x.state.error = {violation::exception, "broken"};
    apply({x});
    edge_effects out;
    edge_->task_ended({*spec, x.state, {}, {}}, partition_.time, out);
    carry_out(out);
  }

  std::vector<command_result> apply(std::vector<command> commands) {
    auto entry = partition_.apply(std::move(commands));
    for (const auto& x : entry.changes)
      if (x.kind == change_kind::created && GetParam() == schedule_home::server) {
        started({x.spec, nullptr});
      } else if (x.kind == change_kind::ended) {
        keeper_->task_changed(x, control_partition);
      }
    for (const auto& x : entry.documents) {
      keeper_->applied(x);
      if (const auto key = read_node_history_name(x.name))
        verdicts_.set_node(key->schedule, key->node, x.value.get());
      else
        verdicts_.set(x.name, x.value.get());
    }
    return entry.results;
  }

  void settle() {
    edge_effects out;
    edge_->tick(partition_.time, out);
    carry_out(out);
    keeper_->look();
    keeper_->take_slots({"van", edge_->take_news()}, [](const auto& receipt) { EXPECT_TRUE(receipt); });
    while (!log_.proposed.empty()) {
      auto x = log_.take();
      x.done(apply(x.commands));
    }
    while (verdicts_.has_changed())
      verdicts_.look(alerts_, partition_.time);
  }

  played_partition partition_;
  played_log log_;
  task_id_generator ids_{1};
  std::optional<schedule_keeper> keeper_;
  edge_values values_;
  std::optional<local_schedules> edge_;
  uint64_t boots_ = 1;
  schedule_alerts verdicts_;
  alert_book alerts_{{}, [this](timestamp time) { return ids_.next(time, control_partition); }};
  slots started_;
  std::deque<submission> unfinished_;
};

TEST_P(ScheduleConformanceTest, EachSlotRunsOnceAlsoAcrossARestart) {
  put(missed_policy::all, overlap_policy::allow);
  EXPECT_EQ(pass(95s), slots{});
  EXPECT_EQ(pass(105s), (slots{1, 2}));
  EXPECT_EQ(power_cut(0s), slots{});
  EXPECT_EQ(pass(100s), slots{3});
  EXPECT_EQ(alert(), "");
}

TEST_P(ScheduleConformanceTest, AnOverrunSkipsSlotsAndRaisesAnAlertUntilItEnds) {
  put(missed_policy::once, overlap_policy::skip);
  EXPECT_EQ(pass(300s), slots{1});
  EXPECT_EQ(power_cut(100s), slots{});
  EXPECT_THAT(history(), testing::ElementsAre("skipped 3", "submitted 1"));
  EXPECT_EQ(alert(), "a run was still unfinished when the next one was due\n");
  EXPECT_EQ(end_oldest_run(), slots{});
  EXPECT_EQ(alert(), "");
  EXPECT_EQ(pass(100s), slots{5});
}

TEST_P(ScheduleConformanceTest, QueuedSlotsStartInOrderHoweverManyWait) {
  put(missed_policy::once, overlap_policy::queue);
  EXPECT_EQ(pass(2'000s), slots{1});
  EXPECT_EQ(history().front(), "waiting 1");
  EXPECT_EQ(alert(), "a run was still unfinished when the next one was due\n");
  EXPECT_EQ(end_oldest_run(), slots{2});
  EXPECT_EQ(end_oldest_run(), slots{3});
}

TEST_P(ScheduleConformanceTest, PolicyOnceRunsTheNewestMissedSlotAndReportsTheOthers) {
  put(missed_policy::once, overlap_policy::skip);
  EXPECT_EQ(power_cut(390s), slots{3});
  EXPECT_THAT(history(), testing::ElementsAre("submitted 1", "missed 2"));
  EXPECT_EQ(alert(), "2 runs were missed\n");
  end_oldest_run();
  EXPECT_EQ(alert(), "");
}

TEST_P(ScheduleConformanceTest, PolicySkipRunsNoLateSlot) {
  put(missed_policy::skip, overlap_policy::skip);
  EXPECT_EQ(power_cut(390s), slots{});
  EXPECT_EQ(alert(), "3 runs were missed\n");
  EXPECT_EQ(pass(10s), slots{4});
}

TEST_P(ScheduleConformanceTest, PolicyAllRunsEveryMissedSlot) {
  put(missed_policy::all, overlap_policy::allow);
  EXPECT_EQ(power_cut(390s), (slots{1, 2, 3}));
  EXPECT_EQ(alert(), "");
}

TEST_P(ScheduleConformanceTest, SlotsOfAPausedScheduleAreNotMadeUpFor) {
  put(missed_policy::all, overlap_policy::allow);
  control(schedule_action::pause);
  EXPECT_EQ(pass(250s), slots{});
  control(schedule_action::resume);
  EXPECT_EQ(pass(50s), slots{3});
  EXPECT_EQ(alert(), "");
}

TEST_P(ScheduleConformanceTest, AFailureRaisesOneAlertUntilARunSucceeds) {
  put(missed_policy::once, overlap_policy::skip);
  pass(100s);
  end_oldest_run(task_status::failed);
  EXPECT_EQ(pass(100s), slots{2});
  EXPECT_EQ(alert(), "a run failed: broken\n");
  end_oldest_run();
  EXPECT_EQ(alert(), "");
}

INSTANTIATE_TEST_SUITE_P(Homes, ScheduleConformanceTest,
                         testing::Values(schedule_home::server, schedule_home::edge_node,
                                         schedule_home::each_edge_node),
                         [](const auto& x) {
                           return x.param == schedule_home::server      ? "Server"
                                  : x.param == schedule_home::edge_node ? "EdgeNode"
                                                                        : "EachEdgeNode";
                         });

} // namespace overwatch::test
