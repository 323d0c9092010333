#pragma once

#include "runtime/storage/disk_reserve.hpp"
#include "runtime/storage/rocks_store.hpp"
#include "runtime/storage/shared_values.hpp"
#include "runtime/storage/sync_record.hpp"

#include <rocksdb/db.h>
#include <rocksdb/options.h>

#include <atomic>
#include <memory>
#include <optional>
#include <shared_mutex>
#include <string>
#include <vector>

namespace overwatch {

/// The column families, in the order of `key_space`, after RocksDB's own `default`, which holds the shared values.
inline constexpr const char* family_names[] = {"log", "state", "series"};
inline constexpr size_t family_count = 3;

/// How the database is set up. The reasons are beside the values in rocks_database.cpp.
struct rocks_settings {
  rocksdb::DBOptions database;
  std::vector<rocksdb::ColumnFamilyDescriptor> families; ///< `default` first
};

rocks_settings make_rocks_settings(const rocks_store_options& options);

/// An open database with its column families; closes them in the right order.
struct rocks_database {
  enum class mode { create, read_only, read_write };

  rocks_database() = default;
  rocks_database(const rocks_database&) = delete;
  rocks_database& operator=(const rocks_database&) = delete;
  ~rocks_database();

  rocksdb::Status open(const rocks_settings& settings, const std::string& path, mode how);

  /// Closes; says what went wrong with writing what was only in memory.
  rocksdb::Status close();

  rocksdb::ColumnFamilyHandle* family(key_space space) const { return handles[static_cast<size_t>(space) + 1]; }
  rocksdb::ColumnFamilyHandle* values() const { return handles[0]; }

  /// A reader takes a pin before it reads, and keeps it while it may follow a recipe. Thread-safe.
  std::shared_ptr<const void> pin() const { return current_pin_.load(); }

  /// Gives later readers a new pin. The result expires when those that have the old one have ended. Thread-safe.
  std::weak_ptr<const void> renew_pin() { return current_pin_.exchange(std::make_shared<char>()); }

  std::unique_ptr<rocksdb::DB> db;
  std::vector<rocksdb::ColumnFamilyHandle*> handles; ///< `default` first

  /// Held exclusively during an ingestion, and shared while a read without a snapshot begins. RocksDB can show such a
  /// read the range tombstones of an ingested file before its keys, so that the range seems empty.
  std::shared_mutex ingesting;

  // Set when it is opened for a `rocks_store`, whose write lock guards them.
  std::optional<sync_record> synced;
  std::optional<disk_reserve> reserve;
  value_sharing sharing{*this};

private:
  std::atomic<std::shared_ptr<const void>> current_pin_{std::make_shared<char>()};
};

} // namespace overwatch
