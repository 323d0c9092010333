#include "runtime/cli/commands/command_tree.hpp"

#include "config/text/percent.hpp"
#include "config/text/strings.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"

#include <memory>

/// `overwatch actors`
namespace overwatch::cli {

namespace {

table::cell state_of_actors(const boost::json::value& group) {
  if (const auto silent = count_of(group, "unanswered"); silent > 0)
    return {format_count(silent) + " not answering", colour::red};
  const auto busy = count_of(group, "busy");
  return busy > 0 ? format_count(busy) + " busy" : "ok";
}

exit_code show_actors(const command_context& context, const std::string& node) {
  const auto reply =
    context.first_node().request("GET", "/actors" + (node.empty() ? "" : "?node=" + percent_encode(node)));
  return answer(context, reply, [&](const boost::json::value& tree) {
    table rows{{{"ACTOR", false, true},
                {"COUNT", true, true},
                {"RESTARTS", true, true},
                {"WAIT", true, true},
                {"STATE", false, true},
                {"SERVES"}}};
    for (const auto& group : list_of(tree, "actors"))
      rows.add({std::string(2 * count_of(group, "depth"), ' ') + text_of(group, "kind"),
                format_count(count_of(group, "count")), format_count(count_of(group, "restarts")),
                format_duration(number_of(group, "wait").value_or(0)), state_of_actors(group),
                strings::join(list_of(group, "serves"), ", ", [](const auto& x) { return text_of(x); })});
    rows.print(context.console);
  });
}

} // namespace

void add_actors_command(CLI::App& app, command_context& context) {
  auto node = std::make_shared<std::string>();
  auto* command = app.add_subcommand("actors", "Show a server's supervision tree, and how fast its actors answer");
  command->add_option("--on", *node, "Server whose actors to show [the node that is asked]")->type_name("NODE");
  command->footer("WAIT is the longest time that a probe waited in the mailbox of an actor in that row.\n"
                  "Example:\n  overwatch actors");
  runs(command, context, [&context, node] { return show_actors(context, *node); });
}

} // namespace overwatch::cli
