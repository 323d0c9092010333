#pragma once

#include "runtime/tasks/backup/manifest.hpp"

#include <compare>
#include <set>
#include <string>
#include <vector>

namespace overwatch::backup {

/// What the backups of one history have in common. Each set in a repository has its own retention.
struct backup_set {
  std::string host;
  std::vector<std::string> sources; ///< as they were given
  std::set<std::string> dumps;      ///< their paths in a backup

  auto operator<=>(const backup_set&) const = default;
};

/// A manifest without parts has no dumps; see `infer_parts`.
backup_set backup_set_of(const manifest& x);

} // namespace overwatch::backup
