#include "actors/execution/worker_sessions.hpp"

#include "actors/seams/actor_list.hpp"
#include "actors/state/values/format.hpp"
#include "tests/support/deterministic_node.hpp"

#include <caf/default_attachable.hpp>
#include <caf/event_based_actor.hpp>

using namespace std::chrono_literals;

namespace overwatch::test {

namespace {

/// A node with sessions of attached workers and their real pools; the test plays the programs.
class WorkerSessionsTest : public deterministic_node {
protected:
  void SetUp() override {
    start();
    start_sessions();
  }

  void start_sessions(gateway_actor front = {}) {
    if (!front)
      front = caf::actor_cast<gateway_actor>(gateway_handle);
    options.node = "here";
    options.pool.clock = [this] { return time(); };
    ++options.seed;
    sessions = keep(system_.spawn(worker_sessions, options, front, links.journal));
    caf::anon_send(sessions, leader_in_sight{0, caf::actor_cast<caf::strong_actor_ptr>(links.scheduler)});
    links.sessions = sessions;
    caf::anon_send(gateway_handle, links);
    settle();
  }

  std::string attach(uint32_t slots = 2, caf::strong_actor_ptr program = nullptr) {
    return ask<worker_registration>(gateway_handle,
                                    register_worker_request{"resizer", {{"resize", slots}}, "host", std::move(program)})
      .worker;
  }

  static register_worker_request registration_with_types(size_t count) {
    register_worker_request request{"resizer", {{"resize", 2}}, "host", {}};
    while (request.types.size() < count)
      request.types.push_back({"type" + std::to_string(request.types.size()), 2});
    return request;
  }

  std::string attach_with_types(size_t count) {
    return ask<worker_registration>(gateway_handle, registration_with_types(count)).worker;
  }

  std::vector<caf::actor_addr> pools() const {
    std::vector<caf::actor_addr> result;
    for (const auto& x : listed_actors(system_))
      if (x.supervisor == sessions.id())
        result.push_back(x.actor);
    return result;
  }

  task_id submit_resize(milliseconds timeout = 600s) {
    auto receipt = submit("photo", [&](task_spec& x) {
      x.task_type = "resize";
      x.timeout = timeout;
    });
    EXPECT_FALSE(receipt.error) << receipt.error.message;
    return receipt.id;
  }

  /// Claims and lets the wait pass when there is nothing.
  claim_reply claim(const std::string& worker, uint32_t limit = 1, failure* fault = nullptr) {
    auto pending = self_->request(gateway_handle, caf::infinite, claim_request{worker, {}, limit, 0ms});
    settle();
    advance(500ms);
    return receive_reply<claim_reply>(pending, fault);
  }

  claimed_attempt claim_one(const std::string& worker) {
    auto reply = claim(worker);
    EXPECT_EQ(reply.attempts.size(), 1u);
    return reply.attempts.empty() ? claimed_attempt{} : reply.attempts.front();
  }

  static finished_attempt done(const claimed_attempt& x) {
    finished_attempt how;
    how.id = x.task.spec->id;
    how.fence = x.fence;
    how.result = R"({"width":100})";
    return how;
  }

  failure finish(const std::string& worker, finished_attempt how) {
    return ask<finish_reply>(gateway_handle, finish_request{worker, {std::move(how)}}).receipts.at(0).error;
  }

  heartbeat_reply beat(const std::string& worker, std::vector<claimed_attempt> attempts, failure* fault = nullptr) {
    heartbeat_request request{worker, {}};
    for (const auto& x : attempts)
      request.attempts.push_back({x.task.spec->id, x.fence, {}, {}, {}});
    return ask<heartbeat_reply>(gateway_handle, request, fault);
  }

  /// The reply to a sync, after at most half a second.
  sync_reply sync(const sync_request& request, failure* fault = nullptr) {
    auto pending = self_->request(gateway_handle, caf::infinite, request);
    settle();
    advance(500ms);
    return receive_reply<sync_reply>(pending, fault);
  }

  std::string attach_with(milliseconds lease, worker_capacity capacity = {}, uint32_t slots = 8) {
    attach_request request{{{"resizer", {{"resize", slots}}, {}, {}}, {}}, lease, std::move(capacity)};
    return ask<worker_registration>(gateway_handle, request).worker;
  }

  task_id submit_exclusive() {
    return submit("ledger",
                  [](task_spec& x) {
                    x.task_type = "resize";
                    x.resources.exclusive = {"ledger"};
                  })
      .id;
  }

  void restart(milliseconds downtime = {}) {
    crash(memory_store::survival::none);
    advance(downtime);
    start();
    start_sessions();
  }

  void pass(caf::timespan duration) { advance(duration, 250ms); }

  worker_sessions_options options;
  worker_sessions_actor sessions;
};

} // namespace

TEST_F(WorkerSessionsTest, ClaimedAttemptEndsOnceByItsOutcome) {
  auto worker = attach();
  EXPECT_EQ(node_of_worker(worker), "here");
  auto id = submit_resize();
  auto attempt = claim_one(worker);
  EXPECT_EQ(attempt.task.spec->id, id);
  EXPECT_EQ(attempt.limit, 600s);
  EXPECT_EQ(status_of(id), task_status::running);
  EXPECT_FALSE(finish(worker, done(attempt)));
  auto task = get(id);
  EXPECT_EQ(task.state.status, task_status::completed);
  EXPECT_EQ(task.result, R"({"width":100})");
  EXPECT_FALSE(finish(worker, done(attempt))) << "the same again: the answer may have been lost";
  auto other = done(attempt);
  other.completed = false;
  EXPECT_EQ(finish(worker, other).code, ec::conflict);
}

TEST_F(WorkerSessionsTest, TaskOfOneTypeExaminesNoOtherTypeOfItsWorker) {
  const auto worker = attach_with_types(100);
  const auto& state =
    dynamic_cast<worker_sessions_state::pointer>(caf::actor_cast<caf::abstract_actor*>(sessions))->state;
  sync({worker, {}, {}, {{"type1", 1}, {"type2", 1}}});
  pass(1s);
  submit_resize();
  const auto before = state.examined();
  EXPECT_FALSE(finish(worker, done(sync({worker, {}, {}, {{"resize", 1}}}).attempts.at(0))));
  pass(1s);
  EXPECT_LT(state.examined() - before, 20U);
}

// Each departing pool would walk the entries of all the others.
TEST_F(WorkerSessionsTest, PoolsAddNoLinksOrMonitorsToSharedActors) {
  attach_with_types(10);
  ASSERT_EQ(pools().size(), 10U);
  for (const auto& pool : pools())
    for (const auto kind : {caf::default_attachable::link, caf::default_attachable::monitor}) {
      const caf::default_attachable::observe_token entry{pool, kind};
      EXPECT_EQ(caf::actor_cast<caf::abstract_actor*>(sessions)->detach(entry), 0U);
      EXPECT_EQ(caf::actor_cast<caf::abstract_actor*>(links.scheduler)->detach(entry), 0U);
    }
}

TEST_F(WorkerSessionsTest, WorkersThatRegisterTogetherGetTheirPoolsInSlices) {
  auto register_one = [&] { return self_->request(gateway_handle, caf::infinite, registration_with_types(100)); };
  std::array pending{register_one(), register_one(), register_one()};
  settle();
  for (size_t i = 0; i < pending.size(); ++i) {
    EXPECT_EQ(pools().size(), 100 * (i + 1));
    EXPECT_EQ(node_of_worker(receive_reply<worker_registration>(pending[i]).worker), "here");
    advance(options.look_interval);
  }
}

TEST_F(WorkerSessionsTest, PoolThatFailsEndsTheSessionsAndTheOtherPools) {
  const auto leaving = attach_with_types(2);
  attach_with_types(3);
  ask<leave_reply>(gateway_handle, leave_request{leaving});
  pass(1s);
  ASSERT_EQ(pools().size(), 3U);
  caf::anon_send_exit(pools().front(), caf::exit_reason::kill);
  settle();
  EXPECT_TRUE(caf::actor_cast<caf::abstract_actor*>(sessions)->getf(caf::abstract_actor::is_terminated_flag));
  EXPECT_TRUE(pools().empty());
}

TEST_F(WorkerSessionsTest, NothingStartsForAWorkerThatDoesNotClaim) {
  auto worker = attach();
  auto id = submit_resize();
  advance(5s);
  EXPECT_EQ(status_of(id), task_status::queued);
  EXPECT_EQ(claim_one(worker).task.spec->id, id);
}

TEST_F(WorkerSessionsTest, ClaimThatWaitsGetsATaskAtOnce) {
  auto worker = attach();
  auto pending = self_->request(gateway_handle, caf::infinite, claim_request{worker, "resize", 2, 10s});
  settle();
  submit_resize();
  EXPECT_EQ(receive_reply<claim_reply>(pending).attempts.size(), 1u);
}

TEST_F(WorkerSessionsTest, ClaimGetsAlsoWhatMayBeginALittleLater) {
  auto worker = attach(3);
  submit_resize();
  submit("alone", [](task_spec& x) {
    x.task_type = "resize";
    x.concurrency = {"one at a time", 1}; // its pool asks for leave first
  });
  submit_resize();
  EXPECT_EQ(claim(worker, 3).attempts.size(), 3u);
}

TEST_F(WorkerSessionsTest, AttemptsThatGatherForAClaimShareOneTimer) {
  auto worker = attach(8);
  caf::anon_send(sessions, leader_in_sight{1, nullptr}); // a claim waits for the attempts of other partitions
  auto pending = self_->request(gateway_handle, caf::infinite, claim_request{worker, "resize", 8, 10s});
  settle();
  auto count_timers = [&clock = coordinator_.clock(), this] {
    return clock.schedule().count(clock.now() + options.look_interval);
  };
  const auto before = count_timers();
  for (int i = 0; i < 5; ++i)
    submit_resize();
  EXPECT_EQ(count_timers(), before + 1);
  advance(options.spread_limit, options.look_interval);
  EXPECT_EQ(receive_reply<claim_reply>(pending).attempts.size(), 5u);
}

TEST_F(WorkerSessionsTest, WhatComesTooLateForItsClaimGoesBackToTheQueue) {
  auto worker = attach();
  auto pending = self_->request(gateway_handle, caf::infinite, claim_request{worker, {}, 1, 0ms});
  settle();
  db->fill_disk(true); // the start is decided, and takes longer than the claim waits
  auto spec = std::make_shared<task_spec>();
  spec->name = "photo";
  spec->task_type = "resize";
  submit_request request{{{spec, std::make_shared<const std::string>("{}")}}};
  auto submitted = self_->request(gateway_handle, caf::infinite, request);
  settle();
  advance(500ms);
  pending.receive([](claim_reply& reply) { EXPECT_TRUE(reply.attempts.empty()); }, [](caf::error&) { FAIL(); });
  db->fill_disk(false);
  pass(3s);
  auto id = receive_reply<submit_reply>(submitted).receipts.at(0).id;
  EXPECT_EQ(status_of(id), task_status::queued);
  EXPECT_EQ(get(id).state.failures, 0u);
  EXPECT_EQ(claim_one(worker).fence.attempt, 2u) << "it had started once";
}

TEST_F(WorkerSessionsTest, WorkerGetsOnlyTasksOfItsSubsystems) {
  auto submit_for = [&](const std::string& subsystem) {
    return submit("photo",
                  [&](task_spec& x) {
                    x.task_type = "resize";
                    x.subsystem = subsystem;
                  })
      .id;
  };
  auto film = ask<worker_registration>(
                gateway_handle, register_for_subsystems_request{{"film", {{"resize", 9}}, {}, {}}, {"film", "sound"}})
                .worker;
  submit_for("core");
  auto own = submit_for("film");
  auto reply = claim(film, 9);
  ASSERT_EQ(reply.attempts.size(), 1u);
  EXPECT_EQ(reply.attempts[0].task.spec->id, own);
  EXPECT_EQ(ask<subsystems_reply>(gateway_handle, subsystems_request{}).subsystems,
            (std::set<std::string>{"film", "sound"}));
  EXPECT_EQ(claim(attach(9), 9).attempts.size(), 1u) << "one that names none serves all";
}

TEST_F(WorkerSessionsTest, NeverGetsMoreThanItsSlots) {
  auto worker = attach(2);
  for (int i = 0; i < 5; ++i)
    submit_resize();
  auto first = claim(worker, 5);
  ASSERT_EQ(first.attempts.size(), 2u);
  EXPECT_TRUE(claim(worker, 5).attempts.empty());
  EXPECT_FALSE(finish(worker, done(first.attempts[0])));
  EXPECT_EQ(claim(worker, 5).attempts.size(), 1u);
}

TEST_F(WorkerSessionsTest, TypeOfAWorkerStaysKnownAlsoAfterARestart) {
  auto type = [](task_spec& x) { x.task_type = "resize"; };
  EXPECT_EQ(submit("early", type).error.code, ec::unknown_type);
  auto worker = attach();
  EXPECT_FALSE(submit("now", type).error);
  restart();
  auto receipt = submit("later", type);
  EXPECT_FALSE(receipt.error) << receipt.error.message;
  EXPECT_EQ(ask<why_reply>(gateway_handle, why_request{receipt.id}).kind, wait_kind::handler_missing);
}

TEST_F(WorkerSessionsTest, SilentWorkerLosesItsAttempts) {
  auto worker = attach();
  auto id = submit_resize();
  auto attempt = claim_one(worker);
  advance(16s);
  EXPECT_EQ(get(id).state.error.kind, violation::lost);
  failure fault;
  beat(worker, {attempt}, &fault);
  EXPECT_EQ(fault.code, ec::not_found);
  EXPECT_EQ(finish(worker, done(attempt)).code, ec::conflict);
  auto second = attach();
  auto again = claim_one(second);
  EXPECT_EQ(again.task.spec->id, id);
  EXPECT_EQ(finish(second, done(attempt)).code, ec::conflict) << "the outcome of an earlier attempt";
  EXPECT_FALSE(finish(second, done(again)));
}

TEST_F(WorkerSessionsTest, HeartbeatKeepsTheAttemptsThatItNames) {
  auto worker = attach();
  submit_resize();
  submit_resize();
  auto both = claim(worker, 2).attempts;
  ASSERT_EQ(both.size(), 2u);
  for (int i = 0; i < 4; ++i) {
    advance(5s);
    EXPECT_TRUE(beat(worker, {both[0]}).stops.empty());
  }
  EXPECT_EQ(status_of(both[0].task.spec->id), task_status::running);
  EXPECT_EQ(get(both[1].task.spec->id).state.error.kind, violation::lost);
  auto stops = beat(worker, both).stops;
  ASSERT_EQ(stops.size(), 1u);
  EXPECT_EQ(stops[0].reason, stop_reason::stale);
  EXPECT_EQ(stops[0].id, both[1].task.spec->id);
}

TEST_F(WorkerSessionsTest, CancelIsToldUntilTheAttemptEnds) {
  auto worker = attach();
  auto id = submit_resize();
  auto attempt = claim_one(worker);
  ask<task_record>(gateway_handle, cancel_request{id, "enough"});
  auto stops = beat(worker, {attempt}).stops;
  ASSERT_EQ(stops.size(), 1u);
  EXPECT_EQ(stops[0].reason, stop_reason::cancelled);
  EXPECT_EQ(claim(worker).stops.size(), 1u);
  auto how = done(attempt);
  how.completed = false;
  how.message = "stopped";
  EXPECT_FALSE(finish(worker, how));
  EXPECT_EQ(status_of(id), task_status::cancelled);
  EXPECT_TRUE(beat(worker, {}).stops.empty());
}

TEST_F(WorkerSessionsTest, CompletedAfterItsTimeoutIsATimeout) {
  auto worker = attach();
  auto id = submit_resize(2s);
  auto attempt = claim_one(worker);
  advance(3s);
  EXPECT_EQ(beat(worker, {attempt}).stops.at(0).reason, stop_reason::timeout);
  EXPECT_EQ(finish(worker, done(attempt)).code, ec::conflict);
  auto task = get(id);
  EXPECT_EQ(task.state.status, task_status::failed);
  EXPECT_EQ(task.state.error.kind, violation::timeout);
  EXPECT_EQ(finish(worker, done(attempt)).code, ec::conflict);
}

TEST_F(WorkerSessionsTest, TimeoutIsToldAndFencesAWorkerThatGoesOn) {
  auto worker = attach();
  auto id = submit_resize(2s);
  auto attempt = claim_one(worker);
  EXPECT_EQ(attempt.limit, 2s);
  advance(3s);
  EXPECT_EQ(beat(worker, {attempt}).stops.at(0).reason, stop_reason::timeout);
  advance(11s);
  EXPECT_EQ(get(id).state.error.kind, violation::timeout);
  EXPECT_EQ(finish(worker, done(attempt)).code, ec::conflict);
}

TEST_F(WorkerSessionsTest, ProgressAndLinesReachTheTask) {
  auto worker = attach();
  auto id = submit_resize();
  auto attempt = claim_one(worker);
  heartbeat_request request{worker, {{id, attempt.fence, 40.0, "half", {}}}};
  request.attempts[0].lines.resize(1);
  request.attempts[0].lines[0].message = "a line";
  ask<heartbeat_reply>(gateway_handle, request);
  advance(200ms);
  EXPECT_EQ(get(id).state.percent, 40);
  auto lines = ask<output_page>(gateway_handle, output_request{id, 0, 10}).entries;
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_EQ(lines[0].message, "a line");
}

TEST_F(WorkerSessionsTest, LeavingWorkerMayFinishWhatItHas) {
  auto worker = attach();
  auto id = submit_resize();
  auto attempt = claim_one(worker);
  EXPECT_EQ(ask<leave_reply>(gateway_handle, leave_request{worker}).running, 1u);
  submit_resize();
  failure fault;
  claim(worker, 1, &fault);
  EXPECT_EQ(fault.code, ec::conflict);
  EXPECT_FALSE(finish(worker, done(attempt)));
  EXPECT_EQ(status_of(id), task_status::completed);
  advance(1s);
  EXPECT_TRUE(ask<workers_reply>(gateway_handle, workers_request{}).workers.empty());
}

TEST_F(WorkerSessionsTest, OutcomeIsJudgedByTheLogAfterARestart) {
  auto worker = attach();
  submit_resize();
  auto attempt = claim_one(worker);
  EXPECT_FALSE(finish(worker, done(attempt)));
  submit_resize();
  auto unfinished = claim_one(worker);
  restart();
  auto second = attach();
  EXPECT_FALSE(finish(second, done(attempt)));
  EXPECT_FALSE(finish(second, done(unfinished))) << "its lease has not ended";
  EXPECT_EQ(get(unfinished.task.spec->id).result, R"({"width":100})");
}

TEST_F(WorkerSessionsTest, WorkerKeepsItsIdAndItsAttemptsOverARestart) {
  auto worker = attach();
  auto id = submit_resize();
  auto attempt = claim_one(worker);
  restart();
  for (int i = 0; i < 8; ++i) {
    pass(5s);
    heartbeat_request request{worker, {{id, attempt.fence, 40.0, "half", {}}}};
    request.attempts[0].lines.emplace_back().message = "a line";
    EXPECT_TRUE(ask<heartbeat_reply>(gateway_handle, request).stops.empty());
  }
  EXPECT_EQ(get(id).state.percent, 40);
  EXPECT_EQ(ask<output_page>(gateway_handle, output_request{id, 0, 10}).entries.size(), 8u);
  auto next = submit_resize();
  EXPECT_EQ(claim_one(worker).task.spec->id, next) << "a released worker would stop its attempts after a 404";
  EXPECT_FALSE(finish(worker, done(attempt)));
  EXPECT_EQ(get(id).state.fence.attempt, 1u);
}

TEST_F(WorkerSessionsTest, IdleWorkerRegistersAgainAfterARestart) {
  auto worker = attach();
  restart();
  failure fault;
  claim(worker, 1, &fault);
  EXPECT_EQ(fault.code, ec::not_found);
}

TEST_F(WorkerSessionsTest, WorkerWithLabelsIsNotRestoredWithoutThem) {
  auto worker = attach_with(15s, {{{"gpu", "yes"}}});
  submit_resize();
  auto attempt = claim_one(worker);
  restart();
  failure fault;
  claim(worker, 1, &fault);
  EXPECT_EQ(fault.code, ec::unavailable);
  EXPECT_TRUE(beat(worker, {attempt}).stops.empty());
}

TEST_F(WorkerSessionsTest, ExclusiveNameIsKeptForTheLeaseThatTheWorkerChose) {
  auto worker = attach_with(60s);
  auto id = submit_exclusive();
  claim_one(worker);
  restart();
  pass(80s);
  EXPECT_EQ(status_of(id), task_status::running) << "a node that was cut off may have renewed it";
  pass(10s);
  EXPECT_EQ(get(id).state.error.kind, violation::lost);
}

TEST_F(WorkerSessionsTest, AttemptOutlivesItsSessionUnderANewRegistration) {
  auto first = attach();
  auto id = submit_resize();
  auto attempt = claim_one(first);
  auto second = attach();
  for (int i = 0; i < 8; ++i) {
    pass(5s);
    EXPECT_TRUE(beat(second, {attempt}).stops.empty());
  }
  EXPECT_EQ(status_of(id), task_status::running);
  ask<task_record>(gateway_handle, cancel_request{id, "enough"});
  EXPECT_EQ(beat(second, {attempt}).stops.at(0).reason, stop_reason::cancelled);
  EXPECT_EQ(finish(second, done(attempt)).code, ec::conflict);
  EXPECT_EQ(status_of(id), task_status::cancelled);
}

// A node that reconnects can deliver an outcome before the scheduler has registered its pool.
TEST_F(WorkerSessionsTest, UnknownPoolCannotEndAnAttemptThatFailedOver) {
  auto first = attach();
  auto id = submit_exclusive();
  auto attempt = claim_one(first);
  auto second = attach();
  beat(second, {attempt});
  attempt_outcome silent;
  silent.id = id;
  silent.fence = attempt.fence;
  silent.kind = violation::lost;
  silent.requeue = true;
  silent.started_at = time();
  self_->send(links.scheduler, outcome_batch{{silent}});
  pass(5s);
  EXPECT_TRUE(beat(second, {attempt}).stops.empty());
  EXPECT_FALSE(finish(second, done(attempt)));
  EXPECT_EQ(status_of(id), task_status::completed);
}

// The worker learns of a stop from the response to its next heartbeat, which is due after a third of its lease.
TEST_F(WorkerSessionsTest, StopKeepsAnExclusiveNameUntilTheWorkerMustHaveNoticed) {
  for (const std::string_view where : {"at its node", "after failover", "after a restart"}) {
    SCOPED_TRACE(where);
    auto worker = attach_with(60s);
    auto id = submit_exclusive();
    auto attempt = claim_one(worker);
    if (where == "after failover") {
      worker = attach_with(60s);
      pass(30s);
    } else if (where == "after a restart") {
      restart();
      pass(40s);
    }
    beat(worker, {attempt});
    ask<task_record>(gateway_handle, cancel_request{id, "enough"});
    pass(1s);
    if (where != "at its node")
      beat(worker, {attempt}); // its response may be lost
    pass(47s);
    EXPECT_EQ(status_of(id), task_status::running);
    pass(where == "after failover" ? 70s : 15s); // the end of its old session counts like the loss of its node
    ASSERT_EQ(status_of(id), task_status::cancelled);
  }
}

TEST_F(WorkerSessionsTest, HandlerThatIgnoresItsStopKeepsItsExclusiveNameButNoSlot) {
  ask<propose_reply>(links.scheduler,
                     propose_request{{setting_command{std::string{format_setting}, std::to_string(newest_format)}}});
  for (const std::string_view stop : {"timeout", "cancel", "timeout and restart"}) {
    SCOPED_TRACE(stop);
    auto worker = attach_with(15s, {}, 1);
    const auto id = submit("deposit", [&](task_spec& x) {
                      x.task_type = "resize";
                      x.resources.exclusive = {"ledger"};
                      x.timeout = stop == "cancel" ? 600s : 2s;
                    }).id;
    const auto attempt = claim_one(worker);
    const auto next = submit_exclusive();
    if (stop == "cancel")
      ask<task_record>(gateway_handle, cancel_request{id, "enough"});
    const auto run_on = [&](int seconds) {
      for (int i = 0; i < seconds / 5; ++i) {
        pass(5s);
        sync({worker, {}, {{id, attempt.fence, {}, {}, {}}}});
      }
    };
    const auto overdue = [&] { return ask<type_health_reply>(gateway_handle, type_health_request{}).overdue; };
    run_on(40);
    EXPECT_TRUE(overdue().empty());
    const auto plain = submit_resize();
    const auto other = claim_one(worker);
    EXPECT_EQ(other.task.spec->id, plain);
    EXPECT_FALSE(finish(worker, done(other)));
    if (stop == "timeout and restart")
      restart();
    run_on(60);
    EXPECT_EQ(status_of(id), task_status::running);
    EXPECT_EQ(get(next).state.waits_for, "exclusive:ledger");
    EXPECT_TRUE(ask<why_reply>(gateway_handle, why_request{id}).sentence.contains("its handler has not ended"));
    ASSERT_EQ(overdue().size(), 1U);
    EXPECT_EQ(overdue()[0].worker, worker);
    EXPECT_EQ(overdue()[0].lock, "ledger");
    finish(worker, done(attempt));
    EXPECT_EQ(status_of(id), stop == "cancel" ? task_status::cancelled : task_status::failed);
    EXPECT_EQ(get(next).state.waits_for, "");
    EXPECT_TRUE(overdue().empty());
    ask<task_record>(gateway_handle, cancel_request{next, "enough"});
    pass(20s);
  }
}

TEST_F(WorkerSessionsTest, HandlerThatIgnoresItsStopLosesItsConcurrencyKey) {
  ask<propose_reply>(links.scheduler,
                     propose_request{{setting_command{std::string{format_setting}, std::to_string(newest_format)}}});
  for (const int restarts_after : {0, 2, 5, 20}) { // in seconds; 0: never
    SCOPED_TRACE(restarts_after);
    const auto worker = attach_with(15s);
    const auto submit_sync = [&](const std::string& account) {
      return submit("sync",
                    [&](task_spec& x) {
                      x.task_type = "resize";
                      x.resources.exclusive = {account};
                      x.concurrency = {"crm", 1};
                      x.timeout = 3s;
                    })
        .id;
    };
    const auto hung = submit_sync("first");
    const auto attempt = claim_one(worker);
    const auto other = submit_sync("second");
    for (int second = 1; second <= 30; ++second) {
      if (second == restarts_after)
        restart();
      sync({worker, {}, {{hung, attempt.fence, {}, {}, {}}}});
      pass(500ms);
      if (second <= 11 || second >= 18) {
        EXPECT_EQ(get(other).state.waits_for, second <= 11 ? "concurrency:crm" : "") << "after " << second << " s";
      }
    }
    EXPECT_EQ(status_of(hung), task_status::running);
    ask<task_record>(gateway_handle, cancel_request{other, "enough"});
    finish(worker, done(attempt));
    pass(60s);
  }
}

TEST_F(WorkerSessionsTest, ExclusiveNameOfAStoppedHandlerIsFreedWhenItsWorkerDies) {
  const auto worker = attach_with(15s);
  const auto id = submit("deposit", [](task_spec& x) {
                    x.task_type = "resize";
                    x.resources.exclusive = {"ledger"};
                    x.timeout = 2s;
                  }).id;
  const auto attempt = claim_one(worker);
  for (int i = 0; i < 8; ++i) {
    pass(5s);
    beat(worker, {attempt});
  }
  pass(14s);
  EXPECT_EQ(status_of(id), task_status::running);
  pass(2s);
  EXPECT_EQ(get(id).state.error.kind, violation::timeout);
}

TEST_F(WorkerSessionsTest, TimeoutStillAppliesAfterFailover) {
  auto worker = attach();
  auto id = submit_resize(4s);
  auto attempt = claim_one(worker);
  restart();
  pass(5s);
  EXPECT_EQ(beat(worker, {attempt}).stops.at(0).reason, stop_reason::timeout);
  pass(6s);
  beat(worker, {attempt});
  pass(6s);
  EXPECT_EQ(get(id).state.error.kind, violation::timeout) << "heartbeats do not extend the grace period";
}

TEST_F(WorkerSessionsTest, AfterADowntimeTheExecutionTimeDecidesWhetherAnOutcomeIsInTime) {
  const std::vector<std::tuple<milliseconds, bool, task_status>> cases{
    {3s, false, task_status::completed},
    {3s, true, task_status::completed},
    {30s, false, task_status::failed},
    {0s, false, task_status::failed}}; // without an execution time, the arrival decides
  for (const auto& [execution, beats_first, status] : cases) {
    SCOPED_TRACE(std::to_string(execution.count()) + " ms");
    auto worker = attach();
    auto id = submit_resize(30s);
    auto attempt = claim_one(worker);
    restart(45s);
    if (beats_first) {
      EXPECT_EQ(beat(worker, {attempt}).stops.at(0).reason, stop_reason::timeout);
    }
    auto how = done(attempt);
    how.execution = execution;
    EXPECT_EQ(finish(worker, how).code, status == task_status::completed ? ec::none : ec::conflict);
    EXPECT_EQ(status_of(id), status);
  }
}

TEST_F(WorkerSessionsTest, AfterADowntimeAHandBackIsInTimeButNotAfterTheDeadline) {
  auto worker = attach();
  auto id = submit_resize(30s);
  auto late = submit("late", [&](task_spec& x) {
                x.task_type = "resize";
                x.deadline = time() + 30s;
              }).id;
  sync_request request{worker};
  for (const auto& attempt : claim(worker, 2).attempts)
    request.outcomes.push_back({done(attempt), true});
  restart(45s);
  EXPECT_EQ(sync(request).receipts.size(), 2U);
  EXPECT_EQ(status_of(id), task_status::queued);
  EXPECT_EQ(get(id).state.failures, 0U);
  EXPECT_EQ(get(late).state.error.kind, violation::timeout);
}

TEST_F(WorkerSessionsTest, OutcomeThatEndedWithItsPoolIsTakenWhenItIsSentAgain) {
  auto worker = attach_with(60s);
  auto id = submit_resize();
  auto attempt = claim_one(worker);
  caf::anon_send(sessions, leader_in_sight{0, nullptr});
  auto pending = self_->request(gateway_handle, caf::infinite, finish_request{worker, {done(attempt)}});
  settle();
  ask<leave_reply>(gateway_handle, leave_request{worker});
  pass(6s);
  ASSERT_TRUE(pools().empty());
  caf::anon_send(sessions, leader_in_sight{0, caf::actor_cast<caf::strong_actor_ptr>(links.scheduler)});
  pass(20s);
  EXPECT_EQ(receive_reply<finish_reply>(pending).receipts.at(0).error.code, ec::unavailable);
  EXPECT_FALSE(sync({attach(), {{done(attempt)}}}).receipts.at(0).error);
  EXPECT_EQ(status_of(id), task_status::completed);
}

// The libraries send an outcome together with the claim for its slot, which a node without a leader refuses.
TEST_F(WorkerSessionsTest, OutcomeInARefusedSyncDoesNotTimeOut) {
  auto worker = attach_with(60s);
  auto id = submit_resize(10s);
  const sync_request request{worker, {{done(claim_one(worker))}}, {}, {{"resize", 1}}};
  caf::anon_send(sessions, leader_in_sight{0, nullptr});
  pass(3s);
  failure fault;
  sync(request, &fault);
  EXPECT_EQ(fault.code, ec::unavailable);
  pass(30s);
  caf::anon_send(sessions, leader_in_sight{0, caf::actor_cast<caf::strong_actor_ptr>(links.scheduler)});
  EXPECT_FALSE(sync(request).receipts.at(0).error);
  EXPECT_EQ(status_of(id), task_status::completed);
}

// The worker leaves after each number of messages that the submit and its start cause.
TEST_F(WorkerSessionsTest, WorkerThatLeavesStrandsNoAssignment) {
  size_t returned = 0;
  for (size_t messages = 0; messages < 40; ++messages) {
    SCOPED_TRACE("after " + std::to_string(messages) + " messages");
    auto worker = attach_with(200s);
    auto pending = self_->request(sessions, caf::infinite, claim_request{worker, {}, 1, 10s});
    settle();
    auto spec = std::make_shared<task_spec>();
    spec->name = "photo";
    spec->task_type = "resize";
    auto submitted = self_->request(gateway_handle, caf::infinite,
                                    submit_request{{{spec, std::make_shared<const std::string>("{}")}}});
    for (size_t i = 0; i < messages; ++i)
      coordinator_.try_run_once();
    ask<leave_reply>(sessions, leave_request{worker});
    const auto id = receive_reply<submit_reply>(submitted).receipts.at(0).id;
    if (const auto attempts = receive_reply<claim_reply>(pending).attempts; !attempts.empty()) {
      EXPECT_FALSE(finish(worker, done(attempts.front())));
    } else {
      const auto state = get(id).state;
      ASSERT_EQ(state.status, task_status::queued);
      EXPECT_EQ(state.lost_in_a_row, 0U);
      returned += state.fence.attempt;
      ask<task_record>(gateway_handle, cancel_request{id, "enough"});
    }
    EXPECT_TRUE(pools().empty());
  }
  EXPECT_GT(returned, 0U) << "no start was ever in flight";
}

TEST_F(WorkerSessionsTest, NodeWithoutALeaderSendsWorkersElsewhere) {
  auto worker = attach();
  submit_resize();
  auto attempt = claim_one(worker);
  caf::anon_send(sessions, leader_in_sight{0, nullptr});
  pass(3s);
  failure of_heartbeat;
  failure of_claim;
  beat(worker, {attempt}, &of_heartbeat);
  claim(worker, 1, &of_claim);
  EXPECT_EQ(of_heartbeat.code, ec::unavailable);
  EXPECT_EQ(of_claim.code, ec::unavailable);
}

TEST_F(WorkerSessionsTest, KeyLimitsApplyToEachAttemptWhereverItIsHeld) {
  auto worker = attach();
  auto id = submit_resize();
  auto attempt = claim_one(worker);
  sync_request request{worker, {{done(attempt)}}};
  request.limits.task_types = {"encode"};
  EXPECT_EQ(sync(request).receipts.at(0).error.code, ec::conflict);
  restart();
  request.running.push_back({id, attempt.fence, {}, {}, {}});
  auto reply = sync(request);
  EXPECT_EQ(reply.receipts.at(0).error.code, ec::conflict);
  EXPECT_EQ(reply.stops.at(0).reason, stop_reason::stale);
  EXPECT_EQ(status_of(id), task_status::running);
}

TEST_F(WorkerSessionsTest, SyncCommitsOutcomesAndTheNextStartsInOneEntry) {
  auto worker = attach(3);
  for (int i = 0; i < 7; ++i)
    submit_resize();
  sync_request request{worker, {}, {}, {{"resize", 3}}};
  for (const auto& attempt : sync(request).attempts)
    request.outcomes.push_back({done(attempt)});
  auto before = ask<uint64_t>(links.replica, flush_request{});
  auto reply = sync(request);
  EXPECT_EQ(ask<uint64_t>(links.replica, flush_request{}), before + 1);
  ASSERT_EQ(reply.receipts.size(), 3u);
  EXPECT_FALSE(reply.receipts[2].error);
  EXPECT_EQ(reply.attempts.size(), 3u);
}

TEST_F(WorkerSessionsTest, AWaitingClaimSharesTheEntryOfTheNextSubmit) {
  auto pending = self_->request(gateway_handle, caf::infinite, sync_request{attach(3), {}, {}, {{"resize", 3}}, 5s});
  settle();
  const auto before = ask<uint64_t>(links.replica, flush_request{});
  submit_resize();
  settle();
  EXPECT_EQ(receive_reply<sync_reply>(pending, nullptr).attempts.size(), 1U);
  EXPECT_EQ(ask<uint64_t>(links.replica, flush_request{}), before + 1);
}

TEST_F(WorkerSessionsTest, WithdrawnClaimGetsNothing) {
  auto worker = attach();
  auto pending = self_->request(gateway_handle, caf::infinite, claim_request{worker, {}, 1, 10s});
  sync_request withdrawal{worker};
  withdrawal.withdraw = true;
  sync(withdrawal);
  pending.receive([](claim_reply& reply) { EXPECT_TRUE(reply.attempts.empty()); }, [](caf::error&) { FAIL(); });
  EXPECT_EQ(get(submit_resize()).state.fence.attempt, 0u);
}

TEST_F(WorkerSessionsTest, ReleasedAttemptsDoNotCount) {
  auto worker = attach();
  auto id = submit_resize();
  for (int i = 0; i < 8; ++i) {
    auto attempt = claim_one(worker);
    if (i % 2 == 1)
      restart();
    EXPECT_FALSE(sync({worker, {{done(attempt), true}}}).receipts.at(0).error);
    worker = attach();
  }
  auto state = get(id).state;
  EXPECT_EQ(state.status, task_status::queued);
  EXPECT_EQ(state.failures + state.lost_in_a_row, 0u);
}

TEST_F(WorkerSessionsTest, WorkerThatIsKilledAfterItLeftCausesNoLoss) {
  auto worker = attach();
  auto id = submit_resize();
  claim_one(worker);
  ask<leave_reply>(gateway_handle, leave_request{worker});
  pass(16s);
  EXPECT_EQ(status_of(id), task_status::queued);
  EXPECT_EQ(get(id).state.lost_in_a_row, 0u);
}

TEST_F(WorkerSessionsTest, TaskThatMakesEveryWorkerLeaveEndsAsPoison) {
  ask<leave_reply>(gateway_handle, leave_request{attach()}); // declares the type
  auto id = submit_resize();
  for (int starts = 0; starts < 30 && status_of(id) != task_status::failed; ++starts) {
    auto worker = attach();
    claim_one(worker);
    ask<leave_reply>(gateway_handle, leave_request{worker});
    pass(20s);
  }
  EXPECT_EQ(get(id).state.error.kind, violation::poison);
}

TEST_F(WorkerSessionsTest, OneWorkerIsToldOfAPoisonTask) {
  ask<leave_reply>(gateway_handle, leave_request{attach()}); // declares the type
  auto id = submit_resize();
  for (int starts = 0; starts < 10 && status_of(id) != task_status::failed; ++starts) {
    claim_one(attach());
    pass(20s);
  }
  ASSERT_EQ(get(id).state.error.kind, violation::poison);
  sync_request request{attach()};
  request.takes_poisoned = true;
  EXPECT_TRUE(sync(request).poisoned.empty()) << "without a claim";
  request.claims = {{"resize", 1}};
  request.limits.subsystem = "other";
  EXPECT_TRUE(sync(request).poisoned.empty());
  request.limits = {};
  const auto told = sync(request).poisoned;
  ASSERT_EQ(told.size(), 1u);
  EXPECT_EQ(told.front().id, id);
  EXPECT_EQ(told.front().message, get(id).state.error.message);
  EXPECT_TRUE(sync(request).poisoned.empty());
}

TEST_F(WorkerSessionsTest, ARunningStepIsShownUntilItEndsOrItsReportExpires) {
  auto worker = attach_with(60s);
  auto id = submit_resize();
  auto attempt = claim_one(worker);
  const auto write = [&](std::vector<step_write> steps, failure* fault = nullptr) {
    ask<step_page>(gateway_handle, write_steps_request{id, attempt.fence, std::move(steps)}, fault);
  };
  const auto report = [](std::string name) {
    step_write x{step_kind::run, std::move(name)};
    x.operation = step_operation::running;
    x.execution = 30s;
    return x;
  };
  const auto running = [&] { return get(id).spec.further.get(running_steps).value_or(std::vector<running_step>{}); };
  write({report("call"), report("mail")});
  EXPECT_EQ(running().size(), 2u);
  EXPECT_TRUE(ask<step_page>(gateway_handle, steps_request{id}).steps.empty());
  EXPECT_EQ(ask<why_reply>(gateway_handle, why_request{id}).data["step"], "call");
  write({{step_kind::run, "mail", "1"}});
  ASSERT_EQ(running().size(), 1u);
  EXPECT_LE(running().front().since, time() - 30s);
  failure fault;
  write({report("call"), {step_kind::run, "ship", "1"}}, &fault);
  EXPECT_EQ(fault.field, "/steps/1/op");
  pass(step_limits::running_report + 1s);
  EXPECT_TRUE(running().empty());
}

TEST_F(WorkerSessionsTest, RetryAfterReplacesTheBackoff) {
  for (auto fails_over : {false, true}) {
    auto worker = attach();
    auto id = submit("mail", [](task_spec& x) {
                x.task_type = "resize";
                x.retry.max_attempts = 2;
              }).id;
    auto how = done(claim_one(worker));
    how.completed = false;
    if (fails_over)
      restart();
    auto failed_at = time();
    EXPECT_FALSE(sync({worker, {{how, false, 1h}}}).receipts.at(0).error);
    EXPECT_EQ(get(id).state.due, failed_at + 1h);
  }
}

TEST_F(WorkerSessionsTest, SlotOfAHungHandlerIsNotRefilledWithoutAClaim) {
  auto worker = attach(1);
  submit_resize(1s);
  auto hung = claim_one(worker);
  auto next = submit_resize();
  for (int i = 0; i < 30; ++i) {
    pass(1s);
    beat(worker, {hung});
  }
  EXPECT_EQ(get(next).state.fence.attempt, 0u);
  EXPECT_EQ(claim_one(worker).task.spec->id, next);
}

TEST_F(WorkerSessionsTest, OnlyTheTaskThatCrashesItsWorkerIsPoison) {
  attach();
  std::vector<task_id> ids;
  for (int i = 0; i < 20; ++i)
    ids.push_back(submit_resize());
  auto crashes = [&](const task_id& id) { return id == ids[0] || id == ids[5] || id == ids[12]; };
  for (int life = 0; life < 60; ++life) {
    auto worker = attach_with(2s);
    auto attempts = claim(worker, 8).attempts;
    if (std::none_of(attempts.begin(), attempts.end(), [&](const auto& x) { return crashes(x.task.spec->id); }))
      for (const auto& attempt : attempts)
        finish(worker, done(attempt));
    pass(3s);
  }
  for (const auto& id : ids) {
    EXPECT_TRUE(is_terminal(status_of(id)));
    EXPECT_EQ(get(id).state.error.kind, crashes(id) ? violation::poison : violation::none);
  }
}

TEST_F(WorkerSessionsTest, WorkerHasItsOwnLabelsAndResources) {
  auto plain = attach();
  auto large = attach_with(15s, {{{"gpu", "yes"}}, 1'000'000});
  for (int i = 0; i < 3; ++i)
    submit("train", [](task_spec& x) {
      x.task_type = "resize";
      x.placement.labels = {{"gpu", "yes"}};
      x.resources.memory_mb = 400'000;
    });
  EXPECT_TRUE(claim(plain, 2).attempts.empty());
  auto attempts = claim(large, 8).attempts;
  ASSERT_EQ(attempts.size(), 2u);
  EXPECT_FALSE(finish(large, done(attempts[0])));
  EXPECT_EQ(claim(large, 8).attempts.size(), 1u);
}

TEST_F(WorkerSessionsTest, OutcomesThatAreDurableAreToldWithOneThatIsNotInTime) {
  auto worker = attach();
  submit_resize();
  submit_resize();
  auto attempts = claim(worker, 2).attempts;
  ASSERT_EQ(attempts.size(), 2u);
  EXPECT_FALSE(finish(worker, done(attempts[1])));
  db->fill_disk(true);
  auto pending =
    self_->request(gateway_handle, caf::infinite, finish_request{worker, {done(attempts[0]), done(attempts[1])}});
  settle();
  advance(60s, 1s);
  auto receipts = receive_reply<finish_reply>(pending).receipts;
  ASSERT_EQ(receipts.size(), 2u);
  EXPECT_EQ(receipts[0].error.code, ec::unavailable);
  EXPECT_FALSE(receipts[1].error);
  db->fill_disk(false);
}

TEST_F(WorkerSessionsTest, ProgramThatIsGoneLosesItsAttemptsSoon) {
  auto program = system_.spawn([](caf::event_based_actor*) -> caf::behavior { return {[](caf::ok_atom) {}}; });
  auto worker = attach(1, caf::actor_cast<caf::strong_actor_ptr>(program));
  auto id = submit_resize();
  claim_one(worker);
  caf::anon_send_exit(program, caf::exit_reason::kill);
  program = nullptr;
  settle();
  advance(3s);
  EXPECT_EQ(get(id).state.error.kind, violation::lost);
}

TEST_F(WorkerSessionsTest, MoreThanTheLimitAreRefused) {
  options.max_sessions = 1;
  start_sessions();
  attach();
  failure fault;
  ask<worker_registration>(gateway_handle, register_worker_request{"second", {{"resize", 1}}, {}, {}}, &fault);
  EXPECT_EQ(fault.code, ec::overloaded);
}

TEST_F(WorkerSessionsTest, RegistrationNamesTheFieldThatIsWrong) {
  const std::vector<std::pair<register_worker_request, std::string>> wrong{
    {{"", {{"resize", 1}}, {}, {}}, "/name"},
    {{"n", {}, {}, {}}, "/types"},
    {{"n", {{"Resize", 1}}, {}, {}}, "/types/Resize"},
    {{"n", {{"resize", 0}}, {}, {}}, "/types/resize"},
    {{"n", {{"resize", 1}, {"resize", 1}}, {}, {}}, "/types/resize"},
  };
  for (const auto& [request, field] : wrong) {
    failure fault;
    ask<worker_registration>(gateway_handle, request, &fault);
    EXPECT_EQ(fault.field, field);
  }
  failure fault;
  ask<worker_registration>(
    gateway_handle, register_for_subsystems_request{{"n", {{"resize", 1}}, {}, {}}, {"a", std::string(257, 'b')}},
    &fault);
  EXPECT_EQ(fault.field, "/subsystems/1");
}

TEST_F(WorkerSessionsTest, NodeThatStopsSendsClaimsAwayAndLeavesAttemptsAlone) {
  auto worker = attach();
  auto id = submit_resize();
  auto attempt = claim_one(worker);
  auto pending = self_->request(gateway_handle, caf::infinite, claim_request{worker, {}, 1, 10s});
  auto drained = self_->request(sessions, caf::infinite, drain_request{1s});
  settle();
  failure fault;
  pending.receive([](claim_reply&) { ADD_FAILURE(); }, [&](caf::error& error) { fault = describe(error); });
  EXPECT_EQ(fault.code, ec::unavailable);
  EXPECT_EQ(receive_reply<drain_reply>(drained).requeued, 0u);
  advance(2s);
  EXPECT_TRUE(beat(worker, {attempt}).stops.empty());
  EXPECT_FALSE(finish(worker, done(attempt)));
  EXPECT_EQ(status_of(id), task_status::completed);
}

TEST_F(WorkerSessionsTest, NodeThatStopsEndsTheAttemptsOfItsOwnPrograms) {
  auto worker = attach(2, caf::actor_cast<caf::strong_actor_ptr>(self_));
  auto id = submit_resize();
  auto attempt = claim_one(worker);
  auto drained = self_->request(sessions, caf::infinite, drain_request{1s});
  settle();
  advance(2s);
  EXPECT_EQ(beat(worker, {attempt}).stops.at(0).reason, stop_reason::shutdown);
  auto how = done(attempt);
  how.completed = false;
  how.message = "told to stop";
  finish(worker, how);
  EXPECT_EQ(receive_reply<drain_reply>(drained).requeued, 1u);
  EXPECT_EQ(status_of(id), task_status::queued);
  EXPECT_EQ(get(id).state.failures, 0u);
}

TEST_F(WorkerSessionsTest, PoolsAndWorkersShowWhoIsAttached) {
  auto worker = attach(3);
  submit_resize();
  claim_one(worker);
  auto pools = ask<pools_reply>(gateway_handle, pools_request{}).pools;
  ASSERT_EQ(pools.size(), 1u);
  EXPECT_EQ(pools[0].worker, worker);
  EXPECT_EQ(pools[0].slots, 3u);
  EXPECT_EQ(pools[0].busy, 1u);
  auto workers = ask<workers_reply>(gateway_handle, workers_request{}).workers;
  ASSERT_EQ(workers.size(), 1u);
  EXPECT_EQ(workers[0].id, worker);
  EXPECT_EQ(workers[0].name, "resizer");
  EXPECT_EQ(workers[0].address, "host");
  EXPECT_EQ(workers[0].running, 1u);
}

// -- prefetch --------------------------------------------------------------------

namespace {

/// The sessions see a cluster whose other node has the newest storage format.
class WorkerPrefetchTest : public WorkerSessionsTest {
protected:
  void SetUp() override {
    start();
    auto front = keep(system_.spawn([this](caf::event_based_actor* self) -> caf::behavior {
      auto gateway = caf::actor_cast<caf::actor>(gateway_handle);
      return {[](const cluster_request&) {
                cluster_status cluster;
                cluster.nodes.emplace_back().format = newest_format;
                return cluster;
              },
              [self, gateway](settings_request& x) { return self->delegate(gateway, std::move(x)); },
              [self, gateway](get_request& x) { return self->delegate(gateway, x); }};
    }));
    start_sessions(caf::actor_cast<gateway_actor>(front));
  }

  std::string attach_ahead(uint32_t prefetch = 2, milliseconds lease = 15s) {
    attach_request request{{{"resizer", {{"resize", 1}}, {}, {}}, {}}, lease, {}, prefetch};
    return ask<worker_registration>(gateway_handle, request).worker;
  }
};

} // namespace

TEST_F(WorkerPrefetchTest, WorkerGetsItsSlotsAndItsPrefetchAndNoMore) {
  auto worker = attach_ahead();
  EXPECT_EQ(prefetch_of(worker), 2u);
  EXPECT_EQ(failover_terms_of(worker)->lease, 15s);
  for (int i = 0; i < 5; ++i)
    submit_resize();
  EXPECT_EQ(claim(worker, 5).attempts.size(), 3u);
  auto pool = ask<pools_reply>(sessions, pools_request{}).pools.at(0);
  EXPECT_EQ(std::tuple(pool.slots, pool.busy, pool.waiting), std::tuple(1u, 1u, 2u));
}

TEST_F(WorkerPrefetchTest, TaskThatHoldsSomethingWaitsForAFreeSlotAndIsNotOvertaken) {
  const std::vector<std::function<void(task_spec&)>> kinds{[](task_spec& x) { x.resources.exclusive = {"ledger"}; },
                                                           [](task_spec& x) {
                                                             x.concurrency = {"account", 5};
                                                           },
                                                           [](task_spec& x) {
                                                             x.rate = {"api", 100};
                                                           },
                                                           [](task_spec& x) { x.required_gates = {"open"}; },
                                                           [](task_spec& x) { x.snapshot.keys = {"app/"}; }};
  const put_command declaration{document_kind::gate, "open", encode(gate_record{}), {}};
  ask<propose_reply>(links.scheduler, propose_request{{declaration}});
  auto worker = attach_ahead();
  for (const auto& change : kinds) {
    submit_resize();
    auto first = claim_one(worker);
    auto holding = submit("holding", [&](task_spec& x) {
                     x.task_type = "resize";
                     change(x);
                   }).id;
    advance(10ms);
    submit_resize();
    EXPECT_TRUE(claim(worker, 2).attempts.empty());
    auto alone = sync({worker, {{done(first)}}, {}, {{"resize", 3}}}).attempts;
    ASSERT_EQ(alone.size(), 1u);
    EXPECT_EQ(alone[0].task.spec->id, holding);
    finish(worker, done(alone[0]));
    finish(worker, done(claim_one(worker)));
  }
}

TEST_F(WorkerPrefetchTest, TimeoutCountsFromTheBeginOfTheHandler) {
  auto worker = attach_ahead();
  auto waited = submit_resize(1s);
  auto slow = submit_resize(1s);
  auto released = submit_resize(1s);
  auto attempts = claim(worker, 3).attempts;
  ASSERT_EQ(attempts.size(), 3u);
  pass(1s);
  EXPECT_TRUE(beat(worker, attempts).stops.empty());
  sync_request request{worker};
  for (const auto& attempt : attempts) {
    auto& outcome = request.outcomes.emplace_back(worker_outcome{done(attempt)});
    outcome.released = outcome.how.id == released;
    outcome.how.execution = outcome.released ? 0ms : outcome.how.id == slow ? 1'100ms : 900ms;
  }
  sync(request);
  EXPECT_EQ(status_of(waited), task_status::completed);
  EXPECT_EQ(get(slow).state.error.kind, violation::timeout);
  EXPECT_EQ(status_of(released), task_status::queued);
  EXPECT_EQ(get(released).state.failures, 0u);
}

TEST_F(WorkerPrefetchTest, HandlerThatRunsOnIsStopped) {
  auto worker = attach_ahead();
  submit_resize(1s);
  auto attempt = claim_one(worker);
  pass(1s + worker_limits::prefetch_wait);
  EXPECT_EQ(beat(worker, {attempt}).stops.at(0).reason, stop_reason::timeout);
}

TEST_F(WorkerPrefetchTest, OnlyAttemptsThatHadASlotCountAsLost) {
  attach_ahead();
  auto crashing = submit_resize();
  auto behind = submit_resize();
  ASSERT_EQ(claim(attach_ahead(2, 2s), 3).attempts.size(), 2u);
  pass(3s);
  for (int life = 0; life < 20 && !is_terminal(status_of(crashing)); ++life) {
    EXPECT_EQ(get(behind).state.lost_in_a_row, 0u);
    auto worker = attach_ahead(2, 2s);
    auto attempt = claim(worker, 3).attempts;
    EXPECT_LE(attempt.size(), 1u) << "a later attempt is not prefetched";
    if (!attempt.empty() && attempt[0].task.spec->id == behind)
      finish(worker, done(attempt[0]));
    pass(3s);
  }
  EXPECT_EQ(get(crashing).state.error.kind, violation::poison);
  EXPECT_EQ(get(behind).state.lost_in_a_row, 0u);
}

TEST_F(WorkerPrefetchTest, AttemptThatIsLostWithItsNodeDoesNotCount) {
  auto worker = attach_ahead();
  submit_resize();
  auto behind = submit_resize();
  ASSERT_EQ(claim(worker, 3).attempts.size(), 2u);
  restart();
  pass(30s);
  EXPECT_EQ(status_of(behind), task_status::queued);
  EXPECT_EQ(get(behind).state.lost_in_a_row, 0u);
}

// -- concurrency -----------------------------------------------------------------

namespace {

/// A worker with two slots for each of the types a, b and c, and a concurrency of 2.
class WorkerConcurrencyTest : public WorkerPrefetchTest {
protected:
  void SetUp() override {
    WorkerPrefetchTest::SetUp();
    caf::anon_send(sessions, leader_in_sight{0, caf::actor_cast<caf::strong_actor_ptr>(links.scheduler)});
    settle();
  }

  void attach_bounded(uint32_t prefetch = 0, uint32_t slots = 2) {
    attach_request request{{{"all", {{"a", slots}, {"b", slots}, {"c", slots}}, {}, {}}, {}}, 60s, {}, prefetch};
    request.capacity.concurrency = 2;
    worker = ask<worker_registration>(gateway_handle, request).worker;
  }

  /// Keeps a claim for all types waiting, as the libraries do, and collects the attempts.
  void keep_claiming() {
    keep(system_.spawn([this](caf::event_based_actor* self) { renew_claim(self); }));
    settle();
  }

  void renew_claim(caf::event_based_actor* self) {
    sync_request request{worker, {}, {}, {{"a", 9}, {"b", 9}, {"c", 9}}, 5s};
    self->request(caf::actor_cast<caf::actor>(gateway_handle), caf::infinite, std::move(request))
      .then(
        [this, self](const sync_reply& reply) {
          held.insert(held.end(), reply.attempts.begin(), reply.attempts.end());
          renew_claim(self);
        },
        [](const caf::error&) {}); // the test has ended
  }

  task_id submit_to(const std::string& task_type, priority importance = priority::normal, milliseconds timeout = 600s) {
    auto change = [&](task_spec& x) {
      x.task_type = task_type;
      x.importance = importance;
      x.timeout = timeout;
    };
    return submit(task_type, change).id;
  }

  void finish_oldest() {
    auto oldest = held.at(0);
    held.erase(held.begin());
    EXPECT_FALSE(finish(worker, done(oldest)));
  }

  /// The tenant `wide` has all types. `narrow` and `other` share one of them.
  void expect_equal_shares(uint32_t prefetch, bool other_has_locks) {
    attach_bounded(prefetch);
    for (size_t i = 0; i < 90; ++i)
      for (const std::string tenant : {"wide", "narrow", "other"})
        submit(tenant, [&](task_spec& x) {
          x.task_type = std::string(1, tenant == "wide" ? "abc"[i % 3] : 'a');
          x.fairness_key = tenant;
          if (tenant == "other" && other_has_locks)
            x.resources.exclusive = {std::to_string(i)};
        });
    keep_claiming();
    std::map<std::string, int> starts;
    for (int i = 0; i < 90; ++i) {
      ++starts[held.at(0).task.spec->fairness_key];
      finish_oldest();
    }
    EXPECT_LE(starts["wide"], 40);
    EXPECT_GE(std::min(starts["narrow"], starts["other"]), 25);
  }

  std::string held_types() const {
    std::string result;
    for (const auto& x : held)
      result += x.task.spec->task_type;
    return result;
  }

  std::string worker;
  std::vector<claimed_attempt> held; // oldest first
};

} // namespace

TEST_F(WorkerConcurrencyTest, WorkerHoldsExactlyItsConcurrencyAndNoAttemptIsWasted) {
  attach_bounded();
  for (auto type : {"a", "b", "c", "a", "b", "c", "a", "b", "c"})
    submit_to(type);
  keep_claiming();
  for (size_t left = 9; left > 0; --left) {
    pass(1s);
    ASSERT_EQ(held.size(), std::min<size_t>(left, 2));
    EXPECT_EQ(held[0].fence.attempt, 1u);
    finish_oldest();
  }
}

TEST_F(WorkerConcurrencyTest, CriticalTaskOfAnIdleTypePassesTheBacklogOfABusyOne) {
  attach_bounded();
  keep_claiming();
  for (int i = 0; i < 9; ++i)
    submit_to("a", priority::background);
  auto urgent = submit_to("c", priority::critical);
  pass(6s); // longer than one claim waits
  EXPECT_EQ(held_types(), "aa");
  EXPECT_EQ(status_of(urgent), task_status::queued) << "nothing starts for a full worker";
  finish_oldest();
  EXPECT_EQ(held_types(), "ac");
}

TEST_F(WorkerConcurrencyTest, OutcomeThatArrivesBeforeTheRenewalKeepsTheSlotOnOffer) {
  attach_bounded(0, 1);
  submit_to("c", priority::critical);
  const auto next = submit_to("c", priority::critical);
  held = ask<sync_reply>(gateway_handle, sync_request{worker, {}, {}, {{"c", 1}}, 5s}).attempts;
  finish_oldest();
  EXPECT_EQ(status_of(next), task_status::running) << "a task of another type could have taken the slot";
  keep_claiming();
  EXPECT_EQ(held.at(0).fence.attempt, 1u);
}

TEST_F(WorkerConcurrencyTest, ExcessAttemptReturnsToTheQueueBeforeItsTimeout) {
  attach_bounded();
  std::vector<task_id> brief;
  submit_to("a", priority::critical);
  submit_to("a", priority::critical);
  for (auto type : {"b", "c"})
    brief.push_back(submit_to(type, priority::normal, 5s));
  keep_claiming();
  pass(10s);
  EXPECT_EQ(held_types(), "aa");
  for (const auto& id : brief) {
    EXPECT_EQ(status_of(id), task_status::queued);
    EXPECT_EQ(get(id).state.failures, 0u);
  }
}

TEST_F(WorkerConcurrencyTest, PrefetchedAttemptsLeaveNoSlotIdle) {
  attach_bounded(2, 1);
  keep_claiming();
  for (int i = 0; i < 5; ++i)
    submit_to("a");
  EXPECT_EQ(held_types(), "aaa") << "one runs, and two are prefetched";
  submit_to("b");
  submit_to("c");
  EXPECT_EQ(held_types(), "aaab") << "the second slot is used, and the prefetch is exhausted";
}

TEST_F(WorkerConcurrencyTest, MoreTypesEarnATenantNoMorePrefetchedTasks) { expect_equal_shares(8, false); }

TEST_F(WorkerConcurrencyTest, MoreTypesEarnATenantNoMoreStartsThanOneWithLocks) { expect_equal_shares(0, true); }

TEST_F(WorkerConcurrencyTest, OffersEndSoonAfterTheLastClaim) {
  attach_bounded();
  submit_to("a");
  ASSERT_EQ(sync({worker, {}, {}, {{"a", 1}, {"b", 1}}}).attempts.size(), 1u);
  pass(1s);
  EXPECT_EQ(get(submit_to("b")).state.fence.attempt, 0u);
}

TEST_F(WorkerConcurrencyTest, ConcurrencyCapsTheSlotsAndRequiresANewRegistrationAfterAFailover) {
  attach_bounded(0, 50);
  EXPECT_EQ(ask<pools_reply>(sessions, pools_request{}).pools.at(0).slots, 2u);
  EXPECT_TRUE(failover_terms_of(worker)->restricted);
}

} // namespace overwatch::test
