#pragma once

#include "actors/seams/store.hpp"
#include "messages/task.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace overwatch {

/// A failed task that has not recovered, as its key in the index describes it.
struct indexed_failure {
  std::string_view group; ///< points into the key
  timestamp time;         ///< when it failed
  task_id id;
  timestamp created_at;
  bool retrying = false; ///< it has an unfinished retry
  bool held = false;
};

/// The entry of a task in the index: its key without `failure_index_prefix`. Empty unless it is an open failure or
/// held. Entries sort by group, then newest first.
std::string failure_entry_of(const task_spec& spec, const task_state& state);

std::string failure_index_prefix(partition_id partition);
indexed_failure read_failure_key(std::string_view key);

/// False while failed tasks that an earlier release stored are missing from the index.
bool has_failure_index(const store_reader& db, partition_id partition);

/// Maintains one key for each open failure of a partition, in the same batch as the task. The keys follow from the
/// tasks, so they are not part of what replicas agree on, and need no data format.
class failure_index {
public:
  /// Returns the current entry of a task that is in memory, or nothing if the store is current.
  using entry_in_memory = std::function<std::optional<std::string>(const task_id&)>;

  /// `applied`: the position of the state in `base`, which must outlive the index.
  failure_index(const store_reader& base, partition_id partition, uint64_t applied);

  bool complete() const { return !missing_from_; }

  /// Makes the next flush index a few hundred of the missing tasks.
  void extend() { extends_ = true; }

  /// A flush calls these in order: `begin_flush`, `replace` for each changed task, `end_flush`. The last one returns
  /// how many missing tasks it has examined.
  void begin_flush(write_batch& batch);
  void replace(write_batch& batch, std::string_view before, std::string_view after) const;
  size_t end_flush(write_batch& batch, uint64_t applied, const entry_in_memory& in_memory);

private:
  size_t add_missing(write_batch& batch, const entry_in_memory& in_memory);

  const store_reader& base_;
  partition_id partition_;
  bool outdated_ = false;                   // an earlier release has changed the tasks but not the stored keys
  std::optional<std::string> missing_from_; // a key of the index by type and status
  bool extends_ = false;
};

} // namespace overwatch
