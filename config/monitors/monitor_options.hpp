#pragma once

#include <strings.h>

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <string_view>

/// Monitor options that the probes, the health manager and the REST API all have to recognize.
namespace overwatch {

/// Prefix of the options that set an HTTP request header: `header.Authorization`.
inline constexpr std::string_view request_header_option = "header.";

/// Set by the health manager, to the monitor's name, when another monitor reports resources with the same ids.
inline constexpr const char* resource_suffix_option = "resource-suffix";

/// Selects every node that has these labels: `role=web,zone=a`.
inline constexpr const char* node_labels_option = "node-labels";

/// The heading under which the status page lists a monitor.
inline constexpr const char* public_group_option = "public-group";

/// The URL of the proxy of a `service` monitor. It is a secret.
inline constexpr const char* proxy_option = "proxy";

/// What the target of a `service` monitor of a Unix socket begins with.
inline constexpr std::string_view unix_socket_scheme = "unix:";

/// A request for the monitor of this name and a token gets the heartbeats with that ping token, or `not_found`. No
/// monitor can have such a name, so a leader of 0.5 or earlier returns an empty list.
inline constexpr std::string_view ping_token_lookup = "/ping/";

/// The text that follows each resource id of a monitor with these options; usually empty.
inline std::string resource_suffix(const std::map<std::string, std::string>& options) {
  auto found = options.find(resource_suffix_option);
  return found == options.end() ? std::string{} : " (" + found->second + ")";
}

inline bool is_header_named(const std::string& name, const char* expected) {
  return ::strcasecmp(name.c_str(), expected) == 0;
}

/// True for the few request headers that never carry credentials. Every other header is treated as a secret.
inline bool is_public_header(const std::string& name) {
  constexpr std::array names{"Accept", "Accept-Language", "Cache-Control", "Content-Type", "Host", "User-Agent"};
  return std::ranges::any_of(names, [&name](const char* x) { return is_header_named(name, x); });
}

} // namespace overwatch
