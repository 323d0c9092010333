#include "runtime/cli/commands/definitions/gate_relations.hpp"

#include "config/text/percent.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>

namespace overwatch::cli {

namespace {

// A monitor has its task under `repair`.
std::vector<std::string> gates_of_definition(const boost::json::value& body) {
  const auto* repair = find_field(body, "repair");
  const auto* task = find_field(repair != nullptr ? *repair : body, "task");
  std::vector<std::string> result;
  if (task != nullptr)
    for (const auto& gate : list_of(*task, "required_gates"))
      result.push_back(text_of(gate));
  return result;
}

// Empty if there is none.
std::string unfinished_task_requiring(const concurrent_client& client, const std::string& gate) {
  const auto query = "/tasks?status=pending,queued,running,retrying&limit=1&required_gate=" + percent_encode(gate);
  for (std::string cursor;;) {
    const auto reply = client.request("GET", query + cursor);
    const auto page = content_of(reply);
    if (!page.as_array().empty())
      return text_of(page.as_array().front(), "id");
    const auto next = reply.headers.find("overwatch-next-cursor");
    if (next == reply.headers.end())
      return {};
    cursor = "&cursor=" + next->second;
  }
}

void check_deleted_gates(const concurrent_client& client, const node_definitions& node,
                         const std::set<std::string>& deleted, apply_plan& plan) {
  auto refuse = [&](const std::string& gate, const std::string& user) {
    plan.errors.push_back(definition_label("gates", gate) + ": --prune cannot delete it, because " + user +
                          " requires it: keep the gate in the file");
  };
  std::set<std::pair<std::string_view, std::string>> changed;
  for (const auto& x : plan.changes)
    changed.emplace(x.section, x.name);
  for (const std::string_view section : {"schedules", "monitors", "rules"})
    for (const auto& [name, stored] : node.list(section))
      for (const auto& gate : gates_of_definition(stored.body))
        if (deleted.contains(gate) && !changed.contains({section, name}))
          refuse(gate, definition_label(section, name));
  for (const auto& gate : deleted)
    if (const auto task = unfinished_task_requiring(client, gate); !task.empty())
      refuse(gate, "the unfinished task " + task);
}

} // namespace

void check_gate_relations(const concurrent_client& client, const node_definitions& node, apply_plan& plan) {
  std::set<std::string> created;
  std::set<std::string> deleted;
  std::optional<std::map<std::string, stored_definition>> stored;
  for (const auto& x : plan.changes)
    if (x.section == "gates")
      (x.after ? created : deleted).insert(x.name);
  for (const auto& x : plan.changes)
    for (const auto& gate : x.after ? gates_of_definition(*x.after) : std::vector<std::string>{}) {
      if (!stored)
        stored = node.list("gates");
      if (deleted.contains(gate) || !(created.contains(gate) || stored->contains(gate)))
        plan.errors.push_back(definition_label(x.section, x.name) + ": there would be no gate \"" + gate +
                              "\": correct the name, or add the gate to the section `gates`");
    }
  if (!deleted.empty())
    check_deleted_gates(client, node, deleted, plan);
}

} // namespace overwatch::cli
