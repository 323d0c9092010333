#pragma once

#include "runtime/tasks/obd2/bus_messages.hpp"

#include <caf/replies_to.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>

namespace overwatch::obd2 {

/// Owns one vehicle adapter, and does one thing at a time with it. Blocks, so it has a thread of its own.
using obd2_bus_actor = caf::typed_actor<
  // Runs the operation. A fault of the adapter or the vehicle is a reply, not an error.
  caf::replies_to<bus_request>::with<bus_reply>,
  // Internal: is the adapter still needed?
  caf::reacts_to<caf::idle_atom>>;

/// Makes the way to the adapter at an address.
using channel_maker =
  std::function<std::unique_ptr<vehicles::channel>(const std::string& address, vehicles::stop_check stop)>;

struct obd2_bus_options {
  channel_maker open;
  /// Of the running request; only the supervisor writes it. A bus cannot read its mailbox while it blocks, so this is
  /// how a cancellation or a renewal reaches it.
  std::shared_ptr<const std::atomic<boot_time>> deadline;
};

/// Connects when there is something to do. Then it lets go of the adapter, at once or after the time that the request
/// names; what it learned of the vehicle it keeps.
class obd2_bus_state {
public:
  static inline const char* name = "obd2_bus";
  using pointer = obd2_bus_actor::stateful_pointer<obd2_bus_state>;

  void set_up(pointer self, obd2_bus_options options);
  bus_reply work(const bus_request& x);
  void rest();

private:
  bool is_stopped() const { return boot_now() >= options_.deadline->load(); }
  void report(bus_progress x);
  vehicles::session& session_for(const call_terms& terms);
  bus_reply run(const bus_request& x);

  pointer self_ = nullptr;
  obd2_bus_options options_;
  vehicles::vehicle_memory memory_;
  progress_listener listener_; // of the running request

  struct connected_adapter {
    std::string address;
    std::optional<double> least_volts;
    vehicles::session session;
  };
  std::optional<connected_adapter> connected_; // after the memory: a session refers to it
  std::chrono::steady_clock::time_point needed_until_;
};

obd2_bus_actor::behavior_type obd2_bus(obd2_bus_state::pointer self, obd2_bus_options options);

/// The reply to a request that was cancelled, or reached its deadline, before it started.
bus_reply stopped_before_start();

} // namespace overwatch::obd2
