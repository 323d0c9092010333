#include "config/tls/certificate_authority.hpp"
#include "runtime/monitoring/monitors/http_look.hpp"
#include "tests/monitoring/monitors/answering_server.hpp"
#include "tests/monitoring/monitors/looking.hpp"
#include "tests/monitoring/monitors/unprivileged.hpp"
#include "tests/platform/system/scoped_variable.hpp"
#include "tests/support/process/background_program.hpp"
#include "tests/support/process/eventually.hpp"
#include "tests/support/process/reserved_port.hpp"
#include "tests/support/process/scratch_directory.hpp"

#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>

#include <fstream>

using namespace overwatch;
using namespace overwatch::test;
using testing::AllOf;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

namespace {

probe_finding check_service(const std::string& target, option_map options = {},
                            milliseconds limit = std::chrono::minutes{1}) {
  return only(make(definition_of(monitor_kind::service, target, std::move(options)))->look(limit));
}

/// Checks a server whose only response is `200 OK` with `body`.
probe_finding check_page(const std::string& body, option_map options, const std::string& fields = {}) {
  answering_server server{[&](const std::string&) { return http_text("200 OK", body, fields); }};
  return check_service(server.address(), std::move(options));
}

/// `/STATUS?LOCATION` sets a cookie and redirects; every other path is `200 OK`.
std::string redirecting_page(const std::string& request_line) {
  auto path = request_line.substr(request_line.find(' ') + 1);
  path.erase(path.rfind(' '));
  if (!path.starts_with("/30"))
    return http_text("200 OK", "");
  auto location = path.substr(5) == "spaces" ? "/a b" : path.substr(5);
  return http_text(path.substr(1, 3) + " Moved", "", "Set-Cookie: seen=1; Path=/\r\nlocation: " + location + "\r\n");
}

class TlsCheckTest : public testing::Test {
protected:
  static certificate_validity valid_for(int days) {
    auto now = std::chrono::system_clock::now();
    return {now - std::chrono::hours{24 * 10}, now + std::chrono::hours{24 * days}};
  }

  std::string write(const std::string& name, const std::string& text) const { return here.write(name, text); }

  /// Starts a server for `host` that responds with the file in the request's path. Returns `127.0.0.1:PORT`.
  std::string serve(const std::string& name, int days, const std::string& host = "127.0.0.1",
                    const std::string& arguments = {}) {
    auto pair = issue_certificate(authority, name, {host}, valid_for(days));
    write(name + ".pem", pair.certificate + pair.key);
    auto address = "127.0.0.1:" + ports.emplace_back(std::make_unique<support::reserved_port>())->text();
    auto command =
      "cd \"$0\" && exec openssl s_server -HTTP -accept " + address + " -cert " + name + ".pem " + arguments;
    servers.push_back(std::make_unique<support::background_program>(
      std::vector<std::string>{"sh", "-c", command, here.path()}, here.path() + "/" + name + ".log"));
    EXPECT_TRUE(support::eventually([&] { return check_service("tcp://" + address).problem.empty(); }))
      << servers.back()->output();
    return address;
  }

  support::scratch_directory here;
  key_pair authority = make_authority("authority", valid_for(500));
  option_map trusted{{"ca-file", write("ca.pem", authority.certificate)}};
  std::vector<std::unique_ptr<support::reserved_port>> ports;
  std::vector<std::unique_ptr<support::background_program>> servers;
};

/// Runs `body` on a thread with a network namespace that has only the loopback interface. False without the privilege.
bool run_in_private_network(const std::function<void()>& body) {
  auto allowed = false;
  std::thread{[&] {
    allowed = ::unshare(CLONE_NEWNET) == 0;
    if (!allowed)
      return;
    ifreq loopback{};
    std::string_view{"lo"}.copy(loopback.ifr_name, 2);
    loopback.ifr_flags = IFF_UP;
    auto fd = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    EXPECT_EQ(::ioctl(fd, SIOCSIFFLAGS, &loopback), 0);
    ::close(fd);
    body();
  }}.join();
  return allowed;
}

void set_ipv4_sysctl(const std::string& name, const std::string& value) {
  EXPECT_TRUE(std::ofstream{"/proc/sys/net/ipv4/" + name} << value << std::flush) << name;
}

void expect_echo_replies() {
  std::vector<std::string> targets{"ping:127.0.0.1", "ping:localhost"};
  if (answering_server{redirecting_page, AF_INET6}.works())
    targets.emplace_back("ping:::1");
  for (const auto& target : targets) {
    auto found = check_service(target);
    EXPECT_EQ(found.problem, "");
    EXPECT_EQ(number(found, "up"), 1);
    EXPECT_EQ(number(found, "packet_loss_percent"), 0);
    EXPECT_GT(number(found, "latency_ms"), 0);
  }
}

} // namespace

TEST(HttpCheckTest, SendsMethodHeadersAndBody) {
  answering_server server{redirecting_page};
  EXPECT_EQ(check_service(server.address(), {{"body", "{\"a\": 1}"}, {"header.X-Api-Key", "k, 1"}}).problem, "");
  EXPECT_THAT(server.requests().back(),
              AllOf(StartsWith("POST / "), HasSubstr("\r\nX-Api-Key: k, 1\r\n"),
                    HasSubstr("\r\nContent-Type: application/json\r\n"), EndsWith("\r\n\r\n{\"a\": 1}")));
  check_service(server.address(), {{"method", "PUT"}, {"body", "[a]"}, {"header.content-type", "text/plain"}});
  EXPECT_THAT(server.requests().back(), AllOf(StartsWith("PUT / "), HasSubstr("text/plain"), Not(HasSubstr("json"))));
}

TEST(HttpCheckTest, RequestsThatCouldChangeOrReadANodeAreMarkedAsForwarded) {
  answering_server server{redirecting_page};
  for (const auto& option : option_map{
         {"method", "DELETE"}, {"body", "a"}, {"header.Via", ""}, {"json.keys", "1"}, {"metric.count", "count"}}) {
    check_service(server.address(), {option});
    EXPECT_THAT(server.requests().back(), HasSubstr("\r\nVia: 1.1 overwatch\r\n")) << option.first;
  }
  check_service(server.address());
  EXPECT_THAT(server.requests().back(), Not(HasSubstr("Via:")));
}

TEST(HttpCheckTest, CookiesLastForOneCheck) {
  answering_server server{redirecting_page};
  auto probe = make(definition_of(monitor_kind::service, server.address("/302?/"), {{"header.Cookie", "own=2"}}));
  for (size_t check = 0; check < 2; ++check) {
    EXPECT_EQ(only(probe->look(usual_limit)).problem, "");
    EXPECT_THAT(server.requests().at(2 * check), HasSubstr("\r\nCookie: own=2\r\n"));
    EXPECT_THAT(server.requests().at(2 * check + 1), HasSubstr("\r\nCookie: seen=1; own=2\r\n"));
  }
}

TEST(HttpCheckTest, RedirectsChangeTheMethodAsInABrowser) {
  answering_server server{redirecting_page};
  auto request_after = [&](const std::string& path, const std::string& method) {
    EXPECT_EQ(check_service(server.address(path), {{"method", method}, {"body", "{}"}}).problem, "");
    return server.requests().back();
  };
  EXPECT_THAT(request_after("/302?/b", "POST"), AllOf(StartsWith("GET /b "), Not(HasSubstr("Content-"))));
  EXPECT_THAT(request_after("/303?/b", "PUT"), StartsWith("GET /b "));
  EXPECT_THAT(request_after("/301?/b", "PUT"), AllOf(StartsWith("PUT /b "), EndsWith("{}")));
  EXPECT_THAT(request_after("/307?/b", "POST"), AllOf(StartsWith("POST /b "), HasSubstr("json"), EndsWith("{}")));
  EXPECT_THAT(request_after("/302?spaces", "POST"), StartsWith("GET /a%20b "));
  check_service(server.address("/303?/b"), {{"method", "HEAD"}});
  EXPECT_THAT(server.requests().back(), StartsWith("HEAD /b "));
}

TEST(HttpCheckTest, SecretsStayWithTheirOrigin) {
  answering_server server{redirecting_page};
  answering_server other{redirecting_page};
  auto target = "http://me:pw@127.0.0.1:" + server.port() + "/302?" + other.address("/302?") + server.address("/back");
  option_map headers{{"header.X-Api-Key", "hidden"}, {"header.Cookie", "a=hidden"}, {"header.Accept", "text/csv"}};
  EXPECT_EQ(check_service(target, headers).problem, "");
  ASSERT_EQ(server.requests().size(), 2u);
  for (const auto& request : server.requests())
    EXPECT_THAT(request, AllOf(HasSubstr("X-Api-Key: hidden"), HasSubstr("Authorization: Basic bWU6cHc=")));
  EXPECT_THAT(other.requests().at(0),
              AllOf(HasSubstr("Accept: text/csv"), Not(HasSubstr("hidden")), Not(HasSubstr("Authorization"))));
}

TEST(HttpCheckTest, TargetIsEscapedAsInABrowser) {
  answering_server server{redirecting_page};
  const auto place = "127.0.0.1:" + server.port();
  const auto found = check_service("http://ann@shop.example:a b:%2F@" + place + "/ü b/{%20}?q=\"a b\"&r={%41}#c d \n");
  EXPECT_EQ(found.problem, "");
  EXPECT_THAT(found.resource_id, StartsWith("http://" + place + "/ü b/"));
  EXPECT_EQ(check_service(server.address("/health ")).problem, "");
  ASSERT_EQ(server.requests().size(), 2u);
  EXPECT_THAT(server.requests().at(0), AllOf(StartsWith("GET /%C3%BC%20b/%7B%20%7D?q=%22a%20b%22&r={%41} HTTP/"),
                                             HasSubstr("Basic YW5uQHNob3AuZXhhbXBsZTphIGI6Lw==")));
  EXPECT_THAT(server.requests().at(1), StartsWith("GET /health HTTP/"));
}

TEST(HttpCheckTest, TargetThatCannotBeRequestedIsRefused) {
  for (const auto* target : {"http://me:hid/den@localhost/", "http://me:hid#den@localhost/", "http://local host/",
                             "http://localhost:99999/", "http://localhost:port/", "https://[::1/", "http://me@/"})
    EXPECT_THAT(refusal(definition_of(monitor_kind::service, target)),
                AllOf(StartsWith("/target: "), HasSubstr("%2F"), Not(HasSubstr("hid"))))
      << target;
  for (const auto* target : {"https://[::1]:8443/a@b", "http://bücher.localhost?a=/", "http://localhost"})
    EXPECT_EQ(refusal(definition_of(monitor_kind::service, target)), "");
}

TEST(HttpCheckTest, TextIsFoundInTheDeclaredCharacterSetAndInRawBytes) {
  const option_map greeting{{"text", "Grüße €"}};
  const std::string windows = "Gr\xfc\xdf\x65 \x80";
  EXPECT_EQ(check_page(windows, greeting, "Content-Type: text/html; Charset=\"ISO-8859-1\"\r\n").problem, "");
  EXPECT_NE(check_page(windows, greeting).problem, "") << "nothing is guessed";
  EXPECT_EQ(check_page(windows + "Grüße €", greeting).problem, "") << "invalid bytes are no error";
  EXPECT_EQ(check_page("Grüße €", greeting, "Content-Type: text/html; charset=latin1\r\n").problem, "");
  EXPECT_EQ(check_page("Grüße €", greeting, "Content-Type: text/html; charset=unknown\r\n").problem, "");
  EXPECT_NE(check_page(windows, greeting, "Content-Type: text/html; charset=utf-8\r\n").problem, "");
  EXPECT_EQ(check_page("<META charset='koi8-r'>" + std::string(9000, ' ') + "\xc4\xc1", {{"text", "да"}}).problem, "");
  const std::string wide{"\xff\xfeo\0k\0", 6};
  EXPECT_EQ(check_page(wide, {{"text", "ok"}}, "Content-Type: text/plain; charset=utf-16\r\n").problem, "");
  EXPECT_EQ(check_page(wide, {{"text", "ok"}}).problem, "") << "a byte order mark is a declaration";
  const auto late = "<!--" + std::string(5000, ' ') + "--><meta charset=latin1>" + windows;
  EXPECT_EQ(check_page(late, greeting).problem, "");
  EXPECT_NE(check_page(late, {{"absent-text", "Grüße"}}).problem, "");
  EXPECT_EQ(check_page("<?xml version='1.0' encoding='latin1'?><a>" + windows, greeting).problem, "");
  EXPECT_NE(check_page(windows, {{"absent-text", "Grüße"}}, "Content-Type: text/html; charset=latin1\r\n").problem, "");
}

TEST(HttpCheckTest, AbsentTextNeedsTheWholeBody) {
  const option_map no_error{{"absent-text", "Fatal error"}};
  EXPECT_EQ(check_page(std::string(monitors::max_http_body, 'x'), no_error).problem, "");
  auto found = check_page("Fatal error" + std::string(monitors::max_http_body, 'x'), no_error);
  EXPECT_THAT(found.problem, HasSubstr("contains \"Fatal error\""));
  EXPECT_EQ(number(found, "up"), 0);
  found = check_page(std::string(monitors::max_http_body, 'x') + "Fatal error", no_error);
  EXPECT_TRUE(found.unreachable);
  EXPECT_THAT(found.problem, HasSubstr("larger than 1 MiB"));
}

TEST(HttpCheckTest, ResponseHeadersAreCompared) {
  auto problem = [](const std::string& name, const std::string& text) {
    return check_page("", {{"response-header." + name, text}}, "Vary: Accept\r\nvary: Origin\r\n").problem;
  };
  EXPECT_EQ(problem("VARY", "Origin"), "");
  EXPECT_EQ(problem("Vary", ""), "");
  EXPECT_THAT(problem("Vary", "Cookie"), EndsWith("response header Vary does not contain \"Cookie\""));
  EXPECT_THAT(problem("ETag", ""), HasSubstr("no header ETag"));
}

TEST(HttpCheckTest, JsonFieldsAreComparedAndMeasured) {
  const std::string body = R"({"status": "ok", "checks": [{"up": true}], "db.pool": {"size": 5.0}, "none": null,
                               "id": 9007199254740993})";
  auto problem = [&body](const std::string& path, const std::string& value) {
    return check_page(body, {{"json." + path, value}}).problem;
  };
  for (const auto& [path, value] :
       option_map{{"status", "ok"}, {"checks.0.up", "true"}, {"db.pool.size", "5"}, {"checks", ""}, {"none", "null"}})
    EXPECT_EQ(problem(path, value), "") << path;
  EXPECT_THAT(problem("status", "o"), EndsWith("JSON field status is \"ok\", expected o"));
  EXPECT_THAT(problem("none", ""), EndsWith("JSON field none is null"));
  EXPECT_NE(problem("id", "9007199254740992"), "");
  for (const std::string path : {"checks.1.up", "checks.up", "status.0", "db"})
    EXPECT_THAT(problem(path, "true"), EndsWith("no JSON field " + path));
  EXPECT_THAT(check_page("<html>", {{"json.status", "ok"}}).problem, HasSubstr("not JSON"));

  auto found =
    check_page(body, {{"metric.pool", "db.pool.size"}, {"metric.db", "checks.0.up"}, {"metric.s", "status"}});
  EXPECT_EQ(found.problem, "");
  EXPECT_EQ(number(found, "pool"), 5);
  EXPECT_EQ(number(found, "db"), 1);
  EXPECT_FALSE(reading(found, "s").number);
  EXPECT_EQ(reading(found, "s").note, "JSON field status is not a number or an array");
}

TEST(HttpCheckTest, WrongOptionsAreRefusedWithoutQuotingSecrets) {
  auto why = [](const std::string& target, option_map options) {
    return refusal(definition_of(monitor_kind::service, target, std::move(options)));
  };
  for (const auto& option : option_map{{"header.A", "hidden\r\nB: c"},
                                       {"header.A B", "hidden"},
                                       {"header.", "hidden"},
                                       {"header.content-length", "0"},
                                       {"response-header.A:", ""},
                                       {"metric.latency_ms", "a"},
                                       {"metric.a", ""},
                                       {"server-name", "a"},
                                       {"count", "1"}})
    EXPECT_THAT(why("http://localhost/", {option}),
                AllOf(StartsWith("/options/" + option.first + ": "), Not(HasSubstr("hidden"))));
  EXPECT_THAT(why("http://localhost/", {{"method", "GET"}, {"body", "a"}}), HasSubstr("such as POST"));
  EXPECT_THAT(why("http://localhost/", {{"method", "HEAD"}, {"json.a", "b"}}), HasSubstr("such as GET"));
  EXPECT_THAT(why("tls://localhost:993", {{"text", "a"}}), HasSubstr("http://"));
  for (const auto* target : {"ping:", "ping://localhost", "ping:localhost:80", "tls://localhost"})
    EXPECT_THAT(why(target, {}), StartsWith("/target: ")) << target;
  EXPECT_EQ(why("ping:localhost", {{"tags", "a,b"}}), "");
}

TEST_F(TlsCheckTest, TheFirstCertificateToExpireOfAllRedirectsIsReported) {
  auto soon = "https://" + serve("soon", 3);
  auto late = "https://" + serve("late", 300);
  answering_server plain{redirecting_page};
  write("ok", http_text("200 OK", ""));
  for (const auto& [name, location] :
       option_map{{"to-soon", soon + "/ok"}, {"to-late", late + "/ok"}, {"to-plain", plain.address()}})
    write(name, http_text("302 Found", "", "Location: " + location + "\r\n"));
  for (const auto& target :
       {soon + "/to-late", late + "/to-soon", soon + "/to-plain", plain.address("/302?" + soon + "/to-late")}) {
    auto found = check_service(target, trusted);
    EXPECT_EQ(found.problem, "");
    EXPECT_NEAR(number(found, "certificate_days"), 3, 0.1) << target;
    EXPECT_EQ(reading(found, "certificate_days").note, "soon");
  }
}

TEST_F(TlsCheckTest, OnlyTheVerifiedChainCounts) {
  write("unused.pem", make_authority("unused", valid_for(-5)).certificate);
  auto target = "tls://" + serve("server", 900, "127.0.0.1", "-cert_chain unused.pem");
  EXPECT_NEAR(number(check_service(target, trusted), "certificate_days"), 500, 0.1) << "the CA, which is not sent";
  EXPECT_NEAR(number(check_service(target, {{"verify", "no"}}), "certificate_days"), 900, 0.1);
}

TEST_F(TlsCheckTest, TheEnvironmentNamesTheSystemCas) {
  auto target = "tls://" + serve("server", 900);
  EXPECT_THAT(check_service(target).problem, HasSubstr("certificate"));
  support::background_program rehash{{"openssl", "rehash", here.path()}, here.path() + "/rehash.log"};
  ASSERT_EQ(rehash.wait(std::chrono::minutes{1}), 0) << rehash.output();
  for (const auto& [name, path] : option_map{{"SSL_CERT_FILE", trusted["ca-file"]}, {"SSL_CERT_DIR", here.path()}}) {
    const scoped_variable variable{name, path};
    EXPECT_EQ(check_service(target).problem, "") << name;
    EXPECT_NEAR(number(check_service(target, {{"verify", "no"}}), "certificate_days"), 500, 0.1) << name;
    const auto unrelated = write("unrelated.txt", make_authority("unrelated", valid_for(500)).certificate);
    EXPECT_THAT(check_service(target, {{"ca-file", unrelated}}).problem, HasSubstr("certificate"))
      << "ca-file replaces " << name;
  }
}

TEST(HttpCheckTest, OnlyLoopbackAddressesBypassTheProxy) {
  answering_server proxy{redirecting_page};
  answering_server server{redirecting_page};
  const scoped_variable http_proxy{"http_proxy", proxy.address()};
  const scoped_variable no_proxy{"no_proxy", "unused.localhost"};
  EXPECT_EQ(check_service(server.address()).problem, "");
  EXPECT_THAT(proxy.requests(), testing::IsEmpty());
  EXPECT_EQ(check_service("http://127.localhost:" + server.port()).problem, "");
  EXPECT_THAT(proxy.requests(), testing::ElementsAre(StartsWith("GET http://127.localhost:")));
}

TEST_F(TlsCheckTest, APortIsVerifiedWithoutHttp) {
  auto target = "tls://" + serve("mail", 30, "mail.example.org", "-alpn imap");
  auto found = check_service(target, trusted);
  EXPECT_THAT(found.problem, HasSubstr("127.0.0.1'")) << "the certificate is for another name";
  EXPECT_NEAR(number(found, "certificate_days"), 30, 0.1);
  trusted["server-name"] = "mail.example.org";
  found = check_service(target, trusted);
  EXPECT_EQ(found.problem, "");
  EXPECT_GT(number(found, "latency_ms"), 0);
  EXPECT_FALSE(has(found, "status_code"));

  found = check_service(target, {{"ca-file", here.path() + "/missing"}});
  EXPECT_TRUE(found.unreachable) << "the fault is on the node";
  EXPECT_THAT(found.problem, HasSubstr("/missing"));
  servers.clear();
  found = check_service(target, trusted);
  EXPECT_EQ(number(found, "up"), 0);
  EXPECT_FALSE(reading(found, "certificate_days").number);
}

TEST(PingCheckTest, UsesWhicheverSocketIsAllowed) {
  auto ran = run_in_private_network([] {
    expect_echo_replies();
    run_unprivileged([] {
      auto found = check_service("ping:127.0.0.1");
      EXPECT_TRUE(found.unreachable);
      EXPECT_THAT(found.problem, HasSubstr("ping_group_range"));
    });
    set_ipv4_sysctl("ping_group_range", std::to_string(::getgid()) + " " + std::to_string(::getgid()));
    run_unprivileged(expect_echo_replies);
  });
  if (!ran)
    GTEST_SKIP() << "needs the right to create a network namespace";
}

TEST(PingCheckTest, AHostWithoutRepliesIsDown) {
  auto ran = run_in_private_network([] {
    set_ipv4_sysctl("icmp_echo_ignore_all", "1");
    auto found = check_service("ping:127.0.0.1", {}, milliseconds{500});
    EXPECT_EQ(number(found, "up"), 0) << "a raw socket receives its own requests";
    found = check_service("ping:192.0.2.1"); // the namespace has no route
    EXPECT_THAT(found.problem, HasSubstr("Network is unreachable"));
    EXPECT_FALSE(found.unreachable);
    EXPECT_EQ(number(found, "packet_loss_percent"), 100);
  });
  if (!ran)
    GTEST_SKIP() << "needs the right to create a network namespace";
}
