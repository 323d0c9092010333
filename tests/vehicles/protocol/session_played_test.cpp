#include "runtime/vehicles/protocol/session.hpp"

#include "tests/vehicles/played_vehicle.hpp"

#include <boost/json/serialize.hpp>

#include <gmock/gmock.h>

/// Sessions through a whole ELM327, with what its way does to answers.
namespace overwatch::vehicles {

namespace {

using testing::HasSubstr;

constexpr auto misfiring_van = R"(
vehicle: a van with two control units
protocol: 6
volts: 12.4
pace: 1 ms
search: 5 ms

0100 -> 7E8: 41 00 98 18 00 00
  7E9: 41 00 00 08 00 00
0101 -> 7E8: 41 01 85 07 65 04
0104 -> 7E8: 41 04 00
0105 -> 7E8: 41 05 7B
010C -> 7E8: 41 0C 00 00
010D -> 7E8: 41 0D 00
  7E9: 41 0D 00
03 -> 7E8: 43 04 01 02 01 13 01 23 02 22
  7E9: 43 01 07 00
07 -> 7E8: 47 00
0902 -> 7E8: 49 02 01 31 44 34 47 50 30 30 52 35 35 42 31 32 33 34 35 36
04 -> 7E8: 44
  7E9: 7F 04 22
0A -> 7E8: 4A 01 01 02

[after 04]
03 -> 7E8: 43 00
  7E9: 43 01 07 00
)";

boost::json::object diagnose(const std::string& adapter) {
  vehicle_memory memory;
  return session{make_channel(adapter, {}), memory, {}}.diagnose();
}

std::string codes_in(const boost::json::object& x) {
  std::string result;
  for (const auto& code : x.at("diagnostic_codes").as_array()) {
    result += std::string{code.at("unit").as_string()} + ":" + code.at("code").as_string().c_str() + " ";
  }
  return result;
}

} // namespace

TEST(PlayedSessionTest, ReadsAllCodesOfAllUnits) {
  const played_vehicle van{misfiring_van};
  const auto x = diagnose(van.adapter());
  ASSERT_EQ(x.at("connection_status"), "connected") << boost::json::serialize(x);
  EXPECT_EQ(codes_in(x), "7E8:P0102 7E8:P0113 7E8:P0123 7E8:P0222 7E9:P0700 ");
  EXPECT_EQ(x.at("vin"), "1D4GP00R55B123456");
  EXPECT_EQ(x.at("live_data").at("coolant_temp").to_number<double>(), 83);
  EXPECT_EQ(x.at("battery_voltage").to_number<double>(), 12.4);
  EXPECT_EQ(van.count("04"), 0U);
}

TEST(PlayedSessionTest, ReadsAVehicleFromBeforeCan) {
  const played_vehicle sedan{R"(
protocol: 2
volts: 12.4
pace: 1 ms
search: 5 ms
0100 -> 10: 41 00 98 18 00 00
0101 -> 10: 41 01 85 07 65 04
010C -> 10: 41 0C 0C 80
03 -> 10: 43 01 02 11 20 12 20
  10: 43 15 14 15 15 00 00
)"};
  const auto x = diagnose(sedan.adapter());
  ASSERT_EQ(x.at("connection_status"), "connected") << boost::json::serialize(x);
  EXPECT_EQ(codes_in(x), "10:P0102 10:P1120 10:P1220 10:P1514 10:P1515 ");
  EXPECT_EQ(x.at("live_data").at("engine_rpm").to_number<double>(), 800);
}

TEST(PlayedSessionTest, ClearsOnce) {
  const played_vehicle van{misfiring_van};
  vehicle_memory memory;
  const auto x = session{make_channel(van.adapter(), {}), memory, {}}.clear();
  EXPECT_EQ(van.count("04"), 1U);
  EXPECT_THAT(x.problem, HasSubstr("7E9 refused"));
  EXPECT_EQ(codes_in(x.result), "7E9:P0700 ");
  EXPECT_EQ(x.result.at("permanent_codes").as_array().size(), 1U);
}

TEST(PlayedSessionTest, NobodyAtTheAddressIsNoAdapter) {
  std::string free_port;
  {
    const played_vehicle gone{"volts: 12\n"};
    free_port = gone.adapter();
  }
  const auto x = diagnose(free_port);
  EXPECT_EQ(x.at("connection_status"), "no adapter");
  EXPECT_FALSE(std::string{x.at("problem").as_string()}.empty());
}

} // namespace overwatch::vehicles
