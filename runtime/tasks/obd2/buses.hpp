#pragma once

#include "runtime/tasks/obd2/obd2_bus.hpp"
#include "runtime/vehicles/adapters/make_channel.hpp"

#include <caf/actor_system.hpp>

#include <atomic>
#include <memory>
#include <mutex>

namespace overwatch::obd2 {

/// Starts one bus per adapter, passes it one request at a time, and restarts it when it dies. Never blocks.
using bus_supervisor_actor = caf::typed_actor<
  // Queues it for the bus of its adapter. It is cancelled when its sender ends, and fails when that bus dies.
  caf::replies_to<bus_request>::with<bus_reply>, caf::reacts_to<bus_cancel>, caf::reacts_to<bus_renewal>,
  // Internal: a bus has finished its request.
  caf::reacts_to<bus_reply>>;

/// Owns the bus supervisor of a node. Thread-safe. `system` must outlive it.
class buses {
public:
  /// At once; one that nobody uses makes place for another.
  static constexpr size_t max_buses = 64;

  /// Per bus, including the running one.
  static constexpr size_t max_requests = 1'024;

  explicit buses(caf::actor_system& system, channel_maker open = vehicles::make_channel);
  ~buses(); ///< closes
  buses(const buses&) = delete;
  buses& operator=(const buses&) = delete;

  caf::actor_system& system() const { return system_; }

  /// Starts the supervisor if it is not running. Null after `close`.
  bus_supervisor_actor supervisor();

  /// Ends what is under way soon, and refuses all that comes. Does not wait.
  void close();

private:
  caf::actor_system& system_;
  const channel_maker open_;
  const std::shared_ptr<std::atomic<bool>> running_ = std::make_shared<std::atomic<bool>>(false);
  std::mutex mutex_;
  bus_supervisor_actor supervisor_;
  bool closed_ = false;
};

/// The reply to a request whose supervisor has ended.
bus_reply buses_closed();

} // namespace overwatch::obd2
