#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/client/retry_flags.hpp"
#include "runtime/cli/client/short_ids.hpp"
#include "runtime/cli/commands/tasks/submit_warnings.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/cli/views/workflow_view.hpp"
#include "config/text/json.hpp"

#include <boost/json.hpp>
#include <memory>
#include <ostream>

/// `overwatch workflow ...`
namespace overwatch::cli {

namespace {

namespace json = boost::json;

constexpr size_t max_workflow_bytes = 256 * 1024 * 1024; // the node's own limit is smaller, and a setting
constexpr uint32_t most_workflows_per_request = 1000;    // the node's own limit

std::string workflow_path(const std::string& id) { return "/workflows/" + percent_encode(id); }

struct submit_options {
  std::string file, wait;
};

// Sends a request that starts a workflow. `wait_time`: the value of --wait. `tasks`: those in `body`.
exit_code start_workflow(const command_context& context, const std::string& path, const std::string& body, bool wait,
                         const std::string& wait_time, const json::array& tasks = {}) {
  std::optional<milliseconds> limit;
  if (!wait_time.empty())
    limit = milliseconds{static_cast<int64_t>(seconds_of(wait_time, "--wait") * 1000)};
  const auto client = context.client();
  auto reply = client.request("POST", path, body);
  const auto created = content_of(reply);
  const auto id = text_of(created, "id");
  if (!context.options.json)
    context.console.out << "workflow " << paint(context.console, colour::bold, printable(id)) << "  "
                        << printable(text_of(created, "status")) << ", "
                        << format_count(list_of(created, "tasks").size()) << " tasks\n"
                        << std::flush;
  warn_of_unknown_names(context.console, client, tasks);
  if (wait)
    reply = follow_workflow(context, client, id, limit);
  const auto workflow = content_of(reply);
  if (context.options.json)
    context.print_raw(reply.body);
  else if (wait)
    print_workflow(context.console, workflow);
  if (!wait)
    return exit_code::good;
  if (!is_finished(workflow))
    throw command_failure{exit_code::server,
                          "the wait timed out and the workflow continues; `overwatch workflow show " + printable(id) +
                            "` shows its progress"};
  return result_of(workflow);
}

exit_code submit_workflow(const command_context& context, const submit_options& options, bool wait) {
  const auto text = read_text_source(options.file, "FILE", max_workflow_bytes, context.console.in);
  const json::value workflow =
    object_argument(text, "FILE", R"(, such as {"name": "release", "tasks": [{"name": "build"}]})");
  return start_workflow(context, "/workflows", text, wait, options.wait, list_of(workflow, "tasks"));
}

exit_code show_workflow(const command_context& context, const std::string& id) {
  const auto client = context.client();
  const auto reply = client.request("GET", workflow_path(whole_id(client, id, "workflows")));
  return answer(context, reply, [&](const json::value& workflow) { print_workflow(context.console, workflow); });
}

exit_code cancel_workflow(const command_context& context, const std::string& text, const std::string& reason) {
  json::object body;
  if (!reason.empty())
    body["reason"] = reason;
  const auto client = context.client();
  const auto id = whole_id(client, text, "workflows");
  const auto reply = client.request("POST", workflow_path(id) + "/cancel", json_of(body));
  return answer(context, reply, [&](const json::value& workflow) {
    const auto status = text_of(workflow, "status");
    context.console.out << printable(id) << "  "
                        << (is_finished(workflow) ? printable(status) : printable(status) + ", cancelling its tasks")
                        << '\n';
  });
}

struct workflow_list_options {
  uint32_t limit = 20;
  std::string cursor;
};

std::string between(const std::string& from, const std::string& to) {
  const auto start = parse_api_time(from);
  const auto end = parse_api_time(to);
  return start && end ? format_duration(std::chrono::duration<double>(*end - *start).count()) : "";
}

exit_code list_workflows(const command_context& context, const workflow_list_options& options) {
  const auto path = "/workflows?limit=" + std::to_string(options.limit) +
                    (options.cursor.empty() ? "" : "&cursor=" + percent_encode(options.cursor));
  return answer(context, context.client().request("GET", path), [&](const json::value& page) {
    const auto& workflows = list_of(page, "workflows");
    const auto ids = shown_ids(context.console, texts_of(workflows, "id"));
    table result{{{"ID", false, true},
                  {"STATUS", false, true},
                  {"COMPENSATION", false, true, 1},
                  {"NAME"},
                  {"CREATED", false, true},
                  {"TOOK", true, true}}};
    for (size_t i = 0; i < workflows.size(); ++i) {
      const auto& workflow = workflows[i];
      const auto status = text_of(workflow, "status");
      const auto created = text_of(workflow, "created_at");
      result.add({ids[i],
                  {status, colour_of_status(status)},
                  text_of(workflow, "compensation"),
                  text_of(workflow, "name"),
                  short_time(created),
                  between(created, text_of(workflow, "finished_at"))});
    }
    if (result.empty())
      context.console.out << "no workflows\n";
    else
      result.print(context.console);
    if (const auto next = text_of(page, "next"); !next.empty())
      context.console.err << "more: --cursor " << printable(next) << '\n';
  });
}

CLI::Option* add_workflow_wait(CLI::App* command, std::string& limit) {
  return command
    ->add_option("--wait", limit,
                 "Follow its tasks until it finishes, optionally with a time limit; exit code 1 unless it completes")
    ->type_name("[DURATION]")
    ->expected(0, 1);
}

void add_workflow_retry_command(CLI::App* workflows, command_context& context) {
  auto* retry = workflows->add_subcommand("retry", "Rerun a workflow's failed tasks and the tasks after them");
  const auto id = required_argument(retry, "ID", "Workflow id");
  body_flags flags{retry, context};
  add_retry_flags(flags, "Also rerun tasks that could not be undone");
  auto limit = std::make_shared<std::string>();
  auto* wait = add_workflow_wait(retry, *limit);
  retry->footer("Completed tasks keep their results, unless compensation has undone them.\n"
                "Example:\n  overwatch workflow retry 019ab3d2-8f41-7c05-a3e1-5d0c9f2b7a64 --wait");
  runs(retry, context, [=, &context] {
    const auto path = workflow_path(whole_id(context.client(), *id, "workflows")) + "/retry";
    return start_workflow(context, path, json_of(flags.read()), wait->count() > 0, *limit);
  });
}

void add_submit_command(CLI::App* workflows, command_context& context) {
  auto options = std::make_shared<submit_options>();
  auto* submit = workflows->add_subcommand("submit", "Submit a workflow; returns once it is durable");
  submit
    ->add_option("FILE", options->file,
                 "The workflow as JSON, in the format of POST /workflows; - reads standard input")
    ->required()
    ->type_name("FILE|-");
  auto* wait = add_workflow_wait(submit, options->wait);
  submit->footer(
    "Tasks refer to each other by name in depends_on. With \"compensate\": true, a failure rolls back the\n"
    "completed tasks.\n"
    "Example:\n"
    "  echo '{\"name\": \"release\", \"compensate\": true, \"tasks\": [\n"
    "    {\"name\": \"build\", \"payload\": {\"command\": \"hello\"}},\n"
    "    {\"name\": \"test\", \"task_type\": \"noop\", \"depends_on\": [\"build\"]}]}' |\n"
    "  overwatch workflow submit - --wait");
  runs(submit, context, [&context, options, wait] { return submit_workflow(context, *options, wait->count() > 0); });
}

void add_workflows_list_command(CLI::App* workflows, command_context& context) {
  auto options = std::make_shared<workflow_list_options>();
  auto* list = workflows->add_subcommand("list", "List workflows, newest first");
  list->add_option("--limit", options->limit, "Maximum number of workflows")
    ->check(CLI::Range(1U, most_workflows_per_request))
    ->capture_default_str();
  list->add_option("--cursor", options->cursor, "Continue from the cursor of the previous page");
  list->footer("Example:\n  overwatch workflow list --limit 5");
  runs(list, context, [&context, options] { return list_workflows(context, *options); });
}

void add_cancel_command(CLI::App* workflows, command_context& context) {
  struct cancel_options {
    std::string id, reason;
  };
  auto options = std::make_shared<cancel_options>();
  auto* cancel = workflows->add_subcommand(
    "cancel", "Cancel a workflow's unfinished tasks; with compensate, also undo the completed ones");
  cancel->add_option("ID", options->id, "Workflow id")->required();
  cancel->add_option("--reason", options->reason, "Reason to store with the workflow");
  cancel->footer(
    "Example:\n  overwatch workflow cancel 019ab3d2-8f41-7c05-a3e1-5d0c9f2b7a64 --reason \"wrong branch\"");
  runs(cancel, context, [&context, options] { return cancel_workflow(context, options->id, options->reason); });
}

} // namespace

void add_workflow_commands(CLI::App& app, command_context& context) {
  auto* workflows = add_group(app, context, "workflow", "Manage workflows (default: list)",
                              [&context] { return list_workflows(context, {}); });
  workflows->footer("Examples:\n"
                    "  echo '{\"name\": \"w\", \"tasks\": [{\"name\": \"a\", \"task_type\": \"noop\"}]}' | overwatch "
                    "workflow submit -\n"
                    "  overwatch workflow list");
  add_submit_command(workflows, context);
  add_workflows_list_command(workflows, context);

  auto id = std::make_shared<std::string>();
  auto* show = workflows->add_subcommand("show", "Show a workflow's graph and the status of each task");
  show->add_option("ID", *id, "Workflow id")->required();
  show->footer("Each task is shown below its last dependency. The AFTER column lists all of its dependencies.\n"
               "Example:\n"
               "  overwatch workflow show 019ab3d2-8f41-7c05-a3e1-5d0c9f2b7a64");
  runs(show, context, [&context, id] { return show_workflow(context, *id); });

  add_cancel_command(workflows, context);
  add_workflow_retry_command(workflows, context);
}

} // namespace overwatch::cli
