#pragma once

#include "config/fs/owned_fd.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// What Redis and Valkey speak.
namespace overwatch::bench {

/// A command of these words.
std::string resp_command(const std::vector<std::string_view>& words);

/// The size of the first `count` replies in `bytes`, nested ones included; 0 when more has to come. Throws
/// std::runtime_error when it is no reply.
size_t resp_size(std::string_view bytes, size_t count = 1);

/// Throws std::runtime_error when one of the replies is an error.
void check_replies(std::string_view replies);

/// The texts in the replies, in order, as they stand in lists and alone. Throws as `check_replies` does.
std::vector<std::string_view> resp_texts(std::string_view replies);

/// One connection to 127.0.0.1 that blocks. One thread.
class resp_client {
public:
  explicit resp_client(uint16_t port);

  void send(std::string_view command);

  /// The next reply, as it came; good until the next call. Throws std::runtime_error when it is an error or does not
  /// come.
  std::string_view receive();

  std::string_view call(const std::vector<std::string_view>& words) {
    send(resp_command(words));
    return receive();
  }

private:
  owned_fd fd_;
  std::string buffer_;
};

} // namespace overwatch::bench
