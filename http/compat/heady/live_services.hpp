#pragma once

#include "http/transport/bridge.hpp"
#include "http/compat/heady/json.hpp"

#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

namespace overwatch::http::heady {

/// Looks at all services again and again, on a thread of its own, while somebody wants to know.
class service_watch {
public:
  /// `tell` gets them after each look, also when nothing could be found out; it must not block.
  service_watch(bridge& gateway, milliseconds interval, std::function<void(std::vector<service_status>)> tell);

  /// The first look is at once.
  void want(bool x);

  /// Something may have changed: the next look is now.
  void hurry();

  void stop();

private:
  void run(const std::stop_token& stop);

  bridge& gateway_;
  const milliseconds interval_;
  const std::function<void(std::vector<service_status>)> tell_;
  std::mutex mutex_; // of what follows
  std::condition_variable_any changed_;
  bool wanted_ = false;
  bool hurried_ = false;
  bool has_stopped_ = false;
  std::jthread thread_;
};

} // namespace overwatch::http::heady
