#include "http/api/shared_parameters.hpp"
#include "http/json/json_text.hpp"
#include "http/json/monitor_json.hpp"
#include "http/api/service.hpp"
#include "http/json/task_json.hpp"
#include "messages/delivery.hpp"

/// Alerts: list, get, acknowledge, resolve.
namespace overwatch::http {

namespace {

namespace limits = task_limits;

void append_entry(std::string& out, const alert_entry& x) {
  object_writer json{out};
  json.time("time", x.time)
    .text("step", name_of(x.step))
    .text("text", x.text)
    .text_or_null("by", x.by)
    .text_or_null("task", text_of(x.task))
    .close();
}

void append_delivery(std::string& out, const receiver_delivery& x) {
  object_writer json{out};
  json.text("receiver", x.receiver)
    .text("state", name_of(x.state))
    .text_or_null("muted_by", x.muted_by)
    .text_or_null("error", x.error)
    .text_or_null("accepted", !x.accepted                             ? std::string_view{}
                              : *x.accepted == health_status::healthy ? name_of(alert_state::resolved)
                                                                      : name_of(*x.accepted))
    .time("accepted_at", x.accepted_at)
    .time("due_at", x.due_at)
    .text_or_null("task", text_of(x.task))
    .close();
}

void add_alert_members(object_writer& json, const alert_record& x) {
  json.text("id", text_of(x.id))
    .text("state", name_of(x.state))
    .text("severity", name_of(x.severity))
    .text("message", x.message)
    .text_or_null("monitor", x.monitor)
    .text("resource_type", x.resource_type)
    .text("resource_id", x.resource_id)
    .text_or_null("metric", x.metric)
    .text_or_null("node", x.node);
  if (x.metric.empty())
    json.null("reading");
  else
    append_reading(json.member("reading"), x.reading);
  if (x.metric.empty() && !x.reading.note.empty())
    json.text("output", x.reading.note);
  json.boolean("no_data", x.no_data)
    .boolean("flapping", x.flapping)
    .text_or_null("held_by", x.held_by)
    .text_or_null("acknowledged_by", x.acknowledged_by)
    .time("started_at", x.started_at)
    .time("changed_at", x.changed_at)
    .time("resolved_at", x.resolved_at);
}

// The alert is useful without its deliveries, which a leader of an earlier release cannot report.
response alert_response(service& s, const caf::expected<alert_record>& alert) {
  if (!alert)
    return error_response(alert.error());
  response out;
  object_writer json{out.body};
  add_alert_members(json, *alert);
  auto& story = json.member("story");
  append_array(story, alert->story, [&](const alert_entry& entry) { append_entry(story, entry); });
  const auto reply = s.ask<deliveries_reply>(deliveries_request{{alert->id}});
  if (reply && !reply->alerts.empty()) {
    const auto& found = reply->alerts.front();
    auto& list = json.time("reopens_at", found.reopens_at).member("deliveries");
    append_array(list, found.receivers, [&](const receiver_delivery& x) { append_delivery(list, x); });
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
  int64_t limit = list.limit;
  x.parameters.read_names("state", alert_state_names, list.states, errors);
  x.parameters.read_integer("limit", 1, 1'000, limit, errors);
  if (const auto* cursor = x.parameters.find("cursor")) {
    list.before = parse_task_id(*cursor);
    if (!list.before)
      errors.add(place{place::document::query}.child("cursor"), "value_error",
                 "expected an alert id: the `next` value of the previous page");
  }
  if (!errors.empty())
    return error_response(errors);
  list.limit = static_cast<uint32_t>(limit);
  list.resource_type = x.parameters.text("resource_type");
  list.resource_id = x.parameters.text("resource_id");
  list.monitor = x.parameters.text("monitor");
  auto page = s.ask<alert_page>(std::move(list));
  if (!page)
    return error_response(page.error());
  response out;
  object_writer json{out.body};
  auto& alerts = json.member("alerts");
  append_array(alerts, page->alerts, [&](const alert_record& alert) {
    object_writer one{alerts};
    add_alert_members(one, alert);
    one.close();
  });
  json.text_or_null("next", page->next ? text_of(*page->next) : std::string{}).integer("open", page->open).close();
  return out;
}

response get_alert(service& s, const request& x) {
  auto id = id_of(x);
  return id ? alert_response(s, s.ask<alert_record>(alert_request{*id})) : no_such_alert(x);
}

struct alert_change_body {
  std::string by;
  std::string reason;
  milliseconds lasting{0}; ///< 0: the default
};

constexpr field_rule<alert_change_body> changed_by_rule{
  "by", [](const input& in, alert_change_body& x) { read_text(in, 0, limits::label_bytes, x.by); }};
constexpr field_rule<alert_change_body> change_reason_rule{
  "reason", [](const input& in, alert_change_body& x) { read_text(in, 0, limits::message_bytes, x.reason); }};
constexpr std::array<field_rule<alert_change_body>, 2> acknowledge_rules{{changed_by_rule, change_reason_rule}};
constexpr std::array<field_rule<alert_change_body>, 3> resolve_rules{{
  changed_by_rule,
  change_reason_rule,
  {"for",
   [](const input& in, alert_change_body& x) { read_duration(in, min_resolve_time, max_resolve_time, x.lasting); }},
}};

response change_alert(service& s, const request& x, alert_action action) {
  auto id = id_of(x);
  if (!id)
    return no_such_alert(x);
  alert_change_body body;
  if (!x.body.empty())
    if (auto error =
          action == alert_action::resolve ? read_body(x, resolve_rules, body) : read_body(x, acknowledge_rules, body))
      return std::move(*error);
  const auto by = author(x.who, std::move(body.by));
  if (body.lasting > milliseconds{0})
    return alert_response(s, s.ask<alert_record>(resolve_alert_request{*id, by, body.reason, body.lasting}));
  return alert_response(s, s.ask<alert_record>(change_alert_request{*id, action, by, body.reason}));
}

response acknowledge_alert(service& s, const request& x) { return change_alert(s, x, alert_action::acknowledge); }
response resolve_alert(service& s, const request& x) { return change_alert(s, x, alert_action::resolve); }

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
    route{"GET", "/api/overwatch/alerts/{id}", needs::viewer, get_alert}
      .named("getAlert", "Get an alert with its timeline")
      .takes(alert_id_parameter())
      .returns(200, "Alert", "The alert.")
      .fails_with({404}),
    route{"POST", "/api/overwatch/alerts/{id}/ack", needs::operator_, acknowledge_alert}
      .named("acknowledgeAlert", "Acknowledge an alert, which stops further notifications")
      .takes(alert_id_parameter())
      .allows_body("AlertChange")
      .example("ann", R"({"by": "ann", "reason": "I look at it"})")
      .returns(200, "Alert", "The alert.")
      .fails_with({404, 409, 507}),
    route{"POST", "/api/overwatch/alerts/{id}/resolve", needs::operator_, resolve_alert}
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
