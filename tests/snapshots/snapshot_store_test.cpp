#include "runtime/snapshots/snapshot_store.hpp"

#include "messages/codec.hpp"
#include "runtime/snapshots/content.hpp"
#include "runtime/snapshots/manifest.hpp"
#include "tests/snapshots/scratch.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>

using namespace std::chrono_literals;

namespace overwatch::test {

class SnapshotStoreTest : public SnapshotFixture {
protected:
  SnapshotStoreTest() {
    make_directory(tree("/inside"));
    write_file(tree("/file"), "content");
    write_file(tree("/large"), std::string(1 << 20, 'x'));
  }

  std::vector<std::string> database_files(const std::string& extension = ".sst") const {
    std::vector<std::string> result;
    for (const auto& file : std::filesystem::directory_iterator{at.store() + "/snapshots.db"})
      if (file.path().extension() == extension)
        result.push_back(file.path());
    return result;
  }
};

TEST_F(SnapshotStoreTest, DirectoryIsPrivate) {
  capture();
  struct stat st {};
  ASSERT_EQ(::stat(at.store().c_str(), &st), 0);
  EXPECT_EQ(st.st_mode & 0777, 0700u);
}

TEST_F(SnapshotStoreTest, UnknownNamesAreNoErrors) {
  auto result = store->restore("nothing", {});
  EXPECT_FALSE(result.error);
  EXPECT_FALSE(result.found);
  EXPECT_FALSE(store->drop("nothing"));
  EXPECT_FALSE(store->keep("nothing", now()));
  EXPECT_EQ(store->describe("nothing", 10).error.code, ec::not_found);
  EXPECT_TRUE(store->list("").empty());
}

TEST_F(SnapshotStoreTest, NamesCannotLeaveTheStore) {
  for (const auto* name : {"", "..", "a/b", "../data", "A", "a.partial"}) {
    EXPECT_EQ(store->capture(name, {{tree()}, {}}, {}).error.code, ec::invalid) << name;
    EXPECT_EQ(store->restore(name, {}).error.code, ec::invalid) << name;
    EXPECT_EQ(store->drop(name).code, ec::invalid) << name;
  }
  EXPECT_TRUE(exists(tree("/file")));
}

TEST_F(SnapshotStoreTest, SecondCaptureUnderANameKeepsTheFirst) {
  auto first = capture();
  auto before = image_of(tree());
  write_file(tree("/file"), "changed since");
  auto second = capture();
  EXPECT_EQ(second.entries, first.entries);
  EXPECT_EQ(second.bytes, first.bytes);
  restore();
  EXPECT_EQ(difference(before, image_of(tree())), "");
}

TEST_F(SnapshotStoreTest, HookStateComesBack) {
  ASSERT_FALSE(store->capture("hook", {{}, std::string{"a\0b", 3}}, {}).error);
  EXPECT_EQ(restore("hook").hook_state, (std::string{"a\0b", 3}));
  EXPECT_TRUE(store->describe("hook", 10).hook_state);
  capture();
  EXPECT_FALSE(restore().hook_state.has_value());
}

TEST_F(SnapshotStoreTest, DescriptionIsBounded) {
  auto result = capture();
  EXPECT_EQ(result.entries, 4u);
  EXPECT_EQ(result.bytes, (1u << 20) + 7);
  auto all = store->describe("one", 100);
  EXPECT_FALSE(all.truncated);
  EXPECT_EQ(all.total_entries, 4u);
  EXPECT_EQ(all.total_bytes, result.bytes);
  ASSERT_EQ(all.entries.size(), 4u);
  EXPECT_EQ(all.entries[0].path, tree());
  EXPECT_EQ(all.entries[0].kind, captured_kind::directory);
  EXPECT_EQ(all.entries[1].path, tree("/file"));
  EXPECT_EQ(all.entries[1].kind, captured_kind::file);
  EXPECT_EQ(all.entries[1].size, 7u);
  EXPECT_EQ(name_of(all.entries[1].kind), "file");
  auto some = store->describe("one", 2);
  EXPECT_TRUE(some.truncated);
  EXPECT_EQ(some.entries.size(), 2u);
  EXPECT_EQ(some.total_entries, 4u);
}

TEST_F(SnapshotStoreTest, KeptUntilIsRemembered) {
  capture("a", {tree()});
  capture("b", {tree()});
  timestamp until{1234567890123456us};
  for (auto earlier = 10h; earlier >= 0h; --earlier)
    EXPECT_FALSE(store->keep("b", until - earlier));
  reopen(at.options());
  auto list = store->list("");
  ASSERT_EQ(list.size(), 2u);
  EXPECT_EQ(list[0].name, "a");
  EXPECT_FALSE(list[0].keep_until.has_value());
  EXPECT_EQ(list[1].name, "b");
  EXPECT_EQ(list[1].keep_until, until);
  EXPECT_FALSE(store->drop("b"));
  EXPECT_EQ(store->list("").size(), 1u);
  EXPECT_FALSE(exists(at.store() + "/b.files"));
  EXPECT_EQ(database_files().size(), 1u);
}

TEST_F(SnapshotStoreTest, LeftoversAreRemovedAndDoNotCount) {
  capture();
  make_directory(at.store() + "/two.partial");
  write_file(at.store() + "/two.partial/pack", "half");
  make_directory(at.store() + "/four.files");
  write_file(at.store() + "/four.files/content-1", "of no manifest");
  make_directory(at.store() + "/three.dropped");
  write_file(at.store() + "/three.dropped/content-7", "x");
  make_directory(at.store() + "/somebody.partial"); // his own: `snapshots.directory` may be any
  write_file(at.store() + "/somebody.partial/film", "x");
  EXPECT_EQ(store->list("").size(), 1u);
  EXPECT_FALSE(store->restore("two", {}).found);
  EXPECT_FALSE(store->remove_leftovers());
  EXPECT_FALSE(exists(at.store() + "/two.partial"));
  EXPECT_FALSE(exists(at.store() + "/three.dropped"));
  EXPECT_FALSE(exists(at.store() + "/four.files"));
  EXPECT_TRUE(exists(at.store() + "/one.files/content-3"));
  EXPECT_TRUE(exists(at.store() + "/somebody.partial/film"));
  EXPECT_EQ(store->list("").size(), 1u);
}

TEST_F(SnapshotStoreTest, LeftoverOfTheSameNameIsReplaced) {
  make_directory(at.store() + "/one.files");
  write_file(at.store() + "/one.files/staged", "half of an older capture");
  auto before = image_of(tree());
  capture();
  write_file(tree("/file"), "changed");
  restore();
  EXPECT_EQ(difference(before, image_of(tree())), "");
}

TEST_F(SnapshotStoreTest, CaptureThatIsToldToStopLeavesNothing) {
  for (int allowed = 0; allowed < 9; ++allowed) {
    auto left = allowed;
    auto result = store->capture("one", {{tree()}, {}}, [&] { return --left < 0; });
    ASSERT_EQ(result.error.code, ec::unavailable) << allowed;
    EXPECT_TRUE(result.retryable);
    EXPECT_TRUE(store->list("").empty());
    EXPECT_FALSE(exists(at.store() + "/one.files"));
  }
}

TEST_F(SnapshotStoreTest, RestoreThatIsToldToStopCanGoOn) {
  auto before = image_of(tree());
  capture();
  remove_all(tree());
  auto left = 3;
  EXPECT_EQ(store->restore("one", [&] { return --left < 0; }).error.code, ec::unavailable);
  EXPECT_NE(difference(before, image_of(tree())), "");
  restore();
  EXPECT_EQ(difference(before, image_of(tree())), "");
}

TEST_F(SnapshotStoreTest, FileThatKeepsChangingIsRefused) {
  uint64_t round = 0;
  auto result = store->capture("one", {{tree("/large")}, {}}, [&] { // asked between the looks of a capture
    write_file(tree("/large"), std::string((1 << 20) + ++round, 'y'));
    return false;
  });
  EXPECT_EQ(result.error.code, ec::conflict);
  EXPECT_TRUE(result.retryable);
  EXPECT_NE(result.error.message.find("kept changing"), std::string::npos) << result.error.message;
  EXPECT_TRUE(store->list("").empty());
}

TEST_F(SnapshotStoreTest, FileThatChangesOnceIsCapturedAsItIsThen) {
  auto asked = 0;
  auto result = store->capture("one", {{tree("/large")}, {}}, [&] {
    if (++asked == 3) // after the scan, while it is copied
      write_file(tree("/large"), std::string((1 << 20) + 5, 'y'));
    return false;
  });
  EXPECT_EQ(result.error.message, "");
  EXPECT_GE(asked, 3);
  auto before = image_of(tree("/large"));
  write_file(tree("/large"), "x");
  restore();
  EXPECT_EQ(difference(before, image_of(tree("/large"))), "");
}

TEST_F(SnapshotStoreTest, FileThatAppearsMeanwhileIsCapturedToo) {
  auto asked = 0;
  auto result = store->capture("one", {{tree()}, {}}, [&] {
    if (++asked == 5) // four entries were scanned
      write_file(tree("/inside/late"), "x");
    return false;
  });
  EXPECT_EQ(result.error.message, "");
  EXPECT_EQ(result.entries, 5u);
}

TEST_F(SnapshotStoreTest, OldFilesAreJudgedByTheirTimeAlone) {
  auto options = at.options();
  options.limits.recent = 1ms;
  reopen(options);
  auto written = now();
  while (now() < written + 20ms) { // the kernel's clock goes in steps of up to 10 ms
  }
  capture();
  ASSERT_EQ(::truncate((at.store() + "/one.files/content-3").c_str(), 0), 0);
  ASSERT_EQ(::truncate((at.store() + "/one.files/content-3").c_str(), 1 << 20),
            0); // zeros: a look at it would see a change
  EXPECT_EQ(restore().counts.unchanged, 4u);
  EXPECT_EQ(file_content(tree("/large")), std::string(1 << 20, 'x'));
}

TEST_F(SnapshotStoreTest, RecentFilesAreJudgedByTheirContent) {
  capture();
  ASSERT_EQ(::truncate((at.store() + "/one.files/content-3").c_str(), 0), 0);
  ASSERT_EQ(::truncate((at.store() + "/one.files/content-3").c_str(), 1 << 20), 0);
  EXPECT_EQ(restore().counts.rewritten, 1u);
}

TEST_F(SnapshotStoreTest, LostContentIsFoundBeforeAnythingIsTouched) {
  capture();
  remove_all(tree("/file"));
  write_file(tree("/new"), "x");
  ASSERT_EQ(::truncate((at.store() + "/one.files/content-3").c_str(), 5), 0);
  auto result = store->restore("one", {});
  EXPECT_EQ(result.error.code, ec::internal);
  EXPECT_NE(result.error.message.find("content-3"), std::string::npos) << result.error.message;
  EXPECT_TRUE(exists(tree("/new")));
}

TEST_F(SnapshotStoreTest, DamageIsFoundAndSparesOtherSnapshots) {
  capture();
  auto path = database_files().at(0);
  capture("other", {tree("/file")});
  store.reset();
  auto bytes = file_content(path);
  bytes[bytes.find("content", bytes.find("content") + 1)] ^= 4; // the first is in the key
  write_file(path, bytes);
  remove_all(tree("/file"));
  reopen(at.options());
  auto result = store->restore("one", {});
  EXPECT_TRUE(result.found);
  EXPECT_NE(result.error.message.find("checksum"), std::string::npos) << result.error.message;
  EXPECT_FALSE(exists(tree("/file")));
  restore("other");
  EXPECT_EQ(file_content(tree("/file")), "content");
  EXPECT_FALSE(store->drop("one"));
  EXPECT_FALSE(exists(path));
}

TEST_F(SnapshotStoreTest, OnlyLargeFilesLieBesideTheDatabase) {
  write_file(tree("/large"), std::string(snapshots::max_packed_bytes, 'x'));
  write_file(tree("/holes"), "x");
  ASSERT_EQ(::truncate(tree("/holes").c_str(), snapshots::max_packed_bytes), 0);
  auto before = image_of(tree());
  capture("a", {tree()});
  EXPECT_FALSE(exists(at.store() + "/a.files"));
  write_file(tree("/large"), std::string(snapshots::max_packed_bytes + 1, 'y'));
  capture("b", {tree("/large")});
  EXPECT_TRUE(exists(at.store() + "/b.files/content-0"));
  remove_all(tree());
  restore("a");
  EXPECT_EQ(difference(before, image_of(tree())), "");
  struct stat st {};
  ASSERT_EQ(::stat(tree("/holes").c_str(), &st), 0);
  EXPECT_LT(st.st_blocks * 512, st.st_size);
}

TEST_F(SnapshotStoreTest, DropFreesExactlyItsOwnSpaceAtOnce) {
  const std::vector<std::string> names{"a", "a-1", "a0", "a1", "b"};
  for (const auto& name : names)
    capture(name, {tree("/file")});
  auto left = names.size();
  for (const auto& name : names) {
    reopen(at.options());
    restore(name);
    EXPECT_FALSE(store->drop(name));
    EXPECT_EQ(database_files().size(), --left);
    EXPECT_EQ(store->list("").size(), left);
  }
  EXPECT_EQ(database_files(".log").size(), 1u) << "each start begins a write-ahead log";
}

TEST_F(SnapshotStoreTest, SecondStoreInADirectoryGetsAnError) {
  capture();
  snapshot_store second{at.options()};
  EXPECT_NE(second.restore("one", {}).error.message.find("no other node"), std::string::npos);
  EXPECT_TRUE(second.remove_leftovers());
  restore();
}

TEST_F(SnapshotStoreTest, SnapshotOfTheLayoutWithoutADatabaseStillRollsBack) {
  auto before = image_of(tree());
  auto x = snapshots::scan(snapshots::root_set{{at.data()}}, {tree()}, {}, at.store(), {});
  x.version = 1;
  x.entries.at(1).place = snapshots::content_place::packed;
  x.entries.at(1).offset = 3;
  x.entries.at(3).place = snapshots::content_place::alone;
  x.packed_bytes = 10;
  const timestamp until{1234567890123456us};
  make_directory(at.store() + "/one");
  write_file(at.store() + "/one/manifest", snapshots::encode_manifest(x));
  write_file(at.store() + "/one/pack", "...content");
  write_file(at.store() + "/one/content-3", file_content(tree("/large")));
  write_file(at.store() + "/one/keep", encode(snapshots::kept_until{until}));
  remove_all(tree());
  EXPECT_FALSE(store->remove_leftovers());
  EXPECT_EQ(store->list("").at(0).keep_until, until);
  EXPECT_FALSE(store->keep("one", until + 1h));
  EXPECT_EQ(store->list("").at(0).keep_until, until + 1h);
  restore();
  EXPECT_EQ(difference(before, image_of(tree())), "");
  EXPECT_FALSE(store->drop("one"));
  EXPECT_TRUE(store->list("").empty());
  EXPECT_FALSE(exists(at.store() + "/one"));
}

TEST_F(SnapshotStoreTest, TemporaryFileOfACrashIsRemovedBesideAScope) {
  capture("one", {tree("/file")});
  write_file(tree("/.overwatch-restore-one-0"), "half");
  restore();
  EXPECT_FALSE(exists(tree("/.overwatch-restore-one-0")));
}

TEST_F(SnapshotStoreTest, StoreThatCannotBeMadeIsAnError) {
  write_file(at.path() + "/plain", "x");
  reopen({at.path() + "/plain/store", {at.data()}, {}});
  EXPECT_NE(refusal({tree()}).find("cannot create"), std::string::npos) << refusal({tree()});
  EXPECT_TRUE(store->list("").empty());
}

} // namespace overwatch::test
