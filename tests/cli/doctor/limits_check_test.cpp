#include "tests/cli/doctor/made_subject.hpp"
#include "tests/support/process/scratch_directory.hpp"

#include <filesystem>

namespace overwatch::cli::doctor {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

namespace {

class DoctorLimitsTest : public testing::Test {
protected:
  DoctorLimitsTest() {
    write("proc/self/mountinfo", "30 22 0:26 / /groups rw - cgroup2 cgroup2 rw\n");
    write("proc/77/cgroup", "0::/system/overwatch\n");
    write("groups/system/overwatch/pids.max", "max\n");
    limit_files(65'536);
    x_ = planned_in("/nonexistent/data");
    x_.root = machine_.path();
    x_.process = 77;
  }

  void write(const std::string& path, const std::string& text) { machine_.write(path, text); }

  void limit_files(int soft) {
    write("proc/77/limits", "Limit                     Soft Limit           Hard Limit           Units\n"
                            "Max processes             unlimited            unlimited            processes\n"
                            "Max open files            " +
                              std::to_string(soft) + "                 524288               files\n");
  }

  const support::scratch_directory machine_;
  subject x_;
};

} // namespace

TEST_F(DoctorLimitsTest, EnoughIsGood) {
  EXPECT_THAT(found_by(check_limits, x_), ElementsAre("good: 65,536 open files"));
}

TEST_F(DoctorLimitsTest, TooFewFilesNameTheSettingOfTheService) {
  limit_files(1'024);
  x_.is_service = true;
  EXPECT_THAT(found_by(check_limits, x_),
              ElementsAre(HasSubstr("raise LimitNOFILE in a drop-in of overwatch.service")));
}

TEST_F(DoctorLimitsTest, TheTightestGroupAboveCounts) {
  write("groups/system/pids.max", "100\n");
  write("groups/system/memory.max", "104857600\n");
  EXPECT_THAT(found_by(check_limits, x_),
              ElementsAre(StartsWith("good: "), StartsWith("warning: the node may run 100 threads and processes"),
                          StartsWith("warning: the node may use 100 MiB of memory")));
}

TEST_F(DoctorLimitsTest, AGroupThatIsNearlyFullIsTold) {
  write("groups/system/overwatch/pids.max", "1000\n");
  write("groups/system/overwatch/pids.current", "950\n");
  write("groups/system/overwatch/memory.max", "1073741824\n");
  write("groups/system/overwatch/memory.current", "1063741824\n");
  EXPECT_THAT(found_by(check_limits, x_), ElementsAre(StartsWith("good: "), StartsWith("warning: 950 of the 1,000"),
                                                      HasSubstr("the kernel kills the node at the limit")));
}

TEST_F(DoctorLimitsTest, SystemdSetsThoseOfAServiceThatDoesNotRun) {
  x_.is_service = true;
  x_.process.reset();
  EXPECT_THAT(found_by(check_limits, x_), IsEmpty());
}

} // namespace overwatch::cli::doctor
