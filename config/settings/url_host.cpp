#include "config/settings/url_host.hpp"

#include "config/settings/checks.hpp"

#include <algorithm>

namespace overwatch {

std::string url_host(std::string_view url) {
  url.remove_prefix(std::min(url.find("://") + 3, url.size()));
  url = url.substr(0, url.find_first_of("/?#"));
  url.remove_prefix(url.rfind('@') + 1); // 0 without one
  if (!url.empty() && url.front() == '[')
    return std::string{url.substr(1, url.find(']') - 1)};
  return std::string{url.substr(0, url.find(':'))};
}

bool is_local_url(std::string_view url) {
  auto host = url_host(url);
  return host == "localhost" || is_loopback(host).value_or(false);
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
