#pragma once

#include "http/transport/bridge.hpp"
#include "http/compat/socketio/application.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <utility>

namespace overwatch::http::heady {

/// Questions to the gateway whose answers come on the thread of connections, until `stop`. Thread-safe.
class live_line : public std::enable_shared_from_this<live_line> {
public:
  live_line(bridge& gateway, std::shared_ptr<socketio::broadcaster> all) : gateway_{gateway}, all_{std::move(all)} {}

  /// Calls `then` once; not at all when the gateway does not answer.
  template <class Reply, class Request>
  void ask(Request request, std::function<void(const caf::expected<Reply>&)> then) {
    gateway_.ask_for<Reply>(std::move(request),
                            [self = shared_from_this(), then = std::move(then)](caf::expected<Reply> reply) {
                              self->post([then, reply = std::move(reply)] { then(reply); });
                            });
  }

  void post(std::function<void()> then, milliseconds delay = {}) {
    if (stopped_)
      return;
    all_->post(
      [weak = weak_from_this(), then = std::move(then)] {
        if (auto self = weak.lock(); self && !self->stopped_)
          then();
      },
      delay);
  }

  socketio::broadcaster& all() { return *all_; }

  void stop() { stopped_ = true; }

private:
  bridge& gateway_;
  const std::shared_ptr<socketio::broadcaster> all_;
  std::atomic<bool> stopped_{false};
};

} // namespace overwatch::http::heady
