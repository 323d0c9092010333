#pragma once

#include "messages/flow_control.hpp"

#include <string>
#include <vector>

namespace overwatch {

/// An exclusive name, concurrency key or rate key, with the numbers that one task states for it.
struct shared_limit {
  std::string reason; ///< `KIND:KEY`; see `wait_reason`
  uint32_t limit = 1;
  milliseconds per{0}; ///< 0 unless it is a rate

  bool is_rate() const { return per.count() > 0; }

  /// Its tasks run one at a time, in the order of their arrival. Under other limits, tenants take turns.
  bool is_serial() const { return !is_rate() && limit == 1; }
};

std::string reason_of_limit(limit_kind kind, std::string_view key);

/// A record that has only the kind and the key of `reason`.
limit_record record_of_limit(std::string_view reason);

/// Counts tasks that state a number for the record's key.
void add_stated_number(limit_record& record, const stated_limit& x);

/// The task that keeps a lock between its attempts, or nil. It follows the priorities' entries in `in_front`, because
/// it is in front of all of them.
task_id keeper_of(const limit_record& x);
void set_keeper(limit_record& x, const task_id& keeper);

/// True for a task that has `shared_limits_of`.
bool has_ordered_name(const task_spec& spec);

/// What a start has to take: exclusive names, then concurrency keys, then rates; each once. Locks that the task has
/// kept since its last attempt are left out, and so are its `borrowed_names` and the keys of `has_lost_keys`.
std::vector<shared_limit> shared_limits_of(const task_spec& spec);

/// The reasons of the task's locks, which are its serial limits, whether or not it has kept them.
std::vector<std::string> locks_of(const task_spec& spec);

} // namespace overwatch
