#pragma once

#include "actors/seams/store.hpp"
#include "messages/task.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace overwatch {

/// The position in the index of the first task that was created at `time` or later. `keys::id_of` reads a key.
std::string creation_key_at(partition_id partition, timestamp time);

/// False while the index lacks tasks that an earlier release stored, and if it has never had a task.
bool has_creation_index(const store_reader& db, partition_id partition);

/// Orders the tasks whose ids do not tell their creation time (the `k` keys) by that time. It is written in the same
/// batch as the tasks and follows from them, so it is no part of what replicas agree on, and needs no data format. A
/// partition that has never had such a task stores nothing for it.
class creation_index {
public:
  /// Returns the stored spec of a task that is in memory (null if it was removed), or nothing if the store is current.
  using spec_in_memory = std::function<std::optional<const task_spec*>(const task_id&)>;

  /// `applied`: the position of the state in `base`, which must outlive the index.
  creation_index(const store_reader& base, partition_id partition, uint64_t applied);

  bool complete() const { return !missing_from_; }

  /// Makes the next flush index about a thousand of the missing tasks.
  void extend() { extends_ = true; }

  /// A flush calls these in order: `begin_flush`, `key_of` for each changed task, `end_flush`. The key is empty if the
  /// task is not in the index. `end_flush` returns how many missing tasks it has examined.
  void begin_flush(write_batch& batch);
  std::string key_of(const task_spec& spec);
  size_t end_flush(write_batch& batch, uint64_t applied, const spec_in_memory& in_memory);

private:
  size_t add_missing(write_batch& batch, const spec_in_memory& in_memory);

  const store_reader& base_;
  partition_id partition_;
  bool is_used_ = false;
  bool outdated_ = false; // an earlier release has changed the tasks but not the stored keys
  std::optional<task_id> missing_from_;
  bool extends_ = false;
};

} // namespace overwatch
