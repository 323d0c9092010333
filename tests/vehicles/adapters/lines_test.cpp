#include "runtime/vehicles/adapters/lines.hpp"

#include <gtest/gtest.h>

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <string>

using namespace overwatch::vehicles;
using namespace std::chrono_literals;

namespace {

class LinesTest : public testing::Test {
protected:
  std::unique_ptr<adapter_line> open(const std::string& address) {
    problem_.clear();
    auto out = open_line(parse_adapter(address).value(), nullptr, problem_);
    EXPECT_EQ(out == nullptr, !problem_.empty()) << problem_;
    return out;
  }

  // Both ways, then the other end goes.
  void talk(adapter_line& line, int other) {
    EXPECT_TRUE(line.send("ATZ\r"));
    char heard[16] = {};
    EXPECT_EQ(::read(other, heard, sizeof(heard)), 4);
    EXPECT_STREQ(heard, "ATZ\r") << "no character is changed on the way";
    EXPECT_EQ(::write(other, "OK\r>", 4), 4);
    std::string text;
    while (text.size() < 4 && line.receive(text, line.now() + 5s)) {
    }
    EXPECT_EQ(text, "OK\r>");
    EXPECT_TRUE(line.receive(text, line.now()));
    ::close(other);
    EXPECT_FALSE(line.receive(text, line.now() + 5s));
    EXPECT_EQ(text, "OK\r>");
    line.send("ATPC\r");
    EXPECT_FALSE(line.send("ATPC\r")) << "and the program goes on";
  }

  std::string problem_;
};

} // namespace

TEST_F(LinesTest, ATerminalIsASerialPort) {
  auto other = ::posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC);
  ASSERT_GE(other, 0);
  ASSERT_EQ(::grantpt(other), 0);
  ASSERT_EQ(::unlockpt(other), 0);
  const std::string path = ::ptsname(other);
  auto line = open("serial:" + path + "?baud=115200");
  ASSERT_TRUE(line) << problem_;
  EXPECT_FALSE(open(path));
  EXPECT_NE(problem_.find("in use"), std::string::npos) << problem_;
  talk(*line, other);
}

TEST_F(LinesTest, WhatIsNoSerialPortIsSaid) {
  EXPECT_FALSE(open("/dev/there-is-none"));
  EXPECT_NE(problem_.find("plugged in"), std::string::npos) << problem_;
  EXPECT_FALSE(open("/dev/null"));
  EXPECT_NE(problem_.find("not a serial port"), std::string::npos) << problem_;
  EXPECT_FALSE(open("/tmp"));
  EXPECT_FALSE(open("/dev/null?baud=12345"));
  EXPECT_NE(problem_.find("38400"), std::string::npos) << problem_;
}

TEST_F(LinesTest, ATcpPortIsReachedByNameAndAddress) {
  for (const std::string host : {"127.0.0.1", "localhost"}) {
    auto listener = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(address);
    ASSERT_EQ(::bind(listener, reinterpret_cast<sockaddr*>(&address), size), 0);
    ASSERT_EQ(::listen(listener, 1), 0);
    ASSERT_EQ(::getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size), 0);
    const auto where = "tcp:" + host + ':' + std::to_string(ntohs(address.sin_port));
    auto line = open(where);
    ASSERT_TRUE(line) << problem_;
    talk(*line, ::accept(listener, nullptr, nullptr));
    ::close(listener);
    EXPECT_FALSE(open(where));
    EXPECT_NE(problem_.find("refused"), std::string::npos) << problem_;
  }
}

TEST_F(LinesTest, ATcpPortMayHaveAnAddressOfIpv6) {
  auto listener = ::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in6 address{};
  address.sin6_family = AF_INET6;
  address.sin6_addr = in6addr_loopback;
  socklen_t size = sizeof(address);
  if (::bind(listener, reinterpret_cast<sockaddr*>(&address), size) != 0) {
    ::close(listener);
    GTEST_SKIP() << "this machine has no IPv6";
  }
  ASSERT_EQ(::listen(listener, 1), 0);
  ASSERT_EQ(::getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size), 0);
  auto line = open("tcp:[::1]:" + std::to_string(ntohs(address.sin6_port)));
  ASSERT_TRUE(line) << problem_;
  talk(*line, ::accept(listener, nullptr, nullptr));
  ::close(listener);
}
