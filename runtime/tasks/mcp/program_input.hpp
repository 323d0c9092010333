#pragma once

#include "config/fs/owned_fd.hpp"

#include <condition_variable>
#include <functional>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

namespace overwatch::mcp {

/// Writes to a program's standard input on a thread of its own: many programs read the next message only when they have
/// answered the last one, and nobody shall be held up by that. Thread-safe.
class program_input {
public:
  static constexpr size_t most_waiting = 64u * 1024 * 1024; ///< bytes that it has not read

  /// `pipe` does not block. `on_end` is called once, on the thread, when the program takes nothing any more.
  program_input(owned_fd pipe, std::function<void()> on_end);

  /// Closes the pipe; what has not been written is lost.
  ~program_input();
  program_input(const program_input&) = delete;
  program_input& operator=(const program_input&) = delete;

  /// False when it takes nothing any more, or has too much to read; then nothing of `text` reaches it.
  bool send(std::string_view text);

private:
  void run();
  bool write(std::string_view text) const;
  bool has_ended() const;

  const owned_fd pipe_;
  const std::function<void()> on_end_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::string waiting_;
  size_t being_written_ = 0; // bytes, which the thread has taken from there
  bool ended_ = false;
  std::thread thread_; // last: it uses the others
};

} // namespace overwatch::mcp
