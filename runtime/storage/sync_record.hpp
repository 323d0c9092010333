#pragma once

#include "config/fs/owned_fd.hpp"

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>

namespace rocksdb {
class DB;
} // namespace rocksdb

namespace overwatch {

/// How many bytes of the write-ahead logs and of the manifest have been synced. RocksDB does not store this, so it
/// cannot distinguish a deleted or truncated file from one that was never written.
struct synced_sizes {
  uint64_t manifest_number = 0;
  uint64_t manifest_bytes = 0;
  std::map<uint64_t, uint64_t> wal_bytes; ///< by file number; empty files are not listed
};

/// The name of the file that holds them, in the database directory.
inline constexpr const char* sync_record_name = "SYNCED";

/// Returns nothing if the file is missing or fails its checksum: earlier releases and backups have none.
std::optional<synced_sizes> read_sync_record(const std::filesystem::path& database);

/// The file name of a write-ahead log, such as `000012.log`.
std::string wal_name(uint64_t number);

/// The numbers of the write-ahead logs in a database directory, with their sizes in bytes.
std::map<uint64_t, uint64_t> list_wals(const std::filesystem::path& database);

/// Write-ahead logs with a lower number hold only flushed data.
uint64_t first_needed_wal(rocksdb::DB& db);

/// Sets the number and synced size of the manifest that `db` uses.
void read_manifest_size(rocksdb::DB& db, synced_sizes& sizes);

/// Maintains the record of an open database. The record is written after the data it describes was synced and is not
/// synced itself: a power cut can leave it behind the data, never ahead of it. A failed update only weakens the check.
/// Not thread-safe.
class sync_record {
public:
  /// `db` was just opened for writing and must outlive all calls.
  explicit sync_record(rocksdb::DB& db);

  /// Call after a sync of the write-ahead log and before the next write. Returns false if the current write-ahead log
  /// has been deleted: what was written to it is then durable only after a flush.
  [[nodiscard]] bool wal_synced();

  /// Call after a flush or an ingestion that later writes depend on.
  void manifest_changed();

  /// The synced bytes of all listed write-ahead logs.
  uint64_t total_wal_bytes() const;

private:
  void write() const;

  rocksdb::DB& db_;
  owned_fd file_;
  synced_sizes sizes_;
  uint64_t current_wal_ = 0;
};

} // namespace overwatch
