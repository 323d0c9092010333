#include "runtime/cli/commands/builtin/machine_task.hpp"

#include "config/text/path_text.hpp"
#include "config/text/percent.hpp"
#include "messages/machine_tasks.hpp"
#include "runtime/cli/commands/tasks/rollout_follower.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <algorithm>
#include <filesystem>
#include <ostream>
#include <utility>

namespace overwatch::cli {

namespace {

constexpr std::string_view every_node = "all";

void print_node_heading(const console& console, const std::string& node) {
  console.out << paint(console, colour::bold, "node " + printable(node)) << '\n';
}

// The task is submitted all the same, because the node may be about to start.
void warn_if_absent(const command_context& context, const std::string& node) {
  const auto reply = context.client().send("GET", "/resources");
  if (!reply.good())
    return;
  const auto content = content_of(reply);
  const auto& nodes = list_of(content, "nodes");
  const auto is_present = [&](const auto& x) { return text_of(x, "node") == node && is_true(x, "present"); };
  if (std::ranges::none_of(nodes, is_present))
    context.console.err << "warning: no node named \"" << printable(node)
                        << "\" is connected, so the task waits; `overwatch cluster status --all` lists the nodes\n";
}

exit_code run_on_every_node(const command_context& context, task_run run,
                            const std::function<exit_code(const boost::json::value&)>& exit_code_of) {
  run.node.clear();
  boost::json::object definition{{"all", true}, {"task", task_of(run)}};
  if (!run.exclusive.empty())
    definition["parallel"] = 1;
  const auto client = context.client();
  const auto rollout = create_rollout(context.console, client, std::move(definition));
  if (run.detach)
    return print_detached_rollout(context, rollout);
  auto result = follow_rollout(context, client, rollout, on_interrupt::cancel);
  const auto ended = content_of(client.request("GET", "/rollouts/" + percent_encode(text_of(rollout, "id"))));
  for (const auto& node : list_of(ended, "nodes")) {
    const auto status = text_of(node, "status");
    if (text_of(node, "task").empty() || (status != "completed" && status != "failed"))
      continue;
    const auto task = content_of(client.request("GET", "/tasks/" + percent_encode(text_of(node, "task"))));
    if (exit_code_of(task) != exit_code::good)
      result = exit_code::failed;
    if (context.options.json)
      continue;
    context.console.out << '\n';
    print_node_heading(context.console, text_of(node, "node"));
    if (const auto* own = find_field(task, "result"); !run.print_result || own == nullptr || !run.print_result(*own))
      print_task(context.console, task);
  }
  return result;
}

} // namespace

void add_on_option(CLI::App* command, std::string& node) {
  command->add_option("--on", node, "Node whose machine is meant, or all for every node [the node that is asked]")
    ->type_name("NODE");
}

std::string absolute_path_text(const std::string& path, const char* /*flag*/) {
  return path_to_text(std::filesystem::absolute(path).lexically_normal().string());
}

std::string asked_node(const rest_client& client) {
  const auto reply = client.send("GET", "/health");
  return reply.good() ? text_of(content_of(reply), "node") : std::string{};
}

exit_code run_machine_task(const command_context& context, task_run run,
                           const std::function<exit_code(const boost::json::value&)>& exit_code_of) {
  if (run.node == every_node)
    return run_on_every_node(context, std::move(run), exit_code_of);
  if (run.node.empty())
    run.node = asked_node(context.first_node());
  else
    warn_if_absent(context, run.node);
  if (!context.options.json && !run.detach && !run.node.empty())
    print_node_heading(context.console, run.node);
  const auto ended = run_task(context, run);
  return ended ? exit_code_of(*ended) : exit_code::good;
}

boost::json::array read_machine_reports(const rest_client& client, const std::string& node) {
  const auto prefix = std::string{machine_report_prefix} + (node.empty() ? "" : node + '/');
  const auto path = "/keys?values=true&limit=1000&prefix=" + percent_encode(prefix);
  boost::json::array result;
  for (std::string after;;) {
    const auto page =
      content_of(client.request("GET", after.empty() ? path : path + "&after=" + percent_encode(after)));
    for (const auto& key : list_of(page, "keys"))
      if (auto report = parse_json(text_of(key, "value")); report && is_machine_task(text_of(*report, "task_type")))
        result.push_back(std::move(*report));
    after = text_of(page, "next");
    if (after.empty())
      return result;
  }
}

std::string age_of_report(const boost::json::value& report) {
  const auto age = now() - parse_api_time(text_of(report, "finished_at")).value_or(now());
  return format_duration(std::max(1.0, std::chrono::duration<double>(age).count())) + " ago";
}

} // namespace overwatch::cli
