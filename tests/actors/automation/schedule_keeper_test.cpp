#include "actors/automation/schedule_keeper.hpp"

#include "messages/codec.hpp"
#include "tests/actors/automation/played_log.hpp"
#include "tests/actors/automation/played_schedules.hpp"

using namespace std::chrono_literals;

namespace overwatch::test {

using schedule_test::each;

/// How schedules are carried out, without actors. When they are due is tested with `schedule_book`, and all of it
/// together with the generator.
class ScheduleKeeperTest : public ::testing::Test {
protected:
  schedule_links links() {
    schedule_links x;
    x.clock = [this] { return now; };
    x.steady_clock = [this] { return clock_watch::steady_time{} + (now - schedule_test::start); };
    x.ids = [this](timestamp time) { return ids_.next(time, 0); };
    x.propose = log.proposer();
    x.check_task = [this](const submission& task) {
      return known_types.count(task.spec->task_type) > 0 ? failure{}
                                                         : failure{ec::unknown_type, "/task_type", "nobody knows it"};
    };
    x.ask_unfinished = [this](const task_id& id, std::function<void(caf::expected<bool>)> done) {
      asked.emplace_back(id, std::move(done));
    };
    x.read_run = [this](const task_id&, auto done) { run_reads.push_back(std::move(done)); };
    x.wake = [this](std::optional<std::chrono::microseconds> delay) {
      wakes_at = delay ? std::optional{now + *delay} : std::nullopt;
    };
    return x;
  }

  void apply() {
    auto x = log.take();
    keeper.applied(played_log::change_of(x));
    x.done(played_log::results_of(x));
  }

  /// Wakes the keeper when it wants to be; answers with the number of proposals that wait.
  size_t pass(std::chrono::seconds duration) {
    auto end = now + duration;
    while (wakes_at && *wakes_at <= end) {
      now = std::max(now, *std::exchange(wakes_at, std::nullopt));
      keeper.look();
    }
    now = end;
    return log.proposed.size();
  }

  schedule_keeper::answer answer() {
    return [this](const caf::expected<schedule_record>& x) {
      answers.push_back(x ? ec::none : describe(x.error()).code);
      if (x)
        answered = *x;
    };
  }

  void put(const std::string& name, schedule_definition x) {
    x.overlap = overlap_policy::allow;
    keeper.put({name, std::move(x)}, answer());
  }

  ec find(const std::string& name) {
    auto x = keeper.find(name);
    return x ? ec::none : describe(x.error()).code;
  }

  /// Of the newest proposal.
  static size_t tasks_in(const played_log::proposal& x) { return x.commands.size() - 1; }

  using codes = std::vector<ec>;
  timestamp now = schedule_test::start;
  played_log log;
  std::set<std::string> known_types{"noop"};
  std::vector<std::pair<task_id, std::function<void(caf::expected<bool>)>>> asked;
  std::vector<std::function<void(caf::expected<std::optional<ended_run>>)>> run_reads;
  std::optional<timestamp> wakes_at;
  codes answers;
  schedule_record answered;
  schedule_keeper keeper{links()};

private:
  task_id_generator ids_{1};
};

TEST_F(ScheduleKeeperTest, TaskOfASlotIsInOneEntryWithItsSchedule) {
  keeper.begin();
  EXPECT_FALSE(wakes_at) << "without schedules there is no timer";
  put("a", each(10s));
  EXPECT_EQ(find("a"), ec::not_found) << "it is not durable yet";
  apply();
  EXPECT_EQ(answers, codes{ec::none});
  EXPECT_EQ(pass(9s), 0u);
  ASSERT_EQ(pass(1s), 1u);
  EXPECT_EQ(tasks_in(log.proposed[0]), 1u);
  schedule_record stored;
  ASSERT_TRUE(decode(*log.proposed[0].document().value, stored));
  EXPECT_EQ(stored.next, now + 10s);
  apply();
  EXPECT_EQ(keeper.find("a")->last_task, stored.last_task);
}

TEST_F(ScheduleKeeperTest, ClientsWaitForASlotThatIsUnderWayAndGoBeforeTheNextOne) {
  keeper.begin();
  auto x = each(10s);
  x.missed = missed_policy::all;
  put("a", x);
  apply();
  now += 10s * (max_tasks_per_change + 5);
  keeper.look();
  keeper.control({"a", schedule_action::pause}, answer());
  EXPECT_EQ(log.proposed.size(), 1u);
  apply(); // more slots are due
  ASSERT_EQ(log.proposed.size(), 1u);
  EXPECT_EQ(tasks_in(log.proposed[0]), 0u);
  apply();
  EXPECT_TRUE(answered.definition.paused);
  EXPECT_EQ(answered.history.size(), keeper.find("a")->history.size()) << "it saw the slots";
  EXPECT_TRUE(log.proposed.empty());
}

TEST_F(ScheduleKeeperTest, WhatWaitsIsBounded) {
  keeper.begin();
  put("a", each(1h));
  for (size_t i = 0; i < max_waiting_schedule_changes; ++i)
    keeper.control({"a", schedule_action::run_now}, answer());
  EXPECT_TRUE(answers.empty());
  keeper.control({"a", schedule_action::run_now}, answer());
  EXPECT_EQ(answers, codes{ec::overloaded});
}

TEST_F(ScheduleKeeperTest, ChangesOfManySchedulesAreBoundedAndAllCome) {
  keeper.begin();
  constexpr size_t count = 2 * max_changes_under_way + 1;
  for (size_t i = 0; i < count; ++i) {
    put("s" + std::to_string(i), each(10s));
    apply();
  }
  EXPECT_EQ(pass(10s), max_changes_under_way);
  size_t tasks = 0;
  for (; !log.proposed.empty(); apply())
    tasks += tasks_in(log.proposed[0]);
  EXPECT_EQ(tasks, count);
}

TEST_F(ScheduleKeeperTest, ChangeThatIsAppliedLateIsSeenThen) {
  keeper.begin();
  put("a", each(10s));
  auto late = log.lose();
  EXPECT_EQ(answers, codes{ec::timed_out});
  EXPECT_EQ(find("a"), ec::not_found);
  keeper.applied(played_log::change_of(late));
  EXPECT_EQ(find("a"), ec::none);
  EXPECT_EQ(pass(10s), 1u) << "its slots make tasks";
  apply();
  keeper.remove({"a"}, answer());
  late = log.lose();
  EXPECT_EQ(find("a"), ec::none);
  keeper.applied(played_log::change_of(late));
  EXPECT_EQ(find("a"), ec::not_found);
  EXPECT_EQ(pass(60s), 0u) << "no slot stores it again";
}

TEST_F(ScheduleKeeperTest, SlotWhoseOutcomeIsUnknownIsTriedAgainWithTheSameTask) {
  keeper.begin();
  put("a", each(1h));
  apply();
  EXPECT_EQ(pass(1h), 1u);
  auto id_of = [](const played_log::proposal& x) { return std::get<submit_command>(x.commands.front()).task.spec->id; };
  auto first = id_of(log.lose());
  ASSERT_EQ(pass(schedule_retry_delay), 1u);
  EXPECT_EQ(id_of(log.proposed[0]), first);
}

TEST_F(ScheduleKeeperTest, TaskThatIsNotAcceptableIsLeftOut) {
  keeper.begin();
  put("a", each(10s));
  apply();
  known_types.clear();
  ASSERT_EQ(pass(10s), 1u);
  EXPECT_EQ(tasks_in(log.proposed[0]), 0u);
  apply();
  EXPECT_EQ(keeper.find("a")->history.at(0).note, "/task_type: nobody knows it");
  put("b", each(10s));
  EXPECT_EQ(answers.back(), ec::unknown_type);
}

TEST_F(ScheduleKeeperTest, LoadedScheduleWaitsForTheEndOfItsLastTask) {
  schedule_record stored;
  for (const auto* name : {"a", "b"}) {
    stored.name = name;
    stored.created_at = now;
    stored.definition = each(10s);
    stored.last_task = {1, name[0] == 'a' ? 1U : 2U};
    keeper.load(stored);
  }
  keeper.begin();
  EXPECT_EQ(find("a"), ec::unavailable);
  ASSERT_EQ(asked.size(), 1u) << "one after the other";
  asked[0].second(make_error(ec::unavailable, "the replica starts"));
  EXPECT_EQ(pass(1s), 0u);
  ASSERT_EQ(asked.size(), 2u) << "asked again";
  asked[1].second(true);
  asked.at(2).second(false);
  EXPECT_EQ(keeper.list()->schedules.size(), 2u);
  EXPECT_EQ(pass(10s), 2u);
  EXPECT_EQ(tasks_in(log.proposed[0]) + tasks_in(log.proposed[1]), 1u) << "a skips its slot";
  auto last = std::make_shared<task_spec>();
  last->id = {1, 1};
  task_change end;
  end.kind = change_kind::ended;
  end.spec = last;
  EXPECT_FALSE(keeper.task_changed(end, control_partition)) << "no slot waits for it";
}

TEST_F(ScheduleKeeperTest, OutcomeThatCannotBeReadIsReadAgain) {
  keeper.begin();
  put("a", each(1h));
  apply();
  pass(1h);
  apply();
  auto id = keeper.find("a")->last_task;
  keeper.run_ended("a", id);
  keeper.look();
  std::exchange(run_reads, {}).at(0)(make_error(ec::unavailable, "the replica starts"));
  EXPECT_EQ(pass(1s), 0u);
  std::exchange(run_reads, {}).at(0)(std::optional{deleted_run(id)});
  apply();
  EXPECT_EQ(keeper.find("a")->history.at(0).note, "unknown");
}

} // namespace overwatch::test
