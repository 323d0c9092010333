#pragma once

#include "actors/state/log/stored_table.hpp"
#include "messages/flow_control.hpp"

#include <algorithm>

namespace overwatch {

/// The former holders of one unique key that are running their undos or cleanups. It is never empty.
struct settling_holders {
  std::vector<task_id> ids;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, settling_holders& x) {
  return f(x.ids);
}

/// Which task waits for the end of which former holder of its unique key. A task has at most one successor.
class unique_succession {
public:
  explicit unique_succession(partition_context& context)
    : successors_{context, keys::limits(context.partition, keys::limit_table::successors)},
      settling_{context, keys::prefix(context.partition, 'U') + 's'} {}

  /// Records whether a finished task with a unique key is running its undos or cleanups.
  void set_settling(const task_spec& x, bool is_settling) {
    auto ids = settling_.peek(x.unique_key).value_or(settling_holders{}).ids;
    const auto found = std::ranges::find(ids, x.id);
    if (is_settling == (found != ids.end()))
      return;
    if (is_settling)
      ids.push_back(x.id);
    else
      ids.erase(found);
    if (ids.empty())
      settling_.erase(x.unique_key);
    else
      settling_.put(x.unique_key, {std::move(ids)});
  }

  /// The task that a new holder of the key has to wait for: one that is settling, or the last that waits behind it.
  /// Several can wait only if `unique_for` has passed meanwhile.
  std::optional<task_id> last_to_settle(const std::string& key) const {
    const auto settling = settling_.peek(key);
    if (!settling)
      return std::nullopt;
    auto last = settling->ids.front();
    while (const auto next = successors_.peek(row_name(last)))
      last = *next;
    return last;
  }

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
  stored_table<settling_holders> settling_; // by unique key
};

} // namespace overwatch
