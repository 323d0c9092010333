#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/client/short_ids.hpp"
#include "runtime/cli/commands/tasks/submit_warnings.hpp"
#include "runtime/cli/commands/tasks/task_options.hpp"
#include "runtime/cli/views/task_view.hpp"
#include "runtime/cli/render/text.hpp"
#include "config/text/json.hpp"

#include <boost/json.hpp>
#include <cstdlib>
#include <memory>
#include <ostream>

namespace overwatch::cli {

namespace {

namespace json = boost::json;

struct create_options {
  std::string wait;
  bool follow = false;
  bool follow_replacements = false;
};

// A named command finds the id of its task in its environment: what it creates is that task's child.
void add_origin(json::object& task) {
  const char* parent = std::getenv("OVERWATCH_TASK_ID");
  if (parent != nullptr && *parent != '\0')
    task["origin"] = json::object{{"kind", "task"}, {"id", parent}};
}

// `limit` applies to the task and its replacements together.
rest_reply await_created(const command_context& context, const rest_client& client, const create_options& options,
                         std::string id, std::optional<milliseconds> limit) {
  for (;;) {
    const auto began = std::chrono::steady_clock::now();
    auto reply = options.follow ? follow_task(context, client, id, limit) : wait_for_task(client, id, limit);
    const auto task = content_of(reply);
    id = text_of(task, "replaced_by");
    if (!options.follow_replacements || id.empty() || text_of(task, "status") != "cancelled")
      return reply;
    context.console.err << "replaced by task " << printable(id) << '\n';
    if (limit)
      limit = bounded_wait(*limit - std::chrono::duration_cast<milliseconds>(std::chrono::steady_clock::now() - began));
  }
}

exit_code create_task(const command_context& context, json::object task, const create_options& options, bool wait) {
  const auto client = context.client();
  if (auto* parents = task.if_contains("depends_on"))
    for (auto& parent : parents->get_array())
      parent = whole_id(client, text_of(parent));
  add_origin(task);
  std::optional<milliseconds> limit;
  if (!options.wait.empty())
    limit = milliseconds{static_cast<int64_t>(seconds_of(options.wait, "--wait") * 1000)};
  auto reply = client.request("POST", "/tasks", json_of(task));
  const auto created = content_of(reply);
  const auto id = text_of(created, "id");
  if (!context.options.json)
    context.console.out << "task " << paint(context.console, colour::bold, printable(id)) << "  "
                        << printable(text_of(created, "status"))
                        << (reply.headers.count("overwatch-existing") > 0 ? "  (it holds this unique key)" : "") << '\n'
                        << std::flush;
  warn_of_unknown_names(context.console, client, json::array(1, task));
  if (!wait && !options.follow && !options.follow_replacements) {
    if (context.options.json)
      context.print_raw(reply.body);
    return exit_code::good;
  }
  reply = await_created(context, client, options, id, limit);
  const auto ended = content_of(reply);
  const auto last = printable(text_of(ended, "id"));
  if (context.options.json)
    context.print_raw(reply.body);
  else
    print_task(context.console, ended);
  if (is_true(ended, "held"))
    throw command_failure{exit_code::failed, "the task is held; `overwatch retry " + last + "` resumes it"};
  if (!is_ended(ended))
    throw command_failure{exit_code::server, "the wait timed out and the task continues; `overwatch why " + last +
                                               "` shows what it is waiting for"};
  return outcome_of(ended);
}

} // namespace

void add_create_command(CLI::App& app, command_context& context) {
  auto options = std::make_shared<create_options>();
  auto* command = app.add_subcommand("create-task", "Submit a task; returns once it is durable");
  body_flags task{command, context};
  task.text("NAME,--name", "name", "Task name")->required();
  add_single_task_options(task);
  add_task_options(task);
  auto* wait =
    command
      ->add_option("--wait", options->wait,
                   "Wait for the task to finish, optionally with a time limit; exit code 1 unless it completes")
      ->type_name("[DURATION]")
      ->expected(0, 1);
  command->add_flag("--follow", options->follow, "Stream the task's log and progress, then print its result");
  command->add_flag("--follow-replacements", options->follow_replacements,
                    "Wait, and if another submit replaces the task, wait for that task instead");
  command->footer("Inside a named command (OVERWATCH_TASK_ID is set), the running task becomes the new task's origin.\n"
                  "Examples:\n"
                  "  overwatch create-task \"Check this machine\" --type system_health --priority high --wait\n"
                  "  overwatch create-task greet --payload '{\"command\": \"hello\"}' --at +5m --max-attempts 3 \\\n"
                  "    --backoff exponential:2s:5m\n"
                  "  overwatch create-task report --type noop --at \"2030-12-20 10:00\"\n"
                  "  overwatch create-task release --gate deploy --on-closed-gate wait --snapshot-key app/ \\\n"
                  "    --keep-snapshot 1d --payload '{\"command\": \"hello\"}'\n"
                  "  echo '{\"command\": \"hello\"}' | overwatch create-task order --payload - --unique-key order-17\n"
                  "`hello` is a named command in the node's configuration.");
  runs(command, context, [=, &context] {
    return create_task(context, task.read({{"name", ""}}), *options, wait->count() > 0);
  });
}

} // namespace overwatch::cli
