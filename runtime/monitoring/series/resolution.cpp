#include "runtime/monitoring/series/resolution.hpp"

#include <algorithm>

namespace overwatch {

namespace {

constexpr int64_t rounded_up(int64_t x, int64_t unit) { return (x + unit - 1) / unit * unit; }

} // namespace

std::optional<resolution> choose_resolution(const series_request& x,
                                            const std::array<std::optional<int64_t>, series_levels.size()>& begins) {
  constexpr auto most = static_cast<int64_t>(max_series_points);
  const auto width_of = [](size_t level) { return series_levels[level].width.count(); };
  auto begin = epoch_ms(x.from);
  const auto end = epoch_ms(x.to);
  std::optional<int64_t> oldest;
  for (const auto& one : begins)
    if (one)
      oldest = std::min(oldest.value_or(*one), *one);
  if (!oldest)
    return std::nullopt;
  begin = std::max(begin, *oldest);
  if (begin >= end)
    return std::nullopt;

  // The finest that reaches back as far as is asked for, or as far as the coarser ones do.
  size_t finest = 0;
  for (; finest + 1 < series_levels.size(); ++finest) {
    const auto& here = begins[finest];
    bool reaches = here.has_value();
    for (size_t other = finest + 1; reaches && other < begins.size(); ++other)
      reaches = *here <= begin || !begins[other] || *here < *begins[other] + width_of(other);
    if (reaches)
      break;
  }

  auto wanted = std::max({static_cast<int64_t>(x.step.count()), width_of(finest), (end - begin) / most});
  // Widths divide each other: if not even the finest divides the step, the step is lengthened.
  size_t level = finest;
  bool divides = wanted % width_of(finest) == 0;
  for (size_t other = finest + 1; other < series_levels.size() && width_of(other) <= wanted; ++other)
    if (!divides || wanted % width_of(other) == 0)
      level = other;
  resolution result;
  result.level = level;
  result.step_ms = rounded_up(wanted, width_of(level));
  while ((end - 1) / result.step_ms - begin / result.step_ms >= most)
    result.step_ms += width_of(level);
  result.first = begin / width_of(level);
  result.last = (end - 1) / width_of(level);
  return result;
}

} // namespace overwatch
