#pragma once

#include "actors/cluster/identity.hpp"
#include "actors/cluster/link.hpp"

#include <functional>

namespace overwatch {

struct membership_options {
  std::string node;     ///< the own name
  std::string address;  ///< under which peers reach it: host:port
  std::string version;  ///< of the program
  std::string instance; ///< changes with every start
  node_identity identity;
  uint32_t partitions = 1;         ///< of the cluster, if this node founds it
  std::vector<node_address> nodes; ///< `cluster.nodes`; empty: this node is alone until nodes are added
  uint64_t seed = 1;               ///< of the cluster id, sessions and jitter
  milliseconds dial_timeout{10'000};
  milliseconds hello_timeout{3'000};
  link_options link;
  /// Gets the name of a peer whose cluster has replaced this one, and should end the process.
  std::function<void(const std::string&)> on_replaced = [](const std::string&) {};
  /// Returns what is wrong with this node's store, as the predicate of a sentence, or an empty string. Must not block.
  std::function<std::string()> store_problem = [] { return std::string{}; };
  /// Returns what the store holds; see `hello::contents`. Must not block.
  std::function<std::string()> contents = [] { return std::string{}; };
  std::function<timestamp()> clock = now;
};

membership_actor spawn_membership(caf::actor_system& system, membership_options options, connector_actor connector,
                                  identity_keeper_actor keeper, identity_listener listener);

} // namespace overwatch
