#include "tests/cli/command_run.hpp"

#include <gmock/gmock.h>

namespace overwatch::cli {

using testing::HasSubstr;
using testing::Not;

TEST(VehicleValuesTest, NamesAreFoundByWords) {
  const auto found = run_command({"vehicles", "values", "Engine", "speed"});
  EXPECT_EQ(found.code, 0) << found.err;
  EXPECT_THAT(found.out, HasSubstr("engine_rpm"));
  EXPECT_THAT(found.out, HasSubstr("010C"));
  EXPECT_THAT(found.out, Not(HasSubstr("vehicle_speed")));
  EXPECT_THAT(run_command({"vehicles", "values", "OBD2", "port"}).out, HasSubstr("battery_voltage"));
}

TEST(VehicleValuesTest, AllAreThereAsJson) {
  const auto all = run_command({"vehicles", "values", "--json"});
  EXPECT_EQ(all.code, 0) << all.err;
  EXPECT_THAT(all.out, HasSubstr(R"({"name":"coolant_temp","unit":"C","question":"0105")"));
  EXPECT_THAT(run_command({"vehicles", "values", "nosuchthing"}).out, HasSubstr("no values match these words"));
}

} // namespace overwatch::cli
