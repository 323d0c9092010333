// Captures of an SQLite database while a service commits and checkpoints.

#include "tests/snapshots/scratch.hpp"

#include <sqlite3.h>

#include <atomic>
#include <format>
#include <random>
#include <thread>

namespace overwatch::test {

namespace {

class sqlite_connection {
public:
  explicit sqlite_connection(const std::string& path) {
    sqlite3* opened = nullptr;
    ::sqlite3_open(path.c_str(), &opened);
    db_.reset(opened);
  }

  /// The first column of all rows, or the error.
  std::string run(const std::string& sql) {
    std::string result;
    const auto add_row = [](void* to, int /*columns*/, char** values, char** /*names*/) {
      *static_cast<std::string*>(to) += *values;
      return 0;
    };
    return ::sqlite3_exec(db_.get(), sql.c_str(), add_row, &result, nullptr) == SQLITE_OK ? result
                                                                                          : ::sqlite3_errmsg(db_.get());
  }

private:
  std::unique_ptr<sqlite3, decltype(&::sqlite3_close)> db_{nullptr, ::sqlite3_close};
};

class LiveDatabaseTest : public SnapshotFixture, public testing::WithParamInterface<const char*> {
protected:
  LiveDatabaseTest() : SnapshotFixture{scratch::place::memory} {
    make_directory(tree());
    for (int i = 0; i < 20; ++i) // they are copied between the database and its companions
      write_file(tree(std::format("/{}.js", i)), std::string(50'000, 'c'));
    sqlite_connection{database}.run("CREATE TABLE orders (number INTEGER PRIMARY KEY, item); "
                                    "CREATE INDEX by_item ON orders (item); INSERT INTO orders VALUES (0, '')");
  }

  // The small cache writes to the database in the middle of a transaction.
  void serve(const std::stop_token& stop, unsigned seed) {
    std::mt19937 random{seed};
    sqlite_connection service{database};
    service.run(std::format("PRAGMA journal_mode={}; PRAGMA wal_autocheckpoint=30; PRAGMA cache_size=5", GetParam()));
    while (!stop.stop_requested()) {
      service.run("BEGIN");
      for (auto left = 1 + random() % 8; left > 0; --left)
        service.run(std::format("INSERT INTO orders (item) VALUES ('{}' || hex(zeroblob(400)))", random()));
      service.run("DELETE FROM orders WHERE number < (SELECT max(number) - 300 FROM orders); COMMIT");
      committed = std::stoi(service.run(newest_order));
      committed.notify_all();
      service.run(std::format("WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < {}) "
                              "SELECT max(i) FROM n", // other work between two commits
                              random() % 15'000));
    }
  }

  static constexpr const char* newest_order = "SELECT max(number) FROM orders";
  const std::string database = at.data("/shop.db");
  std::atomic<int> committed = 0;
};

} // namespace

TEST_P(LiveDatabaseTest, EachCopyIsIntactAndHasEveryEarlierCommit) {
  constexpr unsigned wanted = 200;
  unsigned captured = 0;
  for (unsigned seed = 1; captured < wanted; ++seed) {
    ASSERT_LT(seed, 2 * wanted) << "most captures fail";
    committed = 0;
    std::jthread service{[this, seed](const std::stop_token& stop) { serve(stop, seed); }};
    committed.wait(0);
    const int before = committed;
    const auto fault = store->capture("live", {{database, tree()}, {}}, [] { return false; }).error;
    service = {};
    if (fault) {
      EXPECT_TRUE(fault.message.contains("kept changing")) << fault.message;
      continue;
    }
    ++captured;
    ASSERT_FALSE(restore("live").error);
    sqlite_connection restored{database};
    ASSERT_EQ(restored.run("PRAGMA integrity_check"), "ok") << "seed " << seed;
    ASSERT_GE(std::stoi(restored.run(newest_order)), before) << "seed " << seed;
    ASSERT_FALSE(store->drop("live"));
  }
}

INSTANTIATE_TEST_SUITE_P(JournalModes, LiveDatabaseTest, testing::Values("WAL", "DELETE"));

} // namespace overwatch::test
