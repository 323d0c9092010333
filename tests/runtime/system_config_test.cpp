#include "runtime/node_parts.hpp"

#include <gtest/gtest.h>

#include <sched.h>

#include <thread>

namespace overwatch::test {

namespace {

// On a thread of its own, because it changes that thread's affinity.
size_t scheduler_threads_on_one_cpu(const settings& config) {
  size_t threads = 0;
  std::thread{[&] {
    cpu_set_t cpus;
    CPU_ZERO(&cpus);
    CPU_SET(static_cast<size_t>(::sched_getcpu()), &cpus);
    ASSERT_EQ(::sched_setaffinity(0, sizeof(cpus), &cpus), 0);
    threads = caf::get_or(system_config{config}, "scheduler.max-threads", size_t{0});
  }}.join();
  return threads;
}

} // namespace

// A cgroup's limit comes the same way: see tests/platform/system/capacity_test.cpp.
TEST(SystemConfigTest, SchedulerFollowsTheUsableCpusUnlessItsSizeIsSet) {
  settings config;
  EXPECT_EQ(scheduler_threads_on_one_cpu(config), 1U);
  config.scheduler.max_threads = 6;
  EXPECT_EQ(scheduler_threads_on_one_cpu(config), 6U);
}

} // namespace overwatch::test
