#pragma once

#include "actors/seams/store.hpp"
#include "messages/task.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace overwatch {

/// The condition `select_waits` of one search. It reads the kind of each gate once.
class wait_filter {
public:
  /// `db` must outlive it. `waits`: see `is_selectable_wait`.
  wait_filter(const store_reader& db, partition_id partition, std::vector<std::string> waits);

  bool matches(const task_spec& spec, const task_state& state);

  /// The ids of the matching tasks in ascending order, from the index of parked tasks. Nothing if a signal is wanted,
  /// which has no index, or if so many tasks match that a scan of the pending ones finds them soon.
  std::optional<std::vector<task_id>> find_at_gates();

private:
  bool wants(const std::string& wait) const;
  bool wants_gate(const std::string& name);

  const store_reader* db_;
  partition_id partition_;
  std::vector<std::string> waits_;
  std::map<std::string, bool> is_approval_; // by gate
};

} // namespace overwatch
