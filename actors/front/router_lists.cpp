#include "actors/front/merged_replies.hpp"
#include "actors/front/router_requests.hpp"

/// Requests with a task filter. They are forwarded in their released layout whenever that can express them.
namespace overwatch {

caf::result<task_page> router_state::list(list_request& x) {
  auto merge = [limit = x.limit](task_page& all, task_page&& one) { add_tasks(all, std::move(one), limit); };
  if (!needs_search(x))
    return from_partitions<task_page>(x, merge);
  search_tasks_request whole{std::move(x)};
  return from_partitions<task_page>(whole, merge);
}

caf::result<failure_page> router_state::failures(failures_request& x) {
  if (!needs_search(x.filter))
    return from_partitions<failure_page>(x, add_failures);
  search_failures_request whole{std::move(x)};
  return from_partitions<failure_page>(whole, add_failures);
}

} // namespace overwatch
