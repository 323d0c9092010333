#pragma once

#include "runtime/snapshots/path_stamps.hpp"

#include <functional>
#include <string>
#include <vector>

namespace overwatch::snapshots {

std::vector<std::string> scope_paths_of(const manifest& x);

struct path_differences {
  path_set changed;
  path_set touched; ///< their stamps are out of date, but they have not changed
};

/// The one rule for what a change is: another content, or other values of the metadata. A new ctime alone is none, and
/// neither is what readers of SQLite and Git or `git fetch` write. Content is read only where the stamps leave a doubt.
///
/// Blocks, and is not thread-safe.
class change_finder {
public:
  using stamp_lookup = std::function<const path_stamp&(const std::string& path)>;

  /// `after` must outlive this object.
  change_finder(stamp_lookup before, const path_stamps& after) : before_{std::move(before)}, after_{after} {}

  void compare(const std::string& path);
  path_differences take() { return std::move(found_); }

private:
  bool is_change(const std::string& path) const;
  bool has_other_digest(const std::string& path) const;
  bool is_read_database(const std::string& path) const;

  stamp_lookup before_;
  const path_stamps& after_;
  path_differences found_;
};

/// Compares all paths.
path_differences changed_paths(const path_stamps& before, const path_stamps& after);

/// Whether a reader may rewrite this file. Only its digest can tell that from a change.
bool is_rewritten_by_readers(const path_stamps& all, const std::string& path);

} // namespace overwatch::snapshots
