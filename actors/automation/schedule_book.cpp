#include "actors/automation/schedule_book.hpp"

#include "actors/automation/schedule_slots.hpp"
#include "actors/automation/schedule_targets.hpp"
#include "actors/state/documents/run_retry.hpp"
#include "actors/state/values/described_checks.hpp"
#include "actors/state/values/document_name.hpp"
#include "actors/state/values/wrong_clock.hpp"
#include "messages/declarations.hpp"
#include "messages/fields/tables.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace overwatch {

struct schedule_book::entry {
  std::string name;
  bool stored = false; ///< false: it is being created
  schedule_record record;
  std::optional<slot_series> slots; ///< none: they cannot be understood
  bool last_task_unfinished = false;
  bool under_way = false;
  std::set<task_id> proposed;            ///< tasks of the change under way that have not ended already
  std::map<timestamp, task_id> kept_ids; ///< of slots whose change failed
  std::optional<timestamp> not_before;   ///< after a failure
  std::optional<timestamp> due;          ///< as in the index
  std::optional<timestamp> corrected_to; ///< the clock, while a change was under way
  bool jumped = false;                   ///< until slots are taken
  std::vector<std::variant<ended_run, schedule_slot>> ended; ///< outcomes that are not stored yet
  size_t recording = 0;                                      ///< how many of them the change under way has
  bool refusal_unstored = false;
};

namespace {

size_t slots_of_policy(missed_policy x) { return x == missed_policy::all ? max_missed_slots : 1; }

caf::expected<schedule_definition> checked(schedule_definition definition, timestamp now) {
  auto& task = definition.task;
  if (auto fault = check_fields(fields::schedule_fields(), definition))
    return make_error(fault);
  if (!task.payload)
    return make_error(ec::invalid, "is missing: specify the task to submit on each run", "/task");
  auto spec = std::make_shared<task_spec>(*task.spec);
  if (spec->deadline && spec->created_at != timestamp{}) // a template that was read keeps the length of its deadline
    *spec->deadline += now - spec->created_at;
  if (spec->deadline && *spec->deadline <= now)
    return make_error(ec::invalid, "is in the past", "/task/deadline");
  spec->id = {};
  spec->scheduled_at.reset();
  spec->created_at = now;
  task.spec = std::move(spec);
  return definition;
}

bool have_same_times(const schedule_definition& x, const schedule_definition& y) {
  return std::tie(x.cron, x.interval, x.time_zone, x.starts_at) ==
         std::tie(y.cron, y.interval, y.time_zone, y.starts_at);
}

// Those of a schedule that runs on each node hold up only their own nodes.
bool awaits_manual_run(const schedule_record& x) {
  return !runs_on_each_node(x.definition) && has_unfinished_manual_run(x.history);
}

} // namespace

void refuse_task(schedule_change& change, task_id id, const std::string& why) {
  auto& tasks = change.tasks;
  tasks.erase(std::remove_if(tasks.begin(), tasks.end(), [&](const auto& x) { return x.spec->id == id; }), tasks.end());
  if (change.record)
    note_refusal(*change.record, id, why);
}

schedule_book::schedule_book(id_source ids, slot_filter is_elsewhere, retry_finder begun_retry)
  : ids_{std::move(ids)}, is_elsewhere_{std::move(is_elsewhere)}, begun_retry_{std::move(begun_retry)} {}
schedule_book::~schedule_book() = default;
schedule_book::schedule_book(schedule_book&&) noexcept = default;
schedule_book& schedule_book::operator=(schedule_book&&) noexcept = default;

// -- keeping the indexes -------------------------------------------------------

void schedule_book::unindex(entry& x) {
  if (x.due)
    due_.erase({*x.due, x.name});
  x.due.reset();
}

void schedule_book::index(entry& x) {
  unindex(x);
  const auto& record = x.record;
  if (!x.stored || x.under_way)
    return;
  if (!x.ended.empty() || x.refusal_unstored)
    x.due = timestamp{};
  else if (!x.slots || is_suspended(record.definition))
    return;
  else if (!record.queued.empty() && !x.last_task_unfinished && !awaits_manual_run(record))
    // Not after it was handled, unless the clock went back.
    x.due = std::min(record.queued.front(), record.handled.value_or(record.queued.front()));
  else
    x.due = record.next;
  if (x.due && x.not_before)
    x.due = std::max(*x.due, *x.not_before);
  if (x.due)
    due_.emplace(*x.due, x.name);
}

void schedule_book::watch(entry& x, const task_id& id) {
  if (!id.is_nil())
    tasks_[id] = &x;
}

void schedule_book::forget_tasks(entry& x) {
  tasks_.erase(x.record.last_task);
  for (const auto& id : x.proposed)
    tasks_.erase(id);
  x.proposed.clear();
}

void schedule_book::adopt(entry& x, schedule_record record) {
  x.record = std::move(record);
  if (auto now = std::exchange(x.corrected_to, std::nullopt))
    take_back(x.record, *now);
  x.stored = true;
  x.under_way = false;
  x.not_before.reset();
  x.slots.reset();
  if (auto slots = slot_series::make(x.record.definition, x.record.created_at))
    x.slots = *slots;
  if (x.slots)
    set_next(x.record, *x.slots); // the zone's rules may be others than when it was stored
  if (x.last_task_unfinished)
    watch(x, x.record.last_task);
  index(x);
}

failure schedule_book::load(schedule_record record, bool last_task_unfinished) {
  auto& slot = entries_[record.name];
  if (!slot)
    slot = std::make_unique<entry>();
  auto& x = *slot;
  if (x.under_way)
    return {};
  forget_tasks(x);
  x.name = record.name;
  x.last_task_unfinished = last_task_unfinished && !record.last_task.is_nil();
  adopt(x, std::move(record));
  return x.slots ? failure{} : describe(slot_series::make(x.record.definition, x.record.created_at).error());
}

void schedule_book::forget(const std::string& name) {
  auto i = entries_.find(name);
  if (i == entries_.end() || i->second->under_way)
    return;
  forget_tasks(*i->second);
  unindex(*i->second);
  entries_.erase(i);
}

// -- what people ask for -------------------------------------------------------

caf::expected<schedule_book::entry*> schedule_book::idle(const std::string& name) {
  auto i = entries_.find(name);
  if (i == entries_.end())
    return make_error(ec::not_found, "there is no schedule \"" + name.substr(0, max_schedule_name_bytes) + '"');
  if (i->second->under_way)
    return make_error(ec::conflict, "schedule \"" + name + "\" has a change in progress; try again");
  return i->second.get();
}

schedule_change schedule_book::begin(entry& x, schedule_change change) {
  unindex(x);
  x.under_way = true;
  for (const auto& task : change.tasks) {
    x.proposed.insert(task.spec->id);
    watch(x, task.spec->id);
  }
  return change;
}

failure schedule_book::check(const std::string& name, const schedule_definition& definition, timestamp now) {
  schedule_book empty{nullptr};
  const auto change = empty.put(name, definition, now);
  return change ? failure{} : describe(change.error());
}

caf::expected<schedule_change> schedule_book::put(const std::string& name, schedule_definition definition,
                                                  timestamp now, bool keeps_due_runs) {
  if (auto fault = check_document_name(name, max_schedule_name_bytes))
    return make_error(fault);
  auto fit = checked(std::move(definition), now);
  if (!fit)
    return fit.error();
  auto present = entries_.find(name) != entries_.end();
  if (!present && entries_.size() >= max_schedules)
    return make_error(ec::invalid,
                      "the limit of " + std::to_string(max_schedules) + " schedules is reached; remove one first");
  schedule_record record;
  if (present) {
    auto found = idle(name);
    if (!found)
      return found.error();
    record = (*found)->record;
  } else {
    record.name = name;
    record.created_at = now;
  }
  keeps_due_runs &= present && (undeclared_time_of(record.definition) || have_same_times(record.definition, *fit));
  record.definition = std::move(*fit);
  auto slots = slot_series::make(record.definition, record.created_at);
  if (!slots)
    return slots.error();
  if (!keeps_due_runs)
    record.handled = std::max(record.handled.value_or(now), now);
  set_next(record, *slots);
  if (record.definition.overlap != overlap_policy::queue || runs_on_each_node(record.definition))
    skip_queued(record);
  auto& x = entries_[name];
  if (!x)
    x = std::make_unique<entry>();
  x->name = name;
  return begin(*x, {name, {}, std::move(record)});
}

caf::expected<schedule_change> schedule_book::remove(const std::string& name) {
  auto found = idle(name);
  if (!found)
    return found.error();
  return begin(**found, {name, {}, std::nullopt});
}

caf::expected<schedule_change> schedule_book::pause(const std::string& name) {
  auto found = idle(name);
  if (!found)
    return found.error();
  auto record = (*found)->record;
  record.definition.paused = true;
  record.next.reset();
  return begin(**found, {name, {}, std::move(record)});
}

caf::expected<schedule_change> schedule_book::resume(const std::string& name, timestamp now) {
  auto found = idle(name);
  if (!found)
    return found.error();
  auto record = (*found)->record;
  if (std::exchange(record.definition.paused, false)) // else slots that are due now would be left out
    record.handled = std::max(record.handled.value_or(now), now);
  if ((*found)->slots)
    set_next(record, *(*found)->slots);
  return begin(**found, {name, {}, std::move(record)});
}

caf::expected<schedule_change> schedule_book::run_now(const std::string& name, timestamp now) {
  auto found = idle(name);
  if (!found)
    return found.error();
  auto record = (*found)->record;
  if (runs_on_each_node(record.definition))
    return begin(**found, {name, {}, std::move(record), {{now, slot_outcome::submitted, true, {}, 1, {}}}});
  auto id = ids_(now);
  auto key = "schedule:" + name + ":hand-" + std::to_string(now.time_since_epoch().count());
  auto task = task_of_slot(record, now, id, now, std::move(key));
  if (record.definition.overlap != overlap_policy::allow) {
    auto spec = std::make_shared<task_spec>(*task.spec);
    start_after_runs(*spec, record.history);
    if (begun_retry_ && begun_retry_(name, now))
      spec->resources.exclusive.push_back(retry_lock_of({name, {}}));
    task.spec = std::move(spec);
  }
  note_slot(record, {now, slot_outcome::submitted, true, id, 1, {}});
  return begin(**found, {name, {std::move(task)}, std::move(record)});
}

// -- what time brings ----------------------------------------------------------

std::optional<timestamp> schedule_book::next_due() const {
  return due_.empty() ? std::nullopt : std::optional{due_.begin()->first};
}

std::vector<schedule_change> schedule_book::take_due(timestamp now, size_t limit) {
  std::vector<schedule_change> result;
  while (!due_.empty() && due_.begin()->first <= now && result.size() < limit) {
    auto& x = *entries_.find(due_.begin()->second)->second;
    result.push_back(begin(x, take(x, now)));
  }
  return result;
}

void schedule_book::follow_clock(timestamp now, bool jumped) {
  for (auto& [name, x] : entries_) {
    if (!x->stored)
      continue;
    x->jumped = jumped || now - x->record.handled.value_or(x->record.created_at) > longest_outage;
    x->corrected_to = now;
    if (!x->under_way)
      adopt(*x, std::move(x->record));
  }
}

bool schedule_book::await_retry(entry& x, schedule_record& record, timestamp now) {
  const auto& definition = record.definition;
  if (!begun_retry_ || definition.overlap == overlap_policy::allow || runs_on_each_node(definition))
    return false;
  auto retry = begun_retry_(x.name, now);
  if (!retry)
    return false;
  retry->by_hand = true; // so it is no overrun before it holds up a second run
  if (slot_of(record, retry->task) == nullptr)
    note_slot(record, *retry);
  record.last_task = retry->task;
  x.proposed.insert(retry->task);
  watch(x, retry->task);
  return true;
}

schedule_change schedule_book::take(entry& x, timestamp now) {
  schedule_change change{x.name, {}, x.record};
  auto& record = *change.record;
  const auto& definition = record.definition;
  for (const auto& one : x.ended)
    if (const auto* run = std::get_if<ended_run>(&one))
      record_run(record, *run);
    else
      note_slot(record, std::get<schedule_slot>(one));
  x.recording = x.ended.size();
  if (!x.slots || is_suspended(definition))
    return change;
  auto unfinished = x.last_task_unfinished || awaits_manual_run(record);
  auto submit = [&](timestamp slot) {
    auto kept = x.kept_ids.find(slot);
    auto id = kept == x.kept_ids.end() ? ids_(now) : kept->second;
    change.tasks.push_back(task_of_slot(record, slot, id, now, slot_key(x.name, slot)));
    note_submitted(record, slot, id);
    unfinished = true;
  };
  if (!record.queued.empty())
    unfinished = unfinished || await_retry(x, record, now);
  if (!record.queued.empty() && !unfinished) {
    auto slot = record.queued.front();
    record.queued.erase(record.queued.begin());
    submit(slot);
  }
  if (!record.next || *record.next > now)
    return change;
  auto due = x.slots->between(record.handled.value_or(record.created_at), now,
                              x.jumped ? 1 : slots_of_policy(definition.missed));
  const auto fans_out = runs_on_each_node(definition);
  auto is_here = [&](timestamp slot) { return !is_elsewhere_ || !is_elsewhere_(record, slot); };
  auto miss = [&](timestamp slot, uint64_t count) {
    if (fans_out)
      change.node_slots.push_back({slot, slot_outcome::missed, false, {}, count, {}});
    else
      note_slot(record, {slot, slot_outcome::missed, false, {}, count, {}});
  };
  if (due.last_of_older) {
    if (is_here(*due.last_of_older))
      miss(*due.last_of_older, due.older);
    record.handled = due.last_of_older;
  }
  for (size_t i = 0; i < std::min(due.newest.size(), fans_out ? 1 : max_tasks_per_change); ++i) {
    auto slot = due.newest[i];
    record.handled = slot;
    if (!is_here(slot))
      continue;
    if (auto* last = unfinished && !fans_out ? slot_of(record, record.last_task) : nullptr)
      last->by_hand = false;
    unfinished = unfinished || await_retry(x, record, now);
    auto waits = definition.overlap == overlap_policy::queue && (unfinished || !record.queued.empty());
    if (definition.missed == missed_policy::skip && now - slot > slot_tolerance) {
      miss(slot, 1);
    } else if (fans_out) {
      change.node_slots.push_back({slot, slot_outcome::submitted, false, {}, 1, {}});
    } else if (waits && record.queued.size() < max_queued_slots) {
      note_slot(record, {slot, slot_outcome::waiting, false, {}, 1, {}});
      record.queued.push_back(slot);
    } else if (waits) {
      note_slot(
        record,
        {slot, slot_outcome::skipped, false, {}, 1, std::to_string(max_queued_slots) + " runs are already queued"});
    } else if (definition.overlap == overlap_policy::skip && unfinished) {
      note_slot(record, {slot, slot_outcome::skipped, false, {}, 1, {}});
    } else {
      submit(slot);
    }
  }
  set_next(record, *x.slots);
  return change;
}

bool schedule_book::busy(const std::string& name) const {
  auto i = entries_.find(name);
  return i != entries_.end() && i->second->under_way;
}

void schedule_book::committed(const schedule_change& change, const std::vector<command_result>& results) {
  auto i = entries_.find(change.name);
  if (i == entries_.end() || !i->second->under_way)
    return; // it was loaded again meanwhile
  auto& x = *i->second;
  auto before = x.record.last_task;
  auto unfinished = std::exchange(x.proposed, {});
  for (const auto& id : unfinished)
    tasks_.erase(id);
  if (!change.record) {
    forget_tasks(x);
    unindex(x);
    entries_.erase(i);
    return;
  }
  x.ended.erase(x.ended.begin(), x.ended.begin() + static_cast<std::ptrdiff_t>(std::exchange(x.recording, 0)));
  x.refusal_unstored = false;
  auto record = *change.record;
  for (size_t n = 0; n < std::min(change.tasks.size(), results.size()); ++n) {
    const auto& id = change.tasks[n].spec->id;
    const auto& result = results[n];
    if (result.error) {
      note_refusal(record, id, result.error.message);
      x.refusal_unstored = true;
      continue;
    }
    if (result.id != id || is_terminal(result.status))
      unfinished.erase(id);
    if (result.id != id && !is_terminal(result.status)) // the slot had its task already
      unfinished.insert(result.id);
    if (auto* slot = slot_of(record, id))
      slot->task = result.id;
    if (record.last_task == id)
      record.last_task = result.id;
  }
  if (record.last_task != before) {
    tasks_.erase(before);
    x.last_task_unfinished = unfinished.count(record.last_task) > 0;
  }
  x.kept_ids.clear();
  x.jumped = false;
  adopt(x, std::move(record));
}

void schedule_book::failed(const schedule_change& change, timestamp now) {
  auto i = entries_.find(change.name);
  if (i == entries_.end() || !i->second->under_way)
    return;
  auto& x = *i->second;
  for (const auto& id : std::exchange(x.proposed, {}))
    tasks_.erase(id);
  if (!x.stored) {
    entries_.erase(i);
    return;
  }
  x.under_way = false;
  x.recording = 0;
  if (x.corrected_to)
    adopt(x, std::move(x.record));
  x.kept_ids.clear();
  for (const auto& task : change.tasks)
    if (auto slot = *task.spec->scheduled_at; task.spec->unique_key == slot_key(x.name, slot)) // not one by hand
      x.kept_ids.emplace(slot, task.spec->id);
  x.not_before = now + schedule_retry_delay;
  index(x);
}

bool schedule_book::task_ended(const task_id& id) {
  auto i = tasks_.find(id);
  if (i == tasks_.end())
    return false;
  auto& x = *i->second;
  tasks_.erase(i);
  x.proposed.erase(id);
  if (x.record.last_task != id)
    return false;
  x.last_task_unfinished = false;
  index(x);
  return x.due && !x.record.queued.empty();
}

void schedule_book::run_ended(const std::string& name, ended_run run) {
  if (auto i = entries_.find(name); i != entries_.end()) {
    i->second->ended.emplace_back(std::move(run));
    index(*i->second);
  }
}

void schedule_book::slot_left_out(const std::string& name, schedule_slot slot) {
  if (auto i = entries_.find(name); i != entries_.end()) {
    i->second->ended.emplace_back(std::move(slot));
    index(*i->second);
  }
}

// -- reading -------------------------------------------------------------------

const schedule_record* schedule_book::find(const std::string& name) const {
  auto i = entries_.find(name);
  return i == entries_.end() || !i->second->stored ? nullptr : &i->second->record;
}

std::vector<schedule_record> schedule_book::list() const {
  std::vector<schedule_record> result;
  for (const auto& [name, x] : entries_)
    if (x->stored)
      result.push_back(x->record);
  return result;
}

std::vector<const schedule_record*> schedule_book::with_prefix(const std::string& prefix) const {
  std::vector<const schedule_record*> result;
  for (auto i = entries_.lower_bound(prefix); i != entries_.end() && i->first.starts_with(prefix); ++i)
    if (i->second->stored)
      result.push_back(&i->second->record);
  return result;
}

caf::expected<std::vector<timestamp>> schedule_book::next_slots(const std::string& name, size_t count,
                                                                timestamp now) const {
  auto i = entries_.find(name);
  if (i == entries_.end() || !i->second->stored)
    return make_error(ec::not_found, "there is no schedule \"" + name.substr(0, max_schedule_name_bytes) + '"');
  const auto& x = *i->second;
  auto slots = slot_series::make(x.record.definition, x.record.created_at);
  if (!slots)
    return slots.error();
  std::vector<timestamp> result;
  auto after = x.record.definition.paused ? now : std::max(now, x.record.handled.value_or(now));
  for (auto slot = slots->next(after); slot && result.size() < count; slot = slots->next(*slot))
    result.push_back(*slot);
  return result;
}

} // namespace overwatch
