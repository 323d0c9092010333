#include "tests/http/fake_control.hpp"

#include <algorithm>

namespace overwatch::fake {

// -- monitors ------------------------------------------------------------------

caf::result<monitors_reply> monitors(fake_node& node, const monitors_request& x) {
  monitors_reply reply;
  for (const auto& [name, monitor] : node.monitors)
    if (x.name.empty() || x.name == name)
      reply.monitors.push_back(monitor);
  return reply;
}

caf::result<monitor_record> put_monitor(fake_node& node, const put_monitor_request& x) {
  if (node.refusal)
    return make_error(node.refusal);
  auto& monitor = node.monitors[without_guard(x.name)];
  monitor.name = without_guard(x.name);
  monitor.definition = x.definition;
  monitor.by = x.by;
  monitor.created_at = now();
  return monitor;
}

caf::result<monitor_record> remove_monitor(fake_node& node, const remove_monitor_request& x) {
  auto found = node.monitors.find(x.name);
  if (found == node.monitors.end())
    return make_error(ec::not_found, "no monitor has this name");
  auto out = found->second;
  node.monitors.erase(found);
  node.removers.push_back(x.by);
  return out;
}

caf::result<resources_state_reply> push_metrics(fake_node& node, const push_metrics_request& x) {
  if (node.refusal)
    return make_error(node.refusal);
  node.pushed.insert(node.pushed.end(), x.metrics.begin(), x.metrics.end());
  return resources_state_reply{node.seen};
}

caf::result<resources_state_reply> ping(fake_node& node, const ping_request& x) {
  if (node.refusal)
    return make_error(node.refusal);
  node.pings.push_back(x);
  return resources_state_reply{node.seen};
}

caf::result<pings_reply> pings(fake_node& node, const pings_request&) {
  pings_reply reply;
  for (const auto& x : node.pings)
    reply.pings.insert(reply.pings.begin(), ping_record{now(), x.kind, x.run, x.exit_code, std::nullopt, x.output});
  return reply;
}

caf::result<watch_orders> report_watch(fake_node&, const watch_report& x) {
  return watch_orders{x.orders, false, false, {}};
}

caf::result<resources_state_reply> try_monitor(fake_node& node, const try_monitor_request& x) {
  node.tried_monitors.push_back(x);
  if (node.refusal)
    return make_error(node.refusal);
  return resources_state_reply{node.seen};
}

caf::result<series_reply> series(fake_node&, const series_request& x) {
  if (x.resource_id == "slow")
    return make_error(ec::timed_out, "the history does not respond");
  series_reply reply;
  reply.unit = "%";
  reply.step = x.step;
  reply.points = {{x.from, 2, 1, 2, 3, 2, 3, 3}};
  return reply;
}

// -- alerts --------------------------------------------------------------------

caf::result<alert_page> alerts(fake_node& node, const alerts_request& x) {
  node.alert_lists.push_back(x);
  alert_page page;
  for (auto i = node.alerts.rbegin(); i != node.alerts.rend(); ++i) {
    const auto& alert = i->second;
    const bool is_open = alert.state != alert_state::resolved;
    page.open += is_open ? 1 : 0;
    const bool wanted =
      x.states.empty() ? is_open : std::find(x.states.begin(), x.states.end(), alert.state) != x.states.end();
    if (!wanted || (x.before && !(alert.id < *x.before)))
      continue;
    if (page.alerts.size() < x.limit)
      page.alerts.push_back(alert);
    else if (!page.next)
      page.next = page.alerts.back().id;
  }
  return page;
}

caf::result<alert_record> get_alert(fake_node& node, const alert_request& x) {
  auto found = node.alerts.find(x.id);
  if (found == node.alerts.end())
    return make_error(ec::not_found, "no alert has this id");
  return found->second;
}

caf::result<alert_record> change_alert(fake_node& node, const change_alert_request& x) {
  node.alert_changes.push_back(x);
  auto found = node.alerts.find(x.id);
  if (found == node.alerts.end())
    return make_error(ec::not_found, "no alert has this id");
  auto& alert = found->second;
  if (alert.state == alert_state::resolved)
    return make_error(ec::conflict, "the alert is resolved already");
  const bool resolves = x.action == alert_action::resolve;
  alert.state = resolves ? alert_state::resolved : alert_state::acknowledged;
  alert.story.push_back({now(), resolves ? alert_step::resolved : alert_step::acknowledged, x.reason, x.by, {}});
  return alert;
}

caf::result<alert_record> resolve_alert(fake_node& node, const resolve_alert_request& x) {
  return change_alert(node, {x.id, alert_action::resolve, x.by, std::to_string(x.lasting.count()) + " ms"});
}

caf::result<deliveries_reply> deliveries(fake_node&, const deliveries_request& x) {
  deliveries_reply reply;
  for (const auto& id : x.alerts)
    reply.alerts.push_back({id, {{"ops", delivery_state::muted, "silence upgrade", {}, health_status::healthy}}});
  return reply;
}

caf::result<deliveries_reply> report_repetition(fake_node& node, const report_repetition_request&) {
  return deliveries(node, {});
}

caf::result<deliveries_reply> retry_deliveries(fake_node& node, const retry_deliveries_request&) {
  return deliveries(node, {});
}

caf::result<try_receiver_reply> try_receiver(fake_node&, const try_receiver_request& x) {
  return try_receiver_reply{x.receiver != "broken", "250 ok"};
}

// -- silences ------------------------------------------------------------------

caf::result<silences_reply> silences(fake_node& node, const silences_request&) {
  silences_reply reply;
  for (const auto& [name, silence] : node.silences)
    reply.silences.push_back(silence);
  return reply;
}

caf::result<silence_record> put_silence(fake_node& node, const put_silence_request& x) {
  const auto name = x.name.empty() ? "silence-" + std::to_string(node.silences.size() + 1) : x.name;
  return node.silences[name] = {name, x.what, true};
}

caf::result<silence_record> remove_silence(fake_node& node, const remove_silence_request& x) {
  auto found = node.silences.find(x.name);
  if (found == node.silences.end())
    return make_error(ec::not_found, "no silence has this name");
  auto out = found->second;
  node.silences.erase(found);
  node.removers.push_back(x.by);
  return out;
}

} // namespace overwatch::fake
