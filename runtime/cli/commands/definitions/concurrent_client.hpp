#pragma once

#include "runtime/cli/client/command.hpp"

#include <atomic>
#include <chrono>
#include <functional>
#include <mutex>
#include <string>
#include <vector>

namespace overwatch::cli {

/// A `rest_client` for commands that send many requests. It is thread-safe, and has one connection for each request
/// that is open at the same time.
///
/// Such a command can exhaust a rate limit or a queue of the node by itself. So a request that gets 429 is repeated
/// after `Retry-After`, until the node has accepted none of this client's requests for two minutes.
class concurrent_client {
public:
  explicit concurrent_client(const command_context& context);

  /// As those of `rest_client`.
  rest_reply send(const std::string& method, const std::string& path, const std::string& body = {}) const;
  rest_reply request(const std::string& method, const std::string& path, const std::string& body = {}) const;

private:
  rest_client take_connection() const;

  const command_context& context_;
  std::string key_; // read once, because its file may be a pipe
  mutable std::atomic<std::chrono::steady_clock::time_point> last_accepted_;
  mutable std::once_flag throttling_reported_;
  mutable std::mutex mutex_;
  mutable std::vector<rest_client> idle_; // guarded by `mutex_`
};

/// Calls `work` with 0 to `count - 1` on up to 64 threads, and starts the calls in that order. After an exception it
/// starts no more, awaits the open ones, and throws the exception of the lowest index.
void for_each_concurrently(size_t count, const std::function<void(size_t)>& work);

} // namespace overwatch::cli
