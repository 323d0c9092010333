#pragma once

#include "messages/steps.hpp"

#include <array>
#include <string>
#include <string_view>
#include <vector>

/// When a task ends, every undo, cleanup and signal that it still owes is settled, or is listed on the task.
namespace overwatch {

enum class owed_kind : uint8_t {
  undo,   ///< of a step
  defer,  ///< a cleanup
  hook,   ///< the rollback callback, which has not run or has failed
  child,  ///< it has steps with undos, which have not run
  signal, ///< no wait delivered it
  // These two are never stored in `unsettled`, which released programs read; see `messages/owed_undo.hpp`.
  restore,
  compensation
};
inline constexpr std::array<std::string_view, 7> owed_kind_names{"undo",   "defer",   "hook",        "child",
                                                                 "signal", "restore", "compensation"};
inline std::string_view name_of(owed_kind x) { return owed_kind_names.at(static_cast<size_t>(x)); }

struct owed_item {
  owed_kind kind = owed_kind::undo;
  std::string name{};
  uint32_t count = 1; ///< of the signals with this name
  task_id child{};
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, owed_item& x) {
  return f(x.kind, x.name, x.count, x.child);
}

struct unsettled_work {
  std::vector<owed_item> items{}; ///< the hook, steps from the newest, then signals; at most 10 of each kind
  bool settling = false;          ///< a rollback task or a child is still working on them
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, unsettled_work& x) {
  return f(x.items, x.settling);
}

/// What a finished task owes. Only the state machine sets it.
inline constexpr further_field<unsettled_work> unsettled{130};

inline unsettled_work unsettled_of(const task_spec& x) { return x.further.get(unsettled).value_or(unsettled_work{}); }
inline bool is_settling(const task_spec& x) { return unsettled_of(x).settling; }

/// Set by the state machine on a task with a signal or a cleanup, so that other tasks complete without a read of steps.
inline constexpr further_field<bool> may_owe{132};

struct submitted_signal {
  std::string name;         ///< 1 to 256 bytes
  std::string data{};       ///< JSON as text, at most 1 MiB; may be empty
  std::string message_id{}; ///< at most 256 bytes; empty: the id of the submit
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, submitted_signal& x) {
  return f(x.name, x.data, x.message_id);
}

/// Only in a `submit_request`, with a unique key: the holder of the key gets this signal, or else the new task does.
/// The receipt names that task. If it completes or fails, the signals that it has not taken start a successor.
inline constexpr further_field<submitted_signal> submit_signal{133};

/// For how long a repeat of such a submit has no effect, even if its task has ended.
inline constexpr milliseconds submit_signal_memory = std::chrono::hours{24};

/// The task that got the signals which this one did not take.
inline constexpr further_field<task_id> signal_successor{134};

/// Clients set it: the task keeps its exclusive names and its keys with a limit of 1 from its first start to its end.
inline constexpr further_field<bool> keep_locks{135};

/// Set by the state machine while the task holds those locks beyond the end of an attempt.
inline constexpr further_field<bool> has_kept_locks{136};

inline bool keeps_locks(const task_spec& x) { return x.further.get(keep_locks).value_or(false); }

} // namespace overwatch
