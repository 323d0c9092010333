#include "actors/automation/app_schedules.hpp"

#include "messages/schedule_home.hpp"

namespace overwatch {

bool belongs_to_app(const schedule_record& x) {
  const auto& spec = x.definition.task.spec;
  if (!spec || !x.name.contains('.'))
    return false;
  const auto mark = spec->context.find(app_context_name);
  return mark != spec->context.end() && mark->second == app_in_name(x.name);
}

std::string content_of(schedule_definition x) {
  x.paused = false;
  x.task_json.clear();
  if (x.task.spec) {
    auto spec = std::make_shared<task_spec>(*x.task.spec);
    if (spec->deadline)
      *spec->deadline -= spec->created_at.time_since_epoch();
    spec->created_at = {};
    spec->further.erase(home_of_schedule.number);
    spec->further.erase(undeclared_since.number);
    x.task.spec = std::move(spec);
  }
  return encode(x);
}

void set_undeclared_time(schedule_definition& x, std::optional<timestamp> since) {
  if (!x.task.spec || undeclared_time_of(x) == since)
    return;
  auto spec = std::make_shared<task_spec>(*x.task.spec);
  if (since)
    spec->further.set(undeclared_since, *since);
  else
    spec->further.erase(undeclared_since.number);
  x.task.spec = std::move(spec);
}

// A worker that keeps its schedules itself compares the description too, so it saves this one again.
schedule_definition as_undeclared(const schedule_record& x, timestamp now) {
  auto definition = x.definition;
  definition.description = "No longer declared in the code of the app " + app_in_name(x.name) + '.';
  set_undeclared_time(definition, now);
  return definition;
}

} // namespace overwatch
