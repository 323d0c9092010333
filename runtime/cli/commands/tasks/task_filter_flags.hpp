#pragma once

#include "runtime/cli/client/command.hpp"

#include <CLI/CLI.hpp>
#include <string>
#include <utility>
#include <vector>

namespace overwatch::cli {

/// The flags that select tasks, which `list-tasks` and `bulk` share.
struct task_filter_flags {
  using condition = std::pair<std::string, std::vector<std::string>>; ///< a filter of the API, and its values

  std::vector<std::string> statuses, waits, types, priorities, tags, assigned_to, subsystems, context;
  std::string origin, origin_id, workflow, from, to, text, unique_key, fairness_key, search;
  std::string required_gate, pinned_version;
  bool held = false;

  /// The flags must outlive `command`.
  void add_to(CLI::App* command);

  /// Those that are set. `client` resolves a short workflow id. Throws `command_failure`.
  std::vector<condition> conditions(const rest_client& client) const;
};

} // namespace overwatch::cli
