#include "runtime/monitoring/monitors/host_mounts.hpp"
#include "tests/monitoring/monitors/looking.hpp"
#include "tests/monitoring/monitors/private_mounts.hpp"
#include "tests/support/process/eventually.hpp"
#include "tests/support/process/program_run.hpp"
#include "tests/support/process/scratch_directory.hpp"

#include <ctime>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>

using namespace overwatch;
using namespace overwatch::test;

namespace {

/// The last line of `df` with these columns, as numbers.
std::vector<double> df(const std::string& columns, const std::string& path) {
  auto text = support::run_program({"df", "--block-size=1M", "--output=" + columns, path}).output;
  std::istringstream line{text.substr(text.find('\n') + 1)};
  std::vector<double> result;
  for (std::string word; line >> word;)
    result.push_back(std::stod(word));
  return result;
}

size_t threads() {
  std::filesystem::directory_iterator all{"/proc/self/task"};
  return static_cast<size_t>(std::distance(begin(all), end(all)));
}

} // namespace

TEST(DiskProbeTest, SaysWhatDfSays) {
  auto probe = make(definition_of(monitor_kind::disk, ""));
  auto found = probe->look(usual_limit);
  const auto* root = find_resource(found, "/");
  ASSERT_NE(root, nullptr);
  auto expected = df("pcent,avail,ipcent", "/");
  ASSERT_EQ(expected.size(), 3u);
  EXPECT_NEAR(number(*root, "used_percent"), expected[0], 1.1) << "df rounds up";
  EXPECT_NEAR(number(*root, "free_mb"), expected[1], 2000) << "others write meanwhile";
  EXPECT_NEAR(number(*root, "inodes_percent"), expected[2], 1.1);
  EXPECT_EQ(number(*root, "read_only"), 0);
  EXPECT_EQ(root->problem, "");
}

TEST(DiskProbeTest, OneResourceForEachDevice) {
  auto found = make(definition_of(monitor_kind::disk, ""))->look(usual_limit);
  std::map<std::string, std::string> devices;
  for (const auto& x : found) {
    auto source = support::run_program({"df", "--output=source", x.resource_id}).output;
    EXPECT_TRUE(devices.emplace(source, x.resource_id).second) << x.resource_id << " and " << devices[source];
  }
}

TEST(DiskProbeTest, PatternsSayWhichOnes) {
  EXPECT_EQ(make(definition_of(monitor_kind::disk, "/"))->look(usual_limit).size(), 1u);
  EXPECT_TRUE(make(definition_of(monitor_kind::disk, "/nowhere*"))->look(usual_limit).empty());
  auto found = make(definition_of(monitor_kind::disk, "", {{"except", "/nowhere,/"}}))->look(usual_limit);
  EXPECT_EQ(find_resource(found, "/"), nullptr);
}

TEST(DiskProbeTest, BracesAndBlanksInPatterns) {
  EXPECT_EQ(make(definition_of(monitor_kind::disk, "{/,/nowhere}"))->look(usual_limit).size(), 1u);
  auto found = make(definition_of(monitor_kind::disk, "", {{"except", "/nowhere, /"}}))->look(usual_limit);
  EXPECT_EQ(find_resource(found, "/"), nullptr);
}

TEST(DiskProbeTest, ADiskThatIsNamedHasToBeMounted) {
  auto found = only(make(definition_of(monitor_kind::disk, "/nowhere"))->look(usual_limit));
  EXPECT_EQ(found.resource_id, "/nowhere");
  EXPECT_THAT(found.problem, testing::HasSubstr("no disk is mounted at /nowhere"));
  EXPECT_FALSE(reading(found, "used_percent").number);
  EXPECT_THAT(refusal(definition_of(monitor_kind::disk, "sda1")), testing::HasSubstr("/mnt/*"));
}

TEST(DiskProbeTest, ADeviceCanBeMeantByAnyOfItsMountPoints) {
  support::scratch_directory here;
  if (!keep_mounts_private() || ::mount(here.path().c_str(), here.path().c_str(), nullptr, MS_BIND, nullptr) != 0)
    GTEST_SKIP() << "needs the right to mount";
  auto found = only(make(definition_of(monitor_kind::disk, here.path()))->look(usual_limit));
  ::umount2(here.path().c_str(), MNT_DETACH);
  EXPECT_EQ(found.problem, "");
  EXPECT_GT(number(found, "used_percent"), 0);
}

TEST(DiskProbeTest, OnlyTheMountThatHangsIsUnhealthy) {
  support::scratch_directory here;
  if (!keep_mounts_private())
    GTEST_SKIP() << "needs the right to mount";
  auto idle = threads();
  hung_mount lost{here.path()};
  if (!lost.works())
    GTEST_SKIP() << "needs FUSE";
  auto probe = make(definition_of(monitor_kind::disk, ""));
  std::vector<probe_finding> found;
  for (int look = 0; look < 20; ++look)
    found = probe->look(milliseconds{500});
  EXPECT_TRUE(support::eventually([&] { return threads() == idle + 1; })) << "one, however often it is looked at";
  const auto* hung = find_resource(found, here.path());
  ASSERT_NE(hung, nullptr);
  EXPECT_THAT(hung->problem, testing::HasSubstr("has not responded for"));
  EXPECT_FALSE(reading(*hung, "used_percent").number);
  const auto* root = find_resource(found, "/");
  ASSERT_NE(root, nullptr);
  EXPECT_EQ(root->problem, "");
  EXPECT_TRUE(reading(*root, "used_percent").number);

  lost.answer_with_an_error();
  EXPECT_TRUE(support::eventually([&] { return threads() == idle; })) << "its thread has ended";
  found = probe->look(usual_limit);
  hung = find_resource(found, here.path());
  ASSERT_NE(hung, nullptr);
  EXPECT_THAT(hung->problem, testing::HasSubstr("cannot be read"));
}

TEST(DiskProbeTest, Ext4StopsWritingAfterAnErrorWithoutARemount) {
  support::scratch_directory root;
  for (const auto* folder : {"/sys/dev/block", "/sys/fs/ext4/sda1", "/proc/fs/ext4/sda1"})
    std::filesystem::create_directories(root.path() + folder);
  std::filesystem::create_symlink("../../devices/sda/sda1", root.path() + "/sys/dev/block/8:1");
  std::ofstream{root.path() + "/proc/uptime"} << "86400.00 1.00\n";
  auto stopped = [&](const std::string& options, std::time_t last_error) {
    std::ofstream{root.path() + "/proc/fs/ext4/sda1/options"} << "rw\n" << options << '\n';
    std::ofstream{root.path() + "/sys/fs/ext4/sda1/last_error_time"} << last_error << '\n';
    return monitors::ext4_stopped_writing("8:1", root.path());
  };
  const auto time = std::time(nullptr);
  EXPECT_FALSE(stopped("errors=remount-ro", 0));
  EXPECT_FALSE(stopped("errors=remount-ro", time - 2 * 86400)) << "before the boot";
  EXPECT_FALSE(stopped("errors=continue", time));
  EXPECT_TRUE(stopped("errors=continue\nemergency_ro", 0));
  EXPECT_TRUE(stopped("errors=remount-ro", time));
  EXPECT_FALSE(monitors::ext4_stopped_writing("0:25", root.path())) << "not a block device";
}
