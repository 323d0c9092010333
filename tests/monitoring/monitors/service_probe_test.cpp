#include "runtime/monitoring/monitors/http_look.hpp"
#include "tests/config/tls/made_certificates.hpp"
#include "tests/monitoring/monitors/answering_server.hpp"
#include "tests/monitoring/monitors/looking.hpp"
#include "tests/support/process/background_program.hpp"
#include "tests/support/process/eventually.hpp"
#include "tests/support/process/reserved_port.hpp"
#include "tests/support/process/scratch_directory.hpp"

using namespace overwatch;
using namespace overwatch::test;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

namespace {

probe_finding look_at(const std::string& target, option_map options = {}, milliseconds limit = usual_limit) {
  return only(make(definition_of(monitor_kind::service, target, std::move(options)))->look(limit));
}

std::string pages(const std::string& request) {
  if (request.rfind("GET /ok", 0) == 0 || request.rfind("HEAD /ok", 0) == 0)
    return http_text("200 OK", request.front() == 'H' ? "" : "all is well");
  if (request.rfind("GET /moved", 0) == 0)
    return http_text("302 Found", "", "Location: /ok\r\n");
  if (request.rfind("GET /round", 0) == 0)
    return http_text("302 Found", "", "Location: /round\r\n");
  if (request.rfind("GET /large", 0) == 0)
    return http_text("200 OK", std::string(3 * monitors::max_http_body, 'x') + "the end");
  if (request.rfind("GET /file", 0) == 0)
    return http_text("302 Found", "", "Location: file:///etc/hostname\r\n");
  if (request.rfind("GET /silent", 0) == 0)
    return {};
  return http_text("503 Service Unavailable", "not now");
}

} // namespace

TEST(ServiceProbeTest, AnswersAreJudged) {
  answering_server server{pages};
  auto found = look_at(server.address("/ok"));
  EXPECT_EQ(found.resource_id, server.address("/ok"));
  EXPECT_EQ(found.problem, "");
  EXPECT_EQ(number(found, "up"), 1);
  EXPECT_EQ(number(found, "status_code"), 200);
  EXPECT_GT(number(found, "latency_ms"), 0);
  EXPECT_FALSE(has(found, "certificate_days"));

  found = look_at(server.address("/broken"));
  EXPECT_THAT(found.problem, HasSubstr("HTTP 503"));
  EXPECT_EQ(number(found, "up"), 0);
  EXPECT_FALSE(found.unreachable);
  EXPECT_EQ(look_at(server.address("/broken"), {{"status", "200,500-503"}}).problem, "");

  EXPECT_EQ(look_at(server.address("/ok"), {{"text", "is well"}}).problem, "");
  EXPECT_THAT(look_at(server.address("/ok"), {{"text", "is bad"}}).problem, HasSubstr("does not contain \"is bad\""));
  EXPECT_EQ(look_at(server.address("/ok"), {{"method", "HEAD"}}).problem, "");
}

TEST(ServiceProbeTest, RedirectsAreFollowedWithinBounds) {
  answering_server server{pages};
  EXPECT_EQ(number(look_at(server.address("/moved")), "status_code"), 200);
  EXPECT_EQ(number(look_at(server.address("/moved"), {{"redirects", "0"}}), "status_code"), 302);
  EXPECT_THAT(look_at(server.address("/round")).problem, HasSubstr("redirects"));
  EXPECT_EQ(number(look_at(server.address("/file")), "up"), 0) << "only to other servers";
}

TEST(ServiceProbeTest, LargeAnswersAreNotReadToTheirEnd) {
  answering_server server{pages};
  EXPECT_EQ(look_at(server.address("/large")).problem, "");
  EXPECT_NE(look_at(server.address("/large"), {{"text", "the end"}}).problem, "");
}

TEST(ServiceProbeTest, SilenceEndsWithTheLimit) {
  answering_server server{pages};
  auto found = look_at(server.address("/silent"), {}, milliseconds{300});
  EXPECT_THAT(found.problem, HasSubstr("timed out after 270 ms"));
  support::reserved_port nobody;
  EXPECT_EQ(number(look_at("http://127.0.0.1:" + nobody.text() + "/"), "up"), 0);
}

TEST(ServiceProbeTest, PasswordsAreInNoText) {
  answering_server server{pages};
  auto found = look_at("http://me:hidden@127.0.0.1:" + server.port() + "/broken?token=hidden&page=1");
  EXPECT_EQ(found.resource_id, "http://127.0.0.1:" + server.port() + "/broken?token=***&page=1");
  EXPECT_THAT(found.problem, AllOf(HasSubstr("503"), Not(HasSubstr("hidden"))));
}

TEST(ServiceProbeTest, PortsAreTried) {
  answering_server server{pages};
  auto found = look_at("tcp://127.0.0.1:" + server.port());
  EXPECT_EQ(found.problem, "");
  EXPECT_TRUE(has(found, "latency_ms"));
  support::reserved_port nobody;
  EXPECT_EQ(number(look_at("tcp://127.0.0.1:" + nobody.text()), "up"), 0);
}

TEST(ServiceProbeTest, SixIsAsGoodAsFour) {
  answering_server server{pages, AF_INET6};
  if (!server.works())
    GTEST_SKIP() << "this machine has no IPv6";
  EXPECT_EQ(look_at("tcp://[::1]:" + server.port()).problem, "");
  EXPECT_EQ(look_at("http://[::1]:" + server.port() + "/ok").problem, "");
}

TEST(ServiceProbeTest, NamesAreLookedUp) {
  auto found = look_at("dns:localhost");
  EXPECT_EQ(found.problem, "");
  EXPECT_GE(number(found, "addresses"), 1);
  EXPECT_EQ(look_at("dns:127.0.0.1", {{"address", "127.0.0.1"}}).problem, "");
  EXPECT_THAT(look_at("dns:127.0.0.1", {{"address", "127.0.0.2"}}).problem, HasSubstr("resolves to 127.0.0.1"));
}

TEST(ServiceProbeTest, CertificatesAreCountedInDays) {
  made_certificates certificates;
  support::scratch_directory here;
  auto serve = [&](const std::string& name, const support::reserved_port& port) {
    return std::make_unique<support::background_program>(
      std::vector<std::string>{"openssl", "s_server", "-accept", "127.0.0.1:" + port.text(), "-www", "-cert",
                               certificates.path(name + ".crt"), "-key", certificates.path(name + ".key")},
      here.path() + "/" + name + ".log");
  };
  support::reserved_port good_port;
  support::reserved_port old_port;
  auto good = serve("a", good_port);
  auto old = serve("expired", old_port);
  auto good_address = "https://127.0.0.1:" + good_port.text() + "/";
  option_map trusted{{"ca-file", certificates.path("ca.crt")}};
  probe_finding found;
  EXPECT_TRUE(support::eventually([&] {
    found = look_at(good_address, trusted);
    return found.problem.empty();
  }))
    << found.problem << good->output();
  EXPECT_NEAR(number(found, "certificate_days"), 90, 0.1);

  found = look_at(good_address);
  EXPECT_THAT(found.problem, HasSubstr("certificate")) << "nobody trusts it";
  EXPECT_NEAR(number(found, "certificate_days"), 90, 0.1);
  EXPECT_EQ(look_at(good_address, {{"verify", "no"}}).problem, "");

  EXPECT_TRUE(support::eventually([&] {
    found = look_at("https://127.0.0.1:" + old_port.text() + "/", trusted);
    return found.problem.find("certificate") != std::string::npos;
  }))
    << found.problem << old->output();
  EXPECT_NEAR(number(found, "certificate_days"), -1, 0.1) << "it ended a day ago";
}

TEST(ServiceProbeTest, StatusRangesAreRead) {
  EXPECT_EQ(monitors::parse_statuses("200-299,401"), (monitors::status_ranges{{200, 299}, {401, 401}}));
  for (const auto* wrong : {"", "20", "200-", "-200", "299-200", "200,,300", "600"})
    EXPECT_FALSE(monitors::parse_statuses(wrong)) << wrong;
}

TEST(ServiceProbeTest, FragmentPlaysNoPartInARedirect) {
  answering_server server{[](const std::string& request) {
    return request.rfind("GET /shop?lang=en ", 0) == 0 ? http_text("200 OK", "")
                                                       : http_text("302 Found", "", "Location: ?lang=en\r\n");
  }};
  EXPECT_EQ(look_at("http://127.0.0.1:" + server.port() + "/shop#second").problem, "");
}

TEST(ServiceProbeTest, InternationalHostNameIsEncoded) {
  answering_server server{pages};
  // libcurl resolves every name below localhost itself.
  EXPECT_EQ(look_at("http://bücher.localhost:" + server.port() + "/ok").problem, "");
}
