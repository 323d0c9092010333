#include "runtime/monitoring/notify/reload_retry.hpp"

#include "messages/delivery.hpp"

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>

#include <chrono>

namespace overwatch {

namespace {

constexpr std::chrono::seconds reload_retry_delay{1};
constexpr std::chrono::seconds reload_retry_timeout{5};
constexpr int32_t reload_retry_attempts = 10;

caf::behavior reload_retrier(caf::event_based_actor* self, const gateway_actor& front) {
  self->monitor(front);
  self->set_down_handler([self](const caf::down_msg&) { self->quit(); });
  self->delayed_send(self, reload_retry_delay, caf::tick_atom::value, reload_retry_attempts);
  return {[=](caf::tick_atom, int32_t left) {
    self->request(front, reload_retry_timeout, retry_deliveries_request{})
      .then([self](const deliveries_reply&) { self->quit(); },
            [self, left](const caf::error&) {
              if (left > 1)
                self->delayed_send(self, reload_retry_delay, caf::tick_atom::value, left - 1);
              else
                self->quit(); // the pauses end by themselves
            });
  }};
}

} // namespace

void retry_deliveries_after_reload(caf::actor_system& system, const gateway_actor& front) {
  system.spawn(reload_retrier, front);
}

} // namespace overwatch
