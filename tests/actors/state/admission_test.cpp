#include "messages/unstarted_attempt.hpp"
#include "tests/actors/state/played_partition.hpp"
#include "tests/actors/state/spec_changes.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

using namespace std::chrono_literals;
using ::testing::Contains;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::UnorderedElementsAre;

namespace overwatch::test {

namespace {

spec_change rated(uint32_t limit, milliseconds per) {
  return [=](task_spec& x) { x.rate = {"r", limit, per}; };
}

} // namespace

class AdmissionTest : public ::testing::Test, public played_partition {};

/// The replay of a log from before the state machine had queues for limits.
class FirstFormatAdmissionTest : public ::testing::Test, public played_partition {
protected:
  FirstFormatAdmissionTest() : played_partition{in_format{first_format}} {}
};

// -- gates ---------------------------------------------------------------------

TEST_F(AdmissionTest, AnUnreadableGateIsClosed) {
  apply({put_command{document_kind::gate, "g", "\x7F", {}}});
  apply({submit(1, [](task_spec& x) { x.required_gates = {"g"}; })});
  start(1);
  EXPECT_EQ(task(1).error.kind, violation::gate);
  const auto copy = state->mirrored().values.at(0).value;
  gate_record mirrored;
  ASSERT_TRUE(copy && decode(*copy, mirrored));
  EXPECT_FALSE(mirrored.open);
}

TEST_F(AdmissionTest, ClosedGateFailsTheTaskWhenItStarts) {
  apply({gate("g", false)});
  apply({submit(1, [](task_spec& x) { x.required_gates = {"g"}; })});
  EXPECT_EQ(status(1), task_status::queued);
  EXPECT_EQ(start(1).results.at(0).error.code, ec::conflict);
  EXPECT_EQ(status(1), task_status::failed);
  EXPECT_EQ(task(1).error.kind, violation::gate);
  EXPECT_EQ(task(1).fence.attempt, 0u) << "no attempt began";
  EXPECT_EQ(state->stats().violations.at("gate"), 1u);
}

TEST_F(AdmissionTest, TaskThatWaitsForAGateStartsOnceItOpens) {
  apply({gate("g", false)});
  apply({submit(1, waits_for_gate("g"))});
  EXPECT_EQ(status(1), task_status::pending);
  EXPECT_EQ(waits_for(1), "gate:g");
  EXPECT_FALSE(starts(1));
  EXPECT_THAT(state->admission().free_reasons(), IsEmpty());
  EXPECT_THAT(apply({gate("g", true)}).freed, Contains("gate:g"));
  EXPECT_THAT(state->admission().free_reasons(), Contains("gate:g"));
  apply({promote_command{id_of(1)}});
  EXPECT_EQ(status(1), task_status::queued);
  EXPECT_TRUE(starts(1));
}

TEST_F(AdmissionTest, GateThatClosesBeforeTheStartParksTheTaskAgain) {
  apply({gate("g", true), submit(1, waits_for_gate("g"))});
  EXPECT_EQ(status(1), task_status::queued);
  apply({gate("g", false)});
  EXPECT_FALSE(starts(1));
  EXPECT_EQ(status(1), task_status::pending);
  EXPECT_EQ(waits_for(1), "gate:g");
  EXPECT_EQ(code(promote_command{id_of(1)}), ec::conflict);
}

TEST_F(AdmissionTest, OnlyTheLinesOfABacklogWaitForItWhileItsGateReleasesIt) {
  const auto gated = [](const char* tenant, const char* lock = nullptr) {
    return [=](task_spec& x) {
      x.required_gates = {"g"};
      x.on_closed_gate = gate_policy::wait;
      x.fairness_key = tenant;
      if (lock != nullptr)
        x.resources.exclusive = {lock};
    };
  };
  apply({gate("g", false), submit(1, gated("a")), submit(2, gated("a", "account"))});
  apply({gate("g", true)});
  restart();
  const auto entry = apply({submit(3, gated("a")), submit(4, gated("b", "account")), submit(5, gated("b")), submit(6)});
  EXPECT_THAT(entry.freed, Contains("gate:g"));
  EXPECT_EQ(waits_for(3) + waits_for(4), "gate:ggate:g");
  EXPECT_TRUE(starts(5) && starts(6));
  EXPECT_EQ(code(promote_command{id_of(3)}), ec::conflict);
  for (const uint64_t n : {1U, 2U, 3U, 4U})
    apply({promote_command{id_of(n)}});
  EXPECT_LT(task(1).order, task(3).order);
  EXPECT_FALSE(starts(4));
  apply({submit(7, gated("a"))});
  EXPECT_TRUE(starts(1) && starts(2) && starts(3) && starts(7));
}

TEST_F(AdmissionTest, ATaskThatWasNeverParkedDoesNotPassTheParkedFront) {
  apply({submit(1, waits_for_gate("g")), submit(2, waits_for_gate("g")), gate("g", false)});
  EXPECT_FALSE(starts(1));
  apply({gate("g", true)});
  EXPECT_FALSE(starts(2));
  apply({promote_command{id_of(1)}, promote_command{id_of(2)}});
  EXPECT_TRUE(starts(1) && starts(2));
}

TEST_F(AdmissionTest, ATaskFromOneGateDoesNotPassTheBacklogOfAnother) {
  const auto both = [](task_spec& x) {
    x.required_gates = {"a", "b"};
    x.on_closed_gate = gate_policy::wait;
  };
  apply({gate("a", false), gate("b", false), submit(1, both), submit(2, both)});
  apply({gate("a", true), promote_command{id_of(1)}, gate("b", true), promote_command{id_of(2)}});
  EXPECT_EQ(waits_for(2), "gate:b");
  apply({promote_command{id_of(1)}, promote_command{id_of(2)}});
  EXPECT_LT(task(1).order, task(2).order);
}

TEST_F(AdmissionTest, ABatchWaitsAtAGateInItsOwnOrderWhateverItsIds) {
  uint64_t n = 10;
  for (const auto importance : {priority::critical, priority::normal}) {
    const auto gated = [=](task_spec& x) {
      waits_for_gate("g")(x);
      x.importance = importance;
    };
    apply({gate("g", false), submit(n + 1, gated), submit(n, gated), gate("g", true)});
    EXPECT_EQ(code(promote_command{id_of(n)}), ec::conflict);
    apply({promote_command{id_of(n + 1)}, promote_command{id_of(n)}});
    EXPECT_LT(task(n + 1).order, task(n).order);
    n += 10;
  }
}

TEST_F(AdmissionTest, AllGatesMustBeOpen) {
  apply({gate("a", false), gate("b", false)});
  apply({submit(1, [](task_spec& x) {
    x.required_gates = {"a", "b"};
    x.on_closed_gate = gate_policy::wait;
  })});
  EXPECT_EQ(waits_for(1), "gate:a");
  apply({gate("a", true), promote_command{id_of(1)}});
  EXPECT_EQ(waits_for(1), "gate:b");
  EXPECT_THAT(apply({put_command{document_kind::gate, "b", {}, {}}}).freed, IsEmpty()) << "a removed gate is closed";
  EXPECT_EQ(code(promote_command{id_of(1)}), ec::conflict);
  EXPECT_THAT(apply({gate("b", true)}).freed, Contains("gate:b"));
  apply({promote_command{id_of(1)}});
  EXPECT_TRUE(starts(1));
}

TEST_F(AdmissionTest, ApprovalOpensItsGateForOneTask) {
  apply({gate("four-eyes", false, gate_kind::approval)});
  apply({submit(1, waits_for_gate("four-eyes")), submit(2, waits_for_gate("four-eyes"))});
  EXPECT_EQ(code(approve_command{id_of(1), {"other", "ann", "ok", {}}}), ec::invalid);
  auto approved = apply({approve_command{id_of(1), {"four-eyes", "ann", "ok", {}}}});
  EXPECT_EQ(status(1), task_status::queued);
  EXPECT_EQ(task(1).approvals.at(0).by, "ann");
  EXPECT_EQ(task(1).approvals.at(0).time, beginning);
  EXPECT_EQ(status(2), task_status::pending);
  EXPECT_TRUE(starts(1));
  EXPECT_FALSE(starts(2));
}

TEST_F(AdmissionTest, ApprovalBeforeTheGateIsReachedCounts) {
  apply({gate("four-eyes", false, gate_kind::approval)});
  apply({submit(1, [](task_spec& x) {
    x.required_gates = {"four-eyes"};
    x.scheduled_at = beginning + 1h;
  })});
  apply({approve_command{id_of(1), {"four-eyes", "ann", "ok", {}}}});
  EXPECT_EQ(status(1), task_status::pending);
  time += 1h;
  apply({promote_command{id_of(1)}});
  EXPECT_TRUE(starts(1));
}

TEST_F(AdmissionTest, ApprovalDoesNotOpenAGateOfAnotherKind) {
  apply({gate("g", false)});
  apply({submit(1, waits_for_gate("g"))});
  apply({approve_command{id_of(1), {"g", "ann", "ok", {}}}});
  EXPECT_EQ(status(1), task_status::pending);
}

// -- names and keys ------------------------------------------------------------

TEST_F(FirstFormatAdmissionTest, ConcurrencyKeyLetsItsLimitRun) {
  for (uint64_t n = 1; n <= 4; ++n)
    apply({submit(n, keyed("db", 2))});
  EXPECT_TRUE(starts(1));
  EXPECT_TRUE(starts(2));
  EXPECT_FALSE(starts(3));
  EXPECT_EQ(waits_for(3), "concurrency:db");
  EXPECT_EQ(status(3), task_status::queued);
  apply({submit(5, keyed("db", 2))});
  EXPECT_EQ(waits_for(5), "concurrency:db") << "it is parked when it comes";
  EXPECT_THAT(finish(1).freed, Contains("concurrency:db"));
  apply({promote_command{id_of(3)}});
  EXPECT_TRUE(starts(3));
  EXPECT_FALSE(starts(4));
}

TEST_F(AdmissionTest, ExclusiveNameIsHeldByOneTask) {
  auto exclusive = [](std::vector<std::string> names) { return [=](task_spec& x) { x.resources.exclusive = names; }; };
  apply({submit(1, exclusive({"can0", "can1"})), submit(2, exclusive({"can1"})), submit(3, exclusive({"can2"}))});
  EXPECT_TRUE(starts(1));
  EXPECT_FALSE(starts(2));
  EXPECT_EQ(waits_for(2), "exclusive:can1");
  EXPECT_TRUE(starts(3));
  finish(1);
  apply({promote_command{id_of(2)}});
  EXPECT_TRUE(starts(2));
}

TEST_F(AdmissionTest, OverlappingSnapshotsDoNotRunTogether) {
  auto scope = [](std::string path) { return [=](task_spec& x) { x.snapshot.files = {path}; }; };
  apply({submit(1, scope("/etc/app")), submit(2, scope("/etc/app/conf.d")), submit(3, scope("/etc/apps"))});
  EXPECT_TRUE(starts(1));
  EXPECT_FALSE(starts(2));
  EXPECT_EQ(waits_for(2), "snapshot:f/etc/app/");
  EXPECT_TRUE(starts(3));
  EXPECT_THAT(finish(1).freed, Contains("snapshot:f/etc/app/"));
  apply({promote_command{id_of(2)}});
  EXPECT_TRUE(starts(2));
}

TEST_F(AdmissionTest, RetriedTaskGivesBackWhatItHeld) {
  apply({submit(1, keyed("db")), submit(2, keyed("db"))});
  starts(1);
  finish(1, violation::exception, beginning + 1h);
  EXPECT_TRUE(starts(2));
}

TEST_F(FirstFormatAdmissionTest, TaskThatLeavesTheQueueLetsTheNextOneTry) {
  for (uint64_t n = 1; n <= 4; ++n)
    apply({submit(n, keyed("db"))});
  starts(1);
  for (uint64_t n = 2; n <= 4; ++n)
    starts(n); // parked
  finish(1);
  apply({promote_command{id_of(2)}}); // in the queue, and holds nothing
  EXPECT_THAT(apply({cancel_command{id_of(2), "no"}}).freed, Contains("concurrency:db"));
  apply({promote_command{id_of(3)}});
  patch_command later;
  later.id = id_of(3);
  later.scheduled_at = std::optional{beginning + 1h};
  EXPECT_THAT(apply({later}).freed, Contains("concurrency:db"));
}

// A task can be let go for a reason that it had before; that must not be the end of the others' turn.
TEST_F(FirstFormatAdmissionTest, TaskThatStaysParkedForSomethingElseLetsTheNextOneTry) {
  apply({submit(1, keyed("db")), submit(2, [](task_spec& x) {
           x.concurrency = {"db", 1};
           x.resources.exclusive = {"can0"};
         })});
  apply({submit(3, keyed("db")), submit(4, [](task_spec& x) { x.resources.exclusive = {"can0"}; })});
  starts(4);
  starts(2);
  EXPECT_EQ(waits_for(2), "exclusive:can0");
  starts(1);
  starts(3);
  EXPECT_EQ(waits_for(3), "concurrency:db");
  finish(1);
  EXPECT_THAT(apply({promote_command{id_of(2)}}).freed, Contains("concurrency:db"));
}

// -- rates ---------------------------------------------------------------------

TEST_F(FirstFormatAdmissionTest, RateKeyLetsStartsGoAsItsBucketFills) {
  for (uint64_t n = 1; n <= 4; ++n)
    apply({submit(n, rated(2, 2s))});
  EXPECT_TRUE(starts(1));
  EXPECT_TRUE(starts(2));
  auto parked = start(3);
  ASSERT_EQ(parked.rate_waits.size(), 1u);
  EXPECT_EQ(parked.rate_waits[0].reason, "rate:r");
  EXPECT_EQ(parked.rate_waits[0].next, beginning + 1s);
  time += 999ms;
  EXPECT_EQ(code(promote_command{id_of(3)}), ec::conflict);
  time += 1ms;
  apply({promote_command{id_of(3)}});
  EXPECT_TRUE(starts(3));
  EXPECT_FALSE(starts(4));
}

TEST_F(AdmissionTest, RateIsKnownAfterACrash) {
  apply({submit(1, rated(1, 1h)), submit(2, rated(1, 1h))});
  starts(1);
  restart();
  EXPECT_FALSE(starts(2));
}

// A new leader lets the first of them try: it is told when to try again.
TEST_F(FirstFormatAdmissionTest, TaskThatStillWaitsForItsRateSaysUntilWhen) {
  apply({submit(1, rated(1, 1h)), submit(2, rated(1, 1h))});
  starts(1);
  starts(2);
  restart();
  auto entry = apply({promote_command{id_of(2)}});
  EXPECT_EQ(entry.results[0].error.code, ec::conflict);
  ASSERT_EQ(entry.rate_waits.size(), 1u);
  EXPECT_EQ(entry.rate_waits[0].next, beginning + 1h);
}

TEST_F(AdmissionTest, StartThatTakesTheLastTokenReportsTheNextOne) {
  apply({setting_command{std::string{format_setting}, std::to_string(ordering_format)}});
  apply({submit(1, rated(1, 1h))});
  starts(1);
  apply({submit(2, rated(1, 1h)), submit(3, rated(1, 1h))});
  restart();
  time += 2h;
  apply({promote_command{id_of(2)}});
  auto entry = start(2);
  ASSERT_EQ(entry.rate_waits.size(), 1u) << "task 3 would wait forever";
  EXPECT_EQ(entry.rate_waits[0].next, time + 1h);
}

TEST_F(AdmissionTest, OnlyAnAttemptThatNoHandlerBeganReturnsItsRate) {
  apply({setting_command{std::string{format_setting}, std::to_string(step_keys_format)}});
  const auto hand_back = [this](uint64_t n, std::string_view message) {
    auto how = outcome(n, violation::exception);
    how.requeue = true;
    how.message = message;
    apply({how});
  };
  apply({submit(1, rated(2, 1h)), submit(2, rated(2, 1h)), submit(3, rated(2, 1h))});
  ASSERT_TRUE(starts(1));
  time += 10min;
  ASSERT_TRUE(starts(2));
  restart();
  hand_back(1, unstarted_message);
  EXPECT_TRUE(starts(1));
  EXPECT_FALSE(starts(3));
  hand_back(2, "the worker released the attempt");
  EXPECT_FALSE(starts(2));
  time += 59min; // the returned start would have left the window, but the two real ones have not
  apply({promote_command{id_of(2)}});
  EXPECT_FALSE(starts(2));
  EXPECT_FALSE(starts(3));
}

// -- fairness ------------------------------------------------------------------

TEST_F(AdmissionTest, ArrivalsGoOnAfterACrash) {
  apply({submit(3), submit(2)});
  restart();
  apply({submit(1)});
  EXPECT_LT(task(3).order, task(2).order);
  EXPECT_LT(task(2).order, task(1).order);
}

// -- crashes -------------------------------------------------------------------

TEST_F(FirstFormatAdmissionTest, WhatIsHeldAndParkedIsKnownAfterACrash) {
  apply({gate("g", false)});
  apply({submit(1, [](task_spec& x) {
    x.concurrency = {"db", 1};
    x.resources.exclusive = {"can0"};
    x.snapshot.keys = {"app/"};
  })});
  starts(1);
  apply({submit(2, keyed("db")), submit(3, [](task_spec& x) { x.resources.exclusive = {"can0"}; }),
         submit(4, [](task_spec& x) { x.snapshot.keys = {"app/x"}; }), submit(5, waits_for_gate("g"))});
  restart();
  EXPECT_THAT(state->admission().parked_reasons(),
              UnorderedElementsAre("concurrency:db", "exclusive:can0", "gate:g", "snapshot:kapp/"));
  EXPECT_THAT(state->admission().free_reasons(), Not(Contains("gate:g")));
  for (uint64_t n = 2; n <= 5; ++n)
    EXPECT_FALSE(starts(n)) << n;
  auto freed = finish(1).freed;
  for (const auto* reason : {"concurrency:db", "exclusive:can0", "snapshot:kapp/"})
    EXPECT_THAT(freed, Contains(reason));
  for (uint64_t n = 2; n <= 4; ++n) {
    apply({promote_command{id_of(n)}});
    EXPECT_TRUE(starts(n)) << n;
  }
}

// A prefix of keys is any bytes.
TEST_F(AdmissionTest, ReasonWithAByteZeroInItIsKnownAfterACrash) {
  std::string prefix{"a\0b", 3};
  auto scope = [&](task_spec& x) { x.snapshot.keys = {prefix}; };
  apply({submit(1, scope), submit(2, scope)});
  starts(1);
  starts(2);
  restart();
  EXPECT_THAT(finish(1).freed, Contains("snapshot:k" + prefix));
}

} // namespace overwatch::test
