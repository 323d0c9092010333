#include "runtime/monitoring/monitors/own_certificates.hpp"

#include "tests/config/tls/made_certificates.hpp"
#include "tests/support/process/program_run.hpp"

#include <gmock/gmock.h>

#include <filesystem>

using namespace overwatch;
using testing::HasSubstr;

class OwnCertificatesTest : public ::testing::Test {
protected:
  certificate_files files(const std::string& certificate, const std::string& key, const std::string& ca = {}) const {
    return {made.path(certificate), made.path(key), ca.empty() ? ca : made.path(ca)};
  }

  void install(const std::string& from, const std::string& to) const {
    std::filesystem::copy_file(made.path(from), made.path(to), std::filesystem::copy_options::overwrite_existing);
  }

  test::made_certificates made;
  std::chrono::system_clock::time_point today = std::chrono::system_clock::now();
};

TEST_F(OwnCertificatesTest, HttpsRenewalCountsOnlyOnceTheKeyMatches) {
  monitors::own_certificates own{files("soon.crt", "soon.key"), {}};
  install("a.crt", "soon.crt");
  const auto stale = own.measure(today + std::chrono::hours{24}).at(0);
  EXPECT_EQ(stale.metric, "certificate_days");
  EXPECT_NEAR(stale.number.value_or(0), 9, 0.1);
  EXPECT_THAT(stale.note, HasSubstr("unusable"));
  install("a.key", "soon.key");
  EXPECT_NEAR(own.measure(today).at(0).number.value_or(0), 90, 0.1);
}

TEST_F(OwnCertificatesTest, UnusableClusterFilesAreReportedByOneMetric) {
  monitors::own_certificates own{{}, files("soon.crt", "soon.key", "ca.crt")};
  const auto unusable = [&] {
    const auto values = own.measure(today);
    EXPECT_TRUE(values.at(0).number) << "a missing expiry would be a second alert";
    EXPECT_EQ(values.at(1).metric, "cluster_key_unusable");
    EXPECT_EQ(values.at(1).number, values.at(1).note.empty() ? 0 : 1);
    return values.at(1).note;
  };
  EXPECT_EQ(unusable(), "");
  install("a.crt", "soon.crt");
  EXPECT_THAT(unusable(), HasSubstr("does not belong"));
  install("a.key", "soon.key");
  EXPECT_EQ(unusable(), "");
  std::filesystem::remove(made.path("ca.crt"));
  EXPECT_THAT(unusable(), HasSubstr("the CA"));
  std::filesystem::remove(made.path("soon.crt"));
  EXPECT_THAT(unusable(), HasSubstr("the certificate"));
}

TEST_F(OwnCertificatesTest, IntermediateCaIsAcceptedInEitherFileAndItsEndCounts) {
  const auto run = support::run_program({"sh", "-ec", R"(cd "$0"
    new() { n=$1 d=$2; shift 2; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$n \
      -days $d -keyout $n.key -out $n.crt "$@"; }
    new root 900; new issuing 40 -CA root.crt -CAkey root.key; new node 90 -CA issuing.crt -CAkey issuing.key
    cat node.crt issuing.crt > chain.pem; cat expired.crt issuing.crt root.crt > cas.pem)",
                                         made.path("")});
  ASSERT_TRUE(std::filesystem::exists(made.path("cas.pem"))) << run.output;
  today = std::chrono::system_clock::now();
  for (const auto& x : {files("chain.pem", "node.key", "root.crt"), files("node.crt", "node.key", "cas.pem")}) {
    EXPECT_THAT(check_certificates(x, today), testing::IsEmpty());
    EXPECT_THAT(check_certificates(x, today + std::chrono::hours{24 * 41}).at(0).message, HasSubstr("\"issuing\" in"));
    const auto value = monitors::own_certificates{{}, x}.measure(today).at(0);
    EXPECT_EQ(value.metric, "cluster_certificate_days");
    EXPECT_NEAR(value.number.value_or(0), 40, 0.1);
    EXPECT_THAT(value.note, HasSubstr("issuing"));
  }
  EXPECT_THAT(check_certificates(files("node.crt", "node.key", "issuing.crt"), today).at(0).message,
              HasSubstr("add the root CA"));
  EXPECT_THAT(check_certificates(files("chain.pem", "node.key", "ca.crt"), today).at(0).message,
              HasSubstr("was not issued by"));
}
