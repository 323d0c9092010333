#include "actors/state/values/keys.hpp"
#include "tests/actors/scheduling/control_node.hpp"

#include <cmath>

using namespace std::chrono_literals;

/// Clients drive tasks through the whole stack of a node.
namespace overwatch::test {

class DriveAnswersTest : public control_node {
protected:
  void SetUp() override { begin(); }

  void begin() {
    start();
    advance(1s); // the log learns what this needs
  }

  task_record drive(const task_id& id, drive_step step, std::string message = {}, std::optional<double> percent = {}) {
    drive_request x;
    x.id = id;
    x.step = step;
    x.driver = "ann";
    x.message = std::move(message);
    x.percent = percent;
    return ask<task_record>(gateway_handle, x);
  }

  task_record say(const task_id& id, drive_step step, std::vector<std::string> lines) {
    drive_request x;
    x.id = id;
    x.step = step;
    x.driver = "ann";
    for (auto& line : lines)
      x.lines.push_back({time(), log_level::info, 0, 0, std::move(line), {}});
    return ask<task_record>(gateway_handle, x);
  }

  std::vector<std::string> log_of(const task_id& id) {
    std::vector<std::string> result;
    for (const auto& line : ask<output_page>(gateway_handle, output_request{id}).entries)
      result.push_back(line.message);
    return result;
  }

  std::vector<event_kind> events_after(const event_position& place) {
    event_request x;
    x.after = place;
    std::vector<event_kind> kinds;
    for (const auto& one : ask<event_batch>(gateway_handle, x).events)
      kinds.push_back(one.kind);
    return kinds;
  }
};

TEST_F(DriveAnswersTest, ProgressAndLinesAreEventsAsUsual) {
  auto id = submit("driven").id;
  auto place = ask<event_batch>(gateway_handle, event_request{}).next;
  EXPECT_EQ(drive(id, drive_step::start).state.status, task_status::running);
  EXPECT_EQ(drive(id, drive_step::progress, "half", 50).state.percent, 50);
  say(id, drive_step::progress, {"one", "two"});
  EXPECT_EQ(say(id, drive_step::complete, {"three"}).state.status, task_status::completed);
  EXPECT_EQ(events_after(place), (std::vector{event_kind::task_started, event_kind::task_progress, event_kind::task_log,
                                              event_kind::task_log, event_kind::task_log, event_kind::task_completed}));
  EXPECT_EQ(log_of(id), (std::vector<std::string>{"one", "two", "three"}));
  EXPECT_EQ(get(id).state.message, "half");
}

TEST_F(DriveAnswersTest, WhoIsAnsweredFindsItsLines) {
  auto id = submit("driven").id;
  drive(id, drive_step::start);
  drive_request x;
  x.id = id;
  x.step = drive_step::progress;
  x.driver = "ann";
  x.lines.push_back({time(), log_level::info, 0, 0, "half", {}});
  auto answer = self_->request(caf::actor_cast<caf::actor>(gateway_handle), caf::infinite, caf::make_message(x));
  while (!self_->has_next_message() && coordinator_.try_run_once())
    ;
  ASSERT_TRUE(self_->has_next_message());
  answer.receive([](const task_record&) {}, [](const caf::error&) { ADD_FAILURE(); });
  crash(memory_store::survival::none);
  start();
  EXPECT_EQ(log_of(id), std::vector<std::string>{"half"});
}

TEST_F(DriveAnswersTest, AnEventHasOnlyWhatWasSaidWithIt) {
  auto id = submit("driven").id;
  drive(id, drive_step::start);
  event_request x;
  x.after = ask<event_batch>(gateway_handle, event_request{}).next;
  drive(id, drive_step::progress, "half", 50);
  EXPECT_EQ(drive(id, drive_step::progress, {}, 60).state.message, "half") << "the task keeps it";
  auto events = ask<event_batch>(gateway_handle, x).events;
  ASSERT_EQ(events.size(), 2u);
  EXPECT_EQ(events[0].message, "half");
  EXPECT_EQ(events[1].message, "");
  EXPECT_EQ(events[1].percent, 60);
}

TEST_F(DriveAnswersTest, NoWorkerGetsWhatAClientHas) {
  auto id = submit("driven").id;
  drive(id, drive_step::start);
  auto pool = offer("noop", 5);
  EXPECT_TRUE(take_assigned(pool).empty());
  auto why = ask<why_reply>(gateway_handle, why_request{id});
  EXPECT_NE(why.sentence.find("ann"), std::string::npos) << why.sentence;
  drive(id, drive_step::complete);
  auto next = submit("of a worker").id;
  ASSERT_EQ(take_assigned(pool).size(), 1u);
  failure fault;
  ask<task_record>(gateway_handle, drive_request{next, drive_step::complete, "ann", {}, {}, {}, {}}, &fault);
  EXPECT_EQ(fault.code, ec::conflict);
}

// In one log entry a client starts a task and the scheduler gives it to a worker: the client was first.
TEST_F(DriveAnswersTest, ASlotThatWasMeantForItIsFree) {
  auto pool = offer("noop", 1);
  auto blocker = submit("first").id;
  auto id = submit("driven").id;
  auto first = take_assigned(pool);
  ASSERT_EQ(first.size(), 1u);
  propose_request both;
  both.together = true;
  both.commands.emplace_back(drive_command{id, drive_step::start, "ann", {}, {}, nullptr});
  caf::anon_send(links.scheduler, outcome_batch{{outcome_of(first[0])}});
  caf::anon_send(links.scheduler, both);
  settle();
  EXPECT_EQ(status_of(blocker), task_status::completed);
  EXPECT_TRUE(is_driven(get(id).state));
  auto next = submit("next").id;
  auto assigned = take_assigned(pool);
  ASSERT_EQ(assigned.size(), 1u);
  EXPECT_EQ(assigned[0].task.spec->id, next);
}

TEST_F(DriveAnswersTest, WhatItTakesOverLeavesTheSlotFree) {
  auto pool = offer("noop", 1);
  auto id = submit("taken over").id;
  auto first = take_assigned(pool);
  ASSERT_EQ(first.size(), 1u);
  drive_request take;
  take.id = id;
  take.driver = "ann";
  take.fence = first[0].fence;
  EXPECT_TRUE(is_driven(ask<task_record>(gateway_handle, take).state));
  caf::anon_send(links.scheduler, outcome_batch{{outcome_of(first[0])}});
  auto next = submit("next").id;
  auto assigned = take_assigned(pool);
  ASSERT_EQ(assigned.size(), 1u);
  EXPECT_EQ(assigned[0].task.spec->id, next);
  EXPECT_EQ(status_of(id), task_status::running) << "its worker's outcome does not count";
  EXPECT_EQ(drive(id, drive_step::complete).state.status, task_status::completed);
}

TEST_F(DriveAnswersTest, TakesTooLongLikeAnyOther) {
  auto once = submit("once", [](task_spec& x) { x.timeout = 10s; }).id;
  auto twice = submit("twice", [](task_spec& x) {
                 x.timeout = 20s;
                 x.retry.max_attempts = 2;
               }).id;
  auto late = submit("late", [&](task_spec& x) { x.deadline = time() + 15s; }).id;
  for (const auto& id : {once, twice, late})
    drive(id, drive_step::start);
  auto pass = [this](int seconds) {
    for (int i = 0; i < seconds; ++i)
      advance(1s);
  };
  pass(9);
  EXPECT_EQ(status_of(once), task_status::running);
  pass(2);
  EXPECT_EQ(get(once).state.error.kind, violation::timeout);
  EXPECT_EQ(status_of(late), task_status::running);
  pass(5);
  EXPECT_EQ(get(late).state.error.message, "the deadline passed while the task was running");
  EXPECT_EQ(status_of(twice), task_status::running);
  pass(10);
  EXPECT_EQ(status_of(twice), task_status::queued) << "it has another attempt";
  EXPECT_EQ(drive(twice, drive_step::complete).state.fence.attempt, 2u);
}

TEST_F(DriveAnswersTest, SurvivesARestartAndKeepsItsLimit) {
  auto id = submit("driven", [](task_spec& x) { x.timeout = 60s; }).id;
  drive(id, drive_step::start);
  drive(id, drive_step::progress, "half", 50);
  say(id, drive_step::progress, {"before"});
  submit("its sync keeps the line", [](task_spec& x) { x.task_type = "nobody"; });
  ask<uint64_t>(links.replica, flush_request{});
  for (int i = 0; i < 2; ++i) {
    crash(memory_store::survival::all);
    begin();
    offer("noop", 5);
    for (int second = 0; second < 10; ++second)
      advance(1s);
  }
  EXPECT_EQ(get(id).state.percent, 50);
  EXPECT_EQ(status_of(id), task_status::running) << "nobody who could be lost runs it";
  say(id, drive_step::progress, {"after"});
  EXPECT_EQ(log_of(id), (std::vector<std::string>{"before", "after"}));
  for (int second = 0; second < 60; ++second)
    advance(1s);
  EXPECT_EQ(get(id).state.error.kind, violation::timeout);
}

TEST_F(DriveAnswersTest, LinesComeBehindThoseOfAnotherLeader) {
  auto id = submit("driven").id;
  drive(id, drive_step::start);
  say(id, drive_step::progress, {"one"});
  output_command by_another{id, 1, default_output_limit, true, {}};
  by_another.chunk.add({time(), log_level::info, 0, 0, "two", {}});
  EXPECT_FALSE(propose(by_another).error);
  EXPECT_FALSE(propose(lead_command{1'000, "here"}).error);
  say(id, drive_step::progress, {"three"});
  EXPECT_EQ(log_of(id), (std::vector<std::string>{"one", "two", "three"}));
}

TEST_F(DriveAnswersTest, CancelIsAnsweredWithItsEnd) {
  auto id = submit("driven").id;
  drive(id, drive_step::start);
  EXPECT_EQ(ask<task_record>(gateway_handle, cancel_request{id, "enough"}).state.status, task_status::cancelled);
  set_gate("g", true);
  auto gated = submit("gated", [](task_spec& x) {
                 x.required_gates = {"g"};
                 x.cancel_on_gate_close = true;
               }).id;
  drive(gated, drive_step::start);
  set_gate("g", false);
  EXPECT_EQ(status_of(gated), task_status::cancelled);
  EXPECT_EQ(ask<scheduler_status>(links.scheduler, scheduler_status_request{}).running, 0u);
}

TEST_F(DriveAnswersTest, BadStepsAreNamed) {
  auto id = submit("driven").id;
  auto field_of = [&](auto change) {
    drive_request x;
    x.id = id;
    change(x);
    failure fault;
    ask<task_record>(gateway_handle, x, &fault);
    EXPECT_EQ(fault.code, ec::invalid);
    return fault.field;
  };
  EXPECT_EQ(field_of([](auto& x) { x.step = static_cast<drive_step>(9); }), "/step");
  EXPECT_EQ(field_of([](auto& x) { x.driver.resize(129); }), "/driver");
  EXPECT_EQ(field_of([](auto& x) { x.percent = std::nan(""); }), "/percent");
  EXPECT_EQ(field_of([](auto& x) { x.message.resize(5'000); }), "/message");
  EXPECT_EQ(field_of([](auto& x) { x.result.resize(2 << 20); }), "/result");
  EXPECT_EQ(field_of([](auto& x) { x.lines.resize(101); }), "/lines");
  EXPECT_EQ(status_of(id), task_status::queued);
}

} // namespace overwatch::test
