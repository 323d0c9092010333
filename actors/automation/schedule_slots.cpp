#include "actors/automation/schedule_slots.hpp"

#include "actors/state/documents/schedule_runs.hpp"
#include "actors/state/values/task_template.hpp"
#include "messages/declarations.hpp"
#include "messages/schedule_home.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

std::string slot_key(const std::string& schedule, timestamp slot) {
  return "schedule:" + schedule + ':' + std::to_string(slot.time_since_epoch().count());
}

void note_slot(schedule_record& record, schedule_slot slot) {
  auto& history = record.history;
  auto gathers = slot.how == slot_outcome::missed || slot.how == slot_outcome::skipped;
  if (gathers && !history.empty() && history.front().how == slot.how && history.front().note == slot.note) {
    history.front().time = slot.time;
    history.front().count += slot.count;
    return;
  }
  history.insert(history.begin(), std::move(slot));
  if (history.size() <= max_schedule_history)
    return;
  auto kept = kept_runs(record);
  // The oldest run that a later one has overtaken stays, so that its alert does not end while it hangs.
  const auto ended =
    std::find_if(history.begin(), history.end(), [](const auto& x) { return !x.task.is_nil() && !x.note.empty(); });
  const auto overtaken = std::find_if(history.rbegin(), std::make_reverse_iterator(ended),
                                      [](const auto& x) { return !x.task.is_nil() && x.note.empty(); });
  if (record.definition.overlap == overlap_policy::allow && overtaken.base() != ended)
    kept.push_back(overtaken->task);
  auto may_go = [&](const auto& x) { return std::find(kept.begin(), kept.end(), x.task) == kept.end(); };
  history.erase(std::next(std::find_if(history.rbegin(), history.rend(), may_go)).base());
}

schedule_slot* slot_of(schedule_record& record, const task_id& id) {
  auto i = std::find_if(record.history.begin(), record.history.end(), [&](const auto& x) { return x.task == id; });
  return i == record.history.end() ? nullptr : &*i;
}

void note_refusal(schedule_record& record, task_id id, const std::string& why) {
  if (auto* slot = slot_of(record, id)) {
    slot->how = slot_outcome::refused;
    slot->note = why;
    slot->task = {};
  }
  if (record.last_task == id)
    record.last_task = {};
}

void note_submitted(schedule_record& record, timestamp slot, const task_id& id) {
  auto waited = [&](const auto& x) { return x.time == slot && x.how == slot_outcome::waiting; };
  auto i = std::find_if(record.history.begin(), record.history.end(), waited);
  if (i != record.history.end()) {
    i->how = slot_outcome::submitted;
    i->task = id;
  } else if (slot_of(record, id) == nullptr) { // a retried change may find its run recorded
    note_slot(record, {slot, slot_outcome::submitted, false, id, 1, {}});
  }
  record.last_task = id;
}

submission task_of_slot(const schedule_record& record, timestamp slot, const task_id& id, timestamp now,
                        std::string unique_key) {
  const auto& pattern = record.definition.task;
  auto spec = task_from_template(*pattern.spec, id, {origin_kind::schedule, record.name}, now);
  spec->further.erase(home_of_schedule.number);
  spec->further.erase(undeclared_since.number);
  spec->scheduled_at = slot;
  spec->unique_key = std::move(unique_key);
  return {std::move(spec), pattern.payload};
}

bool has_unfinished_manual_run(const std::vector<schedule_slot>& history) {
  return std::ranges::any_of(history, [](const auto& x) { return x.by_hand && !x.task.is_nil() && x.note.empty(); });
}

// The template's own dependencies keep their policy.
void start_after_runs(task_spec& manual, const std::vector<schedule_slot>& history) {
  const auto has_own = !manual.depends_on.empty();
  for (const auto& x : history)
    if (!x.task.is_nil() && x.note.empty())
      manual.depends_on.push_back(x.task);
  if (!has_own && !manual.depends_on.empty())
    manual.on_dependency_failure = dependency_policy::run;
}

void set_next(schedule_record& record, const slot_series& slots) {
  record.next = is_suspended(record.definition) ? std::nullopt : slots.next(record.handled.value_or(record.created_at));
}

void take_back(schedule_record& record, timestamp now) {
  auto latest = now + longest_wait_for_clock;
  if (record.created_at > latest)
    record.created_at = now;
  if (!record.handled || *record.handled <= latest)
    return;
  auto was_made = [&](const auto& x) { return x.time == *record.handled && x.how == slot_outcome::submitted; };
  if (std::any_of(record.history.begin(), record.history.end(), was_made)) {
    auto slots = slot_series::make(record.definition, record.created_at);
    auto next = slots ? slots->next(*record.handled) : std::nullopt;
    if (next && *record.handled - now < (*next - *record.handled) / 2)
      return; // it came early, and is not due again
  }
  record.handled = now;
}

void skip_queued(schedule_record& record) {
  for (auto slot : std::exchange(record.queued, {}))
    for (auto& x : record.history)
      if (x.time == slot && x.how == slot_outcome::waiting)
        x.how = slot_outcome::skipped;
}

} // namespace overwatch
