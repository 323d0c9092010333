#pragma once

#include "runtime/cli/views/run_task.hpp"
#include "runtime/cli/views/task_view.hpp"

#include <functional>
#include <string>

/// What the commands of machine tasks share (see `messages/machine_tasks.hpp`).
namespace overwatch::cli {

/// Adds `--on NODE|all`.
void add_on_option(CLI::App* command, std::string& node);

/// A path as the payload of a task has it. It is absolute, because the node works in another directory.
std::string absolute_path_text(const std::string& path, const char* flag = nullptr);

/// The name of the node that the command talks to. Empty if it does not report one.
std::string asked_node(const rest_client& client);

/// Runs the task on `run.node`: by default on the node that is asked, and for `all` on every node, as a rollout. The
/// exit code is `good` if `exit_code_of` returns that for each of the tasks.
exit_code run_machine_task(const command_context& context, task_run run,
                           const std::function<exit_code(const boost::json::value& task)>& exit_code_of = outcome_of);

/// The last completed machine tasks of one node, or with an empty name of all nodes, sorted by node.
boost::json::array read_machine_reports(const rest_client& client, const std::string& node);

/// `5 min ago`, for a report.
std::string age_of_report(const boost::json::value& report);

} // namespace overwatch::cli
