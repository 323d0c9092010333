#include "runtime/vehicles/protocol/memory.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <gmock/gmock.h>

using namespace overwatch::vehicles;
using testing::ElementsAre;
using testing::IsEmpty;

TEST(VehicleMemoryTest, IsReadAsItWasWritten) {
  vehicle_memory x;
  x.protocol = "ISO 15765-4 (CAN 29/500)";
  x.vin = "1D4GP00R55B123456";
  x.units = {0x18DAF110, 0x18DAF118};
  x.parameters = {{0x18DAF110, {0x0C, 0x0D, 0xA6}}, {0x18DAF118, {}}};
  x.one_by_one = true;
  const auto json = to_json(x);
  EXPECT_EQ(boost::json::serialize(json),
            R"x({"protocol":"ISO 15765-4 (CAN 29/500)","vin":"1D4GP00R55B123456","units":["18DAF110","18DAF118"],)x"
            R"x("parameters":{"18DAF110":["0C","0D","A6"],"18DAF118":[]},"one_by_one":true})x");
  const auto back = memory_of(json);
  EXPECT_EQ(back.protocol, x.protocol);
  EXPECT_EQ(back.vin, x.vin);
  EXPECT_EQ(back.units, x.units);
  EXPECT_EQ(back.parameters, x.parameters);
  EXPECT_TRUE(back.one_by_one);
}

TEST(VehicleMemoryTest, WhatIsNotKnownIsAbsent) { EXPECT_EQ(boost::json::serialize(to_json({})), "{}"); }

TEST(VehicleMemoryTest, WhatCannotBeReadIsNotKnown) {
  for (const auto* text : {"null", "[]", "{}", R"({"units": 7, "parameters": [1], "vin": {}, "one_by_one": "yes"})"}) {
    const auto x = memory_of(boost::json::parse(text));
    EXPECT_THAT(x.units, IsEmpty()) << text;
    EXPECT_THAT(x.parameters, IsEmpty()) << text;
    EXPECT_FALSE(x.one_by_one) << text;
  }
  const auto x =
    memory_of(boost::json::parse(R"({"units": ["7E8", "x", "", 3], "parameters": {"7E8": ["0C", "100"]}})"));
  EXPECT_THAT(x.units, ElementsAre(0x7E8U));
  EXPECT_THAT(x.parameters.at(0x7E8), ElementsAre(0x0C));
}
