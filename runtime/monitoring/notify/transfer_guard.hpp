#pragma once

#include "config/settings/cluster_nodes.hpp"
#include "config/text/ip_address.hpp"

#include <cstdint>
#include <string>
#include <vector>

struct sockaddr;

/// Where a managed receiver may point. The rules apply to the resolved address of each connection, so a host name
/// cannot hide one.
namespace overwatch {

struct cluster_listener {
  ip_address address; ///< a loopback address stands for all of them
  uint16_t port = 0;
};

/// Why a managed receiver must not connect there; empty: it may. Pure.
std::string address_refusal(const ip_address& to, uint16_t port, const std::vector<cluster_listener>& listeners);

struct cluster_ports {
  std::vector<uint16_t> own;         ///< on which this server listens
  std::vector<cluster_node> servers; ///< each is assumed to listen on its cluster port and on the ports in `own`
};

/// The listeners with this port. Blocks while it resolves the names of servers that may have one.
std::vector<cluster_listener> listeners_on(uint16_t port, const cluster_ports& cluster);

/// Applies the rules and the receiver's CA to libcurl transfers, one at a time.
class transfer_guard {
public:
  /// `ca`: PEM text; empty: the system trust store.
  transfer_guard(cluster_ports cluster, std::string ca) : cluster_{std::move(cluster)}, ca_{std::move(ca)} {}

  /// Prepares the libcurl handle, which must not outlive this object, for a transfer to `url`.
  void apply(void* handle, const std::string& url);

  /// Called for each connection that libcurl wants to open.
  bool admits(const sockaddr& to);

  /// Why a connection of the last transfer was refused; empty: none was.
  const std::string& refusal() const { return refusal_; }

private:
  std::string refusal_of(const ip_address& to, uint16_t port) const;

  cluster_ports cluster_;
  std::string ca_;
  std::string url_refusal_; // of an address in the URL, because a proxy would hide it from `admits`
  std::string refusal_;
};

} // namespace overwatch
