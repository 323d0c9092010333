#pragma once

#include "config/text/ip_address.hpp"
#include "messages/access.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace overwatch {

struct settings;

/// The client's end of a TCP connection.
struct tcp_peer {
  ip_address address{};
  uint16_t port = 0;
  uint16_t server_port = 0; ///< to which it is connected
};

/// Who may come in, beside what access keys say. The options of section `http` say more of each.
struct door_options {
  std::vector<std::string> allowed_hosts;
  std::vector<std::string> allowed_origins;
  std::vector<std::string> trusted_proxies;
  std::optional<access_role> loopback_role = access_role::admin; ///< of programs on this machine; none: they need a key
  uint32_t requests_per_minute = 0;                              ///< 0: no limit
  std::string audit_file;                                        ///< empty: no audit log
  std::string hosts_file = "/etc/hosts";
  /// Whether the client runs as the `user` of a command. Called from any thread and may block; empty: none does.
  std::function<bool(const tcp_peer&)> is_confined;
};

/// What the settings of a node say. The audit log is in its data directory.
door_options make_door_options(const settings& config);

} // namespace overwatch
