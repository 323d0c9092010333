#include "actors/front/request_checks.hpp"

#include "actors/state/field_checker.hpp"
#include "actors/state/submission_rules.hpp"

/// The checks of requests about limits, gates, schedules, rules, monitors, alerts, access keys and nodes. The owners of
/// these definitions evaluate their meaning, such as a cron expression.
namespace overwatch {

namespace {

constexpr milliseconds one_year = std::chrono::hours{24 * 366};
constexpr milliseconds longest_monitor_interval = std::chrono::hours{24 * 32};
constexpr std::array<std::string_view, 2> alert_action_names{"acknowledge", "resolve"};
constexpr std::array<std::string_view, 2> rollout_action_names{"cancel", "resume"};

field_checker made_by(const std::string& by) { return field_checker{}.text("/by", by, task_limits::label_bytes); }

failure check_metric_limits(const metric_limits& x) {
  return field_checker{}
    .named("/side", x.side, comparison_names)
    .finite("/warning", x.warning)
    .finite("/critical", x.critical)
    .finite("/clear", x.clear)
    .duration("/for", x.lasting, {}, std::chrono::hours{24});
}

failure check_monitor_definition(const monitor_definition& x) {
  return field_checker{}
    .named("/kind", x.kind, monitor_kind_names)
    .duration("/interval", x.interval, {}, longest_monitor_interval)
    .duration("/timeout", x.timeout, {}, std::chrono::hours{24})
    .each("/limits", x.limits, [](const metric_rule& rule) { return check_metric_limits(rule.limits); })
    .require(x.repair.task.spec || x.repair.task_json.empty(), "/repair/task",
             "is missing: set task, not only task_json")
    .part("/repair/task", check_template(x.repair.task, x.repair.task_json));
}

failure check_rule_definition(const rule_definition& x) {
  return field_checker{}
    .named("/on", x.on, event_kind_names)
    .duration("/for", x.holds_for, {}, task_limits::max_timeout)
    .duration("/cooldown", x.cooldown, {}, task_limits::max_timeout)
    .json_object("/task", x.task_json);
}

failure check_pushed_metric(const pushed_metric& x) {
  return field_checker{}
    .finite("/value", x.value)
    .time("/time", x.time)
    .part("/limits", x.limits ? check_metric_limits(*x.limits) : failure{});
}

failure check_receiver_size(const std::string& kind, const std::map<std::string, std::string>& options) {
  size_t bytes = 0;
  for (const auto& [name, value] : options)
    bytes += name.size() + value.size();
  return field_checker{}
    .text("/kind", kind, max_receiver_name_bytes)
    .require(options.size() <= max_receiver_options && bytes <= max_receiver_option_bytes, "/options",
             "may have at most " + std::to_string(max_receiver_options) + " entries and " +
               std::to_string(max_receiver_option_bytes) + " bytes");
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

failure check_request(const set_gate_request& x) {
  if (!x.definition)
    return {};
  const auto& condition = x.definition->closes_while;
  return field_checker{}
    .named("/kind", x.definition->kind, gate_kind_names)
    .named("/closes_while/side", condition.side, comparison_names)
    .finite("/closes_while/threshold", condition.threshold)
    .finite("/closes_while/margin", condition.margin);
}

failure check_request(const put_schedule_request& x) {
  const auto& schedule = x.definition;
  return field_checker{}
    .text("/description", schedule.description, task_limits::description_bytes)
    .text("/cron", schedule.cron, task_limits::label_bytes)
    .named("/missed", schedule.missed, missed_policy_names)
    .named("/overlap", schedule.overlap, overlap_policy_names)
    .time("/starts_at", schedule.starts_at)
    .time("/ends_at", schedule.ends_at)
    .part("/task", check_template(schedule.task, schedule.task_json));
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
  return made_by(x.by).part({}, check_receiver_size(x.kind, x.options));
}

failure check_request(const test_receiver_request& x) { return check_receiver_size(x.kind, x.options); }

failure check_request(const put_silence_request& x) {
  return made_by(x.what.by).time("/starts_at", x.what.starts_at).time("/ends_at", x.what.ends_at);
}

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
