#pragma once

#include "actors/seams/handler.hpp"
#include "config/settings/settings.hpp"

namespace overwatch::security {

/// Registers the task type `security_scan`. Copies from `config` what it needs. `asks_strangers`: whether the node
/// wants an access key of who comes from another machine; any thread.
void add_security_scan(handler_registry& registry, const settings& config, std::function<bool()> asks_strangers);

/// The handler: looks, changes nothing of what it looks at, and keeps reports and baselines in `security.directory`.
outcome run_security_scan(const attempt_context& ctx, const settings& config, bool asks_strangers = false);

} // namespace overwatch::security
