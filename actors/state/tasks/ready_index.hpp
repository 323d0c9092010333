#pragma once

#include "actors/state/log/partition_context.hpp"
#include "actors/state/values/ready_position.hpp"

#include <map>
#include <string>
#include <string_view>

namespace overwatch {

ready_position ready_position_of(const task_spec& spec, uint64_t order);

/// The keys of a type's ready tasks begin with its prefix. The keys of one queue, and of one lane, then share so many
/// further bytes.
std::string ready_index_prefix(partition_id partition, std::string_view task_type);
inline constexpr size_t ready_queue_bytes = 11;
inline constexpr size_t ready_lane_bytes = 19;

std::string ready_index_key(partition_id partition, std::string_view task_type, const ready_position& x);
ready_position position_in_ready_key(std::string_view key);

/// The number of ready tasks of each type that has any, as of the last flush.
std::map<std::string, uint64_t> read_ready_counts(const store_reader& db, partition_id partition);

/// The tasks that wait only for a slot, by queue, tenant and arrival.
///
/// It follows from the tasks, so it is no part of the replicated state, and exists in every format. If an earlier
/// release has written the store, the constructor builds it anew, which reads every queued task once.
class ready_index {
public:
  /// A task as the index sees it.
  struct entry {
    const task_spec* spec = nullptr; ///< null: the task is not ready
    uint64_t order = 0;
  };

  /// Call it while `context.totals` still has the stored counts.
  explicit ready_index(partition_context& context);

  /// The calls of one flush, in this order.
  void begin_flush(write_batch& batch);
  void replace(write_batch& batch, const entry& before, const entry& after);
  void end_flush(write_batch& batch);

private:
  void rebuild();

  partition_context& context_;
  std::map<std::string, uint64_t> counts_;
  write_batch rebuilt_;
};

} // namespace overwatch
