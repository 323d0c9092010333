#include "tests/cli/doctor/made_subject.hpp"
#include "tests/support/written_file.hpp"

namespace overwatch::cli::doctor {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

namespace {

subject with_file(const std::string& path) {
  auto result = planned_in("/nonexistent/data");
  result.config_file = path;
  return result;
}

} // namespace

TEST(DoctorConfigurationTest, SaysWhatFileAndLineAreWrong) {
  const support::written_file file{"http {\n  port = 70000\n}\n"};
  EXPECT_THAT(found_by(check_configuration, with_file(file.path())),
              ElementsAre(StartsWith("problem: " + file.path() + ":2:")));
}

TEST(DoctorConfigurationTest, ANodeMayRunWithAnEarlierFile) {
  const support::written_file file{"http {\n  port = 9000\n  threads = 64\n}\n"};
  auto x = with_file(file.path());
  x.answers.by_path["/config"] = parse_json(R"({"restart_settings":{"http.port":"8765","http.threads":"64"}})").value();
  EXPECT_THAT(found_by(check_configuration, x),
              ElementsAre(HasSubstr("`http.port` is 9000 in " + file.path() +
                                    ", but the node runs with 8765: restart the node")));
}

TEST(DoctorConfigurationTest, PointsOutAReceiverWhoseOutagesAreNotCritical) {
  const support::written_file file{R"(receivers {
    old { kind = "alertmanager", url = "https://example.org" }
    new { kind = "webhook", url = "https://example.org", standard-severities = true }
    chat { kind = "slack", url = "https://example.org" }
  })"};
  EXPECT_THAT(found_by(check_configuration, with_file(file.path())),
              ElementsAre(testing::AllOf(StartsWith("note: receiver old "), HasSubstr("standard-severities = true")),
                          StartsWith("good: ")));
}

TEST(DoctorConfigurationTest, NamesAGoodFile) {
  const support::written_file file{"http {\n  port = 9000\n}\n"};
  EXPECT_THAT(found_by(check_configuration, with_file(file.path())), ElementsAre("good: " + file.path() + " is valid"));
  EXPECT_THAT(found_by(check_configuration, with_file("")), ElementsAre(StartsWith("good: no configuration file")));
}

} // namespace overwatch::cli::doctor
