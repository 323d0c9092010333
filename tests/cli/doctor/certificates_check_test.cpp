#include "tests/cli/doctor/made_subject.hpp"
#include "tests/config/tls/made_certificates.hpp"

namespace overwatch::cli::doctor {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

namespace {

subject with_certificate(const std::string& certificate, const std::string& key, const std::string& host) {
  auto result = planned_in("/nonexistent/data");
  result.flags["http.certificate"] = certificate;
  result.flags["http.key"] = key;
  result.flags["http.allowed-hosts"] = host;
  result.config = result.load();
  return result;
}

} // namespace

TEST(DoctorCertificatesTest, JudgesNamesAndEnds) {
  const test::made_certificates made;
  EXPECT_THAT(found_by(check_certificates, with_certificate(made.path("a.crt"), made.path("a.key"), "localhost:8765")),
              ElementsAre(StartsWith("good: `http.certificate` is valid for a, 127.0.0.1, localhost until ")));
  EXPECT_THAT(found_by(check_certificates, with_certificate(made.path("a.crt"), made.path("a.key"), "ops.example.org")),
              ElementsAre(HasSubstr("but not for ops.example.org")));
  EXPECT_THAT(found_by(check_certificates, with_certificate(made.path("soon.crt"), made.path("soon.key"), "")),
              ElementsAre(AllOf(StartsWith("warning: "), HasSubstr("expires on"))));
  EXPECT_THAT(found_by(check_certificates, with_certificate(made.path("a.crt"), made.path("b.key"), "")),
              ElementsAre(AllOf(StartsWith("problem: "), HasSubstr("is not the private key of"))));
}

TEST(DoctorCertificatesTest, ToldOnce) {
  const test::made_certificates made;
  EXPECT_THAT(found_by(check_configuration, with_certificate(made.path("a.crt"), made.path("b.key"), "")),
              ElementsAre(StartsWith("good: ")));
  EXPECT_THAT(found_by(check_certificates, planned_in("/nonexistent/data")), IsEmpty());
}

} // namespace overwatch::cli::doctor
