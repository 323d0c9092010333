#include "runtime/builtin.hpp"

#include "config/settings/http_addresses.hpp"
#include "runtime/tasks/health/performance_check.hpp"
#include "runtime/tasks/health/system_health.hpp"
#include "runtime/monitoring/notify/receivers.hpp"
#include "runtime/tasks/user_task/user_task.hpp"

namespace overwatch {

namespace {

// For programs that this node runs. Unknown when the port is not chosen before the node listens.
std::string address_of_api(const settings& config) {
  return config.http.port == 0 ? std::string{} : local_api_url(config);
}

} // namespace

void add_builtin_handlers(handler_registry& registry, const settings& config,
                          std::shared_ptr<const receiver_view> receivers) {
  handler_options immediate;
  immediate.description = "Completes immediately; measures the overhead of a task.";
  immediate.blocking = false;
  registry.add(
    "noop", [](const attempt_context&) { return outcome::completed(); }, immediate);
  registry.add("system_health", run_system_health,
               {"Checks CPU, load, memory, file systems and pressure of this machine against thresholds."});
  registry.add("performance_check", run_performance_check,
               {"Samples CPU, disks, network and processes of this machine for a few seconds and computes a score."});
  registry.add("user_task",
               [commands = config.commands, api = address_of_api(config)](const attempt_context& ctx) {
                 return run_user_task(ctx, commands, api);
               },
               {"Runs a named command from this node's configuration."});
  if (auto solver = config.commands.find(config.executor.command); solver != config.commands.end())
    registry.add(
      "problem",
      [name = solver->first, commands = config.commands, api = address_of_api(config)](const attempt_context& ctx) {
        return run_named_command(ctx, name, commands.at(name), api, commands);
      },
      {"Solves problems from Task Executor clients with the command " + solver->first + "."});
  add_notification_handler(registry, config, std::move(receivers));
}

} // namespace overwatch
