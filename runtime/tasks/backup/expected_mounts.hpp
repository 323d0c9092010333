#pragma once

#include "runtime/platform/system/procfs.hpp"

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::backup {

/// The mounts on which one destination and its sources were in earlier backups. They are kept in a file of the node,
/// because an unmounted destination takes its repository with it.
///
/// The mount that holds a source or the destination is expected from the first backup that saw it. One below a source
/// is expected from the first backup that has a file of it. Only a complete backup or `accepted` ends that. An object
/// serves one run on one thread, and several objects of one process may share the file. All methods block.
class expected_mounts {
public:
  using mount_table = std::vector<procfs::mount>;

  /// `destination` is resolved. `accepted`: mount points that may be gone. Throws `backup_failed` if the file exists
  /// and cannot be read.
  expected_mounts(std::string file, std::string destination, const std::vector<std::string>& accepted,
                  const std::function<mount_table()>& read_mounts = read_own_mounts);

  /// Whether the file has a record of the source, as it was given. The destination has the empty name.
  bool is_known(const std::string& source) const;

  /// Expects a mount that the file does not list, unless it is among `accepted`.
  void expect(const std::string& source, const std::string& point, const std::vector<std::string>& accepted);

  /// The points that a source has lost, and that no backup of this release has recorded. They may never have had a
  /// file.
  std::set<std::string> unconfirmed_losses(const std::string& source) const;

  /// Ends the expectation of one of those.
  void forget(const std::string& source, const std::string& point);

  /// Throws `backup_failed` if the destination's mount is gone.
  void check_destination() const;

  /// The mount points that the source has lost, each with a description of the loss. `name` is the source as it was
  /// given, and `paths` are where it leads. `is_skipped` is true for a directory below one of them that the backup does
  /// not enter.
  std::map<std::string, std::string> check_source(const std::string& name, const std::vector<std::string>& paths,
                                                  const std::function<bool(const std::string&)>& is_skipped);

  /// The backup has something other than a directory at this path. Call it after all sources are checked.
  void note_file(std::string_view path);

  /// Call it when a backup is stored. Returns why the file could not be written, or an empty string.
  std::string save(bool is_complete) const;

  static mount_table read_own_mounts();

private:
  /// By mount point: the directory of its file system that the mount shows. Empty: unknown, so any one is accepted.
  using points = std::map<std::string, std::string>;

  bool is_mounted(const std::string& point) const;
  std::string why_lost(const std::string& point, const std::string& root) const; // empty: it is not
  points mount_of(const std::string& path) const;

  std::string file_;
  std::string destination_;
  mount_table mounts_;
  std::map<std::string, points> expected_;            // by source; the destination has the empty name
  std::map<std::string, points> seen_;                // likewise
  std::map<std::string, points> below_;               // likewise; these are seen if the backup has a file of them
  std::map<std::string, bool, std::less<>> has_file_; // by mount point, of all mounts below a source
};

/// The file of the node with this data directory.
std::string expected_mounts_file(const std::string& data_directory);

/// What an operator can do about a lost mount.
std::string fix_for_lost_mount(const std::string& point);

} // namespace overwatch::backup
