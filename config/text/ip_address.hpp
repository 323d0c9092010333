#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace overwatch {

/// An IP address in 16 bytes; IPv4 as IPv6 writes it (`::ffff:127.0.0.1`), so both forms of one are equal.
using ip_address = std::array<uint8_t, 16>;

/// `127.0.0.1`, `::1`, `fe80::1%eth0`; nothing when `text` is no address.
std::optional<ip_address> parse_ip(std::string_view text);

/// 127.0.0.0/8 and ::1.
bool is_loopback(const ip_address& x);

/// True for 169.254.0.0/16, also through NAT64, for fe80::/10, and for the other addresses of cloud metadata services.
bool is_link_local_or_metadata(const ip_address& x);

/// The addresses that share their first bits.
struct ip_range {
  ip_address first{};
  unsigned bits = 128;

  bool contains(const ip_address& x) const;
};

/// `10.0.0.0/8`, `fd00::/8`, or one address.
std::optional<ip_range> parse_ip_range(std::string_view text);

} // namespace overwatch
