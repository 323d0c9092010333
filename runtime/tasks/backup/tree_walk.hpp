#pragma once

#include "config/fs/directory_walker.hpp"
#include "runtime/tasks/backup/exclusions.hpp"
#include "runtime/tasks/backup/failure.hpp"
#include "runtime/tasks/backup/problem_list.hpp"

#include <sys/stat.h>

#include <utility>

namespace overwatch::backup {

/// Levels of directories below a source: each takes a descriptor while it is walked through.
inline constexpr unsigned max_walk_depth = 200;

/// Gets what a walk comes by, in the order of `goes_before`. An exception of a method ends the walk.
class walk_visitor {
public:
  virtual ~walk_visitor() = default;

  /// `directory` is open.
  virtual void enter(int directory, const std::string& path, const struct stat& st) = 0;

  /// Anything but a directory; it is `name` in the open `directory`.
  virtual void visit(int directory, const std::string& name, const std::string& path, const struct stat& st) = 0;

  /// `error` is the cause as an errno value, or 0.
  virtual void miss(problem_kind kind, const std::string& path, const std::string& reason, int error = 0) = 0;
};

struct walk_options {
  exclusions excludes;
  bool one_file_system = false;                   ///< directories of another one are entered into no further
  std::pair<uint64_t, uint64_t> repository{0, 0}; ///< device and inode of a directory that is left out
};

/// True if `error`, from opening what a directory has listed, means that it was removed or replaced since.
inline bool has_vanished(int error) { return error == ENOENT || error == ENOTDIR || error == ELOOP; }

/// Walks through a source without following symbolic links.
class tree_walk : directory_walker {
public:
  tree_walk(const walk_options& options, walk_visitor& visitor, const stop_check& stop)
    : directory_walker{{max_walk_depth, true}}, options_{options}, visitor_{visitor}, stop_{stop} {}

  /// Walks through `source`, an absolute resolved path. What was walked through before sorts before it. The directories
  /// above it are entered first, unless they were.
  void run(const std::string& source);

private:
  void enter_above(const std::string& source);
  bool skip(node& x) override;
  bool visit(node& x) override;
  bool opened(node& x, int inside) override;
  void failed(node& x, step at, int error) override;

  const walk_options& options_;
  walk_visitor& visitor_;
  const stop_check& stop_;
  dev_t device_ = 0;       // of the current source
  std::string last_above_; // the deepest directory above the last source
};

} // namespace overwatch::backup
