#include "actors/state/log/stored_set.hpp"

#include "tests/support/memory_store.hpp"

#include <gtest/gtest.h>

#include <random>
#include <set>

namespace overwatch::test {

namespace {

// Counts the erased keys that scans step over, as those of RocksDB do before a compaction.
class store_with_tombstones final : public store_reader {
public:
  std::optional<std::string> get(key_space space, std::string_view key) const override { return db.get(space, key); }

  std::vector<std::optional<std::string>> get_many(key_space space,
                                                   const std::vector<std::string>& keys) const override {
    return db.get_many(space, keys);
  }

  std::unique_ptr<store_cursor> scan(key_space space, std::string first, std::string last,
                                     bool reverse) const override {
    auto found = db.scan(space, first, last, reverse);
    const auto end = found->valid() ? std::string{found->key()} : last;
    for (auto i = ever_written.lower_bound(first); i != ever_written.end() && *i < end; ++i)
      ++skipped;
    return found;
  }

  memory_store db;
  std::set<std::string> ever_written;
  mutable size_t skipped = 0;
};

class StoredSetTest : public testing::Test {
protected:
  void flush() {
    write_batch batch;
    context.flush(batch, ++flushes);
    for (const auto& change : batch.changes)
      base.ever_written.insert(change.key);
    base.db.write(batch, false);
    context.flushed(flushes);
  }

  store_with_tombstones base;
  partition_context context{base, 0};
  stored_set set{context};
  uint64_t flushes = 0;
};

} // namespace

// The lanes of a limit's tenants move like this: they leave erased keys behind, above those that are in use.
TEST_F(StoredSetTest, ASearchStepsOverNoErasedKeyBehindItsResult) {
  for (int round = 0; round < 100; ++round) {
    const auto low = "a" + std::to_string(round);
    const auto high = "b" + std::to_string(round);
    set.insert(high);
    flush();
    set.erase(high);
    flush();
    set.insert(low);
    ASSERT_EQ(set.first_in("a", "c"), low);
    set.erase(low);
  }
  EXPECT_EQ(base.skipped, 0U);
}

TEST_F(StoredSetTest, FindsWhatASetInMemoryFinds) {
  std::mt19937 random{static_cast<uint32_t>(testing::UnitTest::GetInstance()->random_seed())};
  std::set<std::string> expected;
  const auto any_key = [&] {
    std::string key = "k";
    for (auto length = random() % 5; length > 0; --length)
      key += static_cast<char>(random() % 3);
    return key;
  };
  for (int step = 0; step < 5'000; ++step) {
    if (const auto key = any_key(); expected.erase(key) > 0) {
      set.erase(key);
    } else if (random() % 3 == 0) {
      expected.insert(key);
      set.insert(key);
    }
    if (random() % 10 == 0)
      flush();
    const auto first = any_key();
    const auto last = std::max(first, any_key());
    const auto found = expected.lower_bound(first);
    ASSERT_EQ(set.first_in(first, last),
              found != expected.end() && *found < last ? std::optional{*found} : std::nullopt)
      << "step " << step;
  }
}

} // namespace overwatch::test
