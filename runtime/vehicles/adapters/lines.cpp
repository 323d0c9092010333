#include "runtime/vehicles/adapters/lines.hpp"

#include "runtime/vehicles/adapters/lines_open.hpp"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

namespace overwatch::vehicles {

namespace {

using line_clock = adapter_line::clock;
using std::chrono::milliseconds;

constexpr milliseconds longest_send{2000}; // a line that takes nothing for so long is dead
constexpr milliseconds look_for_stop{100};

int milliseconds_until(line_clock::time_point until) {
  auto left = std::chrono::ceil<milliseconds>(until - line_clock::now()).count();
  return static_cast<int>(std::clamp<int64_t>(left, 0, 60'000));
}

class descriptor_line : public adapter_line {
public:
  explicit descriptor_line(owned_fd fd) : fd_{std::move(fd)} {}

  bool send(std::string_view text) override {
    auto until = line_clock::now() + longest_send;
    while (!text.empty()) {
      auto n = put(text);
      if (n > 0) {
        text.remove_prefix(static_cast<size_t>(n));
        continue;
      }
      if (n < 0 && errno == EINTR)
        continue;
      if (n == 0 || errno != EAGAIN)
        return false;
      pollfd x{fd_.get(), POLLOUT, 0};
      if (::poll(&x, 1, milliseconds_until(until)) == 0)
        return false;
    }
    return true;
  }

  bool receive(std::string& out, line_clock::time_point until) override {
    pollfd x{fd_.get(), POLLIN, 0};
    auto ready = ::poll(&x, 1, milliseconds_until(until));
    if (ready <= 0)
      return ready == 0 || errno == EINTR;
    char chunk[1024];
    auto n = ::read(fd_.get(), chunk, sizeof(chunk));
    if (n > 0)
      out.append(chunk, static_cast<size_t>(n));
    return n > 0 || (n < 0 && (errno == EAGAIN || errno == EINTR));
  }

private:
  // Without the signal that ends a program which writes to a closed socket.
  ssize_t put(std::string_view text) {
    auto n = ::send(fd_.get(), text.data(), text.size(), MSG_NOSIGNAL);
    return n < 0 && errno == ENOTSOCK ? ::write(fd_.get(), text.data(), text.size()) : n;
  }

  owned_fd fd_;
};

} // namespace

int finish_connecting(int fd, milliseconds limit, const stop_check& stop) {
  auto until = line_clock::now() + limit;
  for (;;) {
    if (stop && stop())
      return ECANCELED;
    pollfd x{fd, POLLOUT, 0};
    auto ready = ::poll(&x, 1, std::min(milliseconds_until(until), static_cast<int>(look_for_stop.count())));
    if (ready > 0) {
      int result = 0;
      socklen_t size = sizeof(result);
      return ::getsockopt(fd, SOL_SOCKET, SO_ERROR, &result, &size) == 0 ? result : errno;
    }
    if (ready < 0 && errno != EINTR)
      return errno;
    if (line_clock::now() >= until)
      return ETIMEDOUT;
  }
}

std::unique_ptr<adapter_line> open_line(const adapter_address& address, const stop_check& stop, std::string& problem) {
  using medium = adapter_address::medium;
  auto fd = address.by == medium::serial      ? open_serial(address, problem)
            : address.by == medium::bluetooth ? open_bluetooth(address, stop, problem)
                                              : open_tcp(address, stop, problem);
  return fd ? std::make_unique<descriptor_line>(std::move(fd)) : nullptr;
}

} // namespace overwatch::vehicles
