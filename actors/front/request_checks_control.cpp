#include "actors/front/request_checks.hpp"

#include "actors/state/values/described_checks.hpp"
#include "actors/state/values/field_checker.hpp"
#include "actors/state/values/submission_rules.hpp"
#include "messages/fields/tables.hpp"
#include "messages/heartbeat.hpp"
#include "messages/worker_identity.hpp"

/// The checks of requests about limits, gates, schedules, rules, monitors, alerts, access keys and nodes. The owners of
/// these definitions evaluate their meaning, such as a cron expression.
namespace overwatch {

namespace {

constexpr milliseconds one_year = std::chrono::hours{24 * 366};
constexpr std::array<std::string_view, 2> alert_action_names{"acknowledge", "resolve"};
constexpr std::array<std::string_view, 2> rollout_action_names{"cancel", "resume"};

field_checker made_by(const std::string& by) { return field_checker{}.text("/by", by, task_limits::label_bytes); }

failure check_monitor_definition(const monitor_definition& x) {
  return field_checker{}
    .part({}, check_fields(fields::monitor_fields(), x))
    .require(x.repair.task.spec || x.repair.task_json.empty(), "/repair/task",
             "is missing: set task, not only task_json")
    .part("/repair/task", check_template(x.repair.task, x.repair.task_json));
}

failure check_rule_definition(const rule_definition& x) {
  return field_checker{}.part({}, check_fields(fields::rule_fields(), x)).json_object("/task", x.task_json);
}

failure check_pushed_metric(pushed_metric x) {
  if (x.metric == ping_fail || x.metric == ping_exit)
    x.unit.clear(); // it has the run's output, which the health manager bounds
  return field_checker{}
    .part({}, check_fields(fields::pushed_value_fields(), x))
    .part("/limits", x.limits ? check_fields(fields::threshold_fields(), *x.limits) : failure{});
}

// A node reports what it measured, so only what would be unreadable is refused.
failure check_reported_resource(const resource_state& x) {
  auto check = [](const metric_reading& reading) -> failure {
    return field_checker{}
      .named("/status", reading.status, health_status_names)
      .named("/limits/side", reading.limits.side, comparison_names)
      .time("/time", reading.time);
  };
  return field_checker{}
    .named("/status", x.status, health_status_names)
    .time("/checked_at", x.checked_at)
    .each("/readings", x.readings, check);
}

} // namespace

failure check_request(const limits_request& x) {
  return field_checker{}.count("/limit", x.limit, 1, max_listed_limits);
}
failure check_request(const change_limit_request& x) { return check_limit_change(x); }

failure check_request(const pause_tenant_request& x) {
  return field_checker{}
    .require(!x.fairness_key.empty(), "/fairness_key", "is empty: name the fairness key of the tenant's tasks")
    .text("/fairness_key", x.fairness_key, task_limits::label_bytes);
}

failure check_request(const retire_version_request& x) {
  return field_checker{}.require(is_worker_version(x.version), "/version",
                                 "is not a valid version: use " + std::string{worker_version_rule});
}

failure check_request(const declare_request& x) {
  const auto& declared = x.declared;
  if (identity_of(x.worker).declarations.empty())
    return {ec::invalid, "/worker", "is not the id of a worker with declarations: register over HTTP"};
  field_checker checker;
  for (const auto& [task_type, constraints] : declared.types)
    checker.part("/declarations/types/" + task_type.substr(0, task_limits::type_bytes),
                 check_fields(fields::type_constraint_fields(), constraints));
  if (!declared.schedules)
    return checker;
  for (const auto& [name, definition] : *declared.schedules) {
    const auto at = "/declarations/schedules/" + name.substr(0, task_limits::name_bytes);
    checker
      .require(!declared.app.empty() && name.starts_with(declared.app + '.'), at,
               "the name must begin with that of the worker's app and a dot")
      .require(definition.task.spec != nullptr, at + "/task", "is missing: specify the task to submit on each run")
      .part(at, check_request(put_schedule_request{name, definition}));
  }
  return checker;
}

failure check_request(const drain_worker_request& x) {
  return field_checker{}
    .require(!x.name.empty(), "/name", "is empty: specify a name that `overwatch workers` lists")
    .text("/name", x.name, worker_limits::name_bytes);
}

// CAF cannot forward an infinity, not even in a condition that is not in use.
failure check_request(const set_gate_request& x) {
  const auto definition = x.definition.value_or(gate_definition{});
  return field_checker{}
    .part({}, check_fields(fields::gate_fields(), definition))
    .finite("/closes_while/threshold", definition.closes_while.threshold)
    .finite("/closes_while/margin", definition.closes_while.margin)
    .part({}, check_fields(fields::gate_switch_fields(), x));
}

failure check_request(const put_schedule_request& x) {
  return field_checker{}
    .part({}, check_fields(fields::schedule_fields(), x.definition))
    .part("/task", check_template(x.definition.task, x.definition.task_json));
}

failure check_request(const control_schedule_request& x) {
  return field_checker{}.named("/action", x.action, schedule_action_names);
}

failure check_request(const put_rule_request& x) { return check_rule_definition(x.definition); }
failure check_request(const test_rule_request& x) {
  return x.definition ? check_rule_definition(*x.definition) : failure{};
}

failure check_request(const put_monitor_request& x) {
  return made_by(x.by).part({}, check_monitor_definition(x.definition));
}
failure check_request(const try_monitor_request& x) { return check_monitor_definition(x.definition); }
failure check_request(const remove_monitor_request& x) { return made_by(x.by); }

failure check_request(const push_metrics_request& x) {
  return field_checker{}.each("/metrics", x.metrics, check_pushed_metric);
}

failure check_request(const ping_request& x) {
  return field_checker{}.named("/kind", x.kind, ping_kind_names).finite("/latency_ms", x.latency_ms);
}

failure check_request(const watch_report& x) {
  return field_checker{}.each("/resources", x.resources, check_reported_resource);
}

failure check_request(const series_request& x) {
  return field_checker{}.time("/from", x.from).time("/to", x.to).duration("/step", x.step, {}, 100 * one_year);
}

failure check_request(const series_parts_request& x) { return check_request(x.query); }

failure check_request(const alerts_request& x) { return field_checker{}.named("/state", x.states, alert_state_names); }

failure check_request(const change_alert_request& x) {
  return made_by(x.by)
    .named("/action", x.action, alert_action_names)
    .text("/reason", x.reason, task_limits::message_bytes);
}

failure check_request(const resolve_alert_request& x) {
  return made_by(x.by).text("/reason", x.reason, task_limits::message_bytes);
}

failure check_request(const put_receiver_request& x) {
  return made_by(x.by).part({}, check_fields(fields::receiver_change_fields(), x));
}

failure check_request(const test_receiver_request& x) {
  return check_fields(fields::receiver_change_fields(), {x.name, x.kind, x.options});
}

failure check_request(const put_silence_request& x) { return check_fields(fields::silence_fields(), x.what); }

failure check_request(const remove_silence_request& x) { return made_by(x.by); }

failure check_request(const create_access_key_request& x) {
  return made_by(x.key.by)
    .named("/role", x.key.role, access_role_names)
    .time("/created_at", x.key.created_at)
    .time("/expires_at", x.key.expires_at);
}

failure check_request(const revoke_access_key_request& x) { return made_by(x.by); }
failure check_request(const set_access_mode_request& x) {
  return made_by(x.by).named("/mode", x.mode, access_mode_names);
}

failure check_request(const create_rollout_request& x) {
  return made_by(x.by).part("/task", check_template(x.definition.task));
}
failure check_request(const control_rollout_request& x) {
  return made_by(x.by).named("/action", x.action, rollout_action_names);
}

failure check_request(const drain_node_request& x) { return field_checker{}.duration("/limit", x.limit, {}, one_year); }

} // namespace overwatch
