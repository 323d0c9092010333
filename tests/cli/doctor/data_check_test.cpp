#include "messages/error_code.hpp"
#include "tests/cli/doctor/made_subject.hpp"
#include "tests/support/process/scratch_directory.hpp"

#include <filesystem>
#include <fstream>

namespace overwatch::cli::doctor {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

namespace {

namespace fs = std::filesystem;

// A machine whose file system for everything is this one.
subject on_mount(const std::string& directory, const support::scratch_directory& machine, const std::string& type,
                 const std::string& rights = "rw") {
  fs::create_directories(machine.path() + "/proc/self");
  std::ofstream{machine.path() + "/proc/self/mountinfo"} << "22 1 8:1 / / " << rights << " - " << type << " /dev/sda1 "
                                                         << rights << '\n';
  auto result = planned_in(directory);
  result.root = machine.path();
  return result;
}

} // namespace

TEST(DoctorDataTest, SaysHowMuchRoomIsThere) {
  const support::scratch_directory place;
  const support::scratch_directory machine;
  auto x = on_mount(place.path(), machine, "ext4");
  x.config.values.storage.min_free_mb = 0;
  EXPECT_THAT(found_by(check_data, x), ElementsAre(StartsWith("good: " + place.path() + " (ext4) has ")));
  x.config.values.storage.min_free_mb = 4'000'000'000;
  EXPECT_THAT(found_by(check_data, x),
              ElementsAre(HasSubstr("rejects new tasks (storage.min-free-mb): free disk space")));
}

TEST(DoctorDataTest, SaysWhatTheFileSystemIsNotGoodFor) {
  const support::scratch_directory place;
  const support::scratch_directory machine;
  const auto found = [&](const char* type, const char* rights = "rw") {
    auto x = on_mount(place.path(), machine, type, rights);
    x.config.values.storage.min_free_mb = 0;
    return found_by(check_data, x);
  };
  EXPECT_THAT(found("tmpfs"), ElementsAre(HasSubstr("is in memory")));
  EXPECT_THAT(found("overlay"), ElementsAre(HasSubstr("mount a volume there")));
  EXPECT_THAT(found("nfs4"), ElementsAre(HasSubstr("is on a network file system (nfs4)")));
  EXPECT_THAT(found("ext4", "ro"), ElementsAre(HasSubstr("read-only file system")));
}

TEST(DoctorDataTest, SaysWhoElseCanReadIt) {
  const support::scratch_directory place;
  fs::permissions(place.path(), fs::perms::group_read, fs::perm_options::add);
  EXPECT_THAT(found_by(check_data, planned_in(place.path())), Contains(HasSubstr("`chmod 700 " + place.path() + "`")));
}

TEST(DoctorDataTest, AMissingDirectoryIsMadeLater) {
  const support::scratch_directory place;
  EXPECT_THAT(found_by(check_data, planned_in(place.path() + "/a/b")),
              Contains("note: " + place.path() + "/a/b will be created at the first start"));
  EXPECT_FALSE(fs::exists(place.path() + "/a"));
}

TEST(DoctorDataTest, AStoreOfANewerVersionIsToldInTheWordsOfTheNode) {
  const support::scratch_directory place;
  auto x = planned_in(place.path());
  x.read_storage_version = [](const std::string&) -> caf::expected<std::optional<uint32_t>> {
    return make_error(ec::invalid, "the store has format 9");
  };
  EXPECT_THAT(found_by(check_data, x), Contains("problem: the store has format 9"));
}

} // namespace overwatch::cli::doctor
