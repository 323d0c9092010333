#include "runtime/cli/commands/command_tree.hpp"

#include "config/text/json.hpp"
#include "runtime/cli/commands/builtin/machine_task.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"

#include <algorithm>
#include <memory>
#include <utility>

/// `overwatch machines ...`
namespace overwatch::cli {

namespace {

exit_code list_machines(const command_context& context) {
  const auto client = context.client();
  const auto reports = read_machine_reports(client, {});
  if (context.options.json) {
    context.print_raw(json_of(boost::json::object{{"reports", reports}}));
    return exit_code::good;
  }
  const auto cluster = content_of(client.request("GET", "/cluster"));
  table rows{{{"NODE", false, true}, {"TASK", false, true}, {"LAST COMPLETED", false, true}, {"RESULT"}}};
  for (const auto& node : texts_of(list_of(cluster, "nodes"), "name"))
    for (const auto* task_type : {"system_health", "security_scan", "data_backup"}) {
      const auto* report = std::ranges::find_if(
        reports, [&](const auto& x) { return text_of(x, "node") == node && text_of(x, "task_type") == task_type; });
      if (report == reports.end())
        rows.add({node, task_type, {"never", colour::dim}, ""});
      else
        rows.add({node, task_type, age_of_report(*report), text_of(*report, "summary")});
    }
  rows.print(context.console);
  return exit_code::good;
}

void add_machine_check(CLI::App* command, command_context& context, task_run check) {
  auto run = std::make_shared<task_run>(std::move(check));
  add_on_option(command, run->node);
  command->add_flag("--detach", run->detach, "Return as soon as the task is submitted");
  command->footer("Example:\n  overwatch machines " + command->get_name() + " --on all");
  runs(command, context, [&context, run] { return run_machine_task(context, *run); });
}

} // namespace

void add_machine_commands(CLI::App& app, command_context& context) {
  auto* group = add_group(app, context, "machines",
                          "Check the nodes' machines (default: each server's last health check, scan and backup)",
                          [&context] { return list_machines(context); });
  group->footer("Examples:\n  overwatch machines\n  overwatch machines health --on all");
  add_machine_check(group->add_subcommand("health", "Check CPU, memory and disks against their thresholds"), context,
                    {"Health check", "system_health", {}});
  add_machine_check(group->add_subcommand("performance", "Sample the machine for a few seconds and score it"), context,
                    {"Performance check", "performance_check", {}});
}

} // namespace overwatch::cli
