#include "runtime/tasks/obd2/bus_call.hpp"

#include <utility>

namespace overwatch::obd2 {

// The actor is hidden: a node that stops does not wait for it.
bus_call::bus_call(buses& adapters, bus_request request, progress_handler on_progress)
  : self_{adapters.system(), true}, supervisor_{adapters.supervisor()}, on_progress_{std::move(on_progress)} {
  if (!supervisor_) {
    outcome_ = to_outcome(buses_closed());
    return;
  }
  if (on_progress_)
    request.listener = caf::actor_cast<progress_listener>(self_->ctrl());
  self_->monitor(supervisor_);
  self_->send(supervisor_, std::move(request));
}

// CAF keeps a monitor until the monitored actor ends, so every call would leave one on the supervisor.
bus_call::~bus_call() {
  if (supervisor_)
    self_->demonitor(supervisor_.address());
}

std::optional<vehicles::session_outcome> bus_call::wait_for(milliseconds limit) {
  if (outcome_)
    return outcome_;
  // Not `caf::after`: it follows the wall clock, and every progress message would restart it.
  self_->delayed_send(caf::actor_cast<caf::actor>(self_->ctrl()), limit, caf::tick_atom::value);
  for (bool expired = false; !expired && !outcome_;)
    self_->receive(
      [&](const bus_reply& x) { outcome_ = to_outcome(x); }, [&](const bus_progress& x) { on_progress_(x); },
      [&](const caf::down_msg&) { outcome_ = to_outcome(buses_closed()); }, [&](caf::tick_atom) { expired = true; });
  return outcome_;
}

void bus_call::cancel() {
  if (!outcome_)
    self_->send(supervisor_, bus_cancel{});
}

void bus_call::renew(boot_time deadline) {
  if (!outcome_)
    self_->send(supervisor_, bus_renewal{deadline});
}

} // namespace overwatch::obd2
