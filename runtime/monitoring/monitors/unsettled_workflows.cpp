#include "runtime/monitoring/monitors/unsettled_workflows.hpp"

#include "config/text/strings.hpp"
#include "messages/error_code.hpp"
#include "runtime/monitoring/monitors/metrics.hpp"

namespace overwatch::monitors {

namespace {

constexpr std::chrono::minutes settled_workflow_stays{10};
constexpr size_t max_settled_workflows = 300; // a monitor has a limited number of resources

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
  std::map<std::string, std::string> notes; // by resource
  if (reply) {
    for (const auto& x : reply->workflows)
      notes["workflow:" + to_string(x.first.workflow)] = describe_unsettled(x);
    if (reply->more_workflows > 0)
      notes["workflows:more"] = "further workflows with unsettled undos: " + std::to_string(reply->more_workflows) +
                                "; `overwatch rollback --list` shows what is owed";
  }
  for (const auto& [resource, note] : notes)
    last_bad_[resource] = now;
  std::vector<probe_finding> result;
  for (auto i = last_bad_.begin(); i != last_bad_.end();) {
    auto& finding = result.emplace_back();
    finding.resource_id = i->first;
    if (!reply) {
      finding.unreachable = true;
      finding.problem = "cannot read what the workflow owes: " + describe(reply.error()).message;
      ++i;
      continue;
    }
    const auto note = notes.find(i->first);
    const auto is_bad = note != notes.end();
    finding.values.push_back(
      measured(monitor_kind::task_queue, "unsettled", is_bad ? 1 : 0, is_bad ? note->second : std::string{}));
    const auto is_crowded = last_bad_.size() > notes.size() + max_settled_workflows;
    const auto goes = !is_bad && (is_crowded || std::chrono::abs(now - i->second) > settled_workflow_stays);
    i = goes ? last_bad_.erase(i) : std::next(i);
  }
  return result;
}

} // namespace overwatch::monitors
