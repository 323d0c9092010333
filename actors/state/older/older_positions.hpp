#pragma once

#include "actors/state/older/flow_table.hpp"
#include "actors/state/limits/limit_queues.hpp"
#include "actors/state/tasks/task_table.hpp"
#include "actors/state/older/turn_table.hpp"

namespace overwatch {

/// Where a task was before it is queued or parked.
enum class queue_standing : uint8_t { unnumbered, ready, parked, away };

queue_standing standing_of(const task_entry& x);

/// Only for the formats before `arrival_format`, in which the state machine counts the tenants' turns and gives each
/// ready task a position. Replicas of earlier releases, and replays of their log entries, need the same result.
///
/// Since that format, the calls do nothing, and the next flush removes the tables.
class older_positions {
public:
  older_positions(partition_context& context, task_table& tasks, limit_queues& queues);

  /// The place of a task that has none. `update` corrects it.
  uint64_t first_place(const task_spec& spec);

  /// The task has been queued or parked.
  void update(task_entry& x, queue_standing before);

  /// The task, whose spec was `spec`, leaves the ready queue without a start, if it is there.
  void leave_ready_queue(const task_entry& x, const task_spec& spec);

  /// The task stops being queued without a start.
  void give_back(const task_entry& x);
  void start(const task_entry& x);

  const flow_table& flows() const { return flows_; }

  /// Call it after `partition_context::flush`.
  void flush(write_batch& batch);

private:
  bool counts_turns() const { return context_.format >= turns_format && context_.format < arrival_format; }
  std::vector<std::string> prefixes() const;
  const task_entry& offered_task(const task_id& id);
  uint64_t place_behind_offered(const task_spec& spec, uint64_t place, bool of_all_tenants);
  uint64_t latest_place(const task_spec& spec, uint64_t place);
  turn_table::position enter_turn(const task_spec& spec, uint64_t place, queue_standing before);

  partition_context& context_;
  task_table& tasks_;
  limit_queues& queues_;
  flow_table flows_{context_};
  turn_table turns_{context_, flows_};
  bool has_rows_ = false;
};

} // namespace overwatch
