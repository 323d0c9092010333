#include "http/api/described_bodies.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/json/monitor_json.hpp"
#include "http/json/task_json.hpp"
#include "messages/delivery.hpp"

/// Alerts: list, get, acknowledge, resolve.
namespace overwatch::http {

namespace {

// An alert that fires again soon continues, and its `started_at` moves. The timeline still has the earlier times.
std::vector<std::pair<timestamp, timestamp>> earlier_outages_of(const alert_record& x) {
  std::vector<std::pair<timestamp, timestamp>> result;
  const auto has_gap = x.story.size() == max_edge_story || x.story.size() >= max_alert_story; // after its first entry
  const alert_entry* begin = nullptr;
  for (const auto& entry : x.story) {
    if (entry.step == alert_step::raised && !(has_gap && &entry == &x.story.front()))
      begin = &entry;
    else if (entry.step == alert_step::resolved && begin != nullptr && begin->time < x.started_at &&
             entry.time <= x.started_at)
      result.emplace_back(std::exchange(begin, nullptr)->time, entry.time);
  }
  return result;
}

void add_alert_members(object_writer& json, const alert_record& x) {
  add_fields(json, fields::alert_fields(), x);
  json.array("earlier_outages", earlier_outages_of(x), [](std::string& out, const auto& one) {
    object_writer{out}.time("started_at", one.first).time("resolved_at", one.second).close();
  });
  if (x.metric.empty())
    json.null("reading");
  else
    append_reading(json.member("reading"), x.reading);
}

// The alert is useful without its deliveries, which a leader of an earlier release cannot report.
response alert_response(service& s, const caf::expected<alert_record>& alert) {
  if (!alert)
    return error_response(alert.error());
  response out;
  object_writer json{out.body};
  add_alert_members(json, *alert);
  json.array("story", alert->story, with_fields(fields::alert_entry_fields()));
  const auto reply = s.ask<deliveries_reply>(deliveries_request{{alert->id}});
  if (reply && !reply->alerts.empty()) {
    const auto& found = reply->alerts.front();
    json.time("reopens_at", found.reopens_at)
      .array("deliveries", found.receivers, with_fields(fields::delivery_fields()));
  } else {
    json.null("reopens_at").null("deliveries");
  }
  json.close();
  return out;
}

response no_such_alert(const request& x) {
  return error_response(404, "not_found", "no alert has the id \"" + x.values.front() + "\"; an id is a UUID");
}

response list_alerts(service& s, const request& x) {
  error_list errors;
  alerts_request list;
  x.parameters.read_names("state", alert_state_names, list.states, errors);
  x.parameters.read_integer("limit", 1, 1'000, list.limit, errors);
  list.before = x.parameters.read_cursor(errors);
  if (!errors.empty())
    return error_response(errors);
  list.resource_type = x.parameters.text("resource_type");
  list.resource_id = x.parameters.text("resource_id");
  list.monitor = x.parameters.text("monitor");
  auto page = s.ask<alert_page>(std::move(list));
  if (!page)
    return error_response(page.error());
  response out;
  object_writer json{out.body};
  json.array("alerts", page->alerts, [](std::string& alerts, const alert_record& alert) {
    object_writer one{alerts};
    add_alert_members(one, alert);
    one.close();
  });
  json.text_or_null("next", page->next ? text_of(*page->next) : std::string{}).integer("open", page->open).close();
  return out;
}

response get_alert(service& s, const request& /*unused*/, const task_id& id) {
  return alert_response(s, s.ask<alert_record>(alert_request{id}));
}

template <alert_action Action>
response change_alert(service& s, const request& x, const task_id& id) {
  change_alert_request change{id, Action, {}, {}};
  resolve_alert_request timed{id, {}, {}, milliseconds{0}}; // sent only if the body has `for`
  const described_target common{fields::alert_change_fields(), change};
  if (auto error = Action == alert_action::resolve
                     ? read_optional_body(x, {common, {fields::alert_resolution_fields(), timed}})
                     : read_optional_body(x, {common}))
    return std::move(*error);
  change.by = author(x.who, std::move(change.by));
  if (timed.lasting > milliseconds{0})
    return alert_response(s, s.ask<alert_record>(resolve_alert_request{id, change.by, change.reason, timed.lasting}));
  return alert_response(s, s.ask<alert_record>(std::move(change)));
}

} // namespace

std::vector<route> alert_routes() {
  std::vector<route> rows{
    route{"GET", "/api/overwatch/alerts", needs::viewer, list_alerts}
      .named("listAlerts", "List alerts, newest first")
      .takes(in_query(
        "state", "AlertState[]",
        "Filter by state; default: all unresolved alerts. Repeat the parameter or separate values with commas."))
      .takes(in_query("resource_type", "string",
                      "Filter by resource type. `*` is a wildcard, here and in the following filters."))
      .takes(in_query("resource_id", "string", "Filter by resource id."))
      .takes(in_query("monitor", "string", "Filter by monitor."))
      .takes(in_query("limit", "integer", "Maximum number of alerts per page.").between(1, 1000).by_default("100"))
      .takes(cursor_parameter())
      .returns(200, "Alerts", "One page of alerts."),
    route{"GET", "/api/overwatch/alerts/{id}", needs::viewer, with_id<get_alert, no_such_alert>}
      .named("getAlert", "Get an alert with its timeline")
      .takes(alert_id_parameter())
      .returns(200, "Alert", "The alert.")
      .fails_with({404}),
    route{"POST", "/api/overwatch/alerts/{id}/ack", needs::operator_,
          with_id<change_alert<alert_action::acknowledge>, no_such_alert>}
      .named("acknowledgeAlert", "Acknowledge an alert, which stops further notifications")
      .takes(alert_id_parameter())
      .allows_body("AlertChange")
      .example("ann", R"({"by": "ann", "reason": "I look at it"})")
      .returns(200, "Alert", "The alert.")
      .fails_with({404, 409, 507}),
    route{"POST", "/api/overwatch/alerts/{id}/resolve", needs::operator_,
          with_id<change_alert<alert_action::resolve>, no_such_alert>}
      .named("resolveAlert", "Resolve an alert")
      .takes(alert_id_parameter())
      .allows_body("AlertResolution")
      .example("ann", R"({"by": "ann", "reason": "I look at it"})")
      .returns(200, "Alert", "The alert.")
      .fails_with({404, 409, 507}),
  };
  return tagged("monitors", std::move(rows));
}

} // namespace overwatch::http
