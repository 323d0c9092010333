#pragma once

#include "runtime/tasks/backup/chunk_table.hpp"
#include "runtime/tasks/backup/repository.hpp"
#include "runtime/tasks/backup/wanted_paths.hpp"

#include <optional>
#include <string>
#include <vector>

namespace overwatch::backup {

/// Relates the paths that a restore requests to the sources and failures of one backup. It never asks whether a file
/// is in the backup, because a deleted file must not lead to an older one. Where two patterns may have a common match,
/// it assumes that they do. The arguments must outlive it. Blocks, and throws `stopped`.
class backup_coverage {
public:
  /// `chunks` is filled when the backup's symbolic links are first needed, and may be shared by several backups.
  backup_coverage(const repository& from, const manifest& which, std::optional<chunk_table>& chunks,
                  const stop_check& stop)
    : from_{from}, which_{which}, chunks_{chunks}, stop_{stop} {}

  /// A source or dump lies at, above or below `path`.
  bool holds(const std::string& path);

  /// Something at, above or below `path` could not be read.
  bool lacks(const std::string& path);

  /// This backup's sources certainly include all that those of `other` hold of `paths` (none: everything), and it has
  /// excluded or skipped no more.
  bool includes(const manifest& other, const std::vector<std::string>& paths);

private:
  bool contains(const std::string& path);
  std::vector<std::string> spellings_of(const std::string& text);
  bool overlaps_any(const std::string& path, const std::vector<std::string>& places);
  const wanted_paths& links();

  const repository& from_;
  const manifest& which_;
  std::optional<chunk_table>& chunks_;
  const stop_check& stop_;
  std::optional<wanted_paths> links_;
};

} // namespace overwatch::backup
