#pragma once

#include "runtime/tasks/obd2/obd2_bus.hpp"

#include <caf/actor_system.hpp>

#include <map>
#include <mutex>

namespace overwatch::obd2 {

/// The buses of a node, one for each adapter that somebody has named. Thread-safe. `system` must outlive it.
class buses {
public:
  /// At once; one that nobody uses makes place for another.
  static constexpr size_t max_buses = 64;

  explicit buses(caf::actor_system& system, channel_maker open = vehicles::make_channel);
  ~buses(); ///< closes
  buses(const buses&) = delete;
  buses& operator=(const buses&) = delete;

  /// Gives it to the bus of its adapter, which does one after the other.
  void start(const std::shared_ptr<bus_call>& call);

  /// Ends what is under way soon, and refuses all that comes.
  void close();

private:
  struct entry {
    obd2_bus_actor bus;
    std::vector<std::weak_ptr<bus_call>> calls; // those that somebody may still wait for
  };

  bool make_place();

  caf::actor_system& system_;
  const channel_maker open_;
  const std::shared_ptr<std::atomic<bool>> closing_ = std::make_shared<std::atomic<bool>>(false);
  std::mutex mutex_;
  std::map<std::string, entry> entries_; // by the normal form of the address
};

} // namespace overwatch::obd2
