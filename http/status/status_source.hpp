#pragma once

#include "http/status/public_status.hpp"

#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

namespace overwatch::http {

class bridge;

/// A status with its documents, which are rendered once for all clients.
struct rendered_status {
  public_status status;
  std::string html;
  std::string json;
};

/// Reads the public status from the cluster and caches it, so that the cluster's load does not depend on the number of
/// visitors. Thread-safe.
class status_source {
public:
  static constexpr std::chrono::seconds cache_time{5};

  /// Null if the status cannot be read. One caller at a time reads it and blocks meanwhile. The others get the previous
  /// result if that is recent, and otherwise wait briefly.
  std::shared_ptr<const rendered_status> get(bridge& gateway, std::string_view title);

private:
  using clock = std::chrono::steady_clock;

  std::mutex mutex_;
  std::condition_variable refreshed_;
  std::shared_ptr<const rendered_status> cached_;
  clock::time_point expires_at_ = clock::time_point::min();
  bool refreshing_ = false;
};

} // namespace overwatch::http
