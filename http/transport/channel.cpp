#include "http/transport/channel.hpp"

#include <linux/sockios.h>
#include <netinet/in.h>
#include <openssl/err.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstring>

namespace overwatch::http {

namespace {

progress outcome_of_errno(progress when_it_would_block) {
  return errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR ? when_it_would_block : progress::failed;
}

progress received(ssize_t count, size_t& size) {
  if (count == 0)
    return progress::failed;
  size = static_cast<size_t>(std::max<ssize_t>(count, 0));
  return count > 0 ? progress::done : outcome_of_errno(progress::wants_read);
}

using name_function = int (*)(int, sockaddr*, socklen_t*);

// The 16 bytes of an IPv6 address, or an IPv4 address behind zeros.
std::array<unsigned char, 16> address_of(int fd, name_function name) {
  sockaddr_storage x{};
  socklen_t size = sizeof(x);
  std::array<unsigned char, 16> out{};
  if (name(fd, reinterpret_cast<sockaddr*>(&x), &size) != 0)
    return out;
  if (x.ss_family == AF_INET)
    std::memcpy(&out[12], &reinterpret_cast<const sockaddr_in&>(x).sin_addr, 4);
  else if (x.ss_family == AF_INET6)
    std::memcpy(out.data(), &reinterpret_cast<const sockaddr_in6&>(x).sin6_addr, out.size());
  return out;
}

} // namespace

progress channel::outcome_of(int result) const {
  switch (SSL_get_error(ssl_.get(), result)) {
  case SSL_ERROR_WANT_READ:
    return progress::wants_read;
  case SSL_ERROR_WANT_WRITE:
    return progress::wants_write;
  default:
    return progress::failed;
  }
}

progress channel::shake_hands() {
  ERR_clear_error();
  auto result = SSL_accept(ssl_.get());
  return result == 1 ? progress::done : outcome_of(result);
}

progress channel::peek(char& byte) {
  size_t size = 0;
  return received(::recv(fd(), &byte, 1, MSG_PEEK | MSG_DONTWAIT), size);
}

progress channel::read(char* buffer, size_t capacity, size_t& size) {
  if (ssl_) {
    ERR_clear_error();
    return SSL_read_ex(ssl_.get(), buffer, capacity, &size) == 1 ? progress::done : outcome_of(0);
  }
  return received(::recv(fd(), buffer, capacity, MSG_DONTWAIT), size);
}

progress channel::write(std::string_view& rest) {
  while (!rest.empty()) {
    if (ssl_) {
      ERR_clear_error();
      auto result = SSL_write(ssl_.get(), rest.data(), static_cast<int>(std::min<size_t>(rest.size(), INT_MAX)));
      if (result <= 0)
        return outcome_of(result);
      rest.remove_prefix(static_cast<size_t>(result));
    } else {
      auto count = ::send(fd(), rest.data(), rest.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
      if (count < 0)
        return outcome_of_errno(progress::wants_write);
      rest.remove_prefix(static_cast<size_t>(count));
    }
  }
  return progress::done;
}

// Who is on this machine has the address that was called, whichever that is; or, in 127.0.0.0/8, another one of there.
bool channel::is_local() const {
  constexpr unsigned char loopback_net = 127;
  auto peer = address_of(fd(), ::getpeername);
  auto own = address_of(fd(), ::getsockname);
  bool is_v4 = std::all_of(peer.begin(), peer.begin() + 12, [](auto x) { return x == 0; });
  return peer == own || (is_v4 && peer[12] == loopback_net);
}

size_t channel::unacknowledged() const {
  int bytes = 0;
  return ::ioctl(fd(), SIOCOUTQ, &bytes) == 0 ? static_cast<size_t>(bytes) : 0;
}

void channel::stop_sending() {
  if (ssl_ && SSL_is_init_finished(ssl_.get())) {
    ERR_clear_error();
    SSL_shutdown(ssl_.get()); // says goodbye; nobody waits for the client's
  }
  ssl_.reset();
  ::shutdown(fd(), SHUT_WR);
}

progress channel::discard(size_t& size) {
  constexpr size_t most = 1024 * 1024;
  return received(::recv(fd(), nullptr, most, MSG_TRUNC | MSG_DONTWAIT), size);
}

void channel::close() {
  if (!socket_)
    return;
  stop_sending();
  // What stays unread makes the system send a reset, which would take the last answer away from the client.
  size_t dropped = 0;
  discard(dropped);
  socket_.reset();
}

} // namespace overwatch::http
