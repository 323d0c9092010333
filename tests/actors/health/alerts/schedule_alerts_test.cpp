#include "actors/health/alerts/schedule_alerts.hpp"

#include "config/monitors/alert_selectors.hpp"
#include "actors/health/health_manager.hpp"
#include "config/text/run_note.hpp"
#include "tests/actors/automation/played_generator.hpp"

#include <gmock/gmock.h>

namespace overwatch::test {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

/// The generator and the health manager on one node with a real log. The schedule `dump` runs every minute.
class ScheduleAlertsTest : public played_generator {
protected:
  ScheduleAlertsTest() {
    receivers_[0].group_wait = 0s;
    receivers_[0].group_interval = 0s;
    receivers_[1].tags = {"db"};
    receivers_[1].group_wait = 0s;
    definition_.interval = 60s;
    definition_.task = *played_task("dump");
    boot();
    store();
  }

  void boot() {
    start_generator();
    start_manager();
    runner_ = offer("noop", 5);
    postman_ = offer(std::string{notification_type}, 2);
  }

  void start_manager() {
    health_manager_options x;
    x.node = "here";
    x.receivers = receivers_;
    x.write = [](const notification& message) {
      return R"({"m":")" + message.receiver + ": " + message.reason + R"("})";
    };
    x.clock = [this] { return time(); };
    x.seed = 1'000 + ++options.seed;
    manager_ = system_.spawn(health_manager, std::move(x), links.scheduler, links.replica);
    spawned_.push_back(caf::actor_cast<caf::actor>(manager_));
    settle();
  }

  template <class Handle>
  void stop(const Handle& actor) {
    caf::anon_send_exit(actor, caf::exit_reason::kill);
    settle();
  }
  void stop_manager() { stop(manager_); }

  void reboot(std::chrono::seconds downtime = 0s) {
    crash(memory_store::survival::none);
    coordinator_.clock().current_time += downtime;
    boot();
    pass(2s);
  }

  void store(const std::function<void(schedule_definition&)>& change = {}) {
    if (change)
      change(definition_);
    ask_generator<schedule_record>(put_schedule_request{"dump", definition_});
  }

  /// Tasks of another origin take all slots.
  std::vector<assignment> fill_slots() {
    for (int i = 0; i < 5; ++i)
      ask<propose_reply>(links.scheduler, propose_request{{submit_command{blocker(), false}}});
    pass(1s);
    return take_assigned(runner_);
  }

  submission blocker() {
    auto spec = std::make_shared<task_spec>(*definition_.task.spec);
    spec->id = blocker_ids_.next(time(), control_partition);
    spec->created_at = time();
    return {std::move(spec), definition_.task.payload};
  }

  void tag(const std::string& name) {
    store([&](schedule_definition& x) {
      auto spec = std::make_shared<task_spec>(*x.task.spec);
      spec->tags = {name};
      x.task.spec = spec;
    });
  }

  void pass(std::chrono::seconds duration) {
    for (; duration > 0s; duration -= 1s) {
      advance(1s);
      for (const auto& x : take_assigned(postman_)) {
        const auto& payload = *x.task.payload;
        sent_.push_back(payload.substr(6, payload.size() - 8));
        finish(x);
      }
    }
  }

  assignment next_run() {
    auto runs = take_assigned(runner_);
    for (auto left = 200; runs.empty() && left > 0; --left) {
      pass(1s);
      runs = take_assigned(runner_);
    }
    return runs.at(0);
  }

  void succeed(const assignment& x) {
    finish(x);
    pass(2s);
  }

  void fail(const assignment& x, const std::string& error = "exit status 1") {
    finish(x, violation::exception, error);
    pass(2s);
  }

  void print(const assignment& x, const std::vector<std::string>& lines) {
    attempt_report report;
    for (const auto& line : lines)
      report.log(log_level::info, line, {});
    while (auto chunk = report.take_output())
      ask<propose_reply>(links.scheduler, propose_request{{output_command{x.task.spec->id, x.fence.attempt,
                                                                          default_output_limit, false, *chunk}}});
  }

  std::vector<alert_record> alerts() { return ask<alert_page>(manager_, alerts_request{}).alerts; }
  void resolve(const task_id& id) {
    ask<alert_record>(manager_, change_alert_request{id, alert_action::resolve, "ann", {}});
  }
  std::vector<std::string> sent() { return std::exchange(sent_, {}); }
  std::vector<schedule_slot> history() { return ask_generator<schedule_record>(schedule_request{"dump"}).history; }

private:
  std::vector<receiver_rule> receivers_{{"mail"}, {"dba"}};
  schedule_definition definition_;
  task_id_generator blocker_ids_{77};
  health_manager_actor manager_;
  pool_actor runner_;
  pool_actor postman_;
  std::vector<std::string> sent_;
};

TEST_F(ScheduleAlertsTest, FailedRunRaisesAnAlertWithItsOutputAndTheNextSuccessResolvesIt) {
  succeed(next_run());
  EXPECT_THAT(alerts(), IsEmpty());
  auto run = next_run();
  std::vector<std::string> lines(100, std::string(100, 'x'));
  lines.emplace_back("no space left");
  print(run, lines);
  fail(run);
  auto alert = alerts().at(0);
  EXPECT_EQ(alert.message, "schedule dump: a run failed: exit status 1");
  EXPECT_THAT(alert.reading.note, testing::EndsWith("x\nno space left"));
  EXPECT_EQ(alert.reading.note.size(), max_run_output_bytes);
  EXPECT_EQ(run_of(alert), run.task.spec->id);
  run = next_run();
  fail(run, "exit status 2");
  EXPECT_EQ(alerts().at(0).id, alert.id);
  EXPECT_EQ(alerts().at(0).message, "schedule dump: a run failed: exit status 2");
  EXPECT_EQ(run_of(alerts().at(0)), run.task.spec->id);
  EXPECT_EQ(read_run_note(history().at(1).note).value_or(run_note{}).error, "exit status 1");
  EXPECT_THAT(history().at(1).note, testing::Not(testing::HasSubstr("no space left"))) << "one output is kept";
  succeed(next_run());
  EXPECT_THAT(alerts(), IsEmpty());
  EXPECT_THAT(sent(), ElementsAre("mail: new", "mail: resolved"));
}

TEST_F(ScheduleAlertsTest, AScheduleThatCannotBeReadKeepsItsAlertUnderANewLeader) {
  fail(next_run());
  const auto id = alerts().at(0).id;
  stop_manager();
  ask<propose_reply>(links.scheduler, propose_request{{put_command{document_kind::schedule, "dump", "\x7F", {}}}});
  start_manager();
  pass(5s);
  const auto open = alerts();
  EXPECT_TRUE(std::ranges::any_of(open, [&](const auto& x) { return x.id == id && !x.resolved_at; }));
  EXPECT_THAT(sent(), testing::Not(testing::Contains("mail: resolved")));
}

TEST_F(ScheduleAlertsTest, RestartsNeitherRepeatNorResolve) {
  fail(next_run());
  ask_generator<schedule_record>(control_schedule_request{"dump", schedule_action::pause});
  reboot();
  pass(5min);
  EXPECT_EQ(alerts().size(), 1U);
  EXPECT_THAT(sent(), ElementsAre("mail: new"));
  ask_generator<schedule_record>(control_schedule_request{"dump", schedule_action::run_now});
  succeed(next_run());
  reboot();
  EXPECT_THAT(sent(), ElementsAre("mail: resolved"));
}

TEST_F(ScheduleAlertsTest, OutcomeThatNoLeaderSawIsNotLost) {
  auto run = next_run();
  stop(links.generator);
  stop_manager();
  fail(run);
  reboot();
  EXPECT_THAT(sent(), ElementsAre("mail: new"));
  stop_manager();
  succeed(next_run());
  start_manager();
  pass(2s);
  EXPECT_THAT(sent(), ElementsAre("mail: resolved"));
}

TEST_F(ScheduleAlertsTest, MissedRunsRaiseAnAlert) {
  store([](schedule_definition& x) {
    x.interval = 5min;
    x.missed = missed_policy::skip;
  });
  reboot(12min);
  EXPECT_EQ(alerts().at(0).message, "schedule dump: 2 runs were missed");
  succeed(next_run());
  EXPECT_THAT(sent(), ElementsAre("mail: new", "mail: resolved"));
}

TEST_F(ScheduleAlertsTest, RefusedRunRaisesAnAlertAtOnce) {
  store([](schedule_definition& x) {
    auto spec = std::make_shared<task_spec>(*x.task.spec);
    spec->depends_on = {task_id_generator{9}.next(timestamp{1s}, control_partition)};
    x.task.spec = spec;
  });
  pass(62s);
  EXPECT_THAT(alerts().at(0).message, testing::HasSubstr("a run could not be submitted"));
}

TEST_F(ScheduleAlertsTest, OverrunLastsUntilARunSucceeds) {
  for (auto policy : {overlap_policy::skip, overlap_policy::queue}) {
    store([&](schedule_definition& x) { x.overlap = policy; });
    auto run = next_run();
    pass(62s);
    EXPECT_EQ(alerts().at(0).message, "schedule dump: a run was still unfinished when the next one was due");
    EXPECT_EQ(run_of(alerts().at(0)), run.task.spec->id);
    succeed(run);
    EXPECT_THAT(sent(), ElementsAre("mail: new", "mail: resolved"));
  }
}

TEST_F(ScheduleAlertsTest, FailureIsReportedEvenIfALaterRunSucceededFirst) {
  store([](schedule_definition& x) { x.overlap = overlap_policy::allow; });
  for (auto later_runs : {size_t{1}, max_schedule_history}) {
    auto hung = next_run();
    for (size_t i = 0; i < later_runs; ++i)
      succeed(next_run());
    EXPECT_EQ(alerts().empty(), later_runs == 1) << "overlap is allowed, but not for ever";
    fail(hung);
    EXPECT_EQ(run_of(alerts().at(0)), hung.task.spec->id);
    EXPECT_THAT(alerts().at(0).message, testing::HasSubstr("a run failed"));
  }
}

TEST_F(ScheduleAlertsTest, HungRunAlertsUntilItEndsAlthoughLaterRunsSucceed) {
  store([](schedule_definition& x) { x.overlap = overlap_policy::allow; });
  auto hung = next_run();
  for (size_t i = 0; i < max_schedule_history + 2; ++i) {
    EXPECT_EQ(alerts().size(), i < 3 ? 0U : 1U) << i;
    succeed(next_run());
  }
  stop_manager();
  start_manager();
  succeed(next_run());
  EXPECT_EQ(run_of(alerts().at(0)), hung.task.spec->id);
  EXPECT_THAT(sent(), ElementsAre("mail: new"));
  succeed(hung);
  EXPECT_THAT(sent(), ElementsAre("mail: resolved"));
}

TEST_F(ScheduleAlertsTest, RunThatGetsNoSlotRaisesAnAlertThatANewLeaderKeeps) {
  store([](schedule_definition& x) { x.overlap = overlap_policy::allow; });
  succeed(next_run());
  const auto blockers = fill_slots();
  ASSERT_EQ(blockers.size(), 5U);
  pass(130s);
  EXPECT_THAT(alerts().at(0).message, testing::HasSubstr("a run has not started"));
  stop_manager();
  start_manager();
  pass(70s);
  EXPECT_THAT(sent(), ElementsAre("mail: new")) << "the earlier success resolves nothing";
  for (const auto& x : blockers)
    finish(x);
  succeed(next_run());
  EXPECT_THAT(sent(), ElementsAre("mail: resolved"));
}

TEST_F(ScheduleAlertsTest, RareRunMayWaitTenMinutesForASlot) {
  store([](schedule_definition& x) { x.interval = 24h; });
  ASSERT_EQ(fill_slots().size(), 5U);
  ask_generator<schedule_record>(control_schedule_request{"dump", schedule_action::run_now});
  pass(590s);
  EXPECT_THAT(alerts(), IsEmpty());
  pass(20s);
  EXPECT_THAT(sent(), ElementsAre("mail: new"));
}

TEST_F(ScheduleAlertsTest, CancelledRunNeitherRaisesNorResolves) {
  auto cancel = [&] {
    auto run = next_run();
    ask<propose_reply>(links.scheduler, propose_request{{cancel_command{run.task.spec->id, "not today"}}});
    fail(run);
    EXPECT_EQ(read_run_note(history().at(0).note).value_or(run_note{}).status, "cancelled");
  };
  cancel();
  EXPECT_THAT(alerts(), IsEmpty());
  fail(next_run());
  cancel();
  EXPECT_EQ(alerts().size(), 1U);
}

TEST_F(ScheduleAlertsTest, AlertThatAPersonResolvedReturnsWithTheNextFailure) {
  fail(next_run());
  resolve(alerts().at(0).id);
  reboot();
  auto run = next_run();
  pass(2s);
  EXPECT_THAT(alerts(), IsEmpty());
  fail(run);
  EXPECT_EQ(alerts().size(), 1U);
}

TEST_F(ScheduleAlertsTest, TagsRouteTheAlertOrTurnItOff) {
  tag("db");
  fail(next_run());
  EXPECT_THAT(sent(), testing::UnorderedElementsAre("mail: new", "dba: new"));
  tag(std::string{no_alert_tag});
  fail(next_run());
  EXPECT_THAT(alerts(), IsEmpty());
  EXPECT_THAT(sent(), testing::UnorderedElementsAre("mail: resolved", "dba: resolved"));
}

TEST_F(ScheduleAlertsTest, RemovingTheScheduleResolvesItsAlertEvenWithoutALeader) {
  fail(next_run());
  stop_manager();
  ask_generator<schedule_record>(remove_schedule_request{"dump"});
  start_manager();
  pass(2s);
  EXPECT_THAT(alerts(), IsEmpty());
}

TEST_F(ScheduleAlertsTest, OnlyACompletedRetryOfTheNewestRunResolvesTheAlert) {
  task_id_generator ids{78};
  const auto retry = [&](const assignment& x) {
    const retry_command command{x.task.spec->id, ids.next(time(), control_partition)};
    ask<propose_reply>(links.scheduler, propose_request{{command}});
    pass(1s);
    return next_run();
  };
  const auto older = next_run();
  fail(older);
  const auto newest = next_run();
  fail(newest);
  succeed(retry(older));
  EXPECT_EQ(alerts().size(), 1U);
  const auto first_retry = retry(newest);
  fail(first_retry);
  EXPECT_EQ(alerts().size(), 1U);
  const auto second_retry = retry(first_retry);
  succeed(second_retry);
  EXPECT_THAT(alerts(), IsEmpty());
  reboot();
  EXPECT_THAT(alerts(), IsEmpty());
  ASSERT_EQ(history().size(), 3U);
  EXPECT_EQ(history().at(0).task, second_retry.task.spec->id);
  EXPECT_EQ(history().at(1).task, newest.task.spec->id);
}

TEST_F(ScheduleAlertsTest, ARetryThatCompletesWithoutAGeneratorIsFoundByTheNextOne) {
  const auto run = next_run();
  fail(run);
  stop(links.generator);
  const retry_command command{run.task.spec->id, task_id_generator{78}.next(time(), control_partition)};
  ask<propose_reply>(links.scheduler, propose_request{{command}});
  succeed(next_run());
  EXPECT_EQ(alerts().size(), 1U);
  reboot();
  EXPECT_THAT(alerts(), IsEmpty());
}

} // namespace overwatch::test
