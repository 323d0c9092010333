#include "runtime/monitoring/monitors/ping.hpp"

#include "config/fs/owned_fd.hpp"

#include <netdb.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <netinet/ip_icmp.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <map>
#include <memory>
#include <random>

namespace overwatch::monitors {

namespace {

constexpr milliseconds ping_interval{200};

/// An echo request or reply; ICMP and ICMPv6 have the same layout.
struct echo_message {
  uint8_t type = 0;
  uint8_t code = 0;
  uint16_t checksum = 0;
  uint16_t identifier = 0; ///< replaced by the kernel on a datagram socket
  uint16_t sequence = 0;
  std::array<uint32_t, 4> token{}; ///< random: a raw socket also receives the replies to other programs
};

// RFC 1071. The kernel computes it for every socket except a raw IPv4 one.
uint16_t echo_checksum(const echo_message& message) {
  std::array<uint16_t, sizeof(echo_message) / 2> words{};
  std::memcpy(words.data(), &message, sizeof(message));
  uint32_t sum = 0;
  for (auto word : words)
    sum += word;
  sum = (sum & 0xffffU) + (sum >> 16U);
  return static_cast<uint16_t>(~(sum + (sum >> 16U)));
}

/// An ICMP socket for one host. Calls that fail leave the reason in `errno`.
class echo_socket {
public:
  explicit echo_socket(int family) : is_ipv4_{family == AF_INET} {
    std::random_device random;
    std::ranges::generate(request_.token, std::ref(random));
    request_.identifier = static_cast<uint16_t>(random());
    request_.type = is_ipv4_ ? ICMP_ECHO : ICMP6_ECHO_REQUEST;
    auto protocol = is_ipv4_ ? int{IPPROTO_ICMP} : int{IPPROTO_ICMPV6};
    socket_ = owned_fd{::socket(family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol)};
    if (socket_)
      return;
    receives_ip_header_ = is_ipv4_;
    socket_ = owned_fd{::socket(family, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol)};
  }

  int fd() const { return socket_.get(); }

  bool send(uint16_t sequence) const {
    auto message = request_;
    message.sequence = htons(sequence);
    message.checksum = echo_checksum(message);
    return ::send(fd(), &message, sizeof(message), 0) >= 0;
  }

  /// Reads one packet. Returns its sequence number if it replies to this socket, 0 if it does not, and -1 on an error.
  int receive() const {
    std::array<uint8_t, 128> packet{};
    auto size = ::recv(fd(), packet.data(), packet.size(), 0);
    if (size < 0)
      return errno == EAGAIN ? 0 : -1;
    size_t offset = receives_ip_header_ ? (packet[0] & 0x0fU) * 4U : 0U;
    echo_message reply;
    if (static_cast<size_t>(size) < offset + sizeof(reply))
      return 0;
    std::memcpy(&reply, packet.data() + offset, sizeof(reply));
    auto is_reply = reply.type == (is_ipv4_ ? ICMP_ECHOREPLY : ICMP6_ECHO_REPLY);
    return is_reply && reply.token == request_.token ? ntohs(reply.sequence) : 0;
  }

private:
  const bool is_ipv4_;
  bool receives_ip_header_ = false;
  echo_message request_;
  owned_fd socket_;
};

ping_result exchange_echoes(const echo_socket& socket, size_t count, milliseconds limit) {
  using clock = std::chrono::steady_clock;
  const auto interval = std::min(ping_interval, limit / static_cast<int>(2 * count));
  const auto deadline = clock::now() + limit;
  std::map<int, clock::time_point> waiting; // by sequence number: when the request was sent
  auto next_request = clock::now();
  size_t sent = 0;
  size_t replies = 0;
  clock::duration round_trips{0};
  ping_result result;
  result.problem = "no echo reply within " + std::to_string(limit.count()) + " ms";
  for (auto time = clock::now(); time < deadline && (sent < count || !waiting.empty()); time = clock::now()) {
    if (sent < count && (waiting.empty() || time >= next_request)) {
      next_request = time + interval;
      if (auto sequence = static_cast<uint16_t>(++sent); socket.send(sequence))
        waiting[sequence] = time;
      else
        result.problem = std::string{"cannot send an echo request: "} + std::strerror(errno);
      continue;
    }
    auto wait = std::chrono::ceil<milliseconds>((sent < count ? next_request : deadline) - time);
    pollfd readable{socket.fd(), POLLIN, 0};
    if (::poll(&readable, 1, static_cast<int>(wait.count())) <= 0)
      continue;
    auto sequence = socket.receive();
    if (sequence < 0) {
      result.problem = std::string{"no echo reply: "} + std::strerror(errno);
    } else if (auto request = waiting.extract(sequence)) {
      round_trips += clock::now() - request.mapped();
      ++replies;
    }
  }
  if (replies > 0) {
    result.problem.clear();
    result.loss_percent = 100 * static_cast<double>(sent - replies) / static_cast<double>(sent);
    result.latency_ms = std::chrono::duration<double, std::milli>(round_trips).count() / static_cast<double>(replies);
  }
  return result;
}

} // namespace

ping_result ping(const std::string& address, size_t count, milliseconds limit) {
  ping_result failed;
  addrinfo numeric{};
  numeric.ai_flags = AI_NUMERICHOST;
  addrinfo* found = nullptr;
  if (auto error = ::getaddrinfo(address.c_str(), nullptr, &numeric, &found); error != 0) {
    failed.problem = ::gai_strerror(error);
    return failed;
  }
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> host{found, ::freeaddrinfo};
  const echo_socket socket{host->ai_family};
  if (socket.fd() < 0) {
    failed.unreachable = true;
    failed.problem =
      errno == EPERM || errno == EACCES
        ? "the node has no permission to send pings; add its group to the sysctl net.ipv4.ping_group_range"
        : std::string{"cannot open an ICMP socket: "} + std::strerror(errno);
    return failed;
  }
  if (::connect(socket.fd(), host->ai_addr, host->ai_addrlen) != 0) {
    failed.problem = std::string{"cannot send an echo request: "} + std::strerror(errno);
    return failed;
  }
  return exchange_echoes(socket, count, limit);
}

} // namespace overwatch::monitors
