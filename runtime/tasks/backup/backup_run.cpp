#include "runtime/tasks/backup/backup_run.hpp"

#include "config/text/path_text.hpp"
#include "config/text/strings.hpp"
#include "runtime/tasks/backup/sqlite_copy.hpp"
#include "runtime/snapshots/mapped_writes.hpp"
#include "runtime/snapshots/metadata.hpp"
#include "runtime/snapshots/places.hpp"
#include "runtime/snapshots/sqlite_files.hpp"

#include <fcntl.h>

#include <algorithm>

namespace overwatch::backup {

namespace {

/// Pieces of a file with several names that are remembered until the next name comes.
constexpr size_t max_linked_pieces = 64;

constexpr std::chrono::milliseconds report_interval{100};
constexpr uint64_t entries_between_reports = 1000;

uint64_t allocated(const struct stat& st) { return static_cast<uint64_t>(st.st_blocks) * 512; }

bool is_same(const struct stat& x, const struct stat& y) {
  return x.st_size == y.st_size && snapshots::modified_of(x) == snapshots::modified_of(y) &&
         snapshots::changed_of(x) == snapshots::changed_of(y);
}

owned_fd open_to_read(int directory, const std::string& name) {
  constexpr int flags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC;
  owned_fd result{::openat(directory, name.c_str(), flags | O_NOATIME)};
  if (!result && errno == EPERM) // another's file
    result = owned_fd{::openat(directory, name.c_str(), flags)};
  return result;
}

std::string fix_for_unreadable(const std::string& path, int error) {
  std::string pattern;
  for (const auto c : path_to_text(path))
    pattern += std::string_view{"*?[{"}.find(c) != std::string_view::npos ? std::string{'\\', c} : std::string{c};
  const auto exclusion =
    "--exclude " + strings::shell_quoted(pattern) + " (for a schedule: exclude in its payload, or backup.exclude)";
  if (error != EACCES && error != EPERM)
    return "Repair it, or add " + exclusion;
  return "Add " + exclusion + ", or let the node read it: " + how_to_grant_reading;
}

bool is_still_link(int directory, const std::string& name) {
  struct stat st {};
  return ::fstatat(directory, name.c_str(), &st, AT_SYMLINK_NOFOLLOW) == 0 ? S_ISLNK(st.st_mode) : errno != ENOENT;
}

} // namespace

void estimate::count() {
  if (++entries_ % entries_between_reports == 0 && progress_)
    progress_(0, bytes_, "scanning: " + std::to_string(entries_) + " files");
}

void estimate::enter(int, const std::string&, const struct stat&) { count(); }

void estimate::visit(int, const std::string&, const std::string& path, const struct stat& st) {
  count();
  const auto* before = before_.find(path);
  if (S_ISREG(st.st_mode) && (before == nullptr || !is_unchanged(*before, st)))
    bytes_ += std::min(static_cast<uint64_t>(st.st_size), allocated(st));
}

backup_run::backup_run(const repository& to, const create_options& options, const exclusions& excludes,
                       chunk_writer& chunks, earlier_backup& before, const gear_table& gear, uint64_t planned,
                       problem_list& problems)
  : to_{to}, options_{options}, excludes_{excludes}, chunks_{chunks}, before_{before}, problems_{problems},
    planned_{planned}, reader_{chunks, gear, options.stop,
                               [this](uint64_t bytes) {
                                 counts_.read_bytes += bytes;
                                 report();
                               }},
    list_{[&chunks](std::string_view block) { return chunks.put(block); }} {}

void backup_run::report() {
  auto time = std::chrono::steady_clock::now();
  if (!options_.progress || time - reported_ < report_interval)
    return;
  reported_ = time;
  options_.progress(counts_.read_bytes, std::max(planned_, counts_.read_bytes), current_);
}

void backup_run::fail(const std::string& path, const std::string& reason, std::string fix) {
  problems_.add(problem_kind::unreadable, path, reason, std::move(fix));
  parts_.note_failure(path);
  ++counts_.unreadable;
}

void backup_run::miss(problem_kind kind, const std::string& path, const std::string& reason, int error) {
  if (kind == problem_kind::unreadable) {
    // Patterns do not exclude a source itself, but the exclusion that the error recommends must work.
    if (!excludes_.names(path))
      fail(path, reason, fix_for_unreadable(path, error));
    return;
  }
  std::string database; // whose own files come and go while it is used
  if (kind == problem_kind::vanished && snapshots::is_sqlite_companion(path, database) &&
      databases_.count(database) != 0)
    return;
  problems_.add(kind, path, reason);
  counts_.vanished += kind == problem_kind::vanished ? 1 : 0;
  counts_.changed += kind == problem_kind::changed ? 1 : 0;
  counts_.notes += kind == problem_kind::note ? 1 : 0;
}

void backup_run::read_attributes(int file, entry& x) {
  try {
    x.metadata.attributes = snapshots::read_attributes(file, x.path);
  } catch (const std::exception& error) { // also of a directory that may not be read
    if (errno != EBADF)
      miss(problem_kind::note, x.path, error.what());
  }
}

/// A later change will have another time. Not that of a file that was changed after its file system was written out,
/// which may have been through a mapping; it is read again the next time.
bool backup_run::is_settled(const struct stat& st) const {
  auto known = settled_at_.find(st.st_dev);
  auto changed = std::chrono::seconds{st.st_ctim.tv_sec} + std::chrono::nanoseconds{st.st_ctim.tv_nsec};
  return known != settled_at_.end() && known->second && changed + options_.recent < known->second->time_since_epoch();
}

void backup_run::enter(int directory, const std::string& path, const struct stat& st) {
  if (auto known = settled_at_.find(st.st_dev); known == settled_at_.end() || !known->second) {
    auto time = now();
    settled_at_[st.st_dev] = snapshots::settle_times(directory) ? std::optional{time} : std::nullopt;
  }
  auto x = describe(path, st);
  read_attributes(directory, x);
  ++counts_.directories;
  list_.add(x);
}

void backup_run::visit(int directory, const std::string& name, const std::string& path, const struct stat& st) {
  current_ = path;
  report();
  std::string database;
  if (S_ISREG(st.st_mode) && snapshots::is_sqlite_companion(path, database) && databases_.count(database) != 0)
    return;
  if (S_ISREG(st.st_mode)) {
    visit_file(directory, name, path, st);
    return;
  }
  auto x = describe(path, st);
  if (x.kind == captured_kind::socket)
    return; // made again by whoever listens
  if (x.kind == captured_kind::symlink) {
    try {
      x.target = snapshots::read_target(directory, name, path);
    } catch (const std::exception& error) {
      miss(is_still_link(directory, name) ? problem_kind::unreadable : problem_kind::vanished, path, error.what());
      return;
    }
  }
  ++counts_.others;
  keep(x, st);
}

/// Adds it to the list, and remembers what further names of it will need.
void backup_run::keep(entry& x, const struct stat& st) {
  if (st.st_nlink > 1) {
    auto [found, is_first] = links_.try_emplace({st.st_dev, st.st_ino});
    if (!is_first)
      x.link_of = found->second.path;
    if (is_first || !found->second.has_pieces) {
      found->second.path = is_first ? x.path : found->second.path;
      found->second.has_pieces = x.pieces.size() <= max_linked_pieces && !x.database;
      if (found->second.has_pieces)
        found->second.content = x;
    }
  }
  parts_.note_file(x.path);
  if (options_.mounts != nullptr)
    options_.mounts->note_file(x.path);
  list_.add(x);
}

/// A writer in WAL mode changes only the file beside the database.
bool backup_run::can_reuse(const entry& before, const struct stat& st, int directory, const std::string& name) const {
  if (!is_unchanged(before, st) || (before.database && !options_.sqlite))
    return false;
  struct stat log {};
  if (before.database && ::fstatat(directory, (name + "-wal").c_str(), &log, AT_SYMLINK_NOFOLLOW) == 0 &&
      log.st_size > 0)
    return false;
  return std::all_of(before.pieces.begin(), before.pieces.end(),
                     [&](const piece& x) { return x.hole || chunks_.has(x.id); });
}

void backup_run::visit_file(int directory, const std::string& name, const std::string& path, const struct stat& st) {
  auto counted = [&](entry& x) {
    ++counts_.files;
    counts_.bytes += x.size;
    keep(x, st);
  };
  auto linked = st.st_nlink > 1 ? links_.find({st.st_dev, st.st_ino}) : links_.end();
  if (linked != links_.end() && linked->second.has_pieces) {
    auto x = linked->second.content;
    x.path = path;
    return counted(x);
  }
  if (const auto* before = before_.find(path); before != nullptr && can_reuse(*before, st, directory, name)) {
    auto x = *before;
    x.link_of.clear();
    if (x.database)
      databases_.insert(path);
    ++counts_.unchanged;
    return counted(x);
  }
  auto file = open_to_read(directory, name);
  struct stat opened {};
  if (!file || ::fstat(file.get(), &opened) != 0) {
    const auto error = errno;
    miss(has_vanished(error) ? problem_kind::vanished : problem_kind::unreadable, path,
         std::generic_category().message(error), error);
    return;
  }
  if (!S_ISREG(opened.st_mode) || opened.st_ino != st.st_ino) {
    miss(problem_kind::vanished, path, "replaced during the backup");
    return;
  }
  auto x = describe(path, opened);
  read_attributes(file.get(), x);
  try {
    if (!(options_.sqlite && snapshots::is_sqlite_database(file.get()) &&
          read_database(directory, name, file.get(), opened, x)))
      read_file(file.get(), opened, x);
  } catch (const source_unreadable& error) {
    miss(problem_kind::unreadable, path, error.what());
    return;
  }
  counted(x);
}

void backup_run::read_file(int file, const struct stat& st, entry& x) {
  x.pieces = reader_.read(file, static_cast<uint64_t>(st.st_size), x.path);
  x.size = 0;
  for (const auto& part : x.pieces)
    x.size += part.size;
  x.sparse = allocated(st) < static_cast<uint64_t>(st.st_size);
  struct stat after {};
  if (::fstat(file, &after) != 0 || !is_same(st, after))
    miss(problem_kind::changed, x.path, "modified while being read");
  else
    x.settled = is_settled(st);
}

/// False when it has to be taken as it lies there.
bool backup_run::read_database(int directory, const std::string& name, int file, const struct stat& st, entry& x) {
  const std::string aside = "database";
  std::string error = "the destination has no space for a copy";
  if (to_.free_bytes() > static_cast<uint64_t>(st.st_size) + spare_bytes)
    error = copy_sqlite_database({directory, name, x.path, file}, to_.aside(), to_.aside_path(), aside, options_.stop);
  owned_fd copy{::openat(to_.aside(), aside.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC)};
  ::unlinkat(to_.aside(), aside.c_str(), 0);
  if (!copy || !error.empty()) {
    miss(problem_kind::note, x.path,
         "copied as a plain file because the SQLite backup failed: " + (error.empty() ? "the copy is missing" : error));
    return false;
  }
  x.size = size_of(copy.get(), x.path);
  x.pieces = reader_.read(copy.get(), x.size, x.path);
  x.database = true;
  x.settled = is_settled(st);
  databases_.insert(x.path);
  return true;
}

void backup_run::take(const dump& x) {
  auto above = snapshots::directory_of(x.path);
  entry kept;
  kept.metadata.owner = ::geteuid();
  kept.metadata.group = ::getegid();
  kept.metadata.modified.seconds = std::chrono::duration_cast<std::chrono::seconds>(now().time_since_epoch()).count();
  if (databases_.insert(above).second) {
    kept.path = above;
    kept.kind = captured_kind::directory;
    kept.metadata.mode = 0700;
    list_.add(kept);
    ++counts_.directories;
  }
  current_ = x.path;
  auto error = x.run([&](std::string_view bytes) {
    check_stopped(options_.stop);
    reader_.add(bytes);
  });
  kept.pieces = reader_.finish();
  if (!error.empty())
    return fail(x.path, error, {});
  kept.path = x.path;
  kept.kind = captured_kind::file;
  kept.metadata.mode = 0600;
  for (const auto& part : kept.pieces)
    kept.size += part.size;
  ++counts_.files;
  counts_.bytes += kept.size;
  parts_.note_file(kept.path);
  list_.add(kept);
}

} // namespace overwatch::backup
