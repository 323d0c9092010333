#include "actors/events/task_log.hpp"

#include "actors/events/task_events.hpp"
#include "actors/state/values/wait_reason.hpp"
#include "config/log/log.hpp"

#include <cstdio>

namespace overwatch {

namespace {

std::string_view sentence_of(const task_change& change) {
  switch (change.kind) {
  case change_kind::created:
    return "task accepted";
  case change_kind::queued:
    return "task queued";
  case change_kind::started:
    return "attempt started";
  case change_kind::cancelling:
    return "attempt cancelling";
  case change_kind::retrying:
    return "attempt failed and will be retried";
  case change_kind::removed:
    return "task deleted";
  case change_kind::parked:
    return wait_of(change.state).cause == wait_cause::held ? "task held" : "task waiting";
  case change_kind::patched:
    return "task changed";
  case change_kind::approved:
    return "task approved";
  case change_kind::rollback:
    return "rollback";
  case change_kind::ended:
    break;
  }
  switch (change.state.status) {
  case task_status::completed:
    return "task completed";
  case task_status::failed:
    return "task failed";
  default:
    return "task cancelled";
  }
}

// `first` is the cursor of the first event that tells of the change; the line has that of the last one.
void log_change(const task_change& change, const event_cursor& first) {
  auto failed = change.kind == change_kind::ended && change.state.status == task_status::failed;
  auto held = change.kind == change_kind::parked && wait_of(change.state).cause == wait_cause::held;
  auto level = failed || held || change.kind == change_kind::retrying ? severity::warning : severity::debug;
  if (!log_enabled(level))
    return;
  const auto& spec = *change.spec;
  log_fields fields{{"task", to_string(spec.id)}, {"attempt", change.state.fence.attempt}, {"type", spec.task_type}};
  std::vector<std::string> names;
  names.reserve(spec.context.size());
  for (const auto& [key, value] : spec.context) {
    names.push_back("context." + key);
    fields.emplace_back(names.back(), value);
  }
  if (auto events = count_events_of(change); events > 0)
    fields.emplace_back("cursor", to_string(event_cursor{first.partition, first.index, first.number + events - 1}));
  if (auto seconds = execution_seconds(change.state);
      seconds && (change.kind == change_kind::ended || change.kind == change_kind::retrying)) {
    char text[32];
    std::snprintf(text, sizeof(text), "%.6f", *seconds);
    fields.emplace_back("execution_time", text);
    fields.back().bare = true;
  }
  if (change.kind == change_kind::parked)
    fields.emplace_back("waits_for", change.state.waits_for);
  if (change.kind == change_kind::rollback || change.state.rollback != rollback_status::none) {
    fields.emplace_back("rollback", name_of(change.state.rollback));
    fields.emplace_back("rollback_message", change.state.rollback_message);
  }
  if (level == severity::warning) {
    fields.emplace_back("violation", name_of(change.state.error.kind));
    fields.emplace_back("reason", change.state.error.message);
  }
  log_line(level, "scheduler", sentence_of(change), fields);
}

} // namespace

void log_changes(const applied_entry& entry) {
  event_cursor next{entry.partition, entry.index, 0};
  for (const auto& change : entry.changes) {
    log_change(change, next);
    next.number += count_events_of(change);
  }
}

} // namespace overwatch
