#pragma once

#include "actors/scheduling/attempts.hpp"

#include <map>
#include <optional>
#include <set>

namespace overwatch {

/// Decides which classes of tasks step aside at their locks: those whose type is paused, whose gate is closed, or that
/// no pool fits. The state machine reports the classes that hold up other tasks; see `lock_watches`.
///
/// A class whose last pool has left keeps its place for `patience`, and so do the types that a new leader inherits.
/// Otherwise, workers that reconnect one after the other would reorder the tasks.
class blocking_classes {
public:
  using time_point = std::chrono::steady_clock::time_point;

  blocking_classes(const fleet& nodes, const attempts& running, milliseconds patience)
    : nodes_{nodes}, running_{running}, patience_{patience} {}

  /// Call it when the leadership begins.
  void expect(const role_report& x, time_point now);

  /// Call it after `attempts` has followed the entry's gates.
  void follow(const applied_entry& x);

  /// Appends the decisions that have changed. They must precede the entry's starts.
  void add_to(command_batch& entry, time_point now);

  /// When `add_to` must be called even if nothing changes.
  std::optional<time_point> next_time() const;

private:
  struct known_class {
    task_spec sample;
    bool steps_aside = false; // as last reported or proposed
    bool has_pool = false;
    time_point awaited_until{}; // without a pool
  };

  void add(const blocking_class& x);
  bool cannot_run(uint64_t id, known_class& x, time_point now);

  const fleet& nodes_;
  const attempts& running_;
  milliseconds patience_;
  std::map<uint64_t, known_class> classes_;
  std::set<uint64_t> undecided_;
  std::set<std::pair<time_point, uint64_t>> awaited_;
  std::set<std::string> inherited_types_;
  time_point inherited_until_{};
  uint64_t fleet_changes_ = 0;
  bool has_new_gates_ = false;
};

} // namespace overwatch
