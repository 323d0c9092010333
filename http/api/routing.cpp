#include "http/api/routing.hpp"

#include "config/settings/managed_receiver.hpp"
#include "config/monitors/alert_selectors.hpp"
#include "http/json/json_text.hpp"
#include "messages/receiver.hpp"

#include <algorithm>
#include <array>

namespace overwatch::http {

namespace {

constexpr milliseconds routing_timeout{5'000}; // a definition is also wanted without its receivers

struct routed_receiver {
  receiver_record record{};
  std::vector<std::string> monitors{}, schedules{}, tags{};

  bool is_active() const { return record.pause == receiver_pause::none; }

  std::string option(const std::string& name) const {
    const auto found = record.options.find(name);
    return found == record.options.end() ? std::string{} : found->second;
  }
};

constexpr std::array selector_options{std::pair{"monitors", &routed_receiver::monitors},
                                      std::pair{"schedules", &routed_receiver::schedules},
                                      std::pair{"tags", &routed_receiver::tags}};

/// Those by which the leader routes.
caf::expected<std::vector<routed_receiver>> routed_receivers(service& s, milliseconds timeout) {
  auto reply = s.gateway.ask<receivers_reply>(receivers_request{}, timeout);
  if (!reply)
    return std::move(reply.error());
  std::vector<routed_receiver> result;
  for (auto& record : reply->receivers) {
    auto& one = result.emplace_back(routed_receiver{std::move(record)});
    for (const auto& [name, patterns] : selector_options)
      one.*patterns = receiver_option_entries(name, one.option(name)).value_or(std::vector<std::string>{});
  }
  return result;
}

alert_source alert_source_of(const monitor_record& x) { return {false, x.name, monitor_tags(x.definition.options)}; }

alert_source alert_source_of(const schedule_record& x) {
  const auto& task = x.definition.task.spec;
  return {true, x.name, task ? task->tags : std::vector<std::string>{}};
}

bool raises_alerts(const alert_source& x) {
  return !x.is_schedule || std::ranges::find(x.tags, no_alert_tag) == x.tags.end();
}

std::vector<const routed_receiver*> receivers_of_source(const std::vector<routed_receiver>& all,
                                                        const alert_source& x) {
  std::vector<const routed_receiver*> result;
  for (const auto& one : all)
    if (raises_alerts(x) && selects_source(one, x))
      result.push_back(&one);
  return result;
}

std::string selecting_receivers_json(const std::vector<routed_receiver>& all, const alert_source& x) {
  std::string out;
  append_array(out, receivers_of_source(all, x), [&out](const routed_receiver* one) {
    object_writer{out}
      .text("name", one->record.name)
      .boolean("paused", !one->is_active())
      .text_or_null("from", one->option("from"))
      .text_or_null("after", one->option("after"))
      .close();
  });
  return out;
}

std::string receivers_json_if_known(service& s, const alert_source& x) {
  const auto all = routed_receivers(s, routing_timeout);
  return all ? selecting_receivers_json(*all, x) : std::string{};
}

/// The names of those that could raise an alert that no active receiver gets. Adds all records to `sources`.
template <class Record>
std::vector<std::string> unrouted_names(const std::vector<routed_receiver>& all, const std::vector<Record>& records,
                                        std::vector<alert_source>& sources) {
  std::vector<std::string> result;
  for (const auto& record : records) {
    const auto& source = sources.emplace_back(alert_source_of(record));
    const auto chosen = receivers_of_source(all, source);
    if (!record.definition.paused && raises_alerts(source) &&
        std::none_of(chosen.begin(), chosen.end(), [](const auto* one) { return one->is_active(); }))
      result.push_back(record.name);
  }
  return result;
}

json::array unmatched_selectors(const std::vector<routed_receiver>& all, const std::vector<alert_source>& sources) {
  json::array result;
  for (const auto& receiver : all)
    for (const auto& [option, patterns] : selector_options)
      for (const auto& pattern : receiver.*patterns) {
        routed_receiver alone;
        alone.*patterns = {pattern};
        if (std::ranges::none_of(sources, [&](const auto& x) { return selects_source(alone, x); }))
          result.push_back(json::object{{"receiver", receiver.record.name}, {"option", option}, {"pattern", pattern}});
      }
  return result;
}

} // namespace

std::string receivers_json(service& s, const monitor_record& x) {
  return receivers_json_if_known(s, alert_source_of(x));
}

std::string receivers_json(service& s, const schedule_record& x) {
  return receivers_json_if_known(s, alert_source_of(x));
}

response list_selecting_receivers(service& s, const request& x) {
  alert_source source{false, x.parameters.text("name")};
  error_list errors;
  x.parameters.read_boolean("schedule", source.is_schedule, errors);
  if (!errors.empty())
    return error_response(errors);
  const auto tags = x.parameters.text("tags");
  source.tags = source.is_schedule ? strings::words(tags, "\n") : tags_in(tags);
  const auto all = routed_receivers(s, s.options.request_timeout);
  if (!all)
    return error_response(all.error());
  response out;
  object_writer{out.body}.raw("receivers", selecting_receivers_json(*all, source)).close();
  return out;
}

response list_routing_gaps(service& s, const request&) {
  const auto all = routed_receivers(s, s.options.request_timeout);
  if (!all)
    return error_response(all.error());
  const auto monitors = s.ask<monitors_reply>(monitors_request{});
  if (!monitors)
    return error_response(monitors.error());
  const auto schedules = s.ask<schedules_reply>(schedules_request{});
  if (!schedules)
    return error_response(schedules.error());
  // A full disk and a lost quorum go by this name, even if its monitor was removed.
  std::vector<alert_source> sources{alert_source{false, std::string{name_of(monitor_kind::node)}}};
  response out;
  object_writer json{out.body};
  json.texts("monitors", unrouted_names(*all, monitors->monitors, sources));
  json.texts("schedules", unrouted_names(*all, schedules->schedules, sources));
  json.raw("selectors", json_of(unmatched_selectors(*all, sources))).close();
  return out;
}

} // namespace overwatch::http
