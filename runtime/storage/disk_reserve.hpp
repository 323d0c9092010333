#pragma once

#include <cstdint>
#include <filesystem>

namespace overwatch {

struct rocks_database;

/// Disk space that the store holds back, so that it can still record revocations and deletions after something else
/// has filled the disk. It is an empty file, `RESERVE`, with allocated blocks. On a file system without `fallocate` the
/// reserve stays empty. Not thread-safe.
class disk_reserve {
public:
  /// Adopts the reserve in the directory `database`, if there is one. `bytes` is its size when full.
  disk_reserve(const std::filesystem::path& database, uint64_t bytes);

  /// Allocates the reserve if it is empty and the disk has several times its size free.
  void refill(uint64_t free_bytes);

  /// Frees the whole reserve if it holds at least `missing_bytes`. Returns whether it did.
  bool release(uint64_t missing_bytes);

private:
  std::filesystem::path path_;
  uint64_t bytes_;
  uint64_t held_ = 0;
  bool tried_ = false; // to allocate it, since it was last released
};

/// True if a write with `bytes` for the write-ahead log needs no free disk space: RocksDB has preallocated enough of
/// that file, and no memtable is close to the size at which RocksDB flushes it and starts another file.
bool fits_preallocated_wal(const rocks_database& database, uint64_t bytes);

} // namespace overwatch
