#include "tests/vehicles/played_talk.hpp"

using namespace overwatch::vehicles;
using namespace std::chrono_literals;

namespace {

constexpr const char* played_can =
  "protocol: 6\nvolts: 14.1\n"
  "0100 -> 7E8: 41 00 BE 3E B8 11\n  7E9: 41 00 80 00 00 01\n"
  "010C -> 7E8: 41 0C 1A F8\n010D -> 7E8: 41 0D 00\n0105 -> 7E8: 41 05 {28..78 1000 s}\n"
  "0902 -> 7E8: 49 02 01 31 44 34 47 50 30 30 52 35 35 42 31 32 33 34 35 36\n"
  "03 -> 7E8: 43 04 01 02 01 13 01 23 02 22\n";

} // namespace

TEST(PlayerTest, SetsUpAsAnElm327Does) {
  played_talk van{played_can};
  EXPECT_EQ(van.say("ATZ"), "ATZ|||ELM327 v1.5||>");
  EXPECT_EQ(van.say("at e0"), "at e0|OK||>");
  EXPECT_EQ(van.say("ATRV"), "14.1V||>");
  EXPECT_EQ(van.say("AT NO"), "?||>");
  EXPECT_EQ(van.say("STI"), "?||>");
  EXPECT_EQ(van.say("ATDPN"), "A0||>");
  EXPECT_EQ(van.say("010C"), "SEARCHING...|41 0C 1A F8||>");
  EXPECT_EQ(van.say("ATDPN"), "A6||>");
  EXPECT_EQ(van.say("ATDP"), "AUTO, ISO 15765-4 (CAN 11/500)||>");
  EXPECT_EQ(van.say("010C"), "41 0C 1A F8||>");
  EXPECT_EQ(van.say(""), "41 0C 1A F8||>") << "an empty line repeats the last one";
  EXPECT_EQ(van.say("ATL1"), "OK|\n|\n>");
}

TEST(PlayerTest, ShowsFramesOfSeveralControlUnits) {
  played_talk van{played_can};
  van.set_up("1");
  EXPECT_EQ(van.say("0100"), "7E8064100BE3EB811|7E906410080000001||>");
  EXPECT_EQ(van.say("03"), "7E8100A430401020113|7E82101230222000000||>");
  EXPECT_EQ(van.say("ATH0"), "OK||>");
  EXPECT_EQ(van.say("03"), "00A|0:430401020113|1:01230222000000||>");
  EXPECT_EQ(van.say("0902"), "014|0:490201314434|1:47503030523535|2:42313233343536||>");
  van.say("ATCFC0");
  EXPECT_EQ(van.say("0902"), "014|0:490201314434||>");
}

TEST(PlayerTest, AsksOneUnitOrSeveralParameters) {
  played_talk van{played_can};
  van.set_up("1");
  EXPECT_EQ(van.say("010C0D05"), "7E81008410C1AF80D00|7E82105280000000000||>");
  van.say("ATSH7E1");
  EXPECT_EQ(van.say("0100"), "7E906410080000001||>");
  EXPECT_EQ(van.say("010C"), "NO DATA||>");
  van.say("ATSH7DF");
  van.say("ATCRA7E8");
  EXPECT_EQ(van.say("0100"), "7E8064100BE3EB811||>");
}

TEST(PlayerTest, OlderBusesHaveChecksumsAndShortMessages) {
  const std::string answers = "03 -> 10: 43 01 02 11 20 12 20 15 14 15 15\n0100 -> 10: 41 00 BE 3E B8 11\n"
                              "0902 -> 10: 49 02 01 31 44 34 47 50 30 30 52 35 35 42 31 32 33 34 35 36\n";
  played_talk sedan{"protocol: 2\n" + answers};
  sedan.set_up("0");
  EXPECT_EQ(sedan.say("03"), "43010211201220|43151415150000||>");
  EXPECT_EQ(sedan.say("0902"), "49020100000031|49020244344750|49020330305235|49020435423132|49020533343536||>");
  sedan.say("ATH1");
  EXPECT_EQ(sedan.say("0100"), "486B104100BE3EB811FA||>");
  played_talk kwp{"protocol: 5\n" + answers};
  kwp.set_up("1");
  EXPECT_EQ(kwp.say("0100"), "86F1104100BE3EB8118D||>");
  EXPECT_EQ(kwp.say("010C0D"), "NO DATA||>");
}

TEST(PlayerTest, ACharacterBeforeThePromptStopsIt) {
  played_talk van{played_can};
  van.set_up("0");
  van.it().hear("010C\r", van.now);
  van.now += 5ms;
  van.it().hear("010D\r", van.now);
  EXPECT_EQ(van.listen(), "|STOPPED||>NO DATA||>")
    << "the first character stopped it, and `10D` asks for something else";
  EXPECT_EQ(van.say("010D"), "410D00||>");
}

TEST(PlayerTest, SaysWhyNobodyAnswers) {
  played_talk parked{"ignition: off\nvolts: 12.2\n"};
  parked.say("ATE0");
  EXPECT_EQ(parked.say("0100"), "SEARCHING...|UNABLE TO CONNECT||>");
  parked.say("ATSP6");
  EXPECT_EQ(parked.say("0100"), "CAN ERROR||>");
  parked.say("ATSP3");
  EXPECT_EQ(parked.say("0100"), "BUS INIT: ...ERROR||>");
  played_talk unplugged{"volts: 0.1\n0100 -> 7E8: 41 00 BE 3E B8 11\n"};
  unplugged.say("ATE0");
  EXPECT_EQ(unplugged.say("0100"), "SEARCHING...|UNABLE TO CONNECT||>");
  played_talk van{played_can};
  van.say("ATE0");
  van.say("ATSP7");
  EXPECT_EQ(van.say("0100"), "NO DATA||>");
}

TEST(PlayerTest, ValuesChangeWithTime) {
  played_talk van{played_can};
  van.set_up("0");
  van.now = 500s;
  EXPECT_EQ(van.say("0105"), "410550||>");
  van.now = 10'000s;
  EXPECT_EQ(van.say("0105"), "410578||>");
  played_talk swing{"010C -> 7E8: 41 0C {0100~0200 4 s}\n"};
  swing.set_up("0");
  swing.now = 42s;
  EXPECT_EQ(swing.say("010C"), "410C0200||>");
  swing.now = 47s;
  EXPECT_EQ(swing.say("010C"), "410C0180||>");
}

TEST(PlayerTest, ClearsCodesOnceItAgrees) {
  played_talk van{std::string{played_can} + "04 -> 7E8: 7F 04 22\n  then 7E8: 7F 04 78\n  after 2 s\n  7E8: 44\n"
                                            "[after 04]\n03 -> 7E8: 43 00\n"};
  van.set_up("0");
  EXPECT_EQ(van.say("04"), "7F0422||>");
  EXPECT_EQ(van.say("03"), "00A|0:430401020113|1:01230222000000||>");
  const auto before = van.now;
  EXPECT_EQ(van.say("04"), "7F0478|44||>");
  EXPECT_GE(van.now - before, 2s);
  EXPECT_EQ(van.say("03"), "4300||>");
}

TEST(PlayerTest, AnImpatientAdapterMissesWhatComesLate) {
  played_talk van{std::string{played_can} + "impatient: yes\n04 -> 7E8: 7F 04 78\n  after 2 s\n  7E8: 44\n"
                                            "010F -> after 500 ms\n  7E8: 41 0F 40\n[after 04]\n03 -> 7E8: 43 00\n"};
  van.set_up("0");
  EXPECT_EQ(van.say("010F"), "NO DATA||>");
  van.say("ATSTFF");
  EXPECT_EQ(van.say("010F"), "410F40||>");
  EXPECT_EQ(van.say("04"), "7F0478||>");
  EXPECT_EQ(van.say("03"), "00A|0:430401020113|1:01230222000000||>") << "the vehicle is still at it";
  van.now += 2s;
  EXPECT_EQ(van.say("03"), "4300||>");
}

TEST(PlayerTest, FaultsHappenToAnswersThatStandAbove) {
  const auto said = [](const std::string& fault, const std::string& line) {
    played_talk van{played_can + fault};
    van.set_up("0");
    return van.say(line);
  };
  EXPECT_EQ(said("010C -> drops a digit\n", "010C"), "410CAF8||>");
  EXPECT_EQ(said("010C -> doubles a digit\n", "010C"), "410C11AF8||>");
  EXPECT_EQ(said("010C -> echoes\n", "010C"), "010C|410C1AF8||>");
  EXPECT_EQ(said("010C -> says BUFFER FULL\n", "010C"), "BUFFER FULL||>");
  EXPECT_EQ(said("010C -> resets\n", "010C"), "||ELM327 v1.5||>");
  EXPECT_EQ(said("ATRV -> says 12.1V\n", "ATRV"), "12.1V||>");
  EXPECT_EQ(said("lacks: ATAT* ATCRA\n", "ATAT1"), "?||>");
  EXPECT_EQ(said("lacks: ATAT* ATCRA\n", "ATCRA7E8"), "OK||>");
  EXPECT_EQ(said("010C ->\n", "010C"), "NO DATA||>");
}

TEST(PlayerTest, LateAnswersCanBeStopped) {
  played_talk van{std::string{played_can} + "010C -> 7E8: 41 0C 1A F8\n  late 3 s\n"};
  van.set_up("0");
  const auto before = van.now;
  EXPECT_EQ(van.say("010C"), "410C1AF8||>");
  EXPECT_GE(van.now - before, 3s);
}

TEST(PlayerTest, HangsUntilSomebodyConnectsAnew) {
  played_talk van{std::string{played_can} + "ATTPA0 -> hangs\n010D -> closes\n"};
  van.set_up("0");
  EXPECT_EQ(van.say("ATTPA0"), "");
  EXPECT_EQ(van.say("ATZ"), "");
  van.it().connect();
  EXPECT_EQ(van.say("010C"), "410C1AF8||>") << "it is set up as before";
  EXPECT_FALSE(van.it().closes());
  EXPECT_EQ(van.say("010D"), "");
  EXPECT_TRUE(van.it().closes());
}

TEST(PlayerTest, AFaultCanHappenAgainAndAgain) {
  played_talk van{std::string{"every 3 answers: says CAN ERROR\n"} + played_can};
  van.set_up("0"); // asks once
  EXPECT_EQ(van.say("010C"), "410C1AF8||>");
  EXPECT_EQ(van.say("010C"), "CAN ERROR|410C1AF8||>");
  EXPECT_EQ(van.say("010C"), "410C1AF8||>");
}

TEST(PlayerTest, WaitsForNoMoreLinesThanItIsTold) {
  played_talk van{played_can};
  van.set_up("1");
  const auto before = van.now;
  EXPECT_EQ(van.say("01001"), "7E8064100BE3EB811||>");
  const auto counted = van.now - before;
  van.say("0100");
  EXPECT_LT(counted, van.now - before - counted);
  EXPECT_EQ(van.say("0"), "?||>");
}
