#include "actors/edge/edge_samples.hpp"

#include "actors/health/alerts/alert_text.hpp"
#include "actors/health/checks/edge_rules.hpp"
#include "actors/state/documents/edge_time.hpp"
#include "messages/codec.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <tuple>

namespace overwatch {

namespace {

constexpr auto oldest_edge_sample = std::chrono::hours{24 * 365 * 2};
constexpr auto edge_clock_slack = std::chrono::minutes{1}; // a sample may be this far ahead

struct packed_metric {
  std::string resource_type;
  std::string resource_id;
  std::string metric;
  std::string unit;
  std::vector<std::pair<milliseconds, double>> values; ///< each with its distance from `packed_batch::base`
};
template <class Inspector>
bool inspect(Inspector& f, packed_metric& x) {
  return f(x.resource_type, x.resource_id, x.metric, x.unit, x.values);
}

struct packed_batch {
  uint64_t stream = 0;
  timestamp number;
  timestamp base;
  std::vector<packed_metric> metrics;
};
template <class Inspector>
bool inspect(Inspector& f, packed_batch& x) {
  return f(x.stream, x.number, x.base, x.metrics);
}

} // namespace

edge_entry pack_samples(const std::vector<series_sample>& samples, uint64_t stream, timestamp number) {
  packed_batch batch{stream, number, samples.empty() ? timestamp{} : samples.front().time, {}};
  std::map<std::tuple<std::string_view, std::string_view, std::string_view>, size_t> places;
  for (const auto& x : samples) {
    auto [place, is_new] = places.try_emplace({x.resource_type, x.resource_id, x.metric}, batch.metrics.size());
    if (is_new)
      batch.metrics.push_back({x.resource_type, x.resource_id, x.metric, x.unit, {}});
    batch.metrics[place->second].values.emplace_back(std::chrono::floor<milliseconds>(x.time - batch.base), x.value);
  }
  return {edge_entry_kind::samples, encode(batch), {}};
}

std::vector<series_sample> read_samples(const edge_entry& x, const std::string& node, timestamp now) {
  packed_batch packed;
  if (x.kind != edge_entry_kind::samples || x.body.size() > max_monitoring_entry_bytes || !decode(x.body, packed))
    return {};
  const auto batch = std::make_shared<const edge_batch>(edge_batch{node, packed.stream, packed.number});
  const auto base = shifted_time(packed.base, x.shift);
  std::vector<series_sample> result;
  for (const auto& one : packed.metrics) {
    if (!belongs_to_edge(node, one.resource_type, one.resource_id) || !is_edge_metric(one.metric))
      continue;
    const auto unit = cut(one.unit, max_edge_unit_bytes);
    for (const auto& [distance, value] : one.values) {
      auto time = base + within_time_span(distance);
      if (result.size() < max_batch_samples && std::isfinite(value) && time <= now + edge_clock_slack &&
          time >= now - oldest_edge_sample)
        result.push_back({one.resource_type, one.resource_id, one.metric, unit, time, value, batch});
    }
  }
  return result;
}

void keep_ordered_samples(std::vector<series_sample>& samples, uint64_t orders) {
  auto is_unordered = [orders](const series_sample& x) {
    const auto* name = std::ranges::find(monitor_kind_names, x.resource_type);
    return name == monitor_kind_names.end() ||
           (orders & edge_kind_bit(static_cast<monitor_kind>(name - monitor_kind_names.begin()))) == 0;
  };
  std::erase_if(samples, is_unordered);
}

std::optional<edge_status_change> read_status(const edge_entry& x, timestamp now) {
  edge_status_change result;
  if (x.kind != edge_entry_kind::status || x.body.size() > max_monitoring_entry_bytes || !decode(x.body, result) ||
      result.sequence == 0)
    return std::nullopt;
  result.time = corrected_time(result.time, x.shift, now);
  result.repairs.resize(std::min(result.repairs.size(), max_edge_repair_steps));
  shift_times(result.report, x.shift, now);
  return result;
}

// It also cuts what the health manager would ignore, so that it is not sent there.
void shift_times(watch_report& x, std::chrono::seconds shift, timestamp now) {
  x.resources.resize(std::min(x.resources.size(), max_edge_resources));
  x.gone.resize(std::min(x.gone.size(), max_edge_resources));
  for (auto& state : x.resources) {
    state.checked_at = corrected_time(state.checked_at, shift, now);
    state.readings.resize(std::min(state.readings.size(), max_metrics_of_resource));
    for (auto& reading : state.readings)
      reading.time = corrected_time(reading.time, shift, now);
  }
}

} // namespace overwatch
