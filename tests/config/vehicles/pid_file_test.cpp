#include "config/vehicles/pid_file.hpp"

#include "tests/support/written_file.hpp"

#include <gmock/gmock.h>

namespace overwatch::vehicles {

namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

pid_set parsed_pids(const std::string& text) { return parse_pid_files({{"car.csv", text}}); }

std::vector<std::string> pid_names(const pid_set& x) {
  std::vector<std::string> result;
  for (const auto& pid : x.pids)
    result.push_back(pid.name);
  return result;
}

} // namespace

TEST(PidFileTest, EverySpellingOfARowGivesTheSamePid) {
  for (const auto* text : {
         "Cell\u00A0Temp,T,220101,B-40,,,C,7E4",
         "Температура ячейки,Cell Temp,220101,B-40,,,C,7E4",
         "000_Cell Temp,Temp,0x220101,B-40,-40,80,C,7E4",
         "\xEF\xBB\xBFName,ShortName,ModeAndPID,Equation,Min Value,Max Value,Units,Header\r\nCell "
         "Temp,T,220101,b-40,,,°C,7e4\r\n",
         "My car\n\n# a comment, with, four, cells\n\"Cell, \"\"Temp\"\"\" , T, 22 01 01, \"MAX(B-40,0)\",0,1, degC, "
         "7E4,,,1\n,,,\n",
         "Cell Temp;T;220101;B-40;-40,5;80,5;°C;7E4\r",
         "header\tunit\tformula\trequest\tname\n7E4\tC\tB-40\t220101\tcell_temp\n",
       }) {
    const auto read = read_pid_files({support::written_file{text}.path()});
    EXPECT_THAT(read.warnings, IsEmpty()) << text;
    ASSERT_THAT(pid_names(read), ElementsAre("pid_cell_temp")) << text;
    const auto& pid = read.pids.front();
    EXPECT_THAT(pid.request, ElementsAre(0x22, 0x01, 0x01));
    EXPECT_EQ(pid.header.request, 0x7E4U);
    EXPECT_EQ(pid.unit, "C");
    EXPECT_EQ(pid.formula.evaluate({0, 60}, {}), 20);
  }
}

TEST(PidFileTest, OtherEncodingsAreRefused) {
  const support::written_file file{"Speed,,2101,A\nAngle,,2101,B,,,\xB0\n"};
  EXPECT_THAT(read_pid_files({file.path()}).errors,
              ElementsAre(StartsWith(file.path() + " is not UTF-8 text at line 2: ")));
}

TEST(PidFileTest, QuotesThatEncloseNoCellAreOrdinaryCharacters) {
  const auto read = parsed_pids("\"Big\" Battery,,2101,A\n17\" Wheel,,2101,B\n\"Open,,2101,C\nLast,,2101,D\n");
  ASSERT_THAT(pid_names(read), ElementsAre("pid_big_battery", "pid_17_wheel", "pid_open", "pid_last"));
  EXPECT_EQ(read.pids.front().description, "\"Big\" Battery");
}

TEST(PidFileTest, BadRowsAreSkippedWithTheirPlace) {
  const auto read = parsed_pids("Good,,2101,A,,,,\n"
                                "Größe,Size,2101,A+B)/2,,,,\n"
                                "Write,,2E0101,A,,,,\n"
                                "Brake,,2101,A,,,,123\n"
                                "Sheet,,2101,A,,,,7.00E+04\n"
                                "good,,2102,A,,,,\n"
                                "Comma,,2101,A*0,5,0,100,,\n"
                                "Odd,,105,A,,,,\n");
  EXPECT_THAT(pid_names(read), ElementsAre("pid_good"));
  EXPECT_THAT(read.warnings,
              ElementsAre("car.csv:2:20: Equation `A+B)/2`: `)` closes nothing, and the result depends on it: remove "
                          "it, or add the missing `(`. The row is skipped",
                          StartsWith("car.csv:3:8: ModeAndPID `2E0101`: service 2E may change the vehicle"),
                          StartsWith("car.csv:4:18: Header `123`: write a diagnostic address"),
                          HasSubstr("format the column as text"),
                          StartsWith("car.csv:6:1: Name `good`: pid_good is already defined at car.csv:1:1"),
                          StartsWith("car.csv:7:21: Units `100`"), StartsWith("car.csv:8:6: ModeAndPID `105`")));
}

TEST(PidFileTest, ReferencesCrossFilesAndSkippedRows) {
  const auto read = parse_pid_files({{"a.csv", "Bad,,2101,(,,,,\nSum,,2101,val{001_Volts}+val{I}+[0d]+[222222],,,,\n"},
                                     {"b.csv", "001_Volts,,2101,A,,,,\nCurrent,I,222222,A,,,,\n"}});
  ASSERT_THAT(pid_names(read), ElementsAre("pid_sum", "pid_volts", "pid_current"));
  const auto& sum = read.pids.front();
  EXPECT_THAT(sum.request, IsEmpty());
  ASSERT_EQ(sum.inputs.size(), 4U);
  EXPECT_EQ(sum.inputs[0].index, 1U);
  EXPECT_EQ(sum.inputs[1].index, 2U);
  EXPECT_EQ(sum.inputs[2].standard, 0x0D);
  EXPECT_EQ(sum.inputs[3].index, 2U);
}

TEST(PidFileTest, BrokenReferencesSkipTheRow) {
  const auto read = parsed_pids("One,,,val{Two}\nTwo,,,1+val{One}\nGps,,,[ff1001]\nX,,2101,A\nY,,2101,B\nZ,,,[2101]\n");
  EXPECT_THAT(pid_names(read), ElementsAre("pid_x", "pid_y"));
  EXPECT_THAT(read.warnings, ElementsAre(HasSubstr("`Two` was skipped"), HasSubstr("circular reference"),
                                         HasSubstr("`ff1001` is not defined"), HasSubstr("matches several rows")));
}

TEST(PidFileTest, StartCommandsAreReportedAsNotSent) {
  const auto read = parsed_pids("Name,ModeAndPID,Equation,startDiagnostic\nX,2101,A,1003\n");
  EXPECT_EQ(read.pids.size(), 1U);
  EXPECT_THAT(read.warnings, ElementsAre(StartsWith("car.csv:2:10: startDiagnostic `1003`: it is never sent")));
}

TEST(PidFileTest, UselessFilesAreErrors) {
  EXPECT_THAT(read_pid_files({"/nonexistent/car.csv"}).errors, ElementsAre(StartsWith("/nonexistent/car.csv ")));
  EXPECT_THAT(parsed_pids("hello\n").errors, ElementsAre(StartsWith("car.csv defines no PID")));
  std::string many;
  for (size_t i = 0; i <= pid_set::max_rows; ++i)
    many += "V" + std::to_string(i) + ",,2101,A\n";
  EXPECT_THAT(parsed_pids(many).errors, ElementsAre(StartsWith("car.csv:1001:1: a vehicle can have at most 1000")));
}

TEST(PidFileTest, HeadersHaveAResponseId) {
  const std::tuple<const char*, uint32_t, uint32_t> cases[] = {{"7E4", 0x7E4, 0x7EC},
                                                               {"79b:7bb", 0x79B, 0x7BB},
                                                               {"DA10F1", 0x18DA10F1, 0x18DAF110},
                                                               {"17FC007B", 0x17FC007B, 0x17FE007B},
                                                               {"6C10F1", 0x6C10F1, 0},
                                                               {"Auto", 0, 0},
                                                               {"7DF", 0, 0}};
  ecu_header header;
  for (const auto& [text, request, response] : cases) {
    EXPECT_EQ(parse_ecu_header(text, header), "") << text;
    EXPECT_EQ(header.request, request) << text;
    EXPECT_EQ(header.expected_response(), response) << text;
  }
  for (const auto* text :
       {"000", "6FF", "800", "TCM", "0CF00400", "7E4:", "7E4:7E4", "7E4:18DAF110", "6C10F1:6CF110", ":7EC"})
    EXPECT_NE(parse_ecu_header(text, header), "") << text;
}

TEST(PidFileTest, ARowWithASpareBracketIsKept) {
  const auto read = parsed_pids("Axle,,2101,(A))+B\n");
  EXPECT_THAT(pid_names(read), ElementsAre("pid_axle"));
  EXPECT_THAT(read.warnings,
              ElementsAre("car.csv:1:15: Equation `(A))+B`: `)` closes nothing and is ignored: remove it"));
}

TEST(PidFileTest, ReferencesReachSiblingFiles) {
  const test::temporary_directory directory;
  const auto gauges = directory.write("gauges.csv", "Power,,,val{000_Current}*2\nWear,,,val{Health}\n");
  const auto older = directory.write("2015.csv", "000_Current,,,val{Raw}\nRaw,,2101,A\nHealth,,2101,B\nUnused,,,(\n");
  directory.write("2016.csv", "Raw,,2101,A\nHealth,,2101,C\n");
  auto read = read_pid_files({gauges});
  ASSERT_THAT(pid_names(read), ElementsAre("pid_power", "pid_current", "pid_raw"));
  EXPECT_EQ(read.pids[0].inputs.at(0).index, 1U);
  EXPECT_THAT(read.warnings, ElementsAre(HasSubstr("`Health` has different definitions in " + older)));
  EXPECT_THAT(pid_names(read_pid_files({gauges, older})), testing::Contains("pid_wear"));
}

} // namespace overwatch::vehicles
