#pragma once

#include "runtime/tasks/obd2/bus_call.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <memory>

namespace overwatch::obd2 {

/// A call on its way. Who waits for it hears so when the bus ends before it comes to it.
class bus_order {
public:
  bus_order() = default;
  explicit bus_order(std::shared_ptr<bus_call> call);

  bus_call& call() const { return *call_; }

private:
  std::shared_ptr<bus_call> call_;
  std::shared_ptr<void> farewell_; // says so when the last copy is gone
};

/// Owns one vehicle adapter, and does one thing at a time with it. Blocks, so it has a thread of its own.
using obd2_bus_actor = caf::typed_actor<
  // Does it, and says in the call how it ended.
  caf::reacts_to<bus_order>,
  // Internal: is the adapter still needed?
  caf::reacts_to<caf::idle_atom>>;

/// Makes the way to the adapter at an address.
using channel_maker =
  std::function<std::unique_ptr<vehicles::channel>(const std::string& address, vehicles::stop_check stop)>;

struct obd2_bus_options {
  channel_maker open = vehicles::make_channel;
  std::shared_ptr<const std::atomic<bool>> closing; ///< true: what is under way ends soon
};

/// Connects when there is something to do. Then it lets go of the adapter, at once or after the time that the call
/// names; what it learned of the vehicle it keeps.
class obd2_bus_state {
public:
  static inline const char* name = "obd2_bus";
  using pointer = obd2_bus_actor::stateful_pointer<obd2_bus_state>;

  void set_up(pointer self, obd2_bus_options options);
  void work(const bus_order& x);
  void rest();

private:
  vehicles::session& session_for(const call_terms& terms);
  vehicles::session_outcome run(bus_call& call);

  pointer self_ = nullptr;
  obd2_bus_options options_;
  vehicles::vehicle_memory memory_;
  bus_call* current_ = nullptr;

  struct connected_adapter {
    std::string address;
    std::optional<double> least_volts;
    vehicles::session session;
  };
  std::optional<connected_adapter> connected_; // after the memory: a session refers to it
  std::chrono::steady_clock::time_point needed_until_;
};

obd2_bus_actor::behavior_type obd2_bus(obd2_bus_state::pointer self, obd2_bus_options options);

} // namespace overwatch::obd2

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(overwatch::obd2::bus_order)
