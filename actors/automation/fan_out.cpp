#include "actors/automation/fan_out.hpp"

#include "actors/automation/schedule_slots.hpp"
#include "actors/state/documents/edge_run.hpp"
#include "messages/codec.hpp"
#include "messages/edge.hpp"
#include "messages/fnv1a.hpp"
#include "messages/front_bytes.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace overwatch {

namespace {

constexpr uint32_t max_queue_probes = 8;
constexpr uint64_t queue_probe_stride = 37; // coprime with `max_queued_slots`
constexpr size_t named_skipped_nodes = 3;

// FNV-1a with the finalizer of SplitMix64. Leaders of different versions must agree on it.
uint64_t fan_out_hash(std::string_view bytes) {
  auto hash = fnv1a{}.add(bytes).value();
  hash = (hash ^ (hash >> 30U)) * 0xBF58476D1CE4E5B9U;
  hash = (hash ^ (hash >> 27U)) * 0x94D049BB133111EBU;
  return hash ^ (hash >> 31U);
}

task_id node_task_id(const std::string& schedule, const schedule_slot& slot, const std::string& node) {
  std::string bytes;
  encoder{bytes}(schedule, slot.time, slot.by_hand, node);
  return derived_task_id(slot.time, fan_out_hash(bytes));
}

std::string node_key(const std::string& schedule, const std::string& part, const std::string& node) {
  auto front = "schedule:" + schedule + ':' + part + '@';
  return front + (front.size() + node.size() <= task_limits::label_bytes ? node : std::to_string(fan_out_hash(node)));
}

std::string no_target_note(const task_placement& where) {
  std::string labels;
  for (const auto& [name, value] : where.labels)
    labels += (labels.empty() ? " has the labels " : ", ") + name + '=' + value;
  auto note = "no node" + (where.node.empty() ? "" : " named " + where.node) + (labels.empty() ? " is known" : labels);
  return std::string{front_bytes(note, max_run_error_bytes)};
}

} // namespace

std::string skipped_nodes_note(const std::vector<std::string>& nodes) {
  std::string note = "an earlier run is unfinished on ";
  for (size_t i = 0; i < std::min(nodes.size(), named_skipped_nodes); ++i)
    note += (i == 0 ? "" : ", ") + nodes[i];
  if (nodes.size() > named_skipped_nodes)
    note += " and " + std::to_string(nodes.size() - named_skipped_nodes) + " more";
  return note;
}

fan_out::fan_out(schedule_change change, const std::vector<schedule_target>& targets, const failure& fault,
                 const unfinished_retries& retries, const node_histories& histories, timestamp now)
  : change_{std::move(change)}, slot_{change_.node_slots.back()}, now_{now} {
  auto& record = *change_.record;
  for (const auto& x : targets)
    targets_.insert(x.node);
  release_failures(record, [this](const std::string& node) { return is_target(node); });
  auto is_for_cluster = [this](const schedule_target& x) {
    return change_.only_node.empty() ? slot_.by_hand || !x.fires_itself : x.node == change_.only_node;
  };
  is_left_to_edges_ = !targets.empty() && std::ranges::none_of(targets, is_for_cluster);
  if (is_left_to_edges_ || slot_.how != slot_outcome::submitted)
    return;
  if (targets.empty())
    refusal_ = no_target_note(record.definition.task.spec->placement);
  else if (fault)
    refusal_ = fault.field + ": " + fault.message;
  else
    for (const auto& x : targets)
      if (is_for_cluster(x))
        add(x, retries, histories);
}

void fan_out::add(const schedule_target& target, const unfinished_retries& retries, const node_histories& histories) {
  const auto& record = *change_.record;
  const auto policy = record.definition.overlap;
  node_task task{target, node_task_id(record.name, slot_, target.node)};
  if (policy == overlap_policy::allow) {
    waiting_.push_back(std::move(task));
    return;
  }
  const auto retry = retries.first_begun({record.name, target.node}, now_);
  if (retry)
    awaited_retries_.emplace(target.node, *retry);
  auto known = histories.list(record.name, target.node);
  auto history = known.empty() ? std::vector<schedule_slot>{} : std::move(known.front().history);
  if (slot_.by_hand) {
    task.history = std::move(history);
  } else if (policy == overlap_policy::skip && (retry || has_unfinished_manual_run(history))) {
    skip(target.node);
    return;
  }
  waiting_.push_back(std::move(task));
}

void fan_out::skip(const std::string& node) {
  skipped_.push_back(node);
  slots_of_nodes_[node] = {slot_.time, slot_outcome::skipped, slot_.by_hand, {}, 1, {}};
}

bool fan_out::queues(const node_task& x) const {
  return x.target.available && !slot_.by_hand && change_.record->definition.overlap == overlap_policy::queue;
}

submission fan_out::task_for(const node_task& x) const {
  const auto& record = *change_.record;
  const auto& node = x.target.node;
  auto time = std::to_string(slot_.time.time_since_epoch().count());
  std::string part = "node";
  if (slot_.by_hand)
    part = "hand-" + (x.target.available ? time : part);
  else if (queues(x))
    part = "queue-" +
           std::to_string((fan_out_hash(time) % max_queued_slots + x.probes * queue_probe_stride) % max_queued_slots);
  else if (x.target.available && record.definition.overlap == overlap_policy::allow)
    part = time;
  auto task = task_of_slot(record, slot_.time, x.id, now_, node_key(record.name, part, node));
  auto spec = std::make_shared<task_spec>(*task.spec);
  spec->placement = {node, {}};
  spec->further.take(on_each_node);
  spec->unique_for.reset(); // the key must be free once the task has ended
  start_after_runs(*spec, x.history);
  if (record.definition.overlap == overlap_policy::queue)
    spec->resources.exclusive.push_back(node_key(record.name, "queue", node));
  if (awaited_retries_.contains(node))
    spec->resources.exclusive.push_back(retry_lock_of({record.name, node}));
  return {std::move(spec), std::move(task.payload)};
}

std::vector<command> fan_out::next_batch() {
  const auto& pattern = change_.record->definition.task;
  auto fitting = max_batch_bytes / (encode(*pattern.spec).size() + pattern.payload->size() + 512);
  std::vector<command> result;
  batch_.clear();
  while (!waiting_.empty() && result.size() < std::clamp<size_t>(fitting, 1, max_batch_tasks)) {
    batch_.push_back(std::move(waiting_.front()));
    waiting_.pop_front();
    result.emplace_back(submit_command{task_for(batch_.back()), true});
  }
  return result;
}

void fan_out::submitted(const std::vector<command_result>& results) {
  for (size_t i = 0; i < std::min(batch_.size(), results.size()); ++i) {
    auto& x = batch_[i];
    if (results[i].error) {
      refusal_ = "node " + x.target.node + ": " + results[i].error.message;
    } else if (results[i].id == x.id) {
      slots_of_nodes_[x.target.node] = {slot_.time, slot_outcome::submitted, slot_.by_hand, x.id, 1, {}};
      if (listed_.size() < listed_tasks)
        listed_.push_back(x.id);
    } else if (queues(x) && ++x.probes < max_queue_probes) {
      waiting_.push_back(std::move(x));
    } else {
      skip(x.target.node);
    }
  }
}

void fan_out::finish() {
  auto& record = *change_.record;
  if (is_left_to_edges_)
    return;
  for (const auto& x : change_.node_slots)
    if (x.how == slot_outcome::missed)
      note_slot(record, x);
  if (!skipped_.empty())
    note_slot(record, {slot_.time, slot_outcome::skipped, slot_.by_hand, {}, 1, skipped_nodes_note(skipped_)});
  if (!refusal_.empty())
    note_slot(record, {slot_.time, slot_outcome::refused, slot_.by_hand, {}, 1, refusal_});
  for (const auto& id : listed_) {
    if (slot_of(record, id) == nullptr) // a slot that is taken again may find its run recorded
      note_slot(record, {slot_.time, slot_outcome::submitted, slot_.by_hand, id, 1, {}});
    if (!slot_.by_hand)
      record.last_task = id;
  }
}

} // namespace overwatch
