#pragma once

#include "actors/automation/node_histories.hpp"
#include "actors/automation/schedule_book.hpp"
#include "actors/automation/schedule_targets.hpp"
#include "actors/automation/unfinished_retries.hpp"

#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace overwatch {

/// For the schedule's own history: the slot was skipped on these nodes.
std::string skipped_nodes_note(const std::vector<std::string>& nodes);

/// Turns the `node_slots` of a schedule's change into one pinned task per node. The tasks go into the Raft log in
/// batches, and the schedule follows them. Without actors, clock and I/O.
///
/// It needs no durable state. A task's id follows from schedule, slot and node, so a leader that takes the slot again
/// submits only the missing tasks. Unique keys let the state machine decide about overlap:
/// - `skip`, and every policy while the node is unavailable: the node's tasks share one key.
/// - `queue`: they share `max_queued_slots` keys, and an exclusive name starts them in order.
///
/// A retry of a run has none of these keys. While a node has one, `skip` leaves that node out, and with `queue` its
/// task also takes the exclusive name of the retries. A manual run has none of the keys either. It depends on the
/// unfinished runs in its node's history, and that history shows it to a later run with `skip`.
class fan_out {
public:
  static constexpr size_t max_batch_tasks = 1'000;
  static constexpr size_t max_batch_bytes = 1 << 20; ///< a batch has at least one task, however large
  static constexpr size_t listed_tasks = 10; ///< enter the history when they are submitted; the others when they end

  /// `targets`: sorted by name. `fault`: why the schedule's task is not acceptable now, if so.
  fan_out(schedule_change change, const std::vector<schedule_target>& targets, const failure& fault,
          const unfinished_retries& retries, const node_histories& histories, timestamp now);

  /// The next tasks to submit; empty when all nodes are done. Call `submitted` before the next call.
  std::vector<command> next_batch();

  /// One result for each command of the last batch.
  void submitted(const std::vector<command_result>& results);

  const schedule_change& change() const { return change_; }
  bool is_target(const std::string& node) const { return targets_.contains(node); }

  /// What became of the slot on the nodes whose task was submitted or skipped.
  const std::map<std::string, schedule_slot>& slots_of_nodes() const { return slots_of_nodes_; }

  /// By node: the retry that the slot is skipped for, or waits for.
  const std::map<std::string, schedule_slot>& awaited_retries() const { return awaited_retries_; }

  /// Writes what became of the slots into the history of `change`. Call it once, after the last batch.
  void finish();

private:
  struct node_task {
    schedule_target target;
    task_id id;
    uint32_t probes = 0;                  // keys of the node's queue that were taken
    std::vector<schedule_slot> history{}; // of the node, for a manual run that must wait
  };

  void add(const schedule_target& target, const unfinished_retries& retries, const node_histories& histories);
  void skip(const std::string& node);
  bool queues(const node_task& x) const;
  submission task_for(const node_task& x) const;

  schedule_change change_;
  schedule_slot slot_; // that gets the tasks
  timestamp now_;
  bool is_left_to_edges_ = false; // every target starts the slots itself, or none is the `only_node`
  std::set<std::string> targets_;
  std::map<std::string, schedule_slot> slots_of_nodes_;
  std::map<std::string, schedule_slot> awaited_retries_;
  std::deque<node_task> waiting_;
  std::vector<node_task> batch_;
  std::vector<task_id> listed_;
  std::vector<std::string> skipped_; // nodes
  std::string refusal_;
};

} // namespace overwatch
