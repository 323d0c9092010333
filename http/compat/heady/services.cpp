#include "http/compat/heady/services.hpp"

#include "http/json/json_reader.hpp"
#include "http/transport/key_pages.hpp"

#include <algorithm>

namespace overwatch::http::heady {

namespace {

constexpr std::string_view services_prefix = "heady/services/";
constexpr std::array<std::string_view, 4> status_words{"healthy", "degraded", "unhealthy", "offline"};

std::string key_of_service(const std::string& name) { return std::string{services_prefix} + name; }

// The value is the service as clients see it.
service_status read_told(const key_record& x) {
  service_status out;
  out.name = x.key.substr(services_prefix.size());
  out.checked_at = x.changed_at;
  json::value value;
  if (parse_json(x.value, {}, value) || !value.is_object())
    return out; // somebody else wrote it
  const auto& object = value.as_object();
  if (const auto* status = object.if_contains("status"))
    for (auto word : status_words)
      if (if_text(*status) == word)
        out.status = word;
  if (const auto* errors = object.if_contains("errorCount"))
    out.errors = static_cast<uint64_t>(std::max<int64_t>(integer_of(*errors).value_or(0), 0));
  if (const auto* metadata = object.if_contains("metadata"))
    out.metadata = json_of(*metadata);
  return out;
}

caf::expected<std::vector<service_status>> find_told(bridge& gateway, milliseconds timeout, const std::string& name) {
  std::vector<service_status> out;
  if (!name.empty()) {
    auto key = gateway.ask<key_record>(get_key_request{key_of_service(name)}, timeout);
    if (key)
      out.push_back(read_told(*key));
    else if (describe(key.error()).code != ec::not_found)
      return std::move(key.error());
    return out;
  }
  list_keys_request list;
  list.prefix = services_prefix;
  list.limit = max_told_services;
  auto page = read_key_pages(gateway, std::move(list), timeout);
  if (!page)
    return std::move(page.error());
  for (const auto& key : page->keys)
    out.push_back(read_told(key));
  return out;
}

} // namespace

caf::expected<std::vector<service_status>> find_services(bridge& gateway, milliseconds timeout,
                                                         const std::string& name) {
  auto out = find_told(gateway, timeout, name);
  if (!out)
    return out;
  auto monitors = gateway.ask<monitors_reply>(monitors_request{}, timeout);
  if (!monitors)
    return std::move(monitors.error());
  for (const auto& monitor : monitors->monitors)
    for (const auto& resource : monitor.resources) {
      auto found = service_of(resource);
      if (!found || (!name.empty() && found->name != name))
        continue;
      auto is_told =
        std::any_of(out->begin(), out->end(), [&](const service_status& x) { return x.name == found->name; });
      if (!is_told)
        out->push_back(std::move(*found));
    }
  return out;
}

caf::error tell_service(bridge& gateway, milliseconds timeout, const std::string& name, const std::string& status,
                        const std::string& metadata) {
  auto before = find_told(gateway, timeout, name);
  if (!before)
    return std::move(before.error());
  service_status x;
  x.name = name;
  if (!before->empty()) {
    x = before->front();
  } else {
    list_keys_request list;
    list.prefix = services_prefix;
    list.limit = max_told_services;
    list.values = false;
    auto present = gateway.ask<key_page>(std::move(list), timeout);
    if (!present)
      return std::move(present.error());
    if (present->keys.size() >= max_told_services)
      return make_error(ec::invalid, "there are " + std::to_string(max_told_services) +
                                       " services already; remove keys that begin with " +
                                       std::string{services_prefix});
  }
  if (!status.empty()) {
    const auto* word = std::find(status_words.begin(), status_words.end(), status);
    if (word == status_words.end())
      return make_error(ec::invalid, "Invalid status");
    x.status = *word;
  }
  x.checked_at = now();
  x.errors += x.status == "unhealthy" || x.status == "offline" ? 1 : 0;
  x.metadata = metadata;
  std::string value;
  append_service(value, x);
  if (auto stored = gateway.ask<key_record>(put_key_request{key_of_service(name), value, {}}, timeout); !stored)
    return std::move(stored.error());
  auto judged = gateway.ask<resources_state_reply>(push_metrics_request{{*said_of_service(name, x.status)}}, timeout);
  return judged ? caf::error{} : std::move(judged.error());
}

} // namespace overwatch::http::heady
