#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/client/interrupt.hpp"
#include "runtime/cli/commands/tasks/rollout_follower.hpp"
#include "runtime/cli/commands/tasks/task_options.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <chrono>
#include <memory>
#include <ostream>
#include <thread>

/// `overwatch run`
namespace overwatch::cli {

namespace {

constexpr std::chrono::seconds fleet_refresh_interval{10};

struct run_command_options {
  std::string command;
  std::vector<std::string> labels, nodes;
  bool all = false;
  bool detach = false;
  task_options task;
  fleet_run_options run;
};

// Returns when all nodes have finished, or shortly after Ctrl-C.
void drive_fleet_run(const console& console, fleet_run& run) {
  const interrupt stop;
  fleet_progress progress{console};
  auto pause = first_fleet_poll;
  auto last_success = fleet_clock::now();
  auto last_refresh = last_success;
  for (std::string summary; !stop.requested(); pause = std::min(pause * 3 / 2, slowest_fleet_poll)) {
    try {
      if (fleet_clock::now() - last_refresh > fleet_refresh_interval) {
        run.refresh_nodes();
        last_refresh = fleet_clock::now();
      }
      run.advance();
      if (run.finished())
        return;
      last_success = fleet_clock::now();
      if (auto current = fleet_summary(run.targets()); current != summary) {
        summary = std::move(current);
        pause =
          first_fleet_poll + milliseconds{run.count(fleet_target::phase::active)}; // long lists are read less often
      }
      progress.show(summary);
    } catch (const command_failure& failure) {
      progress.show_retry(failure, last_success);
    }
    stop.wait_for(std::min(pause, slowest_fleet_poll));
  }
  run.cancel();
  for (const auto end = fleet_clock::now() + fleet_cancel_limit; !run.finished() && fleet_clock::now() < end;) {
    progress.show("cancelling; " + fleet_summary(run.targets()));
    std::this_thread::sleep_for(4 * first_fleet_poll);
    run.advance();
  }
}

fleet_run_options fleet_options_of(run_command_options x, std::istream& in) {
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

// For clusters that cannot store a rollout.
exit_code run_from_this_process(const command_context& context, const rest_client& client,
                                const run_command_options& options, fleet_run_options run_options) {
  if (options.detach || run_options.wait_restart)
    throw command_failure{exit_code::refused, "--detach and --wait-restart need Overwatch 0.3.0 on every server"};
  context.console.err << "warning: a server is older than 0.3.0, so this run lasts only as long as this command\n";
  fleet_run run{client, std::move(run_options)};
  std::optional<command_failure> aborted;
  try {
    drive_fleet_run(context.console, run);
  } catch (const command_failure& failure) {
    aborted = failure;
  }
  const auto& targets = run.targets();
  const auto has_tasks =
    std::any_of(targets.begin(), targets.end(), [](const auto& x) { return !x.second.task.empty(); });
  if (aborted && aborted->code == exit_code::refused && !has_tasks)
    throw command_failure{*aborted};
  print_fleet_result(context, {{"tag", run.tag()}, {"command", options.command}}, targets);
  const auto listing = "`overwatch list-tasks --tag " + run.tag() + "` lists the tasks of this run";
  if (aborted)
    throw command_failure{aborted->code, std::string{aborted->what()} + "\nSubmitted tasks continue: " + listing};
  if (std::all_of(targets.begin(), targets.end(), [](const auto& x) { return x.second.status == "completed"; }))
    return exit_code::good;
  if (has_tasks && !context.options.json)
    context.console.err << listing << '\n';
  return exit_code::failed;
}

exit_code run_on_nodes(const command_context& context, const run_command_options& options) {
  auto run_options = fleet_options_of(options, context.console.in);
  const auto client = context.client();
  auto rollout = create_rollout(context.console, client, run_options);
  if (!rollout)
    return run_from_this_process(context, client, options, std::move(run_options));
  return options.detach ? print_detached_rollout(context, *rollout)
                        : follow_rollout(context, client, std::move(*rollout), on_interrupt::cancel);
}

} // namespace

void add_run_command(CLI::App& app, command_context& context) {
  auto x = std::make_shared<run_command_options>();
  auto* command = app.add_subcommand("run", "Run a named command on many nodes and show the results");
  command->add_option("COMMAND", x->command, "Name of a command in each node's configuration")->required();
  auto* labels = add_list_option(command, "--label", x->labels,
                                 "Select the nodes that have all these labels; repeatable", "NAME=VALUE")
                   ->allow_extra_args(false);
  auto* nodes =
    add_list_option(command, "--node", x->nodes, "Select this node; repeatable", "NAME")->allow_extra_args(false);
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
