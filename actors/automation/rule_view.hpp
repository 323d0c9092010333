#pragma once

#include "actors/seams/rule_judge.hpp"
#include "actors/state/values/wrong_clock.hpp"
#include "messages/gate.hpp"
#include "messages/requests.hpp"

namespace overwatch {

/// What rules see of the cluster: gates, counters, recent failures. Told by its owner; without clock or I/O.
class rule_view {
public:
  rule_view(std::string node, timestamp started) : node_{std::move(node)}, started_{started} {}

  /// What the log has of a gate; none: it was removed, and counts as open.
  void set_gate(const std::string& gate, const std::optional<gate_record>& record);

  /// A task failed. Entries of different partitions come in no order of time.
  void count_failure(timestamp time, timestamp now);

  void set_stats(const stats_reply& x, timestamp now);
  bool has_new_stats(timestamp now) const;

  /// What it remembers of times goes along with the clock.
  void follow_clock(const clock_step& step);

  /// All but metrics and event.
  rule_inputs show(timestamp now) const;

private:
  std::string node_;
  timestamp started_;
  std::map<std::string, bool> gates_; // open?
  std::map<std::string, double> stats_;
  std::optional<timestamp> stats_time_;
  std::map<timestamp, uint64_t> failures_; // by second
};

inline constexpr auto recent_failures = std::chrono::minutes{1}; ///< of `stats.failed_last_minute`
inline constexpr auto rule_stats_age = std::chrono::seconds{1};  ///< older ones are asked for again

} // namespace overwatch
