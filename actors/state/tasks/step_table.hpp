#pragma once

#include "actors/state/log/stored_table.hpp"
#include "actors/state/values/wait_reason.hpp"
#include "messages/published_values.hpp"
#include "messages/settlement.hpp"
#include "messages/worker.hpp"

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

namespace overwatch {

struct stored_step {
  step_record record;
  std::optional<timestamp> due; ///< steady time: when a sleep, wait or hold ends, or when a signal arrived
  uint32_t awaited_in =
    0; ///< the newest attempt that waited for a child in group 0, or did not get the signal of a wait
  uint32_t grouped_in = 0; ///< of a child: the newest attempt that waited for it in `groups`
  std::vector<uint32_t> groups;
  bool earlier_doubt = false;   ///< of a `run` step or its `key`: an earlier try may have had its effect
  bool keeps_locks = false;     ///< of a sleep
  bool stands = false;          ///< of a child: it has undos that only its parent can have run
  uint64_t dropped_write = 0;   ///< of a value that was dropped in its own generation: the hash of its last write
  bool refusal_checked = false; ///< `record.refused` also accounts for the earlier tries that have left no record
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, stored_step& x) {
  // A row without the members of a later format has the bytes that older replicas store, so digests agree.
  if (Inspector::writes_state || x.refusal_checked)
    return f(x.record, x.due, x.awaited_in, x.grouped_in, x.groups, x.earlier_doubt, x.keeps_locks, x.stands,
             x.dropped_write, x.refusal_checked);
  if (x.dropped_write != 0)
    return f(x.record, x.due, x.awaited_in, x.grouped_in, x.groups, x.earlier_doubt, x.keeps_locks, x.stands,
             x.dropped_write);
  if (x.keeps_locks || x.stands)
    return f(x.record, x.due, x.awaited_in, x.grouped_in, x.groups, x.earlier_doubt, x.keeps_locks, x.stands);
  if (x.grouped_in == 0 && x.groups.empty() && !x.earlier_doubt)
    return f(x.record, x.due, x.awaited_in);
  return f(x.record, x.due, x.awaited_in, x.grouped_in, x.groups, x.earlier_doubt);
}

struct step_numbers {
  std::vector<uint32_t> values;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, step_numbers& x) {
  return f(x.values);
}

/// How far a finished task has got with what it owes. It works through its steps from the newest to the oldest.
struct settlement_state {
  uint32_t floor = 0;                 ///< the undos of the steps up to this number wait for a child's
  task_id awaited_child;              ///< whose end or rollback it waits for
  bool failed = false;                ///< a rollback task has ended with work left
  bool has_standing_children = false; ///< a step has or had `stands`
  bool undone_with_parent = false;    ///< it has completed, and owes its undos nevertheless
  task_id parent; ///< the newest task that has it as a child that stands or may yet, or waits for its rollback
  uint32_t parent_step = 0;

  auto members() {
    return std::tie(floor, awaited_child, failed, has_standing_children, undone_with_parent, parent, parent_step);
  }
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, settlement_state& x) {
  return std::apply(f, x.members());
}

/// What is known about all steps of one task.
struct step_summary {
  task_id scope;
  uint32_t count = 0; ///< signals and marks included
  uint32_t signals = 0;
  uint64_t bytes = 0;
  uint32_t open_children = 0;
  uint32_t open_undos = 0;
  task_id rollback_task;
  bool retried = false; ///< a retry took over the steps, and with them their undos

  uint32_t attempt = 0;                ///< the newest that waited; the following members are about it
  std::vector<uint32_t> waits;         ///< its unfinished sleeps and waits
  uint32_t awaited_children = 0;       ///< in group 0
  bool woken = false;                  ///< something that it waits for has ended
  std::map<uint32_t, uint32_t> groups; ///< the awaited children of the other groups

  uint32_t marks = 0;            ///< `key` records included
  bool annotated = false;        ///< the worker library reports which outcomes are final
  uint32_t callback_attempt = 0; ///< the newest attempt that reported its rollback callback
  std::string callback_error;
  task_id waits_to_resume; ///< the task whose steps this one takes over once that has ended and was rolled back
  task_id resumed_by;      ///< the task that waits for this one in that way

  uint32_t hold_attempt = 0; ///< the newest attempt that asked for the task to be held
  uint64_t message_ids = 0;  ///< how many were ever remembered; the newest `step_limits::message_ids` are stored

  settlement_state settlement;
  uint32_t seeded_signals = 0; ///< that the task was created with; 0 once it has got another one
  uint64_t value_bytes = 0;
  uint32_t locking_attempt = 0; ///< the newest that waited for a sleep with `keeps_locks`
  uint32_t writing_attempt = 0; ///< the newest that wrote a step while the task had a signal

  std::optional<uint32_t> taken_signals; ///< counted only once the task has `step_limits::signals` in all
  uint32_t continuing_attempt = 0;       ///< that ended the previous generation; 0: none, or unknown
  uint64_t dropped_values = 0;           ///< how many ever; the names of the newest ones are stored
  uint32_t failed_signal = 0;            ///< of a failed task of an entity: the last signal that it took

  bool has_keys = false;      ///< it has records of the kind `key`
  bool keys_in_doubt = false; ///< as recorded before `child_keys_format`: any step without an undo is in doubt

  // An interrupted attempt may have run a step without leaving a record. The next attempt that runs any step repeats
  // it.
  uint32_t running_attempt = 0; ///< the newest that ran a step; a first attempt may leave it at 0
  uint32_t doubted_attempt = 0; ///< the newest that was the first to run a step after an interruption
  bool inherits_doubt = false;  ///< its original was interrupted, and at most one attempt has run a step since
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, step_summary& x) {
  if (Inspector::writes_state || x.running_attempt != 0 || x.inherits_doubt)
    return f(x.scope, x.count, x.signals, x.bytes, x.open_children, x.open_undos, x.rollback_task, x.retried, x.attempt,
             x.waits, x.awaited_children, x.woken, x.groups, x.marks, x.annotated, x.callback_attempt, x.callback_error,
             x.waits_to_resume, x.resumed_by, x.hold_attempt, x.message_ids, x.settlement, x.seeded_signals,
             x.value_bytes, x.locking_attempt, x.writing_attempt, x.taken_signals, x.continuing_attempt,
             x.dropped_values, x.failed_signal, x.has_keys, x.keys_in_doubt, x.running_attempt, x.doubted_attempt,
             x.inherits_doubt);
  if (x.has_keys || x.keys_in_doubt)
    return f(x.scope, x.count, x.signals, x.bytes, x.open_children, x.open_undos, x.rollback_task, x.retried, x.attempt,
             x.waits, x.awaited_children, x.woken, x.groups, x.marks, x.annotated, x.callback_attempt, x.callback_error,
             x.waits_to_resume, x.resumed_by, x.hold_attempt, x.message_ids, x.settlement, x.seeded_signals,
             x.value_bytes, x.locking_attempt, x.writing_attempt, x.taken_signals, x.continuing_attempt,
             x.dropped_values, x.failed_signal, x.has_keys, x.keys_in_doubt);
  if (x.taken_signals || x.continuing_attempt != 0 || x.dropped_values != 0 || x.failed_signal != 0)
    return f(x.scope, x.count, x.signals, x.bytes, x.open_children, x.open_undos, x.rollback_task, x.retried, x.attempt,
             x.waits, x.awaited_children, x.woken, x.groups, x.marks, x.annotated, x.callback_attempt, x.callback_error,
             x.waits_to_resume, x.resumed_by, x.hold_attempt, x.message_ids, x.settlement, x.seeded_signals,
             x.value_bytes, x.locking_attempt, x.writing_attempt, x.taken_signals, x.continuing_attempt,
             x.dropped_values, x.failed_signal);
  if (x.settlement.members() != settlement_state{}.members() || x.seeded_signals != 0 || x.value_bytes != 0 ||
      x.locking_attempt != 0 || x.writing_attempt != 0)
    return f(x.scope, x.count, x.signals, x.bytes, x.open_children, x.open_undos, x.rollback_task, x.retried, x.attempt,
             x.waits, x.awaited_children, x.woken, x.groups, x.marks, x.annotated, x.callback_attempt, x.callback_error,
             x.waits_to_resume, x.resumed_by, x.hold_attempt, x.message_ids, x.settlement, x.seeded_signals,
             x.value_bytes, x.locking_attempt, x.writing_attempt);
  if (x.hold_attempt != 0 || x.message_ids != 0)
    return f(x.scope, x.count, x.signals, x.bytes, x.open_children, x.open_undos, x.rollback_task, x.retried, x.attempt,
             x.waits, x.awaited_children, x.woken, x.groups, x.marks, x.annotated, x.callback_attempt, x.callback_error,
             x.waits_to_resume, x.resumed_by, x.hold_attempt, x.message_ids);
  if (x.groups.empty() && !x.annotated && x.callback_attempt == 0 && x.waits_to_resume.is_nil() &&
      x.resumed_by.is_nil()) // as for `stored_step`; marks imply `annotated`
    return f(x.scope, x.count, x.signals, x.bytes, x.open_children, x.open_undos, x.rollback_task, x.retried, x.attempt,
             x.waits, x.awaited_children, x.woken);
  return f(x.scope, x.count, x.signals, x.bytes, x.open_children, x.open_undos, x.rollback_task, x.retried, x.attempt,
           x.waits, x.awaited_children, x.woken, x.groups, x.marks, x.annotated, x.callback_attempt, x.callback_error,
           x.waits_to_resume, x.resumed_by);
}

/// Identifies either a signal that was delivered before its task started over, or a dropped value.
struct delivered_message {
  std::string name;
  std::string message_id;
  std::string dropped_value{}; ///< the value's name; the other two are then empty
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, delivered_message& x) {
  if (Inspector::writes_state || !x.dropped_value.empty())
    return f(x.name, x.message_id, x.dropped_value);
  return f(x.name, x.message_id); // the bytes of a signal are also a stored key
}

struct stored_payload {
  std::string json;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, stored_payload& x) {
  return f(x.json);
}

/// What an attempt has asked to wait for.
struct suspension {
  wait_reason reason; ///< none: the wait is over
  std::optional<timestamp> due;
  bool keeps_locks = false;           ///< a sleep that it waits for has asked for that
  std::vector<std::string> signals{}; ///< all that it waits for, each once
};

/// The steps of a partition's tasks, by number, with indexes by name and by child. Knows nothing of the tasks' states.
/// Part of a partition's state, with the same rules; returned pointers are valid until the next flush. Sleeps and
/// timeouts use `partition_context::steady_now`.
class step_table {
public:
  explicit step_table(partition_context& context) : context_{context} {}

  /// Null if the task has no steps.
  const step_summary* summary(const task_id& id);
  step_summary peek_summary(const task_id& id) const { return summaries_.peek(row_name(id)).value_or(step_summary{}); }
  const stored_step* find(const task_id& id, step_kind kind, const std::string& name);
  const stored_step& at(const task_id& id, uint32_t number);

  /// Whether the task has a record other than a signal.
  bool has_steps(const task_id& id);
  bool is_strict(const task_id& id) { return find(id, step_kind::mark, "strict") != nullptr; }
  std::optional<step_record> peek_run(const task_id& id, const std::string& name) const;

  /// Whether the limits leave room for one more step with a result of this size.
  failure check_room(const task_id& id, step_kind kind, size_t result_bytes);
  failure check_bytes(const task_id& id, size_t bytes);

  /// Creates a step, or replaces the one of that name. A child's step needs the child's id.
  void write(const task_id& id, uint32_t attempt, const step_write& x, const task_id& child = {});

  /// Applies the write's `note` and `is_final` to an existing step.
  failure annotate(const task_id& id, uint32_t number, const step_write& x);

  /// Makes the attempt wait for an existing step, unless that has ended.
  failure await(const task_id& id, uint32_t attempt, uint32_t number, uint32_t group = 0);
  void abandon(const task_id& id, uint32_t number);

  /// Whether the signal repeats one that the task has.
  bool has_signal(const signal_request& x);
  void add_signal(const signal_request& x);
  const stored_step* find_signal(const task_id& id, const std::string& name, uint32_t position);

  /// Takes a signal out of its queue, and lets its wait go on waiting. Changes nothing and returns false if a wait for
  /// a later signal shows that the handler has accepted it.
  bool set_signal_aside(const task_id& id, uint32_t number);

  /// The numbers of the signals that no wait has delivered to the handler. It has seen the waits that the attempts
  /// before `attempt` left open, and no others.
  std::vector<uint32_t> untaken_signals(const task_id& id, uint32_t attempt);

  /// The task has passed these signals to a successor, so that neither it nor its retry owes them.
  void give_up_signals(const task_id& id, uint32_t attempt, const std::vector<uint32_t>& numbers);

  /// How many waits of any task have got their signal. It is not stored, so only its change within a command counts.
  uint64_t deliveries() const { return deliveries_; }

  /// Whether the handler has taken a signal and has then waited for another one.
  bool has_handled_signal(const task_id& id);

  /// Records the last signal that the failed task has taken, which its successor does not get.
  void keep_failed_signal(const task_id& id);
  bool has_failed_on(const task_id& id, const std::string& message_id) const;

  /// The task has just been created with the signals that it has.
  void seed_signals(const task_id& id) { edit_summary(id).seeded_signals = summary(id)->signals; }

  /// Null unless the task got a signal through a submit.
  const std::string* successor_payload(const task_id& id);
  void set_successor_payload(const task_id& id, const std::string& payload);

  /// Stores a write of `step_kind::value`, within the limits. If the task `has_started_over`, the oldest values of its
  /// earlier generations are dropped to make room, and if it `is_entity` those of any generation. That is asked only at
  /// the limit.
  failure publish(const task_id& id, uint32_t attempt, const step_write& x, bool has_started_over,
                  const std::function<bool()>& is_entity);
  std::vector<published_value> values(const task_id& id, const values_request& x) const;

  /// Whether the value is among the last `step_limits::message_ids` that were dropped. It may exist again since.
  bool has_dropped_value(const task_id& id, const std::string& name) const;

  /// If the attempt wrote a continuation: erases all steps but the values and the undelivered signals, and returns the
  /// new payload. The message ids of the delivered signals are remembered.
  std::optional<std::string> start_over(const task_id& id, uint32_t attempt);

  /// Ends the attempt's waits that are due. Nothing if the attempt has not waited.
  std::optional<suspension> suspension_of(const task_id& id, uint32_t attempt);

  /// Copies the outcome of a child into the steps that wait for it. `ended` is the task in this partition that
  /// had that outcome, or nil.
  void end_child(const task_id& id, const parent_result& child, const std::string& error, const task_id& ended = {});
  std::vector<task_id> open_children(const task_id& id);

  /// Ends the task's suspension if it waits for this child, although that has not ended. Returns whether it waits.
  bool wake_for_child(const task_id& id, const task_id& child);

  settlement_state& edit_settlement(const task_id& id) { return edit_summary(id).settlement; }

  /// Whether the task or a child of it has an undo that has not run, other than a cleanup.
  bool leaves_undos(const task_id& id);

  /// Whether a rollback of the unfinished task would have something to undo, other than a cleanup.
  bool would_owe_undos(const task_id& id);

  /// A child of the finished task has ended. If that has made the task stand in its own parent, returns that parent.
  std::optional<task_id> pass_standing_up(const task_id& id);

  /// Ends what a parent owes for a child that it was to undo. `undone`: the child's undos have run.
  void settle_child(const task_id& id, uint32_t number, bool undone, bool stands);

  /// Before `entity_format`: whether a cleanup has run that was registered after a step which a retry would keep.
  bool has_cleaned_up_kept_step(const task_id& id);

  /// Names the completed steps that were not undone, but that a cleanup or an undo may have made invalid, and why. A
  /// retry can neither keep nor repeat them safely. Empty if there are none, or if the task has neither a cleanup
  /// nor the mark `strict`.
  std::string describe_stale_steps(const task_id& id);

  void mark_undone(const task_id& id, uint32_t number, bool skipped = false);
  void mark_unreached(const task_id& id, uint32_t number) { edit(id, number).record.unreached = true; }
  void request_task_hold(const task_id& id, uint32_t attempt) { edit_summary(id).hold_attempt = attempt; }
  void set_writing_attempt(const task_id& id, uint32_t attempt) { edit_summary(id).writing_attempt = attempt; }
  void set_rollback_task(const task_id& id, const task_id& rollback_task);

  void set_callback(const task_id& id, uint32_t attempt, const std::string& error);

  /// The `run` step counts as running for this long from now.
  void hold(const task_id& id, uint32_t number, milliseconds duration);

  /// Holds the steps that have started and not ended, for at least `step_limits::hold`.
  void hold_started(const task_id& id);

  /// When the last hold of a step with an owed undo ends. Nothing if none is held.
  std::optional<timestamp> held_until(const task_id& id);

  /// The quoted names of the first steps whose undos are owed, for a message.
  std::string owed_names(const task_id& id);

  /// Whether a rollback undid some steps and left others that a retry could neither keep nor repeat safely.
  bool is_partly_undone(const task_id& id);

  /// Gives a retry the steps that it must not repeat, stale ones included, and if asked all signals. Returns whether a
  /// step was undone. With `starts_over`, it proceeds as if the first one had been.
  bool copy_finished(const task_id& from, const task_id& to, bool with_signals = true, bool starts_over = false);

  // In the following, `interruption` is the task's newest attempt that may have ended during a step, or 0.

  /// Notes that the attempt runs its first step.
  void begin_running(const task_id& id, uint32_t attempt, uint32_t interruption);

  /// Whether no attempt has run a step since the task or its original was interrupted.
  bool has_open_doubt(const task_id& id, uint32_t interruption);

  /// Whether all tries of the `run` step with its present idempotency key were refused.
  bool is_refused(const task_id& id, const stored_step& x, uint32_t interruption);

  /// Lets `to`, which has its scope and the steps that it takes over, repeat the other steps of `from` with their
  /// idempotency keys, unless they were undone or refused.
  void pass_on_keys(const task_id& from, const task_id& to, uint32_t interruption);

  /// Gives the refused steps that a held task will run again an idempotency key with this scope.
  void renew_refused_keys(const task_id& id, const task_id& scope, uint32_t interruption);

  /// Lets a held task repeat the calls whose failure has ended its attempt. Returns whether one of them is a child.
  bool reopen_failed_calls(const task_id& id, uint32_t attempt);

  /// Turns the record of a child that has ended into an `earlier_child`, so that a later attempt calls it again.
  void reopen_child(const task_id& id, uint32_t number, uint32_t attempt);

  /// If the first of `runs` is strict, gives its retry an `earlier_child` for each child of theirs that it has not
  /// taken over. Returns whether it is strict and had children.
  bool pass_on_children(const std::vector<task_id>& runs, const task_id& to);

  /// The mark with the id and the note that the child of this name had before a retry or a resumption, or null.
  const stored_step* earlier_child(const task_id& id, const std::string& name);

  /// Lets `to` repeat all steps of the completed task `from` with their idempotency keys.
  void repeat_with_keys(const task_id& from, const task_id& to);
  void copy_signals(const task_id& from, const task_id& to);

  /// Sets or clears `waits_to_resume` and `resumed_by`.
  void link_resumption(const task_id& source, const task_id& retry, bool waits);

  void erase(const task_id& id);

  /// As clients see them.
  step_record view(const task_id& id, const stored_step& x) const;
  step_page page(const task_id& id, uint32_t after) const;

private:
  static std::string step_key(const task_id& id, uint32_t number);
  static std::string step_name_key(const task_id& id, step_kind kind, const std::string& name);

  step_summary& edit_summary(const task_id& id);
  stored_step& edit(const task_id& id, uint32_t number);
  void append(const task_id& id, stored_step x);
  void replace(const task_id& id, uint32_t number, stored_step x);
  void check_refusal(const task_id& id, stored_step& x);
  void put_mark(const task_id& id, std::string name, const step_record& about = {});
  void replace_child_with_marks(const task_id& id, step_record x);
  void mark_as_resumed(const task_id& id, uint32_t attempt);
  void count_result(step_summary& all, const step_record& x);
  void await_child(const task_id& id, uint32_t attempt, uint32_t number, uint32_t group);
  uint32_t choose_position(const task_id& id, uint32_t attempt, const std::string& signal);
  void index_signals(const task_id& id, const step_record& x);
  uint32_t queued_signals(const task_id& id);
  void count_taken_signals(const task_id& id, const step_record& wait);
  void erase_signal_indexes(const task_id& id, const step_record& x);
  void remember_message(const task_id& id, const delivered_message& x);
  void copy_messages(const task_id& from, const task_id& to);
  void erase_messages(const task_id& id);
  void erase_steps(const task_id& id);
  void link_child(const task_id& id, uint32_t number, const task_id& child);
  void link_standing_child(const task_id& id, uint32_t number, const task_id& child);
  static std::string value_list_key(const task_id& id) { return row_name(id) + 'v'; }
  static std::string drop_order_key(const task_id& id) { return row_name(id) + 'o'; }
  failure check_value_room(const task_id& id, const step_write& x, size_t freed_names, size_t freed_bytes);
  std::vector<uint32_t> values_by_age(const task_id& id, const std::vector<uint32_t>& without);
  failure make_value_room(const task_id& id, uint32_t attempt, const step_write& x, bool of_any_generation);
  void drop_value(const task_id& id, uint32_t number, bool may_be_replayed);
  void leave_drop_order(const task_id& id, uint32_t number);
  bool end_if_due(const task_id& id, uint32_t number);
  void end_due_waits(const task_id& id);

  partition_context& context_;
  uint64_t deliveries_ = 0;
  stored_table<step_summary> summaries_{context_, keys::prefix(context_.partition, 'S') + 's'};
  stored_table<stored_step> steps_{context_, keys::prefix(context_.partition, 'S') + 'r'};
  stored_table<step_numbers> indexes_{context_, keys::prefix(context_.partition, 'S') + 'i'};
  stored_table<delivered_message> messages_{context_, keys::prefix(context_.partition, 'S') + 'm'}; // rings per task
  stored_table<stored_payload> successor_payloads_{context_, keys::prefix(context_.partition, 'S') + 'p'};
};

} // namespace overwatch
