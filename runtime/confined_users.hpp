#pragma once

#include "config/settings/settings.hpp"
#include "http/auth/door_options.hpp"

#include <sys/types.h>

#include <mutex>
#include <set>
#include <string>
#include <string_view>

namespace overwatch {

/// The system users that named commands and MCP servers are confined to (their option `user`). Thread-safe.
class confined_users {
public:
  /// Adds the users of a configuration. None is removed: a command may outlive the configuration that started it.
  void add(const settings& config);

  /// Whether one of these users opened the connection, according to /proc/net/tcp and tcp6. Also true when the client
  /// is on this machine and its user cannot be determined. Reads those files unless there are no such users.
  bool own(const tcp_peer& peer) const;

private:
  mutable std::mutex mutex_;
  std::set<std::string> names_;
};

enum class socket_owner_kind : uint8_t {
  not_listed,
  closed, ///< the kernel no longer records the user of a socket that its process has closed
  other,
  confined
};

/// Finds the client's socket in the concatenated text of /proc/net/tcp and /proc/net/tcp6.
socket_owner_kind owner_of_client(std::string_view tables, const tcp_peer& peer, const std::set<uid_t>& confined);

} // namespace overwatch
