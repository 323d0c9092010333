#pragma once

#include "actors/seams/output_buffer.hpp"
#include "actors/seams/series_command.hpp"
#include "actors/state/values/keys.hpp"
#include "actors/state/log/partition_requests.hpp"
#include "actors/state/log/retry_commands.hpp"
#include "actors/state/values/wrong_clock.hpp"
#include "messages/drive.hpp"
#include "messages/flow_control.hpp"
#include "messages/incident_actions.hpp"
#include "messages/owed_undo.hpp"
#include "messages/requests.hpp"
#include "messages/steps.hpp"
#include "messages/task.hpp"
#include "messages/worker_versions.hpp"
#include "messages/workflow.hpp"

#include <array>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

/// The commands of a partition's replicated log. Whatever is not a function of the state before (time, ids,
/// random numbers, decisions of the leader) is in the command.
namespace overwatch {

/// Stores a task. Answered with the existing one when its id or unique key is taken.
struct submit_command {
  submission task;
  bool check_id = false; ///< the id came from a client (or the submit is repeated), so it may exist
};

/// Starts an attempt of a queued task. One whose gate is closed, or whose key, name or scope is taken, is parked
/// instead, or fails: see `wait_reason.hpp`.
struct start_command {
  task_id id;
  std::string node;
  std::string worker;
};

/// Ends the running attempt that has this fencing token.
struct finish_command {
  task_id id;
  fencing_token fence;
  violation kind = violation::none; ///< `none`: completed
  std::string message;
  std::shared_ptr<const std::string> result; ///< JSON as text, or null
  std::optional<timestamp> retry_at;         ///< of a violation: when to try again; none: the task fails
  double percent = 0;                        ///< the last progress
  std::string progress;
  bool requeue = false;                ///< the node stops: back to the queue, nothing counts against the task
  std::optional<timestamp> started_at; ///< when the handler was called; none: it was not, or nobody knows
  std::chrono::microseconds execution{0};
  resource_usage usage;
  rollback_status rollback = rollback_status::none; ///< of the files in its scope; the keys are put back here
  std::string rollback_message;
  uint32_t log_lines = 0; ///< of the attempt; before `history_format` nobody reads it
  bool exhausted = false; ///< of a task with `on_exhausted`: the failure would be retried if an attempt were left
};

/// Fails a task that does not run: its deadline passed, or what it waits for failed.
struct violate_command {
  task_id id;
  violation kind = violation::timeout;
  std::string message;
};

/// Ends an unfinished task; a running attempt is only told to stop.
struct cancel_command {
  task_id id;
  std::string reason;
};

/// Takes a queued task out of the ready queue until it is promoted, because the only node that may run it is absent.
struct park_command {
  task_id id;
  std::string node;
};

/// Makes a task eligible whose time has come, or lets a parked one try again.
struct promote_command {
  task_id id;
};

/// Decides whether the tasks of a `blocking_class` let younger tasks take their locks, because they cannot run at all.
struct step_aside_command {
  uint64_t blocking_class = 0;
  bool steps_aside = true;
};

/// Frees the concurrency keys of a running attempt whose handler has ignored its stop; see `has_lost_keys`.
struct free_keys_command {
  task_id id;
  fencing_token fence;
};

/// Does nothing itself. Each log entry ends with a slice of the work that `applied_entry::has_work_left` reports.
struct continue_command {};

/// Deletes a finished task.
struct remove_command {
  task_id id;
};

/// Changes a durable setting; an empty value clears it.
struct setting_command {
  std::string key;
  std::string value;
};

/// The first command of a new leadership.
struct lead_command {
  uint64_t epoch = 0;
  std::string node;
};

/// Small durable values by kind and name; `key` is the users' own space, `node` what commands said of nodes.
/// Those from `monitor` on need `health_format`, `access` needs `access_format`, `edge` needs `edge_format`,
/// `rollout` needs `rollout_format`, `receiver` needs `receiver_format`.
enum class document_kind : uint8_t {
  key,
  gate,
  schedule,
  rule,
  node,
  monitor,
  alert,
  silence,
  access,
  edge,
  rollout,
  receiver,
  declarations
};
inline constexpr std::array<std::string_view, 13> document_kind_names{
  "key",     "gate",       "schedule",      "rule",    "node",     "monitor",    "alert",
  "silence", "access key", "edge document", "rollout", "receiver", "declaration"};
inline std::string describe(document_kind kind, const std::string& name) {
  return std::string{document_kind_names[static_cast<size_t>(kind)]} + " \"" + name + '"';
}

/// Sets or removes a document. With `expected`, only when its version is that (0: only when it is not there).
struct put_command {
  document_kind kind = document_kind::key;
  std::string name;
  std::optional<std::string> value; ///< none: remove
  std::optional<uint64_t> expected;
};

/// Changes fields of an unfinished task that the client may change.
struct patch_command {
  task_id id;
  std::optional<priority> importance;
  std::optional<std::optional<timestamp>> scheduled_at;
  std::optional<std::optional<timestamp>> deadline;
  std::optional<std::vector<std::string>> tags;
};

/// Opens an approval gate for one task.
struct approve_command {
  task_id id;
  approval consent; ///< `time` is set when it is applied
};

/// The rollback of a task goes on: of a running attempt (`running`; it ends with its `finish_command`), or of a
/// completed task on request: `running` takes its scope, `done` and `failed` give it back (`done` puts the keys back).
struct rollback_command {
  task_id id;
  rollback_status status = rollback_status::running;
  std::string message;
  bool is_automatic = false; ///< no operator begins it, so it must not erase later changes; from `owed_undo_format` on
};

/// The field of the error with which an automatic rollback is refused while another task holds its scope.
inline constexpr std::string_view busy_scope_field = "/snapshot";

/// The restore or the compensation of a task has not happened within `snapshots.restore-limit`.
struct overdue_undo_command {
  task_id id;
  std::string message;
};

/// An undo of a workflow that has not begun, or a compensating task that has not ended, waits apart. Its phase becomes
/// `awaits_return` if `is_owed`, and otherwise `reserved`.
struct defer_undo_command {
  task_id id;
  std::string node;
  bool is_owed = true;
  std::string message{};
};

/// The node's decision about an automatic restore. It precedes the command that ends the rollback or the attempt.
/// Alone, and as `superseded` without later tasks, it releases the snapshot of a superseded task.
struct undo_verdict_command {
  task_id id;
  undo_verdict verdict;
};

/// Stores a whole workflow. The ids of all its tasks and of their parents are set.
struct workflow_command {
  workflow_record record;
  std::vector<submission> tasks;
};

/// Cancels the unfinished tasks of a workflow.
struct cancel_workflow_command {
  task_id id;
  std::string reason;
};

/// The compensation of a workflow has ended.
struct compensated_command {
  task_id id;
  bool done = true; ///< false: something could not be rolled back
};

/// Erases a value whose time has passed. Nobody sees a difference: it only makes room.
struct forget_command {
  keys::expiring_kind kind = keys::expiring_kind::unique_key;
  std::string name;
};

/// First in its entry: the leader's clock was corrected (`wrong_clock.hpp`). Without a step: all unfinished tasks have
/// gone along with the newest one.
struct clock_command {
  std::optional<clock_step> step;
};

/// Takes the times of an unfinished task along with the newest step of the clock.
struct move_times_command {
  task_id id;
};

/// A client says how a task goes on that no worker runs. Each attempt that begins so runs on no node.
struct drive_command {
  task_id id;
  drive_step step = drive_step::start;
  std::string driver;
  std::optional<double> percent;
  std::string message;                       ///< of the progress, or of the failure; empty: as before
  std::shared_ptr<const std::string> result; ///< JSON as text, or null
  fencing_token fence{};                     ///< if set, only this attempt is meant
};

/// Stores a task of another system, unless its id is here. One that had ended there gets this state and result.
struct import_command {
  submission task;
  task_state state;
  std::shared_ptr<const std::string> result; ///< JSON as text, or null
  std::vector<log_entry> log;                ///< numbered
};

/// Stores a chunk of an attempt's output, and drops what the attempt no longer keeps. A repeated chunk is ignored.
struct output_command {
  task_id id;
  uint32_t attempt = 0;
  uint64_t limit = default_output_limit; ///< bytes that the attempt keeps
  bool append = false;                   ///< the sender does not know `chunk.start`: it follows what is stored
  output_chunk chunk;
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, output_command& x) {
  return f(x.id, x.attempt, x.limit, x.append, x.chunk);
}

/// How many bytes the texts of a task's log have.
size_t size_of_log(const std::vector<log_entry>& log);

/// Its place is part of the format: append only. A node that is older than a command refuses entries with it.
using command =
  std::variant<submit_command, start_command, finish_command, violate_command, cancel_command, promote_command,
               remove_command, setting_command, lead_command, put_command, patch_command, approve_command,
               rollback_command, workflow_command, cancel_workflow_command, compensated_command, forget_command,
               mirror_command, parents_ended_command, clock_command, move_times_command, drive_command, import_command,
               output_command, series_command, write_steps_request, signal_request, retry_command,
               retry_workflow_command, compensate_command, park_command, change_limit_request, run_now_request,
               overdue_undo_command, give_up_undo_request, step_aside_command, continue_command, defer_undo_command,
               undo_verdict_command, unpin_request, free_keys_command>;

/// The format that all members must know before it is proposed.
uint32_t needed_format(const command& x);

/// True if a partition that applies it has a format in which it may serve.
bool brings_served_format(const mirror_command& x);

/// One log entry.
struct command_batch {
  timestamp time; ///< the leader's clock
  std::vector<command> commands;
};

/// The bytes that the command adds to an encoded batch. It is encoded to find out.
size_t encoded_size(const command& x);

/// An upper bound of the bytes that an encoded batch has besides its commands.
inline constexpr size_t batch_header_bytes = 32;

std::string encode_batch(const command_batch& batch);
[[nodiscard]] bool decode_batch(std::string_view bytes, command_batch& batch);

/// The payloads of submits and the results of outcomes that have at least `min_bytes`, as views into an encoded batch.
std::vector<std::string_view> large_values_in_batch(std::string_view bytes, size_t min_bytes);

} // namespace overwatch
