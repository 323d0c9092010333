#include "actors/state/tasks/step_table.hpp"
#include "actors/state/values/format.hpp"

#include <algorithm>
#include <set>
#include <utility>

/// The idempotency keys of a retry; see `step_page`. A step's key changes only if that step was undone or refused.
namespace overwatch {

// -- doubt -------------------------------------------------------------------------

void step_table::begin_running(const task_id& id, uint32_t attempt, uint32_t interruption) {
  auto& all = edit_summary(id);
  if (interruption > all.continuing_attempt && interruption >= all.running_attempt)
    all.doubted_attempt = attempt;
  all.inherits_doubt = all.inherits_doubt && all.running_attempt == 0;
  all.running_attempt = attempt;
}

bool step_table::has_open_doubt(const task_id& id, uint32_t interruption) {
  const auto* all = summary(id);
  if (all == nullptr)
    return interruption != 0;
  return (all->inherits_doubt && all->running_attempt == 0) ||
         (interruption > all->continuing_attempt && interruption >= all->running_attempt);
}

// A refusal proves nothing about a try that has left no record, which only a step without an undo can have. The
// original cannot have used a key that was created for its retry.
void step_table::check_refusal(const task_id& id, stored_step& x) {
  const auto& all = edit_summary(id);
  auto& record = x.record;
  const auto is_new_key = (record.scope.is_nil() ? all.scope : record.scope) == id;
  const auto may_lack_record =
    all.keys_in_doubt || all.doubted_attempt == record.attempt || (all.inherits_doubt && !is_new_key);
  const auto* key = find(id, step_kind::key, record.name);
  record.refused = (key == nullptr || !key->earlier_doubt) && (!may_lack_record || !record.undo.empty());
  x.refusal_checked = true;
}

// An attempt after the refusal may have run the step again, unless its error was final.
bool step_table::is_refused(const task_id& id, const stored_step& x, uint32_t interruption) {
  const auto& record = x.record;
  if (!record.refused || !record.undo.empty())
    return record.refused;
  if (!x.refusal_checked)
    return interruption == 0 && !summary(id)->keys_in_doubt;
  return record.is_final == true || interruption <= record.attempt;
}

// -- keys --------------------------------------------------------------------------

// A step that is taken over carries its scope in its record, and any other one gets a `key` record. A cleanup always
// has the scope of its task.
void step_table::pass_on_keys(const task_id& from, const task_id& to, uint32_t interruption) {
  const auto* original = summary(from);
  const auto old_scope = original != nullptr ? original->scope : from;
  auto& all = edit_summary(to);
  const auto doubts_steps = context_.format >= child_keys_format;
  auto drops_doubt = false;
  std::map<std::string, task_id> scopes{{"", old_scope}};
  std::set<std::string> doubted;
  for (uint32_t number = 1; original != nullptr && number <= original->count; ++number) {
    const auto& step = at(from, number);
    const auto& x = step.record;
    if (x.kind == step_kind::key && find(from, step_kind::run, x.name) == nullptr) {
      scopes[x.name] = x.scope;
      if (step.earlier_doubt)
        doubted.insert(x.name);
    }
    if (x.kind != step_kind::run || x.deferred)
      continue;
    const auto refused = is_refused(from, step, interruption);
    const auto gets_new_key = refused || (x.undone_at && !x.undo_skipped);
    const auto used = x.scope.is_nil() ? old_scope : x.scope;
    if (const auto* found = find(to, step_kind::run, x.name)) {
      auto& copy = edit(to, found->record.number);
      copy.record.scope = used == all.scope ? task_id{} : used;
      if (doubts_steps && x.refused) {
        copy.record.refused = refused;
        copy.refusal_checked = true;
      }
      continue;
    }
    scopes[x.name] = gets_new_key ? to : used;
    drops_doubt = drops_doubt || !gets_new_key;
    if (doubts_steps && !gets_new_key)
      doubted.insert(x.name);
  }
  all.keys_in_doubt =
    (original != nullptr && original->keys_in_doubt) || (!doubts_steps && (interruption != 0 || drops_doubt));
  all.inherits_doubt = doubts_steps && has_open_doubt(from, interruption);
  const auto differs = std::ranges::any_of(scopes, [&](const auto& x) { return x.second != all.scope; });
  for (const auto& [name, scope] : scopes) {
    stored_step key;
    key.earlier_doubt = doubted.contains(name);
    if (!differs && !key.earlier_doubt)
      continue;
    key.record.kind = step_kind::key;
    key.record.name = name;
    key.record.status = step_status::completed;
    key.record.scope = scope;
    all.has_keys = true;
    append(to, std::move(key));
  }
}

void step_table::repeat_with_keys(const task_id& from, const task_id& to) {
  edit_summary(to).scope = summary(from)->scope;
  pass_on_keys(from, to, 0);
}

void step_table::renew_refused_keys(const task_id& id, const task_id& scope, uint32_t interruption) {
  for (auto number = summary(id)->count; number > 0; --number)
    if (const auto& x = at(id, number); x.record.is_final != true && is_refused(id, x, interruption))
      edit(id, number).record.scope = scope;
}

} // namespace overwatch
