#pragma once

#include "runtime/tasks/backup/failure.hpp"
#include "runtime/tasks/backup/problem_list.hpp"

#include <boost/json.hpp>

namespace overwatch::backup {

/// A backup as a list shows it. `damaged` is the repository's `known_damage`.
boost::json::object list_entry(const manifest& x, const std::set<std::string>& damaged);

/// Puts the newest backups into `result`, and what the repository takes. Returns a sentence.
std::string list_backups(const repository& which, size_t limit, const stop_check& stop, problem_list& problems,
                         boost::json::object& result);

/// Puts what a backup holds into `result`, as far as it matches `paths`. Returns a sentence.
std::string list_entries(const repository& which, const std::string& id, const std::vector<std::string>& paths,
                         size_t limit, const stop_check& stop, boost::json::object& result);

} // namespace overwatch::backup
