#pragma once

#include "actors/interfaces/execution.hpp"
#include "actors/state/log/change.hpp"
#include "actors/state/values/wrong_clock.hpp"

#include <caf/expected.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace overwatch {

/// Whether an undo can expect its node.
enum class node_presence : uint8_t {
  there,
  away,
  overdue, ///< it has been away for `snapshots.restore-limit`
  removed_edge,
  removed_server,
};

/// What becomes of the files that nodes captured before attempts: they are put back, kept for a while, or dropped.
///
/// Owns: what is being put back. A node that is away is waited for. No snapshot is released while its task
/// `needs_snapshot`.
class captured_files {
public:
  using time_point = std::chrono::steady_clock::time_point;

  enum class result : uint8_t {
    restored,     ///< also if nothing was left to do
    not_captured, ///< the handler never started, so nothing has changed
    failed,       ///< also if the snapshot is lost
    refused,      ///< an automatic restore would erase later changes
    overdue,      ///< the node did not return within the limit
  };
  /// The verdict is that of an automatic restore.
  using done = std::function<void(result, std::string, const std::optional<undo_verdict>&)>;

  /// The attempt whose files are restored.
  struct attempt {
    std::string node;
    std::optional<timestamp> started_at{}; ///< none: a missing snapshot is never taken as lost
    bool has_begun = false;                ///< its handler is known to have run, so it had a snapshot
    bool is_overdue = false;               ///< no limit applies
    bool has_completed = false;            ///< other tasks may have changed its files since
    bool is_automatic = false;             ///< it is neither prompt nor an operator's, so it respects later changes
    task_id workflow{};
    undo_cause cause = undo_cause::failure; ///< if it is automatic
    bool lacks_paths = false;               ///< the node has not recorded what the later tasks of its workflow changed
    uint32_t number = 0;                    ///< of the attempt, whose log gets the restore's remark
  };

  struct options {
    partition_id partition = control_partition;
    uint32_t partitions = 1;
    std::chrono::seconds restore_limit{600}; ///< for so long a node is waited for; then the restore is overdue
    std::function<timestamp()> clock = now;
    std::function<time_point()> steady_clock = std::chrono::steady_clock::now;
  };

  /// Whom it talks to: the snapshotters of nodes, and who knows the tasks of all partitions.
  struct links {
    std::function<bool(const std::string& node)> is_there;
    std::function<void(const std::string& node, const task_id&, std::function<void(caf::expected<restore_reply>)>)>
      restore;
    std::function<void(const std::string& node, const release_snapshot&)> release;
    std::function<void(const std::string& node, std::function<void(const stored_snapshots&)>)> list;
    std::function<void(const task_id&, std::function<void(const caf::expected<task_record>&)>)> look_up;
    /// Since when the node has kept snapshots; the epoch if it cannot be asked.
    std::function<void(const std::string& node, std::function<void(caf::expected<timestamp>)>)> since;
    std::function<void(const std::string& node, const task_id&, bool is_held)> hold; ///< nothing starts there
    std::function<node_presence(const std::string& node)> presence_of;
    /// No verdict if the node cannot be asked.
    std::function<void(const std::string& node, const undo_request&, std::function<void(caf::expected<undo_reply>)>)>
      undo;
    /// No tasks if the node cannot be asked.
    std::function<void(const std::string& node, const task_id&,
                       std::function<void(caf::expected<later_changes_reply>)>)>
      later_changes;
    /// The node that started an attempt may have been renamed since.
    std::function<std::string(const std::string& node, const std::optional<timestamp>& started_at)> current_name =
      [](const std::string& node, const std::optional<timestamp>&) { return node; };
    /// Appends a line to the log of an attempt.
    std::function<void(const task_id&, const log_entry&)> log = [](const task_id&, const log_entry&) {};
  };

  /// Something that is being put back.
  struct restoration : attempt {
    done then;
    time_point give_up_at;
    uint64_t request = 0; ///< on its way; 0: the node is away
    bool holds_node = false;
  };

  /// `clock`: what the partition knows of it.
  captured_files(options x, const clock_record& clock, links to)
    : options_{std::move(x)}, clock_{clock}, links_{std::move(to)} {}

  /// Puts the files of a task back on the node that ran it, once that is there. If the node is away, or has lost the
  /// attempt, it gets no task until then.
  void restore(const task_id& id, attempt of, done then);

  /// Ends a restore without calling back.
  void forget(const task_id& id);

  /// What a node was asked to restore when it went away is asked again: it finds what is left to be done.
  void put_off(const std::string& node);

  /// Asks the nodes that are back, and gives up those that stay away. A node that comes back says first what still runs
  /// there, and stops that.
  void look();

  /// Null: nothing of the task is being put back.
  const restoration* find(const task_id& id) const;
  bool empty() const { return restoring_.empty(); }

  node_presence presence_of(const std::string& node) const { return links_.presence_of(node); }
  std::string describe_absence(const std::string& node) const; ///< of one that is overdue or removed
  std::string current_name(const std::string& node, const std::optional<timestamp>& started_at) const {
    return links_.current_name(node, started_at);
  }

  /// Tells the node of a finished task for how long to keep its snapshot, or to drop it.
  void release(const task_spec& spec, const task_state& state);
  void drop(const std::string& node, const task_id& id);

  /// Looks for snapshots whose tasks have ended or are gone: their release was lost in a crash. Those that are kept for
  /// a time have another end when the clock was corrected.
  void collect(const std::string& node);

private:
  // The tasks that have changed files in the scope since.
  struct later_tasks {
    std::vector<task_id> unchecked;
    std::vector<task_id> lasting{};
    std::vector<task_id> compensated{};
  };

  void hold_node(const task_id& id, restoration& x);
  void follow_rename(const task_id& id, restoration& x);
  void ask(const task_id& id, restoration& x);
  void check_later_changes(const task_id& id, uint64_t request, later_tasks later);
  void send_undo(const task_id& id, uint64_t request, const later_tasks& later);
  void restore_scope(const task_id& id, uint64_t request, const std::vector<task_id>& lasting);
  void send_restore(const task_id& id, uint64_t number, const std::string& node, const std::vector<task_id>& erased);
  void log_remark(const task_id& id, uint64_t request, const std::string& remark);
  restoration* find_asked(const task_id& id, uint64_t request);
  void explain_absence(const task_id& id, uint64_t request);
  void take_error(const task_id& id, uint64_t request, const caf::error& why);
  void end(const task_id& id, uint64_t request, result how, std::string message,
           const std::optional<undo_verdict>& verdict = {});

  options options_;
  const clock_record& clock_;
  links links_;
  std::map<task_id, restoration> restoring_;
  uint64_t last_request_ = 0;
};

} // namespace overwatch
