#include "actors/rollouts/rollout_book.hpp"

#include "actors/state/documents/rollout_hold.hpp"
#include "messages/codec.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

// Holds sort after all rollouts, and a header sorts in front of its nodes.
void rollout_book::load(const std::string& name, const std::string& value) {
  if (name.starts_with(rollout_hold_prefix)) {
    if (!held_.contains(parse_task_id(name.substr(rollout_hold_prefix.size())).value_or(task_id{})))
      garbage_.push_back(name);
    return;
  }
  const auto slash = name.find('/');
  if (rollout_header header; slash == std::string::npos) {
    if (decode(value, header))
      add(rollout{std::move(header)});
    return;
  }
  auto* owner = find(parse_task_id(name.substr(0, slash)).value_or(task_id{}));
  rollout_part part;
  if (owner == nullptr) {
    garbage_.push_back(name);
    return;
  }
  if (!decode(value, part)) { // without a document, the node would get the command again
    part = {};
    part.shown.node = name.substr(slash + 1);
    part.shown.status = rollout_node_status::failed;
    part.shown.last_line = "its stored record is unreadable, so the command may have run";
  }
  const auto& nodes = owner->header.nodes;
  const auto position = std::ranges::lower_bound(nodes, part.shown.node) - nodes.begin();
  auto& stored = owner->parts.at(static_cast<size_t>(position)) = std::move(part);
  stored.stale = stored.held;
  if (stored.held)
    held_[stored.shown.task] = {owner, &stored};
}

void rollout_book::finish_loading() {
  for (auto& [id, x] : rollouts_)
    x.apply_resume();
}

rollout* rollout_book::find(const task_id& id) {
  const auto found = rollouts_.find(id);
  return found == rollouts_.end() ? nullptr : &found->second;
}

std::vector<rollout_record> rollout_book::list(bool only_running) const {
  std::vector<rollout_record> result;
  for (const auto& [id, x] : rollouts_)
    if (x.is_running() || !only_running)
      result.push_back(summary_of(x));
  std::ranges::reverse(result);
  return result;
}

failure rollout_book::check_capacity() const {
  const auto running =
    std::count_if(rollouts_.begin(), rollouts_.end(), [](const auto& x) { return x.second.is_running(); });
  if (std::cmp_less(running, max_running))
    return {};
  return {ec::conflict,
          {},
          std::to_string(max_running) + " rollouts are running, which is the limit: wait for one, or cancel one with "
                                        "`overwatch rollouts cancel`"};
}

rollout& rollout_book::add(rollout x) {
  const auto id = x.header.record.id;
  return rollouts_[id] = std::move(x);
}

bool rollout_book::mark_stale(const task_id& task) {
  const auto found = held_.find(task);
  if (found != held_.end())
    found->second.part->stale = true;
  return found != held_.end();
}

std::vector<task_id> rollout_book::take_stale(size_t limit) {
  std::vector<task_id> result;
  for (auto& [task, x] : held_)
    if (result.size() < limit && std::exchange(x.part->stale, false))
      result.push_back(task);
  return result;
}

void rollout_book::record(const task_id& task, const rollout_task_report& report, timestamp now, rollout_changes& out) {
  const auto [owner, part] = held_.at(task);
  record_rollout_task(*owner, *part, report, now, out);
  if (!part->held)
    held_.erase(task);
}

void rollout_book::advance(const fleet_view& fleet, timestamp now, const std::function<task_id()>& new_id,
                           rollout_changes& out) {
  prune();
  for (auto& [id, x] : rollouts_) {
    const auto before = out.task_bytes;
    advance_rollout(x, fleet, now, new_id, out);
    if (out.task_bytes > before)
      index_tasks(x);
  }
  for (; !garbage_.empty() && !out.is_full(); garbage_.pop_back())
    out.commands.emplace_back(put_command{document_kind::rollout, std::move(garbage_.back()), {}, {}});
}

void rollout_book::index_tasks(rollout& x) {
  for (auto& part : x.parts)
    if (part.held && part.stale)
      held_[part.shown.task] = {&x, &part};
}

// The header is removed first, so that a new leader finds no rollout that lacks some of its nodes.
void rollout_book::prune() {
  std::vector<const rollout*> finished;
  size_t nodes = 0;
  for (const auto& [id, x] : rollouts_)
    if (!x.is_running()) {
      finished.push_back(&x);
      nodes += x.parts.size();
    }
  if (!garbage_.empty() || (finished.size() <= max_finished && nodes <= max_finished_nodes))
    return;
  const auto& oldest = **std::ranges::min_element(finished, [](const rollout* a, const rollout* b) {
    return a->header.record.finished_at < b->header.record.finished_at;
  });
  for (const auto& part : oldest.parts) {
    garbage_.push_back(oldest.document_name(part));
    if (held_.erase(part.shown.task) > 0)
      garbage_.push_back(rollout_hold_name(part.shown.task));
  }
  garbage_.push_back(oldest.document_name());
  rollouts_.erase(rollouts_.find(oldest.header.record.id));
}

rollout* rollout_book::find_unreported() {
  const auto found =
    std::ranges::find_if(rollouts_, [](const auto& x) { return x.second.header.result_due && !x.second.is_running(); });
  return found == rollouts_.end() ? nullptr : &found->second;
}

bool rollout_book::is_idle() const {
  return garbage_.empty() &&
         std::ranges::none_of(rollouts_,
                              [](const auto& x) { return x.second.is_running() || x.second.header.result_due; }) &&
         std::ranges::none_of(held_, [](const auto& x) { return x.second.part->stale; });
}

bool rollout_book::awaits_restarts() const {
  return std::ranges::any_of(
    rollouts_, [](const auto& x) { return x.second.is_running() && x.second.header.record.definition.wait_restart; });
}

} // namespace overwatch
