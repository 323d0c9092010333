#include "runtime/monitoring/monitors/dns_query.hpp"

#include "config/fs/owned_fd.hpp"
#include "tests/monitoring/monitors/looking.hpp"

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <atomic>
#include <thread>

using namespace overwatch;
using namespace overwatch::test;
using namespace std::string_literals;
using testing::HasSubstr;

namespace {

/// A name server on loopback with the same records for every name: their data by type. Without any, no name exists.
class loopback_name_server {
public:
  explicit loopback_name_server(std::multimap<int, std::string> records) : records_{std::move(records)} {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(address);
    EXPECT_EQ(::bind(socket_.get(), reinterpret_cast<sockaddr*>(&address), size), 0);
    ::getsockname(socket_.get(), reinterpret_cast<sockaddr*>(&address), &size);
    address_ = "127.0.0.1:" + std::to_string(ntohs(address.sin_port));
    thread_ = std::thread{[this] { serve(); }};
  }

  ~loopback_name_server() {
    stops_ = true;
    thread_.join();
  }

  loopback_name_server(const loopback_name_server&) = delete;
  loopback_name_server& operator=(const loopback_name_server&) = delete;

  probe_finding check(option_map options = {}, milliseconds limit = usual_limit) const {
    options["resolver"] = address_;
    return only(make(definition_of(monitor_kind::service, "dns:localhost.", std::move(options)))->look(limit));
  }

  std::atomic<bool> is_silent{false};

private:
  static std::string two_bytes(size_t x) { return {static_cast<char>(x >> 8U), static_cast<char>(x)}; }

  std::string response_to(const std::string& query) const {
    const auto question = query.substr(12, query.find('\0', 12) - 12 + 5);
    const auto type = question.substr(question.size() - 4, 2);
    std::string answers;
    size_t count = 0;
    for (const auto& [its_type, data] : records_)
      if (two_bytes(static_cast<size_t>(its_type)) == type) {
        answers.append("\xC0\x0C").append(type).append("\0\1\0\0\0\1"s).append(two_bytes(data.size())).append(data);
        ++count;
      }
    return query.substr(0, 2) + (records_.empty() ? "\x81\x83" : "\x81\x80") + two_bytes(1) + two_bytes(count) +
           "\0\0\0\0"s + question + answers;
  }

  void serve() {
    while (!stops_) {
      if (pollfd wait{socket_.get(), POLLIN, 0}; ::poll(&wait, 1, 10) <= 0)
        continue;
      std::array<char, 1'500> query{};
      sockaddr_in peer{};
      socklen_t size = sizeof(peer);
      const auto bytes =
        ::recvfrom(socket_.get(), query.data(), query.size(), 0, reinterpret_cast<sockaddr*>(&peer), &size);
      if (bytes <= 0 || is_silent)
        continue;
      const auto response = response_to({query.data(), static_cast<size_t>(bytes)});
      ::sendto(socket_.get(), response.data(), response.size(), 0, reinterpret_cast<sockaddr*>(&peer), size);
    }
  }

  const std::multimap<int, std::string> records_;
  owned_fd socket_{::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  std::string address_;
  std::atomic<bool> stops_{false};
  std::thread thread_;
};

} // namespace

TEST(DnsQueryTest, HostsFileDoesNotStandInForDns) {
  EXPECT_THAT(loopback_name_server{{}}.check().problem, HasSubstr("NXDOMAIN"));
}

TEST(DnsQueryTest, AddressesOfBothFamiliesAreFound) {
  const loopback_name_server server{{{1, "\xC0\0\2\1"s}, {28, "\x20\x01\x0D\xB8\0\0\0\0\0\0\0\0\0\0\0\1"s}}};
  const auto found = server.check({{"address", "2001:db8::1"}});
  EXPECT_EQ(found.problem, "");
  EXPECT_EQ(number(found, "addresses"), 2);
  EXPECT_THAT(server.check({{"record", "A"}, {"address", "192.0.2.2"}}).problem, testing::EndsWith("to 192.0.2.1"));
  EXPECT_THAT(server.check({{"record", "MX"}}).problem, HasSubstr("no MX record"));
}

TEST(DnsQueryTest, RecordsReadAsInAZoneFile) {
  const auto host = "\4mail\xC0\x0C"s;
  const loopback_name_server server{{{15, "\0\12"s + host},
                                     {16, "\6v=spf1\5 -all"},
                                     {33, "\0\1\0\2\0\31"s + host},
                                     {5, host},
                                     {6, host + host + "\0\0\0\7"s + std::string(16, '\0')},
                                     {257, "\0\5issueca.test"s}}};
  for (const auto& [type, text] : option_map{{"MX", "10 mail.localhost"},
                                             {"TXT", "v=spf1 -all"},
                                             {"SRV", "1 2 25 mail.localhost"},
                                             {"CNAME", "mail.localhost"},
                                             {"SOA", "mail.localhost 7 0"},
                                             {"CAA", "0 issue ca.test"}})
    EXPECT_EQ(server.check({{"record", type}, {"text", text}}).problem, "") << type;
  EXPECT_THAT(server.check({{"record", "TXT"}, {"text", "~all"}}).problem, HasSubstr("resolves to v=spf1 -all"));
}

TEST(DnsQueryTest, DamagedOrMissingResponseIsAProblem) {
  loopback_name_server server{{{16, "\77short"}, {1, "\1\2"}}};
  EXPECT_NE(server.check({{"record", "TXT"}}, milliseconds{300}).problem, "");
  EXPECT_NE(server.check({{"record", "A"}}, milliseconds{300}).problem, "");
  server.is_silent = true;
  EXPECT_THAT(server.check({}, milliseconds{100}).problem, HasSubstr("no DNS response"));
}

TEST(DnsQueryTest, WrongOptionsAreRefused) {
  auto refused = [](option_map options, const char* target = "dns:shop.test") {
    return refusal(definition_of(monitor_kind::service, target, std::move(options)));
  };
  for (const auto* resolver : {"ns1.test", "127.0.0.1:0", "127.0.0.1:65536", "[::1]", ":53"})
    EXPECT_THAT(refused({{"resolver", resolver}}), HasSubstr("/options/resolver")) << resolver;
  EXPECT_EQ(refused({{"resolver", "[::1]:5353"}}), "");
  EXPECT_THAT(refused({{"lookup", "system"}, {"record", "MX"}}), HasSubstr("/options/lookup"));
  EXPECT_THAT(refused({{"record", "MX"}, {"address", "127.0.0.1"}}), HasSubstr("/options/address"));
  EXPECT_THAT(refused({{"lookup", "dns"}}, "dns:bücher.test"), HasSubstr("xn--"));
  EXPECT_THAT(refused({{"record", "A"}}, "tcp://localhost:1"), HasSubstr("dns:NAME"));
}
