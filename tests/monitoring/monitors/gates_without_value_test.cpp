#include "runtime/monitoring/monitors/gates_without_value.hpp"

#include "messages/error_code.hpp"
#include "tests/monitoring/monitors/looking.hpp"

using namespace std::chrono_literals;

namespace overwatch::test {

TEST(GatesWithoutValueTest, AGateIsReportedFromTheEndOfItsGracePeriodUntilItHasAValue) {
  monitors::gates_without_value gates;
  const auto find = [&gates](std::optional<double> value, milliseconds age) {
    gate_readings_reply reply;
    reply.gates["room"] = {"file//spool/size_mb", value, age, {}};
    return gates.find(reply, timestamp{});
  };
  EXPECT_TRUE(find(std::nullopt, 59s).empty());
  EXPECT_TRUE(find(3, 1h).empty());
  const auto found = find(std::nullopt, 60s);
  EXPECT_EQ(found.at(0).resource_id, "gate:room");
  EXPECT_EQ(number(found.at(0), "gate_without_value"), 1);
  EXPECT_TRUE(gates.find(make_error(ec::unavailable, "no leader"), timestamp{}).at(0).unchanged);
  EXPECT_TRUE(find(std::nullopt, 1s).at(0).unchanged) << "after a leader change";
  EXPECT_EQ(number(find(3, 0s).at(0), "gate_without_value"), 0);
}

} // namespace overwatch::test
