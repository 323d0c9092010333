#include "tests/actors/state/settlement_fixture.hpp"

#include <gmock/gmock.h>

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

/// What `settlement_format` adds.
namespace overwatch::test {

TEST_F(SettlementTest, ACompletedTaskRunsItsCleanupsAndNoUndos) {
  write({run("charge", "1", "refund"), cleanup("first"), cleanup("second")});
  EXPECT_EQ(write({{step_kind::undo, "charge"}}).error.code, ec::invalid);
  EXPECT_FALSE(write({{step_kind::undo, "second"}}).error);
  finish(1);
  restart();
  EXPECT_THAT(owed(), ElementsAre("defer first"));
  EXPECT_TRUE(is_settling(spec_of(id_of(1))));
  EXPECT_EQ(code(remove_command{id_of(1)}), ec::conflict);
  EXPECT_THAT(roll_back(1), ElementsAre("first"));
  EXPECT_FALSE(spec_of(id_of(1)).further.get(unsettled));
  EXPECT_EQ(task(1).rollback, rollback_status::none);
  EXPECT_THAT(state->type_health().unsettled, IsEmpty());
}

TEST_F(SettlementTest, AFailedCleanupStaysListedAndOutlivesRetention) {
  write({cleanup("server")});
  finish(1);
  const auto first = page().rollback_task;
  apply({cancel_command{first, "no worker"}});
  EXPECT_THAT(owed(), ElementsAre("defer server"));
  EXPECT_THAT(task(1).rollback_message, HasSubstr("retry task " + to_string(first)));
  EXPECT_EQ(state->type_health().unsettled.at("noop").id, id_of(1));
  std::vector<task_id> old{id_of(1), first};
  state->exclude_needed(old);
  EXPECT_THAT(old, IsEmpty());
  EXPECT_FALSE(retry(first, 9).error);
  EXPECT_THAT(roll_back(1), ElementsAre("server"));
  EXPECT_THAT(owed(), IsEmpty());
}

TEST_F(SettlementTest, ATaskCannotStartOverWhileItOwesACleanup) {
  write({cleanup("server")});
  const step_write again{step_kind::continuation, "continue", "{}"};
  EXPECT_THAT(write({again}).error.message, HasSubstr("\"server\" has not run"));
  EXPECT_FALSE(write({{step_kind::undo, "server"}, again}).error);
}

TEST_F(SettlementTest, ARetryDoesNotBuildOnWhatACleanupMayHaveRemoved) {
  write({run("create"), cleanup("delete")});
  finish(1, violation::exception);
  roll_back(1);
  EXPECT_THAT(retry(id_of(1), 2).error.message, HasSubstr("`force`"));
  EXPECT_FALSE(result(retry_command{id_of(1), id_of(2), {false, retry_mode::force}, {}, {}}).error);
  EXPECT_THAT(names_of(2), ElementsAre("create"));
}

TEST_F(SettlementTest, TheHookOfAWaitingTaskRunsInARollbackTask) {
  write({with(step_operation::begin, {step_kind::rollback, "rollback"}), {step_kind::wait, "approved"}});
  hand_back();
  apply({cancel_command{id_of(1), "late"}});
  EXPECT_THAT(owed(), ElementsAre("hook rollback"));
  const auto id = page().rollback_task;
  begin(id);
  const auto hook = page(id).steps.at(0);
  EXPECT_EQ(hook.status, step_status::started);
  EXPECT_EQ(hook.result, "\"cancelled\"");
  EXPECT_EQ(hook.error, "cancelled: late");
  EXPECT_FALSE(write({{step_kind::rollback, "rollback", {}, "no disk"}}, id).error);
  end_rollback(id);
  EXPECT_EQ(task(1).rollback, rollback_status::failed);
  EXPECT_THAT(task(1).rollback_message, HasSubstr("no disk"));
  EXPECT_THAT(owed(), ElementsAre("hook rollback"));
}

TEST_F(SettlementTest, AChildIsUndoneBetweenTheStepsAroundItAndARetrySubmitsItAnew) {
  write({run("charge", "1", "refund"), undone_child(2)});
  book(2);
  std::vector<task_id> old{id_of(2)};
  state->exclude_needed(old);
  EXPECT_THAT(old, IsEmpty());
  write({run("mail", "1", "recall")});
  finish(1, violation::exception);
  EXPECT_THAT(roll_back(1), ElementsAre("mail"));
  restart();
  EXPECT_THAT(owed(), ElementsAre("child child 2", "undo charge"));
  EXPECT_EQ(retry(id_of(1), 3).error.code, ec::conflict);
  EXPECT_THAT(roll_back(2), ElementsAre("book"));
  EXPECT_EQ(task(2).rollback, rollback_status::done);
  EXPECT_EQ(task(1).rollback, rollback_status::running);
  EXPECT_THAT(roll_back(1), ElementsAre("charge"));
  EXPECT_EQ(task(1).rollback, rollback_status::done);
  EXPECT_THAT(owed(), IsEmpty());

  retry(id_of(1), 3);
  start(3);
  auto again = undone_child(2);
  again.task.spec = test::task(4).spec;
  EXPECT_EQ(write({again}, id_of(3)).steps.at(0).child, id_of(4));
}

TEST_F(SettlementTest, AChildThatIsNotUndoneIsListedAndARetryReusesIt) {
  write({run("charge", "1", "refund"), child(2)});
  book(2);
  finish(1, violation::exception);
  roll_back(1);
  EXPECT_THAT(owed(), ElementsAre("child child 2"));
  EXPECT_THAT(task(1).rollback_message, HasSubstr("not those of its children \"child 2\""));
  retry(id_of(1), 3);
  EXPECT_THAT(owed(), IsEmpty());
  start(3);
  auto again = child(2);
  again.task.spec = test::task(4).spec;
  const auto reused = write({again}, id_of(3)).steps.at(0);
  EXPECT_EQ(reused.child, id_of(2));
  EXPECT_EQ(reused.status, step_status::completed);
}

TEST_F(SettlementTest, AGrandchildThatCompletesAfterItsAncestorsHaveEndedIsListed) {
  write({child(2)});
  start(2);
  write({child(3, [](task_spec& x) { x.further.set(parent_task, id_of(2)); })}, id_of(2));
  finish(2);
  finish(1, violation::exception);
  EXPECT_THAT(owed(), IsEmpty());
  book(3);
  EXPECT_THAT(owed(), ElementsAre("child child 2"));
}

TEST_F(SettlementTest, ATaskThatItsUniqueKeyMadeAChildIsNeitherCancelledNorUndone) {
  const auto keyed = [](task_spec& x) { x.unique_key = "shared"; };
  apply({submit(2, keyed)});
  auto shared = child(3, keyed);
  shared.undo = "child";
  write({shared, with(step_operation::cancel, {step_kind::child, shared.name})});
  book(2);
  finish(1, violation::exception);
  EXPECT_TRUE(page(id_of(2)).rollback_task.is_nil());
  EXPECT_THAT(owed(), ElementsAre("child child 3"));
}

TEST_F(SettlementTest, AChildCanBeCancelled) {
  write({child(2)});
  EXPECT_EQ(write({with(step_operation::cancel, {step_kind::child, "other"})}).error.code, ec::invalid);
  EXPECT_FALSE(write({with(step_operation::cancel, {step_kind::child, "child 2"})}).error);
  EXPECT_EQ(status(2), task_status::cancelled);
  EXPECT_EQ(page().steps.at(0).status, step_status::cancelled);
}

TEST_F(SettlementTest, ASignalThatOnlyWokeItsTaskIsListed) {
  write({{step_kind::wait, "paid"}});
  hand_back();
  signal("paid", "1");
  signal("paid", "2");
  apply({cancel_command{id_of(1), ""}});
  EXPECT_THAT(owed(), ElementsAre("signal paid x2"));
}

TEST_F(SettlementTest, ASignalThatAFailedReplayDidNotReachGoesToTheSuccessor) {
  apply({say(2, "1")});
  start(2);
  take(id_of(2), 1);
  take(id_of(2), 2);
  hand_back(2);
  apply({say(3, "2")});
  start(2);
  finish(2, violation::exception);
  const auto next = successor_of(id_of(2));
  begin(next);
  EXPECT_EQ(take(next, 1), "2");
}

TEST_F(SettlementTest, LeftoverSignalsStartASuccessorWithTheNewestPayload) {
  EXPECT_FALSE(result(say(2, "1")).existing);
  start(2);
  EXPECT_EQ(take(id_of(2), 1), "1");
  EXPECT_EQ(result(say(3, "7")).id, id_of(2));
  apply({say(4, "7"), say(3, "7")});
  write({cleanup("session")}, id_of(2));
  restart();
  finish(2);
  const auto next = successor_of(id_of(2));
  EXPECT_EQ(state->find(next).value().payload, R"({"n":4})");
  EXPECT_EQ(state_of(next).status, task_status::pending) << "until the cleanup has run";
  roll_back(2);
  EXPECT_THAT(owed(id_of(2)), IsEmpty());
  begin(next);
  EXPECT_EQ(take(next, 1), "7");
  EXPECT_EQ(take(next, 2), "7");
  EXPECT_EQ(take(next, 3), "");
  end_rollback(next);
  EXPECT_TRUE(successor_of(next).is_nil());

  EXPECT_TRUE(result(say(3, "7")).existing) << "a repeat is recognized after its task has ended";
  time += submit_signal_memory;
  EXPECT_FALSE(result(say(3, "7")).existing);
}

TEST_F(SettlementTest, ATaskThatTakesNoSignalStartsNoEndlessChain) {
  apply({say(2, "1"), say(3, "2")});
  complete(2);
  const auto next = successor_of(id_of(2));
  begin(next);
  end_rollback(next);
  EXPECT_TRUE(successor_of(next).is_nil());
  EXPECT_THAT(owed(next), ElementsAre("signal message x2"));
}

TEST_F(SettlementTest, ARetryDoesNotGetTheSignalsOfTheSuccessorAndACancelStartsNone) {
  apply({say(2, "1"), say(3, "2")});
  start(2);
  take(id_of(2), 1);
  finish(2, violation::exception);
  const auto next = successor_of(id_of(2));
  apply({say(4, "3"), cancel_command{next, ""}});
  EXPECT_THAT(owed(next), ElementsAre("signal message x2"));
  EXPECT_FALSE(result(retry_command{id_of(2), id_of(5), {false, retry_mode::force}, {}, {}}).error);
  EXPECT_THAT(names_of(5), ElementsAre("message", "wait 1"));
}

TEST_F(SettlementTest, ASubmitDoesNotReachATaskOfAnotherType) {
  const auto other = [](task_spec& x) {
    x.task_type = "other";
    x.unique_key = "chat";
  };
  EXPECT_EQ(result(submit(1, other)).error.field, "/id");
  EXPECT_TRUE(result(submit(1)).existing);
  apply({submit(2, other)});
  EXPECT_EQ(result(say(3, "1")).error.field, "/unique_key");
}

TEST_F(SettlementTest, ValuesSurviveANewGenerationAndAreFoundThroughARetry) {
  const auto values = [&](uint32_t after = 0) { return state->values({id_of(1), "stage", after})->values; };
  write({{step_kind::value, "stage", "1"}, {step_kind::value, "stage", "2"}, {step_kind::value, "stage", "2"}});
  write({{step_kind::continuation, "continue", "{}"}});
  hand_back();
  restart();
  EXPECT_EQ(values().at(0).value, "2");
  EXPECT_THAT(values(2), IsEmpty());
  start(1);
  EXPECT_EQ(write({{step_kind::value, "large", std::string(step_limits::value_bytes, '1')}}).error.code, ec::too_large);
  write({run("charge", "1", "refund")});
  finish(1, violation::exception);
  roll_back(1);
  retry(id_of(1), 2);
  EXPECT_THAT(values(), IsEmpty()) << "it described a step that was undone";
  start(2);
  write({{step_kind::value, "stage", "2"}}, id_of(2));
  EXPECT_EQ(values().at(0).version, 3U);
}

TEST_F(SettlementTest, ABackoffKeepsTheLocksAndAnotherWaitDoesNot) {
  apply({submit(2, locked), submit(3, locked)});
  start(2);
  write({backoff()}, id_of(2));
  hand_back(2);
  restart();
  EXPECT_FALSE(starts(3));
  time += 6s;
  apply({promote_command{id_of(2)}});
  EXPECT_FALSE(starts(3));
  ASSERT_TRUE(starts(2));
  restart();
  write({{step_kind::wait, "approved"}}, id_of(2));
  hand_back(2);
  EXPECT_TRUE(starts(3));
}

TEST_F(SettlementTest, TheOptionKeepsOnlyTheLocksUntilTheEnd) {
  const auto pooled = [](task_spec& x) { x.concurrency = {"pool", 2}; };
  apply({submit(2,
                [&](task_spec& x) {
                  keeper(x);
                  pooled(x);
                }),
         submit(3, locked), submit(4, pooled), submit(5, pooled)});
  start(2);
  write({{step_kind::wait, "approved"}}, id_of(2));
  hand_back(2);
  EXPECT_TRUE(starts(4) && starts(5));
  apply({signal_request{id_of(2), "approved"}});
  EXPECT_EQ(waits_for(2), "concurrency:pool");
  finish(4);
  ASSERT_TRUE(starts(2));
  finish(2, violation::exception, time + 1s);
  crash();
  EXPECT_EQ(waits_for(3), "exclusive:account");
  apply({cancel_command{id_of(2), ""}});
  EXPECT_TRUE(starts(3));
}

TEST_F(SettlementTest, WaitingForADescendantThatNeedsAKeptLockIsRefused) {
  const auto child_of = [](uint64_t parent, uint64_t n, const spec_change& change) {
    return child(n, [&](task_spec& x) {
      x.further.set(parent_task, id_of(parent));
      change(x);
    });
  };
  apply({submit(2, keeper)});
  start(2);
  EXPECT_THAT(write({child_of(2, 3, locked)}, id_of(2)).error.message, HasSubstr("exclusive:account"));
  EXPECT_FALSE(state->find(id_of(3)));
  write({child_of(2, 4, [](task_spec&) {})}, id_of(2));
  start(4);
  auto later = child_of(4, 5, locked);
  later.await = false;
  EXPECT_FALSE(write({later}, id_of(4)).error);
  later.await = true;
  later.task = {};
  EXPECT_EQ(write({later}, id_of(4)).error.code, ec::invalid);
}

TEST_F(StepsTest, AnEarlierFormatRecordsNoSettlement) {
  signal("paid", "1");
  finish(1);
  EXPECT_TRUE(state->find(id_of(1)).value().spec.further.empty());
}

} // namespace overwatch::test
