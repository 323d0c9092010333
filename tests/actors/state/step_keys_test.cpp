#include "tests/actors/state/settlement_fixture.hpp"

#include <gmock/gmock.h>

using namespace std::chrono_literals;

/// What `step_keys_format` adds.
namespace overwatch::test {

class StepKeysTest : public SettlementTest {
public:
  StepKeysTest() { apply({setting_command{"format", std::to_string(step_keys_format)}}); }

  static step_write failed(std::string name, bool refused = false) {
    step_write x{step_kind::run, std::move(name), {}, "error"};
    x.refused = refused;
    return x;
  }
  static step_write reply(std::string name, size_t bytes, int count = 1) {
    step_write x{step_kind::value, std::move(name), std::string(bytes, '1')};
    x.note = std::to_string(count);
    return x;
  }

  /// The scope that a library gives the step in task `n`.
  task_id scope_of(uint64_t n, const std::string& name, bool registers_undo = false) const {
    const auto all = page(id_of(n));
    for (const auto& [kind, wanted] : {std::pair{step_kind::run, name}, std::pair{step_kind::key, name},
                                       std::pair{step_kind::key, registers_undo ? name : std::string{}}})
      for (const auto& x : all.steps)
        if (x.kind == kind && x.name == wanted)
          return x.scope.is_nil() ? all.scope : x.scope;
    return all.scope;
  }
  void write_with_key(uint64_t n, step_write x) {
    if (const auto scope = scope_of(n, x.name, !x.undo.empty()); scope != page(id_of(n)).scope)
      x.scope = scope;
    ASSERT_FALSE(write({x}, id_of(n)).error);
  }
  void fail_and_retry(uint64_t n, violation kind = violation::exception) {
    finish(n, kind);
    if (!page(id_of(n)).rollback_task.is_nil())
      roll_back(n);
    ASSERT_FALSE(retry(id_of(n), n + 1).error);
    start(n + 1);
  }
  void fail_once(uint64_t n) {
    auto x = outcome(n, violation::exception);
    x.retry_at = timestamp{};
    apply({x});
    start(n);
  }
  bool has_value(const std::string& name) const {
    const auto found = state->values({id_of(2), name});
    return found && !found->values.empty();
  }
};

// -- keys --------------------------------------------------------------------------

TEST_F(StepKeysTest, OnlyTheUndoneStepGetsANewKey) {
  write({run("reserve", "1", "release"), failed("charge")});
  for (const uint64_t n : {1, 2, 3}) {
    fail_and_retry(n);
    restart();
    EXPECT_EQ(scope_of(n + 1, "reserve", true), id_of(n + 1));
    EXPECT_EQ(scope_of(n + 1, "reserve"), id_of(n + 1)) << "a deploy has removed its undo";
    EXPECT_EQ(scope_of(n + 1, "charge"), id_of(1));
    EXPECT_EQ(scope_of(n + 1, "charge", true), id_of(1)) << "a deploy has added an undo";
    EXPECT_EQ(scope_of(n + 1, "never reported"), id_of(1));
    EXPECT_EQ(page(id_of(n + 1)).scope, id_of(n + 1)) << "what earlier libraries use";
    write_with_key(n + 1, run("reserve", "1", "release"));
    if (n == 2) // the other retry fails before it
      write_with_key(n + 1, failed("charge"));
  }
}

TEST_F(StepKeysTest, AStepKeepsTheKeyThatAnEarlierLibraryUsed) {
  write({run("reserve", "1", "release")});
  fail_and_retry(1);
  write({failed("charge")}, id_of(2));
  EXPECT_EQ(scope_of(2, "charge"), id_of(2));
  fail_and_retry(2);
  EXPECT_EQ(scope_of(3, "charge"), id_of(2));
}

TEST_F(StepKeysTest, OnlyAFinalMarkOutlastsAnUndoneStep) {
  step_write kept{step_kind::mark, "failed task"};
  kept.is_final = true;
  write({run("reserve", "1", "release"), kept, {step_kind::mark, "order 1"}});
  fail_and_retry(1);
  EXPECT_THAT(names_of(2),
              testing::AllOf(testing::Contains("failed task"), testing::Not(testing::Contains("order 1"))));
}

TEST_F(StepKeysTest, ARefusedStepGetsANewKey) {
  write({run("check"), failed("charge", true)});
  fail_and_retry(1);
  EXPECT_EQ(scope_of(2, "charge"), id_of(2));
  EXPECT_EQ(scope_of(2, "check"), id_of(1));
  write_with_key(2, failed("charge", true));
  fail_and_retry(2);
  EXPECT_EQ(scope_of(3, "charge"), id_of(3));
}

TEST_F(StepKeysTest, ARefusalAfterAnUnclearTryKeepsTheKey) {
  write({failed("charge"), failed("charge", true)});
  fail_and_retry(1);
  EXPECT_EQ(scope_of(2, "charge"), id_of(1));
  write_with_key(2, failed("charge", true));
  fail_and_retry(2);
  EXPECT_EQ(scope_of(3, "charge"), id_of(1));
}

TEST_F(StepKeysTest, ARefusalAfterAnInterruptedAttemptKeepsTheKey) {
  hand_back(1, "the worker stops");
  start(1);
  write({failed("charge", true)});
  fail_and_retry(1);
  EXPECT_EQ(scope_of(2, "charge"), id_of(1));
}

TEST_F(StepKeysTest, ACleanupChangesNoKey) {
  write({cleanup("delete"), failed("create")});
  fail_and_retry(1);
  EXPECT_EQ(scope_of(2, "delete", true), id_of(1));
  EXPECT_EQ(scope_of(2, "create"), id_of(1));
}

TEST_F(StepKeysTest, ACompletedChildThatRunsAgainKeepsItsKeys) {
  write({run("reserve", "1", "release"), child(5)});
  start(5);
  write({run("charge")}, id_of(5));
  finish(5);
  fail_and_retry(1);
  const auto again = child(5, [](task_spec& x) {
    x.id = id_of(6);
    x.further.set(parent_task, id_of(2));
  });
  ASSERT_EQ(write({again}, id_of(2)).steps.at(0).child, id_of(6));
  EXPECT_EQ(scope_of(6, "charge"), id_of(5));
}

TEST_F(StepKeysTest, AFreshRetryAndANewGenerationHaveNewKeys) {
  write({run("reserve", "1", "release"), failed("charge")});
  fail_and_retry(1);
  write({{step_kind::continuation, "continue", "{}"}}, id_of(2));
  hand_back(2);
  EXPECT_THAT(scope_of(2, "charge"), testing::Not(testing::AnyOf(id_of(1), id_of(2))));
  start(2);
  finish(2, violation::exception);
  ASSERT_FALSE(retry(id_of(2), 3, true).error);
  EXPECT_EQ(scope_of(3, "charge"), id_of(3));
  apply({cancel_command{id_of(3), ""}, remove_command{id_of(1)}, remove_command{id_of(2)}, remove_command{id_of(3)}});
  flush();
  EXPECT_EQ(count_keys(keys::prefix(0, 'S')), 0U);
}

// -- entities ----------------------------------------------------------------------

TEST_F(StepKeysTest, ASagaThatASignalStartedFailsAndIsUndone) {
  apply({say(2, "1"), say(3, "2")});
  start(2);
  take(id_of(2), 1);
  write({run("charge", "1", "refund")}, id_of(2));
  fail_once(2);
  take(id_of(2), 2);
  EXPECT_EQ(state_of(id_of(2)).failures, 1U);
  finish(2, violation::exception);
  EXPECT_EQ(status(2), task_status::failed);
  EXPECT_THAT(roll_back(2), testing::ElementsAre("charge"));
}

TEST_F(StepKeysTest, AnEntityWithACleanupIsHeldAndItsCancelListsTheLoss) {
  apply({say(2, "1"), say(3, "2"), say(4, "3")});
  start(2);
  write({cleanup("delete")}, id_of(2));
  take(id_of(2), 1);
  take(id_of(2), 2);
  finish(2, violation::exception);
  EXPECT_EQ(waits_for(2), "held");
  apply({cancel_command{id_of(2), ""}, cancel_command{id_of(1), ""}});
  const auto loss = spec_of(id_of(2)).further.get(cancel_discards).value();
  EXPECT_TRUE(loss.state);
  EXPECT_EQ(loss.signals, 1U);
  EXPECT_FALSE(spec_of(id_of(1)).further.get(cancel_discards));
}

TEST_F(StepKeysTest, AnEntityCountsItsFailuresPerMessage) {
  const auto failures = [&] { return state_of(id_of(2)).failures; };
  apply({say(2, "1"), say(3, "2")});
  start(2);
  take(id_of(2), 1);
  fail_once(2);
  take(id_of(2), 1);
  EXPECT_EQ(failures(), 1U) << "a replay takes no message";
  take(id_of(2), 2);
  EXPECT_EQ(failures(), 0U);
  fail_once(2);
  take(id_of(2), 3);
  hand_back(2);
  EXPECT_EQ(failures(), 1U);
  apply({say(4, "3")});
  restart();
  EXPECT_EQ(failures(), 0U);
}

TEST_F(StepKeysTest, AnotherTaskKeepsItsFailuresWhenItTakesASignal) {
  fail_once(1);
  signal("message", "1");
  take(id_of(1), 1);
  EXPECT_EQ(state_of(id_of(1)).failures, 1U);
}

TEST_F(StepKeysTest, TheOldestValueOfAnEntityMakesRoom) {
  constexpr auto fifth = step_limits::value_bytes / 5;
  apply({say(2, "1")});
  start(2);
  for (int i = 0; i < 20; ++i) {
    time += 1s;
    ASSERT_FALSE(write({reply("state", 1 + i % 2, i), reply(std::to_string(i), fifth)}, id_of(2)).error) << i;
  }
  restart();
  const auto expect_newest = [&] {
    for (int i = 0; i < 20; ++i)
      EXPECT_EQ(has_value(std::to_string(i)), i >= 16) << i;
    EXPECT_TRUE(has_value("state"));
  };
  expect_newest();
  ASSERT_FALSE(write({reply("0", fifth), reply("1", fifth)}, id_of(2)).error);
  expect_newest(); // that was a replay
  ASSERT_FALSE(write({reply("0", fifth, 2)}, id_of(2)).error);
  EXPECT_TRUE(has_value("0"));
  EXPECT_EQ(write({reply("a", step_limits::value_bytes), reply("b", 1)}).error.code, ec::too_large) << "no entity";
}

} // namespace overwatch::test
