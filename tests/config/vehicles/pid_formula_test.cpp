#include "config/vehicles/pid_formula.hpp"

#include <gmock/gmock.h>

#include <cmath>
#include <numeric>
#include <random>

namespace overwatch::vehicles {

namespace {

std::optional<double> formula_result(const std::string& text, const std::vector<uint8_t>& data) {
  pid_formula formula;
  const auto error = formula.parse(text);
  EXPECT_FALSE(error) << text << ": " << error->message;
  return formula.evaluate(data, {});
}

std::string formula_error(const std::string& text) {
  const auto error = pid_formula{}.parse(text);
  return error ? std::to_string(error->position) + ": " + error->message : "none";
}

/// A random sum of products with as few parentheses as possible, and its value for the bytes 0, 1, 2, ...
std::pair<std::string, double> random_formula(std::mt19937& random, int depth) {
  std::pair<std::string, double> sum{"", 0};
  for (auto terms = 1 + random() % 3; terms > 0; --terms) {
    const auto is_negative = random() % 2 == 0;
    sum.first += is_negative ? " - " : "+";
    double product = is_negative ? -1 : 1;
    for (auto factors = 1 + random() % 2; factors > 0; --factors) {
      const auto byte = random() % 10;
      std::pair<std::string, double> factor{std::string(1, static_cast<char>('a' + byte)), static_cast<double>(byte)};
      if (depth > 0 && random() % 2 == 0)
        factor = random_formula(random, depth - 1);
      sum.first += (factor.first.size() > 1 ? "(" + factor.first + ")" : factor.first) + (factors > 1 ? "*" : "");
      product *= factor.second;
    }
    sum.second += product;
  }
  return sum;
}

} // namespace

TEST(PidFormulaTest, EvaluatesTorqueSyntax) {
  const std::vector<uint8_t> data{0xFF, 0x38, 0x8E, 0x02};
  const std::pair<const char*, double> cases[] = {{"((Signed(A)*256)+B)/10", -20},
                                                  {"(a<8)+b", 65336},
                                                  {"(A << 8) | B", 65336},
                                                  {"(A<24)+D", 4278190082},
                                                  {"B>4", 3},
                                                  {"C & 0x0F", 14},
                                                  {"{C:7}", 1},
                                                  {"Bit(c:0)", 0},
                                                  {"C*0.1", 14.2},
                                                  {"SIGNED16(INT16(A:B))", -200},
                                                  {"Int24(B:C:D)", 0x388E02},
                                                  {"Signed32(Int32(A:A:A:B))", -200},
                                                  {"MAX(0:D-5)", 0},
                                                  {"min(B, C)", 56},
                                                  {"-D^2", -4},
                                                  {"D^D^3", 256},
                                                  {"B-D-D", 52},
                                                  {"B/D/D", 14},
                                                  {"B%5", 1},
                                                  {"({D:1} -1) * -1", 0},
                                                  {"FLOAT32(0x3F:0xC0:0:0)", 1.5},
                                                  {"INT(B/5)+ABS(-.5)+SQRT(4)+LOG10(100)", 15.5}};
  for (const auto& [text, value] : cases)
    EXPECT_EQ(formula_result(text, data), value) << text;
}

TEST(PidFormulaTest, BytesContinueAfterZ) {
  std::vector<uint8_t> data(60);
  std::ranges::iota(data, uint8_t{0});
  EXPECT_EQ(formula_result("Z", data), 25);
  EXPECT_EQ(formula_result("aa", data), 26);
  EXPECT_EQ(formula_result("BH", data), 59);
  EXPECT_EQ(formula_result("BI", data), std::nullopt);
}

TEST(PidFormulaTest, UndefinedStepsGiveNoValue) {
  for (const auto* text :
       {"1/A", "1/(1/A)", "B%A", "LOG(A)", "SQRT(-B)", "B<64", "SIGNED(B*256)", "MIN(1:9^999)", "1e30&1"})
    EXPECT_EQ(formula_result(text, {0, 1}), std::nullopt) << text;
}

TEST(PidFormulaTest, ErrorsHaveAPositionAndAFix) {
  using testing::StartsWith;
  EXPECT_EQ(formula_error("A*256+B)/10"),
            "7: `)` closes nothing, and the result depends on it: remove it, or add the missing `(`");
  EXPECT_EQ(formula_error("(A*256"), "6: expected `)`, found the end");
  EXPECT_EQ(formula_error("A*0,5"), "3: unexpected `,`: write decimals with a point, as in 0.5");
  EXPECT_EQ(formula_error("A×2"), "1: expected an operator such as `*`, found `×`");
  EXPECT_EQ(formula_error("1+INT16(A)"), "2: INT16 takes 2 arguments separated by `:`, not 1");
  EXPECT_THAT(formula_error("A<8+B"), StartsWith("1: the order of `<`"));
  EXPECT_THAT(formula_error("A&240>4"), StartsWith("5: the order of `>`"));
  EXPECT_THAT(formula_error("TDLY(5:A)"), StartsWith("0: the function TDLY is not supported"));
  EXPECT_THAT(formula_error("LOOKUP(A::1='on)"), StartsWith("12: the text has no closing quote"));
  EXPECT_THAT(formula_error("S_A*2"), StartsWith("0: `S_A` is unknown"));
  EXPECT_THAT(formula_error(std::string(5000, '(')), StartsWith("64: it is nested more than 64 levels"));
  EXPECT_THAT(formula_error(std::string(5000, '-')), StartsWith("64: it is nested more than 64 levels"));
}

TEST(PidFormulaTest, RandomFormulasHaveTheirArithmeticValue) {
  std::mt19937 random{35};
  for (int i = 0; i < 1000; ++i) {
    const auto [text, value] = random_formula(random, 2);
    ASSERT_EQ(formula_result(text, {0, 1, 2, 3, 4, 5, 6, 7, 8, 9}), value) << text;
  }
}

TEST(PidFormulaTest, RandomTextGivesAnErrorOrAFiniteValue) {
  const std::string tokens[] = {"A", "zz", "0",    "255",     ".",    "1e308",    "0x",   "(",
                                ")", "{",  "}",    "[",       "]",    ":",        ",",    "+",
                                "-", "*",  "/",    "%",       "^",    "<",        ">",    "&",
                                "|", " ",  "val{", "Signed(", "BIT(", "FLOAT32(", "\xC3", std::string(1, '\0')};
  const std::vector<uint8_t> data(702, 200);
  std::mt19937 random{35};
  int values = 0;
  for (int i = 0; i < 20'000; ++i) {
    std::string text;
    for (auto count = random() % 7; count > 0; --count)
      text += tokens[random() % std::size(tokens)];
    pid_formula formula;
    const auto error = formula.parse(text);
    const auto value = formula.evaluate(data, std::vector<double>(formula.references().size(), -3));
    ASSERT_TRUE(error ? error->position <= text.size() && !value : std::isfinite(value.value_or(0))) << text;
    values += value ? 1 : 0;
  }
  EXPECT_GT(values, 500);
}

TEST(PidFormulaTest, ASpareBracketThatChangesNothingIsAWarning) {
  for (const auto* text : {"(A*256))+B", "A*256+B)", "((A*256)+B)))*1", "{A:0}}*256+B"}) {
    pid_formula formula;
    ASSERT_FALSE(formula.parse(text)) << text;
    EXPECT_EQ(formula.evaluate({1, 2}, {}), 258) << text;
    EXPECT_THAT(formula.warnings().at(0).message, testing::HasSubstr("closes nothing and is ignored")) << text;
  }
}

TEST(PidFormulaTest, LookupFindsKeysAndRanges) {
  const std::string table = "2*LOOKUP(A:-1:1=10:2~4=B+1:3=99)";
  EXPECT_EQ(formula_result(table, {1, 5}), 20);
  EXPECT_EQ(formula_result(table, {3, 5}), 12);
  EXPECT_EQ(formula_result(table, {4, 5}), 12);
  EXPECT_EQ(formula_result(table, {5, 5}), -2);
  EXPECT_EQ(formula_result("LOOKUP(A::1=10)", {2}), std::nullopt);
  EXPECT_EQ(formula_result("LOOKUP(A::1='P: (park)':2='R')", {2}), 2);
  EXPECT_EQ(formula_result("LOOKUP(A::1='P')", {7}), 7);
}

TEST(PidFormulaTest, AveragesUseEarlierReadings) {
  using namespace std::chrono_literals;
  const auto last_of = [](const std::string& text, std::chrono::seconds interval) {
    pid_formula formula;
    EXPECT_FALSE(formula.parse(text)) << text;
    pid_history history;
    std::optional<double> result;
    std::chrono::steady_clock::time_point time;
    for (const uint8_t value : std::vector<uint8_t>{10, 20, 30, 60}) {
      history.begin_reading(text, time += interval);
      result = formula.evaluate({value}, {}, &history);
    }
    return result;
  };
  EXPECT_EQ(last_of("AVG(2:A)", 1s), 45);
  EXPECT_EQ(last_of("AVG(2:A)-AVG(4:A)", 1s), 15);
  EXPECT_EQ(last_of("TAVG(3:A)", 2s), 45);
  EXPECT_EQ(last_of("RAVG(A)", 1s), 30);
  EXPECT_EQ(last_of("EWMAF(0.5:A)", 1s), 41.25);
  EXPECT_EQ(last_of("RAVG(A)", 1h), 60) << "each reading is of another drive";
  EXPECT_EQ(last_of("EWMAF(2:A)", 1s), std::nullopt);
}

} // namespace overwatch::vehicles
