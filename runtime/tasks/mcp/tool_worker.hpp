#pragma once

#include "messages/client/remote_service.hpp"

#include <caf/actor.hpp>
#include <caf/actor_system.hpp>

#include <memory>

namespace overwatch::mcp {

/// Runs task types as a worker that is attached to this very node (`messages/worker.hpp`): so types can come and go
/// while the node runs, and a server that is away leaves its tasks in the queue.
class tool_worker {
public:
  tool_worker(caf::actor_system& system, const gateway_actor& front, remote_service_options options);

  /// Tells what runs to stop, and waits until it has.
  ~tool_worker();
  tool_worker(const tool_worker&) = delete;
  tool_worker& operator=(const tool_worker&) = delete;

  /// Takes nothing new.
  void leave();

  /// It has left, and the node has every outcome.
  bool done() const;

private:
  caf::actor_system& system_;
  caf::actor actor_;
  std::shared_ptr<remote_service> service_; // its threads end with it, so not in the actor
};

} // namespace overwatch::mcp
