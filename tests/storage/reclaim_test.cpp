#include "runtime/storage/reclaim.hpp"

#include "runtime/storage/rocks_database.hpp"
#include "tests/storage/temporary_directory.hpp"

#include <gtest/gtest.h>
#include <rocksdb/metadata.h>

#include <string>
#include <vector>

namespace overwatch::test {

/// The parameter is the level of a compressed file. RocksDB itself compresses neither of the two: 0.6.0 left such files
/// in level 5, and a Raft snapshot leaves them in level 0.
class CompressedReclaimTest : public testing::TestWithParam<int> {
protected:
  static constexpr int tasks = 400;

  static std::string key_of(char range, int task) { return range + std::to_string(1'000 + task); }
  static std::string payload_of(int task) {
    std::string result;
    for (int line = 0; line < 20; ++line)
      result +=
        R"({"currency":"EUR","status":"reserved","article":)" + std::to_string(task * 7'919 + line * 104'729) + '}';
    return result;
  }

  rocksdb::DB& db() const { return *store->database().db; }
  rocksdb::ColumnFamilyHandle* state() const { return store->database().family(key_space::state); }

  rocksdb::ColumnFamilyMetaData files() const {
    rocksdb::ColumnFamilyMetaData result;
    db().GetColumnFamilyMetaData(state(), &result);
    return result;
  }

  void store_compressed(char range, int level) const {
    write_batch batch;
    for (int i = 0; i < tasks; ++i)
      batch.put(key_space::state, key_of(range, i), payload_of(i));
    ASSERT_EQ(store->write(batch, false), store_result::done);
    ASSERT_EQ(store->checkpoint(), store_result::done);
    rocksdb::CompactionOptions options;
    options.compression = rocksdb::kLZ4Compression;
    ASSERT_TRUE(db().CompactFiles(options, state(), {files().levels.front().files.at(0).name}, level).ok());
  }

  temporary_directory directory;
  std::unique_ptr<rocks_store> store = open_small(directory.inside("data"));
};

TEST_P(CompressedReclaimTest, ACompressedFileShrinksWhenItIsRewritten) {
  ASSERT_TRUE(db().SetOptions(state(), {{"disable_auto_compactions", "true"}}).ok());
  store_compressed('a', 6);
  store_compressed('b', GetParam());
  const auto level = static_cast<size_t>(GetParam());
  const auto before = files().levels.at(level).size;

  write_batch deletions;
  for (int i = 0; i < tasks; i += 2)
    deletions.erase(key_space::state, key_of('b', i));
  ASSERT_EQ(store->write(deletions, false), store_result::done);
  reclaim_space(*store, [] { return false; });

  EXPECT_LT(files().levels.at(level).size, before);
  for (int i = 0; i < tasks; ++i)
    ASSERT_EQ(store->get(key_space::state, key_of('b', i)), i % 2 == 0 ? std::nullopt : std::optional{payload_of(i)});
}

INSTANTIATE_TEST_SUITE_P(Levels, CompressedReclaimTest, testing::Values(0, 5));

} // namespace overwatch::test
