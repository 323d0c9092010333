#pragma once

#include "config/fs/owned_fd.hpp"
#include "runtime/snapshots/manifest.hpp"
#include "runtime/storage/bundle_store.hpp"

#include <optional>
#include <set>
#include <string>
#include <string_view>

/// Where the parts of a snapshot are stored. All functions block, and throw `trouble` or `bundle_error`.
///
///     snapshots.db/                RocksDB
///       NAME/content/ENTRY         a file of up to `max_packed_bytes`
///       NAME/manifest              the snapshot exists once this does
///       NAME/until/N               the Nth expiry time; the last one is valid
///     NAME.files/content-ENTRY     a larger file
///     changes.d/NAME               what its attempt has changed; see `change_records.hpp`
///     paths.d/NAME                 the paths of its work, and their later changes; see `work_record.hpp`
///     owed.d/NAME                  the databases that its restore had to leave; see `owed_paths.hpp`
///     kept.d/NAME/PATH             a file that its restore displaced; see `kept_files.hpp`
///     NAME/                        a whole snapshot of release 0.1.0: `manifest`, `pack`, `content-ENTRY` and `keep`
namespace overwatch::snapshots {

inline constexpr std::string_view database_name = "snapshots.db";
inline constexpr std::string_view files_suffix = ".files";

/// Files in the directory of a snapshot.
inline constexpr const char* staged_name = "staged";
inline constexpr const char* manifest_name = "manifest";
inline constexpr const char* pack_name = "pack";
inline constexpr const char* keep_name = "keep";

struct kept_until {
  timestamp time;
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, kept_until& x) {
  return f(x.time);
}

std::string content_key(const std::string& name, uint32_t entry);
std::string manifest_key(const std::string& name);

/// The names of the snapshots in the database.
std::set<std::string> names_in_database(bundle_store& database);

void erase_from_database(bundle_store& database, const std::string& name);

/// The records of one snapshot, in either layout. It need not exist. Not thread-safe.
class snapshot_records {
public:
  /// `store` is the open directory that holds all snapshots. `database` must outlive this object.
  snapshot_records(bundle_store& database, int store, std::string name);

  /// Nothing if the snapshot does not exist.
  std::optional<manifest> read_manifest() const;

  /// The content of an entry that is packed.
  std::string read_content(uint32_t number, const saved_entry& entry) const;

  /// The directory with the larger files; -1 if there is none.
  int files() const { return files_.get(); }

  std::optional<timestamp> expiry() const;

  /// Does nothing if the snapshot does not exist. `staging` is a directory that it may create a file in.
  void set_expiry(timestamp time, const std::string& staging) const;

private:
  /// Also counts the expiry times in the database.
  std::optional<timestamp> expiry(uint32_t& count) const;

  bundle_store& database_;
  std::string name_;
  owned_fd files_;
  bool is_old_layout_ = false;
};

} // namespace overwatch::snapshots
