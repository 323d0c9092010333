#pragma once

#include "config/settings/settings.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace overwatch {

/// What became of a configuration that a running node read again.
struct reread_settings {
  settings values;                       ///< in force from now on
  std::vector<std::string> changed;      ///< what is new in them: options, and what has a name as `commands.backup`
  std::vector<std::string> need_restart; ///< what differs, and stays as it was until then
  bool limit_is_default = false;         ///< no source sets `tasks.max-concurrent-tasks`; filled in by the caller
};

/// Takes from `wanted` what can change while a node runs with `current`.
reread_settings take_over(const settings& current, const settings& wanted);

/// True for the option or section `section` itself, and for what is in it.
bool is_in_section(std::string_view name, std::string_view section);

/// True for an option (`log.level`), or a section of things with names (`commands`), that `take_over` takes.
bool changes_when_reread(std::string_view name);

} // namespace overwatch
