#include "http/transport/client_socket.hpp"

#include "http/transport/listener.hpp"

#include <gtest/gtest.h>

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <bit>
#include <sstream>
#include <string>

namespace overwatch::http {

namespace {

/// Both ends of a connection within this process.
struct loopback_connection {
  loopback_connection(const char* listen_address, const char* connect_address) {
    const auto listening = listen_on(listen_address, 0);
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* target = nullptr;
    if (!listening || ::getaddrinfo(connect_address, std::to_string(listening->port).c_str(), &hints, &target) != 0)
      return;
    client = owned_fd{::socket(target->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    pollfd waiting{.fd = listening->socket.get(), .events = POLLIN, .revents = 0};
    if (::connect(client.get(), target->ai_addr, target->ai_addrlen) == 0 && ::poll(&waiting, 1, -1) == 1)
      server = owned_fd{::accept4(waiting.fd, nullptr, nullptr, SOCK_CLOEXEC)};
    ::freeaddrinfo(target);
  }

  owned_fd client;
  owned_fd server;
};

} // namespace

TEST(ClientSocketTest, AnOpenSocketBelongsToItsUser) {
  socket_diagnostics kernel;
  for (const auto& [listen_address, connect_address] : {std::pair{"127.0.0.1", "127.0.0.1"},
                                                        {"127.0.0.1", "::ffff:127.0.0.1"},
                                                        {"127.3.2.1", "127.3.2.1"},
                                                        {"::1", "::1"}}) {
    const loopback_connection connection{listen_address, connect_address};
    ASSERT_TRUE(connection.server) << connect_address;
    client_socket socket{ends_of_accepted(connection.server.get()), kernel};
    EXPECT_TRUE(socket.is_looked_up()) << connect_address;
    EXPECT_EQ(socket.owner().user, ::geteuid()) << connect_address;
  }
}

TEST(ClientSocketTest, AClosedSocketHasNoUserAlthoughTheKernelReportsRoot) {
  socket_diagnostics kernel;
  loopback_connection connection{"127.0.0.1", "127.0.0.1"};
  const auto ends = ends_of_accepted(connection.server.get());
  client_socket while_open{ends, kernel};
  connection.client.reset();
  EXPECT_EQ(client_socket(ends, kernel).owner().user, std::nullopt);
  EXPECT_EQ(while_open.owner().user, ::geteuid());
}

TEST(ClientSocketTest, AListenerOnTheClientsPortIsNotTheClient) {
  socket_diagnostics kernel;
  const auto listening = listen_on("127.0.0.1", 0);
  ASSERT_TRUE(listening);
  const auto address = parse_ip("127.0.0.1").value_or(ip_address{});
  const tcp_ends ends{.client = {.address = address, .port = listening->port},
                      .server = {.address = address, .port = 1}};
  EXPECT_FALSE(client_socket(ends, kernel).owner().is_listed);
}

TEST(ClientSocketTest, TheTableIsSearchedForBothEnds) {
  static_assert(std::endian::native == std::endian::little, "the table shows addresses in host byte order");
  const auto owner = [](const char* text, uint16_t port) {
    std::istringstream table{
      "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n"
      "0: 0100007F:0050 0100007F:0001 01 0:0 0:0 0     0 0 10\n" // the node's end
      "1: 0100007F:0001 0100007F:0050 01 0:0 0:0 0 65534 0 11\n"
      "2: 0100007F:0002 0100007F:0051 01 0:0 0:0 0     0 0 12\n" // to another port
      "3: 0100007F:0002 0200007F:0050 01 0:0 0:0 0     0 0 13\n" // to another address
      "4: 0100007F:0002 0100007F:0050 01 0:0 0:0 0  1000 0 14\n"
      "5: 0100007F:0003 0100007F:0050 05 0:0 0:0 0     0 0 0\n"
      "0: 0000000000000000FFFF00000100007F:0004 0000000000000000FFFF00000100007F:0050 01 0:0 0:0 0 1004 0 15\n"
      "1: 00000000000000000000000001000000:0005 00000000000000000000000001000000:0050 01 0:0 0:0 0 1005 0 16\n"};
    const auto address = parse_ip(text).value_or(ip_address{});
    return find_client_in_table(
      table, {.client = {.address = address, .port = port}, .server = {.address = address, .port = 80}});
  };
  EXPECT_EQ(owner("127.0.0.1", 1).user, 65534U);
  EXPECT_EQ(owner("127.0.0.1", 2).user, 1000U);
  EXPECT_TRUE(owner("127.0.0.1", 3).is_listed);
  EXPECT_EQ(owner("127.0.0.1", 3).user, std::nullopt);
  EXPECT_EQ(owner("127.0.0.1", 4).user, 1004U);
  EXPECT_EQ(owner("::1", 5).user, 1005U);
  EXPECT_FALSE(owner("::1", 1).is_listed);
  EXPECT_FALSE(owner("203.0.113.9", 1).is_listed);
}

} // namespace overwatch::http
