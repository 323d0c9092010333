#include "runtime/confined_users.hpp"

#include <gtest/gtest.h>

#include <endian.h>

namespace overwatch {

TEST(ConfinedUsersTest, TheClientsSocketDecides) {
  static_assert(BYTE_ORDER == LITTLE_ENDIAN, "the table shows addresses in host byte order");
  const std::string_view tables =
    "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n"
    "0: 0100007F:0050 0100007F:0001 01 0:0 0:0 0     0 0 10\n" // the node's end
    "1: 0100007F:0001 0100007F:0050 01 0:0 0:0 0 65534 0 11\n"
    "2: 0100007F:0002 0100007F:0050 01 0:0 0:0 0  1000 0 12\n"
    "3: 0100007F:0002 0100007F:0051 01 0:0 0:0 0 65534 0 13\n" // to another server
    "4: 0100007F:0003 0100007F:0050 05 0:0 0:0 0     0 0 0\n"
    "0: 0000000000000000FFFF00000100007F:0004 0000000000000000FFFF00000100007F:0050 01 0:0 0:0 0 65534 0 14\n"
    "1: 00000000000000000000000001000000:0005 00000000000000000000000001000000:0050 01 0:0 0:0 0 65534 0 15\n";
  const auto owner = [&](const char* address, uint16_t port) {
    return owner_of_client(tables, {*parse_ip(address), port, 80}, {65534});
  };
  EXPECT_EQ(owner("127.0.0.1", 1), socket_owner_kind::confined);
  EXPECT_EQ(owner("127.0.0.1", 2), socket_owner_kind::other);
  EXPECT_EQ(owner("127.0.0.1", 3), socket_owner_kind::closed);
  EXPECT_EQ(owner("127.0.0.1", 4), socket_owner_kind::confined);
  EXPECT_EQ(owner("::1", 5), socket_owner_kind::confined);
  EXPECT_EQ(owner("::1", 1), socket_owner_kind::not_listed);
  EXPECT_EQ(owner("203.0.113.9", 1), socket_owner_kind::not_listed);
}

} // namespace overwatch
