#pragma once

#include "actors/state/log/command.hpp"
#include "messages/error_code.hpp"
#include "messages/task.hpp"
#include "messages/worker.hpp"

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace overwatch {

enum class change_kind : uint8_t {
  created,    ///< `state.status` is pending or queued
  queued,     ///< became eligible
  started,    ///< an attempt runs; carries the payload
  cancelling, ///< the running attempt shall stop
  retrying,   ///< an attempt ended with a violation that is retried
  ended,      ///< terminal
  removed,
  parked,  ///< waits for something named: `state.waits_for`
  patched, ///< priority, times or tags; `spec` is the new one, `old` the one before
  approved,
  rollback, ///< `state.rollback` changed
};

/// What one command did to one task: what schedulers, events and waiters react to.
struct task_change {
  change_kind kind = change_kind::created;
  std::shared_ptr<const task_spec> spec;
  std::shared_ptr<const std::string> payload; ///< only of `started`
  task_status before = task_status::pending;
  task_state state;                     ///< after the change
  std::shared_ptr<const task_spec> old; ///< only of `patched`
  uint64_t old_order = 0;               ///< likewise, and of a ready task that has got another number
  std::vector<parent_result> parents;   ///< only of `started`
  /// Only of a contested task that has `started`: no task that remains in its groups was queued before this time.
  timestamp backlog_since{};
};

/// A document that changed.
struct document_change {
  document_kind kind = document_kind::key;
  std::string name;
  uint64_t version = 0;
  std::shared_ptr<const std::string> value; ///< null: removed
};

/// Answer to one command, for who proposed it.
struct command_result {
  failure error;
  task_id id;
  task_status status = task_status::pending;
  bool existing = false;
  uint64_t version = 0;             ///< of the document
  uint64_t epoch = 0;               ///< of a task that a client drives: of who leads
  std::vector<step_record> steps{}; ///< that were written
};

/// A rate key that has no token: when it has the next one.
struct rate_wait {
  std::string reason;
  timestamp next;
  rate_limit rate;
};

/// Tasks that fit the same workers, and of which one is in front of other tasks at a lock; see `lock_watches`.
struct blocking_class {
  uint64_t id = 0;
  std::string task_type{};
  std::string subsystem{};
  task_placement placement{};
  std::vector<std::string> required_gates{};
  uint64_t memory_mb = 0;
  bool steps_aside = false; ///< see `step_aside_command`
  uint64_t groups = 0;      ///< of locks, that have such tasks; 0: the class has been removed
  std::string pinned_version{};
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, blocking_class& x) {
  auto done = f(x.id, x.task_type, x.subsystem, x.placement, x.required_gates, x.memory_mb, x.steps_aside, x.groups);
  return Inspector::reads_state && x.pinned_version.empty() ? done
                                                            : f(x.pinned_version); // the bytes of earlier releases
}

/// What applying one log entry did. Shared by all who react to it.
struct applied_entry {
  partition_id partition = 0;
  uint64_t index = 0;
  uint64_t proposal = 0; ///< number that the proposer gave it; 0 when it was not proposed here
  timestamp time;
  std::vector<task_change> changes;
  std::vector<command_result> results;                       ///< one per command
  std::vector<std::pair<std::string, std::string>> settings; ///< that changed
  std::vector<document_change> documents;
  std::vector<std::shared_ptr<const workflow_record>> workflows; ///< whose status or compensation changed
  std::vector<task_record> unneeded_snapshots; ///< tasks whose workflow has ended: only `keep_snapshot` counts now
  std::vector<task_id> due_restores;           ///< that are to be tried again; see `undo_note::is_due`
  std::vector<rate_wait> rate_waits;
  std::vector<std::string> freed; ///< reasons for which parked tasks may try again; see `wait_reason.hpp`
  std::vector<task_id> watched;   ///< parents and children in other partitions whose end a task here needs to know
  std::vector<task_id> forsaken_parents;        ///< in other partitions; no task waits for them any more
  std::optional<clock_record> clock;            ///< when it changed
  std::vector<blocking_class> blocking_classes; ///< that were added or removed, or whose `steps_aside` changed
  bool has_work_left = false;                   ///< a further entry must follow; see `continue_command`
  bool are_locks_closed = false;                ///< the lock queues are being rebuilt, so tasks that share a lock wait
  /// It stands for all entries that an installed Raft snapshot replaced, and has only their net effect on `settings`
  /// and `documents`.
  bool is_snapshot = false;
};

using applied_ptr = std::shared_ptr<const applied_entry>;

} // namespace overwatch
