#include "runtime/storage/disk_reserve.hpp"

#include "config/fs/owned_fd.hpp"
#include "runtime/storage/rocks_database.hpp"

#include <rocksdb/transaction_log.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <string>
#include <utility>

namespace overwatch {

namespace {

// Only as many pieces are given up as are needed, because another program may take what becomes free.
constexpr uint64_t reserve_pieces = 4;

// The first piece is allocated only if this multiple of its size is free, so that the reserve never makes the disk low
// itself. Each further piece needs more.
constexpr uint64_t refill_factor = 8;
constexpr uint64_t refill_factor_step = 3;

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
  : piece_bytes_{bytes / reserve_pieces} {
  for (uint64_t i = 0; i < reserve_pieces; ++i) {
    const auto path = database / (i == 0 ? std::string{"RESERVE"} : "RESERVE-" + std::to_string(i + 1));
    pieces_.push_back({path, preallocated_bytes(path), false});
  }
}

void disk_reserve::refill(uint64_t free_bytes) {
  for (uint64_t i = 0; i < pieces_.size() && free_bytes >= (refill_factor + i * refill_factor_step) * piece_bytes_;
       ++i) {
    auto& x = pieces_[i];
    if (x.held_bytes >= piece_bytes_ || std::exchange(x.was_tried, true))
      continue;
    const owned_fd file{::open(x.path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)};
    if (file && ::fallocate(file.get(), FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(piece_bytes_)) == 0)
      x.held_bytes = piece_bytes_;
    free_bytes -= piece_bytes_;
  }
}

bool disk_reserve::release(uint64_t missing_bytes) {
  uint64_t held = 0;
  for (const auto& x : pieces_)
    held += x.held_bytes;
  if (held < missing_bytes)
    return false;
  uint64_t freed = 0;
  for (auto x = pieces_.rbegin(); x != pieces_.rend() && freed < missing_bytes; ++x)
    if (x->held_bytes > 0 && ::unlink(x->path.c_str()) == 0) {
      freed += std::exchange(x->held_bytes, 0);
      x->was_tried = false;
    }
  return freed >= missing_bytes;
}

bool fits_preallocated_wal(const rocks_database& database, uint64_t bytes) {
  std::unique_ptr<rocksdb::LogFile> current;
  return database.db->GetCurrentWalFile(&current).ok() &&
         preallocated_bytes(std::filesystem::path{database.db->GetName()} / wal_name(current->LogNumber())) >=
           bytes + preallocation_margin_bytes &&
         !is_flush_near(database);
}

} // namespace overwatch
