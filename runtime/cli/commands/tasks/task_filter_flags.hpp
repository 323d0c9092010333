#pragma once

#include "runtime/cli/client/command.hpp"

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

namespace overwatch::cli {

/// The flags that select tasks, which `list-tasks` and `bulk` share.
struct task_filter_flags {
  /// A filter of the API, with its literal values.
  struct condition {
    std::string name;
    std::vector<std::string> values;
    bool is_list = false; ///< a query would split its values at commas
  };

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
