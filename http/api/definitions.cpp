#include "http/api/definitions.hpp"

#include "config/text/address.hpp"
#include "config/text/json_member.hpp"
#include "http/api/definition_warnings.hpp"
#include "http/json/json_text.hpp"
#include "http/json/monitor_json.hpp"
#include "http/api/preconditions.hpp"
#include "messages/definition_pause.hpp"
#include "messages/heartbeat.hpp"

#include <algorithm>
#include <type_traits>

namespace overwatch::http {

namespace {

bool is_dry_run(const request& x, error_list& errors) {
  bool result = false;
  x.parameters.read_boolean("dry_run", result, errors);
  return result;
}

template <class Record>
caf::expected<std::optional<Record>> record_if_found(caf::expected<Record> found) {
  if (found)
    return std::optional{std::move(*found)};
  if (describe(found.error()).code == ec::not_found)
    return std::optional<Record>{};
  return std::move(found.error());
}

template <class Reply, class Record>
caf::expected<std::optional<Record>> record_in_list(caf::expected<Reply> reply, std::vector<Record> Reply::*list,
                                                    const std::string& name) {
  if (!reply)
    return std::move(reply.error());
  for (auto& record : (*reply).*list)
    if (record.name == name)
      return std::optional{std::move(record)};
  return std::optional<Record>{};
}

// A linearizable read. Nothing if there is no such definition.
template <class Record>
caf::expected<std::optional<Record>> current_record(service& s, const std::string& name) {
  if constexpr (std::is_same_v<Record, schedule_record>)
    return record_if_found(s.ask<Record>(schedule_request{name}));
  else if constexpr (std::is_same_v<Record, rule_record>)
    return record_if_found(s.ask<Record>(rule_request{name}));
  else if constexpr (std::is_same_v<Record, monitor_record>)
    return record_in_list(s.ask<monitors_reply>(monitors_request{name}), &monitors_reply::monitors, name);
  else if constexpr (std::is_same_v<Record, gate_record>)
    return record_in_list(s.ask<gates_reply>(gates_request{}), &gates_reply::gates, name);
  else
    return record_in_list(s.ask<silences_reply>(silences_request{}), &silences_reply::silences, name);
}

template <class Record>
failure check_preconditions(const request& x, const std::optional<Record>& current, const std::string& name) {
  return evaluate_preconditions(x, current ? std::optional{entity_tag_of(*current)} : std::nullopt,
                                '"' + name.substr(0, task_limits::name_bytes) + '"');
}

// The request with the stored pause, unless the body has the member that pauses such a definition.
template <class Record, class Request>
Request with_kept_pause(const request& x, Request put, const std::optional<Record>& current) {
  if constexpr (saves_pause<Request>) {
    json::value body;
    const auto* name = std::is_same_v<Record, rule_record> ? "enabled" : "paused";
    const auto* mentioned = !current || parse_bounded_json(x.body, {}, body) ? nullptr : member_of(&body, name);
    if (current && (mentioned == nullptr || mentioned->is_null()))
      keep_pause(put.definition, current->definition);
  }
  return put;
}

constexpr int max_guarded_rounds = 8;

enum class definition_change : uint8_t { put, removal };

// The preconditions are evaluated here, on the current definition. The leader then applies the change only to that same
// definition. If another change came in between, they are evaluated again. So it is with the pause.
template <class Record, class Request>
caf::expected<Record> change_definition(service& s, const request& x, Request change, definition_change kind) {
  if (!(has_preconditions(x) || saves_pause<Request>) || change.name.empty())
    return s.ask<Record>(std::move(change));
  const auto name = change.name;
  for (int round = 0; round < max_guarded_rounds; ++round) {
    const auto current = current_record<Record>(s, name);
    if (!current)
      return current.error();
    if (!*current && kind == definition_change::removal) // RFC 9110, section 13.2.1: 404 comes first
      return make_error(ec::not_found, '"' + name.substr(0, task_limits::name_bytes) + "\" does not exist");
    if (auto fault = check_preconditions(x, *current, name))
      return make_error(fault);
    change.name = with_guard(name, *current ? fingerprint_of(**current) : std::string{});
    auto changed = s.ask<Record>(with_kept_pause(x, change, *current));
    const auto fault = changed ? failure{} : describe(changed.error());
    if (fault.field != precondition_field)
      return changed;
  }
  return make_error(ec::overloaded, "other requests keep changing the definition; try again in a moment");
}

// `validate` gets the validator, the request and the live settings.
template <class Record, class Request, class Validate>
caf::expected<Record> store_or_validate(service& s, const request& x, Request put, Validate validate) {
  if (error_list checked_before; !is_dry_run(x, checked_before))
    return change_definition<Record>(s, x, std::move(put), definition_change::put);
  if (has_preconditions(x) || saves_pause<Request>) {
    const auto current = current_record<Record>(s, put.name);
    if (!current)
      return current.error();
    if (auto fault = check_preconditions(x, *current, put.name))
      return make_error(fault);
    put = with_kept_pause(x, std::move(put), *current);
  }
  const auto validator = s.options.configuration()->validator;
  if (!validator)
    return make_error(ec::unavailable, "this server cannot validate definitions without storing them");
  auto live = s.ask<settings_reply>(settings_request{});
  if (!live)
    return live.error();
  for (const auto& task_type : x.parameters.list("assume_task_types"))
    live->values["task_types." + task_type] = "1";
  return validate(*validator, put, live->values);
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

caf::expected<schedule_record> remove_definition(service& s, const request& x, remove_schedule_request removal) {
  return change_definition<schedule_record>(s, x, std::move(removal), definition_change::removal);
}

caf::expected<monitor_record> remove_definition(service& s, const request& x, remove_monitor_request removal) {
  return change_definition<monitor_record>(s, x, std::move(removal), definition_change::removal);
}

caf::expected<rule_record> remove_definition(service& s, const request& x, remove_rule_request removal) {
  return change_definition<rule_record>(s, x, std::move(removal), definition_change::removal);
}

caf::expected<gate_record> remove_definition(service& s, const request& x, remove_gate_request removal) {
  return change_definition<gate_record>(s, x, std::move(removal), definition_change::removal);
}

caf::expected<silence_record> remove_definition(service& s, const request& x, remove_silence_request removal) {
  return change_definition<silence_record>(s, x, std::move(removal), definition_change::removal);
}

caf::expected<settings_reply> change_settings(service& s, const request& x, settings_request change) {
  if (!has_preconditions(x))
    return s.ask<settings_reply>(std::move(change));
  const std::string guard{guard_separator};
  for (int round = 0; round < max_guarded_rounds; ++round) {
    const auto current = s.ask<settings_reply>(settings_request{});
    if (!current)
      return current.error();
    if (auto fault = evaluate_preconditions(x, entity_tag_of(*current), "the live configuration"))
      return make_error(fault);
    change.set[guard] = fingerprint_of(*current);
    auto changed = s.ask<settings_reply>(change);
    const auto fault = changed ? failure{} : describe(changed.error());
    if (fault.field != precondition_field)
      return changed;
  }
  return make_error(ec::overloaded, "other requests keep changing the settings; try again in a moment");
}

std::string entity_tag_of(const monitor_record& x) {
  auto shown = x.definition;
  shown.target = with_hidden_secrets(shown.target);
  shown.options = shown_options(x.definition);
  shown.options.erase(ping_token_option);
  return entity_tag_of(shown);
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
  const auto warnings = warnings_about(s, definition);
  if (warnings.empty())
    return out;
  out.body.pop_back(); // the closing brace
  out.body += ",\"warnings\":";
  append_array(out.body, warnings, [&](const std::string& warning) { append_quoted(out.body, warning); });
  out.body += '}';
  return out;
}

} // namespace overwatch::http
