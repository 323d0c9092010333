#include "runtime/cli/render/graph.hpp"

#include "tests/monitoring/series/values.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

namespace overwatch::test {

namespace {

cli::graph rising(size_t count) {
  cli::graph x;
  x.from = start;
  x.to = start + minutes{count};
  x.step = minutes{1};
  for (size_t i = 0; i < count; ++i) {
    auto value = static_cast<double>(i + 1) * 100 / static_cast<double>(count);
    x.points.push_back({start + minutes{i}, value - 1, value, value});
  }
  return x;
}

std::vector<std::string> lines_of(const cli::graph& x, const cli::graph_space& space) {
  std::vector<std::string> result;
  for (const auto& line : cli::draw(x, space)) {
    result.emplace_back();
    for (const auto& part : line)
      result.back() += part.text;
  }
  return result;
}

std::string cells_of(const std::string& line) { return line.substr(line.find('|') + 1); }

bool has_shade(const cli::graph& x, cli::colour shade) {
  for (const auto& line : cli::draw(x, {}))
    for (const auto& part : line)
      if (part.shade == shade)
        return true;
  return false;
}

} // namespace

TEST(GraphTest, RisesWithItsValues) {
  auto lines = lines_of(rising(10), {14, 5, false});
  ASSERT_EQ(lines.size(), 7u);
  std::vector<size_t> filled;
  for (size_t row = 0; row < 5; ++row)
    filled.push_back(static_cast<size_t>(std::count(lines[row].begin(), lines[row].end(), '#')));
  EXPECT_TRUE(std::is_sorted(filled.begin(), filled.end()));
  EXPECT_LE(filled.front(), 3u);
  EXPECT_EQ(filled.back(), 10u) << "what is known is seen, however small";
  for (const auto& line : lines)
    EXPECT_LE(line.size(), 14u);
}

TEST(GraphTest, ShowsNothingWhereNothingIsKnown) {
  auto x = rising(10);
  x.points.erase(x.points.begin() + 3, x.points.begin() + 7);
  auto lines = lines_of(x, {14, 5, false});
  EXPECT_EQ(cells_of(lines[4]), "###    ###");
}

TEST(GraphTest, ADotShowsAPeakThatTheMeanHides) {
  auto x = rising(10);
  for (auto& point : x.points)
    point.mean = 10;
  x.points[2].max = 100;
  auto lines = lines_of(x, {14, 5, false});
  EXPECT_EQ(cells_of(lines[0]).find('.'), 2u);
}

TEST(GraphTest, LimitsAreLinesAndColours) {
  auto x = rising(10);
  EXPECT_TRUE(has_shade(x, cli::colour::green));
  EXPECT_FALSE(has_shade(x, cli::colour::red));
  x.warning = 60;
  x.critical = 90;
  EXPECT_TRUE(has_shade(x, cli::colour::yellow));
  EXPECT_TRUE(has_shade(x, cli::colour::red));
  auto lines = lines_of(x, {15, 10, false});
  auto line_with = [&](const std::string& text) {
    for (const auto& line : lines)
      if (line.find(text) != std::string::npos)
        return line;
    return std::string{};
  };
  EXPECT_THAT(line_with("90 |"), testing::HasSubstr("===="));
  EXPECT_THAT(line_with("60 |"), testing::HasSubstr("----"));
  x.bad_below = true;
  x.warning = 1000;
  x.critical = 500;
  EXPECT_FALSE(has_shade(x, cli::colour::green));
}

TEST(GraphTest, AsciiIsAsciiAndTheRestIsNot) {
  auto x = rising(10);
  x.warning = 50;
  x.critical = 90;
  auto plain = [&](bool unicode) {
    for (const auto& line : lines_of(x, {40, 8, unicode}))
      for (char c : line)
        if (static_cast<unsigned char>(c) > 126)
          return false;
    return true;
  };
  EXPECT_TRUE(plain(false));
  EXPECT_FALSE(plain(true));
}

TEST(GraphTest, OnePointAndConstantValuesHaveAPicture) {
  for (double value : {0.0, 5.0, -3.0, 1e12}) {
    cli::graph x;
    x.from = start;
    x.to = start + hours{1};
    x.step = minutes{60};
    x.points = {{start, value, value, value}};
    auto lines = lines_of(x, {40, 8, false});
    ASSERT_EQ(lines.size(), 10u);
    EXPECT_THAT(lines[7], testing::HasSubstr("#")) << value;
  }
}

TEST(GraphTest, NumbersAreShort) {
  EXPECT_EQ(cli::axis_number(73.25), "73.25");
  EXPECT_EQ(cli::axis_number(0), "0");
  EXPECT_EQ(cli::axis_number(1234567), "1.23M");
  EXPECT_EQ(cli::axis_number(-52428.8), "-52.4k");
  EXPECT_EQ(cli::axis_number(2048), "2048");
}

} // namespace overwatch::test
