#pragma once

#include <chrono>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>

namespace overwatch::http {

/// SHA-256 in hex: what is kept of a secret, and looked for. Who tries secrets learns nothing from how long that takes:
/// what is compared says nothing about them.
std::string hash_of_secret(std::string_view secret);

/// Who signed in with a key. A browser sends cookies to all ports of a machine, so a session has a secret of its own,
/// and never that of the key. Sessions live in this node's memory. Thread-safe.
class sessions {
public:
  using clock = std::chrono::steady_clock;

  static constexpr std::chrono::hours max_idle{12};
  static constexpr size_t max_sessions = 10'000; ///< more: the one that was used longest ago ends

  /// Starts one for the key with this hash. Its secret.
  std::string open(std::string key_hash, clock::time_point now = clock::now());

  /// The hash of the key that signed in; empty: there is no such session (any more).
  std::string find(std::string_view secret, clock::time_point now = clock::now());

  void close(std::string_view secret);

private:
  struct session {
    std::string key_hash;
    clock::time_point used;
  };

  std::mutex mutex_;
  std::unordered_map<std::string, session> sessions_; // by the hash of the secret
};

} // namespace overwatch::http
