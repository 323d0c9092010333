#include "actors/health/schedule_alerts.hpp"

#include "actors/health/alert_text.hpp"
#include "config/text/run_note.hpp"
#include "messages/codec.hpp"
#include "messages/schedule.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

/// Neither member is set if the history allows no conclusion.
struct schedule_verdict {
  std::optional<schedule_alerts::problem> problem{};
  bool succeeded = false;
};

schedule_verdict overrun_verdict(const schedule_slot& run) {
  return {{{"a run was still unfinished when the next one was due", run.time, run.task}}};
}

schedule_verdict unstarted_verdict(const schedule_slot& x) {
  if (x.how == slot_outcome::refused)
    return {{{"a run could not be submitted: " + x.note, x.time}}};
  return {{{x.count == 1 ? "a run was missed" : std::to_string(x.count) + " runs were missed", x.time}}};
}

// The newest outcome decides. An overrun counts until its run has completed or failed; a failure outranks it.
schedule_verdict verdict_of(const schedule_record& x) {
  schedule_verdict overrun;
  auto is_behind = false; // a newer slot was skipped or waits
  size_t unfinished = 0;
  for (const auto& slot : x.history) {
    if (slot.how == slot_outcome::skipped || slot.how == slot_outcome::waiting) {
      is_behind = true;
      continue;
    }
    if (slot.how != slot_outcome::submitted) // an older release may have left many runs without an outcome
      return unfinished <= 1 && !overrun.problem ? unstarted_verdict(slot) : overrun;
    auto run = read_run_note(slot.note);
    if (run && run->status == name_of(task_status::failed))
      return {{{"a run failed: " + run->error, slot.time, slot.task, run->output}}};
    if (!run || run->status == name_of(task_status::cancelled)) {
      if (is_behind && !overrun.problem && !slot.by_hand && (run || slot.task == x.last_task))
        overrun = overrun_verdict(slot);
      unfinished += run ? 0 : 1;
    } else if (!(slot.by_hand && is_behind)) { // a manual run does not end another run's overrun
      overrun.succeeded = !overrun.problem && run->status == name_of(task_status::completed);
      break;
    }
    is_behind = is_behind && slot.by_hand;
  }
  return overrun;
}

const kept_alert* alert_of_schedule(const alert_book& alerts, const std::string& name) {
  for (const auto* x : alerts.of_resource(std::string{schedule_resource_type}, name))
    if (is_schedule_alert(x->record))
      return x;
  return nullptr;
}

void report_schedule(const std::string& name, const std::string& problem, alert_book& alerts, timestamp now) {
  resource_state state;
  state.resource_type = schedule_resource_type;
  state.resource_id = name;
  state.status = problem.empty() ? health_status::healthy : health_status::unhealthy;
  state.checked_at = now;
  state.problem = problem;
  resource_terms terms;
  terms.group = title_of(state.resource_type, name);
  alerts.see(state, terms, now);
}

/// False: too many alerts are open.
bool raise_for_schedule(const std::string& name, const schedule_alerts::problem& x, alert_book& alerts, timestamp now) {
  auto message = title_of(std::string{schedule_resource_type}, name) + ": " + x.text;
  if (const auto* known = alert_of_schedule(alerts, name)) {
    auto is_same = known->record.reading.time == x.slot && known->record.message == message;
    if (is_same && (known->is_open() ? known->seen == health_status::unhealthy : known->memory.dismissed))
      return true;
    if (known->memory.dismissed) // a person resolved it for an earlier run
      alerts.edit(known->record.id).memory.dismissed = false;
  }
  report_schedule(name, x.text, alerts, now);
  const auto* raised = alert_of_schedule(alerts, name);
  if (raised == nullptr || !raised->is_open())
    return false;
  auto& record = alerts.edit(raised->record.id).record;
  record.message = std::move(message);
  record.reading.time = x.slot;
  record.reading.note = x.output;
  auto line = std::find_if(record.story.rbegin(), record.story.rend(),
                           [](const auto& entry) { return entry.step == alert_step::raised; });
  if (line != record.story.rend())
    line->task = x.task;
  return true;
}

} // namespace

task_id run_of(const alert_record& x) {
  auto line =
    std::find_if(x.story.rbegin(), x.story.rend(), [](const auto& entry) { return entry.step == alert_step::raised; });
  return line == x.story.rend() ? task_id{} : line->task;
}

bool schedule_alerts::set(const std::string& name, const std::string* document) {
  changed_.insert(name);
  if (document == nullptr) {
    schedules_.erase(name);
    return true;
  }
  auto& known = schedules_[name];
  schedule_record record;
  if (!decode(*document, record) || !record.definition.task.spec)
    return false;
  known.tags = record.definition.task.spec->tags;
  auto verdict = verdict_of(record);
  if (verdict.problem || verdict.succeeded)
    known.to_resolve = verdict.succeeded;
  if (verdict.problem)
    known.to_raise = std::move(verdict.problem);
  return true;
}

void schedule_alerts::look(alert_book& alerts, timestamp now) {
  if (std::exchange(first_look_, false)) // their schedules may have been removed under another leader
    for (const auto& id : alerts.active())
      if (const auto& record = alerts.find(id)->record; is_schedule_alert(record))
        changed_.insert(record.resource_id);
  for (const auto& name : std::exchange(changed_, {}))
    update(name, alerts, now);
}

void schedule_alerts::update(const std::string& name, alert_book& alerts, timestamp now) {
  auto end = [&](const std::string& why) {
    if (const auto* x = alert_of_schedule(alerts, name); x != nullptr && x->is_open())
      alerts.forget(std::string{schedule_resource_type}, name, why, now);
  };
  auto found = schedules_.find(name);
  if (found == schedules_.end()) {
    end("the schedule was removed");
    return;
  }
  auto& known = found->second;
  auto problem = std::exchange(known.to_raise, std::nullopt);
  if (std::find(known.tags.begin(), known.tags.end(), no_alert_tag) != known.tags.end()) {
    end("the schedule's alerts were turned off");
  } else if (problem) {
    if (!raise_for_schedule(name, *problem, alerts, now) && !known.to_resolve)
      known.to_raise = std::move(problem); // until there is room
    if (known.to_raise || known.to_resolve)
      changed_.insert(name);
  } else if (std::exchange(known.to_resolve, false)) {
    report_schedule(name, {}, alerts, now);
  }
}

std::vector<std::string> schedule_alerts::tags_of(const std::string& name) const {
  auto found = schedules_.find(name);
  return found == schedules_.end() ? std::vector<std::string>{} : found->second.tags;
}

} // namespace overwatch
