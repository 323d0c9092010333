#include "actors/state/workflows/open_undos.hpp"

#include "actors/state/values/keys.hpp"
#include "messages/front_bytes.hpp"
#include "messages/owed_database.hpp"
#include "messages/owed_undo.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

constexpr size_t max_open_undo_reason_bytes = 1'024;

// The ids of the listed tasks follow.
std::string open_undos_prefix(partition_id partition) { return keys::prefix(partition, 'S') + 'o'; }

void add_to_task_type(type_health_reply& health, const open_undo& x, timestamp now) {
  auto& types = health.types;
  const auto place = std::ranges::lower_bound(types, x.task_type, {}, &type_health::task_type);
  if (place == types.end() || place->task_type != x.task_type)
    types.insert(place, type_health{x.task_type});
  if (auto& named = health.unsettled[x.task_type]; named.time < x.restored_at.value_or(now))
    named = {x.task, x.restored_at.value_or(now), x.reason};
}

void add_to_workflow(unsettled_workflow& workflow, const open_undo& x) {
  if (workflow.first.task.is_nil() || (workflow.first.restored_at && !x.restored_at))
    workflow.first = x;
  workflow.owed += x.restored_at ? 0 : 1;
  auto& nodes = workflow.nodes;
  if (!x.node.empty() && nodes.size() < max_unsettled_nodes && std::count(nodes.begin(), nodes.end(), x.node) == 0)
    nodes.push_back(x.node);
}

} // namespace

open_undos::open_undos(partition_context& context, task_table& tasks) : context_{context}, tasks_{tasks} {
  for (const auto& id : context.ids_with(open_undos_prefix(context.partition)))
    if (const auto task = tasks.peek(id))
      entries_[id] = entry_of(*task).value_or(entry{});
}

std::optional<open_undos::entry> open_undos::entry_of(const task_entry& x) {
  const auto& spec = *x.spec;
  const auto owed = is_terminal(x.state.status) ? owed_undo_of(spec) : std::nullopt;
  const auto note = spec.further.get(latest_undo);
  const auto has_outcome = [&note](undo_outcome y) { return note && note->verdict.outcome == y; };
  const auto is_superseded = !superseding_tasks_of(spec).empty();
  const auto shown = [&spec](bool is_compensation, const std::string& node, const std::string& reason) {
    return open_undo{spec.id,
                     spec.name,
                     spec.task_type,
                     spec.workflow,
                     is_compensation,
                     node,
                     std::string{front_bytes(reason, max_open_undo_reason_bytes)}};
  };
  entry result;
  if (owed) {
    result.shown = shown(owed->is_compensation, owed->node, x.state.rollback_message);
  } else if (note && has_outcome(undo_outcome::restored_with_alert)) {
    result.shown = shown(false, x.state.node, note->verdict.reason);
    result.shown->restored_at = note->time;
  } else if (!is_superseded && !is_in_phase(spec, owed_undo::phase::reserved)) {
    return std::nullopt;
  }
  result.is_refused = is_superseded || (owed && has_outcome(undo_outcome::refused));
  result.is_waiting = is_superseded || (note && note->is_due) || is_in_phase(spec, owed_undo::phase::awaits_return);
  return result;
}

void open_undos::update(const task_entry& x) {
  const auto& id = x.spec->id;
  if (auto listed = entry_of(x); !listed)
    erase(id);
  else if (entries_.insert_or_assign(id, std::move(*listed)).second)
    context_.unwritten.put(key_space::state, open_undos_prefix(context_.partition) + row_name(id), {});
}

std::vector<task_id> open_undos::owing_databases() const {
  std::vector<task_id> result;
  for (const auto& [id, x] : entries_)
    if (x.shown && !x.shown->restored_at && x.shown->reason.starts_with(owed_database_lead))
      result.push_back(id);
  return result;
}

void open_undos::erase(const task_id& id) {
  if (entries_.erase(id) > 0)
    context_.unwritten.erase(key_space::state, open_undos_prefix(context_.partition) + row_name(id));
}

std::vector<task_id> open_undos::ids() const {
  std::vector<task_id> result;
  result.reserve(entries_.size());
  for (const auto& [id, x] : entries_)
    result.push_back(id);
  return result;
}

std::vector<task_id> open_undos::refused() const {
  std::vector<task_id> result;
  for (const auto& [id, x] : entries_)
    if (x.is_refused)
      result.push_back(id);
  return result;
}

std::vector<task_record> open_undos::waiting() const {
  std::vector<task_record> result;
  for (const auto& [id, x] : entries_)
    if (const auto task = x.is_waiting ? tasks_.peek(id) : std::nullopt)
      result.push_back({*task->spec, task->state, {}, {}});
  return result;
}

// The monitor of an earlier release knows only the task types.
void open_undos::add_to(type_health_reply& health, timestamp now, const std::optional<task_id>& owed_by) const {
  std::map<task_id, unsettled_workflow> workflows;
  for (const auto& [id, listed] : entries_) {
    if (!listed.shown || listed.shown->restored_at.value_or(now) <= now - unsettled_counts_for)
      continue;
    const auto& x = *listed.shown;
    if (x.workflow.is_nil() || context_.format < undo_paths_format)
      add_to_task_type(health, x, now);
    else
      add_to_workflow(workflows[x.workflow], x);
    if (!owed_by || x.restored_at || (!owed_by->is_nil() && *owed_by != x.workflow))
      continue;
    if (health.owed.size() < max_listed_undos)
      health.owed.push_back(x);
    else
      ++health.more_owed;
  }
  for (auto& [id, x] : workflows)
    if (health.workflows.size() < max_unsettled_workflows)
      health.workflows.push_back(std::move(x));
    else
      ++health.more_workflows;
}

} // namespace overwatch
