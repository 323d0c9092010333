#pragma once

#include "messages/access.hpp"
#include "messages/actor_tree.hpp"
#include "messages/alert.hpp"
#include "messages/cluster.hpp"
#include "messages/control.hpp"
#include "messages/delivery.hpp"
#include "messages/edge.hpp"
#include "messages/fields/field.hpp"
#include "messages/flow_control.hpp"
#include "messages/gate.hpp"
#include "messages/monitor.hpp"
#include "messages/published_values.hpp"
#include "messages/receiver.hpp"
#include "messages/rollout.hpp"
#include "messages/rule.hpp"
#include "messages/schedule.hpp"
#include "messages/settlement.hpp"
#include "messages/steps.hpp"
#include "messages/task_history.hpp"
#include "messages/type_constraints.hpp"
#include "messages/type_health.hpp"
#include "messages/worker_versions.hpp"
#include "messages/workflow.hpp"

/// The tables of all resources, under the name of the file that has them. A `*_state_fields` table has what responses
/// add to the definition. Thread-safe.
namespace overwatch::fields {

// gate.cpp
const table<time_window>& window_fields();
const table<metric_condition>& gate_condition_fields();
const table<gate_definition>& gate_fields();
const table<set_gate_request>& gate_switch_fields();
const table<gate_record>& gate_state_fields();
const table<gate_change>& gate_change_fields();

/// Why a gate of this kind cannot be opened or closed by a request; empty if it can.
std::string why_not_switchable(gate_kind kind);

// schedule.cpp
const table<schedule_definition>& schedule_fields();
const table<schedule_record>& schedule_state_fields();

inline constexpr milliseconds min_schedule_interval{1'000};
inline constexpr milliseconds max_schedule_interval = std::chrono::hours{24 * 3660};

/// The rules without which a schedule has no series of runs.
void check_run_times(const schedule_definition& x, faults& out);

// rule.cpp
const table<rule_definition>& rule_fields();
const table<rule_record>& rule_state_fields();
const table<test_rule_reply>& rule_trial_fields();

// monitor.cpp
const table<metric_limits>& threshold_fields();
const table<metric_rule>& metric_rule_fields();
const table<repair_plan>& repair_fields();
const table<monitor_definition>& monitor_fields();
const table<monitor_record>& monitor_state_fields();
const table<metric_reading>& reading_fields();
const table<resource_state>& monitored_resource_fields();
const table<pushed_metric>& pushed_value_fields();
const table<series_point>& series_point_fields();

// silence.cpp
const table<silence>& silence_fields();
const table<silence_record>& silence_state_fields();

// receiver.cpp
const table<put_receiver_request>& receiver_change_fields();
const table<receiver_record>& receiver_state_fields();
const table<receiver_test>& receiver_test_fields();

// limit.cpp
const table<change_limit_request>& limit_change_fields();
const table<limit_record>& limit_state_fields();

// task_parts.cpp
const table<retry_policy>& retry_policy_fields();
const table<resource_request>& reservation_fields();
const table<concurrency_limit>& concurrency_fields();
const table<rate_limit>& rate_fields();
const table<type_constraints>& type_constraint_fields();
const table<result_cache>& cache_fields();
const table<task_placement>& placement_fields();
const table<snapshot_scope>& snapshot_fields();
const table<task_origin>& origin_fields();
const table<submitted_signal>& signal_fields();

/// The rows of `messages/task_fields.cpp` that apply to every task, also to one from a stored template.
const table<task_spec>& task_spec_fields();

/// The other rows. They are checked only in a request, because an earlier release stored templates without that check.
const table<task_spec>& task_request_fields();

// task_record.cpp
const table<task_state>& task_state_fields();
const table<task_spec>& task_link_fields();
const table<unsettled_work>& unsettled_fields();
const table<open_undo>& owed_undo_fields();
const table<attempt_record>& attempt_fields();
const table<status_change>& status_change_fields();
const table<log_entry>& log_entry_fields();
const table<why_reply>& why_fields();
const table<snapshot_record>& snapshot_state_fields();
const table<approve_request>& new_approval_fields();
const table<rollback_request>& rollback_fields();
const table<cancel_request>& cancel_fields();
const table<task_count>& task_count_fields();

// step.cpp
const table<step_record>& step_fields();
const table<step_write>& step_write_fields();
const table<values_reply>& published_values_fields();

// workflow.cpp
const table<submit_workflow_request>& new_workflow_fields();
const table<workflow_record>& workflow_state_fields();
const table<workflow_member>& workflow_member_fields();

// alert.cpp
const table<alert_record>& alert_fields();
const table<alert_entry>& alert_entry_fields();
const table<receiver_delivery>& delivery_fields();
const table<change_alert_request>& alert_change_fields();
const table<resolve_alert_request>& alert_resolution_fields();

// access.cpp
inline constexpr size_t max_access_name_bytes = 128;
inline constexpr size_t max_access_task_types = 100; ///< of one key
const table<access_key>& access_key_fields();
const table<access_key>& access_key_state_fields();
const table<set_access_mode_request>& access_change_fields();

// rollout.cpp
const table<rollout_definition>& rollout_fields();
const table<create_rollout_request>& new_rollout_fields();
const table<control_rollout_request>& rollout_change_fields();
const table<rollout_record>& rollout_state_fields();
const table<rollout_node>& rollout_node_fields();

// node.cpp
const table<node_status>& node_status_fields();
const table<node_resources>& node_resources_fields();
const table<edge_record>& edge_fields();
const table<join_tokens_reply>& join_tokens_fields();
const table<pool_status>& pool_fields();
const table<worker_status>& worker_fields();
const table<actors_reply>& actors_fields();
const table<node_summary>& server_fields();
const table<group_status>& partition_fields();
const table<group_member>& replica_fields();
const table<add_node_request>& new_server_fields();
const table<drain_node_request>& node_drain_fields();
const table<transfer_request>& transfer_fields();

// worker_version.cpp
const table<worker_versions_reply>& worker_versions_fields();
const table<retire_version_reply>& retired_version_fields();
const table<drain_worker_request>& worker_name_fields();

/// The table that a schema in `http/openapi` names. Throws `std::logic_error` if there is none.
const any_table& table_named(std::string_view name);

} // namespace overwatch::fields
