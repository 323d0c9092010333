#pragma once

#include "runtime/tasks/backup/manifest.hpp"

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::backup {

/// Records, while a backup is made, which of its sources and dumps have files and which have failures. Parts may
/// overlap. Not thread-safe.
class part_tally {
public:
  /// `paths` are where the part's files are, without symbolic links. A part without any has failed.
  void add_part(const std::string& name, const std::vector<std::string>& paths, bool has_failures = false);

  /// Something other than a directory was stored.
  void note_file(std::string_view path);

  /// The path could not be read, and so neither could anything below it.
  void note_failure(const std::string& path);

  const std::vector<backup_part>& parts() const { return parts_; }

  /// The first paths that could not be read, up to `max_failure_bytes`.
  const std::vector<std::string>& failures() const { return failures_; }
  static constexpr size_t max_failure_bytes = 64 << 10;

private:
  void mark_parts_around(std::string_view path, bool backup_part::*flag);

  std::vector<backup_part> parts_;
  std::multimap<std::string, size_t, std::less<>> by_path_; // positions in `parts_`
  std::vector<std::string> failures_;
  size_t failure_bytes_ = 0;
};

} // namespace overwatch::backup
