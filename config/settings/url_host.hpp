#pragma once

#include "config/settings/checks.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace overwatch {

/// The host of a URL, of IPv6 without brackets. Empty if the URL is invalid or has no host.
std::string url_host(const std::string& url);

/// True if the host is this machine, so that the request crosses no network.
bool is_local_url(const std::string& url);

/// The finding about `option` if `url_host` is empty. A malformed URL is only a warning, so that the node still starts.
std::optional<check_finding> url_host_finding(std::string option, const std::string& url);

/// Why `url` is not exactly one Apprise URL, as a sentence without its subject and without the URL; empty: it is one.
std::string apprise_url_error(std::string_view url);

} // namespace overwatch
