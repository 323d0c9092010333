#include "runtime/cli/client/node_directory.hpp"

#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/client/node_process.hpp"
#include "runtime/cli/client/setting_options.hpp"
#include "runtime/cli/render/text.hpp"

namespace overwatch::cli {

namespace {

std::string find_data_dir(const command_context& context, const node_choice& choice) {
  if (!choice.data_dir.empty())
    return choice.data_dir;
  if (!context.options.url_given) {
    setting_options given;
    given.config_file = choice.config_file;
    const auto loaded = given.load();
    if (!choice.config_file.empty() || read_pid_file(pid_file_of(loaded.values.node.data_dir)))
      return loaded.values.node.data_dir;
  }
  const auto status = content_of(context.first_node().request("GET", "/status"));
  const auto* node = find_field(status, "node");
  const auto directory = node == nullptr ? std::string{} : text_of(*node, "data_dir");
  if (directory.empty())
    throw command_failure{exit_code::failed,
                          "the node at " + context.options.url + " does not report its data directory: use --data-dir"};
  return directory;
}

} // namespace

void add_node_choice(CLI::App* command, node_choice& place) {
  command
    ->add_option("--data-dir", place.data_dir,
                 "Data directory of the node; falls back to the node at --url, then the default settings")
    ->type_name("DIR");
  command->add_option("--config-file", place.config_file, "Read the data directory from this configuration file")
    ->type_name("FILE");
}

chosen_node find_node(const command_context& context, const node_choice& choice) {
  const auto data_dir = find_data_dir(context, choice);
  const auto file = pid_file_of(data_dir);
  const auto pid = read_pid_file(file);
  if (!pid)
    throw command_failure{exit_code::unreachable, "no local node is running with the data directory " +
                                                    printable(data_dir) + ": " + printable(file) +
                                                    " has no process id. Select another node with --data-dir or --url"};
  return {data_dir, *pid};
}

command_failure not_a_node(const chosen_node& node) {
  return {exit_code::failed, printable(pid_file_of(node.data_dir)) + " is stale: process " + std::to_string(node.pid) +
                               " is another program and was not signalled"};
}

command_failure not_running(const chosen_node& node) {
  return {exit_code::unreachable, "the node is not running: " + printable(pid_file_of(node.data_dir)) +
                                    " names process " + std::to_string(node.pid) + ", which has exited"};
}

} // namespace overwatch::cli
