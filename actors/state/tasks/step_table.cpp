#include "actors/state/tasks/step_table.hpp"

#include "actors/state/values/format.hpp"
#include "actors/state/values/keys.hpp"
#include "actors/state/values/wait_reason.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

constexpr size_t step_overhead = 256; // bytes of a step's keys and fixed fields

std::string step_child_key(const task_id& id, const task_id& child) { return row_name(id) + 'c' + row_name(child); }

std::string over_step_bytes(size_t bytes) {
  return std::to_string(bytes) + " more bytes exceed the " + std::to_string(step_limits::total_bytes >> 20) +
         " MiB that the steps of one task can store: keep large values elsewhere and return their location";
}

void end_step(step_record& x, step_status status, timestamp time) {
  x.status = status;
  x.finished_at = time;
}

// A try that fails cleanly does not prove that an earlier one had no effect, so that doubt stays, with its hold.
void set_run_outcome(stored_step& step, const step_write& x, const stored_step* earlier, timestamp time) {
  auto& record = step.record;
  record.undo = x.undo;
  record.deferred = x.deferred;
  record.scope = x.scope;
  if (earlier != nullptr) {
    const auto& before = earlier->record;
    const auto is_same_try = before.status == step_status::started && before.attempt == record.attempt;
    step.earlier_doubt = earlier->earlier_doubt || (before.in_doubt && !is_same_try);
    if (step.earlier_doubt)
      step.due = earlier->due;
    if (record.undo.empty() && before.in_doubt && (x.error.empty() || x.in_doubt || step.earlier_doubt))
      record.undo = before.undo;
    record.note = before.note;
  }
  if (x.operation == step_operation::begin) {
    record.status = step_status::started;
    record.in_doubt = true;
  } else if (x.error.empty()) {
    end_step(record, step_status::completed, time);
    record.result = x.result;
  } else {
    end_step(record, step_status::failed, time);
    record.error = x.error;
    record.in_doubt = x.in_doubt || step.earlier_doubt;
    record.refused = x.refused && !record.in_doubt &&
                     (earlier == nullptr || earlier->record.refused || earlier->record.status == step_status::started);
  }
}

} // namespace

// -- rows ------------------------------------------------------------------------

std::string step_table::step_key(const task_id& id, uint32_t number) {
  auto key = row_name(id);
  keys::append_u64(key, number);
  return key;
}

std::string step_table::step_name_key(const task_id& id, step_kind kind, const std::string& name) {
  return row_name(id) + static_cast<char>(kind) + name;
}

const step_summary* step_table::summary(const task_id& id) { return summaries_.find(row_name(id)); }

step_summary& step_table::edit_summary(const task_id& id) {
  auto& all = summaries_.edit(row_name(id));
  if (all.scope.is_nil())
    all.scope = id;
  return all;
}

stored_step& step_table::edit(const task_id& id, uint32_t number) { return steps_.edit(step_key(id, number)); }

const stored_step& step_table::at(const task_id& id, uint32_t number) {
  const auto* found = steps_.find(step_key(id, number));
  invariant(found != nullptr, "the steps of a task are numbered without gaps");
  return *found;
}

const stored_step* step_table::find(const task_id& id, step_kind kind, const std::string& name) {
  const auto* found = indexes_.find(step_name_key(id, kind, name));
  return found != nullptr ? &at(id, found->values.front()) : nullptr;
}

bool step_table::has_steps(const task_id& id) {
  const auto* all = summary(id);
  return all != nullptr && all->count > all->signals;
}

std::optional<step_record> step_table::peek_run(const task_id& id, const std::string& name) const {
  const auto number = indexes_.peek(step_name_key(id, step_kind::run, name));
  const auto step = number ? steps_.peek(step_key(id, number->values.front())) : std::nullopt;
  return step ? std::optional{step->record} : std::nullopt;
}

void step_table::count_result(step_summary& all, const step_record& x) {
  all.bytes += x.result.size() + x.note.size();
  all.value_bytes += x.kind == step_kind::value ? x.result.size() : 0;
  all.open_undos += owes_undo(x) ? 1 : 0;
  all.annotated = all.annotated || !x.note.empty() || x.is_final.has_value() || x.kind == step_kind::mark;
  context_.dirty_bytes += x.result.size() + x.error.size() + x.note.size() + step_overhead;
}

void step_table::replace(const task_id& id, uint32_t number, stored_step x) {
  auto& all = edit_summary(id);
  const auto& old = at(id, number).record;
  all.bytes -= old.result.size() + old.note.size();
  all.value_bytes -= old.kind == step_kind::value ? old.result.size() : 0;
  all.open_undos -= owes_undo(old) ? 1 : 0;
  x.record.number = number;
  count_result(all, x.record);
  steps_.put(step_key(id, number), std::move(x));
}

void step_table::append(const task_id& id, stored_step x) {
  auto& all = edit_summary(id);
  auto& record = x.record;
  const auto number = record.number = ++all.count;
  all.signals += record.kind == step_kind::signal ? 1 : 0;
  all.marks += record.kind == step_kind::mark || record.kind == step_kind::key ? 1 : 0;
  count_result(all, record);
  indexes_.edit(step_name_key(id, record.kind, record.name)).values.push_back(number);
  index_signals(id, record);
  if (record.kind == step_kind::child && record.status == step_status::waiting) {
    indexes_.edit(step_child_key(id, record.child)).values.push_back(number);
    ++all.open_children;
  }
  if (record.kind == step_kind::value && record.status != step_status::cancelled)
    indexes_.edit(value_list_key(id)).values.push_back(number);
  if (x.stands)
    link_standing_child(id, number, record.child);
  steps_.put(step_key(id, number), std::move(x));
}

// -- writing ---------------------------------------------------------------------

failure step_table::check_room(const task_id& id, step_kind kind, size_t result_bytes) {
  const auto* all = summary(id);
  if (all == nullptr)
    return {};
  if (kind == step_kind::signal && queued_signals(id) >= step_limits::signals)
    return {ec::too_large, "/name",
            "task " + to_string(id) + " has " + std::to_string(step_limits::signals) +
              (context_.format >= entity_format
                 ? " signals that no wait has taken, which is the limit: send it again when the task has caught up"
                 : " signals, which is the limit: continue the work in a new task")};
  if (kind == step_kind::mark && all->marks >= step_limits::marks)
    return {ec::too_large, "/name",
            "task " + to_string(id) + " has " + std::to_string(all->marks) +
              " marks, which is the limit: continue the work in a new task"};
  const auto is_step = kind != step_kind::signal && kind != step_kind::mark;
  if (is_step && all->count - all->signals - all->marks >= step_limits::steps)
    return {ec::too_large, "/name",
            "task " + to_string(id) + " has " + std::to_string(step_limits::steps) +
              " steps and children, which is the limit: continue as new, or in a child task"};
  return check_bytes(id, result_bytes);
}

failure step_table::check_bytes(const task_id& id, size_t bytes) {
  if (const auto* all = summary(id); all != nullptr && all->bytes + bytes > step_limits::total_bytes)
    return {ec::too_large, "/result", over_step_bytes(bytes)};
  return {};
}

void step_table::write(const task_id& id, uint32_t attempt, const step_write& x, const task_id& child) {
  stored_step step;
  auto& record = step.record;
  record.kind = x.kind;
  record.name = x.name;
  record.attempt = attempt;
  record.started_at = context_.now() - x.execution;
  record.child = child;
  step.keeps_locks = x.keep_locks;
  if (x.kind == step_kind::child && context_.format >= settlement_format)
    record.undo = x.undo;
  if (x.kind == step_kind::rollback)
    record.status = step_status::started;
  if (x.kind == step_kind::wait) {
    record.signal = x.signal.empty() ? x.name : x.signal;
    record.position = x.position != 0 ? x.position : choose_position(id, attempt, record.signal);
  }
  if (x.duration && (x.kind == step_kind::sleep || x.kind == step_kind::wait)) {
    step.due = context_.steady_now() + *x.duration;
    record.until = context_.now() + *x.duration;
  }
  if (x.kind == step_kind::mark || x.kind == step_kind::continuation) {
    end_step(record, step_status::completed, context_.now());
    record.result = x.result;
  }
  const auto* earlier = find(id, x.kind, x.name);
  if (x.kind == step_kind::run)
    set_run_outcome(step, x, earlier, context_.now());
  if (record.refused && context_.format >= child_keys_format)
    check_refusal(id, step);
  if (earlier == nullptr)
    append(id, std::move(step));
  else
    replace(id, earlier->record.number, std::move(step));
}

failure step_table::annotate(const task_id& id, uint32_t number, const step_write& x) {
  if (x.note.empty() && !x.is_final)
    return {};
  auto step = at(id, number);
  auto& record = step.record;
  if (auto fault = x.note.size() > record.note.size() ? check_bytes(id, x.note.size() - record.note.size()) : failure{})
    return fault;
  if (!x.note.empty())
    record.note = x.note;
  if (x.is_final)
    record.is_final = x.is_final;
  replace(id, number, std::move(step));
  return {};
}

// -- waiting ---------------------------------------------------------------------

// Returns whether the step has ended. A signal counts if it arrived before the timeout.
bool step_table::end_if_due(const task_id& id, uint32_t number) {
  const auto& step = at(id, number);
  const auto& record = step.record;
  if (record.status != step_status::waiting)
    return true;
  const auto* signal = record.kind == step_kind::wait ? find_signal(id, record.signal, record.position) : nullptr;
  if (signal != nullptr && (!step.due || signal->due <= step.due))
    end_step(edit(id, number).record, step_status::completed, std::max(signal->record.started_at, record.started_at));
  else if (step.due && *step.due <= context_.steady_now())
    end_step(edit(id, number).record, record.kind == step_kind::sleep ? step_status::completed : step_status::timed_out,
             *step.due + context_.clock().offset);
  deliveries_ += record.kind == step_kind::wait && record.status == step_status::completed ? 1 : 0;
  index_signals(id, record);
  return record.status != step_status::waiting;
}

void step_table::end_due_waits(const task_id& id) {
  auto& all = edit_summary(id);
  if (std::erase_if(all.waits, [&](uint32_t number) { return end_if_due(id, number); }) > 0)
    all.woken = true;
}

failure step_table::await(const task_id& id, uint32_t attempt, uint32_t number, uint32_t group) {
  const auto has_ended = end_if_due(id, number);
  if (const auto& step = at(id, number); step.record.kind == step_kind::wait && context_.format >= settlement_format)
    if (const auto unaware = has_ended ? 0 : attempt; step.awaited_in != unaware)
      edit(id, number).awaited_in = unaware;
  if (has_ended)
    return {};
  auto& all = edit_summary(id);
  if (std::exchange(all.attempt, attempt) != attempt) {
    all.waits.clear();
    all.awaited_children = 0;
    all.groups.clear();
    all.woken = false;
  }
  if (at(id, number).record.kind == step_kind::child) {
    await_child(id, attempt, number, group);
    return {};
  }
  if (at(id, number).keeps_locks)
    all.locking_attempt = attempt;
  end_due_waits(id);
  if (std::ranges::find(all.waits, number) != all.waits.end())
    return {};
  if (all.waits.size() >= step_limits::waits)
    return {ec::too_large, "/name",
            "an attempt can wait for " + std::to_string(step_limits::waits) +
              " sleeps and signals at once: wait for them sequentially, or in child tasks"};
  all.waits.push_back(number);
  return {};
}

void step_table::abandon(const task_id& id, uint32_t number) {
  auto& record = edit(id, number).record;
  if (record.status != step_status::cancelled)
    end_step(record, step_status::cancelled, context_.now());
  record.is_final = true;
  auto& waits = edit_summary(id).waits;
  std::erase(waits, number);
}

std::optional<suspension> step_table::suspension_of(const task_id& id, uint32_t attempt) {
  const auto* all = summary(id);
  if (all == nullptr || all->attempt != attempt || attempt == 0)
    return std::nullopt;
  suspension result;
  end_due_waits(id);
  const auto is_locking = [&](uint32_t number) { return at(id, number).keeps_locks; };
  result.keeps_locks = all->locking_attempt == attempt && (all->woken || std::ranges::any_of(all->waits, is_locking));
  if (all->woken)
    return result;
  if (all->awaited_children > 0 || !all->groups.empty())
    result.reason = {wait_cause::children};
  for (auto number : all->waits) {
    const auto& step = at(id, number);
    if (step.record.kind == step_kind::wait) {
      result.reason = {wait_cause::signal, step.record.signal};
      if (!std::ranges::contains(result.signals, step.record.signal))
        result.signals.push_back(step.record.signal);
    } else if (!result.reason) {
      result.reason = {wait_cause::sleep, step.record.name};
    }
    if (step.due && (!result.due || *step.due + context_.clock().offset < *result.due))
      result.due = *step.due + context_.clock().offset;
  }
  return result;
}

// -- children --------------------------------------------------------------------

void step_table::await_child(const task_id& id, uint32_t attempt, uint32_t number, uint32_t group) {
  auto& all = edit_summary(id);
  auto& step = edit(id, number);
  if (group == 0) {
    all.awaited_children += std::exchange(step.awaited_in, attempt) != attempt ? 1 : 0;
    return;
  }
  if (std::exchange(step.grouped_in, attempt) != attempt)
    step.groups.clear();
  if (std::ranges::find(step.groups, group) != step.groups.end())
    return;
  if (step.groups.size() == step_limits::waits) { // an early wake-up is harmless, and keeps the list bounded
    all.woken = true;
    return;
  }
  step.groups.push_back(group);
  ++all.groups[group];
}

void step_table::end_child(const task_id& id, const parent_result& child, const std::string& error,
                           const task_id& ended) {
  const auto* waiting = indexes_.find(step_child_key(id, child.id));
  if (waiting == nullptr)
    return;
  auto& all = edit_summary(id);
  const auto bytes = child.result ? child.result->size() : 0;
  const auto completed = child.status == task_status::completed;
  const auto is_known = context_.format >= settlement_format && !ended.is_nil();
  const auto stands = is_known && completed && leaves_undos(ended);
  const auto* own = is_known && completed ? summary(ended) : nullptr;
  const auto may_come_to_stand = own != nullptr && own->open_children > 0;
  for (auto number : waiting->values) {
    auto& step = edit(id, number);
    auto& record = step.record;
    step.stands = stands || (step.stands && completed);
    if (stands)
      link_standing_child(id, number, ended);
    else if (may_come_to_stand)
      link_child(id, number, ended);
    else if (is_known && completed)
      record.undo.clear();
    if (!completed) {
      end_step(record, child.status == task_status::failed ? step_status::failed : step_status::cancelled,
               context_.now());
      record.error = error;
    } else if (all.bytes + bytes > step_limits::total_bytes) {
      end_step(record, step_status::failed, context_.now());
      record.error = "the child completed, but its result cannot be stored: " + over_step_bytes(bytes);
    } else {
      end_step(record, step_status::completed, context_.now());
      record.result = child.result ? *child.result : std::string{};
    }
    all.bytes -= record.note.size();
    count_result(all, record);
    --all.open_children;
    if (step.awaited_in != 0 && step.awaited_in == all.attempt && --all.awaited_children == 0)
      all.woken = true;
    for (auto group : std::exchange(step.groups, {}))
      if (step.grouped_in == all.attempt && --all.groups[group] == 0) {
        all.groups.erase(group);
        all.woken = true;
      }
  }
  indexes_.erase(step_child_key(id, child.id));
}

std::vector<task_id> step_table::open_children(const task_id& id) {
  std::vector<task_id> result;
  const auto* all = summary(id);
  for (uint32_t number = 1; all != nullptr && result.size() < all->open_children; ++number)
    if (const auto& x = at(id, number).record; x.kind == step_kind::child && x.status == step_status::waiting)
      result.push_back(x.child);
  return result;
}

bool step_table::wake_for_child(const task_id& id, const task_id& child) {
  const auto* waiting = indexes_.find(step_child_key(id, child));
  const auto is_awaited = [&](uint32_t number) {
    const auto attempt = std::max(at(id, number).awaited_in, at(id, number).grouped_in);
    return attempt != 0 && attempt == summary(id)->attempt;
  };
  if (waiting == nullptr || std::ranges::none_of(waiting->values, is_awaited))
    return false;
  edit_summary(id).woken = true;
  return true;
}

// -- undo ------------------------------------------------------------------------

bool step_table::would_owe_undos(const task_id& id) {
  const auto* all = summary(id);
  for (uint32_t number = 1; all != nullptr && all->open_undos + all->open_children > 0 && number <= all->count;
       ++number)
    if (const auto& x = at(id, number).record;
        !x.deferred && (owes_undo(x) || (x.status == step_status::waiting && !x.undo.empty())))
      return true;
  return false;
}

void step_table::mark_undone(const task_id& id, uint32_t number, bool skipped) {
  if (at(id, number).record.undone_at)
    return;
  auto& record = edit(id, number).record;
  edit_summary(id).open_undos -= owes_undo(record) ? 1 : 0;
  record.undone_at = context_.now();
  record.undo_skipped = skipped;
}

void step_table::set_rollback_task(const task_id& id, const task_id& rollback_task) {
  edit_summary(id).rollback_task = rollback_task;
}

void step_table::set_callback(const task_id& id, uint32_t attempt, const std::string& error) {
  auto& all = edit_summary(id);
  if (attempt < all.callback_attempt)
    return;
  all.callback_attempt = attempt;
  all.callback_error = error;
}

void step_table::hold(const task_id& id, uint32_t number, milliseconds duration) {
  edit(id, number).due = context_.steady_now() + duration;
}

void step_table::hold_started(const task_id& id) {
  for (uint32_t number = summary(id)->count; number > 0; --number)
    if (const auto& x = at(id, number);
        x.record.status == step_status::started && x.due < context_.steady_now() + step_limits::hold)
      hold(id, number, step_limits::hold);
}

std::optional<timestamp> step_table::held_until(const task_id& id) {
  auto latest = context_.steady_now();
  for (uint32_t number = summary(id)->count; number > 0; --number)
    if (const auto& x = at(id, number); x.due && owes_undo(x.record))
      latest = std::max(latest, *x.due);
  if (latest == context_.steady_now())
    return std::nullopt;
  return latest + context_.clock().offset;
}

std::string step_table::owed_names(const task_id& id) {
  constexpr size_t most_named = 10;
  std::string names;
  size_t named = 0;
  for (uint32_t number = summary(id)->count; number > 0; --number) {
    const auto& x = at(id, number);
    if (!owes_undo(x.record))
      continue;
    if (named++ == most_named)
      return names + ", ...";
    names += (names.empty() ? "\"" : ", \"") + x.record.name + '"';
    if (x.due > context_.steady_now())
      names += " (may still be running)";
  }
  return names;
}

void step_table::erase(const task_id& id) {
  if (summary(id) == nullptr)
    return;
  if (context_.format >= settlement_format && successor_payload(id) != nullptr)
    successor_payloads_.erase(row_name(id));
  erase_messages(id);
  erase_steps(id);
}

void step_table::erase_steps(const task_id& id) {
  const auto* all = summary(id);
  if (all == nullptr)
    return;
  for (uint32_t number = 1; number <= all->count; ++number) {
    const auto& x = at(id, number).record;
    indexes_.erase(step_name_key(id, x.kind, x.name));
    erase_signal_indexes(id, x);
    if (x.kind == step_kind::child && x.status == step_status::waiting)
      indexes_.erase(step_child_key(id, x.child));
    if (x.kind == step_kind::value)
      indexes_.erase(value_list_key(id));
    steps_.erase(step_key(id, number));
  }
  if (all->dropped_values != 0)
    indexes_.erase(drop_order_key(id));
  summaries_.erase(row_name(id));
}

// -- reading ---------------------------------------------------------------------

step_record step_table::view(const task_id& id, const stored_step& x) const {
  auto record = x.record;
  const auto is_held = record.kind == step_kind::run && x.due > context_.steady_now();
  if (is_held || (record.status == step_status::waiting && x.due))
    record.until = *x.due + context_.clock().offset;
  if (record.kind != step_kind::wait || record.status != step_status::completed)
    return record;
  if (auto signal = indexes_.peek(step_name_key(id, step_kind::signal, record.signal)))
    record.result =
      steps_.peek(step_key(id, signal->values.at(record.position - 1))).value_or(stored_step{}).record.result;
  return record;
}

step_page step_table::page(const task_id& id, uint32_t after) const {
  step_page result;
  result.scope = id;
  auto all = summaries_.peek(row_name(id));
  if (!all)
    return result;
  result.total = all->count;
  result.scope = all->scope;
  result.rollback_task = all->rollback_task;
  size_t bytes = 0;
  while (after < all->count && result.steps.size() < step_limits::page_steps && bytes < step_limits::page_bytes) {
    const auto& added = result.steps.emplace_back(view(id, steps_.peek(step_key(id, ++after)).value_or(stored_step{})));
    bytes += added.result.size() + added.error.size() + added.note.size();
  }
  return result;
}

} // namespace overwatch
