#include "runtime/snapshots/places.hpp"
#include "tests/snapshots/scratch.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

/// What may be captured, and how a refusal reads.
namespace overwatch::test {

class ScopeTest : public SnapshotFixture {
protected:
  ScopeTest() {
    make_directory(tree("/inside"));
    write_file(tree("/inside/file"), "x");
    make_directory(at.path() + "/outside");
    write_file(at.path() + "/outside/file", "secret");
  }

  void expect_refusal(const std::string& path, const std::string& part) {
    auto said = refusal({path});
    EXPECT_NE(said.find(part), std::string::npos) << path << ": " << said;
    EXPECT_NE(said.find(path), std::string::npos) << said;
    EXPECT_NE(said.find("snapshots.roots"), std::string::npos) << said;
    EXPECT_TRUE(store->list("").empty());
  }
};

TEST_F(ScopeTest, PathsMustLieUnderARoot) {
  auto root = at.data();
  expect_refusal(at.path() + "/outside/file", "outside the allowed roots; snapshots.roots allows " + root);
  expect_refusal(root + "-beside/x", "outside the allowed roots");
  expect_refusal("/", "outside the allowed roots");
  expect_refusal("relative/path", "must be absolute");
  expect_refusal("", "must be absolute");
  expect_refusal(tree("/../../outside/file"), "'.' and '..' are not allowed");
  expect_refusal(tree("/./inside"), "'.' and '..' are not allowed");
}

TEST_F(ScopeTest, WithoutRootsNothingIsAllowed) {
  reopen({at.store(), {}, {}});
  expect_refusal(tree(), "snapshots.roots allows nothing");
  reopen({at.store(), {at.path() + "/missing"}, {}});
  expect_refusal(at.path() + "/missing/x", "(did not exist when the node started)");
}

TEST_F(ScopeTest, RootsAreResolvedOnce) {
  ::symlink(at.data().c_str(), (at.path() + "/alias").c_str());
  reopen({at.store(), {at.path() + "/alias//"}, {}});
  EXPECT_EQ(refusal({at.path() + "/alias//tree/inside/"}), "");
  EXPECT_EQ(store->describe("refused", 10).entries.at(0).path, tree("/inside")) << "the real place";
}

TEST_F(ScopeTest, LinkOnTheWayIsRefused) {
  ::symlink((at.path() + "/outside").c_str(), tree("/escape").c_str());
  expect_refusal(tree("/escape/file"), "goes through a symbolic link");
  ::symlink(tree("/inside").c_str(), tree("/within").c_str());
  expect_refusal(tree("/within/file"), "goes through a symbolic link");
  EXPECT_EQ(refusal({tree("/escape")}), "") << "the link itself may be captured";
}

TEST_F(ScopeTest, LinkThatAppearsOnTheWayIsNotFollowedByARestore) {
  capture("deep", {tree("/inside/file"), tree("/inside/absent")});
  write_file(at.path() + "/outside/absent", "secret too");
  remove_all(tree("/inside"));
  ::symlink((at.path() + "/outside").c_str(), tree("/inside").c_str());
  auto result = store->restore("deep", {});
  EXPECT_NE(result.error.message.find("goes through a symbolic link"), std::string::npos) << result.error.message;
  EXPECT_EQ(file_content(at.path() + "/outside/file"), "secret");
  EXPECT_EQ(file_content(at.path() + "/outside/absent"), "secret too");
}

TEST_F(ScopeTest, RestoreAsksTheRootsAgain) {
  capture();
  reopen({at.store(), {at.path() + "/outside"}, {}});
  remove_all(tree());
  auto result = store->restore("one", {});
  EXPECT_NE(result.error.message.find("now outside the allowed roots"), std::string::npos) << result.error.message;
  EXPECT_FALSE(exists(tree()));
}

TEST_F(ScopeTest, StoreIsNoScope) {
  reopen({at.data("/store"), {at.data()}, {}});
  EXPECT_NE(refusal({at.data("/store")}).find("snapshots are stored in"), std::string::npos);
  EXPECT_NE(refusal({at.data("/store/x")}).find("snapshots are stored in"), std::string::npos);
  EXPECT_NE(refusal({at.data()}).find("snapshots are stored in"), std::string::npos);
  EXPECT_EQ(refusal({tree()}), "");
}

TEST_F(ScopeTest, TooManyEntriesAreRefusedBeforeAnythingIsCopied) {
  auto options = at.options();
  options.limits.max_entries = 3; // tree, inside, file
  reopen(options);
  EXPECT_EQ(refusal({tree()}), "");
  write_file(tree("/one more"), "x");
  store->drop("refused");
  auto result = store->capture("more", {{tree()}, {}}, {});
  EXPECT_EQ(result.error.code, ec::too_large);
  EXPECT_FALSE(result.retryable);
  EXPECT_NE(result.error.message.find("more than 3 files"), std::string::npos) << result.error.message;
  EXPECT_NE(result.error.message.find("snapshots.max-files"), std::string::npos);
  EXPECT_TRUE(store->list("").empty() && !exists(at.store() + "/more.files")) << "nothing is left of it";
}

TEST_F(ScopeTest, TooMuchContentIsRefused) {
  auto options = at.options();
  options.limits.max_bytes = 1 << 20;
  reopen(options);
  write_file(tree("/a"), std::string(600 << 10, 'x'));
  EXPECT_EQ(refusal({tree()}), "");
  store->drop("refused");
  ::link(tree("/a").c_str(), tree("/same").c_str());
  EXPECT_EQ(refusal({tree()}), "") << "links count once";
  write_file(tree("/b"), std::string(600 << 10, 'x'));
  auto result = store->capture("more", {{tree()}, {}}, {});
  EXPECT_EQ(result.error.code, ec::too_large);
  EXPECT_NE(result.error.message.find("more than 1 MB"), std::string::npos) << result.error.message;
  EXPECT_NE(result.error.message.find("at least 2 MB"), std::string::npos) << result.error.message;
  EXPECT_NE(result.error.message.find("snapshots.max-mb"), std::string::npos);
}

TEST_F(ScopeTest, DepthHasABound) {
  auto path = tree();
  for (unsigned i = 0; i <= snapshots::max_scope_depth; ++i)
    path += "/d";
  make_directory(path);
  EXPECT_NE(refusal({tree()}).find("nested too deeply"), std::string::npos);
}

TEST_F(ScopeTest, PathsInsideOthersCountOnce) {
  auto result = capture("twice", {tree("/inside"), tree(), tree(), tree("/inside/file")});
  EXPECT_EQ(result.entries, 3u);
}

TEST_F(ScopeTest, LinksOutsideTheScopeAreNoted) {
  ::link(tree("/inside/file").c_str(), at.data("/elsewhere").c_str());
  auto result = capture();
  ASSERT_EQ(result.notes.size(), 1u);
  EXPECT_NE(result.notes[0].find("1 hard links outside the scope"), std::string::npos) << result.notes[0];
}

// A release redirects `current`, while the running service goes on writing in the old target.
TEST_F(ScopeTest, ALinkToADirectoryHasItsTargetCapturedOnlyWithASlash) {
  ASSERT_EQ(::symlink("inside", tree("/stable").c_str()), 0);
  ASSERT_EQ(::symlink("stable", tree("/current").c_str()), 0);
  for (const std::string end : {"", "/"}) {
    const auto notes = capture("release", {tree("/current" + end)}).notes;
    ASSERT_EQ(notes.size(), end.empty() ? 1U : 0U);
    EXPECT_TRUE(notes.empty() || notes[0].find("name '" + tree("/current/'")) != std::string::npos);
    ASSERT_EQ(::unlink(tree("/current").c_str()), 0);
    write_file(tree("/inside/upload"), "by the service");
    restore("release");
    EXPECT_EQ(::access(tree("/current/file").c_str(), F_OK), 0);
    EXPECT_EQ(::unlink(tree("/inside/upload").c_str()) == 0, end.empty());
    EXPECT_FALSE(store->drop("release"));
  }
}

TEST_F(ScopeTest, ACycleOfLinksIsCapturedOnce) {
  ASSERT_EQ(::symlink("two", tree("/one").c_str()), 0);
  ASSERT_EQ(::symlink("one", tree("/two").c_str()), 0);
  EXPECT_EQ(capture("cycle", {tree("/one")}).entries, 2U);
}

TEST_F(ScopeTest, UnreadableFileIsAClearError) {
  if (::geteuid() != 0)
    GTEST_SKIP() << "root makes it";
  for (const auto& path : {at.path(), at.data(), tree()})
    ASSERT_EQ(::chmod(path.c_str(), 0777), 0);
  ::chmod(tree("/inside/file").c_str(), 0600);
  auto said = run_as_nobody([&] { return refusal({tree()}); });
  EXPECT_EQ(said, "cannot read '" + tree("/inside/file") + "': Permission denied");
}

} // namespace overwatch::test
