#include "tests/actors/state/settlement_fixture.hpp"

#include <gmock/gmock.h>

#include <cstdlib>
#include <ctime>
#include <iostream>

using namespace std::chrono_literals;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

/// What `entity_format` adds.
namespace overwatch::test {

class EntitiesTest : public SettlementTest {
public:
  EntitiesTest() { use_format(entity_format); }

  static void keyed(task_spec& x) { x.unique_key = "chat"; }
  static step_write reply(std::string name, size_t bytes = 1) {
    return {step_kind::value, std::move(name), std::string(bytes, '1')};
  }

  command_result force(uint64_t original, uint64_t n) {
    return result(retry_command{id_of(original), id_of(n), {false, retry_mode::force}, {}, {}});
  }
  void fail_and_roll_back(uint64_t n) {
    finish(n, violation::exception);
    roll_back(n);
  }
  void continue_as_new(uint64_t n) {
    write({{step_kind::continuation, "continue", "{}"}}, id_of(n));
    hand_back(n);
    start(n);
  }
  caf::expected<values_reply> read(const task_id& id, std::string name) const {
    return state->values({id, std::move(name)});
  }
  bool is_dropped(uint64_t n, std::string name) const {
    const auto found = read(id_of(n), std::move(name));
    return !found && describe(found.error()).message.contains("was dropped");
  }

  /// Task 2 has the key, has failed, and its cleanup has yet to run.
  void fail_with_cleanup(const spec_change& change = keyed) {
    apply({submit(2, change)});
    start(2);
    write({cleanup("delete")}, id_of(2));
    finish(2, violation::exception);
  }

  /// The running entity 2 answers the requests from `first` on, and continues as new after each hundred.
  void converse(uint32_t first, uint32_t count) {
    for (auto i = first; i < first + count; ++i) {
      const auto name = std::to_string(i);
      ASSERT_EQ(result(say(10 + i, name)).id, id_of(2));
      ASSERT_EQ(take(id_of(2), i % 100 + 1), name);
      ASSERT_FALSE(write({run(name), reply(name)}, id_of(2)).error) << name;
      if (i % 100 == 99) {
        continue_as_new(2);
        flush();
      }
    }
  }
};

// -- retries -----------------------------------------------------------------------

TEST_F(EntitiesTest, ARetryAfterACleanupNeedsForceWhereverThatStands) {
  apply({submit(2)});
  start(2);
  write({cleanup("scratch"), run("charge")});
  write({run("charge"), cleanup("scratch")}, id_of(2));
  for (const uint64_t n : {1, 2}) {
    fail_and_roll_back(n);
    EXPECT_THAT(retry(id_of(n), n + 10).error.message,
                AllOf(HasSubstr("(\"charge\")"), HasSubstr("`force`"), HasSubstr("`fresh`")));
    ASSERT_FALSE(force(n, n + 10).error);
    EXPECT_THAT(names_of(n + 10), testing::UnorderedElementsAre("scratch", "charge"));
    EXPECT_EQ(page(id_of(n + 10)).scope, id_of(n));
    complete(n + 10);
    EXPECT_THAT(roll_back(n + 10), ElementsAre("scratch")) << "the retry owes the cleanup again";
  }
}

TEST_F(EntitiesTest, ACleanupDoesNotChangeTheKeyOfTheStepThatFailed) {
  write({cleanup("scratch"), {step_kind::run, "charge", {}, "timed out"}});
  fail_and_roll_back(1);
  ASSERT_FALSE(retry(id_of(1), 2).error);
  EXPECT_EQ(page(id_of(2)).scope, id_of(1));
}

TEST_F(EntitiesTest, AStepBehindAnUndoneOneIsNotRepeatedUnasked) {
  write({{step_kind::mark, "strict", "1"}, run("check"), run("charge", "1", "refund"), run("mail")});
  fail_and_roll_back(1);
  const auto refusal = retry(id_of(1), 2).error;
  EXPECT_EQ(refusal.code, ec::conflict);
  EXPECT_THAT(refusal.message, HasSubstr("(\"mail\")"));
  ASSERT_FALSE(force(1, 2).error);
  EXPECT_THAT(names_of(2), ElementsAre("strict", "check", "mail"));
  EXPECT_EQ(page(id_of(2)).scope, id_of(2)) << "the undone step needs a new key";
}

TEST_F(EntitiesTest, ALenientTaskRepeatsWhatFollowsAnUndoneStep) {
  write({run("check"), run("charge", "1", "refund"), run("mail")});
  fail_and_roll_back(1);
  ASSERT_FALSE(retry(id_of(1), 2).error);
  EXPECT_THAT(names_of(2), ElementsAre("check"));
}

TEST_F(EntitiesTest, ARetryRepeatsUndoneStepsWithoutForce) {
  write({{step_kind::mark, "strict", "1"},
         run("check"),
         run("charge", "1", "refund"),
         timed(step_kind::sleep, "pause", 0s)});
  fail_and_roll_back(1);
  ASSERT_FALSE(retry(id_of(1), 2).error);
  EXPECT_THAT(names_of(2), ElementsAre("strict", "check"));
}

TEST_F(EntitiesTest, TheRetryOfAParentAppliesTheRuleToItsFailedChild) {
  write({child(2)});
  start(2);
  write({cleanup("scratch"), run("charge")}, id_of(2));
  fail_and_roll_back(2);
  finish(1, violation::exception);
  EXPECT_THAT(retry(id_of(1), 3).error.message, AllOf(HasSubstr(to_string(id_of(2))), HasSubstr("charge")));
  ASSERT_FALSE(force(1, 3).error);
  start(3);
  auto again = child(2, [](task_spec& x) {
    x.id = id_of(4);
    x.further.set(parent_task, id_of(3));
  });
  ASSERT_FALSE(write({again}, id_of(3)).error);
  EXPECT_THAT(names_of(4), ElementsAre("scratch", "charge"));
}

TEST_F(EntitiesTest, AChildThatWasUndoneWithItsParentKeepsItsOtherSteps) {
  write({undone_child(2)});
  start(2);
  write({run("check"), run("book", "1", "unbook")}, id_of(2));
  finish(2);
  finish(1, violation::exception);
  roll_back(2);
  ASSERT_FALSE(retry(id_of(1), 3).error);
  start(3);
  auto again = child(2, [](task_spec& x) {
    x.id = id_of(4);
    x.further.set(parent_task, id_of(3));
  });
  ASSERT_FALSE(write({again}, id_of(3)).error);
  EXPECT_THAT(names_of(4), ElementsAre("check"));
}

// -- one holder at a time ------------------------------------------------------------

TEST_F(EntitiesTest, EveryTakerOfAKeyWaitsForTheCleanup) {
  fail_with_cleanup();
  restart();
  apply({submit(3, keyed)});
  EXPECT_FALSE(starts(3));
  apply({cancel_command{id_of(3), ""}, say(4, "1")});
  EXPECT_FALSE(starts(4));
  apply({submit(5, [](task_spec& x) {
    keyed(x);
    x.further.set(on_conflict, {conflict_policy::cancel, {}});
  })});
  EXPECT_FALSE(starts(5));
  roll_back(2);
  EXPECT_TRUE(starts(5));
  flush();
  EXPECT_EQ(count_keys(keys::prefix(0, 'U') + 's'), 0U);
}

TEST_F(EntitiesTest, TheSuccessorOfATaskThatNeverStartedStillWaitsForTheCleanup) {
  fail_with_cleanup();
  apply({say(3, "1"), say(4, "2"), violate_command{id_of(3), violation::timeout, "deadline"}});
  const auto next = successor_of(id_of(3));
  EXPECT_EQ(state_of(next).status, task_status::pending);
  roll_back(2);
  EXPECT_EQ(state_of(next).status, task_status::queued);
}

TEST_F(EntitiesTest, TakersOfAnExpiredKeyWaitInLine) {
  const auto brief = [](task_spec& x) {
    keyed(x);
    x.unique_for = 1s;
  };
  fail_with_cleanup(brief);
  for (const uint64_t n : {3, 4}) {
    time += 2s;
    apply({submit(n, brief)});
    EXPECT_FALSE(starts(n));
  }
  roll_back(2);
  complete(3);
  EXPECT_TRUE(starts(4));
}

// -- failures ------------------------------------------------------------------------

TEST_F(EntitiesTest, AnEntityThatHasContinuedAsNewIsHeld) {
  apply({say(2, "1"), say(3, "2")});
  start(2);
  take(id_of(2), 1);
  continue_as_new(2);
  finish(2, violation::exception);
  EXPECT_EQ(waits_for(2), "held");
  EXPECT_EQ(result(say(4, "3")).id, id_of(2));
  EXPECT_EQ(retry(id_of(2), 5).id, id_of(2));
  start(2);
  EXPECT_EQ(take(id_of(2), 1), "2");
}

TEST_F(EntitiesTest, AnEntityThatHasHandledAMessageIsHeldUnlessItChoseToFail) {
  apply({say(2, "1"), say(3, "2")});
  start(2);
  take(id_of(2), 1);
  take(id_of(2), 2);
  finish(2, violation::exception);
  EXPECT_EQ(waits_for(2), "held");
  retry(id_of(2), 9);
  apply({submit(4, [](task_spec& x) {
    x = *say(4, "3").task.spec;
    x.further.set(on_exhausted, exhaustion_policy::fail);
  })});
  start(2);
  finish(2, violation::exception);
  EXPECT_EQ(status(2), task_status::failed);
  EXPECT_FALSE(successor_of(id_of(2)).is_nil());
}

TEST_F(EntitiesTest, TheMessageOfAFailedEntityCanBeRetriedWhenItsKeyIsFree) {
  apply({say(2, "1"), say(3, "2")});
  start(2);
  take(id_of(2), 1);
  finish(2, violation::exception);
  const auto next = successor_of(id_of(2));
  EXPECT_THAT(retry(id_of(2), 4).error.message, HasSubstr(to_string(next)));
  EXPECT_EQ(force(2, 4).error.code, ec::conflict);
  EXPECT_EQ(read(id_of(2), to_string(id_of(2)))->status, task_status::failed) << "the id of the failed message";
  EXPECT_EQ(read(id_of(2), to_string(id_of(3)))->id, next);
  begin(next);
  take(next, 1);
  write({reply("second")}, next);
  end_rollback(next);
  ASSERT_FALSE(retry(id_of(2), 4).error);
  start(4);
  EXPECT_EQ(take(id_of(4), 1), "1");
  write({reply("first")}, id_of(4));
  EXPECT_EQ(read(id_of(2), "first")->values.size(), 1U);
  EXPECT_EQ(read(id_of(2), "second")->values.size(), 1U);
}

TEST_F(EntitiesTest, AReadStaysWithTheTaskThatFailedOnItsMessageAlsoWithoutASuccessor) {
  use_format(step_keys_format);
  apply({say(2, "1"), say(3, "2")});
  start(2);
  take(id_of(2), 1);
  finish(2, violation::exception);
  const auto second = successor_of(id_of(2));
  begin(second);
  take(second, 1);
  finish_command failed;
  failed.id = second;
  failed.fence = state_of(second).fence;
  failed.kind = violation::exception;
  apply({failed});
  ASSERT_FALSE(retry(id_of(2), 4).error);
  start(4);
  const auto found = read(id_of(2), to_string(id_of(3)));
  EXPECT_EQ(found->id, second) << "the retry has only the first message, so a wait must not move on to it";
  EXPECT_EQ(found->status, task_status::failed);
  EXPECT_EQ(read(id_of(2), to_string(id_of(2)))->id, id_of(4));
}

TEST_F(EntitiesTest, AReadFindsTheHolderBehindADeletedSuccessor) {
  apply({say(2, "1"), say(3, "2")});
  start(2);
  take(id_of(2), 1);
  finish(2, violation::exception);
  const auto second = successor_of(id_of(2));
  begin(second);
  take(second, 1);
  apply({say(4, "3")});
  end_rollback(second);
  const auto third = successor_of(second);
  EXPECT_EQ(read(id_of(2), "reply")->id, third);
  ASSERT_FALSE(result(remove_command{second}).error);
  EXPECT_EQ(read(id_of(2), "reply")->id, third);
}

// -- limits --------------------------------------------------------------------------

TEST_F(EntitiesTest, OnlyUntakenSignalsCountEvenIfTheyWereTakenBeforeTheUpgrade) {
  uint32_t sent = 0;
  const auto send_until_refused = [&] {
    const auto before = sent;
    while (!signal("message", std::to_string(sent).c_str()).error)
      ++sent;
    return sent - before;
  };
  use_format(settlement_format);
  EXPECT_EQ(send_until_refused(), step_limits::signals);
  take(id_of(1), 1);
  take(id_of(1), 2);
  EXPECT_EQ(send_until_refused(), 0U);
  use_format(entity_format);
  EXPECT_EQ(send_until_refused(), 2U);
  restart();
  take(id_of(1), 3);
  take(id_of(1), 3);
  EXPECT_EQ(send_until_refused(), 1U);
  finish(1);
  apply({remove_command{id_of(1)}});
  flush();
  EXPECT_EQ(count_keys(keys::prefix(0, 'S')), 0U);
}

TEST_F(EntitiesTest, TheOldestValuesOfEarlierGenerationsMakeRoom) {
  constexpr auto quarter = step_limits::value_bytes / 4;
  write({reply("state", quarter), reply("a", quarter), reply("b", quarter)});
  continue_as_new(1);
  write({reply("state", quarter), reply("c", quarter)});
  continue_as_new(1);
  EXPECT_EQ(write({reply("huge", step_limits::value_bytes + 1)}).error.code, ec::too_large);
  EXPECT_FALSE(is_dropped(1, "a")) << "a refused write drops nothing";
  ASSERT_FALSE(write({reply("d", 2 * quarter)}).error);
  restart();
  EXPECT_TRUE(is_dropped(1, "a") && is_dropped(1, "b"));
  EXPECT_EQ(read(id_of(1), "")->values.size(), 3U);
  ASSERT_FALSE(write({reply("state", quarter), reply("a", quarter)}).error);
  EXPECT_TRUE(is_dropped(1, "c"));
  EXPECT_EQ(read(id_of(1), "a")->values.at(0).version, 2U);
  EXPECT_EQ(write({reply("e")}).error.code, ec::too_large) << "all values are of this generation";
  finish(1, violation::exception);
  retry(id_of(1), 2);
  EXPECT_TRUE(is_dropped(2, "b"));
  complete(2);
  apply({remove_command{id_of(1)}, remove_command{id_of(2)}});
  flush();
  EXPECT_EQ(count_keys(keys::prefix(0, 'S')), 0U);
}

TEST_F(EntitiesTest, AnEntityThatWasFullBeforeTheUpgradeGoesOn) {
  use_format(settlement_format);
  write({reply("old", step_limits::value_bytes)});
  continue_as_new(1);
  EXPECT_EQ(write({reply("new")}).error.code, ec::too_large);
  use_format(entity_format);
  EXPECT_FALSE(write({reply("new")}).error);
}

// `CONVERSATION_REQUESTS=100000` makes it a measurement.
TEST_F(EntitiesTest, ALongConversationStoresABoundedNumberOfSteps) {
  const auto* wanted = std::getenv("CONVERSATION_REQUESTS");
  const auto tenth = static_cast<uint32_t>(wanted != nullptr ? std::stoul(wanted) : 2000) / 10;
  apply({say(2, "0")});
  start(2);
  take(id_of(2), 1);
  continue_as_new(2);
  for (uint32_t done = 0; done < 10 * tenth; done += tenth) {
    const auto before = std::clock();
    ASSERT_NO_FATAL_FAILURE(converse(done, tenth));
    const auto micros = (std::clock() - before) * 1'000'000 / CLOCKS_PER_SEC / tenth;
    const auto rows = count_keys(keys::prefix(0, 'S'));
    if (wanted != nullptr)
      std::cout << done + tenth << " requests: " << micros << " us of CPU each, " << rows << " rows of steps\n";
    EXPECT_LE(page(id_of(2)).total, step_limits::values);
    EXPECT_LE(rows, 2 * (step_limits::values + 2 * step_limits::message_ids) + 10);
  }
  EXPECT_TRUE(is_dropped(2, std::to_string(10 * tenth - step_limits::values - 1)));
  EXPECT_FALSE(is_dropped(2, std::to_string(10 * tenth - step_limits::values)));
}

TEST_F(EntitiesTest, ARollbackTaskPublishesForItsTask) {
  fail_with_cleanup();
  const auto rollback_task = page(id_of(2)).rollback_task;
  begin(rollback_task);
  ASSERT_FALSE(write({reply("cleaned")}, rollback_task).error);
  EXPECT_EQ(read(id_of(2), "cleaned")->values.size(), 1U);
}

// -- the Raft log of earlier releases --------------------------------------------------

TEST_F(SettlementTest, EntriesFromBeforeEntityFormatKeepTheirMeaning) {
  apply({say(2, "1"), say(3, "2")});
  start(2);
  take(id_of(2), 1);
  take(id_of(2), 2);
  write({cleanup("delete"), run("charge")}, id_of(2));
  finish(2, violation::exception);
  EXPECT_EQ(status(2), task_status::failed);
  apply({say(4, "3")});
  EXPECT_TRUE(starts(4));
  roll_back(2);
  EXPECT_EQ(retry(id_of(2), 5).id, id_of(4));
  take(id_of(4), 1);
  finish(4);
  ASSERT_FALSE(retry(id_of(2), 5).error);
  EXPECT_THAT(names_of(5), Not(testing::Contains("charge")));
}

} // namespace overwatch::test
