#pragma once

#include "actors/state/documents/receiver_document.hpp"
#include "messages/time.hpp"

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace overwatch {

/// The managed receivers as this server has applied them, so that it can notify them without a leader. Thread-safe.
class receiver_view {
public:
  struct state {
    std::map<std::string, receiver_document> receivers;
    std::vector<std::string> servers; ///< host:port of the servers that commands have added
  };

  void replace(state x) {
    auto next = std::make_shared<const state>(std::move(x));
    const std::lock_guard lock{mutex_};
    state_.swap(next);
    changed_.notify_all();
  }

  /// Never null.
  std::shared_ptr<const state> current() const {
    const std::lock_guard lock{mutex_};
    return state_;
  }

  /// The state once `condition` holds for it, or after `limit`. Blocks.
  template <class Condition>
  std::shared_ptr<const state> wait_for(milliseconds limit, Condition condition) const {
    std::unique_lock lock{mutex_};
    changed_.wait_for(lock, limit, [&] { return condition(*state_); });
    return state_;
  }

  /// The port on which the API listens, which the configuration may leave to the system; 0: not known yet.
  void set_api_port(uint16_t x) { api_port_ = x; }
  uint16_t api_port() const { return api_port_; }

private:
  mutable std::mutex mutex_;
  mutable std::condition_variable changed_;
  std::shared_ptr<const state> state_ = std::make_shared<const state>();
  std::atomic<uint16_t> api_port_{0};
};

} // namespace overwatch
