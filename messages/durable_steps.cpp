#include "messages/durable_steps.hpp"

#include "messages/front_bytes.hpp"

#include <algorithm>
#include <chrono>

namespace overwatch {

namespace {

constexpr milliseconds first_step_retry{50};
constexpr milliseconds longest_step_retry{2'000};
constexpr size_t child_batch_bytes = size_t{1} << 20; // of payloads; more would delay heartbeats on a slow link

std::string step_called(const std::string& name) { return "step \"" + name + '"'; }

attempt_released suspension_at(const std::string& name) {
  return attempt_released{std::string{suspension_message} + " at " + step_called(name)};
}

void check_step_name(const char* what, const std::string& name) {
  if (name.empty() || name.size() > step_limits::name_bytes)
    throw attempt_failed{std::string{what} + " name \"" + std::string{front_bytes(name, step_limits::name_bytes)} +
                           "\" has " + std::to_string(name.size()) + " bytes; use 1 to " +
                           std::to_string(step_limits::name_bytes),
                         false};
}

std::string text_of_step_error(const std::exception_ptr& error) {
  try {
    std::rethrow_exception(error);
  } catch (const std::exception& known) {
    const std::string text = known.what();
    return text.empty() ? "an exception without a message" : std::string{front_bytes(text, task_limits::message_bytes)};
  } catch (...) {
    return "an exception that is not a std::exception";
  }
}

} // namespace

durable_steps::durable_steps(host attempt)
  : host_{std::move(attempt)}, replaying_{host_.task.further.get(rollback_of).has_value()} {}

template <class Error>
void durable_steps::interrupt(const Error& outcome) {
  const std::lock_guard lock{mutex_};
  if (!outcome_)
    outcome_ = std::make_exception_ptr(outcome);
  throw interrupted{};
}

// -- requests --------------------------------------------------------------------

// Sends at least once, also after a stop: a step that has run needs its record for the undo.
template <class Request>
step_page durable_steps::send(const std::function<caf::expected<step_page>(const Request&)>& through,
                              const Request& request) {
  if (!through)
    throw attempt_failed{"durable steps need a node, and this attempt runs without one", false};
  for (auto pause = first_step_retry;; pause = std::min(2 * pause, longest_step_retry)) {
    auto page = through(request);
    if (page)
      return std::move(*page);
    const auto why = describe(page.error());
    if (why.code == ec::invalid || why.code == ec::too_large || why.code == ec::unknown_type)
      throw attempt_failed{why.message, false};
    if (pause == first_step_retry)
      host_.log(log_level::warning, "a request for steps failed: " + why.message);
    const auto is_final = why.code == ec::conflict || why.code == ec::not_found || why.code == ec::internal;
    if (is_final || host_.wait_for(pause))
      interrupt(attempt_failed{"a request for steps failed: " + why.message});
  }
}

std::vector<step_record> durable_steps::store(std::vector<step_write> steps) {
  return send(host_.transport.write, write_steps_request{host_.task.id, host_.fence, std::move(steps)}).steps;
}

void durable_steps::load() {
  const std::lock_guard lock{load_mutex_};
  for (uint32_t after = 0; !loaded_;) {
    auto page = send(host_.transport.read, steps_request{host_.task.id, after, {}, host_.fence});
    if (replaying_ && after == 0)
      original_payload_ = std::move(page.payload);
    key_prefix_ = to_string(page.scope) + ':';
    for (auto& step : page.steps) {
      after = step.number;
      step_key key{step.kind, step.name};
      stored_[std::move(key)] = std::move(step);
    }
    loaded_ = page.steps.empty() || after >= page.total;
  }
}

// -- steps -----------------------------------------------------------------------

// Every step begins here, so none begins after an interruption or a stop.
std::string durable_steps::next_name(step_kind kind, const std::string& name) {
  if (host_.wait_for(milliseconds{0}))
    interrupt(attempt_failed{"stopped before " + step_called(name)});
  load();
  const std::lock_guard lock{mutex_};
  if (outcome_)
    throw interrupted{};
  check_step_name("step", name);
  auto unique = name;
  for (uint32_t uses = ++uses_[{kind, unique}]; uses > 1; uses = ++uses_[{kind, unique}])
    unique += '#' + std::to_string(uses);
  check_step_name("step", unique);
  return unique;
}

// Null if the attempt has to run or write the step. A replay ends there instead.
const step_record* durable_steps::find_finished(step_kind kind, const std::string& name) {
  const auto found = stored_.find({kind, name});
  if (found != stored_.end() && found->second.status != step_status::waiting)
    return &found->second;
  if (replaying_)
    interrupt(attempt_released{"the replay ends at " + step_called(name)});
  return nullptr;
}

std::string durable_steps::run(const std::string& name, const action& function, undo_action undo) {
  const auto unique = next_name(step_kind::run, name);
  const auto undo_name = undo ? unique : std::string{};
  if (undo && replaying_) {
    const std::lock_guard lock{mutex_};
    step_undos_[unique] = std::move(undo);
  }
  return run_step(unique, function, undo_name);
}

std::string durable_steps::run(const std::string& name, const action& function, const std::string& undo_name) {
  check_step_name("undo", undo_name);
  if (const std::lock_guard lock{mutex_}; named_undos_.count(undo_name) == 0)
    throw attempt_failed{"undo \"" + undo_name + "\" of " + step_called(name) + " is unknown; call define_undo first",
                         false};
  return run_step(next_name(step_kind::run, name), function, undo_name);
}

void durable_steps::define_undo(const std::string& undo_name, undo_action undo) {
  const std::lock_guard lock{mutex_};
  named_undos_[undo_name] = std::move(undo);
}

std::string durable_steps::run_step(const std::string& name, const action& function, const std::string& undo_name) {
  if (const auto* known = find_finished(step_kind::run, name)) {
    if (known->status == step_status::completed)
      return known->result;
    if (replaying_)
      throw attempt_failed{known->error};
  }
  step_write step{step_kind::run, name};
  std::exception_ptr error;
  const auto begin = std::chrono::steady_clock::now();
  try {
    auto result = function(key_prefix_ + name);
    if (result.size() > task_limits::result_bytes)
      throw attempt_failed{"the result of " + step_called(name) + " has " + std::to_string(result.size()) +
                             " bytes; at most " + std::to_string(task_limits::result_bytes) +
                             " are stored: keep it elsewhere and return its location",
                           false};
    step.result = std::move(result);
    step.undo = undo_name;
  } catch (const interrupted&) {
    throw;
  } catch (...) {
    error = std::current_exception();
    step.error = text_of_step_error(error);
  }
  step.execution = std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::steady_clock::now() - begin);
  auto stored = store({std::move(step)}).at(0);
  if (error && stored.status != step_status::completed)
    std::rethrow_exception(error);
  return std::move(stored.result);
}

step_record durable_steps::await(step_write step) {
  step.name = next_name(step.kind, step.name);
  if (const auto* known = find_finished(step.kind, step.name))
    return *known;
  auto stored = store({std::move(step)}).at(0);
  if (stored.status == step_status::waiting)
    interrupt(suspension_at(stored.name));
  return stored;
}

void durable_steps::sleep(const std::string& name, milliseconds duration) {
  step_write step{step_kind::sleep, name};
  step.duration = duration;
  await(std::move(step));
}

std::optional<std::string> durable_steps::wait_for_signal(const std::string& signal,
                                                          std::optional<milliseconds> timeout) {
  step_write step{step_kind::wait, signal};
  step.signal = signal;
  step.duration = timeout;
  auto stored = await(std::move(step));
  if (stored.status != step_status::completed)
    return std::nullopt;
  return std::move(stored.result);
}

// -- children --------------------------------------------------------------------

task_id durable_steps::start_child(const std::string& name, submission task) {
  step_write step{step_kind::child, next_name(step_kind::child, name)};
  if (const auto known = stored_.find({step.kind, step.name}); known != stored_.end())
    return known->second.child;
  find_finished(step.kind, step.name); // ends a replay
  step.task = std::move(task);
  return store({std::move(step)}).at(0).child;
}

std::vector<step_record> durable_steps::run_children(const std::string& name, std::vector<submission> tasks) {
  std::vector<step_record> children(tasks.size());
  std::vector<step_write> batch;
  std::vector<size_t> positions; // of the batch in `children`
  size_t bytes = 0;
  for (size_t i = 0; i < tasks.size(); ++i) {
    step_write step{step_kind::child, next_name(step_kind::child, name)};
    if (const auto* known = find_finished(step.kind, step.name)) {
      children[i] = *known;
    } else {
      step.await = true;
      if (stored_.count({step.kind, step.name}) == 0)
        step.task = std::move(tasks[i]);
      bytes += step.task.payload ? step.task.payload->size() : 0;
      batch.push_back(std::move(step));
      positions.push_back(i);
    }
    if (batch.empty() || (i + 1 < tasks.size() && batch.size() < step_limits::writes && bytes < child_batch_bytes))
      continue;
    auto stored = store(std::exchange(batch, {}));
    for (size_t k = 0; k < positions.size(); ++k)
      children[positions[k]] = std::move(stored.at(k));
    positions.clear();
    bytes = 0;
  }
  if (std::any_of(children.begin(), children.end(), [](const auto& x) { return x.status == step_status::waiting; }))
    interrupt(suspension_at(name));
  return children;
}

// -- attempts and rollbacks ------------------------------------------------------

void durable_steps::roll_back(const handler& function) {
  load();
  std::string replay_end = "the handler returned";
  try {
    function(*this);
  } catch (...) {
    replay_end = text_of_step_error(outcome_ ? outcome_ : std::current_exception());
  }
  outcome_ = nullptr;

  std::map<uint32_t, const step_record*, std::greater<>> newest_first;
  for (const auto& [key, step] : stored_)
    if (step.status == step_status::completed && !step.undo.empty() && !step.undone_at)
      newest_first[step.number] = &step;
  for (const auto& [number, step] : newest_first) {
    if (host_.wait_for(milliseconds{0}))
      throw attempt_failed{"stopped before the undo of " + step_called(step->name)};
    const auto closure = step_undos_.find(step->name);
    const auto& undo = closure != step_undos_.end() ? closure->second : named_undos_[step->undo];
    if (!undo)
      throw attempt_failed{"undo \"" + step->undo + "\" of " + step_called(step->name) +
                           " is not defined here, and the replay did not reach it (" + replay_end + ")"};
    undo(step->result, key_prefix_ + step->name + ":undo");
    store({step_write{step_kind::undo, step->name}});
    host_.log(log_level::info, step_called(step->name) + " is undone");
  }
}

std::string durable_steps::execute(host attempt, const handler& function) {
  durable_steps steps{std::move(attempt)};
  std::string result;
  try {
    if (steps.replaying_)
      steps.roll_back(function);
    else
      result = function(steps);
  } catch (...) {
    if (!steps.outcome_)
      throw;
  }
  if (steps.outcome_)
    std::rethrow_exception(steps.outcome_);
  return result;
}

} // namespace overwatch
