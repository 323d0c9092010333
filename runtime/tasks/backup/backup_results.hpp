#pragma once

#include "runtime/tasks/backup/prune.hpp"
#include "runtime/tasks/backup/restore.hpp"
#include "runtime/tasks/backup/verify.hpp"

#include <boost/json.hpp>

#include <string>

/// What the operations did, as JSON for programs and as a sentence for people.
namespace overwatch::backup {

/// A path as JSON can hold it: bytes that are no UTF-8 are replaced.
std::string printable_path(const std::string& path);

/// "12.5 MB".
std::string size_text(uint64_t bytes);

boost::json::object to_json(const problem_list& x);
boost::json::object to_json(const prune_result& x);

/// Which backup it is: its id, host, sources and time.
void add_origin(boost::json::object& result, const manifest& x);

void add(boost::json::object& result, const manifest& x);
void add(boost::json::object& result, const verify_counts& x);
void add(boost::json::object& result, const restore_counts& x);

/// "ID (host web, 2026-11-22T09:30:15Z, /etc /home)".
std::string origin_of(const manifest& x);

/// Names what an incomplete backup lacks.
std::string incompleteness_of(const manifest& x);

std::string summary_of(const manifest& x);
std::string summary_of(const verify_counts& x);
std::string summary_of(const restore_counts& x, const problem_list& problems, bool dry_run);
std::string summary_of(const prune_result& x, bool dry_run);

} // namespace overwatch::backup
