// Which attached worker gets an attempt: after a failure, with a pin, and while others are retired or drained.

#include "tests/actors/scheduling/control_node.hpp"
#include "tests/support/worker_ids.hpp"

#include <gmock/gmock.h>

namespace overwatch::test {

namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class WorkerVersionsTest : public control_node {
protected:
  void SetUp() override {
    replication.standalone = true;
    start();
  }

  pool_actor attach(const std::string& name, const std::string& version = {}, uint32_t slots = 1,
                    const std::string& task_type = "noop", std::vector<std::string> subsystems = {}) {
    pool_offer first{task_type, "here", slots, true};
    first.name = attached_worker_id("here", {name, "host", version});
    return play(std::move(first), std::move(subsystems));
  }

  task_id submit_retried(const spec_change& change = {}) {
    return submit("job",
                  [&](task_spec& x) {
                    x.retry = {10, backoff_kind::fixed, 0ms};
                    if (change)
                      change(x);
                  })
      .id;
  }

  void fail_on(const pool_actor& pool) { report(pool, outcome_of(take_assigned(pool).at(0), violation::exception)); }

  // The pool's attempt stores a step, and the task then waits for the signal "go".
  void pin_on(const pool_actor& pool) {
    const auto attempt = take_assigned(pool).at(0);
    step_write wait{step_kind::wait, "go"};
    wait.pins = true;
    ask<step_page>(gateway_handle, write_steps_request{attempt.task.spec->id, attempt.fence, {wait}});
    auto outcome = outcome_of(attempt, violation::exception, std::string{suspension_message});
    outcome.requeue = true;
    report(pool, std::move(outcome));
  }

  void wake(const task_id& id) { ask<signal_receipt>(gateway_handle, signal_request{id, "go"}); }
  retire_version_reply retire(const std::string& version, bool retired = true) {
    return ask<retire_version_reply>(gateway_handle, retire_version_request{version, retired});
  }
  worker_versions_reply versions() { return ask<worker_versions_reply>(gateway_handle, worker_versions_request{}); }
  std::string sentence_for(const task_id& id) { return ask<why_reply>(gateway_handle, why_request{id}).sentence; }

  void detach(const pool_actor& pool) {
    caf::anon_send_exit(pool, caf::exit_reason::remote_link_unreachable);
    settle();
  }
};

} // namespace

TEST_F(WorkerVersionsTest, ARetryAvoidsTheWorkersThatFailedEvenIfTheyAreEmptier) {
  const auto healthy = attach("healthy", {}, 2);
  submit("long");
  ASSERT_EQ(take_assigned(healthy).size(), 1U);
  const auto first = attach("broken");
  const auto second = attach("also broken");
  submit_retried();
  fail_on(first);
  fail_on(second);
  EXPECT_EQ(take_assigned(healthy).size(), 1U);
}

TEST_F(WorkerVersionsTest, ARetryPrefersAWorkerOfAllSubsystemsToItsOwnThatFailed) {
  const auto own = attach("own", {}, 1, "noop", {"core"});
  const auto general = attach("general");
  submit_retried();
  fail_on(own);
  EXPECT_EQ(take_assigned(general).size(), 1U);
}

TEST_F(WorkerVersionsTest, ARetryDoesNotWaitForAnotherWorker) {
  const auto busy = attach("busy");
  submit("long");
  const auto broken = attach("broken");
  submit_retried();
  fail_on(broken);
  EXPECT_EQ(take_assigned(broken).size(), 1U);
}

TEST_F(WorkerVersionsTest, EquallyFreeWorkersTakeTurnsExceptForWakeUps) {
  const auto first = attach("a");
  const auto second = attach("b");
  std::vector<task_id> ids;
  for (const auto& pool : {first, second, first, second}) {
    ids.push_back(submit("job").id);
    pin_on(pool);
  }
  for (const auto& id : ids) {
    wake(id);
    EXPECT_EQ(run_all(first).size(), 1U);
  }
}

TEST_F(WorkerVersionsTest, APinnedTaskWaitsForItsVersionAndHoldsUpNoOther) {
  const auto old = attach("old", "v1");
  const auto pinned = submit("pinned").id;
  pin_on(old);
  const auto next = attach("new", "v2");
  detach(old);
  wake(pinned);
  submit("free");
  EXPECT_THAT(run_all(next), ElementsAre("free"));
  EXPECT_THAT(sentence_for(pinned), HasSubstr("version v1, which has no worker. `overwatch unpin "));
  EXPECT_THAT(run_all(attach("restarted", "v1")), ElementsAre("pinned"));
}

TEST_F(WorkerVersionsTest, AFreedTaskKeepsItsArrivalAndItsPlaceUnderALock) {
  const auto old = attach("old", "v1");
  const auto locked = [](task_spec& x) { x.resources.exclusive = {"account"}; };
  const auto plain = submit("plain").id;
  pin_on(old);
  const auto keyed = submit("keyed", locked).id;
  pin_on(old);
  detach(old);
  wake(plain);
  wake(keyed);
  submit("younger", locked);
  for (const auto& id : {keyed, plain})
    EXPECT_FALSE(ask<task_record>(gateway_handle, unpin_request{id}).spec.further.get(pinned_version));
  EXPECT_THAT(run_all(attach("new", "v2")), ElementsAre("plain", "keyed", "younger"));
}

TEST_F(WorkerVersionsTest, APinnedTaskWithoutAWorkerStepsAsideAtItsLock) {
  const auto old = attach("old", "v1");
  const auto locked = [](task_spec& x) { x.resources.exclusive = {"account"}; };
  const auto pinned = submit("pinned", locked).id;
  pin_on(old);
  const auto next = attach("new", "v2");
  detach(old);
  wake(pinned);
  submit("younger", locked);
  EXPECT_THAT(run_all(next), IsEmpty());
  advance(31s);
  EXPECT_THAT(run_all(next), ElementsAre("younger"));
}

TEST_F(WorkerVersionsTest, ARetiredVersionGetsOnlyItsPinnedTasksAlsoAfterARestart) {
  const auto pinned = submit("pinned").id;
  pin_on(attach("old", "v1"));
  attach("old", "v1", 1, "only_old");
  attach("new", "v2");
  const auto reply = retire("v1");
  EXPECT_THAT(reply.retired_types, ElementsAre("noop"));
  EXPECT_THAT(reply.kept_types, ElementsAre("only_old"));
  EXPECT_THAT(retire("v2").retired_types, IsEmpty()) << "a retired version replaces no other";
  const auto usage = versions().versions.at("v1");
  EXPECT_EQ(std::tie(usage.workers, usage.running, usage.pinned), std::tuple(1U, 0U, 1U));

  crash(memory_store::survival::all);
  start();
  const auto old = attach("old", "v1");
  const auto free = submit("free").id;
  wake(pinned);
  EXPECT_THAT(run_all(old), ElementsAre("pinned"));
  EXPECT_THAT(sentence_for(free), HasSubstr("`overwatch workers restore v1`"));
  retire("v1", false);
  EXPECT_THAT(run_all(old), ElementsAre("free"));
}

TEST_F(WorkerVersionsTest, AVersionKeepsATypeOfWhichItAloneServesASubsystem) {
  attach("old", "v1", 1, "noop", {"eu", "us"});
  attach("new", "v2", 1, "noop", {"eu"});
  EXPECT_THAT(retire("v1").kept_types, ElementsAre("noop"));
  attach("other", "v2", 1, "noop", {"us"});
  EXPECT_THAT(retire("v1").retired_types, ElementsAre("noop"));
}

// The sound worker is busy, and the broken one has failed nine tasks.
class ProbationTest : public WorkerVersionsTest {
protected:
  void SetUp() override {
    WorkerVersionsTest::SetUp();
    sound = attach("sound");
    submit("long");
    long_attempt = take_assigned(sound).at(0);
    broken = attach("broken", "v2");
    for (int i = 0; i < 9; ++i)
      fail_one();
  }

  void fail_one() {
    submit("job");
    fail_on(broken);
  }

  pool_actor sound;
  pool_actor broken;
  assignment long_attempt;
};

TEST_F(ProbationTest, TheTenthFailureLeavesOneProbePerPauseUntilOneCompletes) {
  fail_one();
  EXPECT_EQ(versions().probations.size(), 1U);
  for (const auto pause : {1s, 2s, 4s, 8s, 16s, 30s}) {
    EXPECT_THAT(sentence_for(submit("probe").id), HasSubstr("broken keeps failing, so it is on probation"));
    advance(pause - 100ms);
    ASSERT_THAT(take_assigned(broken), IsEmpty()) << pause;
    advance(100ms);
    fail_on(broken);
  }
  submit("a");
  submit("b");
  advance(30s);
  EXPECT_THAT(run_all(broken), ElementsAre("a", "b"));
  EXPECT_THAT(versions().probations, IsEmpty());
}

TEST_F(ProbationTest, AProbeIsNoTaskThatHasFailedThere) {
  submit_retried();
  fail_on(broken);
  advance(5s);
  EXPECT_THAT(take_assigned(broken), IsEmpty());
  report(sound, outcome_of(long_attempt));
  EXPECT_THAT(run_all(sound), ElementsAre("job"));
}

TEST_F(ProbationTest, AFailureThatIsNotRetryableDoesNotCount) {
  submit("bad input");
  auto outcome = outcome_of(take_assigned(broken).at(0), violation::exception);
  outcome.retryable = false;
  report(broken, std::move(outcome));
  EXPECT_THAT(versions().probations, IsEmpty());
  fail_one();
  EXPECT_EQ(versions().probations.size(), 1U);
}

TEST_F(ProbationTest, AnOutageOfAllWorkersPutsNoneOnProbation) {
  report(sound, outcome_of(long_attempt, violation::exception));
  submit("long");
  ASSERT_EQ(take_assigned(sound).size(), 1U);
  fail_one();
  EXPECT_THAT(versions().probations, IsEmpty());
}

TEST_F(ProbationTest, ItEndsWhenEveryOtherWorkerKeepsFailingToo) {
  fail_one();
  report(sound, outcome_of(long_attempt, violation::exception));
  for (int i = 0; i < 9; ++i) {
    EXPECT_EQ(versions().probations.size(), 1U);
    submit("job");
    fail_on(sound);
  }
  EXPECT_THAT(versions().probations, IsEmpty());
}

TEST_F(ProbationTest, ItEndsWhenTheOtherWorkerTakesNoTasks) {
  fail_one();
  submit("waiting");
  ask<drain_worker_reply>(gateway_handle, drain_worker_request{"sound"});
  EXPECT_THAT(run_all(broken), ElementsAre("waiting"));
}

TEST_F(WorkerVersionsTest, ADrainedWorkerFinishesItsAttemptAndGetsNoOther) {
  const auto drained = attach("web-3", "v1", 2);
  submit("running");
  EXPECT_EQ(ask<drain_worker_reply>(gateway_handle, drain_worker_request{"web-3"}).workers, 1U);
  const auto waiting = submit("waiting").id;
  EXPECT_THAT(run_all(drained), ElementsAre("running"));
  EXPECT_THAT(sentence_for(waiting), HasSubstr("`overwatch workers resume web-3`"));
  ask<drain_worker_reply>(gateway_handle, drain_worker_request{"web-3", false});
  EXPECT_THAT(run_all(drained), ElementsAre("waiting"));
}

TEST_F(WorkerVersionsTest, UnknownVersionsAndNamesAreRefused) {
  failure fault;
  ask<retire_version_reply>(gateway_handle, retire_version_request{"v9"}, &fault);
  EXPECT_EQ(fault.code, ec::not_found);
  ask<drain_worker_reply>(gateway_handle, drain_worker_request{"nobody"}, &fault);
  EXPECT_THAT(fault.message, HasSubstr("nobody"));
}

TEST_F(WorkerVersionsTest, AFullListForgetsItsOldestEntryWithoutAWorker) {
  propose_request old;
  for (size_t i = 0; i < max_worker_exclusions; ++i)
    old.commands.emplace_back(setting_command{"drained_workers.w" + std::to_string(i), std::to_string(i + 1)});
  ask<propose_reply>(links.scheduler, old);
  attach("w0");
  attach("newest");
  ask<drain_worker_reply>(gateway_handle, drain_worker_request{"newest"});
  const auto drained = versions().drained_workers;
  EXPECT_EQ(drained.size(), max_worker_exclusions);
  EXPECT_TRUE(drained.contains("w0") && drained.contains("newest") && !drained.contains("w1"));
}

} // namespace overwatch::test
