#pragma once

#include "actors/interfaces/execution.hpp"

#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace overwatch {

/// An outcome that no leader had confirmed when its node stopped.
struct kept_outcome {
  attempt_outcome outcome;
  std::vector<output_command> last_output;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, kept_outcome& x) {
  return f(x.outcome, x.outcome.partition, x.outcome.retry_after, x.last_output);
}

/// By task type.
using kept_outcomes = std::map<std::string, std::vector<kept_outcome>>;

/// Passes unconfirmed outcomes from the node's own pools to those of its next start, so that work which has finished
/// does not run again because the cluster had no majority during the stop. It has nothing of a pool that runs.
/// Thread-safe.
class kept_outcomes_slot {
public:
  void put(kept_outcomes x) {
    const std::lock_guard guard{mutex_};
    content_.merge(x);
  }

  std::vector<kept_outcome> take(const std::string& task_type) {
    const std::lock_guard guard{mutex_};
    auto found = content_.extract(task_type);
    return found ? std::move(found.mapped()) : std::vector<kept_outcome>{};
  }

  kept_outcomes take_all() {
    const std::lock_guard guard{mutex_};
    return std::exchange(content_, {});
  }

private:
  std::mutex mutex_;
  kept_outcomes content_;
};

} // namespace overwatch
