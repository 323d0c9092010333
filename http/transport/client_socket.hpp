#pragma once

#include "config/fs/owned_fd.hpp"
#include "config/text/ip_address.hpp"

#include <sys/types.h>

#include <cstdint>
#include <iosfwd>
#include <optional>
#include <string>

/// Which user of this machine has opened a TCP connection.
namespace overwatch::http {

struct tcp_end {
  ip_address address{};
  uint16_t port = 0;

  /// Such as `127.0.0.1` or `::1`.
  std::string address_text() const;
};

struct tcp_ends {
  tcp_end client;
  tcp_end server;
};

/// The ends of an accepted connection. Those that the kernel no longer knows are zero.
tcp_ends ends_of_accepted(int fd);

/// What the kernel records of a client's socket.
struct socket_owner {
  bool is_listed = false;      ///< the socket is in this machine's network namespace
  std::optional<uid_t> user{}; ///< none: it is not listed, or its process has closed it
};

/// Finds single sockets through the kernel's sock_diag(7) interface. It never blocks. Not thread-safe.
class socket_diagnostics {
public:
  socket_diagnostics();

  /// The owner of the client's socket. Nothing if the kernel does not find it, or if the interface is unavailable.
  std::optional<socket_owner> find_client(const tcp_ends& ends);

private:
  owned_fd netlink_;
  uint32_t sequence_ = 0; // of the last request
};

/// Finds the client's socket in the text of /proc/net/tcp or /proc/net/tcp6.
socket_owner find_client_in_table(std::istream& table, const tcp_ends& ends);

/// The client's socket of one connection. Its owner is looked up at most once. Used by one thread at a time.
class client_socket {
public:
  /// Asks the kernel for a loopback client at once, because a socket has no owner after its process has closed it.
  client_socket(const tcp_ends& ends, socket_diagnostics& kernel);

  /// Whether `owner` returns without blocking.
  bool is_looked_up() const { return owner_.has_value(); }

  /// Reads the tables in /proc unless the socket has been looked up.
  const socket_owner& owner();

private:
  tcp_ends ends_;
  std::optional<socket_owner> owner_;
};

} // namespace overwatch::http
