#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/client/retry_flags.hpp"
#include "runtime/cli/client/short_ids.hpp"
#include "runtime/cli/views/step_view.hpp"
#include "runtime/cli/views/task_log.hpp"
#include "runtime/cli/views/task_view.hpp"
#include "runtime/cli/render/text.hpp"
#include "config/text/json.hpp"

#include <boost/json.hpp>
#include <memory>
#include <ostream>

namespace overwatch::cli {

namespace {

std::string task_path(const std::string& id) { return "/tasks/" + percent_encode(id); }

exit_code show_task(const command_context& context, const std::string& id) {
  const auto client = context.client();
  const auto whole = whole_id(client, id);
  const auto reply = client.request("GET", task_path(whole));
  if (context.options.json) {
    context.print_raw(reply.body);
  } else {
    print_task(context.console, content_of(reply));
    print_steps(context.console, client, whole);
  }
  return exit_code::good;
}

exit_code show_why(const command_context& context, const std::string& id) {
  const auto client = context.client();
  const auto reply = client.request("GET", task_path(whole_id(client, id)) + "/why");
  if (context.options.json) {
    context.print_raw(reply.body);
    return exit_code::good;
  }
  const auto content = content_of(reply);
  context.console.out << printable(text_of(content, "sentence")) << '\n';
  fact_list facts;
  if (const auto* data = find_field(content, "data"); data != nullptr && data->is_object())
    for (const auto& member : data->get_object())
      facts.add("  " + printable({member.key().data(), member.key().size()}), text_of(member.value()));
  facts.print(context.console);
  return exit_code::good;
}

exit_code retry_task(const command_context& context, const std::string& text, const body_flags& flags) {
  const auto client = context.client();
  const auto id = whole_id(client, text);
  const auto reply = client.request("POST", task_path(id) + "/retry", json_of(flags.read()));
  if (context.options.json)
    context.print_raw(reply.body);
  else if (reply.headers.count("overwatch-existing") > 0)
    context.console.out << "task " << printable(text_of(content_of(reply), "id")) << "  exists already and is "
                        << printable(text_of(content_of(reply), "status"))
                        << "; --force retries regardless, except after a failure with steps\n";
  else if (text_of(content_of(reply), "id") == id)
    context.console.out << "task " << printable(id) << "  resumed\n";
  else
    context.console.out << "task " << printable(text_of(content_of(reply), "id")) << "  tries " << printable(id)
                        << " again\n";
  return exit_code::good;
}

// One request per task; goes on after a refusal, so that the others are still done, and ends with its code.
// `sentence` says what was done from the answer. With --json the answers come as one array.
template <class Sentence>
exit_code for_each_task(const command_context& context, const std::vector<std::string>& ids, const char* method,
                        const std::string& suffix, const std::string& body, Sentence sentence) {
  const auto client = context.client();
  auto worst = exit_code::good;
  std::string answers;
  for (const auto& text : ids) {
    rest_reply reply;
    try {
      const auto id = whole_id(client, text);
      reply = client.send(method, task_path(id) + suffix, body);
      if (!reply.good())
        throw failure_of(reply);
      if (!context.options.json)
        context.console.out << printable(id) << "  " << sentence(reply) << '\n';
    } catch (const command_failure& failure) {
      if (failure.code == exit_code::unreachable)
        throw;
      worst = std::max(worst, failure.code);
      context.console.err << "overwatch: " << printable(text) << ": " << failure.what() << '\n';
    }
    if (!reply.body.empty())
      answers += (answers.empty() ? "" : ",") + reply.body;
  }
  if (context.options.json)
    context.print_raw("[" + answers + "]");
  return worst;
}

exit_code cancel_tasks(const command_context& context, const std::vector<std::string>& ids, const std::string& reason) {
  boost::json::object body;
  if (!reason.empty())
    body["reason"] = reason;
  return for_each_task(context, ids, "POST", "/cancel", json_of(body), [](const rest_reply& reply) {
    const auto task = content_of(reply);
    const auto status = text_of(task, "status");
    const auto discarded = discarded_by_cancel(task);
    return (status == "cancelled" ? status : printable(status) + ", cancelling") +
           (discarded.empty() ? "" : "; this discards " + discarded);
  });
}

exit_code delete_tasks(const command_context& context, const std::vector<std::string>& ids) {
  return for_each_task(context, ids, "DELETE", "", "", [](const rest_reply&) { return std::string{"deleted"}; });
}

CLI::App* add_one_task_command(CLI::App& app, command_context& context, const char* name, const char* meaning,
                               exit_code (*run)(const command_context&, const std::string&)) {
  auto id = std::make_shared<std::string>();
  auto* command = app.add_subcommand(name, meaning);
  command->add_option("ID", *id, "Task id")->required();
  runs(command, context, [&context, id, run] { return run(context, *id); });
  return command;
}

void add_cancel_command(CLI::App& app, command_context& context) {
  struct cancel_options {
    std::vector<std::string> ids;
    std::string reason;
  };
  auto options = std::make_shared<cancel_options>();
  auto* command = app.add_subcommand("cancel", "Cancel unfinished tasks and stop their running handlers");
  command->add_option("ID", options->ids, "Task ids")->required();
  command->add_option("--reason", options->reason, "Reason to store with the task");
  command->footer("`overwatch bulk cancel` selects tasks by filters.\nExample:\n  overwatch cancel 019ab3d2 --reason "
                  "\"wrong input\"");
  runs(command, context, [&context, options] { return cancel_tasks(context, options->ids, options->reason); });
}

void add_retry_command(CLI::App& app, command_context& context) {
  auto* command = app.add_subcommand("retry", "Resubmit a finished task as a new task, or resume a held one");
  const auto id = required_argument(command, "ID", "Task id");
  body_flags flags{command, context};
  add_retry_flags(flags);
  command->footer("A failed task of a workflow runs again in its workflow, followed by the tasks after it.\n"
                  "Example:\n  overwatch retry 019ab3d2-8f41-7c05-a3e1-5d0c9f2b7a64");
  runs(command, context, [&context, id, flags] { return retry_task(context, *id, flags); });
}

} // namespace

void add_task_commands(CLI::App& app, command_context& context) {
  add_one_task_command(app, context, "show", "Show a task's details and steps", show_task)
    ->footer("Example:\n  overwatch show 019ab3d2");
  add_log_command(app, context);
  add_one_task_command(app, context, "why", "Explain why a task is not running", show_why)
    ->footer("Example:\n  overwatch why 019ab3d2-8f41-7c05-a3e1-5d0c9f2b7a64");
  add_cancel_command(app, context);
  add_retry_command(app, context);
  auto ids = std::make_shared<std::vector<std::string>>();
  auto* remove = app.add_subcommand("delete", "Delete finished tasks and their logs");
  remove->add_option("ID", *ids, "Task ids")->required();
  remove->footer("Example:\n  overwatch delete 019ab3d2-8f41-7c05-a3e1-5d0c9f2b7a64");
  runs(remove, context, [&context, ids] { return delete_tasks(context, *ids); });
}

} // namespace overwatch::cli
