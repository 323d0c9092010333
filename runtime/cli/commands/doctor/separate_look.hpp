#pragma once

#include "config/fs/owned_fd.hpp"

#include <boost/json/value.hpp>

#include <chrono>
#include <functional>
#include <optional>
#include <sys/types.h>

namespace overwatch::cli::doctor {

/// A look at something in a process of its own, which begins at once. So a disk or a file server that hangs holds up
/// one look and not the command.
class separate_look {
public:
  /// Runs in the other process, which ends with it. Nothing that it writes is seen.
  using function = std::function<boost::json::value()>;

  explicit separate_look(const function& look);
  ~separate_look();
  separate_look(separate_look&& other) noexcept;
  separate_look(const separate_look&) = delete;
  separate_look& operator=(const separate_look&) = delete;

  /// What it returned; nothing when it is not done by `until`, or cannot be done.
  std::optional<boost::json::value> await(std::chrono::steady_clock::time_point until);

private:
  pid_t process_ = -1;
  owned_fd answer_; // a pipe
};

} // namespace overwatch::cli::doctor
