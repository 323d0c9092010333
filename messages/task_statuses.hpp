#pragma once

#include "messages/envelope.hpp"
#include "messages/inspect_std.hpp"
#include "messages/requests.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace overwatch {

inline constexpr size_t max_task_statuses = 1'000;           ///< ids in one request
inline constexpr uint32_t max_status_result_bytes = 4 << 20; ///< of the results in one reply

/// The statuses of tasks, as a linearizable read that touches no payload. Fails with `ec::too_large` for more than
/// `max_task_statuses` ids.
struct task_statuses_request {
  static constexpr bool only_reads = true;
  std::vector<task_id> ids;
  uint32_t result_bytes = 0; ///< room for results, of which at most `max_status_result_bytes` is used
  bool with_workers = false;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, task_statuses_request& x) {
  return in_envelope(f, {2, 1}, x.ids, x.result_bytes, x.with_workers);
}

struct task_statuses_reply {
  std::vector<submit_receipt> tasks; ///< of those that exist, in any order
  std::vector<task_id> held;         ///< those of them that wait for a retry or a cancel
  /// Of completed tasks, until one exceeds `result_bytes`. Each is JSON, or empty if the task has no result.
  std::map<task_id, std::string> results;
  std::map<task_id, std::string> workers{}; ///< on request: the id of the worker of each task's newest attempt
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, task_statuses_reply& x) {
  return in_envelope(f, {2, 1}, x.tasks, x.held, x.results, x.workers);
}

} // namespace overwatch
