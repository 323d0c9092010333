#include "runtime/cli/commands/definitions/node_definitions.hpp"

#include "runtime/cli/commands/definitions/definition_file.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>

namespace overwatch::cli {

namespace {

const boost::json::value* find_nested(const boost::json::value& value, std::initializer_list<std::string_view> path) {
  const auto* result = &value;
  for (const auto name : path)
    result = result == nullptr ? nullptr : find_field(*result, name);
  return result;
}

void add_schema_properties(const boost::json::value& api, const boost::json::value* schema, std::set<std::string>& out,
                           unsigned depth = 0) {
  constexpr unsigned max_depth = 8;
  if (schema == nullptr || depth == max_depth)
    return;
  if (const auto reference = text_of(*schema, "$ref"); !reference.empty()) {
    const auto name = reference.substr(reference.rfind('/') + 1);
    add_schema_properties(api, find_nested(api, {"components", "schemas", name}), out, depth + 1);
  }
  if (const auto* properties = find_field(*schema, "properties"); properties != nullptr && properties->is_object())
    for (const auto& property : properties->get_object())
      out.emplace(property.key().data(), property.key().size());
  for (const auto* combination : {"allOf", "anyOf", "oneOf"})
    for (const auto& part : list_of(*schema, combination))
      add_schema_properties(api, &part, out, depth + 1);
}

// Of the fields that a PUT accepts, those that describe the definition instead of a state or a change.
bool is_part_of_definition(std::string_view section, const boost::json::value& record, const std::string& field) {
  if (field == "name" || field == "by")
    return false;
  if (field == "each_node") // without the default, the file also suits a release that lacks the field
    return is_true(record, field);
  if (section == "receivers" && field == "paused") // a file must not end or carry the pause of a restore
    return text_of(record, "paused_by") == "user";
  if (section == "rules" && is_true(record, "built_in"))
    return field == "enabled" || field == "for" || field == "cooldown";
  if (section == "gates" && (field == "windows" || field == "time_zone"))
    return text_of(record, "kind") == "window";
  return section != "gates" || (field != "open" && field != "reason");
}

bool is_built_in_definition(std::string_view section, const boost::json::value& record) {
  static const std::set<std::string> monitors{"system", "disk", "node", "task_queue"};
  const auto name = text_of(record, "name");
  const auto* task = find_field(record, "task");
  const auto is_library_rule = task != nullptr && name.starts_with("rule.") && name == text_of(*task, "task_type");
  if (section == "schedules" && (is_library_rule || is_declared_by_app(record)))
    return true;
  return is_true(record, "built_in") || (section == "monitors" && monitors.contains(name));
}

} // namespace

node_definitions::node_definitions(const concurrent_client& client) : client_{client} {
  const auto api = content_of(client.request("GET", "/openapi.json"));
  for (const auto section : definition_sections) {
    const auto path = "/api/overwatch/" + std::string{section} + "/{name}";
    add_schema_properties(
      api, find_nested(api, {"paths", path, "put", "requestBody", "content", "application/json", "schema"}),
      writable_[section]);
    if (writable_[section].empty())
      throw command_failure{exit_code::server, "the node's OpenAPI document does not describe PUT " + path};
  }
}

std::map<std::string, stored_definition> node_definitions::list(std::string_view section) const {
  const auto content = content_of(client_.request("GET", '/' + std::string{section}));
  std::map<std::string, stored_definition> result;
  if (const auto* notifies = find_field(content, "notifies"); notifies != nullptr && notifies->is_null())
    throw command_failure{exit_code::server, "the leader is not responding, so the managed receivers are unknown"};
  for (const auto& record : list_of(content, section))
    if (section == "receivers" ? is_true(record, "managed") : section != "silences" || !silence_has_ended(record))
      result[text_of(record, "name")] = {body_of(section, record), is_built_in_definition(section, record),
                                         section == "gates" && text_of(record, "kind") == "manual"
                                           ? std::optional{is_true(record, "open")}
                                           : std::nullopt};
  return result;
}

boost::json::object node_definitions::body_of(std::string_view section, const boost::json::value& record) const {
  boost::json::object result;
  if (!record.is_object())
    return result;
  for (const auto& member : record.get_object())
    if (const std::string field{member.key().data(), member.key().size()};
        !member.value().is_null() && writable_.at(section).contains(field) &&
        is_part_of_definition(section, record, field))
      result[field] = member.value();
  return result;
}

std::map<std::string, bool> known_task_types(const concurrent_client& client) {
  const auto content = content_of(client.request("GET", "/task-types"));
  std::map<std::string, bool> result;
  for (const auto& x : list_of(content, "task_types"))
    result[text_of(x, "task_type")] = is_true(x, "declared");
  return result;
}

std::optional<pause_field> pause_field_of(std::string_view section) {
  if (section == "rules")
    return pause_field{"enabled", true};
  if (section == "schedules" || section == "monitors")
    return pause_field{"paused", false};
  return std::nullopt;
}

bool is_declared_by_app(const boost::json::value& schedule) {
  return find_nested(schedule, {"task", "context", "overwatch.app"}) != nullptr;
}

bool silence_has_ended(const boost::json::value& silence) {
  const auto end = parse_api_time(text_of(silence, "ends_at"));
  return end && *end <= now();
}

} // namespace overwatch::cli
