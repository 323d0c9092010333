#pragma once

#include "messages/monitor.hpp"

#include <string>

/// Asks a server to run the next check of one of its monitors now. It is a `try_monitor_request` whose definition only
/// names the monitor. Its kind has nothing to test, so a server that does not know this form refuses it.
namespace overwatch {

inline constexpr const char* checked_monitor_option = "checked-monitor";

inline try_monitor_request immediate_check(const std::string& monitor, const std::string& server,
                                           milliseconds timeout) {
  try_monitor_request result;
  result.definition.kind = monitor_kind::heartbeat;
  result.definition.options[checked_monitor_option] = monitor;
  result.definition.node = server;
  result.definition.timeout = timeout;
  return result;
}

} // namespace overwatch
