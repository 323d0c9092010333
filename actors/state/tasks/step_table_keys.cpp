#include "actors/state/tasks/step_table.hpp"

#include <algorithm>
#include <utility>

/// The idempotency keys of a retry; see `step_page`. A step's key changes only if that step was undone or refused.
namespace overwatch {

// A step that is taken over carries its scope in its record, and any other one gets a `key` record. A cleanup always
// has the scope of its task. A refusal proves nothing about a try that has left no record, which only a step without an
// undo can have.
void step_table::pass_on_keys(const task_id& from, const task_id& to, bool was_interrupted) {
  const auto* original = summary(from);
  const auto old_scope = original != nullptr ? original->scope : from;
  const auto new_scope = edit_summary(to).scope;
  const auto may_lack_records = was_interrupted || (original != nullptr && original->keys_in_doubt);
  auto drops_doubt = false;
  std::map<std::string, task_id> scopes{{"", old_scope}};
  for (uint32_t number = 1; original != nullptr && number <= original->count; ++number) {
    const auto& x = at(from, number).record;
    if (x.kind == step_kind::key && find(from, step_kind::run, x.name) == nullptr)
      scopes[x.name] = x.scope;
    if (x.kind != step_kind::run || x.deferred)
      continue;
    const auto is_undone = x.undone_at && !x.undo_skipped;
    const auto is_refused = x.refused && (!x.undo.empty() || !may_lack_records);
    const auto used = x.scope.is_nil() ? old_scope : x.scope;
    if (const auto* copy = find(to, step_kind::run, x.name)) {
      edit(to, copy->record.number).record.scope = used == new_scope ? task_id{} : used;
    } else {
      scopes[x.name] = is_undone || is_refused ? to : used;
      drops_doubt = drops_doubt || !(is_undone || is_refused);
    }
  }
  edit_summary(to).keys_in_doubt = may_lack_records || drops_doubt;
  if (std::all_of(scopes.begin(), scopes.end(), [&](const auto& x) { return x.second == new_scope; }))
    return;
  edit_summary(to).has_keys = true;
  for (const auto& [name, scope] : scopes) {
    stored_step key;
    key.record.kind = step_kind::key;
    key.record.name = name;
    key.record.status = step_status::completed;
    key.record.scope = scope;
    append(to, std::move(key));
  }
}

void step_table::repeat_with_keys(const task_id& from, const task_id& to) {
  edit_summary(to).scope = summary(from)->scope;
  pass_on_keys(from, to, false);
}

} // namespace overwatch
