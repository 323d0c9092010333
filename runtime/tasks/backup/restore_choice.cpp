#include "runtime/tasks/backup/restore_choice.hpp"

#include "runtime/snapshots/metadata.hpp"
#include "runtime/snapshots/sqlite_files.hpp"

#include <fcntl.h>
#include <sys/stat.h>

namespace overwatch::backup {

std::optional<struct stat> look_at(int directory, const std::string& name) {
  struct stat st {};
  return ::fstatat(directory, name.c_str(), &st, AT_SYMLINK_NOFOLLOW) == 0 ? std::optional{st} : std::nullopt;
}

choice choose(const std::optional<struct stat>& there, const entry& x, bool overwrite) {
  if (!there)
    return choice::create;
  if (S_ISDIR(there->st_mode))
    return choice::blocked;
  if (overwrite)
    return choice::replace;
  auto is_same = snapshots::kind_of(*there) == x.kind && snapshots::modified_of(*there) == x.metadata.modified &&
                 (x.kind != captured_kind::file || static_cast<uint64_t>(there->st_size) == x.size);
  return is_same ? choice::there : choice::kept;
}

bool is_database(const entry& x, chunk_table& chunks) {
  if (x.kind != captured_kind::file || x.database || x.pieces.empty() || x.pieces.front().hole)
    return x.database;
  return chunks.get(x.pieces.front().id).compare(0, snapshots::sqlite_header.size(), snapshots::sqlite_header) == 0;
}

std::vector<std::string> remains_of(int directory, const std::string& name, const entry& x, chunk_table& chunks) {
  std::vector<std::string> result;
  if (x.kind == captured_kind::file)
    for (auto ending : snapshots::sqlite_companions)
      if (auto companion = name + std::string{ending}; look_at(directory, companion))
        result.push_back(std::move(companion));
  return !result.empty() && is_database(x, chunks) ? result : std::vector<std::string>{};
}

bool is_harmless(int directory, const std::string& companion) {
  constexpr std::string_view index = "-shm";
  if (companion.compare(companion.size() - index.size(), index.size(), index) == 0)
    return true;
  owned_fd file{::openat(directory, companion.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)};
  char first = 0;
  return file && (::pread(file.get(), &first, 1, 0) == 0 || first == 0);
}

} // namespace overwatch::backup
