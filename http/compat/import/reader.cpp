#include "http/compat/import/reader.hpp"

#include "http/compat/import/id.hpp"

#include <algorithm>

namespace overwatch::http {

namespace {

constexpr size_t lines_kept = 100;
constexpr size_t log_bytes = 1024 * 1024;

constexpr std::array<std::string_view, 6> foreign_levels{"debug", "info", "warning", "error", "warn", "critical"};
constexpr std::array<log_level, 6> meant_levels{log_level::debug, log_level::info,    log_level::warning,
                                                log_level::error, log_level::warning, log_level::error};

log_level level_of(const foreign_object& x) {
  const auto* value = x.find("level");
  auto at = x.in().at.child("level");
  size_t position = 1;
  if (value != nullptr)
    find_name({*value, at, x.in().errors}, foreign_levels.data(), foreign_levels.size(), position);
  return meant_levels[position];
}

log_entry read_foreign_line(const input& in) {
  foreign_object x{in};
  log_entry out;
  out.time = x.time("timestamp").value_or(x.time("time").value_or(timestamp{}));
  out.level = level_of(x);
  out.message = x.text("message", task_limits::message_bytes);
  auto data = x.find("data") != nullptr ? "data" : "context";
  out.data = x.json_text(data, log_bytes - task_limits::message_bytes);
  if (out.data == "{}")
    out.data.clear();
  return out;
}

void read_foreign_log(const foreign_object& x, std::vector<log_entry>& out) {
  const auto* value = x.find("logs");
  if (value == nullptr)
    return;
  const auto* list = value->if_array();
  if (list == nullptr) {
    x.refuse("logs", "an array of log lines");
    return;
  }
  auto at = x.in().at.child("logs");
  for (size_t i = 0; i < list->size(); ++i)
    out.push_back(read_foreign_line({(*list)[i], at.child(i), x.in().errors}));
  std::stable_sort(out.begin(), out.end(), [](const log_entry& a, const log_entry& b) { return a.time < b.time; });
  size_t bytes = 0;
  size_t kept = 0;
  for (auto line = out.rbegin(); line != out.rend() && kept < lines_kept; ++line, ++kept)
    if ((bytes += line->message.size() + line->data.size()) > log_bytes)
      break;
  out.erase(out.begin(), out.end() - static_cast<std::ptrdiff_t>(kept));
  uint64_t sequence = 0;
  for (auto& line : out)
    line.sequence = ++sequence;
}

// The earliest time that is known of it.
timestamp begin_of(const import_draft& x, timestamp now) {
  auto out = std::min({x.state.started_at.value_or(now), x.state.finished_at.value_or(now), now});
  return x.log.empty() || x.log.front().time == timestamp{} ? out : std::min(out, x.log.front().time);
}

// What a system does not say of a task that had ended follows from the rest.
void complete_outcome(import_draft& x, timestamp now) {
  auto& state = x.state;
  if (!state.finished_at) {
    auto start = state.started_at.value_or(x.spec.created_at);
    state.finished_at = std::min(now, start + state.execution.value_or(std::chrono::microseconds{0}));
  }
  if (!state.started_at && state.execution)
    state.started_at = std::max(x.spec.created_at, *state.finished_at - *state.execution);
  if (state.started_at && !state.execution && *state.finished_at >= *state.started_at)
    state.execution = *state.finished_at - *state.started_at;
  if (state.started_at && state.fence.attempt == 0)
    state.fence.attempt = 1;
  if (!state.queued_at)
    state.queued_at = x.spec.created_at;
  if (state.status == task_status::completed)
    state.percent = 100;
  if (state.status == task_status::failed) {
    state.failures = std::max(state.fence.attempt, 1U);
    if (state.error.kind == violation::none)
      state.error.kind = violation::exception;
  } else {
    state.error = {};
  }
}

} // namespace

std::optional<import_source> source_of(const json::value& x) {
  const auto* object = x.if_object();
  if (object == nullptr)
    return std::nullopt;
  if (object->contains("problem_id"))
    return import_source::executor;
  if (const auto* task = object->if_contains("task"); task != nullptr && task->is_object())
    return import_source::heady;
  if (object->contains("task_type") && object->contains("id"))
    return import_source::overwatch;
  return std::nullopt;
}

std::optional<imported_task> read_imported_task(const input& in, import_source from, timestamp now) {
  constexpr std::array readers{read_heady_task, read_executor_task, read_overwatch_task};
  auto before = in.errors.count();
  foreign_object object{in};
  import_draft x;
  x.spec.created_at = {};
  if (auto id = object.text("id", task_limits::label_bytes); !id.empty())
    x.spec.id = imported_id(id);
  else
    object.miss("id");
  read_foreign_log(object, x.log);
  readers[static_cast<size_t>(from)](object, x);
  if (object.find("status") == nullptr)
    object.miss("status");
  if (in.errors.count() != before)
    return std::nullopt;
  if (x.spec.created_at == timestamp{})
    x.spec.created_at = begin_of(x, now);
  if (is_terminal(x.state.status))
    complete_outcome(x, now);
  else
    x.state = {}; // it begins anew
  for (auto& line : x.log)
    line.attempt = x.state.fence.attempt;
  submission task{std::make_shared<task_spec>(std::move(x.spec)), std::make_shared<std::string>(std::move(x.payload))};
  return imported_task{std::move(task), std::move(x.state), std::move(x.result), std::move(x.log)};
}

} // namespace overwatch::http
