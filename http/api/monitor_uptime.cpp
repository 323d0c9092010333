#include "http/api/monitor_uptime.hpp"

#include "http/json/json_text.hpp"
#include "messages/uptime.hpp"

#include <cmath>

namespace overwatch::http {

namespace {

struct uptime_period {
  std::string_view name;
  std::chrono::hours length;
  milliseconds step; ///< the period begins at most this much earlier
};

constexpr std::array<uptime_period, 3> uptime_periods{{
  {"day", std::chrono::hours{24}, std::chrono::minutes{5}},
  {"month", std::chrono::hours{24 * 30}, std::chrono::hours{1}},
  {"year", std::chrono::hours{24 * 365}, std::chrono::hours{24}},
}};

// Rounded down to 0.001 %, so that 100 % means no downtime.
std::optional<double> mean_uptime(const std::vector<series_point>& points) {
  double sum = 0;
  double count = 0;
  for (const auto& x : points) {
    sum += x.mean * static_cast<double>(x.count);
    count += static_cast<double>(x.count);
  }
  return count > 0 ? std::optional{std::floor(sum / count * 1'000) / 1'000} : std::nullopt;
}

} // namespace

std::string uptime_reader::read(const monitor_record& x) {
  failed_ = failed_ || std::chrono::steady_clock::now() > deadline_;
  if (failed_)
    return {};
  std::string out;
  object_writer json{out};
  const auto to = now();
  std::optional<timestamp> read_from;
  std::optional<double> percent;
  for (const auto& period : uptime_periods) {
    const auto wanted = uptime_request(x, to - period.length, to, period.step);
    if (wanted && wanted->from != read_from) { // the periods of a new monitor are all the same
      auto series = service_.ask<series_reply>(*wanted);
      failed_ = !series;
      if (failed_)
        return {};
      read_from = wanted->from;
      percent = mean_uptime(series->points);
    }
    if (percent)
      json.number(period.name, *percent);
    else
      json.null(period.name);
  }
  json.close();
  return out;
}

} // namespace overwatch::http
