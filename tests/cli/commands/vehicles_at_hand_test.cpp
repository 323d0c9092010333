// Vehicles without a node: each is played by an adapter in this process.

#include "tests/cli/command_run.hpp"
#include "tests/vehicles/played_vehicle.hpp"

#include <boost/json.hpp>
#include <gmock/gmock.h>

namespace overwatch::cli {

using testing::HasSubstr;

namespace {

constexpr const char* idling_van = R"(pace: 1 ms
search: 5 ms
volts: 12.6

0100 -> 7E8: 41 00 88 18 00 01
0120 -> 7E8: 41 20 00 00 00 00
0101 -> 7E8: 41 01 81 07 65 04
0105 -> 7E8: 41 05 7B
010C -> 7E8: 41 0C 1A F8
010D -> 7E8: 41 0D 00
03 -> 7E8: 43 01 03 01
07 -> 7E8: 47 00
)";

command_run run_at(const vehicles::played_vehicle& vehicle, std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), "vehicles");
  arguments.insert(arguments.end(), {"--adapter", vehicle.adapter()});
  return run_command(arguments);
}

} // namespace

TEST(VehiclesAtHandTest, DiagnosePrintsTheReportWithoutANode) {
  const vehicles::played_vehicle played{idling_van};
  const auto run = run_at(played, {"diagnose", "--json"});
  EXPECT_EQ(run.code, 0) << run.err;
  const auto report = boost::json::parse(run.out);
  EXPECT_EQ(report.at("connection_status").as_string(), "connected");
  EXPECT_EQ(report.at("diagnostic_codes").at(0).at("code").as_string(), "P0301");
  EXPECT_EQ(report.at("live_data").at("engine_rpm").to_number<double>(), 1726);
  const auto text = run_at(played, {"diagnose"});
  EXPECT_EQ(text.code, 0) << text.err;
  EXPECT_THAT(text.out, HasSubstr("connected, 12.6 V"));
  EXPECT_THAT(text.out, HasSubstr("P0301  stored"));
  EXPECT_THAT(text.out, HasSubstr("1726 rpm"));
}

TEST(VehiclesAtHandTest, LiveReadsAtARateUntilTheTimeIsOver) {
  const vehicles::played_vehicle played{idling_van};
  const auto run =
    run_at(played, {"live", "--values", "engine_rpm,coolant_temp", "--every", "10ms", "--for", "50ms", "--csv"});
  EXPECT_EQ(run.code, 0) << run.err;
  EXPECT_THAT(run.out, testing::StartsWith("time,engine_rpm,coolant_temp\n"));
  EXPECT_THAT(run.out, HasSubstr("Z,1726,83\n"));
}

TEST(VehiclesAtHandTest, RawSaysWhatTheAdapterSays) {
  const vehicles::played_vehicle played{idling_van};
  const auto run = run_at(played, {"raw", "ATRV"});
  EXPECT_EQ(run.code, 0) << run.err;
  EXPECT_EQ(run.out, "> ATRV\n12.6V\n");
}

TEST(VehiclesAtHandTest, WhatIsNotThereIsSaidAndIsAnExitCode) {
  std::string adapter;
  {
    const vehicles::played_vehicle gone{idling_van};
    adapter = gone.adapter();
  }
  const auto report = run_command({"vehicles", "diagnose", "--adapter", adapter});
  EXPECT_EQ(report.code, 1);
  EXPECT_THAT(report.out, testing::StartsWith("no adapter\n"));
  for (const auto& command : std::vector<std::vector<std::string>>{{"live"}, {"raw", "ATRV"}}) {
    auto arguments = command;
    arguments.insert(arguments.begin(), "vehicles");
    arguments.insert(arguments.end(), {"--adapter", adapter});
    const auto run = run_command(arguments);
    EXPECT_EQ(run.code, 1) << command.front();
    EXPECT_THAT(run.err, HasSubstr("overwatch: ")) << command.front();
    EXPECT_EQ(run.out, "") << command.front();
  }
}

} // namespace overwatch::cli
