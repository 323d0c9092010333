#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "runtime/cli/client/node_directory.hpp"
#include "runtime/cli/client/node_process.hpp"
#include "runtime/cli/render/text.hpp"

#include <memory>
#include <ostream>

namespace overwatch::cli {

namespace {

struct stop_options {
  node_choice which;
  std::string limit = "60s";
};

exit_code stop_node(const command_context& context, const stop_options& options) {
  const auto limit = parse_duration(options.limit);
  if (!limit)
    throw command_failure{exit_code::usage,
                          "--limit: '" + printable(options.limit) + "' is not a duration such as 30s or 2m"};
  const auto node = find_node(context, options.which);
  const auto result = stop_process(node.pid, *limit, [&](milliseconds passed) {
    context.console.err << "waiting for process " << node.pid << " to drain its tasks, "
                        << format_duration(static_cast<double>(passed.count()) / 1000) << '\n';
  });
  const auto process = "process " + std::to_string(node.pid);
  switch (result) {
  case stop_result::stopped:
    context.console.out << "stopped " << process << '\n';
    return exit_code::good;
  case stop_result::not_running:
    throw not_running(node);
  case stop_result::not_a_node:
    throw not_a_node(node);
  case stop_result::not_allowed:
    throw command_failure{exit_code::failed, process + " belongs to another user: stop it as that user or as root"};
  case stop_result::still_running:
    break;
  }
  throw command_failure{exit_code::server, process + " is still shutting down after " + options.limit +
                                             ": wait longer with --limit, or see the node log"};
}

} // namespace

void add_stop_command(CLI::App& app, command_context& context) {
  auto options = std::make_shared<stop_options>();
  auto* command = app.add_subcommand("stop", "Shut down the local node gracefully");
  add_node_choice(command, options->which);
  command->add_option("--limit", options->limit, "Maximum time to wait for the node to exit")
    ->type_name("DURATION")
    ->capture_default_str();
  command->footer("Tasks that do not finish within node.drain-timeout are requeued and run after the next start.\n"
                  "To stop starting tasks but keep the node running, use `overwatch pause`.\n"
                  "Example:\n"
                  "  overwatch stop --data-dir ./node1");
  runs(command, context, [&context, options] { return stop_node(context, *options); });
}

} // namespace overwatch::cli
