#pragma once

#include "actors/state/tasks/task_table.hpp"
#include "messages/type_health.hpp"

#include <map>
#include <optional>
#include <vector>

namespace overwatch {

/// The index of the tasks whose undos need attention: they are owed, reserved or superseded, or their restore has
/// raised an alert.
///
/// Invariants: a task is listed from the `update` that finds such a reason until one that finds none. Only the ids are
/// stored. A task whose alert has ended stays listed until it is deleted, but is no longer reported.
class open_undos {
public:
  open_undos(partition_context& context, task_table& tasks);

  void update(const task_entry& x);
  void erase(const task_id& id);
  std::vector<task_id> ids() const;

  /// The tasks that are restored if later tasks are rolled back.
  std::vector<task_id> refused() const;

  /// The tasks whose latest restore has left a database that was in use.
  std::vector<task_id> owing_databases() const;

  /// What a new leader has to follow: undos that wait for their node, are due again, or are superseded.
  std::vector<task_record> waiting() const;

  /// Adds what is open at `now`. See `type_health_request` for `owed_by`.
  void add_to(type_health_reply& health, timestamp now, const std::optional<task_id>& owed_by) const;

private:
  struct entry {
    std::optional<open_undo> shown;
    bool is_refused = false;
    bool is_waiting = false;
  };

  static std::optional<entry> entry_of(const task_entry& x);

  partition_context& context_;
  task_table& tasks_;
  std::map<task_id, entry> entries_;
};

} // namespace overwatch
