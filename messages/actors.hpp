#pragma once

#include "messages/type_ids.hpp"

#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

/// The map: what a node answers, and where. Interfaces that never leave a node are in `actors/interfaces/actors.hpp`.
///
/// Requests stand in groups. A node passes all of a group on in the same way, so a new request has to be named in its
/// group and by who answers it, and nowhere between. One that `only_reads` may be asked again by the node itself when
/// an answer gets lost.
namespace overwatch {

/// What a node does more with than pass it on: it spreads it over partitions, or puts answers together.
using front_requests = caf::typed_actor<
  // Stores 1 to 10,000 tasks; answers when all are durable.
  caf::replies_to<submit_request>::with<submit_reply>,
  // Stores tasks of another system, with what had happened to them.
  caf::replies_to<import_request>::with<import_reply>,
  // One task, whole.
  caf::replies_to<get_request>::with<task_record>,
  // The log of one task: its newest lines, or any page of it.
  caf::replies_to<log_request>::with<log_page>, caf::replies_to<output_request>::with<output_page>,
  // What was captured before its newest attempt.
  caf::replies_to<get_snapshot_request>::with<snapshot_record>,
  // Only the statuses of many tasks.
  caf::replies_to<task_statuses_request>::with<task_statuses_reply>,
  // Tasks newest first.
  caf::replies_to<list_request>::with<task_page>,
  // Failed tasks, grouped by type and error.
  caf::replies_to<failures_request>::with<failure_page>,
  // The same two, with the conditions that their released layout lacks.
  caf::replies_to<search_tasks_request>::with<task_page>, caf::replies_to<search_failures_request>::with<failure_page>,
  // Retries a finished task.
  caf::replies_to<retry_task_request>::with<submit_receipt>,
  // Task types whose work fails.
  caf::replies_to<type_health_request>::with<type_health_reply>,
  // The versions of attached workers, with their work.
  caf::replies_to<worker_versions_request>::with<worker_versions_reply>,
  // Counters.
  caf::replies_to<stats_request>::with<stats_reply>,
  // The node's own state, and what all nodes have.
  caf::replies_to<status_request>::with<node_status>, caf::replies_to<pools_request>::with<pools_reply>,
  caf::replies_to<workers_request>::with<workers_reply>, caf::replies_to<subsystems_request>::with<subsystems_reply>,
  // The history of a metric, from all nodes that looked at it.
  caf::replies_to<series_request>::with<series_reply>,
  // Stops and resumes dispatch.
  caf::replies_to<dispatch_request>::with<dispatch_reply>,
  // Tests a receiver from every server; what their configurations set for receivers.
  caf::replies_to<test_receiver_request>::with<test_receiver_reply>,
  caf::replies_to<receiver_files_request>::with<receiver_files_reply>,
  // Which members lag behind their leader.
  caf::replies_to<lag_request>::with<lag_reply>,
  // The servers that have a named command.
  caf::replies_to<command_servers_request>::with<command_servers_reply>,
  // The supervision tree of one server.
  caf::replies_to<actors_request>::with<actors_reply>,
  // The nodes; who leads a partition.
  caf::replies_to<cluster_request>::with<cluster_status>, caf::replies_to<transfer_request>::with<group_status>>;

/// About one task. Answered where the partition is led that has it.
using task_requests = caf::typed_actor<
  // The task, once it has ended.
  caf::replies_to<wait_request>::with<task_record>,
  // Stops a task in any unfinished status.
  caf::replies_to<cancel_request>::with<task_record>,
  // Submits a finished task again.
  caf::replies_to<retry_request>::with<submit_receipt>, caf::replies_to<delayed_retry_request>::with<submit_receipt>,
  // Deletes a finished task; answers with what it was.
  caf::replies_to<remove_request>::with<task_record>,
  // Says what an unfinished task waits for.
  caf::replies_to<why_request>::with<why_reply>,
  // Changes an unfinished task; approves it; undoes a completed one.
  caf::replies_to<patch_request>::with<task_record>, caf::replies_to<approve_request>::with<task_record>,
  caf::replies_to<rollback_request>::with<task_record>,
  // Gives up the restore or the compensation that it owes.
  caf::replies_to<give_up_undo_request>::with<task_record>,
  // Ends its delay or backoff.
  caf::replies_to<run_now_request>::with<task_record>,
  // Frees it from the version of its worker.
  caf::replies_to<unpin_request>::with<task_record>,
  // Says how a task goes on that no worker runs.
  caf::replies_to<drive_request>::with<task_record>,
  // Durable steps and signals.
  caf::replies_to<write_steps_request>::with<step_page>, caf::replies_to<steps_request>::with<step_page>,
  caf::replies_to<signal_request>::with<signal_receipt>, caf::replies_to<values_request>::with<values_reply>>;

// The next groups are answered where the control partition is led.

using cluster_requests = caf::typed_actor<
  // Workflows.
  caf::replies_to<submit_workflow_request>::with<workflow_record>,
  caf::replies_to<get_workflow_request>::with<workflow_record>,
  caf::replies_to<cancel_workflow_request>::with<workflow_record>,
  caf::replies_to<retry_workflow_request>::with<workflow_record>,
  caf::replies_to<list_workflows_request>::with<workflow_page>,
  // Keys.
  caf::replies_to<get_key_request>::with<key_record>, caf::replies_to<put_key_request>::with<key_record>,
  caf::replies_to<remove_key_request>::with<key_record>, caf::replies_to<list_keys_request>::with<key_page>,
  // Concurrency keys, exclusive names and rate keys.
  caf::replies_to<limits_request>::with<limit_page>, caf::replies_to<change_limit_request>::with<limit_page>,
  // Paused tenants.
  caf::replies_to<pause_tenant_request>::with<paused_tenants_reply>,
  caf::replies_to<paused_tenants_request>::with<paused_tenants_reply>,
  // Attached workers that get less work.
  caf::replies_to<retire_version_request>::with<retire_version_reply>,
  caf::replies_to<drain_worker_request>::with<drain_worker_reply>,
  // What an attached worker declares.
  caf::replies_to<declare_request>::with<declare_reply>,
  // Reads and changes live settings.
  caf::replies_to<settings_request>::with<settings_reply>,
  // Creates the periodic tasks now.
  caf::replies_to<generate_request>::with<submit_reply>,
  // Resources of the nodes.
  caf::replies_to<resources_request>::with<resources_reply>,
  // Who belongs to the cluster.
  caf::replies_to<add_node_request>::with<cluster_status>, caf::replies_to<remove_node_request>::with<cluster_status>,
  caf::replies_to<drain_node_request>::with<cluster_status>>;

using gate_requests = caf::typed_actor<caf::replies_to<gates_request>::with<gates_reply>,
                                       caf::replies_to<set_gate_request>::with<gate_record>,
                                       caf::replies_to<remove_gate_request>::with<gate_record>,
                                       caf::replies_to<gate_readings_request>::with<gate_readings_reply>>;

using schedule_requests = caf::typed_actor<caf::replies_to<schedules_request>::with<schedules_reply>,
                                           caf::replies_to<schedule_request>::with<schedule_record>,
                                           caf::replies_to<put_schedule_request>::with<schedule_record>,
                                           caf::replies_to<remove_schedule_request>::with<schedule_record>,
                                           caf::replies_to<control_schedule_request>::with<schedule_record>,
                                           caf::replies_to<next_slots_request>::with<next_slots_reply>,
                                           caf::replies_to<schedule_nodes_request>::with<schedule_nodes_reply>,
                                           caf::replies_to<run_schedule_on_node_request>::with<schedule_record>>;

using rule_requests =
  caf::typed_actor<caf::replies_to<rules_request>::with<rules_reply>, caf::replies_to<rule_request>::with<rule_record>,
                   caf::replies_to<put_rule_request>::with<rule_record>,
                   caf::replies_to<remove_rule_request>::with<rule_record>,
                   caf::replies_to<test_rule_request>::with<test_rule_reply>,
                   caf::replies_to<rule_backlogs_request>::with<rule_backlogs_reply>>;

using health_requests = caf::typed_actor<
  // Monitors.
  caf::replies_to<monitors_request>::with<monitors_reply>, caf::replies_to<put_monitor_request>::with<monitor_record>,
  caf::replies_to<remove_monitor_request>::with<monitor_record>,
  // Values that programs bring.
  caf::replies_to<push_metrics_request>::with<resources_state_reply>,
  // The runs of heartbeats.
  caf::replies_to<ping_request>::with<resources_state_reply>, caf::replies_to<pings_request>::with<pings_reply>,
  // What the nodes see, and what they have to look at.
  caf::replies_to<watch_report>::with<watch_orders>,
  // Alerts.
  caf::replies_to<alerts_request>::with<alert_page>, caf::replies_to<alert_request>::with<alert_record>,
  caf::replies_to<change_alert_request>::with<alert_record>, caf::replies_to<resolve_alert_request>::with<alert_record>,
  // What each receiver has accepted, and which receivers fail.
  caf::replies_to<deliveries_request>::with<deliveries_reply>,
  caf::replies_to<report_repetition_request>::with<deliveries_reply>,
  caf::replies_to<retry_deliveries_request>::with<deliveries_reply>,
  // Managed receivers.
  caf::replies_to<receivers_request>::with<receivers_reply>,
  caf::replies_to<put_receiver_request>::with<put_receiver_reply>,
  caf::replies_to<remove_receiver_request>::with<receiver_record>,
  // Silences.
  caf::replies_to<silences_request>::with<silences_reply>, caf::replies_to<put_silence_request>::with<silence_record>,
  caf::replies_to<remove_silence_request>::with<silence_record>>;

using access_requests = caf::typed_actor<caf::replies_to<access_request>::with<access_reply>,
                                         caf::replies_to<create_access_key_request>::with<access_key>,
                                         caf::replies_to<revoke_access_key_request>::with<access_key>,
                                         caf::replies_to<set_access_mode_request>::with<access_reply>>;

using edge_requests = caf::typed_actor<
  caf::replies_to<edges_request>::with<edges_reply>, caf::replies_to<create_join_token_request>::with<join_token>,
  caf::replies_to<change_edge_request>::with<edge_record>, caf::replies_to<remove_edge_request>::with<edge_record>>;

using join_token_requests = caf::typed_actor<caf::replies_to<join_tokens_request>::with<join_tokens_reply>,
                                             caf::replies_to<revoke_join_token_request>::with<join_tokens_reply>>;

using rollout_requests = caf::typed_actor<caf::replies_to<create_rollout_request>::with<rollout_record>,
                                          caf::replies_to<rollout_request>::with<rollout_record>,
                                          caf::replies_to<rollouts_request>::with<rollouts_reply>,
                                          caf::replies_to<control_rollout_request>::with<rollout_record>>;

using control_requests =
  cluster_requests::extend_with<gate_requests, schedule_requests, rule_requests, health_requests, access_requests,
                                edge_requests, join_token_requests, rollout_requests>;

/// Attached workers, once they are registered. Answered by the node in the worker's id, if it is reachable.
using worker_requests =
  caf::typed_actor<caf::replies_to<claim_request>::with<claim_reply>,
                   caf::replies_to<heartbeat_request>::with<heartbeat_reply>,
                   caf::replies_to<finish_request>::with<finish_reply>,
                   caf::replies_to<leave_request>::with<leave_reply>, caf::replies_to<sync_request>::with<sync_reply>>;

/// Answered by the node that is asked.
using local_requests = caf::typed_actor<
  // Events after a cursor.
  caf::replies_to<event_request>::with<event_batch>,
  // All metrics of the node.
  caf::replies_to<metrics_request>::with<metrics_reply>,
  // A program attaches as a worker.
  caf::replies_to<register_worker_request>::with<worker_registration>,
  caf::replies_to<register_for_subsystems_request>::with<worker_registration>,
  caf::replies_to<attach_request>::with<worker_registration>,
  // Looks at something once; tries a receiver of messages.
  caf::replies_to<try_monitor_request>::with<resources_state_reply>,
  caf::replies_to<try_receiver_request>::with<try_receiver_reply>>;

/// The one front door of a node, for HTTP, the CLI and remote CAF programs. Routes to the partition's leader, bounds
/// what is in flight, and gathers over nodes and partitions.
using gateway_actor = front_requests::extend_with<task_requests, control_requests, worker_requests, local_requests>;

} // namespace overwatch
