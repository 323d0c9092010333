#include "http/definitions.hpp"

#include "http/json_text.hpp"

#include <algorithm>

namespace overwatch::http {

namespace {

bool is_dry_run(const request& x, error_list& errors) {
  bool result = false;
  x.parameters.read_boolean("dry_run", result, errors);
  return result;
}

// `validate` gets the validator, the request and the live settings.
template <class Record, class Request, class Validate>
caf::expected<Record> store_or_validate(service& s, const request& x, Request put, Validate validate) {
  if (error_list checked_before; !is_dry_run(x, checked_before))
    return s.ask<Record>(std::move(put));
  const auto validator = s.options.configuration()->validator;
  if (!validator)
    return make_error(ec::unavailable, "this server cannot validate definitions without storing them");
  const auto live = s.ask<settings_reply>(settings_request{});
  if (!live)
    return live.error();
  return validate(*validator, put, live->values);
}

const json::value* definition_member(const json::value* value, std::string_view name) {
  return value != nullptr && value->is_object() ? value->get_object().if_contains(name) : nullptr;
}

// Of the task template of a schedule, a rule or a monitor's repair. Empty: it runs no named command.
std::string_view command_of_definition(const json::value& definition) {
  const auto* repair = definition_member(&definition, "repair");
  const auto* task = definition_member(repair != nullptr ? repair : &definition, "task");
  if (const auto* type = definition_member(task, "task_type"); type != nullptr && if_text(*type) != "user_task")
    return {};
  for (const auto* payload : {"payload", "metadata"})
    if (const auto* command = definition_member(definition_member(task, payload), "command"))
      return if_text(*command).value_or("");
  return {};
}

} // namespace

caf::expected<schedule_record> put_definition(service& s, const request& x, put_schedule_request put) {
  return store_or_validate<schedule_record>(
    s, x, std::move(put),
    [](const auto& validator, const auto& what, const auto& live) { return validator.validate(what, live); });
}

caf::expected<monitor_record> put_definition(service& s, const request& x, put_monitor_request put) {
  return store_or_validate<monitor_record>(
    s, x, std::move(put),
    [](const auto& validator, const auto& what, const auto& live) { return validator.validate(what, live); });
}

caf::expected<rule_record> put_definition(service& s, const request& x, put_rule_request put) {
  return store_or_validate<rule_record>(
    s, x, std::move(put), [&](const auto& validator, const auto& what, const auto& live) -> caf::expected<rule_record> {
      const auto stored = s.ask<rule_record>(rule_request{what.name});
      if (!stored && describe(stored.error()).code != ec::not_found)
        return stored.error();
      return validator.validate(what, stored ? &*stored : nullptr, live);
    });
}

caf::expected<gate_record> put_definition(service& s, const request& x, set_gate_request put) {
  return store_or_validate<gate_record>(
    s, x, std::move(put), [&](const auto& validator, const auto& what, const auto&) -> caf::expected<gate_record> {
      const auto all = s.ask<gates_reply>(gates_request{});
      if (!all)
        return all.error();
      const auto stored = std::find_if(all->gates.begin(), all->gates.end(),
                                       [&](const gate_record& gate) { return gate.name == what.name; });
      return validator.validate(what, stored == all->gates.end() ? nullptr : &*stored);
    });
}

caf::expected<silence_record> put_definition(service& s, const request& x, put_silence_request put) {
  return store_or_validate<silence_record>(
    s, x, std::move(put),
    [](const auto& validator, const auto& what, const auto&) { return validator.validate(what); });
}

response handle_definition(service& s, const request& x, handler put) {
  error_list errors;
  is_dry_run(x, errors);
  if (!errors.empty())
    return error_response(errors);
  auto out = put(s, x);
  json::value definition;
  if (out.status != 200 || parse_bounded_json(out.body, {}, definition))
    return out;
  const std::string command{command_of_definition(definition)};
  if (command.empty() || s.options.configuration()->commands.count(command) > 0)
    return out;
  out.body.pop_back(); // the closing brace
  out.body += ",\"warnings\":[";
  append_quoted(out.body, "command \"" + command.substr(0, task_limits::name_bytes) +
                            "\" is not configured on this node, so its tasks fail here: add it to the configuration "
                            "and run `overwatch config reload`");
  out.body += "]}";
  return out;
}

} // namespace overwatch::http
