#include "actors/state/values/format.hpp"
#include "actors/state/tasks/step_table.hpp"

#include <algorithm>
#include <utility>

/// Which steps a retry takes over.
namespace overwatch {

namespace {

// `seems_passed`: later steps suggest that the handler moved past this one.
bool retry_keeps_step(const step_record& x, bool seems_passed) {
  const auto has_effect = x.kind == step_kind::run || x.kind == step_kind::child;
  if (x.in_doubt || (has_effect && x.status == step_status::completed))
    return true;
  if (x.status == step_status::waiting || x.kind == step_kind::continuation || x.kind == step_kind::key)
    return false;
  return x.is_final.value_or(x.status == step_status::completed ||
                             (x.status == step_status::timed_out && seems_passed));
}

bool has_standing_effect(const step_record& x) {
  return ((x.kind == step_kind::run && !x.deferred) || x.kind == step_kind::child) &&
         x.status == step_status::completed && !x.undone_at;
}

// A task that is not strict and has no cleanup repeats what follows an undone step unasked, as in earlier releases.
bool has_stale_step_rule(step_table& steps, const task_id& id) {
  const auto* all = steps.summary(id);
  for (uint32_t number = 1; all != nullptr && number <= all->count; ++number)
    if (const auto& x = steps.at(id, number).record; x.deferred || (x.kind == step_kind::mark && x.name == "strict"))
      return true;
  return false;
}

} // namespace

bool step_table::is_partly_undone(const task_id& id) {
  const auto* all = summary(id);
  if (context_.format < replay_format || all == nullptr || all->open_undos == 0)
    return false;
  auto undone = false;
  auto in_doubt = false; // such a step needs its idempotency key, which an undone step changes
  for (uint32_t number = 1; number <= all->count; ++number) {
    const auto& x = at(id, number).record;
    undone = undone || x.undone_at.has_value();
    in_doubt = in_doubt || (owes_undo(x) && x.in_doubt);
    if (undone && (in_doubt || owes_undo(x)))
      return true;
  }
  return false;
}

bool step_table::has_cleaned_up_kept_step(const task_id& id) {
  const auto* all = context_.format >= settlement_format ? summary(id) : nullptr;
  auto keeps_effect = false;
  auto undone = false;
  for (uint32_t number = 1; all != nullptr && number <= all->count && (keeps_effect || !undone); ++number) {
    const auto& x = at(id, number).record;
    if (keeps_effect && x.deferred && x.undone_at)
      return true;
    undone = undone || x.undone_at.has_value();
    keeps_effect = keeps_effect || (!undone && has_standing_effect(x));
  }
  return false;
}

// A child with undos that have not run is independent of the undos of its parent, whose retry reuses it.
std::string step_table::describe_stale_steps(const task_id& id) {
  const auto* all = summary(id);
  const auto count = all != nullptr ? all->count : 0;
  const step_record* cleanup = nullptr;
  const step_record* undone = nullptr;
  for (auto number = count; number > 0; --number)
    if (const auto& x = at(id, number).record; x.undone_at)
      (x.deferred ? cleanup : undone) = &x;
  if ((cleanup == nullptr && undone == nullptr) || !has_stale_step_rule(*this, id))
    return {};
  std::string names;
  size_t found = 0;
  for (auto number = cleanup != nullptr ? 1 : undone->number; number <= count; ++number)
    if (const auto& x = at(id, number);
        has_standing_effect(x.record) && (cleanup != nullptr || !x.stands) && found++ < step_limits::reported_names)
      names += (names.empty() ? "\"" : ", \"") + x.record.name + '"';
  if (found == 0)
    return {};
  if (found > step_limits::reported_names)
    names += " and " + std::to_string(found - step_limits::reported_names) + " more";
  return "task " + to_string(id) + " has completed steps that were not undone (" + names + "), but " +
         (cleanup != nullptr ? "its cleanup \"" + cleanup->name + "\" has run and may have removed what they created"
                             : "they may depend on the undone step \"" + undone->name + '"');
}

// What follows an undone step may depend on it, so it runs again; see `pass_on_keys`. If that would repeat an
// effect, the retry was forced, and only the undone steps run again. A cleanup undoes no step, and is owed anew. A
// timeout is kept only if the handler went on from it: otherwise it is what failed the task.
bool step_table::copy_finished(const task_id& from, const task_id& to, bool with_signals, bool starts_over) {
  const auto* original = summary(from);
  const auto count = original != nullptr ? original->count : 0;
  const auto keeps_effects = context_.format >= entity_format;
  const auto is_undone = [&](const step_record& x) { return x.undone_at && !(keeps_effects && x.deferred); };
  const auto outlasts_undos = [&](const step_record& x) { // it is about a step that keeps its key
    return context_.format >= step_keys_format && x.kind == step_kind::mark && x.is_final == true;
  };
  auto first_dropped = count + 1;
  uint32_t last_completed = 0;
  auto latest_start = timestamp::min();
  for (uint32_t number = 1; number < first_dropped; ++number) {
    const auto& x = at(from, number).record;
    if (is_undone(x) || (starts_over && x.kind <= step_kind::child)) {
      first_dropped = number;
    } else if (x.kind != step_kind::signal && x.kind != step_kind::value && x.kind != step_kind::key &&
               x.status == step_status::completed) {
      last_completed = number;
      latest_start = std::max(latest_start, x.started_at);
    }
  }
  const auto undone = first_dropped <= count;
  const auto keeps_stale_steps = undone && keeps_effects && has_stale_step_rule(*this, from);
  for (auto number = first_dropped; keeps_stale_steps && number <= count; ++number)
    if (const auto& x = at(from, number); has_standing_effect(x.record) && !x.stands)
      first_dropped = count + 1;
  if (!undone)
    edit_summary(to).scope = original != nullptr ? original->scope : from;
  if (original != nullptr)
    edit_summary(from).retried = true;
  for (uint32_t number = 1; number <= count; ++number) {
    auto step = at(from, number);
    const auto& x = step.record;
    const auto seems_passed = !original->annotated && number < last_completed &&
                              (context_.format < replay_format || x.finished_at <= latest_start);
    if (x.kind == step_kind::value) {
      if (x.status == step_status::cancelled && (undone || step.dropped_write == 0))
        continue;
      if (undone) { // it may describe an undone step; only its version stays
        step.record.status = step_status::waiting;
        step.record.result.clear();
        step.record.note.clear();
      }
    } else if (x.kind == step_kind::signal ? !with_signals || x.status != step_status::completed
                                           : (number >= first_dropped && !outlasts_undos(x)) || is_undone(x) ||
                                               !retry_keeps_step(x, seems_passed)) {
      continue;
    }
    if (std::exchange(step.record.undone_at, std::nullopt)) // a cleanup
      step.due.reset();
    step.record.attempt = 0;
    step.record.unreached = false;
    step.awaited_in = 0;
    step.grouped_in = 0;
    append(to, std::move(step));
  }
  if (with_signals)
    copy_messages(from, to);
  if (const auto* payload = context_.format >= settlement_format && count > 0 ? successor_payload(from) : nullptr;
      payload != nullptr && successor_payload(to) == nullptr)
    set_successor_payload(to, *payload);
  return undone;
}

void step_table::copy_signals(const task_id& from, const task_id& to) {
  const auto* original = summary(from);
  for (uint32_t number = 1; original != nullptr && number <= original->count; ++number)
    if (const auto& step = at(from, number);
        step.record.kind == step_kind::signal && step.record.status == step_status::completed)
      append(to, step);
  copy_messages(from, to);
}

void step_table::link_resumption(const task_id& source, const task_id& retry, bool waits) {
  edit_summary(source).resumed_by = waits ? retry : task_id{};
  edit_summary(retry).waits_to_resume = waits ? source : task_id{};
}

} // namespace overwatch
