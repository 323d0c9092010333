#include "messages/task_history.hpp"

#include "messages/front_bytes.hpp"

#include <utility>

namespace overwatch {

namespace {

void shorten(std::string& text, size_t limit) { text.resize(front_bytes(text, limit).size()); }

template <class T>
void keep_newest(std::vector<T>& entries) {
  if (entries.size() > task_history::max_entries)
    entries.erase(entries.begin(), entries.end() - static_cast<std::ptrdiff_t>(task_history::max_entries));
}

} // namespace

void task_history::add(attempt_record x) {
  shorten(x.error.message, message_bytes);
  attempts.push_back(std::make_shared<const attempt_record>(std::move(x)));
  keep_newest(attempts);
}

attempt_record newest_attempt(const task_state& state) {
  attempt_record x;
  x.attempt = state.fence.attempt;
  x.node = state.node;
  x.worker = state.worker;
  x.queued_at = state.queued_at;
  x.started_at = state.started_at;
  if (state.status == task_status::running)
    return x;
  x.execution = state.execution;
  x.next = state.status;
  if (is_terminal(state.status))
    x.finished_at = state.finished_at;
  else if (state.started_at && state.execution)
    x.finished_at = *state.started_at + *state.execution;
  if (state.status != task_status::completed) {
    x.error = state.error;
    shorten(x.error.message, task_history::message_bytes);
  }
  return x;
}

std::vector<attempt_record> attempts_of(const task_record& task) {
  std::vector<attempt_record> result;
  if (auto past = task.spec.further.get(past_attempts))
    for (const auto& x : past->attempts)
      if (x)
        result.push_back(*x);
  if (auto newest = task.state.fence.attempt; newest > 0 && (result.empty() || result.back().attempt < newest))
    result.push_back(newest_attempt(task.state));
  keep_newest(result);
  return result;
}

// Each change leaves a time at the task or at one of its attempts.
std::vector<status_change> changes_of(const task_record& task, const std::vector<attempt_record>& attempts) {
  const auto& state = task.state;
  std::vector<status_change> result{{task.spec.created_at, task_status::pending, 0}};
  std::optional<timestamp> queued_at; // last; who takes an attempt over does not queue it again
  for (const auto& x : attempts) {
    if (x.queued_at && std::exchange(queued_at, x.queued_at) != x.queued_at)
      result.push_back({*x.queued_at, task_status::queued, 0});
    if (x.started_at)
      result.push_back({*x.started_at, task_status::running, x.attempt});
    if (x.finished_at && (x.next == task_status::retrying || x.next == task_status::pending || is_terminal(x.next)))
      result.push_back({*x.finished_at, x.next, x.attempt});
  }
  auto waited_since = attempts.empty() || (attempts.back().finished_at && !is_terminal(attempts.back().next));
  if (waited_since && state.queued_at && state.status != task_status::pending)
    result.push_back({*state.queued_at, task_status::queued, 0});
  if (result.back().status != state.status)
    result.push_back({state.finished_at.value_or(result.back().time), state.status, 0});
  keep_newest(result);
  return result;
}

} // namespace overwatch
