#include "runtime/vehicles/protocol/readings.hpp"

#include "config/text/json.hpp"

#include <gtest/gtest.h>

#include <cmath>
#include <map>
#include <random>

namespace overwatch::vehicles {

namespace {

bytes from_hex(const std::string& text) {
  bytes result;
  for (size_t i = 0; i < text.size(); i += 2)
    result.push_back(static_cast<uint8_t>(std::stoi(text.substr(i, 2), nullptr, 16)));
  return result;
}

// `engine_rpm=1726.0 rpm, ...`
std::string meaning_of(const std::string& hex) {
  std::string result;
  for (const auto& x : readings_of(from_hex(hex)))
    result += (result.empty() ? "" : ", ") + std::string{x.name} + "=" + json_of(x.value) +
              (x.unit.empty() ? "" : " " + std::string{x.unit});
  return result;
}

struct example {
  const char* hex;
  const char* text;
};

struct range {
  double least, most;
};

// From public lists of the standard's ranges, not from our table.
const std::map<std::string, range>& public_ranges() {
  static const std::map<std::string, range> result{{"engine_load", {0, 100}},
                                                   {"coolant_temp", {-40, 215}},
                                                   {"short_fuel_trim_1", {-100, 99.22}},
                                                   {"long_fuel_trim_2", {-100, 99.22}},
                                                   {"fuel_pressure", {0, 765}},
                                                   {"intake_pressure", {0, 255}},
                                                   {"engine_rpm", {0, 16383.75}},
                                                   {"vehicle_speed", {0, 255}},
                                                   {"timing_advance", {-64, 63.5}},
                                                   {"intake_temp", {-40, 215}},
                                                   {"mass_air_flow", {0, 655.35}},
                                                   {"throttle_position", {0, 100}},
                                                   {"oxygen_sensor_1_voltage", {0, 1.275}},
                                                   {"oxygen_sensor_1_fuel_trim", {-100, 99.22}},
                                                   {"run_time", {0, 65535}},
                                                   {"fuel_rail_pressure_to_manifold", {0, 5177.265}},
                                                   {"fuel_rail_pressure", {0, 655350}},
                                                   {"oxygen_sensor_1_lambda", {0, 2}},
                                                   {"oxygen_sensor_1_wide_voltage", {0, 8}},
                                                   {"vapor_pressure", {-8192, 8191.75}},
                                                   {"oxygen_sensor_1_current", {-128, 128}},
                                                   {"catalyst_temp_b1s1", {-40, 6513.5}},
                                                   {"module_voltage", {0, 65.535}},
                                                   {"absolute_load", {0, 25700}},
                                                   {"commanded_lambda", {0, 2}},
                                                   {"highest_intake_pressure", {0, 2550}},
                                                   {"absolute_vapor_pressure", {0, 327.675}},
                                                   {"wide_vapor_pressure", {-32768, 32767}},
                                                   {"injection_timing", {-210, 302}},
                                                   {"fuel_rate", {0, 3276.75}},
                                                   {"demanded_torque", {-125, 130}},
                                                   {"friction_torque", {-125, 130}},
                                                   {"reference_torque", {0, 65535}},
                                                   {"cylinder_fuel", {0, 2047.96875}},
                                                   {"gear_ratio", {0, 65.535}},
                                                   {"odometer", {0, 429496729.5}},
                                                   {"reagent_dosing", {0, 100}},
                                                   {"hybrid_battery_current", {-3276.8, 3276.7}}};
  return result;
}

} // namespace

TEST(ReadingsTest, NumbersHaveTheirUnits) {
  for (const auto& [hex, text] : std::initializer_list<example>{{"410C1AF8", "engine_rpm=1726.0 rpm"},
                                                                {"410D32", "vehicle_speed=50.0 km/h"},
                                                                {"41057B", "coolant_temp=83.0 C"},
                                                                {"410500", "coolant_temp=-40.0 C"},
                                                                {"410480", "engine_load=50.19607843137255 %"},
                                                                {"410680", "short_fuel_trim_1=0.0 %"},
                                                                {"410A64", "fuel_pressure=300.0 kPa"},
                                                                {"410E80", "timing_advance=0.0 deg"},
                                                                {"41100FA0", "mass_air_flow=40.0 g/s"},
                                                                {"411F0102", "run_time=258.0 s"},
                                                                {"413204D2", "vapor_pressure=308.5 Pa"},
                                                                {"4132FFFF", "vapor_pressure=-0.25 Pa"},
                                                                {"413C04D2", "catalyst_temp_b1s1=83.4 C"},
                                                                {"41423039", "module_voltage=12.345 V"},
                                                                {"415D6900", "injection_timing=0.0 deg"},
                                                                {"415E0014", "fuel_rate=1.0 L/h"},
                                                                {"41617D", "demanded_torque=0.0 %"},
                                                                {"41A600012345", "odometer=7456.5 km"}})
    EXPECT_EQ(meaning_of(hex), text) << hex;
}

TEST(ReadingsTest, SomeParametersHaveSeveral) {
  EXPECT_EQ(meaning_of("41145A80"), "oxygen_sensor_1_voltage=0.45 V, oxygen_sensor_1_fuel_trim=0.0 %");
  EXPECT_EQ(meaning_of("41145AFF"), "oxygen_sensor_1_voltage=0.45 V"); // not used for the trim
  EXPECT_EQ(meaning_of("412480004000"), "oxygen_sensor_1_wide_voltage=2.0 V, oxygen_sensor_1_lambda=1.0");
  EXPECT_EQ(meaning_of("413480008000"), "oxygen_sensor_1_current=0.0 mA, oxygen_sensor_1_lambda_by_current=1.0");
  EXPECT_EQ(meaning_of("41068090"), "short_fuel_trim_1=0.0 %, short_fuel_trim_3=12.5 %");
}

TEST(ReadingsTest, PaddingIsNoSecondBank) { EXPECT_EQ(meaning_of("41068000000000"), "short_fuel_trim_1=0.0 %"); }

TEST(ReadingsTest, OnlyWhatTheVehicleSaysItHas) {
  EXPECT_EQ(meaning_of("41660102000000"), "mass_air_flow_a=16.0 g/s");
  EXPECT_EQ(meaning_of("41660202000100"), "mass_air_flow_b=8.0 g/s");
  EXPECT_EQ(meaning_of("41660002000100"), "");
  EXPECT_EQ(meaning_of("416B1164000000"), "wide_egr_temp_b1s1=360.0 C"); // the same byte in fours
  EXPECT_EQ(meaning_of("416B0164000000"), "egr_temp_b1s1=60.0 C");
  EXPECT_EQ(meaning_of("4183010064000000000000"), "nox_b1s1=100.0 ppm");
  EXPECT_EQ(meaning_of("4183110064000000000000"), ""); // no result now
  EXPECT_EQ(meaning_of("418301FFFF000000000000"), "");
}

TEST(ReadingsTest, BitsHaveNames) {
  EXPECT_EQ(meaning_of("41030200"), R"(fuel_system_1="closed loop")");
  EXPECT_EQ(meaning_of("41030000"), R"(fuel_system_1="engine off")");
  EXPECT_EQ(meaning_of("41A90101"), R"(abs_off_switch="on")");
  EXPECT_EQ(meaning_of("41A90001"), "");
  EXPECT_EQ(meaning_of("41030300"), ""); // two at once mean nothing
  EXPECT_EQ(meaning_of("411204"), R"(secondary_air="off")");
  EXPECT_EQ(meaning_of("411303"), R"(oxygen_sensors=["bank 1 sensor 1","bank 1 sensor 2"])");
  EXPECT_EQ(meaning_of("411C06"), R"(obd_standard="EOBD")");
  EXPECT_EQ(meaning_of("411CFB"), "");
  EXPECT_EQ(meaning_of("411E01"), R"(power_take_off="on")");
  EXPECT_EQ(meaning_of("415104"), R"(fuel_type="diesel")");
  EXPECT_EQ(meaning_of("410018000000"), R"(parameters_01_20=["engine_load","coolant_temp"])");
  EXPECT_EQ(meaning_of("417D05"), R"(nox_control_area=["inside the control area","inside the maker's exception"])");
}

TEST(ReadingsTest, MonitorsHaveNames) {
  EXPECT_EQ(
    meaning_of("410181076504"),
    R"(malfunction_lamp="on", stored_codes=1.0, ignition_type="spark", )"
    R"(monitors_ready=["misfire","fuel_system","components","catalyst","oxygen_sensor","oxygen_sensor_heater"], )"
    R"(monitors_not_ready=["evaporative_system"])");
}

TEST(ReadingsTest, AFreezeFrameHasANumber) {
  EXPECT_EQ(meaning_of("420C001AF8"), "engine_rpm=1726.0 rpm");
  EXPECT_EQ(meaning_of("4202000301"), R"(freeze_frame_code="P0301")");
  EXPECT_EQ(meaning_of("4202000000"), "");
}

TEST(ReadingsTest, WhatIsTooShortOrUnknownGivesNothing) {
  for (const auto* hex :
       {"", "41", "410C", "410C1A", "420C1AF8", "7F0112", "430C1AF8", "41FF00", "4124800040", "41660102"})
    EXPECT_EQ(meaning_of(hex), "") << hex;
}

// Every payload of every parameter gives values within their ranges, or nothing.
TEST(ReadingsTest, EveryPayloadIsWithinItsRange) {
  std::mt19937 random{18};
  std::map<std::string, int> seen;
  std::map<std::string_view, const parameter*> known_names;
  const auto check = [&](const bytes& message) {
    for (const auto& x : readings_of(message)) {
      ++seen[std::string{x.name}];
      auto& found = known_names[x.name];
      if (found == nullptr)
        found = find_parameter(x.name);
      ASSERT_NE(found, nullptr) << x.name;
      ASSERT_EQ(found->id, message[1]) << x.name;
      if (!x.value.is_double()) {
        ASSERT_TRUE(x.value.is_string() || x.value.is_array()) << x.name;
        continue;
      }
      ASSERT_TRUE(std::isfinite(x.value.get_double())) << x.name;
      const auto known = public_ranges().find(std::string{x.name});
      if (known != public_ranges().end()) {
        ASSERT_GE(x.value.get_double(), known->second.least) << x.name;
        ASSERT_LE(x.value.get_double(), known->second.most) << x.name;
      }
      if (x.unit == "%" && x.name.find("trim") == std::string_view::npos && x.value.get_double() < 0) {
        ASSERT_TRUE(x.name.find("torque") != std::string_view::npos || x.name.find("error") != std::string_view::npos ||
                    x.name.find("particulate_sensor") != std::string_view::npos)
          << x.name;
      }
    }
  };
  for (int id = 0; id < 256; ++id) {
    const auto head = static_cast<uint8_t>(id);
    for (int a = 0; a < 256; ++a) // all of one byte, and the corners of two
      for (const int b : {0, 255})
        check({0x41, head, static_cast<uint8_t>(a), static_cast<uint8_t>(b)});
    for (int i = 0; i < 100; ++i) {
      bytes message{0x41, head};
      for (auto size = random() % 45; size > 0; --size)
        message.push_back(static_cast<uint8_t>(random() % 4 == 0 ? 0xFF : random()));
      check(message);
    }
  }
  for (const auto& [name, bounds] : public_ranges())
    EXPECT_GT(seen[name], 0) << name;
}

TEST(ReadingsTest, AnAnswerForSeveralIsTakenApart) {
  const auto parts = separate_answers(from_hex("410C1AF80D000511"), {0x05, 0x0C, 0x0D});
  EXPECT_EQ(parts, (std::vector<bytes>{{0x41, 0x0C, 0x1A, 0xF8}, {0x41, 0x0D, 0x00}, {0x41, 0x05, 0x11}}));
  // A trim is one byte or two: only one way leaves nothing over.
  EXPECT_EQ(separate_answers(from_hex("410680070C0D00"), {0x06, 0x07, 0x0D}),
            (std::vector<bytes>{{0x41, 0x06, 0x80}, {0x41, 0x07, 0x0C}, {0x41, 0x0D, 0x00}}));
  EXPECT_EQ(separate_answers(from_hex("410C1AF8"), {0x0C}), (std::vector<bytes>{{0x41, 0x0C, 0x1A, 0xF8}}));
}

TEST(ReadingsTest, WhatCanBeCutInTwoWaysIsNot) {
  EXPECT_TRUE(separate_answers(from_hex("4106800707110D32"), {0x06, 0x07, 0x0D}).empty());
  EXPECT_TRUE(separate_answers(from_hex("410C1AF80D"), {0x0C, 0x0D}).empty()); // a byte is missing
  EXPECT_TRUE(separate_answers(from_hex("410C1AF80D00"), {0x0C}).empty());     // nobody asked for 0D
  EXPECT_TRUE(separate_answers(from_hex("410C1AF80C1AF8"), {0x0C}).empty());   // twice
  EXPECT_TRUE(separate_answers(from_hex("7F0112"), {0x0C}).empty());
}

TEST(ReadingsTest, SupportedParametersAreBits) {
  EXPECT_EQ(supported_parameters(from_hex("4100BE1FA813")),
            (std::vector<uint8_t>{0x01, 0x03, 0x04, 0x05, 0x06, 0x07, 0x0C, 0x0D, 0x0E, 0x0F, 0x10, 0x11, 0x13, 0x15,
                                  0x1C, 0x1F, 0x20}));
  EXPECT_EQ(supported_parameters(from_hex("412080000001")), (std::vector<uint8_t>{0x21, 0x40}));
  EXPECT_EQ(supported_parameters(from_hex("42000080000000")), (std::vector<uint8_t>{0x01}));
  EXPECT_TRUE(supported_parameters(from_hex("4100BE1FA8")).empty());
  EXPECT_TRUE(supported_parameters(from_hex("410CBE1FA813")).empty());
}

TEST(ReadingsTest, CodesHaveTheirLetters) {
  EXPECT_EQ(code_of(0x0301), "P0301");
  EXPECT_EQ(code_of(0x1514), "P1514");
  EXPECT_EQ(code_of(0x4123), "C0123");
  EXPECT_EQ(code_of(0x9234), "B1234");
  EXPECT_EQ(code_of(0xC100), "U0100");
  EXPECT_EQ(code_of(0xFFFF), "U3FFF");
}

// Recorded: CAN with a count, J1850 without one.
TEST(ReadingsTest, CodesWithAndWithoutACount) {
  using texts = std::vector<std::string>;
  EXPECT_EQ(codes_of(from_hex("43040102011301230222"), true), (texts{"P0102", "P0113", "P0123", "P0222"}));
  EXPECT_EQ(codes_of(from_hex("43010211201220"), false), (texts{"P0102", "P1120", "P1220"}));
  EXPECT_EQ(codes_of(from_hex("43151415150000"), false), (texts{"P1514", "P1515"}));
  EXPECT_EQ(codes_of(from_hex("4300"), true), texts{});
  EXPECT_EQ(codes_of(from_hex("43000000000000"), false), texts{});
  EXPECT_EQ(codes_of(from_hex("47010301"), true), texts{"P0301"});
  EXPECT_EQ(codes_of(from_hex("4A010301AAAAAA"), true), texts{"P0301"}); // padding of any kind
  EXPECT_EQ(codes_of(from_hex("4302030103"), true), texts{"P0301"});     // the end was lost
  EXPECT_EQ(codes_of(from_hex("43013300000000"), true), texts{"P0133"}); // without a count, which is wrong there
  EXPECT_EQ(codes_of(from_hex("43030100000000"), true), texts{"P0301"});
  EXPECT_EQ(codes_of(from_hex("43013301710000"), true), (texts{"P0133", "P0171"}));
  EXPECT_EQ(codes_of(from_hex("43000000000000"), true), texts{});
  EXPECT_EQ(codes_of(from_hex("4300AAAAAAAAAA"), true), texts{}); // no code, and padding
  EXPECT_EQ(codes_of(from_hex("410C1AF8"), true), texts{});
  EXPECT_EQ(codes_of({}, true), texts{});
}

TEST(ReadingsTest, ReadinessOfSparkAndDiesel) {
  const auto spark = readiness_of(from_hex("410181076504"));
  ASSERT_TRUE(spark);
  EXPECT_TRUE(spark->lamp);
  EXPECT_EQ(spark->codes, 1u);
  EXPECT_FALSE(spark->diesel);
  for (const auto& x : spark->monitors)
    EXPECT_EQ(x.ready, x.monitor != "evaporative_system") << x.monitor;
  EXPECT_EQ(spark->monitors.size(), 7u);

  const auto diesel = readiness_of(from_hex("4101000EEB40"));
  ASSERT_TRUE(diesel);
  EXPECT_FALSE(diesel->lamp);
  EXPECT_TRUE(diesel->diesel);
  std::map<std::string, bool> monitors;
  for (const auto& x : diesel->monitors)
    monitors.emplace(x.monitor, x.ready);
  EXPECT_EQ(monitors, (std::map<std::string, bool>{{"fuel_system", true},
                                                   {"components", true},
                                                   {"hydrocarbon_catalyst", true},
                                                   {"nox_aftertreatment", true},
                                                   {"boost_pressure", true},
                                                   {"exhaust_gas_sensor", true},
                                                   {"particulate_filter", false},
                                                   {"egr_or_valve_timing", true}}));

  const auto drive = readiness_of(from_hex("4141FF110000"));
  ASSERT_TRUE(drive);
  EXPECT_FALSE(drive->lamp); // reserved there
  EXPECT_EQ(drive->codes, 0u);
  ASSERT_EQ(drive->monitors.size(), 1u);
  EXPECT_FALSE(drive->monitors[0].ready);

  EXPECT_FALSE(readiness_of(from_hex("4101810765")));
  EXPECT_FALSE(readiness_of(from_hex("410C81076504")));
}

TEST(ReadingsTest, TheVehiclesNumberOnEveryBus) {
  EXPECT_EQ(text_of_information(from_hex("4902013144344750303052353542313233343536")), "1D4GP00R55B123456");
  EXPECT_EQ(text_of_information(from_hex("490201000000314902024434475049020330305235490204354231324902053334"
                                         "3536")),
            "1D4GP00R55B123456");
  EXPECT_EQ(text_of_information(from_hex("4902010000003144344750303052353542313233343536")), "1D4GP00R55B123456");
  EXPECT_TRUE(is_vin("1D4GP00R55B123456"));
  EXPECT_FALSE(is_vin("1D4GP00R55B12345"));
  EXPECT_FALSE(is_vin("1D4GP00R55B12345O"));
  EXPECT_FALSE(is_vin("1d4gp00r55b123456"));
}

TEST(ReadingsTest, CalibrationsOfAUnit) {
  using texts = std::vector<std::string>;
  // Recorded; the last byte is padding.
  EXPECT_EQ(texts_of_information(from_hex("4904013536303238393439414300000000000031")), texts{"56028949AC"});
  EXPECT_EQ(texts_of_information(from_hex("4904024142433100000000000000000000000041424332000000000000000000000000")),
            (texts{"ABC1", "ABC2"}));
  EXPECT_EQ(texts_of_information(from_hex("4906021791BC820000000A")), (texts{"1791BC82", "0000000A"}));
  EXPECT_EQ(texts_of_information(from_hex("490A0145434D002D456E67696E65436F6E74726F6C0000")),
            texts{"ECM-EngineControl"});
  EXPECT_EQ(texts_of_information(from_hex("490201000000000000000000000000000000000000")), texts{});
  EXPECT_EQ(texts_of_information(from_hex("4902013144340150303052353542313233343536")), texts{}); // no text
  EXPECT_EQ(texts_of_information(from_hex("490055000000")), texts{});
  EXPECT_EQ(texts_of_information(from_hex("7F0912")), texts{});
}

TEST(ReadingsTest, RefusalsSayWhy) {
  EXPECT_EQ(refusal_of(from_hex("7F0422")), "conditions not correct: turn the ignition on and the engine off");
  EXPECT_EQ(refusal_of(from_hex("7F0112")), "the ECU does not support this sub-function");
  EXPECT_EQ(refusal_of(from_hex("7F01E5")), "the ECU sent negative response code E5");
  EXPECT_EQ(refusal_of(from_hex("7F0478")), ""); // asks for time
  EXPECT_EQ(refusal_of(from_hex("44")), "");
  EXPECT_EQ(refusal_of(from_hex("7F04")), "");
}

// Whatever comes, no function reads behind its end.
TEST(ReadingsTest, NoBytesAreTooStrange) {
  std::mt19937 random{9};
  for (int i = 0; i < 50'000; ++i) {
    bytes message;
    for (auto size = random() % 40; size > 0; --size)
      message.push_back(static_cast<uint8_t>(random()));
    if (!message.empty())
      message[0] = std::initializer_list<uint8_t>{0x41, 0x42, 0x43, 0x47, 0x49, 0x4A, 0x7F}.begin()[random() % 7];
    readings_of(message);
    codes_of(message, i % 2 == 0);
    readiness_of(message);
    supported_parameters(message);
    refusal_of(message);
    separate_answers(message, {0x04, 0x05, 0x06, 0x07, 0x0C, 0x0D});
    for (const auto c : text_of_information(message))
      ASSERT_TRUE(c >= 0x20 && c <= 0x7E);
  }
}

} // namespace overwatch::vehicles
