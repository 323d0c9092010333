#pragma once

#include "config/text/ip_address.hpp"

#include <string>

namespace overwatch::http {

/// The key under which a rate limit counts a client. IPv6 clients share it by /64, because one host may own all of it.
inline std::string shared_address(const std::string& text) {
  auto ip = parse_ip(text);
  if (!ip || text.contains('.'))
    return text;
  return {ip->begin(), ip->begin() + 8};
}

} // namespace overwatch::http
