#pragma once

#include "actors/state/documents/document_table.hpp"
#include "actors/state/values/shared_limit.hpp"
#include "messages/codec.hpp"
#include "messages/edge.hpp"
#include "messages/schedule.hpp"
#include "messages/schedule_lock.hpp"
#include "messages/settlement.hpp"

#include <algorithm>
#include <optional>
#include <string>

/// The retries of a schedule's runs, from `run_retries_format` on.
namespace overwatch {

/// The tasks that must not overlap: those of a schedule, or its tasks on one node.
struct run_group {
  std::string schedule;
  std::string node; ///< empty unless the schedule runs on each node
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, run_group& x) {
  return f(x.schedule, x.node);
}

/// Set on a retry of a run, and on the retries of that retry. Only the state machine sets it.
inline constexpr further_field<run_group> retried_run{180};

/// The exclusive name that the retries of a group share.
inline std::string retry_lock_of(const run_group& x) { return lock_of_schedule(x.schedule, x.node); }

/// The schedule of a run, or of a retry of a run. Empty for any other task.
inline std::string schedule_of(const task_spec& x) {
  return x.origin.kind == origin_kind::schedule ? x.origin.id
                                                : x.further.get(retried_run).value_or(run_group{}).schedule;
}

/// Makes `retry` a retry of a run of this schedule. The schedule's present definition decides whether it gets a lock.
inline void join_run_group(task_spec& retry, const std::string& name, const document_table& documents) {
  auto& locks = retry.resources.exclusive;
  run_group group{name, {}};
  schedule_record schedule;
  const auto* stored = documents.find(document_kind::schedule, name);
  const auto exists = stored != nullptr && decode(*stored->value, schedule) && schedule.definition.task.spec;
  if (exists && schedule.definition.task.spec->further.get(on_each_node).value_or(false)) {
    group.node = retry.placement.node;
    retry.unique_key.clear(); // the runs of a node share keys, and the holder of one would replace this retry
  }
  retry.further.set(retried_run, group);
  for (const auto& inherited : {retry_lock_of({name, {}}), retry_lock_of({name, retry.placement.node})})
    std::erase(locks, inherited);
  const auto is_serial = exists && schedule.definition.overlap != overlap_policy::allow;
  // The lock also covers backoffs and durable waits, unless the task would then keep locks of its own as well.
  if (locks_of(retry).empty()) {
    retry.further.erase(keep_locks.number);
    if (is_serial)
      retry.further.set(keep_locks, true);
  }
  if (is_serial)
    locks.push_back(retry_lock_of(group));
}

} // namespace overwatch
