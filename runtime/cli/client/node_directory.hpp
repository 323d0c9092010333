#pragma once

#include "runtime/cli/client/command.hpp"

#include <string>
#include <sys/types.h>

namespace overwatch::cli {

/// How a command says which node on this machine it means.
struct node_choice {
  std::string data_dir;
  std::string config_file;
};

/// Adds `--data-dir` and `--config-file`.
void add_node_choice(CLI::App* command, node_choice& place);

struct chosen_node {
  std::string data_dir;
  pid_t pid = 0;
};

/// The directory that is named; else that of the node at --url, when one is named; else the one that `start` would use;
/// else that of the node at the default URL. Fails when no process is named in it.
chosen_node find_node(const command_context& context, const node_choice& choice);

/// For a process that is another program by now.
command_failure not_a_node(const chosen_node& node);

/// For one that has ended.
command_failure not_running(const chosen_node& node);

} // namespace overwatch::cli
