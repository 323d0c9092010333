#pragma once

#include "actors/state/keys.hpp"
#include "actors/state/stored_table.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace overwatch {

/// A number as a value of a `stored_table`.
struct child_count {
  uint64_t value = 0;
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, child_count& x) {
  return f(x.value);
}

/// Counts the unfinished children of each task, so that a parent is not removed while its result is still needed. Part
/// of a partition's state, with the same rules.
class needed_parents {
public:
  needed_parents(const store_reader& base, partition_id partition) : counts_{base, keys::prefix(partition, 'D')} {}

  /// Counts an unfinished task for each of its parents. Does nothing if it is counted already.
  void add_child(const task_spec& child) {
    if (child.depends_on.empty() || counts_.find(name_of('c', child.id)) != nullptr)
      return;
    counts_.put(name_of('c', child.id), {});
    for (const auto& parent : child.depends_on)
      counts_.put(name_of('p', parent), {children_of(parent) + 1});
  }

  /// The task has ended. Does nothing if it was not counted.
  void remove_child(const task_spec& child) {
    if (child.depends_on.empty() || counts_.find(name_of('c', child.id)) == nullptr)
      return;
    counts_.erase(name_of('c', child.id));
    for (const auto& parent : child.depends_on)
      if (auto count = children_of(parent); count > 1)
        counts_.put(name_of('p', parent), {count - 1});
      else
        counts_.erase(name_of('p', parent));
  }

  uint64_t children_of(const task_id& parent) {
    const auto* found = counts_.find(name_of('p', parent));
    return found != nullptr ? found->value : 0;
  }

  void flush(write_batch& batch, uint64_t number) { counts_.flush(batch, number); }
  void flushed(uint64_t number) { counts_.flushed(number); }

private:
  static std::string name_of(char kind, const task_id& id) {
    std::string name{kind};
    keys::append_id(name, id);
    return name;
  }

  stored_table<child_count> counts_;
};

} // namespace overwatch
