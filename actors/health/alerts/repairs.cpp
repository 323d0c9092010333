#include "actors/health/alerts/repairs.hpp"

#include "actors/health/alerts/alert_text.hpp"
#include "actors/health/checks/confirmation.hpp"
#include "actors/health/checks/edge_rules.hpp"
#include "actors/state/values/task_template.hpp"
#include "actors/state/values/unwanted_run.hpp"
#include "messages/snapshot_scope.hpp"

#include <algorithm>

namespace overwatch {

namespace {

constexpr auto an_hour = std::chrono::hours{1};
constexpr milliseconds keep_to_undo{600'000}; // beyond the check

submission repair_task(const submission& plan, const kept_alert& alert, const monitor_definition& monitor,
                       const task_id& id, timestamp now) {
  const auto& record = alert.record;
  auto spec = task_from_template(*plan.spec, id, {origin_kind::alert, to_string(record.id)}, now);
  spec->unique_key = unique_key_of_repair(id); // that of the plan would be taken after the first one
  spec->context["alert"] = to_string(record.id);
  spec->context["resource"] = cut(title_of(record.resource_type, record.resource_id), task_limits::label_bytes);
  if (const auto fixed = fixed_node_of(monitor); spec->placement.empty())
    spec->placement.node = fixed.empty() ? record.node : fixed;
  if (has_snapshot_scope(*spec))
    spec->keep_snapshot =
      std::max(spec->keep_snapshot, monitor.repair.check_after + recovery_delay(monitor) + keep_to_undo);
  return {std::move(spec), plan.payload};
}

/// A warning means that the resource still works, and so does a certificate that expires soon.
bool is_repairable_failure(const kept_alert& x) {
  return (x.seen == health_status::unhealthy || x.seen == health_status::critical) &&
         !is_advance_warning(x.record.metric) && x.record.metric != report_age_metric;
}

} // namespace

repairs::actions repairs::take_due(alert_book& alerts, timestamp now, const alert_filter& is_left_alone,
                                   const alert_filter& is_unobserved) const {
  actions result;
  for (const auto& id : std::set<task_id>{alerts.active()}) {
    const auto* x = alerts.find(id);
    const auto is_known = !is_unobserved || !is_unobserved(*x);
    if (const auto& all = x->memory.repairs; !all.empty() && !all.back().ended_at && !(is_known && may_start(*x, now)))
      result.unwanted.push_back(all.back().task);
    const auto* monitor = monitors_.find(x->record.monitor);
    if (!x->is_open() || !monitor || !monitor->repair.task.spec || (is_left_alone && is_left_alone(*x)))
      continue;
    if (!x->memory.repairs.empty() && !x->memory.repairs.back().judged)
      judge(alerts, id, *monitor, now, result);
    if (is_known && may_begin(alerts, *x, now))
      begin(alerts, id, *monitor, now, result);
  }
  return result;
}

// The task counts as ended from the start: the cluster can neither ask for it nor cancel it.
void repairs::take_from_edge(alert_book& alerts, const std::string& node, const edge_repair_step& x,
                             timestamp time) const {
  auto candidates = alerts.of_resource(x.resource_type, x.resource_id);
  auto found = std::find_if(candidates.begin(), candidates.end(), [&](const kept_alert* one) {
    const auto* monitor = monitors_.find(one->record.monitor);
    return one->is_open() && one->record.node == node && one->record.metric == x.metric && monitor != nullptr &&
           repairs_on_edge(*monitor, node);
  });
  if (found == candidates.end() || x.step < alert_step::repair || x.step > alert_step::gave_up)
    return;
  const auto id = (*found)->record.id;
  auto& alert = alerts.edit(id);
  auto& memory = alert.memory;
  memory.id_on_edge = x.alert;
  alert.tell(x.step, time, x.text, {}, x.task);
  if (x.step == alert_step::repair)
    memory.repairs = {{x.task, time, time, false, false}};
  else if (!memory.repairs.empty())
    memory.repairs.back().judged = true;
  if (x.step == alert_step::gave_up) {
    memory.gave_up = true;
    alert.record.changed_at = time;
  }
  if (x.step == alert_step::repaired && !memory.gave_up && time - alert.record.started_at < repair_patience)
    memory.owed.clear(); // online, the repair would have suppressed every notification
  alerts.settle(id, time);
}

void repairs::judge(alert_book& alerts, const task_id& id, const monitor_definition& monitor, timestamp now,
                    actions& out) const {
  const auto& plan = monitor.repair;
  const auto& x = *alerts.find(id);
  const auto last = x.memory.repairs.back();
  if (!last.ended_at || now - *last.ended_at < plan.check_after + recovery_delay(monitor))
    return;
  // A heartbeat has no check to wait for, and a failed repair gives no reason to wait for the next report.
  auto awaits_news = last.completed || x.record.resource_type != name_of(monitor_kind::heartbeat);
  if (awaits_news && !x.is_known_since(*last.ended_at, now))
    return;
  if (x.seen == health_status::no_data)
    return; // it may have helped
  if (x.seen != health_status::healthy && silences_.covering(x.record, now))
    return; // the resource may be down on purpose
  auto& alert = alerts.edit(id);
  alert.memory.repairs.back().judged = true;
  if (x.seen == health_status::healthy) {
    alert.tell(alert_step::repaired, now, "the resource recovered after the repair", {}, last.task);
    alerts.settle(id, now);
    return;
  }
  auto can_undo = last.completed && has_snapshot_scope(*plan.task.spec);
  alert.tell(alert_step::not_repaired, now,
             can_undo ? "the repair did not resolve the alert; rolling back its changes"
                      : "the repair did not resolve the alert",
             {}, last.task);
  if (can_undo)
    out.rollbacks.push_back(last.task);
}

bool repairs::is_wanted(const kept_alert& x, timestamp now) const {
  const auto* monitor = monitors_.find(x.record.monitor);
  if (!x.is_open() || !monitor || !monitor->repair.task.spec || monitor->paused || silences_.covering(x.record, now))
    return false;
  return !x.seen || is_repairable_failure(x); // a new leader leaves a repair alone until it has a report
}

void repairs::withdrawn(alert_book& alerts, const task_id& task, timestamp now) {
  for (const auto& id : alerts.alerts_of_task(task)) {
    auto& alert = alerts.edit(id);
    auto& all = alert.memory.repairs;
    all.erase(std::remove_if(all.begin(), all.end(), [&](const auto& x) { return x.task == task; }), all.end());
    alert.tell(alert_step::not_repaired, now, "the repair was cancelled before it started", {}, task);
    alerts.settle(id, now);
  }
}

bool repairs::may_begin(const alert_book& alerts, const kept_alert& x, timestamp now) const {
  const auto& record = x.record;
  if (!x.seen || !is_wanted(x, now) || record.state != alert_state::open || x.memory.gave_up ||
      holds_.depends_on_bad(x, now))
    return false;
  auto others = alerts.of_resource(record.resource_type, record.resource_id);
  return std::none_of(others.begin(), others.end(), [](const auto* other) {
    const auto& all = other->memory.repairs;
    return other->is_open() && !all.empty() && !all.back().judged;
  });
}

void repairs::begin(alert_book& alerts, const task_id& id, const monitor_definition& monitor, timestamp now,
                    actions& out) const {
  const auto& before = alerts.find(id)->record;
  std::set<task_id> lately; // an alert has those of the one before it
  for (const auto* other : alerts.of_resource(before.resource_type, before.resource_id))
    for (const auto& repair : other->memory.repairs)
      if (now - repair.started_at < an_hour)
        lately.insert(repair.task);
  auto& alert = alerts.edit(id);
  auto& memory = alert.memory;
  if (lately.size() >= monitor.repair.most_per_hour) {
    memory.gave_up = true;
    alert.record.changed_at = now;
    alert.tell(alert_step::gave_up, now,
               std::to_string(lately.size()) + (lately.size() == 1 ? " repair" : " repairs") +
                 " within an hour did not fix the problem; manual action is needed");
    return;
  }
  auto& past = memory.repairs;
  past.erase(std::remove_if(past.begin(), past.end(), [&](const auto& x) { return now - x.started_at >= an_hour; }),
             past.end());
  auto task = repair_task(monitor.repair.task, alert, monitor, ids_(now), now);
  alert.node_changed = false;
  past.push_back({task.spec->id, now, std::nullopt, false, false});
  alert.tell(alert_step::repair, now, task.spec->name, {}, task.spec->id);
  out.tasks.push_back(std::move(task));
  out.alerts.insert(id);
}

} // namespace overwatch
