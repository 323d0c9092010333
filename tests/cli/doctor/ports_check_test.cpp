#include "tests/cli/doctor/made_subject.hpp"
#include "tests/cli/stub_node.hpp"
#include "tests/support/process/reserved_port.hpp"

namespace overwatch::cli::doctor {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

namespace {

subject at_port(uint16_t port) {
  auto result = planned_in("/nonexistent/data");
  result.config.values.http.port = port;
  return result;
}

} // namespace

TEST(DoctorPortsTest, NamesWhoHasThePort) {
  const stub_node other;
  EXPECT_THAT(
    found_by(check_ports, at_port(other.port())),
    ElementsAre(testing::AllOf(StartsWith("problem: 127.0.0.1:" + std::to_string(other.port()) + " is in use by "),
                               HasSubstr("(process " + std::to_string(::getpid()) + ")"))));
}

TEST(DoctorPortsTest, ItsOwnPortIsGood) {
  const stub_node own;
  auto x = at_port(own.port());
  x.process = ::getpid();
  EXPECT_THAT(found_by(check_ports, x),
              ElementsAre("good: the node is listening on 127.0.0.1:" + std::to_string(own.port())));
}

TEST(DoctorPortsTest, AFreePortCanBeUsed) {
  const support::reserved_port free;
  EXPECT_THAT(found_by(check_ports, at_port(free.number())),
              ElementsAre("good: 127.0.0.1:" + free.text() + " can be used"));
  auto x = at_port(free.number());
  x.process = ::getpid();
  EXPECT_THAT(found_by(check_ports, x), ElementsAre(HasSubstr("is not listening on 127.0.0.1:" + free.text())));
}

TEST(DoctorPortsTest, AnAddressThatIsNotHereIsToldAndNotUsed) {
  const support::reserved_port free;
  auto x = at_port(free.number());
  x.config.values.http.address = "192.0.2.1"; // of documentation: nobody has it
  EXPECT_THAT(found_by(check_ports, x), ElementsAre(HasSubstr("has the address 192.0.2.1")));
}

} // namespace overwatch::cli::doctor
