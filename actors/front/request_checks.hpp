#pragma once

#include "actors/interfaces/actors.hpp"
#include "messages/request_traits.hpp"

#include <type_traits>

/// The check of each request, which `handler_table.hpp` runs before its handler. A request without one does not
/// compile.
///
/// After its check, a request has only named enum values, finite numbers, times in range, and JSON where its header
/// requires JSON. What depends on the state or the configuration is left to the handler. So are the single tasks of a
/// submit or an import, because each has its own receipt.
namespace overwatch {

failure check_request(const submit_request& x);
failure check_request(const import_request& x);
failure check_request(const get_request& x);
failure check_request(const output_request& x);
failure check_request(const list_request& x);
failure check_request(const failures_request& x);
failure check_request(const retry_task_request& x);
failure check_request(const type_health_request& x);
failure check_request(const worker_versions_request& x);
failure check_request(const retire_version_request& x);
failure check_request(const drain_worker_request& x);
failure check_request(const declare_request& x);
failure check_request(const stats_request& x);
failure check_request(const series_request& x);
failure check_request(const wait_request& x);
failure check_request(const cancel_request& x);
failure check_request(const delayed_retry_request& x);
failure check_request(const patch_request& x);
failure check_request(const approve_request& x);
failure check_request(const rollback_request& x);
failure check_request(const give_up_undo_request& x);
failure check_request(const drive_request& x);
failure check_request(const write_steps_request& x);
failure check_request(const signal_request& x);
failure check_request(const values_request& x);
failure check_request(const submit_workflow_request& x);
failure check_request(const get_workflow_request& x);
failure check_request(const cancel_workflow_request& x);
failure check_request(const retry_workflow_request& x);
failure check_request(const list_workflows_request& x);
failure check_request(const get_key_request& x);
failure check_request(const list_keys_request& x);
failure check_request(const limits_request& x);
failure check_request(const change_limit_request& x);
failure check_request(const pause_tenant_request& x);
failure check_request(const drain_node_request& x);
failure check_request(const set_gate_request& x);
failure check_request(const put_schedule_request& x);
failure check_request(const control_schedule_request& x);
failure check_request(const put_rule_request& x);
failure check_request(const test_rule_request& x);
failure check_request(const put_monitor_request& x);
failure check_request(const remove_monitor_request& x);
failure check_request(const try_monitor_request& x);
failure check_request(const push_metrics_request& x);
failure check_request(const ping_request& x);
failure check_request(const watch_report& x);
failure check_request(const alerts_request& x);
failure check_request(const change_alert_request& x);
failure check_request(const resolve_alert_request& x);
failure check_request(const put_receiver_request& x);
failure check_request(const test_receiver_request& x);
failure check_request(const put_silence_request& x);
failure check_request(const remove_silence_request& x);
failure check_request(const create_access_key_request& x);
failure check_request(const revoke_access_key_request& x);
failure check_request(const set_access_mode_request& x);
failure check_request(const create_rollout_request& x);
failure check_request(const control_rollout_request& x);
failure check_request(const heartbeat_request& x);
failure check_request(const sync_request& x);
failure check_request(const event_request& x);
failure check_request(const series_parts_request& x);

failure check_log_entry(const log_entry& x);

/// A task template, with the JSON form that it may have.
failure check_template(const submission& task, const std::string& json = {});

/// A task that a key with the role `worker` submits. Such a key gives no access to the node's machine or to KV keys,
/// unless it names the task type. `handled` are the types that run inside the nodes.
failure check_worker_child(const task_spec& x, const access_limits& limits, const std::set<std::string>& handled);

/// `why` with the name and the position of its step. `part` precedes its field.
failure step_failure(const write_steps_request& x, size_t position, const failure& why, const std::string& part = {});

/// Requests whose fields are ids, flags and names that the handler only looks up.
template <class Request>
inline constexpr bool has_only_lookups =
  is_any_of<Request, log_request, get_snapshot_request, status_request, pools_request, workers_request,
            subsystems_request, dispatch_request, cluster_request, transfer_request, retry_request, remove_request,
            why_request, steps_request, remove_key_request, generate_request, resources_request, remove_node_request,
            gates_request, remove_gate_request, schedules_request, schedule_request, remove_schedule_request,
            schedule_nodes_request, rules_request, rule_request, remove_rule_request, monitors_request, pings_request,
            alert_request, silences_request, access_request, edges_request, join_tokens_request, rollout_request,
            rollouts_request, leave_request, metrics_request, try_receiver_request, receivers_request,
            remove_receiver_request, receiver_files_request, lag_request, run_now_request, unpin_request,
            paused_tenants_request, rule_backlogs_request, command_servers_request, actors_request,
            gate_readings_request, run_schedule_on_node_request>;

/// Requests without enums, times or JSON, whose handler compares them with limits that it owns. A `finish_request` is
/// never refused for its content, because the work has been done and the worker would send it again for ever.
template <class Request>
inline constexpr bool is_bounded_by_handler =
  is_any_of<Request, task_statuses_request, put_key_request, settings_request, add_node_request, next_slots_request,
            deliveries_request, report_repetition_request, retry_deliveries_request, create_join_token_request,
            change_edge_request, remove_edge_request, revoke_join_token_request, claim_request, finish_request,
            register_worker_request, register_for_subsystems_request, attach_request>;

/// Requests that only servers send. `edge_run_checks.hpp` validates what they relay from edge nodes.
template <class Request>
inline constexpr bool is_between_servers =
  is_any_of<Request, mirror_request, statuses_request, receipts_request, store_series_request,
            put_edge_document_request, edge_run_request, edge_watch_request, edge_slots_request>;

template <class Request>
concept unchecked_request = has_only_lookups<Request> || is_bounded_by_handler<Request> || is_between_servers<Request>;

failure check_request(const unchecked_request auto&) { return {}; }

} // namespace overwatch
