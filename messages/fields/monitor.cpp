#include "messages/fields/tables.hpp"

namespace overwatch::fields {

using namespace std::chrono_literals;

namespace {

constexpr size_t max_monitor_options = 64;
constexpr size_t max_monitor_thresholds = 100;
constexpr std::array<std::string_view, 2> bad_side_names{"high", "low"}; // by `comparison`

// A value gets worse from clear through warning to critical.
void check_threshold_order(const metric_limits& x, faults& out) {
  const auto& first = x.warning ? x.warning : x.critical;
  if (!first) {
    if (x.clear)
      out.push_back({"clear", "clear requires a warning or critical threshold; add one, or omit clear"});
    return;
  }
  const auto is_low_bad = x.side == comparison::below;
  const auto is_worse = [&](double a, double b) { return is_low_bad ? a < b : a > b; };
  const std::string why = is_low_bad ? "low values are bad (bad_when)" : "high values are bad (bad_when)";
  if (x.critical && is_worse(*first, *x.critical))
    out.push_back({"critical", why + ", so critical must be " + (is_low_bad ? "below" : "above") + " warning"});
  if (x.clear && is_worse(*x.clear, *first))
    out.push_back({"clear", why + ", so clear must be " + (is_low_bad ? "above" : "below") + " the alert threshold"});
}

void check_monitor_interval(const monitor_definition& x, faults& out) {
  if (x.kind != monitor_kind::heartbeat && x.interval > 24h)
    out.push_back({"interval", "must be from 1 s to 1 day; only a heartbeat may have a longer one"});
}

void check_pushed_name(const pushed_metric& x, faults& out) {
  if (x.value && x.metric.empty())
    out.push_back({"name", "a value requires the name of its metric", true});
}

} // namespace

const table<monitor_definition>& monitor_fields() {
  using monitor = monitor_definition;
  static const auto rows = {
    field<&monitor::kind>("kind", "What the monitor checks.").one_of(monitor_kind_names).without_default(),
    field<&monitor::description>("description", "Free text.").bytes(0, task_limits::description_bytes),
    field<&monitor::target>("target", "What to check: a path, a process or an address. Some kinds accept patterns. "
                                      "Checked monitors may share a target.")
      .bytes(0, task_limits::path_bytes),
    field<&monitor::options>("options", "Options of the monitor kind. Secrets are shown as `***`.")
      .entries(0, max_monitor_options)
      .bytes(0, task_limits::message_bytes)
      .any_bytes()
      .with_own_json(),
    field<&monitor::node>(
      "node",
      "The node that runs the checks; default: every node for the kinds system, disk and node, the server where "
      "the monitor was first saved for a path, a process or a loopback address, otherwise any one node.")
      .bytes(0, task_limits::label_bytes)
      .or_null(),
    field<&monitor::interval>("interval",
                              "Check interval, up to 1 day. For a heartbeat: the maximum time between reports.")
      .between(1s, 32 * 24h),
    field<&monitor::timeout>("timeout", "Check timeout.").between(1ms, 24h),
    field<&monitor::limits>("thresholds", "Thresholds by metric. Other metrics have the defaults of the monitor kind.")
      .of(metric_rule_fields())
      .entries(0, max_monitor_thresholds)
      .known_in_cpp_as("limits")
      .with_own_json(),
    field<&monitor::time_zone>("time_zone", "The IANA time zone of `hours`.").bytes(1, task_limits::label_bytes),
    field<&monitor::depends_on>(
      "depends_on",
      "Names of monitors. While any of them is unhealthy, notifications for this monitor's alerts are suppressed.")
      .entries(0, task_limits::list_entries)
      .bytes(1, task_limits::name_bytes),
    field<&monitor::repair>("repair", "Automatic repair that is tried before the alert is escalated.")
      .of(repair_fields())
      .with_own_json(),
    field<&monitor::paused>("paused", "A paused monitor runs no checks. If omitted, it stays as it is.").takes_null(),
  };
  static const table<monitor> all{"monitor", rows, check_monitor_interval};
  return all;
}

// JSON has an object with the metrics as its keys instead.
const table<metric_rule>& metric_rule_fields() {
  static const auto rows = {
    field<&metric_rule::metric>("metric", "Metric name.").bytes(1, task_limits::label_bytes).required(),
    field<&metric_rule::limits>("limits", "Its thresholds.").of(threshold_fields()).known_in_cpp_as(""),
    field<&metric_rule::hours>("hours", "When they apply.").of(window_fields()).entries(0, max_windows),
  };
  static const table<metric_rule> all{"metric_rule", rows};
  return all;
}

const table<metric_limits>& threshold_fields() {
  static const auto rows = {
    field<&metric_limits::warning>("warning", "Degraded at this value and beyond.").or_null(),
    field<&metric_limits::critical>("critical", "Critical at this value and beyond.").or_null(),
    field<&metric_limits::clear>(
      "clear", "The alert resolves once the value returns to this level; default: 10% from the threshold.")
      .or_null(),
    field<&metric_limits::lasting>("for", "How long the threshold must be crossed before it takes effect.")
      .between(0s, 24h),
    field<&metric_limits::side>("bad_when", "Whether high or low values are bad. A request needs it only if neither "
                                            "the thresholds nor the monitor kind imply it.")
      .one_of(bad_side_names)
      .known_in_cpp_as("side")
      .without_default(),
  };
  static const table<metric_limits> all{"threshold", rows, check_threshold_order};
  return all;
}

const table<repair_plan>& repair_fields() {
  static const auto rows = {
    field<&repair_plan::task>("task", "The task that repairs the resource.").with_own_json(),
    field<&repair_plan::most_per_hour>("most_per_hour",
                                       "Maximum number of repairs per hour. Beyond it, the alert is escalated.")
      .between(1, 60),
    field<&repair_plan::check_after>("check_after", "The resource must be healthy this long after the repair task.")
      .between(0s, 24h),
  };
  static const table<repair_plan> all{"repair", rows};
  return all;
}

const table<pushed_metric>& pushed_value_fields() {
  static const auto rows = {
    field<&pushed_metric::resource_type>("resource_type", "Resource type.").bytes(1, task_limits::label_bytes),
    field<&pushed_metric::resource_id>("resource_id", "Resource id.").bytes(1, task_limits::label_bytes).required(),
    field<&pushed_metric::metric>("name", "Metric name.").bytes(1, task_limits::label_bytes).known_in_cpp_as("metric"),
    field<&pushed_metric::value>("value", "Null or omitted: a heartbeat.").or_null(),
    field<&pushed_metric::unit>("unit", "Such as `%`, `MB` or `s`.").bytes(0, task_limits::label_bytes).any_bytes(),
    field<&pushed_metric::time>("time", "Time of the measurement; default: now.").or_null(),
  };
  static const table<pushed_metric> all{"pushed_value", rows, check_pushed_name};
  return all;
}

const table<monitor_record>& monitor_state_fields() {
  static const auto rows = {
    field<&monitor_record::name>("name", "The monitor's name."),
    field<&monitor_record::by>("by", "Who made the latest change.").or_null(),
    field<&monitor_record::created_at>("created_at", "Null for an unchanged built-in monitor.").or_null(),
  };
  static const table<monitor_record> all{"monitor_state", rows};
  return all;
}

const table<resource_state>& monitored_resource_fields() {
  static const auto rows = {
    field<&resource_state::monitor>("monitor", "Null if its values are pushed.").or_null(),
    field<&resource_state::resource_type>("resource_type", "The monitor's kind, or the type that was pushed."),
    field<&resource_state::resource_id>("resource_id", "Unique within its type."),
    field<&resource_state::node>("node", "The node that checks it.").or_null(),
    field<&resource_state::status>("status", "The worst status of its readings.").one_of(health_status_names),
    field<&resource_state::problem>("problem", "Any problem other than a crossed threshold.").or_null(),
    field<&resource_state::checked_at>("checked_at", "Time of the latest check."),
  };
  static const table<resource_state> all{"resource", rows};
  return all;
}

const table<metric_reading>& reading_fields() {
  static const auto rows = {
    field<&metric_reading::metric>("name", "Metric name."),
    field<&metric_reading::value>("value", "Null if it could not be collected.").or_null(),
    field<&metric_reading::unit>("unit", "Such as `%`, `MB` or `s`."),
    field<&metric_reading::status>("status", "The result of comparing the value with its thresholds.")
      .one_of(health_status_names),
    field<&metric_reading::time>("time", "Time of the measurement."),
    field<&metric_reading::note>("note", "Why there is no value.").or_null(),
  };
  static const table<metric_reading> all{"reading", rows};
  return all;
}

const table<series_point>& series_point_fields() {
  static const auto rows = {
    field<&series_point::time>("time", "The start of the point's interval."),
    field<&series_point::count>("count", "Number of readings."),
    field<&series_point::min>("min", "The minimum."),
    field<&series_point::mean>("mean", "The mean."),
    field<&series_point::max>("max", "The maximum."),
    field<&series_point::p50>("p50", "The median."),
    field<&series_point::p95>("p95", "The 95th percentile."),
    field<&series_point::p99>("p99", "The 99th percentile."),
  };
  static const table<series_point> all{"series_point", rows};
  return all;
}

} // namespace overwatch::fields
