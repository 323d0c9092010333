#pragma once

#include "messages/envelope.hpp"
#include "messages/held_tasks.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

/// The task types whose work fails.
namespace overwatch {

/// How many of a type's newest outcomes `type_health::recent_failures` covers.
inline constexpr uint32_t recent_outcomes = 20;

/// Returns the types with a recent failure, a held task, a skipped undo or an unsettled task. It reads no tasks.
struct type_health_request {
  static constexpr bool only_reads = true;
  static constexpr uint32_t since_protocol = held_protocol;
  consistency level = consistency::current;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, type_health_request& x) {
  return in_envelope(f, {}, x.level);
}

struct type_health {
  std::string task_type;
  uint64_t held = 0;            ///< tasks that are held now
  uint32_t recent_failures = 0; ///< failed or held, of the newest `recent_outcomes`; the maximum over the partitions
  std::optional<timestamp> failed_at{};       ///< the newest of those failures
  std::optional<timestamp> undo_skipped_at{}; ///< when a rollback last skipped an undo
  task_id undo_skipped_in{};                  ///< the task of that step
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, type_health& x) {
  return f(x.task_type, x.held, x.recent_failures, x.failed_at, x.undo_skipped_at, x.undo_skipped_in);
}

/// The newest task of a type that came to rest with something unsettled; see `messages/settlement.hpp`.
struct unsettled_task {
  task_id id;
  timestamp time;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, unsettled_task& x) {
  return in_envelope(f, {}, x.id, x.time);
}

struct type_health_reply {
  std::vector<type_health> types;                    ///< by name
  std::map<std::string, unsettled_task> unsettled{}; ///< by type, each of which is in `types`
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, type_health_reply& x) {
  return in_envelope(f, {2, 1}, x.types, x.unsettled);
}

/// Adds the types of another partition.
void add_type_health(type_health_reply& all, type_health_reply&& one);

} // namespace overwatch
