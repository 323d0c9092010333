#pragma once

#include "messages/envelope.hpp"
#include "messages/failure_groups.hpp"
#include "messages/requests.hpp"

/// The requests that carry a whole `task_filter` between processes. `client` and the router choose them when they are
/// needed; a plain CAF program sends them itself.
namespace overwatch {

struct search_tasks_request : list_request {};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, search_tasks_request& x) {
  return in_envelope(f, {2, 1}, x.filter, x.limit, x.before, x.level, x.filter.unique_key, x.filter.fairness_key,
                     x.filter.search, x.payload_starts, x.filter.required_gate, x.filter.pinned_version);
}

struct search_failures_request : failures_request {};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, search_failures_request& x) {
  return in_envelope(f, {2, 1}, x.filter, x.text, x.group, x.time, x.scan_time, x.level, x.filter.unique_key,
                     x.filter.fairness_key, x.filter.search, x.filter.required_gate, x.filter.pinned_version);
}

inline bool needs_search(const list_request& x) { return needs_search(x.filter) || x.payload_starts; }

} // namespace overwatch
