#include "actors/automation/schedule_outcomes.hpp"

#include "actors/automation/schedule_slots.hpp"
#include "actors/automation/schedule_targets.hpp"
#include "actors/state/documents/edge_documents.hpp"
#include "actors/state/documents/edge_run.hpp"
#include "actors/state/documents/run_retry.hpp"
#include "config/text/run_note.hpp"
#include "messages/front_bytes.hpp"
#include "messages/retry.hpp"
#include "messages/task_output.hpp"

#include <algorithm>
#include <map>
#include <ranges>
#include <string_view>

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

constexpr std::string_view before_run_node = "node ";

std::string with_run_node(const std::string& note, const std::string& node) {
  auto run = read_run_note(note);
  if (!run || node.empty() || run->status == name_of(task_status::completed))
    return note;
  run->error = std::string{before_run_node} + node + ": " + run->error;
  return write_run_note(*run);
}

/// Empty unless it is a failure that names its node.
std::string failed_node_of(const schedule_slot& x) {
  auto run = read_run_note(x.note);
  if (!run || run->status != name_of(task_status::failed) || !run->error.starts_with(before_run_node))
    return {};
  return run->error.substr(before_run_node.size(), run->error.find(": ") - before_run_node.size());
}

/// The failures behind such an entry raise no alert.
bool hides_failures(const std::string& note) {
  auto run = read_run_note(note);
  return run && run->status != name_of(task_status::failed) && run->status != name_of(task_status::cancelled);
}

auto end_of_standing_failures(std::vector<schedule_slot>& history) {
  return std::ranges::find_if(history, [](const auto& x) { return hides_failures(x.note); });
}

// Puts the run behind the newest standing failure of each other node, and in front of all other failures.
void record_node_success(std::vector<schedule_slot>& history, std::vector<schedule_slot>::iterator slot,
                         const ended_run& run) {
  std::map<std::string, task_id> standing;
  auto has_failure = false;
  std::for_each(history.begin(), end_of_standing_failures(history), [&](const auto& x) {
    has_failure = has_failure || is_failed_run(x.note);
    if (auto node = failed_node_of(x); !node.empty() && node != run.node && standing.size() < max_standing_failures)
      standing.emplace(std::move(node), x.task);
  });
  slot->note = run.note;
  if (!has_failure)
    return;
  std::rotate(history.begin(), slot, std::next(slot));
  std::ranges::stable_partition(history, [&](const auto& x) {
    return std::any_of(standing.begin(), standing.end(), [&](const auto& y) { return y.second == x.task; });
  });
}

void record_retry(schedule_record& record, const ended_run& retry) {
  const auto runs = retryable_runs(record);
  if (std::ranges::find(runs, retry.retry_of) == runs.end() || slot_of(record, retry.id) != nullptr)
    return;
  auto slot = *slot_of(record, retry.retry_of);
  slot.time += std::chrono::microseconds{1}; // the history of an edge node is sorted by time
  slot.task = retry.id;
  slot.note = retry.note;
  note_slot(record, std::move(slot));
  auto& history = record.history;
  if (runs_on_each_node(record.definition)) {
    history.front().note.clear();
    record_node_success(history, history.begin(), retry);
    return;
  }
  std::rotate(history.begin(), std::next(history.begin()),
              std::ranges::find_if(history, [&](const auto& x) { return x.task == retry.retry_of; }));
}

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
  auto by_hand = spec.unique_key.contains(":hand-");
  auto slot = spec.scheduled_at.value_or(spec.created_at);
  return {spec.id,
          write_run_note(note),
          by_hand,
          slot,
          spec.created_at,
          spec.placement.node,
          is_edge_run(spec, state),
          !completed_retry_of(task).is_nil(),
          {},
          spec.further.get(retried_run).has_value()};
}

task_id completed_retry_of(const task_record& run) {
  const auto link = run.spec.further.get(retried_by).value_or(retry_link{});
  const auto counts = !schedule_of(run.spec).empty() && run.state.status != task_status::completed;
  return counts && link.status == task_status::completed ? link.id : task_id{};
}

schedule_retry schedule_retry_of(const task_record& run, const task_record& retry) {
  schedule_retry result{schedule_of(run.spec), ended_run_of(retry, {})};
  result.run.node = run.spec.placement.node;
  result.run.retry_of = run.spec.id;
  return result;
}

ended_run deleted_run(const task_id& id) { return {id, write_run_note({"unknown"})}; }

std::vector<task_id> unrecorded_runs(const schedule_record& record) {
  std::vector<task_id> result;
  for (const auto& slot : std::views::reverse(record.history))
    if (!slot.task.is_nil() && slot.note.empty())
      result.push_back(slot.task);
  return result;
}

std::vector<task_id> retryable_runs(const schedule_record& record) {
  std::vector<task_id> result;
  if (runs_on_each_node(record.definition)) {
    for (const auto& x : standing_failures(record))
      result.push_back(x.id);
    return result;
  }
  for (const auto& x : record.history) {
    if (!has_run_outcome(x))
      continue;
    if (!hides_failures(x.note))
      result.push_back(x.task);
    if (hides_failures(x.note) || is_failed_run(x.note)) // a cancelled run leaves the failure before it in force
      break;
  }
  return result;
}

void record_run(schedule_record& record, const ended_run& run) {
  if (!run.retry_of.is_nil())
    return record_retry(record, run);
  auto& history = record.history;
  auto slot = std::ranges::find_if(history, [&](const auto& x) { return x.task == run.id; });
  if (slot == history.end()) {
    if (run.is_retry || run.created_at < record.created_at)
      return;
    note_slot(record, {run.slot, slot_outcome::submitted, run.by_hand, run.id, 1, {}});
    slot = history.begin();
  }
  if (has_run_outcome(*slot))
    return;
  if (run.reported && !needs_cluster(*record.definition.task.spec)) // otherwise it decides about overlap
    record.last_task = run.id;
  const auto is_per_node = runs_on_each_node(record.definition);
  if (is_per_node && hides_failures(run.note)) {
    record_node_success(history, slot, run);
    return;
  }
  if (is_failed_run(run.note)) {
    for (auto& earlier : history)
      if (has_run_outcome(earlier))
        earlier.note.resize(std::min(earlier.note.size(), earlier.note.find('\n')));
    if (std::any_of(history.begin(), slot, has_run_outcome)) {
      std::rotate(history.begin(), slot, std::next(slot));
      slot = history.begin();
    }
  }
  slot->note = is_per_node ? with_run_node(run.note, run.node) : run.note;
}

std::vector<ended_run> standing_failures(const schedule_record& record) {
  std::vector<ended_run> result;
  for (const auto& x : record.history) {
    if (hides_failures(x.note))
      break;
    const auto node = failed_node_of(x);
    if (node.empty() || std::ranges::any_of(result, [&](const auto& y) { return y.node == node; }))
      continue;
    auto run = *read_run_note(x.note);
    run.error.erase(0, before_run_node.size() + node.size() + 2);
    result.push_back({x.task, write_run_note(run), x.by_hand, x.time, record.created_at, node});
  }
  return result;
}

void release_failures(schedule_record& record, const std::function<bool(const std::string& node)>& is_target) {
  auto& history = record.history;
  if (auto last = end_of_standing_failures(history); last != history.end())
    std::stable_partition(history.begin(), std::next(last), [&](const auto& x) {
      auto node = failed_node_of(x);
      return node.empty() || is_target(node);
    });
}

} // namespace overwatch
