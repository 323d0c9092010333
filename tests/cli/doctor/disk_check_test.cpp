#include "tests/cli/doctor/made_subject.hpp"
#include "tests/support/process/scratch_directory.hpp"

#include <filesystem>

namespace overwatch::cli::doctor {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TEST(DoctorDiskTest, MeasuresAndLeavesNothing) {
  const support::scratch_directory place;
  EXPECT_THAT(found_by(check_disk, planned_in(place.path())), ElementsAre(HasSubstr("fsync takes ")));
  EXPECT_TRUE(std::filesystem::is_empty(place.path()));
}

TEST(DoctorDiskTest, HasNothingToMeasureBeforeTheFirstStart) {
  EXPECT_THAT(found_by(check_disk, planned_in("/nonexistent/data")), IsEmpty());
}

} // namespace overwatch::cli::doctor
