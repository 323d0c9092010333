#pragma once

#include "actors/interfaces/cluster.hpp"
#include "actors/interfaces/state_transfer.hpp"
#include "actors/interfaces/wire.hpp"
#include "actors/seams/store.hpp"
#include "actors/state/log/change.hpp"
#include "actors/state/log/command.hpp"
#include "actors/state/search/outline_table.hpp"
#include "actors/state/values/ready_position.hpp"
#include "messages/actors.hpp"
#include "messages/message_type.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <set>

/// The lower half of the map inside a node: who keeps the state and reads it. These messages never leave the node, so
/// they may carry pointers to immutable values.
namespace overwatch {

// -- journal -------------------------------------------------------------------

/// Something that a replica wants in the store. `writer` and `ticket` come back in `journal_done`.
struct journal_write {
  write_batch batch;
  bool sync = false; ///< it holds log entries
  partition_id partition = 0;
  uint64_t log_write = 0;    ///< number of the write of the log; 0: nothing of the log that is waited for
  uint64_t flush_number = 0; ///< of the state in it; 0: none
  uint64_t applied = 0;      ///< position that the state in it has
};

struct journal_done {
  uint64_t log_write = 0;
  uint64_t flush_number = 0;
};

/// Everything written to `state` up to this position survives a crash: the log before may be cut.
struct checkpoint_done {
  uint64_t applied = 0;
  uint64_t state_bytes = 0; ///< the approximate size of the partition's state
  uint64_t spare_bytes = 0; ///< the free space that the disk can do without
};

struct disk_report {
  disk_state state = disk_state::ok;
  uint64_t free_bytes = 0;
};

struct journal_stats {
  histogram_value sync_seconds;
  uint64_t writes = 0;  ///< batches given to the store
  uint64_t entries = 0; ///< log entries in them
  uint64_t bytes = 0;
  disk_report disk;
};

struct journal_stats_request {};
struct checkpoint_request {
  partition_id partition = 0;
};

/// The only writer of the store. Takes what all replicas and pools want written, writes it as one batch,
/// syncs once, tells all. While a sync runs the next batch grows by itself.
using journal_actor = caf::typed_actor<
  // From replicas: answered by `journal_done`.
  caf::reacts_to<journal_write>,
  // Registers a replica for the answers.
  caf::reacts_to<caf::join_atom, partition_id, caf::strong_actor_ptr>,
  // Who wants to hear of the disk.
  caf::reacts_to<caf::subscribe_atom, caf::strong_actor_ptr>,
  // Starts a checkpoint; its end is told to all replicas.
  caf::reacts_to<checkpoint_request>, caf::replies_to<journal_stats_request>::with<journal_stats>,
  // What was gathered so far goes to the store: from itself, and from who wants to read it now.
  caf::reacts_to<caf::flush_atom>,
  // Internal: look at the disk.
  caf::reacts_to<caf::tick_atom>,
  // Internal: a checkpoint ended.
  caf::reacts_to<caf::ok_atom, bool>>;

// -- task_reader ---------------------------------------------------------------

/// Parts of the ready index of one task type; see `actors/state/tasks/ready_index.hpp`.
struct ready_request {
  enum class step : uint8_t {
    queue, ///< the first task of each queue
    lane,  ///< the first task of each lane in the queue of `at`
    task,  ///< each task in the lane of `at`
  };
  struct part {
    step by = step::task;
    ready_position at{};
    bool continues = false; ///< it begins behind the queue, lane or task of `at`; otherwise at the first one
    uint32_t limit = 0;
  };
  std::string task_type;
  std::vector<part> parts{};
  uint32_t limit = 0; ///< of the tasks of all parts
};

struct ready_page {
  struct item {
    task_id id;
    submission task{}; ///< empty if it ended while the page was read
    task_state state{};
  };
  struct position {
    ready_position at;
    bool has_more = false; ///< its queue or lane has further tasks, which the step has passed
  };
  struct part {
    ready_request::part asked;
    std::vector<position> positions{};
    bool exhausted = false;
  };
  std::string task_type;
  std::vector<part> parts{};
  std::vector<item> items{}; ///< one for each position of all parts
  uint64_t applied = 0;      ///< the position that it shows
};

/// The tasks that wait only for a slot, as of the last flush.
struct runnable_request {};

struct runnable_page {
  struct of_type {
    std::string task_type;
    uint64_t count = 0;
    timestamp oldest{};        ///< when that task was queued
    double oldest_seconds = 0; ///< its age, which the replica adds
    uint64_t queues = 0;       ///< its ready queues; a lower bound if they have thousands of tenants
  };
  std::vector<of_type> types;
};

/// Timers that are due first, after `after`.
struct timer_request {
  std::optional<std::string> after; ///< key of the last one known
  uint32_t limit = 0;
};

struct timer_page {
  std::vector<std::string> keys; ///< as in `keys::timer`
  bool exhausted = false;
  uint64_t applied = 0;
};

/// Tasks that are parked for one reason, after `after` (none: from the first).
struct parked_request {
  std::string reason;
  std::optional<std::pair<uint64_t, task_id>> after; ///< rank and id
  uint32_t limit = 0;
};

struct parked_page {
  std::string reason;
  std::vector<std::pair<uint64_t, task_id>> tasks;
  bool exhausted = false;
  uint64_t applied = 0; ///< the position that it shows
};

/// Tasks that run or are being rolled back (for a new leader) or finished before a time (for retention).
struct running_request {};
struct finished_request {
  timestamp before;
  uint32_t limit = 0;
  timestamp from{};
  std::string after{};                      ///< `next` of the page before
  std::optional<timestamp> failed_before{}; ///< tasks that failed later are left out, but count towards `limit`
};

/// A task without its payload, result and history, none of which is read.
struct get_fields_request {
  task_id id;
};

struct id_page {
  std::vector<task_id> ids;
  std::string next{};                    ///< where the next page begins; empty: this is the last one
  std::vector<ready_page::item> tasks{}; ///< those of `ids`, from the reader to the replica's cache
};

/// Values whose time has passed, for retention. Looks at so many rows; `after` is where the page before ended.
struct expired_request {
  timestamp before;
  std::string after;
  uint32_t limit = 0;
};

struct expired_page {
  std::vector<std::pair<keys::expiring_kind, std::string>> names;
  std::string next; ///< where to look on; empty: all were looked at
};

struct running_page {
  std::vector<std::pair<submission, task_state>> tasks;
};

/// Scans the store on a thread of its own. What it shows is what was flushed: ask the replica to flush first.
using task_reader_actor = caf::typed_actor<
  caf::replies_to<list_request>::with<task_page>, caf::replies_to<log_request>::with<log_page>,
  caf::replies_to<output_request>::with<output_page>, caf::replies_to<ready_request>::with<ready_page>,
  caf::replies_to<timer_request>::with<timer_page>, caf::replies_to<parked_request>::with<parked_page>,
  caf::replies_to<running_request>::with<running_page>, caf::replies_to<finished_request>::with<id_page>,
  caf::replies_to<expired_request>::with<expired_page>, caf::replies_to<list_workflows_request>::with<workflow_page>,
  caf::replies_to<outline_request>::with<outline_page>, caf::replies_to<failures_request>::with<failure_page>,
  caf::replies_to<runnable_request>::with<runnable_page>>;

// -- replica -------------------------------------------------------------------

/// Commands for the log; the applied entry comes back with the same number.
struct proposal {
  uint64_t number = 0;
  command_batch batch;
};

/// The number of a proposal that raises the format to a served one. No scheduler uses it. A replica ignores such a
/// proposal unless it leads in an earlier format.
inline constexpr uint64_t format_proposal = UINT64_MAX;

/// To the scheduler: this replica leads now (or not any more).
struct role_report {
  bool leads = false;
  uint64_t epoch = 0;
  uint32_t partitions = 1; ///< of the cluster
  std::map<std::string, std::string> settings;
  std::vector<std::string> task_types;                           ///< that have tasks
  std::vector<std::string> parked;                               ///< reasons for which tasks wait
  std::vector<std::string> freed;                                ///< those of them that do not hold now
  std::vector<std::string> closed_gates;                         ///< for everybody
  std::vector<std::shared_ptr<const workflow_record>> workflows; ///< that are being compensated
  clock_record clock;
  std::vector<blocking_class> blocking_classes;
  bool has_work_left = false;             ///< see `applied_entry`
  std::vector<task_record> later_undos{}; ///< tasks whose undos wait for a node, or for the rollback of later tasks
};

/// To the scheduler: what the nodes of the cluster know, when that changes.
struct format_report {
  uint32_t common = oldest_served_format; ///< the newest format that all members know
  std::vector<std::string> behind{};      ///< nodes that do not know the newest
};

struct flush_request {};

/// Documents of one kind whose name begins with `prefix`, after `after`, in order.
struct documents_request {
  document_kind kind = document_kind::key;
  std::string prefix;
  std::string after;
  uint32_t limit = 1000;
};

struct document {
  std::string name;
  std::shared_ptr<const std::string> value;
  uint64_t version = 0;
  timestamp changed_at;
};

struct document_page {
  std::vector<document> documents;
  bool more = false;
};

/// One document, or `not_found`.
struct document_request {
  document_kind kind = document_kind::key;
  std::string name;
};

/// What the control partition has that the others mirror.
struct control_state_request {};

/// Tasks of other partitions that tasks here wait for, after `after` (nil: from the first), in order.
struct remote_parents_request {
  task_id after;
  uint32_t limit = 0;
};

struct remote_parents_page {
  std::vector<task_id> ids;
  bool exhausted = false;
};

/// Who leads a partition. Told when it changes, and again when a leader has begun to answer.
struct leader_report {
  partition_id partition = 0;
  std::string node;  ///< empty: none is known
  bool here = false; ///< this node leads, and has applied all that was acknowledged before
  uint64_t term = 0;
  std::set<std::string> draining; ///< nodes that are being drained, as this partition knows it
  bool has_old_format = false;    ///< the replica here has not reached `oldest_served_format`
  uint32_t partitions = 1;        ///< of the cluster
  std::string receiving_from{};   ///< the node whose Raft snapshot is arriving here; empty: none
  double received_bytes = 0;      ///< of that snapshot, up to 10 s ago
};

using leader_listener = caf::typed_actor<caf::reacts_to<leader_report>>;

/// Who wants to hear what is said of nodes.
using roster_actor = caf::typed_actor<caf::reacts_to<node_roster>>;

/// Answered with the term when this replica leads and a majority has confirmed it: what it answers then is not older
/// than anything that was acknowledged before. Otherwise `not_leader`.
struct confirm_request {};

struct group_request {};

/// From a replica: what it applies behind this entry is told; this one and those before it may not have been.
struct applied_position {
  partition_id partition = 0;
  uint64_t index = 0;
};

/// Who wants every applied entry.
using entry_watcher = caf::typed_actor<caf::reacts_to<applied_ptr>>;

/// Drives one replicated log: append, commit, apply. Answers reads of single tasks, from memory where it can.
using replica_actor = caf::typed_actor<
  caf::reacts_to<proposal>, caf::reacts_to<journal_done>, caf::reacts_to<checkpoint_done>,
  // Live values of running attempts, already checked against their fence.
  caf::reacts_to<progress_batch>, caf::replies_to<get_request>::with<task_record>,
  caf::replies_to<wait_request>::with<task_record>, caf::replies_to<stats_request>::with<stats_reply>,
  caf::replies_to<get_fields_request>::with<task_record>,
  caf::replies_to<task_statuses_request>::with<task_statuses_reply>,
  caf::replies_to<type_health_request>::with<type_health_reply>,
  caf::replies_to<worker_versions_request>::with<worker_versions_reply>,
  // Leaves out paused types. It does not flush, so that it also works on a full disk.
  caf::replies_to<runnable_request>::with<runnable_page>,
  // Writes the state gathered in memory; answers with its position once it is in the store.
  caf::replies_to<flush_request>::with<uint64_t>,
  // Reads for the scheduler: flushed, read by the task_reader, and kept in memory.
  caf::replies_to<ready_request>::with<ready_page>, caf::replies_to<timer_request>::with<timer_page>,
  caf::replies_to<parked_request>::with<parked_page>, caf::replies_to<running_request>::with<running_page>,
  caf::replies_to<finished_request>::with<id_page>, caf::replies_to<expired_request>::with<expired_page>,
  caf::replies_to<list_request>::with<task_page>, caf::replies_to<output_request>::with<output_page>,
  // Adds the live progress of running tasks to a page from the store.
  caf::replies_to<task_page>::with<task_page>,
  // Small values, from memory.
  caf::replies_to<documents_request>::with<document_page>, caf::replies_to<document_request>::with<document>,
  caf::replies_to<get_workflow_request>::with<workflow_record>,
  caf::replies_to<list_workflows_request>::with<workflow_page>,
  // Flushes first.
  caf::replies_to<limits_request>::with<limit_page>,
  // The keys that were captured before the newest attempt of a task.
  caf::replies_to<get_snapshot_request>::with<snapshot_record>, caf::replies_to<confirm_request>::with<uint64_t>,
  // What other partitions need to know, and what is needed of them.
  caf::replies_to<control_state_request>::with<control_state>, caf::replies_to<statuses_request>::with<statuses_reply>,
  caf::replies_to<receipts_request>::with<submit_reply>, caf::replies_to<steps_request>::with<step_page>,
  caf::replies_to<values_request>::with<values_reply>,
  // Only reports of running steps, which are not replicated.
  caf::replies_to<write_steps_request>::with<step_page>,
  caf::replies_to<remote_parents_request>::with<remote_parents_page>,
  // Who wants every applied entry, beside those that were told when it started.
  caf::reacts_to<caf::subscribe_atom, caf::strong_actor_ptr>,
  // Who wants only the entries that change a setting, a document or a task of an alert.
  caf::reacts_to<caf::monitor_atom, caf::strong_actor_ptr>,
  // Of its group.
  caf::replies_to<lag_request>::with<lag_reply>, caf::replies_to<group_request>::with<group_status>,
  caf::replies_to<transfer_request>::with<group_status>, caf::reacts_to<log_delivery>, caf::reacts_to<peer_report>,
  caf::reacts_to<state_offer>, caf::reacts_to<transfer_ended>, caf::reacts_to<receive_report>,
  // Changes nothing. Fails with `conflict` if the group would have no working majority without that node.
  caf::replies_to<remove_node_request>::with<group_status>,
  // Internal: who belongs to the group.
  caf::reacts_to<caf::idle_atom>,
  // Internal: the log's own time.
  caf::reacts_to<caf::update_atom>,
  // Internal: flush when due, expire waits.
  caf::reacts_to<caf::tick_atom>>;

} // namespace overwatch

OVERWATCH_LOCAL_MESSAGE(overwatch::journal_write)
OVERWATCH_LOCAL_MESSAGE(overwatch::journal_done)
OVERWATCH_LOCAL_MESSAGE(overwatch::get_fields_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::checkpoint_done)
OVERWATCH_LOCAL_MESSAGE(overwatch::checkpoint_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::disk_report)
OVERWATCH_LOCAL_MESSAGE(overwatch::journal_stats)
OVERWATCH_LOCAL_MESSAGE(overwatch::journal_stats_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::ready_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::ready_page)
OVERWATCH_LOCAL_MESSAGE(overwatch::runnable_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::runnable_page)
OVERWATCH_LOCAL_MESSAGE(overwatch::timer_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::timer_page)
OVERWATCH_LOCAL_MESSAGE(overwatch::parked_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::parked_page)
OVERWATCH_LOCAL_MESSAGE(overwatch::running_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::running_page)
OVERWATCH_LOCAL_MESSAGE(overwatch::finished_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::expired_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::expired_page)
OVERWATCH_LOCAL_MESSAGE(overwatch::id_page)
OVERWATCH_LOCAL_MESSAGE(overwatch::outline_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::outline_page)
OVERWATCH_LOCAL_MESSAGE(overwatch::proposal)
OVERWATCH_LOCAL_MESSAGE(overwatch::role_report)
OVERWATCH_LOCAL_MESSAGE(overwatch::format_report)
OVERWATCH_LOCAL_MESSAGE(overwatch::flush_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::documents_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::document)
OVERWATCH_LOCAL_MESSAGE(overwatch::document_page)
OVERWATCH_LOCAL_MESSAGE(overwatch::document_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::control_state_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::control_state)
OVERWATCH_LOCAL_MESSAGE(overwatch::remote_parents_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::remote_parents_page)
OVERWATCH_LOCAL_MESSAGE(overwatch::leader_report)
OVERWATCH_LOCAL_MESSAGE(overwatch::confirm_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::group_request)
OVERWATCH_LOCAL_MESSAGE(overwatch::applied_position)
OVERWATCH_LOCAL_MESSAGE(overwatch::applied_ptr)
