#include "tests/tasks/backup/backup_fixture.hpp"

#include <sqlite3.h>

#include <atomic>
#include <filesystem>
#include <thread>

namespace fs = std::filesystem;

namespace overwatch::backup {

namespace {

/// A connection that throws.
class connection {
public:
  explicit connection(const std::string& path) {
    if (sqlite3_open(path.c_str(), &db_) != SQLITE_OK)
      throw std::runtime_error{"cannot open " + path};
    sqlite3_busy_timeout(db_, 10'000);
  }
  ~connection() { sqlite3_close(db_); }
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;

  void run(const std::string& sql) {
    if (sqlite3_exec(db_, sql.c_str(), nullptr, nullptr, nullptr) != SQLITE_OK)
      throw std::runtime_error{sqlite3_errmsg(db_)};
  }

  std::string ask(const std::string& sql) {
    std::string result;
    auto take = [](void* out, int, char** values, char**) {
      *static_cast<std::string*>(out) += values[0] ? values[0] : "null";
      return 0;
    };
    if (sqlite3_exec(db_, sql.c_str(), take, &result, nullptr) != SQLITE_OK)
      throw std::runtime_error{sqlite3_errmsg(db_)};
    return result;
  }

private:
  sqlite3* db_ = nullptr;
};

} // namespace

class SqliteTest : public BackupFixture {
protected:
  explicit SqliteTest(scratch::place where = scratch::place::memory) : BackupFixture{where} { make_directory(tree()); }

  /// What a program has left that died while it wrote: copies of its files while it is at work.
  void leave_as_crashed(const std::string& name, const std::string& mode, const std::string& value) {
    auto working = at.path() + "/working.db";
    for (std::string ending : {"", "-wal", "-shm", "-journal"})
      fs::remove(working + ending);
    connection writer{working};
    writer.run("pragma journal_mode=" + mode +
               "; pragma wal_autocheckpoint=0; pragma cache_size=2; pragma cache_spill=1;"
               "create table x(y, z); insert into x values('" +
               value + "', 0)");
    if (mode != "wal")
      writer.run("begin; with recursive n(i) as (select 1 union all select i + 1 from n where i < 500)"
                 "insert into x select 'half', hex(randomblob(500)) from n");
    for (std::string ending : {"", "-wal", "-shm", "-journal"}) {
      fs::remove(name + ending);
      if (exists(working + ending))
        fs::copy_file(working + ending, name + ending);
    }
  }
};

TEST_F(SqliteTest, WhatIsOnlyInTheLogBesideItIsKept) {
  connection writer{tree("/shop.db")};
  writer.run("pragma journal_mode=wal; pragma wal_autocheckpoint=0; create table x(y); insert into x values(1)");
  ASSERT_TRUE(exists(tree("/shop.db-wal")));
  create();
  EXPECT_EQ(problems_text(), "");
  restore();
  EXPECT_EQ(connection{restored("/shop.db")}.ask("select count(*) from x"), "1");
  EXPECT_FALSE(exists(restored("/shop.db-wal")) && std::filesystem::file_size(restored("/shop.db-wal")) > 0);
  writer.run("insert into x values(2)"); // the database itself does not change
  create();
  test::remove_all(target());
  restore();
  EXPECT_EQ(connection{restored("/shop.db")}.ask("select count(*) from x"), "2");
}

TEST_F(SqliteTest, ACopyUnderLoadIsOneMomentsState) {
  {
    connection setup{tree("/bank.db")};
    setup.run("create table account(id integer primary key, money int, padding text);"
              "with recursive n(i) as (select 1 union all select i + 1 from n where i < 2000)"
              "insert into account select i, 100, hex(randomblob(500)) from n");
  }
  std::atomic<bool> stop{false};
  std::atomic<uint64_t> transfers{0};
  std::thread writer{[&] {
    connection db{tree("/bank.db")};
    for (uint64_t i = 0; !stop; ++i) {
      db.run("begin immediate; update account set money = money - 1, padding = hex(randomblob(500)) where id = " +
             std::to_string(1 + i * 7 % 2000) +
             "; update account set money = money + 1 where id = " + std::to_string(1 + i * 13 % 2000) + "; commit");
      ++transfers;
    }
  }};
  for (int i = 0; i < 5; ++i) {
    create();
    EXPECT_EQ(problems_text(), "");
    test::remove_all(target());
    restore();
    connection copy{restored("/bank.db")};
    EXPECT_EQ(copy.ask("select sum(money) from account"), "200000") << "no transfer is half there";
    EXPECT_EQ(copy.ask("pragma integrity_check"), "ok");
  }
  stop = true;
  writer.join();
  EXPECT_GT(transfers, 0u);
}

TEST_F(SqliteTest, NothingIsMadeOrChangedBesideOneThatNobodyUses) {
  connection{tree("/rest.db")}.run("pragma journal_mode=wal; create table x(y)");
  for (std::string mode : {"wal", "delete", "persist"})
    leave_as_crashed(tree("/" + mode + ".db"), mode, "whole");
  auto before = image_of(tree());
  create();
  EXPECT_EQ(problems_text(), "");
  EXPECT_EQ(difference(before, image_of(tree())), "");
  restore();
  for (std::string mode : {"wal", "delete", "persist"}) {
    connection copy{restored("/" + mode + ".db")};
    EXPECT_EQ(copy.ask("select y from x"), "whole") << mode;
    EXPECT_EQ(copy.ask("pragma integrity_check"), "ok") << mode;
  }
  EXPECT_EQ(connection{restored("/rest.db")}.ask("pragma journal_mode"), "wal");
}

// What lies beside the database would be taken for changes of the restored one.
TEST_F(SqliteTest, WhatAnotherStateHasLeftGoesWithIt) {
  for (std::string mode : {"wal", "delete"})
    for (bool as_files : {false, true}) {
      auto name = "/" + mode + (as_files ? "-files.db" : ".db");
      leave_as_crashed(tree(name), mode, "yesterday");
      options.sqlite = !as_files;
      create();
      make_directory(restored());
      leave_as_crashed(restored(name), mode, "today");
      restoring.paths = {tree(name)};
      restoring.overwrite = false;
      fs::remove(restored(name)); // somebody has removed only the broken database
      restore();
      EXPECT_FALSE(exists(restored(name))) << "it would be a mixture";
      EXPECT_GE(problem_counts[static_cast<size_t>(problem_kind::kept)], 1u);
      restoring.overwrite = true;
      restore();
      connection copy{restored(name)};
      EXPECT_EQ(copy.ask("select y from x"), "yesterday") << name;
      EXPECT_EQ(copy.ask("pragma integrity_check"), "ok") << name;
    }
}

/// On a disk the times of files tell what did not change.
class SqliteOnDiskTest : public SqliteTest {
protected:
  SqliteOnDiskTest() : SqliteTest{scratch::place::disk} {}
};

TEST_F(SqliteOnDiskTest, AnUnchangedDatabaseIsNotReadAgain) {
  options.recent = milliseconds{0};
  connection{tree("/a.db")}.run("create table x(y)");
  create();
  auto second = create();
  EXPECT_EQ(second.counts.unchanged, 1u);
}

TEST_F(SqliteTest, OneThatIsNoneIsTakenAsItIs) {
  std::string content = "SQLite format 3";
  content += '\0';
  content += random_text(5'000, 1);
  write_file(tree("/odd"), content);
  create();
  EXPECT_EQ(problem_counts[static_cast<size_t>(problem_kind::note)], 1u) << problems_text();
  restore();
  EXPECT_EQ(file_content(restored("/odd")), content);
}

} // namespace overwatch::backup
