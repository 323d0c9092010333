// Reclaiming space while the store is written, read and compacted, with a crash after every change of its files.

#include "runtime/storage/reclaim.hpp"
#include "runtime/storage/rocks_database.hpp"
#include "tests/storage/temporary_directory.hpp"
#include "tests/support/exhaustive.hpp"

#include <gtest/gtest.h>
#include <rocksdb/metadata.h>

#include <random>
#include <set>

namespace overwatch::test {

namespace {

/// The model of a node's data: entry number N of the log overwrites or erases one of a few keys of the state.
namespace reclaim_model {

using contents = std::map<std::string, std::string>;

std::string entry_key(int number) { return "e" + std::to_string(1'000'000 + number); }

std::string changed_key(int number) { return "k" + std::to_string(std::minstd_rand(number + 1)() % 37); }

// An empty value erases the key. Every third value is large enough to be shared.
std::string new_value(int number) {
  if (number % 7 == 0)
    return {};
  return std::to_string(number) + std::string(number % 3 == 0 ? min_shared_bytes : 500, 'x');
}

contents state_after(int applied) {
  contents result{{"applied", std::to_string(applied)}};
  for (int number = 1; number <= applied; ++number)
    if (const auto value = new_value(number); value.empty())
      result.erase(changed_key(number));
    else
      result[changed_key(number)] = value;
  return result;
}

contents read(const store_reader& from, key_space space) {
  contents result;
  for (auto i = from.scan(space, "a", "z"); i->valid(); i->next())
    result.emplace(i->key(), i->value());
  return result;
}

} // namespace reclaim_model

/// A store that changes at the moments at which a reclaim polls its `stop`, so a seed repeats the interleaving.
class disturbed_store {
public:
  explicit disturbed_store(uint64_t seed) : random_{seed} {}

  void run_round() {
    for (auto files = 1 + random_() % 3; files > 0; --files) {
      write_entries(40);
      checkpoint();
    }
    write_entries(20);
    const auto stop = [this] {
      disturb();
      return testing::Test::HasFailure();
    };
    reclaim_space(*store_, stop);
    crash_if_files_changed();
    for (const auto& [applied, view] : std::exchange(views_, {}))
      EXPECT_TRUE(reclaim_model::read(*view, key_space::state) == reclaim_model::state_after(applied))
        << "a view of entry " << applied << " has changed";
    expect_whole(*store_);
  }

  int crashes() const { return crashes_; }

private:
  void write_entries(uint64_t count) {
    for (; count > 0; --count) {
      const auto value = reclaim_model::new_value(++last_);
      write_batch entry;
      entry.put(key_space::log, reclaim_model::entry_key(last_), "head" + value);
      if (value.size() >= min_shared_bytes)
        entry.changes.back().shared = {{4, value.size()}};
      write_batch change;
      change.put(key_space::state, "applied", std::to_string(last_));
      if (value.empty())
        change.erase(key_space::state, reclaim_model::changed_key(last_));
      else
        change.put(key_space::state, reclaim_model::changed_key(last_), value);
      ASSERT_EQ(store_->write(entry, true), store_result::done);
      ASSERT_EQ(store_->write(change, false), store_result::done);
    }
  }

  void checkpoint() {
    write_batch cut;
    cut.erase_range(key_space::log, reclaim_model::entry_key(0), reclaim_model::entry_key(last_));
    ASSERT_EQ(store_->checkpoint(), store_result::done);
    ASSERT_EQ(store_->write(cut, true), store_result::done);
  }

  void replace_files(key_space space) {
    auto& database = store_->database();
    rocksdb::CompactRangeOptions options;
    options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
    ASSERT_TRUE(database.db->CompactRange(options, database.family(space), nullptr, nullptr).ok());
  }

  void disturb() {
    crash_if_files_changed();
    const auto choice = random_() % 200;
    if (choice < 60)
      write_entries(1);
    else if (choice < 62)
      checkpoint();
    else if (choice < 64)
      replace_files(choice == 62 ? key_space::state : key_space::log);
    else if (choice < 66)
      views_.emplace(last_, store_->view());
  }

  // A copy of the files is what kill -9 would leave.
  void crash_if_files_changed() {
    auto& db = *store_->database().db;
    std::vector<rocksdb::LiveFileMetaData> live;
    db.GetLiveFilesMetaData(&live);
    std::set<std::string> names;
    for (const auto& file : live)
      names.insert(file.name);
    if (std::exchange(table_names_, names) == names)
      return;
    const temporary_directory image{place_in_memory()};
    ASSERT_TRUE(db.PauseBackgroundWork().ok());
    copy_files(image.inside("data"));
    ASSERT_TRUE(db.ContinueBackgroundWork().ok());
    ++crashes_;
    expect_whole(*open_small(image.inside("data")));
  }

  // RocksDB may delete an obsolete file meanwhile.
  void copy_files(const std::filesystem::path& target) const {
    namespace fs = std::filesystem;
    fs::create_directories(target / "rocks");
    fs::copy_file(data_ + "/FORMAT", target / "FORMAT");
    for (const auto& file : fs::directory_iterator{data_ + "/rocks"}) {
      std::error_code failed;
      if (!file.path().filename().string().starts_with("RESERVE"))
        fs::copy_file(file.path(), target / "rocks" / file.path().filename(), failed);
      ASSERT_TRUE(!failed || !fs::exists(file.path())) << failed.message();
    }
  }

  // The state must be that of one entry, and the log must have all later ones.
  void expect_whole(const store_reader& reopened) const {
    const auto applied = reopened.get(key_space::state, "applied");
    ASSERT_TRUE(applied) << "the applied position is gone";
    ASSERT_TRUE(reclaim_model::read(reopened, key_space::state) == reclaim_model::state_after(std::stoi(*applied)))
      << "the state is not that of entry " << *applied;
    for (auto number = std::stoi(*applied) + 1; number <= last_; ++number)
      ASSERT_TRUE(reopened.get(key_space::log, reclaim_model::entry_key(number)) ==
                  "head" + reclaim_model::new_value(number))
        << "entry " << number << " is missing or wrong";
  }

  std::mt19937_64 random_;
  temporary_directory directory_{place_in_memory()};
  std::string data_ = directory_.inside("data");
  std::unique_ptr<rocks_store> store_ = open_small(data_);
  std::map<int, std::unique_ptr<store_reader>> views_; // by the last entry that they show
  std::set<std::string> table_names_;                  // at the latest crash
  int last_ = 0;
  int crashes_ = 0;
};

} // namespace

TEST(ReclaimCrashTest, EveryCrashAndEveryViewShowsWhatWasWritten) {
  const auto first_seed = static_cast<uint64_t>(testing::UnitTest::GetInstance()->random_seed());
  SCOPED_TRACE("--gtest_random_seed=" + std::to_string(first_seed));
  const auto stores = usual_or_exhaustive<uint64_t>(2, 100);
  constexpr int rounds = 4;
  for (uint64_t i = 0; i < stores && !HasFailure(); ++i) {
    disturbed_store subject{first_seed * 1'000 + i};
    for (int round = 0; round < rounds && !HasFailure(); ++round)
      subject.run_round();
    EXPECT_GE(subject.crashes(), HasFailure() ? 0 : rounds);
  }
}

} // namespace overwatch::test
