#include "messages/client/probe.hpp"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <memory>
#include <system_error>

namespace overwatch {

namespace {

// 0, or the `errno` of the failure.
int connect_error(const addrinfo& address, milliseconds limit) {
  auto socket = ::socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (socket < 0)
    return errno;
  int error = ::connect(socket, address.ai_addr, address.ai_addrlen) == 0 ? 0 : errno;
  if (error == EINPROGRESS) {
    pollfd wait{socket, POLLOUT, 0};
    socklen_t size = sizeof error;
    if (::poll(&wait, 1, static_cast<int>(limit.count())) != 1)
      error = ETIMEDOUT;
    else if (::getsockopt(socket, SOL_SOCKET, SO_ERROR, &error, &size) != 0)
      error = errno;
  }
  ::close(socket);
  return error;
}

} // namespace

std::string why_unreachable(const std::string& host, uint16_t port, milliseconds limit) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (auto error = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found); error != 0)
    return std::string{"cannot resolve the host name: "} + ::gai_strerror(error);
  std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> all{found, ::freeaddrinfo};
  int error = 0;
  for (const auto* x = found; x != nullptr; x = x->ai_next)
    if (error = connect_error(*x, limit); error == 0)
      return {};
  return std::generic_category().message(error) +
         (error == ECONNREFUSED ? " (is the node running, and was it started with --caf-port?)" : "");
}

bool can_connect(const std::string& host, uint16_t port, milliseconds limit) {
  return why_unreachable(host, port, limit).empty();
}

} // namespace overwatch
