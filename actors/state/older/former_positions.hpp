#pragma once

#include "actors/state/values/keys.hpp"
#include "actors/state/values/ready_position.hpp"

#include <array>

/// Before `arrival_format`, the state machine counted the tenants' turns and gave each ready task a position. No
/// verdict depends on the value of such a position, so a replay does not repeat the counting. Replicas can therefore
/// differ in everything that this file names.
namespace overwatch {

/// Stored tasks can still have these fields, which nothing reads.
inline constexpr further_field<bool> has_counted_turn{138};
inline constexpr further_field<bool> was_interrupted{139};

/// The place of every task that is queued in a replay of those formats. Ids order equal places.
inline constexpr uint64_t former_place = first_arrival - 1;

/// True if the task was numbered before `arrival_format`. Such a number precedes every arrival.
inline bool has_older_number(const task_state& x) { return x.order != 0 && arrival_in_order(x.order) < first_arrival; }

/// Makes a task what a replay of its log would have made it.
inline void forget_former_position(task_spec& spec, task_state& state) {
  if (has_older_number(state))
    state.order += former_place - arrival_in_order(state.order);
  spec.further.take(has_counted_turn);
  spec.further.take(was_interrupted);
}

/// The ranges of keys in which those formats stored their turns and ready queues.
inline std::array<std::string, 6> former_position_prefixes(partition_id partition) {
  return {keys::prefix(partition, 'n'),
          keys::prefix(partition, 'q'),
          keys::prefix(partition, 'Q'),
          keys::limits(partition, keys::limit_table::class_turns),
          keys::limits(partition, keys::limit_table::tenant_turns),
          keys::limits(partition, keys::limit_table::tenant_classes)};
}

} // namespace overwatch
