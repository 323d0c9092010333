#pragma once

#include "actors/state/older/flow_table.hpp"
#include "actors/state/log/stored_table.hpp"

namespace overwatch {

/// The task is counted in its `tenant_turns`, even if its position is in front of their `first_place`.
inline constexpr further_field<bool> has_counted_turn{138};

/// The task was parked straight from an interrupted attempt, and returns to its position.
inline constexpr further_field<bool> was_interrupted{139};

/// The rounds of the ready tasks of one type, priority, rank and constraint class.
struct class_turns {
  uint64_t round = 0;   ///< the greatest that has started
  uint64_t tenants = 0; ///< never 0
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, class_turns& x) {
  return f(x.round, x.tenants);
}

/// The ready tasks of one tenant in one class.
struct tenant_turns {
  uint64_t tasks = 0;       ///< never 0
  uint64_t first_place = 0; ///< behind all tasks from before `turns_format`, which are not counted
  uint64_t last_direct = 0; ///< the last round of each line
  uint64_t last_unblocked = 0;
  unused_places unused_direct;
  unused_places unused_unblocked;
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, tenant_turns& x) {
  return f(x.tasks, x.first_place, x.last_direct, x.last_unblocked, x.unused_direct, x.unused_unblocked);
}

/// The ready tasks of one tenant in all classes of a type, priority and rank.
struct tenant_classes {
  uint64_t last_round = 0;
  uint64_t classes = 0; ///< never 0
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, tenant_classes& x) {
  return f(x.last_round, x.classes);
}

/// Positions in the ready queues, only in `turns_format`. A task is numbered when it enters the ready queue, and only
/// ready tasks count, so time spent parked neither earns a tenant turns nor costs it any.
///
/// Each constraint class has its own rounds, because classes run on different workers at different speeds. The
/// scheduler takes turns between classes. A class without ready tasks is forgotten, and begins again behind the
/// tenant's other tasks, which keeps the order fair when every task is a class of its own.
///
/// A tenant has two lines, with one task per round each. Tasks that were parked form the second one: at the end of the
/// first, each of them would wait for the whole backlog that its tenant has submitted since. A position is twice its
/// round, plus one in the direct line.
class turn_table {
public:
  /// `older` knows the tasks that were numbered before `turns_format`. Their tenant's new tasks go behind them.
  turn_table(partition_context& context, flow_table& older);

  /// How a task gets its position.
  enum class entrance : uint8_t {
    direct,    ///< behind its tenant's ready tasks
    unblocked, ///< in the next free round of the second line, but not in front of `place`
    returning, ///< at `place`
  };

  /// The `place` for a task that is parked on arrival: it will not overtake the tasks that its tenant has ready now.
  uint64_t earliest_place(const task_spec& spec);

  /// True if the task's tenant has a ready task in its class.
  bool has_ready(const task_spec& spec);

  struct position {
    uint64_t place = 0;
    bool needs_mark = false; ///< the caller must set `has_counted_turn`
  };

  /// The position is never behind `latest`. Each call needs one of `leave` with the returned position.
  position enter(const task_spec& spec, entrance how, uint64_t place, uint64_t latest = UINT64_MAX);
  void leave(const task_spec& spec, uint64_t place, bool started);

private:
  tenant_turns& join(const task_spec& spec, const std::string& class_name);

  flow_table& older_;
  stored_table<class_turns> classes_;
  stored_table<tenant_turns> turns_;
  stored_table<tenant_classes> tenants_;
};

} // namespace overwatch
