#include "config/vehicles/vehicle_adapter.hpp"

#include <gtest/gtest.h>

using namespace overwatch::vehicles;

TEST(VehicleAdapterTest, EachFormIsRead) {
  auto wifi = parse_adapter("tcp:192.168.0.10:35001");
  ASSERT_TRUE(wifi);
  EXPECT_EQ(wifi->place, "192.168.0.10");
  EXPECT_EQ(wifi->port, 35001);
  auto serial = parse_adapter("serial:/dev/ttyUSB0?baud=115200");
  ASSERT_TRUE(serial);
  EXPECT_EQ(serial->by, adapter_address::medium::serial);
  EXPECT_EQ(serial->place, "/dev/ttyUSB0");
  EXPECT_EQ(serial->baud, 115'200u);
  auto bluetooth = parse_adapter("bluetooth:00:1d:a5:68:98:8b?channel=2");
  ASSERT_TRUE(bluetooth);
  EXPECT_EQ(bluetooth->place, "00:1D:A5:68:98:8B");
  EXPECT_EQ(bluetooth->channel, 2u);
  auto can = parse_adapter("can:can0");
  ASSERT_TRUE(can);
  EXPECT_EQ(can->place, "can0");
}

TEST(VehicleAdapterTest, OneAdapterHasOneName) {
  EXPECT_EQ(normal_adapter("/dev/ttyUSB0"), normal_adapter("serial:/dev/ttyUSB0?baud=9600"));
  EXPECT_EQ(normal_adapter("tcp:Localhost"), "tcp:127.0.0.1:35000");
  EXPECT_EQ(normal_adapter("TCP:[::1]:35000"), "tcp:[::1]:35000");
  EXPECT_EQ(normal_adapter("bluetooth:aa-bb-cc-dd-ee-ff"), "bluetooth:AA:BB:CC:DD:EE:FF");
  EXPECT_NE(normal_adapter("tcp:a:1"), normal_adapter("tcp:a:2"));
  EXPECT_NE(normal_adapter("can:can0"), normal_adapter("can:CAN0")) << "names of interfaces have a case";
  for (const auto* address : {"tcp:[::1]", "/dev/ttyUSB0", "bluetooth:aa:bb:cc:dd:ee:ff", "can:vcan0"})
    EXPECT_EQ(normal_adapter(normal_adapter(address)), normal_adapter(address));
}

TEST(VehicleAdapterTest, AProtocolCanBeChosen) {
  EXPECT_EQ(parse_adapter("tcp:a:1").value().protocol, 0u);
  EXPECT_EQ(parse_adapter("tcp:a:1?protocol=auto").value().protocol, 0u);
  EXPECT_EQ(parse_adapter("tcp:a?protocol=6").value().protocol, 6u);
  EXPECT_EQ(parse_adapter("bluetooth:00:1D:A5:68:98:8B?protocol=1&channel=2").value().protocol, 1u);
  const auto serial = parse_adapter("/dev/ttyUSB0?baud=9600&protocol=3").value();
  EXPECT_EQ(serial.place, "/dev/ttyUSB0");
  EXPECT_EQ(serial.baud, 9600u);
  EXPECT_EQ(serial.protocol, 3u);
  EXPECT_EQ(normal_adapter("tcp:[::1]:2?protocol=9"), "tcp:[::1]:2");
  EXPECT_NE(fault_of_adapter("tcp:a?protocol=10").find("3 (ISO 9141-2)"), std::string::npos);
  for (const auto* address : {"tcp:a?", "tcp:a?protocol", "tcp:a?protocol=", "tcp:a?protocol=6&", "tcp:a?baud=9600",
                              "tcp:?protocol=6", "/dev/ttyUSB0?channel=1", "can:can0?protocol=6"})
    EXPECT_FALSE(parse_adapter(address)) << address;
}

TEST(VehicleAdapterTest, WhatIsWrongIsSaidWithTheWayOut) {
  for (const auto* address : {"",
                              "usb",
                              "udp:a:1",
                              "tcp:",
                              "tcp::35000",
                              "tcp:a:0",
                              "tcp:a:65536",
                              "tcp:a:b",
                              "tcp:::1:35000",
                              "tcp:[::1",
                              "tcp:[::1]35000",
                              "serial:",
                              "serial:ttyUSB0",
                              "/",
                              "/dev/ttyUSB0?baud=fast",
                              "/dev/ttyUSB0?speed=1",
                              "/dev/ttyUSB0?baud=0",
                              "bluetooth:00:1D",
                              "bluetooth:00:1D:A5:68:98:8G",
                              "can:",
                              "can:an-interface-too-long",
                              "can:../x",
                              "tcp:a b:1",
                              "tcp:a:1\n"}) {
    EXPECT_FALSE(parse_adapter(address)) << address;
    EXPECT_FALSE(fault_of_adapter(address).empty()) << address;
    EXPECT_EQ(normal_adapter(address), address);
  }
  EXPECT_EQ(fault_of_adapter("tcp:a:1"), "");
}
