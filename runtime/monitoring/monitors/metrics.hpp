#pragma once

#include "actors/seams/probe.hpp"

#include <string_view>

/// What monitors measure: one table for the units, for what is bad unless a monitor says otherwise, and for the manual.
namespace overwatch::monitors {

struct metric {
  monitor_kind kind;
  std::string_view name;
  std::string_view unit;
  std::string_view meaning;
  comparison side = comparison::above;
  std::optional<double> warning = std::nullopt;
  std::optional<double> critical = std::nullopt;
  milliseconds lasting = milliseconds{0};
};

inline constexpr auto above = comparison::above;
inline constexpr auto below = comparison::below;

inline constexpr metric all_metrics[]{
  {monitor_kind::system, "cpu_percent", "%", "CPU in use, of what the node may use", above, 80, 95,
   std::chrono::minutes{1}},
  {monitor_kind::system, "memory_percent", "%", "memory in use, of what the node may use", above, 85, 95},
  {monitor_kind::system, "swap_percent", "%", "swap space in use"},
  {monitor_kind::system, "load_per_core", "", "processes that run or want to, for each core; mean of a minute"},
  {monitor_kind::system, "cpu_pressure_percent", "%", "time in which something waited for a CPU, of the last 10 s"},
  {monitor_kind::system, "memory_pressure_percent", "%", "time in which something waited for memory, likewise"},
  {monitor_kind::system, "io_pressure_percent", "%", "time in which something waited for a disk, likewise"},

  {monitor_kind::disk, "used_percent", "%", "space in use, as df says it", above, 90, 95},
  {monitor_kind::disk, "free_mb", "MB", "space that programs can still use"},
  {monitor_kind::disk, "inodes_percent", "%", "files, of as many as there can be", above, 90, 95},
  {monitor_kind::disk, "read_only", "bool", "1: nothing can be written"},
  {monitor_kind::disk, "busy_percent", "%", "time in which the device had something to do"},

  {monitor_kind::filesystem, "exists", "bool", "1: the path is there"},
  {monitor_kind::filesystem, "writable", "bool", "1: the node may write there"},
  {monitor_kind::filesystem, "used_percent", "%", "space in use, as df says it", above, 90, 95},
  {monitor_kind::filesystem, "free_mb", "MB", "space that programs can still use"},
  {monitor_kind::filesystem, "inodes_percent", "%", "files, of as many as there can be", above, 90, 95},

  {monitor_kind::process, "running", "", "processes"},
  {monitor_kind::process, "cpu_percent", "%", "CPU of all of them, of one core"},
  {monitor_kind::process, "memory_mb", "MB", "memory of all of them; shared pages count once (PSS)", above, 500},
  {monitor_kind::process, "open_files", "", "descriptors of all of them"},
  {monitor_kind::process, "age_s", "s", "since the youngest was started, their children left out"},
  {monitor_kind::process, "restarts", "", "those that another took the place of since the last look"},

  {monitor_kind::agent, "agent_active", "bool", "1: its directory is there", below, 0.5, 0.1},
  {monitor_kind::agent, "workspace_size_mb", "MB", "size of its files", above, 1000, 5000},
  {monitor_kind::agent, "git_repository_valid", "bool", "1: git can work with its repository", below, 0.5, 0.1},
  {monitor_kind::agent, "database_reachable", "bool", "1: its database can be read", below, 0.5, 0.1},

  {monitor_kind::workspace, "workspace_exists", "bool", "1: the directory is there", below, 0.5, 0.1},
  {monitor_kind::workspace, "workspace_size_mb", "MB", "size of its files", above, 1000, 5000},
  {monitor_kind::workspace, "git_repository_valid", "bool", "1: git can work with its repository", below, 0.5, 0.1},
  {monitor_kind::workspace, "database_reachable", "bool", "1: its database can be read", below, 0.5, 0.1},

  {monitor_kind::database, "reachable", "bool", "1: it can be read"},
  {monitor_kind::database, "latency_ms", "ms", "until it had answered"},
  {monitor_kind::database, "size_mb", "MB", "SQLite: size of the file"},
  {monitor_kind::database, "wal_mb", "MB", "SQLite: size of the log of changes beside it"},
  {monitor_kind::database, "intact", "bool", "SQLite: 1: the last check found no damage"},
  {monitor_kind::database, "connections", "", "PostgreSQL: clients that are connected"},
  {monitor_kind::database, "connections_percent", "%", "PostgreSQL: of as many as there can be", above, 80, 95},
  {monitor_kind::database, "oldest_transaction_s", "s", "PostgreSQL: since the oldest transaction began", above, 3600},
  {monitor_kind::database, "replication_lag_s", "s", "PostgreSQL: by which a copy is behind; only where there is one",
   above, 60, 300},

  {monitor_kind::service, "up", "bool", "1: it answers as it should"},
  {monitor_kind::service, "latency_ms", "ms", "until the answer was complete"},
  {monitor_kind::service, "status_code", "", "of the answer, after all redirects"},
  {monitor_kind::service, "certificate_days", "days", "until the first certificate of a chain expires", below, 21, 7},
  {monitor_kind::service, "addresses", "", "that DNS knows for the name"},
  {monitor_kind::service, "packet_loss_percent", "%", "ping: echo requests without a reply"},

  {monitor_kind::node, "up", "bool", "1: it works, or can be reached"},
  {monitor_kind::node, "lag_entries", "",
   "entries of the log that it has not applied yet, of the partition with the most"},
  {monitor_kind::node, "leaderless_s", "s", "since a partition has nobody who leads it", above, 30},
  {monitor_kind::node, "clock_offset_ms", "ms", "between its clock and those of most others", above, 500, 5000},
  {monitor_kind::node, "data_free_mb", "MB", "space that is left for its data directory"},
  {monitor_kind::node, "restarts", "", "components that failed and were started again since the last look", above, 1},

  {monitor_kind::task_queue, "queue_depth", "", "tasks that wait for a slot"},
  {monitor_kind::task_queue, "running_tasks", "", "tasks that run"},
  {monitor_kind::task_queue, "oldest_waiting_s", "s", "since the oldest of them waits"},
  {monitor_kind::task_queue, "failure_percent", "%", "failed tasks among those that ended in the last 5 minutes"},
  {monitor_kind::task_queue, "completed_per_minute", "", "rate of completed tasks since the previous check"},
  {monitor_kind::task_queue, "failed_per_minute", "", "rate of failed tasks since the previous check"},

  {monitor_kind::vehicle, "coolant_temp", "C", "temperature of the coolant", above, 110, 120},
  {monitor_kind::vehicle, "battery_voltage", "V", "of the battery, at the diagnostic socket", below, 12, 11.5,
   std::chrono::minutes{1}},
  {monitor_kind::vehicle, "engine_rpm", "rpm", "speed of the engine"},
  {monitor_kind::vehicle, "vehicle_speed", "km/h", "speed of the vehicle"},
  {monitor_kind::vehicle, "stored_codes", "", "codes that the vehicle has stored; each is a resource of its own, too"},

  {monitor_kind::custom, "plugin_status", "", "exit code of a Nagios plugin: 0 OK, 1 warning, 2 critical", above, 1, 2},
};

/// Null if the kind has no such metric.
const metric* find_metric(monitor_kind kind, std::string_view name);

/// A value with its unit. None: `note` says why there is none.
probe_finding::value measured(monitor_kind kind, std::string_view name, std::optional<double> number,
                              std::string note = {});

/// What is bad unless a monitor says otherwise.
std::vector<metric_rule> default_limits(monitor_kind kind);

} // namespace overwatch::monitors
