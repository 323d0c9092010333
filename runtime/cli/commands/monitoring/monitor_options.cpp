#include "runtime/cli/commands/monitoring/monitor_options.hpp"

#include "config/text/digits.hpp"
#include "config/text/strings.hpp"
#include "messages/monitor.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/cli/views/window_text.hpp"

#include <boost/json.hpp>
#include <cmath>

namespace overwatch::cli {

namespace {

constexpr size_t max_repair_bytes = 2 * task_limits::payload_bytes;
constexpr uint32_t most_repairs = 60; // per hour; the node's own limit

boost::json::object& threshold_of(boost::json::object& body, const std::string& metric) {
  return object_at(object_at(body, "thresholds"), metric);
}

void add_kind_option(boost::json::object& body, const std::string& text) {
  const auto pair = parse_pair(text);
  if (!pair)
    throw usage_failure("--option: '" + printable(text) + "' is not KEY=VALUE");
  if (object_at(body, "options").emplace(pair->first, pair->second).first->value() != pair->second.c_str())
    throw usage_failure("--option: '" + printable(pair->first) +
                        "' is given twice, but an option has one value; add a second monitor for the other");
}

// All options of a kind are text.
void spell_kind_options(boost::json::object& body) {
  if (!body.contains("options"))
    return;
  for (auto& option : object_at(body, "options")) {
    const auto* tags = option.value().if_array();
    option.value() =
      tags != nullptr ? strings::join(*tags, ",", [](const auto& x) { return text_of(x); }) : text_of(option.value());
  }
}

void add_threshold_window(boost::json::object& body, const std::string& text) {
  const auto window = window_value(text, "--hours");
  if (!body.contains("thresholds"))
    throw usage_failure("--hours: also pass the thresholds for this window, with --warning or --critical");
  for (auto& threshold : object_at(body, "thresholds"))
    array_at(threshold.value().get_object(), "hours").push_back(window);
}

} // namespace

std::pair<std::string, double> metric_value(const std::string& text, const char* flag) {
  const auto [metric, value] = split_setting(text, flag, "METRIC=NUMBER, such as latency_ms=500");
  const auto number = strings::parse_number<double>(value);
  if (!number || !std::isfinite(*number))
    throw usage_failure(std::string{flag} + ": '" + printable(value) + "' is not a number");
  return {metric, *number};
}

void add_threshold_options(body_flags& body) {
  const auto add_level = [&](const char* flag, const char* field, const char* meaning) {
    body.apply_each(flag, meaning, "METRIC=N", [=](auto& x, const auto& text) {
      const auto [metric, number] = metric_value(text, flag);
      threshold_of(x, metric)[field] = number;
    });
  };
  add_level("--warning", "warning", "Warning threshold; repeatable");
  add_level("--critical", "critical", "Critical threshold");
  add_level("--clear", "clear", "Value at which the alert clears [10% from the threshold]");
  body.apply_each(
    "--lasting", "How long the threshold must be exceeded [0s]", "METRIC=DURATION", [](auto& x, const auto& text) {
      const auto [metric, duration] = split_setting(text, "--lasting", "METRIC=DURATION, such as latency_ms=1m");
      threshold_of(x, metric)["for"] = seconds_of(duration, "--lasting");
    });
  body.apply_each("--low", "Low values of this metric are bad, unless the thresholds or the kind already imply it",
                  "METRIC", [](auto& x, const auto& metric) { threshold_of(x, metric)["bad_when"] = "low"; });
}

void add_monitor_options(body_flags& monitor, bool kind_needed) {
  monitor.choice("--kind", "kind", "Monitor kind", monitor_kind_names)->required(kind_needed);
  monitor.text("--target", "target", "Path, process or address to check; * is a wildcard");
  monitor.duration("--every", "interval", "Check interval, 1s to 1d; for a heartbeat, up to 32d [10s]");
  monitor.duration("--timeout", "timeout", "Timeout of one check [5s]");
  monitor.apply_each("--option", "Option of the monitor kind; repeatable", "KEY=VALUE", add_kind_option);
  monitor.list("--tag", "options.tags", "Tag by which receivers select alerts; repeatable", "TAG");
  monitor.number<uint32_t>("--failures", "options.failures", "Consecutive failed checks before an alert [1]")
    ->type_name("N");
  monitor
    .number<uint32_t>("--successes", "options.successes", "Consecutive good checks before an alert is resolved [1]")
    ->type_name("N");
  monitor.then(spell_kind_options);
  add_threshold_options(monitor);
  monitor.apply_each("--hours", "Apply the given thresholds only in this time window", "[DAYS] FROM-TO",
                     add_threshold_window);
  monitor.text("--time-zone", "time_zone", "Time zone of --hours and of a heartbeat's cron option [UTC]", "ZONE");
  monitor.apply_each("--usual", "Restore this metric's default thresholds", "METRIC",
                     [](auto& body, const auto& metric) { object_at(body, "thresholds")[metric] = nullptr; });
  monitor.list("--depends-on", "depends_on", "Suppress notifications while that monitor is unhealthy", "MONITOR");
  auto* repair = monitor.text("--repair", "repair.command", "Named command that repairs a failure", "COMMAND");
  monitor
    .object_file("--repair-task", "repair.task", "Task that repairs a failure, as JSON for POST /tasks",
                 max_repair_bytes, R"({"name": "restart", "payload": {"command": "restart-web"}})")
    ->excludes(repair);
  monitor
    .number<uint32_t>("--repairs-per-hour", "repair.most_per_hour",
                      "Maximum repairs per hour before the alert escalates [3]")
    ->check(CLI::Range(1U, most_repairs));
  monitor.duration("--check-after", "repair.check_after", "Time to recover after a repair [30s]");
  monitor.text("--node", "node", "Node that runs the check [the asked one for a local target; else every node, or any]",
               "NODE");
  monitor.labels("node_labels", "Check on every node that has all these labels; repeatable")->excludes("--node");
  monitor.then([](boost::json::object& body) {
    if (body.contains("node_labels"))
      body["node"] = nullptr;
  });
  monitor.text("--description", "description", "Description");
}

} // namespace overwatch::cli
