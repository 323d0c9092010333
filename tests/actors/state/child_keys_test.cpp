#include "messages/failure_groups.hpp"
#include "messages/unstarted_attempt.hpp"
#include "tests/actors/state/settlement_fixture.hpp"

#include <gmock/gmock.h>

using namespace std::chrono_literals;
using testing::HasSubstr;

/// What `child_keys_format` adds.
namespace overwatch::test {

/// Task 1 is strict and running. The tests begin in the previous format, so that they can leave work half done in it.
class EarlierKeysTest : public SettlementTest {
public:
  EarlierKeysTest() {
    set_format(step_keys_format);
    write({{step_kind::mark, "strict"}});
  }

  void set_format(uint32_t format) { apply({setting_command{"format", std::to_string(format)}}); }

  static step_write failed(std::string name, bool refused = false) {
    step_write x{step_kind::run, std::move(name), {}, "error"};
    x.refused = refused;
    return x;
  }

  /// The write with which task `parent` calls a child, which gets the id `n` unless it exists.
  static step_write call(uint64_t parent, uint64_t n, const std::string& payload, std::string name = "pay") {
    auto x = child(n, [&](task_spec& spec) { spec.further.set(parent_task, id_of(parent)); });
    x.name = std::move(name);
    x.task.payload = std::make_shared<const std::string>(payload);
    x.note = payload;
    return x;
  }

  std::optional<step_record> find_record(uint64_t n, step_kind kind, const std::string& name) const {
    for (const auto& x : page(id_of(n)).steps)
      if (x.kind == kind && x.name == name)
        return x;
    return std::nullopt;
  }

  /// The scope that a library gives a step without an undo.
  task_id scope_of(uint64_t n, const std::string& name) const {
    for (const auto& x : {find_record(n, step_kind::run, name), find_record(n, step_kind::key, name),
                          find_record(n, step_kind::key, "")})
      if (x)
        return x->scope.is_nil() ? page(id_of(n)).scope : x->scope;
    return page(id_of(n)).scope;
  }
  void decline(uint64_t n) {
    auto x = failed("charge", true);
    if (const auto scope = scope_of(n, x.name); scope != page(id_of(n)).scope)
      x.scope = scope;
    ASSERT_FALSE(write({x}, id_of(n)).error);
  }

  command_result force(uint64_t n, uint64_t next = 90) {
    return result(retry_command{id_of(n), id_of(next), {false, retry_mode::force}, {}, {}});
  }
  void fail_and_retry(uint64_t n, uint64_t next, violation kind = violation::exception) {
    finish(n, kind);
    if (!page(id_of(n)).rollback_task.is_nil())
      roll_back(n);
    ASSERT_FALSE(force(n, next).error);
    restart();
    start(next);
  }
  void interrupt(uint64_t n, std::string_view message = "the worker stops") {
    hand_back(n, message);
    start(n);
  }
  void wake(uint64_t n) {
    write({timed(step_kind::sleep, "nap " + std::to_string(task(n).fence.attempt), 1s)}, id_of(n));
    hand_back(n);
    time += 2s;
    apply({promote_command{id_of(n)}});
    ASSERT_TRUE(starts(n));
  }

  /// Task 1 calls task 10, which stores these steps. Both fail, and task 2 is the running retry of task 1.
  void fail_in_child(std::vector<step_write> steps, const std::string& name = "pay") {
    write({call(1, 10, "1", name)});
    start(10);
    write(std::move(steps), id_of(10));
    finish(10, violation::exception);
    if (!page(id_of(10)).rollback_task.is_nil())
      roll_back(10);
    fail_and_retry(1, 2);
  }

  /// The write holds task 2, also after a plain retry. Forces the task afterwards.
  void expect_hold_until_forced(const step_write& x) {
    for (const auto forces : {false, true}) {
      const auto fault = write({x}, id_of(2)).error;
      EXPECT_THAT(fault.field, testing::EndsWith("/force"));
      EXPECT_THAT(fault.message, HasSubstr("retry task " + to_string(id_of(2)) + " with `force` to "));
      finish(2, violation::exception);
      ASSERT_EQ(waits_for(2), "held");
      ASSERT_FALSE((forces ? force(2) : retry(id_of(2), 90)).error);
      restart();
      start(2);
    }
  }

  /// Task 10, a child of task 1, has a charge that stands and a rollback that has not run. Task 11 retries it for task
  /// 2, and fails because that was not forced.
  void lose_a_retry_of_a_child() {
    write({call(1, 10, "1")});
    start(10);
    write({{step_kind::mark, "strict"}, run("reserve", "1", "release"), run("charge")}, id_of(10));
    finish(10, violation::exception);
    finish(1, violation::exception);
    ASSERT_FALSE(retry(id_of(1), 2).error);
    start(2);
    write({call(2, 11, "1")}, id_of(2));
    result(signal_request{id_of(10), "news", "1"});
    roll_back(10);
    ASSERT_EQ(status(11), task_status::failed);
    finish(2, violation::exception);
  }
  void expect_retry_from_the_original() {
    EXPECT_EQ(retry(id_of(2), 3).error.field, "/force");
    ASSERT_FALSE(force(2, 3).error);
    start(3);
    ASSERT_EQ(write({call(3, 12, "1")}, id_of(3)).steps.at(0).child, id_of(12));
    EXPECT_EQ(spec_of(id_of(12)).further.get(retry_of).value().id, id_of(10));
    EXPECT_THAT(names_of(12), testing::IsSupersetOf({"news", "charge"}));
    EXPECT_EQ(scope_of(12, "charge"), id_of(10));
    EXPECT_EQ(force(11).id, id_of(12));
  }
};

class ChildKeysTest : public EarlierKeysTest {
public:
  ChildKeysTest() { set_format(child_keys_format); }

  std::string payload_of(uint64_t n) const { return state->find(id_of(n)).value().payload; }
  step_write report(const std::string& verb, step_kind kind, const std::string& name) const {
    return {step_kind::mark, verb + " child " + std::to_string(find_record(2, kind, name).value().number)};
  }
  static step_write as_cause(step_kind kind, std::string name, bool is_cause = true) {
    auto x = with(step_operation::update, {kind, std::move(name)});
    x.is_final = !is_cause;
    return x;
  }
  void hold(uint64_t n) {
    write({{step_kind::hold, "hold"}}, id_of(n));
    finish(n, violation::exception);
    ASSERT_EQ(waits_for(n), "held");
  }
};

class HeldChoicesTest : public ChildKeysTest {
public:
  HeldChoicesTest() { set_format(hold_choices_format); }

  void restart_after(const step_write& x) {
    EXPECT_THAT(write({x}, id_of(2)).error.message, HasSubstr("or with `fresh`"));
    finish(2, violation::exception);
    ASSERT_EQ(retry(id_of(2), 90, true).id, id_of(2));
    restart();
    start(2);
  }
  static step_write refusal_of(const char* signal, uint32_t position) {
    step_write x{step_kind::hold, "hold"};
    x.signal = signal;
    x.position = position;
    return x;
  }
};

// -- choices -----------------------------------------------------------------------

TEST_F(HeldChoicesTest, AChildStartsAfreshOnlyWhenItsEarlierRunHasEnded) {
  write({call(1, 10, "1")});
  start(10);
  write({run("label")}, id_of(10));
  fail_and_retry(1, 2);
  restart_after(call(2, 11, "2"));
  ASSERT_FALSE(write({call(2, 11, "2")}, id_of(2)).error);
  EXPECT_EQ(status(11), task_status::pending);
  finish(10, violation::exception);
  EXPECT_EQ(status(11), task_status::queued);
  EXPECT_THAT(names_of(11), testing::IsEmpty());
  EXPECT_EQ(scope_of(11, "label"), id_of(11));
}

TEST_F(HeldChoicesTest, ARetryOfAChildThatAlreadyWaitsStartsAfresh) {
  write({call(1, 10, "1")});
  start(10);
  fail_and_retry(1, 2);
  ASSERT_FALSE(write({call(2, 11, "2")}, id_of(2)).error);
  hand_back(2);
  write({run("label")}, id_of(10));
  finish(10, violation::exception);
  ASSERT_TRUE(starts(2));
  restart_after(call(2, 11, "2"));
  ASSERT_FALSE(write({call(2, 11, "2")}, id_of(2)).error);
  EXPECT_EQ(status(11), task_status::queued);
  EXPECT_EQ(scope_of(11, "label"), id_of(11));
}

TEST_F(HeldChoicesTest, AChangedChildWithoutWorkThatStandsKeepsItsKeys) {
  write({call(1, 10, "1"), call(1, 20, "1", "ship")});
  for (const auto& [n, step] : {std::pair{10U, failed("charge")}, std::pair{20U, run("label")}}) {
    start(n);
    write({step}, id_of(n));
    finish(n, violation::exception);
  }
  fail_and_retry(1, 2);
  restart_after(call(2, 21, "2", "ship"));
  ASSERT_FALSE(write({call(2, 21, "2", "ship"), call(2, 11, "2")}, id_of(2)).error);
  EXPECT_EQ(scope_of(21, "label"), id_of(21));
  EXPECT_EQ(scope_of(11, "charge"), id_of(10));
}

TEST_F(HeldChoicesTest, ForcingTheHoldOfASignalDecidesNothingAboutChildren) {
  fail_in_child({run("charge")});
  result(signal_request{id_of(2), "go", "1"});
  write({timed(step_kind::wait, "go", {}), refusal_of("go", 1)}, id_of(2));
  finish(2, violation::exception);
  ASSERT_FALSE(force(2).error);
  start(2);
  expect_hold_until_forced(call(2, 11, "2"));
}

TEST_F(HeldChoicesTest, ARepeatedRefusalSetsOnlyOneSignalAside) {
  signal("go", "1");
  signal("go", "2");
  write({timed(step_kind::wait, "go", {}), refusal_of("go", 1)});
  finish(1, violation::exception);
  ASSERT_FALSE(force(1).error);
  restart();
  start(1);
  write({refusal_of("go", 1)});
  write({refusal_of("go", 1)});
  finish(1, violation::exception);
  ASSERT_TRUE(starts(1));
  EXPECT_EQ(write_one(timed(step_kind::wait, "go", {})).result, "2");
  fail_and_retry(1, 2);
  EXPECT_EQ(find_record(2, step_kind::wait, "go").value().result, "2");
}

TEST_F(HeldChoicesTest, TheFailedDescendantsOfADroppedChildAreNoOpenFailures) {
  write({call(1, 10, "1", "pay[0]")});
  start(10);
  write({call(10, 20, "1")}, id_of(10));
  start(20);
  finish(20, violation::exception);
  finish(10, violation::exception);
  fail_and_retry(1, 2);
  ASSERT_FALSE(write({report("dropped", step_kind::mark, "earlier child pay[0]")}, id_of(2)).error);
  for (const uint64_t n : {10U, 20U}) {
    EXPECT_FALSE(is_open_failure(spec_of(id_of(n))));
    EXPECT_TRUE(result(retry_command{id_of(n), id_of(30), {false, retry_mode::bulk}, {}, {}}).existing);
  }
  EXPECT_EQ(retry(id_of(10), 30).id, id_of(30));
}

// -- children ----------------------------------------------------------------------

TEST_F(ChildKeysTest, AChildWithOtherArgumentsRunsWithThemAndKeepsItsKeys) {
  fail_in_child({run("reserve", "1", "release"), failed("charge")});
  ASSERT_EQ(write({call(2, 11, "2")}, id_of(2)).steps.at(0).child, id_of(11));
  EXPECT_EQ(payload_of(11), "2");
  EXPECT_EQ(scope_of(11, "charge"), id_of(10));
  EXPECT_EQ(scope_of(11, "reserve"), id_of(11));
}

TEST_F(ChildKeysTest, AChildOfAnotherTypeIsANewOne) {
  fail_in_child({run("charge")});
  auto other = call(2, 11, "2");
  auto spec = std::make_shared<task_spec>(*other.task.spec);
  spec->task_type = "other";
  other.task.spec = spec;
  ASSERT_FALSE(write({other}, id_of(2)).error);
  EXPECT_EQ(scope_of(11, "charge"), id_of(11));
}

TEST_F(ChildKeysTest, ALenientParentMatchesByPayload) {
  apply({submit(3)});
  start(3);
  write({call(3, 10, "1")}, id_of(3));
  start(10);
  write({run("charge")}, id_of(10));
  finish(10, violation::exception);
  fail_and_retry(3, 4);
  EXPECT_THAT(names_of(4), testing::IsEmpty());
  ASSERT_FALSE(write({call(4, 11, "2")}, id_of(4)).error);
  EXPECT_EQ(scope_of(11, "charge"), id_of(11));
}

TEST_F(ChildKeysTest, AStepThatStandsHoldsEvenAForcedRetry) {
  fail_in_child({run("charge"), failed("ship")});
  expect_hold_until_forced(call(2, 11, "2"));
  ASSERT_FALSE(write({call(2, 11, "2")}, id_of(2)).error);
  EXPECT_EQ(payload_of(11), "2");
  EXPECT_EQ(find_record(11, step_kind::run, "charge").value().status, step_status::completed);
}

TEST_F(ChildKeysTest, ForcingAnotherHoldDecidesNothingAboutChildren) {
  apply({submit(3, [](task_spec& x) { x.further.set(on_exhausted, exhaustion_policy::hold); })});
  start(3);
  write({{step_kind::mark, "strict"}, call(3, 10, "1")}, id_of(3));
  start(10);
  write({run("charge")}, id_of(10));
  finish(10, violation::exception);
  fail_and_retry(3, 2);
  auto exhausted = outcome(2, violation::exception);
  exhausted.exhausted = true;
  apply({exhausted});
  ASSERT_EQ(force(2).id, id_of(2));
  start(2);
  expect_hold_until_forced(call(2, 11, "2"));
}

TEST_F(ChildKeysTest, AStepOfAGrandchildThatStandsHoldsTheRetry) {
  write({call(1, 10, "1")});
  start(10);
  write({call(10, 20, "1")}, id_of(10));
  start(20);
  write({run("charge")}, id_of(20));
  finish(20, violation::exception);
  finish(10, violation::exception);
  fail_and_retry(1, 2);
  expect_hold_until_forced(call(2, 11, "2"));
}

TEST_F(ChildKeysTest, ACompletedChildThatWasTakenOverHoldsTheRetry) {
  write({call(1, 10, "1")});
  complete(10);
  fail_and_retry(1, 2);
  const auto changed = report("changed", step_kind::child, "pay");
  expect_hold_until_forced(changed);
  EXPECT_FALSE(write({changed}, id_of(2)).error);
}

TEST_F(ChildKeysTest, AStepThatCompletesDuringTheCancelHoldsTheWaitingRetry) {
  write({call(1, 10, "1")});
  start(10);
  fail_and_retry(1, 2);
  ASSERT_FALSE(write({call(2, 11, "2")}, id_of(2)).error);
  hand_back(2);
  write({run("charge")}, id_of(10));
  finish(10, violation::exception);
  ASSERT_TRUE(starts(2));
  expect_hold_until_forced(call(2, 11, "2"));
  EXPECT_EQ(status(11), task_status::pending);
  ASSERT_FALSE(write({call(2, 11, "2")}, id_of(2)).error);
  EXPECT_EQ(status(11), task_status::queued);
  EXPECT_THAT(names_of(11), testing::Contains("charge"));
}

TEST_F(ChildKeysTest, CancellingSuchARetryLeavesTheChildToTheNextOne) {
  write({call(1, 10, "1")});
  start(10);
  fail_and_retry(1, 3);
  write({call(3, 11, "2")}, id_of(3));
  write({run("charge")}, id_of(10));
  finish(10, violation::exception);
  apply({cancel_command{id_of(3), ""}});
  fail_and_retry(3, 2);
  expect_hold_until_forced(call(2, 12, "2"));
  ASSERT_FALSE(write({call(2, 12, "2")}, id_of(2)).error);
  EXPECT_EQ(payload_of(12), "2");
  EXPECT_EQ(scope_of(12, "charge"), id_of(10));
}

TEST_F(ChildKeysTest, APlaceInAMapIdentifiesNoChild) {
  fail_in_child({failed("charge")}, "pay[0]");
  ASSERT_FALSE(write({call(2, 11, "2", "pay[0]")}, id_of(2)).error);
  EXPECT_EQ(scope_of(11, "charge"), id_of(11));
}

TEST_F(ChildKeysTest, ACallWithTheNameOfSuchAPlaceIsFoundByName) {
  fail_in_child({failed("charge")}, "pay[0]");
  const auto changed = report("changed", step_kind::mark, "earlier child pay[0]");
  ASSERT_FALSE(write({changed, call(2, 11, "2", "pay[0]")}, id_of(2)).error);
  EXPECT_EQ(scope_of(11, "charge"), id_of(10));
}

TEST_F(ChildKeysTest, DroppingAChildInDoubtHoldsTheRetry) {
  fail_in_child({failed("charge")}, "pay[0]");
  expect_hold_until_forced(report("dropped", step_kind::mark, "earlier child pay[0]"));
}

TEST_F(ChildKeysTest, OnlyForcingTheHoldOfAMapLetsItDropAChild) {
  fail_in_child({failed("charge")}, "pay[0]");
  hold(2);
  ASSERT_FALSE(force(2).error);
  start(2);
  const auto dropped = report("dropped", step_kind::mark, "earlier child pay[0]");
  EXPECT_TRUE(write({dropped}, id_of(2)).error);
  interrupt(2);
  expect_hold_until_forced(dropped);
  EXPECT_FALSE(write({dropped}, id_of(2)).error);
}

TEST_F(ChildKeysTest, AChildThatWasUndoneAndRefusedCanBeDropped) {
  fail_in_child({run("reserve", "1", "release"), failed("charge", true)}, "pay[0]");
  EXPECT_FALSE(write({report("dropped", step_kind::mark, "earlier child pay[0]")}, id_of(2)).error);
}

TEST_F(ChildKeysTest, AChildIsFoundAfterManyRetriesThatDidNotReachIt) {
  fail_in_child({failed("charge")});
  fail_and_retry(2, 30);
  for (uint64_t n = 30; n < 50; ++n)
    fail_and_retry(n, n + 1);
  write({call(50, 11, "2")}, id_of(50));
  EXPECT_EQ(scope_of(11, "charge"), id_of(10));
}

// -- one live retry ----------------------------------------------------------------

TEST_F(ChildKeysTest, ForceCreatesNoSecondRetryOfATaskWithSteps) {
  fail_and_retry(1, 2);
  EXPECT_EQ(force(1).id, id_of(2));
  fail_and_retry(2, 3);
  finish(3);
  EXPECT_EQ(force(1).id, id_of(3));
  EXPECT_EQ(force(3, 4).id, id_of(4)) << "it has completed";
  EXPECT_EQ(force(3, 5).id, id_of(5));
}

TEST_F(ChildKeysTest, ForceCreatesASecondRetryOfAPlainTask) {
  apply({submit(3)});
  start(3);
  fail_and_retry(3, 4);
  fail_and_retry(4, 5);
  EXPECT_EQ(force(4, 6).id, id_of(6));
}

TEST_F(ChildKeysTest, ARetryThatTookOverNothingIsNoSource) {
  lose_a_retry_of_a_child();
  expect_retry_from_the_original();
}

TEST_F(EarlierKeysTest, ARetryThatTookOverNothingIsNoSourceAfterTheUpgrade) {
  lose_a_retry_of_a_child();
  set_format(child_keys_format);
  expect_retry_from_the_original();
}

// -- doubt -------------------------------------------------------------------------

TEST_F(ChildKeysTest, AnUnclearFailureCastsDoubtOnlyOnItsOwnStep) {
  write({failed("lookup")});
  fail_and_retry(1, 2);
  write({failed("lookup", true)}, id_of(2));
  decline(2);
  fail_and_retry(2, 3);
  EXPECT_EQ(scope_of(3, "charge"), id_of(3));
  EXPECT_EQ(scope_of(3, "lookup"), id_of(1));
}

TEST_F(ChildKeysTest, AKeyStaysInDoubtThroughAllRetries) {
  write({failed("charge")});
  fail_and_retry(1, 2);
  fail_and_retry(2, 3);
  for (const uint64_t n : {3, 4}) {
    decline(n);
    fail_and_retry(n, n + 1);
    EXPECT_EQ(scope_of(n + 1, "charge"), id_of(1));
  }
}

TEST_F(ChildKeysTest, AnInterruptionCoversTheNextAttemptThatRunsAStep) {
  interrupt(1);
  wake(1);
  write({run("lookup")});
  decline(1);
  fail_and_retry(1, 2);
  EXPECT_EQ(scope_of(2, "charge"), id_of(1));
}

TEST_F(ChildKeysTest, AnInterruptionCoversNoLaterAttempt) {
  interrupt(1);
  write({run("lookup")});
  wake(1);
  decline(1);
  fail_and_retry(1, 2);
  EXPECT_EQ(scope_of(2, "charge"), id_of(2));
}

TEST_F(ChildKeysTest, AnInterruptionCoversTheFirstStepsOfALaterRetry) {
  fail_and_retry(1, 2, violation::timeout);
  fail_and_retry(2, 3);
  decline(3);
  fail_and_retry(3, 4);
  EXPECT_EQ(scope_of(4, "charge"), id_of(1));
}

TEST_F(ChildKeysTest, InheritedDoubtEndsWithThatAttempt) {
  fail_and_retry(1, 2, violation::timeout);
  write({run("lookup")}, id_of(2));
  wake(2);
  decline(2);
  fail_and_retry(2, 3);
  EXPECT_EQ(scope_of(3, "charge"), id_of(3));
}

TEST_F(ChildKeysTest, InheritedDoubtSparesAKeyThatIsNewerThanIt) {
  decline(1);
  fail_and_retry(1, 2, violation::timeout);
  decline(2);
  fail_and_retry(2, 3);
  EXPECT_EQ(scope_of(3, "charge"), id_of(3));
}

TEST_F(ChildKeysTest, WakeUpsAndUnstartedAttemptsCastNoDoubt) {
  for (int i = 0; i < 25; ++i)
    wake(1);
  interrupt(1, unstarted_message);
  interrupt(1, suspension_message);
  decline(1);
  fail_and_retry(1, 2);
  EXPECT_EQ(scope_of(2, "charge"), id_of(2));
}

TEST_F(EarlierKeysTest, RecordedDoubtOutlastsTheUpgrade) {
  write({failed("charge")});
  fail_and_retry(1, 2);
  set_format(child_keys_format);
  for (const uint64_t n : {2, 3}) {
    decline(n);
    fail_and_retry(n, n + 1);
    EXPECT_EQ(scope_of(n + 1, "charge"), id_of(1));
  }
}

TEST_F(EarlierKeysTest, ARefusalAfterAnInterruptionKeepsItsKeyThroughTheUpgrade) {
  interrupt(1);
  decline(1);
  set_format(child_keys_format);
  fail_and_retry(1, 2);
  EXPECT_EQ(scope_of(2, "charge"), id_of(1));
}

// -- held tasks --------------------------------------------------------------------

TEST_F(ChildKeysTest, ResumingReopensOnlyTheChildThatFailedTheAttempt) {
  write(
    {call(1, 10, "1"), call(1, 20, "1", "caught"), call(1, 21, "1", "running"), timed(step_kind::sleep, "nap", 9s)});
  const auto until = find_record(1, step_kind::sleep, "nap").value().until;
  for (const uint64_t n : {10, 20}) {
    start(n);
    write({failed("charge")}, id_of(n));
    finish(n, violation::exception);
  }
  write({as_cause(step_kind::child, "caught", false)});
  for (const uint64_t n : {11, 12}) {
    write({as_cause(step_kind::child, "pay")});
    hold(1);
    time += 1s;
    ASSERT_FALSE(retry(id_of(1), 90).error);
    restart();
    start(1);
    EXPECT_FALSE(find_record(1, step_kind::child, "pay"));
    ASSERT_EQ(write_one(call(1, n, "1")).child, id_of(n));
    EXPECT_EQ(scope_of(n, "charge"), id_of(10));
    start(n);
    finish(n, violation::exception);
  }
  EXPECT_EQ(find_record(1, step_kind::child, "caught").value().status, step_status::failed);
  EXPECT_EQ(find_record(1, step_kind::child, "running").value().status, step_status::waiting);
  EXPECT_EQ(find_record(1, step_kind::sleep, "nap").value().until, until);
  finish(1, violation::exception);
  for (const uint64_t n : {1, 10, 11, 12, 20, 21})
    ASSERT_FALSE(result(remove_command{id_of(n)}).error);
  flush();
  EXPECT_EQ(count_keys(keys::prefix(0, 'S')), 0U);
}

TEST_F(ChildKeysTest, ResumingStartsAWaitThatTimedOutAgain) {
  const auto wait = timed(step_kind::wait, "reply", 5s);
  write({wait});
  time += 6s;
  ASSERT_EQ(write_one(wait).status, step_status::timed_out);
  write({as_cause(step_kind::wait, "reply")});
  hold(1);
  ASSERT_FALSE(retry(id_of(1), 90).error);
  start(1);
  EXPECT_EQ(write_one(wait).until, time + 5s);
  signal("reply", "7");
  EXPECT_EQ(write_one(wait).result, "7");
}

TEST_F(ChildKeysTest, ResumingGivesARefusedStepANewKeyUnlessThatMayHaveBeenUsed) {
  decline(1);
  hold(1);
  retry(id_of(1), 90);
  EXPECT_EQ(scope_of(1, "charge"), id_of(90));
  start(1);
  interrupt(1);
  hold(1);
  retry(id_of(1), 91);
  EXPECT_EQ(scope_of(1, "charge"), id_of(90));
}

} // namespace overwatch::test
