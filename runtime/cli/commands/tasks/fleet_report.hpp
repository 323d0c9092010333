#pragma once

#include "runtime/cli/client/command.hpp"

#include <boost/json/object.hpp>

#include <chrono>
#include <map>
#include <optional>
#include <string>

/// What `overwatch run` and `overwatch rollouts` print about the nodes of a rollout.
namespace overwatch::cli {

/// One node's part of a rollout.
struct fleet_target {
  bool finished = false;
  std::string status;   ///< that of its task, or without one `waiting`, `skipped`, `offline` or `draining`
  std::string obstacle; ///< `offline` or `draining`; empty: it can start tasks
  std::string task;     ///< the id
  std::optional<int> exit_status;
  std::optional<double> seconds;
  std::string last_line; ///< of the command's output, or why the command did not run to its end
};

using fleet_targets = std::map<std::string, fleet_target>;
using fleet_clock = std::chrono::steady_clock;

inline constexpr milliseconds first_fleet_poll{50}; ///< each pause is half as long again as the one before
inline constexpr milliseconds slowest_fleet_poll{1'000};
inline constexpr std::chrono::seconds fleet_outage_limit{60}; ///< covers a leader election or a restart of the server
inline constexpr std::chrono::seconds fleet_cancel_limit{5};

/// `11 nodes: 8 completed, 1 failed, 2 running (a, b)`
std::string fleet_summary(const fleet_targets& targets);

/// One line that is redrawn on a terminal; otherwise a line for each change, at most one a second.
class fleet_progress {
public:
  explicit fleet_progress(const console& to);
  ~fleet_progress();
  fleet_progress(const fleet_progress&) = delete;
  fleet_progress& operator=(const fleet_progress&) = delete;

  void show(const std::string& line);

  /// Shows a failed poll. Throws `failure` if it is permanent, or if no poll has succeeded for `fleet_outage_limit`.
  void show_retry(const command_failure& failure, fleet_clock::time_point last_success);

private:
  const console& console_;
  const bool redraws_;
  std::string shown_;
  fleet_clock::time_point next_;
};

/// Prints the table, or with `--json` the members of `head` and the nodes.
void print_fleet_result(const command_context& context, boost::json::object head, const fleet_targets& targets);

} // namespace overwatch::cli
