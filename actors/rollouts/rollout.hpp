#pragma once

#include "actors/state/log/command.hpp"
#include "messages/rollout.hpp"

#include <caf/expected.hpp>

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace overwatch {

/// What the leader knows about a server or an edge node.
struct fleet_node {
  std::map<std::string, std::string> labels;
  std::optional<rollout_node_status> obstacle; ///< `offline` or `draining`; none: it can start tasks
  bool obstacle_lasts = false;                 ///< for longer than a reconnect after a change of leader takes
  bool is_edge = false;
  uint64_t incarnation = 0; ///< changes when it has restarted, and a server has caught up; 0: unknown
  std::string version;
  std::optional<timestamp> started_at{}; ///< of a server's incarnation, by its own clock
  bool labels_unknown = false;           ///< it may have any; only of a server that is offline
  bool lags = false;                     ///< a server that is offline, or has not caught up since its start
  bool lag_lasts = false;                ///< for as long as with `obstacle_lasts`
};

/// By name. A node that is missing was removed from the cluster.
using fleet_view = std::map<std::string, fleet_node>;

/// The document `<id>`.
struct rollout_header {
  rollout_record record;           ///< without `status`, `counts`, `nodes` and the names in its definition
  std::vector<std::string> nodes;  ///< sorted
  std::vector<std::string> absent; ///< sorted; nodes that were offline when the rollout was created or resumed
  bool result_due = false;         ///< it has finished, and its result must still raise or resolve its alert
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, rollout_header& x) {
  auto& record = x.record;
  auto& terms = record.definition;
  return f(record.id, terms.task, terms.labels, terms.parallel, terms.max_failures, terms.wait_offline,
           terms.wait_restart, record.created_by, record.created_at, record.finished_at, record.cancelled_by,
           record.resumes, x.nodes, x.absent, x.result_due);
}

/// The document `<id>/<node>`. A node without one is waiting.
struct rollout_part {
  rollout_node shown;
  uint32_t resumes = 0; ///< of the rollout when this was written; a later resume makes the node wait again
  bool held = false; ///< the end of its task is not recorded. The node may have finished without it, if it is silent.
  bool withdrawn = false;
  uint64_t incarnation = 0;                ///< of the node when its command began, or else when it got its task
  timestamp restart_by;                    ///< until then the rollout waits for the node to restart or to catch up
  timestamp started_at;                    ///< of the command; once it has ended, by the node's clock
  std::optional<timestamp> interrupted_at; ///< when the loss of its command was recorded

  // Not stored: a new leader reads the held tasks.
  bool stale = false; ///< its task must be read
  bool cancel_requested = false;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, rollout_part& x) {
  return f(x.shown, x.resumes, x.held, x.withdrawn, x.incarnation, x.restart_by, x.started_at, x.interrupted_at);
}

struct rollout {
  rollout_header header;
  std::vector<rollout_part> parts; ///< one for each of `header.nodes`

  rollout() = default;
  explicit rollout(rollout_header x); ///< all nodes are waiting

  bool is_running() const { return !header.record.finished_at; }

  /// Makes the nodes wait again that had not completed before the newest resume.
  void apply_resume();

  std::string document_name() const { return to_string(header.record.id); }
  std::string document_name(const rollout_part& x) const { return document_name() + '/' + x.shown.node; }
  put_command store() const;
  put_command store(rollout_part& x) const;
};

/// On all tasks of the rollout.
inline std::string rollout_tag(const task_id& id) { return "run:" + to_string(id); }

/// A new rollout on the nodes of `fleet` that match. `x.id` is set, and its task has passed `check_submission`.
caf::expected<rollout> make_rollout(create_rollout_request x, const fleet_view& fleet, timestamp now);

/// Whether the node is known to have the labels that the rollout asks for.
bool has_labels(const fleet_node& node, const rollout_definition& x);

/// Whether `x` could be the request that created `stored`. Ids, times and trace context differ between repetitions.
bool is_repetition(const rollout_definition& x, const rollout& stored);

/// Changes the header, which the caller stores. Repeating a cancellation is no error.
failure control_rollout(rollout& x, const control_rollout_request& request, const fleet_view& fleet);

/// For lists: without the nodes and the payload.
rollout_record summary_of(const rollout& x);
rollout_record record_of(const rollout& x, const fleet_view& fleet);

} // namespace overwatch
