#include "config/settings/options.hpp"
#include "config/text/digits.hpp"
#include "http/api/definitions.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/json/json_text.hpp"
#include "http/api/service.hpp"
#include "messages/restore_pause.hpp"
#include "messages/type_constraints.hpp"

#include <array>

/// Live settings, and those that need a restart.
namespace overwatch::http {

namespace {

/// A setting that changes while the node runs.
struct live_setting {
  std::string_view key;    ///< in messages, and for clients of the first system
  std::string_view option; ///< in the reference; its limits hold here, too
};

constexpr std::array<live_setting, 4> live_settings{{{"max_concurrent_tasks", "tasks.max-concurrent-tasks"},
                                                     {"generation_interval", "tasks.generation-interval"},
                                                     {"retention", "tasks.retention"},
                                                     {"log.level", "log.level"}}};
constexpr std::string_view slots_prefix = "slots.";
constexpr std::string_view slots_option = "tasks.slots";

bool is_integer(const std::string& text) { return strings::parse_number<int64_t>(text).has_value(); }

// Settings travel as text; numbers are shown as numbers.
void append_setting(std::string& out, const std::string& value) {
  if (is_integer(value))
    out += value;
  else
    append_quoted(out, value);
}

void append_settings(std::string& out, const std::map<std::string, std::string>& values) {
  object_writer json{out};
  for (const auto& [key, value] : values)
    append_setting(json.member(key), value);
  json.close();
}

// What a PUT wants.
struct change {
  std::map<std::string, std::string> set;   ///< by key
  std::map<std::string, std::string> names; ///< under which the client knows them -> key
  std::vector<std::string> needs_restart;
};

void set(const input& in, const std::string& name, const std::string& key, std::string value, change& out) {
  auto [known, fresh] = out.set.emplace(key, value);
  if (!fresh && out.names.count(name) == 0 && known->second != value) {
    in.refuse("one value: " + key + " is also set under another name");
    return;
  }
  known->second = std::move(value);
  out.names[name] = key;
}

// The value as text, when the option allows it.
std::optional<std::string> read_live_value(const input& in, const option& which) {
  settings defaults;
  const auto& rules = which.rules;
  if (in.value.is_null())
    return std::string{}; // back to what the config says
  if (!rules.allowed.empty()) {
    size_t position = 0;
    return find_name(in, rules.allowed.data(), rules.allowed.size(), position)
             ? std::optional{std::string{rules.allowed[position]}}
             : std::nullopt;
  }
  if (std::holds_alternative<std::chrono::seconds*>(which.field(defaults))) {
    milliseconds duration{0};
    if (!read_duration(in, std::chrono::seconds{rules.minimum}, std::chrono::seconds{rules.maximum}, duration))
      return std::nullopt;
    if (duration.count() % 1000 == 0)
      return std::to_string(duration.count() / 1000);
    in.refuse("an integer number of seconds");
    return std::nullopt;
  }
  int64_t number = 0;
  return read_integer(in, rules.minimum, rules.maximum, number) ? std::optional{std::to_string(number)} : std::nullopt;
}

void read_live(const input& in, const std::string& name, const std::string& key, std::string_view option_name,
               change& out) {
  if (auto value = read_live_value(in, *find_option(option_name)))
    set(in, name, key, std::move(*value), out);
}

// `"slots": {"system_health": 2}` is the same as `"slots.system_health": 2`.
void read_slots(const input& in, const std::string& name, change& out) {
  const auto* object = in.value.if_object();
  if (object == nullptr) {
    in.refuse("an object that maps task types to slot counts");
    return;
  }
  for (const auto& member : *object) {
    std::string type{member.key().data(), member.key().size()};
    auto at = in.at.child(type);
    read_live({member.value(), at, in.errors}, name + "." + type, std::string{slots_prefix} + type, slots_option, out);
  }
}

// The type in `slots.<type>` and `tasks.slots.<type>`; empty: the name is another one.
std::string_view type_of_slots(std::string_view name) {
  if (name.substr(0, slots_option.size()) == slots_option)
    name.remove_prefix(slots_option.size() - slots_prefix.size() + 1);
  return name.substr(0, slots_prefix.size()) == slots_prefix ? name.substr(slots_prefix.size()) : std::string_view{};
}

void read_setting(const input& in, const std::string& name, const api_options& options, change& out) {
  for (const auto& one : live_settings)
    if (name == one.key || name == one.option)
      return read_live(in, name, std::string{one.key}, one.option, out);
  if (auto type = type_of_slots(name); !type.empty())
    return read_live(in, name, std::string{slots_prefix} + std::string{type}, slots_option, out);
  if (name == "slots" || name == slots_option)
    return read_slots(in, name, out);
  const auto shown = options.configuration();
  if (shown->restart_settings.count(name) > 0) {
    out.needs_restart.push_back(name);
    return;
  }
  if (in.errors.count_if_full())
    return;
  std::vector<std::string> allowed{std::string{slots_option}};
  for (const auto& one : live_settings)
    allowed.emplace_back(one.option);
  for (const auto& [option, value] : shown->restart_settings)
    allowed.push_back(option);
  refuse_unknown(in.at, in.errors, name, std::move(allowed));
}

// From the body, or, as clients of the first system do it, from the query.
std::optional<response> read_change(service& s, const request& x, change& out) {
  error_list errors;
  for (const auto& [key, text] : x.parameters.with_prefix("")) {
    json::value value = is_integer(text) ? json::value(std::stoll(text)) : json::value(text);
    place root{place::document::query};
    auto at = root.child(key);
    read_setting({value, at, errors}, key, s.options, out);
  }
  if (!x.body.empty()) {
    json::value body;
    if (auto error = parse_bounded_json(x.body, {}, body))
      return error_response(to_problem(*error));
    place root;
    input in{body, root, errors};
    if (!body.is_object())
      in.refuse("an object");
    else
      for (const auto& member : body.get_object()) {
        std::string key{member.key().data(), member.key().size()};
        auto at = root.child(key);
        read_setting({member.value(), at, errors}, key, s.options, out);
      }
  }
  if (errors.empty())
    return std::nullopt;
  return error_response(errors);
}

response put_config(service& s, const request& x) {
  change wanted;
  if (auto error = read_change(s, x, wanted))
    return std::move(*error);
  std::map<std::string, std::string> updated;
  if (!wanted.set.empty()) {
    auto reply = change_settings(s, x, {wanted.set});
    if (!reply)
      return error_response(reply.error());
    for (const auto& [name, key] : wanted.names)
      updated[name] = reply->values[key];
  }
  response out;
  object_writer json{out.body};
  json.text("message", wanted.needs_restart.empty()
                         ? "Configuration updated successfully"
                         : "Some settings need a restart: set them in the config file and restart the node");
  append_settings(json.member("updated"), updated);
  json.texts("needs_restart", wanted.needs_restart).close();
  return out;
}

response get_config(service& s, const request&) {
  auto settings = s.ask<settings_reply>(settings_request{});
  if (!settings)
    return error_response(settings.error());
  auto pools = s.ask<pools_reply>(pools_request{});
  if (!pools)
    return error_response(pools.error());
  auto served = s.ask<subsystems_reply>(subsystems_request{});
  if (!served)
    return error_response(served.error());
  std::vector<std::string> types;
  for (const auto& pool : pools->pools)
    types.push_back(pool.task_type);
  response out;
  object_writer json{out.body};
  std::map<std::string, std::string> slots;
  settings->values.erase(restore_pause_setting); // the status has it
  for (const auto& [key, value] : settings->values) {
    if (key.compare(0, slots_prefix.size(), slots_prefix) == 0)
      slots[key.substr(slots_prefix.size())] = value;
    else if (!key.starts_with(type_constraints_setting)) // the task types show them
      append_setting(json.member(key), value);
  }
  append_settings(json.member("slots"), slots);
  object_writer live{json.member("live_settings")};
  for (const auto& one : live_settings)
    if (auto value = settings->values.find(std::string{one.key}); value != settings->values.end())
      append_setting(live.member(one.option), value->second);
  append_settings(live.member(slots_option), slots);
  live.close();
  json.texts("registered_handlers", types)
    .texts("subsystem_handlers", {served->subsystems.begin(), served->subsystems.end()});
  const auto shown = s.options.configuration();
  json.map("commands", shown->commands).map("restart_settings", shown->restart_settings);
  json.close();
  out.header("ETag", entity_tag_of(*settings));
  return out;
}

} // namespace

std::vector<route> config_routes() {
  std::vector<route> rows{
    route{"GET", "/api/overwatch/config", needs::viewer, get_config}
      .named("getConfig", "Get the effective settings")
      .returns(200, "Config", "The settings.")
      .with_header(definition_tag_header()),
    // Its parameters are settings: unknown ones are reported by the handler.
    route{"PUT", "/api/overwatch/config", needs::admin, put_config}
      .named("changeConfig", "Change settings")
      .details("Settings may be in the body, the query or both. The body takes precedence. If-Match takes the ETag of "
               "`GET /config`, which covers all live settings.")
      .takes(if_match_parameter())
      .takes(in_query("*", R"({"type": ["integer", "string"]})",
                      "One parameter per setting: `generation_interval=120`. The names are the same as in the body; "
                      "use `tasks.slots.<type>` for slots.")
               .grouped_as("settings"))
      .allows_body("ConfigChange")
      .example("interval", R"({"tasks.generation-interval": "2m", "tasks.slots": {"system_health": 2}})")
      .returns(200, "ConfigReply", "The settings now in effect.")
      .example(R"({"message": "Configuration updated successfully", "updated": {"tasks.generation-interval": 120,
        "tasks.slots.system_health": 2}, "needs_restart": []})")
      .fails_with({404, 412, 507}),
  };
  return tagged("node", std::move(rows));
}

} // namespace overwatch::http
