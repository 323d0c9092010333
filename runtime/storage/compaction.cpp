#include "runtime/storage/data_directory.hpp"
#include "runtime/storage/reclaim.hpp"
#include "runtime/storage/rocks_database.hpp"
#include "runtime/storage/rocks_store.hpp"
#include "runtime/storage/storage_failed.hpp"

#include <rocksdb/db.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>

namespace overwatch {

namespace {

constexpr std::chrono::milliseconds look_interval{200};

// Left free beside what the compaction itself may need.
constexpr uint64_t compaction_reserve_bytes = 64ULL << 20;

uint64_t files_size(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family) {
  uint64_t result = 0;
  db.GetIntProperty(family, rocksdb::DB::Properties::kTotalSstFilesSize, &result);
  return result;
}

/// Compacts one column family on a thread of its own, and asks and tells on this one.
rocksdb::Status compact_family(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family, const std::function<bool()>& stop,
                               const std::function<void()>& tell) {
  std::mutex mutex;
  std::condition_variable changed;
  bool ended = false;
  std::atomic<bool> cancelled{false};
  rocksdb::Status status;
  std::thread worker{[&] {
    rocksdb::CompactRangeOptions options;
    options.exclusive_manual_compaction = false; // RocksDB's own go on
    options.canceled = &cancelled;
    auto result = db.CompactRange(options, family, nullptr, nullptr);
    std::lock_guard guard{mutex};
    status = result;
    ended = true;
    changed.notify_one();
  }};
  std::unique_lock lock{mutex};
  while (!changed.wait_for(lock, look_interval, [&] { return ended; })) {
    lock.unlock();
    tell();
    if (stop())
      cancelled = true;
    lock.lock();
  }
  lock.unlock();
  worker.join();
  return status;
}

} // namespace

rocks_store::compaction rocks_store::compact(const std::function<bool()>& stop,
                                             const std::function<void(const char* space, double share)>& progress) {
  auto& db = *database_->db;
  std::array<uint64_t, family_count> sizes{};
  uint64_t all = 0;
  auto fits = [&] {
    all = 0;
    for (size_t i = 0; i < family_count; ++i)
      all += sizes[i] = files_size(db, database_->handles[i + 1]);
    // RocksDB compacts a few files at a time, and may exceed its limit for them.
    const auto step = 4 * db.GetOptions(database_->family(key_space::state)).max_compaction_bytes;
    return free_bytes() >= std::min(step, *std::max_element(sizes.begin(), sizes.end())) + compaction_reserve_bytes;
  };
  reclaim_shared_values(*this, stop);
  if (!fits()) {
    reclaim_space(*this, stop);
    if (!fits())
      return stop() ? compaction::stopped : compaction::no_space;
  }
  uint64_t behind = 0;
  for (size_t i = 0; i < family_count; ++i) {
    if (stop())
      return compaction::stopped;
    auto share = all == 0 ? 0 : static_cast<double>(behind) / static_cast<double>(all);
    auto tell = [&] { progress(family_names[i], share); };
    tell();
    auto status = compact_family(db, database_->handles[i + 1], stop, tell);
    if (status.IsIncomplete()) // it was cancelled, or closes
      return compaction::stopped;
    if (status.IsCompactionTooLarge() || is_no_space(status)) // writes may still fit
      return compaction::no_space;
    if (!status.ok())
      storage_failed("cannot compact", status);
    behind += sizes[i];
  }
  return compaction::done;
}

} // namespace overwatch
