#pragma once

#include "runtime/cli/commands/tasks/fleet_report.hpp"

#include <boost/json/value.hpp>

#include <string>

/// The client's side of a rollout that the cluster runs. All functions throw `command_failure`.
namespace overwatch::cli {

/// Returns the new rollout. `definition` is the body of `POST /rollouts`, without id and author. Retries during an
/// election; the rollout is created at most once.
boost::json::value create_rollout(const console& console, const rest_client& client, boost::json::object definition);

enum class on_interrupt : uint8_t { cancel, detach };

/// Shows the progress until the rollout has finished, then prints its result. Returns `good` if all nodes completed.
exit_code follow_rollout(const command_context& context, const rest_client& client, boost::json::value rollout,
                         on_interrupt ctrl_c);

/// Prints the nodes of a rollout in the format of `overwatch run`.
void print_rollout_nodes(const command_context& context, const boost::json::value& rollout);

/// For `--detach`: prints the id, or with `--json` the nodes too.
exit_code print_detached_rollout(const command_context& context, const boost::json::value& rollout);

} // namespace overwatch::cli
