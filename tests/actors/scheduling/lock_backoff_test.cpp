// A task keeps its exclusive names through a backoff, and its next attempt is the first under them.

#include "messages/machine_tasks.hpp"
#include "tests/actors/scheduling/control_node.hpp"

#include <gmock/gmock.h>

namespace overwatch::test {

namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class LockBackoffTest : public control_node {
protected:
  using change = std::function<void(task_spec&)>;

  void SetUp() override {
    replication.standalone = true; // it has the newest format at once
    start();
    set_gate("deploy", true);
    writer = offer("other", 1);
    pool = offer("noop", 9);
  }

  task_id submit_locked(const std::string& name, const change& more = {}) {
    auto all = [&](task_spec& x) {
      x.resources.exclusive = {"customer-7"};
      x.retry = {3, backoff_kind::fixed, 5s};
      if (more)
        more(x);
    };
    return submit(name, all).id;
  }

  // The task `oslo` has a worker of its own, and `bergen` is behind it when its attempt fails.
  task_id fail_first_write(const change& both = [](task_spec&) {}) {
    const auto id = submit_locked("oslo", [&](task_spec& x) {
      x.task_type = "other";
      x.fairness_key = "tenant";
      waits_for_gate("deploy")(x);
      both(x);
    });
    bergen = submit_locked("bergen", both);
    finish(take_assigned(writer).at(0), violation::exception, "no connection");
    return id;
  }

  void wait(milliseconds duration) { advance(duration, 250ms); }

  pool_actor writer;
  pool_actor pool;
  task_id bergen;
};

} // namespace

TEST_F(LockBackoffTest, NoTaskOfAnyPriorityRunsBetweenTwoAttempts) {
  const auto oslo = fail_first_write();
  submit_locked("urgent", [](task_spec& x) { x.importance = priority::critical; });
  EXPECT_THAT(ask<why_reply>(gateway_handle, why_request{bergen}).sentence,
              testing::AllOf(HasSubstr(to_string(oslo)), HasSubstr("run-now")));
  submit("slow", [](task_spec& x) { x.task_type = "other"; });
  wait(9s);
  EXPECT_THAT(run_all(pool), IsEmpty()) << "the retry waits only for a slot";
  EXPECT_THAT(run_all(writer), ElementsAre("slow", "oslo"));
  EXPECT_THAT(run_all(pool), ElementsAre("urgent", "bergen"));
}

TEST_F(LockBackoffTest, RetryWithoutASlotHoldsUpNoUrgentTaskForLong) {
  fail_first_write();
  submit_locked("urgent", [](task_spec& x) { x.importance = priority::critical; });
  submit("slow", [](task_spec& x) { x.task_type = "other"; });
  wait(11s);
  EXPECT_THAT(run_all(pool), ElementsAre("urgent"));
  EXPECT_THAT(run_all(writer), ElementsAre("slow", "oslo"));
  EXPECT_THAT(run_all(pool), ElementsAre("bergen"));
}

TEST_F(LockBackoffTest, RetryPassesNoUnrelatedTaskInTheWaitForASlot) {
  fail_first_write();
  for (const auto* name : {"slow", "later"})
    submit(name, [](task_spec& x) {
      x.task_type = "other";
      x.fairness_key = "tenant";
      waits_for_gate("deploy")(x);
    });
  wait(6s);
  EXPECT_THAT(run_all(writer), ElementsAre("slow", "later", "oslo"));
}

TEST_F(LockBackoffTest, NamesAreKeptThroughARestart) {
  fail_first_write();
  for (const auto is_flushed : {false, true}) {
    if (is_flushed)
      ask<uint64_t>(links.replica, flush_request{});
    crash(memory_store::survival::all);
    start();
    writer = offer("other", 1);
    pool = offer("noop", 9);
    EXPECT_THAT(run_all(pool), IsEmpty());
  }
  wait(10s);
  EXPECT_THAT(run_all(pool), IsEmpty());
  EXPECT_THAT(run_all(writer), ElementsAre("oslo"));
  EXPECT_THAT(run_all(pool), ElementsAre("bergen"));
}

TEST_F(LockBackoffTest, CancelFreesTheNames) {
  propose(cancel_command{fail_first_write(), "not needed"});
  EXPECT_THAT(run_all(pool), ElementsAre("bergen"));
}

TEST_F(LockBackoffTest, RunNowEndsTheBackoffAndKeepsTheOrder) {
  ask<task_record>(gateway_handle, run_now_request{fail_first_write()});
  EXPECT_THAT(run_all(pool), IsEmpty());
  EXPECT_THAT(run_all(writer), ElementsAre("oslo"));
  EXPECT_THAT(run_all(pool), ElementsAre("bergen"));
}

TEST_F(LockBackoffTest, RetryStepsAsideForAGateAPauseOrAMissingWorker) {
  const std::vector<std::function<void()>> ways{
    [&] { set_gate("deploy", false); },
    [&] {
      ask<paused_tenants_reply>(gateway_handle, pause_tenant_request{"tenant", true});
    },
    [&] {
      propose(setting_command{"paused_types.other", "1"});
    },
    [&] {
      caf::anon_send_exit(writer, caf::exit_reason::remote_link_unreachable);
      wait(30s);
    }};
  for (size_t i = 0; i < ways.size(); ++i) {
    crash(memory_store::survival::all);
    db = std::make_unique<memory_store>();
    SetUp();
    fail_first_write();
    submit_locked("urgent", [](task_spec& x) { x.importance = priority::critical; });
    ways[i]();
    wait(10s);
    EXPECT_THAT(run_all(pool), ElementsAre("urgent", "bergen")) << "way " << i;
  }
}

TEST_F(LockBackoffTest, ConcurrencyKeysAndTheNodesOwnNamesAreReleased) {
  const std::vector<change> ways{[](task_spec& x) {
                                   x.resources.exclusive.clear();
                                   x.concurrency = {"customer-7", 1};
                                 },
                                 [](task_spec& x) { x.resources.exclusive = {std::string{maintenance_lock}}; }};
  for (const auto& way : ways) {
    fail_first_write(way);
    EXPECT_THAT(run_all(pool), ElementsAre("bergen"));
  }
}

TEST_F(LockBackoffTest, KeyOfATaskWithANameIsReleased) {
  fail_first_write(keyed("db", 1));
  submit("report", keyed("db", 1));
  wait(1s);
  EXPECT_EQ(ask<limit_page>(gateway_handle, limits_request{"concurrency:db", {}, 1}).limits.at(0).running, 0U);
  wait(10s);
  EXPECT_THAT(run_all(writer), ElementsAre("oslo"));
  EXPECT_THAT(run_all(pool), ElementsAre("bergen", "report"));
}

} // namespace overwatch::test
