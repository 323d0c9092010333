#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

/// What the log's commands mean, and how the state is kept, has a version: the format. All replicas make the same of an
/// entry, so a change of meaning waits until each member runs a program that knows it. Then the leader of the control
/// partition writes the new format into the log, as a setting that the mirror brings to the other partitions; from
/// there on `apply` goes by it, and a node that does not know it is refused.
///
/// A node replays entries of every format, but leads and serves only from `oldest_served_format` on. So only
/// `actors/state` may name the formats up to that one.
///
/// A new command, kind of document or meaning: raise `newest_format`, name it here and in `needed_format`
/// (`actors/state/log/command.hpp`). Until the cluster has that format, a proposal of it is refused with the nodes to
/// upgrade.
namespace overwatch {

inline constexpr uint32_t first_format = 1;
inline constexpr uint32_t clock_format = 2;        ///< a log's clock can be corrected; see `wrong_clock.hpp`
inline constexpr uint32_t any_ids_format = 2;      ///< tasks may be in the control partition whose ids name another one
inline constexpr uint32_t kept_slots_format = 3;   ///< a task of a schedule keeps the time of its slot over a step back
inline constexpr uint32_t health_format = 4;       ///< monitors, alerts and silences are documents
inline constexpr uint32_t access_format = 5;       ///< access keys are documents
inline constexpr uint32_t drive_format = 6;        ///< clients drive tasks, and bring those of other systems
inline constexpr uint32_t history_format = 7;      ///< ended attempts are kept
inline constexpr uint32_t output_format = 8;       ///< task output is in the log
inline constexpr uint32_t failover_format = 8;     ///< every scheduler waits for the lease of an attached worker
inline constexpr uint32_t series_format = 8;       ///< 5-minute and hourly points of metrics are in the log
inline constexpr uint32_t ordering_format = 8;     ///< rates hold in any window; tasks of one key start in order
inline constexpr uint32_t kept_parents_format = 8; ///< a task that an unfinished one needs cannot be removed
inline constexpr uint32_t paused_types_format = 8; ///< a task type can be paused
inline constexpr uint32_t pushed_format = 8;       ///< pushed resources are documents, and heartbeats have ping tokens
inline constexpr uint32_t steps_format = 9;        ///< tasks have steps, signals and children
inline constexpr uint32_t retry_format = 9;        ///< tasks link to their retries; workflows have compensating tasks
inline constexpr uint32_t edge_format = 10;        ///< edge nodes are documents, and their tasks keep their own times
inline constexpr uint32_t replay_format = 11;  ///< steps have extensions, signals form queues, retries resume children
inline constexpr uint32_t rollout_format = 11; ///< rollouts are documents; join tokens can be fleet tokens
inline constexpr uint32_t large_values_format = 12; ///< payloads are stored apart from the fields that scheduling needs
inline constexpr uint32_t queue_format = 12;        ///< tasks wait in one queue per set of constraints
inline constexpr uint32_t held_format = 12;         ///< a task whose attempts are used up can be held
inline constexpr uint32_t delivery_format = 12;     ///< alerts record what each receiver has accepted
inline constexpr uint32_t runs_format = 12;         ///< heartbeats track their runs durably
inline constexpr uint32_t fleet_format = 12;        ///< servers have records; a start checks that its run is wanted
inline constexpr uint32_t turns_format = 13;        ///< only ready tasks take turns; interruptions cost no position
inline constexpr uint32_t reservation_format = 13;  ///< a task that is overtaken under a limit reserves it
inline constexpr uint32_t replacement_format = 13;  ///< a replacement continues the task that it replaces
inline constexpr uint32_t checks_format = 13;       ///< monitors check files, exchange texts and may share a target
inline constexpr uint32_t run_now_format = 13;      ///< a delay or a backoff can be ended
inline constexpr uint32_t tenant_pause_format = 13; ///< a fairness key can be paused
inline constexpr uint32_t receiver_format = 13;     ///< managed receivers are documents
inline constexpr uint32_t settlement_format = 13;   ///< a task that ends settles or lists what it owes
inline constexpr uint32_t direct_start_format = 13; ///< a limited task may start in the entry that submits it
inline constexpr uint32_t expiry_format = 14;       ///< a start fails a task whose deadline has passed
inline constexpr uint32_t arrival_format = 14;      ///< tasks are numbered by arrival, and turns follow from starts
inline constexpr uint32_t entity_format = 14;       ///< entities keep their state; retries keep what was not undone
inline constexpr uint32_t owed_undo_format = 15;    ///< files are locked per node; an undo stays owed until it has run
inline constexpr uint32_t step_keys_format = 15;    ///< a retry keeps the key of each step; an entity keeps going
inline constexpr uint32_t order_changes_format = 15; ///< a node gets only the changes to the monitors that it checks
inline constexpr uint32_t lock_order_format = 15;    ///< locks go by arrival; a limit offers a task of each tenant
inline constexpr uint32_t slices_format = 15;        ///< the dependents of one task change over several log entries
inline constexpr uint32_t line_names_format = 16;    ///< tasks with different limits never share a line
inline constexpr uint32_t undo_paths_format = 16;    ///< a later undo reverts only the paths of its work
inline constexpr uint32_t child_keys_format = 16;    ///< a retry keeps the keys of children and of a workflow's tasks
inline constexpr uint32_t run_retries_format = 16;   ///< the retries of a schedule's runs start one at a time
inline constexpr uint32_t shared_offers_format = 16; ///< the groups under one limit share its surplus offers
inline constexpr uint32_t gated_order_format = 16;   ///< tasks of earlier formats keep their order when a gate opens
inline constexpr uint32_t hold_choices_format = 17;  ///< held tasks have further choices
inline constexpr uint32_t signal_ids_format = 17;    ///< only a message id makes a signal a repeat
inline constexpr uint32_t gate_order_format = 17;    ///< a gate releases its tasks in order
inline constexpr uint32_t known_gates_format = 17;   ///< a submit names only declared gates
inline constexpr uint32_t backoff_locks_format = 17; ///< a task keeps its exclusive names through a backoff
inline constexpr uint32_t descendants_format = 17;   ///< a task's descendants do the work of its workflow
inline constexpr uint32_t versions_format = 17;      ///< tasks are pinned to versions; workers are retired or drained
inline constexpr uint32_t overload_format = 17;      ///< an attempt that never arrived is no start; batches yield
inline constexpr uint32_t signal_lists_format = 17;  ///< a suspended task lists all signals that it waits for
inline constexpr uint32_t kept_arrival_format = 18;  ///< the rules of `lock_fields.hpp`
inline constexpr uint32_t type_rules_format = 18;    ///< types have constraints and their own keys; no gate fails open
inline constexpr uint32_t newest_format = 18;

/// Every server of `oldest_protocol` knows this format, so a leader raises an earlier one without waiting for anybody.
inline constexpr uint32_t oldest_served_format = 17;

inline bool is_served(uint32_t format) { return format >= oldest_served_format; }

/// The store of an edge node has no Raft log, and has never changed its format.
inline constexpr uint32_t edge_store_format = first_format;

inline constexpr std::string_view format_setting = "format";

/// The format that is in force. Every log begins without the setting, and the first release never stored it.
inline uint32_t format_of(const std::map<std::string, std::string>& settings) {
  auto i = settings.find(std::string{format_setting});
  return i == settings.end() ? first_format : static_cast<uint32_t>(std::stoul(i->second));
}

/// Part of every message that refuses a request until nodes are upgraded.
inline constexpr std::string_view newer_overwatch = "a newer Overwatch on all nodes of the cluster";

/// Why what needs a newer format is refused; `behind`: the nodes that do not know it.
inline std::string upgrade_first(const std::vector<std::string>& behind) {
  if (behind.empty())
    return "the cluster is still enabling this feature; try again in a moment";
  std::string list;
  for (const auto& node : behind)
    list += (list.empty() ? "" : ", ") + node;
  return "this needs " + std::string{newer_overwatch} + ": upgrade " + list;
}

} // namespace overwatch
