#include "runtime/monitoring/monitors/kinds.hpp"
#include "runtime/platform/system/procfs.hpp"
#include "tests/monitoring/monitors/looking.hpp"
#include "tests/platform/system/made_up_machine.hpp"

#include <cstdio>
#include <fstream>

using namespace overwatch;
using namespace overwatch::test;

TEST(SystemProbeTest, ValuesAreThoseOfThisMachine) {
  auto found = only(make(definition_of(monitor_kind::system, ""))->look(usual_limit));
  EXPECT_EQ(found.resource_id, "system");
  for (const auto* name : {"cpu_percent", "memory_percent"}) {
    EXPECT_GE(number(found, name), 0);
    EXPECT_LE(number(found, name), 100);
    EXPECT_EQ(reading(found, name).unit, "%");
  }
  double load = 0;
  std::ifstream{"/proc/loadavg"} >> load;
  auto cores = procfs::read("/proc/stat", procfs::parse_stat)->cores;
  EXPECT_NEAR(number(found, "load_per_core"), load / cores, 1);
}

TEST(SystemProbeTest, CpuIsThatBetweenTwoLooks) {
  made_up_machine machine;
  machine.boot();
  auto probe = monitors::make_system_probe("system", machine.root());
  EXPECT_FALSE(reading(only(probe->look(usual_limit)), "cpu_percent").number) << "no time has passed on that machine";
  machine.write("proc/stat", "cpu  150 0 25 925 0 0 0 0\ncpu0 1 0 0 1\n");
  EXPECT_DOUBLE_EQ(number(only(probe->look(usual_limit)), "cpu_percent"), 75);
}

TEST(SystemProbeTest, LimitOfTheControlGroupIsWhatHundredPercentAre) {
  made_up_machine machine;
  machine.boot();
  machine.write("sys/fs/cgroup/a/memory.max", "1000000\n");
  machine.write("sys/fs/cgroup/a/memory.current", "100000\n");
  machine.write("sys/fs/cgroup/a/memory.pressure", "some avg10=12.50 avg60=0 avg300=0 total=1\n");
  machine.write("proc/pressure/memory", "some avg10=99.00 avg60=0 avg300=0 total=1\n");
  auto found = only(monitors::make_system_probe("system", machine.root())->look(usual_limit));
  EXPECT_DOUBLE_EQ(number(found, "memory_percent"), 10) << "the machine itself is half full";
  EXPECT_THAT(reading(found, "memory_percent").note, testing::HasSubstr("a/memory.max"));
  EXPECT_DOUBLE_EQ(number(found, "memory_pressure_percent"), 12.5);
  EXPECT_FALSE(has(found, "swap_percent")) << "there is none";
}

TEST(SystemProbeTest, LimitOfTheServiceDoesNotHideTheMachine) {
  made_up_machine machine;
  machine.boot();
  machine.write("proc/self/cgroup", "0::/overwatch.service\n");
  machine.write("sys/fs/cgroup/overwatch.service/memory.max", "1000000\n");
  auto probe = monitors::make_system_probe("system", machine.root());
  for (const auto& [used, percent] : {std::pair{"100000\n", 50}, {"900000\n", 90}}) {
    machine.write("sys/fs/cgroup/overwatch.service/memory.current", used);
    EXPECT_NEAR(number(only(probe->look(usual_limit)), "memory_percent"), percent, 0.1);
  }
}
