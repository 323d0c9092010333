#include "actors/front/task_import.hpp"

#include "actors/front/gateway_requests.hpp"
#include "actors/front/request_checks.hpp"
#include "actors/seams/handler.hpp"
#include "actors/state/values/field_checker.hpp"
#include "actors/state/values/submission_rules.hpp"

#include <algorithm>
#include <cmath>
#include <tuple>

namespace overwatch {

namespace {

constexpr std::chrono::seconds longest_execution{10'000'000'000};
constexpr size_t log_bytes = 1024 * 1024;

failure check_outcome(const imported_task& x) {
  const auto& state = x.state;
  if (static_cast<size_t>(state.status) >= task_status_names.size() ||
      static_cast<size_t>(state.error.kind) >= violation_names.size())
    return {ec::invalid, "/status", "is not a known status"};
  if (!std::isfinite(state.percent))
    return {ec::invalid, "/progress", "must be a number from 0 to 100"};
  for (const auto& [field, text, limit] : {std::tuple{"/message", &state.message, task_limits::message_bytes},
                                           {"/error", &state.error.message, task_limits::message_bytes},
                                           {"/reason", &state.cancel_reason, task_limits::message_bytes},
                                           {"/worker", &state.worker, worker_limits::id_bytes},
                                           {"/result", &x.result, task_limits::result_bytes}})
    if (auto fault = check_text(field, *text, limit))
      return fault;
  if (x.log.size() > keys::log_slots)
    return {ec::invalid, "/log",
            "has " + std::to_string(x.log.size()) + " lines; at most " + std::to_string(keys::log_slots) +
              " are stored: send the newest ones"};
  if (auto bytes = size_of_log(x.log); bytes > log_bytes)
    return {ec::invalid, "/log",
            "has " + std::to_string(bytes) + " bytes; at most " + std::to_string(log_bytes) + " are allowed"};
  return field_checker{}
    .time("/queued_at", state.queued_at)
    .time("/started_at", state.started_at)
    .time("/finished_at", state.finished_at)
    .duration("/execution_time", state.execution.value_or(std::chrono::microseconds{0}), {}, longest_execution)
    .json("/result", x.result)
    .each("/log", x.log, check_log_entry)
    .part({}, check_new_task(x.task));
}

// What another system cannot know of a task here is as if it had never been.
task_state state_of(const imported_task& x, timestamp now) {
  task_state state;
  state.status = x.state.status;
  if (!is_terminal(state.status))
    return state;
  state.finished_at = std::min(x.state.finished_at.value_or(now), now); // it would be kept until a later time
  state.started_at = x.state.started_at;
  state.queued_at = x.state.queued_at;
  state.percent = std::clamp(x.state.percent, 0.0, 100.0);
  state.message = x.state.message;
  state.worker = x.state.worker;
  state.execution = x.state.execution;
  state.fence.attempt = state.started_at || !x.log.empty() ? 1 : 0;
  if (state.status == task_status::cancelled) {
    state.cancel_requested = true;
    state.cancel_reason = x.state.cancel_reason;
  }
  if (state.status == task_status::failed) {
    state.error = x.state.error;
    if (state.error.kind == violation::none)
      state.error.kind = violation::exception;
    state.failures = state.fence.attempt;
  }
  return state;
}

} // namespace

failure task_import::check(const imported_task& x) const {
  if (!x.task.spec || x.task.spec->id.is_nil())
    return {ec::invalid, "/id", "is missing: derive one from the old id, so that the import is idempotent"};
  const auto& type = x.task.spec->task_type;
  auto ended = is_terminal(x.state.status);
  if (ended && !is_task_type(type))
    return {ec::invalid, "/task_type",
            "\"" + type.substr(0, task_limits::type_bytes) +
              "\" is not a valid task type: use 1 to 64 characters of a-z, 0-9, '_', '.', '-'"};
  if (auto fault = check_outcome(x))
    return fault;
  // Nobody has to run what has ended.
  return ended ? check_submission(x.task, {type}, gateway_.options.snapshot_roots) : gateway_.check_task(x.task);
}

answer<import_reply> task_import::import(import_request x) {
  if (x.tasks.empty() || x.tasks.size() > max_imported_tasks)
    co_return make_error(ec::invalid,
                         std::to_string(x.tasks.size()) + " tasks; one request takes 1 to " +
                           std::to_string(max_imported_tasks),
                         "/tasks");
  const auto is_known = [this](const auto& one) { return is_terminal(one.state.status) || gateway_.knows(one.task); };
  if (!std::ranges::all_of(x.tasks, is_known))
    co_await gateway_.read_declared_types();
  auto time = gateway_.options.clock();
  import_reply reply;
  std::vector<command> commands;
  std::vector<size_t> places;
  for (auto& one : x.tasks) {
    auto& receipt = reply.receipts.emplace_back();
    if (one.task.spec)
      receipt.id = one.task.spec->id;
    if ((receipt.error = check(one)))
      continue;
    import_command command;
    command.state = state_of(one, time);
    auto spec = std::make_shared<task_spec>(*one.task.spec);
    spec->workflow = {};
    remove_task_links(*spec);
    if (spec->created_at == timestamp{})
      spec->created_at = command.state.finished_at.value_or(time);
    if (is_terminal(command.state.status))
      spec->further.set(imported_at, time);
    command.task = {std::move(spec), std::move(one.task.payload)};
    if (!one.result.empty() && is_terminal(command.state.status))
      command.result = std::make_shared<const std::string>(std::move(one.result));
    command.log = std::move(one.log);
    for (size_t i = 0; i < command.log.size(); ++i) {
      command.log[i].attempt = command.state.fence.attempt;
      command.log[i].sequence = keys::sequence_of_line(command.log[i].attempt, i + 1);
    }
    commands.emplace_back(std::move(command));
    places.push_back(reply.receipts.size() - 1);
  }
  if (commands.empty())
    co_return reply;
  const auto stored = co_await intake_.propose_all(std::move(commands), places.size(), is_batch({places.size(), 0}));
  for (size_t i = 0; i < places.size(); ++i)
    reply.receipts[places[i]] = {stored.results[i].id, stored.results[i].existing, stored.results[i].error};
  co_return reply;
}

} // namespace overwatch
