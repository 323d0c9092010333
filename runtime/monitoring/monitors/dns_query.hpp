#pragma once

#include "runtime/monitoring/monitors/dns_look.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace overwatch::monitors {

struct dns_server {
  std::string address; ///< IPv4 or IPv6
  uint16_t port = 53;
};

/// Reads `192.0.2.1`, `192.0.2.1:5353`, `2001:db8::1` or `[2001:db8::1]:5353`.
std::optional<dns_server> parse_dns_server(const std::string& text);

struct dns_question {
  std::string name;                 ///< only a name without a dot is tried with the search domains
  std::string record;               ///< a type such as `MX`; empty: A and AAAA
  std::optional<dns_server> server; ///< none: those of /etc/resolv.conf
};

/// Asks name servers, and never the hosts file or another source of the system. A response without a record of the type
/// is a problem. Blocks for at most `limit`. Thread-safe.
dns_answer query_dns(const dns_question& x, milliseconds limit);

} // namespace overwatch::monitors
