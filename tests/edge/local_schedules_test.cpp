#include "actors/edge/local_schedules.hpp"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

using namespace std::chrono_literals;

namespace overwatch::test {

/// Plays the agent. Slots are given in minutes after `start`.
class LocalSchedulesTest : public ::testing::Test {
protected:
  using minutes = std::vector<int64_t>;
  static constexpr timestamp start{1'800'000'000s}; // 2027-01-15 08:00 UTC

  LocalSchedulesTest() {
    auto spec = std::make_shared<task_spec>();
    spec->name = "scan";
    spec->placement.labels = {{"role", "van"}};
    spec->further.set(on_each_node, true);
    record.name = "scan";
    record.definition.cron = "*/10 * * * *";
    record.definition.task = {std::move(spec), std::make_shared<const std::string>("{}")};
    record.created_at = start - 24h;
    record.handled = start;
    boot(start);
  }

  void boot(timestamp time) {
    now = time;
    schedules.emplace("van-1", ++boots, stored, unfinished, now);
  }

  void obey() {
    edge_effects out;
    schedules->obey({record}, now, out);
    store(out);
  }

  minutes store(const edge_effects& out) {
    for (const auto& [name, value] : out.values)
      if (value)
        stored[name] = *value;
      else
        stored.erase(name);
    minutes slots;
    for (const auto& task : out.tasks) {
      slots.push_back((*task.spec->scheduled_at - start) / 1min);
      unfinished.push_back(task.spec->id);
      newest = task;
    }
    return slots;
  }

  minutes end_tasks() {
    edge_effects out;
    for (const auto& id : std::exchange(unfinished, {})) {
      task_record task;
      task.spec.id = id;
      schedules->task_ended(task, now, out);
    }
    return store(out);
  }

  /// Ticks now and then every 5 s.
  minutes pass(std::chrono::seconds duration) {
    minutes result;
    for (auto end = now + duration;; now += 5s) {
      edge_effects out;
      out.outbox_is_full = outbox_is_full;
      schedules->tick(now, out);
      for (auto slot : store(out))
        result.push_back(slot);
      if (tasks_end)
        end_tasks();
      if (now >= end)
        return result;
    }
  }

  schedule_record record;
  edge_values stored;
  std::vector<task_id> unfinished;
  std::optional<local_schedules> schedules;
  submission newest;
  timestamp now;
  uint64_t boots = 0;
  bool tasks_end = true;
  bool outbox_is_full = false;
};

TEST_F(LocalSchedulesTest, TasksAreCompleteAndPinned) {
  obey();
  EXPECT_EQ(schedules->next_due(), start + 10min);
  EXPECT_EQ(pass(25min), (minutes{10, 20}));
  const auto& spec = *newest.spec;
  EXPECT_EQ(spec.id.partition(), control_partition);
  EXPECT_EQ(spec.created_at, start + 20min);
  EXPECT_EQ(spec.origin.kind, origin_kind::schedule);
  EXPECT_EQ(spec.origin.id, "scan");
  EXPECT_EQ(spec.placement.node, "van-1");
  EXPECT_TRUE(spec.placement.labels.empty());
  EXPECT_FALSE(spec.further.get(on_each_node));
}

TEST_F(LocalSchedulesTest, OnlyAChangeIsStored) {
  obey();
  record.handled = start + 10min;
  edge_effects out;
  schedules->obey({record}, now, out);
  EXPECT_TRUE(out.values.empty());
  schedules->obey({}, now, out);
  store(out);
  EXPECT_TRUE(stored.empty());
  EXPECT_FALSE(schedules->next_due());
}

TEST_F(LocalSchedulesTest, SlotsBeforeTheReceiptAreNotMadeUpFor) {
  record.definition.missed = missed_policy::all;
  boot(start + 35min);
  obey();
  EXPECT_EQ(pass(10min), minutes{40});
}

TEST_F(LocalSchedulesTest, NorWhenTheClockWasWrongAtTheReceipt) {
  boot(timestamp{});
  obey();
  now = start + 5min;
  EXPECT_EQ(pass(10min), minutes{10});
}

TEST_F(LocalSchedulesTest, MissedPolicyAppliesAfterAPowerCut) {
  record.definition.missed = missed_policy::all;
  record.definition.overlap = overlap_policy::allow;
  obey();
  EXPECT_EQ(pass(10min), minutes{10});
  boot(now);
  EXPECT_EQ(pass(1min), minutes{});
  boot(start + 45min);
  EXPECT_EQ(pass(1min), (minutes{20, 30, 40}));
  record.definition.missed = missed_policy::once;
  obey();
  boot(start + 75min);
  EXPECT_EQ(pass(1min), minutes{70});
}

TEST_F(LocalSchedulesTest, NoSlotRunsAgainAfterABootWithAnOldTime) {
  obey();
  EXPECT_EQ(pass(35min), (minutes{10, 20, 30}));
  boot(start - 25min);
  EXPECT_EQ(pass(40min), minutes{});
  now = start + 36min;
  EXPECT_EQ(pass(5min), minutes{40});
}

TEST_F(LocalSchedulesTest, ItGoesOnWithAClockFrom1970AndAfterItsCorrection) {
  obey();
  EXPECT_EQ(pass(15min), minutes{10});
  for (int i = 0; i < 2; ++i) {
    boot(timestamp{});
    EXPECT_EQ(pass(25min).size(), 2U);
  }
  now = start + 18min;
  EXPECT_EQ(pass(5min), minutes{20});
}

TEST_F(LocalSchedulesTest, AClockThatWasAheadHoldsNothingBack) {
  obey();
  now = start + 24h * 365 + 1min;
  EXPECT_EQ(pass(1min).size(), 1U);
  now = start + 5min;
  EXPECT_EQ(pass(20min), (minutes{10, 20}));
}

TEST_F(LocalSchedulesTest, ManyPowerCutsKeepTheStateSmallAndComplete) {
  obey();
  for (int i = 1; i <= 200; ++i) {
    boot(start + i * 30min);
    ASSERT_EQ(pass(0s).size(), 1U);
  }
  EXPECT_LT(stored.at("schedule/progress/scan").size(), 1'000U);
  boot(start + 25min);
  EXPECT_EQ(pass(6min), minutes{});
}

TEST_F(LocalSchedulesTest, OverlapCountsATaskThatSurvivedARestart) {
  record.definition.overlap = overlap_policy::queue;
  tasks_end = false;
  obey();
  EXPECT_EQ(pass(25min), minutes{10});
  boot(now);
  EXPECT_EQ(pass(10min), minutes{});
  EXPECT_EQ(end_tasks(), minutes{20});
  EXPECT_EQ(end_tasks(), minutes{30});
}

TEST_F(LocalSchedulesTest, PausedSlotsAndThoseOfAFullOutboxAreSkipped) {
  record.definition.paused = true;
  obey();
  EXPECT_EQ(pass(25min), minutes{});
  record.definition.paused = false;
  obey();
  outbox_is_full = true;
  EXPECT_EQ(pass(10min), minutes{});
  outbox_is_full = false;
  EXPECT_EQ(pass(10min), minutes{40});
}

TEST_F(LocalSchedulesTest, ABootRunsARebootScheduleOnceAndARestartDoesNot) {
  record.definition.cron = "@reboot";
  obey();
  boot(start + 1min);
  EXPECT_EQ(pass(10s).size(), 0U);
  edge_effects out;
  schedules->note_boot(out);
  store(out);
  boot(start + 2min); // before the first tick
  EXPECT_EQ(pass(10s).size(), 1U);
  end_tasks();
  boot(start + 3min);
  EXPECT_EQ(pass(10s).size(), 0U);
}

} // namespace overwatch::test
