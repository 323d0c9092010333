#include "messages/hold_choices.hpp"
#include "messages/unstarted_attempt.hpp"
#include "tests/actors/execution/execution_node.hpp"
#include "tests/actors/scheduling/played_fleet.hpp"

#include <gmock/gmock.h>

/// When an attempt that its pool does not have is no loss.
namespace overwatch::test {

using std::chrono_literals::operator""s;

class CustodyTest : public execution_node {
protected:
  static constexpr size_t most_steps = 40;

  void start_anew() {
    lose_leader();
    for (const auto& x : std::exchange(boards, {}))
      caf::anon_send_exit(x->handle, caf::exit_reason::kill);
    db = std::make_unique<memory_store>();
    start();
    propose(setting_command{std::string{format_setting}, std::to_string(overload_format)});
  }

  /// The leader dies after handling so many messages. The next one gets the pools in `boards`.
  void fail_over_after(size_t steps) {
    while (steps > 0 && coordinator_.try_run_once())
      --steps;
    fail_over();
    join_all();
  }
};

TEST_F(CustodyTest, AnAttemptWhoseLeaderDiedBeforeAssigningItIsNoLoss) {
  size_t unassigned = 0;
  for (size_t steps = 0; steps < most_steps; ++steps) {
    SCOPED_TRACE(steps);
    start_anew();
    const auto& far = add_pool("far", 1);
    join_all();
    auto spec = std::make_shared<task_spec>();
    spec->name = "one";
    spec->task_type = "noop";
    caf::anon_send(gateway_handle, submit_request{{{spec, std::make_shared<const std::string>("{}")}}});
    fail_over_after(steps);
    ASSERT_LE(far.running.size(), 1U);
    for (const auto& x : far.running) {
      EXPECT_EQ(get(x.context->task().id).state.lost_in_a_row, 0U);
      unassigned += x.context->attempt() - 1;
    }
  }
  EXPECT_GT(unassigned, 0U);
}

TEST_F(CustodyTest, AnAttemptOfAPoolThatCrashedStaysALossAcrossALeaderChange) {
  for (size_t steps = 0; steps < most_steps; ++steps) {
    SCOPED_TRACE(steps);
    start_anew();
    add_pool("far", 1);
    join_all();
    const auto id = submit("one").id;
    caf::anon_send_exit(boards.front()->handle, caf::exit_reason::kill);
    settle();
    boards.clear();
    caf::anon_send(add_pool("far", 1).handle,
                   leader_in_sight{0, caf::actor_cast<caf::strong_actor_ptr>(links.scheduler)});
    fail_over_after(steps);
    EXPECT_GE(get(id).state.lost_in_a_row, 1U);
  }
}

TEST_F(CustodyTest, AnUnreceivedAttemptIsNoStartOfACommand) {
  gateway_settings.task_types.insert("user_task");
  start_anew();
  caf::anon_send(links.scheduler, node_capacity{"far", 10, 1, 1'000});
  const auto far = offer("user_task", 1, "far");
  hear_nothing(far, true);
  ASSERT_EQ(submit("one", [](task_spec& x) { x.task_type = "user_task"; }).error.message, "");
  hear_nothing(far, false);
  pass(6s);
  const auto assigned = take_assigned(far);
  ASSERT_EQ(assigned.size(), 1U);
  EXPECT_EQ(assigned.front().fence.attempt, 2U);
  EXPECT_EQ(assigned.front().task.spec->further.get(uncounted_attempts), 1U);
}

// The attempt may go on in its worker, through another node.
TEST_F(CustodyTest, AWorkersPoolProvesNothingForAnEpochOfWhichItForgotAnAttempt) {
  common.gives_all = true;
  start();
  const auto& pool = add_pool("far", 1);
  std::vector<uint64_t> proven;
  workers.push_back(system_.spawn([&proven](caf::event_based_actor*) -> caf::behavior {
    return {
      [](const pool_offer&, const caf::strong_actor_ptr&) {},
      [&proven](const custody_report& x) { proven = x.epochs; },
    };
  }));
  caf::anon_send(pool.handle, leader_in_sight{0, caf::actor_cast<caf::strong_actor_ptr>(workers.back())});
  caf::anon_send(pool.handle, custody_notice{0, 1});
  caf::anon_send(pool.handle, assignment_batch{{}, {{{1, 1}, {2, 1}, false}}, 0, {2, 1}});
  caf::anon_send(pool.handle, custody_notice{0, 2});
  caf::anon_send(pool.handle, assignment_batch{{}, {}, 0, {3, 1}, true});
  settle();
  EXPECT_THAT(proven, testing::ElementsAre(1));
}

class CustodyProofTest : public played_fleet {
protected:
  /// What a new leader makes of an attempt of epoch 1 that the pool's offer number 5 does not name.
  attempts::outcomes outcomes_with(const custody_report& report, const std::string& name = "noop", bool live = true) {
    attempts subject{{5s, 3}, nodes, talk, {}};
    auto& pool = add_pool("far", 1, false);
    pool.name = name;
    pool.custody = report;
    const auto start = started(spec(1), pool);
    running_page page;
    page.tasks.push_back({{start.spec, nullptr}, start.state});
    subject.load(page, {});
    talk.ask(pool);
    return subject.agree(pool, {"noop", "far", 1, live, name, 5, pool.work.asked});
  }
};

TEST_F(CustodyProofTest, OnlyAReportForThisOfferAndEpochIsAProof) {
  EXPECT_EQ(outcomes_with({5, {1}}).at(0).message, unstarted_message);
  EXPECT_FALSE(outcomes_with({}).at(0).requeue);
  EXPECT_FALSE(outcomes_with({4, {1}}).at(0).requeue);
  EXPECT_FALSE(outcomes_with({5, {2}}).at(0).requeue);
  EXPECT_FALSE(outcomes_with({5, {1}}, "noop", false).at(0).requeue);
}

TEST_F(CustodyProofTest, WithoutAProofTheLeaseOfAWorkerDecides) {
  const auto worker = "far:ab" + id_suffix_of({30s, false});
  EXPECT_TRUE(outcomes_with({}, worker).empty());
  EXPECT_TRUE(outcomes_with({5, {1}}, worker).at(0).requeue);
}

TEST_F(CustodyProofTest, APoolGetsTheNoticeOnceItHasAnswered) {
  attempts subject{{5s, 3}, nodes, talk, {}};
  auto& pool = add_pool("far", 1, false);
  talk.ask(pool);
  EXPECT_TRUE(take<custody_notice>(pool).empty());
  subject.agree(pool, {"noop", "far", 1, true, {}, 1, pool.work.asked});
  EXPECT_EQ(take<custody_notice>(pool).at(0).epoch, 7U);
}

} // namespace overwatch::test
