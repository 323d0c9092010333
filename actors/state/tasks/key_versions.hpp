#pragma once

#include "actors/state/log/stored_table.hpp"
#include "messages/flow_control.hpp"
#include "messages/replacement.hpp"
#include "messages/retry.hpp"

namespace overwatch {

struct newest_version {
  uint64_t number = 0;
  task_id id;
  uint64_t tasks = 0; ///< the stored tasks of the key that have a `key_version`; never 0
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, newest_version& x) {
  return f(x.number, x.id, x.tasks);
}

/// Remembers the newest submit of each unique key that is used with `replace` or `cancel`, for as long as any of its
/// versions is stored. The newest task itself cannot tell, because retention deletes it before an older one that
/// failed.
class key_versions {
public:
  explicit key_versions(partition_context& context) : newest_{context, keys::prefix(context.partition, 'U') + 'v'} {}

  /// Sets or removes the `key_version` of a task with a unique key that is being added.
  void add(task_spec& x) {
    const auto displaces = x.further.get(on_conflict).value_or(conflict_rule{}).policy != conflict_policy::keep;
    auto version = x.further.take(key_version);
    if (!displaces && newest_.find(x.unique_key) == nullptr)
      return;
    auto& newest = newest_.edit(x.unique_key);
    if (displaces || !x.further.get(retry_of)) {
      version = ++newest.number;
      newest.id = x.id;
    }
    x.further.set(key_version, version.value_or(0));
    ++newest.tasks;
  }

  void remove(const task_spec& x) {
    if (x.further.get(key_version) && newest_.find(x.unique_key) != nullptr && --newest_.edit(x.unique_key).tasks == 0)
      newest_.erase(x.unique_key);
  }

  /// The newest submit of the task's key, if that came after the task's own.
  std::optional<task_id> newer_than(const task_spec& x) {
    const auto* newest = x.unique_key.empty() ? nullptr : newest_.find(x.unique_key);
    const auto is_older = newest != nullptr && x.further.get(key_version).value_or(0) < newest->number;
    return is_older ? std::optional{newest->id} : std::nullopt;
  }

private:
  stored_table<newest_version> newest_; // by unique key
};

} // namespace overwatch
