#include "http/transport/listener.hpp"

#include "messages/error_code.hpp"

#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <memory>

namespace overwatch::http {

namespace {

constexpr int waiting_connections = 1024; // that the system keeps until they are taken

using found_addresses = std::unique_ptr<addrinfo, decltype(&freeaddrinfo)>;

found_addresses look_up(const std::string& address, uint16_t port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (getaddrinfo(address.c_str(), std::to_string(port).c_str(), &hints, &found) != 0)
    found = nullptr;
  return {found, freeaddrinfo};
}

uint16_t port_of(int fd) {
  sockaddr_storage own{};
  socklen_t size = sizeof(own);
  if (getsockname(fd, reinterpret_cast<sockaddr*>(&own), &size) != 0)
    return 0;
  return ntohs(own.ss_family == AF_INET6 ? reinterpret_cast<const sockaddr_in6&>(own).sin6_port
                                         : reinterpret_cast<const sockaddr_in&>(own).sin_port);
}

} // namespace

caf::expected<listener> listen_on(const std::string& address, uint16_t port) {
  auto where = address + " port " + std::to_string(port);
  auto found = look_up(address, port);
  if (found == nullptr)
    return make_error(ec::invalid, "cannot listen on " + where + ": the address is not a numeric IP address",
                      "/http/listen");
  listener out{owned_fd{::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)}, 0};
  if (out.socket) {
    int on = 1;
    auto fd = out.socket.get();
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    if (found->ai_family == AF_INET6)
      setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof(on));
    if (::bind(fd, found->ai_addr, found->ai_addrlen) == 0 && ::listen(fd, waiting_connections) == 0) {
      out.port = port_of(fd);
      return out;
    }
  }
  if (errno == EADDRINUSE)
    return make_error(ec::conflict, "cannot listen on " + where +
                                      ": another program uses it; stop that program, or set http.port to a free port");
  return make_error(ec::invalid, "cannot listen on " + where + ": " + std::strerror(errno), "/http/listen");
}

} // namespace overwatch::http
