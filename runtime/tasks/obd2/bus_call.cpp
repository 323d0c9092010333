#include "runtime/tasks/obd2/bus_call.hpp"

#include <poll.h>

#include <utility>

namespace overwatch::obd2 {

std::optional<vehicles::session_outcome> bus_call::wait_for(milliseconds limit) {
  std::unique_lock lock{mutex_};
  if (!ended_.wait_for(lock, limit, [this] { return outcome_.has_value(); }))
    return std::nullopt;
  return outcome_;
}

bool bus_call::is_stopped() const {
  if (stopped_)
    return true;
  pollfd timer{timer_.get(), POLLIN, 0};
  return timer_ && ::poll(&timer, 1, 0) > 0;
}

vehicles::session_outcome bus_call::run(vehicles::session& with, const vehicles::vehicle_memory& learned) {
  learned_ = &learned;
  begun_ = true;
  if (is_stopped())
    return {vehicles::connection::stopped, "it was stopped before the vehicle was asked anything", {}};
  return what_(with, *this);
}

void bus_call::end(vehicles::session_outcome how) {
  {
    std::lock_guard lock{mutex_};
    if (!outcome_)
      outcome_ = std::move(how);
  }
  ended_.notify_all();
}

} // namespace overwatch::obd2
