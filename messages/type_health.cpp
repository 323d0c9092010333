#include "messages/type_health.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

void add_type_health(type_health_reply& all, type_health_reply&& one) {
  auto added = std::move(one);
  for (const auto& [task_type, task] : added.unsettled)
    if (auto& newest = all.unsettled[task_type]; task.time > newest.time)
      newest = task;
  all.workflows.insert(all.workflows.end(), added.workflows.begin(), added.workflows.end());
  all.more_workflows += added.more_workflows;
  all.owed.insert(all.owed.end(), added.owed.begin(), added.owed.end());
  all.more_owed += added.more_owed;
  all.overdue.append_range(added.overdue);
  all.stalled.insert(all.stalled.end(), added.stalled.begin(), added.stalled.end());
  all.awaiting_approval += added.awaiting_approval;
  const auto is_before = [](const type_health& a, const type_health& b) { return a.task_type < b.task_type; };
  for (auto& from : added.types) {
    const auto to = std::ranges::lower_bound(all.types, from, is_before);
    if (to == all.types.end() || to->task_type != from.task_type) {
      all.types.insert(to, std::move(from));
      continue;
    }
    to->held += from.held;
    if (from.recent_failures > to->recent_failures) {
      to->recent_failures = from.recent_failures;
      to->failed_at = from.failed_at;
    }
    if (from.undo_skipped_at > to->undo_skipped_at) {
      to->undo_skipped_at = from.undo_skipped_at;
      to->undo_skipped_in = from.undo_skipped_in;
    }
  }
}

} // namespace overwatch
