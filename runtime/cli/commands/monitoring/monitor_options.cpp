#include "runtime/cli/commands/monitoring/monitor_options.hpp"

#include "config/text/digits.hpp"
#include "config/text/strings.hpp"
#include "messages/monitor.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/client/command.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/cli/views/window_text.hpp"

#include <boost/json.hpp>
#include <cmath>

namespace overwatch::cli {

namespace {

constexpr size_t max_repair_bytes = 2 * task_limits::payload_bytes;
constexpr uint32_t most_repairs = 60; // per hour; the node's own limit

boost::json::object& threshold_of(boost::json::object& thresholds, const std::string& metric) {
  auto& value = thresholds[metric];
  return value.is_object() ? value.get_object() : value.emplace_object();
}

void add_limits_to(boost::json::object& thresholds, const std::vector<std::string>& given, const char* flag,
                   const char* field) {
  for (const auto& text : given) {
    const auto [metric, number] = metric_value(text, flag);
    threshold_of(thresholds, metric)[field] = number;
  }
}

boost::json::object repair_of(const monitor_options& options, std::istream& in) {
  boost::json::object repair;
  if (!options.repair.empty())
    repair["command"] = options.repair;
  if (!options.repair_task.empty())
    repair["task"] =
      object_argument(read_text_source(options.repair_task, "--repair-task", max_repair_bytes, in), "--repair-task",
                      R"(, such as {"name": "restart", "payload": {"command": "restart-web"}})");
  if (options.repairs_per_hour)
    repair["most_per_hour"] = *options.repairs_per_hour;
  if (!options.check_after.empty())
    repair["check_after"] = seconds_of(options.check_after, "--check-after");
  return repair;
}

} // namespace

std::pair<std::string, double> metric_value(const std::string& text, const char* flag) {
  const auto [metric, value] = split_setting(text, flag, "METRIC=NUMBER, such as latency_ms=500");
  const auto number = strings::parse_number<double>(value);
  if (!number || !std::isfinite(*number))
    throw usage_failure(std::string{flag} + ": '" + printable(value) + "' is not a number");
  return {metric, *number};
}

void add_threshold_options(CLI::App* command, threshold_options& place) {
  add_list_option(command, "--warning", place.warnings, "Warning threshold; repeatable", "METRIC=N");
  add_list_option(command, "--critical", place.criticals, "Critical threshold", "METRIC=N");
  add_list_option(command, "--clear", place.clears, "Value at which the alert clears [10% from the threshold]",
                  "METRIC=N");
  add_list_option(command, "--lasting", place.lasting, "How long the threshold must be exceeded [0s]",
                  "METRIC=DURATION");
  add_list_option(command, "--low", place.low,
                  "Low values of this metric are bad, unless the thresholds or the kind already imply it", "METRIC");
}

void add_monitor_options(CLI::App* command, monitor_options& place, bool kind_needed) {
  command->add_option("--kind", place.kind, "Monitor kind")
    ->required(kind_needed)
    ->check(CLI::IsMember(texts_of(monitor_kind_names)));
  command->add_option("--target", place.target, "Path, process or address to check; * is a wildcard")
    ->type_name("TEXT");
  command->add_option("--every", place.every, "Check interval, 1s to 1d; for a heartbeat, up to 32d [10s]")
    ->type_name("DURATION");
  command->add_option("--timeout", place.timeout, "Timeout of one check [5s]")->type_name("DURATION");
  add_list_option(command, "--option", place.options, "Option of the monitor kind; repeatable", "KEY=VALUE");
  add_list_option(command, "--tag", place.tags, "Tag by which receivers select alerts; repeatable", "TAG");
  command->add_option("--failures", place.failures, "Consecutive failed checks before an alert [1]")->type_name("N");
  command->add_option("--successes", place.successes, "Consecutive good checks before an alert is resolved [1]")
    ->type_name("N");
  add_threshold_options(command, place.thresholds);
  add_list_option(command, "--hours", place.thresholds.hours, "Apply the given thresholds only in this time window",
                  "[DAYS] FROM-TO");
  command->add_option("--time-zone", place.time_zone, "Time zone of --hours and of a heartbeat's cron option [UTC]")
    ->type_name("ZONE");
  add_list_option(command, "--usual", place.usual, "Restore this metric's default thresholds", "METRIC");
  add_list_option(command, "--depends-on", place.depends_on, "Suppress notifications while that monitor is unhealthy",
                  "MONITOR");
  auto* repair =
    command->add_option("--repair", place.repair, "Named command that repairs a failure")->type_name("COMMAND");
  command->add_option("--repair-task", place.repair_task, "Task that repairs a failure, as JSON for POST /tasks")
    ->type_name("FILE|-")
    ->excludes(repair);
  command
    ->add_option("--repairs-per-hour", place.repairs_per_hour,
                 "Maximum repairs per hour before the alert escalates [3]")
    ->check(CLI::Range(1U, most_repairs));
  command->add_option("--check-after", place.check_after, "Time to recover after a repair [30s]")
    ->type_name("DURATION");
  command
    ->add_option("--node", place.node,
                 "Node that runs the check [the asked one for a local target; else every node, or any]")
    ->type_name("NODE");
  add_list_option(command, "--label", place.labels, "Check on every node that has all these labels; repeatable",
                  "NAME=VALUE")
    ->excludes("--node");
  command->add_option("--description", place.description, "Description")->type_name("TEXT");
}

boost::json::object thresholds_of(const threshold_options& options) {
  boost::json::object thresholds;
  add_limits_to(thresholds, options.warnings, "--warning", "warning");
  add_limits_to(thresholds, options.criticals, "--critical", "critical");
  add_limits_to(thresholds, options.clears, "--clear", "clear");
  for (const auto& text : options.lasting) {
    const auto [metric, duration] = split_setting(text, "--lasting", "METRIC=DURATION, such as latency_ms=1m");
    threshold_of(thresholds, metric)["for"] = seconds_of(duration, "--lasting");
  }
  for (const auto& metric : options.low)
    threshold_of(thresholds, metric)["bad_when"] = "low";
  boost::json::array hours;
  for (const auto& window : options.hours)
    hours.push_back(window_value(window, "--hours"));
  if (!hours.empty())
    for (auto& threshold : thresholds)
      threshold.value().get_object()["hours"] = hours;
  return thresholds;
}

boost::json::object body_of(const monitor_options& options, std::istream& standard_input) {
  boost::json::object body;
  const auto add = [&](const char* field, const std::string& text) {
    if (!text.empty())
      body[field] = text;
  };
  add("kind", options.kind);
  add("target", options.target);
  add("node", options.node);
  add("time_zone", options.time_zone);
  add("description", options.description);
  if (!options.labels.empty()) {
    body["node"] = nullptr;
    body["node_labels"] = labels_argument(options.labels);
  } else if (options.no_labels) {
    body["node_labels"] = nullptr;
  }
  if (!options.every.empty())
    body["interval"] = seconds_of(options.every, "--every");
  if (!options.timeout.empty())
    body["timeout"] = seconds_of(options.timeout, "--timeout");
  boost::json::object of_kind;
  for (const auto& text : options.options) {
    const auto pair = parse_pair(text);
    if (!pair)
      throw usage_failure("--option: '" + printable(text) + "' is not KEY=VALUE");
    if (const auto* first = of_kind.if_contains(pair->first); first != nullptr && *first != pair->second.c_str())
      throw usage_failure("--option: '" + printable(pair->first) +
                          "' is given twice, but an option has one value; add a second monitor for the other");
    of_kind[pair->first] = pair->second;
  }
  if (!options.tags.empty())
    of_kind["tags"] = strings::join(options.tags, ",");
  if (options.failures)
    of_kind["failures"] = std::to_string(*options.failures);
  if (options.successes)
    of_kind["successes"] = std::to_string(*options.successes);
  if (!of_kind.empty())
    body["options"] = std::move(of_kind);
  auto thresholds = thresholds_of(options.thresholds);
  if (!options.thresholds.hours.empty() && thresholds.empty())
    throw usage_failure("--hours: also pass the thresholds for this window, with --warning or --critical");
  for (const auto& metric : options.usual)
    thresholds[metric] = nullptr;
  if (!thresholds.empty())
    body["thresholds"] = std::move(thresholds);
  if (!options.depends_on.empty())
    body["depends_on"] = to_array(options.depends_on);
  auto repair = repair_of(options, standard_input);
  if (options.no_repair)
    body["repair"] = nullptr;
  else if (!repair.empty())
    body["repair"] = std::move(repair);
  if (options.paused)
    body["paused"] = true;
  return body;
}

} // namespace overwatch::cli
