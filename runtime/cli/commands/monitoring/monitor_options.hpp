#pragma once

#include "runtime/cli/client/account.hpp"

#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>
#include <iosfwd>
#include <optional>
#include <string>
#include <vector>

/// The options that say what a monitor is: of `monitors add`, `set` and `test`.
namespace overwatch::cli {

/// `METRIC=VALUE` for each kind of limit.
struct threshold_options {
  std::vector<std::string> warnings, criticals, clears, lasting;
  std::vector<std::string> low;   ///< metrics of which low values are bad
  std::vector<std::string> hours; ///< in which the thresholds count
};

struct monitor_options {
  std::string kind, target, every, timeout, node, time_zone, description;
  std::vector<std::string> options, tags, labels;
  std::optional<uint32_t> failures;
  std::optional<uint32_t> successes;
  threshold_options thresholds;
  std::vector<std::string> usual; ///< metrics that get the thresholds of their kind again
  std::vector<std::string> depends_on;
  std::string repair, repair_task, check_after;
  std::optional<uint32_t> repairs_per_hour;
  bool no_repair = false;
  bool no_labels = false;
  bool paused = false;
};

void add_threshold_options(CLI::App* command, threshold_options& place);
void add_monitor_options(CLI::App* command, monitor_options& place, bool kind_needed);

/// The thresholds as the API takes them, by metric.
boost::json::object thresholds_of(const threshold_options& options);

/// The fields that were given, as the API takes them.
boost::json::object body_of(const monitor_options& options, std::istream& standard_input);

/// `METRIC=NUMBER`
std::pair<std::string, double> metric_value(const std::string& text, const char* flag);

} // namespace overwatch::cli
