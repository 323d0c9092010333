#include "runtime/cli/commands/tasks/owed_undos.hpp"

#include "runtime/cli/client/short_ids.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>

#include <ostream>

namespace overwatch::cli {

namespace {

// Empty if `id` names no workflow. A workflow and its tasks are created together, so a short id may fit both; it then
// means the tasks.
std::string workflow_named(const rest_client& client, const std::string& id) {
  const auto finds = [&](const std::string& collection) {
    try {
      const auto whole = whole_id(client, id, collection);
      return client.send("GET", "/" + collection + "/" + percent_encode(whole)).good() ? whole : std::string{};
    } catch (const command_failure&) {
      return std::string{}; // the request for the task reports it
    }
  };
  return finds("tasks").empty() ? finds("workflows") : std::string{};
}

} // namespace

exit_code list_owed_undos(const command_context& context) {
  return answer(context, context.client().request("GET", "/undos"), [&](const boost::json::value& page) {
    table result{
      {{"TASK", false, true}, {"NAME"}, {"OWES", false, true}, {"NODE"}, {"WORKFLOW", false, true}, {"REASON"}}};
    for (const auto& undo : list_of(page, "undos"))
      result.add({text_of(undo, "task"), text_of(undo, "name"), text_of(undo, "kind"), text_of(undo, "node"),
                  text_of(undo, "workflow"), text_of(undo, "reason")});
    if (result.empty())
      context.console.out << "nothing is owed\n";
    else
      result.print(context.console);
    if (const auto more = count_of(page, "more"); more > 0)
      context.console.err << more << " more are not listed\n";
  });
}

exit_code give_up_undos(const command_context& context, const std::string& id, const std::string& body) {
  const auto client = context.client();
  const auto print = [&](const std::string& task) {
    context.console.out << printable(task) << "  its undo was given up\n";
  };
  if (const auto workflow = workflow_named(client, id); !workflow.empty())
    return answer(context, client.request("POST", "/workflows/" + percent_encode(workflow) + "/rollback/give-up", body),
                  [&](const boost::json::value& page) {
                    for (const auto& task : texts_of(list_of(page, "undos"), "task"))
                      print(task);
                  });
  const auto task = whole_id(client, id);
  return answer(context, client.request("POST", "/tasks/" + percent_encode(task) + "/rollback/give-up", body),
                [&](const boost::json::value&) { print(task); });
}

} // namespace overwatch::cli
