#pragma once

#include "messages/envelope.hpp"
#include "messages/inspect_std.hpp"
#include "messages/requests.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace overwatch {

inline constexpr size_t max_task_statuses = 1'000; ///< ids in one request

/// The statuses of tasks, as a linearizable read that touches no payload or result. Fails with `ec::too_large` for more
/// than `max_task_statuses` ids.
struct task_statuses_request {
  static constexpr bool only_reads = true;
  std::vector<task_id> ids;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, task_statuses_request& x) {
  return in_envelope(f, {}, x.ids);
}

struct task_statuses_reply {
  std::vector<submit_receipt> tasks; ///< of those that exist, in any order
  std::vector<task_id> held;         ///< those of them that wait for a retry or a cancel
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, task_statuses_reply& x) {
  return in_envelope(f, {}, x.tasks, x.held);
}

} // namespace overwatch
