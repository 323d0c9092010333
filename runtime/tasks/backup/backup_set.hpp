#pragma once

#include "runtime/tasks/backup/manifest.hpp"

#include <compare>
#include <set>
#include <string>
#include <vector>

namespace overwatch::backup {

/// What the backups have in common among which a restore without an id takes the newest.
struct backup_set {
  std::string host;
  std::vector<std::string> sources; ///< as they were given
  std::set<std::string> dumps;      ///< their paths in a backup

  auto operator<=>(const backup_set&) const = default;
};

/// A manifest without parts has no dumps; see `infer_parts`.
backup_set backup_set_of(const manifest& x);

/// What the backups of one history have in common. Each history in a repository has its own retention.
struct backup_history {
  backup_set set;
  std::set<std::string> exclusions;
  std::optional<std::string> schedule; ///< as in a manifest

  auto operator<=>(const backup_history&) const = default;
};

/// A backup whose schedule is unknown belongs to `current` if all else is equal.
backup_history backup_history_of(const manifest& x, const std::optional<backup_history>& current = {});

} // namespace overwatch::backup
