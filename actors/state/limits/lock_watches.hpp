#pragma once

#include "actors/state/log/change.hpp"
#include "actors/state/log/stored_set.hpp"

#include <map>
#include <string>
#include <vector>

namespace overwatch {

/// The groups of locks whose oldest task has held up another task, by their `blocking_class`.
///
/// Only the leader knows whether a worker fits a class, so it gets the classes and answers with `step_aside_command`.
/// When tasks may have begun to step aside, their locks are woken in slices, one for each log entry.
///
/// Invariant: a class exists exactly while one of its groups is watched. The classes are in memory, the groups are not.
class lock_watches {
public:
  static constexpr size_t woken_per_entry = 500;

  explicit lock_watches(partition_context& context);

  /// Watches a group that is not watched. `front` is one of its tasks. Returns the id of its class, which is never 0.
  uint64_t add(const std::string& reason, uint64_t group, const task_spec& front);
  void remove(const std::string& reason, uint64_t group, uint64_t id);

  bool steps_aside(uint64_t id) const;
  void set_aside(const step_aside_command& x); ///< ignores a class that has been removed
  std::vector<blocking_class> classes() const;

  /// `take_woken` will return the locks of this class, or of all classes.
  void wake(uint64_t id);
  void wake_all();
  std::vector<std::string> take_woken();
  bool has_woken() const { return !walks_.next_keys.empty(); }

  /// Reports the classes that the log entry has changed.
  void end_entry(applied_entry& out);

private:
  struct walks {
    std::map<std::string, std::string> next_keys; // by the prefix that is being walked

    template <class Inspector>
    friend Inspector::result_type inspect(Inspector& f, walks& x) {
      return f(x.next_keys);
    }
  };

  std::string key_of(keys::limit_table table, uint64_t id) const;
  std::string key_of(const std::string& reason, uint64_t group, uint64_t id) const;
  void store(const blocking_class& x);
  void begin_walk(const std::string& prefix);

  partition_context& context_;
  stored_set watched_{context_};
  std::map<uint64_t, blocking_class> classes_;
  walks walks_;
  bool walks_have_changed_ = false;
  std::vector<blocking_class> changes_;
};

} // namespace overwatch
