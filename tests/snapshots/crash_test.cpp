#include "tests/snapshots/killed_call.hpp"
#include "tests/snapshots/random_tree.hpp"
#include "tests/snapshots/scratch.hpp"

#include <filesystem>
#include <fstream>
#include <random>

/// kill -9 between any two system calls of a capture, a drop and a restore.
namespace overwatch::test {

namespace {

constexpr unsigned entries = 25;
constexpr unsigned changes = 25;
constexpr unsigned rounds = 60;
constexpr uint64_t seed = 20261122;

} // namespace

class CrashTest : public SnapshotFixture {
protected:
  CrashTest() : SnapshotFixture{scratch::place::memory} { content_.build(entries); }

  static void require(const failure& error) {
    if (error)
      throw std::runtime_error{error.message};
  }

  /// Only one process can have the database open, so this one closes it and the child opens it.
  std::optional<uint64_t> run_in_child(const std::function<void()>& body, uint64_t calls) {
    reopen(at.options());
    return run_and_kill(body, calls, [&] { store->list(""); });
  }

  /// Kills `body` before a random call of those that a whole run makes; false where tracing is forbidden.
  bool kill_somewhere(const std::function<void()>& body, uint64_t calls) {
    return run_in_child(body, 1 + random_() % calls).has_value();
  }

  random_tree content_{tree(), seed};
  std::mt19937_64 random_{seed};
};

TEST_F(CrashTest, CaptureIsCompleteOrDoesNotCount) {
  auto body = [&] { require(store->capture("one", {{tree()}, {}}, {}).error); };
  capture("creates-the-database", {});
  store->drop("creates-the-database");
  auto calls = run_in_child(body, whole_run);
  if (!calls)
    GTEST_SKIP() << "no process may be traced here";
  ASSERT_EQ(store->list("").size(), 1u);
  store->drop("one");
  auto before = image_of(tree());
  unsigned complete = 0;
  for (unsigned i = 0; i < rounds; ++i) {
    ASSERT_TRUE(kill_somewhere(body, *calls));
    ASSERT_EQ(difference(before, image_of(tree())), "");
    complete += store->list("").empty() ? 0 : 1;
    if (i % 2 == 0) { // a start; otherwise the next capture finds what is there
      ASSERT_EQ(store->remove_leftovers().message, "");
      ASSERT_TRUE(!store->list("").empty() || !exists(at.store() + "/one.files"));
    }
    if (store->list("").empty())
      capture();
    content_.damage(changes);
    restore();
    ASSERT_EQ(difference(before, image_of(tree())), "") << "round " << i;
    store->drop("one");
  }
  EXPECT_LT(complete, rounds / 2) << "most kills came before the end";
}

TEST_F(CrashTest, CreationOfTheDatabaseCanBeKilled) {
  auto body = [&] { require(store->capture("one", {{}, "state"}, {}).error); };
  auto calls = run_in_child(body, whole_run);
  if (!calls)
    GTEST_SKIP() << "no process may be traced here";
  for (unsigned i = 0; i < rounds / 3; ++i) {
    remove_all(at.store());
    ASSERT_TRUE(kill_somewhere(body, *calls));
    ASSERT_NO_THROW(body()) << "round " << i;
    ASSERT_EQ(restore().hook_state, "state");
  }
}

TEST_F(CrashTest, RestoreCanBeKilledAnywhere) {
  auto before = image_of(tree());
  capture();
  content_.damage(changes);
  auto body = [&] { require(store->restore("one", {}).error); };
  auto calls = run_in_child(body, whole_run);
  if (!calls)
    GTEST_SKIP() << "no process may be traced here";
  ASSERT_EQ(difference(before, image_of(tree())), "");
  unsigned unfinished = 0;
  for (unsigned i = 0; i < rounds; ++i) {
    remove_all(at.store() + "/kept.d"); // each child would measure it first
    content_.damage(changes);
    for (unsigned again = 0; again <= i % 3; ++again) // the node dies a few times in a row
      ASSERT_TRUE(kill_somewhere(body, *calls));
    unfinished += difference(before, image_of(tree())).empty() ? 0 : 1;
    restore();
    ASSERT_EQ(difference(before, image_of(tree())), "") << "round " << i;
  }
  EXPECT_GT(unfinished, rounds / 10) << "many kills came in the middle";
}

TEST_F(CrashTest, ReplacedFileIsOldOrRightAtEveryMoment) {
  remove_all(tree());
  make_directory(tree());
  write_file(tree("/file"), std::string(100'000, 'a'));
  const std::ifstream original{tree("/file")}; // so that no other file gets its inode
  capture();
  auto body = [&] { require(store->restore("one", {}).error); };
  for (uint64_t call = 1;; ++call) {
    remove_all(at.store() + "/kept.d");
    write_file(tree("/new"), std::string(100'000, 'b'));
    std::filesystem::rename(tree("/new"), tree("/file"));
    auto made = run_in_child(body, call);
    if (!made)
      GTEST_SKIP() << "no process may be traced here";
    auto found = file_content(tree("/file"));
    ASSERT_TRUE(found == std::string(100'000, 'a') || found == std::string(100'000, 'b')) << "call " << call;
    auto displaced = found.front() == 'b' ? found : file_content(at.store() + "/kept.d/one" + tree("/file"));
    ASSERT_TRUE(displaced == std::string(100'000, 'b')) << "call " << call;
    if (*made < call)
      break;
  }
  EXPECT_EQ(file_content(tree("/file")), std::string(100'000, 'a'));
}

TEST_F(CrashTest, ARestoreInPlaceCanBeRepeatedAndKeepsWhatItDisplaced) {
  remove_all(tree());
  make_directory(tree());
  write_file(tree("/file"), std::string(100'000, 'a'));
  capture();
  auto body = [&] { require(store->restore("one", {}).error); };
  for (uint64_t call = 1;; ++call) {
    remove_all(at.store() + "/kept.d");
    write_file(tree("/file"), std::string(100'000, 'b'));
    const auto made = run_in_child(body, call);
    if (!made)
      GTEST_SKIP() << "no process may be traced here";
    ASSERT_TRUE(run_in_child(body, whole_run));
    ASSERT_TRUE(file_content(tree("/file")) == std::string(100'000, 'a')) << "call " << call;
    ASSERT_TRUE(file_content(at.store() + "/kept.d/one" + tree("/file")) == std::string(100'000, 'b'))
      << "call " << call;
    if (*made < call)
      break;
  }
}

TEST_F(CrashTest, DropIsDoneOrCanBeRepeated) {
  capture();
  auto body = [&] { require(store->drop("one")); };
  auto before = image_of(tree());
  for (uint64_t call = 1;; ++call) {
    if (store->list("").empty())
      capture();
    auto made = run_in_child(body, call);
    if (!made)
      GTEST_SKIP() << "no process may be traced here";
    if (!store->list("").empty()) { // then it is whole
      content_.damage(5);
      restore();
      ASSERT_EQ(difference(before, image_of(tree())), "");
    }
    if (*made < call)
      break;
  }
  remove_all(at.store() + "/kept.d"); // it outlives the snapshot
  EXPECT_TRUE(store->list("").empty());
  ASSERT_EQ(store->remove_leftovers().message, "");
  for (const auto& [path, unused] : image_of(at.store()))
    EXPECT_TRUE(path.find("one") == std::string::npos && path.find(".sst") == std::string::npos) << path;
}

} // namespace overwatch::test
