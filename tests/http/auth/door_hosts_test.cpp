#include "http/auth/door_hosts.hpp"

#include <gtest/gtest.h>

using namespace overwatch::http;

TEST(DoorHostsTest, NodesStayKnownWhileTheClusterDoesNotAnswer) {
  known_hosts::names nodes{"node-1", "db.example:8765"};
  known_hosts hosts{{}, "", [&] { return nodes; }};
  known_hosts::clock::time_point start{std::chrono::hours{1}};
  EXPECT_TRUE(hosts.know("node-1:8765", start));
  nodes.clear();
  auto later = start + known_hosts::refresh_interval;
  EXPECT_FALSE(hosts.know("evil.example", later)) << "this makes it look again";
  EXPECT_TRUE(hosts.know("node-1", later));
  nodes = {"node-2"};
  later += known_hosts::refresh_interval;
  EXPECT_TRUE(hosts.know("node-2", later));
  EXPECT_FALSE(hosts.know("node-1", later)) << "it was removed";
}
