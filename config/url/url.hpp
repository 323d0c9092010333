#pragma once

#include <cstdint>
#include <optional>
#include <string>

/// URLs as libcurl reads them. All functions are thread-safe.
namespace overwatch {

/// The strings are empty if the URL is invalid.
struct url_parts {
  std::string scheme;        ///< in lower case
  std::string host;          ///< decoded; an IP address is normalized, and IPv6 has brackets but no zone id
  uint16_t port = 0;         ///< the default of the scheme if the URL has none; 0 if libcurl knows no default
  std::string path;          ///< at least `/`
  bool is_malformed = false; ///< the URL is invalid for another reason than a missing host
};

/// Accepts any scheme, and spaces outside of the host. Without a scheme, it assumes the one that a transfer would.
url_parts parse_url(const std::string& text);

/// The URL that `reference`, such as a Location header, means at `base`. Nothing if it is invalid.
std::optional<std::string> resolve_url(const std::string& base, const std::string& reference);

/// `url` with the user name and the password of `other`, unless it has a user name of its own.
std::string with_login_of(const std::string& url, const std::string& other);

} // namespace overwatch
