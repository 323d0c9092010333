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
  ~service_watch(); ///< stops

  /// The first look is at once.
  void want(bool x);

  /// Something may have changed: the next look is now.
  void hurry();

  void stop();

private:
  void run();

  bridge& gateway_;
  const milliseconds interval_;
  const std::function<void(std::vector<service_status>)> tell_;
  std::mutex mutex_; // of what follows
  std::condition_variable changed_;
  bool wanted_ = false;
  bool hurried_ = false;
  bool stopping_ = false;
  std::thread thread_;
};

} // namespace overwatch::http::heady
