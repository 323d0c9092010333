#include "runtime/vehicles/adapters/can_channel.hpp"
#include "runtime/vehicles/protocol/uds_channel.hpp"
#include "tests/vehicles/can/played_units.hpp"

#include <gtest/gtest.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>

namespace overwatch::vehicles {

namespace {

using std::chrono::milliseconds;

const bytes announced{0x41, 0x00, 0x98, 0x18, 0x80, 0x01};
const std::string vehicle_number = "1D4GP00R55B123456";

bytes vin_message() {
  bytes result{0x49, 0x02, 0x01};
  result.insert(result.end(), vehicle_number.begin(), vehicle_number.end());
  return result;
}

played_unit engine() {
  return {0x7E8,
          {{{0x01, 0x00}, {{announced}}},
           {{0x01, 0x0C}, {{{0x41, 0x0C, 0x1A, 0xF8}}}},
           {{0x01, 0x0D}, {{{0x41, 0x0D, 0x00}, milliseconds{400}}}},
           {{0x03}, {{{0x43, 0x04, 0x01, 0x02, 0x01, 0x13, 0x01, 0x23, 0x02, 0x22}}}},
           {{0x09, 0x02}, {{vin_message()}}},
           {{0x04}, {{{0x7F, 0x04, 0x78}}, {{0x44}, milliseconds{1500}}}}}};
}

played_unit gearbox() {
  return {0x7E9,
          {{{0x01, 0x00}, {{{0x41, 0x00, 0x80, 0x00, 0x00, 0x01}, milliseconds{40}}}}, {{0x03}, {{{0x43, 0x00}}}}}};
}

answers ask_can(channel& to, const bytes& message) { return to.ask({message, {}, {}, 0}); }

bool set_up(const std::string& interface, bool up) {
  owned_fd socket{::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  ifreq request{};
  std::strncpy(request.ifr_name, interface.c_str(), sizeof(request.ifr_name) - 1);
  if (::ioctl(socket.get(), SIOCGIFFLAGS, &request) != 0)
    return false;
  request.ifr_flags = static_cast<short>(up ? request.ifr_flags | IFF_UP : request.ifr_flags & ~IFF_UP);
  return ::ioctl(socket.get(), SIOCSIFFLAGS, &request) == 0;
}

} // namespace

/// Needs `vcan0`, a virtual CAN bus: `run.sh` has one.
class CanChannelTest : public ::testing::Test {
protected:
  void SetUp() override {
    if (::if_nametoindex("vcan0") == 0)
      GTEST_SKIP() << "there is no virtual CAN bus `vcan0` here: tests/vehicles/can/run.sh boots a kernel that has one";
    to = make_can_channel("vcan0", {});
  }

  std::unique_ptr<channel> to;
};

TEST_F(CanChannelTest, FindsAllUnits) {
  played_units units{"vcan0", {engine(), gearbox()}};
  const auto found = to->connect("");
  ASSERT_EQ(found.state, connection::connected) << found.problem;
  ASSERT_EQ(found.units.size(), 2u);
  EXPECT_EQ(found.units[0].unit, 0x7E8u);
  EXPECT_EQ(found.units[0].message, announced);
  EXPECT_EQ(found.units[1].unit, 0x7E9u);
  EXPECT_EQ(to->adapter(), "vcan0");
  EXPECT_EQ(to->protocol(), "ISO 15765-4 (CAN 11)");
  EXPECT_FALSE(to->volts());
}

TEST_F(CanChannelTest, FindsUnitsWithLongAddresses) {
  auto first = engine();
  first.address = 0x18DAF110;
  auto second = gearbox();
  second.address = 0x18DAF11D;
  played_units units{"vcan0", {first, second}};
  ASSERT_EQ(to->connect("").state, connection::connected);
  EXPECT_EQ(to->protocol(), "ISO 15765-4 (CAN 29)");
  const auto said = ask_can(*to, {0x09, 0x02});
  ASSERT_EQ(said.units.size(), 1u);
  EXPECT_EQ(said.units[0].unit, 0x18DAF110u);
  EXPECT_EQ(said.units[0].message, vin_message());
  // Next time it begins there.
  const auto before = units.questions().size();
  ASSERT_EQ(to->connect(to->protocol()).state, connection::connected);
  EXPECT_EQ(units.questions().at(before).first, 0x18DB33F1u);
}

TEST_F(CanChannelTest, PutsLongMessagesOfSeveralUnitsTogether) {
  auto other = gearbox();
  other.answers[{0x09, 0x02}] = {{vin_message()}};
  played_units units{"vcan0", {engine(), other}};
  ASSERT_EQ(to->connect("").state, connection::connected);
  const auto said = ask_can(*to, {0x09, 0x02});
  ASSERT_EQ(said.units.size(), 2u);
  EXPECT_EQ(said.units[0].message, vin_message());
  EXPECT_EQ(said.units[1].message, vin_message());
  const auto codes = ask_can(*to, {0x03});
  ASSERT_EQ(codes.units.size(), 2u);
  EXPECT_EQ(codes.units[0].message.size(), 10u);
  EXPECT_EQ(codes.units[1].message, (bytes{0x43, 0x00}));
}

TEST_F(CanChannelTest, AsksOneUnitAlone) {
  played_units units{"vcan0", {engine(), gearbox()}};
  ASSERT_EQ(to->connect("").state, connection::connected);
  const auto said = to->ask({{0x03}, 0x7E9, {}, 0});
  ASSERT_EQ(said.units.size(), 1u);
  EXPECT_EQ(said.units[0].unit, 0x7E9u);
  EXPECT_EQ(units.questions().back().first, 0x7E1u);
}

TEST_F(CanChannelTest, AskedForTimeItWaits) {
  played_units units{"vcan0", {engine()}};
  ASSERT_EQ(to->connect("").state, connection::connected);
  const auto said = ask_can(*to, {0x04});
  ASSERT_EQ(said.units.size(), 1u);
  EXPECT_EQ(said.units[0].message, bytes{0x44});
}

TEST_F(CanChannelTest, ALateAnswerIsNotThatOfTheNextQuestion) {
  played_units units{"vcan0", {engine()}};
  ASSERT_EQ(to->connect("").state, connection::connected);
  EXPECT_TRUE(ask_can(*to, {0x01, 0x0D}).units.empty());
  const auto said = to->ask({{0x01, 0x0C}, {}, milliseconds{500}, 0});
  ASSERT_EQ(said.units.size(), 1u);
  EXPECT_EQ(said.units[0].message, (bytes{0x41, 0x0C, 0x1A, 0xF8}));
}

TEST_F(CanChannelTest, AMessageWithALostPartIsAskedForAgain) {
  auto unit = engine();
  unit.answers[{0x09, 0x02}][0].lost_part = 1;
  played_units units{"vcan0", {unit}};
  ASSERT_EQ(to->connect("").state, connection::connected);
  const auto said = ask_can(*to, {0x09, 0x02});
  ASSERT_EQ(said.units.size(), 1u);
  EXPECT_EQ(said.units[0].message, vin_message());
}

TEST_F(CanChannelTest, NothingIsClearedTwice) {
  auto unit = engine();
  unit.answers[{0x04}] = {
    {bytes(20, 0x44), milliseconds{0}, 1}}; // no unit says so much, but one that did would not be asked again
  played_units units{"vcan0", {unit}};
  ASSERT_EQ(to->connect("").state, connection::connected);
  EXPECT_TRUE(ask_can(*to, {0x04}).units.empty());
  const auto all = units.questions();
  EXPECT_EQ(std::count_if(all.begin(), all.end(), [](const auto& x) { return x.second == bytes{0x04}; }), 1);
}

TEST_F(CanChannelTest, AUnitThatSpeaksUpLaterIsHeardWhole) {
  played_unit late{0x7EB, {{{0x09, 0x02}, {{vin_message()}}}}};
  played_units units{"vcan0", {engine(), late}};
  ASSERT_EQ(to->connect("").state, connection::connected);
  const auto said = ask_can(*to, {0x09, 0x02});
  ASSERT_EQ(said.units.size(), 2u);
  EXPECT_EQ(said.units[1].unit, 0x7EBu);
  EXPECT_EQ(said.units[1].message, vin_message());
}

TEST_F(CanChannelTest, LongQuestionsGoToEachUnit) {
  const bytes question{0x22, 0xF4, 0x04, 0xF4, 0x05, 0xF4, 0x0C, 0xF4, 0x0D};
  auto unit = engine();
  unit.answers[question] = {{{0x62, 0xF4, 0x04, 0x00}}};
  played_units units{"vcan0", {unit, gearbox()}};
  ASSERT_EQ(to->connect("").state, connection::connected);
  const auto said = ask_can(*to, question);
  ASSERT_EQ(said.units.size(), 1u);
  EXPECT_EQ(said.units[0].unit, 0x7E8u);
}

TEST_F(CanChannelTest, NobodyThereIsSaid) {
  const auto found = to->connect("");
  EXPECT_EQ(found.state, connection::no_answer);
  EXPECT_NE(found.problem.find("ignition"), std::string::npos) << found.problem;
  EXPECT_EQ(ask_can(*to, {0x03}).state, connection::lost);
}

TEST_F(CanChannelTest, UnitsThatFallSilentAreLost) {
  played_units units{"vcan0", {engine()}};
  ASSERT_EQ(to->connect("").state, connection::connected);
  EXPECT_EQ(ask_can(*to, {0x0A}).state, connection::connected) << "has nothing to say, but is there";
  units.fall_silent();
  auto state = connection::connected;
  for (int i = 0; i < 20 && state == connection::connected; ++i)
    state = ask_can(*to, {0x01, 0x0C}).state;
  EXPECT_EQ(state, connection::lost);
}

TEST_F(CanChannelTest, AnInterfaceThatGoesDownIsSaid) {
  played_units units{"vcan0", {engine()}};
  ASSERT_EQ(to->connect("").state, connection::connected);
  if (!set_up("vcan0", false))
    GTEST_SKIP() << "only root can take an interface down";
  const auto lost = ask_can(*to, {0x01, 0x0C});
  const auto again = to->connect("");
  ASSERT_TRUE(set_up("vcan0", true));
  EXPECT_EQ(lost.state, connection::lost);
  EXPECT_NE(lost.problem.find("ip link set vcan0 up"), std::string::npos) << lost.problem;
  EXPECT_EQ(again.state, connection::no_adapter);
  EXPECT_NE(again.problem.find("ip link set vcan0 up"), std::string::npos) << again.problem;
  EXPECT_EQ(to->connect("").state, connection::connected);
}

TEST_F(CanChannelTest, StopsWhenTold) {
  played_units units{"vcan0", {engine()}};
  int left = 3;
  const auto found = make_can_channel("vcan0", [&] { return --left < 0; })->connect("CAN 29");
  EXPECT_EQ(found.state, connection::stopped);
}

TEST_F(CanChannelTest, SaysLinesAsTheyAre) {
  played_units units{"vcan0", {engine(), gearbox()}};
  ASSERT_EQ(to->connect("").state, connection::connected);
  EXPECT_EQ(to->raw("01 0C"), "7E8 41 0C 1A F8");
  EXPECT_EQ(to->raw("03"), "7E8 43 04 01 02 01 13 01 23 02 22\n7E9 43 00");
  EXPECT_EQ(to->raw("015B"), "NO DATA");
  EXPECT_EQ(to->raw("ATRV"), "?");
  EXPECT_EQ(to->raw(""), "?");
}

TEST_F(CanChannelTest, FindsVehiclesThatSpeakOnlyUds) {
  bytes vin{0x62, 0xF8, 0x02};
  vin.insert(vin.end(), vehicle_number.begin(), vehicle_number.end());
  played_unit unit{0x18DAF15A,
                   {{{0x22, 0xF8, 0x10}, {{{0x62, 0xF8, 0x10, 0x01}}}},
                    {{0x22, 0xF4, 0x46}, {{{0x62, 0xF4, 0x46, 0x44}}}},
                    {{0x22, 0xF8, 0x02}, {{vin}}}}};
  played_units units{"vcan0", {unit}};
  auto uds = with_uds(std::move(to));
  ASSERT_EQ(uds->connect("").state, connection::connected);
  EXPECT_EQ(uds->protocol(), "ISO 15765-4 (CAN 29), J1979-2");
  const auto air = ask_can(*uds, {0x01, 0x46});
  ASSERT_EQ(air.units.size(), 1u);
  EXPECT_EQ(air.units[0].message, (bytes{0x41, 0x46, 0x44}));
  const auto said = ask_can(*uds, {0x09, 0x02});
  ASSERT_EQ(said.units.size(), 1u);
  EXPECT_EQ(said.units[0].message, vin_message());
}

// On every machine: whether its kernel has no CAN or only not this interface, somebody is told what to do.
TEST(CanInterfaceTest, AMissingOneIsSaidWithTheWayOut) {
  const auto found = make_can_channel("can99", {})->connect("");
  EXPECT_EQ(found.state, connection::no_adapter);
  EXPECT_TRUE(found.problem.find("modprobe") != std::string::npos ||
              found.problem.find("ip -br link") != std::string::npos)
    << found.problem;
}

TEST(CanInterfaceTest, AnotherKindOfInterfaceIsNone) {
  EXPECT_EQ(make_can_channel("lo", {})->connect("").state, connection::no_adapter);
  EXPECT_EQ(make_can_channel(std::string(100, 'x'), {})->connect("").state, connection::no_adapter);
}

} // namespace overwatch::vehicles
