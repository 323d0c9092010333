#pragma once

#include "config/fs/owned_fd.hpp"
#include "runtime/snapshots/file_keeper.hpp"
#include "runtime/snapshots/metadata.hpp"
#include "runtime/snapshots/places.hpp"
#include "runtime/snapshots/scan.hpp"
#include "runtime/snapshots/snapshot_records.hpp"

#include <sys/stat.h>

#include <memory>
#include <set>
#include <unordered_map>

namespace overwatch::snapshots {

/// The part of a snapshot that a restore covers.
struct restore_selection {
  std::optional<path_set> only; ///< it leaves all other paths alone, and removes a directory only if that is empty
  path_set only_if_kept;        ///< these files stay unless they can be kept
};

/// Makes the scopes of a capture what they were. What did not change is not written; a file that did gets its content
/// under a temporary name, which is synced and renamed, unless a container may see it through a mount. Nothing is
/// remembered between runs: after a crash the next run compares everything again.
///
/// Every file that it displaces goes to a `file_keeper` first. It never touches an SQLite database that is in use.
///
/// Renames, and the times of the directories around them, wait in a queue, so that many files share one sync.
class restorer {
public:
  struct snapshot {
    std::string name; ///< makes temporary names its own
    const manifest& entries;
    const snapshot_records& content;
    file_source files;
  };

  restorer(const snapshot& x, const restore_selection& selection, file_keeper& keeper, const root_set& roots,
           const snapshot_limits& limits, const std::function<bool()>& stop);
  ~restorer();

  /// Throws `trouble` if the snapshot cannot be used. Otherwise it keeps those of the `present` paths that `run` will
  /// displace, so that they share one sync and the keeper can choose among them.
  void prepare(const path_set& present);

  /// Throws `trouble`.
  void run();

  /// The databases in use that differ from the snapshot, and all the paths that a later restore of them must cover.
  const path_set& owed_databases() const { return owed_databases_; }
  path_set owed_paths() const;

  /// The paths whose owner or mode this process may not set.
  const path_tally& inexact() const { return inexact_; }

  const restore_counts& counts() const { return counts_; }

private:
  using shared_directory = std::shared_ptr<owned_fd>;
  using identity = std::pair<uint64_t, uint64_t>; // device and inode

  /// Something to do in order, after what is in the queue before it was made durable.
  struct waiting {
    shared_directory directory;
    uint32_t entry = no_entry;
    std::string temporary;          // of a file to be renamed; empty: the directory itself is finished
    owned_fd file;                  // while few files wait
    bool counted = false;           // a directory that is counted already
    std::optional<mode_t> own_mode; // of a directory that is not selected: it keeps this, and its other metadata
  };

  /// Of an entry's content with a file.
  struct comparison {
    identity file;
    file_time changed;
    bool is_equal = false;
  };

  void check_contents() const;
  void restore_scope(const saved_scope& scope);
  shared_directory open_parent(const saved_scope& scope);
  void remove_companions(int directory, const saved_scope& scope);
  void remove_empty_ancestors(const saved_scope& scope);
  void make_ancestor(const saved_ancestor& x);
  void finish_ancestors();

  bool is_selected(const std::string& path) const { return !selection_.only || selection_.only->contains(path); }
  bool has_selected_below(const std::string& path) const;
  bool remove_selected(int directory, const std::string& name, const std::string& path);
  bool prepare_selected(int directory, uint32_t number, std::optional<struct stat>& st);

  void keep_displaced(const path_set& present);
  bool stays_in_place(int directory, uint32_t number, const struct stat& st, const std::string& path);
  bool is_own_temporary(const std::string& path) const;
  bool may_remove(int directory, const std::string& path, const struct stat& st);
  bool remove(int directory, const std::string& name, const std::string& path);
  bool is_in_use(int directory, const std::string& path, const std::optional<struct stat>& st);
  void check_databases_in_use();

  void restore_entry(const shared_directory& directory, uint32_t number);
  void restore_absence(int directory, uint32_t number, bool present);
  void remove_appeared(int directory, uint32_t number, const std::string& path);
  void restore_directory(const shared_directory& directory, uint32_t number, const std::optional<struct stat>& st);
  void restore_file(const shared_directory& directory, uint32_t number, const std::optional<struct stat>& st);
  void restore_node(int directory, uint32_t number, const std::optional<struct stat>& st);
  void restore_link(int directory, uint32_t number, const std::optional<struct stat>& st);

  bool is_untouched(const saved_entry& x, const struct stat& st) const;
  bool has_content(uint32_t number, int file, const struct stat& st);
  bool is_same_node(int directory, const saved_entry& x, const struct stat& st, const std::string& path) const;
  void make_node(int directory, const std::string& temporary, uint32_t number);
  void write_file(const shared_directory& directory, uint32_t number, const std::optional<struct stat>& st);
  enum class in_place : uint8_t { for_owner, if_unused, for_mount };
  bool write_in_place(int directory, uint32_t number, const std::optional<struct stat>& st, in_place why);
  bool suits_a_mount(int directory, uint32_t number, const struct stat& st) const;
  void fill(int file, uint32_t number);
  bool set_metadata(int file, const file_metadata& x, const std::string& path);
  bool set_metadata(int directory, const std::string& name, uint32_t number);
  owned_fd content_of(uint32_t number) const;
  void put_in_place(int directory, const std::string& temporary, uint32_t number);
  void wait(waiting&& x);
  void finish_directory(const waiting& x);
  void sync_waiting();
  void flush();
  void sync_touched();
  void touched(int directory);
  bool claim(uint32_t number, const struct stat& st);
  void count_change(bool was_there);
  std::string temporary_prefix() const { return ".overwatch-restore-" + name_; }
  std::string temporary_name(uint32_t number) const;

  const manifest& x_;
  const snapshot_records& content_;
  file_source captured_;
  std::string name_;
  const restore_selection& selection_;
  file_keeper& keeper_;
  const root_set& roots_;
  const snapshot_limits& limits_;
  const std::function<bool()>& stop_;
  restore_counts counts_;
  path_tally inexact_;
  std::map<std::string, bool> locks_; // whether a database is in use, by its path
  path_set owed_databases_;
  std::unordered_map<uint32_t, comparison> compared_;
  std::vector<std::vector<uint32_t>> children_;
  std::vector<waiting> queue_;
  size_t waiting_files_ = 0;
  size_t waiting_directories_ = 0;
  uint64_t unsynced_bytes_ = 0;
  std::set<identity> claimed_;                     // things that are an entry now, and cannot be another one too
  std::unordered_map<uint32_t, identity> current_; // of entries that others are links of
  std::vector<saved_ancestor> made_ancestors_;
  std::vector<shared_directory> parents_; // of the scopes
  std::vector<lent_permission> lent_;     // of those, which are in no scope; they are given back first
  std::map<uint64_t, owned_fd> touched_;  // one directory for each file system that was written to
  bool sync_all_ = false;                 // a directory could not be opened for that
};

} // namespace overwatch::snapshots
