#pragma once

#include "runtime/monitoring/monitors/slow_calls.hpp"

#include "messages/time.hpp"

#include <string>
#include <vector>

namespace overwatch::monitors {

struct dns_answer {
  std::string problem;
  std::vector<std::string> addresses; ///< IPv4 and IPv6, or the records of another type; sorted
  double latency_ms = 0;
};

/// The text of an IP address as DNS answers have it; empty when it is none.
std::string plain_address(const std::string& text);

/// Looks names up as all programs of this machine do. They cannot say how long that may take: so it has a thread.
class dns_look {
public:
  dns_answer ask(const std::string& name, milliseconds limit);

private:
  slow_calls<dns_answer> calls_;
};

} // namespace overwatch::monitors
