#include "runtime/monitoring/monitors/command_values.hpp"

#include "config/text/encoding.hpp"
#include "config/text/json.hpp"
#include "config/text/json_member.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <optional>

namespace overwatch::monitors {

namespace {

namespace json = boost::json;

std::string_view last_line(std::string_view text) {
  auto end = text.find_last_not_of(" \t\r\n");
  if (end == std::string_view::npos)
    return {};
  text = text.substr(0, end + 1);
  auto begin = text.rfind('\n');
  return without_mark(begin == std::string_view::npos ? text : text.substr(begin + 1));
}

std::optional<double> value_of(const json::value& x) {
  return x.is_bool() ? std::optional{x.get_bool() ? 1.0 : 0.0} : number_of(x);
}

probe_finding* known_finding(std::vector<probe_finding>& found, const std::string& resource_id) {
  auto known = std::find_if(found.begin(), found.end(), [&](const auto& x) { return x.resource_id == resource_id; });
  return known == found.end() ? nullptr : &*known;
}

probe_finding& finding_for(std::vector<probe_finding>& found, const std::string& resource_id) {
  if (auto* known = known_finding(found, resource_id))
    return *known;
  found.emplace_back();
  found.back().resource_id = resource_id;
  return found.back();
}

std::string read_list(const json::value& list, const std::string& resource_id, std::vector<probe_finding>& found) {
  if (!list.is_array())
    return "metrics must be a list";
  for (const auto& entry : list.get_array()) {
    auto name = entry.is_object() ? text_in(entry.get_object(), "name") : std::string{};
    if (name.empty())
      return "each entry of metrics must be an object with a name";
    const auto& object = entry.get_object();
    const auto* value = object.if_contains("value");
    auto number = value == nullptr ? std::nullopt : value_of(*value);
    if (!number && value != nullptr && !value->is_null())
      return "the value of " + name + " must be a number";
    auto resource = text_in(object, "resource");
    if (resource.empty())
      resource = resource_id;
    auto note = text_in(object, "note");
    if (!number && note.empty())
      note = "the command reported no value";
    // One more than there may be says that there are too many.
    if (found.size() <= max_resources_of_monitor || known_finding(found, resource) != nullptr)
      finding_for(found, resource).values.push_back({name, number, text_in(object, "unit"), std::move(note)});
  }
  return {};
}

} // namespace

std::string read_command_values(std::string_view output, const std::string& resource_id,
                                std::vector<probe_finding>& found) {
  auto line = last_line(output);
  json::value parsed;
  if (auto error = parse_json(line, {}, parsed); error || !parsed.is_object())
    return "the last line of output is not a JSON object such as {\"depth\": 5}";
  const auto& object = parsed.get_object();
  if (const auto* list = object.if_contains("metrics"))
    if (auto fault = read_list(*list, resource_id, found); !fault.empty())
      return fault;
  for (const auto& [name, value] : object)
    if (auto number = value_of(value); number && name != "metrics")
      finding_for(found, resource_id).values.push_back({std::string{name}, number, {}, {}});
  if (auto problem = text_in(object, "problem"); !problem.empty())
    finding_for(found, resource_id).problem = problem;
  for (auto& x : found)
    x.values.resize(std::min(x.values.size(), max_metrics_of_resource));
  return found.empty() ? "the last line of output contains no numeric value" : "";
}

} // namespace overwatch::monitors
