#include "actors/state/tasks/step_table.hpp"

/// The children whose undos depend on their parent.
namespace overwatch {

bool step_table::leaves_undos(const task_id& id) {
  const auto* all = summary(id);
  if (all == nullptr || (all->open_undos == 0 && all->open_children == 0 && !all->settlement.has_standing_children))
    return false;
  for (uint32_t number = 1; number <= all->count; ++number) {
    const auto& step = at(id, number);
    const auto& x = step.record;
    if (step.stands || (owes_undo(x) && !x.deferred) || (x.status == step_status::waiting && !x.undo.empty()))
      return true;
  }
  return false;
}

// The link keeps retention from removing the child.
void step_table::link_child(const task_id& id, uint32_t number, const task_id& child) {
  if (summary(child) == nullptr)
    return;
  auto& link = edit_settlement(child);
  link.parent = id;
  link.parent_step = number;
}

void step_table::link_standing_child(const task_id& id, uint32_t number, const task_id& child) {
  edit_settlement(id).has_standing_children = true;
  link_child(id, number, child);
}

std::optional<task_id> step_table::pass_standing_up(const task_id& id) {
  const auto link = summary(id)->settlement;
  const auto* siblings = link.has_standing_children && !link.parent.is_nil() ? summary(link.parent) : nullptr;
  if (siblings == nullptr || link.parent_step > siblings->count)
    return std::nullopt;
  const auto& step = at(link.parent, link.parent_step);
  const auto is_yet_to_be_undone = !step.record.undo.empty() && !step.record.undone_at; // that decides what stands
  if (step.record.child != id || step.stands || is_yet_to_be_undone || !leaves_undos(id))
    return std::nullopt;
  edit(link.parent, link.parent_step).stands = true;
  edit_settlement(link.parent).has_standing_children = true;
  return link.parent;
}

void step_table::settle_child(const task_id& id, uint32_t number, bool undone, bool stands) {
  auto& step = edit(id, number);
  step.stands = stands;
  if (stands)
    edit_settlement(id).has_standing_children = true;
  if (undone) {
    mark_undone(id, number);
    return;
  }
  edit_summary(id).open_undos -= owes_undo(step.record) ? 1 : 0;
  step.record.undo.clear();
}

} // namespace overwatch
