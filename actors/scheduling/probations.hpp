#pragma once

#include "actors/scheduling/fleet.hpp"

#include <optional>
#include <set>

namespace overwatch {

inline constexpr uint32_t failures_until_probation = 10;
inline constexpr milliseconds first_probe_pause{1'000};
inline constexpr milliseconds longest_probe_pause{30'000};

/// Gives an attached worker that keeps failing a task type one probe per pause. It fails at once and is always free, so
/// it would otherwise take most of a backlog. `fleet::is_spared` applies the state that this class keeps in the pools.
///
/// Invariant: after `advance`, at most half of the workers that take new tasks of a type are on probation.
class probations {
public:
  explicit probations(fleet& nodes) : nodes_{nodes} {}

  /// An attempt that was started at `started` has ended on this pool.
  void note(fleet::pool& x, worker_sign sign, timestamp started, timestamp now);

  /// Uses up the pool's probe.
  static void count_start(fleet::pool& x, const ready_key& task, timestamp now);

  /// Ends the pauses that are over, and the probations that workers who have left have made too many.
  void advance(timestamp now);

  /// When the next pause is over.
  std::optional<timestamp> next_time() const;

  /// The clock was corrected.
  void forget_times();

private:
  struct census {
    size_t takers = 0;
    size_t on_probation = 0;
    bool has_sound_one = false;
    bool is_outage = true; // all of them keep failing
  };

  census census_of(const std::string& task_type) const;
  void end(fleet::pool& x);

  fleet& nodes_;
  std::set<fleet::address> pools_; // on probation, or gone
  uint64_t fleet_changes_ = 0;
};

} // namespace overwatch
