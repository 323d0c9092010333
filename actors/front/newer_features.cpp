#include "actors/front/newer_features.hpp"

#include "messages/compensation.hpp"
#include "messages/lock_order.hpp"
#include "messages/settlement.hpp"

namespace overwatch {

namespace {

newer_feature newer_of(const newer_feature& x, const newer_feature& y) { return y.format > x.format ? y : x; }

newer_feature own_feature_of(const task_spec& x) {
  if (keeps_order(x))
    return {lock_order_format, lock_order_protocol, "/keep_order"};
  if (uses_settlement(x))
    return {settlement_format, settlement_protocol, keeps_locks(x) ? "/keep_locks" : "/signal"};
  return {};
}

template <class Entries>
newer_feature newest_feature_in(const Entries& entries) {
  newer_feature result;
  for (const auto& x : entries)
    result = newer_of(result, feature_of(x.task));
  return result;
}

} // namespace

newer_feature feature_of(const submission& x) {
  if (!x.spec || x.spec->further.empty())
    return {};
  const auto own = own_feature_of(*x.spec);
  const auto undo = x.spec->further.get(compensating_task);
  return undo && undo->spec ? newer_of(own, own_feature_of(*undo->spec)) : own;
}

newer_feature feature_of(const import_request& x) { return newest_feature_in(x.tasks); }

newer_feature feature_of(const submit_workflow_request& x) { return newest_feature_in(x.tasks); }

newer_feature feature_of(const write_steps_request& x) { return newest_feature_in(x.steps); }

newer_feature feature_of(const put_schedule_request& x) { return feature_of(x.definition.task); }

newer_feature feature_of(const put_monitor_request& x) { return feature_of(x.definition.repair.task); }

newer_feature feature_of(const create_rollout_request& x) { return feature_of(x.definition.task); }

} // namespace overwatch
