#pragma once

#include "messages/gate.hpp"
#include "messages/inspect_std.hpp"
#include "messages/requests.hpp"
#include "messages/task.hpp"

#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

/// Monitors: what machines, and what runs on them, are like. A monitor collects the metrics of its resources and judges
/// them; `alert.hpp` has what becomes of a bad one.
namespace overwatch {

enum class health_status : uint8_t {
  healthy,
  degraded,  ///< a metric is at or beyond its warning
  unhealthy, ///< the resource answers, and wrongly
  critical,  ///< a metric is at or beyond its critical value
  no_data    ///< nothing could be collected: says nothing of the resource, and resolves nothing
};
inline constexpr std::array<std::string_view, 5> health_status_names{"healthy", "degraded", "unhealthy", "critical",
                                                                     "no_data"};
inline std::string_view name_of(health_status x) { return health_status_names[static_cast<size_t>(x)]; }

/// Append only: released nodes know a kind by its place.
enum class monitor_kind : uint8_t {
  system,     ///< CPU, memory, load and pressure; of the node's control group first
  disk,       ///< one resource for each device
  filesystem, ///< one mount or directory: `target`
  process,    ///< by name, pid file or unit
  agent,      ///< a directory with the work of an agent
  workspace,  ///< a directory: its size, its repository, its database
  database,   ///< SQLite or PostgreSQL
  service,    ///< an HTTP address, a TCP port, a Unix socket or a name in DNS
  node,       ///< an Overwatch node
  task_queue, ///< the tasks of the cluster
  vehicle,
  custom,    ///< values that programs push, or that a named command prints
  heartbeat, ///< something has to report in time
  file       ///< the age, size, permissions and content of files
};
inline constexpr std::array<std::string_view, 14> monitor_kind_names{
  "system",  "disk", "filesystem", "process", "agent",  "workspace", "database",
  "service", "node", "task_queue", "vehicle", "custom", "heartbeat", "file"};
inline std::string_view name_of(monitor_kind x) { return monitor_kind_names[static_cast<size_t>(x)]; }

/// From which values on a metric is bad. A limit that is not set judges nothing.
struct metric_limits {
  comparison side = comparison::above; ///< on which the bad values are
  std::optional<double> warning;
  std::optional<double> critical;
  std::optional<double> clear; ///< it is over once the value is back by here; none: 10 % away from the limit
  milliseconds lasting{0};     ///< 0 to 1 day: so long it must be bad before it counts
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, metric_limits& x) {
  return f(x.side, x.warning, x.critical, x.clear, x.lasting);
}

/// The limits of a metric, always or in given hours. Of several for one metric the first counts whose time it is.
struct metric_rule {
  std::string metric;
  metric_limits limits;
  std::vector<time_window> hours; ///< empty: always
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, metric_rule& x) {
  return f(x.metric, x.limits, x.hours);
}

/// What is done about a resource that is bad, before a person is called.
struct repair_plan {
  submission task;                  ///< the template; none: nothing is done
  std::string task_json;            ///< optional: how a REST client spelled `task`; ignored once the two differ
  uint32_t most_per_hour = 3;       ///< 1 to 60; then a person is called
  milliseconds check_after{30'000}; ///< of the end of the task: then the resource has to be healthy
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, repair_plan& x) {
  return f(x.task, x.task_json, x.most_per_hour, x.check_after);
}

struct monitor_definition {
  monitor_kind kind = monitor_kind::system;
  std::string description;
  std::string target; ///< what: a path, the name of a process, an address; may be a pattern (`/tmp/agent_*`)
  std::map<std::string, std::string> options; ///< of the kind
  std::string node;                    ///< where it runs; empty: on every node (system, disk, node), or on any one
  milliseconds interval{10'000};       ///< 1 s to 1 day
  milliseconds timeout{5'000};         ///< of one look
  std::vector<metric_rule> limits;     ///< of metrics that are not named: those of the kind
  std::string time_zone = "UTC";       ///< of their hours, an IANA name
  std::vector<std::string> depends_on; ///< monitors: while one of them is bad, this one's alerts are told to nobody
  repair_plan repair;
  bool paused = false;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, monitor_definition& x) {
  return f(x.kind, x.description, x.target, x.options, x.node, x.interval, x.timeout, x.limits, x.time_zone,
           x.depends_on, x.repair, x.paused);
}

/// What a metric was when it was looked at last.
struct metric_reading {
  std::string metric;
  std::optional<double> value; ///< none: it could not be collected, and `note` says why
  std::string unit;            ///< `%`, `MB`, `s`, `bool`, ...
  health_status status = health_status::healthy;
  metric_limits limits; ///< by which it was judged
  timestamp time;
  std::string note;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, metric_reading& x) {
  return f(x.metric, x.value, x.unit, x.status, x.limits, x.time, x.note);
}

/// One thing that is looked at.
struct resource_state {
  std::string monitor;
  std::string resource_type;                     ///< the name of the monitor's kind, or what a push said
  std::string resource_id;                       ///< unique within its type
  std::string node;                              ///< that looks
  health_status status = health_status::no_data; ///< the worst of its readings
  std::vector<metric_reading> readings;
  timestamp checked_at;
  std::string problem; ///< why it is unhealthy, or why nothing could be collected
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, resource_state& x) {
  return f(x.monitor, x.resource_type, x.resource_id, x.node, x.status, x.readings, x.checked_at, x.problem);
}

struct monitor_record {
  std::string name;
  monitor_definition definition;
  std::string by;
  timestamp created_at;
  std::vector<resource_state> resources; ///< empty: no node has looked yet
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, monitor_record& x) {
  return f(x.name, x.definition, x.by, x.created_at, x.resources);
}

inline constexpr size_t max_monitors = 10'000;
inline constexpr size_t max_resources_of_monitor = 1'000; ///< of a pattern
inline constexpr size_t max_metrics_of_resource = 100;

// -- requests ------------------------------------------------------------------

/// All monitors with their resources, by name.
struct monitors_request {
  static constexpr bool only_reads = true;
  std::string name; ///< only this one; empty: all
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, monitors_request& x) {
  return f(x.name);
}

struct monitors_reply {
  std::vector<monitor_record> monitors;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, monitors_reply& x) {
  return f(x.monitors);
}

/// Creates or replaces a monitor.
struct put_monitor_request {
  std::string name;
  monitor_definition definition;
  std::string by;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, put_monitor_request& x) {
  return f(x.name, x.definition, x.by);
}

/// Answers with what it was. Its open alerts are resolved.
struct remove_monitor_request {
  std::string name;
  std::string by;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, remove_monitor_request& x) {
  return f(x.name, x.by);
}

/// Looks once, now, at the node that is asked, and keeps nothing.
struct try_monitor_request {
  monitor_definition definition;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, try_monitor_request& x) {
  return f(x.definition);
}

struct resources_state_reply {
  std::vector<resource_state> resources;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, resources_state_reply& x) {
  return f(x.resources);
}

struct pushed_metric {
  std::string resource_type = "custom";
  std::string resource_id;
  std::string metric;
  std::optional<double> value; ///< none: only a sign of life
  std::string unit;
  std::optional<metric_limits> limits; ///< none: those of the monitor, or of the push before
  std::optional<timestamp> time;       ///< none: now
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, pushed_metric& x) {
  return f(x.resource_type, x.resource_id, x.metric, x.value, x.unit, x.limits, x.time);
}

/// Values from outside; 1 to 1,000. They need no monitor. Answers with what their resources are like by now.
struct push_metrics_request {
  std::vector<pushed_metric> metrics;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, push_metrics_request& x) {
  return f(x.metrics);
}

/// From the watcher of a node to the health manager: what changed since the last report (`all`: everything that the
/// node looks at). Said at least every 10 s: who is silent for longer is away.
struct watch_report {
  std::string node;
  uint64_t orders = 0; ///< the version that the node knows; 0: none
  bool all = false;
  std::vector<resource_state> resources;
  std::vector<std::pair<std::string, std::string>> gone; ///< type and id of resources that are not looked at any more
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, watch_report& x) {
  return f(x.node, x.orders, x.all, x.resources, x.gone);
}

/// The answer: what the node has to look at, when that changed.
struct watch_orders {
  uint64_t version = 0;
  /// True: `monitors` has all of the node's. False: it has the changes to the orders that the report named, in which a
  /// paused monitor stands for one that the node no longer checks. Before format 15 there are none.
  bool changed = false;
  bool report_all = false;              ///< the manager knows nothing of this node: it is new
  std::vector<monitor_record> monitors; ///< of this node; without resources
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, watch_orders& x) {
  return f(x.version, x.changed, x.report_all, x.monitors);
}

// -- history -------------------------------------------------------------------

/// The values of a metric in `[from, to)`, one point for each `step`; 0: as fine as there is, at most 2,000 points.
struct series_request {
  static constexpr bool only_reads = true;
  std::string resource_type;
  std::string resource_id;
  std::string metric;
  timestamp from;
  timestamp to;
  milliseconds step{0};
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, series_request& x) {
  return f(x.resource_type, x.resource_id, x.metric, x.from, x.to, x.step);
}

struct series_point {
  timestamp time; ///< where it begins
  uint64_t count = 0;
  double min = 0;
  double mean = 0;
  double max = 0;
  double p50 = 0;
  double p95 = 0;
  double p99 = 0;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, series_point& x) {
  return f(x.time, x.count, x.min, x.mean, x.max, x.p50, x.p95, x.p99);
}

struct series_reply {
  std::string unit;
  milliseconds step{0};
  std::vector<series_point> points; ///< without those of which there is nothing
  std::optional<timestamp> full_at; ///< where a metric that grows towards its end arrives, as it went lately
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, series_reply& x) {
  return f(x.unit, x.step, x.points, x.full_at);
}

inline constexpr size_t max_series_points = 2'000;

} // namespace overwatch
