#include "runtime/snapshots/snapshot_store.hpp"

#include "config/fs/directories.hpp"
#include "config/fs/durable_files.hpp"
#include "messages/codec.hpp"
#include "runtime/snapshots/capture.hpp"
#include "runtime/snapshots/changed_paths.hpp"
#include "runtime/snapshots/guarded.hpp"
#include "runtime/snapshots/metadata.hpp"
#include "runtime/snapshots/owed_paths.hpp"
#include "runtime/snapshots/tree_removal.hpp"
#include "runtime/snapshots/trouble.hpp"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <memory>

namespace overwatch {

using namespace snapshots;

namespace {

/// A tree that changes while it is captured is scanned again so many times.
constexpr int max_name_tries = 3;

/// Left free on the disk of the captures, for the node itself.
constexpr uint64_t reserved_bytes = 64 << 20;

constexpr std::string_view partial = ".partial";
constexpr std::string_view dropped = ".dropped";
constexpr auto since_name = "SINCE";
constexpr size_t max_name_bytes = 128;

/// True when a directory has nothing but what a capture makes: whoever names a directory in `snapshots.directory` may
/// have things of his own there, which may end like ours.
bool is_capture(int store, const std::string& name) {
  owned_fd inside{::openat(store, name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
  if (!inside)
    return false;
  auto all = names_in(inside.get(), name);
  return std::all_of(all.begin(), all.end(), [](const std::string& x) {
    auto plain = x.ends_with(".new") ? x.substr(0, x.size() - 4) : x;
    return plain == staged_name || plain == manifest_name || plain == pack_name || plain == keep_name ||
           x.compare(0, 8, "content-") == 0;
  });
}

bool is_name(std::string_view text) {
  return !text.empty() && text.size() <= max_name_bytes &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string_view::npos;
}

void require_name(const std::string& name) {
  if (!is_name(name))
    throw trouble{ec::invalid, "'" + name.substr(0, max_name_bytes) + "' is not a valid snapshot name", false};
}

/// An empty directory in the store, which is removed with the object unless `keep` is called.
class staging_directory {
public:
  staging_directory(int store, std::string name) : store_{store}, name_{std::move(name)} {
    remove_tree(store_, name_, name_, {}); // of a crash
    if (::mkdirat(store_, name_.c_str(), 0700) != 0)
      fail("create", name_);
  }
  ~staging_directory();
  staging_directory(const staging_directory&) = delete;
  staging_directory& operator=(const staging_directory&) = delete;

  const std::string& name() const { return name_; }
  void keep() { is_kept_ = true; }

private:
  int store_;
  std::string name_;
  bool is_kept_ = false;
};

staging_directory::~staging_directory() {
  if (!is_kept_)
    guarded([&] { remove_tree(store_, name_, name_, {}); }); // else it is removed at the next start
}

} // namespace

/// While it lives, `remove_leftovers` leaves a name alone.
class snapshot_store::busy_name {
public:
  busy_name(snapshot_store& store, std::string name) : store_{store}, name_{std::move(name)} {
    std::lock_guard<std::mutex> guard{store_.mutex_};
    store_.busy_.insert(name_);
  }
  ~busy_name() {
    std::lock_guard<std::mutex> guard{store_.mutex_};
    store_.busy_.erase(name_);
  }
  busy_name(const busy_name&) = delete;
  busy_name& operator=(const busy_name&) = delete;

private:
  snapshot_store& store_;
  std::string name_;
};

snapshot_store::snapshot_store(snapshot_store_options options)
  : options_{std::move(options)}, roots_{options_.roots}, database_{options_.directory + '/' +
                                                                    std::string{database_name}},
    kept_{options_.directory, {options_.limits.max_bytes, 2 * options_.min_free_bytes}} {}

owned_fd snapshot_store::open_store(std::string& path) const {
  if (::mkdir(options_.directory.c_str(), 0700) != 0 && errno != EEXIST)
    fail("create", options_.directory);
  std::unique_ptr<char, decltype(&std::free)> real{::realpath(options_.directory.c_str(), nullptr), &std::free};
  path = real ? real.get() : options_.directory;
  auto result = overwatch::open_directory(path, O_RDONLY);
  if (!result)
    fail("open", path);
  return result;
}

snapshot_records snapshot_store::records_of(const std::string& name) {
  require_name(name);
  std::string path;
  return {database_, open_store(path).get(), name};
}

// -- capture -------------------------------------------------------------------

capture_result snapshot_store::capture(const std::string& name, const capture_scope& scope, const stop_check& stop) {
  capture_result result;
  result.error = guarded(
    [&] {
      require_name(name);
      busy_name busy{*this, name};
      for (int i = 1;; ++i) {
        try {
          return capture_once(name, scope, stop, result);
        } catch (const tree_changed&) {
          if (i == max_name_tries)
            throw;
        }
      }
    },
    &result.retryable);
  return result;
}

void snapshot_store::capture_once(const std::string& name, const capture_scope& scope, const stop_check& stop,
                                  capture_result& result) {
  auto answer = [&](const manifest& x) {
    result.entries = x.entries.size();
    result.bytes = x.bytes;
    result.notes = x.notes;
  };
  std::string path;
  auto store = open_store(path);
  if (auto x = records_of(name).read_manifest())
    return answer(*x);
  auto x = scan(roots_, scope.paths, options_.limits, path, stop);
  x.hook_state = scope.hook_state;
  require_space(store.get(), x.bytes);
  staging_directory files{store.get(), name + std::string{files_suffix}};
  owned_fd target{::openat(store.get(), files.name().c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
  if (!target)
    fail("open", files.name());
  bundle staged{path + '/' + files.name() + '/' + staged_name};
  const auto pack = [&](uint32_t entry, const std::string& content) { staged.add(content_key(name, entry), content); };
  copy_contents(x, target.get(), pack, options_.limits, stop);
  staged.add(manifest_key(name), encode_manifest(x));
  if (std::any_of(x.entries.begin(), x.entries.end(), [](const auto& y) { return y.place == content_place::alone; })) {
    if (::fsync(store.get()) != 0)
      fail("complete", files.name());
    files.keep(); // a commit that fails may still take effect; if not, the next start removes them
  }
  database_.commit(staged);
  guarded([&] { with_changes([&](change_records& y) { y.add_snapshot(name, x.started, scope_paths_of(x), true); }); });
  answer(x);
}

void snapshot_store::require_space(int store, uint64_t bytes) {
  guarded([&] { kept_.trim(bytes); });
  struct statvfs disk {};
  if (::fstatvfs(store, &disk) != 0)
    fail("read the free space of", options_.directory);
  auto free = static_cast<uint64_t>(disk.f_bavail) * disk.f_frsize;
  if (bytes + reserved_bytes > free)
    throw trouble{ec::no_space,
                  "the scope has " + std::to_string(bytes >> 20) + " MB, but the disk of '" + options_.directory +
                    "' has only " + std::to_string(free >> 20) + " MB free (" + std::to_string(reserved_bytes >> 20) +
                    " MB are reserved); free some space and try again",
                  true};
}

// -- keeping and dropping ------------------------------------------------------

failure snapshot_store::drop(const std::string& name) {
  return guarded([&] {
    require_name(name);
    busy_name busy{*this, name};
    std::string path;
    auto store = open_store(path);
    with_work([&](work_tracker& work) {
      record_changes(work, name, std::nullopt);
      work.drop(name);
    });
    erase_from_database(database_, name);
    erase_owed_paths(path, name);
    guarded([&] { with_changes([&](change_records& x) { x.remove_snapshot(name); }); });
    auto files = name + std::string{files_suffix};
    remove_tree(store.get(), files, files, {});
    auto away = name + std::string{dropped};  // the rest is for the layout of release 0.2
    remove_tree(store.get(), away, away, {}); // of a crash
    if (::renameat(store.get(), name.c_str(), store.get(), away.c_str()) != 0) {
      if (errno != ENOENT)
        fail("drop", name);
      return;
    }
    remove_tree(store.get(), away, away, {});
  });
}

failure snapshot_store::keep(const std::string& name, timestamp until) {
  return guarded([&] {
    auto records = records_of(name);
    busy_name busy{*this, name};
    std::string path;
    auto store = open_store(path);
    with_work([&](work_tracker& work) {
      record_changes(work, name, std::nullopt);
      if (until != until_released)
        work.release(name);
    });
    staging_directory staging{store.get(), name + std::string{partial}};
    records.set_expiry(until, path + '/' + staging.name());
  });
}

snapshot_description snapshot_store::describe(const std::string& name, size_t max_entries) {
  snapshot_description result;
  result.error = guarded([&] {
    auto x = records_of(name).read_manifest();
    if (!x)
      throw trouble{ec::not_found, "there is no snapshot '" + name + "' on this node", false};
    result.total_entries = x->entries.size();
    result.total_bytes = x->bytes;
    result.truncated = x->entries.size() > max_entries;
    result.notes = x->notes;
    result.captured_at = x->started;
    result.hook_state = x->hook_state.has_value();
    for (uint32_t i = 0; i < x->entries.size() && i < max_entries; ++i) {
      const auto& entry = x->entries[i];
      result.entries.push_back({x->path_of(i), entry.kind, entry.size, entry.metadata.mode});
    }
  });
  return result;
}

std::vector<stored_snapshot> snapshot_store::list(const std::string& prefix) {
  std::vector<stored_snapshot> result;
  guarded([&] {
    std::string path;
    auto store = open_store(path);
    std::set<std::string> names; // errors are reported by the operations on each name
    guarded([&] { names = names_in_database(database_); });
    for (const auto& name : names_in(store.get(), path))
      names.insert(name);
    for (const auto& name : names) {
      if (!is_name(name) || name.compare(0, prefix.size(), prefix) != 0)
        continue;
      stored_snapshot x;
      x.name = name;
      guarded([&] { x.keep_until = snapshot_records{database_, store.get(), name}.expiry(); });
      result.push_back(std::move(x));
    }
  });
  return result;
}

// A store of an earlier release has a database but no record.
timestamp snapshot_store::exists_since(timestamp now) {
  auto since = now;
  guarded([&] {
    std::string path;
    const auto store = open_store(path);
    const owned_fd record{::openat(store.get(), since_name, O_RDONLY | O_CLOEXEC)};
    if (const auto bytes = read_rest(record.get()); bytes && !bytes->empty() && decoder{*bytes}(since))
      return;
    since = ::faccessat(store.get(), std::string{database_name}.c_str(), F_OK, 0) == 0 ? timestamp{} : now;
    std::string bytes;
    encoder{bytes}(since);
    write_atomically(store.get(), since_name, bytes, store.get());
  });
  return since;
}

failure snapshot_store::remove_leftovers() {
  guarded([&] { kept_.trim(); });
  return guarded([&] {
    std::string path;
    auto store = open_store(path);
    std::set<std::string> complete; // read again only for a name that it lacks, because this runs every minute
    for (const auto& name : names_in(store.get(), path)) {
      auto plain = name.substr(0, name.find('.'));
      auto end = name.substr(plain.size());
      if ((end != partial && end != dropped && end != files_suffix) || !is_name(plain) ||
          (end == files_suffix && complete.contains(plain)) || !is_capture(store.get(), name))
        continue;
      std::lock_guard<std::mutex> guard{mutex_}; // nobody begins to use the name meanwhile
      if (end == files_suffix)
        complete = names_in_database(database_);
      if (busy_.count(plain) == 0 && (end != files_suffix || !complete.contains(plain)))
        remove_tree(store.get(), name, name, {});
    }
  });
}

} // namespace overwatch
