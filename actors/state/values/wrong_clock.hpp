#pragma once

#include "messages/task.hpp"

#include <chrono>
#include <optional>
#include <vector>

/// What a wrong clock means is decided here, for everything that keeps times.
///
/// A clock may be years off (an empty battery, a machine that was suspended) and be corrected at any moment. Then it
/// shows one time and right after that another one: a *step*. What was planned at a distance ("in 10 s", "for an hour")
/// keeps its distance over a step, and what was planned for a time of day follows the clock. So a clock that was ahead
/// holds nothing back once it is right, and one that was behind lets nothing expire at once.
namespace overwatch {

/// The clock showed `from`, and right after that `to`.
struct clock_step {
  timestamp from;
  timestamp to;

  std::chrono::microseconds by() const { return to - from; }
  bool forward() const { return from < to; }
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, clock_step& x) {
  return f(x.from, x.to);
}

/// A smaller difference is no step: clocks of nodes differ by as much, and are moved by as much all the time.
inline constexpr auto clock_tolerance = std::chrono::seconds{5};

/// A node that was off for longer is taken for one whose clock was wrong.
inline constexpr auto longest_outage = std::chrono::hours{24 * 7};

/// Tells steps of the time of day from time that passes, by a steady clock.
class clock_watch {
public:
  using steady_time = std::chrono::steady_clock::time_point;

  /// The step that the clock made since it was looked at last, if any.
  std::optional<clock_step> look(timestamp now, steady_time steady);

private:
  struct reading {
    timestamp now;
    steady_time steady;
  };
  std::optional<reading> last_;
};

/// The step between two times with nothing steady between them: the last that is known from before, and the first after
/// it.
std::optional<clock_step> step_over_gap(timestamp before, timestamp after);

/// What a partition knows of its clock. Part of its state.
struct clock_record {
  std::chrono::microseconds offset{0}; ///< all steps together: the clock minus this only ever goes on
  clock_step newest;
  bool settled = true; ///< all unfinished tasks have gone along with the newest step

  void add(const clock_step& x);
  bool was_corrected() const { return newest.from != newest.to; }

  /// How long `since` was ago: a time that the clock showed before the newest step, or after it. At least 0.
  std::chrono::microseconds age(timestamp since, timestamp now) const;
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, clock_record& x) {
  return f(x.offset, x.newest, x.settled);
}

/// Times from `from` on and before `to`.
struct time_range {
  timestamp from;
  timestamp to;
};

/// The times whose `age` is above `limit`, in one or two ranges.
std::vector<time_range> older_than(std::chrono::microseconds limit, const clock_record& clock, timestamp now);

/// Times that a client gave as distances count from `now`, also when whoever took the task had another clock.
void count_from(timestamp now, task_spec& spec);

/// Takes the times of an unfinished task along with a step. False: none of them has to change; so it is when that is
/// done twice. `keep_slots`: a task of a schedule goes on naming its slot, for which there is no other.
bool move_times(const clock_step& step, timestamp now, task_spec& spec, task_state& state, bool keep_slots = true);

} // namespace overwatch
