#pragma once

#include <atomic>
#include <cstddef>
#include <memory>

namespace overwatch::http {

/// Bounds the large responses that worker threads have made and that the connection thread has not taken yet. Many
/// threads can make them faster than one can send them. Thread-safe.
class response_backlog {
public:
  /// The response counts until the last copy of its share is destroyed, which must be before the backlog is.
  using share = std::shared_ptr<void>;

  explicit response_backlog(size_t max_bytes) : max_bytes_{max_bytes} {}

  /// Blocks while the backlog exceeds its limit.
  void wait_for_room() const {
    for (auto bytes = bytes_.load(); bytes > max_bytes_; bytes = bytes_.load())
      bytes_.wait(bytes);
  }

  share add(size_t bytes) {
    if (bytes < least_counted_bytes)
      return nullptr;
    bytes_ += bytes;
    return {nullptr, [this, bytes](void* /*nothing*/) {
              bytes_ -= bytes;
              bytes_.notify_all();
            }};
  }

private:
  static constexpr size_t least_counted_bytes = size_t{16} << 10U;

  size_t max_bytes_;
  std::atomic<size_t> bytes_{0};
};

} // namespace overwatch::http
