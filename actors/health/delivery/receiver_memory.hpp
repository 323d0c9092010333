#pragma once

#include "messages/monitor.hpp"
#include "messages/task_id.hpp"
#include "messages/time.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace overwatch {

/// What one notification reports about an alert.
struct alert_word {
  std::string receiver;
  health_status severity = health_status::healthy; ///< `healthy`: that it is resolved
  bool flapping = false;
  bool called = false; ///< that a person is needed
  timestamp time;      ///< when the notification was created
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, alert_word& x) {
  return f(x.receiver, x.severity, x.flapping, x.called, x.time);
}

/// A notification whose task has not ended.
struct pending_word {
  task_id task;
  alert_word word;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, pending_word& x) {
  return f(x.task, x.word);
}

/// What an alert stores for one receiver. It may grow at its end.
struct receiver_memory {
  std::string receiver;
  std::optional<alert_word> accepted;
  timestamp accepted_at;
  std::vector<pending_word> pending; ///< oldest first, which is the order of delivery
  uint32_t rejections = 0;           ///< tasks that ended without delivery since `accepted`
  timestamp first_rejected_at;
  timestamp last_rejected_at;
  std::string error;         ///< of the newest rejection
  bool is_muted = false;     ///< at the last pass
  timestamp free_since;      ///< the end of the last mute; the epoch: there was none
  bool is_inherited = false; ///< `accepted` comes from a release that did not notify of a lower severity
  task_id destination;       ///< of the receiver, to which all of this applies

  /// The receiver's state once the pending tasks have completed; null: it has none.
  const alert_word* expected() const;

  /// True if the newest notification failed. It may have arrived all the same, so the receiver's state is unknown.
  bool needs_retry() const { return rejections > 0 && pending.empty(); }

  /// True if the receiver has to be sent the alert's resolution.
  bool may_be_firing() const;

  /// Records the end of a task. Does nothing unless it is one of `pending`.
  void finish(const task_id& task, bool completed, const std::string& why, timestamp now);

  void move_times(std::chrono::microseconds by);
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, receiver_memory& x) {
  return f(x.receiver, x.accepted, x.accepted_at, x.pending, x.rejections, x.first_rejected_at, x.last_rejected_at,
           x.error, x.is_muted, x.free_since, x.is_inherited, x.destination);
}

} // namespace overwatch
