#pragma once

#include "runtime/tasks/backup/failure.hpp"

#include <string>

namespace overwatch::backup {

/// A database that is to be copied: `name` in an open directory.
struct sqlite_source {
  int directory = -1;
  std::string name;
  std::string path; ///< the same, whole
  int file = -1;    ///< the database, open to read
};

/// Copies a database to `name` in the directory `aside`, where nothing has this name: the copy is what one moment's
/// transactions left, whoever writes meanwhile. Nothing beside the source is made, changed or removed. Empty, or a
/// sentence that says why it was not possible.
///
/// While somebody works with the database, SQLite's online backup copies it. Else SQLite would make files beside it, or
/// want to mend what a crash has left: so the files are copied as they are, and mended there.
std::string copy_sqlite_database(const sqlite_source& from, int aside, const std::string& aside_path,
                                 const std::string& name, const stop_check& stop);

} // namespace overwatch::backup
