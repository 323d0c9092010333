#pragma once

#include "actors/state/log/stored_table.hpp"
#include "actors/state/tasks/task_table.hpp"

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <unordered_map>

namespace overwatch {

/// A number as a value of a `stored_table`.
struct child_count {
  uint64_t value = 0;
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, child_count& x) {
  return f(x.value);
}

/// The error text for a parent that does not exist.
std::string no_such_parent(const task_id& id);

/// Which tasks wait for the end of which others, and which results they need. A parent in another partition counts as
/// unfinished until a `parents_ended_command` reports its end.
class dependency_graph {
public:
  dependency_graph(partition_context& context, task_table& tasks);

  /// Fails if a parent in this partition does not exist.
  failure check_parents(const task_spec& spec);

  /// Makes a new task wait for its unfinished parents, which `check_parents` has accepted. Returns a parent whose
  /// outcome its policy does not allow, or nil.
  task_id join_parents(task_entry& x, applied_entry& out);

  /// For a task that has ended. Its edges from parents in this partition remain until those end.
  void forget_parents(const task_spec& spec, applied_entry& out);

  /// The watcher depends on the other task, or is its parent or child in the sense of `messages/steps.hpp`.
  void watch(const task_id& other, const task_id& watcher, applied_entry& out);
  void stop_watching(const task_id& other, const task_id& watcher, applied_entry& out);

  /// Removes the edges of a task that has ended. Returns its watchers, sorted.
  std::vector<task_id> take_children(const task_id& parent);

  /// Watchers of a task that has ended, whose edges have been removed.
  struct slice {
    task_id parent;
    task_status outcome = task_status::completed;
    std::vector<task_id> watchers{};
  };
  static constexpr size_t watchers_per_slice = 1'000;

  /// Like `take_children`, but leaves a task with more than `watchers_per_slice` watchers to `take_next_slice`, which
  /// each log entry calls once. That task `is_needed` meanwhile.
  slice take_first_slice(const task_id& parent, task_status outcome);
  std::optional<slice> take_next_slice();
  bool has_slices() const { return !sliced_.empty(); }

  bool has_watchers(const task_id& id) const { return children_.contains(id); }

  /// Makes the child name, and keep from deletion, the task that has continued its parent.
  void replace_parent(task_entry& child, const task_id& parent, const task_id& next);

  /// Null if the child does not wait for this parent: it has ended, or is a new task with the id of a removed one.
  task_entry* child_waiting_for(const task_id& parent, const task_id& child);

  /// Stores the outcome of a parent in another partition until the child has ended.
  void keep_result(const task_id& child, const parent_result& parent);
  std::vector<parent_result> results_of_parents(const task_spec& spec);

  /// True while an unfinished task depends on this one.
  bool is_needed(const task_id& id) { return children_of(id) > 0 || sliced_.contains(id); }

  /// Makes `is_needed` include the children that have waited since before `kept_parents_format`.
  void count_waiting_children();

  /// The watched tasks of other partitions.
  std::vector<task_id> remote_parents(const task_id& after, size_t limit) const;
  bool watches_remote(const task_id& id) const { return remote_parents_.contains(id); }

  void flush(write_batch& batch);

private:
  struct edge_change {
    task_id parent;
    task_id child; // nil: all
    bool gone = false;
  };

  void count_child(const task_spec& child, bool unfinished);
  uint64_t children_of(const task_id& parent);

  partition_context& context_;
  task_table& tasks_;
  stored_table<child_count> needed_parents_{context_, keys::prefix(context_.partition, 'D')};
  stored_table<parent_result> remote_results_{context_, keys::prefix(context_.partition, 'h')};
  std::unordered_map<task_id, std::vector<task_id>> children_; // the watchers of each unfinished task
  std::set<task_id> remote_parents_;                           // its keys in other partitions
  std::map<task_id, task_status> sliced_;                      // its keys that have ended
  std::deque<edge_change> changed_edges_;
};

} // namespace overwatch
