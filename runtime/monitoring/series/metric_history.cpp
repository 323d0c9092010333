#include "runtime/monitoring/series/metric_history.hpp"

#include "runtime/monitoring/series/forecast.hpp"
#include "runtime/monitoring/series/resolution.hpp"

#include <algorithm>

namespace overwatch {

namespace {

timestamp time_of_ms(int64_t x) { return timestamp{milliseconds{x}}; }

series_point summary_of(timestamp time, const distribution& x) {
  series_point result;
  result.time = time;
  result.count = x.count();
  result.min = shortened(x.min());
  result.mean = shortened(x.mean());
  result.max = shortened(x.max());
  result.p50 = shortened(x.quantile(0.50));
  result.p95 = shortened(x.quantile(0.95));
  result.p99 = shortened(x.quantile(0.99));
  return result;
}

/// The points of a level that are not in its blocks yet.
std::vector<point> loose_points(const metric_history& x, size_t level) {
  auto result = downsample(x.recent, 0, level);
  if (level > 0)
    for (auto& one : downsample(x.tail, 1, level))
      result.push_back(std::move(one));
  merge_points(result);
  return result;
}

/// The points of a level in the slots [first, last], sorted.
std::vector<point> points_between(const metric_history& x, size_t level, int64_t first, int64_t last) {
  auto result = loose_points(x, level);
  for (const auto& [id, bytes] : x.blocks)
    if (id.first == level && slot_of(id.second, series_levels[level]) > first && first_slot_of(bytes) <= last)
      for (auto& one : decoded_points(bytes))
        result.push_back(std::move(one));
  auto is_outside = [&](const point& one) { return one.slot < first || one.slot > last; };
  std::erase_if(result, is_outside);
  merge_points(result);
  return result;
}

/// The time of the oldest point of each level, in milliseconds.
std::array<std::optional<int64_t>, series_levels.size()> level_begins(const metric_history& x) {
  std::array<std::optional<int64_t>, series_levels.size()> result;
  auto include = [&](size_t level, int64_t slot) {
    auto time = slot * series_levels[level].width.count();
    result[level] = std::min(result[level].value_or(time), time);
  };
  for (const auto& [id, bytes] : x.blocks)
    if (auto slot = first_slot_of(bytes))
      include(id.first, *slot);
  for (size_t level = 0; level < result.size(); ++level)
    if (auto points = loose_points(x, level); !points.empty())
      include(level, points.front().slot);
  return result;
}

std::optional<timestamp> forecast_of(const metric_history& history, const series_request& x) {
  if (!has_end(x.metric, history.unit))
    return std::nullopt;
  constexpr size_t trend_level = 1;
  const auto& level = series_levels[trend_level];
  auto first = slot_of(epoch_ms(x.to - forecast_basis), level);
  std::vector<trend_value> trend;
  for (const auto& one : points_between(history, trend_level, first, slot_of(epoch_ms(x.to) - 1, level)))
    trend.push_back({time_of_ms(one.slot * level.width.count()), one.values.mean()});
  return forecast_end(x.metric, history.unit, trend);
}

/// Adds `values` to the slot at the end of `points`.
template <class Values>
void append_to_slot(std::vector<point>& points, int64_t slot, const Values& values) {
  if (points.empty() || points.back().slot != slot)
    points.push_back({slot, {}});
  points.back().values.add(values);
}

} // namespace

std::string metric_key(const std::string& resource_type, const std::string& resource_id, const std::string& metric) {
  std::string result;
  for (const auto* text : {&resource_type, &resource_id, &metric}) {
    append_varint(result, text->size());
    result += *text;
  }
  return result;
}

std::vector<point> points_of(const std::vector<sample>& samples) {
  std::vector<point> result;
  for (const auto& x : samples)
    append_to_slot(result, slot_of(x.time_us / 1000, series_levels[0]), x.value);
  return result;
}

std::vector<point> downsample(const std::vector<point>& points, size_t from, size_t to) {
  std::vector<point> result;
  for (const auto& x : points)
    append_to_slot(result, slot_of(x.slot * series_levels[from].width.count(), series_levels[to]), x.values);
  return result;
}

std::vector<point> decoded_points(std::string_view bytes) {
  std::vector<point> result;
  return decode_points(bytes, result) ? std::move(result) : std::vector<point>{};
}

series_reply metric_history::query(const series_request& x) const {
  series_reply reply;
  reply.unit = unit;
  auto chosen = choose_resolution(x, level_begins(*this));
  if (!chosen)
    return reply;
  reply.step = milliseconds{chosen->step_ms};
  auto width = series_levels[chosen->level].width.count();
  std::vector<point> steps;
  for (const auto& one : points_between(*this, chosen->level, chosen->first, chosen->last))
    append_to_slot(steps, one.slot * width / chosen->step_ms, one.values);
  for (const auto& step : steps)
    reply.points.push_back(summary_of(time_of_ms(step.slot * chosen->step_ms), step.values));
  reply.full_at = forecast_of(*this, x);
  return reply;
}

} // namespace overwatch
