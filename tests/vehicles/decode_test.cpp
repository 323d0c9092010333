#include "runtime/cli/commands/vehicles/decode.hpp"

#include "runtime/cli/render/console.hpp"

#include <gmock/gmock.h>

#include <sstream>
#include <string>

/// `overwatch vehicles decode`, without its command line.
namespace overwatch::cli {

namespace {

std::string decoded(const std::string& entries, size_t errors = 0) {
  std::istringstream in{entries};
  std::ostringstream out;
  EXPECT_EQ(decode_lines(in, "file", out), errors) << entries;
  return out.str();
}

const std::string rpm_entry = R"({"cmd": "010C", "hex": "410C1AF8"})";
const std::string rpm = R"({"value":1726.0,"unit":"rpm","name":"engine_rpm"})";
const std::string both_entries = rpm_entry + "\n" + R"({"cmd": "010D", "hex": "410D32"})" + "\n";
const std::string both = rpm + "\n" + R"({"value":50.0,"unit":"km/h","name":"vehicle_speed"})" + "\n";

std::string rpm_of(const std::string& hex) { return decoded(R"({"cmd": "010C", "hex": ")" + hex + "\"}\n"); }

} // namespace

TEST(DecodeTest, ValuesHaveUnits) { EXPECT_EQ(decoded(both_entries), both); }

TEST(DecodeTest, HexIsTakenAsAdaptersAndPeopleWriteIt) {
  for (const auto* hex : {"410C1AF8", "41 0C 1A F8", "41 0c 1a f8 ", "41:0C:1A:F8", "0x41 0x0C 0x1A 0xF8",
                          "41-0C-1A-F8", R"(41 0C 1A F8 \r\r>)", R"(SEARCHING...\r41 0C 1A F8\r\r>)",
                          "7E8 04 41 0C 1A F8", "7E804410C1AF8", "18 DA F1 10 04 41 0C 1A F8"})
    EXPECT_EQ(rpm_of(hex), rpm + "\n") << hex;
}

TEST(DecodeTest, TheQuestionIsTakenAsItIsSent) {
  for (const auto* question : {"010C", "01 0C", "010c", "010C1"})
    EXPECT_EQ(decoded(std::string{R"({"cmd": ")"} + question + R"(", "hex": "410C1AF8"})"), rpm + "\n") << question;
  EXPECT_EQ(decoded(R"({"hex": "410C1AF8"})"), rpm + "\n");
}

TEST(DecodeTest, SeveralReadingsAreAllThere) {
  EXPECT_EQ(decoded(R"({"cmd": "0114", "hex": "41145A80"})"),
            R"({"value":0.45,"unit":"V","name":"oxygen_sensor_1_voltage","readings":{"oxygen_sensor_1_voltage":)"
            R"({"value":0.45,"unit":"V"},"oxygen_sensor_1_fuel_trim":{"value":0.0,"unit":"%"}}})"
            "\n");
  EXPECT_EQ(
    decoded(R"({"cmd": "010C0D", "hex": "410C1AF80D32"})"),
    R"({"value":1726.0,"unit":"rpm","name":"engine_rpm","readings":{"engine_rpm":{"value":1726.0,"unit":"rpm"},)"
    R"("vehicle_speed":{"value":50.0,"unit":"km/h"}}})"
    "\n");
}

TEST(DecodeTest, BitsHaveNames) {
  EXPECT_EQ(decoded(R"({"cmd": "0103", "hex": "41030200"})"),
            "{\"value\":\"closed loop\",\"name\":\"fuel_system_1\"}\n");
}

TEST(DecodeTest, CodesHaveDescriptions) {
  for (const auto* entry :
       {R"({"dtc": "0301"})", R"({"dtc": "03 01"})", R"({"dtc": "P0301"})", R"({"dtc": "p0301"})"}) {
    const auto text = decoded(entry);
    EXPECT_EQ(text.rfind(R"({"code":"P0301","description":")", 0), 0u) << text;
  }
  EXPECT_EQ(decoded(R"({"dtc": "1FFF"})"), "{\"code\":\"P1FFF\",\"description\":null}\n"); // the maker's own
  EXPECT_EQ(decoded(R"({"dtc": "0000"})"), "{\"code\":null,\"description\":null}\n");
  EXPECT_EQ(decoded(R"({"dtc": "C100"})").rfind(R"({"code":"U0100")", 0), 0u);
}

TEST(DecodeTest, ListsOfCodesWithAndWithoutACount) {
  for (const auto* hex : {"43 02 01 02 01 13", "43 01 02 01 13 00 00"})
    EXPECT_EQ(
      decoded(std::string{R"({"cmd": "03", "hex": ")"} + hex + "\"}").rfind(R"({"value":["P0102","P0113"],)", 0), 0u)
      << hex;
}

TEST(DecodeTest, TextsInSeveralLines) {
  EXPECT_EQ(decoded(R"({"cmd": "0902", "hex": "014\r0:490201314434\r1:47503030523535\r2:42313233343536\r\r>"})"),
            "{\"value\":\"1D4GP00R55B123456\"}\n");
  EXPECT_EQ(decoded(R"({"cmd": "0902", "hex": "4902013144344750303052353542313233343536"})"),
            "{\"value\":\"1D4GP00R55B123456\"}\n");
}

TEST(DecodeTest, TheVoltageOfTheSocket) {
  EXPECT_EQ(decoded(R"({"cmd": "ATRV", "hex": "12.4V"})"), "{\"value\":12.4,\"unit\":\"V\"}\n");
}

TEST(DecodeTest, WhatNobodyKnowsIsNull) {
  const std::string null = "{\"value\":null}\n";
  EXPECT_EQ(rpm_of("NO DATA"), null);
  EXPECT_EQ(rpm_of(""), null);
  EXPECT_EQ(rpm_of("410C1A"), null); // too short
  EXPECT_EQ(rpm_of("410D32"), null); // an answer to something else
  EXPECT_EQ(decoded(R"({"cmd": "01FF", "hex": "41FF00"})"), null);
  EXPECT_EQ(rpm_of("7F0112"), "{\"value\":null,\"problem\":\"the ECU does not support this sub-function\"}\n");
}

TEST(DecodeTest, ABadLineHasItsNumberAndTheRestGoesOn) {
  const auto text = decoded("\n" + rpm_entry + "\nnonsense\n" + rpm_entry +
                              "\n{\"cmd\": \"010C\", \"hex\": \"41 0G\"}\n{}\n7\n" + rpm_entry,
                            4);
  std::istringstream lines{text};
  std::string line;
  for (const auto* front :
       {"{\"value\":1726.0", "{\"line\":3,\"error\":\"not JSON at column 1:", "{\"value\":1726.0",
        "{\"line\":5,\"error\":\"", "{\"line\":6,\"error\":\"", "{\"line\":7,\"error\":\"", "{\"value\":1726.0"}) {
    ASSERT_TRUE(std::getline(lines, line));
    EXPECT_EQ(line.rfind(front, 0), 0u) << line;
  }
  EXPECT_FALSE(std::getline(lines, line));
}

TEST(DecodeTest, FilesAsPeopleSaveThem) {
  const auto with_ends = [](std::string text, const std::string& end) {
    for (auto at = text.find('\n'); at != std::string::npos; at = text.find('\n', at + end.size()))
      text.replace(at, 1, end);
    return text;
  };
  EXPECT_EQ(decoded(with_ends(both_entries, "\r\n")), both);
  EXPECT_EQ(decoded(with_ends(both_entries, "\r")), both);
  EXPECT_EQ(decoded(with_ends(both_entries, "\n   \n")), both);
  EXPECT_EQ(decoded(with_ends(both_entries, ",\n")), both);
  EXPECT_EQ(decoded("\xEF\xBB\xBF" + both_entries), both);
  EXPECT_EQ(decoded("// from the van\n" + both_entries), both);
  EXPECT_EQ(decoded("```jsonl\n" + both_entries + "```\n"), both);
  EXPECT_EQ(decoded("\n[\n" + with_ends(both_entries.substr(0, both_entries.size() - 1), ",\n") + "\n]\n"), both);
  EXPECT_EQ(decoded(""), "");
}

TEST(DecodeTest, OtherEncodingsAreRefused) {
  const auto refused_at = [](const std::string& line) {
    return testing::ThrowsMessage<command_failure>(testing::StartsWith("file is not UTF-8 text at line " + line));
  };
  EXPECT_THAT([] { decoded({"\xFF\xFE{\0}\0", 6}); }, refused_at("1:"));
  EXPECT_THAT([] { decoded(both_entries + "# B\xFCro\n"); }, refused_at("3:"));
  EXPECT_THAT([] { decoded("[\r\n{},\r\n\"\xFC\"]"); }, refused_at("3:"));
}

// Who asks line by line waits for each answer.
TEST(DecodeTest, AnswersBeforeTheNextLine) {
  /// Gives one character at a time, and looks what was said when the second entry begins.
  class slow_entries : public std::streambuf {
  public:
    explicit slow_entries(const std::ostringstream& out) : out_{out} {}

    std::string said_before_second;

  protected:
    int_type underflow() override {
      if (next_ == both_entries.size())
        return traits_type::eof();
      if (next_ == both_entries.find('\n') + 1)
        said_before_second = out_.str();
      now_ = both_entries[next_++];
      setg(&now_, &now_, &now_ + 1);
      return traits_type::to_int_type(now_);
    }

  private:
    const std::ostringstream& out_;
    size_t next_ = 0;
    char now_ = 0;
  };
  std::ostringstream out;
  slow_entries buffer{out};
  std::istream in{&buffer};
  EXPECT_EQ(decode_lines(in, "file", out), 0u);
  EXPECT_EQ(buffer.said_before_second, rpm + "\n");
  EXPECT_EQ(out.str(), both);
}

} // namespace overwatch::cli
