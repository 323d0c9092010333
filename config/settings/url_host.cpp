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

} // namespace overwatch
