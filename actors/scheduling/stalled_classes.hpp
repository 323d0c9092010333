#pragma once

#include "actors/scheduling/fleet.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace overwatch {

/// Measures for how long the runnable tasks of each type and constraint class have had no worker that fits them.
///
/// A stall begins when `find` first sees it, and ends as soon as a pool fits, however briefly. One that has lasted for
/// `recorded_after` gets a setting, so that the next leader continues it.
///
/// Invariant: no duration exceeds the time since its task was queued.
class stalled_classes {
public:
  using settings = std::map<std::string, std::string>;

  static constexpr std::chrono::minutes recorded_after{1};
  static constexpr size_t max_classes = 1'000;
  static constexpr size_t max_classes_of_type = 100;

  /// `stored`: the settings when the leadership began.
  stalled_classes(const fleet& nodes, partition_id partition, const settings& stored);

  /// Call it whenever the fleet may have changed.
  void follow_fleet();

  /// Leaves out paused types, and tasks that name a node or need no worker. Its cost grows with the tasks in memory
  /// that have no worker.
  std::vector<stalled_tasks> find(const ready_queue& ready, timestamp now);

  /// What makes the settings match the stalls of the last `find`.
  std::vector<setting_command> changes_to(const settings& stored, timestamp now) const;

private:
  struct stall {
    timestamp since;
    std::optional<timestamp> missing_since{}; // `find` has not seen its tasks, which may only be loading
    std::string task_type{};
    std::optional<ready_key> sample{}; // none: it is known only from its setting
  };

  const fleet* nodes_;
  std::string prefix_;                  // of this partition's settings
  std::map<std::string, stall> stalls_; // by the name of the setting
  uint64_t fleet_changes_ = 0;
};

} // namespace overwatch
