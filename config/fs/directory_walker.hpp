#pragma once

#include "config/fs/directories.hpp"

#include <sys/stat.h>

#include <cstdint>
#include <string>

namespace overwatch {

/// Walks a tree depth-first. Every entry is reached through the descriptor of its directory and no symbolic link is
/// followed, so a concurrent rename cannot redirect the walk. An exception from a hook ends the walk. Not thread-safe.
class directory_walker {
public:
  struct rules {
    size_t max_depth = 0; ///< directories at this depth are not listed: each level holds one descriptor
    bool sorted = false;  ///< by name; keeps the names of each open directory in memory
    mount_points mounts = mount_points::cross;
  };

  struct node {
    int directory = -1; ///< open; contains `name`
    std::string name;
    std::string path;
    node* parent = nullptr; ///< null for the start, which has depth 0
    size_t depth = 0;
    bool may_be_directory = true; ///< according to the listing
    struct stat status {};        ///< of the entry itself; not yet set in `skip`
    uint64_t tag = 0;             ///< for the subclass's state per entry
  };

  enum class step { stat, open, depth, list };

  explicit directory_walker(const rules& how) : rules_{how} {}
  virtual ~directory_walker() = default;

protected:
  /// Starts at `name` in the open `directory`. Reported paths extend `path`, which may be empty.
  void walk(int directory, const std::string& name, const std::string& path);

  /// Called before any system call on the entry. True omits it.
  virtual bool skip(node& x) = 0;

  /// True opens the entry if it is a directory.
  virtual bool visit(node& x) = 0;

  /// True lists the directory, which is open as `inside` during the call.
  virtual bool opened(node& /*x*/, int /*inside*/) { return true; }

  /// Called after all entries of a directory that was listed completely.
  virtual void finished(node& /*x*/) {}

  /// The last call for an entry that failed. `error` is an errno, or 0 for `step::depth`.
  virtual void failed(node& x, step at, int error) = 0;

private:
  void walk_node(node& x);
  void walk_entries(node& x, directory_listing& listing);

  rules rules_;
};

} // namespace overwatch
