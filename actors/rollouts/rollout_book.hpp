#pragma once

#include "actors/rollouts/rollout_plan.hpp"

#include <map>
#include <string>
#include <vector>

namespace overwatch {

/// All rollouts of the cluster, as its documents have them once the commands that it returns are committed.
class rollout_book {
public:
  static constexpr size_t max_running = 100;
  static constexpr size_t max_finished = 100;
  static constexpr size_t max_finished_nodes = 100'000; ///< in all finished rollouts together

  /// Takes the documents of the kind `rollout`, in the order of their names.
  void load(const std::string& name, const std::string& value);
  void finish_loading();

  rollout* find(const task_id& id);
  std::vector<rollout_record> list(bool only_running) const; ///< by descending id

  /// Why no further rollout may run, if so.
  failure check_capacity() const;
  rollout& add(rollout x);

  /// Returns false if no rollout holds the task.
  bool mark_stale(const task_id& task);

  /// Up to `limit` held tasks that must be read and passed to `record`.
  std::vector<task_id> take_stale(size_t limit);
  void record(const task_id& task, const rollout_task_report& report, timestamp now, rollout_changes& out);

  /// Advances the running rollouts, and removes the oldest finished ones beyond the limits.
  void advance(const fleet_view& fleet, timestamp now, const std::function<task_id()>& new_id, rollout_changes& out);

  /// A finished rollout whose result must still raise or resolve its alert; null: none.
  rollout* find_unreported();

  bool is_idle() const; ///< nothing is running, stale, unreported or left to remove
  bool awaits_restarts() const;

private:
  struct holder {
    rollout* owner = nullptr;
    rollout_part* part = nullptr;
  };

  void index_tasks(rollout& x);
  void prune();

  std::map<task_id, rollout> rollouts_;
  std::map<task_id, holder> held_;
  std::vector<std::string> garbage_; // documents of removed rollouts
};

} // namespace overwatch
