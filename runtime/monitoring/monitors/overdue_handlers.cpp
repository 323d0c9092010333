#include "runtime/monitoring/monitors/overdue_handlers.hpp"

#include "messages/worker_identity.hpp"

namespace overwatch::monitors {

std::vector<probe_finding> overdue_handlers::find(const caf::expected<type_health_reply>& reply, timestamp now) {
  if (!reply)
    return resources_.find(reply.error(), now);
  flagged_resources::notes notes;
  for (const auto& x : reply->overdue) {
    const auto worker = describe_worker(x.worker);
    notes["task:" + to_string(x.task)] =
      "worker " + (worker.empty() ? x.worker : worker) + " still runs a handler of the type " + x.task_type +
      " after its timeout or cancel, and so keeps the lock " + x.lock + "; restart the worker to free it";
  }
  return resources_.find(notes, now);
}

} // namespace overwatch::monitors
