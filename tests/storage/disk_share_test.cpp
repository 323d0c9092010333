// A store that takes most of a small tmpfs, which needs root. Only RocksDB's own compactions free space here.

#include "runtime/storage/reclaim.hpp"
#include "runtime/storage/rocks_database.hpp"
#include "tests/storage/temporary_directory.hpp"
#include "tests/support/process/eventually.hpp"

#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include <sys/mount.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <random>

namespace overwatch::test {

namespace {

class DiskShareTest : public testing::Test {
protected:
  static constexpr uint64_t disk_bytes = 96 << 20;
  static constexpr size_t task_bytes = 4'000;
  static constexpr int stored_tasks = disk_bytes * 6 / 10 / task_bytes;
  static constexpr int tasks_per_batch = 250;

  void SetUp() override {
    const auto size = "size=" + std::to_string(disk_bytes);
    is_mounted_ = ::mount("overwatch-test", disk_.path().c_str(), "tmpfs", 0, size.c_str()) == 0;
    if (!is_mounted_)
      GTEST_SKIP() << "a tmpfs cannot be mounted here: " << std::strerror(errno);
    reopen();
  }

  /// What compactions need beside the tasks grows with the write buffers, so these are as small as the disk is.
  void reopen() {
    store_.reset();
    auto opened = open_rocks_store(disk_.inside("data"), {4, 2});
    ASSERT_TRUE(opened);
    store_ = std::move(*opened);
  }

  void TearDown() override {
    store_.reset();
    if (is_mounted_) {
      EXPECT_EQ(::umount(disk_.path().c_str()), 0) << std::strerror(errno);
    }
  }

  static std::string key_of(int task) { return std::to_string(1'000'000 + task); }

  /// Adds and deletes so many tasks, and waits for the compactions. A task has a payload that does not compress.
  void write(int added, int deleted) {
    write_batch batch;
    for (; added > 0; --added, ++newest_) {
      std::vector<uint64_t> words(task_bytes / sizeof(uint64_t));
      std::ranges::generate(words, std::ref(random_));
      std::string payload(task_bytes, '\0');
      std::memcpy(payload.data(), words.data(), task_bytes);
      batch.put(key_space::state, key_of(newest_), std::move(payload));
    }
    for (; deleted > 0; --deleted, ++oldest_)
      batch.erase(key_space::state, key_of(oldest_));
    ASSERT_EQ(store_->write(batch, false), store_result::done);
    await_compactions();
  }

  void await_compactions() {
    ASSERT_TRUE(support::eventually([this] {
      least_free_ = std::min(least_free_, store_->free_bytes());
      uint64_t work = 0;
      for (const auto* name :
           {"rocksdb.num-immutable-mem-table", "rocksdb.compaction-pending", "rocksdb.num-running-compactions"}) {
        uint64_t count = 0;
        store_->database().db->GetIntProperty(store_->database().family(key_space::state), name, &count);
        work += count;
      }
      return work == 0 || failed_compactions(*store_) > 0;
    }));
    ASSERT_EQ(failed_compactions(*store_), 0U);
  }

  temporary_directory disk_;
  bool is_mounted_ = false;
  std::unique_ptr<rocks_store> store_;
  std::mt19937_64 random_{3};
  int oldest_ = 0;
  int newest_ = 0;
  uint64_t least_free_ = disk_bytes;
};

} // namespace

TEST_F(DiskShareTest, SixtyPercentStayBelowTheDiskAlertAndShrinkAfterADeletion) {
  while (newest_ < 2 * stored_tasks && !HasFatalFailure())
    write(tasks_per_batch, newest_ < stored_tasks ? 0 : tasks_per_batch);
  EXPECT_GT(least_free_, disk_bytes / 10) << "bytes were free at the worst moment";
  const auto before = store_->used_bytes();
  write(0, stored_tasks / 4 * 3);
  flush_deletions(*store_);
  await_compactions();
  reopen(); // RocksDB deletes obsolete files in the background
  EXPECT_LT(store_->used_bytes(), before / 2);
}

} // namespace overwatch::test
