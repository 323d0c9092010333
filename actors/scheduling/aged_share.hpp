#pragma once

#include "actors/scheduling/ready_queue.hpp"

#include <algorithm>
#include <array>
#include <bitset>
#include <numeric>
#include <optional>

namespace overwatch {

/// The priorities whose waiting tasks a start has passed.
using passed_priorities = std::bitset<priority_names.size()>;

/// Keeps aged work to half of one set of slots, or of one limit, while a higher priority waits for it. A single slot
/// cannot be divided, so there the two get equal time.
class aged_share {
public:
  /// The attempts that hold the slots now. The owner keeps it up to date.
  priority_counts held{};

  /// Whether a lower priority may take the next slot although `higher` waits. Attempts beyond `max_slots` are
  /// prefetched.
  bool may_pass(priority higher, timestamp now, uint32_t max_slots = UINT32_MAX) const {
    const auto level = static_cast<size_t>(higher);
    const auto lower = std::accumulate(held.begin() + level + 1, held.end(), uint32_t{0});
    const auto slots = std::min(lower + held[level] + 1, max_slots);
    if (slots > 1)
      return 2 * (lower + 1) <= slots;
    return lower == 0 && !passed_at_[level] && now >= owed_until_[level];
  }

  void count_start(priority own, passed_priorities passed, timestamp now) {
    const auto level = static_cast<size_t>(own);
    if (const auto since = std::exchange(passed_at_[level], std::nullopt))
      owed_until_[level] = now + (now - *since);
    for (size_t higher = 0; higher < level; ++higher)
      passed_at_[higher] = passed[higher] ? std::optional{now} : std::nullopt;
  }

  /// The clock was corrected.
  void forget_times() {
    passed_at_ = {};
    owed_until_ = {};
  }

private:
  std::array<std::optional<timestamp>, priority_names.size()> passed_at_{};
  std::array<timestamp, priority_names.size()> owed_until_{};
};

} // namespace overwatch
