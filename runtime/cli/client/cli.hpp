#pragma once

#include "config/settings/loader.hpp"
#include "messages/error_code.hpp"
#include "messages/time.hpp"
#include "runtime/cli/render/console.hpp"

#include <caf/expected.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace overwatch {

/// A backup of a node's store.
struct node_backup {
  uint32_t id = 0;
  timestamp time;
  std::string node;
  uint64_t bytes = 0;
  uint64_t new_bytes = 0; ///< that no earlier one has
  uint32_t format = 0;    ///< that a reader must know; releases up to 0.5.0 wrote 1
  bool damaged = false;   ///< as its last verification has found
};

/// The outcome of `overwatch store compact`.
struct compacted_store {
  uint64_t before_bytes = 0;
  uint64_t after_bytes = 0;
  uint64_t free_bytes = 0; ///< on its disk afterwards
  bool complete = false;   ///< false: there was room only for rewriting single files
};

/// Raft log entries, by partition and index.
using entry_positions = std::set<std::pair<uint16_t, uint64_t>>;

/// A command that a recovery leaves out together with its log entry.
struct lost_command {
  uint16_t partition = 0;
  uint64_t index = 0;
  std::string kind;    ///< such as "submit" or "patch"; "unreadable" stands for the whole entry
  std::string subject; ///< the task or document that it would have changed; may be empty
};

/// What the store of a surviving node knows of its old cluster.
struct surviving_store {
  std::string node;
  std::set<std::string> other_nodes;
  std::vector<timestamp> newest_changes; ///< by partition
  std::vector<lost_command> lost_commands;
};

/// What `overwatch health-monitor` was told to do.
struct health_monitor_call {
  enum class action : uint8_t { start, status, list, add, remove };
  action what = action::status;
  std::string database = "health_monitor.db";

  // Of `start`.
  std::chrono::seconds interval{30};
  std::chrono::seconds cooldown{300};
  std::string log_level = "INFO"; ///< DEBUG, INFO, WARNING, ERROR or CRITICAL
  std::vector<std::string> agents, workspaces;
  /// Waits for so long at most; true: the program shall end.
  std::function<bool(milliseconds)> wait;

  // Of `add` and `remove`.
  std::string type; ///< agent or workspace
  std::string id;

  bool json = false; ///< of `status`
};

/// What the command line needs of the program around it.
struct cli_hooks {
  /// Runs a node with these settings until it ends and returns the exit status of the process. With `daemon`
  /// the process is already detached, `config.values.log.file` is set, and standard output and error go to
  /// that file. The node writes its process id to `<data_dir>/node.pid` before it answers `/health/ready`.
  std::function<int(const load_result& config, bool daemon)> start_node;

  /// The backups of a node's store in a directory, the oldest first.
  std::function<caf::expected<std::vector<node_backup>>(const std::string& from)> list_node_backups;

  /// Makes the data directory of a node from one of them, by default the newest. The directory is empty or missing.
  /// The node is in a cluster of its own then; without `new_cluster` the backup of one that had others is refused.
  std::function<caf::expected<node_backup>(const std::string& from, std::optional<uint32_t> id,
                                           const std::string& data_directory, bool new_cluster)>
    restore_node_backup;

  /// Looks after this machine without a node, and keeps what it sees in an SQLite file. Returns the exit status.
  std::function<int(const health_monitor_call& call, const cli::console& console)> health_monitor;

  /// The version of the store in a data directory; nothing: there is none yet. An error says why this program cannot
  /// use the directory.
  std::function<caf::expected<std::optional<uint32_t>>(const std::string& data_directory)> read_storage_version;

  /// Releases the space of deleted data in the store of a stopped node.
  std::function<caf::expected<compacted_store>(const std::string& data_directory)> compact_store;

  /// Makes a stopped node the only member of a new cluster, with all of its data except the `skipped` entries. A dry
  /// run only reports.
  std::function<caf::expected<surviving_store>(const std::string& data_directory, bool dry_run,
                                               const entry_positions& skipped)>
    recover_store;
};

/// The whole of `main`: parses the command line, runs the command and returns the exit status (`exit_code`).
/// No thread may run yet: `start --daemon` forks.
int run_cli(int argc, const char* const* argv, const cli_hooks& hooks);

/// The same, reading from and writing to `console`.
int run_cli(int argc, const char* const* argv, const cli_hooks& hooks, cli::console& console);

} // namespace overwatch
