#include "actors/log/log_retention.hpp"

#include <algorithm>

namespace overwatch {

// Accurate to one checkpoint, and never too high.
uint64_t log_retention::bytes_between(uint64_t first, uint64_t last) const {
  const auto from = appended_at_.lower_bound(first);
  const auto to = appended_at_.find(last);
  return first < last && to != appended_at_.end() ? to->second - from->second : 0;
}

uint64_t log_retention::cut(const checkpoint& x, const std::vector<member>& others) {
  const auto previous = appended_at_.empty() ? 0 : appended_at_.rbegin()->first;
  const auto usual = std::max(x.first_index, (others.empty() ? x.index : previous) + 1);
  auto first_kept = usual;
  std::map<member_id, uint64_t> positions;
  for (const auto& one : others) {
    const auto known = positions_.find(one.id);
    auto position = known == positions_.end() ? x.first_index : known->second;
    position = positions[one.id] = one.is_presumed_current ? usual : one.position.value_or(position);
    const auto needs_snapshot = position + 1 < x.first_index;
    const auto budget = std::min(std::max(x.state_bytes, one.snapshot_bytes), x.spare_bytes);
    // The entry at the position stays too, because the leader names its term in the next append.
    if (!needs_snapshot && budget > 0 && bytes_between(position, previous) <= budget)
      first_kept = std::min(first_kept, std::max(position, x.first_index));
  }
  positions_ = std::move(positions);
  keeps_older_entries_ = first_kept < usual;
  appended_at_.erase(appended_at_.begin(), appended_at_.lower_bound(first_kept));
  appended_at_.emplace(x.index, x.appended_bytes);
  return first_kept;
}

} // namespace overwatch
