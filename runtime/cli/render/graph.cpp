#include "runtime/cli/render/graph.hpp"

#include "runtime/cli/render/local_time.hpp"
#include "runtime/cli/render/text.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <cstdlib>

namespace overwatch::cli {

namespace {

constexpr size_t fewest_columns = 10;
constexpr size_t label_every = 4; // rows

struct scale {
  double low = 0;
  double high = 1;

  /// Rows from the bottom, with a fraction.
  double height_of(double value, size_t rows) const {
    return std::clamp((value - low) / (high - low), 0.0, 1.0) * static_cast<double>(rows);
  }
};

scale scale_for(const graph& x) {
  std::vector<double> shown;
  for (const auto& point : x.points) {
    shown.push_back(point.min);
    shown.push_back(point.max);
  }
  for (const auto& limit : {x.warning, x.critical})
    if (limit)
      shown.push_back(*limit);
  if (shown.empty())
    return {};
  auto [least, most] = std::minmax_element(shown.begin(), shown.end());
  scale result{*least, *most};
  // Zero is the bottom unless that would leave the picture half empty.
  if (result.low > 0 && result.low <= result.high / 2)
    result.low = 0;
  auto span = result.high - result.low;
  if (span <= std::abs(result.high) * 1e-6)
    span = std::max(std::abs(result.high) * 0.1, 1.0);
  constexpr double margin = 0.05; // the highest value does not touch the top
  result.high += span * margin;
  if (result.low != 0)
    result.low -= span * margin;
  return result;
}

// What a column of the picture shows; none: nothing is known there.
std::vector<std::optional<graph::point>> columns_of(const graph& x, size_t count) {
  std::vector<std::optional<graph::point>> result(count);
  auto width = std::max<int64_t>((x.to - x.from).count() / static_cast<int64_t>(count), 1);
  size_t next = 0;
  for (size_t i = 0; i < count; ++i) {
    auto begin = x.from + std::chrono::microseconds{width * static_cast<int64_t>(i)};
    auto end = begin + std::chrono::microseconds{width};
    while (next < x.points.size() && x.points[next].time + x.step <= begin)
      ++next;
    double sum = 0;
    size_t several = 0;
    for (auto at = next; at < x.points.size() && x.points[at].time < end; ++at, ++several) {
      const auto& point = x.points[at];
      if (several == 0)
        result[i] = point;
      result[i]->min = std::min(result[i]->min, point.min);
      result[i]->max = std::max(result[i]->max, point.max);
      sum += point.mean;
    }
    if (several > 0)
      result[i]->mean = sum / static_cast<double>(several);
  }
  return result;
}

colour colour_of_value(const graph& x, double value) {
  auto bad = [&](const std::optional<double>& limit) {
    return limit && (x.bad_below ? value <= *limit : value >= *limit);
  };
  return bad(x.critical) ? colour::red : bad(x.warning) ? colour::yellow : colour::green;
}

struct glyphs {
  std::array<const char*, 9> blocks; // by eighths
  const char* peak;
  const char* warning;
  const char* critical;
  const char* side;
  const char* corner;
  const char* bottom;
};

constexpr glyphs unicode_glyphs{{" ", "▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"}, "·", "┄", "━", "┤", "└", "─"};
constexpr glyphs ascii_glyphs{{" ", " ", " ", "#", "#", "#", "#", "#", "#"}, ".", "-", "=", "|", "+", "-"};

// Puts neighbours of one colour together.
void append_cell(std::vector<graph_text>& line, const char* text, colour shade) {
  if (line.empty() || line.back().shade != shade)
    line.push_back({"", shade});
  line.back().text += text;
}

// Hours, days or months, as the span asks for.
std::string axis_time(timestamp time, std::chrono::microseconds span) {
  auto text = local_time(time); // 2026-11-22 06:06:16 CET
  if (span <= std::chrono::hours{36})
    return text.substr(11, 5);
  return span <= std::chrono::hours{24 * 300} ? text.substr(5, 5) : text.substr(0, 7);
}

std::string axis_times(const graph& x, size_t columns) {
  auto span = x.to - x.from;
  constexpr size_t apart = 16;
  auto steps = std::max<size_t>(columns / apart, 1);
  std::string result;
  for (size_t i = 0; i <= steps; ++i) {
    auto text = axis_time(x.from + span * static_cast<int64_t>(i) / static_cast<int64_t>(steps), span);
    auto at = i * columns / steps;
    if (i == steps) // the last one ends with the picture
      at = columns > text.size() ? columns - text.size() : 0;
    if (result.size() <= at && (i == 0 || result.size() < at)) {
      result.resize(at, ' ');
      result += text;
    }
  }
  return result;
}

} // namespace

std::string axis_number(double value) {
  constexpr std::array<const char*, 5> suffixes{"", "k", "M", "G", "T"};
  size_t thousands = 0;
  auto size = std::abs(value);
  for (; size >= (thousands == 0 ? 9999.5 : 999.5) && thousands + 1 < suffixes.size(); ++thousands)
    size /= 1000;
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), thousands > 0 ? "%.3g" : "%.4g", value < 0 ? -size : size);
  return std::string{text.data()} + suffixes[thousands];
}

bool shows_unicode() {
  const char* kind = std::getenv("TERM");
  if (kind != nullptr && std::string_view{kind} == "dumb")
    return false;
  for (const char* name : {"LC_ALL", "LC_CTYPE", "LANG"})
    if (const char* value = std::getenv(name); value != nullptr && *value != '\0') {
      std::string_view text{value};
      return text.find("UTF-8") != std::string_view::npos || text.find("utf8") != std::string_view::npos;
    }
  return false;
}

std::vector<std::vector<graph_text>> draw(const graph& x, const graph_space& space) {
  const auto& look = space.unicode ? unicode_glyphs : ascii_glyphs;
  const auto rows = std::max<size_t>(space.rows, 2);
  const auto scale = scale_for(x);
  const auto row_of = [&](double value) {
    return std::min(static_cast<size_t>(scale.height_of(value, rows)), rows - 1);
  };
  std::vector<std::string> labels(rows);
  for (size_t row = 0; row < rows; row += label_every)
    labels[row] =
      axis_number(scale.low + (scale.high - scale.low) * static_cast<double>(row) / static_cast<double>(rows));
  for (const auto& limit : {x.warning, x.critical})
    if (limit)
      labels[row_of(*limit)] = axis_number(*limit);
  size_t width = 0;
  for (const auto& label : labels)
    width = std::max(width, label.size());
  const auto columns = std::max(space.columns > width + 2 ? space.columns - width - 2 : 0, fewest_columns);
  const auto shown = columns_of(x, columns);

  std::vector<std::vector<graph_text>> result;
  for (size_t row = rows; row-- > 0;) {
    std::vector<graph_text> line{{pad(labels[row], width, true) + " " + look.side, colour::plain}};
    const char* empty = " ";
    auto shade = colour::plain;
    if (x.warning && row_of(*x.warning) == row) {
      empty = look.warning;
      shade = colour::yellow;
    }
    if (x.critical && row_of(*x.critical) == row) {
      empty = look.critical;
      shade = colour::red;
    }
    for (const auto& point : shown) {
      auto filled = point ? scale.height_of(point->mean, rows) - static_cast<double>(row) : 0.0;
      auto eighths = static_cast<size_t>(std::clamp(std::lround(filled * 8), 0L, 8L));
      if (point && row == 0)
        eighths = std::max<size_t>(eighths, space.unicode ? 1 : 4); // known, however small
      if (const char* block = look.blocks[eighths]; *block != ' ')
        append_cell(line, block, colour_of_value(x, point->mean));
      else if (point && row == row_of(point->max))
        append_cell(line, look.peak, colour_of_value(x, point->max));
      else
        append_cell(line, empty, shade);
    }
    result.push_back(std::move(line));
  }
  std::string axis(width + 1, ' ');
  axis += look.corner;
  for (size_t i = 0; i < columns; ++i)
    axis += look.bottom;
  result.push_back({{axis, colour::plain}});
  result.push_back({{std::string(width + 2, ' ') + axis_times(x, columns), colour::plain}});
  return result;
}

} // namespace overwatch::cli
