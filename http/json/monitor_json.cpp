#include "http/json/monitor_json.hpp"

#include "config/text/address.hpp"
#include "config/monitors/monitor_option_table.hpp"
#include "config/monitors/monitor_home.hpp"
#include "config/monitors/monitor_options.hpp"
#include "config/text/strings.hpp"
#include "http/json/described_json.hpp"
#include "messages/fields/tables.hpp"

#include <algorithm>
#include <array>

namespace overwatch::http {

namespace {

void append_resource(std::string& out, const resource_state& x) {
  object_writer json{out};
  add_fields(json, fields::monitored_resource_fields(), x);
  json.array("readings", x.readings, append_reading).close();
}

constexpr const char* hidden_option_value = "***";

bool is_secret_header_option(const std::string& name) {
  return name.rfind(request_header_option, 0) == 0 && !is_public_header(name.substr(request_header_option.size()));
}

std::string shown_option(const std::string& name, const std::string& value) {
  if (is_secret_header_option(name) || name == proxy_option ||
      ((name == "body" || name == "send") && names_a_secret(value)))
    return hidden_option_value;
  return name == "database" ? with_hidden_secrets(value) : value;
}

constexpr const char* secret_for_other_server =
  "the stored secret is not sent to a different server or proxy; enter the secret again";

void restore_address(std::string& address, std::string_view stored, bool is_rerouted, const place& at,
                     error_list& errors) {
  if (!has_hidden_secrets(address))
    return;
  auto restored = with_stored_secrets(address, stored);
  if (!restored)
    errors.add(at, "value_error", "*** matches no stored secret of this monitor; write the secret itself");
  else if (is_rerouted || !has_same_server(address, stored))
    errors.add(at, "value_error", secret_for_other_server);
  else
    address = std::move(*restored);
}

// A proxy can read the secrets of the requests that pass through it.
bool has_new_proxy(const monitor_definition& stored, const monitor_definition& x) {
  const auto proxy = x.options.find(proxy_option);
  const auto before = stored.options.find(proxy_option);
  return proxy != x.options.end() && proxy->second != hidden_option_value &&
         (before == stored.options.end() || before->second != proxy->second);
}

void append_monitor_option(std::string& out, const monitors::option& x) {
  using monitors::option_type;
  constexpr std::array type_names{"text", "integer", "choice", "duration", "choice"}; // by `option_type`
  const auto is_family = x.name.back() == '.';
  const auto choices = x.type == option_type::yes_or_no ? "yes no" : x.type == option_type::choice ? x.allowed : "";
  object_writer{out}
    .text("name", x.name.substr(0, x.name.find('.')))
    .text_or_null("kind", x.kind)
    .text("type", is_family ? "map" : type_names.at(static_cast<size_t>(x.type)))
    .text("default", x.fallback)
    .texts("choices", strings::words(choices, " "))
    .text("description", x.meaning)
    .close();
}

} // namespace

std::string monitor_options_json() {
  std::vector<monitors::option> all(std::begin(monitors::common_options), std::end(monitors::common_options));
  all.insert(all.end(), std::begin(monitors::all_options), std::end(monitors::all_options));
  std::string out;
  object_writer json{out};
  append_array(json.member("options"), all, [&out](const monitors::option& x) { append_monitor_option(out, x); });
  json.close();
  return out;
}

std::map<std::string, std::string> shown_options(const monitor_definition& x) {
  std::map<std::string, std::string> result;
  for (const auto& [name, value] : x.options)
    if (name != resource_suffix_option && name != home_option)
      result.emplace(name, shown_option(name, value));
  return result;
}

void restore_hidden_secrets(const std::optional<monitor_definition>& stored, monitor_definition& x,
                            error_list& errors) {
  const place root;
  const auto options = root.child("options");
  const auto is_rerouted = stored && has_new_proxy(*stored, x);
  const auto is_same_destination = stored && !is_rerouted && has_same_server(stored->target, x.target);
  restore_address(x.target, stored ? stored->target : "", is_rerouted, root.child("target"), errors);
  for (auto& [name, value] : x.options) {
    if (name == "database") {
      restore_address(value, stored && stored->options.contains(name) ? stored->options.at(name) : "", false,
                      options.child(name), errors);
      continue;
    }
    auto is_stored = stored && stored->options.count(name) > 0 && value == shown_option(name, stored->options.at(name));
    auto is_hidden = value == hidden_option_value &&
                     (name == "body" || name == "send" || name == proxy_option || is_secret_header_option(name));
    if (is_stored && (!is_hidden || is_same_destination))
      value = stored->options.at(name);
    else if (is_hidden)
      errors.add(options.child(name), "value_error",
                 is_stored ? secret_for_other_server
                           : "*** stands for a stored secret, but this monitor has none; enter the secret");
  }
}

void append_reading(std::string& out, const metric_reading& x) {
  object_writer json{out};
  add_fields(json, fields::reading_fields(), x);
  add_fields(json, fields::threshold_fields(), x.limits).close();
}

void append_resources(std::string& out, const std::vector<resource_state>& resources) {
  append_array(out, resources, [&](const resource_state& x) { append_resource(out, x); });
}

int weight_of(health_status x) {
  switch (x) {
  case health_status::healthy:
    return 0;
  case health_status::degraded:
    return 1;
  case health_status::no_data:
    return 2;
  case health_status::unhealthy:
    return 3;
  case health_status::critical:
    return 4;
  }
  return 0;
}

health_status worst_of(const std::vector<resource_state>& resources) {
  auto worst = std::max_element(resources.begin(), resources.end(),
                                [](const auto& x, const auto& y) { return weight_of(x.status) < weight_of(y.status); });
  return worst == resources.end() ? health_status::no_data : worst->status;
}

} // namespace overwatch::http
