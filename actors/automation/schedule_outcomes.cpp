#include "actors/automation/schedule_outcomes.hpp"

#include "actors/automation/schedule_slots.hpp"
#include "config/text/run_note.hpp"
#include "messages/front_bytes.hpp"
#include "messages/task_output.hpp"

#include <algorithm>

namespace overwatch {

namespace {

std::string end_of_run_output(const std::vector<log_entry>& output) {
  std::string text;
  for (const auto& entry : output)
    text.append(entry.message).append(entry.data == continued_line ? "" : "\n");
  text.erase(text.find_last_not_of('\n') + 1);
  auto first = text.size() - std::min(text.size(), max_run_output_bytes);
  while (first < text.size() && (static_cast<unsigned char>(text[first]) & 0xC0U) == 0x80U)
    ++first; // inside a UTF-8 character
  return text.substr(first);
}

bool is_failed_run(const std::string& note) {
  auto run = read_run_note(note);
  return run && run->status == name_of(task_status::failed);
}

bool has_run_outcome(const schedule_slot& x) { return !x.task.is_nil() && !x.note.empty(); }

} // namespace

ended_run ended_run_of(const task_record& task, const std::vector<log_entry>& output) {
  const auto& spec = task.spec;
  const auto& state = task.state;
  run_note note{std::string{name_of(state.status)}, execution_seconds(state)};
  if (state.status == task_status::failed) {
    note.error = front_bytes(state.error.message, max_run_error_bytes);
    note.output = end_of_run_output(output);
  } else if (state.status == task_status::cancelled) {
    note.error = front_bytes(state.cancel_reason, max_run_error_bytes);
  }
  auto by_hand = spec.unique_key.find(":hand-") != std::string::npos;
  return {spec.id, write_run_note(note), by_hand, spec.scheduled_at.value_or(spec.created_at), spec.created_at};
}

ended_run deleted_run(const task_id& id) { return {id, write_run_note({"unknown"})}; }

std::vector<task_id> unrecorded_runs(const schedule_record& record) {
  std::vector<task_id> result;
  for (auto i = record.history.rbegin(); i != record.history.rend(); ++i)
    if (!i->task.is_nil() && i->note.empty())
      result.push_back(i->task);
  return result;
}

void record_run(schedule_record& record, const ended_run& run) {
  auto& history = record.history;
  auto slot = std::find_if(history.begin(), history.end(), [&](const auto& x) { return x.task == run.id; });
  if (slot == history.end()) {
    if (run.created_at < record.created_at)
      return;
    note_slot(record, {run.slot, slot_outcome::submitted, run.by_hand, run.id, 1, {}});
    slot = history.begin();
  }
  if (has_run_outcome(*slot))
    return;
  if (is_failed_run(run.note)) {
    for (auto& earlier : history)
      if (has_run_outcome(earlier))
        earlier.note.resize(std::min(earlier.note.size(), earlier.note.find('\n')));
    if (std::any_of(history.begin(), slot, has_run_outcome)) {
      std::rotate(history.begin(), slot, std::next(slot));
      slot = history.begin();
    }
  }
  slot->note = run.note;
}

} // namespace overwatch
