#pragma once

#include "actors/interfaces/execution.hpp"
#include "actors/state/values/wrong_clock.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

namespace overwatch {

/// The time limits of attempts that clients drive from outside: no pool watches them.
///
/// Owns: which of them run, and until when each may.
class driven_attempts {
public:
  explicit driven_attempts(std::function<timestamp()> clock) : clock_{std::move(clock)} {}

  /// The task is like this now, whoever runs it.
  void watch(const std::shared_ptr<const task_spec>& spec, const task_state& state);

  /// The clock was corrected: no attempt has less time for that, or more.
  void use_clock(const clock_record& x);

  /// When the first of them has run for too long.
  std::optional<timestamp> next_limit() const;

  /// Takes those that have; each is told once.
  std::vector<attempt_outcome> take_late();

private:
  struct attempt {
    std::shared_ptr<const task_spec> spec;
    fencing_token fence;
    timestamp started_at; // as the clock was then
    timestamp limit;
  };

  void set_limit(attempt& x);
  void forget(const task_id& id);

  std::function<timestamp()> clock_;
  clock_record corrections_;
  std::unordered_map<task_id, attempt> attempts_;
  std::set<std::pair<timestamp, task_id>> by_limit_;
};

} // namespace overwatch
