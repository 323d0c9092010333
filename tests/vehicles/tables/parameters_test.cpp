#include "runtime/vehicles/tables/parameters.hpp"

#include "runtime/vehicles/protocol/readings.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <set>

namespace overwatch::vehicles {

TEST(ParametersTest, NamesAreWordsAndMeanOneReading) {
  std::set<std::string> seen;
  for (const auto& x : parameter_table())
    for (const auto& reading : x.fields) {
      EXPECT_TRUE(seen.insert(reading.name).second) << reading.name;
      EXPECT_TRUE(std::all_of(reading.name.begin(), reading.name.end(),
                              [](char c) { return std::islower(c) != 0 || std::isdigit(c) != 0 || c == '_'; }))
        << reading.name;
      // Else `0c` or `010c` could be a name.
      EXPECT_GT(reading.name.size(), 3u) << reading.name;
    }
  EXPECT_GT(seen.size(), 500u);
}

TEST(ParametersTest, EachIsThereOnceAndDescribed) {
  int last = -1;
  for (const auto& x : parameters()) {
    EXPECT_GT(x.id, last);
    last = x.id;
    EXPECT_FALSE(x.name.empty());
    EXPECT_FALSE(x.description.empty()) << x.name;
    EXPECT_NE(x.description.back(), '.') << x.description;
  }
}

// What service 01 had in the years of most vehicles has no gap.
TEST(ParametersTest, AllOfTheOldOnesAreThere) {
  for (int id = 0; id <= 0xAC; ++id)
    EXPECT_NE(fields_of(static_cast<uint8_t>(id)), nullptr) << id;
}

TEST(ParametersTest, FieldsThatDependOnTheFirstByteStandBehindIt) {
  for (const auto& x : parameter_table())
    for (const auto& reading : x.fields) {
      EXPECT_TRUE(reading.present_bit < 0 || reading.first > 0 || reading.bits != 0) << reading.name;
      EXPECT_LE(reading.size, 4) << reading.name;
      EXPECT_LE(reading.low + reading.bits, 8) << reading.name;
      EXPECT_GT(reading.how.divide, 0) << reading.name;
    }
}

TEST(ParametersTest, AreFoundByNameAndId) {
  ASSERT_NE(find_parameter("engine_rpm"), nullptr);
  EXPECT_EQ(find_parameter("engine_rpm")->id, 0x0C);
  EXPECT_EQ(find_parameter("engine_rpm")->unit, "rpm");
  EXPECT_EQ(find_parameter("0C"), find_parameter("engine_rpm"));
  EXPECT_EQ(find_parameter("010c"), find_parameter("engine_rpm"));
  EXPECT_EQ(find_parameter("oxygen_sensor_2_fuel_trim")->id, 0x15); // not the first of its parameter
  EXPECT_EQ(find_parameter("stored_codes")->id, 0x01);
  EXPECT_EQ(find_parameter("engine"), nullptr);
  EXPECT_EQ(find_parameter(""), nullptr);
  EXPECT_EQ(find_parameter("020C"), nullptr);
  EXPECT_EQ(find_parameter("FF"), nullptr);
}

// The names that reports and configurations are written with.
TEST(ParametersTest, TheUsualNamesStay) {
  const std::map<std::string, uint8_t> usual{{"engine_load", 0x04},
                                             {"coolant_temp", 0x05},
                                             {"short_fuel_trim_1", 0x06},
                                             {"long_fuel_trim_1", 0x07},
                                             {"fuel_pressure", 0x0A},
                                             {"intake_pressure", 0x0B},
                                             {"engine_rpm", 0x0C},
                                             {"vehicle_speed", 0x0D},
                                             {"timing_advance", 0x0E},
                                             {"intake_temp", 0x0F},
                                             {"mass_air_flow", 0x10},
                                             {"throttle_position", 0x11},
                                             {"run_time", 0x1F},
                                             {"distance_with_lamp", 0x21},
                                             {"fuel_level", 0x2F},
                                             {"barometric_pressure", 0x33},
                                             {"module_voltage", 0x42},
                                             {"ambient_temp", 0x46},
                                             {"fuel_type", 0x51},
                                             {"oil_temp", 0x5C},
                                             {"fuel_rate", 0x5E},
                                             {"odometer", 0xA6},
                                             {"hybrid_battery_charge", 0x5B}};
  for (const auto& [name, id] : usual) {
    ASSERT_NE(find_parameter(name), nullptr) << name;
    EXPECT_EQ(find_parameter(name)->id, id) << name;
  }
}

} // namespace overwatch::vehicles
