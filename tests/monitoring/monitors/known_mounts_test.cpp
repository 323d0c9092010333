#include "runtime/monitoring/monitors/known_mounts.hpp"

#include "tests/monitoring/monitors/looking.hpp"
#include "tests/monitoring/monitors/private_mounts.hpp"
#include "tests/support/process/scratch_directory.hpp"

#include <filesystem>
#include <fstream>

using namespace overwatch;
using namespace overwatch::test;
using testing::HasSubstr;
using testing::IsEmpty;

/// Each check runs in a node that has just restarted.
class KnownMountsTest : public ::testing::Test {
protected:
  void SetUp() override {
    std::filesystem::create_directories(here.path() + "/disk/data");
    std::filesystem::create_directory(nas);
    if (!keep_mounts_private() || !mount())
      GTEST_SKIP() << "needs the right to mount";
  }
  void TearDown() override { unmount(); }

  bool mount() const { return ::mount((here.path() + "/disk").c_str(), nas.c_str(), nullptr, MS_BIND, nullptr) == 0; }
  void unmount() const { ::umount2(nas.c_str(), MNT_DETACH); }

  std::vector<probe_finding> check(monitor_kind kind, const std::string& target, option_map options = {}) const {
    probe_options node;
    node.mounts = std::make_shared<monitors::known_mounts>(here.path() + "/known");
    return make(definition_of(kind, target, std::move(options)), {}, node)->look(usual_limit);
  }

  support::scratch_directory here;
  std::string nas = here.path() + "/nas";
};

TEST_F(KnownMountsTest, PathIsNotMeasuredOnTheFileSystemUnderneath) {
  for (const auto& target : {nas, nas + "/data"}) {
    EXPECT_EQ(only(check(monitor_kind::filesystem, target)).problem, "");
    unmount();
    std::filesystem::create_directories(target);
    const auto lost = only(check(monitor_kind::filesystem, target));
    EXPECT_THAT(lost.problem, HasSubstr(nas + " is no longer mounted"));
    EXPECT_FALSE(reading(lost, "used_percent").number);
    EXPECT_EQ(only(check(monitor_kind::filesystem, target, {{"require-mount", "no"}})).problem, "");
    ASSERT_TRUE(mount());
    EXPECT_EQ(only(check(monitor_kind::filesystem, target)).problem, "");
  }
}

TEST_F(KnownMountsTest, PatternReportsALostMountUntilItsDirectoryIsRemoved) {
  const std::map<monitor_kind, std::string> patterns{{monitor_kind::filesystem, nas + "/*"},
                                                     {monitor_kind::disk, here.path() + "/n*"}};
  for (const auto& [kind, pattern] : patterns)
    EXPECT_EQ(only(check(kind, pattern)).problem, "");
  unmount();
  for (const auto& [kind, pattern] : patterns)
    EXPECT_THAT(only(check(kind, pattern)).problem, HasSubstr("no longer mounted"));
  EXPECT_THAT(check(monitor_kind::disk, patterns.at(monitor_kind::disk), {{"except", nas}}), IsEmpty());
  std::filesystem::remove(nas);
  for (const auto& [kind, pattern] : patterns)
    EXPECT_THAT(check(kind, pattern), IsEmpty());
}

TEST(MountTableTest, AutomountedAndManualMountsAreNotExpected) {
  monitors::known_mounts known;
  known.add("disk", "/net/host");
  known.add("disk", "/srv");
  EXPECT_THAT(known.missing("disk", {{{}, {}, "/", "ext4", {}, {}}, {{}, {}, "/net", "autofs", {}, {}}}),
              testing::ElementsAre("/srv"));
  const support::scratch_directory here;
  const auto fstab = here.path() + "/fstab";
  std::ofstream{fstab} << "/dev/a /my\\040data ext4 nofail 0 2\n/dev/b /usb vfat user,noauto 0 0\n";
  EXPECT_TRUE(monitors::is_mounted_at_boot("/my data", fstab));
  EXPECT_FALSE(monitors::is_mounted_at_boot("/usb", fstab));
}
