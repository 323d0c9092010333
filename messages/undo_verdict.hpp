#pragma once

#include "messages/envelope.hpp"
#include "messages/task_id.hpp"

#include <cstdint>
#include <string>
#include <vector>

/// What becomes of a restore that does not follow its attempt at once: that of a workflow, of a repair, or on a node
/// that was away. The node decides it from what has changed since the work.
namespace overwatch {

/// Why the work is reverted.
enum class undo_cause : uint8_t { failure, cancel, repair };

enum class undo_outcome : uint8_t {
  restored,
  restored_with_alert, ///< others have changed files nearby, so someone should check the result
  refused,             ///< nothing was restored, because that would erase or break later work
  superseded,          ///< nothing was restored, because later work has rewritten all its paths
};

inline bool restores_files(undo_outcome x) {
  return x == undo_outcome::restored || x == undo_outcome::restored_with_alert;
}

struct undo_verdict {
  undo_outcome outcome = undo_outcome::restored;
  std::string reason{};               ///< names the task or the path of a conflict; then the restore's remark
  std::vector<task_id> later_tasks{}; ///< of `superseded`: some of the tasks that have rewritten its paths
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, undo_verdict& x) {
  return in_envelope(f, {}, x.outcome, x.reason, x.later_tasks);
}

} // namespace overwatch
