#pragma once

#include <cstdint>
#include <filesystem>
#include <vector>

namespace overwatch {

struct rocks_database;

/// Disk space that the store holds back, so that it can still record revocations and deletions after something else
/// has filled the disk, and rewrite an SST file without the deleted data. It is a few empty files, `RESERVE*`, with
/// allocated blocks. On a file system without `fallocate` the reserve stays empty. Not thread-safe.
class disk_reserve {
public:
  /// Adopts the reserve in the directory `database`, if there is one. `bytes` is its size when full.
  disk_reserve(const std::filesystem::path& database, uint64_t bytes);

  /// Allocates as much of the reserve as a disk with `free_bytes` can spare.
  void refill(uint64_t free_bytes);

  /// Frees at least `missing_bytes`, or nothing if the reserve holds less. Returns whether it did.
  bool release(uint64_t missing_bytes);

private:
  struct piece {
    std::filesystem::path path;
    uint64_t held_bytes = 0;
    bool was_tried = false; // to allocate it, since it was last released
  };

  uint64_t piece_bytes_;
  std::vector<piece> pieces_;
};

/// True if a write with `bytes` for the write-ahead log needs no free disk space: RocksDB has preallocated enough of
/// that file, and no memtable is close to the size at which RocksDB flushes it and starts another file.
bool fits_preallocated_wal(const rocks_database& database, uint64_t bytes);

} // namespace overwatch
