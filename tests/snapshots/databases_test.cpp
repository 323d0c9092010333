#include "config/fs/durable_files.hpp"
#include "tests/snapshots/undo_fixture.hpp"

#include <sqlite3.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>

/// Real SQLite databases in a snapshot's scope.
namespace overwatch::test {

namespace {

/// A connection in a process of its own, because a process loses its locks when it closes any descriptor of the file.
class sqlite_service {
public:
  explicit sqlite_service(const std::string& path) {
    std::array<int, 2> ends{};
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends.data()), 0);
    socket_ = owned_fd{ends[0]};
    const owned_fd far_end{ends[1]};
    process_ = ::fork();
    if (process_ == 0)
      serve(path, far_end.get());
    run("PRAGMA journal_mode=WAL; CREATE TABLE IF NOT EXISTS orders (item)");
  }
  sqlite_service(const sqlite_service&) = delete;
  sqlite_service(sqlite_service&&) = delete;
  sqlite_service& operator=(const sqlite_service&) = delete;
  sqlite_service& operator=(sqlite_service&&) = delete;

  ~sqlite_service() {
    ::shutdown(socket_.get(), SHUT_WR);
    ::waitpid(process_, nullptr, 0);
  }

  /// The first column of all rows, or the error.
  std::string run(const std::string& sql) {
    EXPECT_TRUE(write_all(socket_.get(), sql));
    return receive(socket_.get()).substr(1);
  }

  void order(const std::string& item) { EXPECT_EQ(run("INSERT INTO orders VALUES ('" + item + "')"), ""); }
  std::string orders() { return run("SELECT group_concat(item) FROM orders"); }

  /// The process ends without closing the database, which leaves its log.
  void crash() { EXPECT_TRUE(write_all(socket_.get(), "crash")); }

private:
  static std::string receive(int socket) {
    std::string text(4096, '\0');
    text.resize(static_cast<size_t>(std::max<ssize_t>(0, ::read(socket, text.data(), text.size()))));
    return text;
  }

  [[noreturn]] static void serve(const std::string& path, int socket) {
    sqlite3* db = nullptr;
    ::sqlite3_open(path.c_str(), &db);
    const auto add_row = [](void* to, int /*columns*/, char** values, char** /*names*/) {
      *static_cast<std::string*>(to) += *values != nullptr ? *values : "";
      return 0;
    };
    for (auto sql = receive(socket); !sql.empty(); sql = receive(socket)) {
      if (sql == "crash")
        ::_exit(0);
      std::string reply = ">";
      if (::sqlite3_exec(db, sql.c_str(), add_row, &reply, nullptr) != SQLITE_OK)
        reply += ::sqlite3_errmsg(db);
      write_all(socket, reply);
    }
    ::sqlite3_close(db);
    ::_exit(0);
  }

  owned_fd socket_;
  pid_t process_ = -1;
};

} // namespace

class DatabasesTest : public UndoPathsTest {
protected:
  DatabasesTest() { service->order("lamp"); }

  std::string orders() const { return sqlite_service{database}.orders(); }

  const std::string database = tree("/shop.db");
  std::optional<sqlite_service> service{std::in_place, database};
};

TEST_F(DatabasesTest, AReaderOfTheWorkflowDoesNotMakeTheDatabaseItsPath) {
  run_with("release", [this] { EXPECT_EQ(orders(), "lamp"); });
  service->order("desk");
  run_later([this] { EXPECT_EQ(orders(), "lamp,desk"); });
  service->order("sofa");
  EXPECT_EQ(undo(undo_cause::failure, "release").conflict, undo_conflict::none);
  EXPECT_EQ(orders(), "lamp,desk,sofa");
}

TEST_F(DatabasesTest, ARestartOfTheServiceByTheWorkflowLosesNoOrder) {
  run_with("release", [] {});
  service->order("desk");
  run_later([this] { service.emplace(database); }); // closing it checkpoints the log
  service->order("sofa");
  EXPECT_EQ(undo(undo_cause::failure, "release").conflict, undo_conflict::none);
  EXPECT_EQ(orders(), "lamp,desk,sofa");
}

TEST_F(DatabasesTest, ACheckpointIsNoConflict) {
  run_with("migrate", [this] {
    service->run("CREATE TABLE large AS SELECT randomblob(900000); DROP TABLE large; VACUUM");
    service->order("test");
    service->run("PRAGMA cache_size=1; BEGIN; CREATE TABLE unfinished AS SELECT randomblob(300000)");
    service->crash();
    service.reset();
  });
  EXPECT_EQ(orders(), "lamp,test");
  ASSERT_FALSE(exists(database + "-wal"));
  EXPECT_EQ(undo(undo_cause::cancel, "migrate").outcome, undo_outcome::restored);
  EXPECT_EQ(orders(), "lamp");
}

TEST_F(DatabasesTest, AWriteToTheLogIsAConflict) {
  run_with("migrate", [this] { service->order("test"); });
  service->order("desk");
  EXPECT_EQ(undo(undo_cause::cancel, "migrate").path, database);
}

TEST_F(DatabasesTest, OneInUseStaysOwedAndIsThenRestoredAlone) {
  capture("migrate", {tree()});
  service->order("test");
  write({{"/conf", "new"}});
  for (int i = 0; i < 2; ++i) {
    const auto error = store->restore("migrate", {}).error;
    EXPECT_EQ(error.code, ec::conflict);
    EXPECT_TRUE(error.message.contains(database + "'), where a rollback would displace all changes since 2"))
      << error.message;
  }
  EXPECT_EQ(file_content(tree("/conf")), "0");
  service->order("desk");
  EXPECT_EQ(orders(), "lamp,test,desk") << "the service still writes to the files that others see";
  write({{"/upload", "a"}, {"/conf", "newer"}});
  service.reset();
  reopen(at.options());
  restore("migrate");
  restore("migrate"); // as after a leader change
  EXPECT_EQ(orders(), "lamp");
  EXPECT_EQ(file_content(tree("/upload")) + file_content(tree("/conf")), "anewer");
  EXPECT_EQ(sqlite_service{kept("/shop.db", "migrate")}.orders(), "lamp,test,desk");
}

TEST_F(DatabasesTest, AnUnchangedOneIsKeptWithItsDisplacedLog) {
  capture("release", {tree()});
  service->order("desk");
  service->crash();
  service.reset();
  restore("release");
  EXPECT_EQ(sqlite_service{kept("/shop.db", "release")}.orders(), "lamp,desk");
  EXPECT_EQ(orders(), "lamp") << "the checkpoint of the kept database does not reach the live one";
}

TEST_F(DatabasesTest, AnUnchangedOneIsKeptWithADisplacedJournalThatHasContent) {
  service.reset();
  run_with("release", [this] { shell("echo pages > shop.db-journal"); });
  undo(undo_cause::cancel, "release");
  shell("cmp shop.db " + kept("/shop.db", "release"));
  capture("check", {tree()});
  shell("touch shop.db-wal; echo index > shop.db-shm");
  restore("check");
  EXPECT_FALSE(exists(kept("/shop.db", "check")));
}

TEST_F(DatabasesTest, OneInUseThatWasOnlyReadIsLeftAlone) {
  capture("check", {database});
  service->run("PRAGMA wal_checkpoint(TRUNCATE)");
  shell("chmod 600 shop.db");
  restore("check");
  service->order("desk");
  EXPECT_EQ(orders(), "lamp,desk");
  shell("test $(stat -c %a shop.db) != 600");
}

TEST_F(DatabasesTest, OneInUseKeepsTheDirectoryThatTheWorkCreated) {
  run_with("release", [this] { write({{"/new/data/code", "1"}}); });
  service.emplace(tree("/new/data/cache.db"));
  service->order("desk");
  const auto result = store->undo("release", undo_cause::cancel, [](const auto&) { return false; }, {});
  EXPECT_EQ(result.restored.error.code, ec::conflict);
  EXPECT_FALSE(exists(tree("/new/data/code")));
  EXPECT_EQ(sqlite_service{tree("/new/data/cache.db")}.orders(), "desk");
  service.reset();
  write({{"/upload", "a"}});
  restore("release");
  EXPECT_FALSE(exists(tree("/new")));
  EXPECT_TRUE(exists(tree("/upload")));
}

TEST_F(DatabasesTest, ARepairOwesNoDatabase) {
  run_with("repair", [this] { service->order("test"); });
  EXPECT_EQ(undo(undo_cause::repair, "repair").outcome, undo_outcome::restored);
  EXPECT_TRUE(remark.contains(database)) << remark;
  EXPECT_EQ(orders(), "lamp,test");
}

} // namespace overwatch::test
