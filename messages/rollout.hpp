#pragma once

#include "messages/envelope.hpp"
#include "messages/inspect_std.hpp"
#include "messages/requests.hpp"

#include <array>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

/// Rollouts: one task on each of many nodes, within limits on parallelism and failures.
namespace overwatch {

enum class rollout_status : uint8_t { running, completed, failed, cancelled };
inline constexpr std::array<std::string_view, 4> rollout_status_names{"running", "completed", "failed", "cancelled"};
inline std::string_view name_of(rollout_status x) { return rollout_status_names[static_cast<size_t>(x)]; }

/// The statuses from `completed` on are final until the rollout is resumed. With the last three, the command never
/// started on the node.
enum class rollout_node_status : uint8_t {
  waiting,
  queued,
  running,
  restarting,
  completed,
  failed,
  cancelled,
  skipped,
  offline,
  draining
};
inline constexpr std::array<std::string_view, 10> rollout_node_status_names{
  "waiting", "queued", "running", "restarting", "completed", "failed", "cancelled", "skipped", "offline", "draining"};
inline std::string_view name_of(rollout_node_status x) { return rollout_node_status_names[static_cast<size_t>(x)]; }
inline bool is_terminal(rollout_node_status x) { return x >= rollout_node_status::completed; }

struct rollout_definition {
  submission task;                           ///< each node gets a copy with its own id, placement and the rollout's tag
  std::map<std::string, std::string> labels; ///< a node must have all of them
  std::set<std::string> nodes;               ///< empty: any name
  uint32_t parallel = 0;                     ///< nodes at a time; 0: all
  uint32_t max_failures = 0;                 ///< after so many, the task starts on no further node; 0: no limit
  bool wait_offline = false;                 ///< wait for offline and draining nodes instead of skipping them
  bool wait_restart = false;                 ///< a node completes only when it has restarted after its task
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, rollout_definition& x) {
  return f(x.task, x.labels, x.nodes, x.parallel, x.max_failures, x.wait_offline, x.wait_restart);
}

/// One node's part of a rollout.
struct rollout_node {
  std::string node;
  rollout_node_status status = rollout_node_status::waiting;
  std::optional<rollout_node_status> obstacle; ///< `offline` or `draining`, while the node has not finished
  task_id task;                                ///< its newest task; nil: none
  std::optional<int32_t> exit_code;
  std::optional<double> seconds;
  std::string last_line; ///< of the command's output, or why the command did not run to its end
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, rollout_node& x) {
  return f(x.node, x.status, x.obstacle, x.task, x.exit_code, x.seconds, x.last_line);
}

struct rollout_record {
  task_id id;
  rollout_definition definition; ///< lists omit the payload and the node names
  rollout_status status = rollout_status::running;
  std::string created_by;
  timestamp created_at;
  std::optional<timestamp> finished_at;
  std::optional<std::string> cancelled_by; ///< set from the request to cancel on, until the rollout is resumed
  uint32_t resumes = 0;
  std::vector<uint32_t> counts;    ///< of nodes, indexed by `rollout_node_status`
  std::vector<rollout_node> nodes; ///< by name; empty in lists
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, rollout_record& x) {
  return in_envelope(f, {}, x.id, x.definition, x.status, x.created_by, x.created_at, x.finished_at, x.cancelled_by,
                     x.resumes, x.counts, x.nodes);
}

/// Selects the nodes and stores the rollout. Fails with `invalid` if no node matches, or if a named one does not.
struct create_rollout_request {
  task_id id; ///< nil: one is made. If the rollout exists, it is returned unchanged, so the request can be repeated.
  rollout_definition definition;
  std::string by;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, create_rollout_request& x) {
  return in_envelope(f, {}, x.id, x.definition, x.by);
}

/// One rollout with its nodes, or `not_found`.
struct rollout_request {
  static constexpr bool only_reads = true;
  task_id id;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, rollout_request& x) {
  return in_envelope(f, {}, x.id);
}

/// All retained rollouts, newest first.
struct rollouts_request {
  static constexpr bool only_reads = true;
  bool only_running = false;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, rollouts_request& x) {
  return in_envelope(f, {}, x.only_running);
}

struct rollouts_reply {
  std::vector<rollout_record> rollouts;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, rollouts_reply& x) {
  return in_envelope(f, {}, x.rollouts);
}

/// `cancel` skips the waiting nodes and cancels the unfinished tasks. `resume` runs a finished rollout again on the
/// nodes that did not complete.
enum class rollout_action : uint8_t { cancel, resume };

/// Fails with `conflict` if the rollout's status does not allow the action.
struct control_rollout_request {
  task_id id;
  rollout_action action = rollout_action::cancel;
  std::string by;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, control_rollout_request& x) {
  return in_envelope(f, {}, x.id, x.action, x.by);
}

} // namespace overwatch
