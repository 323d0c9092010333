#pragma once

#include "config/fs/owned_fd.hpp"
#include "http/transport/tls.hpp"

#include <string_view>

namespace overwatch::http {

/// What an operation on a socket that does not block came to.
enum class progress { done, wants_read, wants_write, failed };

/// An open connection, plain or encrypted. Used by one thread. Closes itself.
class channel {
public:
  channel() = default;
  explicit channel(owned_fd socket, ssl_ptr ssl = nullptr) : socket_{std::move(socket)}, ssl_{std::move(ssl)} {}
  channel(channel&&) noexcept = default;
  channel& operator=(channel&&) = delete;
  ~channel() { close(); }

  int fd() const { return socket_.get(); }
  bool encrypted() const { return ssl_ != nullptr; }

  /// From now on it speaks TLS.
  void encrypt(ssl_ptr ssl) { ssl_ = std::move(ssl); }
  progress shake_hands();

  /// The first byte of a connection that is not encrypted yet; it stays to be read.
  progress peek(char& byte);

  /// Reads what has come into `buffer`; `size` says how much. A `buffer` that holds a record of TLS leaves nothing of
  /// it in the library, where the system does not see it.
  static constexpr size_t record_bytes = 16 * 1024;
  progress read(char* buffer, size_t capacity, size_t& size);

  /// Takes what it could send away from `rest`; done when that is empty.
  progress write(std::string_view& rest);

  /// Whether the client is on this machine.
  bool is_local() const;

  /// Bytes in the kernel's send buffer that the client has not acknowledged.
  size_t unacknowledged() const;

  /// Ends the sending side. After it, only `discard` and `close` may be called.
  void stop_sending();

  /// Drops what has arrived, without copying or decrypting it; `size` says how much.
  progress discard(size_t& size);

  void close();

private:
  progress outcome_of(int result) const;

  owned_fd socket_;
  ssl_ptr ssl_;
};

} // namespace overwatch::http
