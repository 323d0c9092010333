#include "actors/edge/entry_checks.hpp"

#include "actors/seams/handler.hpp"
#include "actors/seams/notification.hpp"
#include "actors/state/documents/edge_time.hpp"
#include "messages/front_bytes.hpp"

#include <algorithm>
#include <cmath>

namespace overwatch {

namespace {

constexpr size_t max_edge_task_types = 64;
constexpr uint64_t max_output_position = uint64_t{1} << 48; // bytes
constexpr uint64_t max_output_line = (uint64_t{1} << 31) - 1;

void correct(timestamp& x, const sanitize_terms& terms) { x = corrected_time(x, terms.shift, terms.now); }

void correct(std::optional<timestamp>& x, const sanitize_terms& terms) {
  if (x)
    correct(*x, terms);
}

void bound(std::string& text) { text.resize(front_bytes(text, task_limits::message_bytes).size()); }

void bound(double& percent) { percent = std::isfinite(percent) ? std::clamp(percent, 0.0, 100.0) : 0; }

void sanitize_outcome(attempt_outcome& x, const sanitize_terms& terms) {
  if (x.kind != violation::none && x.kind != violation::timeout && x.kind != violation::lost)
    x.kind = violation::exception;
  if (x.result && x.result->size() > task_limits::result_bytes)
    x.result = nullptr;
  if (!std::isfinite(x.usage.cpu_seconds))
    x.usage.cpu_seconds = 0;
  bound(x.message);
  bound(x.progress);
  bound(x.percent);
  correct(x.started_at, terms);
}

void keep_valid_types(std::vector<std::string>& types) {
  auto is_invalid = [](const std::string& x) { return !is_task_type(x) || x == notification_type; };
  std::erase_if(types, is_invalid);
  std::ranges::sort(types);
  types.erase(std::ranges::unique(types).begin(), types.end());
  types.resize(std::min(types.size(), max_edge_task_types));
}

} // namespace

// The state machine bounds an attempt's output by the sizes that chunks state, so they must be true.
void sanitize(std::vector<output_command>& chunks, const sanitize_terms& terms) {
  for (auto& x : chunks) {
    x.limit = terms.output_limit;
    x.append = false;
    auto& chunk = x.chunk;
    output_size size;
    for (const auto& line : chunk.unpack().value_or(std::vector<log_entry>{}))
      size = {size.lines + 1, size.bytes + line.message.size() + line.data.size() + 1};
    if (size.lines == 0 || chunk.lines.size() > 2 * output_chunk::full_bytes + size.bytes)
      chunk.lines.clear();
    else
      chunk.size = size;
    for (auto* amount : {&chunk.start, &chunk.size})
      *amount = {std::min(amount->lines, max_output_line), std::min(amount->bytes, max_output_position)};
    correct(chunk.first_time, terms); // the times of the lines count from it
    correct(chunk.last_time, terms);
  }
}

void sanitize(output_batch& x, const sanitize_terms& terms) {
  sanitize(x.chunks, terms);
  x.unpack_delays();
  for (auto& outcome : x.ended.outcomes)
    sanitize_outcome(outcome, terms);
}

void sanitize(progress_batch& x, const sanitize_terms& terms) {
  x.attempts.resize(std::min(x.attempts.size(), max_edge_attempts));
  for (auto& one : x.attempts) {
    bound(one.message);
    bound(one.percent);
    one.lines.resize(std::min(one.lines.size(), attempt_report::max_lines));
    for (auto& line : one.lines) {
      line.level = std::min(line.level, log_level::error);
      bound(line.message);
      if (line.data.size() > task_limits::message_bytes)
        line.data.clear();
      correct(line.time, terms);
    }
  }
}

// The gateway checks the task itself.
void sanitize(edge_run_request& x, const sanitize_terms& terms) {
  sanitize(x.output, terms);
  if (!x.task)
    return;
  auto& [spec, state, payload, result] = *x.task;
  correct(spec.created_at, terms);
  for (auto* time : {&spec.scheduled_at, &state.queued_at, &state.started_at, &state.finished_at})
    correct(*time, terms);
  if (state.snapshot_until)
    state.snapshot_until = shifted_time(*state.snapshot_until, terms.shift);
}

void sanitize(edge_inventory& x) {
  keep_valid_types(x.task_types);
  x.hooked_types = {}; // only the node itself goes by them
  x.slots = std::min<uint32_t>(x.slots, max_edge_attempts);
  if (!std::isfinite(x.cpus))
    x.cpus = 0;
}

} // namespace overwatch
