#pragma once

#include "config/fs/owned_fd.hpp"

#include <sys/stat.h>

#include <string>
#include <vector>

namespace overwatch::snapshots {

/// An SQLite database and its companions, opened at one moment without SQLite, which would take locks and change them.
///
/// A copy of them is what a crash would have left, if the database is copied first and `is_unchanged` holds afterwards:
/// a log that has not restarted has every frame that the database lacks, and SQLite ignores its unfinished end.
class sqlite_group {
public:
  struct member {
    std::string name;
    owned_fd file; ///< null: there is no regular file of that name
    struct stat status {};

    /// False for the log, which may grow, and for the shared memory, which SQLite rebuilds.
    bool must_stay() const;

    std::string ending; ///< empty for the database
  };

  /// `directory` must outlive it. `path` is that of the database. Throws `trouble` if a file cannot be read.
  sqlite_group(int directory, const std::string& path);

  /// The database comes first.
  const std::vector<member>& members() const { return members_; }

  /// No file has come or gone, the log has not restarted, and the times of the database and the journal are the same.
  bool is_unchanged() const;

private:
  std::string log_header() const;

  int directory_;
  std::string path_;
  std::vector<member> members_;
  std::string log_header_;
};

} // namespace overwatch::snapshots
