#include "tests/actors/scheduling/played_fleet.hpp"

#include "messages/codec.hpp"
#include "messages/gate.hpp"

using namespace std::chrono_literals;

namespace overwatch::test {

/// Who runs what, as log and pools say it. The test writes the log.
class AttemptsTest : public played_fleet {
protected:
  /// An attempt of a new task runs there.
  task_change run(uint64_t n, fleet::pool& on, const std::function<void(task_spec&)>& change = {}) {
    auto task = spec(n);
    if (change)
      change(*task);
    subject.start(task->id, on, demand_of(*task));
    auto x = started(std::move(task), on);
    EXPECT_TRUE(subject.follow(x).empty());
    talk.send_entry();
    return x;
  }

  static attempt_outcome outcome(const task_change& x, violation kind = violation::none) {
    attempt_outcome result;
    result.id = x.spec->id;
    result.fence = x.state.fence;
    result.kind = kind;
    return result;
  }

  /// What the pool says when it is asked.
  static pool_offer answer(const fleet::pool& from, const std::vector<task_change>& held) {
    pool_offer x{"noop", from.host->name, 9, true};
    x.heard = {7, 1'000};
    for (const auto& one : held)
      x.held.push_back({one.spec->id, one.state.fence, false, one.spec->deadline});
    return x;
  }

  static document_change gate(const std::string& name, bool open) {
    gate_record x;
    x.name = name;
    x.open = open;
    return {document_kind::gate, name, 1, std::make_shared<const std::string>(encode(x))};
  }

  finish_command end(attempt_outcome x, bool cancelled = false, rollback_status rollback = rollback_status::none) {
    subject.end(x, cancelled);
    return subject.finish(x, rollback, {}, now, [] { return 0.5; });
  }

  timestamp now{1'700'000'000s};
  time_point clock{};
  attempts subject{{5s, 3}, nodes, talk, {"closed"}};
};

// -- starting and ending -------------------------------------------------------

TEST_F(AttemptsTest, AClientTakesOverWhatAPoolHas) {
  auto& pool = add_pool("here", 1);
  auto before = run(1, pool);
  ASSERT_EQ(pool.work.busy, 1u);
  auto change = before;
  change.before = task_status::running;
  change.state.node.clear();
  change.state.worker = "ann";
  change.state.fence.attempt = 2;
  EXPECT_TRUE(subject.follow(change).empty());
  talk.send_entry();
  auto stops = take<stop_attempt>(pool);
  ASSERT_EQ(stops.size(), 1u);
  EXPECT_EQ(stops[0].fence, before.state.fence);
  EXPECT_EQ(pool.work.busy, 1u) << "until the pool says that it ended";
  EXPECT_EQ(subject.taken(*pool.host).at(&pool)[static_cast<size_t>(priority::normal)], 1u);
  EXPECT_FALSE(subject.take(outcome(before), &pool)) << "it does not count any more";
  EXPECT_EQ(pool.work.busy, 0u);
  EXPECT_TRUE(subject.take(outcome(change), nullptr));
}

TEST_F(AttemptsTest, SlotOfWhatAClientTookOverIsFreeWhenItsPoolDoesNotNameIt) {
  auto& pool = add_pool("here", 1);
  auto before = run(1, pool);
  auto change = before;
  change.before = task_status::running;
  change.state.node.clear();
  change.state.worker = "ann";
  change.state.fence.attempt = 2;
  subject.follow(change);
  talk.ask(pool);
  subject.agree(pool, answer(pool, {before}));
  EXPECT_EQ(pool.work.busy, 1u);
  subject.agree(pool, answer(pool, {}));
  EXPECT_EQ(pool.work.busy, 0u);
  subject.remove(pool, clock);
  EXPECT_EQ(pool.work.busy, 0u) << "it is given back once";
}

TEST_F(AttemptsTest, StartTakesItsSlotAndTellsThePoolOnceItIsInTheLog) {
  auto& pool = add_pool("here");
  subject.start({1, 1}, pool, {0.5, 0, 0});
  EXPECT_TRUE(subject.starts({1, 1}));
  EXPECT_EQ(pool.work.busy, 1u);
  subject.follow(started(spec(1), pool));
  talk.send_entry();
  EXPECT_EQ(take<assignment_batch>(pool).at(0).attempts.size(), 1u);
  EXPECT_TRUE(subject.find({1, 1}, {1, 1}));
  EXPECT_FALSE(subject.find({1, 1}, {1, 2})) << "that would be another attempt";
}

TEST_F(AttemptsTest, RefusedStartGivesItsSlotBack) {
  auto& pool = add_pool("here");
  subject.start({1, 1}, pool, {0.5, 0, 0});
  subject.refuse_start({1, 1});
  EXPECT_EQ(pool.work.busy, 0u);
  EXPECT_FALSE(subject.starts_or_runs({1, 1}));
}

TEST_F(AttemptsTest, OutcomeFreesTheSlotAndIsSettledOnceItIsInTheLog) {
  auto& pool = add_pool("far");
  auto running = run(1, pool);
  ASSERT_TRUE(subject.take(outcome(running), &pool));
  EXPECT_EQ(end(outcome(running)).kind, violation::none);
  EXPECT_EQ(pool.work.busy, 0u);
  EXPECT_FALSE(subject.take(outcome(running), &pool)) << "it is on its way";
  take<assignment_batch>(pool);
  auto ended = running;
  ended.kind = change_kind::ended;
  ended.before = task_status::running;
  subject.follow(ended);
  talk.send_entry();
  auto settled = take<assignment_batch>(pool).at(0).settled;
  ASSERT_EQ(settled.size(), 1u);
  EXPECT_TRUE(settled[0].accepted);
  EXPECT_FALSE(subject.find({1, 1}));
}

TEST_F(AttemptsTest, CompletionAfterACancelDoesNotCount) {
  auto& pool = add_pool("far");
  auto running = run(1, pool, [](task_spec& x) { x.retry.max_attempts = 9; });
  auto command = end(outcome(running), true);
  EXPECT_EQ(command.kind, violation::exception);
  EXPECT_FALSE(command.retry_at);
}

TEST_F(AttemptsTest, LostAttemptsAreRetriedAtOnceUntilPoison) {
  auto& pool = add_pool("far");
  auto running = run(1, pool);
  auto command = end(outcome(running, violation::lost));
  EXPECT_EQ(command.retry_at, now);
  running.state.lost_in_a_row = 3;
  running.state.fence.attempt = 2;
  subject.start({1, 1}, pool, {});
  subject.follow(running);
  command = end(outcome(running, violation::lost));
  EXPECT_EQ(command.kind, violation::poison);
  EXPECT_FALSE(command.retry_at);
}

TEST_F(AttemptsTest, NothingRunsOnWhatAFailedRollbackLeft) {
  auto& pool = add_pool("far");
  auto running = run(1, pool, [](task_spec& x) { x.retry.max_attempts = 9; });
  auto failed = outcome(running, violation::exception);
  EXPECT_TRUE(end(failed, false, rollback_status::done).retry_at);
  EXPECT_FALSE(end(failed, false, rollback_status::failed).retry_at);
  auto back = outcome(running, violation::lost);
  back.requeue = true;
  EXPECT_TRUE(end(back, false, rollback_status::done).requeue);
  EXPECT_FALSE(end(back, false, rollback_status::failed).requeue);
}

// -- agreeing ------------------------------------------------------------------

TEST_F(AttemptsTest, NewLeaderAdoptsWhatAPoolNamesAndLosesTheRest) {
  auto& pool = add_pool("far", 9, false);
  auto named = started(spec(1), pool);
  auto forgotten = started(spec(2), pool);
  running_page page;
  for (const auto& x : {named, forgotten})
    page.tasks.push_back({{x.spec, nullptr}, x.state});
  EXPECT_FALSE(subject.loaded());
  subject.load(page, clock);
  auto first = answer(pool, {named});
  first.heard = {};
  EXPECT_TRUE(subject.agree(pool, first).empty()) << "it has not heard this leader yet";
  EXPECT_EQ(pool.work.busy, 1u);
  EXPECT_FALSE(pool.work.agreed);
  auto lost = subject.agree(pool, answer(pool, {named}));
  EXPECT_TRUE(pool.work.agreed);
  ASSERT_EQ(lost.size(), 1u);
  EXPECT_EQ(lost[0].id, forgotten.spec->id);
  EXPECT_FALSE(lost[0].requeue) << "it had begun";
}

TEST_F(AttemptsTest, AssignmentThatGotLostCountsNothing) {
  auto& pool = add_pool("far");
  talk.ask(pool);
  auto running = run(1, pool);
  auto early = answer(pool, {});
  early.heard = take<assignment_batch>(pool).at(0).mark; // the question, and not the assignment
  EXPECT_TRUE(subject.agree(pool, early).empty());
  auto back = subject.agree(pool, answer(pool, {}));
  ASSERT_EQ(back.size(), 1u);
  EXPECT_TRUE(back[0].requeue);
}

TEST_F(AttemptsTest, WhatTheLogDoesNotHaveIsStopped) {
  auto& pool = add_pool("far");
  talk.ask(pool);
  auto running = run(1, pool);
  auto stale = running;
  stale.state.fence.attempt = 7;
  subject.agree(pool, answer(pool, {stale, started(spec(9), pool)}));
  auto stops = take<stop_attempt>(pool);
  ASSERT_EQ(stops.size(), 2u);
  EXPECT_EQ(stops[0].cause, cancellation::cause::stale);
}

TEST_F(AttemptsTest, AttemptsOfANodeThatStaysAwayAreLostAfterAWhile) {
  auto& pool = add_pool("far");
  run(1, pool);
  auto gone = nodes.remove(pool.who);
  EXPECT_TRUE(subject.remove(*gone, clock).empty());
  EXPECT_TRUE(subject.find({1, 1})->is_away());
  EXPECT_EQ(subject.next_loss(), clock + 5s);
  EXPECT_TRUE(subject.take_lost(clock + 4s).empty());
  auto lost = subject.take_lost(clock + 5s);
  ASSERT_EQ(lost.size(), 1u);
  EXPECT_NE(lost[0].message.find("far"), std::string::npos);
}

TEST_F(AttemptsTest, PoolOfThisNodeDoesNotComeBack) {
  auto& pool = add_pool("here");
  run(1, pool);
  subject.start({2, 1}, pool, {});
  auto gone = nodes.remove(pool.who);
  EXPECT_EQ(subject.remove(*gone, clock).size(), 1u);
  EXPECT_EQ(subject.follow(started(spec(2), *gone)).size(), 1u) << "its start was on its way";
}

TEST_F(AttemptsTest, AnAttemptThatMustNotRunTwiceOutlastsItsLeaseWhenItsPoolFails) {
  auto& pool = add_pool("here");
  run(1, pool, [](task_spec& x) { x.concurrency.key = "one"; });
  EXPECT_TRUE(subject.remove(*nodes.remove(pool.who), clock).empty());
  EXPECT_EQ(subject.next_loss(), clock + 5s);
}

TEST_F(AttemptsTest, ProgressOfAnAttemptThatDoesNotRunIsNotTold) {
  auto& pool = add_pool("far");
  auto running = run(1, pool);
  progress_batch batch;
  log_entry line;
  line.message = "a line";
  batch.attempts.push_back({running.spec->id, running.state.fence, true, 40, "half of it", {line}});
  batch.attempts.push_back({running.spec->id, {1, 9}, true, 90, "late", {}});
  auto events = subject.take(batch, now);
  EXPECT_EQ(batch.attempts.size(), 1u);
  ASSERT_EQ(events.size(), 2u);
  EXPECT_EQ(events[0].kind, event_kind::task_log);
  EXPECT_EQ(events[1].kind, event_kind::task_progress);
  EXPECT_EQ(events[1].percent, 40);
}

TEST_F(AttemptsTest, OutcomeSaysHowManyLinesWereLogged) {
  auto& pool = add_pool("far");
  auto running = run(1, pool);
  for (uint64_t number : {1, 250}) { // those between were heard by another leader
    progress_batch batch;
    log_entry line;
    line.sequence = keys::sequence_of_line(1, number);
    batch.attempts.push_back({running.spec->id, running.state.fence, false, 0, {}, {line}});
    subject.take(batch, now);
  }
  EXPECT_EQ(end(outcome(running)).log_lines, 250u);
}

// -- what keeps attempts from going on -------------------------------------------

TEST_F(AttemptsTest, OnlyThePoolThatHasAnAttemptGetsALease) {
  auto& pool = add_pool("far");
  auto& other = add_pool("far");
  auto running = run(1, pool);
  lease_request asked{0, 17, {{running.spec->id, running.state.fence}}};
  subject.grant(asked, other, false);
  EXPECT_TRUE(take<lease_grant>(other).empty());
  subject.grant(asked, pool, false);
  EXPECT_EQ(take<lease_grant>(pool).at(0).sent_at, 17);
  asked.attempts[0].fence.attempt = 9;
  subject.grant(asked, pool, false);
  EXPECT_TRUE(take<lease_grant>(pool).empty());
  EXPECT_EQ(take<stop_attempt>(pool).at(0).cause, cancellation::cause::stale);
}

TEST_F(AttemptsTest, ClosedGateStopsOnlyWhatIsAboutToBegin) {
  auto& pool = add_pool("far");
  auto running = run(1, pool, [](task_spec& x) { x.required_gates = {"closed"}; });
  lease_request asked{0, 17, {{running.spec->id, running.state.fence}}};
  subject.grant(asked, pool, true);
  EXPECT_EQ(take<stop_attempt>(pool).at(0).cause, cancellation::cause::gate);
  subject.grant(asked, pool, false);
  EXPECT_EQ(take<lease_grant>(pool).size(), 1u);
  subject.follow(gate("closed", true));
  subject.grant(asked, pool, true);
  EXPECT_EQ(take<lease_grant>(pool).size(), 1u);
}

TEST_F(AttemptsTest, GateThatClosesCancelsWhatAskedForThat) {
  auto& pool = add_pool("far");
  run(1, pool, [](task_spec& x) {
    x.required_gates = {"g"};
    x.cancel_on_gate_close = true;
  });
  run(2, pool, [](task_spec& x) { x.required_gates = {"g"}; });
  EXPECT_TRUE(subject.follow(gate("h", false)).empty());
  auto cancels = subject.follow(gate("g", false));
  ASSERT_EQ(cancels.size(), 1u);
  EXPECT_EQ(cancels[0].id, (task_id{1, 1}));
}

TEST_F(AttemptsTest, DrainedNodeGivesBackWhatStillRunsWhenItsTimeHasCome) {
  auto& pool = add_pool("far");
  run(1, pool);
  nodes.drain("far", now + 60s);
  subject.stop_drained(now + 59s);
  EXPECT_TRUE(take<stop_attempt>(pool).empty());
  subject.stop_drained(now + 60s);
  EXPECT_EQ(take<stop_attempt>(pool).at(0).cause, cancellation::cause::shutdown);
}

TEST_F(AttemptsTest, DrainLeavesTheAttemptsOfWorkersThatCanFailOver) {
  auto& moves = add_pool("far");
  moves.name = "far/mailer:1a2b" + id_suffix_of(failover_terms{15s});
  moves.kind = pool_kind::attached;
  ASSERT_TRUE(failover_terms_of(moves.name));
  auto& ends_with_node = add_pool("far");
  ends_with_node.name = "far/internal:3c4d";
  ends_with_node.kind = pool_kind::attached;
  run(1, moves);
  run(2, ends_with_node);
  nodes.drain("far", now);
  subject.stop_drained(now);
  EXPECT_TRUE(take<stop_attempt>(moves).empty());
  EXPECT_EQ(take<stop_attempt>(ends_with_node).size(), 1u);
}

} // namespace overwatch::test
