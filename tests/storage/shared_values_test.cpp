// Values that the log and the state share, and the sweep that frees them.

#include "runtime/storage/reclaim.hpp"
#include "runtime/storage/rocks_database.hpp"
#include "runtime/storage/store_backup.hpp"
#include "tests/storage/killed_writer.hpp"
#include "tests/storage/large_tasks.hpp"
#include "tests/storage/temporary_directory.hpp"
#include "tests/support/exhaustive.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <thread>

namespace overwatch::test {

namespace {

class SharedValuesTest : public testing::Test {
protected:
  static bool never() { return false; }

  void write(const write_batch& batch) { ASSERT_EQ(store_->write(batch, false), store_result::done); }

  void run_tasks(int first, int last) {
    for (int i = first; i <= last; ++i)
      ASSERT_TRUE(large_tasks::run(*store_, i, false));
  }

  void reopen() {
    store_.reset();
    store_ = open_small(data_);
  }

  // RocksDB must have moved the files out of level 0 before they can be deleted.
  void settle_files() {
    auto& database = store_->database();
    ASSERT_TRUE(database.db->Flush({}, database.handles).ok());
    while (property(database.values(), "rocksdb.compaction-pending") > 0 ||
           property(database.values(), "rocksdb.num-running-compactions") > 0)
      std::this_thread::yield();
  }

  void sweep() {
    settle_files();
    store_->sweep().run_fully(never);
  }

  uint64_t property(rocksdb::ColumnFamilyHandle* family, const char* name) const {
    uint64_t result = 0;
    EXPECT_TRUE(store_->database().db->GetIntProperty(family, name, &result));
    return result;
  }

  uint64_t value_bytes() const { return property(store_->database().values(), "rocksdb.live-sst-files-size"); }

  uint64_t bytes_in(key_space space) const {
    return property(store_->database().family(space), "rocksdb.live-sst-files-size");
  }

  void erase_everything() {
    write_batch batch;
    batch.erase_range(key_space::log, "e", "f");
    batch.erase_range(key_space::state, "a", "w");
    write(batch);
  }

  static void expect_whole(store& x, int at_least) {
    int last = 0;
    EXPECT_EQ(large_tasks::recover_and_compare(x, last), "");
    EXPECT_GE(last, at_least);
  }

  temporary_directory directory_;
  std::string data_ = directory_.inside("data");
  std::unique_ptr<rocks_store> store_ = open_small(data_);
};

} // namespace

TEST_F(SharedValuesTest, AValueIsStoredOnceAndEveryReadShowsItWhole) {
  run_tasks(0, 49);
  settle_files();
  EXPECT_GT(value_bytes(), 40 * large_tasks::mean_bytes);
  EXPECT_LT(bytes_in(key_space::log) + bytes_in(key_space::state), 2 * large_tasks::mean_bytes);
  const auto key = large_tasks::value_key(7);
  EXPECT_TRUE(store_->get_many(key_space::state, {key}).front() == large_tasks::value_of(7));
  auto backwards = store_->scan(key_space::state, {}, std::string(20, '\xFF'), true);
  EXPECT_TRUE(backwards->value() == large_tasks::value_of(49)) << "the store's own keys are hidden";
  backwards->seek(key);
  EXPECT_TRUE(backwards->value() == large_tasks::value_of(7));
  backwards.reset();
  reopen();
  expect_whole(*store_, 49);
}

TEST_F(SharedValuesTest, TheSizeOfTheStateIncludesItsValuesButNotThoseOfTheLog) {
  run_tasks(0, 49);
  for (int i = 50; i < 250; ++i)
    write(large_tasks::append(i));
  sweep();
  const auto bytes = store_->approximate_bytes({key_space::state, "a", "w"});
  EXPECT_GT(bytes, 25 * large_tasks::mean_bytes);
  EXPECT_LT(bytes, 100 * large_tasks::mean_bytes);
}

TEST_F(SharedValuesTest, TheSizeOfTheStateIncludesValuesThatTheSweepHasNotSeen) {
  run_tasks(0, 49);
  EXPECT_GT(store_->approximate_bytes({key_space::state, "a", "w"}), 25 * large_tasks::mean_bytes) << "in memory";
  reopen();
  EXPECT_GT(store_->approximate_bytes({key_space::state, "a", "w"}), 25 * large_tasks::mean_bytes) << "in files";
}

TEST_F(SharedValuesTest, AValueThatLooksLikeARecipeStaysAsItIs) {
  run_tasks(0, 0);
  std::string recipe;
  auto& database = store_->database();
  ASSERT_TRUE(database.db->Get({}, database.family(key_space::state), large_tasks::value_key(0), &recipe).ok());
  ASSERT_TRUE(is_recipe(recipe));
  write_batch batch;
  batch.put(key_space::state, "put", recipe);
  write(batch);
  auto replacement = store_->replace({{key_space::state, "r", "s"}});
  ASSERT_EQ(replacement->add(key_space::state, "replaced", recipe), store_result::done);
  ASSERT_EQ(replacement->close(), store_result::done);
  ASSERT_EQ(replacement->finish({}), store_result::done);
  EXPECT_TRUE(store_->get(key_space::state, "put") == recipe);
  EXPECT_TRUE(store_->get(key_space::state, "replaced") == recipe);
}

TEST_F(SharedValuesTest, AnotherValueWithTheSameFingerprintIsNotConfusedWithIt) {
  const std::string offered(min_shared_bytes, '\x05');
  auto other = offered; // the differences of three words cancel out in both sums
  ++other[0];
  other[8] -= 2;
  ++other[16];
  write_batch batch;
  batch.put(key_space::log, "entry", offered);
  batch.changes.back().shared = {{0, offered.size()}};
  batch.put(key_space::state, "value", other);
  write(batch);
  EXPECT_TRUE(store_->get(key_space::state, "value") == other);
}

TEST_F(SharedValuesTest, AViewAndACursorKeepWhatIsFreedUntilTheyEnd) {
  run_tasks(0, 49);
  auto view = store_->view();
  auto cursor = store_->scan(key_space::state, "v", "w");
  erase_everything();
  sweep();
  EXPECT_TRUE(view->get(key_space::state, large_tasks::value_key(3)) == large_tasks::value_of(3));
  view.reset();
  sweep();
  EXPECT_TRUE(cursor->value() == large_tasks::value_of(0));
  cursor.reset();
  sweep();
  EXPECT_EQ(value_bytes(), 0u);
}

TEST_F(SharedValuesTest, TheStateGetsACopyOfAValueThatWasFreedBeforeItsEntryWasApplied) {
  write(large_tasks::append(0));
  erase_everything();
  sweep();
  ASSERT_EQ(value_bytes(), 0u);
  write(large_tasks::apply(0));
  EXPECT_TRUE(store_->get(key_space::state, large_tasks::value_key(0)) == large_tasks::value_of(0));
  reopen();
  run_tasks(1, 20); // with the same numbers again
  expect_whole(*store_, 20);
}

TEST_F(SharedValuesTest, ALogThatIsNeverCutDoesNotHoldTheFilesOfOthers) {
  auto idle = large_tasks::append(7);
  idle.changes.back().key = "an entry of an idle partition";
  write(idle);
  run_tasks(0, 59);
  erase_everything();
  sweep();
  EXPECT_EQ(value_bytes(), 0u);
  EXPECT_TRUE(store_->get(key_space::log, idle.changes.back().key) == large_tasks::entry_of(7));
}

TEST_F(SharedValuesTest, StepsFreeDeadFilesAndThenRest) {
  for (int i = 0; i < 20; ++i) { // more files than one step examines
    run_tasks(i, i);
    settle_files();
  }
  for (int steps = 0; store_->sweep().step(never); ++steps)
    ASSERT_LT(steps, 10);
  EXPECT_GT(value_bytes(), 10 * large_tasks::mean_bytes);
  erase_everything();
  for (int steps = 0; store_->sweep().step(never); ++steps)
    ASSERT_LT(steps, 10);
  EXPECT_EQ(value_bytes(), 0u);
}

// OVERWATCH_EXHAUSTIVE=1 makes it a soak of 1.6 GB.
TEST_F(SharedValuesTest, DiskUseFollowsTheLiveDataWhenOneTaskInAHundredIsKept) {
  const auto tasks = usual_or_exhaustive(4'000, 100'000);
  for (int done = 0; done < tasks; done += 500) {
    run_tasks(done, done + 499);
    sweep();
    const auto live = (done + 500) / large_tasks::kept_one_in + large_tasks::lifetime + large_tasks::cut_interval;
    ASSERT_LT(value_bytes() + bytes_in(key_space::state) + bytes_in(key_space::log), 4 * live * large_tasks::mean_bytes)
      << "after " << done + 500 << " tasks";
  }
  expect_whole(*store_, tasks - 1);
}

TEST_F(SharedValuesTest, ValuesThatStayAreCompressed) {
  constexpr int count = 1'000;
  auto value_of = [](int number) { return std::to_string(number) + std::string(100'000, 'x'); };
  for (int i = 0; i < count; ++i) {
    write_batch batch;
    batch.put(key_space::log, "entry", value_of(i));
    batch.changes.back().shared = {{0, value_of(i).size()}};
    batch.put(key_space::state, large_tasks::value_key(i), value_of(i));
    write(batch);
  }
  sweep();
  EXPECT_LT(value_bytes(), count * 100'000 / 2);
  for (int i = 0; i < count; ++i)
    ASSERT_TRUE(store_->get(key_space::state, large_tasks::value_key(i)) == value_of(i)) << i;
}

TEST_F(SharedValuesTest, ARewriteKeepsWhatAnEarlierCursorStillNeeds) {
  run_tasks(0, 50);
  settle_files();
  const auto before = value_bytes();
  auto cursor = store_->scan(key_space::state, "v", "w");
  write_batch batch;
  for (int i = 0; i < 50; i += 3)
    batch.erase(key_space::state, large_tasks::value_key(i));
  write(batch);
  reclaim_shared_values(*store_, never);
  for (int i = 0; i <= 50; ++i, cursor->next())
    ASSERT_TRUE(cursor->value() == large_tasks::value_of(i)) << i;
  cursor.reset();
  reclaim_shared_values(*store_, never);
  EXPECT_LT(value_bytes(), before * 4 / 5);
}

TEST_F(SharedValuesTest, AKillDuringTheSweepLosesNoValue) {
  store_.reset();
  int last = -1;
  for (uint64_t round = 0; round < usual_or_exhaustive<uint64_t>(8, 200); ++round) {
    const auto enough = 1 + static_cast<int>(round * 83 % 300);
    const auto acknowledged = run_and_kill_writer({data_, "large_tasks", std::to_string(last + 1)}, enough);
    ASSERT_EQ(large_tasks::recover_and_compare(*open_small(data_), last), "") << "round " << round;
    ASSERT_GE(last, acknowledged);
  }
}

TEST_F(SharedValuesTest, ReadersAndBackupsBesideTheSweepGetEveryValue) {
  std::atomic<int> done{0};
  std::atomic<bool> ends{false};
  run_tasks(0, 0);
  std::thread writer{[&] {
    while (!ends && large_tasks::run(*store_, done + 1, true))
      ++done;
  }};
  std::thread sweeper{[&] {
    while (!ends)
      reclaim_shared_values(*store_, never);
  }};
  for (int round = 1; round <= 4; ++round) {
    while (done < round * 250 && !HasFailure())
      for (auto i = store_->scan(key_space::state, "v", "w"); i->valid(); i->next())
        EXPECT_TRUE(i->value() == large_tasks::value_of(std::stoi(std::string{i->key().substr(1)}) - 1'000'000));
    const int acknowledged = done;
    const auto restored = directory_.inside("restored" + std::to_string(round));
    const auto is_restored = create_store_backup(*store_, directory_.inside("backups"), "a node", {}) &&
                             restore_store_backup(directory_.inside("backups"), {}, restored, {});
    EXPECT_TRUE(is_restored);
    if (is_restored)
      expect_whole(*open_small(restored), acknowledged);
  }
  ends = true;
  writer.join();
  sweeper.join();
}

} // namespace overwatch::test
