#pragma once

#include "actors/seams/notification.hpp"

#include <cstdint>
#include <string_view>

/// Which attempts count against a node's `tasks.max-concurrent-tasks`.
namespace overwatch {

enum class pool_kind : uint8_t {
  local,       ///< handlers in the node: always count
  attached,    ///< an attached worker: counts only against a limit that was set explicitly
  notification ///< never counts, so that no task load delays an alert
};

/// `pool_name` is empty or the task type for the node's own pools, and the worker's id for attached ones.
inline pool_kind kind_of_pool(std::string_view task_type, std::string_view pool_name) {
  if (!pool_name.empty() && pool_name != task_type)
    return pool_kind::attached;
  return task_type == notification_type ? pool_kind::notification : pool_kind::local;
}

inline bool counts_against_limit(pool_kind kind, bool limit_is_default) {
  return kind == pool_kind::local || (kind == pool_kind::attached && !limit_is_default);
}

/// Among the labels of a `node_capacity` whose limit is the default. That released message cannot grow, and a released
/// scheduler, which takes this for an ordinary label, counts every attempt.
inline constexpr std::string_view default_limit_label = "overwatch.default-limit";

} // namespace overwatch
