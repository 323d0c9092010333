#include "runtime/vehicles/adapters/elm_answer.hpp"

#include <gtest/gtest.h>

#include <cstdio>
#include <random>

using namespace overwatch::vehicles;
using namespace overwatch::vehicles::elm;

namespace {

const form can{};
const form long_can{form::bus::can_long, form::checksum::right, true};
const form bare{form::bus::can_short, form::checksum::absent, false};
const form vpw{form::bus::j1850, form::checksum::right, true};
const form iso{form::bus::iso, form::checksum::right, true};
const form kwp{form::bus::kwp, form::checksum::right, true};

// `7E8: 410C1AF8; 7E9: ...`
std::string units_of(const answer& x) {
  std::string out;
  for (const auto& unit : x.units) {
    char address[16];
    std::snprintf(address, sizeof(address), "%X: ", unit.unit);
    out += (out.empty() ? "" : "; ") + std::string{address} + hex_text(unit.message);
  }
  return out;
}

std::string read(std::vector<std::string> lines, const form& shown, const bytes& question) {
  auto x = read_answer(lines, shown, question);
  return x.damaged ? "damaged" : units_of(x);
}

} // namespace

TEST(ElmAnswerTest, PaddingBehindAShortMessageIsLeftOut) {
  EXPECT_EQ(read({"7E804410C1AF8"}, can, {1, 0x0C}), "7E8: 410C1AF8");
  EXPECT_EQ(read({"7E8 04 41 0C 1A F8 00 00 00"}, can, {1, 0x0C}), "7E8: 410C1AF8");
  EXPECT_EQ(read({"18DAF11004410C1AF8AAAAAA"}, long_can, {1, 0x0C}), "18DAF110: 410C1AF8");
}

TEST(ElmAnswerTest, LongMessagesOfSeveralUnitsAreTakenApart) {
  EXPECT_EQ(read({"7E81013490401353630", "7E91013490401353630", "7E82132383934394143", "7E82200000000000031",
                  "7E92132383935344143", "7E92200000000000000"},
                 can, {9, 4}),
            "7E8: 49040135363032383934394143000000000000; 7E9: 49040135363032383935344143000000000000");
}

TEST(ElmAnswerTest, FramesThatCameInAnotherOrderOrTwiceAreRight) {
  const std::string vin = "7E8: 4902013144344750303052353542313233343536";
  EXPECT_EQ(read({"7E8101449020131 4434", "7E82242313233343536", "7E82147503030523535"}, can, {9, 2}), vin);
  EXPECT_EQ(
    read({"7E81014490201314434", "7E82147503030523535", "7E82147503030523535", "7E82242313233343536"}, can, {9, 2}),
    vin);
}

TEST(ElmAnswerTest, WhatIsNotWholeIsNoAnswer) {
  const std::vector<std::string> whole{"7E81014490201314434", "7E82147503030523535", "7E82242313233343536"};
  for (size_t i = 0; i < whole.size(); ++i) {
    auto lines = whole;
    lines.erase(lines.begin() + static_cast<std::ptrdiff_t>(i));
    EXPECT_EQ(read(lines, can, {9, 2}), "damaged") << i;
  }
  // Whichever character is lost or comes twice.
  for (const std::string line : {"7E8064100BE3EB811", "7E804410C1AF8"})
    for (size_t i = 0; i < line.size(); ++i) {
      auto fewer = line;
      fewer.erase(i, 1);
      EXPECT_EQ(read({fewer}, can, {1, line[9] == '0' ? uint8_t{0} : uint8_t{0x0C}}), "damaged") << fewer;
      auto more = line;
      more.insert(i, 1, line[i]);
      EXPECT_EQ(read({more}, can, {1, 0x0C}), "damaged") << more;
    }
}

TEST(ElmAnswerTest, ALengthThatIsNeitherWholeNorPaddedIsSaid) {
  EXPECT_TRUE(read_answer({"7E803410D4A4A"}, can, {1, 0x0D}).odd_length);
  EXPECT_FALSE(read_answer({"7E803410D4A"}, can, {1, 0x0D}).odd_length);
  EXPECT_FALSE(read_answer({"7E803410D4A00000000"}, can, {1, 0x0D}).odd_length);
}

TEST(ElmAnswerTest, LinesWithoutHeadersAreRead) {
  EXPECT_EQ(read({"410C1AF8"}, bare, {1, 0x0C}), "0: 410C1AF8");
  EXPECT_EQ(read({"00A", "0:430401020113", "1:01230222000000"}, bare, {3}), "0: 43040102011301230222");
  EXPECT_EQ(read({"014", "0: 49 02 01 31 44 34", "1: 47 50 30 30 52 35 35", "2: 42 31 32 33 34 35 36"}, bare, {9, 2}),
            "0: 4902013144344750303052353542313233343536");
  EXPECT_EQ(read({"014", "0:490201314434", "2:42313233343536"}, bare, {9, 2}), "damaged");
  EXPECT_EQ(read({"014", "0:490201314434"}, bare, {9, 2}), "damaged");
}

TEST(ElmAnswerTest, ChecksumsOfOldBusesAreLookedAt) {
  EXPECT_EQ(read({"486B104100BE3EB811FA"}, vpw, {1, 0}), "10: 4100BE3EB811");
  EXPECT_EQ(read({"486B104100BE3EB811FAF1"}, vpw, {1, 0}), "10: 4100BE3EB811") << "with who has confirmed it";
  EXPECT_EQ(read({"486B104100BE3EB911FA"}, vpw, {1, 0}), "damaged");
  EXPECT_EQ(read({"486B104100BE3EB811C9"}, iso, {1, 0}), "10: 4100BE3EB811");
  EXPECT_EQ(read({"486B104100BE3EB810C9"}, iso, {1, 0}), "damaged");
  EXPECT_EQ(read({"83F11141 0D00 D3"}, kwp, {1, 0x0D}), "11: 410D00");
  EXPECT_EQ(read({"80F11103410D00D3"}, kwp, {1, 0x0D}), "11: 410D00") << "its length stands in a byte of its own";
}

TEST(ElmAnswerTest, PiecesFromBeforeCanAreOneMessage) {
  const form unchecked{form::bus::j1850, form::checksum::absent, true};
  EXPECT_EQ(read({"486B1043010211201220", "486B1043151415150000"}, unchecked, {3}), "10: 43010211201220151415150000");
  EXPECT_EQ(read({"486B1043010211201220", "486B1043010211201220"}, unchecked, {3}), "10: 43010211201220");
  std::vector<std::string> vin{"486B1049020100000031", "486B1049020244344750", "486B1049020330305235",
                               "486B1049020435423132", "486B1049020533343536"};
  EXPECT_EQ(read(vin, unchecked, {9, 2}), "10: 4902010000003144344750303052353542313233343536");
  std::swap(vin[1], vin[3]);
  EXPECT_EQ(read(vin, unchecked, {9, 2}), "10: 4902010000003144344750303052353542313233343536");
  vin.pop_back();
  EXPECT_EQ(read(vin, unchecked, {9, 2}), "damaged");
}

TEST(ElmAnswerTest, OnlyWhatWasAskedForIsAnAnswer) {
  auto x = read_answer({"7E803410D4A", "7E804410C1AF8"}, can, {1, 0x0C});
  EXPECT_EQ(units_of(x), "7E8: 410C1AF8");
  EXPECT_TRUE(x.foreign);
  EXPECT_EQ(read({"7E8037F0422"}, can, {4}), "7E8: 7F0422");
  EXPECT_EQ(read({"7E8037F0322"}, can, {4}), "");
  EXPECT_EQ(read({"7E806410C1AF80D4A"}, can, {1, 0x0D, 0x0C}), "7E8: 410C1AF80D4A");
  EXPECT_EQ(read({"7E80562F8100100"}, can, {0x22, 0xF8, 0x10}), "7E8: 62F8100100");
}

TEST(ElmAnswerTest, WhatTheAdapterSaysIsNoData) {
  auto said = [](const std::string& line) { return read_answer({line}, can, {1, 0}); };
  EXPECT_EQ(said("NO DATA").said, notice::no_data);
  EXPECT_EQ(said("SEARCHING...UNABLE TO CONNECT").said, notice::unreachable);
  EXPECT_EQ(said("BUS INIT: ...ERROR").said, notice::unreachable);
  EXPECT_EQ(said("CAN ERROR").said, notice::unreachable);
  EXPECT_EQ(said("BUFFER FULL").said, notice::full);
  EXPECT_EQ(said("STOPPED").said, notice::stopped);
  EXPECT_EQ(said("?").said, notice::unknown);
  EXPECT_EQ(said("LV RESET").said, notice::restarted);
  EXPECT_EQ(said("ELM327 v1.5").said, notice::restarted);
  for (const auto* line : {"NO DATA", "CAN ERROR", "?", "BUS INIT: OK", "SEARCHING..."})
    EXPECT_FALSE(said(line).damaged) << line;
  for (const auto* line : {"DATA ERROR", "7E8064100BE3EB811<DATA ERROR", "7E8064100BE3EB811 <RX ERROR", "NO DAA"})
    EXPECT_TRUE(said(line).damaged) << line;
}

TEST(ElmAnswerTest, AnAnswerMayFollowTheSearchOnOneLine) {
  auto x = read_answer({"SEARCHING...7E8064100BE3EB811"}, can, {1, 0});
  EXPECT_TRUE(x.searched);
  EXPECT_EQ(units_of(x), "7E8: 4100BE3EB811");
  EXPECT_EQ(read({"BUS INIT: ...OK", "486B104100BE3EB811C9"}, iso, {1, 0}), "10: 4100BE3EB811");
}

TEST(ElmAnswerTest, WhateverComesGivesOnlyAnswersToTheQuestion) {
  const std::vector<std::string> pieces{"7E8", "7E9", "18DAF110", "486B10",   "83F111",       "80F111", "10",
                                        "14",  "21",  "22",       "2F",       "30",           "06",     "00",
                                        "41",  "43",  "49",       "02",       "01",           "7F",     "78",
                                        "0",   "0:",  "1:",       "014",      "FFF",          ":",      " ",
                                        "<",   "?",   "NO DATA",  "BUS INIT", "SEARCHING...", "~",      "E"};
  const std::vector<bytes> questions{{1, 0}, {1, 0x0C, 0x0D}, {3}, {9, 2}, {2, 0x0C, 0}, {0x22, 0xF8, 0x10}, {4}};
  std::mt19937 random{7};
  auto below = [&random](size_t n) { return static_cast<size_t>(random() % n); };
  size_t answered = 0;
  for (int i = 0; i < 30'000; ++i) {
    std::vector<std::string> lines(1 + below(5));
    for (auto& line : lines)
      for (auto n = 1 + below(10); n > 0; --n)
        line += pieces[below(pieces.size())];
    const auto& question = questions[below(questions.size())];
    for (const auto& shown : {can, long_can, bare, vpw, iso, kwp, form{form::bus::kwp, form::checksum::absent, true}})
      for (const auto& unit : read_answer(lines, shown, question).units) {
        ASSERT_FALSE(unit.message.empty());
        ASSERT_TRUE(unit.message[0] == question[0] + 0x40 ||
                    (unit.message[0] == 0x7F && unit.message[1] == question[0]));
        ++answered;
      }
  }
  EXPECT_GT(answered, 100u);
}
