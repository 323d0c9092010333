#include "http/transport/client_socket.hpp"

#include "config/text/digits.hpp"
#include "config/text/strings.hpp"

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <fstream>
#include <span>
#include <string>

namespace overwatch::http {

namespace {

constexpr int socket_table_reads = 3; // a read can skip a row while the table changes

// Columns of the table.
constexpr size_t local_end_column = 1;
constexpr size_t remote_end_column = 2;
constexpr size_t uid_column = 7;
constexpr size_t inode_column = 9;

constexpr std::array<uint8_t, 12> mapped_ip4_prefix{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF};

bool is_mapped_ip4(const ip_address& x) { return std::ranges::starts_with(x, mapped_ip4_prefix); }

uint8_t family_of_address(const ip_address& x) { return is_mapped_ip4(x) ? AF_INET : AF_INET6; }

// 4 bytes for IPv4, and 16 for IPv6.
std::span<const uint8_t> native_bytes(const ip_address& x) {
  return std::span{x}.subspan(is_mapped_ip4(x) ? mapped_ip4_prefix.size() : 0);
}

tcp_end named_end(int fd, int (*get_name)(int, sockaddr*, socklen_t*)) {
  sockaddr_in6 ip6{};
  socklen_t size = sizeof(ip6);
  tcp_end out;
  if (get_name(fd, reinterpret_cast<sockaddr*>(&ip6), &size) != 0)
    return out;
  if (ip6.sin6_family == AF_INET6) {
    std::memcpy(out.address.data(), &ip6.sin6_addr, out.address.size());
    out.port = ntohs(ip6.sin6_port);
    return out;
  }
  sockaddr_in ip4{};
  std::memcpy(&ip4, &ip6, sizeof(ip4));
  std::ranges::copy(mapped_ip4_prefix, out.address.begin());
  std::memcpy(&out.address[mapped_ip4_prefix.size()], &ip4.sin_addr, sizeof(ip4.sin_addr));
  out.port = ntohs(ip4.sin_port);
  return out;
}

// A closed socket has no inode, and the kernel may report root as its user.
socket_owner listed_owner(std::optional<uid_t> user, bool has_inode) {
  return {.is_listed = true, .user = has_inode ? user : std::nullopt};
}

// As the kernel prints an end: 32-bit words in host byte order, and the port.
std::string table_text(std::span<const uint8_t> address, uint16_t port) {
  std::string out;
  for (size_t at = 0; at < address.size(); at += sizeof(uint32_t)) {
    uint32_t word = 0;
    std::memcpy(&word, &address[at], sizeof(word));
    out += strings::hex(word, 2 * sizeof(word));
  }
  return out + ':' + strings::hex(port, 2 * sizeof(port));
}

// An IPv6 socket with an IPv4 connection is in the table of IPv6.
std::array<std::string, 2> table_texts(const tcp_end& x) {
  return {table_text(native_bytes(x.address), x.port), table_text(x.address, x.port)};
}

socket_owner find_client_in_proc(const tcp_ends& ends) {
  for (int i = 0; i < socket_table_reads; ++i)
    for (const auto* path : {"/proc/net/tcp", "/proc/net/tcp6"}) {
      std::ifstream table{path};
      if (const auto owner = find_client_in_table(table, ends); owner.is_listed)
        return owner;
    }
  return {};
}

} // namespace

std::string tcp_end::address_text() const {
  std::array<char, INET6_ADDRSTRLEN> text{};
  ::inet_ntop(family_of_address(address), native_bytes(address).data(), text.data(), text.size());
  return text.data();
}

tcp_ends ends_of_accepted(int fd) {
  return {.client = named_end(fd, ::getpeername), .server = named_end(fd, ::getsockname)};
}

socket_diagnostics::socket_diagnostics()
  : netlink_{::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_SOCK_DIAG)} {}

// The kernel queues its reply before `send` returns.
std::optional<socket_owner> socket_diagnostics::find_client(const tcp_ends& ends) {
  struct {
    nlmsghdr head;
    inet_diag_req_v2 body;
  } request{};
  request.head.nlmsg_len = sizeof(request);
  request.head.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.head.nlmsg_flags = NLM_F_REQUEST;
  request.head.nlmsg_seq = ++sequence_;
  request.body.sdiag_family = family_of_address(ends.client.address);
  request.body.sdiag_protocol = IPPROTO_TCP;
  auto& id = request.body.id;
  id.idiag_sport = htons(ends.client.port);
  id.idiag_dport = htons(ends.server.port);
  const auto source = native_bytes(ends.client.address);
  const auto destination = native_bytes(ends.server.address);
  std::memcpy(&id.idiag_src, source.data(), source.size());
  std::memcpy(&id.idiag_dst, destination.data(), destination.size());
  std::ranges::fill(id.idiag_cookie, INET_DIAG_NOCOOKIE);
  if (!netlink_ || ::send(netlink_.get(), &request, sizeof(request), 0) < 0)
    return std::nullopt;

  struct {
    nlmsghdr head;
    inet_diag_msg body;
  } reply{}; // `recv` drops the attributes that follow
  ssize_t size = 0;
  while (size >= 0 && reply.head.nlmsg_seq != sequence_)
    size = ::recv(netlink_.get(), &reply, sizeof(reply), 0);
  // Without such a connection, the kernel returns a socket that listens on the client's port, if there is one.
  if (size != sizeof(reply) || reply.head.nlmsg_type != SOCK_DIAG_BY_FAMILY || reply.body.idiag_state == TCP_LISTEN)
    return std::nullopt;
  return listed_owner(reply.body.idiag_uid, reply.body.idiag_inode != 0);
}

socket_owner find_client_in_table(std::istream& table, const tcp_ends& ends) {
  const auto client = table_texts(ends.client);
  const auto server = table_texts(ends.server);
  for (std::string line; std::getline(table, line);) {
    const auto row = strings::words<std::string_view>(line, " ");
    if (row.size() > inode_column && std::ranges::contains(client, row[local_end_column]) &&
        std::ranges::contains(server, row[remote_end_column]))
      return listed_owner(strings::parse_number<uid_t>(row[uid_column]), row[inode_column] != "0");
  }
  return {};
}

client_socket::client_socket(const tcp_ends& ends, socket_diagnostics& kernel)
  : ends_{ends}, owner_{is_loopback(ends.client.address) ? kernel.find_client(ends) : std::nullopt} {}

const socket_owner& client_socket::owner() {
  if (!owner_)
    owner_ = find_client_in_proc(ends_);
  return *owner_;
}

} // namespace overwatch::http
