// Deleted tasks free a disk that is really full: a small tmpfs, which needs root.

#include "runtime/storage/reclaim.hpp"
#include "tests/storage/temporary_directory.hpp"

#include <gtest/gtest.h>

#include <fcntl.h>
#include <sys/mount.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <random>
#include <tuple>

namespace overwatch::test {

namespace {

/// The parameters are the bytes of a payload, and n if one task in n is deleted. The store has a quarter of the default
/// write buffers, and so of the default files and reserve.
class FullDiskRecoveryTest : public testing::TestWithParam<std::tuple<size_t, int>> {
protected:
  static constexpr size_t backlog_bytes = 48 << 20;
  static constexpr rocks_store_options options{4, 16};

  void SetUp() override {
    is_mounted_ = ::mount("overwatch-test", disk_.path().c_str(), "tmpfs", 0, "size=200m") == 0;
    if (!is_mounted_)
      GTEST_SKIP() << "a tmpfs cannot be mounted here: " << std::strerror(errno);
    reopen();
  }

  void TearDown() override {
    store_.reset();
    if (is_mounted_) {
      EXPECT_EQ(::umount(disk_.path().c_str()), 0) << std::strerror(errno);
    }
  }

  void reopen() {
    store_.reset();
    store_ = std::move(open_rocks_store(disk_.inside("data"), options).value());
  }

  static int tasks() { return static_cast<int>(backlog_bytes / std::get<0>(GetParam())); }
  static bool is_deleted(int task) { return task % std::get<1>(GetParam()) == 0; }
  static std::string key_of(int task) { return "t" + std::to_string(1'000'000 + task); }

  static std::string payload_of(int task) {
    std::string result(std::get<0>(GetParam()), '\0');
    std::minstd_rand random{static_cast<uint32_t>(task) + 1};
    for (size_t i = 0; i + 2 <= result.size(); i += 2) {
      const auto bits = static_cast<uint16_t>(random() >> 8);
      std::memcpy(&result[i], &bits, 2);
    }
    return result;
  }

  void write(const write_batch& batch) { ASSERT_EQ(store_->write(batch, false), store_result::done); }

  void submit(int task) {
    write_batch batch;
    const auto payload = payload_of(task);
    if (payload.size() >= min_shared_bytes) {
      batch.put(key_space::log, key_of(task), payload);
      batch.changes.back().shared = {{0, payload.size()}};
    }
    batch.put(key_space::state, key_of(task), payload);
    write(batch);
  }

  void leave_one_megabyte() {
    const int file = ::open(disk_.inside("ballast").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    EXPECT_EQ(::posix_fallocate(file, 0, static_cast<off_t>(store_->free_bytes() - (1 << 20))), 0);
    ::close(file);
  }

  temporary_directory disk_;
  bool is_mounted_ = false;
  std::unique_ptr<rocks_store> store_;
};

} // namespace

TEST_P(FullDiskRecoveryTest, TheSpaceOfDeletedTasksReturnsWithOneMegabyteFree) {
  for (int i = 0; i < tasks(); ++i)
    submit(i);
  write_batch cut;
  cut.erase_range(key_space::log, "t", "u");
  write(cut);
  reclaim_space(*store_, [] { return false; });
  reopen(); // so that no compaction changes the free space
  leave_one_megabyte();
  const auto before = store_->used_bytes();

  write_batch deletions;
  for (int i = 0; i < tasks(); ++i)
    if (is_deleted(i))
      deletions.erase(key_space::state, key_of(i));
  write(deletions);
  reclaim_space(*store_, [] { return false; });
  reopen();

  uint64_t in_tables = 0;
  for (const auto& file : std::filesystem::directory_iterator{disk_.inside("data/rocks")})
    in_tables += file.path().extension() == ".sst" ? file.file_size() : 0;
  EXPECT_LT(in_tables, backlog_bytes - backlog_bytes / static_cast<size_t>(std::get<1>(GetParam())) / 2);
  EXPECT_LT(store_->used_bytes(), before);
  for (int i = 0; i < tasks(); ++i)
    ASSERT_TRUE(store_->get(key_space::state, key_of(i)) ==
                (is_deleted(i) ? std::nullopt : std::optional{payload_of(i)}))
      << i;
}

INSTANTIATE_TEST_SUITE_P(Payloads, FullDiskRecoveryTest,
                         testing::Combine(testing::Values(2'000, 32'000, 500'000), testing::Values(1, 4)));

} // namespace overwatch::test
