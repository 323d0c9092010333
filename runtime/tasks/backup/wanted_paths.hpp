#pragma once

#include "runtime/tasks/backup/entry.hpp"
#include "runtime/tasks/backup/selection.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace overwatch::backup {

/// What of a backup is meant by paths as people type them. It has to be shown every entry before it is asked.
///
/// A path that the backup has is meant as it stands, whatever characters it has; others are patterns. A path may go
/// through symbolic links, as they were when the backup was made. Without paths the sources are meant, all that is in
/// them, and nothing of the directories above them.
class wanted_paths {
public:
  /// `sources`: of the backup, as they were typed for it.
  wanted_paths(const std::vector<std::string>& paths, const std::vector<std::string>& sources);

  void look(const entry& x);

  /// What the absolute `path` may be called in the backup, through its links or those of this machine. Before `settle`.
  std::vector<std::string> spellings_of(const std::string& path) const;

  /// After the last entry.
  void settle();

  /// Of a database that was named and is kept as a plain file, what lay beside it is meant, too.
  void add_database(const std::string& path) { databases_.insert(path); }

  /// The entry is meant, or lies in what is.
  bool has(const entry& x);

  /// The entry is a link through which one of the paths was typed.
  bool is_on_the_way(const entry& x) const { return passed_.count(x.path) != 0; }

  /// The entry itself was named, not something above it.
  bool names(const std::string& path) const;

  /// What was named and is not there. After `has` was asked for every entry.
  std::vector<std::string> missing() const;

private:
  struct item {
    std::string given;
    std::string path;                    // without repeated slashes and one at the end
    std::vector<std::string> exact;      // paths of the backup that are meant
    std::optional<pattern_list> pattern; // else
    bool found = false;
  };

  void settle(item& x);
  bool is_known(const std::string& path) const;
  std::string resolved(const std::string& path, std::set<std::string>& passed) const;
  bool covers(item& x, const std::string& path);
  bool leads_to(const item& x, const std::string& path) const;

  bool everything_;
  std::set<std::string> sources_; // as typed
  std::vector<item> items_;
  std::vector<size_t> known_; // hashes of all paths, sorted
  std::map<std::string, std::string> links_;
  std::set<std::string> passed_;
  std::set<std::string> databases_;
};

} // namespace overwatch::backup
