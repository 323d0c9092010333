#include "runtime/vehicles/adapters/lines_open.hpp"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <memory>

namespace overwatch::vehicles {

namespace {

constexpr std::chrono::milliseconds longest_tcp_connect{5000};

struct frees_addresses {
  void operator()(addrinfo* x) const { ::freeaddrinfo(x); }
};

int connect_to(const addrinfo& address, const stop_check& stop, owned_fd& out) {
  owned_fd fd{::socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
  if (!fd)
    return errno;
  if (::connect(fd.get(), address.ai_addr, address.ai_addrlen) != 0) {
    auto fault = errno == EINPROGRESS ? finish_connecting(fd.get(), longest_tcp_connect, stop) : errno;
    if (fault != 0)
      return fault;
  }
  int on = 1; // questions are short, and each waits for its answer
  ::setsockopt(fd.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  out = std::move(fd);
  return 0;
}

} // namespace

owned_fd open_tcp(const adapter_address& address, const stop_check& stop, std::string& problem) {
  auto port = std::to_string(address.port);
  auto where = "the adapter at " + address.place + " port " + port;
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (auto fault = ::getaddrinfo(address.place.c_str(), port.c_str(), &hints, &found); fault != 0) {
    problem = where + " cannot be reached: its host name does not resolve: " + ::gai_strerror(fault);
    return {};
  }
  std::unique_ptr<addrinfo, frees_addresses> addresses{found};
  auto last = EADDRNOTAVAIL;
  for (const auto* x = addresses.get(); x; x = x->ai_next) {
    owned_fd fd;
    last = connect_to(*x, stop, fd);
    if (last == 0)
      return fd;
    if (last == ECANCELED)
      break;
  }
  problem = where + " cannot be reached: " + std::strerror(last);
  if (last == ECONNREFUSED)
    problem += "; most adapters accept one client at a time and listen on port 35000";
  else if (last != ECANCELED)
    problem += "; check that the adapter is plugged in and that this machine is on its Wi-Fi network";
  return {};
}

} // namespace overwatch::vehicles
