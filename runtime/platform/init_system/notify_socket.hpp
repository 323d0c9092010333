#pragma once

#include "config/fs/owned_fd.hpp"

#include <string>
#include <string_view>

namespace overwatch {

/// The datagram socket on which an init system hears from a program that it runs. Any thread.
class notify_socket {
public:
  /// @param address  as in NOTIFY_SOCKET: a path, or `@name` for an abstract one; empty: nobody listens
  explicit notify_socket(std::string_view address);

  bool is_open() const { return static_cast<bool>(fd_); }

  /// Sends assignments, one a line: `READY=1`. What cannot be delivered at once is lost.
  void send(const std::string& assignments) const;

private:
  owned_fd fd_;
};

/// Text as the value of an assignment: on one line.
std::string on_one_line(std::string_view text);

} // namespace overwatch
