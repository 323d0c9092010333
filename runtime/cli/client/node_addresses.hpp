#pragma once

#include <atomic>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::cli {

/// The URLs in a comma-separated list. There is at least one, which may be empty.
std::vector<std::string> split_urls(std::string_view list);

/// The nodes that a command may use, and the one that gets its next request. All clients of a command share it, so
/// that each dead node delays the command only once. Thread-safe.
struct node_addresses {
  explicit node_addresses(std::vector<std::string> all) : urls{std::move(all)} {}

  const std::vector<std::string> urls;
  std::atomic<size_t> current = 0;
  std::atomic<bool> has_responded = false; ///< the current one, since it became that

  /// Makes the node after `failed` the current one, unless another request has moved on already.
  void leave(size_t failed);
};

} // namespace overwatch::cli
