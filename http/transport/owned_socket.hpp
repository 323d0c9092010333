#pragma once

#include <unistd.h>

#include <utility>

namespace overwatch::http {

/// Closes its file descriptor.
class owned_socket {
public:
  owned_socket() = default;
  explicit owned_socket(int fd) : fd_{fd} {}
  owned_socket(owned_socket&& other) noexcept : fd_{other.release()} {}
  owned_socket& operator=(owned_socket&& other) noexcept {
    if (this != &other) {
      reset();
      fd_ = other.release();
    }
    return *this;
  }
  ~owned_socket() { reset(); }

  int get() const { return fd_; }
  explicit operator bool() const { return fd_ >= 0; }
  int release() { return std::exchange(fd_, -1); }
  void reset() {
    if (auto fd = release(); fd >= 0)
      ::close(fd);
  }

private:
  int fd_ = -1;
};

} // namespace overwatch::http
