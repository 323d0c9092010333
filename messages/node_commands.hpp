#pragma once

#include "messages/envelope.hpp"
#include "messages/inspect_std.hpp"

#include <cstdint>
#include <set>
#include <string>

namespace overwatch {

/// Finds the reachable servers whose configuration has a named command.
struct command_servers_request {
  static constexpr bool only_reads = true;
  std::string command;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, command_servers_request& x) {
  return in_envelope(f, {}, x.command);
}

struct command_servers_reply {
  std::set<std::string> servers;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, command_servers_reply& x) {
  return in_envelope(f, {}, x.servers);
}

} // namespace overwatch
