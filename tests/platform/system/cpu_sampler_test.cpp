#include "runtime/platform/system/cpu_sampler.hpp"

#include "tests/platform/system/made_up_machine.hpp"

#include <gmock/gmock.h>

using namespace overwatch;

TEST(CpuSamplerTest, ShortIntervalsAddUp) {
  made_up_machine machine;
  machine.boot();
  cpu_sampler cpu{20, machine.root()};
  machine.write("proc/stat", "cpu  115 0 0 900 0 0 0 0\ncpu0 1 0 0 1\n");
  EXPECT_FALSE(cpu.sample().shares);
  machine.write("proc/stat", "cpu  115 0 0 905 0 0 0 0\ncpu0 1 0 0 1\n");
  EXPECT_DOUBLE_EQ(cpu.sample().shares.value_or(procfs::cpu_shares{}).busy(), 75);
  machine.write("proc/stat", "");
  EXPECT_FALSE(cpu.sample().shares) << "an old value must not hide that /proc/stat is unreadable";
}

TEST(CpuSamplerTest, TheQuotaIsMeasuredSeparately) {
  made_up_machine machine;
  machine.boot();
  machine.write("sys/fs/cgroup/a/cpu.max", "50000 100000\n");
  machine.write("sys/fs/cgroup/a/cpu.stat", "usage_usec 0\n");
  cpu_sampler cpu{0, machine.root()};
  machine.write("sys/fs/cgroup/a/cpu.stat", "usage_usec 1000\n");
  auto found = cpu.sample();
  EXPECT_THAT(found.of_quota, testing::Optional(testing::Gt(0)));
  EXPECT_THAT(found.shares, testing::Optional(testing::Field(&procfs::cpu_shares::idle, 100)));
}
