#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/commands/tasks/rollout_follower.hpp"
#include "runtime/cli/commands/tasks/task_options.hpp"

#include <boost/json.hpp>

#include <memory>

/// `overwatch run`
namespace overwatch::cli {

namespace {

struct run_command_options {
  std::string command;
  std::vector<std::string> labels, nodes;
  bool all = false;
  bool detach = false;
  task_options task;
  rollout_options run;
};

rollout_options rollout_options_of(run_command_options x, std::istream& in) {
  if (x.labels.empty() && x.nodes.empty() && !x.all)
    throw usage_failure("run: select nodes with --label, --node or --all");
  x.task.name = x.command;
  x.run.task = task_of(x.task, in);
  auto& payload = x.run.task["payload"];
  (payload.is_object() ? payload.get_object() : payload.emplace_object())["command"] = x.command;
  x.run.labels = labels_argument(x.labels);
  x.run.nodes.insert(x.nodes.begin(), x.nodes.end());
  return std::move(x.run);
}

exit_code run_on_nodes(const command_context& context, const run_command_options& options) {
  const auto run_options = rollout_options_of(options, context.console.in);
  const auto client = context.client();
  auto rollout = create_rollout(context.console, client, run_options);
  return options.detach ? print_detached_rollout(context, rollout)
                        : follow_rollout(context, client, std::move(rollout), on_interrupt::cancel);
}

} // namespace

void add_run_command(CLI::App& app, command_context& context) {
  auto x = std::make_shared<run_command_options>();
  auto* command = app.add_subcommand("run", "Run a named command on many nodes and show the results");
  command->add_option("COMMAND", x->command, "Name of a command in each node's configuration")->required();
  auto* labels = add_list_option(command, "--label", x->labels,
                                 "Select the nodes that have all these labels; repeatable", "NAME=VALUE");
  auto* nodes = add_list_option(command, "--node", x->nodes, "Select this node; repeatable", "NAME");
  command->add_flag("--all", x->all, "Select all servers and edge nodes")->excludes(labels, nodes);
  const auto at_least_one = CLI::Range(1, 1'000'000).description("");
  command->add_option("--parallel", x->run.parallel, "Run on at most this many nodes at a time [all]")
    ->type_name("N")
    ->check(at_least_one);
  command
    ->add_option("--max-failures", x->run.max_failures,
                 "Skip the nodes that have not begun once this many have failed; use it with --parallel [no limit]")
    ->type_name("N")
    ->check(at_least_one);
  command->add_flag("--wait-offline", x->run.wait_offline,
                    "Wait for nodes that are offline or draining instead of skipping them");
  command->add_flag("--wait-restart", x->run.wait_restart,
                    "Count a node as completed only when it has restarted after the command");
  command->add_flag("--detach", x->detach, "Print the rollout's id and return at once");
  command->add_option("--payload", x->task.payload, "JSON object for the command's standard input")
    ->type_name("JSON|@FILE|-");
  command->add_option("--subsystem", x->task.subsystem,
                      "Subsystem of the tasks, as a limited access key requires [core]");
  command->add_option("--timeout", x->task.timeout, "Timeout on each node [30m]")->type_name("DURATION");
  command->footer("Each node gets one task. Ctrl-C cancels those that have not finished.\n"
                  "The cluster runs the rollout, so it continues if the terminal closes; see `overwatch rollouts`.\n"
                  "The exit code is 0 if the command completed on every selected node, and 1 otherwise.\n"
                  "Examples:\n"
                  "  overwatch run --label role=web disk-usage\n"
                  "  overwatch run --label role=web --parallel 5 --max-failures 1 upgrade");
  runs(command, context, [&context, x] { return run_on_nodes(context, *x); });
}

} // namespace overwatch::cli
