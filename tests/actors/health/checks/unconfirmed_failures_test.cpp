#include "actors/health/checks/unconfirmed_failures.hpp"

#include <gtest/gtest.h>

namespace overwatch {

using namespace std::chrono_literals;

/// A check has failed for 20 s when its node stops, and must fail for a minute.
class UnconfirmedFailuresTest : public ::testing::Test {
protected:
  UnconfirmedFailuresTest() {
    monitor.name = "shop";
    failing->answer("refused", {stopped.now - 20s, stopped.steady - 20s}, needed);
    before.put(monitor, {{"shop", failing}}, stopped.steady);
  }

  /// After a reboot, which starts the steady clock again.
  look_time rebooted(std::chrono::seconds downtime) const {
    return {stopped.now + downtime, unconfirmed_failures::time_point{5s}};
  }

  const confirmation needed{1, 1min};
  const look_time stopped{timestamp{1'800'000'000s}, unconfirmed_failures::time_point{100h}};
  monitor_record monitor;
  std::shared_ptr<checked_resource> failing = std::make_shared<checked_resource>();
  unconfirmed_failures before;
  unconfirmed_failures after;
};

TEST_F(UnconfirmedFailuresTest, FailureKeepsItsStartAcrossAReboot) {
  const auto at = rebooted(30s);
  ASSERT_TRUE(after.restore(before.save(stopped), at));
  auto resource = *after.find(monitor, at.steady).at("shop");
  resource.answer("refused", {at.now + 9s, at.steady + 9s}, needed);
  EXPECT_EQ(resource.state().status, health_status::healthy);
  resource.answer("refused", {at.now + 10s, at.steady + 10s}, needed);
  EXPECT_EQ(resource.state().status, health_status::unhealthy);
}

TEST_F(UnconfirmedFailuresTest, LongDowntimeOrDamageStartsTheCountAgain) {
  const auto saved = before.save(stopped);
  const auto at = rebooted(1h);
  EXPECT_TRUE(after.restore(saved, at));
  EXPECT_FALSE(after.restore(saved.substr(0, saved.size() - 1), rebooted(1s)));
  EXPECT_TRUE(after.find(monitor, at.steady).empty());
}

TEST_F(UnconfirmedFailuresTest, OnlyAChangedCountNeedsSaving) {
  const auto revision = before.revision();
  auto again = std::make_shared<checked_resource>(*failing);
  again->answer("refused", stopped, needed);
  before.put(monitor, {{"shop", again}}, stopped.steady);
  EXPECT_EQ(before.revision(), revision);
  before.put(monitor, {}, stopped.steady);
  EXPECT_GT(before.revision(), revision);
  EXPECT_EQ(before.save(stopped), "");
}

} // namespace overwatch
