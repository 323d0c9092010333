#pragma once

#include "messages/inspect_std.hpp"
#include "messages/task.hpp"

#include <optional>
#include <string>
#include <vector>

/// Tasks that a client drives from outside, without being a worker: it says how the task goes on, and the same rules
/// hold as for attempts of workers: legal transitions, one owner at a time, timeout and deadline, a durable outcome.
namespace overwatch {

enum class drive_step : uint8_t {
  start,    ///< from any status before it: an attempt begins, which only who drives it ends
  progress, ///< of the running attempt: `percent`, `message`, `lines`
  complete, ///< a task that does not run yet is started first
  fail,     ///< likewise; it is not tried again by itself
  lose      ///< who drove it is gone: it is tried again, as when a worker was lost
};

/// Answered with the task when the step is durable. `conflict`: the task has ended, a worker or another driver has it,
/// or it waits for something that starts would wait for, too (a gate, a parent, a key that is taken); the message says
/// which. A time that has not come is no obstacle. Who says `start` again is answered with the task as it is.
struct drive_request {
  task_id id;
  drive_step step = drive_step::start;
  std::string driver;            ///< who says so, for `task_state::worker`: at most 128 bytes
  std::optional<double> percent; ///< 0 to 100 (clamped); none: as before
  std::string message;           ///< of the progress, or of the failure
  std::vector<log_entry> lines;  ///< for the task's log: time, level, message and data count; at most 100
  std::string result;            ///< of a completed task: JSON as text, at most 1 MiB; may be empty

  /// If set, only this attempt is meant. `start` takes it over from the worker that has it: the attempt goes on under a
  /// new token, outlives the worker's lease and its node, and needs no slot.
  fencing_token fence{};
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, drive_request& x) {
  return f(x.id, x.step, x.driver, x.percent, x.message, x.lines, x.result, x.fence);
}

/// Its attempt runs on no node: a client drives it from outside.
inline bool is_driven(const task_state& x) { return x.status == task_status::running && x.node.empty(); }

} // namespace overwatch
