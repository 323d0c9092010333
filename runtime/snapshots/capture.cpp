#include "runtime/snapshots/capture.hpp"

#include "runtime/snapshots/content.hpp"
#include "runtime/snapshots/mapped_writes.hpp"
#include "runtime/snapshots/metadata.hpp"
#include "runtime/snapshots/sqlite_files.hpp"
#include "runtime/snapshots/sqlite_group.hpp"
#include "runtime/snapshots/trouble.hpp"

#include <fcntl.h>

#include <algorithm>
#include <chrono>
#include <map>

namespace overwatch::snapshots {

namespace {

/// A file that changes while it is read is read again so many times.
constexpr int max_tries = 3;

/// A busy database gets more tries for this long.
constexpr std::chrono::seconds database_patience{1};
constexpr uint64_t smallest_database_bytes = 512; // every size is a multiple

/// More files than this are made durable by one sync of the file system.
constexpr size_t synced_alone = 16;

/// In a scope with more entries than this, files that others may have mapped are written out by file system.
constexpr size_t written_out_alone = 1000;

class copier {
public:
  copier(manifest& x, int target, const content_sink& pack, const snapshot_limits& limits,
         const std::function<bool()>& stop)
    : x_{x}, target_{target}, pack_{pack}, limits_{limits}, stop_{stop} {}

  void run() {
    find_companions();
    for (uint32_t i = 0; i < x_.entries.size(); ++i) {
      check_stopped(stop_);
      leave_directories_until(x_.entries[i].parent);
      auto& entry = x_.entries[i];
      if (entry.kind == captured_kind::directory)
        enter(i);
      else if (const auto database = database_of_.find(i); database != database_of_.end() && !taken_.contains(i))
        copy_database(database->second, i);
      else if (entry.kind == captured_kind::file && entry.link_of == no_entry && !taken_.contains(i))
        copy(i);
      if (const auto content = taken_.extract(i); content && !content.mapped().empty())
        pack_(i, content.mapped());
    }
    leave_directories_until(no_entry);
    make_durable();
  }

private:
  struct open_one {
    uint32_t entry;
    owned_fd handle;
  };

  /// The directory in which an entry is. The tops of scopes are reached by their paths.
  int directory_with(uint32_t number) {
    if (!inside_.empty())
      return inside_.back().handle.get();
    auto path = x_.path_of(number);
    outside_ = open_directory(directory_of(path), O_PATH);
    if (!outside_)
      fail_to_open_directory(path, errno);
    return outside_.get();
  }

  void enter(uint32_t number) {
    auto& entry = x_.entries[number];
    owned_fd handle{
      ::openat(directory_with(number), entry.name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
    struct stat st {};
    if (!handle || ::fstat(handle.get(), &st) != 0 || !is_as_scanned(st, entry))
      throw tree_changed{x_.path_of(number)};
    entry.metadata.attributes = read_attributes(handle.get(), x_.path_of(number));
    inside_.push_back({number, std::move(handle)});
  }

  /// Leaves those that do not hold what comes next, and sees whether something appeared or vanished in them.
  void leave_directories_until(uint32_t parent) {
    while (!inside_.empty() && inside_.back().entry != parent) {
      struct stat st {};
      if (::fstat(inside_.back().handle.get(), &st) != 0 || !is_as_scanned(st, x_.entries[inside_.back().entry]))
        throw tree_changed{x_.path_of(inside_.back().entry)};
      inside_.pop_back();
    }
  }

  static bool is_as_scanned(const struct stat& st, const saved_entry& entry) {
    return st.st_dev == entry.device && st.st_ino == entry.inode && changed_of(st) == entry.changed &&
           modified_of(st) == entry.metadata.modified &&
           (entry.kind != captured_kind::file || static_cast<uint64_t>(st.st_size) == entry.size);
  }

  void copy(uint32_t number) {
    auto& entry = x_.entries[number];
    auto path = x_.path_of(number);
    auto file = open_file(directory_with(number), entry.name);
    if (!file && (errno == ENOENT || errno == ELOOP))
      throw tree_changed{path};
    if (!file)
      fail("read", path);
    if (entry.size >= smallest_database_bytes && entry.size % smallest_database_bytes == 0 &&
        is_sqlite_database(file.get())) {
      copy_database(number, number);
      return;
    }
    auto has_telling_time = is_written_out(file.get(), entry.device);
    for (int i = 0; i < max_tries; ++i) {
      struct stat before {};
      struct stat after {};
      if (::fstat(file.get(), &before) != 0)
        fail("stat", path);
      if (before.st_dev != entry.device || before.st_ino != entry.inode)
        throw tree_changed{path};
      take_size(before, entry, path);
      entry.metadata.attributes = read_attributes(file.get(), path);
      const auto content = copy_once(file.get(), before, number, path);
      if (::fstat(file.get(), &after) != 0)
        fail("stat", path);
      if (!is_as_scanned(after, entry))
        continue;
      if (!has_telling_time)
        entry.changed = {}; // that no file has: a restore compares the bytes
      if (!content.empty())
        pack_(number, content);
      return;
    }
    throw tree_changed{path};
  }

  // -- SQLite databases

  /// An encrypted database has no header, so the names of its companions also make a group.
  void find_companions() {
    std::map<std::pair<uint32_t, std::string>, std::vector<uint32_t>> companions; // by their database
    const auto place_of = [this](uint32_t i) {
      const auto& x = x_.entries[i];
      return std::pair{x.parent, x.parent == no_entry ? x_.path_of(i) : x.name};
    };
    const auto is_copied = [](const saved_entry& x) { return x.kind == captured_kind::file && x.link_of == no_entry; };
    for (uint32_t i = 0; i < x_.entries.size(); ++i)
      if (std::string database; (is_copied(x_.entries[i]) || x_.entries[i].kind == captured_kind::absent) &&
                                is_sqlite_companion(place_of(i).second, database))
        companions[{x_.entries[i].parent, database}].push_back(i);
    for (uint32_t i = 0; i < x_.entries.size() && !companions.empty(); ++i)
      if (const auto own = companions.find(place_of(i)); own != companions.end() && is_copied(x_.entries[i])) {
        database_of_[i] = i;
        for (const auto companion : own->second) {
          database_of_[companion] = i;
          companion_entries_[x_.path_of(companion)] = companion;
        }
      }
  }

  /// `current`: the entry of the group that the loop has reached.
  void copy_database(uint32_t database, uint32_t current) {
    const auto directory = directory_with(current);
    const auto path = x_.path_of(database);
    const auto end = std::chrono::steady_clock::now() + database_patience;
    for (int i = 0; i < max_tries || std::chrono::steady_clock::now() < end; ++i) {
      check_stopped(stop_);
      if (copy_group_once(sqlite_group{directory, path}, database, path))
        return;
    }
    throw tree_changed{path};
  }

  bool copy_group_once(const sqlite_group& group, uint32_t database, const std::string& path) {
    std::vector<std::pair<const sqlite_group::member*, uint32_t>> members;
    for (const auto& one : group.members())
      if (const auto known = companion_entries_.find(path + one.ending); known != companion_entries_.end())
        members.emplace_back(&one, known->second);
      else if (one.ending.empty())
        members.emplace_back(&one, database);
      else if (one.file) // it has come since the scan, and may go again
        return false;
    if (!group.members().front().file)
      throw tree_changed{path};
    for (const auto& [one, number] : members)
      taken_[number] = copy_member(*one, number);
    return group.is_unchanged() && std::ranges::all_of(members, [this](const auto& x) {
             return !x.first->file || !x.first->must_stay() || has_same_bytes(*x.first, x.second);
           });
  }

  /// Only a companion that is a scope of its own can come or go without a change of a directory in the scope.
  std::string copy_member(const sqlite_group::member& x, uint32_t number) {
    auto& entry = x_.entries[number];
    const auto path = x_.path_of(number);
    if (entry.parent != no_entry && (!x.file || x.status.st_ino != entry.inode))
      throw tree_changed{path};
    struct stat st {};
    if (!x.file) {
      saved_entry absent;
      absent.name = entry.name;
      entry = std::move(absent);
      return {};
    }
    const auto has_telling_time = is_written_out(x.file.get(), x.status.st_dev);
    if (::fstat(x.file.get(), &st) != 0)
      fail("stat", path);
    take_size(st, entry, path);
    entry.metadata.attributes = read_attributes(x.file.get(), path);
    if (!has_telling_time || !x.must_stay())
      entry.changed = {};
    return copy_once(x.file.get(), st, number, path);
  }

  /// The times of a file show no write that closely follows another one.
  bool has_same_bytes(const sqlite_group::member& x, uint32_t number) const {
    const auto& entry = x_.entries[number];
    const auto path = x_.path_of(number);
    const timestamp changed{std::chrono::seconds{entry.changed.seconds + 1}};
    if (entry.changed != file_time{} && changed + limits_.recent < x_.started)
      return true;
    if (entry.place != content_place::alone)
      return read_piece(x.file.get(), 0, entry.size, path) == taken_.at(number);
    return same_content(open_file(target_, content_name(number)).get(), x.file.get(), entry.size, path, stop_);
  }

  // -- single files

  /// From then on a change through a mapping, too, changes the file's time.
  bool is_written_out(int file, uint64_t device) {
    if (x_.entries.size() <= written_out_alone)
      return write_out(file);
    auto [known, is_new] = written_out_.try_emplace(device, false);
    if (is_new)
      known->second = write_out_all(file);
    return known->second;
  }

  /// The file may have grown since it was counted.
  void take_size(const struct stat& st, saved_entry& entry, const std::string& path) {
    auto grown = static_cast<uint64_t>(st.st_size) > entry.size ? static_cast<uint64_t>(st.st_size) - entry.size : 0;
    if (x_.bytes + grown > limits_.max_bytes)
      throw trouble{ec::too_large, "'" + path + "' exceeded snapshots.max-mb during the capture", true};
    x_.bytes += grown;
    describe(st, entry);
  }

  /// Returns the content if it is to be packed.
  std::string copy_once(int file, const struct stat& st, uint32_t number, const std::string& path) {
    auto& entry = x_.entries[number];
    auto has_holes = static_cast<uint64_t>(st.st_blocks) * 512 < entry.size;
    if (entry.size == 0) {
      entry.place = content_place::none;
    } else if (entry.size <= max_packed_bytes) {
      entry.place = has_holes ? content_place::sparse : content_place::packed;
      auto content = read_piece(file, 0, entry.size, path);
      content.resize(entry.size); // files in sysfs are shorter than their size
      return content;
    } else {
      entry.place = content_place::alone;
      owned_fd copied{
        ::openat(target_, content_name(number).c_str(), O_RDWR | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600)};
      if (!copied)
        fail("write the copy of", path);
      copy_content(file, copied.get(), entry.size, path, stop_);
      if (alone_.size() <= synced_alone)
        alone_.push_back(std::move(copied));
    }
    return {};
  }

  void make_durable() {
    if (alone_.size() > synced_alone) {
      if (::syncfs(target_) != 0)
        fail("write", "the snapshot");
      return;
    }
    for (const auto& file : alone_)
      if (::fdatasync(file.get()) != 0)
        fail("write", "the snapshot");
    if (!alone_.empty() && ::fsync(target_) != 0)
      fail("write", "the snapshot");
  }

  manifest& x_;
  int target_;
  const content_sink& pack_;
  const snapshot_limits& limits_;
  const std::function<bool()>& stop_;
  std::vector<open_one> inside_;                      // the directories from the top of a scope to the current entry
  owned_fd outside_;                                  // the one above the top
  std::vector<owned_fd> alone_;                       // to be synced one by one, while they are few
  std::map<uint32_t, uint32_t> database_of_;          // of the entries of databases that have companions
  std::map<std::string, uint32_t> companion_entries_; // by path
  std::map<uint32_t, std::string> taken_; // copied with their group, and what is to be packed when the loop is there
  std::map<uint64_t, bool> written_out_;  // file systems by their device
};

} // namespace

void copy_contents(manifest& x, int target, const content_sink& pack, const snapshot_limits& limits,
                   const std::function<bool()>& stop) {
  copier{x, target, pack, limits, stop}.run();
}

} // namespace overwatch::snapshots
