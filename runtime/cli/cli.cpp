#include "runtime/cli/client/cli.hpp"

#include "runtime/cli/build_info.hpp"
#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"
#include "runtime/cli/client/service_url.hpp"
#include "runtime/cli/empty_options.hpp"
#include "runtime/cli/misread_arguments.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>

#include <cstdlib>
#include <map>
#include <ostream>
#include <set>
#include <string_view>

namespace overwatch {

namespace {

using namespace cli;

constexpr double longest_timeout_s = 86'400;

constexpr const char* description = "Overwatch: a distributed task runtime and monitor.\n"
                                    "`overwatch start` runs a node. Most other commands use a running node's API.";

constexpr const char* footer = R"(Exit codes:
  0  success
  1  a task or check failed, the node is unhealthy, or a local operation failed (starting a node, writing a file)
  2  invalid arguments or configuration
  3  no node is reachable
  4  the node rejected the request (not found, not allowed in this state, invalid content)
  5  the node failed (out of disk space, overloaded, shutting down) or timed out

First steps:
  overwatch start --daemon
  overwatch create-task "Check this machine" --type system_health --wait
  overwatch list-tasks
  overwatch watch
  overwatch stop
`overwatch help COMMAND` shows the options and examples of a command.)";

void add_global_options(CLI::App& app, command_context& context) {
  auto& options = context.options;
  app
    .add_option("--url", options.url,
                "Node URL, or several with commas; falls back to OVERWATCH_API (set for named commands), then the "
                "local service's address")
    ->type_name("URL")
    ->envname("OVERWATCH_URL")
    ->capture_default_str();
  app
    .add_option("--key-file", options.key_file,
                "Access key file; falls back to OVERWATCH_KEY, then overwatch/key in XDG_CONFIG_HOME or ~/.config")
    ->type_name("FILE");
  app.add_option("--ca-file", options.ca_file, "CA certificate (PEM) for verifying the node's HTTPS certificate")
    ->type_name("FILE")
    ->envname("OVERWATCH_CA_FILE");
  app.add_option("--timeout", options.timeout_seconds, "Timeout per request, in addition to any requested wait")
    ->type_name("DURATION")
    ->transform(duration_as_seconds())
    ->check(CLI::Range(0.001, longest_timeout_s).description(""))
    ->capture_default_str();
  app.add_flag("--json", options.json, "Print the API response instead of tables");
  app.add_flag("--no-color", options.no_colour, "Disable colours, like NO_COLOR");
}

// A named command gets the address of the node that runs it; everybody else means the service of this machine.
void find_url(global_options& options) {
  if (options.url_given)
    return;
  const char* api = std::getenv("OVERWATCH_API");
  if (api != nullptr && *api != '\0') {
    options.url = api;
    options.url_given = true;
  } else if (auto url = service_url(); !url.empty()) {
    options.url = std::move(url);
  }
}

void add_version_command(CLI::App& app, command_context& context) {
  auto* command = app.add_subcommand("version", "Print the version, commit, build type and libraries");
  runs(command, context, [&context] {
    const auto build = this_build();
    if (context.options.json) {
      boost::json::object libraries;
      for (const auto& x : build.libraries)
        libraries[x.name] = x.version;
      context.print_raw(boost::json::serialize(boost::json::object{{"version", OVERWATCH_VERSION},
                                                                   {"commit", build.commit},
                                                                   {"build_type", build.type},
                                                                   {"libraries", libraries}}));
      return exit_code::good;
    }
    auto& out = context.console.out;
    out << "overwatch " OVERWATCH_VERSION "\ncommit: " << build.commit << "\nbuild type: " << build.type << '\n';
    for (const auto& x : build.libraries)
      out << x.name << ": " << x.version << '\n';
    return exit_code::good;
  });
}

void add_commands(CLI::App& app, command_context& context) {
  add_start_command(app, context);
  add_stop_command(app, context);
  add_node_commands(app, context);
  add_create_command(app, context);
  add_run_command(app, context);
  add_rollout_commands(app, context);
  add_list_command(app, context);
  add_task_commands(app, context);
  add_bulk_command(app, context);
  add_failure_commands(app, context);
  add_control_commands(app, context);
  add_step_commands(app, context);
  add_workflow_commands(app, context);
  add_gate_commands(app, context);
  add_key_commands(app, context);
  add_limit_commands(app, context);
  add_access_commands(app, context);
  add_schedule_commands(app, context);
  add_rule_commands(app, context);
  add_monitor_commands(app, context);
  add_alert_commands(app, context);
  add_silence_commands(app, context);
  add_vehicle_commands(app, context);
  add_cluster_commands(app, context);
  add_backup_commands(app, context);
  add_machine_commands(app, context);
  add_maintenance_commands(app, context);
  add_restore_command(app, context);
  add_store_commands(app, context);
  add_import_command(app, context);
  add_export_command(app, context);
  add_apply_command(app, context);
  add_security_commands(app, context);
  add_notify_commands(app, context);
  add_receiver_commands(app, context);
  add_watch_command(app, context);
  add_events_command(app, context);
  add_mcp_command(app, context);
  add_actors_command(app, context);
  add_pool_commands(app, context);
  add_health_monitor_command(app, context);
  add_self_test_command(app, context);
  add_doctor_command(app, context);
  add_config_commands(app, context);
  add_completion_command(app, context);
  add_man_pages_command(app, context);
  add_version_command(app, context);
}

using command_adder = void (*)(CLI::App&, command_context&);

// Building all commands takes a fifth of a short call. For a command that scripts call in loops, this returns the
// function that adds only it and its neighbours. Null for any other.
command_adder adder_of_script_command(const std::vector<std::string>& arguments) {
  static const std::map<std::string_view, command_adder> adders{
    {"step", add_step_commands},         {"signal", add_step_commands},    {"value", add_step_commands},
    {"create-task", add_create_command}, {"list-tasks", add_list_command}, {"show", add_task_commands},
    {"logs", add_task_commands},         {"keys", add_key_commands},       {"status", add_node_commands},
    {"monitors", add_monitor_commands}};
  const auto found = arguments.size() > 1 ? adders.find(arguments[1]) : adders.end();
  return found != adders.end() ? found->second : nullptr;
}

// The heading under which the help and the man page list a command.
const char* help_topic(const std::string& command) {
  static const std::vector<std::pair<const char*, std::set<std::string>>> topics{
    {"Node",
     {"start", "stop", "status", "stats", "pause", "resume", "generate", "metrics", "watch", "events", "test", "doctor",
      "config", "actors"}},
    {"Tasks", {"create-task", "list-tasks", "show",    "logs",     "why",      "cancel",  "retry",
               "delete",      "patch",      "approve", "rollback", "snapshot", "run-now", "unpin",
               "bulk",        "failures",   "signal",  "value",    "step",     "run",     "rollouts"}},
    {"Automation", {"workflow", "gates", "keys", "limits", "schedules", "rules", "mcp"}},
    {"Administration",
     {"access", "cluster", "backup", "machines", "maintenance", "restore", "store", "import", "export", "apply",
      "security"}},
    {"Monitoring", {"monitors", "alerts", "silence", "receivers", "notify", "vehicles", "health-monitor"}},
    {"Workers and capacity", {"pools", "workers", "resources", "set-slots"}}};
  for (const auto& [topic, commands] : topics)
    if (commands.count(command) > 0)
      return topic;
  return "Other";
}

// What CLI11 says, and the command or flag that was most likely meant.
std::string explain(const CLI::App* app, const CLI::Error& error, const std::vector<std::string>& arguments) {
  std::string result = "overwatch: " + printable(error.what()) + "\n";
  if (const auto suggestion = suggestion_for(*app, arguments); !suggestion.empty())
    result += "  did you mean " + suggestion + "?\n";
  std::string command = "overwatch";
  for (const auto* at = app; !at->get_subcommands().empty(); command += " " + at->get_name())
    at = at->get_subcommands().front();
  return result + "  `" + command + " --help` shows its usage\n";
}

int fail(const console& console, const command_failure& failure) {
  console.err << paint(console, colour::red, "overwatch") << ": " << failure.what() << '\n';
  return static_cast<int>(failure.code);
}

// `add_some`: if not null, it is tried first. Help and errors always come from the whole command tree.
int run_arguments(const std::vector<std::string>& arguments, const cli_hooks& hooks, cli::console& console,
                  bool may_correct, command_adder add_some = nullptr) {
  CLI::App app{description, "overwatch"};
  command_context context{console, hooks, {}, {}, arguments};
  app.require_subcommand(0, 1);
  app.fallthrough(); // global options are taken after the command, too
  app.get_formatter()->column_width(34);
  app.set_help_flag("-h,--help", "Show help for this command");
  app.set_version_flag("--version", "overwatch " OVERWATCH_VERSION, "Print the version");
  add_global_options(app, context);
  (add_some != nullptr ? add_some : add_commands)(app, context);
  for (auto* command : app.get_subcommands([](CLI::App*) { return true; }))
    command->group(help_topic(command->get_name()));
  app.footer(footer);
  app.failure_message(
    [&](const CLI::App* failed, const CLI::Error& error) { return explain(failed, error, arguments); });
  try {
    app.parse(std::vector<std::string>{arguments.rbegin(), arguments.rend() - 1}); // CLI11 takes them in reverse
  } catch (const CLI::ParseError& error) {
    if (add_some != nullptr)
      return run_arguments(arguments, hooks, console, may_correct);
    if (may_correct && error.get_exit_code() != 0)
      if (const auto corrected = corrected_arguments(app, arguments))
        return run_arguments(*corrected, hooks, console, false);
    const bool good = app.exit(error, console.out, console.err) == 0;
    return static_cast<int>(good ? exit_code::good : exit_code::usage);
  }
  if (!context.action) {
    console.out << app.help();
    return static_cast<int>(exit_code::good);
  }
  context.options.url_given = app.get_option("--url")->count() > 0;
  find_url(context.options);
  context.nodes = std::make_shared<node_addresses>(split_urls(context.options.url));
  context.options.url = context.nodes->urls.front();
  console.colours = console.colours && !context.options.no_colour;
  try {
    refuse_empty_options(app);
    const auto code = context.action();
    if (!console.out.flush())
      throw command_failure{exit_code::failed, "cannot write the output: is the disk full?"};
    return static_cast<int>(code);
  } catch (const command_failure& failure) {
    return fail(console, failure);
  }
}

} // namespace

int run_cli(int argc, const char* const* argv, const cli_hooks& hooks, cli::console& console) {
  const std::vector<std::string> arguments{argv, argv + argc};
  return run_arguments(arguments, hooks, console, true, adder_of_script_command(arguments));
}

int run_cli(int argc, const char* const* argv, const cli_hooks& hooks) {
  auto console = cli::standard_console();
  return run_cli(argc, argv, hooks, console);
}

} // namespace overwatch
