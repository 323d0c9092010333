#include "tests/monitoring/monitors/looking.hpp"
#include "tests/monitoring/monitors/private_mounts.hpp"
#include "tests/support/process/scratch_directory.hpp"

#include <sys/statvfs.h>

#include <cstdlib>
#include <filesystem>

using namespace overwatch;
using namespace overwatch::test;
using testing::HasSubstr;

TEST(FilesystemProbeTest, SpaceIsThatOfItsFileSystem) {
  support::scratch_directory here;
  auto found = only(make(definition_of(monitor_kind::filesystem, here.path()))->look(usual_limit));
  EXPECT_EQ(found.resource_id, here.path());
  EXPECT_EQ(found.problem, "");
  EXPECT_EQ(number(found, "writable"), 1);
  struct statvfs expected {};
  ASSERT_EQ(::statvfs(here.path().c_str(), &expected), 0);
  auto free_mb = static_cast<double>(expected.f_bavail) * static_cast<double>(expected.f_frsize) / (1024 * 1024);
  EXPECT_NEAR(number(found, "free_mb"), free_mb, 2000) << "others write meanwhile";
}

TEST(FilesystemProbeTest, WhatIsMissingIsUnhealthy) {
  support::scratch_directory here;
  auto found = only(make(definition_of(monitor_kind::filesystem, here.path() + "/data"))->look(usual_limit));
  EXPECT_THAT(found.problem, HasSubstr("No such file"));
  EXPECT_FALSE(found.unreachable);
  EXPECT_EQ(number(found, "exists"), 0);
  EXPECT_FALSE(reading(found, "used_percent").number) << "an alert about it stays open";
}

TEST(FilesystemProbeTest, WritabilityMayNotMatter) {
  support::scratch_directory here;
  if (!keep_mounts_private() || ::mount("none", here.path().c_str(), "tmpfs", MS_RDONLY, "size=4k") != 0)
    GTEST_SKIP() << "needs the right to mount";
  auto strict = only(make(definition_of(monitor_kind::filesystem, here.path()))->look(usual_limit));
  auto relaxed = definition_of(monitor_kind::filesystem, here.path(), {{"writable", "no"}});
  auto easy = only(make(relaxed)->look(usual_limit));
  ::umount2(here.path().c_str(), MNT_DETACH);
  EXPECT_THAT(strict.problem, HasSubstr("cannot be written: Read-only"));
  EXPECT_EQ(easy.problem, "");
  EXPECT_EQ(number(easy, "writable"), 0);
}

TEST(FilesystemProbeTest, WhatFitsAPatternComesAndGoes) {
  support::scratch_directory here;
  auto probe = make(definition_of(monitor_kind::filesystem, here.path() + "/{disk,tape}*"));
  EXPECT_TRUE(probe->look(usual_limit).empty());
  std::filesystem::create_directory(here.path() + "/disk1");
  std::filesystem::create_directory(here.path() + "/tape");
  EXPECT_EQ(probe->look(usual_limit).size(), 2u);
  std::filesystem::remove(here.path() + "/tape");
  EXPECT_EQ(only(probe->look(usual_limit)).resource_id, here.path() + "/disk1");
}

TEST(FilesystemProbeTest, AServiceSeesThroughTheReadOnlyMountsOfItsSandbox) {
  support::scratch_directory here;
  const auto* path = here.path().c_str();
  if (!keep_mounts_private() || ::mount(path, path, nullptr, MS_BIND, nullptr) != 0)
    GTEST_SKIP() << "needs the right to mount";
  EXPECT_EQ(::mount(nullptr, path, nullptr, MS_REMOUNT | MS_BIND | MS_RDONLY, nullptr), 0);
  auto value = [&](monitor_kind kind, const std::string& metric) {
    return number(only(make(definition_of(kind, here.path()))->look(usual_limit)), metric);
  };
  EXPECT_EQ(value(monitor_kind::filesystem, "writable"), 0);
  EXPECT_EQ(value(monitor_kind::disk, "read_only"), 1);
  ::setenv("SYSTEMD_EXEC_PID", std::to_string(::getpid()).c_str(), 1);
  EXPECT_EQ(value(monitor_kind::filesystem, "writable"), 1);
  EXPECT_EQ(value(monitor_kind::disk, "read_only"), 0);
  ::unsetenv("SYSTEMD_EXEC_PID");
  ::umount2(path, MNT_DETACH);
}
