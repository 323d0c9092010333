#pragma once

#include "runtime/tasks/obd2/buses.hpp"

#include <caf/scoped_actor.hpp>

#include <functional>
#include <optional>

namespace overwatch::obd2 {

/// One request to a bus, for a caller that is not an actor: a task handler or a probe. One thread at a time may use it.
/// Destroying it cancels the request, and does not block.
class bus_call {
public:
  using progress_handler = std::function<void(const bus_progress&)>;

  /// Sends the request. `on_progress` may be empty; `wait_for` calls it.
  bus_call(buses& adapters, bus_request request, progress_handler on_progress = {});
  ~bus_call();
  bus_call(const bus_call&) = delete;
  bus_call& operator=(const bus_call&) = delete;

  /// The outcome; nothing if there is none after `limit`. Blocks, so never call it on a scheduler thread.
  std::optional<vehicles::session_outcome> wait_for(milliseconds limit);

  void cancel();
  void renew(boot_time deadline);

private:
  caf::scoped_actor self_;
  bus_supervisor_actor supervisor_; // null if the buses were closed
  progress_handler on_progress_;
  std::optional<vehicles::session_outcome> outcome_;
};

} // namespace overwatch::obd2
