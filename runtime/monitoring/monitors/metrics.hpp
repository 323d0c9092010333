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
  {monitor_kind::system, "cpu_percent", "%", "CPU usage, relative to the node's limit", above, 80, 95,
   std::chrono::minutes{1}},
  {monitor_kind::system, "memory_percent", "%", "memory usage, relative to the node's limit", above, 85, 95},
  {monitor_kind::system, "swap_percent", "%", "swap usage"},
  {monitor_kind::system, "load_per_core", "", "1-minute load average per core"},
  {monitor_kind::system, "cpu_pressure_percent", "%", "share of the last 10 s in which processes waited for a CPU"},
  {monitor_kind::system, "memory_pressure_percent", "%", "share of the last 10 s in which processes waited for memory"},
  {monitor_kind::system, "io_pressure_percent", "%", "share of the last 10 s in which processes waited for I/O"},

  {monitor_kind::disk, "used_percent", "%", "used space, as reported by df", above, 90, 95},
  {monitor_kind::disk, "free_mb", "MB", "space available to unprivileged programs"},
  {monitor_kind::disk, "inodes_percent", "%", "inode usage", above, 90, 95},
  {monitor_kind::disk, "read_only", "bool", "1 if the file system is read-only"},
  {monitor_kind::disk, "busy_percent", "%", "share of time in which the device was busy"},

  {monitor_kind::filesystem, "exists", "bool", "1 if the path exists"},
  {monitor_kind::filesystem, "writable", "bool", "1 if the node can write to the path"},
  {monitor_kind::filesystem, "used_percent", "%", "used space, as reported by df", above, 90, 95},
  {monitor_kind::filesystem, "free_mb", "MB", "space available to unprivileged programs"},
  {monitor_kind::filesystem, "inodes_percent", "%", "inode usage", above, 90, 95},

  {monitor_kind::file, "exists", "bool", "1 if the file exists"},
  {monitor_kind::file, "age_s", "s", "time since the last modification"},
  {monitor_kind::file, "size_mb", "MB", "size of the file"},

  {monitor_kind::process, "running", "", "processes"},
  {monitor_kind::process, "cpu_percent", "%", "total CPU usage; 100 is one core"},
  {monitor_kind::process, "memory_mb", "MB", "total memory; shared pages count once (PSS)", above, 500},
  {monitor_kind::process, "open_files", "", "total open file descriptors"},
  {monitor_kind::process, "age_s", "s", "age of the newest process, excluding child processes"},
  {monitor_kind::process, "restarts", "", "processes replaced since the previous check"},

  {monitor_kind::agent, "agent_active", "bool", "1 if the agent's directory exists", below, 0.5, 0.1},
  {monitor_kind::agent, "workspace_size_mb", "MB", "total size of the files", above, 1000, 5000},
  {monitor_kind::agent, "git_repository_valid", "bool", "1 if the Git repository is valid", below, 0.5, 0.1},
  {monitor_kind::agent, "database_reachable", "bool", "1 if the database is readable", below, 0.5, 0.1},

  {monitor_kind::workspace, "workspace_exists", "bool", "1 if the directory exists", below, 0.5, 0.1},
  {monitor_kind::workspace, "workspace_size_mb", "MB", "total size of the files", above, 1000, 5000},
  {monitor_kind::workspace, "git_repository_valid", "bool", "1 if the Git repository is valid", below, 0.5, 0.1},
  {monitor_kind::workspace, "database_reachable", "bool", "1 if the database is readable", below, 0.5, 0.1},

  {monitor_kind::database, "reachable", "bool", "1 if the database is readable"},
  {monitor_kind::database, "latency_ms", "ms", "query response time"},
  {monitor_kind::database, "size_mb", "MB", "SQLite: size of the file"},
  {monitor_kind::database, "wal_mb", "MB", "SQLite: size of the write-ahead log"},
  {monitor_kind::database, "intact", "bool", "SQLite: 1 if the last integrity check passed"},
  {monitor_kind::database, "connections", "", "PostgreSQL: connected clients"},
  {monitor_kind::database, "connections_percent", "%", "PostgreSQL: share of max_connections in use", above, 80, 95},
  {monitor_kind::database, "oldest_transaction_s", "s", "PostgreSQL: age of the oldest transaction", above, 3600},
  {monitor_kind::database, "replication_lag_s", "s", "PostgreSQL: replication lag; only with replication", above, 60,
   300},

  {monitor_kind::service, "up", "bool", "1 if the service responds as expected"},
  {monitor_kind::service, "latency_ms", "ms", "response time"},
  {monitor_kind::service, "status_code", "", "HTTP status code after all redirects"},
  {monitor_kind::service, "body_bytes", "B", "HTTP: length of the response body after decompression"},
  {monitor_kind::service, "certificate_days", "days", "time until the first certificate in the chain expires", below,
   21, 7},
  {monitor_kind::service, "addresses", "", "number of addresses or other records that the name resolves to"},
  {monitor_kind::service, "packet_loss_percent", "%", "ping: echo requests without a reply"},

  {monitor_kind::node, "up", "bool", "1 if the node is ready (this node) or reachable (other nodes)"},
  {monitor_kind::node, "lag_entries", "", "Raft log entries not yet applied; maximum over all partitions"},
  {monitor_kind::node, "leaderless_s", "s", "time for which a partition has had no leader", above, 30},
  {monitor_kind::node, "clock_offset_ms", "ms", "clock offset from the majority of nodes", above, 500, 5000},
  {monitor_kind::node, "data_free_mb", "MB", "free space for the data directory"},
  {monitor_kind::node, "restarts", "", "component restarts since the previous check", above, 1},
  {monitor_kind::node, "missed_checks", "", "checks lost to an overload since the previous check", above, 1},
  {monitor_kind::node, "certificate_days", "days", "time until the HTTPS certificate or an intermediate expires", below,
   21, 7},
  {monitor_kind::node, "cluster_certificate_days", "days",
   "time until the cluster certificate or one of its CAs expires", below, 30, 7},
  // It must last for less than the shortest interval, which means two checks in a row.
  {monitor_kind::node, "cluster_key_unusable", "bool", "1 if the cluster key, certificate or CA cannot be loaded",
   above, 1, std::nullopt, milliseconds{500}},

  {monitor_kind::task_queue, "queue_depth", "", "tasks waiting for a slot"},
  {monitor_kind::task_queue, "running_tasks", "", "running tasks"},
  {monitor_kind::task_queue, "oldest_waiting_s", "s", "wait time of the oldest waiting task"},
  {monitor_kind::task_queue, "oldest_runnable_s", "s", "wait time of the oldest task that waits only for a slot"},
  {monitor_kind::task_queue, "failure_percent", "%", "failed tasks among those that ended in the last 5 minutes"},
  {monitor_kind::task_queue, "completed_per_minute", "", "completed tasks in the last minute"},
  {monitor_kind::task_queue, "failed_per_minute", "", "failed tasks in the last minute"},
  {monitor_kind::task_queue, "recent_failure_percent", "%", "failed or held tasks among the last 20 outcomes of a type",
   above, 55, std::nullopt, std::chrono::seconds{30}},
  {monitor_kind::task_queue, "held_tasks", "", "held tasks of a type", above, 1},
  {monitor_kind::task_queue, "handler_overdue", "bool", "1 if a handler keeps a lock a minute after its stop", above,
   1},
  {monitor_kind::task_queue, "no_worker_s", "s", "time for which no worker has fitted a runnable task of a type", above,
   900},
  {monitor_kind::task_queue, "undo_skipped", "bool", "1 if a rollback of the type skipped an undo in the last hour",
   above, 1},
  {monitor_kind::task_queue, "unsettled", "bool", "1 if a task of the type left something unsettled in the last hour",
   above, 1},
  {monitor_kind::task_queue, "gate_without_value", "bool", "1 if a health gate has had no value for a minute", above,
   1},

  {monitor_kind::vehicle, "coolant_temp", "C", "coolant temperature", above, 110, 120},
  {monitor_kind::vehicle, "battery_voltage", "V", "battery voltage at the diagnostic socket", below, 12, 11.5,
   std::chrono::minutes{1}},
  {monitor_kind::vehicle, "engine_rpm", "rpm", "engine speed"},
  {monitor_kind::vehicle, "vehicle_speed", "km/h", "vehicle speed"},
  {monitor_kind::vehicle, "stored_codes", "", "stored trouble codes (DTCs); each is also a separate resource"},

  {monitor_kind::custom, "plugin_status", "", "exit code of a Nagios plugin: 0 OK, 1 warning, 2 critical", above, 1, 2},
};

/// Null if the kind has no such metric.
const metric* find_metric(monitor_kind kind, std::string_view name);

/// A value with its unit. None: `note` says why there is none.
probe_finding::value measured(monitor_kind kind, std::string_view name, std::optional<double> number,
                              std::string note = {});

/// True if the monitor sets a warning or critical threshold for this metric.
bool has_threshold_for(const monitor_definition& x, std::string_view metric);

/// What is bad unless a monitor says otherwise.
std::vector<metric_rule> default_limits(monitor_kind kind);

} // namespace overwatch::monitors
