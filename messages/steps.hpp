#pragma once

#include "messages/resender.hpp"
#include "messages/access.hpp"
#include "messages/inspect_std.hpp"
#include "messages/requests.hpp"
#include "messages/task.hpp"

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// Durable steps. Every attempt runs its handler from the top; a step that is stored returns its result instead of
/// running again. Steps are found by kind and name, and are deleted with their task.
///
/// To suspend, an attempt writes the sleep, wait or child that it needs and, if that is still `waiting`, is handed back
/// with a message that begins with `suspension_message`. The task is then `pending` until one of these sleeps or waits
/// has ended, or all children of one group have.
///
/// Members marked "extension" are newer than the layout of their messages. They travel inside released members, so a
/// message without them has its released bytes, and an older node refuses a request that has them. See `steps.cpp`.
namespace overwatch {

namespace step_limits {
inline constexpr size_t name_bytes = 256; ///< of a step, a signal or an undo
inline constexpr size_t steps = 50'000;   ///< of one task, children included
inline constexpr size_t signals = 1'000;  ///< of one task, that no wait has taken
inline constexpr size_t marks = 200'000;  ///< of one task
inline constexpr size_t note_bytes = 4'096;
inline constexpr size_t total_bytes = size_t{64} << 20; ///< of one task's results, notes and signal data
inline constexpr size_t writes = 1'000;                 ///< in one request
inline constexpr size_t waits = 100;                    ///< sleeps and signals that one attempt waits for at once
inline constexpr size_t reported_names = 10;            ///< in each list of steps that a task reports
inline constexpr size_t values = 1'000;                 ///< that one task publishes
inline constexpr size_t value_bytes = size_t{1} << 20;  ///< of all values of one task
inline constexpr size_t message_ids = 10'000;           ///< of delivered signals, kept when a task starts over
inline constexpr size_t page_steps = 1'000;
inline constexpr size_t page_bytes = size_t{4} << 20; ///< a page ends with the step that exceeds this
inline constexpr milliseconds duration = std::chrono::hours{24 * 3650};
inline constexpr milliseconds hold{15'000};           ///< for which a step that outlives its task counts as running
inline constexpr milliseconds running_report{15'000}; ///< for which the report of a running step is valid
inline constexpr milliseconds rollback_delay = std::chrono::minutes{10}; ///< at most, for steps that are still running
} // namespace step_limits

/// Tells a suspension from other hand-backs, such as that of a worker that stops, after which the task is queued at
/// once. Released outcome messages have no field for it.
inline constexpr std::string_view suspension_message = "suspended";

enum class step_kind : uint8_t {
  run,          ///< the result of a function
  sleep,        ///< a timer
  wait,         ///< for a signal, with an optional timeout
  child,        ///< a task that this one submitted
  signal,       ///< data that a client sent; attempts cannot write it
  undo,         ///< only in a write: the undo of the `run` step with this name has finished
  mark,         ///< a value that a worker library stores for its replay
  continuation, ///< the payload with which the task starts over, without steps, when this attempt suspends
  rollback,     ///< the rollback callback has ended, with `error` if it failed; only `begin` stores a record
  hold,         ///< only in a write: if this attempt fails and is not retried, the task is held
  value,        ///< published for clients; the last write wins, and `position` counts the changes
  key           ///< only a retry creates it: the `scope` of the `run` step with this name; see `step_page::scope`
};
inline constexpr std::array<std::string_view, 12> step_kind_names{
  "run", "sleep", "wait", "child", "signal", "undo", "mark", "continue", "rollback", "hold", "value", "key"};
inline std::string_view name_of(step_kind x) { return step_kind_names.at(static_cast<size_t>(x)); }

/// `started`: a `run` step with an undo has begun, and has not reported its end.
enum class step_status : uint8_t { waiting, completed, failed, timed_out, cancelled, started };
inline constexpr std::array<std::string_view, 6> step_status_names{"waiting",   "completed", "failed",
                                                                   "timed_out", "cancelled", "started"};
inline std::string_view name_of(step_status x) { return step_status_names.at(static_cast<size_t>(x)); }

/// The task that submitted this one as a child.
inline constexpr further_field<task_id> parent_task{50};

/// Marks a rollback task, which runs the undos of the failed or cancelled task with this id. It has that task's type,
/// and reads that task's steps and payload with `steps_request`.
inline constexpr further_field<task_id> rollback_of{51};

/// How often the task has started over with a `continuation`.
inline constexpr further_field<uint32_t> task_generation{53};

/// Tasks that did the same work before a retry, newest first.
struct earlier_runs {
  std::vector<task_id> ids{};
  bool rolled_back = false; ///< steps were undone since, so children that had completed run again
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, earlier_runs& x) {
  return f(x.ids, x.rolled_back);
}

/// Of a retry: the tasks whose children it resumes.
inline constexpr further_field<earlier_runs> resumed_from{54};

/// Only in the submission of a child to another partition: the ids that it may have had in its parent's earlier runs.
inline constexpr further_field<earlier_runs> earlier_children{55};

/// The names of the first steps whose undo a rollback skipped.
inline constexpr further_field<std::vector<std::string>> skipped_undos{56};

/// The names of the first stored steps that a handler ended without reaching.
inline constexpr further_field<std::vector<std::string>> unreached_steps{57};

struct running_step {
  std::string name;
  timestamp since; ///< the begin of its current try
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, running_step& x) {
  return f(x.name, x.since);
}

/// Only in a running task that is asked for: the first steps that its worker reports as running, the oldest first.
inline constexpr further_field<std::vector<running_step>> running_steps{151};

struct entity_loss {
  bool state = false;   ///< it has handled a message, or has continued as new
  uint32_t signals = 0; ///< that it had not taken
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, entity_loss& x) {
  return f(x.state, x.signals);
}

/// Of an entity that a client has cancelled: what the next holder of its unique key does not get.
inline constexpr further_field<entity_loss> cancel_discards{152};

struct step_record {
  uint32_t number = 0; ///< from 1, in the order of their first write
  step_kind kind = step_kind::run;
  std::string name;
  step_status status = step_status::waiting;
  uint32_t attempt = 0; ///< that wrote it; 0: a signal, or a step that a retry took over
  timestamp started_at;
  std::optional<timestamp> finished_at;
  std::optional<timestamp> until; ///< the end of a sleep, the timeout of a wait, or the hold of a `run` step
  std::string signal;             ///< that a wait is for
  task_id child;
  std::string result; ///< JSON as text, or empty; of a completed wait, the signal's data
  std::string error;
  std::string undo; ///< empty: the step has none
  std::optional<timestamp> undone_at;
  std::string note{}; ///< extension: JSON as text that belongs to the worker library, or empty
  std::optional<bool>
    is_final{};              ///< extension: whether the handler has moved past this outcome, so that retries keep it
  bool in_doubt = false;     ///< extension: the step has no result, but its effect may have happened
  uint32_t position = 1;     ///< extension: of a signal among those with its name; of a wait, that of its signal
  std::string message_id{};  ///< extension: of a signal
  bool undo_skipped = false; ///< extension: it has `undone_at`, but its undo did not run
  bool unreached = false;    ///< extension: a handler ended without reaching it
  bool deferred = false;     ///< extension: its undo is a cleanup, which is owed at every ending
  task_id scope{};           ///< extension: of its idempotency key; nil: that of the page
  bool refused = false;      ///< extension: it has failed, and none of its stored tries had an effect
};

/// Whether a rollback has to undo the step.
inline bool owes_undo(const step_record& x) {
  return !x.undo.empty() && !x.undone_at && (x.status == step_status::completed || x.in_doubt);
}

/// Returns `signal` with the extensions, as it is sent and stored. `unpack_extensions` reverses that.
std::string packed_signal(const step_record& x);
void unpack_extensions(step_record& x);

template <class Inspector>
Inspector::result_type inspect(Inspector& f, step_record& x) {
  auto fields = [&](std::string& signal) {
    return f(x.number, x.kind, x.name, x.status, x.attempt, x.started_at, x.finished_at, x.until, signal, x.child,
             x.result, x.error, x.undo, x.undone_at);
  };
  if constexpr (Inspector::writes_state) {
    auto result = fields(x.signal);
    unpack_extensions(x);
    return result;
  } else {
    auto signal = packed_signal(x);
    return fields(signal);
  }
}

enum class step_operation : uint8_t {
  put,       ///< creates the step, or ends a `run` step
  begin,     ///< registers the undo of a `run` step before its effect, or the `rollback` callback
  update,    ///< changes only `note`, `is_final` and the hold of an existing step
  abandon,   ///< cancels a sleep or a wait, even one that has ended; its signal counts as not delivered
  skip,      ///< of an `undo`: the rollback goes on without running it
  unreached, ///< the handler is about to end without having reached this step
  cancel,    ///< of a child: cancels its task
  running    ///< of a `run` step: its function has been running for `execution`; the leader keeps that in memory
};
inline constexpr std::array<std::string_view, 8> step_operation_names{"put",  "begin",     "update", "abandon",
                                                                      "skip", "unreached", "cancel", "running"};

/// Creates a step unless it exists: the first write wins, except over a `run` step that has only started, or has failed
/// and is not final.
///
/// A `run` step whose function outlives its attempt or its timeout is held with `duration`: its undo waits for that
/// long from now. The node accepts a hold, the end of a started step and a `rollback` even after their attempt has
/// ended.
struct step_write {
  step_kind kind = step_kind::run;
  std::string name{};                             ///< 1 to 256 bytes
  std::string result{};                           ///< run, mark, continuation, value: JSON as text, at most 1 MiB
  std::string error{};                            ///< run: if not empty, it failed; cut at 4,096 bytes
  std::string undo{};                             ///< run: names its undo; child: if set, it is undone with its parent
  std::chrono::microseconds execution{0};         ///< run: how long it took
  std::optional<milliseconds> duration{};         ///< sleep: required; wait: the timeout; run: the hold; 0 to 10 years
  std::string signal{};                           ///< wait: the signal's name; empty: `name`
  submission task{};                              ///< child: without an id; may be left out if the step exists
  bool await = false;                             ///< child: the attempt waits for it; sleeps and waits always do
  task_id submitted{};                            ///< child: set by the node, for a child in another partition
  step_operation operation = step_operation::put; ///< extension
  std::string note{};             ///< extension: if not empty, replaces the step's note; JSON as text of at most 4 KiB
  std::optional<bool> is_final{}; ///< extension: if set, replaces that of the step
  bool in_doubt = false;          ///< extension, with `error`: the effect may have happened, so the undo is owed
  uint32_t position = 0;          ///< extension, wait: which signal of that name it takes, from 1; 0: the node chooses
  uint32_t group = 0;      ///< extension, child: the task wakes when all awaited children of one group have ended
  bool deferred = false;   ///< extension, run with `undo`: the undo is owed even if the task completes
  bool keep_locks = false; ///< extension, sleep: the task keeps its exclusive names and keys with a limit of 1
  task_id scope{};         ///< extension, run: of the idempotency key that it ran with; nil: that of the page
  bool refused = false;    ///< extension, with `error`: this try certainly had no effect
  bool pins = false;       ///< extension: the end of the attempt pins the task; see `worker_versions.hpp`
};

/// Whether the write has an extension or a kind that its released layout lacks.
bool is_extended(const step_write& x);

/// Returns `kind` and `signal` as they are sent and stored. `unpack_extensions` reverses that.
std::pair<step_kind, std::string> packed_kind_and_signal(const step_write& x);
void unpack_extensions(step_write& x);

template <class Inspector>
Inspector::result_type inspect(Inspector& f, step_write& x) {
  auto fields = [&](step_kind& kind, std::string& signal) {
    return f(kind, x.name, x.result, x.error, x.undo, x.execution, x.duration, signal, x.task, x.await, x.submitted);
  };
  if constexpr (Inspector::writes_state) {
    auto result = fields(x.kind, x.signal);
    unpack_extensions(x);
    return result;
  } else {
    auto packed = packed_kind_and_signal(x);
    return fields(packed.first, packed.second);
  }
}

/// Returns the steps as they are stored, in the order of the request, once they are durable. Idempotent. A request that
/// has a `step_operation::running` has no other operation, and returns no steps.
///
/// `conflict`: the attempt has ended. `invalid` and `too_large` name the step; steps before it may be stored.
struct write_steps_request {
  static constexpr auto resent_by = resender::both;
  task_id id;
  fencing_token fence;
  std::vector<step_write> steps{}; ///< 1 to 1,000
  access_limits limits{};          ///< of the caller; a task outside them is `not_found`
  bool worker_role = false; ///< children need their type in `limits` to run inside a node, and get no snapshot scope
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, write_steps_request& x) {
  return f(x.id, x.fence, x.steps, x.limits, x.worker_role);
}

/// The next page of a task's steps, by number.
struct steps_request {
  static constexpr bool only_reads = true;
  task_id id;
  uint32_t after = 0;
  access_limits limits{};               ///< of the caller; a task outside them is `not_found`
  std::optional<fencing_token> fence{}; ///< if set: `conflict` unless this attempt is running
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, steps_request& x) {
  return f(x.id, x.after, x.limits, x.fence);
}

/// Only `steps` is set in the reply to a write.
///
/// A step's idempotency key is `<scope>:<name>`. A retry that repeats an undone step has a new `scope`, and libraries
/// before 0.7.0 use that for every step. Later ones use the first of:
///
/// 1. the scope of the step's own record;
/// 2. that of the `key` record with its name;
/// 3. for a step that does not register an undo before its effect, that of the `key` record without a name, because
///    such a step may have begun in an earlier run and left no record;
/// 4. `scope`.
struct step_page {
  std::vector<step_record> steps{};
  uint32_t total = 0;      ///< the highest number: more pages follow until a step has it
  task_id scope{};         ///< a retry keeps it unless a step was undone
  task_id rollback_task{}; ///< the newest one that runs this task's undos; nil: none
  std::string payload{};   ///< first page of a rollback task: the payload of the task that it rolls back
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, step_page& x) {
  return f(x.steps, x.total, x.scope, x.rollback_task, x.payload);
}

/// Appends a signal to the task's queue for its name, and wakes the task if it waits for it. A signal with the name and
/// the `message_id` of an earlier one is not stored again. Without an id, every request is a new signal.
/// A task that failed or was cancelled passes the signal to its newest retry. `conflict`: the task ended without it.
struct signal_request {
  static constexpr auto resent_by = resender::router; ///< a client too, if it has a `message_id`
  task_id id;
  std::string name{};       ///< 1 to 256 bytes
  std::string data{};       ///< JSON as text, at most 1 MiB; may be empty
  access_limits limits{};   ///< of the caller; a task outside them is `not_found`
  std::string message_id{}; ///< extension: at most 256 bytes; empty: none
};

/// Returns `name` and `data` as they are sent and stored. `unpack_extensions` reverses that.
std::pair<std::string, std::string> packed_name_and_data(const signal_request& x);
void unpack_extensions(signal_request& x);

template <class Inspector>
Inspector::result_type inspect(Inspector& f, signal_request& x) {
  if constexpr (Inspector::writes_state) {
    auto result = f(x.id, x.name, x.data, x.limits);
    unpack_extensions(x);
    return result;
  } else {
    auto packed = packed_name_and_data(x);
    return f(x.id, packed.first, packed.second, x.limits);
  }
}

struct signal_receipt {
  bool existing = false;                     ///< the task had this signal already
  task_status status = task_status::pending; ///< of the task, afterwards
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, signal_receipt& x) {
  return f(x.existing, x.status);
}

} // namespace overwatch
