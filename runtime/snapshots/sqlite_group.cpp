#include "runtime/snapshots/sqlite_group.hpp"

#include "runtime/snapshots/content.hpp"
#include "runtime/snapshots/metadata.hpp"
#include "runtime/snapshots/places.hpp"
#include "runtime/snapshots/sqlite_files.hpp"
#include "runtime/snapshots/trouble.hpp"

#include <algorithm>

namespace overwatch::snapshots {

namespace {

sqlite_group::member open_group_member(int directory, const std::string& database, std::string_view ending) {
  const auto path = database + std::string{ending};
  sqlite_group::member x{.name = name_of(path), .file = {}, .ending = std::string{ending}};
  if (const auto st = look_at(directory, x.name, path); !st || !S_ISREG(st->st_mode))
    return x;
  x.file = open_file(directory, x.name);
  if (x.file ? ::fstat(x.file.get(), &x.status) != 0 : errno != ENOENT)
    fail("read", path);
  return x;
}

} // namespace

bool sqlite_group::member::must_stay() const { return ending.empty() || ending == "-journal"; }

sqlite_group::sqlite_group(int directory, const std::string& path) : directory_{directory}, path_{path} {
  members_.push_back(open_group_member(directory, path, {}));
  for (const auto ending : sqlite_companions)
    members_.push_back(open_group_member(directory, path, ending));
  log_header_ = log_header();
}

// Its salt changes at each restart.
std::string sqlite_group::log_header() const {
  constexpr size_t header_bytes = 32;
  const auto& log = *std::ranges::find(members_, "-wal", &member::ending);
  return log.file ? read_piece(log.file.get(), 0, header_bytes, path_ + log.ending) : std::string{};
}

bool sqlite_group::is_unchanged() const {
  const auto is_same = [this](const member& x) {
    const auto st = look_at(directory_, x.name, path_ + x.ending);
    if (!x.file || !st)
      return !x.file && (!st || !S_ISREG(st->st_mode));
    return st->st_ino == x.status.st_ino &&
           (!x.must_stay() || (changed_of(*st) == changed_of(x.status) && st->st_size == x.status.st_size));
  };
  return std::ranges::all_of(members_, is_same) && log_header() == log_header_;
}

} // namespace overwatch::snapshots
