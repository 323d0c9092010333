#include "runtime/vehicles/protocol/session.hpp"

#include "tests/vehicles/told_vehicle.hpp"

#include <boost/json/serialize.hpp>

#include <gmock/gmock.h>

using namespace overwatch::vehicles;
using testing::HasSubstr;
using testing::MatchesRegex;

namespace {

boost::json::object report_of(told vehicle, const session_options& options = {}) {
  vehicle_memory memory;
  return session{std::make_unique<told_vehicle>(vehicle), memory, options}.diagnose();
}

std::string json_of(const boost::json::value& x) { return boost::json::serialize(x); }

} // namespace

TEST(VehicleReportTest, HasAllThatTheVehicleSays) {
  const auto x = report_of(van());
  EXPECT_EQ(x.at("connection_status"), "connected");
  EXPECT_THAT(x.at("timestamp").as_string().c_str(), MatchesRegex("20..-..-..T..:..:..[.]......Z"));
  EXPECT_EQ(x.at("adapter"), "ELM327 v1.5");
  EXPECT_EQ(x.at("protocol"), "ISO 15765-4 (CAN 11/500)");
  EXPECT_EQ(x.at("battery_voltage"), 12.6);
  EXPECT_EQ(x.at("vin"), "1D4GP00R55B123456");
  EXPECT_EQ(x.at("malfunction_lamp"), true);
  EXPECT_FALSE(x.contains("problem"));
  EXPECT_FALSE(x.contains("notes")) << json_of(x.at("notes"));
}

TEST(VehicleReportTest, CodesAreThoseOfAllUnits) {
  const auto x = report_of(van());
  const auto& stored = x.at("diagnostic_codes").as_array();
  ASSERT_EQ(stored.size(), 1U);
  EXPECT_EQ(stored[0].at("code"), "P0301");
  EXPECT_EQ(stored[0].at("unit"), "7E8");
  EXPECT_FALSE(stored[0].at("description").as_string().empty());
  EXPECT_EQ(x.at("pending_codes").at(0).at("code"), "P0700");
  EXPECT_EQ(x.at("pending_codes").at(0).at("unit"), "7E9");
  EXPECT_EQ(x.at("permanent_codes").as_array().size(), 1U);
}

TEST(VehicleReportTest, CodesBeforeCanHaveNoCount) {
  auto vehicle = van();
  vehicle.protocol = "SAE J1850 VPW";
  vehicle.answers["03"] = {"10 43010211201220151415150000"};
  const auto x = report_of(vehicle);
  std::string codes;
  for (const auto& code : x.at("diagnostic_codes").as_array())
    codes += code.at("code").as_string().c_str() + std::string{" "};
  EXPECT_EQ(codes, "P0102 P1120 P1220 P1514 P1515 ");
  EXPECT_THAT(json_of(x.at("diagnostic_codes").at(1)), HasSubstr("manufacturer-specific"));
}

TEST(VehicleReportTest, FreezeFrameHasTheValuesOfItsMoment) {
  const auto x = report_of(van());
  const auto& frames = x.at("freeze_frames").as_array();
  ASSERT_EQ(frames.size(), 1U);
  EXPECT_EQ(frames[0].at("code"), "P0301");
  EXPECT_EQ(frames[0].at("unit"), "7E8");
  EXPECT_EQ(frames[0].at("live_data").at("engine_rpm").to_number<double>(), 2000);
  EXPECT_EQ(x.at("live_data").at("engine_rpm").to_number<double>(), 800);
}

TEST(VehicleReportTest, ReadinessIsThatOfTheRecording) {
  const auto x = report_of(van());
  size_t incomplete = 0;
  for (const auto& monitor : x.at("readiness").as_object())
    incomplete += monitor.value().get_bool() ? 0 : 1;
  EXPECT_EQ(incomplete, 1U) << json_of(x.at("readiness"));
  EXPECT_EQ(x.at("readiness").at("evaporative_system"), false);
}

TEST(VehicleReportTest, AUnitsOwnValueOfTheSameKindStandsBesideIt) {
  const auto x = report_of(van());
  EXPECT_EQ(x.at("live_data").at("vehicle_speed").to_number<double>(), 0);
  EXPECT_EQ(x.at("units").at("vehicle_speed"), "km/h");
  const auto& units = x.at("control_units").as_array();
  ASSERT_EQ(units.size(), 2U);
  EXPECT_EQ(json_of(units[0]), R"({"unit":"7E8","calibration_ids":["56028949AC"],"calibration_numbers":["1791BC82"],)"
                               R"("name":"ECM-EngineControl"})");
  EXPECT_EQ(units[1].at("live_data").at("vehicle_speed").to_number<double>(), 1);
}

TEST(VehicleReportTest, WhatNobodySaysIsAbsent) {
  auto vehicle = van();
  vehicle.volts.reset();
  for (const auto* question : {"03", "07", "0A", "0101", "0141", "0900", "0902", "0904", "0906", "090A", "020200"})
    vehicle.answers.erase(question);
  const auto x = report_of(vehicle);
  for (const auto* key : {"diagnostic_codes", "pending_codes", "permanent_codes", "readiness", "readiness_this_drive",
                          "malfunction_lamp", "vin", "battery_voltage", "freeze_frames", "problem", "notes"})
    EXPECT_FALSE(x.contains(key)) << key;
  EXPECT_TRUE(x.at("live_data").as_object().contains("engine_rpm"));
}

TEST(VehicleReportTest, SilenceOfOldUnitsWithoutCodesMeansNone) {
  auto vehicle = van();
  vehicle.answers["0101"] = {"7E8 410100076500"};
  vehicle.answers.erase("03");
  EXPECT_TRUE(report_of(vehicle).at("diagnostic_codes").as_array().empty());
}

TEST(VehicleReportTest, CodesThatWereCountedAndNotToldAreNoted) {
  auto vehicle = van();
  vehicle.answers["0101"] = {"7E8 410183076504"};
  EXPECT_THAT(json_of(report_of(vehicle).at("notes")), HasSubstr("3 stored trouble codes but returned 1"));
}

TEST(VehicleReportTest, SaysWhyThereIsNoVehicle) {
  auto vehicle = van();
  vehicle.state = connection::ignition_off;
  vehicle.problem = "switch the ignition on";
  const auto x = report_of(vehicle);
  EXPECT_EQ(x.at("connection_status"), "ignition off");
  EXPECT_EQ(x.at("problem"), "switch the ignition on");
  EXPECT_EQ(x.at("battery_voltage"), 12.6);
  EXPECT_FALSE(x.contains("live_data"));
  EXPECT_FALSE(x.contains("diagnostic_codes"));
}

TEST(VehicleReportTest, KeepsWhatWasReadBeforeItWasLost) {
  auto vehicle = van();
  vehicle_memory memory;
  vehicle.on_question = [&](const std::string& question) {
    if (question == "0902") {
      vehicle.state = connection::lost;
      vehicle.problem = "the adapter is gone";
    }
  };
  const auto x = session{std::make_unique<told_vehicle>(vehicle), memory, {}}.diagnose();
  EXPECT_EQ(x.at("connection_status"), "lost");
  EXPECT_EQ(x.at("problem"), "the adapter is gone");
  EXPECT_EQ(x.at("diagnostic_codes").as_array().size(), 1U);
  EXPECT_FALSE(x.contains("live_data")) << "nothing was measured";
}

TEST(VehicleReportTest, AHybridWithoutEngineSpeedIsNotOff) {
  auto vehicle = van();
  vehicle.volts = 14.1;
  vehicle.answers["010C"] = {"7E8 410C0000"};
  const auto x = report_of(vehicle);
  EXPECT_EQ(x.at("connection_status"), "connected");
  EXPECT_EQ(x.at("live_data").at("engine_rpm").to_number<double>(), 0);
  EXPECT_THAT(json_of(x.at("notes")), HasSubstr("hybrid"));
}

TEST(VehicleReportTest, ProgressGrowsToTheEnd) {
  session_options options;
  std::vector<double> seen;
  options.progress = [&](double percent, const std::string&) { seen.push_back(percent); };
  report_of(van(), options);
  EXPECT_TRUE(std::is_sorted(seen.begin(), seen.end()));
  EXPECT_EQ(seen.back(), 100);
}
