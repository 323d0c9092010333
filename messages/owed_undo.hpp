#pragma once

#include "messages/envelope.hpp"
#include "messages/settlement.hpp"
#include "messages/undo_verdict.hpp"

#include <optional>
#include <string>
#include <vector>

/// The restore of a snapshot and a compensating task stay owed until they have run, or until an operator gives them up.
/// Only the state machine sets these fields.
namespace overwatch {

/// A restore or a compensation that has failed or is overdue.
struct owed_undo {
  enum class phase : uint8_t {
    open,        ///< it has failed, or it waits for something else than the node
    awaits_node, ///< the files are restored as soon as the node is there, and no other task gets them until then
    given_up,
    awaits_turn, ///< a restore behind an overdue undo or a busy scope; only compensating tasks get its files until then
    /// Its node stayed away, so the workflow went on without it. It runs after that node's newer undos, and only
    /// compensating tasks get its files until then.
    awaits_return,
    reserved, ///< not owed yet: its node has returned before its turn, and its files are kept as for `awaits_turn`
  };

  bool is_compensation = false;
  phase stage = phase::open;
  std::string node{}; ///< where it has to run; empty: on no particular node
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, owed_undo& x) {
  return f(x.is_compensation, x.stage, x.node);
}

inline constexpr further_field<owed_undo> undo_owed{141};

/// Of a completed task: its snapshot outlasts `keep_snapshot`, because its workflow may still be compensated.
inline constexpr further_field<bool> kept_for_workflow{142};

/// Of a completed task with a kept snapshot: the first tasks of other workflows that have completed since with some of
/// its keys in their scopes, and were not rolled back. Its node knows the later changes of its files.
inline constexpr further_field<std::vector<task_id>> later_changes{143};
inline constexpr size_t max_later_changes = 10;

/// Of a finished task: no operator has begun its latest restore, which must therefore not erase later changes.
inline constexpr further_field<bool> restores_automatically{149};

/// Of a task whose workflow may restore files: its node records which paths change while it runs.
inline constexpr further_field<bool> records_paths{170};

/// Set where the task's own state does not tell the cause; see `undo_cause_of`.
inline constexpr further_field<undo_cause> cause_of_undo{171};

/// Of a completed task: its KV keys have been restored, although its files have not.
inline constexpr further_field<bool> has_restored_keys{172};

/// The result of a task's latest automatic restore, unless that was plainly `restored`.
struct undo_note {
  undo_verdict verdict;
  timestamp time;
  bool is_due = false; ///< a later task has been rolled back since, so the restore is tried again
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, undo_note& x) {
  return f(x.verdict, x.time, x.is_due);
}

inline constexpr further_field<undo_note> latest_undo{173};

inline bool is_in_phase(const task_spec& x, owed_undo::phase stage) {
  const auto owed = x.further.get(undo_owed);
  return owed && owed->stage == stage;
}

/// Nothing if the task owes none, or if it was given up.
inline std::optional<owed_undo> owed_undo_of(const task_spec& x) {
  auto owed = x.further.get(undo_owed);
  return owed && owed->stage != owed_undo::phase::given_up && owed->stage != owed_undo::phase::reserved ? owed
                                                                                                        : std::nullopt;
}

inline bool awaits_restore(const task_spec& x) { return is_in_phase(x, owed_undo::phase::awaits_node); }

inline undo_cause undo_cause_of(const task_spec& spec, const task_state& state) {
  return spec.further.get(cause_of_undo).value_or(state.cancel_requested ? undo_cause::cancel : undo_cause::failure);
}

/// The tasks whose rollback would make this task's restore necessary after all. Empty if there are none.
inline std::vector<task_id> superseding_tasks_of(const task_spec& x) {
  auto note = x.further.get(latest_undo);
  return note && note->verdict.outcome == undo_outcome::superseded ? std::move(note->verdict.later_tasks)
                                                                   : std::vector<task_id>{};
}

/// Whether the snapshot of a finished task is kept whatever its `snapshot_until`.
inline bool needs_snapshot(const task_spec& x) {
  const auto owed = owed_undo_of(x);
  return (owed && !owed->is_compensation) || x.further.get(kept_for_workflow) || !superseding_tasks_of(x).empty();
}

/// All that a finished task owes: that of its steps, and its restore or compensation.
inline unsettled_work all_unsettled_of(const task_spec& x) {
  auto result = unsettled_of(x);
  if (const auto owed = owed_undo_of(x))
    result.items.push_back({owed->is_compensation ? owed_kind::compensation : owed_kind::restore, owed->node});
  return result;
}

/// Gives up the restore or the compensation that a finished task owes: its snapshot is deleted, its compensating task
/// is cancelled, and its files are free for other tasks. The reply is the task. Fails with `conflict` if it owes
/// neither.
struct give_up_undo_request {
  task_id id;
  std::string by{};     ///< at most 256 bytes
  std::string reason{}; ///< at most 4,096 bytes
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, give_up_undo_request& x) {
  return in_envelope(f, {}, x.id, x.by, x.reason);
}

} // namespace overwatch
