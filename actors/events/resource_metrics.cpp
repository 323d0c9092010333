#include "actors/events/resource_metrics.hpp"

#include "config/text/strings.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace overwatch {

namespace {

constexpr std::string_view prefix = "overwatch_resource";
constexpr double kilobyte = 1024;
constexpr double megabyte = kilobyte * 1024;
constexpr double gigabyte = megabyte * 1024;

// What a unit is in base units, as Prometheus names them.
struct base_unit {
  std::string_view unit;
  std::string_view name;
  double factor = 1;
};

constexpr std::array<base_unit, 33> base_units{{
  {"%", "ratio", 0.01},
  {"percent", "ratio", 0.01},
  {"B", "bytes", 1},
  {"bytes", "bytes", 1},
  {"KB", "bytes", kilobyte},
  {"KiB", "bytes", kilobyte},
  {"MB", "bytes", megabyte},
  {"MiB", "bytes", megabyte},
  {"GB", "bytes", gigabyte},
  {"GiB", "bytes", gigabyte},
  {"TB", "bytes", gigabyte* kilobyte},
  {"TiB", "bytes", gigabyte* kilobyte},
  {"B/s", "bytes_per_second", 1},
  {"KB/s", "bytes_per_second", kilobyte},
  {"MB/s", "bytes_per_second", megabyte},
  {"ns", "seconds", 1e-9},
  {"us", "seconds", 1e-6},
  {"ms", "seconds", 1e-3},
  {"s", "seconds", 1},
  {"seconds", "seconds", 1},
  {"min", "seconds", 60},
  {"minutes", "seconds", 60},
  {"h", "seconds", 3600},
  {"hours", "seconds", 3600},
  {"d", "seconds", 86'400},
  {"days", "seconds", 86'400},
  {"1/s", "per_second", 1},
  {"/s", "per_second", 1},
  {"°C", "celsius", 1},
  {"V", "volts", 1},
  {"A", "amperes", 1},
  {"kPa", "pascals", 1000},
  {"km/h", "meters_per_second", 1 / 3.6},
}};

base_unit base_of(std::string_view unit) {
  auto found = std::find_if(base_units.begin(), base_units.end(), [&](const auto& x) { return x.unit == unit; });
  return found == base_units.end() ? base_unit{} : *found;
}

// Words that a name in base units must not have: units, which the base unit replaces, and what Prometheus adds itself.
bool is_reserved(std::string_view word) {
  constexpr std::array<std::string_view, 46> words{"s",
                                                   "ms",
                                                   "us",
                                                   "ns",
                                                   "sec",
                                                   "seconds",
                                                   "milliseconds",
                                                   "microseconds",
                                                   "nanoseconds",
                                                   "m",
                                                   "min",
                                                   "minutes",
                                                   "h",
                                                   "hours",
                                                   "d",
                                                   "days",
                                                   "weeks",
                                                   "b",
                                                   "kb",
                                                   "mb",
                                                   "gb",
                                                   "tb",
                                                   "pb",
                                                   "kib",
                                                   "mib",
                                                   "gib",
                                                   "tib",
                                                   "bytes",
                                                   "kilobytes",
                                                   "megabytes",
                                                   "gigabytes",
                                                   "terabytes",
                                                   "bits",
                                                   "percent",
                                                   "pct",
                                                   "ratio",
                                                   "total",
                                                   "count",
                                                   "sum",
                                                   "bucket",
                                                   "gauge",
                                                   "counter",
                                                   "histogram",
                                                   "summary",
                                                   "untyped",
                                                   "celsius"};
  return std::find(words.begin(), words.end(), word) != words.end();
}

bool is_upper(char c) { return c >= 'A' && c <= 'Z'; }

// `heapUsed`, `heap-used` and `heap.used` are `heap` and `used`.
std::vector<std::string> words_of(std::string_view metric) {
  std::vector<std::string> result;
  bool begins = true;
  for (size_t i = 0; i < metric.size(); ++i) {
    auto c = strings::lower(metric[i]);
    if ((c < 'a' || c > 'z') && (c < '0' || c > '9')) {
      begins = true;
      continue;
    }
    bool hump = is_upper(metric[i]) && i > 0 && !is_upper(metric[i - 1]);
    if (begins || hump)
      result.emplace_back();
    begins = false;
    result.back() += c;
  }
  return result;
}

std::string name_in(const base_unit& unit, std::string_view metric) {
  std::string result{prefix};
  auto bare = result.size();
  for (const auto& word : words_of(metric))
    if (!is_reserved(word))
      result += '_' + word;
  if (result.size() == bare)
    result += "_value";
  if (!unit.name.empty())
    result.append("_").append(unit.name);
  return result;
}

std::map<std::string, std::string> labels_of(const resource_state& x) {
  return {{"resource_type", x.resource_type}, {"resource_id", x.resource_id}, {"monitor", x.monitor}, {"node", x.node}};
}

} // namespace

std::vector<metric_family> families_of(const std::vector<resource_state>& resources) {
  metric_family statuses{
    "overwatch_resource_status", "1 for the current status of a monitored resource.", metric_type::gauge, {}};
  std::map<std::string, metric_family> families;
  std::map<std::string, std::set<std::map<std::string, std::string>>> taken; // two samples alike make a scrape fail
  auto add = [&](const std::string& name, std::map<std::string, std::string> labels, double value,
                 const metric_reading& x) {
    auto& known = taken[name];
    if (!known.insert(labels).second) { // `used_mb` beside `used_bytes`
      labels["metric"] = x.metric;
      if (!known.insert(labels).second)
        return;
    }
    auto& family = families[name];
    if (family.name.empty()) {
      family.name = name;
      family.help = "Latest monitored value of " + x.metric + ".";
    }
    family.samples.push_back({std::move(labels), value, {}});
  };
  for (const auto& resource : resources) {
    auto labels = labels_of(resource);
    for (const auto& x : resource.readings) {
      if (!x.value)
        continue;
      auto unit = base_of(x.unit);
      auto name = name_in(unit, x.metric);
      add(name == statuses.name ? name + "_value" : name, labels, *x.value * unit.factor, x);
    }
    labels["status"] = std::string{name_of(resource.status)};
    if (taken[statuses.name].insert(labels).second)
      statuses.samples.push_back({std::move(labels), 1, {}});
  }
  std::vector<metric_family> result;
  if (!statuses.samples.empty())
    result.push_back(std::move(statuses));
  for (auto& [name, family] : families)
    result.push_back(std::move(family));
  return result;
}

} // namespace overwatch
