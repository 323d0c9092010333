#include "tests/monitoring/series/series_node.hpp"
#include "tests/monitoring/series/values.hpp"
#include "tests/storage/temporary_directory.hpp"
#include "tests/support/memory_store.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <sstream>

namespace overwatch::test {

namespace {

namespace fs = std::filesystem;

/// A query in `legacy_series.txt`, and the previous release's result.
struct legacy_query {
  series_request request;
  int64_t step_ms = 0;
  size_t points = 0;
  uint64_t count = 0;
  double sum = 0; ///< of the minimum, mean, maximum and median of all points
};

class SeriesMigrationTest : public testing::Test {
protected:
  void SetUp() override {
    std::ifstream fixture{LEGACY_SERIES};
    std::string file;
    for (std::string line; std::getline(fixture, line);) {
      std::istringstream in{line};
      std::string kind;
      in >> kind;
      if (kind == "file") {
        in >> file;
        files[file];
      } else if (std::string hex; kind == "hex" && in >> hex) {
        for (size_t i = 0; i < hex.size(); i += 2)
          files[file].push_back(static_cast<char>(std::stoi(hex.substr(i, 2), nullptr, 16)));
      } else if (kind == "query") {
        auto& x = queries.emplace_back();
        std::string metric;
        int from_hours = 0;
        int step_s = 0;
        in >> metric >> from_hours >> step_s >> x.step_ms >> x.points >> x.count >> x.sum;
        x.request = request_for(start + hours{from_hours}, end, seconds{step_s}, metric);
      }
    }
    ASSERT_FALSE(queries.empty());
    unpack();
  }

  void unpack(const std::function<bool(const std::string&)>& wanted = {}) {
    for (const auto& [name, bytes] : files)
      if (!wanted || wanted(name)) {
        write_file(legacy / name, bytes);
      }
  }

  void open(store& in) {
    node.emplace(in, series_options{1, legacy.string(), [this](const std::string& x) { problems.push_back(x); }});
  }

  static void expect_result(const series_reply& reply, const legacy_query& x) {
    SCOPED_TRACE(x.request.metric + " in steps of " + std::to_string(x.step_ms));
    double sum = 0;
    for (const auto& one : reply.points)
      sum += one.min + one.mean + one.max + one.p50;
    EXPECT_EQ(reply.unit, "%");
    EXPECT_EQ(reply.step.count(), x.step_ms);
    EXPECT_EQ(reply.points.size(), x.points);
    EXPECT_EQ(count_of(reply), x.count);
    EXPECT_NEAR(sum, x.sum, x.sum * 1e-4);
  }

  void expect_history() {
    for (const auto& x : queries)
      expect_result(*node->series().read(x.request), x);
  }

  /// The file of `cpu_percent`.
  std::string largest_file() const {
    auto is_smaller = [](const auto& a, const auto& b) { return a.second.size() < b.second.size(); };
    return std::ranges::max_element(files, is_smaller)->first;
  }

  const timestamp end = start + hours{24 * 36};
  temporary_directory directory{place_in_memory()};
  const fs::path legacy = directory.inside("node.series");
  std::map<std::string, std::string> files;
  std::vector<legacy_query> queries;
  std::vector<std::string> problems;
  memory_store db;
  std::optional<series_node> node;
};

/// A store whose disk is full after a number of writes.
class filling_store final : public store {
public:
  filling_store(memory_store& db, int writes) : db_{db}, writes_{writes} {}

  std::optional<std::string> get(key_space space, std::string_view key) const override { return db_.get(space, key); }
  std::vector<std::optional<std::string>> get_many(key_space space,
                                                   const std::vector<std::string>& keys) const override {
    return db_.get_many(space, keys);
  }
  std::unique_ptr<store_cursor> scan(key_space space, std::string first, std::string last,
                                     bool reverse) const override {
    return db_.scan(space, std::move(first), std::move(last), reverse);
  }
  write_result write(const write_batch& batch, bool sync) override {
    return writes_-- > 0 ? db_.write(batch, sync) : write_result::no_space;
  }
  write_result checkpoint() override { return db_.checkpoint(); }
  std::unique_ptr<store_reader> view() const override { return db_.view(); }
  std::unique_ptr<range_replacement> replace(std::vector<key_range> ranges) override {
    return db_.replace(std::move(ranges));
  }
  uint64_t free_bytes() const override { return db_.free_bytes(); }
  uint64_t used_bytes() const override { return db_.used_bytes(); }

  bool filled() const { return writes_ < 0; }

private:
  memory_store& db_;
  int writes_;
};

} // namespace

TEST_F(SeriesMigrationTest, KeepsEveryResultAndDeletesTheFiles) {
  open(db);
  expect_history();
  EXPECT_THAT(problems, testing::IsEmpty());
  EXPECT_TRUE(fs::is_empty(directory.path()));
  open(db);
  expect_history();
}

TEST_F(SeriesMigrationTest, MigratedHistoryIsReplicated) {
  memory_store other_db;
  series_node other{other_db, {2, {}, {}}};
  open(db);
  for (int pass = 0; pass < 2; ++pass) // the second clears the outbox
    node->replicate(end, {&other});
  expect_history();
  for (const auto& x : queries)
    if (x.step_ms >= milliseconds{minutes{5}}.count())
      expect_result(other.series().read_parts(x.request).at(1).series, x);
}

TEST_F(SeriesMigrationTest, ContinuesAfterAnInterruptionAtAnyWrite) {
  for (auto power_fails : {false, true}) {
    int writes = 0;
    for (auto interrupted = true; interrupted; ++writes) {
      SCOPED_TRACE(writes);
      unpack();
      memory_store before;
      filling_store filling{before, writes};
      open(filling);
      interrupted = filling.filled();
      auto after = before.lose_unsynced(memory_store::survival::none);
      open(power_fails ? *after : before);
      expect_history();
      EXPECT_FALSE(fs::exists(legacy));
      node.reset();
    }
    EXPECT_GT(writes, 5);
  }
  EXPECT_THAT(problems, testing::Each(testing::HasSubstr("the disk is full; the next start continues")));
}

TEST_F(SeriesMigrationTest, DamageCostsOneBlockAndIsReported) {
  auto file = largest_file();
  auto bytes = files[file];
  bytes[bytes.size() / 3] ^= 1;
  write_file(legacy / file, bytes);
  open(db);
  EXPECT_THAT(problems, testing::ElementsAre(testing::HasSubstr(file + " is damaged")));
  for (const auto& x : queries)
    if (x.step_ms == milliseconds{hours{1}}.count()) {
      EXPECT_GE(count_of(*node->series().read(x.request)), x.count / 2);
    }
}

TEST_F(SeriesMigrationTest, AnUnreadableFileIsKeptForTheNextStart) {
  auto file = largest_file();
  fs::remove(legacy / file);
  fs::create_directory(legacy / file); // not even root can read this
  open(db);
  EXPECT_THAT(problems, testing::Contains(testing::HasSubstr("cannot read " + (legacy / file).string())));
  ASSERT_TRUE(fs::remove(legacy / file));
  unpack([&](const std::string& name) { return name == file; });
  open(db);
  expect_history();
}

} // namespace overwatch::test
