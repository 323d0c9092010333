#include "tests/vehicles/adapters/elm_played_adapter.hpp"

#include "runtime/vehicles/adapters/elm_answer.hpp"

using namespace overwatch::vehicles;
using namespace std::chrono_literals;

namespace {

constexpr auto car = "protocol: 6\n"
                     "volts: 14.1\n"
                     "0100 -> 7E8: 41 00 BE 3E B8 11\n"
                     "  7E9: 41 00 80 00 00 01\n"
                     "010C -> 7E8: 41 0C 1A F8\n"
                     "0902 -> 7E8: 49 02 01 31 44 34 47 50 30 30 52 35 35 42 31 32 33 34 35 36\n";

std::string with(const std::string& more) { return car + more; }

// `7E8 410C1AF8`, or the state and what is said of it.
std::string text_of(const answers& x) {
  std::string out;
  for (const auto& unit : x.units) {
    char address[16];
    std::snprintf(address, sizeof(address), "%X ", unit.unit);
    out += (out.empty() ? "" : ", ") + std::string{address} + hex_text(unit.message);
  }
  if (x.state != connection::connected)
    EXPECT_FALSE(x.problem.empty());
  return x.state == connection::connected ? out : std::string{name_of(x.state)};
}

std::string ask(channel& to, bytes message, std::optional<uint32_t> unit = {}, uint32_t expected = 0) {
  return text_of(to.ask({std::move(message), unit, 0ms, expected}));
}

std::string ask_rpm(channel& to) { return ask(to, {1, 0x0C}); }

constexpr auto rpm = "7E8 410C1AF8";
constexpr auto both = "7E8 4100BE3EB811, 7E9 410080000001";

} // namespace

TEST(ElmChannelTest, AllUnitsAreFoundAndAsked) {
  elm_played_adapter van{car};
  auto to = van.connect();
  EXPECT_EQ(text_of(to->connect("")), both);
  EXPECT_EQ(to->adapter(), "ELM327 v1.5");
  EXPECT_EQ(to->protocol(), "ISO 15765-4 (CAN 11/500)");
  EXPECT_EQ(to->volts(), 14.1);
  EXPECT_EQ(ask_rpm(*to), rpm);
  EXPECT_EQ(ask(*to, {9, 2}), "7E8 4902013144344750303052353542313233343536");
  EXPECT_EQ(ask(*to, {1, 0}, 0x7E9), "7E9 410080000001");
  EXPECT_EQ(ask(*to, {1, 0x0C}, 0x7E8, 1), rpm);
  EXPECT_EQ(ask(*to, {1, 0x0C}, {}, 1), rpm);
  EXPECT_EQ(ask(*to, {1, 0x0D}), "") << "nobody has anything to say to this";
  to.reset();
  EXPECT_EQ(van.heard.back(), "ATPC");
}

TEST(ElmChannelTest, WhatItLearnedMakesTheNextConversationShort) {
  elm_played_adapter van{std::string{"search: 8 s\n"} + car};
  van.connect()->connect("");
  auto first = van.now;
  EXPECT_EQ(text_of(van.connect()->connect("ISO 15765-4 (CAN 11/500)")), both);
  EXPECT_LT(van.now - first, 2s);
  EXPECT_EQ(text_of(van.connect()->connect("SAE J1850 VPW")), both) << "another vehicle than the last time";
}

TEST(ElmChannelTest, EveryBusIsUnderstood) {
  for (const auto& [number, unit, name] :
       std::vector<std::tuple<std::string, std::string, std::string>>{{"1", "10", "SAE J1850 PWM"},
                                                                      {"2", "10", "SAE J1850 VPW"},
                                                                      {"3", "10", "ISO 9141-2"},
                                                                      {"4", "10", "ISO 14230-4 (KWP 5BAUD)"},
                                                                      {"5", "10", "ISO 14230-4 (KWP FAST)"},
                                                                      {"6", "7E8", "ISO 15765-4 (CAN 11/500)"},
                                                                      {"7", "18DAF110", "ISO 15765-4 (CAN 29/500)"},
                                                                      {"8", "7E8", "ISO 15765-4 (CAN 11/250)"},
                                                                      {"9", "18DAF110", "ISO 15765-4 (CAN 29/250)"}}) {
    elm_played_adapter van{"protocol: " + number + "\n0100 -> " + unit + ": 41 00 BE 3E B8 11\n010C -> " + unit +
                           ": 41 0C 1A F8\n"};
    auto to = van.connect();
    EXPECT_EQ(text_of(to->connect("")), unit + " 4100BE3EB811") << name;
    EXPECT_EQ(to->protocol(), name);
    EXPECT_EQ(ask_rpm(*to), unit + " 410C1AF8") << name;
    EXPECT_EQ(ask(*to, {1, 0x0C}, static_cast<uint32_t>(std::stoul(unit, nullptr, 16))), unit + " 410C1AF8") << name;
  }
}

TEST(ElmChannelTest, AVehicleThatKnowsOnlyTheNewLanguageIsFound) {
  for (const std::string number : {"6", "7"}) {
    const std::string unit = number == "6" ? "7E8" : "18DAF110";
    elm_played_adapter van{"protocol: " + number + "\nvolts: 12.5\n22F810 -> " + unit + ": 62 F8 10 01\n"};
    auto to = van.connect();
    EXPECT_EQ(text_of(to->connect("")), unit + " 62F81001");
    EXPECT_EQ(ask(*to, {0x22, 0xF8, 0x10}), unit + " 62F81001");
  }
}

TEST(ElmChannelTest, WhyNobodyAnswersIsToldApart) {
  elm_played_adapter parked{"protocol: 6\nignition: off\nvolts: 12.3\n"};
  EXPECT_EQ(text_of(parked.connect()->connect("")), "ignition off");
  elm_played_adapter mute{"protocol: 6\nignition: off\nvolts: 14.2\n"};
  EXPECT_EQ(text_of(mute.connect()->connect("")), "no answer");
  elm_played_adapter on_a_desk{"protocol: 6\nvolts: 0.1\n"};
  EXPECT_EQ(text_of(on_a_desk.connect()->connect("")), "no power");
  elm_played_adapter missing{car};
  missing.is_missing = true;
  EXPECT_EQ(text_of(missing.connect()->connect("")), "no adapter");
}

// It takes the connection of a second client, and listens to the first one only.
TEST(ElmChannelTest, ASilentAdapterMayBeInUse) {
  elm_played_adapter busy{"ATZ -> hangs\n"};
  const auto x = busy.connect()->connect("");
  EXPECT_EQ(x.state, connection::no_adapter);
  EXPECT_NE(x.problem.find("no other program or phone is connected to it"), std::string::npos) << x.problem;
}

TEST(ElmChannelTest, AVehicleThatFallsSilentIsLost) {
  elm_played_adapter van{with("[after 60 s]\nignition: off\n")};
  auto to = van.connect();
  to->connect("");
  EXPECT_EQ(ask_rpm(*to), rpm);
  van.now = 61s;
  EXPECT_EQ(ask_rpm(*to), "lost");
}

TEST(ElmChannelTest, FaultsOfTheLineGiveNoWrongValue) {
  for (const std::string fault : {"drops a digit", "doubles a digit", "echoes", "late 3 s", "resets", "hangs", "closes",
                                  "says BUFFER FULL", "says STOPPED", "says DATA ERROR", "says CAN ERROR"}) {
    elm_played_adapter van{"every 3 answers: " + fault + '\n' + car};
    auto to = van.connect();
    EXPECT_EQ(text_of(to->connect("")), both) << fault;
    for (int i = 0; i < 12; ++i)
      EXPECT_EQ(ask_rpm(*to), rpm) << fault << ' ' << i;
  }
}

TEST(ElmChannelTest, AFaultWhileNobodyHasAnythingToSayLosesNoVehicle) {
  for (const std::string fault : {"closes", "hangs", "resets", "drops a digit", "says CAN ERROR"})
    for (int every = 3; every < 12; ++every) {
      elm_played_adapter van{"every " + std::to_string(every) + " answers: " + fault + '\n' + car};
      auto to = van.connect();
      EXPECT_EQ(text_of(to->connect("")), both) << fault << ' ' << every;
      for (int i = 0; i < 12; ++i) {
        EXPECT_EQ(ask(*to, {1, 0x0D}), "") << fault << ' ' << every << ' ' << i;
        EXPECT_EQ(ask_rpm(*to), rpm) << fault << ' ' << every << ' ' << i;
      }
    }
}

TEST(ElmChannelTest, WhicheverCharacterIsLostOrDoubledNoValueIsWrong) {
  const auto vin = "7E8 4902013144344750303052353542313233343536";
  for (const auto in_answers : {true, false})
    for (const auto doubles : {true, false})
      for (size_t at = 0;; ++at) {
        const auto which = std::to_string(at) + (doubles ? " doubled in " : " lost in ") + (in_answers ? "" : "not ") +
                           "what the adapter says";
        elm_played_adapter van{car};
        auto& fault = in_answers ? van.said : van.told;
        fault.at = at;
        fault.doubles = doubles;
        auto to = van.connect();
        EXPECT_EQ(text_of(to->connect("")), both) << which;
        EXPECT_EQ(ask(*to, {1, 0x0C}, 0x7E8), rpm) << which;
        EXPECT_EQ(ask(*to, {9, 2}), vin) << which;
        EXPECT_EQ(to->volts(), 14.1) << which;
        EXPECT_EQ(van.count("04"), 0u) << which;
        if (fault.passed <= at)
          break;
      }
}

TEST(ElmChannelTest, ClonesThatLackCommandsAreUsedAllTheSame) {
  for (const std::string lacks :
       {"ATE0", "ATS0", "ATH1", "ATM0", "ATDPN", "ATDPN ATDP", "ATSH*", "ATAT* ATST*", "ATRV"}) {
    elm_played_adapter van{"lacks: " + lacks + '\n' + car};
    auto to = van.connect();
    auto found = text_of(to->connect(""));
    EXPECT_EQ(found, lacks == "ATH1" ? "0 4100BE3EB811, 0 410080000001" : both) << lacks;
    EXPECT_EQ(ask(*to, {1, 0x0C}, 0x7E8), lacks == "ATH1" ? "0 410C1AF8" : rpm) << lacks;
    EXPECT_EQ(to->volts().has_value(), lacks != "ATRV");
  }
}

TEST(ElmChannelTest, ACommandAfterWhichACloneHangsIsLeftOut) {
  for (const std::string command : {"ATM0", "ATS0", "ATDPN", "ATSH7E0", "ATAT0"}) {
    elm_played_adapter van{with(command + " -> hangs\n0904 -> 7E8: 49 04 00\n")};
    auto to = van.connect();
    EXPECT_EQ(text_of(to->connect("")), both) << command;
    EXPECT_EQ(ask(*to, {1, 0x0C}, 0x7E8), rpm) << command;
    EXPECT_EQ(text_of(to->ask({{9, 4}, {}, 2s, 0})), "7E8 490400") << command;
    const auto before = van.now;
    EXPECT_EQ(ask(*to, {1, 0x0C}, 0x7E8), rpm) << command;
    EXPECT_LT(van.now - before, 1s) << command;
  }
}

TEST(ElmChannelTest, AQuestionAtWhichACloneHangsLosesNoVehicle) {
  for (const std::string answer : {"hangs", "says"}) { // or it shows its prompt, and nothing else
    elm_played_adapter van{with("01AB -> " + answer + '\n')};
    auto to = van.connect();
    EXPECT_EQ(text_of(to->connect("")), both) << answer;
    EXPECT_EQ(ask(*to, {1, 0xAB}), "") << answer;
    EXPECT_EQ(ask_rpm(*to), rpm) << answer;
  }
}

TEST(ElmChannelTest, MessagesAreUnderstoodHoweverACloneShowsThem) {
  const std::vector<std::pair<std::string, std::string>> forms{
    {"4100BE3EB811", "410C1AF8"},
    {"48 6B 10 41 00 BE 3E B8 11 C9", "48 6B 10 41 0C 1A F8 22"},
    {"48 6B 10 41 00 BE 3E B8 11 00", "48 6B 10 41 0C 1A F8 00"},
    {"7e8 06 41 00 be 3e b8 11", "7e8 04 41 0c 1a f8"},
  };
  for (const auto& [greeting, answer] : forms) {
    elm_played_adapter van{"protocol: 6\n0100 -> says " + greeting + "\n010C -> says " + answer + '\n'};
    auto to = van.connect();
    auto found = to->connect("");
    ASSERT_EQ(found.units.size(), 1u) << greeting;
    EXPECT_EQ(hex_text(found.units[0].message), "4100BE3EB811") << greeting;
    auto said = to->ask({{1, 0x0C}, {}, 0ms, 0});
    ASSERT_EQ(said.units.size(), 1u) << answer;
    EXPECT_EQ(hex_text(said.units[0].message), "410C1AF8") << answer;
  }
}

TEST(ElmChannelTest, AnAdapterThatAlwaysEchoesIsUnderstood) {
  elm_played_adapter van{with("ATE0 -> says OK\n")};
  auto to = van.connect();
  EXPECT_EQ(text_of(to->connect("")), both);
  const auto before = van.heard.size();
  EXPECT_EQ(ask_rpm(*to), rpm);
  EXPECT_EQ(van.heard.size(), before + 1) << "it is not taken for one that has started anew";
}

TEST(ElmChannelTest, WhoSaysWaitIsWaitedFor) {
  elm_played_adapter van{with("0904 -> 7E8: 7F 09 78\n  after 3 s\n  7E8: 49 04 00\n")};
  auto to = van.connect();
  to->connect("");
  EXPECT_EQ(ask(*to, {9, 4}), "7E8 490400");
  elm_played_adapter impatient{
    with("0904 -> 7E8: 7F 09 78\n  after 3 s\n  7E8: 49 04 00\n  then 7E8: 49 04 00\n").insert(0, "impatient: yes\n")};
  auto other = impatient.connect();
  other->connect("");
  EXPECT_EQ(ask(*other, {9, 4}), "7E8 490400") << "asked again";
}

TEST(ElmChannelTest, ClearingIsSaidOnceWhateverHappens) {
  for (const std::string answer : {"7E8: 44", "7E8: 7F 04 22", "7E8: 7F 04 78", "hangs", "closes", "resets",
                                   "drops a digit", "says NO DATA", "says ?", "says BUFFER FULL", "late 30 s"}) {
    elm_played_adapter van{with("04 -> " + answer + '\n')};
    auto to = van.connect();
    to->connect("");
    auto said = ask(*to, {4});
    EXPECT_TRUE(answer != "7E8: 44" || said == "7E8 44") << said;
    EXPECT_TRUE(answer != "7E8: 7F 04 22" || said == "7E8 7F0422") << said;
    ask_rpm(*to);
    to.reset();
    EXPECT_EQ(van.count("04"), 1u) << answer;
    EXPECT_EQ(van.count(""), 0u) << answer;
  }
}

TEST(ElmChannelTest, NothingIsToldToAVehicleThatHasGone) {
  elm_played_adapter van{with("04 -> 7E8: 44\n[after 60 s]\nignition: off\n")};
  auto to = van.connect();
  to->connect("");
  van.now = 61s;
  EXPECT_EQ(ask(*to, {4}), "lost");
  EXPECT_EQ(van.count("04"), 0u);
}

TEST(ElmChannelTest, SomebodyWhoStopsIsHeard) {
  elm_played_adapter van{"search: 20 s\nignition: off\n"};
  auto to = van.connect([&van] { return van.now > 5s; });
  EXPECT_EQ(text_of(to->connect("")), "stopped");
  EXPECT_LT(van.now, 6s);
}

TEST(ElmChannelTest, RawLinesAreSaidAsTheyAre) {
  elm_played_adapter van{car};
  auto to = van.connect();
  to->connect("");
  EXPECT_EQ(to->raw("ATRV"), "14.1V");
  EXPECT_EQ(to->raw("010C"), "7E804410C1AF8");
  EXPECT_EQ(to->raw("ATH0"), "OK");
  EXPECT_EQ(to->raw("010C"), "410C1AF8");
  EXPECT_EQ(ask_rpm(*to), rpm) << "set up again";
  EXPECT_EQ(to->raw(""), "");
  EXPECT_EQ(to->raw("ATI\r04"), "");
  EXPECT_EQ(van.count("04"), 0u);
}
