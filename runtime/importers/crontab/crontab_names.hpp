#pragma once

#include "runtime/importers/crontab/crontab_machine.hpp"

#include <map>
#include <set>
#include <string>

namespace overwatch::cli {

/// The names that exist before an import.
struct existing_names {
  std::set<std::string> taken;                     ///< commands, receivers and schedules that are not this crontab's
  std::multimap<std::string, std::string> earlier; ///< names from an earlier import of this crontab, by command text
  std::set<std::string> own_schedules;             ///< from that import; if the node runs, only those that it has
};

/// Reads the node's configuration files and, if the node runs, its schedules. Files that cannot be read are skipped.
/// `name`: of the crontab.
existing_names find_existing_names(const command_context& context, const crontab_options& options,
                                   const crontab_node& node, const std::string& name);

} // namespace overwatch::cli
