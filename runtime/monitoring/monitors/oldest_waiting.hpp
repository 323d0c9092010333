#pragma once

#include "messages/requests.hpp"

#include <caf/expected.hpp>

#include <chrono>
#include <functional>
#include <optional>

namespace overwatch::monitors {

/// Finds how long the oldest queued task has waited, whatever it waits for. Lists have the newest task first, so a
/// search bisects the time of creation.
///
/// While the task that was found stays queued, a check costs one list of a single instant. After it has left, the
/// search goes on from there, so it does not read the older tasks again. Only a *full* search finds one of those that
/// has been queued since. Full searches pause for a multiple of their duration, so their share of the time does not
/// grow with the store.
class oldest_waiting {
public:
  using lister = std::function<caf::expected<task_page>(const list_request&)>;
  using steady_time = std::chrono::steady_clock::time_point;

  static constexpr int pause_factor = 100;
  static constexpr std::chrono::seconds longest_pause{60};

  explicit oldest_waiting(std::function<steady_time()> clock = std::chrono::steady_clock::now)
    : clock_{std::move(clock)} {}

  /// In seconds, to within one second or a twentieth of the result; 0 if no task is queued. It fails if a list fails or
  /// runs out of time.
  caf::expected<double> seconds(const lister& list, timestamp now);

  /// No task is queued at this time.
  void note_empty_queue(timestamp now);

private:
  using found_task = caf::expected<std::optional<task_record>>;

  found_task find(const lister& list, timestamp now);
  found_task search(const lister& list, std::optional<timestamp> begin, timestamp now);

  std::function<steady_time()> clock_;
  std::optional<timestamp> created_at_;  // of the task that was found
  std::optional<timestamp> none_before_; // no task was queued that had been created earlier
  bool was_full_ = false;                // the last search
  steady_time next_full_search_;
};

} // namespace overwatch::monitors
