#pragma once

#include <chrono>
#include <csignal>

namespace overwatch {

/// The signals that a node listens to: SIGTERM and SIGINT end it, SIGHUP has it read its configuration again. On a
/// terminal SIGHUP says that this was closed, and ends it, too, unless the node was started so that it ignores SIGHUP
/// (nohup).
class node_signals {
public:
  /// Blocks them in this thread, and so in all that it starts.
  node_signals();

  enum class wish { end, reread };

  /// Waits for the next one. `received` is its number.
  wish wait(int& received) const;

  /// Waits for at most `limit`. True if SIGINT has arrived; other signals stay pending.
  static bool is_interrupted_within(std::chrono::milliseconds limit);

  bool can_reread() const { return rereads_; }

private:
  sigset_t signals_;
  bool rereads_;
};

} // namespace overwatch
