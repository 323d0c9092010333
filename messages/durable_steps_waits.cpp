#include "messages/durable_steps.hpp"

#include <algorithm>
#include <cstdlib>

/// The steps that suspend a task: sleeps, signals and children.
namespace overwatch {

namespace {

constexpr size_t child_batch_bytes = size_t{1} << 20;         // of payloads; more would delay heartbeats on a slow link
constexpr size_t child_batch_steps = step_limits::writes - 1; // `store` may add a mark

// What the replay of a rollback gets for a step that had not ended.
step_record skipped_step(const step_write& x) {
  step_record step;
  step.kind = x.kind;
  step.name = x.name;
  step.status = step_status::cancelled;
  return step;
}

// The step that ended first, or the end if all are waiting.
auto earliest_step(const std::vector<step_record>& steps) {
  const auto ended = [](const step_record& x) { return x.finished_at.value_or(timestamp::max()); };
  const auto first = std::ranges::min_element(steps, [&](const auto& x, const auto& y) { return ended(x) < ended(y); });
  return first->status == step_status::waiting ? steps.end() : first;
}

} // namespace

step_record durable_steps::await(step_write step) {
  step.name = next_name(step.kind, step.name);
  return await_named(std::move(step));
}

step_record durable_steps::await_named(step_write step) {
  const auto* known = find_finished(step.kind, step.name);
  if (known == nullptr && replaying_)
    return skipped_step(step);
  step_record stored;
  if (known != nullptr)
    stored = *known;
  else
    stored = store({std::move(step)}).at(0);
  if (stored.status == step_status::waiting)
    suspend_at(stored.name);
  observe(stored);
  return stored;
}

void durable_steps::sleep(const std::string& name, milliseconds duration) {
  step_write step{step_kind::sleep, name};
  step.duration = duration;
  await(std::move(step));
}

uint32_t durable_steps::next_position(const std::string& signal) {
  const std::lock_guard lock{mutex_};
  return delivered_[signal] + 1;
}

std::optional<std::string> durable_steps::wait_for_signal(const std::string& signal,
                                                          std::optional<milliseconds> timeout) {
  step_write step{step_kind::wait, signal};
  step.signal = signal;
  step.duration = timeout;
  step.position = next_position(signal);
  auto stored = await(std::move(step));
  if (stored.status != step_status::completed && timeout) // without one, only the replay of a rollback gets no signal
    return std::nullopt;
  return std::move(stored.result);
}

// -- races -----------------------------------------------------------------------

step_write durable_steps::write_of_event(const std::string& race, size_t index, const step_event& event) {
  step_write step{event.kind, race + '[' + std::to_string(index) + ']'};
  step.duration = event.duration;
  if (event.kind == step_kind::wait) {
    step.signal = event.name;
    step.position = next_position(event.name);
  } else if (event.kind == step_kind::child) {
    const std::lock_guard lock{mutex_};
    const auto started = children_.find(event.name);
    if (started == children_.end())
      throw attempt_failed{
        "step \"" + race + "\" waits for task " + event.name + ", which start_child has not returned", false};
    step.name = started->second;
    step.await = true;
    step.group = ++groups_;
  }
  return step;
}

// A mark stores the winner. Until the handler moves past it, nothing of the race is final, so a retry runs it again.
first_event durable_steps::wait_for_first(const std::string& name, const std::vector<step_event>& events) {
  if (events.empty() || events.size() > step_limits::waits)
    throw attempt_failed{"step \"" + name + "\" waits for " + std::to_string(events.size()) + " events; use 1 to " +
                           std::to_string(step_limits::waits),
                         false};
  const auto race = next_name(step_kind::mark, name);
  std::vector<step_write> writes;
  for (size_t i = 0; i < events.size(); ++i)
    writes.push_back(write_of_event(race, i, events[i]));
  if (const auto* mark = find_finished(step_kind::mark, race)) {
    const size_t winner = std::strtoul(mark->result.c_str(), nullptr, 10);
    const auto is_stored = [this](const step_write& x) {
      return x.kind == step_kind::child || stored_.contains({x.kind, x.name});
    };
    if (winner >= writes.size() || !is_stored(writes[winner]))
      throw attempt_failed{"step \"" + race + "\" was won by event " + mark->result +
                             ", which has changed since; restore its list of events",
                           false};
    observe(*mark);
    for (const auto& x : writes)
      if (const auto loser = stored_.find({x.kind, x.name}); loser != stored_.end() && x.kind != step_kind::child &&
                                                             &x != &writes[winner] &&
                                                             loser->second.status == step_status::cancelled)
        observe(loser->second);
    return {winner, await_named(writes[winner])};
  }
  if (replaying_)
    return {0, skipped_step(writes.front())};
  const auto records = store(writes);
  const auto first = earliest_step(records);
  if (first == records.end())
    suspend_at(race);
  const auto winner = static_cast<size_t>(first - records.begin());
  std::vector<step_write> endings{{step_kind::mark, race, std::to_string(winner)}};
  for (size_t i = 0; i < writes.size(); ++i)
    if (writes[i].kind != step_kind::child)
      endings.emplace_back(writes[i]).operation = i == winner ? step_operation::update : step_operation::abandon;
  for (auto& x : endings)
    x.is_final = false;
  for (const auto& x : store(std::move(endings)))
    observe(x);
  if (first->kind == step_kind::child)
    observe(*first);
  return {winner, *first};
}

// -- children --------------------------------------------------------------------

void durable_steps::set_child_options(step_write& step, const child_options& options) const {
  if (!options.undo_with_parent)
    return;
  step.undo = name_of(step_kind::child);
}

task_id durable_steps::start_child(const std::string& name, submission task) {
  return start_child(name, std::move(task), {});
}

task_id durable_steps::start_child(const std::string& name, submission task, const child_options& options) {
  const auto unique = next_name(step_kind::child, name);
  task_id id;
  if (const auto known = stored_.find({step_kind::child, unique}); known != stored_.end()) {
    id = known->second.child;
  } else if (find_finished(step_kind::child, unique) == nullptr && !replaying_) {
    step_write step{step_kind::child, unique};
    step.task = std::move(task);
    set_child_options(step, options);
    id = store({std::move(step)}).at(0).child;
  }
  const std::lock_guard lock{mutex_};
  children_[to_string(id)] = unique;
  return id;
}

void durable_steps::cancel_child(const task_id& id) {
  step_write step{step_kind::child};
  {
    const std::lock_guard lock{mutex_};
    if (outcome_)
      throw interrupted{};
    const auto started = children_.find(to_string(id));
    if (started == children_.end())
      throw attempt_failed{"cancel_child got task " + to_string(id) + ", which start_child has not returned", false};
    step.name = started->second;
  }
  if (replaying_ || find_finished(step.kind, step.name) != nullptr)
    return;
  move_past_outcomes();
  step.operation = step_operation::cancel;
  step.is_final = true;
  store({std::move(step)});
}

std::vector<step_record> durable_steps::run_children(const std::string& name, std::vector<submission> tasks) {
  return run_children(name, std::move(tasks), {});
}

std::vector<step_record> durable_steps::run_children(const std::string& name, std::vector<submission> tasks,
                                                     const child_options& options) {
  std::vector<step_record> children(tasks.size());
  std::vector<step_write> batch;
  std::vector<size_t> positions; // of the batch in `children`
  size_t bytes = 0;
  const auto group = [this] {
    const std::lock_guard lock{mutex_};
    return ++groups_;
  }();
  for (size_t i = 0; i < tasks.size(); ++i) {
    step_write step{step_kind::child, next_name(step_kind::child, name, i > 0)};
    if (const auto* known = find_finished(step.kind, step.name)) {
      children[i] = *known;
    } else if (replaying_) {
      children[i] = skipped_step(step);
    } else {
      step.await = true;
      step.group = group;
      set_child_options(step, options);
      if (!stored_.contains({step.kind, step.name}))
        step.task = std::move(tasks[i]);
      bytes += step.task.payload ? step.task.payload->size() : 0;
      batch.push_back(std::move(step));
      positions.push_back(i);
    }
    if (batch.empty() || (i + 1 < tasks.size() && batch.size() < child_batch_steps && bytes < child_batch_bytes))
      continue;
    auto stored = store(std::exchange(batch, {}));
    for (size_t k = 0; k < positions.size(); ++k)
      children[positions[k]] = std::move(stored.at(k));
    positions.clear();
    bytes = 0;
  }
  if (std::ranges::any_of(children, [](const auto& x) { return x.status == step_status::waiting; }))
    suspend_at(name);
  for (const auto& child : children)
    observe(child);
  return children;
}

} // namespace overwatch
