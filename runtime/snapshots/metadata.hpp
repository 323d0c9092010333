#pragma once

#include "config/fs/owned_fd.hpp"
#include "runtime/snapshots/manifest.hpp"

#include <sys/stat.h>

#include <functional>
#include <optional>

namespace overwatch::snapshots {

/// Throws `trouble` when `stop` says so.
void check_stopped(const std::function<bool()>& stop);

file_time modified_of(const struct stat& st);
file_time changed_of(const struct stat& st);
captured_kind kind_of(const struct stat& st);

/// What stands at a name; nothing when there is nothing. Throws when that cannot be told.
std::optional<struct stat> look_at(int directory, const std::string& name, const std::string& path);

/// Kind, identity, sizes, times; neither attributes nor target.
void describe(const struct stat& st, saved_entry& x);

/// The extended attributes of an open file or directory: user, security, trusted, ACLs, as far as they may be read.
std::map<std::string, std::string> read_attributes(int fd, const std::string& path);

/// The target of a symbolic link.
std::string read_target(int directory, const std::string& name, const std::string& path);

/// Makes owner, mode, attributes and time of an open file or directory what they were; true when something differed.
/// An owner or attribute that this process may not set is an error only when it differs.
///
/// With `is_inexact`, an ordinary user sets as much of owner, mode and time as is permitted. The flag is set if the
/// owner or the mode still differs. A set-id bit is never given to another owner or group.
bool put_back(int fd, const file_metadata& x, const std::string& path, bool* is_inexact = nullptr);

/// The same for what is not opened: links, FIFOs, devices. They have no attributes.
bool put_back_unopened(int directory, const std::string& name, const file_metadata& x, const std::string& path,
                       bool* is_inexact = nullptr);

/// Opens a file for reading without following a link or waiting for a FIFO.
owned_fd open_file(int directory, const std::string& name);

/// The same, but the owner's own permissions are changed when they are in the way: the caller puts them right.
owned_fd open_file_by_force(int directory, const std::string& name);
owned_fd open_writable_directory(int directory, const std::string& name);

/// Lets the owner of a directory write into it while this object lives, and then gives it its mode back: a read-only
/// directory keeps nobody who may change it from restoring what was in it.
class lent_permission {
public:
  /// `directory`: open, also as a path only. It must live as long.
  explicit lent_permission(int directory);
  ~lent_permission();
  lent_permission(lent_permission&& x) noexcept;
  lent_permission& operator=(lent_permission&&) = delete;

  /// False when nothing had to be changed.
  explicit operator bool() const { return mode_.has_value(); }

  /// The directory has got another mode, which stays.
  void keep() { mode_.reset(); }

private:
  int directory_;
  std::optional<mode_t> mode_; // that it had
};

} // namespace overwatch::snapshots
