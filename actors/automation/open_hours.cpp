#include "actors/automation/open_hours.hpp"

#include <chrono>
#include <algorithm>

namespace overwatch {

namespace {

using std::chrono::minutes;
using std::chrono::seconds;

constexpr auto day_length = minutes{24 * 60};

/// Windows repeat themselves each week; one week may lose an edge to a change of the clocks.
constexpr auto search_horizon = seconds{day_length} * 15;

minutes length_of(const time_window& x) {
  auto length = minutes{(x.to + 1440 - x.from) % 1440};
  return length == minutes{0} ? day_length : length;
}

/// `days` are those since 1970, of the wall clock.
bool begins_on(const time_window& x, std::chrono::days days) {
  auto monday_based = (std::chrono::weekday{std::chrono::sys_days{days}}.c_encoding() + 6) % 7;
  return (x.days >> monday_based & 1) != 0;
}

bool covers(const time_window& x, seconds wall) {
  auto began_on = [&](std::chrono::days day) {
    auto since = wall - day - minutes{x.from};
    return begins_on(x, day) && since >= seconds{0} && since < length_of(x);
  };
  auto today = std::chrono::floor<std::chrono::days>(wall);
  return began_on(today) || began_on(today - std::chrono::days{1});
}

bool open_at(const std::vector<time_window>& windows, const time_zone& zone, seconds utc) {
  auto wall = utc + zone.at(utc).offset;
  return std::any_of(windows.begin(), windows.end(), [&](const auto& x) { return covers(x, wall); });
}

/// Adds where windows begin and end in wall time [from, to).
void add_edges(const std::vector<time_window>& windows, seconds from, seconds to, seconds offset,
               std::vector<seconds>& edges) {
  for (auto day = std::chrono::floor<std::chrono::days>(from) - std::chrono::days{1}; day < to;
       day += std::chrono::days{1})
    for (const auto& x : windows) {
      if (!begins_on(x, day))
        continue;
      auto begin = seconds{day} + minutes{x.from};
      for (auto edge : {begin, begin + length_of(x)})
        if (edge >= from && edge < to)
          edges.push_back(edge - offset);
    }
}

} // namespace

bool is_open(const std::vector<time_window>& windows, const time_zone& zone, timestamp now) {
  return open_at(windows, zone, std::chrono::floor<seconds>(now.time_since_epoch()));
}

std::optional<timestamp> next_change(const std::vector<time_window>& windows, const time_zone& zone, timestamp now) {
  auto start = std::chrono::floor<seconds>(now.time_since_epoch());
  std::vector<seconds> edges;
  for (auto from = start; from < start + search_horizon;) {
    auto period = zone.at(from);
    auto to = std::min(period.end, start + search_horizon);
    edges.push_back(from); // where the offset changes
    add_edges(windows, from + period.offset, to + period.offset, period.offset, edges);
    from = to;
  }
  std::sort(edges.begin(), edges.end());
  auto open = open_at(windows, zone, start);
  for (auto edge : edges)
    if (edge > start && open_at(windows, zone, edge) != open)
      return timestamp{edge};
  return std::nullopt;
}

} // namespace overwatch
