#include "messages/client/remote_attempt.hpp"

#include "messages/client/sendable_numbers.hpp"

namespace overwatch {

bool remote_attempt::stopping() const { return reason().has_value(); }

std::optional<stop_reason> remote_attempt::reason() const {
  std::lock_guard lock{mutex_};
  return stop_;
}

bool remote_attempt::wait_for(milliseconds duration) const {
  std::unique_lock lock{mutex_};
  return changed_.wait_for(lock, bounded_wait(duration), [this] { return stop_.has_value(); });
}

void remote_attempt::progress(double percent, std::string message) {
  std::lock_guard lock{mutex_};
  percent = std::clamp(percent, 0.0, 100.0);
  percent_ = is_sendable(percent) ? percent : 0;
  message_ = std::move(message);
  has_new_progress_ = true;
}

void remote_attempt::log(log_level level, std::string message, std::string data) {
  log_entry line;
  line.time = now();
  line.level = level;
  line.message = std::move(message);
  line.data = std::move(data);
  std::lock_guard lock{mutex_};
  if (lines_.size() == worker_limits::lines) {
    lines_.pop_front();
    ++dropped_lines_;
  }
  lines_.push_back(std::move(line));
}

std::string remote_attempt::with_steps(const durable_steps::handler& handler) {
  return durable_steps::execute({task(), payload(), fence(), transport_,
                                 [this](milliseconds duration) { return wait_for(duration); },
                                 [this](log_level level, std::string text) { log(level, std::move(text)); }},
                                handler);
}

attempt_beat remote_attempt::take_beat() {
  attempt_beat beat;
  beat.id = task().id;
  beat.fence = fence();
  std::lock_guard lock{mutex_};
  if (std::exchange(has_new_progress_, false)) {
    beat.percent = percent_;
    beat.message = message_;
  }
  beat.lines.assign(std::make_move_iterator(lines_.begin()), std::make_move_iterator(lines_.end()));
  lines_.clear();
  if (auto dropped = std::exchange(dropped_lines_, 0)) { // the notice replaces one more line
    auto& notice = beat.lines.front();
    notice.level = log_level::warning;
    notice.message = std::to_string(dropped + 1) + " lines were dropped here: the worker buffers " +
                     std::to_string(worker_limits::lines) + " lines between two heartbeats";
    notice.data.clear();
  }
  return beat;
}

// Also what a heartbeat has carried, because the node that gets the outcome may be another one.
void remote_attempt::add_last_progress(worker_outcome& to) const {
  std::lock_guard lock{mutex_};
  to.percent = percent_;
  to.progress_message = message_;
}

void remote_attempt::stop(stop_reason why) {
  {
    std::lock_guard lock{mutex_};
    if (stop_)
      return;
    stop_ = why;
  }
  changed_.notify_all();
}

} // namespace overwatch
