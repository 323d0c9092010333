#pragma once

#include "actors/edge/identity.hpp"
#include "actors/edge/protocol.hpp"
#include "actors/interfaces/actors.hpp"

#include <functional>

namespace overwatch {

struct edge_agent_options {
  store* db = nullptr;                  ///< outlives the agent
  uint64_t outbox_limit = 256ULL << 20; ///< bytes
  edge_identity identity;
  std::string version; ///< of this program
  edge_inventory inventory;
  caf::actor port;
  std::map<std::string, pool_actor> pools; ///< by task type
  snapshotter_actor snapshotter;           ///< may be null if no task captures anything
  uint32_t max_lost = 3;
  uint64_t seed = 1;
  std::string boot;                     ///< changes when the machine starts
  std::function<milliseconds()> uptime; ///< of the machine, including time that it was suspended
  std::function<timestamp()> clock = now;
  bool has_booted = false; ///< the machine, since the node last started: its `@reboot` schedules are due

  /// Called with the reason when the servers refuse a node that has never joined. May be empty.
  std::function<void(const std::string&)> on_refusal;
};

caf::actor spawn_edge_agent(caf::actor_system& system, bool own_thread, edge_agent_options options);

} // namespace overwatch
