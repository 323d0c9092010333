#include "actors/health/checks/unknown_names.hpp"

#include "actors/health/checks/monitor_book.hpp"

namespace overwatch {

namespace {

void add_name(std::string& list, const std::string& name) { list += (list.empty() ? "" : ", ") + name; }

void say_that_node_is_unknown(monitor_record& x, const std::set<std::string>& nodes) {
  std::string known;
  for (const auto& node : nodes)
    add_name(known, node);
  const auto missing = fixed_node_of(x.definition);
  auto& state = x.resources.emplace_back(unseen_resource(x, missing));
  state.checked_at = x.created_at;
  state.problem = "no node \"" + missing + "\" has reported yet; known nodes: " + known;
}

void say_what_has_no_value(resource_state& x, const std::vector<metric_rule>& limits) {
  std::set<std::string> found;
  std::string known;
  for (const auto& reading : x.readings)
    if (found.insert(reading.metric).second)
      add_name(known, reading.metric);
  for (const auto& rule : limits) {
    if (!found.insert(rule.metric).second)
      continue;
    auto& reading = x.readings.emplace_back();
    reading.metric = rule.metric;
    reading.status = health_status::no_data;
    reading.limits = rule.limits;
    reading.time = x.checked_at;
    reading.note = "the metric has a threshold but no value; available metrics: " + known;
  }
}

} // namespace

void say_what_is_unknown(monitor_record& x, const std::set<std::string>& nodes) {
  const auto node = fixed_node_of(x.definition);
  if (x.resources.empty() && !node.empty() && nodes.count(node) == 0)
    say_that_node_is_unknown(x, nodes);
  for (auto& resource : x.resources)
    if (!resource.readings.empty() && resource.problem.empty()) // else it was not seen whole
      say_what_has_no_value(resource, x.definition.limits);
}

} // namespace overwatch
