#include "actors/state/values/task_filter.hpp"
#include "messages/codec.hpp"
#include "messages/flow_control.hpp"
#include "messages/schedule.hpp"
#include "tests/actors/state/steps_fixture.hpp"

#include <gmock/gmock.h>

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;

/// What `held_format` adds: held tasks, reports on steps, signals across retries and generations.
namespace overwatch::test {

class HeldTasksTest : public StepsTest {
public:
  HeldTasksTest() { apply({setting_command{"format", std::to_string(held_format)}}); }

  static void holds(task_spec& x) { x.further.set(on_exhausted, exhaustion_policy::hold); }
  static step_write report(step_operation operation, step_kind kind, std::string name) {
    step_write x{kind, std::move(name)};
    x.operation = operation;
    return x;
  }
  static signal_request deposit(const std::string& message_id) { return {id_of(1), "add", "50", {}, message_id}; }

  task_spec spec_of(uint64_t n) const { return state->find(id_of(n)).value().spec; }
  type_health health() const {
    const auto all = state->type_health().types;
    return all.empty() ? type_health{} : all.front();
  }
  void exhaust(uint64_t n) {
    auto x = outcome(n, violation::exception);
    x.exhausted = true;
    apply({x});
  }
  void hold_by_worker() {
    write({{step_kind::hold, "hold"}});
    finish(1, violation::exception);
  }

  /// Task 1 takes all signals up to `position`, and starts over.
  void start_over_after(uint32_t position) {
    step_write wait{step_kind::wait, "add"};
    wait.position = position;
    write({wait, {step_kind::continuation, "continue", "{}"}});
    hand_back();
    start(1);
  }
};

TEST_F(HeldTasksTest, AHeldTaskKeepsItsStepsAndStartsNoUndo) {
  write({run("charge", "7", "refund")});
  hold_by_worker();
  restart();
  EXPECT_EQ(status(1), task_status::pending);
  EXPECT_EQ(waits_for(1), "held");
  EXPECT_EQ(task(1).error.kind, violation::exception);
  EXPECT_TRUE(page().rollback_task.is_nil());
  EXPECT_EQ(count_keys(failure_index_prefix(0)), 1U);
  EXPECT_EQ(health().held, 1U);
  EXPECT_FALSE(signal("shipped", "1").error);
  EXPECT_EQ(code(promote_command{id_of(1)}), ec::conflict);
  EXPECT_EQ(code(drive_command{id_of(1), drive_step::start, "client", {}, {}, {}}), ec::conflict);
  EXPECT_EQ(retry(id_of(1), 5, true).error.field, "/fresh");

  EXPECT_EQ(retry(id_of(1), 5).id, id_of(1));
  restart();
  EXPECT_FALSE(is_held(spec_of(1)));
  EXPECT_EQ(task(1).failures, 0U);
  EXPECT_EQ(count_keys(failure_index_prefix(0)), 0U);
  EXPECT_EQ(health().held, 0U);
  ASSERT_TRUE(starts(1));
  EXPECT_THAT(names_of(1), ElementsAre("charge", "shipped"));
  finish(1, violation::exception);
  EXPECT_EQ(status(1), task_status::failed) << "the request of an earlier attempt has no effect";
}

TEST_F(HeldTasksTest, ACancelUndoesAHeldTask) {
  write({run("charge", "7", "refund")});
  hold_by_worker();
  apply({cancel_command{id_of(1), "give up"}});
  EXPECT_EQ(status(1), task_status::cancelled);
  EXPECT_EQ(task(1).rollback, rollback_status::running);
  EXPECT_FALSE(is_held(spec_of(1)));
  EXPECT_EQ(health().held, 0U);
}

TEST_F(HeldTasksTest, ARequestedCancelAndAPassedDeadlineWin) {
  apply({cancel_command{id_of(1), ""}});
  hold_by_worker();
  EXPECT_EQ(status(1), task_status::cancelled);
  apply({submit(2, [](task_spec& x) {
    holds(x);
    x.deadline = beginning + 1s;
  })});
  start(2);
  time += 2s;
  exhaust(2);
  EXPECT_EQ(status(2), task_status::failed);
}

TEST_F(HeldTasksTest, TheParentOfAHeldChildKeepsWaiting) {
  write({child(2, holds)});
  hand_back();
  start(2);
  exhaust(2);
  EXPECT_EQ(waits_for(1), "children");
  task_filter filter;
  select_held(filter);
  EXPECT_TRUE(matches(filter, spec_of(2), status(2)));
  EXPECT_FALSE(matches(filter, spec_of(1), status(1)));
  retry(id_of(2), 5);
  complete(2, "3");
  EXPECT_EQ(status(1), task_status::queued);
}

TEST_F(HeldTasksTest, AFailureThatIsNotRetryableFailsTheTask) {
  apply({submit(2, holds)});
  start(2);
  finish(2, violation::exception);
  EXPECT_EQ(status(2), task_status::failed);
}

TEST_F(HeldTasksTest, ADelayAppliesToAResumeAndToARetry) {
  hold_by_worker();
  apply({submit(2), violate_command{id_of(2), violation::timeout, "late"}});
  apply({retry_command{id_of(1), id_of(5), {}, {}, {}, 1min}, retry_command{id_of(2), id_of(6), {}, {}, {}, 1min}});
  EXPECT_EQ(task(1).due, time + 1min);
  EXPECT_EQ(task(6).due, time + 1min);
  time += 1min;
  apply({promote_command{id_of(1)}});
  EXPECT_EQ(status(1), task_status::queued);
}

TEST_F(HeldTasksTest, TheCommandsSurviveTheLog) {
  const retry_command delayed{id_of(1), id_of(5), {}, {}, {}, 1min};
  auto last = outcome(1, violation::exception);
  last.exhausted = true;
  command_batch read;
  ASSERT_TRUE(decode_batch(encode_batch({time, {delayed, last}}), read));
  EXPECT_EQ(std::get<retry_command>(read.commands.at(0)).delay, 1min);
  EXPECT_TRUE(std::get<finish_command>(read.commands.at(1)).exhausted);
}

TEST_F(HeldTasksTest, SuccessesDisplaceTheRecentFailuresOfAType) {
  for (uint64_t n = 10; n < 40; ++n)
    apply({submit(n), violate_command{id_of(n), violation::timeout, "late"}});
  restart();
  EXPECT_EQ(health().recent_failures, recent_outcomes);
  for (uint64_t n = 40; n < 40 + recent_outcomes; ++n) {
    apply({submit(n)});
    complete(n);
  }
  restart();
  EXPECT_TRUE(state->type_health().types.empty());
}

TEST_F(HeldTasksTest, ARollbackIsNoSuccessOfItsType) {
  end_rollback(begin_rollback());
  for (uint64_t n = 10; n < 9 + recent_outcomes; ++n)
    apply({submit(n), violate_command{id_of(n), violation::timeout, "late"}});
  EXPECT_EQ(health().recent_failures, recent_outcomes);
}

TEST_F(HeldTasksTest, ASkippedUndoIsShownOnTheTask) {
  const auto rollback = begin_rollback();
  write({report(step_operation::skip, step_kind::undo, "reserve"), {step_kind::undo, "charge"}}, rollback);
  end_rollback(rollback);
  restart();
  EXPECT_EQ(task(1).rollback, rollback_status::done);
  EXPECT_THAT(task(1).rollback_message, HasSubstr("skipped the undo of \"reserve\""));
  EXPECT_THAT(spec_of(1).further.get(skipped_undos).value(), ElementsAre("reserve"));
  EXPECT_TRUE(page().steps.at(2).undo_skipped);
  EXPECT_FALSE(page().steps.at(0).undo_skipped);
  EXPECT_EQ(health().undo_skipped_in, id_of(1));
}

TEST_F(HeldTasksTest, AnUnreachedStepIsShownOnTheTaskButNotOnItsRetry) {
  const auto unreached = report(step_operation::unreached, step_kind::run, "charge");
  EXPECT_EQ(write({unreached}).error.code, ec::invalid);
  write({run("charge"), unreached, unreached});
  finish(1, violation::exception);
  restart();
  EXPECT_THAT(spec_of(1).further.get(unreached_steps).value(), ElementsAre("charge"));
  EXPECT_TRUE(page().steps.at(0).unreached);
  retry(id_of(1), 5);
  EXPECT_FALSE(spec_of(5).further.get(unreached_steps));
  EXPECT_FALSE(page(id_of(5)).steps.at(0).unreached);
}

TEST_F(HeldTasksTest, ASignalGoesToTheNewestRetry) {
  signal("paid", "1");
  finish(1, violation::exception);
  EXPECT_EQ(signal("shipped", "2").error.code, ec::conflict);
  retry(id_of(1), 5);
  start(5);
  finish(5, violation::exception);
  retry(id_of(5), 6);
  EXPECT_TRUE(signal("paid", "1").existing);
  EXPECT_EQ(signal("shipped", "2").id, id_of(6));
  EXPECT_THAT(names_of(6), ElementsAre("paid", "shipped"));
}

TEST_F(HeldTasksTest, MessageIdsSurviveGenerationsAndRetriesAndGoWithTheTask) {
  result(deposit("event-1"));
  start_over_after(1);
  result(deposit("event-2"));
  start_over_after(1);
  restart();
  EXPECT_TRUE(result(deposit("event-1")).existing);
  finish(1, violation::exception);
  retry(id_of(1), 5);
  EXPECT_TRUE(result(deposit("event-2")).existing);
  EXPECT_FALSE(result(deposit("event-3")).existing);
  complete(5);
  apply({remove_command{id_of(1)}, remove_command{id_of(5)}});
  flush();
  EXPECT_EQ(count_keys(keys::prefix(0, 'S')), 0U);
}

TEST_F(HeldTasksTest, OnlyTheNewestMessageIdsAreKept) {
  constexpr uint32_t batch = step_limits::signals;
  for (size_t first = 0; first <= step_limits::message_ids; first += batch) {
    for (auto i = first; i < first + batch; ++i)
      result(signal_request{id_of(1), "add", std::to_string(i), {}, std::to_string(i)});
    start_over_after(batch);
  }
  EXPECT_TRUE(result(deposit(std::to_string(batch))).existing);
  EXPECT_FALSE(result(deposit(std::to_string(batch - 1))).existing);
}

} // namespace overwatch::test
