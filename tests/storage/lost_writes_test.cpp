// Files that lost synced bytes: deleted, emptied, truncated or zeroed.

#include "runtime/storage/sync_record.hpp"
#include "tests/storage/killed_writer.hpp"
#include "tests/storage/temporary_directory.hpp"
#include "tests/storage/written_entries.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <functional>

namespace overwatch::test {

namespace {

/// A store after kill -9, with entries in two write-ahead logs.
class LostWritesTest : public testing::Test {
protected:
  using path = std::filesystem::path;

  void SetUp() override { run_and_kill_writer({directory_.inside("killed"), "few_entries"}); }

  /// Replaces the store under test with a copy of the killed one.
  void copy_store() const {
    std::filesystem::remove_all(data_);
    std::filesystem::copy(directory_.inside("killed"), data_, std::filesystem::copy_options::recursive);
  }

  void expect_refusal(const std::string& reason) const {
    auto before = files_of(data_);
    auto refusal = refusal_of(data_);
    EXPECT_EQ(refusal.code, ec::internal);
    EXPECT_THAT(refusal.message, testing::HasSubstr(reason));
    EXPECT_THAT(refusal.message, testing::HasSubstr("overwatch restore"));
    EXPECT_TRUE(files_of(data_) == before);
  }

  void expect_all_entries() const {
    auto opened = open_small(data_);
    for (int i = 0; i < few_entries; ++i)
      EXPECT_TRUE(opened->get(key_space::log, entry_key(i))) << i;
  }

  void remove_wals() const {
    for (const auto& [number, bytes] : list_wals(rocks_))
      std::filesystem::remove(rocks_ / wal_name(number));
  }

  temporary_directory directory_;
  std::string data_ = directory_.inside("data");
  path rocks_ = directory_.inside("data/rocks");
};

} // namespace

TEST_F(LostWritesTest, EveryWriteAheadLogMustBeComplete) {
  const std::vector<std::function<void(const path&, uint64_t)>> harms{
    [](const path& file, uint64_t) { std::filesystem::remove(file); },
    [](const path& file, uint64_t) { std::filesystem::resize_file(file, 0); },
    [](const path& file, uint64_t bytes) { std::filesystem::resize_file(file, bytes / 2); },
    [](const path& file, uint64_t bytes) { std::filesystem::resize_file(file, bytes - 1); },
    [](const path& file, uint64_t bytes) { write_file(file, std::string(bytes, '\0')); }};
  auto wals = read_sync_record(directory_.inside("killed/rocks")).value_or(synced_sizes{}).wal_bytes;
  ASSERT_EQ(wals.size(), 2U);
  for (const auto& [number, bytes] : wals)
    for (const auto& harm : harms) {
      copy_store();
      harm(rocks_ / wal_name(number), bytes);
      expect_refusal(wal_name(number));
    }
}

TEST_F(LostWritesTest, ATruncatedManifestIsRefused) {
  copy_store();
  auto current = files_of(rocks_).at(rocks_ / "CURRENT");
  auto manifest = rocks_ / current.substr(0, current.find('\n'));
  std::filesystem::resize_file(manifest, std::filesystem::file_size(manifest) - 1);
  expect_refusal("MANIFEST");
}

TEST_F(LostWritesTest, ARecordThatAPowerCutToreIsIgnored) {
  for (const auto* record : {"", "12345 1 99999999 1 99999999\n"}) {
    copy_store();
    write_file(rocks_ / sync_record_name, record);
    expect_all_entries();
  }
}

TEST_F(LostWritesTest, AStoreOfAnEarlierReleaseOpensUnlessItHasNoWriteAheadLog) {
  copy_store();
  std::filesystem::remove(rocks_ / sync_record_name);
  expect_all_entries();
  copy_store();
  std::filesystem::remove(rocks_ / sync_record_name);
  remove_wals();
  expect_refusal("write-ahead log");
}

TEST_F(LostWritesTest, AWriteAheadLogWithOnlyFlushedDataIsNotNeeded) {
  copy_store();
  expect_all_entries();
  remove_wals();
  expect_all_entries();
}

TEST_F(LostWritesTest, TheNextWriteRepairsAWriteAheadLogThatWasDeletedWhileOpen) {
  auto live = directory_.inside("live");
  auto running = open_small(live);
  for (int i = 0; i < few_entries; ++i) {
    if (i == few_entries / 2)
      for (const auto& [number, bytes] : list_wals(path{live} / "rocks"))
        std::filesystem::remove(path{live} / "rocks" / wal_name(number));
    ASSERT_EQ(running->write(short_entry(i), true), store::write_result::done);
  }
  std::filesystem::copy(live, data_, std::filesystem::copy_options::recursive); // as kill -9 leaves it
  expect_all_entries();
}

} // namespace overwatch::test
