#pragma once

#include "actors/state/stored_table.hpp"
#include "messages/flow_control.hpp"

namespace overwatch {

/// Which task waits for the end of which former holder of its unique key. A task has at most one successor.
class unique_succession {
public:
  explicit unique_succession(partition_context& context)
    : successors_{context, keys::limits(context.partition, keys::limit_table::successors)} {}

  void link(const task_id& predecessor, const task_id& successor) { successors_.put(row_name(predecessor), successor); }

  /// Removes the link from this task, and returns its successor.
  std::optional<task_id> take_successor(const task_id& id) {
    const auto successor = successors_.peek(row_name(id));
    if (successor)
      successors_.erase(row_name(id));
    return successor;
  }

  /// Removes the link to this task, and returns its predecessor.
  std::optional<task_id> take_predecessor(const task_spec& x) {
    const auto own = x.further.get(succession_of_key);
    if (!own || successors_.peek(row_name(own->after)) != x.id)
      return std::nullopt;
    successors_.erase(row_name(own->after));
    return own->after;
  }

private:
  stored_table<task_id> successors_;
};

} // namespace overwatch
