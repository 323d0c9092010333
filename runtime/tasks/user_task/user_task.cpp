#include "runtime/tasks/user_task/user_task.hpp"

#include "config/text/encoding.hpp"
#include "config/text/json.hpp"
#include "config/text/script.hpp"
#include "config/text/strings.hpp"
#include "messages/hold_choices.hpp"
#include "messages/task_id.hpp"
#include "runtime/handlers/json_text.hpp"
#include "runtime/handlers/output_lines.hpp"
#include "runtime/platform/system/process.hpp"
#include "runtime/platform/system/process_launch.hpp"
#include "runtime/tasks/user_task/command_options.hpp"
#include "runtime/tasks/user_task/command_output.hpp"
#include "runtime/tasks/user_task/command_steps.hpp"
#include "runtime/tasks/user_task/parents_file.hpp"

#include <boost/json.hpp>

#include <cstring>
#include <filesystem>
#include <string_view>

namespace overwatch {

namespace {

namespace json = boost::json;

std::string names_of(const std::map<std::string, named_command>& commands) {
  const auto result = strings::join_keys(commands, ", ");
  return result.empty() ? "none" : result;
}

// Read once: after an upgrade in place, the link names a deleted file.
const std::string& own_program() {
  static const std::string path = [] {
    std::error_code ignored;
    const auto link = std::filesystem::read_symlink("/proc/self/exe", ignored).string();
    return link.substr(0, link.rfind(" (deleted)"));
  }();
  return path;
}

process_options options_for(const attempt_context& ctx, const named_command& command, const std::string& api,
                            const parents_file& parents) {
  auto result = options_of(command);
  result.lease = ctx.lease_fd();
  result.environment["OVERWATCH_TASK_ID"] = to_string(ctx.task().id);
  result.environment["OVERWATCH_ATTEMPT"] = std::to_string(ctx.attempt());
  result.environment["OVERWATCH_TASK_NAME"] = ctx.task().name;
  for (const auto& [entry, variable] : {std::pair{"traceparent", "TRACEPARENT"}, {"tracestate", "TRACESTATE"}})
    if (const auto found = ctx.task().context.find(entry); found != ctx.task().context.end())
      result.environment[variable] = found->second;
  if (!api.empty())
    result.environment["OVERWATCH_API"] = api;
  result.environment["OVERWATCH_BIN"] = own_program();
  if (!parents.path().empty())
    result.environment["OVERWATCH_PARENTS"] = parents.path();
  result.input = command.input == "text" ? command.input_text : ctx.payload();
  return result;
}

std::string usage_text(const process_end& end) {
  json::object usage{{"exit_status", end.signal == 0 ? json::value(end.exit_status) : json::value(nullptr)},
                     {"signal", end.signal != 0 ? json::value(end.signal) : json::value(nullptr)},
                     {"user_cpu_s", rounded(end.user_cpu_s, 6)},
                     {"system_cpu_s", rounded(end.system_cpu_s, 6)},
                     {"elapsed_s", rounded(end.elapsed_s, 6)}};
  usage["peak_memory_bytes"] = end.peak_memory_bytes > 0 ? json::value(end.peak_memory_bytes) : json::value(nullptr);
  usage["read_bytes"] = end.read_bytes;
  usage["written_bytes"] = end.written_bytes;
  return json_text(usage);
}

resource_usage usage_of(const process_end& end) {
  return {end.user_cpu_s + end.system_cpu_s, end.peak_memory_bytes, end.read_bytes, end.written_bytes};
}

std::string how_it_ended(const process_end& end) {
  if (end.signal == 0)
    return "ended with exit status " + std::to_string(end.exit_status);
  const auto* name = ::sigabbrev_np(end.signal);
  auto abbreviated = name != nullptr ? " (SIG" + std::string{name} + ")" : std::string{};
  return "was terminated by signal " + std::to_string(end.signal) + abbreviated;
}

// What fails in scripts that were saved on Windows does not say so itself.
std::string flaw_of_scripts(const named_command& command) {
  auto path = command.environment.find("PATH");
  for (const auto& argument : command.argv)
    if (auto fault =
          script_fault(find_program(argument, path == command.environment.end() ? default_path : path->second));
        !fault.empty())
      return "; " + fault;
  return {};
}

outcome judge(const std::string& name, const named_command& command, const process_end& end,
              const command_output& output) {
  auto usage = usage_text(end);
  auto subject = "command \"" + name + "\" ";
  if (!end.lost.empty()) {
    auto result = outcome::failed(subject + "was killed: " + end.lost, std::move(usage));
    result.kind = violation::lost;
    return result;
  }
  if (end.stopped)
    return outcome::failed(subject + "was stopped; it " + how_it_ended(end), std::move(usage));
  if (!end.succeeded()) {
    auto message = subject + how_it_ended(end);
    if (!output.last_error().empty())
      message += ": " + valid_utf8(output.last_error(), task_limits::message_bytes);
    message += flaw_of_scripts(command);
    return outcome::failed(std::move(message), std::move(usage));
  }
  auto last = output.last_output();
  if (output.last_output_size() > last.size()) { // cut: too large to be kept
    if (last.find_first_of("{[\"") == 0)
      return outcome::failed_for_good("the result of " + subject + "(its last line of output) has " +
                                      std::to_string(output.last_output_size()) + " bytes; at most " +
                                      std::to_string(task_limits::result_bytes) + " are allowed");
    return outcome::completed(std::move(usage));
  }
  return outcome::completed(output.json_result().value_or(std::move(usage)));
}

// `steps`: null for an undo.
outcome run_to_end(const attempt_context& ctx, const std::string& name, const named_command& command, process& program,
                   const process_options& options, const command_steps* steps) {
  auto stop_fd = ctx.stop_fd(); // throws when there is no descriptor left: before anything runs
  if (auto error = program.start(options); !error.empty())
    return outcome::failed("command \"" + name + "\" did not start: " + error + flaw_of_scripts(command));
  ctx.log(log_level::debug, "command \"" + name + "\" started");
  command_output output{ctx, program};
  auto end =
    program.run(stop_fd, [&output](process::stream from, std::string_view bytes) { output.take(from, bytes); });
  output.finish();
  if (steps != nullptr && steps->killed())
    ctx.log(log_level::info, "command \"" + name + "\" was terminated at a step", usage_text(end));
  else
    ctx.log(end.succeeded() ? log_level::info : log_level::error, "command \"" + name + "\" " + how_it_ended(end),
            usage_text(end));
  if (end.survivors > 0)
    ctx.log(log_level::error, std::to_string(end.survivors) + " processes of the command could not be killed");
  auto result = judge(name, command, end, output);
  result.usage = usage_of(end);
  return result;
}

// A script cannot be replayed without its effects, so all undos are found by name.
outcome run_undo_commands(const attempt_context& ctx, const task_id& original,
                          const std::map<std::string, named_command>& commands, const std::string& api) {
  const parents_file no_parents{{}, {}};
  return ctx.with_steps([&](durable_steps& steps) {
    for (const auto& entry : commands)
      steps.define_undo(entry.first, [&ctx, &original, &api, &no_parents, &entry](const auto& result, const auto& key) {
        const auto& [name, command] = entry;
        auto options = options_for(ctx, command, api, no_parents);
        options.environment[step_key_variable] = key;
        options.environment["OVERWATCH_ROLLBACK_OF"] = to_string(original);
        if (result.empty())
          options.environment["OVERWATCH_STEP_IN_DOUBT"] = "1";
        options.input = output_of_step(result);
        process program;
        if (const auto end = run_to_end(ctx, name, command, program, options, nullptr); end.kind != violation::none)
          throw attempt_failed{end.message};
      });
    return std::string{};
  });
}

} // namespace

outcome run_user_task(const attempt_context& ctx, const std::map<std::string, named_command>& commands,
                      const std::string& api) {
  if (const auto original = ctx.task().further.get(rollback_of))
    return run_undo_commands(ctx, *original, commands, api);
  json::object payload;
  if (auto error = parse_payload(ctx.payload(), payload); !error.empty())
    return outcome::failed_for_good(error);
  auto way_out = " (configured: " + names_of(commands) +
                 "). Add the command to the node's configuration file: "
                 "commands { NAME { argv = [\"/path/to/program\"] } }";
  const auto* named = payload.if_contains("command");
  if (named == nullptr || !named->is_string())
    return outcome::failed_for_good("payload.command must name a configured command" + way_out);
  const auto name = valid_utf8({named->get_string().data(), named->get_string().size()}, task_limits::name_bytes);
  auto command = commands.find(name);
  if (command == commands.end()) {
    if (const auto servers = ctx.has_node() ? ctx.node().servers_with_command(name) : std::vector<std::string>{};
        !servers.empty())
      way_out = ", but of " + strings::join(servers, ", ") + ": submit the task with --node " + servers.front() +
                " (placement.node), or add the command to every server";
    return outcome::failed_for_good("payload.command: \"" + name + "\" is not a command of this node" + way_out);
  }
  return run_named_command(ctx, name, command->second, api, commands);
}

outcome run_named_command(const attempt_context& ctx, const std::string& name, const named_command& command,
                          const std::string& api, const std::map<std::string, named_command>& commands) {
  if (const auto original = ctx.task().further.get(rollback_of))
    return run_undo_commands(ctx, *original, commands, api);
  // Only an interruption leads to a start beyond the limit.
  const auto starts = ctx.attempt() - ctx.task().further.get(uncounted_attempts).value_or(0);
  if (command.interrupted == "count" && starts > ctx.task().retry.max_attempts)
    return outcome::failed_for_good("command \"" + name +
                                    "\" was interrupted because its node stopped, and is not run again");
  const parents_file parents{ctx.parents(), command.user};
  outcome result;
  auto of_steps = ctx.with_steps([&](durable_steps& steps) {
    process program;
    command_steps served{steps, ctx.task(), command, commands, program.secrets(), [&program] { program.kill(); }};
    auto options = options_for(ctx, command, api, parents);
    options.environment[step_address_variable] = served.address();
    result = run_to_end(ctx, name, command, program, options, &served);
    served.finish();
    result.retryable = result.retryable && (result.kind != violation::exception || !served.failed_for_good());
    return std::string{};
  });
  if (of_steps.kind == violation::none || result.kind == violation::lost)
    return result;
  of_steps.usage = result.usage;
  return of_steps;
}

} // namespace overwatch
