#include "messages/fields/tables.hpp"

#include "messages/edge.hpp"

namespace overwatch::fields {

using namespace std::chrono_literals;

namespace {

bool is_for_each_node(const schedule_definition& x) {
  return x.task.spec && x.task.spec->further.get(on_each_node).value_or(false);
}

// The flag is stored in the template.
void set_for_each_node(schedule_definition& x, bool value) {
  if (!value)
    return;
  auto spec = x.task.spec ? std::make_shared<task_spec>(*x.task.spec) : std::make_shared<task_spec>();
  spec->further.set(on_each_node, true);
  x.task.spec = std::move(spec);
}

} // namespace

void check_run_times(const schedule_definition& x, faults& out) {
  if (x.cron.empty() && x.interval == 0ms)
    out.push_back({"cron", "a schedule needs `cron` or `interval`", true});
  if (!x.cron.empty() && x.interval != 0ms)
    out.push_back({"cron", "set either `cron` or `interval`, not both"});
  if (x.starts_at && x.ends_at && *x.ends_at <= *x.starts_at)
    out.push_back({"ends_at", "must be after `starts_at`"});
}

const table<schedule_definition>& schedule_fields() {
  using schedule = schedule_definition;
  static const auto rows = {
    field<&schedule::description>("description", "Free text.").bytes(0, task_limits::description_bytes),
    field<&schedule::cron>("cron", "A cron expression with 5 fields, or 6 with seconds first.")
      .bytes(1, task_limits::label_bytes)
      .or_null(),
    field<&schedule::interval>("interval", "The time between runs.")
      .between(min_schedule_interval, max_schedule_interval)
      .or_null(),
    field<&schedule::time_zone>("time_zone", "The IANA time zone of `cron`.").bytes(1, task_limits::label_bytes),
    field<&schedule::missed>("missed", "How to handle runs that were missed while no node was running.")
      .one_of(missed_policy_names),
    field<&schedule::overlap>("overlap", "What to do if a run is due while the task of an earlier run is unfinished.")
      .one_of(overlap_policy_names),
    field<&schedule::starts_at>("starts_at", "No runs before this time.").or_null(),
    field<&schedule::ends_at>("ends_at", "No runs at or after this time.").or_null(),
    field<&schedule::paused>("paused", "A paused schedule creates no tasks. If omitted, it stays as it is.")
      .takes_null(),
    field<&schedule::task>("task", "The task that each run creates.").required().with_own_json(),
    view<is_for_each_node, set_for_each_node>(
      "each_node", "Each run creates one task on every server and edge node that matches `task.placement`."),
  };
  static const table<schedule> all{"schedule", rows, check_run_times};
  return all;
}

const table<schedule_record>& schedule_state_fields() {
  static const auto rows = {
    field<&schedule_record::name>("name", "The schedule's name."),
    field<&schedule_record::created_at>("created_at", "When it was first stored."),
    field<&schedule_record::handled>("handled", "All runs up to this time have been handled.").or_null(),
    field<&schedule_record::next>("next", "Time of the next run; null if the schedule is paused or has ended.")
      .or_null(),
    field<&schedule_record::queued>("queued", "Runs that are waiting for the task of an earlier run."),
    field<&schedule_record::last_task>("last_task", "The task of the latest run.").or_null(),
  };
  static const table<schedule_record> all{"schedule_state", rows};
  return all;
}

} // namespace overwatch::fields
