#include "actors/front/edge_run_checks.hpp"

#include "actors/state/documents/edge_documents.hpp"
#include "actors/state/documents/edge_run.hpp"
#include "actors/state/documents/edge_time.hpp"
#include "actors/state/values/submission_rules.hpp"
#include "messages/front_bytes.hpp"
#include "messages/task_history.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <optional>
#include <utility>

namespace overwatch {

namespace {

constexpr size_t max_run_chunk_bytes = 2 * output_chunk::full_bytes;
constexpr uint64_t max_run_output_offset = uint64_t{1} << 48U;
constexpr auto farthest_run_deadline = std::chrono::hours{24 * 3660};

std::optional<timestamp> run_time(std::optional<timestamp> x, timestamp latest) {
  return x ? std::optional{corrected_time(*x, {}, latest)} : std::nullopt;
}

std::optional<std::chrono::microseconds> run_duration(std::optional<std::chrono::microseconds> x) {
  return x ? std::optional{std::clamp<std::chrono::microseconds>(*x, {}, task_limits::max_timeout)} : std::nullopt;
}

double run_number(double x, double highest) { return std::isnan(x) ? 0 : std::clamp(x, 0.0, highest); }

task_error run_error(const task_error& x) {
  return {static_cast<size_t>(x.kind) < violation_names.size() ? x.kind : violation::exception,
          std::string{front_bytes(x.message, task_limits::message_bytes)}};
}

// Copies the harmless fields, so that a field that is added later is dropped.
task_spec spec_of_run(const std::string& node, const task_spec& x, timestamp now) {
  task_spec spec;
  spec.id = x.id;
  spec.name = x.name;
  spec.description = x.description;
  spec.task_type = x.task_type;
  spec.subsystem = x.subsystem;
  spec.importance = x.importance;
  spec.tags = x.tags;
  spec.assigned_to = x.assigned_to;
  spec.context = x.context;
  spec.scheduled_at = run_time(x.scheduled_at, now);
  spec.deadline = run_time(x.deadline, now + farthest_run_deadline);
  spec.timeout = x.timeout;
  spec.retry = x.retry;
  spec.resources = x.resources;
  if (holds_cluster_name(spec))
    spec.resources.exclusive.clear();
  spec.snapshot.files = x.snapshot.files;
  spec.keep_snapshot = x.keep_snapshot;
  spec.origin = {x.origin.kind, std::string{front_bytes(x.origin.id, task_limits::label_bytes)}};
  spec.created_at = corrected_time(x.created_at, {}, now);
  spec.placement.node = node;
  return spec;
}

task_state state_of_run(const task_spec& spec, const task_state& x, timestamp now) {
  task_state state;
  state.status = x.status;
  state.fence.attempt = std::min(x.fence.attempt, task_limits::max_attempts);
  state.failures = std::min(x.failures, state.fence.attempt);
  state.finished_at = run_time(x.finished_at, now).value_or(now);
  state.started_at = run_time(x.started_at, *state.finished_at);
  state.queued_at = run_time(x.queued_at, *state.finished_at);
  state.execution = run_duration(x.execution);
  state.percent = run_number(x.percent, 100);
  state.message = front_bytes(x.message, task_limits::message_bytes);
  state.node = spec.placement.node;
  state.worker = front_bytes(x.worker, task_limits::label_bytes);
  state.usage = x.usage;
  state.usage.cpu_seconds = run_number(x.usage.cpu_seconds, 1e12);
  if (x.rollback == rollback_status::done || x.rollback == rollback_status::failed)
    state.rollback = x.rollback;
  state.rollback_message = front_bytes(x.rollback_message, task_limits::message_bytes);
  if (x.status != task_status::completed)
    state.error = run_error(x.error);
  else if (spec.keep_snapshot.count() > 0)
    state.snapshot_until = run_time(x.snapshot_until, now + spec.keep_snapshot);
  if (x.status == task_status::failed && state.error.kind == violation::none)
    state.error.kind = violation::exception;
  if (x.status == task_status::cancelled) {
    state.cancel_requested = true;
    state.cancel_reason = front_bytes(x.cancel_reason, task_limits::message_bytes);
  }
  return state;
}

task_history history_of_run(const task_history& reported, const task_state& state) {
  task_history history;
  for (const auto& one : reported.attempts) {
    auto before = history.attempts.empty() ? 0 : history.attempts.back()->attempt;
    if (!one || one->attempt <= before || one->attempt > state.fence.attempt)
      continue;
    auto x = *one;
    x.node = state.node;
    x.worker = front_bytes(one->worker, task_limits::label_bytes);
    x.queued_at = run_time(x.queued_at, *state.finished_at);
    x.started_at = run_time(x.started_at, *state.finished_at);
    x.finished_at = run_time(x.finished_at, *state.finished_at).value_or(*state.finished_at);
    x.execution = run_duration(x.execution);
    x.error = run_error(x.error);
    if (x.next == task_status::running || static_cast<size_t>(x.next) >= task_status_names.size())
      x.next = x.attempt == state.fence.attempt ? state.status : task_status::retrying;
    history.add(std::move(x));
  }
  return history;
}

} // namespace

caf::expected<import_command> checked_run(const std::string& node, task_record task, const std::set<std::string>& types,
                                          timestamp now) {
  if (node.empty())
    return make_error(ec::invalid, "is missing", "/node");
  if (!is_edge_run_id(task.spec.id))
    return make_error(ec::invalid, to_string(task.spec.id) + " is not a version 7 UUID of the control partition",
                      "/id");
  if (!is_terminal(task.state.status))
    return make_error(ec::invalid, "an edge node can report only finished tasks", "/status");
  if (auto kind = task.spec.origin.kind; kind != origin_kind::schedule && kind != origin_kind::alert)
    return make_error(ec::invalid, "an edge node can report only scheduled runs and repairs", "/origin");
  if (auto fault = check_text("/result", task.result, task_limits::result_bytes))
    return make_error(fault);
  auto spec = std::make_shared<task_spec>(spec_of_run(node, task.spec, now));
  import_command result;
  result.task = {spec, std::make_shared<const std::string>(std::move(task.payload))};
  if (auto fault = check_submission(result.task, {spec->task_type}, {"/"})) // the node has its own snapshot roots
    return make_error(fault);
  if (!types.contains(spec->task_type)) { // each new type would stay in the counters and metrics
    spec->context["task_type"] = front_bytes(spec->task_type, task_limits::type_bytes);
    spec->task_type = unknown_run_type;
  }
  result.state = state_of_run(*spec, task.state, now);
  spec->further.set(imported_at, now);
  if (auto history = task.spec.further.get(past_attempts))
    spec->further.set(past_attempts, history_of_run(*history, result.state));
  if (!task.result.empty())
    result.result = std::make_shared<const std::string>(std::move(task.result));
  return result;
}

caf::expected<std::vector<command>> checked_run_output(const task_id& id, std::vector<output_command> output,
                                                       uint64_t limit, timestamp now) {
  if (output.size() > max_run_chunks)
    return make_error(ec::invalid,
                      "has " + std::to_string(output.size()) + " chunks; at most " + std::to_string(max_run_chunks) +
                        " are allowed",
                      "/output");
  std::vector<command> result;
  for (auto& x : output) {
    auto& chunk = x.chunk;
    if (x.id != id)
      return make_error(ec::invalid, "has chunks of task " + to_string(x.id) + " in a report of " + to_string(id),
                        "/output");
    if (std::max<uint64_t>({chunk.lines.size(), chunk.size.bytes, chunk.size.lines}) > max_run_chunk_bytes ||
        std::max(chunk.start.lines, chunk.start.bytes) > max_run_output_offset)
      return make_error(ec::invalid, "has a chunk whose size or position is out of range", "/output");
    x.limit = limit;
    x.append = false; // otherwise a repeated chunk would be stored again
    chunk.first_time = corrected_time(chunk.first_time, {}, now);
    chunk.last_time = corrected_time(chunk.last_time, {}, now);
    result.emplace_back(std::move(x));
  }
  return result;
}

} // namespace overwatch
