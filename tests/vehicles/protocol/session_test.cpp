#include "runtime/vehicles/protocol/session.hpp"

#include "tests/vehicles/told_vehicle.hpp"

#include <boost/json/serialize.hpp>

#include <gmock/gmock.h>

using namespace overwatch::vehicles;
using testing::Each;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

namespace {

struct told_session {
  explicit told_session(told vehicle) : told_to{std::move(vehicle)} {}

  session start() { return {std::make_unique<told_vehicle>(told_to), memory, options}; }

  session_outcome read(const std::vector<std::string>& names) { return start().read(names); }
  session_outcome clear() { return start().clear(); }

  told told_to;
  vehicle_memory memory;
  session_options options;
};

std::string text_of(const boost::json::object& x) { return boost::json::serialize(x); }

double value_of(const session_outcome& x, const char* name) {
  return x.result.at(name).as_object().at("value").to_number<double>();
}

} // namespace

TEST(VehicleSessionTest, ReadsNamedValuesWithUnits) {
  told_session test{van()};
  const auto x = test.read({"engine_rpm", "coolant_temp"});
  EXPECT_EQ(x.problem, "");
  EXPECT_EQ(x.result.size(), 2U);
  EXPECT_DOUBLE_EQ(value_of(x, "engine_rpm"), 800);
  EXPECT_DOUBLE_EQ(value_of(x, "coolant_temp"), 83);
  EXPECT_EQ(x.result.at("engine_rpm").at("unit"), "rpm");
}

TEST(VehicleSessionTest, UsualValuesAreThoseThatTheVehicleHas) {
  told_session test{van()};
  const auto x = test.read({});
  EXPECT_TRUE(x.result.contains("engine_rpm"));
  EXPECT_TRUE(x.result.contains("battery_voltage"));
  EXPECT_FALSE(x.result.contains("fuel_level"));
  EXPECT_EQ(test.told_to.times("012F"), 0U);
}

TEST(VehicleSessionTest, AValueComesFromItsSecondPidIfTheVehicleLacksTheFirst) {
  told car;
  car.volts.reset();
  car.answers = {{"0100", {"7E8 410000100001"}}, {"010C", {"7E8 410C0C80"}}, {"0120", {"7E8 412000000001"}},
                 {"0140", {"7E8 414040000001"}}, {"0142", {"7E8 41422BC0"}}, {"0160", {"7E8 416002000000"}},
                 {"0167", {"7E8 41670382A5"}}};
  told_session test{car};
  for (const auto& x : {test.read({}), test.read({"coolant_temp", "battery_voltage"})}) {
    EXPECT_DOUBLE_EQ(value_of(x, "coolant_temp"), 125) << "the hotter sensor";
    EXPECT_DOUBLE_EQ(value_of(x, "battery_voltage"), 11.2);
    EXPECT_EQ(x.result.at("coolant_temp").at("unit"), "C");
  }
}

TEST(VehicleSessionTest, AsksForSeveralAtOnceOnCan) {
  told_session test{van()};
  test.read({"engine_rpm", "coolant_temp", "vehicle_speed"});
  EXPECT_EQ(test.told_to.asked.back(), "010C050D");
}

TEST(VehicleSessionTest, AsksOneByOneWhatAnswersNoOtherWay) {
  told_session test{van()};
  test.told_to.together = false;
  const auto x = test.read({"engine_rpm", "coolant_temp"});
  EXPECT_DOUBLE_EQ(value_of(x, "engine_rpm"), 800);
  EXPECT_TRUE(test.memory.one_by_one);
  test.told_to.asked.clear();
  test.read({"engine_rpm", "coolant_temp"});
  EXPECT_THAT(test.told_to.asked, ElementsAre("010C", "0105"));
}

TEST(VehicleSessionTest, AsksOneByOneBeforeCan) {
  told_session test{van()};
  test.told_to.protocol = "SAE J1850 VPW";
  test.read({"engine_rpm", "coolant_temp"});
  EXPECT_EQ(test.told_to.times("010C"), 1U);
  EXPECT_EQ(test.told_to.times("0105"), 1U);
}

TEST(VehicleSessionTest, RemembersWhatTheVehicleHas) {
  told_session test{van()};
  test.read({"engine_rpm"});
  test.told_to.asked.clear();
  test.read({"engine_rpm"});
  EXPECT_THAT(test.told_to.asked, ElementsAre("010C"));
  EXPECT_EQ(test.told_to.connected_with, "ISO 15765-4 (CAN 11/500)");
}

TEST(VehicleSessionTest, AnotherVehicleIsLearnedAnew) {
  told_session test{van()};
  test.read({"engine_rpm"});
  test.memory.vin = "1D4GP00R55B123456";
  test.told_to.answers["0100"] = {"7E8 410008180000"};
  test.read({"engine_rpm"});
  EXPECT_EQ(test.memory.vin, "");
  EXPECT_THAT(test.memory.units, ElementsAre(0x7E8U));
  EXPECT_THAT(test.memory.parameters.at(0x7E8), ElementsAre(0x05, 0x0C, 0x0D));
}

TEST(VehicleSessionTest, WhatIsNotAnnouncedIsAskedAndMarked) {
  told_session test{van()};
  test.told_to.answers["012F"] = {"7E8 412FFF"};
  const auto x = test.read({"2F"});
  ASSERT_EQ(x.result.size(), 1U);
  EXPECT_EQ(x.result.begin()->value().at("announced"), false);
}

TEST(VehicleSessionTest, UnknownNameIsAProblem) {
  told_session test{van()};
  const auto x = test.read({"engine_rmp"});
  EXPECT_THAT(x.problem, HasSubstr("engine_rmp"));
  EXPECT_TRUE(x.result.empty());
}

TEST(VehicleSessionTest, BatteryIsMeasuredThoughNobodyAnswers) {
  told_session test{van()};
  test.told_to.state = connection::ignition_off;
  test.told_to.problem = "the ignition is off";
  const auto x = test.read({"battery_voltage", "engine_rpm"});
  EXPECT_EQ(x.state, connection::ignition_off);
  EXPECT_EQ(x.problem, "the ignition is off");
  EXPECT_DOUBLE_EQ(value_of(x, "battery_voltage"), 12.6);
  EXPECT_EQ(x.result.size(), 1U);
}

TEST(VehicleSessionTest, EmptyBatteryIsLeftAlone) {
  told_session test{van()};
  test.told_to.volts = 11.4;
  test.options.least_volts = 12.0;
  const auto x = test.read({});
  EXPECT_EQ(x.state, connection::stopped);
  EXPECT_THAT(x.problem, HasSubstr("11.4 V"));
  EXPECT_THAT(test.told_to.asked, IsEmpty());
  EXPECT_DOUBLE_EQ(value_of(x, "battery_voltage"), 11.4);
}

TEST(VehicleSessionTest, SwitchedOffVehicleIsLost) {
  told_session test{van()};
  test.read({});
  auto session = test.start();
  session.read({"engine_rpm"});
  test.told_to.answers.clear();
  const auto x = session.read({"engine_rpm", "vehicle_speed", "coolant_temp", "engine_load"});
  EXPECT_EQ(x.state, connection::lost);
  EXPECT_THAT(x.problem, HasSubstr("ignition"));
}

TEST(VehicleSessionTest, WatchesUntilTheTimeIsOver) {
  told_session test{van()};
  size_t count = 0;
  const auto x = test.start().watch({"engine_rpm"}, {std::chrono::milliseconds{10}, std::chrono::milliseconds{35}},
                                    [&](const boost::json::object& values) {
                                      ++count;
                                      EXPECT_TRUE(values.contains("engine_rpm"));
                                    });
  EXPECT_EQ(x.problem, "");
  EXPECT_GE(count, 1U);
  EXPECT_LE(count, 4U);
  EXPECT_EQ(x.result.at("readings"), count);
}

TEST(VehicleSessionTest, WhoStopsAWatchGetsNoProblem) {
  told_session test{van()};
  size_t count = 0;
  test.options.stop = [&] { return count == 3; };
  const auto x = test.start().watch({"engine_rpm"}, {std::chrono::milliseconds{0}, {}},
                                    [&](const boost::json::object&) { ++count; });
  EXPECT_EQ(x.state, connection::connected);
  EXPECT_EQ(x.problem, "");
  EXPECT_EQ(count, 3U);
}

TEST(VehicleSessionTest, NobodyWatchesWhatTheVehicleLacks) {
  told_session test{van()};
  const auto x = test.start().watch({"oil_temp"}, {std::chrono::milliseconds{0}, {}},
                                    [](const boost::json::object&) { ADD_FAILURE() << "there is nothing to see"; });
  EXPECT_EQ(x.state, connection::connected);
  EXPECT_THAT(x.problem, HasSubstr("supports none of"));
}

// -- clearing

namespace {

told parked_van() {
  auto result = van();
  result.answers["010C"] = {"7E8 410C0000"};
  result.answers["010D"] = {"7E8 410D00", "7E9 410D00"};
  result.answers["04"] = {"7E8 44", "7E9 44"};
  return result;
}

} // namespace

TEST(VehicleClearingTest, ClearsOnceAndSaysWhatIsLeft) {
  told_session test{parked_van()};
  test.told_to.on_question = [&](const std::string& question) {
    if (question == "04") {
      test.told_to.answers["03"] = {"7E8 4300", "7E9 4300"};
      test.told_to.answers["07"] = {"7E8 4700"};
    }
  };
  const auto x = test.clear();
  EXPECT_EQ(x.problem, "");
  EXPECT_EQ(test.told_to.times("04"), 1U);
  EXPECT_EQ(text_of({{"x", x.result.at("control_units")}}),
            R"({"x":[{"unit":"7E8","cleared":true},{"unit":"7E9","cleared":true}]})");
  EXPECT_TRUE(x.result.at("diagnostic_codes").as_array().empty());
  EXPECT_EQ(x.result.at("permanent_codes").as_array().size(), 1U);
}

TEST(VehicleClearingTest, NeverWhileTheEngineRuns) {
  told_session test{parked_van()};
  test.told_to.answers["010C"] = {"7E8 410C0C80"};
  EXPECT_THAT(test.clear().problem, HasSubstr("engine is running"));
  test.told_to.answers["010D"] = {"7E8 410D00", "7E9 410D05"};
  EXPECT_THAT(test.clear().problem, HasSubstr("is moving"));
  EXPECT_EQ(test.told_to.times("04"), 0U);
}

TEST(VehicleClearingTest, NeverWhenNobodyKnowsWhetherTheEngineRuns) {
  told_session test{parked_van()};
  test.told_to.answers.erase("010C");
  EXPECT_THAT(test.clear().problem, HasSubstr("no ECU reports"));
  test.told_to.answers["0100"] = {"7E8 410098000000"};
  test.told_to.answers.erase("010D");
  EXPECT_THAT(test.clear().problem, HasSubstr("no ECU reports"));
  EXPECT_EQ(test.told_to.times("04"), 0U);
}

// A hybrid drives with an engine that stands still.
TEST(VehicleClearingTest, NeverWhenTheSpeedIsNotHeard) {
  told_session test{parked_van()};
  test.told_to.answers.erase("010D");
  EXPECT_THAT(test.clear().problem, HasSubstr("no ECU reports"));
  EXPECT_EQ(test.told_to.times("010D"), 2U);
  EXPECT_EQ(test.told_to.times("04"), 0U);
}

TEST(VehicleClearingTest, ElectricVehicleHasNoEngineThatRuns) {
  told_session test{parked_van()};
  test.told_to.answers["0100"] = {"7E8 410000080000"};
  test.told_to.answers.erase("010C");
  EXPECT_EQ(test.clear().problem, "");
  EXPECT_EQ(test.told_to.times("04"), 1U);
}

TEST(VehicleClearingTest, ARefusalIsSaidAndNotRepeated) {
  told_session test{parked_van()};
  test.told_to.answers["04"] = {"7E8 7F0422", "7E9 44"};
  const auto x = test.clear();
  EXPECT_THAT(x.problem, HasSubstr("7E8 refused"));
  EXPECT_EQ(test.told_to.times("04"), 1U);
  EXPECT_EQ(x.result.at("control_units").at(0).at("cleared"), false);
  EXPECT_EQ(x.result.at("control_units").at(1).at("cleared"), true);
}

TEST(VehicleClearingTest, SilenceIsNotRepeated) {
  told_session test{parked_van()};
  test.told_to.answers.erase("04");
  EXPECT_THAT(test.clear().problem, HasSubstr("unknown whether"));
  EXPECT_EQ(test.told_to.times("04"), 1U);
}

TEST(VehicleClearingTest, ALostConnectionIsNotRepeated) {
  told_session test{parked_van()};
  test.told_to.on_question = [&](const std::string& question) {
    if (question == "04") {
      test.told_to.state = connection::lost;
      test.told_to.problem = "the adapter is gone";
    }
  };
  const auto x = test.clear();
  EXPECT_EQ(x.state, connection::lost);
  EXPECT_THAT(x.problem, HasSubstr("unknown whether"));
  EXPECT_THAT(x.problem, HasSubstr("the adapter is gone"));
  EXPECT_EQ(test.told_to.times("04"), 1U);
}

// -- lines that people say

TEST(VehicleLinesTest, WhatReadsIsHarmless) {
  for (const auto* line :
       {"ATRV",    "at rv", "ATZ", "ATSP6", "ATSP0", "ATSPA6", "AT SH 7E0", "ATSHDA10F1", "ATST32", "ATCRA7E8", "010C",
        "01 0c 1", "03",    "07",  "0A",    "0902",  "020C00", "22F190",    "1902FF",     "STI",    "STVR"})
    EXPECT_TRUE(is_harmless(line)) << line;
}

TEST(VehicleLinesTest, WhatMayChangeSomethingIsNot) {
  for (const auto* line : {"04",
                           "0 4",
                           "041",
                           "4",
                           "",
                           " ",
                           "\r",
                           "010C\r04",
                           "010C\n04",
                           "0\t4",
                           "14FFFFFF",
                           "2E F190 00",
                           "1103",
                           "1002",
                           "3101FF00",
                           "08 01",
                           "2F0000",
                           "ATCAF0",
                           "ATCEA01",
                           "ATCEA",
                           "ATFCSD0104",
                           "ATFCSH7DF",
                           "ATWM0104",
                           "ATPP2CSV01",
                           "AT@3123456789012",
                           "ATSD01",
                           "ATSPB",
                           "ATSPC",
                           "ATSPA",
                           "ATSH000",
                           "ATSH0C9",
                           "ATSH1004F1",
                           "ATSH",
                           "ATMA",
                           "ATLP",
                           "ATBRD10",
                           "ATRTR",
                           "STPX H:7E0,D:04",
                           "STP33",
                           "AT",
                           "ATSPAA",
                           "010C;04",
                           "\xC3\xA4"})
    EXPECT_FALSE(is_harmless(line)) << line;
}

TEST(VehicleLinesTest, OneHarmfulLineKeepsAllBack) {
  told_session test{van()};
  EXPECT_THAT(test.start().raw({"ATRV", "04"}).problem, HasSubstr("`04`"));
  EXPECT_THAT(test.told_to.said, IsEmpty());
  const auto x = test.start().raw({"ATRV", "010C"});
  EXPECT_EQ(x.problem, "");
  EXPECT_THAT(test.told_to.said, ElementsAre("ATRV", "010C"));
  EXPECT_EQ(x.result.at("answers").at(0).at("answer"), "OK");
}

TEST(VehicleLinesTest, AnAdapterWithoutVehicleAnswers) {
  told_session test{van()};
  test.told_to.state = connection::ignition_off;
  EXPECT_EQ(test.start().raw({"ATRV"}).result.at("answers").as_array().size(), 1U);
  test.told_to.state = connection::no_adapter;
  EXPECT_EQ(test.start().raw({"ATRV"}).state, connection::no_adapter);
}
