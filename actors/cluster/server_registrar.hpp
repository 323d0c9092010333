#pragma once

#include "actors/interfaces/actors.hpp"
#include "actors/state/documents/server_document.hpp"

#include <string>
#include <vector>

namespace overwatch {

struct server_registrar_options {
  std::string node;
  member_id member = 0;
  server_document record;
  partition_gateway_actor router;
  std::vector<replica_actor> replicas; ///< of this node, by partition
};

/// Starts the actor that stores this server's record. It first waits until the server is a voter in every partition,
/// and has applied what each leader had committed. A record of the running process therefore proves that the server
/// has caught up. The actor retries each second, and is idle once the record is committed.
caf::actor spawn_server_registrar(caf::actor_system& system, server_registrar_options options);

} // namespace overwatch
