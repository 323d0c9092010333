#pragma once

#include "messages/time.hpp"

#include <optional>
#include <string>

namespace overwatch::monitors {

struct ping_result {
  std::string problem;              ///< empty: at least one reply arrived
  bool unreachable = false;         ///< no ICMP socket could be opened, so nothing is known about the host
  double loss_percent = 100;        ///< requests without a reply
  std::optional<double> latency_ms; ///< mean round-trip time of the replies
};

/// Sends `count` (1 to 255) ICMP echo requests to a numeric IPv4 or IPv6 address, at most 200 ms apart. Blocks until
/// all replies have arrived or `limit` has passed. Needs a group in `net.ipv4.ping_group_range`, or CAP_NET_RAW.
/// Thread-safe.
ping_result ping(const std::string& address, size_t count, milliseconds limit);

} // namespace overwatch::monitors
