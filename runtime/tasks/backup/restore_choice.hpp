#pragma once

#include "runtime/tasks/backup/chunk_table.hpp"
#include "runtime/tasks/backup/entry.hpp"

#include <optional>
#include <string>
#include <vector>

/// What becomes of an entry of a backup, by what stands in its place.
namespace overwatch::backup {

enum class choice : uint8_t {
  create,
  replace,
  there,   ///< it is there already, as far as kind, size and time tell
  kept,    ///< something else stands there, and nothing may be replaced
  blocked, ///< a directory stands there
};

/// What has the name in an open directory; nothing when there is nothing.
std::optional<struct stat> look_at(int directory, const std::string& name);

choice choose(const std::optional<struct stat>& there, const entry& x, bool overwrite);

/// True for a database of SQLite, also when it was taken as a plain file.
bool is_database(const entry& x, chunk_table& chunks);

/// Names in the open directory that another state of the database has left beside its place; none when the entry is no
/// database.
std::vector<std::string> remains_of(int directory, const std::string& name, const entry& x, chunk_table& chunks);

/// True for those that change no database: an index that is made anew, a log without content.
bool is_harmless(int directory, const std::string& companion);

} // namespace overwatch::backup
