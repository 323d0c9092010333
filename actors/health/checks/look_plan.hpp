#pragma once

#include "messages/time.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace overwatch {

struct look_plan_options {
  size_t max_threads = 32;   ///< that look at once, those that hang included
  milliseconds grace{1'000}; ///< beyond its own limit a look may take so long, to say itself why it failed
  /// Looks that run at once while none is slow. Each slow one leaves its place and adds another, so the number of
  /// threads doubles until those that wait for the network delay no other.
  size_t quick_looks = 32;
  milliseconds slow_after{200};
  milliseconds idle_limit{60'000}; ///< threads beyond `quick_looks` end when they have been idle for so long
};

/// Which monitor looks when, and on which thread; without threads or a clock. Looks are spread over the interval, by
/// the name of the monitor. Each has one at a time, and of monitors that look at the same thing only one does: whatever
/// hangs holds one thread, and its monitors go on once that returns.
class look_plan {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// `node` shifts the times, so that not all nodes look at once.
  explicit look_plan(std::string node, look_plan_options options = {}) : node_{std::move(node)}, options_{options} {}

  /// Adds or changes a monitor. `what` names the thing that is looked at, `limit` is that of a look. A look that runs
  /// goes on, but nobody waits for it if that was another thing. True: the monitor was there already.
  /// An urgent monitor never waits for a thread, so that it can report an overload. There must be few of them.
  bool put(const std::string& monitor, std::string what, milliseconds interval, milliseconds limit, time_point now,
           bool is_urgent = false);
  bool has_urgent() const { return !urgent_.empty(); }
  void remove(const std::string& monitor);

  /// The thread is free again.
  void ended(size_t thread, time_point now);

  /// The next look comes earlier than the interval says.
  void look_again(const std::string& monitor, time_point time);

  struct look {
    std::string monitor;
    size_t thread = 0; ///< counted from 0; there may be no such thread yet
  };
  struct miss {
    std::string monitor;
    std::string problem;
    bool hangs = false;       ///< else it did not get a thread
    bool is_overload = false; ///< all threads are busy with other targets
  };
  struct step {
    std::vector<look> looks;
    std::vector<miss> misses;    ///< said again each interval
    std::vector<size_t> retired; ///< idle threads that shall end; their numbers are used again
  };
  step next_step(time_point now);

  /// Lets the looks that have run for `slow_after` leave their places. Call it regularly while looks run, but not while
  /// the node is late: then all looks seem slow, and more threads would make it later still.
  void mark_slow_looks(time_point now);

  /// When there is something to do, if nothing else happens.
  std::optional<time_point> next() const;

  size_t threads() const { return running_.size() + idle_.size(); }

private:
  enum class phase : uint8_t { idle, waiting, looking };

  struct entry {
    std::string what;
    milliseconds interval{0};
    milliseconds limit{0};
    milliseconds offset{0}; ///< of its looks in the interval
    phase doing = phase::idle;
    size_t thread = 0;               ///< while it looks
    std::optional<time_point> again; ///< likewise: wanted earlier than the interval says
    time_point next;
  };
  struct running_look {
    std::string monitor;
    std::string what;
    time_point since;
  };

  void schedule(const std::string& monitor, entry& x, time_point time);
  miss missed(const std::string& monitor, const entry& x, time_point now) const;
  bool has_place() const;
  void start_looks(time_point now, std::vector<look>& looks);
  size_t take_thread();
  void retire_threads(time_point now, std::vector<size_t>& retired);

  std::string node_;
  look_plan_options options_;
  std::map<std::string, entry> monitors_;
  std::set<std::pair<time_point, std::string>> times_;
  std::deque<std::string> waiting_; ///< for a thread, the oldest first
  std::map<size_t, running_look> running_;
  std::set<std::pair<time_point, size_t>> quick_;  ///< the start and the thread of each running look that is not slow
  std::map<std::string, size_t> looked_at_;        ///< the thread that does
  std::deque<std::pair<time_point, size_t>> idle_; ///< since when each thread is, the longest first
  std::vector<size_t> retired_;
  std::set<std::string> urgent_;
};

} // namespace overwatch
