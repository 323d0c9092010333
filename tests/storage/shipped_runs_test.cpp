// What RocksDB makes of states that are taken up, while other partitions write and it merges what it has.

#include "runtime/storage/rocks_database.hpp"
#include "runtime/storage/storage_failed.hpp"
#include "tests/storage/temporary_directory.hpp"
#include "tests/support/process/eventually.hpp"

#include <gtest/gtest.h>
#include <rocksdb/env.h>
#include <rocksdb/metadata.h>
#include <rocksdb/sst_file_writer.h>
#include <rocksdb/version.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <future>
#include <map>
#include <random>
#include <thread>

namespace overwatch::test {

namespace {

using rows = std::map<std::string, std::string>;

constexpr auto merging_limit = std::chrono::seconds{60};

std::string row_key(char partition, int number) { return partition + std::to_string(10'000'000 + number); }

rocksdb::ColumnFamilyHandle* state_of(rocks_store& x) { return x.database().family(key_space::state); }

uint64_t property(rocks_store& x, const std::string& name) {
  uint64_t result = 0;
  EXPECT_TRUE(x.database().db->GetIntProperty(state_of(x), name, &result)) << name;
  return result;
}

uint64_t runs(rocks_store& x) {
  rocksdb::ColumnFamilyMetaData files;
  x.database().db->GetColumnFamilyMetaData(state_of(x), &files);
  return files.levels.front().files.size();
}

/// Until RocksDB has nothing more to merge.
void wait_until_merged(rocks_store& x) {
  constexpr int enough = 12; // looks in a row: between two merges it has none for a moment
  support::eventually(
    [&, quiet = 0]() mutable {
      auto busy = property(x, rocksdb::DB::Properties::kNumRunningCompactions) +
                  property(x, rocksdb::DB::Properties::kCompactionPending);
      quiet = busy == 0 ? quiet + 1 : 0;
      return quiet == enough;
    },
    merging_limit);
}

void put(rocks_store& x, char partition, int first, int count, size_t bytes, int step = 1) {
  write_batch batch;
  for (int i = 0; i < count; ++i)
    batch.put(key_space::state, row_key(partition, first + i * step), std::string(bytes, partition));
  ASSERT_EQ(x.write(batch, false), store_result::done);
}

rows rows_of(const store_reader& x, const std::string& first, const std::string& last) {
  rows result;
  for (auto i = x.scan(key_space::state, first, last); i->valid(); i->next())
    result.emplace(i->key(), i->value());
  return result;
}

/// Gives the range of a partition this content, in `parts` files at least.
store_result replace(rocks_store& x, char partition, const rows& content, size_t parts = 1) {
  std::vector<key_range> ranges{{key_space::state, std::string{partition}, {}}};
  size_t seen = 0;
  for (const auto& [key, value] : content)
    if (ranges.size() < parts && ++seen > ranges.size() * content.size() / parts) {
      ranges.back().last = key;
      ranges.push_back({key_space::state, key, {}});
    }
  ranges.back().last = std::string{static_cast<char>(partition + 1)};
  auto staged = x.replace(ranges);
  for (const auto& [key, value] : content)
    if (auto result = staged->add(key_space::state, key, value); result != store_result::done)
      return result;
  auto result = staged->close();
  return result == store_result::done ? staged->finish({}) : result;
}

rows content(char partition, int count, size_t bytes, const std::string& mark) {
  rows result;
  for (int i = 0; i < count; ++i)
    result.emplace(row_key(partition, 2 * i), mark + std::string(bytes, 'y'));
  return result;
}

/// Another partition that writes all the time.
class busy_partition {
public:
  busy_partition(rocks_store& x, char name)
    : thread_{[this, &x, name] {
        while (!done_) {
          write_batch batch;
          batch.put(key_space::log, "entry", std::to_string(written_));
          batch.put(key_space::state, row_key(name, written_ % 1'000), std::to_string(written_));
          refused_ += x.write(batch, false) == store_result::done ? 0 : 1;
          ++written_;
        }
      }} {}

  ~busy_partition() { end(); }

  void end() {
    done_ = true;
    if (thread_.joinable())
      thread_.join();
    EXPECT_EQ(refused_, 0);
  }

private:
  std::atomic<bool> done_{false};
  std::atomic<int> written_{0};
  std::atomic<int> refused_{0};
  std::thread thread_;
};

/// Keeps RocksDB from merging anything, as a large state does that is merged for minutes.
class held_merging {
public:
  held_merging() : threads_{env_->GetBackgroundThreads(rocksdb::Env::Priority::LOW)} {
    for (int i = 0; i < threads_; ++i)
      env_->Schedule([](void* x) { static_cast<held_merging*>(x)->hold(); }, this);
  }

  ~held_merging() {
    std::unique_lock lock{mutex_};
    released_ = true;
    changed_.notify_all();
    changed_.wait(lock, [&] { return threads_ == 0; });
  }

private:
  void hold() {
    std::unique_lock lock{mutex_};
    changed_.wait(lock, [&] { return released_; });
    --threads_;
    changed_.notify_all();
  }

  rocksdb::Env* env_ = rocksdb::Env::Default();
  std::mutex mutex_;
  std::condition_variable changed_;
  bool released_ = false;
  int threads_;
};

class ShippedRunsTest : public testing::Test {
protected:
  void open() {
    store_.reset();
    store_ = open_small(data_);
  }

  /// A state that was merged once, and a larger run on top of it.
  void fill() {
    put(*store_, 'a', 0, 3'000, 1'000);
    put(*store_, 'm', 1, 3'000, 1'000);
    ASSERT_EQ(store_->checkpoint(), store_result::done);
    ASSERT_EQ(store_->compact([] { return false; }, [](const char*, double) {}), rocks_store::compaction::done);
    put(*store_, 'b', 0, 1'900, 1'000);
    ASSERT_EQ(store_->checkpoint(), store_result::done);
  }

  void write_on() {
    for (int round = 0; round < 6; ++round) {
      put(*store_, 'c', 0, 50 * (round + 1), 1'000);
      ASSERT_EQ(store_->checkpoint(), store_result::done);
      wait_until_merged(*store_);
    }
  }

  temporary_directory directory_{place_in_memory()};
  std::string data_ = directory_.inside("data");
  std::unique_ptr<rocks_store> store_ = open_small(data_);
};

} // namespace

TEST_F(ShippedRunsTest, AStateOfManyFilesIsMergedWhileOthersWrite) {
  fill();
  auto fresh = content('m', 1'600, 1'000, "new ");
  for (int round = 0; round < 3; ++round) {
    busy_partition other{*store_, 'd'};
    ASSERT_EQ(replace(*store_, 'm', fresh, 8), store_result::done);
    other.end();
    write_on();
    open();
    EXPECT_EQ(rows_of(*store_, "m", "n"), fresh);
  }
}

// Such a directory ended the node at every start: what it merged first failed.
TEST_F(ShippedRunsTest, ADirectoryWithTangledRunsIsMended) {
  fill();
  auto& db = *store_->database().db;
  ASSERT_TRUE(db.SetOptions(state_of(*store_), {{"disable_auto_compactions", "true"}}).ok());
  put(*store_, 'c', 9'000, 10, 1'000); // in memory only, when the files come
  auto fresh = content('m', 1'600, 1'000, "new ");
  std::vector<std::string> files;
  for (auto row = fresh.begin(); row != fresh.end();) {
    files.push_back(directory_.inside(std::to_string(files.size()) + ".sst"));
    rocksdb::SstFileWriter file{rocksdb::EnvOptions{}, db.GetOptions(state_of(*store_)), state_of(*store_)};
    ASSERT_TRUE(file.Open(files.back()).ok());
    auto first = files.size() == 1 ? "m" : row->first;
    for (int i = 0; i < 200; ++i, ++row)
      ASSERT_TRUE(file.Put(row->first, row->second).ok());
    ASSERT_TRUE(file.DeleteRange(first, row == fresh.end() ? "n" : row->first).ok());
    ASSERT_TRUE(file.Finish().ok());
  }
  rocksdb::IngestExternalFileOptions as_before;
  as_before.write_global_seqno = false;
  ASSERT_TRUE(db.IngestExternalFile(state_of(*store_), files, as_before).ok());
  put(*store_, 'c', 9'100, 10, 1'000);
  ASSERT_EQ(store_->checkpoint(), store_result::done);
  if (ROCKSDB_MAJOR == 7) { // RocksDB 9 ingests these files as one run
    ASSERT_GT(runs(*store_), files.size());
  }
  for (int start = 0; start < 2; ++start) {
    open();
    write_on();
    EXPECT_EQ(rows_of(*store_, "m", "n"), fresh);
    EXPECT_EQ(rows_of(*store_, row_key('c', 9'000), "d").size(), 20u);
    EXPECT_EQ(rows_of(*store_, "a", "b").size(), 3'000u);
  }
}

// Levels whose numbers overlap come of deletions: RocksDB merges files with many of them by themselves.
TEST_F(ShippedRunsTest, ReplacedKeysStayAway) {
  auto& db = *store_->database().db;
  auto* state = state_of(*store_);
  auto into_level = [&](int level) {
    ASSERT_EQ(store_->checkpoint(), store_result::done);
    rocksdb::ColumnFamilyMetaData files;
    db.GetColumnFamilyMetaData(state, &files);
    std::vector<std::string> names;
    for (const auto& x : files.levels.front().files)
      names.push_back(x.name);
    rocksdb::CompactionOptions options;
    options.compression = rocksdb::kNoCompression;
    options.output_file_size_limit = 2 << 20;
    ASSERT_TRUE(db.CompactFiles(options, state, names, level).ok());
  };
  ASSERT_TRUE(db.SetOptions(state, {{"disable_auto_compactions", "true"}, {"target_file_size_base", "2097152"}}).ok());
  put(*store_, 'a', 0, 5'000, 1'000, 4);
  put(*store_, 'm', 0, 5'000, 1'000, 4);
  ASSERT_EQ(store_->checkpoint(), store_result::done);
  ASSERT_TRUE(db.CompactRange({}, state, nullptr, nullptr).ok());
  put(*store_, 'm', 0, 20'000, 300);
  into_level(5);
  put(*store_, 'a', 0, 5'000, 1'000);
  write_batch ended;
  for (int i = 0; i < 19'000; i += 4)
    ended.erase(key_space::state, row_key('m', i));
  ASSERT_EQ(store_->write(ended, false), store_result::done);
  put(*store_, 'm', 19'001, 100, 3, 4);
  into_level(4);
  ASSERT_TRUE(db.EnableAutoCompaction({state}).ok());
  wait_until_merged(*store_);
  rows fresh{{row_key('m', 7), "new"}, {row_key('m', 19'001), "new"}};
  ASSERT_EQ(replace(*store_, 'm', fresh), store_result::done);
  EXPECT_EQ(rows_of(*store_, "m", "n"), fresh);
  EXPECT_EQ(store_->get(key_space::state, row_key('m', 19'001)), "new");
  ASSERT_TRUE(db.CompactRange({}, state, nullptr, nullptr).ok());
  EXPECT_EQ(rows_of(*store_, "m", "n"), fresh);
}

TEST_F(ShippedRunsTest, ALargeStateComesInFewFiles) {
  constexpr int megabytes = 600;
  auto staged = store_->replace({{key_space::state, "m", "n"}});
  std::string value(1 << 20, 'v');
  for (int i = 0; i < megabytes; ++i)
    ASSERT_EQ(staged->add(key_space::state, row_key('m', i), value), store_result::done);
  ASSERT_EQ(staged->close(), store_result::done);
  ASSERT_EQ(staged->finish({}), store_result::done);
  EXPECT_LE(runs(*store_), 3u);
}

TEST_F(ShippedRunsTest, ManyStatesThatWaitToBeMergedHoldUpNoWrites) {
  std::future<void> written;
  {
    held_merging held;
    written = std::async(std::launch::async, [&] {
      for (int i = 0; i < 60; ++i) {
        ASSERT_EQ(replace(*store_, 'm', content('m', 10, 100, std::to_string(i))), store_result::done);
        put(*store_, 'a', i, 1, 100);
      }
    });
    EXPECT_EQ(written.wait_for(merging_limit / 2), std::future_status::ready);
  }
  written.get();
  wait_until_merged(*store_);
  EXPECT_EQ(rows_of(*store_, "m", "n"), content('m', 10, 100, "59"));
}

// Whatever comes together: states of one or several files, deletions, flushes, merges, restarts, and others who write.
TEST_F(ShippedRunsTest, TheStoreHoldsWhatWasWrittenInAnyOrder) {
  constexpr int steps = 300;
  std::mt19937_64 random{20'261'122};
  auto below = [&](uint64_t limit) { return static_cast<int>(random() % limit); };
  std::map<char, rows> expected;
  auto other = std::make_unique<busy_partition>(*store_, 'z');
  for (int step = 0; step < steps; ++step) {
    auto partition = static_cast<char>('a' + below(5));
    auto& now = expected[partition];
    auto action = below(10);
    if (action < 3) {
      now = content(partition, 1 + below(1'500), static_cast<size_t>(below(600)), std::to_string(step));
      ASSERT_EQ(replace(*store_, partition, now, 1 + static_cast<size_t>(below(4))), store_result::done);
    } else if (action < 9) {
      write_batch batch;
      for (int i = 0, first = below(3'000), count = below(1'000); i < count; ++i) {
        auto key = row_key(partition, first + i);
        if (action < 6) {
          batch.put(key_space::state, key, now[key] = std::to_string(step));
        } else {
          batch.erase(key_space::state, key);
          now.erase(key);
        }
      }
      ASSERT_EQ(store_->write(batch, false), store_result::done);
    } else if (below(3) > 0) {
      ASSERT_EQ(store_->checkpoint(), store_result::done);
    } else {
      other.reset();
      open();
      other = std::make_unique<busy_partition>(*store_, 'z');
    }
    if (step % 10 == 0) {
      ASSERT_EQ(rows_of(*store_, std::string{partition}, std::string{static_cast<char>(partition + 1)}), now) << step;
    }
  }
  other.reset();
  for (const auto& [partition, now] : expected)
    EXPECT_EQ(rows_of(*store_, std::string{partition}, std::string{static_cast<char>(partition + 1)}), now);
}

} // namespace overwatch::test
