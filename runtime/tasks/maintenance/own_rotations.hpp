#pragma once

#include "runtime/tasks/maintenance/rotation_names.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace overwatch::maintenance {

/// A rotated file that is ours.
struct own_file {
  std::string name;   ///< that it has now
  rotated_name place; ///< the same, or in a dry run what it would be
};

/// Tells the files in a directory of logs that rotation made from those of other programs.
class own_rotations {
public:
  struct rules {
    std::string path;       ///< of the directory
    unsigned max_files = 0; ///< that are kept of each log
    std::string reports;    ///< directory with the reports of earlier tasks
    bool may_mark = true;   ///< files of earlier versions get their mark; false: a dry run
  };

  /// `names`: all in the directory, sorted.
  own_rotations(int directory, const std::vector<std::string>& names, rules how);

  /// By the name of their log.
  std::map<std::string, std::vector<own_file>>& files() { return files_; }

  /// Numbers behind the name of a log that others use; as it was in the beginning.
  const std::set<unsigned>& taken_by_others(const std::string& log);

private:
  std::vector<rotated_name> own_among(const std::string& log, const std::vector<rotated_name>& candidates);
  std::vector<rotated_name> first_ones(std::vector<rotated_name> candidates) const;

  int directory_;
  const std::vector<std::string>& names_;
  rules how_;
  std::map<std::string, std::vector<own_file>> files_;
  std::map<std::string, std::set<unsigned>> taken_;
  std::optional<std::set<std::string>> without_marks_; // logs that earlier versions rotated
};

} // namespace overwatch::maintenance
