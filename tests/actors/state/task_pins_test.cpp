// Which tasks are pinned to a version, and for how long.

#include "tests/actors/state/settlement_fixture.hpp"
#include "tests/support/worker_ids.hpp"

namespace overwatch::test {

namespace {

// Task 1 is running on a worker of version v1.
class TaskPinsTest : public SettlementTest {
protected:
  TaskPinsTest() {
    use_format(versions_format);
    hand_back(1, "released");
    begin_on(id_of(1), "v1");
  }

  void begin_on(const task_id& id, const std::string& version) {
    ASSERT_FALSE(result(start_command{id, "here", attached_worker_id("here", {"w", "h", version})}).error);
  }

  static step_write pinning(step_write x) {
    x.pins = true;
    return x;
  }

  std::string pin_of(const task_id& id = id_of(1)) const {
    return spec_of(id).further.get(pinned_version).value_or("");
  }
  version_usage usage() const { return state->worker_versions().versions["v1"]; }
  task_id rollback_task() const { return page().rollback_task; }
};

} // namespace

TEST_F(TaskPinsTest, TheEndOfAnAttemptThatStoredAStepPinsUntilTheTaskEnds) {
  write({pinning(run("charge"))});
  EXPECT_EQ(pin_of(), "");
  EXPECT_EQ(usage().running, 1U);
  finish(1, violation::lost, time);
  EXPECT_EQ(pin_of(), "v1");
  flush();
  restart();
  EXPECT_EQ(usage().pinned, 1U);
  EXPECT_EQ(usage().running, 0U);
  begin_on(id_of(1), "v1");
  finish(1);
  EXPECT_EQ(pin_of(), "");
  EXPECT_TRUE(state->worker_versions().versions.empty());
}

TEST_F(TaskPinsTest, NothingElsePins) {
  write({run("unasked"), pinning({step_kind::mark, "mark", "1"}), pinning({step_kind::value, "value", "1"})});
  hand_back(1, "released");
  EXPECT_EQ(pin_of(), "");
  begin_on(id_of(1), "");
  write({pinning(run("without a version"))});
  hand_back(1, "released");
  EXPECT_EQ(pin_of(), "");
  begin_on(id_of(1), "v1");
  hand_back(1, "released");
  EXPECT_EQ(pin_of(), "");
}

TEST_F(TaskPinsTest, AnEarlierFormatPinsNothing) {
  use_format(versions_format - 1);
  write({pinning(run("charge"))});
  hand_back(1, "released");
  EXPECT_EQ(pin_of(), "");
}

TEST_F(TaskPinsTest, ChildrenRetriesAndNewGenerationsAreFree) {
  write({pinning(child(2))});
  hand_back();
  EXPECT_EQ(pin_of(), "v1");
  EXPECT_EQ(pin_of(id_of(2)), "");
  complete(2);
  begin_on(id_of(1), "v1");
  write({pinning(run("last")), pinning({step_kind::continuation, "continue", "{}"})});
  hand_back();
  EXPECT_EQ(pin_of(), "");
  begin_on(id_of(1), "v1");
  write({pinning(run("charge"))});
  finish(1, violation::exception);
  ASSERT_FALSE(retry(id_of(1), 3).error);
  EXPECT_EQ(pin_of(id_of(3)), "");
  EXPECT_EQ(usage().pinned, 0U);
}

TEST_F(TaskPinsTest, TheSuccessorOfAnEntityIsFree) {
  apply({say(2, "1")});
  begin_on(id_of(2), "v1");
  write({pinning(run("greet"))}, id_of(2));
  take(id_of(2), 1);
  apply({say(3, "2")});
  finish(2);
  ASSERT_FALSE(successor_of(id_of(2)).is_nil());
  EXPECT_EQ(pin_of(successor_of(id_of(2))), "");
  EXPECT_EQ(usage().pinned, 0U);
}

TEST_F(TaskPinsTest, TheRollbackAtItsEndIsPinnedAndItsRetryIsFree) {
  write({pinning(run("charge", "1", "refund"))});
  finish(1, violation::exception);
  const auto first = rollback_task();
  EXPECT_EQ(pin_of(first), "v1");
  EXPECT_EQ(usage().pinned, 1U);
  apply({cancel_command{first, "test"}});
  EXPECT_EQ(usage().pinned, 0U);
  ASSERT_FALSE(retry(first, 3).error);
  EXPECT_EQ(pin_of(id_of(3)), "");
}

TEST_F(TaskPinsTest, ARollbackKeepsItsPinWhileAChildIsUndone) {
  write({pinning(run("first", "1", "undo")), undone_child(2)});
  begin_on(id_of(2), "v1");
  write({pinning(run("book", "1", "unbook"))}, id_of(2));
  finish(2);
  write({run("last", "1", "undo")});
  finish(1, violation::exception);
  EXPECT_EQ(pin_of(rollback_task()), "v1");
  EXPECT_EQ(roll_back(1), std::vector<std::string>{"last"});
  EXPECT_EQ(usage().pinned, 1U) << "the deploy must wait for the second part";
  EXPECT_EQ(pin_of(page(id_of(2)).rollback_task), "") << "the child had ended before";
  roll_back(2);
  EXPECT_EQ(pin_of(rollback_task()), "v1");
  EXPECT_EQ(roll_back(1), std::vector<std::string>{"first"});
  EXPECT_EQ(usage().pinned, 0U);
}

TEST_F(TaskPinsTest, AHeldTaskKeepsItsPinUntilItIsFreed) {
  write({pinning(run("charge")), {step_kind::hold, "hold"}});
  finish(1, violation::exception);
  ASSERT_EQ(waits_for(1), "held");
  EXPECT_EQ(pin_of(), "v1");
  EXPECT_FALSE(result(unpin_request{id_of(1)}).error);
  EXPECT_FALSE(result(unpin_request{id_of(1)}).error);
  EXPECT_EQ(waits_for(1), "held");
  EXPECT_EQ(usage().pinned, 0U);
  apply({cancel_command{id_of(1), "test"}});
  EXPECT_EQ(code(unpin_request{id_of(1)}), ec::conflict);
}

} // namespace overwatch::test
