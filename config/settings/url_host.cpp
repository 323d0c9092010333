#include "config/settings/url_host.hpp"

#include "config/text/address.hpp"
#include "config/text/strings.hpp"
#include "config/url/url.hpp"

#include <algorithm>

namespace overwatch {

std::string url_host(const std::string& url) {
  if (url_origin(url).ends_with("://")) // libcurl would take `hook` for the host of `https:///hook`
    return {};
  return std::string{strings::trim(parse_url(url).host, "[]")};
}

bool is_local_url(const std::string& url) {
  auto host = url_host(url);
  return host == "localhost" || is_loopback(host).value_or(false);
}

std::optional<check_finding> url_host_finding(std::string option, const std::string& url) {
  if (!url_host(url).empty())
    return std::nullopt;
  if (!parse_url(url).is_malformed)
    return check_finding{std::move(option), "has no host name"};
  return check_finding{std::move(option),
                       "is not a valid URL, so every request will fail: check its host and port, and percent-encode "
                       "@, / and # in its user name and password",
                       false};
}

// Apprise reads blanks and commas as separators of URLs, and a leading `TAG=` or `include` as a directive.
std::string apprise_url_error(std::string_view url) {
  const auto scheme = url.find("://");
  if (scheme == 0 || scheme == std::string_view::npos ||
      url.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789") != scheme)
    return "must begin with the lowercase scheme of an Apprise service, such as gotifys:// or pover://";
  if (std::any_of(url.begin(), url.end(), [](unsigned char c) { return c <= ' ' || c == '\x7F'; }) ||
      url.find("://", url.find(',')) != std::string_view::npos)
    return "must be one URL without blanks: add a receiver for each URL, and write a blank as %20";
  return {};
}

} // namespace overwatch
