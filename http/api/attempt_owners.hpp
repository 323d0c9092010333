#pragma once

#include "http/api/service.hpp"

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <tuple>

namespace overwatch::http {

/// Decides whether a caller may act in an attempt that a request names only by its task and token. The key of an
/// attempt's worker never changes, so each attempt is looked up about once.
///
/// Use it only on the connection thread.
class attempt_owners {
public:
  /// Calls `then` once, with the refusal or with nothing, and possibly before it returns.
  void check(service& s, const client_ptr& client, const caller& who, const task_id& id, const fencing_token& fence,
             std::function<void(const std::optional<problem>&)> then);

private:
  static constexpr size_t max_permitted = 50'000; // about 8 MB; all are then forgotten, and looked up again

  std::set<std::tuple<std::string, task_id, uint32_t>> permitted_; // a key's hash, a task and an attempt
};

} // namespace overwatch::http
