#include "actors/automation/unfinished_retries.hpp"

#include "actors/automation/schedule_keeper.hpp"
#include "actors/health/alerts/schedule_alerts.hpp"
#include "actors/state/values/task_filter.hpp"
#include "config/text/run_note.hpp"
#include "tests/actors/automation/played_log.hpp"
#include "tests/actors/automation/played_schedules.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gtest/gtest.h>

#include <functional>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

using namespace std::chrono_literals;

namespace overwatch::test {

/// A schedule keeper over a real state machine. The parameter is true if the schedule runs on each of the servers `a`
/// and `b`, and otherwise it is placed on `a`.
class RunRetriesTest : public ::testing::TestWithParam<bool> {
protected:
  RunRetriesTest() {
    partition.time = schedule_test::start;
    partition.use_format(run_retries_format);
    for (const auto* name : {"a", "b"}) {
      census.servers.emplace_back(name);
      census.resources.emplace_back().node = name;
    }
    lead();
  }

  task_record find(const task_id& id) const { return partition.state->find(id).value(); }

  /// A new leader, which knows only the state. Its list of tasks arrives with the next `settle`.
  void lead() {
    schedule_links x;
    x.clock = [this] { return partition.time; };
    x.steady_clock = [this] { return clock_watch::steady_time{} + (partition.time - schedule_test::start); };
    x.ids = [this](timestamp time) { return ids.next(time, control_partition); };
    x.propose = log.proposer();
    x.check_task = [](const submission&) { return failure{}; };
    x.ask_unfinished = [this](const task_id& id, const auto& done) { done(!is_terminal(find(id).state.status)); };
    x.read_run = [this](const task_id& id, const auto& done) {
      done(is_terminal(find(id).state.status) ? std::optional{ended_run_of(find(id), {})} : std::nullopt);
    };
    x.read_retry = [this](const task_id& id, const auto& done) {
      const auto next = completed_retry_of(find(id));
      done(next.is_nil() ? std::nullopt : std::optional{schedule_retry_of(find(id), find(next))});
    };
    x.list_tasks = [this](const list_request& request, const auto& done) {
      task_page page;
      for (const auto& id : created)
        if (const auto task = find(id); matches(request.filter, task.spec, task.state.status))
          page.tasks.push_back(task);
      deliver_list = [done, page] { done(page); };
    };
    x.wake = [](auto) {};
    x.ask_nodes = [this](const auto& done) { done(census); };
    keeper.emplace(std::move(x));
    const auto& documents = partition.state->documents();
    for (auto [i, last] = documents.with_prefix(document_kind::edge, ""); i != last; ++i)
      keeper->load_edge(i->first.second, *i->second.value);
    schedule_record record;
    if (const auto* row = documents.find(document_kind::schedule, "job"); row != nullptr && decode(*row->value, record))
      keeper->load(std::move(record));
    keeper->begin();
  }

  std::vector<command_result> apply(std::vector<command> commands) {
    auto entry = partition.apply(std::move(commands));
    for (const auto& x : entry.changes) {
      if (x.kind == change_kind::created)
        created.push_back(x.spec->id);
      keeper->task_changed(x, control_partition);
    }
    for (const auto& x : entry.documents)
      keeper->applied(x);
    return entry.results;
  }

  void settle() {
    keeper->look();
    if (deliver_list)
      std::exchange(deliver_list, nullptr)();
    while (!log.proposed.empty()) {
      auto x = log.take();
      x.done(apply(x.commands));
    }
  }

  void put(overlap_policy overlap) {
    auto x = schedule_test::each(10s);
    auto spec = std::make_shared<task_spec>(*x.task.spec);
    if (GetParam())
      spec->further.set(on_each_node, true);
    else
      spec->placement.node = "a";
    x.task.spec = std::move(spec);
    x.overlap = overlap;
    keeper->put({"job", std::move(x)}, [](const auto& answer) { EXPECT_TRUE(answer); });
    settle();
  }

  /// The task that `action` creates on the node; nil if there is none.
  task_id run_created_by(const std::function<void()>& action, const std::string& node = "a") {
    const auto before = created.size();
    action();
    settle();
    for (auto i = before; i < created.size(); ++i)
      if (find(created[i]).spec.placement.node == node)
        return created[i];
    return {};
  }

  task_id next_slot(const std::string& node = "a") {
    return run_created_by([this] { partition.time += 10s; }, node);
  }

  task_id run_by_hand() {
    partition.time += 1ms;
    return run_created_by([this] { keeper->control({"job", schedule_action::run_now}, [](const auto&) {}); });
  }

  bool starts(const task_id& id) {
    return !apply({start_command{id, find(id).spec.placement.node, "noop"}}).at(0).error;
  }

  /// Starts the task unless it runs, and ends its attempt.
  task_id end(const task_id& id, violation kind = violation::none, std::optional<timestamp> retry_at = {}) {
    EXPECT_TRUE(find(id).state.status == task_status::running || starts(id));
    finish_command x;
    x.id = id;
    x.fence = find(id).state.fence;
    x.kind = kind;
    x.retry_at = retry_at;
    EXPECT_FALSE(apply({x}).at(0).error);
    return id;
  }

  task_id failed(const task_id& id) {
    end(id, violation::exception);
    settle();
    return id;
  }

  task_id retry(const task_id& id, std::chrono::microseconds delay = {}) {
    const auto result =
      apply({retry_command{id, ids.next(partition.time, control_partition), {}, {}, {}, delay}}).at(0);
    EXPECT_FALSE(result.error || result.existing);
    return result.id;
  }

  void complete_on_b() {
    for (const auto& id : std::vector{created})
      if (find(id).spec.placement.node == "b" && !is_terminal(find(id).state.status))
        end(id);
    settle();
  }

  /// Whether the health manager would have an open alert for the stored histories.
  bool has_alert() const {
    schedule_alerts verdicts;
    verdicts.set("job", partition.state->documents().find(document_kind::schedule, "job")->value.get());
    const auto histories = keeper->nodes({"job", {}});
    for (const auto& one : histories->nodes) {
      const auto document = encode(one);
      verdicts.set_node("job", one.node, &document);
    }
    alert_book alerts{{}, [](timestamp time) { return task_id_generator{2}.next(time, control_partition); }};
    verdicts.look(alerts, partition.time);
    return !alerts.active().empty();
  }

  played_partition partition;
  played_log log;
  node_census census;
  task_id_generator ids{1};
  std::optional<schedule_keeper> keeper;
  std::function<void()> deliver_list;
  std::vector<task_id> created;
};

TEST(RunRetryTest, OnlyItsOwnLocksGiveItALease) {
  task_spec retry;
  retry.resources.exclusive = {retry_lock_of({"nightly", {}}), retry_lock_of({"nightly", "b"})};
  EXPECT_FALSE(must_not_run_twice(retry));
  EXPECT_FALSE(may_prefetch(retry, 1));
  retry.resources.exclusive.emplace_back("schedule:7");
  EXPECT_TRUE(must_not_run_twice(retry));
}

TEST_P(RunRetriesTest, AllRetriesRunAndOneAtATime) {
  for (const auto overlap : {overlap_policy::skip, overlap_policy::queue}) {
    put(overlap);
    const std::vector runs{failed(next_slot()), failed(next_slot()), failed(run_by_hand())};
    const std::vector retries{retry(runs[0]), retry(runs[1]), retry(runs[2])};
    for (size_t i = 0; i < retries.size(); ++i) {
      ASSERT_TRUE(starts(retries[i]));
      for (auto later = i + 1; later < retries.size(); ++later)
        EXPECT_FALSE(starts(retries[later]));
      end(retries[i]);
    }
  }
}

TEST_P(RunRetriesTest, ARetryKeepsItsTurnDuringABackoff) {
  put(overlap_policy::skip);
  const std::vector runs{failed(next_slot()), failed(next_slot())};
  const std::vector retries{retry(runs[0]), retry(runs[1])};
  end(retries[0], violation::exception, partition.time + 1h);
  EXPECT_FALSE(starts(retries[1]));
  EXPECT_TRUE(next_slot().is_nil());
}

TEST_P(RunRetriesTest, ThePresentPolicyDecidesAlsoForTheRetryOfARetry) {
  put(overlap_policy::skip);
  const std::vector runs{failed(next_slot()), failed(next_slot())};
  const std::vector first{failed(retry(runs[0])), failed(retry(runs[1]))};
  put(overlap_policy::allow);
  const std::vector second{retry(first[0]), retry(first[1])};
  EXPECT_TRUE(starts(second[0]) && starts(second[1]));
  EXPECT_FALSE(next_slot().is_nil());
  failed(second[0]);
  failed(second[1]);
  put(overlap_policy::skip);
  EXPECT_TRUE(starts(retry(second[0])));
  EXPECT_FALSE(starts(retry(second[1])));
}

TEST_P(RunRetriesTest, AnEarlierFormatGivesNoLockButItsRetriesAreRecognizedLater) {
  partition.use_format(run_retries_format - 1);
  put(overlap_policy::skip);
  const auto earlier = failed(retry(failed(next_slot())));
  EXPECT_TRUE(find(earlier).spec.resources.exclusive.empty());
  partition.use_format(run_retries_format);
  retry(earlier);
  EXPECT_TRUE(next_slot().is_nil());
}

TEST_P(RunRetriesTest, AManualRunWaitsForAnOrdinaryRunButARetryDoesNot) {
  put(overlap_policy::skip);
  const auto first = failed(next_slot());
  const auto run = next_slot();
  EXPECT_TRUE(find(run).spec.resources.exclusive.empty());
  EXPECT_TRUE(starts(run));
  EXPECT_TRUE(starts(retry(first)));
  EXPECT_FALSE(starts(run_by_hand()));
}

TEST_P(RunRetriesTest, ADueRunIsSkippedUntilAllRetriesHaveEnded) {
  put(overlap_policy::skip);
  const std::vector runs{failed(next_slot()), failed(next_slot())};
  for (const auto& id : {retry(runs[0]), retry(runs[1])}) {
    EXPECT_TRUE(next_slot().is_nil());
    end(id);
  }
  EXPECT_FALSE(next_slot().is_nil());
}

TEST_P(RunRetriesTest, AQueuedRunStartsAfterTheRetry) {
  put(overlap_policy::queue);
  const auto again = retry(failed(run_by_hand()));
  ASSERT_TRUE(starts(again));
  auto run = next_slot();
  EXPECT_TRUE(run.is_nil() || !starts(run));
  const auto later = run_created_by([&] { end(again); });
  EXPECT_NE(run.is_nil(), later.is_nil()) << "the slot gets one task";
  EXPECT_TRUE(starts(run.is_nil() ? later : run));
}

TEST_P(RunRetriesTest, ADelayedRetryCountsOnceItsTimeHasCome) {
  put(overlap_policy::skip);
  retry(failed(next_slot()), 15s);
  const auto run = next_slot();
  ASSERT_FALSE(run.is_nil());
  end(run);
  EXPECT_TRUE(next_slot().is_nil());
}

TEST_P(RunRetriesTest, ANewLeaderFindsTheRetriesBeforeItTakesASlot) {
  put(overlap_policy::skip);
  retry(failed(next_slot()));
  partition.time += 10s;
  EXPECT_TRUE(run_created_by([this] { lead(); }).is_nil());
}

TEST_P(RunRetriesTest, ARetryThatEndsWhileTheLeaderListsItHoldsUpNothing) {
  put(overlap_policy::skip);
  const auto again = retry(failed(next_slot()));
  lead();
  end(again);
  EXPECT_FALSE(next_slot().is_nil());
}

TEST_P(RunRetriesTest, ARetryThatHoldsUpRunsRaisesTheAlertUntilItOrItsRetryCompletes) {
  put(overlap_policy::skip);
  const auto old_failure = failed(next_slot());
  complete_on_b();
  end(next_slot());
  complete_on_b();
  const auto again = retry(old_failure);
  EXPECT_FALSE(has_alert());
  EXPECT_EQ(next_slot("b").is_nil(), !GetParam()) << "another node is not held up";
  complete_on_b();
  EXPECT_EQ(has_alert(), GetParam()) << "a row of short retries is no overrun";
  next_slot("b");
  complete_on_b();
  EXPECT_TRUE(has_alert());
  failed(again);
  EXPECT_TRUE(has_alert());
  end(retry(again));
  settle();
  EXPECT_FALSE(has_alert());
}

TEST_P(RunRetriesTest, ACompletedRetryDoesNotHideARunThatHangs) {
  put(overlap_policy::skip);
  const auto old_failure = failed(next_slot());
  complete_on_b();
  end(next_slot());
  complete_on_b();
  ASSERT_TRUE(starts(next_slot()));
  complete_on_b();
  const auto again = retry(old_failure);
  next_slot();
  end(again);
  complete_on_b();
  EXPECT_TRUE(has_alert());
}

INSTANTIATE_TEST_SUITE_P(OnEachNode, RunRetriesTest, ::testing::Bool());

} // namespace overwatch::test
