#include "actors/health/checks/look_plan.hpp"

#include <gtest/gtest.h>

#include <map>
#include <utility>

namespace overwatch {

using namespace std::chrono_literals;

class LookPlanTest : public ::testing::Test {
protected:
  using time_point = look_plan::time_point;

  void put(const std::string& monitor, const std::string& what, milliseconds interval = 10s) {
    plan.put(monitor, what, interval, 5s, now);
  }

  /// Lets time pass. Looks end at once, but those at what hangs.
  void advance(milliseconds duration) {
    for (auto end = now + duration;;) {
      plan.mark_slow_looks(now);
      auto step = plan.next_step(now);
      for (const auto& x : step.looks) {
        looks[x.monitor].push_back(now);
        auto hangs = hanging.count(x.monitor) > 0;
        (hangs ? hung[x.monitor] : last_thread) = x.thread;
        if (!hangs)
          plan.ended(x.thread, now);
      }
      for (const auto& x : step.misses)
        misses[x.monitor].push_back(x);
      if (!step.looks.empty())
        continue; // somebody may have waited for the thread
      auto next = plan.next();
      if (next && !hanging.empty())
        next = std::min(*next, now + 250ms); // as the watcher does while looks run
      if (!next || *next > end) {
        now = end;
        return;
      }
      now = std::max(now, *next);
    }
  }

  time_point now{1h};
  look_plan plan{"here", {4, 1s}};
  std::set<std::string> hanging;
  std::map<std::string, size_t> hung; ///< threads
  size_t last_thread = 0;
  std::map<std::string, std::vector<time_point>> looks;
  std::map<std::string, std::vector<look_plan::miss>> misses;
};

TEST_F(LookPlanTest, EachLooksOnceInItsIntervalAndNotAllAtOnce) {
  for (auto i = 0; i < 100; ++i)
    put(std::to_string(i), std::to_string(i));
  advance(1s);
  EXPECT_EQ(looks.size(), 100u) << "the first look comes soon";
  advance(20s);
  looks.clear();
  advance(100s);
  std::map<time_point, size_t> at_once;
  for (const auto& [monitor, times] : looks) {
    EXPECT_EQ(times.size(), 10u) << monitor;
    for (size_t i = 1; i < times.size(); ++i)
      EXPECT_EQ(times[i] - times[i - 1], 10s);
    for (auto time : times)
      ++at_once[time];
  }
  for (const auto& [time, count] : at_once)
    EXPECT_LE(count, 10u);
  EXPECT_LE(at_once.size(), 1'000u) << "it wakes up ten times a second at most";
  EXPECT_LE(plan.threads(), 4u);
}

TEST_F(LookPlanTest, WhatHangsHoldsOneThreadAndGoesOnByItself) {
  put("mount", "filesystem /mnt");
  put("cpu", "system");
  hanging = {"mount"};
  advance(1h);
  EXPECT_EQ(looks["mount"].size(), 1u);
  EXPECT_GE(looks["cpu"].size(), 359u);
  EXPECT_EQ(plan.threads(), 2u);
  ASSERT_GE(misses["mount"].size(), 359u);
  EXPECT_TRUE(misses["mount"].front().hangs);
  EXPECT_EQ(misses["mount"].front().problem, "no response for 6 s");
  EXPECT_EQ(misses.count("cpu"), 0u);
  hanging.clear();
  plan.ended(hung["mount"], now);
  advance(10s);
  EXPECT_EQ(looks["mount"].size(), 2u);
}

TEST_F(LookPlanTest, OfTheSameThingOnlyOneLooks) {
  put("mount", "filesystem /mnt");
  hanging = {"mount", "again"};
  advance(2s);
  plan.remove("mount");
  put("again", "filesystem /mnt");
  advance(1min);
  EXPECT_EQ(looks.count("again"), 0u);
  EXPECT_EQ(plan.threads(), 1u);
  EXPECT_TRUE(misses["again"].front().hangs);
  plan.ended(hung["mount"], now);
  advance(0s);
  EXPECT_EQ(looks["again"].size(), 1u);
}

TEST_F(LookPlanTest, WithOtherThingsToLookAtItDoesNotWaitForTheOldOne) {
  put("mount", "filesystem /mnt");
  hanging = {"mount"};
  advance(2s);
  hanging.clear();
  put("mount", "filesystem /srv");
  advance(2s);
  EXPECT_EQ(looks["mount"].size(), 2u);
  plan.ended(hung["mount"], now); // nobody waits for it
  EXPECT_EQ(looks["mount"].size(), 2u);
  advance(15s);
  EXPECT_GE(looks["mount"].size(), 3u);
}

TEST_F(LookPlanTest, ThreadsAreBoundedAndWhoGetsNoneHearsWhy) {
  for (auto i = 0; i < 6; ++i) {
    put(std::to_string(i), std::to_string(i));
    hanging.insert(std::to_string(i));
  }
  advance(30s);
  EXPECT_EQ(plan.threads(), 4u);
  EXPECT_EQ(looks.size(), 4u);
  size_t without = 0;
  for (const auto& [monitor, said] : misses)
    if (looks.count(monitor) == 0) {
      ++without;
      EXPECT_FALSE(said.front().hangs);
      EXPECT_EQ(said.front().problem, "no probe thread is free: 4 checks are hanging");
    }
  EXPECT_EQ(without, 2u);
  plan.ended(hung.begin()->second, now);
  advance(0s);
  EXPECT_EQ(looks.size(), 5u);
}

TEST_F(LookPlanTest, ThousandsOfSilentServicesDelayNoOtherLookByASecond) {
  plan = look_plan{"here", {4'096, 1s}};
  std::set<std::string> silent;
  for (auto i = 0; i < 4'000; ++i) {
    put(std::to_string(i), std::to_string(i));
    if (i >= 100)
      silent.insert(std::to_string(i));
  }
  advance(20s);
  EXPECT_EQ(plan.threads(), 32u) << "quick looks add no threads";
  looks.clear();
  advance(10s);
  hanging = silent;
  advance(30s);
  for (auto i = 0; i < 100; ++i) {
    const auto& times = looks[std::to_string(i)];
    ASSERT_GE(times.size(), 3u);
    for (size_t n = 1; n < times.size(); ++n)
      EXPECT_LT(times[n] - times[n - 1], 11s);
    EXPECT_EQ(misses.count(std::to_string(i)), 0u);
  }
}

TEST_F(LookPlanTest, ThreadsEndAfterAnOutageAndReturnForTheNext) {
  plan = look_plan{"here", {4'096, 1s}};
  for (auto i = 0; i < 200; ++i)
    put(std::to_string(i), std::to_string(i));
  for (auto outage = 0; outage < 2; ++outage) {
    for (auto i = 0; i < 200; ++i)
      hanging.insert(std::to_string(i));
    advance(12s);
    std::set<size_t> numbers;
    for (const auto& [monitor, thread] : std::exchange(hung, {})) {
      numbers.insert(thread);
      plan.ended(thread, now);
    }
    ASSERT_EQ(numbers.size(), 200U);
    EXPECT_EQ(*numbers.rbegin(), 199U) << "numbers are used again";
    hanging.clear();
    advance(70s);
    EXPECT_EQ(plan.threads(), 32U);
  }
}

TEST_F(LookPlanTest, AnUrgentMonitorIsCheckedWhileAllThreadsHang) {
  for (auto i = 0; i < 6; ++i) {
    put(std::to_string(i), std::to_string(i));
    hanging.insert(std::to_string(i));
  }
  advance(2s);
  plan.put("node", "node", 10s, 5s, now, true);
  advance(1min);
  EXPECT_GE(looks["node"].size(), 6U);
  EXPECT_EQ(misses.count("node"), 0U);
  EXPECT_EQ(plan.threads(), 5U);
}

TEST_F(LookPlanTest, LooksEarlierWhenThatIsWanted) {
  put("cpu", "system", 1h);
  advance(1s);
  plan.look_again("cpu", now + 1s);
  advance(1s);
  EXPECT_EQ(looks["cpu"].size(), 2u);
  hanging = {"cpu"};
  plan.look_again("cpu", now);
  advance(0s);
  plan.look_again("cpu", now + 1s); // while it looks
  hanging.clear();
  plan.ended(hung["cpu"], now);
  advance(1s);
  EXPECT_EQ(looks["cpu"].size(), 4u);
}

TEST_F(LookPlanTest, RemovedOneDoesNotLook) {
  put("cpu", "system");
  plan.remove("cpu");
  plan.remove("cpu");
  advance(1min);
  EXPECT_TRUE(looks.empty());
  EXPECT_FALSE(plan.next());
}

} // namespace overwatch
