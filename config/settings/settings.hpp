#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace overwatch {

/// A program that `user_task` may run: the API can only name it, never change it.
struct named_command {
  std::string description;
  std::vector<std::string> argv; ///< argv[0] is an absolute path or is looked up in PATH of `environment`
  std::map<std::string, std::string> environment; ///< all it gets, beside PATH, HOME, LANG and OVERWATCH_*
  std::string directory;                          ///< working directory; empty: a new temporary one, removed afterwards
  std::string user;                               ///< run as this user; needs root; empty: the node's own
  uint32_t cpu_seconds = 0;                       ///< RLIMIT_CPU; 0: no limit (likewise below)
  uint32_t memory_mb = 0;                         ///< RLIMIT_AS
  uint32_t open_files = 1024;                     ///< RLIMIT_NOFILE
  uint32_t file_mb = 0;                           ///< RLIMIT_FSIZE
  uint32_t processes = 0;                         ///< RLIMIT_NPROC
  std::string background = "stop";                ///< what becomes of what it leaves running at its end; or `leave`

  std::string environment_file;      ///< more variables, read at each start; their values are masked in the output
  std::string input = "payload";     ///< standard input of a task: its payload, or `text`
  std::string input_text;            ///< with `input` text
  std::string interrupted = "rerun"; ///< or `count`: an interrupted attempt counts against the task's attempt limit
};

/// Who is told of alerts, and how. Secrets may stand in files (`..._file`), which are read each time.
struct receiver_settings {
  std::string kind;                         ///< webhook, alertmanager, email, command, syslog, ntfy, slack, ...
  std::string from = "degraded";            ///< the least severity that it wants: degraded, unhealthy, critical
  std::chrono::seconds after{0};            ///< an alert must be open, and nobody's, for so long
  std::chrono::seconds group_wait{30};      ///< before the first message of a group
  std::chrono::seconds group_interval{300}; ///< between two messages of a group
  std::chrono::seconds repeat{14'400};      ///< an alert that stays open is told again; 0: never
  std::string url;                          ///< may be a secret itself
  std::string url_file;
  std::string token; ///< sent as `Authorization: Bearer`
  std::string token_file;
  std::string user;
  std::string password;
  std::string password_file;
  std::string ca_file;                 ///< PEM: who may vouch for the server; empty: those that the machine trusts
  std::string sender;                  ///< of e-mail; empty: overwatch at the host's name
  std::vector<std::string> to;         ///< likewise
  std::string encryption = "required"; ///< likewise; or none
  std::string command;                 ///< of `commands`
  std::vector<std::string> monitors;   ///< patterns that select alerts; with all three lists empty, it gets every alert
  std::vector<std::string> schedules;
  std::vector<std::string> tags;
  std::string standard_severities = "false";  ///< or true: the label `severity` is critical or warning
  std::map<std::string, std::string> headers; ///< of a webhook, by name; the values are secrets
  std::string body;                           ///< of a webhook (`body_template.hpp`); empty: Alertmanager's
};

/// A server of the Model Context Protocol whose tools run tasks. Either a program (`argv`) or an address (`url`).
struct mcp_server_settings {
  std::vector<std::string> argv; ///< as of a named command, likewise the next three
  std::map<std::string, std::string> environment;
  std::string directory;
  std::string user;
  std::string url;   ///< may be a secret itself
  std::string token; ///< sent as `Authorization: Bearer`
  std::string token_file;
  std::string ca_file;                      ///< PEM: who may vouch for the server; empty: those that the machine trusts
  std::map<std::string, std::string> tools; ///< tool -> task type; empty: all, as `mcp.<server>.<tool>`
  uint32_t slots = 4;                       ///< calls of one tool at once
};

/// A vehicle whose adapter is at this node.
struct vehicle_settings {
  std::string adapter; ///< where it is (`config/vehicles/vehicle_adapter.hpp`)
  std::string description;
  double least_volts = 0; ///< of its battery; below, nothing is asked. 0: tasks ask always, monitors from 12 V on
  std::vector<std::string> pid_files{}; ///< absolute paths (`config/vehicles/pid_file.hpp`)
};

/// Files that `maintenance` may remove: those below `path` that match `glob` and meet every condition that is set.
/// 0: a condition that is not set; one at least must be.
struct cleanup_rule {
  std::string path;       ///< an absolute directory under one of `maintenance.roots`
  std::string glob = "*"; ///< without a slash: of a file's name at any depth; with one: of its path below `path`
  std::chrono::seconds older_than{0}; ///< since it came or changed last
  uint32_t larger_than_mb = 0;
  uint32_t keep_newest = 0;         ///< that match `glob`, whatever their age and size
  std::string directories = "keep"; ///< or remove-empty: those that are as old
};

/// Log files that `maintenance` rotates: `x` becomes `x.1`, that `x.2`, and so on.
struct rotation_rule {
  std::string path;              ///< an absolute directory under one of `maintenance.roots`
  std::string glob = "*.log";    ///< of names in `path` itself
  uint32_t max_mb = 64;          ///< of content; then a file is rotated
  uint32_t max_files = 5;        ///< rotated files that are kept
  std::string compress = "zstd"; ///< or gzip, none
  std::string method = "rename"; ///< or copytruncate, for writers that never open their file again
};

/// Everything that a node is told: the options of `config/settings/options.hpp` with their defaults.
struct settings {
  struct {
    std::string name; ///< empty: the host's name
    std::string data_dir = "overwatch-data";
    std::string config_dir;                    ///< of additional configuration files; the loader fills in the default
    std::chrono::seconds drain_timeout{10};    ///< how long running tasks may go on after SIGTERM
    std::map<std::string, std::string> labels; ///< that the placement of tasks can ask for
  } node;

  struct {
    std::string address = "127.0.0.1";
    uint16_t port = 8765;
    std::vector<std::string> listen;   ///< ADDRESS:PORT of each, in place of the two above (`http_addresses.hpp`)
    std::string certificate;           ///< PEM; empty: no HTTPS
    std::string key;                   ///< likewise
    uint32_t threads = 256;            ///< requests served at once
    uint32_t max_long_requests = 4096; ///< event streams and waits at once
    uint32_t max_body_mb = 64;
    std::chrono::seconds request_timeout{30};
    std::vector<std::string> allowed_hosts;
    std::vector<std::string> allowed_origins;
    std::vector<std::string> trusted_proxies; ///< addresses and ranges
    std::string loopback_role = "admin";      ///< admin, operator, worker, viewer or none
    std::vector<std::string> trusted_users;   ///< names and ids of further local accounts; `*`: all
    uint32_t rate_limit = 0;                  ///< requests a minute; 0: any number
  } http;

  struct {
    std::string address = "127.0.0.1";
    uint16_t port = 0; ///< 0: not published
  } caf;

  struct {
    std::string address = "127.0.0.1";
    uint16_t port = 0;     ///< 0: this server accepts no edge nodes
    std::string advertise; ///< host or host:port for join tokens; empty: `address`, or the host's name for a wildcard
    std::string join_file; ///< makes this an edge node
    uint32_t outbox_mb = 256;
  } edge;

  struct {
    std::vector<std::string> nodes;        ///< name=host:port, this node among them (`cluster_nodes.hpp`); empty: alone
    uint32_t partitions = 1;               ///< of a cluster that this node founds
    std::string access = "closed";         ///< likewise: whether who comes from elsewhere needs a key; or `open`
    std::chrono::seconds peer_timeout{3};  ///< a peer that is not heard for so long is down
    std::chrono::seconds adopt_timeout{5}; ///< attempts of a node that is away for so long are lost
    std::chrono::seconds lease{4};         ///< a pool that hears no leader for so long stops what must not run twice
    std::string certificate;               ///< PEM files; all three or none
    std::string key;
    std::string ca;
  } cluster;

  struct {
    uint32_t max_threads = 0;        ///< that run actors; 0: one per two cores
    std::string policy = "stealing"; ///< stealing or sharing
  } scheduler;

  struct {
    std::string level = "info";  ///< trace, debug, info, warning, error
    std::string file;            ///< empty: standard error
    std::string format = "auto"; ///< auto (text on a terminal, else json), text, json
    uint32_t max_file_mb = 64;   ///< a log file is rotated at this size
    uint32_t max_files = 5;
  } log;

  struct {
    uint32_t max_concurrent_tasks = 10;
    std::chrono::seconds generation_interval{60}; ///< 0: no periodic tasks
    std::chrono::seconds ageing_step{60}; ///< waiting this long raises a task below critical by one priority; 0: never
    uint32_t max_lost = 3;                ///< attempts lost in a row before a task fails as poison
    uint32_t output_limit_mb = 16;        ///< MiB of output that an attempt keeps
    uint32_t output_budget_mb = 10'240;   ///< MiB of output that the node stores for all tasks together
    uint32_t ready_window = 4096;         ///< queued tasks kept in memory per type and priority
    uint32_t max_in_flight_tasks = 100'000; ///< submits not yet durable; above it they get 429
    uint32_t max_in_flight_mb = 256;
    std::chrono::seconds retention{86'400};     ///< finished tasks are deleted after this time; 0: never
    std::chrono::seconds failed_retention{0};   ///< failed tasks are kept at least this long
    std::chrono::seconds cleanup_interval{10};  ///< between two looks for such tasks
    std::vector<std::string> task_types;        ///< types that are known without a handler here
    std::map<std::string, uint32_t> most_slots; ///< to which a type may grow while the machine is well
    std::map<std::string, uint32_t> slots;      ///< per task type
    std::vector<std::string> subsystems;        ///< type=subsystem (`config/settings/pool_subsystems.hpp`)
  } tasks;

  struct {
    uint32_t cache_mb = 64;          ///< block cache
    uint32_t write_buffer_mb = 64;   ///< memtables
    uint32_t checkpoint_mb = 32;     ///< log since the last checkpoint: bounds the time of a restart
    uint32_t min_free_mb = 64;       ///< below it new tasks are refused with 507
    uint32_t event_history = 16'384; ///< events kept for readers that come back
  } storage;

  struct {
    uint32_t cpus = 0;      ///< cores that shares of tasks refer to; 0: what the machine and its control groups allow
    uint32_t memory_mb = 0; ///< that tasks may ask for together; 0: likewise
    std::chrono::seconds reserve_after{30}; ///< a task that waits this long for room gets the next that becomes free
  } resources;

  struct {
    std::chrono::seconds lease{15}; ///< how long an attached worker, or one of its attempts, may go without a word
    uint32_t max = 1000;            ///< attached at once
  } workers;

  struct {
    std::vector<std::string> roots;          ///< directories under which snapshots of files may lie
    std::string directory;                   ///< empty: node.snapshots in the data directory
    uint32_t max_mb = 1024;                  ///< of one snapshot
    uint32_t max_files = 100'000;            ///< likewise
    std::chrono::seconds restore_limit{600}; ///< a rollback that needs a node waits for it so long
  } snapshots;

  struct {
    uint32_t max_instructions = 1'000'000; ///< of a chunk
    uint32_t max_memory_mb = 8;            ///< likewise
  } rules;

  struct {
    std::vector<std::string> roots;   ///< directories under which clean-up and rotation may work
    std::vector<std::string> actions; ///< what a task without actions in its payload does; empty: all but trim
    std::map<std::string, cleanup_rule> cleanup;
    std::map<std::string, rotation_rule> rotate;
  } maintenance;

  struct {
    std::string directory;                 ///< reports and baselines; empty: node.security in the data directory
    std::vector<std::string> exclude;      ///< paths or patterns that no scan looks at
    std::vector<std::string> baseline;     ///< trees whose content is compared with a baseline
    std::vector<std::string> certificates; ///< PEM files whose end is watched
    std::chrono::seconds stale_after{180 * 86'400}; ///< an account that nobody used for so long is stale; 0: never
    std::string vulnerability_source;               ///< URL for debsecan; empty: its own
    uint32_t max_reports = 20;                      ///< that are kept
  } security;

  struct {
    std::vector<std::string> roots;   ///< directories that backups may read, be kept in and be restored to
    std::vector<std::string> sources; ///< of a task that names none
    std::vector<std::string> exclude; ///< likewise
    std::string destination;          ///< likewise
    std::string key_file;             ///< empty: not encrypted
    uint32_t level = 3;               ///< of zstd
    uint32_t keep_last = 0;           ///< 0 in all of them: every backup is kept
    uint32_t keep_daily = 0;
    uint32_t keep_weekly = 0;
    uint32_t keep_monthly = 0;
    std::vector<std::string> postgresql; ///< databases that are dumped, too
  } backup;

  struct {
    std::string heartbeat_url; ///< asked every minute while the node is well; a secret
    std::string heartbeat_url_file;
    std::string public_url;                 ///< base of the links in notifications; empty: the HTTP address
    std::string managed_receivers = "yes";  ///< or no; the next three limit them
    std::vector<std::string> allowed_hosts; ///< patterns; empty: any host
    std::vector<std::string> apprise_schemes{"opsgenie", "pagerduty", "pbul", "pover", "twilio"}; ///< have fixed hosts
    std::string secrets_dir;
  } notify;

  struct {
    uint32_t cpu_warning = 80; ///< percent, from which on; likewise below
    uint32_t cpu_critical = 95;
    uint32_t memory_warning = 85;
    uint32_t memory_critical = 95;
    std::string status_title = "Service status"; ///< of the public status page
  } monitors;

  struct {
    std::chrono::seconds metrics_interval{5};
    uint32_t metrics_history = 1'000;
    uint32_t task_log = 100;   ///< entries
    uint32_t rate_limit = 100; ///< requests a minute; 0: any number (likewise below)
    uint32_t health_rate_limit = 60;
    uint32_t execute_rate_limit = 20;
    std::string api_key; ///< a secret
    std::string api_key_file;
  } heady;

  struct {
    std::string command;             ///< of `commands`; empty: none
    uint32_t workers = 3;            ///< attempts of it at once
    std::string auto_start = "true"; ///< or false, as other programs write it
    uint32_t timeout_minutes = 30;   ///< of a task that names none
    uint32_t max_steps = 30;         ///< likewise
  } executor;

  std::map<std::string, receiver_settings> receivers;
  std::map<std::string, named_command> commands;
  std::map<std::string, mcp_server_settings> mcp;
  std::map<std::string, vehicle_settings> vehicles;
};

} // namespace overwatch
