#pragma once

#include "config/fs/owned_fd.hpp"
#include "tests/support/process/eventually.hpp"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstring>
#include <stdexcept>
#include <string>

namespace overwatch::support {

/// The end of an init system's notify socket: an abstract name of its own, and all that was said to it.
class listening_socket {
public:
  listening_socket() : name_{"@overwatch-test-" + std::to_string(::getpid())} {
    sockaddr_un here{};
    here.sun_family = AF_UNIX;
    std::memcpy(here.sun_path + 1, name_.data() + 1, name_.size() - 1);
    const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name_.size());
    if (!fd_ || ::bind(fd_.get(), reinterpret_cast<const sockaddr*>(&here), size) != 0)
      throw std::runtime_error{"no socket " + name_};
  }

  const std::string& name() const { return name_; }

  /// All that has been said, each message with a line `--` behind it.
  const std::string& heard() {
    char buffer[4096];
    for (ssize_t n; (n = ::recv(fd_.get(), buffer, sizeof(buffer), 0)) >= 0;)
      heard_ += std::string{buffer, static_cast<size_t>(n)} + "--\n";
    return heard_;
  }

  /// Waits until this has been said.
  bool hears(const std::string& text) {
    return eventually([&] { return heard().find(text) != std::string::npos; });
  }

  void forget() {
    heard();
    heard_.clear();
  }

private:
  std::string name_;
  owned_fd fd_{::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  std::string heard_;
};

} // namespace overwatch::support
