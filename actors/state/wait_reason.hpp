#pragma once

#include "messages/requests.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <utility>

/// Why a task is parked: what it waits for, as text `word:name` in `task_state::waits_for`. The state machine parks
/// tasks under it and says when it is gone; the scheduler lets them try again then.
namespace overwatch::wait_reason {

inline constexpr std::string_view gate = "gate:";               ///< a closed gate
inline constexpr std::string_view concurrency = "concurrency:"; ///< a key whose limit is reached
inline constexpr std::string_view exclusive = "exclusive:";     ///< a name that another task holds
inline constexpr std::string_view rate = "rate:";               ///< a key that had enough starts
inline constexpr std::string_view snapshot = "snapshot:";       ///< a scope that overlaps with a running task's
inline constexpr std::string_view node = "node:";               ///< the absent node that it is pinned to
inline constexpr std::string_view parents = "parents";          ///< unfinished tasks; not parked, the parents wake it
inline constexpr std::string_view sleep = "sleep:";             ///< a step of its own
inline constexpr std::string_view signal = "signal:";           ///< a signal that has not arrived
inline constexpr std::string_view children = "children";        ///< unfinished tasks that it submitted
inline constexpr std::string_view held = "held";                ///< a retry or a cancel; not parked

inline std::string make(std::string_view word, std::string_view name) {
  std::string result{word};
  result += name;
  return result;
}

inline bool is(std::string_view reason, std::string_view word) { return reason.substr(0, word.size()) == word; }

/// True when the task has suspended itself. The state machine wakes it; see `messages/steps.hpp`.
inline bool suspends(std::string_view reason) { return is(reason, sleep) || is(reason, signal) || reason == children; }

/// True when a task with this `waits_for` is parked: it waits for something named that other tasks may wait for, too.
inline bool parks(std::string_view reason) {
  return !reason.empty() && reason != parents && reason != held && !suspends(reason);
}

/// True for names and keys whose parked tasks start one after the other, by their rank.
inline bool is_ordered(std::string_view reason) {
  return is(reason, concurrency) || is(reason, exclusive) || is(reason, rate);
}

/// What stands behind the word.
inline std::string_view name_of(std::string_view reason, std::string_view word) { return reason.substr(word.size()); }

} // namespace overwatch::wait_reason
