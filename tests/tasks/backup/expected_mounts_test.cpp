#include "runtime/tasks/backup/expected_mounts.hpp"

#include "messages/codec.hpp"
#include "runtime/tasks/backup/inferred_mounts.hpp"
#include "tests/tasks/backup/backup_fixture.hpp"

#include <gmock/gmock.h>

#include <filesystem>

namespace overwatch::backup {

namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

/// Runs on a simulated mount table. Each run has a new object, as after a restart.
class ExpectedMountsTest : public BackupFixture {
protected:
  ExpectedMountsTest() {
    make_directory(tree());
    make_directory(tree("/nas"));
    options.sources = {tree()};
    options.host = "here";
    options.check_space = false;
  }

  void mount(const std::string& point, const std::string& type = "ext4") {
    table.push_back({"8:" + std::to_string(table.size()), "/", point, type, {}, {}, false});
  }

  /// Replaces the newest mount with one that shows this directory of another device.
  void bind(const std::string& root) {
    table.back().root = root;
    table.back().device += "1";
  }

  /// Writes the file as 0.7.0 does, which knows no roots.
  void record_as_before(const std::vector<std::string>& points) const {
    std::string bytes;
    encoder out{bytes};
    out.put_size(1);
    out(destination(), tree(), points);
    write_file(at.path() + "/mounts", bytes);
  }

  /// The refusal, or the problems of the backup.
  std::string back_up(const std::vector<std::string>& accepted = {}) {
    write_file(tree("/file"), "content");
    try {
      expected_mounts mounts{at.path() + "/mounts", destination(), accepted, [this] { return table; }};
      infer_destination_mount(mounts, destination(), accepted, at.path() + "/fstab");
      mounts.check_destination();
      options.mounts = &mounts;
      infer_source_mounts(open(), options, accepted);
      const auto made = create();
      options.mounts = nullptr;
      EXPECT_EQ(mounts.save(made.counts.unreadable == 0), "");
      return problems_text();
    } catch (const backup_failed& error) {
      return error.what();
    }
  }

  expected_mounts::mount_table table{{"8:0", "/", "/", "ext4", {}, {}, false}};
};

} // namespace

TEST_F(ExpectedMountsTest, ALostDestinationIsRefusedUntilItIsBackOrAccepted) {
  mount(at.path());
  EXPECT_EQ(back_up(), "");
  table.pop_back();
  for (int run = 0; run < 2; ++run)
    EXPECT_THAT(back_up(), HasSubstr("--accept-unmounted '" + at.path() + "'"));
  EXPECT_THAT(back_up({"/elsewhere"}), HasSubstr("nothing is mounted"));
  EXPECT_EQ(open(false).backups().size(), 1U);
  EXPECT_EQ(back_up({at.path() + "/"}), "");
  EXPECT_EQ(back_up(), "");
}

TEST_F(ExpectedMountsTest, AMountAtOrBelowASourceIsMissedInEveryRunUntilItIsBack) {
  write_file(tree("/nas/data"), "data");
  for (const auto& point : {tree(), tree("/nas")}) {
    mount(point);
    EXPECT_EQ(back_up(), "");
    table.pop_back();
    for (int run = 0; run < 2; ++run)
      EXPECT_EQ(back_up(), "unreadable " + point + ": no longer mounted\n");
    mount(point);
    EXPECT_EQ(back_up(), "");
  }
}

TEST_F(ExpectedMountsTest, AMountIsMissedAlsoWithoutItsDirectoryUnlessItIsExcluded) {
  write_file(tree("/nas/data"), "data");
  mount(tree("/nas"));
  EXPECT_EQ(back_up(), "");
  table.pop_back();
  test::remove_all(tree("/nas"));
  options.excludes = {"nas/"};
  EXPECT_EQ(back_up(), "");
  options.excludes.clear();
  EXPECT_EQ(back_up(), "unreadable " + tree("/nas") + ": no longer mounted\n");
  EXPECT_EQ(back_up({tree("/nas")}), "");
  EXPECT_EQ(back_up(), "");
}

TEST_F(ExpectedMountsTest, WithoutARecordAnOlderDirectoryRevealsALostMount) {
  write_file(tree("/nas/data"), "data");
  auto last = create(); // as an earlier release would
  make_directory(at.path() + "/bare");
  test::remove_all(tree("/nas"));
  std::filesystem::rename(at.path() + "/bare", tree("/nas"));
  options.sources = {tree("/nas")};
  EXPECT_THAT(back_up(), testing::Not(HasSubstr("mounted"))) << "it was replaced after the backup";

  options.sources = {tree()};
  last.started += std::chrono::hours{1}; // now the directory was there before the backup
  last.id = new_backup_id(last.started);
  open().write_backup(last);
  for (int run = 0; run < 2; ++run)
    EXPECT_EQ(back_up(), "unreadable " + tree("/nas") + ": no longer mounted\n");
  EXPECT_EQ(back_up({tree("/nas")}), "");
  EXPECT_EQ(back_up(), "");
}

TEST_F(ExpectedMountsTest, WithoutARecordFstabRevealsALostDestination) {
  write_file(at.path() + "/fstab", "/dev/a / ext4 defaults 0 1\n/dev/b " + at.path() + "/ ext4 noauto 0 2\n");
  EXPECT_THAT(back_up(), HasSubstr("nothing is mounted at '" + at.path() + "'"));
  EXPECT_FALSE(exists(destination()));
  EXPECT_EQ(back_up({at.path()}), "");
  EXPECT_EQ(back_up(), "");
}

TEST_F(ExpectedMountsTest, ANewDestinationOnALostMountIsRefused) {
  mount(at.path());
  EXPECT_EQ(back_up(), "");
  table.pop_back();
  const expected_mounts mounts{at.path() + "/mounts", at.path() + "/second", {}, [this] { return table; }};
  EXPECT_THROW(mounts.check_destination(), backup_failed);
}

TEST_F(ExpectedMountsTest, NeitherASandboxNorAnIdleAutomounterCountsAsTheMount) {
  const procfs::mount bound_to_itself{"8:0", tree(), tree(), "ext4", {}, {}, true};
  table.push_back(bound_to_itself);
  EXPECT_EQ(back_up(), "");
  table.pop_back();
  EXPECT_EQ(back_up(), "") << "the sandbox was changed";
  mount(tree());
  EXPECT_EQ(back_up(), "");
  table.back() = bound_to_itself;
  EXPECT_THAT(back_up(), HasSubstr("no longer mounted"));
  table.pop_back();
  mount(tree(), "autofs");
  EXPECT_THAT(back_up(), HasSubstr("no longer mounted"));
}

TEST_F(ExpectedMountsTest, APatternMissesTheMountOfAMatchThatIsGone) {
  make_directory(tree("/local"));
  for (const auto* path : {"/local/data", "/nas/data"})
    write_file(tree(path), "data");
  options.sources = {tree("/*/data")};
  mount(tree("/nas"));
  back_up();
  EXPECT_THAT(problems, IsEmpty());
  table.pop_back();
  test::remove_all(tree("/nas/data"));
  back_up();
  EXPECT_THAT(problems, ElementsAre(testing::Field(&problem::path, tree("/nas"))));
}

TEST_F(ExpectedMountsTest, AMountWhoseRootHasGainedAPrefixIsLostUntilItIsBackOrAccepted) {
  write_file(tree("/nas/data"), "data");
  for (const auto& point : {at.path(), tree(), tree("/nas")})
    for (const auto& [real, bare] : {std::pair{"/photos", "/mnt/nas/photos"}, std::pair{"/", "/mnt/usb"}}) {
      SCOPED_TRACE(point + " from " + real);
      test::remove_all(at.path() + "/mounts");
      table.resize(1);
      mount(point);
      bind(real);
      EXPECT_EQ(back_up(), "");
      bind(bare);
      for (int run = 0; run < 2; ++run)
        EXPECT_THAT(back_up(), HasSubstr("it is bound to '" + std::string{bare} + "' instead of '" + real + "'"));
      bind(real);
      EXPECT_EQ(back_up(), "");
      bind(bare);
      EXPECT_EQ(back_up({point}), "");
      EXPECT_EQ(back_up(), "");
    }
}

TEST_F(ExpectedMountsTest, OtherDevicesAndRootsAreNoLoss) {
  mount(tree());
  for (const auto* root : {"/volumes/a1/_data", "/volumes/b2/_data", "/mnt/nas/photos", "/photos", "/my-photos", "/"}) {
    bind(root);
    EXPECT_EQ(back_up(), "") << root;
  }
}

TEST_F(ExpectedMountsTest, ARecordWithoutRootsAcceptsAnyAndLearnsIt) {
  record_as_before({tree()});
  EXPECT_THAT(back_up(), HasSubstr("no longer mounted"));
  mount(tree());
  bind("/photos");
  EXPECT_EQ(back_up(), "");
  bind("/mnt/nas/photos");
  EXPECT_THAT(back_up(), HasSubstr("no longer mounted"));
}

TEST_F(ExpectedMountsTest, BelowASourceOnlyAMountWithAStoredFileIsExpected) {
  make_directory(tree("/nas/inner"));
  make_directory(tree("/shm"));
  write_file(tree("/nas/inner/data"), "data");
  for (const auto* point : {"/nas", "/nas/inner", "/shm"})
    mount(tree(point));
  options.sources.push_back(tree("/missing"));
  EXPECT_THAT(back_up(), HasSubstr("no such file")) << "an incomplete backup counts too";
  options.sources.pop_back();
  test::remove_all(tree("/nas/inner/data"));
  EXPECT_EQ(back_up(), "");
  table.resize(1);
  EXPECT_EQ(back_up(), "unreadable " + tree("/nas/inner") + ": no longer mounted\n") << "the first backup has its file";
}

TEST_F(ExpectedMountsTest, ARecordWithoutRootsLosesOnlyTheMountsOfWhichNoBackupHasAFile) {
  make_directory(tree("/remote"));
  make_directory(tree("/shm"));
  write_file(tree("/nas/data"), "data");
  create();
  test::remove_all(tree("/nas/data"));
  create();
  record_as_before({tree("/nas"), tree("/remote"), tree("/shm")});
  mount(tree("/shm"));
  EXPECT_EQ(back_up(), "unreadable " + tree("/nas") + ": no longer mounted\n");
  table.pop_back();
  EXPECT_EQ(back_up(), "unreadable " + tree("/nas") + ": no longer mounted\n");
}

TEST_F(ExpectedMountsTest, ADamagedListStopsTheBackup) {
  write_file(at.path() + "/mounts", "\x05\xFF");
  EXPECT_THAT(back_up(), HasSubstr("then remove it"));
}

} // namespace overwatch::backup
