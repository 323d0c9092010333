#include "actors/health/checks/metric_board.hpp"

#include <gtest/gtest.h>

namespace overwatch {

TEST(MetricBoardTest, HasWhatIsKnownNow) {
  metric_board board;
  resource_state x;
  x.resource_type = "filesystem";
  x.resource_id = "/var";
  x.status = health_status::healthy;
  x.readings.resize(2);
  x.readings[0].metric = "free";
  x.readings[0].value = 7;
  x.readings[1].metric = "a/b";
  x.readings[1].value = 8;
  board.set(x);
  EXPECT_EQ(board.find("filesystem//var/free"), 7);
  EXPECT_EQ(board.find("filesystem//var/a/b"), std::nullopt) << "it could be another one's";
  x.readings[0].value.reset();
  board.set(x);
  EXPECT_EQ(board.find("filesystem//var/free"), std::nullopt);
  x.readings[0].value = 9;
  x.status = health_status::no_data; // of the other metric
  board.set(x);
  EXPECT_EQ(board.find("filesystem//var/free"), 9);
  x.readings[0].metric = "used";
  board.set(x);
  EXPECT_EQ(board.find("filesystem//var/free"), std::nullopt) << "it has no such metric any more";
  EXPECT_EQ(board.find("filesystem//var/used"), 9);
  board.remove(x.resource_type, x.resource_id);
  EXPECT_EQ(board.find("filesystem//var/used"), std::nullopt);
  board.set_open_alerts({"web"});
  EXPECT_EQ(board.open_alerts(), std::set<std::string>{"web"});
}

} // namespace overwatch
