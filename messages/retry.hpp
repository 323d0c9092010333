#pragma once

#include "messages/access.hpp"
#include "messages/envelope.hpp"
#include "messages/held_tasks.hpp"
#include "messages/task.hpp"

#include <cstdint>
#include <vector>

/// Retries of finished tasks and workflows. A retry is a new task in the partition of its original. The original keeps
/// its status and links to the retry.
namespace overwatch {

struct retry_source {
  task_id id;             ///< of the original
  bool keep_steps = true; ///< the retry starts with the original's finished steps
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, retry_source& x) {
  return f(x.id, x.keep_steps);
}

/// The newest retry of a task, or of one of its retries. It outlives that retry.
struct retry_link {
  task_id id;
  task_status status = task_status::pending; ///< `pending` until the retry has ended
  bool superseded = false;                   ///< some retry has failed, and represents the failure from then on
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, retry_link& x) {
  return f(x.id, x.status, x.superseded);
}

// Only the state machine sets these fields.
inline constexpr further_field<retry_source> retry_of{60};
inline constexpr further_field<retry_link> retried_by{61};

/// Of a retry: the tasks whose `retried_by` it updates when it ends, newest first.
inline constexpr further_field<std::vector<task_id>> retry_ancestors{62};

/// Of a task whose workflow can be retried: when the workflow ended. Retention counts from then.
inline constexpr further_field<timestamp> kept_since{63};

/// When an earlier retry prevents another one.
enum class retry_mode : uint8_t {
  single, ///< it is unfinished, or it completed and the original did not
  bulk,   ///< it is unfinished, completed, or newer than `retry_task_request::known_retry`
  force,  ///< never; a failed rollback in a workflow is no obstacle, and stale steps are kept
};

struct retry_options {
  bool fresh = false; ///< do not keep finished steps
  retry_mode mode = retry_mode::single;
  access_limits limits{}; ///< of the caller; every task that a workflow reruns must be within them
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, retry_options& x) {
  return f(x.fresh, x.mode, x.limits);
}

/// The `failure::field` of a retry that is refused because of `retry_options::limits`.
inline constexpr std::string_view retry_limits_field = "/limits";

/// Retries a finished task. If an earlier retry prevents that, the receipt names it and is `existing`. A failed or
/// cancelled task of a workflow is rerun in the workflow, with the failed tasks before it and the tasks after it.
///
/// A held task is resumed instead, and the receipt has its own id.
///
/// Fails with `conflict` for any other unfinished task; for a workflow's task, see `retry_workflow_request`.
struct retry_task_request {
  task_id id;
  retry_options options{};
  task_id known_retry{}; ///< for `retry_mode::bulk`: the task's `retried_by` when the caller read it; nil: none
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, retry_task_request& x) {
  return f(x.id, x.options, x.known_retry);
}

/// A retry that starts later.
struct delayed_retry_request {
  task_id id;
  retry_options options{};
  task_id known_retry{};
  std::chrono::microseconds delay{0}; ///< 0 to 30 days
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, delayed_retry_request& x) {
  return in_envelope(f, {}, x.id, x.options, x.known_retry, x.delay);
}

/// Reruns the failed, cancelled and rolled-back tasks of a workflow, and all tasks after them. The workflow keeps its
/// id. Fails with `conflict` if there are none, if a rollback is under way or has failed, or if a task that is needed
/// has been deleted.
struct retry_workflow_request {
  task_id id;
  retry_options options{};
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, retry_workflow_request& x) {
  return f(x.id, x.options);
}

/// Removes the fields that link a stored task to its retries and compensating tasks. A client may submit a spec that it
/// has read.
void remove_task_links(task_spec& spec);

/// The spec of a retry that is created at `time`: without id, times, workflow and anything that the original acquired.
task_spec spec_for_retry(const task_spec& original, timestamp time);

} // namespace overwatch
