#include "actors/log/running_step_table.hpp"

#include "actors/state/log/command_replies.hpp"
#include "actors/state/values/submission_rules.hpp"

#include <algorithm>
#include <iterator>

namespace overwatch {

// The clock may have been set back.
bool running_step_table::is_valid(const entry& x, timestamp now) {
  return std::chrono::abs(now - x.reported_at) < step_limits::running_report;
}

// A worker does not withdraw a report: the stored outcome of the try ends it.
bool running_step_table::is_running(const entry& x, const task_id& id, uint32_t attempt, const partition_state& state) {
  if (x.attempt != attempt)
    return false;
  const auto stored = state.peek_step(id, x.step.name);
  return !stored || (stored->status != step_status::completed && stored->finished_at < x.step.since);
}

void running_step_table::forget_invalid(timestamp now) {
  if (std::chrono::abs(now - swept_at_) < step_limits::running_report)
    return;
  swept_at_ = now;
  const auto valid = [now](const entry& x) { return is_valid(x, now); };
  for (auto i = tasks_.begin(); i != tasks_.end();)
    i = std::any_of(i->second.begin(), i->second.end(), valid) ? std::next(i) : tasks_.erase(i);
}

failure running_step_table::report(const write_steps_request& x, const partition_state& state, timestamp now) {
  const auto task = state.tasks().peek(x.id);
  if (!task)
    return no_such_task(x.id);
  if (auto fault = check_step_writer(*task->spec, task->state, x.fence, x.limits))
    return fault;
  forget_invalid(now);
  auto& entries = tasks_[x.id];
  const auto has_ended = [&](const entry& e) {
    return !is_valid(e, now) || !is_running(e, x.id, x.fence.attempt, state);
  };
  std::erase_if(entries, has_ended);
  for (const auto& step : x.steps) {
    const auto known = std::ranges::find_if(entries, [&](const entry& e) { return e.step.name == step.name; });
    if (known != entries.end())
      known->reported_at = now;
    else if (entries.size() < step_limits::reported_names)
      entries.push_back({{step.name, now - step.execution}, x.fence.attempt, now});
  }
  std::ranges::stable_sort(entries, [](const entry& a, const entry& b) { return a.step.since < b.step.since; });
  return {};
}

void running_step_table::add_to(task_record& task, const partition_state& state, timestamp now) const {
  const auto found = task.state.status == task_status::running ? tasks_.find(task.spec.id) : tasks_.end();
  if (found == tasks_.end())
    return;
  std::vector<running_step> steps;
  for (const auto& x : found->second)
    if (is_valid(x, now) && is_running(x, task.spec.id, task.state.fence.attempt, state))
      steps.push_back(x.step);
  if (!steps.empty())
    task.spec.further.set(running_steps, steps);
}

} // namespace overwatch
