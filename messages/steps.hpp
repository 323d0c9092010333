#pragma once

#include "messages/access.hpp"
#include "messages/inspect_std.hpp"
#include "messages/requests.hpp"
#include "messages/task.hpp"

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Durable steps. Every attempt runs its handler from the top; a step that is stored returns its result instead of
/// running again. Steps are found by kind and name, and are deleted with their task.
///
/// To suspend, an attempt writes the sleep, wait or child that it needs and, if that is still `waiting`, is handed back
/// with a message that begins with `suspension_message`. The task is then `pending` until one of these sleeps or waits
/// has ended, or all of these children have.
namespace overwatch {

namespace step_limits {
inline constexpr size_t name_bytes = 256;               ///< of a step, a signal or an undo
inline constexpr size_t steps = 50'000;                 ///< of one task, children included
inline constexpr size_t signals = 1'000;                ///< of one task
inline constexpr size_t total_bytes = size_t{64} << 20; ///< of one task's results and signal data
inline constexpr size_t writes = 1'000;                 ///< in one request
inline constexpr size_t waits = 100;                    ///< sleeps and signals that one attempt waits for at once
inline constexpr size_t page_steps = 1'000;
inline constexpr size_t page_bytes = size_t{4} << 20; ///< a page ends with the step that exceeds this
inline constexpr milliseconds duration = std::chrono::hours{24 * 3650};
} // namespace step_limits

/// Tells a suspension from other hand-backs, such as that of a worker that stops, after which the task is queued at
/// once. Released outcome messages have no field for it.
inline constexpr std::string_view suspension_message = "suspended";

enum class step_kind : uint8_t {
  run,    ///< the result of a function
  sleep,  ///< a timer
  wait,   ///< for a signal, with an optional timeout
  child,  ///< a task that this one submitted
  signal, ///< data that a client sent; attempts cannot write it
  undo    ///< only in a write of a rollback task: the undo of the `run` step with this name has finished
};
inline constexpr std::array<std::string_view, 6> step_kind_names{"run", "sleep", "wait", "child", "signal", "undo"};
inline std::string_view name_of(step_kind x) { return step_kind_names.at(static_cast<size_t>(x)); }

/// Only `waiting` and the `failed` of a `run` step can change.
enum class step_status : uint8_t { waiting, completed, failed, timed_out, cancelled };
inline constexpr std::array<std::string_view, 5> step_status_names{"waiting", "completed", "failed", "timed_out",
                                                                   "cancelled"};
inline std::string_view name_of(step_status x) { return step_status_names.at(static_cast<size_t>(x)); }

/// The task that submitted this one as a child.
inline constexpr further_field<task_id> parent_task{50};

/// Marks a rollback task, which runs the undos of the failed or cancelled task with this id. It has that task's type,
/// and reads that task's steps and payload with `steps_request`.
inline constexpr further_field<task_id> rollback_of{51};

struct step_record {
  uint32_t number = 0; ///< from 1, in the order of their first write
  step_kind kind = step_kind::run;
  std::string name;
  step_status status = step_status::waiting;
  uint32_t attempt = 0; ///< that wrote it; 0: a signal, or a step that a retry took over
  timestamp started_at;
  std::optional<timestamp> finished_at;
  std::optional<timestamp> until; ///< the end of a sleep, the timeout of a wait
  std::string signal;             ///< that a wait is for
  task_id child;
  std::string result; ///< JSON as text, or empty; of a completed wait, the signal's data
  std::string error;
  std::string undo; ///< empty: the step has none
  std::optional<timestamp> undone_at;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, step_record& x) {
  return f(x.number, x.kind, x.name, x.status, x.attempt, x.started_at, x.finished_at, x.until, x.signal, x.child,
           x.result, x.error, x.undo, x.undone_at);
}

/// Creates a step unless it exists: the first write wins, except over a failed `run` step.
struct step_write {
  step_kind kind = step_kind::run;
  std::string name{};                     ///< 1 to 256 bytes
  std::string result{};                   ///< run: JSON as text, at most 1 MiB; may be empty
  std::string error{};                    ///< run: if not empty, it failed; cut at 4,096 bytes
  std::string undo{};                     ///< run: names its undo, for the worker that runs the rollback task
  std::chrono::microseconds execution{0}; ///< run: how long it took
  std::optional<milliseconds> duration{}; ///< sleep: required; wait: the timeout; 0 to 10 years
  std::string signal{};                   ///< wait: the signal's name; empty: `name`
  submission task{};                      ///< child: without an id; may be left out if the step exists
  bool await = false;                     ///< child: the attempt waits for it; sleeps and waits always do
  task_id submitted{};                    ///< child: set by the node, for a child in another partition
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, step_write& x) {
  return f(x.kind, x.name, x.result, x.error, x.undo, x.execution, x.duration, x.signal, x.task, x.await, x.submitted);
}

/// Returns the steps as they are stored, in the order of the request, once they are durable. Idempotent.
///
/// `conflict`: the attempt has ended. `invalid` and `too_large` name the step; steps before it may be stored.
struct write_steps_request {
  static constexpr uint32_t since_protocol = 7;
  task_id id;
  fencing_token fence;
  std::vector<step_write> steps{}; ///< 1 to 1,000
  access_limits limits{};          ///< of the caller; a task outside them is `not_found`
  bool worker_role = false; ///< children need their type in `limits` to run inside a node, and get no snapshot scope
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, write_steps_request& x) {
  return f(x.id, x.fence, x.steps, x.limits, x.worker_role);
}

/// The next page of a task's steps, by number.
struct steps_request {
  static constexpr uint32_t since_protocol = 7;
  static constexpr bool only_reads = true;
  task_id id;
  uint32_t after = 0;
  access_limits limits{};               ///< of the caller; a task outside them is `not_found`
  std::optional<fencing_token> fence{}; ///< if set: `conflict` unless this attempt is running
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, steps_request& x) {
  return f(x.id, x.after, x.limits, x.fence);
}

/// Only `steps` is set in the reply to a write.
struct step_page {
  std::vector<step_record> steps{};
  uint32_t total = 0;      ///< the highest number: more pages follow until a step has it
  task_id scope{};         ///< `<scope>:<name>` is a step's idempotency key; a retry that resumes keeps it
  task_id rollback_task{}; ///< the newest one that runs this task's undos; nil: none
  std::string payload{};   ///< first page of a rollback task: the payload of the task that it rolls back
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, step_page& x) {
  return f(x.steps, x.total, x.scope, x.rollback_task, x.payload);
}

/// Stores a signal, and wakes the task if it waits for it. The first signal with a name wins, so this is idempotent.
/// `conflict`: the task ended without it.
struct signal_request {
  static constexpr uint32_t since_protocol = 7;
  task_id id;
  std::string name{};     ///< 1 to 256 bytes
  std::string data{};     ///< JSON as text, at most 1 MiB; may be empty
  access_limits limits{}; ///< of the caller; a task outside them is `not_found`
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, signal_request& x) {
  return f(x.id, x.name, x.data, x.limits);
}

struct signal_receipt {
  bool existing = false;                     ///< the task had this signal already, and keeps the first data
  task_status status = task_status::pending; ///< of the task, afterwards
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, signal_receipt& x) {
  return f(x.existing, x.status);
}

} // namespace overwatch
