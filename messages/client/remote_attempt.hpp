#pragma once

#include "messages/attempt_errors.hpp"
#include "messages/durable_steps.hpp"
#include "messages/worker.hpp"

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <stdexcept>
#include <string>

namespace overwatch {

/// Thrown by a handler: who did the work is gone, and nobody knows how far it came. The node finds the attempt lost,
/// and starts it again.
class attempt_lost : public std::runtime_error {
public:
  using std::runtime_error::runtime_error;
};

/// One attempt that this program executes. All members may be called from any thread.
class remote_attempt {
public:
  explicit remote_attempt(claimed_attempt what, step_transport transport = {})
    : what_{std::move(what)}, transport_{std::move(transport)} {}

  const task_spec& task() const { return *what_.task.spec; }
  const std::string& payload() const { return *what_.task.payload; } ///< a JSON object as text
  const std::vector<parent_result>& parents() const { return what_.parents; }
  uint32_t number() const { return what_.fence.attempt; } ///< of this start, from 1
  const fencing_token& fence() const { return what_.fence; }
  milliseconds limit() const { return what_.limit; } ///< how long it may take

  /// True when the handler shall stop: cancelled, out of time, or not ours any more. After 10 s the task goes on
  /// without it.
  bool stopping() const;
  std::optional<stop_reason> reason() const;

  /// Sleeps; true when the handler shall stop.
  bool wait_for(milliseconds duration) const;

  /// 0 to 100, with a text for people. Other values are clamped, and NaN counts as 0. The newest one counts.
  void progress(double percent, std::string message = {});

  /// Adds a line to the task's log; `data` is JSON as text or empty. Up to 10,000 lines are buffered
  /// between two heartbeats; beyond that the oldest are dropped, and a line in the log says how many.
  void log(log_level level, std::string message, std::string data = {});

  /// Runs `handler` with the task's durable steps, or the undos if this is a rollback task. Call it once, return its
  /// result, and let its exceptions pass. Nodes before protocol 7 count as not answering.
  std::string with_steps(const durable_steps::handler& handler);

  /// For the connection: what is to be told, and how it is told to stop.
  attempt_beat take_beat();
  void add_last_progress(worker_outcome& to) const;
  void stop(stop_reason why);

private:
  const claimed_attempt what_;
  const step_transport transport_;
  mutable std::mutex mutex_;
  mutable std::condition_variable changed_;
  std::optional<stop_reason> stop_;
  std::optional<double> percent_;
  std::string message_;
  bool has_new_progress_ = false; // since the last heartbeat
  std::deque<log_entry> lines_;
  uint64_t dropped_lines_ = 0;
};

/// Executes one attempt; returns its result as JSON text (or nothing). Called on a thread of its own, by as many
/// threads at once as there are slots.
using remote_handler = std::function<std::string(remote_attempt&)>;

} // namespace overwatch
