#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "runtime/cli/commands/tasks/rollout_follower.hpp"
#include "runtime/cli/commands/tasks/task_options.hpp"

#include <boost/json.hpp>

#include <memory>

/// `overwatch run`
namespace overwatch::cli {

namespace {

exit_code run_on_nodes(const command_context& context, const std::string& name, boost::json::object body,
                       boost::json::object task, bool detach) {
  if (!body.contains("labels") && !body.contains("nodes") && !body.contains("all"))
    throw usage_failure("run: select nodes with --label, --node or --all");
  task["name"] = name;
  member_at(task, "payload.command") = name;
  body["task"] = std::move(task);
  const auto client = context.client();
  auto rollout = create_rollout(context.console, client, std::move(body));
  return detach ? print_detached_rollout(context, rollout)
                : follow_rollout(context, client, std::move(rollout), on_interrupt::cancel);
}

} // namespace

void add_run_command(CLI::App& app, command_context& context) {
  auto* command = app.add_subcommand("run", "Run a named command on many nodes and show the results");
  const auto name = required_argument(command, "COMMAND", "Name of a command in each node's configuration");
  body_flags rollout{command, context};
  auto* labels = rollout.labels("labels", "Select the nodes that have all these labels; repeatable");
  auto* nodes = rollout.list("--node", "nodes", "Select this node; repeatable", "NAME");
  rollout.sets("--all", "all", "Select all servers and edge nodes")->excludes(labels, nodes);
  const auto at_least_one = CLI::Range(1, 1'000'000).description("");
  rollout.number<uint32_t>("--parallel", "parallel", "Run on at most this many nodes at a time [all]")
    ->type_name("N")
    ->check(at_least_one);
  rollout
    .number<uint32_t>(
      "--max-failures", "max_failures",
      "Skip the nodes that have not begun once this many have failed; use it with --parallel [no limit]")
    ->type_name("N")
    ->check(at_least_one);
  rollout.sets("--wait-offline", "wait_offline",
               "Wait for nodes that are offline or draining instead of skipping them");
  rollout.sets("--wait-restart", "wait_restart",
               "Count a node as completed only when it has restarted after the command");
  auto detach = std::make_shared<bool>();
  command->add_flag("--detach", *detach, "Print the rollout's id and return at once");
  body_flags task{command, context};
  add_payload_option(task, "JSON object for the command's standard input");
  task.text("--subsystem", "subsystem", "Subsystem of the tasks, as a limited access key requires [core]");
  task.duration("--timeout", "timeout", "Timeout on each node [30m]");
  command->footer("Each node gets one task. Ctrl-C cancels those that have not finished.\n"
                  "The cluster runs the rollout, so it continues if the terminal closes; see `overwatch rollouts`.\n"
                  "The exit code is 0 if the command completed on every selected node, and 1 otherwise.\n"
                  "Examples:\n"
                  "  overwatch run --label role=web disk-usage\n"
                  "  overwatch run --label role=web --parallel 5 --max-failures 1 upgrade");
  runs(command, context, [=, &context] { return run_on_nodes(context, *name, rollout.read(), task.read(), *detach); });
}

} // namespace overwatch::cli
