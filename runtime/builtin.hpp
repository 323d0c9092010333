#pragma once

#include "actors/seams/handler.hpp"
#include "config/settings/settings.hpp"

#include <memory>

namespace overwatch {

class receiver_view;

/// Registers the handlers that every node has: `noop`, `system_health`, `performance_check`,
/// `user_task` and `notification`, and `problem` where a command solves them. Copies from `config` what they need.
void add_builtin_handlers(handler_registry& registry, const settings& config,
                          std::shared_ptr<const receiver_view> receivers = nullptr);

} // namespace overwatch
