#include "config/text/strings.hpp"
#include "http/api/single_request.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/json/monitor_json.hpp"
#include "http/json/task_json.hpp"
#include "messages/delivery.hpp"

#include <algorithm>
#include <map>

/// Alerts: list and search, get, acknowledge, resolve.
namespace overwatch::http {

namespace {

constexpr uint32_t max_listed_alerts = 1'000;

// True if entries after the first one may have been dropped.
bool has_timeline_gap(const alert_record& x) {
  return x.story.size() == max_edge_story || x.story.size() >= max_alert_story;
}

// An alert that fires again soon continues, and its `started_at` moves. The timeline still has the earlier times.
std::vector<std::pair<timestamp, timestamp>> earlier_outages_of(const alert_record& x) {
  std::vector<std::pair<timestamp, timestamp>> result;
  const auto has_gap = has_timeline_gap(x);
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

// The alert is useful without its deliveries, so a failure to read them is no error.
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

/// The conditions of a list that the leader does not evaluate.
struct alert_search {
  std::vector<std::string> words; ///< in lower case
  std::optional<timestamp> from;
  std::optional<timestamp> to;

  bool is_empty() const { return words.empty() && !from && !to; }

  bool overlaps(timestamp begin, std::optional<timestamp> end) const {
    return (!to || begin < *to) && (!from || !end || *end >= *from);
  }

  // The alert counts as open during a gap in its timeline, so that no outage is overlooked.
  bool was_open(const alert_record& x) const {
    auto periods = earlier_outages_of(x);
    if (has_timeline_gap(x))
      periods.emplace_back(x.story.front().time, periods.empty() ? x.started_at : periods.front().first);
    return overlaps(x.started_at, x.resolved_at) || std::any_of(periods.begin(), periods.end(), [&](const auto& one) {
             return overlaps(one.first, one.second);
           });
  }

  bool matches(const alert_record& x) const {
    const auto text = strings::lower(x.monitor + ": " + x.message + ' ' + x.resource_type + ' ' + x.resource_id + ' ' +
                                     x.metric + ' ' + x.node);
    const auto is_in_text = [&](const std::string& word) { return text.find(word) != std::string::npos; };
    return std::all_of(words.begin(), words.end(), is_in_text) && was_open(x);
  }
};

alert_search read_alert_search(const query& parameters, error_list& errors) {
  const place root{place::document::query};
  alert_search result;
  std::string text;
  read_text({json::value(parameters.text("q")), root.child("q"), errors}, 0, max_search_text_bytes, text);
  result.words = strings::words(strings::lower(text), " \t");
  parameters.read_time("from", result.from, errors);
  parameters.read_time("to", result.to, errors);
  if (result.from && result.to && *result.from >= *result.to)
    input{json::value(parameters.text("from")), root.child("from"), errors}.refuse("a time before `to`");
  return result;
}

// The leader keeps a bounded number of alerts, so a search reads at most about twenty of its pages.
caf::expected<alert_page> find_alerts(service& s, alerts_request list, const alert_search& search) {
  if (search.is_empty())
    return s.ask<alert_page>(std::move(list));
  const auto limit = std::exchange(list.limit, max_listed_alerts);
  alert_page found;
  for (auto has_more = true; has_more;) {
    auto page = s.ask<alert_page>(list);
    if (!page)
      return page;
    found.open = page->open;
    for (auto& alert : page->alerts) {
      if (!search.matches(alert))
        continue;
      if (found.alerts.size() == limit) {
        found.next = found.alerts.back().id;
        return found;
      }
      found.alerts.push_back(std::move(alert));
    }
    list.before = page->next;
    has_more = page->next.has_value();
  }
  return found;
}

// The most severe first, and among those the newest. The cursor is the id of the previous page's last alert.
caf::expected<alert_page> find_worst_alerts(service& s, alerts_request list, const alert_search& search) {
  using position = std::pair<int, task_id>;
  const auto position_of = [](const alert_record& x) { return position{weight_of(x.severity), x.id}; };
  std::optional<position> previous;
  if (const auto cursor = std::exchange(list.before, std::nullopt)) {
    const auto last = s.ask<alert_record>(alert_request{*cursor});
    if (!last && last.error() != ec::not_found)
      return last.error();
    previous = last ? std::optional{position_of(*last)} : std::nullopt;
  }
  const auto limit = std::exchange(list.limit, max_listed_alerts);
  std::map<position, alert_record> worst;
  alert_page found;
  auto has_more = false;
  do {
    auto page = find_alerts(s, list, search);
    if (!page)
      return page;
    found.open = page->open;
    for (auto& alert : page->alerts)
      if (const auto at = position_of(alert); !previous || at < *previous)
        worst.emplace(at, std::move(alert));
    for (; worst.size() > limit; has_more = true)
      worst.erase(worst.begin());
    list.before = page->next;
  } while (list.before);
  for (auto i = worst.rbegin(); i != worst.rend(); ++i)
    found.alerts.push_back(std::move(i->second));
  if (has_more)
    found.next = found.alerts.back().id;
  return found;
}

response list_alerts(service& s, const request& x) {
  error_list errors;
  alerts_request list;
  x.parameters.read_names("state", alert_state_names, list.states, errors);
  x.parameters.read_integer("limit", 1, max_listed_alerts, list.limit, errors);
  list.before = x.parameters.read_cursor(errors);
  const auto search = read_alert_search(x.parameters, errors);
  auto worst_first = false;
  x.parameters.read_boolean("worst_first", worst_first, errors);
  if (!errors.empty())
    return error_response(errors);
  list.resource_type = x.parameters.text("resource_type");
  list.resource_id = x.parameters.text("resource_id");
  list.monitor = x.parameters.text("monitor");
  auto page = (worst_first ? find_worst_alerts : find_alerts)(s, std::move(list), search);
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
      .details("Resolved alerts are kept for 30 days, and at most 10,000 of them. To search them, set `state`.")
      .takes(in_query(
        "state", "AlertState[]",
        "Filter by state; default: all unresolved alerts. Repeat the parameter or separate values with commas."))
      .takes(in_query("resource_type", "string",
                      "Filter by resource type. `*` is a wildcard, here and in the following filters."))
      .takes(in_query("resource_id", "string", "Filter by resource id."))
      .takes(in_query("monitor", "string", "Filter by monitor."))
      .takes(in_query("q", "string",
                      "Words that all occur in the message, monitor, resource, metric or node, ignoring ASCII case.")
               .at_most(256))
      .takes(in_query("from", "TimeInput", "Only alerts that were unresolved at some time from this one on.")
               .example(R"("-7d")"))
      .takes(in_query("to", "TimeInput", "Only alerts that were unresolved at some time before this one."))
      .takes(in_query("worst_first", "boolean", "Sort by severity, and then by age.").by_default("false"))
      .takes(in_query("limit", "integer", "Maximum number of alerts per page.").between(1, 1000).by_default("100"))
      .takes(cursor_parameter())
      .returns(200, "Alerts", "One page of alerts."),
    route{"GET", "/api/overwatch/alerts/{id}", needs::viewer, asks_by_id<alert_request, alert_response, no_such_alert>}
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
