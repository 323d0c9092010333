#include "config/monitors/monitor_home.hpp"

#include <gtest/gtest.h>

namespace overwatch {

TEST(MonitorHomeTest, LoopbackAddressesAndSocketsBelongToAMachine) {
  for (const auto* target : {"http://127.0.0.1:8080/a@b", "https://ann:secret@LocalHost/", "tcp://[::1]:22", "ping:::1",
                             "ping:127.0.0.2", "http://app.localhost", "unix:/run/app.sock"})
    EXPECT_TRUE(is_machine_target("service", target)) << target;
  for (const auto* target : {"https://example.org/localhost", "http://localhost@example.org", "dns:localhost",
                             "http://localhost.example.org", "ping:192.0.2.1", ""})
    EXPECT_FALSE(is_machine_target("service", target)) << target;
}

TEST(MonitorHomeTest, PathsAndProcessesBelongToAMachine) {
  EXPECT_TRUE(is_machine_target("process", "nginx"));
  EXPECT_TRUE(is_machine_target("database", "/srv/app.db"));
  EXPECT_TRUE(is_machine_target("database", "postgresql:///shop"));
  EXPECT_FALSE(is_machine_target("database", "postgresql://db.example.org/shop"));
  EXPECT_FALSE(is_machine_target("disk", "/home"));
}

} // namespace overwatch
