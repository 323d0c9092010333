#include "runtime/cli/client/command.hpp"
#include "runtime/cli/client/list_options.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "config/settings/checks.hpp"
#include "config/text/percent.hpp"
#include "messages/machine_tasks.hpp"
#include "runtime/cli/commands/builtin/machine_task.hpp"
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

struct run_options {
  std::vector<std::string> actions;
  std::string on;
  bool dry_run = false;
  bool detach = false;
};

exit_code run_maintenance(const command_context& context, const run_options& options) {
  json::object payload;
  if (options.dry_run)
    payload["dry_run"] = true;
  if (!options.actions.empty())
    payload["actions"] = json::array(options.actions.begin(), options.actions.end());
  task_run run{options.dry_run ? "Maintenance, dry run" : "Maintenance", "maintenance", payload, options.detach};
  run.print_result = [&](const json::value& result) { return print_maintenance(context.console, result); };
  run.node = options.on;
  // An edge node would hold the lock for as long as it is offline. For `all`, the rollout omits it on edge nodes.
  const auto is_edge = [&] {
    return !options.on.empty() && options.on != "all" &&
           context.client().send("GET", "/edges/" + percent_encode(options.on)).good();
  };
  if (!options.dry_run && !is_edge())
    run.exclusive = maintenance_lock;
  return run_machine_task(context, std::move(run));
}

} // namespace

void add_maintenance_commands(CLI::App& app, command_context& context) {
  auto* group =
    app.add_subcommand("maintenance", "Clean up files, rotate logs, compact the store, check disks and updates");
  group->require_subcommand(1);
  auto options = std::make_shared<run_options>();
  auto* command = group->add_subcommand("run", "Submit a maintenance task and follow it until it finishes");
  command->add_flag("--dry-run", options->dry_run, "Only report what would be done");
  add_comma_list_option(command, "--action", options->actions,
                        "Run only this action; repeatable. One of " + maintenance_action_list(), "ACTION")
    ->check(each_is_member({maintenance_actions.begin(), maintenance_actions.end()}));
  add_on_option(command, options->on);
  command->add_flag("--detach", options->detach, "Return as soon as the task is submitted");
  command->footer(
    "The node's maintenance.cleanup, maintenance.rotate and maintenance.roots settings select the files.\n"
    "Examples:\n"
    "  overwatch maintenance run --dry-run\n"
    "  overwatch maintenance run --action cleanup --action rotate_logs");
  runs(command, context, [&context, options] { return run_maintenance(context, *options); });
}

} // namespace overwatch::cli
