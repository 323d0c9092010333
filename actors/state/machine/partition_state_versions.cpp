#include "actors/state/log/command_replies.hpp"
#include "actors/state/machine/partition_state.hpp"
#include "actors/state/values/worker_exclusions.hpp"
#include "messages/worker_identity.hpp"

#include <ranges>

/// The versions of attached workers: freeing a task from one, and what each has left to do.
namespace overwatch {

command_result partition_state::run(const unpin_request& x, task_entry& task, applied_entry& out) {
  const auto status = task.state.status;
  auto old = task.spec;
  const auto old_order = task.state.order;
  if (!old->further.get(pinned_version))
    return is_terminal(status) ? refused(x.id, wrong_status(x.id, status, "only an unfinished task can be unpinned"))
                               : accepted(x.id, status, true);
  lifecycle_.pins().take(task);
  if (is_terminal(status)) // its rollback waits for a child
    return accepted(x.id, status);
  admission_.change_class(task, *old);
  auto& change = tasks_.touch_and_report(change_kind::patched, task, status, out);
  change.old = std::move(old);
  change.old_order = old_order;
  return accepted(x.id, task.state.status);
}

worker_versions_reply partition_state::worker_versions() const {
  worker_versions_reply reply;
  for (const auto& [version, count] : lifecycle_.pins().counts())
    reply.versions[version].pinned = count;
  for (const auto& [worker, count] : tasks_.running_by_worker())
    if (const auto version = identity_of(worker).version; !version.empty())
      reply.versions[version].running += count;
  for (auto& [version, retired] : exclusions_in(settings_, retired_versions_setting)) {
    auto& usage = reply.versions[version];
    usage.retired_types = std::move(retired.task_types);
    usage.retired_at = retired.since;
  }
  for (const auto& name : std::views::keys(exclusions_in(settings_, drained_workers_setting)))
    reply.drained_workers.insert(name);
  return reply;
}

} // namespace overwatch
