#pragma once

#include "runtime/cli/client/cli.hpp"
#include "runtime/cli/render/console.hpp"
#include "runtime/cli/client/rest_client.hpp"

#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>
#include <functional>
#include <string>
#include <vector>

/// What all commands share.
namespace overwatch::cli {

/// The options that every command has.
struct global_options {
  std::string url = "http://127.0.0.1:8765"; ///< the first, if a list was given
  bool url_given = false;                    ///< by flag or environment
  std::string key_file;                      ///< with the access key; empty: see `find_access_key`
  std::string ca_file;                       ///< of who vouches for nodes
  double timeout_seconds = 30;
  bool json = false;
  bool no_colour = false;
};

struct command_context {
  cli::console& console;
  const cli_hooks& hooks;
  global_options options;
  std::function<exit_code()> action;       ///< of the command that was named; runs when all is parsed
  std::vector<std::string> arguments{};    ///< the command line as it was given
  std::shared_ptr<node_addresses> nodes{}; ///< all URLs; set before `action` runs

  rest_client client() const;
  rest_client client(milliseconds timeout) const; ///< with another limit of each request

  /// For what concerns the first node or its machine, for which no other node may stand in.
  rest_client first_node() const;

  /// Writes an answer as the node sent it, with a final newline.
  void print_raw(const std::string& body) const;
};

/// `reply.body` as JSON; a node that answers something else is a failure.
boost::json::value content_of(const rest_reply& reply);

/// Makes `action` what `command` does. `action` is called at most once.
void runs(CLI::App* command, command_context& context, std::function<exit_code()> action);

/// Adds subcommands to `group` whose only argument is the name of a resource.
struct named_commands {
  CLI::App* group;
  command_context& context;
  const char* argument; ///< its help, such as `Gate name`
  const char* example;  ///< a name

  void add(const char* name, const char* meaning, exit_code (*run)(const command_context&, const std::string&)) const;
};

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

/// For an option that holds a number of seconds: also accepts a duration such as `30s` or `1h30m`.
CLI::Validator duration_as_seconds();

/// A group of commands, such as `gates`. Named alone it does `action`, or what `runs` gives it.
CLI::App* add_group(CLI::App& app, command_context& context, const char* name, const char* meaning,
                    std::function<exit_code()> action = {});

} // namespace overwatch::cli
