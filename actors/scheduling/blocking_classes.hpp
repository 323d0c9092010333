#pragma once

#include "actors/scheduling/attempts.hpp"

#include <map>
#include <optional>
#include <set>

namespace overwatch {

/// Decides which classes of tasks step aside at their locks: those whose type is paused, whose gate is closed, or that
/// no pool fits. The state machine reports the classes that hold up other tasks; see `lock_watches`.
///
/// A class that is found without a pool gets a deadline, and keeps its position until then. Otherwise, workers that
/// restart one after the other would reorder the tasks. The deadline follows from the latest departure of a pool of its
/// type, and the election counts as one for the types that have tasks.
///
/// Invariant: a deadline does not change until a pool fits the class again. The next leader reads it from a setting.
class blocking_classes {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// The least time from a departure to the deadline. It covers the restart of a worker, or its move to another node.
  static constexpr milliseconds least_patience{30'000};

  blocking_classes(const fleet& nodes, const attempts& running, milliseconds adopt_timeout)
    : nodes_{nodes}, running_{running}, adopt_timeout_{adopt_timeout} {}

  /// Call it when the leadership begins. `wall_time` is the same moment as `now`.
  void expect(const role_report& x, time_point now, timestamp wall_time);

  /// Call it after `attempts` has followed the entry's gates.
  void follow(const applied_entry& x, time_point now);

  /// The pool has left the fleet.
  void note_departure(const fleet::pool& x, time_point now);

  /// Appends the decisions that have changed. They must precede the entry's starts.
  void add_to(command_batch& entry, time_point now);

  /// Appends the settings for the deadlines that `add_to` has begun or ended.
  void record_deadlines(command_batch& entry, time_point now, timestamp wall_time);

  /// When `add_to` must be called even if nothing changes.
  std::optional<time_point> next_time() const;

private:
  struct known_class {
    task_spec sample;
    bool steps_aside = false;           // as last reported or proposed
    std::optional<time_point> deadline; // exactly while it is known to have no pool
  };

  milliseconds patience() const { return std::max(least_patience, adopt_timeout_); }
  void add(const blocking_class& x);
  void await_types_of(const fleet::pool& x, time_point now);
  bool cannot_run(uint64_t id, known_class& x, time_point now);

  const fleet& nodes_;
  const attempts& running_;
  milliseconds adopt_timeout_;
  std::map<uint64_t, known_class> classes_;
  std::set<uint64_t> undecided_;
  std::set<std::pair<time_point, uint64_t>> awaited_;
  std::map<std::string, time_point> type_deadlines_; // for a class of the type that is found without a pool now
  std::map<uint64_t, time_point> recorded_;          // the deadlines that have a setting
  std::set<uint64_t> unrecorded_;                    // the classes whose setting may have to change
  uint64_t fleet_changes_ = 0;
  bool has_new_gates_ = false;
};

} // namespace overwatch
