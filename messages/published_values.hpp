#pragma once

#include "messages/envelope.hpp"
#include "messages/inspect_std.hpp"
#include "messages/task.hpp"

#include <string>
#include <vector>

/// The values that a task publishes with writes of `step_kind::value`.
namespace overwatch {

/// Reads the values of a task. A task that failed or was cancelled passes the request to its newest retry, and
/// a task without the named value passes it to its successor.
///
/// Returns once a selected value exists, the last of those tasks has ended, or `wait` has passed. `not_found`: there is
/// no such task or, with the field `/name`, the value was dropped to make room for newer ones.
struct values_request {
  static constexpr bool only_reads = true;
  task_id id;
  std::string name{};   ///< selects one value; empty: all
  uint32_t after = 0;   ///< selects only versions above this one
  milliseconds wait{0}; ///< 0 to 60 s
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, values_request& x) {
  return in_envelope(f, {}, x.id, x.name, x.after, x.wait);
}

struct published_value {
  std::string name;
  std::string value;    ///< JSON as text; empty: null
  uint32_t version = 0; ///< from 1; it counts the changes
  timestamp published_at;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, published_value& x) {
  return in_envelope(f, {}, x.name, x.value, x.version, x.published_at);
}

struct values_reply {
  task_id id; ///< of the task that has the values
  task_status status = task_status::pending;
  std::vector<published_value> values{}; ///< in the order of their first write
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, values_reply& x) {
  return in_envelope(f, {}, x.id, x.status, x.values);
}

} // namespace overwatch
