#include "runtime/cli/client/command.hpp"
#include "runtime/cli/client/list_options.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "config/settings/checks.hpp"
#include "config/text/percent.hpp"
#include "messages/machine_tasks.hpp"
#include "runtime/cli/commands/builtin/machine_task.hpp"
#include "runtime/cli/client/body_flags.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/views/maintenance_view.hpp"
#include "runtime/cli/views/task_view.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>
#include <memory>
#include <ostream>

/// `overwatch maintenance ...`
namespace overwatch::cli {

namespace {

namespace json = boost::json;

exit_code run_maintenance(const command_context& context, task_run run, json::object payload) {
  const auto is_dry = payload.contains("dry_run");
  run.name = is_dry ? "Maintenance, dry run" : "Maintenance";
  run.task_type = "maintenance";
  run.payload = std::move(payload);
  run.print_result = [&](const json::value& result) { return print_maintenance(context.console, result); };
  // An edge node would hold the lock for as long as it is offline. For `all`, the rollout omits it on edge nodes.
  const auto is_edge = [&] {
    return !run.node.empty() && run.node != "all" &&
           context.client().send("GET", "/edges/" + percent_encode(run.node)).good();
  };
  if (!is_dry && !is_edge())
    run.exclusive = maintenance_lock;
  return run_machine_task(context, std::move(run));
}

} // namespace

void add_maintenance_commands(CLI::App& app, command_context& context) {
  auto* group =
    app.add_subcommand("maintenance", "Clean up files, rotate logs, compact the store, check disks and updates");
  group->require_subcommand(1);
  auto run = std::make_shared<task_run>();
  auto* command = group->add_subcommand("run", "Submit a maintenance task and follow it until it finishes");
  body_flags payload{command, context};
  payload.sets("--dry-run", "dry_run", "Only report what would be done");
  payload
    .comma_list("--action", "actions", "Run only this action; repeatable. One of " + maintenance_action_list(),
                "ACTION")
    ->check(each_is_member({maintenance_actions.begin(), maintenance_actions.end()}));
  add_on_option(command, run->node);
  command->add_flag("--detach", run->detach, "Return as soon as the task is submitted");
  command->footer(
    "The node's maintenance.cleanup, maintenance.rotate and maintenance.roots settings select the files.\n"
    "Examples:\n"
    "  overwatch maintenance run --dry-run\n"
    "  overwatch maintenance run --action cleanup --action rotate_logs");
  runs(command, context, [=, &context] { return run_maintenance(context, *run, payload.read()); });
}

} // namespace overwatch::cli
