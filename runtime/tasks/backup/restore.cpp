#include "runtime/tasks/backup/restore.hpp"

#include "config/fs/durable_files.hpp"
#include "runtime/tasks/backup/chunk_table.hpp"
#include "runtime/tasks/backup/restore_choice.hpp"
#include "runtime/tasks/backup/restore_places.hpp"
#include "runtime/tasks/backup/restore_preview.hpp"
#include "runtime/tasks/backup/restore_space.hpp"
#include "runtime/tasks/backup/tree_stream.hpp"
#include "runtime/tasks/backup/wanted_paths.hpp"
#include "runtime/snapshots/metadata.hpp"
#include "runtime/snapshots/places.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdio>
#include <set>

namespace overwatch::backup {

namespace {

/// Where a file is written before it gets its name. One at a time, so a killed restore leaves one at most, which the
/// next restore into the same directory removes.
constexpr const char* temporary = ".overwatch-restored";
constexpr uint64_t block_device = 1ULL << 63; // in `entry::special`
constexpr size_t zero_bytes = 4096;           // zeros of a sparse file that are not written
constexpr std::chrono::milliseconds restore_report_interval{100};

/// Of a list that somebody else may have written: no way out of the target.
bool is_safe(const std::string& path) {
  if (path.empty() || path.front() != '/' || path.find('\0') != std::string::npos)
    return false;
  for (size_t from = 1; from <= path.size() && path.size() > 1;) {
    auto end = std::min(path.find('/', from), path.size());
    auto name = std::string_view{path}.substr(from, end - from);
    if (name.empty() || name == "." || name == "..")
      return false;
    from = end + 1;
  }
  return true;
}

class restore_run {
public:
  restore_run(const repository& from, const manifest& which, const restore_options& options, problem_list& problems)
    : which_{which}, options_{options}, problems_{problems}, wanted_{options.paths, which.sources},
      known_{from.packs(), from.packs_path(), from.secret(), options.stop} {}

  restore_counts run() {
    for_each([this](const entry& x) { wanted_.look(x); });
    wanted_.settle();
    for_each([this](const entry& x) {
      if (wanted_.has(x))
        plan(x);
    });
    auto missing = wanted_.missing();
    if (!missing.empty() && missing.size() == options_.paths.size())
      throw backup_failed{"the backup " + which_.id + " has nothing that matches '" + missing.front() +
                          "'; paths are absolute, as in the backup"};
    for (const auto& path : missing)
      problems_.add(problem_kind::failed, path, "the backup " + which_.id + " has nothing that matches this");
    reporting_ = true;
    if (options_.dry_run) {
      restore_preview preview{options_, wanted_, known_, problems_};
      for_each([&](const entry& x) {
        report(x.path);
        if (!is_forbidden_link(x))
          preview.look(x);
      });
      return preview.counts();
    }
    restore_places places{options_.target, options_.overwrite, problems_};
    places_ = &places;
    space_.require();
    for_each([this](const entry& x) { restore(x); });
    places.finish();
    counts_.directories = places.made();
    if (::syncfs(places.target()) != 0)
      fail("write", options_.target);
    space_.sync();
    return counts_;
  }

private:
  template <class Body>
  void for_each(Body body) {
    tree_reader list{which_.tree, [this](const chunk_id& id) { return known_.get(id); }};
    for (;;) {
      check_stopped(options_.stop);
      entry x;
      try {
        if (!list.next(x))
          return;
      } catch (const repository_damaged& error) {
        if (reporting_)
          problems_.add(problem_kind::damaged, "part of the file list", error.what());
        continue;
      }
      if (is_safe(x.path))
        body(x);
      else if (reporting_)
        problems_.add(problem_kind::damaged, x.path, "the path leads outside the target");
    }
  }

  void plan(const entry& x) {
    if (options_.check_path)
      options_.check_path(x.path);
    if (x.kind != captured_kind::file)
      return;
    planned_ += x.size;
    space_.add(options_.place_of(x.path), x);
  }

  /// A link through which a path was typed is not needed to restore that path, so it is left out without an error.
  bool is_forbidden_link(const entry& x) const {
    try {
      if (options_.check_path && wanted_.is_on_the_way(x))
        options_.check_path(x.path);
      return false;
    } catch (const backup_failed&) {
      return true;
    }
  }

  void report(const std::string& path) {
    auto time = std::chrono::steady_clock::now();
    if (!options_.progress || time - reported_ < restore_report_interval)
      return;
    reported_ = time;
    options_.progress(done_, std::max(planned_, done_), path);
  }

  void restore(const entry& x) {
    auto wanted = wanted_.has(x);
    if (x.kind == captured_kind::directory) {
      places_->enter(x, wanted);
      return;
    }
    if (!wanted && (!wanted_.is_on_the_way(x) || is_forbidden_link(x)))
      return;
    report(x.path);
    auto directory = places_->parent_of(x.path);
    if (directory < 0)
      return;
    try {
      restore_into(directory, x, wanted);
    } catch (const chunk_damaged& error) {
      problems_.add(problem_kind::damaged, x.path, error.what());
      ::unlinkat(directory, temporary, 0);
    } catch (const backup_failed& error) {
      ::unlinkat(directory, temporary, 0);
      if (error.retryable()) // no file will fit
        throw;
      places_->fail_at(x.path, error.what());
    }
    done_ += x.kind == captured_kind::file ? x.size : 0;
  }

  /// False when what stands there stays.
  bool may_write(int directory, const std::string& name, const entry& x) {
    switch (choose(look_at(directory, name), x, options_.overwrite)) {
    case choice::blocked:
      places_->fail_at(x.path, "a directory exists at this path: remove it first");
      return false;
    case choice::there:
      ++counts_.there;
      if (x.links > 1)
        linked_.insert(x.path);
      return false;
    case choice::kept:
      problems_.add(problem_kind::kept, x.path, "a different file exists at this path, and overwrite is not set");
      return false;
    default:
      return !has_remains_in_the_way(directory, name, x);
    }
  }

  /// What SQLite would take for changes of the restored database stays when nothing may be replaced.
  bool has_remains_in_the_way(int directory, const std::string& name, const entry& x) {
    for (const auto& companion : remains_of(directory, name, x, known_)) {
      if (options_.overwrite || is_harmless(directory, companion))
        continue;
      problems_.add(
        problem_kind::kept, x.path,
        companion +
          " belongs to another version of this database and would corrupt the restored one, and overwrite is not set");
      return true;
    }
    return false;
  }

  /// Right before the database is replaced to which they belong.
  void remove_remains(int directory, const std::string& name, const entry& x) {
    for (const auto& companion : remains_of(directory, name, x, known_)) {
      auto path = snapshots::directory_of(x.path) + "/" + companion;
      if (::unlinkat(directory, companion.c_str(), 0) != 0)
        fail("remove the stale database file", path);
      problems_.add(problem_kind::note, path, "removed: it belonged to the replaced database");
    }
  }

  /// What is only `on the way` to something else never replaces anything.
  void restore_into(int directory, const entry& x, bool wanted) {
    auto name = snapshots::name_of(x.path);
    if (!wanted && look_at(directory, name))
      return;
    if (!may_write(directory, name, x))
      return;
    if (!x.database && wanted_.names(x.path) && is_database(x, known_))
      wanted_.add_database(x.path);
    ::unlinkat(directory, temporary, 0);
    if (!link_again(directory, x)) {
      if (x.kind == captured_kind::file)
        write_file(directory, x);
      else
        make_node(directory, x);
    }
    if (options_.overwrite)
      remove_remains(directory, name, x);
    auto flags = options_.overwrite ? 0U : RENAME_NOREPLACE;
    auto done = ::renameat2(directory, temporary, directory, name.c_str(), flags);
    if (done != 0 && errno == EINVAL && flags != 0) // a file system without that
      done = ::linkat(directory, temporary, directory, name.c_str(), 0) == 0 ? ::unlinkat(directory, temporary, 0) : -1;
    if (done != 0)
      fail("move into place", x.path);
    ::unlinkat(directory, temporary, 0); // a rename to another name of the same inode leaves both
    if (x.links > 1)
      linked_.insert(x.path);
    ++(x.kind == captured_kind::file ? counts_.files : counts_.others);
    counts_.bytes += x.kind == captured_kind::file ? x.size : 0;
  }

  /// Gives a file that was restored before its further name.
  bool link_again(int directory, const entry& x) {
    if (x.link_of.empty() || linked_.count(x.link_of) == 0)
      return false;
    auto first = places_->open_existing(snapshots::directory_of(x.link_of));
    return first && ::linkat(first.get(), snapshots::name_of(x.link_of).c_str(), directory, temporary, 0) == 0;
  }

  void make_node(int directory, const entry& x) {
    auto made = -1;
    if (x.kind == captured_kind::symlink) {
      made = ::symlinkat(x.target.c_str(), directory, temporary);
    } else {
      auto type = x.kind == captured_kind::fifo ? S_IFIFO : (x.special & block_device) != 0 ? S_IFBLK : S_IFCHR;
      made = ::mknodat(directory, temporary, type | 0600, static_cast<dev_t>(x.special & ~block_device));
    }
    if (made != 0)
      fail("create", x.path);
    put_metadata_back(directory, temporary, x, problems_);
  }

  void write_file(int directory, const entry& x) {
    owned_fd file{::openat(directory, temporary, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600)};
    if (!file)
      fail("create", x.path);
    uint64_t at = 0;
    for (const auto& part : x.pieces) {
      check_stopped(options_.stop);
      if (!part.hole) {
        auto content = known_.get(part.id);
        if (content.size() != part.size)
          throw chunk_damaged{part.id, "size mismatch"};
        write_at(file.get(), content, at, x);
      }
      at += part.size;
    }
    if (::ftruncate(file.get(), static_cast<off_t>(x.size)) != 0)
      fail("write", x.path);
    put_metadata_back(file.get(), x, problems_);
  }

  static void write_at(int file, std::string_view bytes, uint64_t at, const entry& x) {
    static const std::string zeros(zero_bytes, '\0');
    for (size_t done = 0; done < bytes.size();) {
      auto size = x.sparse ? std::min(zero_bytes, bytes.size() - done) : bytes.size() - done;
      auto part = bytes.substr(done, size);
      const bool is_hole = x.sparse && part == std::string_view{zeros}.substr(0, size);
      if (!is_hole && !overwatch::write_all(file, part, at + done))
        fail("write", x.path);
      done += size;
    }
  }

  const manifest& which_;
  const restore_options& options_;
  problem_list& problems_;
  wanted_paths wanted_;
  chunk_table known_;
  restore_places* places_ = nullptr;
  restore_counts counts_;
  uint64_t planned_ = 0;
  restore_space space_;
  uint64_t done_ = 0;
  bool reporting_ = false;
  std::set<std::string> linked_; // restored files that have further names
  std::chrono::steady_clock::time_point reported_{};
};

} // namespace

restore_counts restore_backup(const repository& from, const manifest& which, const restore_options& options,
                              problem_list& problems) {
  return restore_run{from, which, options, problems}.run();
}

} // namespace overwatch::backup
