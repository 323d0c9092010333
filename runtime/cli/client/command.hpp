#pragma once

#include "runtime/cli/client/cli.hpp"
#include "runtime/cli/render/console.hpp"
#include "runtime/cli/client/rest_client.hpp"

#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>
#include <functional>
#include <string>
#include <vector>

/// What all commands share. Each file of commands has one `add_..._command(s)` function that puts them into
/// the tree; `cli.cpp` calls them all.
namespace overwatch::cli {

/// The options that every command has.
struct global_options {
  std::string url = "http://127.0.0.1:8765";
  bool url_given = false; ///< by flag or environment
  std::string key_file;   ///< with the access key; empty: see `find_access_key`
  std::string ca_file;    ///< of who vouches for nodes
  double timeout_seconds = 30;
  bool json = false;
  bool no_colour = false;
};

struct command_context {
  cli::console& console;
  const cli_hooks& hooks;
  global_options options;
  std::function<exit_code()> action;    ///< of the command that was named; runs when all is parsed
  std::vector<std::string> arguments{}; ///< the command line as it was given

  rest_client client() const;
  rest_client client(milliseconds timeout) const; ///< with another limit of each request

  /// Writes an answer as the node sent it, with a final newline.
  void print_raw(const std::string& body) const;
};

/// `reply.body` as JSON; a node that answers something else is a failure.
boost::json::value content_of(const rest_reply& reply);

/// Makes `action` what `command` does. `action` is called at most once.
void runs(CLI::App* command, command_context& context, std::function<exit_code()> action);

/// Prints the `warnings` of a response on standard error, each after `subject`.
void print_warnings(const console& console, const boost::json::value& content, const std::string& subject = {});

/// Prints an answer: with `--json` as the node sent it, else by `show` and with its warnings.
template <class Show>
exit_code answer(const command_context& context, const rest_reply& reply, Show show) {
  if (context.options.json) {
    context.print_raw(reply.body);
  } else {
    const auto content = content_of(reply);
    show(content);
    print_warnings(context.console, content);
  }
  return exit_code::good;
}

/// An option that may be repeated, with one value each time.
CLI::Option* add_list_option(CLI::App* command, const std::string& flag, std::vector<std::string>& place,
                             const std::string& meaning, const std::string& type = "TEXT");

/// A group of commands, such as `gates`. Named alone it does `action`.
CLI::App* add_group(CLI::App& app, command_context& context, const char* name, const char* meaning,
                    std::function<exit_code()> action);

// Each adds its commands to `app`.
void add_start_command(CLI::App& app, command_context& context);
void add_stop_command(CLI::App& app, command_context& context);
void add_node_commands(CLI::App& app, command_context& context);
void add_cluster_node_commands(CLI::App* group, command_context& context);
void add_pool_commands(CLI::App& app, command_context& context);
void add_create_command(CLI::App& app, command_context& context);
void add_list_command(CLI::App& app, command_context& context);
void add_task_commands(CLI::App& app, command_context& context);
void add_failure_commands(CLI::App& app, command_context& context);
void add_step_commands(CLI::App& app, command_context& context);
void add_control_commands(CLI::App& app, command_context& context);
void add_gate_commands(CLI::App& app, command_context& context);
void add_key_commands(CLI::App& app, command_context& context);
void add_access_commands(CLI::App& app, command_context& context);
void add_monitor_commands(CLI::App& app, command_context& context);
void add_alert_commands(CLI::App& app, command_context& context);
void add_silence_commands(CLI::App& app, command_context& context);
void add_health_monitor_command(CLI::App& app, command_context& context);
void add_vehicle_commands(CLI::App& app, command_context& context);
void add_workflow_commands(CLI::App& app, command_context& context);
void add_schedule_commands(CLI::App& app, command_context& context);
void add_rule_commands(CLI::App& app, command_context& context);
void add_cluster_commands(CLI::App& app, command_context& context);
void add_backup_commands(CLI::App& app, command_context& context);
void add_restore_command(CLI::App& app, command_context& context);
void add_maintenance_commands(CLI::App& app, command_context& context);
void add_security_commands(CLI::App& app, command_context& context);
void add_notify_commands(CLI::App& app, command_context& context);
void add_import_command(CLI::App& app, command_context& context);
void add_export_command(CLI::App& app, command_context& context);
void add_apply_command(CLI::App& app, command_context& context);
void add_watch_command(CLI::App& app, command_context& context);
void add_events_command(CLI::App& app, command_context& context);
void add_mcp_command(CLI::App& app, command_context& context);
void add_self_test_command(CLI::App& app, command_context& context);
void add_doctor_command(CLI::App& app, command_context& context);
void add_config_commands(CLI::App& app, command_context& context);
void add_reload_command(CLI::App* group, command_context& context);
void add_completion_command(CLI::App& app, command_context& context);
void add_man_pages_command(CLI::App& app, command_context& context);

} // namespace overwatch::cli
