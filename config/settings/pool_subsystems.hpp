#pragma once

#include "config/settings/settings.hpp"

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace overwatch {

/// An entry of `tasks.subsystems`, `type=subsystem`: the task type and the subsystem.
std::optional<std::pair<std::string, std::string>> read_pool_subsystem(const std::string& text);

/// The subsystems whose tasks the pools of this node take, by task type. A type that is not there takes those of all.
std::map<std::string, std::vector<std::string>> pool_subsystems(const settings& values);

} // namespace overwatch
