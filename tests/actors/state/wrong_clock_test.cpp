#include "actors/state/values/wrong_clock.hpp"

#include <gtest/gtest.h>

#include <utility>

using namespace std::chrono_literals;

namespace overwatch {

namespace {

constexpr auto noon = timestamp{1'800'000'000s};
constexpr auto wrong_by = 24h * 365;

clock_record corrected_clock(timestamp from, timestamp to) {
  clock_record result;
  result.add({from, to});
  return result;
}

std::vector<std::pair<timestamp, timestamp>> old_ranges(milliseconds limit, const clock_record& clock, timestamp now) {
  std::vector<std::pair<timestamp, timestamp>> result;
  for (const auto& x : older_than(limit, clock, now))
    result.emplace_back(x.from, x.to);
  return result;
}

} // namespace

TEST(WrongClockTest, TimeThatPassesIsNoStep) {
  clock_watch watch;
  clock_watch::steady_time steady;
  EXPECT_FALSE(watch.look(noon, steady));
  EXPECT_FALSE(watch.look(noon + wrong_by, steady + wrong_by));
  EXPECT_FALSE(watch.look(noon + wrong_by + 4s, steady + wrong_by)) << "clocks are moved by as much all the time";
  auto step = watch.look(noon + 1h, steady + wrong_by + 1min);
  ASSERT_TRUE(step);
  EXPECT_EQ(step->from, noon + wrong_by + 1min + 4s);
  EXPECT_EQ(step->to, noon + 1h);
  EXPECT_FALSE(watch.look(noon + 1h, steady + wrong_by + 1min)) << "said once";
}

TEST(WrongClockTest, ANodeThatWasOffForLongHadAWrongClock) {
  EXPECT_FALSE(step_over_gap({}, noon)) << "nothing was before";
  EXPECT_FALSE(step_over_gap(noon, noon + 24h));
  EXPECT_FALSE(step_over_gap(noon, noon - 4s));
  EXPECT_TRUE(step_over_gap(noon, noon - 1min));
  EXPECT_TRUE(step_over_gap(noon, noon + wrong_by));
}

TEST(WrongClockTest, AgesGoOnOverSteps) {
  auto back = corrected_clock(noon + wrong_by, noon);
  EXPECT_EQ(back.age(noon + wrong_by - 10s, noon + 5s), 15s) << "by the clock that was ahead";
  EXPECT_EQ(back.age(noon - 10s, noon + 5s), 15s);
  auto on = corrected_clock(noon - wrong_by, noon);
  EXPECT_EQ(on.age(noon - wrong_by - 10s, noon + 5s), 15s);
  EXPECT_EQ(on.age(noon + 1s, noon + 5s), 4s);
  EXPECT_EQ(clock_record{}.age(noon, noon - 1s), 0s);
}

TEST(WrongClockTest, WhatIsOldHasLivedSoLong) {
  auto beginning = timestamp{};
  using ranges = std::vector<std::pair<timestamp, timestamp>>;
  EXPECT_EQ(old_ranges(1h, {}, noon), (ranges{{beginning, noon - 1h}}));
  auto on = corrected_clock(noon - wrong_by, noon);
  EXPECT_EQ(old_ranges(1h, on, noon + 10min), (ranges{{beginning, noon - wrong_by - 50min}}));
  EXPECT_EQ(old_ranges(1h, on, noon + 61min), (ranges{{beginning, noon + 1min}}));
  auto back = corrected_clock(noon + wrong_by, noon);
  EXPECT_EQ(old_ranges(1h, back, noon + 10min),
            (ranges{{beginning, noon - 50min}, {noon + 10min, noon + wrong_by - 50min}}));
  EXPECT_EQ(old_ranges(1h, back, noon + 2h), (ranges{{beginning, noon + 1h}, {noon + 2h, noon + wrong_by + 1us}}))
    << "also what ended with the last entry before the clock was right";
}

TEST(WrongClockTest, PlansOfAClockThatWasAheadGoBack) {
  clock_step step{noon + wrong_by, noon};
  task_spec spec;
  task_state state;
  spec.created_at = noon + wrong_by - 10s;
  spec.scheduled_at = state.due = noon + wrong_by + 50s;
  spec.deadline = noon + wrong_by + 1h;
  ASSERT_TRUE(move_times(step, noon + 1s, spec, state));
  EXPECT_EQ(spec.created_at, noon - 10s);
  EXPECT_EQ(spec.scheduled_at, noon + 50s);
  EXPECT_EQ(state.due, noon + 50s);
  EXPECT_EQ(spec.deadline, noon + 1h);
  EXPECT_FALSE(move_times(step, noon + 1s, spec, state)) << "once is enough";
}

TEST(WrongClockTest, ATaskOfAScheduleKeepsItsSlot) {
  clock_step step{noon + 60s, noon};
  task_spec spec;
  task_state state;
  state.status = task_status::queued;
  spec.origin.kind = origin_kind::schedule;
  spec.created_at = noon + 59s;
  spec.scheduled_at = spec.created_at;
  auto released = spec;
  ASSERT_TRUE(move_times(step, noon, spec, state));
  EXPECT_EQ(spec.scheduled_at, noon + 59s) << "the schedule waits for its next one, and makes this one only once";
  EXPECT_EQ(spec.created_at, noon - 1s);
  ASSERT_TRUE(move_times(step, noon, released, state, false));
  EXPECT_EQ(released.scheduled_at, noon - 1s) << "as released replicas have it";
}

TEST(WrongClockTest, DistancesCountFromWhereTheTaskIsStored) {
  task_spec spec;
  spec.created_at = noon + 60s; // the node that took it is ahead
  spec.scheduled_at = noon + 63s;
  spec.deadline = noon + 1h;
  auto without = spec;
  spec.further.set(relative_times, uint8_t{1});
  count_from(noon, spec);
  EXPECT_EQ(spec.scheduled_at, noon + 3s);
  EXPECT_EQ(spec.created_at, noon);
  EXPECT_EQ(spec.deadline, noon + 1h) << "a time of day";
  EXPECT_TRUE(spec.further.empty());
  count_from(noon, without);
  EXPECT_EQ(without.scheduled_at, noon + 63s);
}

TEST(WrongClockTest, PlansForATimeOfDayStay) {
  task_spec spec;
  task_state state;
  spec.created_at = noon - 1h;
  spec.scheduled_at = state.due = noon + 1h;
  spec.deadline = noon + 2h;
  EXPECT_FALSE(move_times({noon + wrong_by, noon}, noon, spec, state));
  EXPECT_FALSE(move_times({noon, noon + 90min}, noon + 90min, spec, state)) << "it is due";
}

TEST(WrongClockTest, ADeadlineThatWasJumpedOverKeepsItsDistance) {
  task_spec spec;
  task_state state;
  spec.created_at = noon;
  spec.deadline = noon + 1h;
  auto before = spec;
  clock_step there{noon + 10min, noon + wrong_by};
  ASSERT_TRUE(move_times(there, there.to, spec, state));
  EXPECT_EQ(spec.deadline, noon + wrong_by + 50min);
  EXPECT_FALSE(move_times(there, there.to, spec, state));
  clock_step back{noon + wrong_by + 5min, noon + 15min};
  ASSERT_TRUE(move_times(back, back.to, spec, state));
  EXPECT_EQ(spec.deadline, before.deadline);
  EXPECT_EQ(spec.created_at, before.created_at);
}

TEST(WrongClockTest, ARetryWaitsNoLongerThanItsBackoff) {
  task_spec spec;
  task_state state;
  spec.created_at = noon - 1h;
  spec.retry.base = 10s;
  spec.retry.jitter = 0;
  state.status = task_status::retrying;
  state.failures = 1;
  state.due = noon + wrong_by + 7s;
  ASSERT_TRUE(move_times({noon + wrong_by, noon}, noon, spec, state));
  EXPECT_EQ(state.due, noon + 7s);
  EXPECT_FALSE(move_times({noon + wrong_by, noon}, noon, spec, state));
  ASSERT_TRUE(move_times({noon, noon + wrong_by}, noon + wrong_by, spec, state));
  EXPECT_EQ(state.due, noon + wrong_by + 7s) << "no burst";
}

} // namespace overwatch
