#pragma once

#include "messages/task.hpp"

#include <memory>
#include <utility>

namespace overwatch {

// The bits of `relative_times`.
inline constexpr uint8_t relative_start = 1;
inline constexpr uint8_t relative_deadline = 2;

/// The task that a schedule, rule, repair, rollout or compensation creates at `now`. Its relative times are as far from
/// `now` as they were from the template's `created_at`. A template without `relative_times` has a relative deadline,
/// and one without `created_at` has only absolute times.
inline std::shared_ptr<task_spec> task_from_template(const task_spec& pattern, const task_id& id, task_origin origin,
                                                     timestamp now) {
  auto spec = std::make_shared<task_spec>(pattern);
  const auto relative = spec->further.take(relative_times).value_or(relative_deadline);
  const auto age = pattern.created_at == timestamp{} ? timestamp::duration{} : now - pattern.created_at;
  if (spec->scheduled_at && (relative & relative_start) != 0)
    *spec->scheduled_at += age;
  if (spec->deadline && (relative & relative_deadline) != 0)
    *spec->deadline += age;
  spec->id = id;
  spec->origin = std::move(origin);
  spec->created_at = now;
  return spec;
}

} // namespace overwatch
