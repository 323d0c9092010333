#pragma once

#include "actors/interfaces/log.hpp"
#include "actors/seams/cancellation.hpp"
#include "actors/seams/handler.hpp"
#include "actors/state/documents/rule_document.hpp"
#include "messages/message_type.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <set>

/// The upper half of the map inside a node: what its actors say to each other. The messages declared here never leave
/// it, so they may carry pointers to immutable values; what schedulers and pools of different nodes say is in
/// `execution.hpp`.
namespace overwatch {

/// Answered when nothing that was decided is still on its way: into the log, or into the other partitions.
struct settle_request {};

// -- partitions ----------------------------------------------------------------

/// What a gateway answers for the partition that it leads, and routers pass on: what comes from outside, and what the
/// other partitions ask.
using partition_gateway_actor = gateway_actor::extend<
  // Stores what the control partition says.
  caf::replies_to<mirror_request>::with<mirror_reply>,
  // What became of tasks that tasks of another partition depend on.
  caf::replies_to<statuses_request>::with<statuses_reply>,
  // Whether tasks are here that another partition could have, too.
  caf::replies_to<receipts_request>::with<submit_reply>,
  // The history of a metric on this node, replicas included.
  caf::replies_to<series_parts_request>::with<series_parts_reply>,
  // Commits metric history in the control partition.
  caf::replies_to<store_series_request>::with<store_series_reply>,
  // From the servers of edge nodes, to the control partition.
  caf::replies_to<put_edge_document_request>::with<edge_receipt>, caf::replies_to<edge_run_request>::with<edge_receipt>,
  caf::replies_to<edge_watch_request>::with<watch_orders>, caf::replies_to<edge_slots_request>::with<edge_receipt>>;

/// Brings the other partitions to what the control partition says; see `mirror.hpp`.
using mirror_actor = caf::typed_actor<
  // Answered with the position once all partitions have what the control partition had applied when it was asked.
  caf::replies_to<settle_request>::with<uint64_t>,
  // What the control partition applied.
  caf::reacts_to<applied_ptr>,
  // Internal: what failed is tried again, waits end.
  caf::reacts_to<caf::tick_atom>>;

// -- scheduler -----------------------------------------------------------------

/// Commands from clients. Answered when they are applied, with one result each.
struct propose_request {
  std::vector<command> commands;
  bool together = false;   ///< all in one log entry: all or none of them survive a crash
  bool background = false; ///< small commands of mass work, which other requests may overtake
  bool is_batch = false;   ///< many submits, which requests that are no batch may overtake
  uint64_t client = 0;     ///< of submits: they overtake no batch of the same client; 0: none
};

struct propose_reply {
  std::vector<command_result> results;
};

struct scheduler_status_request {
  std::vector<std::string> only_settings{}; ///< if it has any, the status has only these, and no `ready_in_memory`
  bool with_pools = false;
};

struct scheduler_status {
  bool leads = false;
  bool dispatching = true;
  uint32_t running = 0;
  uint64_t ready_in_memory = 0;
  std::map<std::string, std::string> settings; ///< durable ones
  std::vector<std::string> behind;             ///< nodes that do not know the newest format
  /// On request: the task types of each pool on a server, by its name, which is the id of an attached worker.
  std::map<std::string, std::set<std::string>> pools{};
  std::map<std::string, std::set<std::string>> subsystems{}; ///< likewise, of those that take only some
  std::map<std::string, std::set<std::string>> probations{}; ///< likewise: the types for which they get only probes
};

/// Finds the runnable tasks that no worker fits. The reply has only `type_health_reply::stalled`.
struct stalls_request {};

/// What `retention` goes by: it asks before each look.
struct retention_request {};

struct retention_terms {
  bool may_remove = false; ///< false: the partition does not lead here, or the node stops, or times follow its clock
  std::optional<std::chrono::seconds> keep; ///< finished tasks, when a setting says it; 0: forever
  clock_record clock;                       ///< what the partition knows of it
};

/// Decides which task runs next and where. Lives where its partition leads; everything it knows is rebuilt
/// from the store when leadership arrives.
using scheduler_actor = caf::typed_actor<
  caf::replies_to<propose_request>::with<propose_reply>, caf::replies_to<why_request>::with<why_reply>,
  caf::replies_to<scheduler_status_request>::with<scheduler_status>,
  caf::replies_to<settle_request>::with<scheduler_status>, caf::replies_to<retention_request>::with<retention_terms>,
  caf::replies_to<stalls_request>::with<type_health_reply>,
  // Undoes a completed task.
  caf::replies_to<rollback_request>::with<task_record>, caf::replies_to<resources_request>::with<resources_reply>,
  caf::reacts_to<snapshotter_offer>, caf::reacts_to<role_report>, caf::reacts_to<format_report>,
  caf::reacts_to<applied_ptr>, caf::reacts_to<pool_offer, caf::strong_actor_ptr>,
  caf::reacts_to<subsystem_offer, caf::strong_actor_ptr>, caf::reacts_to<worker_offer, caf::strong_actor_ptr>,
  caf::reacts_to<bounded_offer, caf::strong_actor_ptr>, caf::reacts_to<node_capacity>,
  // From the keeper of a node's slots, which is the second value.
  caf::reacts_to<slot_share, caf::strong_actor_ptr>,
  // From pools. Answered with a `lease_grant` for those that may, a `stop_attempt` for those that may not, or not at
  // all.
  caf::reacts_to<lease_request>, caf::reacts_to<start_request>, caf::reacts_to<outcome_batch>,
  caf::replies_to<departure_request>::with<bool>, caf::reacts_to<custody_report>,
  // Answered when the output is in the Raft log.
  caf::replies_to<output_batch>::with<output_reply>, caf::reacts_to<progress_batch>, caf::reacts_to<disk_report>,
  // From the sessions of attached workers that have failed over.
  caf::replies_to<worker_report>::with<worker_report_reply>,
  // From the sessions of edge nodes.
  caf::reacts_to<edge_offer, caf::strong_actor_ptr>, caf::replies_to<edge_delivery>::with<edge_receipt>,
  // Cancels every running task of the partition.
  caf::reacts_to<caf::close_atom>,
  // The node stops: nothing new is taken or started.
  caf::reacts_to<caf::leave_atom>,
  // Internal: propose what has gathered.
  caf::reacts_to<caf::flush_atom>,
  // Internal: timers.
  caf::reacts_to<caf::tick_atom, uint64_t>,
  // Internal: look after pools and nodes that are away.
  caf::reacts_to<caf::monitor_atom>,
  // Internal: ask for parents in other partitions; the number tells a timer that is in force from an older one.
  caf::reacts_to<caf::get_atom, uint64_t>>;

/// Removes what is old from a partition while that leads here.
using retention_actor = caf::typed_actor<caf::reacts_to<leader_report>,
                                         // Internal: look; the number tells a timer that is in force from an older one.
                                         caf::reacts_to<caf::tick_atom, uint64_t>>;

// -- pool and worker -----------------------------------------------------------

/// From a worker: the attempts that it was given have ended.
struct attempts_done {
  struct item {
    task_id id;
    outcome how;
    timestamp started_at;
    std::chrono::microseconds execution{0};
    fencing_token fence;
    bool begun = true; ///< false: too much time had passed since it was allowed to begin
  };
  uint64_t worker = 0;
  std::vector<item> items;
  std::optional<uint32_t> slots{}; ///< the pool's new number of slots, in force before these attempts free theirs
};

/// The scheduler that leads a partition, on whatever node.
struct leader_in_sight {
  partition_id partition = 0;
  caf::strong_actor_ptr scheduler; ///< null: none
};

/// The workers of one task type on one node.
using pool_actor = caf::typed_actor<
  caf::reacts_to<assignment_batch>, caf::reacts_to<stop_attempt>, caf::reacts_to<deadline_change>,
  caf::reacts_to<attempts_done>, caf::reacts_to<custody_notice>,
  // Changes the number of slots; 0: to the configured one.
  caf::reacts_to<caf::update_atom, uint32_t>, caf::reacts_to<lease_grant>, caf::reacts_to<leader_in_sight>,
  // The keeper of the node's slots, when several partitions share them. Said before the first scheduler is.
  caf::reacts_to<caf::subscribe_atom, caf::strong_actor_ptr>, caf::replies_to<drain_request>::with<drain_reply>,
  caf::replies_to<pools_request>::with<pool_status>, caf::replies_to<workers_request>::with<workers_reply>,
  // Internal: one more attempt may run on the node.
  caf::reacts_to<caf::flush_atom>,
  // Internal: timeouts, reports.
  caf::reacts_to<caf::tick_atom, uint64_t>>;

/// What a worker gets: one attempt if its handler blocks, several if it does not.
struct work {
  std::vector<std::shared_ptr<const attempt_context>> attempts;
  settled_batch settled{}; ///< saves a message of its own; only with `pool_options::gives_all`
};

/// Executes handlers, one attempt at a time; on its own thread when they block. Only workers that were made by
/// `pool_options::make_worker` hear of stops and settled outcomes: the others look at the cancellation of the attempt.
using worker_actor =
  caf::typed_actor<caf::reacts_to<work>, caf::reacts_to<stop_attempt>, caf::reacts_to<settled_batch>>;

// -- slot_keeper ---------------------------------------------------------------

/// From a pool of the node: how many slots it has, each time that this changes; 0: nothing may start.
struct pool_slots {
  std::string task_type;
  std::string name;
  uint32_t slots = 0;
  pool_actor pool;
};

/// Divides the slots of a node's pools, and what the node may run at once, among the partitions.
using slot_keeper_actor =
  caf::typed_actor<caf::reacts_to<pool_slots>, caf::reacts_to<slot_demand>,
                   // The scheduler that leads a partition, on whatever node; null: none is in sight.
                   caf::reacts_to<caf::join_atom, partition_id, caf::strong_actor_ptr>,
                   // Internal: divide again.
                   caf::reacts_to<caf::flush_atom>,
                   // Internal: say again what was not answered, and ask.
                   caf::reacts_to<caf::tick_atom>>;

// -- snapshotter ---------------------------------------------------------------

/// Captures files before an attempt. The snapshot is named after task and attempt; older ones of the task are
/// dropped once it is complete. Sent again for the same attempt, it finds what is there.
struct capture_request {
  task_id id;
  uint32_t attempt = 0;
  std::vector<std::string> files;
  submission task;          ///< for the hooks of its type, and for `records_paths`
  bool only_begins = false; ///< it has `records_paths`, but nothing to capture
};

/// Follows each `capture_request` when its attempt has ended. The reply tells that its changes are recorded.
struct attempt_end {
  task_id id;
  uint32_t attempt = 0;
  attempt_traits traits;
};

struct capture_reply {
  failure error;
  bool retryable = false; ///< of an error: another attempt may succeed
  uint64_t entries = 0;
  uint64_t bytes = 0;
};

/// Tells the capture of a task to stop: it is answered with a failure. Does nothing to a restore.
struct stop_capture {
  task_id id;
};

/// Captures and restores the files of rollback scopes on this node.
using snapshotter_actor =
  caf::typed_actor<caf::replies_to<capture_request>::with<capture_reply>, caf::reacts_to<stop_capture>,
                   caf::replies_to<restore_request>::with<restore_reply>, caf::reacts_to<release_snapshot>,
                   caf::replies_to<describe_snapshot>::with<snapshot_files>,
                   // For the garbage collection of a new leader.
                   caf::replies_to<stored_snapshots_request>::with<stored_snapshots>,
                   caf::replies_to<snapshots_since_request>::with<snapshots_since>,
                   caf::replies_to<later_changes_request>::with<later_changes_reply>,
                   caf::replies_to<attempt_end>::with<bool>, caf::replies_to<undo_request>::with<undo_reply>,
                   // Whether this node reaches a leader, which may have begun a restore that it does not know of.
                   caf::reacts_to<caf::update_atom, bool>,
                   // Internal: drop captures that were kept for long enough.
                   caf::reacts_to<caf::tick_atom>>;

// -- events and metrics --------------------------------------------------------

/// Events that are not in the log. In a struct of its own: were a vector of events called unsafe, no batch of them
/// could cross a wire.
struct live_events {
  partition_id partition = 0;
  std::vector<event> events;
};

/// The events that a rule has not evaluated yet. The sender gets `receive_atom` and the rule's name when the next one
/// arrives.
struct rule_events_request {
  std::string rule;
  std::vector<event_kind> kinds;
  std::optional<rule_cursor> from; ///< none: the reply has only a cursor for the events from now on
  size_t limit = 0;
};

struct rule_events_reply {
  std::vector<event> events;
  rule_cursor cursor; ///< in front of `events`, which count as waiting
};

/// Ordered, resumable streams of events to any number of readers.
using event_hub_actor = caf::typed_actor<
  // From all replicas of the node.
  caf::reacts_to<applied_ptr>, caf::reacts_to<applied_position>,
  // Progress and log lines, from the schedulers that lead here.
  caf::reacts_to<live_events>, caf::replies_to<event_request>::with<event_batch>, caf::reacts_to<peer_report>,
  // From the generator.
  caf::replies_to<rule_events_request>::with<rule_events_reply>,
  // From the hubs of other nodes.
  caf::reacts_to<live_interest>, caf::reacts_to<live_batch>,
  // Internal: waits end.
  caf::reacts_to<caf::tick_atom>,
  // Internal: what was gathered for other nodes goes out.
  caf::reacts_to<caf::flush_atom>,
  // Internal: tell the others that there are readers here.
  caf::reacts_to<caf::idle_atom>>;

/// Counters and latencies of a node.
using metrics_actor =
  caf::typed_actor<caf::reacts_to<applied_ptr>, caf::replies_to<metrics_request>::with<metrics_reply>>;

/// Creates tasks by itself: schedules and rules.
using generator_actor = schedule_requests::extend_with<rule_requests>::extend<
  // Judges all rules now; answers with the receipts of what they created.
  caf::replies_to<generate_request>::with<submit_reply>,
  // From the sessions of edge nodes.
  caf::replies_to<edge_slots_request>::with<edge_receipt>,
  // What an attached worker declares.
  caf::replies_to<declare_request>::with<declare_reply>,
  // What was applied: ended tasks, settings, documents.
  caf::reacts_to<applied_ptr>,
  // From the event hub: this rule has new events.
  caf::reacts_to<caf::receive_atom, std::string>,
  // The event hub has restarted.
  caf::reacts_to<caf::redirect_atom, caf::strong_actor_ptr>,
  // Internal: this rule's events have been delayed for long enough.
  caf::reacts_to<caf::tick_atom, std::string>,
  // Internal: slots and intervals; the number tells a timer that is in force from an older one.
  caf::reacts_to<caf::tick_atom, uint64_t>,
  // A new interval of the rules in seconds; 0 stops them.
  caf::reacts_to<caf::update_atom, uint32_t>>;

/// Owns the gates: declares and switches them, and judges those of kinds health and window.
using gate_manager_actor = gate_requests::extend<
  // What the control partition applied.
  caf::reacts_to<applied_ptr>,
  // Internal: judge.
  caf::reacts_to<caf::tick_atom, uint64_t>>;

/// Owns monitors, alerts and silences: says which node looks at what, decides what a bad reading means, has people told
/// and repairs made.
using health_manager_actor = health_requests::extend<
  // From the sessions of edge nodes.
  caf::replies_to<edge_watch_request>::with<watch_orders>,
  // Answers, like a push without resources, once every alert that it has shown is stored.
  caf::replies_to<flush_request>::with<resources_state_reply>,
  // What was applied: documents, and the ends of the tasks that it made.
  caf::reacts_to<applied_ptr>,
  // Internal: what has to be looked at by now; the number tells a timer that is in force from an older one.
  caf::reacts_to<caf::tick_atom, uint64_t>>;

/// Owns the rollouts: starts their tasks within their limits, and records the results.
using rollout_manager_actor = rollout_requests::extend<
  // What the control partition applied.
  caf::reacts_to<applied_ptr>,
  // Internal: advance the rollouts; the number tells a timer that is in force from an older one.
  caf::reacts_to<caf::tick_atom, uint64_t>>;

/// An alert that cannot wait for the log: the disk is full, or there is no majority.
struct urgent_alert {
  alert_record alert;
};

/// Speaks with the receivers of messages on a thread of its own, for what is no task.
using notifier_actor =
  caf::typed_actor<caf::replies_to<try_receiver_request>::with<try_receiver_reply>,
                   caf::replies_to<test_receiver_request>::with<test_receiver_reply>,
                   caf::replies_to<receiver_files_request>::with<receiver_files_reply>, caf::reacts_to<urgent_alert>>;

/// Looks at the resources of its node, keeps the history of their metrics, and reports what changed.
using watcher_actor =
  caf::typed_actor<caf::replies_to<series_request>::with<series_reply>,
                   caf::replies_to<series_parts_request>::with<series_parts_reply>,
                   caf::replies_to<try_monitor_request>::with<resources_state_reply>,
                   // From the health manager here: values for the metric history. The reply has no resources.
                   caf::replies_to<push_metrics_request>::with<resources_state_reply>,
                   caf::replies_to<metrics_request>::with<metrics_reply>,
                   // Internal: report, and ask for orders.
                   caf::reacts_to<caf::tick_atom, uint64_t>>;

} // namespace overwatch

OVERWATCH_LOCAL_MESSAGE(overwatch::rule_events_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::rule_events_reply)
OVERWATCH_LOCAL_MESSAGE(overwatch::propose_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::propose_reply)
OVERWATCH_LOCAL_MESSAGE(overwatch::scheduler_status_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::settle_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::stalls_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::retention_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::retention_terms)
OVERWATCH_LOCAL_MESSAGE(overwatch::scheduler_status)
OVERWATCH_LOCAL_MESSAGE(overwatch::attempts_done)
OVERWATCH_LOCAL_MESSAGE(overwatch::leader_in_sight)
OVERWATCH_LOCAL_MESSAGE(overwatch::work)
OVERWATCH_LOCAL_MESSAGE(overwatch::pool_slots)
OVERWATCH_LOCAL_MESSAGE(overwatch::capture_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::attempt_end)
OVERWATCH_LOCAL_MESSAGE(overwatch::capture_reply)
OVERWATCH_LOCAL_MESSAGE(overwatch::stop_capture)
OVERWATCH_LOCAL_MESSAGE(overwatch::pool_status)
OVERWATCH_LOCAL_MESSAGE(overwatch::scheduler_actor)
OVERWATCH_LOCAL_MESSAGE(overwatch::live_events)
OVERWATCH_LOCAL_MESSAGE(overwatch::urgent_alert)
