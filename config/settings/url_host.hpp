#pragma once

#include <string>
#include <string_view>

namespace overwatch {

/// The host in `scheme://user@host:port/path`, of IPv6 without brackets.
std::string url_host(std::string_view url);

/// Whether it is this machine: then nobody is on the way.
bool is_local_url(std::string_view url);

/// Why `url` is not exactly one Apprise URL, as a sentence without its subject and without the URL; empty: it is one.
std::string apprise_url_error(std::string_view url);

} // namespace overwatch
