#pragma once

#include "http/api/service.hpp"
#include "messages/retry.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

/// What the routes that retry tasks and workflows share.
namespace overwatch::http {

/// The options with the limits of the caller's access key.
retry_options retry_options_of(const caller& who, bool fresh, retry_mode mode);

/// Reads the optional body `{"fresh", "force"}`. Returns the response to an invalid one.
std::optional<response> read_retry_body(const request& x, retry_options& out);

/// Like `to_problem`, but 403 if the limits of the access key are the cause, and with an error for the field `force` if
/// the retry needs a choice.
problem retry_problem(const failure& x);

/// False also while the leader of a partition does not respond.
bool has_held_tasks(service& s);

/// Where a task, or the first task of its chain of retries, stands in the order of submission.
using original_position = std::pair<timestamp, task_id>;

/// What a bulk action needs to know of a task.
struct bulk_task {
  explicit bulk_task(const task_spec& spec);

  task_id id;
  original_position position;
  std::vector<task_id> parents; ///< empty for a task of a workflow, which the server reruns in order
  bool in_workflow = false;
  std::string unique_key;             ///< empty for a held task, which still has its key, and for a task of a workflow
  std::chrono::microseconds delay{0}; ///< of its retry
  std::optional<retry_link> retry;
  bool is_dropped = false; ///< by the map of its parent's retry
};

/// Removes the tasks whose retry is unfinished or has completed, dropped children, and all but one task of a chain of
/// retries. Returns how many it removed.
size_t remove_retried(std::vector<bulk_task>& tasks);

/// Splits tasks into rounds, so that each comes in a later round than its parents. A round keeps their order.
std::vector<std::vector<bulk_task>> in_dependency_order(std::vector<bulk_task> tasks);

} // namespace overwatch::http
