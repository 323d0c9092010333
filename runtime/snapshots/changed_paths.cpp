#include "runtime/snapshots/changed_paths.hpp"

#include "runtime/snapshots/git_files.hpp"
#include "runtime/snapshots/sqlite_files.hpp"

#include <utility>

namespace overwatch::snapshots {

namespace {

bool has_frames(const path_stamp& log) { return log.status != 0 && log.status != path_stamp::empty_log; }

} // namespace

std::vector<std::string> scope_paths_of(const manifest& x) {
  std::vector<std::string> result;
  for (const auto& scope : x.scopes)
    result.push_back(scope.path);
  return result;
}

// The digest of a database covers its log, so the two stamps are renewed together.
void change_finder::compare(const std::string& path) {
  const auto& before = before_(path);
  const auto& after = stamp_at(after_, path);
  if (before.status == after.status && (!after.source || (before.ctime_ns != 0 && before.ctime_ns == after.ctime_ns)))
    return;
  (is_change(path) ? found_.changed : found_.touched).insert(path);
  if (std::string database; path.ends_with("-wal") && is_sqlite_companion(path, database) && after_.contains(database))
    found_.touched.insert(std::move(database));
}

bool change_finder::is_change(const std::string& path) const {
  const auto before = before_(path).status;
  const auto after = stamp_at(after_, path).status;
  if (const auto repository = git_directory_of(path); !repository.empty()) {
    const auto fetch_head = std::string{repository} + "/FETCH_HEAD";
    if (is_git_side_effect(path, before_(fetch_head).status != stamp_at(after_, fetch_head).status))
      return false;
    if (is_git_index(path) && before != 0 && after != 0)
      return has_other_digest(path);
  }
  return !is_read_database(path) && (before != after || has_other_digest(path));
}

// Without an earlier digest, nothing shows a write. The file is hashed all the same, for the next comparison.
bool change_finder::has_other_digest(const std::string& path) const {
  const auto before = before_(path).digest(path);
  const auto after = stamp_at(after_, path).digest(path);
  return before != unknown_digest && before != after;
}

// A reader writes the shared memory and creates an empty log. The last one to close moves the log into the database.
bool change_finder::is_read_database(const std::string& path) const {
  auto database = path;
  const auto is_companion = is_sqlite_companion(path, database);
  const auto log = database + "-wal";
  const auto has_log = has_frames(before_(log)) || has_frames(stamp_at(after_, log));
  const auto& after = stamp_at(after_, database);
  if (path.ends_with("-journal") || (!is_companion && !has_log) || !after.source ||
      !is_database_in(*after.source, database))
    return false;
  if (path.ends_with("-shm") || !has_log)
    return true;
  const auto digest = before_(database).digest(database);
  return digest != unknown_digest && digest == after.digest(database);
}

path_differences changed_paths(const path_stamps& before, const path_stamps& after) {
  change_finder finder{[&before](const std::string& path) -> const path_stamp& { return stamp_at(before, path); },
                       after};
  for (const auto& [path, stamp] : after)
    finder.compare(path);
  for (const auto& [path, stamp] : before)
    if (!after.contains(path))
      finder.compare(path);
  return finder.take();
}

bool is_rewritten_by_readers(const path_stamps& all, const std::string& path) {
  return is_git_index(path) || has_frames(stamp_at(all, path + "-wal"));
}

} // namespace overwatch::snapshots
