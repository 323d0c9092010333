#include "runtime/storage/disk_reserve.hpp"

#include "config/fs/owned_fd.hpp"
#include "runtime/storage/rocks_database.hpp"

#include <rocksdb/transaction_log.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace overwatch {

namespace {

// The reserve is allocated only from this multiple of its size, so that it never makes the disk low itself.
constexpr uint64_t refill_factor = 8;

// Record headers of the write-ahead log, and blocks that a file system counts for its own metadata.
constexpr uint64_t preallocation_margin_bytes = 256 * 1024;

/// Bytes that are allocated beyond the end of a file.
uint64_t preallocated_bytes(const std::filesystem::path& path) {
  struct stat file = {};
  if (::stat(path.c_str(), &file) != 0 || file.st_blocks * 512 < file.st_size)
    return 0;
  return static_cast<uint64_t>(file.st_blocks * 512 - file.st_size);
}

// RocksDB allocates memtables in arena blocks and compares the allocated size with its limits before each write.
bool is_flush_near(const rocks_database& database) {
  uint64_t total = 0;
  for (auto* family : database.handles) {
    auto options = database.db->GetOptions(family);
    uint64_t used = 0;
    database.db->GetIntProperty(family, rocksdb::DB::Properties::kCurSizeActiveMemTable, &used);
    if (used + 2 * options.arena_block_size >= options.write_buffer_size)
      return true;
    total += used + options.arena_block_size;
  }
  auto options = database.db->GetDBOptions();
  return total >= options.db_write_buffer_size / 8 * 7 ||
         database.synced->total_wal_bytes() >= options.max_total_wal_size / 8 * 7;
}

} // namespace

disk_reserve::disk_reserve(const std::filesystem::path& database, uint64_t bytes)
  : path_{database / "RESERVE"}, bytes_{bytes}, held_{preallocated_bytes(path_)} {}

void disk_reserve::refill(uint64_t free_bytes) {
  if (tried_ || held_ >= bytes_ || free_bytes < refill_factor * bytes_)
    return;
  tried_ = true;
  const owned_fd file{::open(path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)};
  if (file && ::fallocate(file.get(), FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(bytes_)) == 0)
    held_ = bytes_;
}

bool disk_reserve::release(uint64_t missing_bytes) {
  if (held_ < missing_bytes || ::unlink(path_.c_str()) != 0)
    return false;
  held_ = 0;
  tried_ = false;
  return true;
}

bool fits_preallocated_wal(const rocks_database& database, uint64_t bytes) {
  std::unique_ptr<rocksdb::LogFile> current;
  return database.db->GetCurrentWalFile(&current).ok() &&
         preallocated_bytes(std::filesystem::path{database.db->GetName()} / wal_name(current->LogNumber())) >=
           bytes + preallocation_margin_bytes &&
         !is_flush_near(database);
}

} // namespace overwatch
