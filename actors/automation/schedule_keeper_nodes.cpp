#include "actors/automation/schedule_keeper.hpp"
#include "actors/state/documents/edge_documents.hpp"

#include <algorithm>
#include <utility>

/// The part of the schedule keeper that keeps the history of each node.
namespace overwatch {

namespace {

bool has_unfinished_run(const node_history& x) {
  return std::ranges::any_of(
    x.history, [](const auto& slot) { return !slot.task.is_nil() && !slot.by_hand && slot.note.empty(); });
}

} // namespace

bool schedule_keeper::has_node_history(const node_history_key& key) const {
  const auto* record = book_.find(key.schedule);
  return record != nullptr && targets_.has_own_history(record->definition, key.node);
}

// An earlier leader may have missed removals and ended runs. One of an older release kept failures only in the
// schedule's own history.
void schedule_keeper::adopt_node_histories() {
  for (const auto& name : nodes_.schedules()) {
    prune_node_histories(name);
    for (auto& one : nodes_.list(name)) {
      schedule_record runs;
      runs.history = std::move(one.history);
      catch_up_with(name, runs);
    }
  }
  for (const auto& record : book_.list())
    for (auto& run : standing_failures(record))
      if (has_node_history({record.name, run.node}) && nodes_.list(record.name, run.node).empty())
        nodes_.record(record, std::move(run));
}

void schedule_keeper::prune_node_histories(const std::string& name) {
  nodes_.keep_only(name, [&](const std::string& node) { return has_node_history({name, node}); });
}

void schedule_keeper::follow_edge(const document_change& x) {
  targets_.set(x.name, x.value.get());
  const auto node = setting_suffix(x.name, edge_node_prefix);
  if (!node || !loaded_)
    return;
  for (const auto& name : nodes_.schedules())
    if (!x.value || !has_node_history({name, *node}))
      nodes_.remove({name, *node});
  store_node_histories();
}

void schedule_keeper::note_fan_out(const fan_out& run) {
  const auto& name = run.change().name;
  nodes_.keep_only(name, [&](const std::string& node) { return run.is_target(node); });
  for (const auto& [node, retry] : run.awaited_retries()) {
    const auto known = nodes_.list(name, node);
    if (!known.empty() && has_unfinished_run(known.front())) // the retry's outcome would hide that this run hangs
      continue;
    nodes_.note({name, node}, retry);
    run_ended(name, retry.task); // it may have ended while the slot was stored
  }
  for (const auto& [node, slot] : run.slots_of_nodes())
    nodes_.note({name, node}, slot);
}

void schedule_keeper::take_slots(const edge_slots_request& x, receipt_taker done) {
  if (auto fault = not_loaded()) {
    done(make_error(fault));
    return;
  }
  for (const auto& one : x.schedules) {
    const auto* record = book_.find(one.schedule);
    if (record == nullptr || !targets_.targets_edge(record->definition, x.node) ||
        needs_cluster(*record->definition.task.spec))
      continue;
    for (auto& slot : nodes_.merge({one.schedule, x.node}, one.history, links_.clock())) {
      if (runs_on_each_node(record->definition)) {
        if (slot.how != slot_outcome::skipped)
          continue; // in the schedule's own history it would raise a second alert
        slot.note = skipped_nodes_note({x.node});
      }
      book_.slot_left_out(one.schedule, std::move(slot));
    }
  }
  if (nodes_.queued() == nodes_.settled())
    done(edge_receipt{});
  else
    receipts_.emplace_back(nodes_.queued(), std::move(done));
  look();
}

void schedule_keeper::store_node_histories() {
  if (!nodes_.has_batch())
    return;
  links_.propose(nodes_.take_batch(), [this](const document_changes::results& x) {
    nodes_.settle(static_cast<bool>(x));
    for (; !receipts_.empty() && (!x || receipts_.front().first <= nodes_.settled()); receipts_.pop_front())
      receipts_.front().second(x ? caf::expected<edge_receipt>{edge_receipt{}}
                                 : caf::expected<edge_receipt>{x.error()});
    if (x)
      store_node_histories();
    else
      sleep();
  });
}

caf::expected<schedule_nodes_reply> schedule_keeper::nodes(const schedule_nodes_request& x) const {
  if (auto record = find(x.name); !record)
    return std::move(record.error());
  return schedule_nodes_reply{nodes_.list(x.name, x.node)};
}

} // namespace overwatch
