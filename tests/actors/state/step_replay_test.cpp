#include "tests/actors/state/steps_fixture.hpp"

using namespace std::chrono_literals;

/// What `replay_format` adds to durable steps.
namespace overwatch::test {

class StepReplayTest : public StepsTest {
public:
  using names = std::vector<std::string>;

  StepReplayTest() { apply({setting_command{"format", std::to_string(replay_format)}}); }

  static step_write with(step_operation operation, step_write x) {
    x.operation = operation;
    return x;
  }
  static step_write begin(std::string name) { return with(step_operation::begin, run(std::move(name), {}, "refund")); }
  static step_write failed(std::string name) { return {step_kind::run, std::move(name), {}, "declined"}; }
  static step_write finally(step_write x, bool is_final = true) {
    x.is_final = is_final;
    return x;
  }
  static step_write hold(std::string name, milliseconds duration) {
    return with(step_operation::update, timed(step_kind::run, std::move(name), duration));
  }
  static step_write wait(std::string name, uint32_t position) {
    step_write x{step_kind::wait, std::move(name)};
    x.signal = "add";
    x.position = position;
    return x;
  }

  /// Task `parent` writes "child 2" again, with the payload of task 2 and the id of task `n`.
  step_record write_child_again(uint64_t parent, uint64_t n) {
    auto x = child(2, [&](task_spec& spec) {
      spec.id = id_of(n);
      spec.further.set(parent_task, id_of(parent));
    });
    return write({x}, id_of(parent)).steps.at(0);
  }

  /// Task 2 is a child of task 1 that has stored this step. Both have failed, and task 5 retries task 1.
  void fail_child_and_retry_parent(step_write step) {
    write({child(2)});
    start(2);
    write({std::move(step)}, id_of(2));
    finish(2, violation::exception);
    finish(1, violation::exception);
    retry(id_of(1), 5);
    start(5);
  }

  bool is_retained(const task_id& id) {
    std::vector ids{id};
    state->exclude_needed(ids);
    return ids.empty();
  }
};

TEST_F(StepReplayTest, ExtensionsSurviveTheLogAndTheStore) {
  auto step = finally(failed("card"));
  step.note = "[1]";
  step.in_doubt = true;
  EXPECT_GT(packed_kind_and_signal(step).first, step_kind::undo) << "an older node must refuse it";
  command_batch batch;
  ASSERT_TRUE(decode_batch(
    encode_batch(
      {time, {write_steps_request{id_of(1), task(1).fence, {step}}, signal_request{id_of(1), "add", "7", {}, "m1"}}}),
    batch));
  apply(batch.commands);
  restart();
  const auto stored = page().steps;
  EXPECT_EQ(stored.at(0).note, "[1]");
  EXPECT_EQ(stored.at(0).is_final, true);
  EXPECT_TRUE(stored.at(0).in_doubt);
  EXPECT_EQ(stored.at(0).signal, "");
  EXPECT_EQ(stored.at(1).message_id + stored.at(1).result, "m17");
}

TEST_F(StepReplayTest, AFinalFailureIsNotReplacedUntilItIsReopened) {
  write({finally(failed("card"))});
  EXPECT_EQ(write_one(run("card")).status, step_status::failed);
  write({finally(with(step_operation::update, run("card")), false)});
  EXPECT_EQ(write_one(run("card")).status, step_status::completed);
  EXPECT_EQ(write({with(step_operation::update, run("unknown"))}).error.code, ec::invalid);
}

TEST_F(StepReplayTest, AStartedStepDelaysItsUndoUntilItEnds) {
  const auto fence = task(1).fence;
  write({begin("charge")});
  finish(1, violation::timeout);
  const auto id = page().rollback_task;
  EXPECT_EQ(state_of(id).due, time + step_limits::hold);
  time += 10s;
  EXPECT_EQ(code(write_steps_request{id_of(1), fence, {hold("charge", 15s)}}), ec::none);
  restart();
  EXPECT_EQ(state_of(id).due, time + 15s);
  EXPECT_EQ(code(write_steps_request{id_of(1), fence, {run("charge"), run("other")}}), ec::conflict);
  EXPECT_EQ(code(write_steps_request{id_of(1), fence, {run("charge", "7")}}), ec::none);
  EXPECT_EQ(state_of(id).status, task_status::queued);
  EXPECT_TRUE(owes_undo(page(id).steps.at(0)));
  EXPECT_EQ(page(id).steps.at(0).result, "7");
}

TEST_F(StepReplayTest, AStepThatNeverStopsFailsTheRollbackByName) {
  write({begin("charge"), hold("charge", 1h)});
  finish(1, violation::timeout);
  const auto id = page().rollback_task;
  time += step_limits::rollback_delay;
  apply({promote_command{id}, start_command{id, "here", "noop"}});
  EXPECT_TRUE(page(id).steps.at(0).until);
  end_rollback(id);
  EXPECT_EQ(task(1).rollback, rollback_status::failed);
  EXPECT_NE(task(1).rollback_message.find("\"charge\" (may still be running)"), std::string::npos);
}

TEST_F(StepReplayTest, AnEffectAfterItsUndoIsUndoneAgain) {
  write({begin("charge")});
  finish(1, violation::lost);
  const auto first = page().rollback_task;
  time += step_limits::hold;
  apply({promote_command{first}, start_command{first, "here", "noop"}});
  write({{step_kind::undo, "charge"}}, first);
  end_rollback(first);
  ASSERT_EQ(task(1).rollback, rollback_status::done);
  write({run("charge")});
  EXPECT_EQ(task(1).rollback, rollback_status::running);
  EXPECT_NE(page().rollback_task, first);
}

TEST_F(StepReplayTest, ACleanFailureClearsOnlyTheDoubtOfItsOwnTry) {
  write({begin("declined"), begin("declined"), failed("declined"), begin("lost")});
  finish(1, violation::lost, time);
  start(1);
  write({begin("lost"), failed("lost")});
  EXPECT_FALSE(owes_undo(page().steps.at(0)));
  EXPECT_TRUE(owes_undo(page().steps.at(1)));
  EXPECT_EQ(task(1).lost_in_a_row, 1U) << "beginning a step is no progress";
}

TEST_F(StepReplayTest, RetentionKeepsATaskAndItsRollbackTaskWhileAnUndoIsOwed) {
  const auto id = begin_rollback();
  write({{step_kind::undo, "charge"}}, id);
  end_rollback(id);
  EXPECT_TRUE(is_retained(id_of(1)) && is_retained(id));
  EXPECT_EQ(retry(id_of(1), 6).error.code, ec::conflict) << "it would forget the undo of the later step";
  retry(id, 5);
  start(5);
  write({{step_kind::undo, "reserve"}}, id_of(5));
  finish(5);
  EXPECT_FALSE(is_retained(id_of(1)) || is_retained(id) || is_retained(id_of(5)));
}

TEST_F(StepReplayTest, ARollbackCallbackShowsInTheTask) {
  apply({submit(2)});
  start(2);
  write({{step_kind::rollback, "rollback"}}, id_of(2));
  finish(2, violation::exception);
  EXPECT_EQ(task(2).rollback, rollback_status::done);
  const auto id = begin_rollback();
  write({{step_kind::rollback, "rollback", {}, "disk full"}});
  write({{step_kind::undo, "reserve"}, {step_kind::undo, "charge"}}, id);
  end_rollback(id);
  EXPECT_EQ(task(1).rollback, rollback_status::failed);
  EXPECT_EQ(task(1).rollback_message, "the rollback callback failed: disk full");
}

TEST_F(StepReplayTest, ASignalWithoutDataRepeatsOneWithNull) {
  EXPECT_FALSE(signal("first", "").existing);
  EXPECT_TRUE(signal("first", "null").existing);
  EXPECT_FALSE(signal("later", "1").existing || signal("later", "null").existing);
  EXPECT_TRUE(signal("later", "").existing);
}

TEST_F(StepReplayTest, SignalsFormAQueueWithoutRepeats) {
  const auto repeats = [this](const char* data, const char* message_id) {
    return result(signal_request{id_of(1), "add", data, {}, message_id}).existing;
  };
  EXPECT_FALSE(repeats("1", "") || repeats("2", "") || repeats("2", "a"));
  restart();
  EXPECT_TRUE(repeats("1", "") && repeats("2", "") && repeats("9", "a"));
  names results;
  for (const auto& step : write({wait("a", 1), wait("b", 1), wait("c", 2), wait("d", 3), wait("e", 4)}).steps)
    results.push_back(step.result);
  EXPECT_EQ(results, (names{"1", "1", "2", "2", ""}));
  hand_back();
  EXPECT_EQ(signal("add", "4").status, task_status::queued);
  complete(1);
  EXPECT_EQ(signal("add", "5").error.code, ec::conflict);
  apply({remove_command{id_of(1)}});
  flush();
  EXPECT_EQ(count_keys(keys::prefix(0, 'S')), 0U);
}

TEST_F(StepReplayTest, WaitsWithoutAPositionShareOrTakeTheNextSignal) {
  signal("add", "1");
  EXPECT_EQ(write_one(wait("add", 0)).result, "1");
  EXPECT_EQ(write_one(wait("add#2", 0)).result, "1");
  write({run("work")});
  EXPECT_EQ(write_one(wait("add#3", 0)).status, step_status::waiting);
  signal("add", "2");
  signal("add", "3");
  EXPECT_EQ(write_one(wait("add#3", 0)).result, "2");
  EXPECT_EQ(write_one(wait("add#4", 0)).result, "3");
}

TEST_F(StepReplayTest, AnAbandonedWaitNoLongerWakesItsTask) {
  write({wait("loser", 1), timed(step_kind::sleep, "nap", 1h), with(step_operation::abandon, wait("loser", 1))});
  hand_back();
  EXPECT_EQ(signal("add", "1").status, task_status::pending);
  EXPECT_EQ(waits_for(1), "sleep:nap");
}

TEST_F(StepReplayTest, AParentWakesWhenOneGroupOfChildrenHasEnded) {
  std::vector children{child(2), child(3), child(4)};
  children[0].group = children[1].group = 1;
  children[2].group = 2;
  write(children);
  write(children);
  hand_back();
  complete(2);
  restart();
  EXPECT_EQ(waits_for(1), "children");
  complete(3);
  EXPECT_EQ(status(1), task_status::queued);
}

TEST_F(StepReplayTest, AContinuationKeepsOnlyUndeliveredSignals) {
  signal("add", "1");
  signal("add", "2");
  write({run("charge", "1", "refund"), wait("add", 1), {step_kind::continuation, "continue", "{\"n\":2}"}});
  flush();
  hand_back();
  restart();
  EXPECT_EQ(state->find(id_of(1))->payload, "{\"n\":2}");
  EXPECT_EQ(names_of(1), names{"add"});
  EXPECT_NE(page().scope, id_of(1));
  ASSERT_TRUE(starts(1));
  EXPECT_EQ(write_one(wait("add", 1)).result, "2");
}

TEST_F(StepReplayTest, ARetryKeepsOnlyTheFailuresThatAreFinal) {
  write({finally(failed("card")),
         timed(step_kind::wait, "late", 0ms),
         finally(timed(step_kind::wait, "passed", 0ms)),
         {step_kind::mark, "version", "2"},
         finally({step_kind::mark, "race", "0"}, false),
         run("wallet"),
         failed("ship")});
  finish(1, violation::exception);
  retry(id_of(1), 5);
  EXPECT_EQ(names_of(5), (names{"card", "passed", "version", "wallet"}));
}

TEST_F(StepReplayTest, ARetryRepeatsATimeoutThatNoLaterStepFollowed) {
  write({timed(step_kind::wait, "approved", 1min), run("ask")});
  time += 1min;
  write({timed(step_kind::wait, "approved", 1min)});
  finish(1, violation::exception);
  retry(id_of(1), 5);
  EXPECT_EQ(names_of(5), names{"ask"});
}

TEST_F(StepReplayTest, ARetryResumesAFailedChild) {
  fail_child_and_retry_parent(run("charge"));
  EXPECT_TRUE(is_retained(id_of(1)) && is_retained(id_of(2)));
  restart();
  EXPECT_EQ(write_child_again(5, 6).child, id_of(6));
  EXPECT_EQ(names_of(6), names{"charge"});
  EXPECT_EQ(page(id_of(6)).scope, id_of(2));
  complete(6, "60");
  EXPECT_EQ(page(id_of(5)).steps.at(0).result, "60");
}

TEST_F(StepReplayTest, ARepairedChildIsNotRunAgain) {
  fail_child_and_retry_parent(run("charge"));
  retry(id_of(2), 3);
  complete(3, "30");
  EXPECT_TRUE(is_retained(id_of(3)));
  EXPECT_EQ(write_child_again(5, 6).result, "30");
  EXPECT_FALSE(state->find(id_of(6)));
}

TEST_F(StepReplayTest, ARepairThatFailedIsResumedByTheNextRetry) {
  fail_child_and_retry_parent(run("charge"));
  retry(id_of(2), 3);
  EXPECT_EQ(write_child_again(5, 6).child, id_of(3));
  start(3);
  apply({cancel_command{id_of(3), {}}});
  finish(5, violation::exception);
  retry(id_of(5), 7);
  start(7);
  write_child_again(7, 8);
  finish(3, violation::exception);
  EXPECT_EQ(status(8), task_status::queued);
  EXPECT_EQ(names_of(8), names{"charge"});
}

TEST_F(StepReplayTest, AChildWithAnotherPayloadIsNew) {
  fail_child_and_retry_parent(run("charge"));
  auto other = child(6);
  other.name = "child 2";
  write({other}, id_of(5));
  EXPECT_EQ(page(id_of(6)).total, 0U);
}

TEST_F(StepReplayTest, AResumedChildWaitsForTheRollbackOfItsOriginal) {
  fail_child_and_retry_parent(run("charge", "1", "refund"));
  write_child_again(5, 6);
  restart();
  EXPECT_EQ(status(6), task_status::pending);
  const auto id = page(id_of(2)).rollback_task;
  apply({start_command{id, "here", "noop"}});
  write({{step_kind::undo, "charge"}}, id);
  end_rollback(id);
  EXPECT_EQ(status(6), task_status::queued);
  EXPECT_EQ(page(id_of(6)).total, 0U);
  EXPECT_EQ(page(id_of(6)).scope, id_of(6));
}

TEST_F(StepReplayTest, AChildThatCompletesDespiteItsCancellationIsNotRunAgain) {
  write({child(2)});
  start(2);
  finish(1, violation::exception);
  retry(id_of(1), 5);
  start(5);
  write_child_again(5, 6);
  auto done = outcome(2);
  done.result = std::make_shared<const std::string>("20");
  apply({done});
  EXPECT_EQ(task(6).fence.attempt, 0U);
  EXPECT_EQ(page(id_of(5)).steps.at(0).result, "20");
}

TEST_F(StepReplayTest, AChildOfAnotherPartitionIsResumedByItsEarlierIds) {
  const auto remote_child = [](uint64_t parent, std::vector<task_id> earlier) {
    return [=](task_spec& spec) {
      spec.further.set(parent_task, id_of(parent, 1));
      spec.further.set(earlier_children, {earlier});
    };
  };
  apply({submit(2, remote_child(7, {}))});
  start(2);
  write({run("charge")}, id_of(2));
  finish(2, violation::exception);
  auto again = submit(3, remote_child(8, {id_of(9), id_of(2)}));
  again.task.payload = test::task(2).payload;
  apply({again, again});
  EXPECT_EQ(names_of(3), names{"charge"});
  EXPECT_EQ(page(id_of(3)).scope, id_of(2));
}

} // namespace overwatch::test
