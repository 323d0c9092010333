#pragma once

#include "http/compat/heady/options.hpp"

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

namespace overwatch::http::heady {

/// Whether the machine is looked at, and how often.
struct watch_terms {
  bool running = true;
  std::chrono::milliseconds interval{5'000};
};

inline bool operator==(const watch_terms& x, const watch_terms& y) {
  return x.running == y.running && x.interval == y.interval;
}

/// Until somebody says how: at this interval; 0: not at all.
inline watch_terms usual_terms(std::chrono::milliseconds interval) {
  watch_terms out;
  out.running = interval.count() > 0;
  if (out.running)
    out.interval = interval;
  return out;
}

/// Looks at the machine again and again, and keeps the newest samples. Thread-safe.
class machine_watch {
public:
  /// Both are called from a thread of its own, and may block it.
  struct listener {
    std::function<void(const machine_sample&)> looked;
    std::function<void(const watch_terms&)> changed; ///< it was started, stopped, or goes at another pace
  };

  /// `ask` tells the terms before each look; nothing: they are as before.
  machine_watch(heady_options options, std::function<std::optional<watch_terms>()> ask);

  /// Does nothing when there is no way to look.
  void start();
  void stop() { thread_ = {}; }

  /// Before `start`.
  void listen(listener x);

  /// The terms have changed: they are asked for at once.
  void hurry();

  std::optional<machine_sample> latest() const;

  /// The newest `limit` samples since a time, oldest first.
  std::vector<machine_sample> history(std::optional<timestamp> since, size_t limit) const;

  size_t count() const;

private:
  void run(const std::stop_token& stop);
  void keep(const machine_sample& x);

  const heady_options options_;
  const std::function<std::optional<watch_terms>()> ask_;
  std::vector<listener> listeners_;
  mutable std::mutex mutex_; // of what follows
  std::condition_variable_any changed_;
  std::deque<machine_sample> samples_;
  bool hurried_ = false;
  std::jthread thread_;
};

} // namespace overwatch::http::heady
