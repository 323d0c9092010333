#pragma once

#include "actors/seams/handler.hpp"
#include "config/settings/settings.hpp"

#include <map>
#include <string>

namespace overwatch {

/// Runs the command of `commands` that the payload names; docs/built-in.md has payload, result and log. `api`: where
/// this node listens, for the command.
outcome run_user_task(const attempt_context& ctx, const std::map<std::string, named_command>& commands,
                      const std::string& api = {});

/// The same with a command that somebody else chose. Its steps can name `commands` as undos and children.
outcome run_named_command(const attempt_context& ctx, const std::string& name, const named_command& command,
                          const std::string& api, const std::map<std::string, named_command>& commands = {});

} // namespace overwatch
