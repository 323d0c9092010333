#pragma once

#include "messages/resender.hpp"
#include "messages/envelope.hpp"
#include "messages/task.hpp"

#include <string>
#include <vector>

/// Two actions for an incident: running a delayed task now, and pausing a tenant.
namespace overwatch {

/// True if the task waits for its start time or for the end of a backoff. A durable sleep is neither.
inline bool is_delayed(const task_state& x) {
  return (x.status == task_status::pending || x.status == task_status::retrying) && x.due &&
         (x.waits_for.empty() || x.parents_left > 0);
}

/// Ends the wait of a task for its `scheduled_at`, or for the backoff before its next attempt. Dependencies, gates,
/// limits and pauses still apply. The reply is the task. Fails with `conflict` unless the task `is_delayed`.
struct run_now_request {
  task_id id;
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, run_now_request& x) {
  return in_envelope(f, {}, x.id);
}

inline constexpr size_t max_paused_tenants = 1'000;

/// Pauses or resumes the tasks that have a fairness key, of every type. Running attempts finish, and submits are still
/// accepted. The key need not be in use. It is idempotent, and has taken effect in all partitions when the reply
/// arrives. Fails with `too_large` if `max_paused_tenants` others are paused.
struct pause_tenant_request {
  static constexpr auto resent_by = resender::router;
  std::string fairness_key; ///< 1 to 256 bytes
  bool paused = true;       ///< false: resumes it
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, pause_tenant_request& x) {
  return in_envelope(f, {}, x.fairness_key, x.paused);
}

struct paused_tenants_request {
  static constexpr bool only_reads = true;
  std::string prefix{}; ///< of the keys to list
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, paused_tenants_request& x) {
  return in_envelope(f, {}, x.prefix);
}

struct paused_tenant {
  std::string fairness_key;
  timestamp since;
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, paused_tenant& x) {
  return in_envelope(f, {}, x.fairness_key, x.since);
}

/// Sorted by key. The reply to a `pause_tenant_request` has all paused tenants.
struct paused_tenants_reply {
  std::vector<paused_tenant> tenants;
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, paused_tenants_reply& x) {
  return in_envelope(f, {}, x.tenants);
}

} // namespace overwatch
