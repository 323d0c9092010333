#include "runtime/monitoring/monitors/unsettled_workflows.hpp"

#include "config/text/strings.hpp"

namespace overwatch::monitors {

namespace {

std::string describe_unsettled(const unsettled_workflow& x) {
  const auto nodes = x.nodes.empty() ? std::string{}
                                     : " on " + strings::join(x.nodes, ", ") +
                                         (x.nodes.size() < max_unsettled_nodes ? "" : " and possibly other nodes");
  const auto task = "task " + x.first.name + " (" + to_string(x.first.task) + "): " + x.first.reason;
  if (x.owed == 0)
    return "check the restored files" + nodes + "; " + task;
  return "the workflow owes " + std::to_string(x.owed) + (x.owed == 1 ? " undo" : " undos") + nodes + "; " + task +
         "; `overwatch rollback --list` shows what is owed";
}

} // namespace

std::vector<probe_finding> unsettled_workflows::find(const caf::expected<type_health_reply>& reply, timestamp now) {
  if (!reply)
    return resources_.find(reply.error(), now);
  flagged_resources::notes notes;
  for (const auto& x : reply->workflows)
    notes["workflow:" + to_string(x.first.workflow)] = describe_unsettled(x);
  if (reply->more_workflows > 0)
    notes["workflows:more"] = "further workflows with unsettled undos: " + std::to_string(reply->more_workflows) +
                              "; `overwatch rollback --list` shows what is owed";
  return resources_.find(notes, now);
}

} // namespace overwatch::monitors
