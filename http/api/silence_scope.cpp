#include "http/api/silence_scope.hpp"

#include "messages/delivery.hpp"
#include "messages/edge.hpp"
#include "messages/receiver.hpp"

#include <algorithm>
#include <map>

namespace overwatch::http {

namespace {

constexpr milliseconds scope_timeout{5'000}; // a silence is also wanted without its matches
constexpr size_t named_matches = 20;
constexpr uint32_t most_scope_alerts = 1'000;

/// A silence's pattern for monitors, as a receiver would have it for monitors and schedules.
struct name_selectors {
  std::vector<std::string> monitors, schedules, tags;
};

} // namespace

std::optional<silence_scope> silence_scope::read(service& s) {
  const auto monitors = s.gateway.ask<monitors_reply>(monitors_request{}, scope_timeout);
  if (!monitors)
    return std::nullopt;
  alerts_request open;
  open.limit = most_scope_alerts;
  const auto schedules = s.gateway.ask<schedules_reply>(schedules_request{}, scope_timeout);
  const auto alerts = s.gateway.ask<alert_page>(open, scope_timeout);
  const auto receivers = s.gateway.ask<receivers_reply>(receivers_request{}, scope_timeout);
  if (!schedules || !alerts)
    return std::nullopt;
  std::map<std::pair<std::string_view, std::string>, subject> all;
  const auto subject_of = [&all](std::string_view kind, const std::string& name) -> subject& {
    return all.try_emplace({kind, name}, subject{kind, {kind == "schedule", name}, {}}).first->second;
  };
  for (const auto& monitor : monitors->monitors) {
    auto& its = subject_of("monitor", monitor.name).alerts;
    its.push_back({monitor.name}); // it may not have been checked yet
    for (const auto& x : monitor.resources) {
      its.push_back({monitor.name, x.resource_type, x.resource_id, {}, x.node});
      for (const auto& reading : x.readings)
        its.push_back({monitor.name, x.resource_type, x.resource_id, reading.metric, x.node});
    }
  }
  for (const auto& x : schedules->schedules) {
    auto& its = subject_of("schedule", x.name);
    its.alerts.push_back({{}, "schedule", x.name});
    its.is_on_any_node = x.definition.task.spec && x.definition.task.spec->further.get(on_each_node).value_or(false);
  }
  if (receivers)
    for (const auto& x : receivers->receivers)
      subject_of("resource", x.name).alerts.push_back({{}, std::string{receiver_resource_type}, x.name});
  for (const auto& x : alerts->alerts) {
    auto& its = !x.monitor.empty() ? subject_of("monitor", x.monitor)
                                   : subject_of(x.resource_type == "schedule" ? "schedule" : "resource", x.resource_id);
    its.alerts.push_back({x.monitor, x.resource_type, x.resource_id, x.metric, x.node});
  }
  silence_scope result;
  for (auto& [key, x] : all)
    result.subjects_.push_back(std::move(x));
  return result;
}

bool silence_scope::applies(const silence& what, const subject& x) {
  const possible_alert patterns{what.monitor, what.resource_type, what.resource_id, what.metric, {}};
  return std::ranges::any_of(x.alerts, [&](const auto& alert) {
    return x.is_on_any_node ? silence_fits(patterns, alert) : silence_fits(what, alert);
  });
}

void silence_scope::describe(const silence& what, bool warns, object_writer& json) const {
  const name_selectors by_name{{what.monitor}, {what.monitor}, {}};
  const auto has_only_name = !what.monitor.empty() && what.resource_type.empty() && what.resource_id.empty() &&
                             what.metric.empty() && what.node.empty();
  std::vector<const subject*> first;
  size_t count = 0;
  const subject* left_out = nullptr; // although a receiver with this pattern would select it
  auto begin = subjects_.begin();
  auto end = subjects_.end();
  // A list may have a silence for each of 1,000 monitors. The subjects are sorted by kind and name.
  if (!warns && !what.monitor.empty() && what.monitor.find_first_of("*?") == std::string::npos) {
    begin = std::partition_point(begin, end,
                                 [&](const subject& x) { return x.kind == "monitor" && x.source.name < what.monitor; });
    end = begin == end ? end : std::next(begin);
  }
  for (auto i = begin; i != end; ++i) {
    const auto& x = *i;
    if (!applies(what, x)) {
      if (warns && has_only_name && left_out == nullptr && !x.alerts.empty() &&
          x.alerts.front().resource_type != receiver_resource_type && selects_source(by_name, x.source))
        left_out = &x;
    } else if (++count <= named_matches) {
      first.push_back(&x);
    }
  }
  object_writer matches{json.member("matches")};
  matches.integer("count", count)
    .array("first", first,
           [](std::string& out, const subject* x) {
             object_writer{out}.text("kind", x->kind).text("name", x->source.name).close();
           })
    .close();
  std::vector<std::string> warnings;
  if (left_out != nullptr)
    warnings.push_back("the " + std::string{left_out->kind} + " \"" + left_out->source.name +
                       "\" is not silenced, because `monitor` matches only monitors: add a silence with " +
                       (left_out->source.is_schedule ? "--schedule (resource_type \"schedule\" and resource_id)"
                                                     : "--resource (resource_id)"));
  else if (warns && count == 0)
    warnings.emplace_back(
      "the silence matches no monitor, schedule or open alert: check its patterns. It still applies to "
      "what matches later, such as a pushed resource");
  if (!warnings.empty())
    json.texts("warnings", warnings);
}

} // namespace overwatch::http
