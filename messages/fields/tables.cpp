#include "messages/fields/tables.hpp"

#include <stdexcept>

namespace overwatch::fields {

namespace {

template <class... Getters>
std::vector<const any_table*> tables_of(Getters... get) {
  return {&get()...};
}

// Also searches the tables of the parts.
const any_table* find_table(const any_table* x, std::string_view name) {
  if (x == nullptr || x->name == name)
    return x;
  for (const auto& row : x->rows)
    if (const auto* found = find_table(row.parts, name))
      return found;
  return nullptr;
}

} // namespace

const any_table& table_named(std::string_view name) {
  static const auto all = tables_of(
    gate_fields, gate_switch_fields, gate_state_fields, gate_change_fields, schedule_fields, schedule_state_fields,
    rule_fields, rule_state_fields, threshold_fields, repair_fields, monitor_fields, monitor_state_fields,
    reading_fields, monitored_resource_fields, pushed_value_fields, silence_fields, silence_state_fields,
    receiver_change_fields, receiver_state_fields, limit_change_fields, limit_state_fields, concurrency_fields,
    rate_fields, task_spec_fields, task_request_fields, signal_fields, task_state_fields, task_link_fields,
    unsettled_fields, owed_undo_fields, attempt_fields, status_change_fields, log_entry_fields, why_fields,
    snapshot_state_fields, new_approval_fields, rollback_fields, cancel_fields, step_fields, step_write_fields,
    published_values_fields, new_workflow_fields, workflow_state_fields, workflow_member_fields, alert_fields,
    alert_entry_fields, delivery_fields, alert_change_fields, alert_resolution_fields, access_key_fields,
    access_key_state_fields, access_change_fields, rollout_fields, new_rollout_fields, rollout_change_fields,
    rollout_state_fields, rollout_node_fields, node_status_fields, node_resources_fields, edge_fields,
    join_tokens_fields, pool_fields, worker_fields, actors_fields, server_fields, partition_fields, replica_fields,
    series_point_fields, task_count_fields, receiver_test_fields, rule_trial_fields, new_server_fields,
    node_drain_fields, transfer_fields, worker_versions_fields, retired_version_fields, worker_name_fields,
    type_constraint_fields);
  for (const auto* x : all)
    if (const auto* found = find_table(x, name))
      return *found;
  throw std::logic_error{"there is no table " + std::string{name}};
}

} // namespace overwatch::fields
