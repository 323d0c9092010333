#include "actors/state/step_table.hpp"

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
void step_table::link_standing_child(const task_id& id, uint32_t number, const task_id& child) {
  edit_settlement(id).has_standing_children = true;
  if (summary(child) == nullptr)
    return;
  auto& link = edit_settlement(child);
  link.parent = id;
  link.parent_step = number;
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
