#pragma once

#include "tests/http/fake_gateway.hpp"

#include <caf/result.hpp>

/// What the fake gateway answers about gates, keys, workflows, schedules, rules, monitors and alerts: enough of their
/// meaning for the HTTP side to be judged by it. All run under the lock of the node.
namespace overwatch::fake {

caf::result<task_record> patch(fake_node& node, const patch_request& x);
caf::result<task_record> approve(fake_node& node, const approve_request& x);
caf::result<task_record> rollback(fake_node& node, const rollback_request& x);
caf::result<task_record> drive(fake_node& node, const drive_request& x);
caf::result<import_reply> import(fake_node& node, const import_request& x);
caf::result<snapshot_record> snapshot(fake_node& node, const get_snapshot_request& x);

caf::result<workflow_record> submit_workflow(fake_node& node, const submit_workflow_request& x);
caf::result<workflow_record> get_workflow(fake_node& node, const get_workflow_request& x);
caf::result<workflow_record> cancel_workflow(fake_node& node, const cancel_workflow_request& x);
caf::result<workflow_page> list_workflows(fake_node& node, const list_workflows_request& x);

caf::result<gates_reply> gates(fake_node& node, const gates_request& x);
caf::result<gate_record> set_gate(fake_node& node, const set_gate_request& x);
caf::result<gate_record> remove_gate(fake_node& node, const remove_gate_request& x);

caf::result<key_record> get_key(fake_node& node, const get_key_request& x);
caf::result<key_record> put_key(fake_node& node, const put_key_request& x);
caf::result<key_record> remove_key(fake_node& node, const remove_key_request& x);
caf::result<key_page> list_keys(fake_node& node, const list_keys_request& x);

caf::result<schedules_reply> schedules(fake_node& node, const schedules_request& x);
caf::result<schedule_record> get_schedule(fake_node& node, const schedule_request& x);
/// The fakes do not check the conditions of changes.
std::string without_guard(const std::string& name);

caf::result<schedule_record> put_schedule(fake_node& node, const put_schedule_request& x);
caf::result<schedule_record> remove_schedule(fake_node& node, const remove_schedule_request& x);
caf::result<schedule_record> control_schedule(fake_node& node, const control_schedule_request& x);
caf::result<next_slots_reply> next_slots(fake_node& node, const next_slots_request& x);
caf::result<schedule_nodes_reply> schedule_nodes(fake_node& node, const schedule_nodes_request& x);

caf::result<rules_reply> rules(fake_node& node, const rules_request& x);
caf::result<rule_record> get_rule(fake_node& node, const rule_request& x);
caf::result<rule_record> put_rule(fake_node& node, const put_rule_request& x);
caf::result<rule_record> remove_rule(fake_node& node, const remove_rule_request& x);
caf::result<test_rule_reply> test_rule(fake_node& node, const test_rule_request& x);

caf::result<limit_page> limits(fake_node& node, const limits_request& x);
caf::result<limit_page> change_limit(fake_node& node, const change_limit_request& x);
caf::result<task_record> give_up_undo(fake_node& node, const give_up_undo_request& x);
caf::result<task_record> run_now(fake_node& node, const run_now_request& x);
caf::result<paused_tenants_reply> pause_tenant(fake_node& node, const pause_tenant_request& x);
caf::result<paused_tenants_reply> paused_tenants(fake_node& node, const paused_tenants_request& x);
caf::result<resources_reply> resources(fake_node& node, const resources_request& x);
caf::result<cluster_status> cluster(fake_node& node, const cluster_request& x);
caf::result<cluster_status> add_node(fake_node& node, const add_node_request& x);
caf::result<cluster_status> remove_node(fake_node& node, const remove_node_request& x);
caf::result<cluster_status> drain_node(fake_node& node, const drain_node_request& x);
caf::result<group_status> transfer(fake_node& node, const transfer_request& x);

caf::result<worker_registration> register_worker(fake_node& node, const register_worker_request& x);
caf::result<worker_registration> register_for_subsystems(fake_node& node, const register_for_subsystems_request& x);
caf::result<claim_reply> claim(fake_node& node, const claim_request& x);
caf::result<heartbeat_reply> heartbeat(fake_node& node, const heartbeat_request& x);
caf::result<finish_reply> finish(fake_node& node, const finish_request& x);
caf::result<worker_registration> attach(fake_node& node, const attach_request& x);
caf::result<sync_reply> sync_worker(fake_node& node, const sync_request& x);
caf::result<leave_reply> leave(fake_node& node, const leave_request& x);

caf::result<monitors_reply> monitors(fake_node& node, const monitors_request& x);
caf::result<monitor_record> put_monitor(fake_node& node, const put_monitor_request& x);
caf::result<monitor_record> remove_monitor(fake_node& node, const remove_monitor_request& x);
caf::result<resources_state_reply> push_metrics(fake_node& node, const push_metrics_request& x);
caf::result<resources_state_reply> ping(fake_node& node, const ping_request& x);
caf::result<pings_reply> pings(fake_node& node, const pings_request& x);
caf::result<watch_orders> report_watch(fake_node& node, const watch_report& x);
caf::result<resources_state_reply> try_monitor(fake_node& node, const try_monitor_request& x);
caf::result<series_reply> series(fake_node& node, const series_request& x);

caf::result<alert_page> alerts(fake_node& node, const alerts_request& x);
caf::result<alert_record> get_alert(fake_node& node, const alert_request& x);
caf::result<alert_record> change_alert(fake_node& node, const change_alert_request& x);
caf::result<alert_record> resolve_alert(fake_node& node, const resolve_alert_request& x);
caf::result<deliveries_reply> deliveries(fake_node& node, const deliveries_request& x);
caf::result<deliveries_reply> report_repetition(fake_node& node, const report_repetition_request& x);
caf::result<deliveries_reply> retry_deliveries(fake_node& node, const retry_deliveries_request& x);
caf::result<try_receiver_reply> try_receiver(fake_node& node, const try_receiver_request& x);

caf::result<access_reply> access(fake_node& node, const access_request& x);
caf::result<access_key> create_access_key(fake_node& node, const create_access_key_request& x);
caf::result<access_key> revoke_access_key(fake_node& node, const revoke_access_key_request& x);
caf::result<access_reply> set_access_mode(fake_node& node, const set_access_mode_request& x);

caf::result<edges_reply> edges(fake_node& node, const edges_request& x);
caf::result<join_token> create_join_token(fake_node& node, const create_join_token_request& x);
caf::result<edge_record> change_edge(fake_node& node, const change_edge_request& x);
caf::result<edge_record> remove_edge(fake_node& node, const remove_edge_request& x);
caf::result<rollout_record> create_rollout(fake_node& node, const create_rollout_request& x);
caf::result<rollouts_reply> rollouts(fake_node& node, const rollouts_request& x);

template <class Request>
caf::result<rollout_record> find_rollout(fake_node& node, const Request& x) {
  if (node.rollouts.count(x.id) == 0)
    return make_error(ec::not_found, "there is no such rollout");
  return node.rollouts[x.id];
}

template <class Reply, class Request>
caf::result<Reply> empty_reply(fake_node&, const Request&) {
  return Reply{};
}

caf::result<silences_reply> silences(fake_node& node, const silences_request& x);
caf::result<silence_record> put_silence(fake_node& node, const put_silence_request& x);
caf::result<silence_record> remove_silence(fake_node& node, const remove_silence_request& x);

} // namespace overwatch::fake
