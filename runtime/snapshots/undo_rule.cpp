#include "runtime/snapshots/undo_rule.hpp"

#include "config/fs/paths.hpp"

#include <algorithm>

namespace overwatch::snapshots {

namespace {

constexpr size_t max_named_captures = 10;

// One of `xs` that is also in `ys`; null if there is none.
const std::string* common_path(const path_set& xs, const path_set& ys) {
  const auto found = std::ranges::find_if(xs, [&ys](const std::string& x) { return ys.contains(x); });
  return found != xs.end() ? &*found : nullptr;
}

bool is_all_rewritten(const changes_since_work& x) {
  auto rest = x.work;
  for (const auto& task : x.by_tasks)
    for (const auto& path : task.paths)
      rest.erase(path);
  return std::ranges::includes(x.by_others, rest);
}

} // namespace

undo_decision decide_undo(const changes_since_work& x, undo_cause cause) {
  const auto is_cancel = cause == undo_cause::cancel;
  undo_decision result;
  for (const auto& task : x.by_tasks)
    if (const auto* path = common_path(task.paths, x.work); path != nullptr) {
      if (result.captures.empty())
        result.path = *path;
      if (result.captures.size() < max_named_captures)
        result.captures.push_back(task.capture);
    }
  if (!result.captures.empty()) {
    result.conflict = undo_conflict::task_changed_path;
    result.outcome = is_cancel && is_all_rewritten(x) ? undo_outcome::superseded : undo_outcome::refused;
    return result;
  }
  const auto in_doubt = is_cancel                     ? undo_outcome::refused
                        : cause == undo_cause::repair ? undo_outcome::restored
                                                      : undo_outcome::restored_with_alert;
  for (const auto& task : x.by_tasks)
    for (const auto& scope : task.scopes)
      for (auto path = x.work.lower_bound(scope); path != x.work.end() && path->starts_with(scope); ++path)
        if (is_within(*path, scope))
          return {undo_conflict::task_changed_scope, in_doubt, *path, {task.capture}};
  if (const auto* path = common_path(x.by_others, x.work))
    return {undo_conflict::other_changed_path, in_doubt, *path, {}};
  return result;
}

} // namespace overwatch::snapshots
