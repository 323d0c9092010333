#include "config/settings/options.hpp"

#include "config/settings/heady_options.hpp"
#include "config/text/address.hpp"
#include "config/text/postgres_connection.hpp"

#include <algorithm>
#include <cctype>

namespace overwatch {

namespace {

constexpr int64_t minute = 60;
constexpr int64_t hour = 60 * minute;
constexpr int64_t day = 24 * hour;
constexpr int64_t year = 365 * day;

const value_rules paths{0, 0, {}, false, true};

// name, unit, field, rules, variable of the first Overwatch, flag, live, meaning, cost
std::vector<option> node_and_network() {
  return {
    {"node.name", "", [](settings& s) -> value_ref { return &s.node.name; }, any_text, "", "--name", false,
     "node name in responses and logs; empty: the host name", ""},
    {"node.data-dir", "", [](settings& s) -> value_ref { return &s.node.data_dir; }, any_text, "", "--data-dir", false,
     "directory for all durable data, used by one node at a time and created if missing; empty: overwatch in "
     "XDG_DATA_HOME or ~/.local/share",
     ""},
    {"node.config-dir", "", [](settings& s) -> value_ref { return &s.node.config_dir; }, any_text, "", "", false,
     "directory whose *.conf files are read after the configuration file; empty: conf.d next to that file, or "
     "overwatch/conf.d in XDG_CONFIG_HOME or ~/.config if there is none",
     ""},
    {"node.drain-timeout", "", [](settings& s) -> value_ref { return &s.node.drain_timeout; }, between(0, hour), "", "",
     false,
     "time that the node's own tasks get to finish after SIGTERM before they are stopped and requeued; a cluster's "
     "only server spends up to 8 s of it waiting for its workers",
     "delays shutdown by up to this time"},
    {"node.labels", "", [](settings& s) -> value_ref { return &s.node.labels; }, any_text, "", "", false,
     "labels that a task's placement can require, as name = value", ""},
    {"http.address", "", [](settings& s) -> value_ref { return &s.http.address; }, any_text, "", "", false,
     "IP address to listen on; remote clients need an access key", ""},
    {"http.port", "", [](settings& s) -> value_ref { return &s.http.port; }, between(0, 65535), "", "", false,
     "TCP port of the API; 0: any free port", ""},
    {"http.listen", "", [](settings& s) -> value_ref { return &s.http.listen; }, any_text, "", "", false,
     "addresses to listen on, as IP:PORT, replacing http.address and http.port; [::] is IPv6 only", ""},
    {"http.certificate", "", [](settings& s) -> value_ref { return &s.http.certificate; }, any_text, "", "", false,
     "HTTPS certificate (PEM), reloaded when it changes; if set, only local clients may use plain HTTP; empty: no "
     "HTTPS",
     ""},
    {"http.key", "", [](settings& s) -> value_ref { return &s.http.key; }, any_text, "", "", false,
     "private key of http.certificate (PEM, without a passphrase)", ""},
    {"http.threads", "requests", [](settings& s) -> value_ref { return &s.http.threads; }, between(4, 4096), "", "",
     false, "maximum concurrent requests; further requests wait", "one thread each, started on demand"},
    {"http.max-long-requests", "connections", [](settings& s) -> value_ref { return &s.http.max_long_requests; },
     between(1, 100'000), "", "", false, "maximum concurrent event streams and long polls; further ones get 503",
     "one file descriptor each"},
    {"http.max-body-mb", "MiB", [](settings& s) -> value_ref { return &s.http.max_body_mb; }, between(1, 1024), "", "",
     false, "maximum body size of a batch or an import; other bodies also have a limit of 8 MiB; larger ones get 413",
     "up to ten times as much memory per request in flight"},
    {"http.request-timeout", "", [](settings& s) -> value_ref { return &s.http.request_timeout; }, between(1, hour), "",
     "", false, "time limit for a client to send a request, and for the node to respond", ""},
    {"http.allowed-hosts", "", [](settings& s) -> value_ref { return &s.http.allowed_hosts; }, any_text, "", "", false,
     "additional host names of this node, such as a reverse proxy's; IP addresses, localhost, the host name, names in "
     "/etc/hosts and cluster nodes are always allowed",
     ""},
    {"http.allowed-origins", "", [](settings& s) -> value_ref { return &s.http.allowed_origins; }, any_text,
     "HC_AUTOMATION_ALLOWED_ORIGINS", "", false,
     "origins allowed to make cross-origin (CORS) requests, as https://HOST[:PORT]; all others are rejected", ""},
    {"http.trusted-proxies", "", [](settings& s) -> value_ref { return &s.http.trusted_proxies; }, any_text, "", "",
     false,
     "proxy addresses, or ranges such as 10.0.0.0/8, whose X-Forwarded-For, -Host and -Proto headers are trusted", ""},
    {"http.loopback-role", "", [](settings& s) -> value_ref { return &s.http.loopback_role; },
     one_of({"admin", "operator", "worker", "viewer", "none"}), "", "", false,
     "role of trusted local users without an access key; none: they need a key too", ""},
    {"http.trusted-users", "", [](settings& s) -> value_ref { return &s.http.trusted_users; }, any_text, "", "", false,
     "names or ids of local users to trust besides root, the node's user and the members of its own group; *: all", ""},
    {"http.rate-limit", "requests", [](settings& s) -> value_ref { return &s.http.rate_limit; }, between(0, 10'000'000),
     "", "", false,
     "maximum requests per minute for each access key, or each address without a key; further ones get 429; 0: "
     "unlimited",
     ""},
    {"caf.address", "", [](settings& s) -> value_ref { return &s.caf.address; }, any_text, "", "", false,
     "IP address to listen on for other nodes and CAF clients; a non-loopback address requires cluster.certificate",
     ""},
    {"caf.port", "", [](settings& s) -> value_ref { return &s.caf.port; }, between(0, 65535), "", "", false,
     "TCP port for other nodes and CAF clients; 0: disabled", ""},
    {"edge.address", "", [](settings& s) -> value_ref { return &s.edge.address; }, any_text, "", "", false,
     "IP address to listen on for edge nodes", ""},
    {"edge.port", "", [](settings& s) -> value_ref { return &s.edge.port; }, between(0, 65535), "", "", false,
     "TCP port for edge nodes; 0: disabled", ""},
    {"edge.advertise", "", [](settings& s) -> value_ref { return &s.edge.advertise; }, any_text, "", "", false,
     "host or host:port at which edge nodes reach this server; empty: edge.address, or the host name for a wildcard",
     ""},
    {"edge.join-file", "", [](settings& s) -> value_ref { return &s.edge.join_file; }, any_text, "", "--join-file",
     false, "file with a join token; makes this an edge node", ""},
    {"edge.outbox-mb", "MiB", [](settings& s) -> value_ref { return &s.edge.outbox_mb; }, between(1, 65536), "", "",
     false, "maximum size of what an edge node has not delivered", "disk space"},
    {"cluster.nodes", "", [](settings& s) -> value_ref { return &s.cluster.nodes; }, any_text, "", "", false,
     "all cluster nodes including this one, as name=host:port; the first bootstraps the cluster; empty: a single node",
     ""},
    {"cluster.partitions", "partitions", [](settings& s) -> value_ref { return &s.cluster.partitions; },
     between(1, 1024), "", "", false,
     "number of partitions (shards) if this node bootstraps the cluster; cannot be changed later", "one Raft log each"},
    {"cluster.access", "", [](settings& s) -> value_ref { return &s.cluster.access; }, one_of({"closed", "open"}), "",
     "", false,
     "initial authentication if this node bootstraps the cluster; closed: remote clients need an access key; open: "
     "disabled; change it later with `overwatch access`",
     ""},
    {"cluster.peer-timeout", "", [](settings& s) -> value_ref { return &s.cluster.peer_timeout; }, between(2, minute),
     "", "", false, "time without a heartbeat after which a node is considered down",
     "if too short, a busy node may be considered down"},
    {"cluster.adopt-timeout", "", [](settings& s) -> value_ref { return &s.cluster.adopt_timeout; }, between(2, hour),
     "", "", false, "time after which an unreachable node's attempts are lost and restart elsewhere",
     "shorter repeats more work after a brief outage; longer delays failover"},
    {"cluster.lease", "", [](settings& s) -> value_ref { return &s.cluster.lease; }, between(1, hour), "", "", false,
     "time without contact with a leader after which a node stops attempts that must not run twice (exclusive names, "
     "concurrency keys, snapshot scopes); must be less than cluster.adopt-timeout on every node",
     ""},
    {"cluster.certificate", "", [](settings& s) -> value_ref { return &s.cluster.certificate; }, any_text, "", "",
     false,
     "this node's certificate (PEM) for mutual TLS; CAF peers must present one signed by cluster.ca; empty: no TLS",
     ""},
    {"cluster.key", "", [](settings& s) -> value_ref { return &s.cluster.key; }, any_text, "", "", false,
     "private key of cluster.certificate (PEM, without a passphrase)", ""},
    {"cluster.ca", "", [](settings& s) -> value_ref { return &s.cluster.ca; }, any_text, "", "", false,
     "certificate (PEM) of the CA that signs all certificates in the cluster", ""},
    {"scheduler.max-threads", "threads", [](settings& s) -> value_ref { return &s.scheduler.max_threads; },
     between(0, 1024), "", "", false, "number of threads that run actors; 0: one per two cores that the node may use",
     ""},
    {"scheduler.policy", "", [](settings& s) -> value_ref { return &s.scheduler.policy; },
     one_of({"stealing", "sharing"}), "", "", false, "how actors are distributed over the threads",
     "work stealing uses some CPU while idle if there are several threads; work sharing causes contention under load"},
    {"log.level", "", [](settings& s) -> value_ref { return &s.log.level; },
     one_of({"trace", "debug", "info", "warning", "error"}), "OVERWATCH_LOG_LEVEL", "", true, "minimum severity to log",
     "debug and trace write several lines per task"},
    {"log.file", "", [](settings& s) -> value_ref { return &s.log.file; }, any_text, "", "", false,
     "node log file; empty: standard error", ""},
    {"log.format", "", [](settings& s) -> value_ref { return &s.log.format; }, one_of({"auto", "text", "json"}), "", "",
     false, "log line format; auto: text on a terminal, fields in the systemd journal, otherwise JSON", ""},
    {"log.max-file-mb", "MiB", [](settings& s) -> value_ref { return &s.log.max_file_mb; }, between(1, 4096), "", "",
     false, "size at which the log file is rotated",
     "up to this much disk space for the current file and each rotated one"},
    {"log.max-files", "files", [](settings& s) -> value_ref { return &s.log.max_files; }, between(1, 100), "", "",
     false, "number of rotated log files to keep", "disk space"},
  };
}

std::vector<option> tasks_and_storage() {
  return {
    {"tasks.max-concurrent-tasks", "tasks", [](settings& s) -> value_ref { return &s.tasks.max_concurrent_tasks; },
     between(1, 65536), "OVERWATCH_MAX_CONCURRENT_TASKS", "--max-tasks", true,
     "tasks that run at once on this node; when set, tasks of attached workers count too",
     "a thread or process each, unless their handler does not block"},
    {"tasks.generation-interval", "", [](settings& s) -> value_ref { return &s.tasks.generation_interval; },
     between(0, year), "OVERWATCH_GENERATION_INTERVAL", "--generation-interval", true,
     "interval between rounds of generated periodic tasks; 0: disabled", "two tasks per round"},
    {"tasks.ageing-step", "", [](settings& s) -> value_ref { return &s.tasks.ageing_step; }, between(0, year), "", "",
     false, "waiting time that raises a task's priority by one level, staying below critical; 0: disabled", ""},
    {"tasks.max-lost", "attempts", [](settings& s) -> value_ref { return &s.tasks.max_lost; }, between(1, 100), "", "",
     false, "number of consecutive lost attempts that a task survives before it can fail as poison",
     "a task that crashes its worker or node does so at least once more than this"},
    {"tasks.output-limit-mb", "MiB", [](settings& s) -> value_ref { return &s.tasks.output_limit_mb; },
     between(1, 1024), "", "", false,
     "maximum output kept per attempt; beyond it, the beginning and the end are kept, half the limit each",
     "disk space on every node, and memory while output waits for replication"},
    {"tasks.output-budget-mb", "MiB", [](settings& s) -> value_ref { return &s.tasks.output_budget_mb; },
     between(1, 16'777'216), "", "", false,
     "maximum output that this node stores, after compression; beyond it, that of the oldest finished tasks is deleted",
     "disk space"},
    {"tasks.ready-window", "tasks", [](settings& s) -> value_ref { return &s.tasks.ready_window; },
     between(16, 1'000'000), "", "", false,
     "number of queued tasks kept in memory per type and priority; the rest stay on disk", "about 1 KiB each"},
    {"tasks.max-in-flight-tasks", "tasks", [](settings& s) -> value_ref { return &s.tasks.max_in_flight_tasks; },
     between(1, 10'000'000), "", "", false, "maximum submitted tasks that are not yet durable; further submits get 429",
     "memory"},
    {"tasks.max-in-flight-mb", "MiB", [](settings& s) -> value_ref { return &s.tasks.max_in_flight_mb; },
     between(1, 65536), "", "", false,
     "maximum total size of submitted tasks that are not yet durable; further submits get 429",
     "up to this much memory"},
    {"tasks.retention", "", [](settings& s) -> value_ref { return &s.tasks.retention; }, between(0, 10 * year),
     "TASK_RETENTION_MS", "", true, "finished tasks are deleted after this time; 0: never", "disk space"},
    {"tasks.failed-retention", "", [](settings& s) -> value_ref { return &s.tasks.failed_retention; },
     between(0, 10 * year), "", "", false,
     "failed tasks are kept for this time if it is longer than tasks.retention; 0: seven days while tasks.retention is "
     "at least 24h",
     "disk space"},
    {"tasks.cleanup-interval", "", [](settings& s) -> value_ref { return &s.tasks.cleanup_interval; }, between(1, day),
     "TASK_CLEANUP_INTERVAL_MS", "", false, "interval between scans for expired tasks; it grows while there are none",
     ""},
    {"tasks.task-types", "", [](settings& s) -> value_ref { return &s.tasks.task_types; }, value_rules{0, 0, {}, true},
     "", "", false, "task types to accept even though this node has no handler for them", ""},
    {"tasks.slots", "", [](settings& s) -> value_ref { return &s.tasks.slots; }, value_rules{1, 65536, {}, true}, "",
     "", true, "maximum concurrent attempts for each task type; other types use tasks.max-concurrent-tasks", ""},
    {"tasks.most-slots", "", [](settings& s) -> value_ref { return &s.tasks.most_slots; },
     value_rules{1, 65536, {}, true}, "", "", false,
     "autoscaling limit for each task type: slots grow from tasks.slots while all are busy and the `system` monitor is "
     "healthy, and shrink when it is not",
     ""},
    {"tasks.subsystems", "", [](settings& s) -> value_ref { return &s.tasks.subsystems; }, any_text, "", "", false,
     "subsystems whose tasks this node runs, as type=subsystem; an unlisted type runs tasks of every subsystem", ""},
    {"storage.cache-mb", "MiB", [](settings& s) -> value_ref { return &s.storage.cache_mb; }, between(8, 1'048'576), "",
     "", false, "size of the RocksDB block cache", "up to this much memory"},
    {"storage.write-buffer-mb", "MiB", [](settings& s) -> value_ref { return &s.storage.write_buffer_mb; },
     between(8, 16'384), "", "", false,
     "size of the RocksDB write buffer, which holds changes until they are flushed to SST files",
     "this much memory, and a quarter as much reserved disk space"},
    {"storage.checkpoint-mb", "MiB", [](settings& s) -> value_ref { return &s.storage.checkpoint_mb; },
     between(1, 16'384), "", "", false, "amount of Raft log written between checkpoints",
     "crash recovery replays up to this much"},
    {"storage.min-free-mb", "MiB", [](settings& s) -> value_ref { return &s.storage.min_free_mb; },
     between(1, 1'048'576), "", "", false, "minimum free disk space; below it, new tasks get 507", "unused disk space"},
    {"storage.event-history", "events", [](settings& s) -> value_ref { return &s.storage.event_history; },
     between(16, 16'777'216), "", "", false, "number of recent events kept for clients that resume a stream",
     "about 500 bytes each"},
  };
}

std::vector<option> control() {
  return {
    {"resources.cpus", "cores", [](settings& s) -> value_ref { return &s.resources.cpus; }, between(0, 65536), "", "",
     false, "number of cores that tasks' CPU shares refer to; 0: the limit of the machine and its cgroups", ""},
    {"resources.memory-mb", "MiB", [](settings& s) -> value_ref { return &s.resources.memory_mb; },
     between(0, 1'073'741'824), "", "", false,
     "total memory that running tasks may reserve; 0: the limit of the machine and its cgroups", ""},
    {"resources.reserve-after", "", [](settings& s) -> value_ref { return &s.resources.reserve_after; },
     between(0, 86'400), "", "", false, "waiting time after which a task gets the next resources that become free",
     "smaller tasks that request resources wait in the meantime"},
    {"workers.lease", "", [](settings& s) -> value_ref { return &s.workers.lease; }, between(1, hour), "", "", false,
     "time without a heartbeat after which an external worker, or an attempt that its heartbeats omit, is lost",
     "a dead worker holds its tasks for this long"},
    {"workers.max", "workers", [](settings& s) -> value_ref { return &s.workers.max; }, between(1, 100'000), "", "",
     false, "maximum external workers registered at this node; further ones get 429", "about 10 KiB per type of each"},
    {"snapshots.roots", "", [](settings& s) -> value_ref { return &s.snapshots.roots; }, paths, "", "", false,
     "directories whose files rollback snapshots may capture; empty: no files are captured", ""},
    {"snapshots.directory", "", [](settings& s) -> value_ref { return &s.snapshots.directory; }, any_text, "", "",
     false, "directory for captured files; empty: node.snapshots in the data directory",
     "copies can share disk blocks only on the same file system as the roots"},
    {"snapshots.max-mb", "MiB", [](settings& s) -> value_ref { return &s.snapshots.max_mb; }, between(1, 1'073'741'824),
     "", "", false, "maximum size of one snapshot; a task that exceeds it fails before it starts",
     "up to this much disk space"},
    {"snapshots.max-files", "files", [](settings& s) -> value_ref { return &s.snapshots.max_files; },
     between(1, 100'000'000), "", "", false, "maximum files and directories in one snapshot",
     "about 200 bytes of memory each"},
    {"snapshots.restore-limit", "", [](settings& s) -> value_ref { return &s.snapshots.restore_limit; },
     between(1, 7 * day), "", "", false,
     "time after which a restore or a compensation that cannot run is overdue and raises an alert", ""},
    {"rules.max-instructions", "instructions", [](settings& s) -> value_ref { return &s.rules.max_instructions; },
     between(1'000, 1'000'000'000), "", "", false, "maximum Lua instructions per run of a rule's script",
     "about 10 ns each"},
    {"rules.max-memory-mb", "MiB", [](settings& s) -> value_ref { return &s.rules.max_memory_mb; }, between(1, 1'024),
     "", "", false, "maximum memory of a rule's script", "up to this much memory while a script runs"},
    {"maintenance.roots", "", [](settings& s) -> value_ref { return &s.maintenance.roots; }, paths, "", "", false,
     "directories in which cleanup and log rotation may operate; empty: both are disabled", ""},
    {"maintenance.actions", "", [](settings& s) -> value_ref { return &s.maintenance.actions; }, any_text, "", "",
     false, "default actions of a maintenance task; empty: all except trim", ""},
  };
}

std::vector<option> security() {
  return {
    {"security.directory", "", [](settings& s) -> value_ref { return &s.security.directory; }, any_text, "", "", false,
     "directory for security scan reports and baselines; empty: node.security in the data directory", ""},
    {"security.exclude", "", [](settings& s) -> value_ref { return &s.security.exclude; }, any_text, "", "", false,
     "paths, or patterns with * and ?, that every security scan skips", ""},
    {"security.baseline", "", [](settings& s) -> value_ref { return &s.security.baseline; }, paths, "", "", false,
     "directory trees to compare with their baseline, in addition to those given to `overwatch security baseline "
     "update`",
     "each scan reads them in full"},
    {"security.certificates", "", [](settings& s) -> value_ref { return &s.security.certificates; }, paths, "", "",
     false, "certificate files (PEM) to check for expiry", ""},
    {"security.stale-after", "", [](settings& s) -> value_ref { return &s.security.stale_after; },
     between(0, 10 * year), "", "", false, "time after which an unused login account is reported as stale; 0: never",
     ""},
    {"security.vulnerability-source", "", [](settings& s) -> value_ref { return &s.security.vulnerability_source; },
     any_text, "", "", false, "URL of debsecan's vulnerability data; empty: Debian's server", ""},
    {"security.max-reports", "reports", [](settings& s) -> value_ref { return &s.security.max_reports; },
     between(1, 10'000), "", "", false, "number of security scan reports to keep", "disk space"},
  };
}

std::vector<option> backups() {
  return {
    {"backup.roots", "", [](settings& s) -> value_ref { return &s.backup.roots; }, paths, "", "", false,
     "directories that tasks may back up, store backups in and restore to; empty: only backup.sources and "
     "backup.destination",
     ""},
    {"backup.sources", "", [](settings& s) -> value_ref { return &s.backup.sources; }, paths, "", "", false,
     "default files, directories and globs of a data_backup task", ""},
    {"backup.exclude", "", [](settings& s) -> value_ref { return &s.backup.exclude; }, any_text, "", "", false,
     "patterns to exclude from a backup of the default sources", ""},
    {"backup.destination", "", [](settings& s) -> value_ref { return &s.backup.destination; }, any_text, "", "", false,
     "default backup repository; created if missing, but its parent directory must exist", ""},
    {"backup.key-file", "", [](settings& s) -> value_ref { return &s.backup.key_file; }, any_text, "", "", false,
     "file of at least 32 random bytes that encrypts every new repository of file backups; empty: no encryption",
     "backups cannot be restored without this file"},
    {"backup.level", "", [](settings& s) -> value_ref { return &s.backup.level; }, between(1, 19), "", "", false,
     "zstd compression level", "time"},
    {"backup.keep-last", "backups", [](settings& s) -> value_ref { return &s.backup.keep_last; }, between(0, 100'000),
     "", "", false,
     "number of newest backups to keep after each backup; if all keep options are 0, every backup is kept",
     "disk space"},
    {"backup.keep-daily", "days", [](settings& s) -> value_ref { return &s.backup.keep_daily; }, between(0, 100'000),
     "", "", false, "also keep the newest backup of each of this many days that have one", "disk space"},
    {"backup.keep-weekly", "weeks", [](settings& s) -> value_ref { return &s.backup.keep_weekly; }, between(0, 100'000),
     "", "", false, "also keep the newest backup of each of this many weeks that have one", "disk space"},
    {"backup.keep-monthly", "months", [](settings& s) -> value_ref { return &s.backup.keep_monthly; },
     between(0, 100'000), "", "", false, "also keep the newest backup of each of this many months that have one",
     "disk space"},
    {"backup.postgresql", "", [](settings& s) -> value_ref { return &s.backup.postgresql; }, secret_text, "", "", false,
     "PostgreSQL databases to dump with pg_dump in a backup of the default sources", ""},
  };
}

std::vector<option> notifications() {
  return {
    {"notify.heartbeat-url", "", [](settings& s) -> value_ref { return &s.notify.heartbeat_url; }, secret_text, "", "",
     false,
     "URL of an external dead man's switch, requested every minute while this node is healthy; not accepted on the "
     "command line, which all local users can read",
     ""},
    {"notify.heartbeat-url-file", "", [](settings& s) -> value_ref { return &s.notify.heartbeat_url_file; }, any_text,
     "", "", false, "file that contains the URL, instead of notify.heartbeat-url", ""},
    {"notify.public-url", "", [](settings& s) -> value_ref { return &s.notify.public_url; }, any_text, "", "", false,
     "address of the web UI for links in notifications; empty: this node's HTTP address", ""},
    {"notify.managed-receivers", "", [](settings& s) -> value_ref { return &s.notify.managed_receivers; },
     one_of({"yes", "no", "true", "false"}), "", "", false,
     "whether admins may define receivers through the API; with no, those that exist are not notified", ""},
    {"notify.allowed-hosts", "", [](settings& s) -> value_ref { return &s.notify.allowed_hosts; }, any_text, "", "",
     false, "host names and addresses that managed receivers may use, with * and ?; empty: any", ""},
    {"notify.apprise-schemes", "", [](settings& s) -> value_ref { return &s.notify.apprise_schemes; }, any_text, "", "",
     false, "URL schemes that managed receivers of kind apprise may use",
     "a scheme whose URL names a host lets admins reach any address"},
    {"notify.secrets-dir", "", [](settings& s) -> value_ref { return &s.notify.secrets_dir; }, any_text, "", "", false,
     "directory of the files that managed receivers refer to as secret:NAME; empty: none", ""},
  };
}

// For clients of the Task Executor, with its variables.
std::vector<option> task_executor() {
  return {
    {"executor.command", "", [](settings& s) -> value_ref { return &s.executor.command; }, any_text, "", "", false,
     "named command that solves the problems submitted by Task Executor clients; empty: their tasks wait for external "
     "workers",
     ""},
    {"executor.workers", "workers", [](settings& s) -> value_ref { return &s.executor.workers; }, between(0, 1'000),
     "NUM_INTERNAL_WORKERS", "", false,
     "number of problems that executor.command solves at once on this node, until a client scales, stops or starts the "
     "internal workers",
     "one process each"},
    {"executor.auto-start", "", [](settings& s) -> value_ref { return &s.executor.auto_start; },
     one_of({"true", "false", "yes", "no", "on", "off", "1", "0"}), "AUTO_START_WORKERS", "", false,
     "whether the internal workers start with the node, or only when a client starts them", ""},
    {"executor.timeout-minutes", "minutes", [](settings& s) -> value_ref { return &s.executor.timeout_minutes; },
     between(1, 43'200), "DEFAULT_TIMEOUT_MINUTES", "", false, "default for a problem's parameters.timeout_minutes",
     ""},
    {"executor.max-steps", "steps", [](settings& s) -> value_ref { return &s.executor.max_steps; },
     between(1, 1'000'000'000), "DEFAULT_MAX_STEPS", "", false, "default for a problem's parameters.max_steps", ""},
  };
}

std::string derived(std::string_view name, char between, bool upper) {
  std::string result{name};
  for (auto& c : result)
    c = c == '.' || c == '-' ? between : upper ? static_cast<char>(std::toupper(static_cast<unsigned char>(c))) : c;
  return result;
}

} // namespace

const std::vector<option>& options() {
  static const auto table = [] {
    auto all = node_and_network();
    for (auto&& more : {tasks_and_storage(), control(), backups(), security(), notifications(), heady_client_options(),
                        task_executor()})
      all.insert(all.end(), more.begin(), more.end());
    return all;
  }();
  return table;
}

const std::vector<command_option>& command_options() {
  constexpr int64_t most = 4'294'967'295;
  static const std::vector<command_option> table{
    {"description", "", [](named_command& c) -> value_ref { return &c.description; }, any_text,
     "free-text description"},
    {"argv", "", [](named_command& c) -> value_ref { return &c.argv; }, secret_text,
     "program and arguments, run without a shell. The program is an absolute path or is looked up in PATH"},
    {"environment", "", [](named_command& c) -> value_ref { return &c.environment; }, secret_text,
     "variables to set in addition to PATH, HOME, LANG and OVERWATCH_*; the node's environment is not inherited"},
    {"directory", "", [](named_command& c) -> value_ref { return &c.directory; }, any_text,
     "working directory; empty: a temporary directory that is removed afterwards"},
    {"user", "", [](named_command& c) -> value_ref { return &c.user; }, any_text,
     "user to run as, which requires the node to run as root; empty: the node's user"},
    {"cpu-seconds", "s", [](named_command& c) -> value_ref { return &c.cpu_seconds; }, between(0, most),
     "CPU time limit; 0 here and in the following limits: unlimited"},
    {"memory-mb", "MiB", [](named_command& c) -> value_ref { return &c.memory_mb; }, between(0, 16'777'216),
     "address space limit"},
    {"open-files", "files", [](named_command& c) -> value_ref { return &c.open_files; }, between(0, 1'048'576),
     "maximum open files"},
    {"file-mb", "MiB", [](named_command& c) -> value_ref { return &c.file_mb; }, between(0, 16'777'216),
     "maximum size of a file that the command writes"},
    {"processes", "processes", [](named_command& c) -> value_ref { return &c.processes; }, between(0, 1'048'576),
     "maximum concurrent processes of the command's user"},
    {"background", "", [](named_command& c) -> value_ref { return &c.background; }, one_of({"stop", "leave"}),
     "what happens to background processes when the command exits; use leave for a command that starts a service"},
    {"environment-file", "", [](named_command& c) -> value_ref { return &c.environment_file; }, any_text,
     "env file with more variables, read at each start; they override environment, and their values are masked in "
     "the output"},
    {"input", "", [](named_command& c) -> value_ref { return &c.input; }, one_of({"payload", "text"}),
     "standard input when a task runs it: the task's payload, or input-text"},
    {"input-text", "", [](named_command& c) -> value_ref { return &c.input_text; }, secret_text,
     "standard input if input is text"},
    {"interrupted", "", [](named_command& c) -> value_ref { return &c.interrupted; }, one_of({"rerun", "count"}),
     "after a node stop or crash interrupts an attempt: always run it again, or count it against the task's "
     "max_attempts"},
  };
  return table;
}

const option* find_option(std::string_view name) {
  auto& all = options();
  auto found = std::find_if(all.begin(), all.end(), [&](const option& one) { return one.name == name; });
  return found == all.end() ? nullptr : &*found;
}

std::string environment_name(const option& which) { return "OVERWATCH_" + derived(which.name, '_', true); }

std::vector<std::string> seed_variables(const option& which) {
  std::vector<std::string> result;
  for (auto rest = which.seed_variable; !rest.empty();) {
    auto end = std::min(rest.find(' '), rest.size());
    result.emplace_back(rest.substr(0, end));
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return result;
}

std::string flag_name(const option& which) {
  return which.short_flag.empty() ? "--" + derived(which.name, '-', false) : std::string{which.short_flag};
}

std::string option_text(const option& which, const settings& values) {
  auto copy = values;
  const bool is_database = which.name == "backup.postgresql"; // shown without its passwords
  for (auto& database : copy.backup.postgresql)
    database = split_postgres_secrets(database).target;
  auto text = value_text(which.field(copy));
  return which.rules.secret && !is_database && !text.empty() ? "(set)" : with_hidden_secrets(text);
}

std::string default_text(const option& which) {
  settings defaults;
  defaults.node.data_dir.clear(); // it is found when settings are loaded: `default_directory.hpp`
  return option_text(which, defaults);
}

std::string type_text(const option& which) {
  settings defaults;
  auto text = describe_values(which.field(defaults), which.rules);
  return which.unit.empty() ? text : text + " (" + std::string{which.unit} + ")";
}

std::string set_option(const option& which, settings& values, std::string_view text) {
  return assign_text(which.field(values), which.rules, text);
}

std::string joined_texts(const option& which, const std::vector<std::string>& texts) {
  if (texts.size() == 1)
    return texts.front();
  settings all;
  for (auto& text : texts) {
    settings one;
    if (!set_option(which, one, text).empty())
      return text; // whoever reads it says what is wrong
    append(which.field(all), which.field(one));
  }
  return value_text(which.field(all));
}

bool takes_several(const option& which) {
  settings defaults;
  return is_collection(which.field(defaults));
}

std::vector<std::string> restart_only_options() {
  std::vector<std::string> result;
  for (auto& one : options())
    if (!one.live)
      result.emplace_back(one.name);
  return result;
}

} // namespace overwatch
