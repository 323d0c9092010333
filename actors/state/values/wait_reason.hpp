#pragma once

#include "messages/task.hpp"

#include <string>
#include <string_view>

namespace overwatch {

enum class wait_cause : uint8_t {
  none,        ///< at most a time or a slot
  gate,        ///< a closed gate
  concurrency, ///< a key whose limit is reached
  exclusive,   ///< a name that another task holds
  rate,        ///< a key that had enough starts
  snapshot,    ///< a scope that overlaps with a running task's
  node,        ///< the absent node that it is pinned to
  tenant,      ///< its fairness key is paused
  sleep,       ///< a step of its own
  signal,      ///< a signal that has not arrived
  parents,     ///< unfinished dependencies
  children,    ///< unfinished tasks that it submitted
  held,        ///< a retry or a cancel
  unknown,     ///< the name is the whole text
};

/// What a task waits for. Released messages and the store have it as the text `CAUSE:NAME`: in `task_state::waits_for`,
/// and as the key of the tasks that are parked under it. Only `from_text` and `text` know that encoding.
struct wait_reason {
  wait_cause cause = wait_cause::none;
  std::string name{};

  static wait_reason from_text(std::string_view x);
  std::string text() const;

  explicit operator bool() const { return cause != wait_cause::none; }
  bool operator==(const wait_reason& y) const { return cause == y.cause && name == y.name; }
  bool operator!=(const wait_reason& y) const { return !(*this == y); }

  /// A name or key whose tasks start one after the other.
  bool is_limit() const {
    return cause == wait_cause::concurrency || cause == wait_cause::exclusive || cause == wait_cause::rate;
  }

  /// The task has suspended itself. The state machine wakes it; see `messages/steps.hpp`.
  bool suspends() const {
    return cause == wait_cause::sleep || cause == wait_cause::signal || cause == wait_cause::children;
  }

  /// The task is parked: it waits for something named that other tasks may wait for, too.
  bool parks() const {
    return cause != wait_cause::none && cause != wait_cause::parents && cause != wait_cause::held && !suspends();
  }
};

inline wait_reason wait_of(const task_state& x) {
  return x.waits_for.empty() ? wait_reason{} : wait_reason::from_text(x.waits_for);
}

/// Why an attempt gives its task back without an outcome.
enum class hand_back : uint8_t {
  none,       ///< it has an outcome
  release,    ///< it was interrupted
  suspension, ///< it waits for a sleep, a signal or children, and expects to be replayed
  unstarted,  ///< no handler has begun it, so its start does not count under the task's rates
};

/// Decodes the flag and the message with which workers and the Raft log have carried it since their release.
hand_back hand_back_of(bool requeue, std::string_view message);

} // namespace overwatch
