#pragma once

#include "http/auth/door_options.hpp"
#include "messages/access.hpp"
#include "messages/task.hpp"

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace overwatch::http {

/// The part of `http_options` that authentication reads. Its functions are called from any thread.
struct auth_options {
  /// Finds a valid access key by the hash of its secret. Empty: there are no keys.
  std::function<std::optional<access_key>(std::string_view hash)> find_key;
  std::function<access_mode()> mode;  ///< whether remote clients need a key; empty: `open`
  std::function<bool()> knows_access; ///< whether `find_key` and `mode` are current; empty: they are
  /// Blocks until a condition on the access keys holds, for at most the given time, and returns its last value.
  std::function<bool(std::chrono::milliseconds, const std::function<bool()>&)> wait_for_access =
    [](std::chrono::milliseconds, const std::function<bool()>& condition) { return condition(); };
  door_options door;
  std::function<void(log_level, std::string)> log; ///< may be empty
};

} // namespace overwatch::http
