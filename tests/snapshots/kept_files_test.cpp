#include "tests/snapshots/undo_fixture.hpp"

#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

/// The files that restores displace.
namespace overwatch::test {

class KeptFilesTest : public UndoPathsTest {
protected:
  void limit_to(uint64_t bytes) {
    auto options = at.options();
    options.limits.max_bytes = bytes;
    reopen(options);
  }

  /// A failed attempt that writes files. Returns the remark of its restore.
  std::string fail(const std::string& name, const files& changes) {
    capture(name, {tree()});
    write(changes);
    auto result = restore(name).error.message;
    EXPECT_FALSE(store->drop(name));
    return result;
  }

  static std::string kilobytes(size_t count) {
    std::string result(count * 1000, 'x');
    return result;
  }
};

TEST_F(KeptFilesTest, ARestoreKeepsWhatItRemovesOrOverwritesAndNothingElse) {
  capture("one", {tree()});
  shell("touch prices; echo new > version; rm conf; mkdir -p conf/a; echo up > conf/a/b; ln -s target link");
  EXPECT_TRUE(restore().error.message.contains("kept in '" + at.store() + "/kept.d/one'"));
  EXPECT_FALSE(store->drop("one"));
  shell("cd " + kept("", "one") + "; test \"$(find . ! -type d | sort | xargs)\" = './conf/a/b ./link ./version'");
  EXPECT_EQ(file_content(kept("/version", "one")) + file_content(kept("/conf/a/b", "one")), "new\nup\n");
  EXPECT_EQ(std::filesystem::read_symlink(kept("/link", "one")), "target");
  EXPECT_EQ(std::filesystem::status(at.store() + "/kept.d").permissions(), std::filesystem::perms::owner_all);
}

TEST_F(KeptFilesTest, ARestoreThatDisplacesNothingKeepsNothing) {
  EXPECT_EQ(fail("one", {}), "");
  EXPECT_FALSE(exists(at.store() + "/kept.d/one"));
}

TEST_F(KeptFilesTest, ARepeatedRestoreKeepsEveryVersion) {
  capture("one", {tree()});
  for (const auto* text : {"first", "second"}) {
    write({{"/conf", text}});
    restore();
  }
  EXPECT_TRUE(restore().error.message.contains("kept in")) << "it may be the only one that is reported";
  EXPECT_EQ(file_content(kept("/conf", "one")) + file_content(kept("/conf.~1~", "one")), "firstsecond");
}

TEST_F(KeptFilesTest, AKeptFileDoesNotChangeThroughAnotherLink) {
  capture("one", {tree()});
  shell("echo old > ../shared; ln ../shared linked");
  restore();
  shell("echo new > ../shared");
  EXPECT_EQ(file_content(kept("/linked", "one")), "old\n");
}

TEST_F(KeptFilesTest, AFileThatAppearsDuringTheRestoreIsKeptToo) {
  capture("one", {tree()});
  write({{"/a", "a"}, {"/z/first", "1"}});
  const auto upload = [this] {
    if (!exists(tree("/a")) && exists(tree("/z")) && !exists(kept("/z/late", "one")))
      write_file(tree("/z/late"), "late");
    return false;
  };
  EXPECT_FALSE(store->restore("one", upload).error);
  EXPECT_EQ(file_content(kept("/z/late", "one")), "late");
}

TEST_F(KeptFilesTest, TheOldestRestoreMakesRoomAlsoAfterARestart) {
  limit_to(1'000'000);
  fail("b", {{"/film", kilobytes(400)}});
  fail("a", {{"/film", kilobytes(400)}});
  set_modified(at.store() + "/kept.d/b", std::chrono::system_clock::to_time_t(now()) - 60, 0);
  limit_to(1'000'000);
  fail("c", {{"/film", kilobytes(400)}});
  EXPECT_FALSE(exists(at.store() + "/kept.d/b"));
  EXPECT_TRUE(exists(kept("/film", "a")) && exists(kept("/film", "c")));
}

TEST_F(KeptFilesTest, ARestoreAboveTheLimitEvictsNoneAndPrefersTheFilesOfOthers) {
  limit_to(1'000'000);
  fail("old", {{"/film", kilobytes(400)}});
  run_in_workflow({{"/bundle", kilobytes(350)}, {"/assets", kilobytes(350)}});
  write({{"/photo", kilobytes(400)}});
  const auto said = restore("deploy").error.message;
  EXPECT_EQ(found(), with({}));
  EXPECT_TRUE(exists(kept("/film", "old")) && exists(kept("/photo")) && exists(kept("/version")));
  EXPECT_TRUE(said.contains("could not keep 2 files ('" + tree("/assets") + "', '" + tree("/bundle") + "')")) << said;
}

TEST_F(KeptFilesTest, WithoutARecordOfTheWorkTheNewestFilesAreKeptFirst) {
  limit_to(1'000'000);
  capture("one", {tree()});
  write({{"/bundle", kilobytes(500)}});
  shell("touch mark tick; until [ tick -nt mark ]; do touch tick; done"); // the clock of file times is coarse
  write({{"/photo", kilobytes(600)}});
  restore();
  EXPECT_TRUE(exists(kept("/photo", "one")));
  EXPECT_FALSE(exists(kept("/bundle", "one")));
}

TEST_F(KeptFilesTest, TheyExpireAfterThirtyDays) {
  for (const auto& [name, days] : {std::pair{"young", 29}, {"old", 31}}) {
    fail(name, {{"/upload", "a"}});
    set_modified(at.store() + "/kept.d/" + name, std::chrono::system_clock::to_time_t(now() - std::chrono::days{days}),
                 0);
  }
  reopen(at.options());
  EXPECT_FALSE(store->remove_leftovers());
  EXPECT_TRUE(exists(kept("/upload", "young")));
  EXPECT_FALSE(exists(at.store() + "/kept.d/old"));
}

TEST_F(KeptFilesTest, TheyGoWhenTheDiskIsLowAndNeverPreventARestore) {
  fail("old", {{"/upload", "a"}});
  auto options = at.options();
  options.min_free_bytes = std::filesystem::space(at.store()).capacity;
  reopen(options);
  EXPECT_FALSE(store->remove_leftovers());
  EXPECT_FALSE(exists(at.store() + "/kept.d/old"));
  const auto said = fail("new", {{"/upload", "b"}});
  EXPECT_FALSE(exists(tree("/upload")) || exists(at.store() + "/kept.d/new"));
  EXPECT_TRUE(said.starts_with("the restore could not keep 1 file ('" + tree("/upload") + "')")) << said;
}

TEST(KeptFilesOnDisksTest, FilesOfAnotherFileSystemAreCopied) {
  const scratch disk;
  const scratch memory{scratch::place::memory};
  snapshot_store store{{disk.store(), {memory.data()}, {}}};
  ASSERT_FALSE(store.capture("one", {{memory.data("/tree")}, {}}, {}).error);
  make_directory(memory.data("/tree"));
  write_file(memory.data("/tree/upload"), "a");
  EXPECT_FALSE(store.restore("one", {}).error);
  EXPECT_EQ(file_content(disk.store() + "/kept.d/one" + memory.data("/tree/upload")), "a");
}

TEST(KeptFilesOnDisksTest, TheyGiveWayToARestoreThatNeedsTheirSpace) {
  const scratch at;
  const auto said = run_in_child([&]() -> std::string {
    if (::unshare(CLONE_NEWNS) != 0 || ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0 ||
        ::mount("tmpfs", at.path().c_str(), "tmpfs", 0, "size=120m") != 0)
      return "no mounts";
    make_directory(at.data("/tree"));
    write_file(at.data("/tree/old"), std::string(size_t{20} << 20U, 'o'));
    snapshot_store store{{at.store(), {at.data()}, {}, 0}};
    if (const auto error = store.capture("one", {{at.data("/tree")}, {}}, {}).error)
      return error.message;
    remove_all(at.data("/tree/old"));
    write_file(at.data("/tree/new"), std::string(size_t{40} << 20U, 'n'));
    const auto fill_the_disk = [&] {
      if (exists(at.store() + "/kept.d/one" + at.data("/tree/new")) && !exists(at.data("/filler")))
        write_file(at.data("/filler"), std::string(size_t{50} << 20U, 'f'));
      return false;
    };
    const auto error = store.restore("one", fill_the_disk).error;
    return (!error && exists(at.data("/tree/old")) ? "restored: " : "failed: ") + error.message;
  });
  if (said == "no mounts")
    GTEST_SKIP() << "needs root to mount a small disk";
  EXPECT_TRUE(said.starts_with("restored: the restore could not keep 1 file ('" + at.data("/tree/new"))) << said;
}

} // namespace overwatch::test
