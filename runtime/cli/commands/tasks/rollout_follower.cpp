#include "runtime/cli/commands/tasks/rollout_follower.hpp"

#include "config/text/json.hpp"
#include "messages/rollout.hpp"
#include "runtime/cli/client/account.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/client/interrupt.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>
#include <poll.h>

#include <algorithm>
#include <csignal>
#include <ostream>
#include <random>

namespace overwatch::cli {

namespace {

// Unlike `interrupt::wait_for`, this also waits after Ctrl-C.
void pause_between_polls() { ::poll(nullptr, 0, static_cast<int>(4 * first_fleet_poll.count())); }

// Unlike `rest_client::request`, this counts a rate limit as a failure of the server, which callers retry.
boost::json::value fleet_content(const rest_reply& reply) {
  constexpr long too_many_requests = 429;
  if (reply.status == too_many_requests)
    throw command_failure{exit_code::server, failure_of(reply).what()};
  if (!reply.good())
    throw failure_of(reply);
  return content_of(reply);
}

// A repetition does not help while the cluster waits for its last upgrade.
void refuse_if_too_old(const rest_reply& reply) {
  constexpr long unavailable = 503;
  if (reply.status == unavailable && reply.body.contains(": upgrade "))
    throw command_failure{exit_code::refused, failure_of(reply).what()};
}

fleet_targets targets_of_rollout(const boost::json::value& rollout) {
  fleet_targets result;
  for (const auto& node : list_of(rollout, "nodes")) {
    auto& x = result[text_of(node, "node")];
    x.status = text_of(node, "status");
    const auto status = parse_name<rollout_node_status>(rollout_node_status_names, x.status);
    x.finished = status && is_terminal(*status);
    x.obstacle = text_of(node, "obstacle");
    x.task = text_of(node, "task");
    if (const auto code = number_of(node, "exit_code"))
      x.exit_status = static_cast<int>(*code);
    x.seconds = number_of(node, "seconds");
    x.last_line = text_of(node, "last_line");
  }
  return result;
}

bool is_rollout_running(const boost::json::value& rollout) { return text_of(rollout, "status") == "running"; }

// Keeps `rollout` current until it has finished, or until Ctrl-C.
void poll_rollout(const console& console, const rest_client& client, boost::json::value& rollout, on_interrupt ctrl_c) {
  const interrupt stop;
  std::signal(SIGTERM, SIG_DFL); // a session that ends must not cancel the rollout; `stop` restores the handler
  const auto path = "/rollouts/" + percent_encode(text_of(rollout, "id"));
  fleet_progress progress{console};
  auto pause = first_fleet_poll;
  auto last_success = fleet_clock::now();
  for (std::string summary; is_rollout_running(rollout) && !stop.wait_for(std::min(pause, slowest_fleet_poll));) {
    pause = std::min(pause * 3 / 2, slowest_fleet_poll);
    try {
      rollout = fleet_content(client.send("GET", path));
      last_success = fleet_clock::now();
      const auto targets = targets_of_rollout(rollout);
      if (auto current = fleet_summary(targets); current != summary) {
        summary = std::move(current);
        pause = first_fleet_poll + milliseconds{targets.size()}; // long lists are read less often
      }
      if (is_rollout_running(rollout))
        progress.show(summary);
    } catch (const command_failure& failure) {
      progress.show_retry(failure, last_success);
    }
  }
  if (!is_rollout_running(rollout) || ctrl_c == on_interrupt::detach)
    return;
  constexpr long already_finished = 409;
  if (const auto reply = client.send("POST", path + "/cancel", json_of(signed_body()));
      reply.status != already_finished)
    rollout = fleet_content(reply);
  for (const auto end = fleet_clock::now() + fleet_cancel_limit;
       is_rollout_running(rollout) && fleet_clock::now() < end;) {
    progress.show("cancelling; " + fleet_summary(targets_of_rollout(rollout)));
    pause_between_polls();
    rollout = fleet_content(client.send("GET", path));
  }
}

} // namespace

boost::json::value create_rollout(const console& console, const rest_client& client, boost::json::object definition) {
  std::random_device random;
  definition["id"] = to_string(task_id_generator{uint64_t{random()} << 32U | random()}.next(now(), 0));
  const auto body = json_of(signed_body(std::move(definition)));
  const auto began = fleet_clock::now();
  fleet_progress progress{console};
  for (auto is_repeated = false;; is_repeated = true) {
    try {
      const auto reply = client.send("POST", "/rollouts", body);
      refuse_if_too_old(reply);
      return fleet_content(reply);
    } catch (const command_failure& failure) {
      if (failure.code == exit_code::unreachable && !is_repeated) // probably a wrong URL
        throw;
      progress.show_retry(failure, began);
    }
    pause_between_polls();
  }
}

void print_rollout_nodes(const command_context& context, const boost::json::value& rollout) {
  print_fleet_result(context,
                     {{"tag", text_of(rollout, "tag")},
                      {"command", text_of(rollout, "name")},
                      {"id", text_of(rollout, "id")},
                      {"status", text_of(rollout, "status")}},
                     targets_of_rollout(rollout));
}

exit_code print_detached_rollout(const command_context& context, const boost::json::value& rollout) {
  if (context.options.json)
    print_rollout_nodes(context, rollout);
  else
    context.console.out << printable(text_of(rollout, "id")) << '\n';
  return exit_code::good;
}

exit_code follow_rollout(const command_context& context, const rest_client& client, boost::json::value rollout,
                         on_interrupt ctrl_c) {
  const auto id = printable(text_of(rollout, "id"));
  const auto following = "The rollout continues: `overwatch rollouts follow " + id + "` shows its progress";
  if (ctrl_c == on_interrupt::cancel && !context.options.json)
    context.console.err << "rollout " << id << '\n' << std::flush;
  try {
    poll_rollout(context.console, client, rollout, ctrl_c);
  } catch (const command_failure& failure) {
    print_rollout_nodes(context, rollout);
    throw command_failure{failure.code, std::string{failure.what()} + '\n' + following};
  }
  print_rollout_nodes(context, rollout);
  if (text_of(rollout, "status") == "completed")
    return exit_code::good;
  if (context.options.json)
    return exit_code::failed;
  context.console.err << "`overwatch list-tasks --tag " << printable(text_of(rollout, "tag"))
                      << "` lists the tasks of this run\n";
  if (is_rollout_running(rollout))
    context.console.err << following << '\n';
  else
    context.console.err << "`overwatch rollouts resume " << id
                        << "` runs it again on the nodes that did not complete\n";
  return exit_code::failed;
}

} // namespace overwatch::cli
