#include "runtime/cli/client/retry_flags.hpp"
#include "runtime/cli/commands/command_tree.hpp"
#include "runtime/cli/commands/tasks/bulk_pages.hpp"
#include "runtime/cli/commands/tasks/task_filter_flags.hpp"

#include <algorithm>
#include <boost/json.hpp>
#include <memory>

namespace overwatch::cli {

namespace {

struct bulk_options {
  task_filter_flags filter;
  bool all = false;
  bool dry_run = false;
};

boost::json::object bulk_body(const command_context& context, const std::string& action, const bulk_options& options,
                              const body_flags& flags) {
  boost::json::object filter;
  for (const auto& [name, values, is_list] : options.filter.conditions(context.client()))
    filter[name] = boost::json::value_from(values);
  if (filter.empty() != options.all)
    throw usage_failure("give either filters, such as --fairness-key KEY, or --all");
  auto body = flags.read();
  body["action"] = action == "run-now" ? "run_now" : action;
  body["filter"] = std::move(filter);
  if (options.all)
    body["all"] = true;
  body["dry_run"] = options.dry_run;
  return body;
}

} // namespace

void add_bulk_command(CLI::App& app, command_context& context) {
  auto options = std::make_shared<bulk_options>();
  auto* bulk = app.add_subcommand("bulk", "Change all tasks that match the filters of list-tasks");
  bulk->require_subcommand(1);
  bulk->footer("Examples:\n"
               "  overwatch bulk cancel --fairness-key acme --dry-run\n"
               "  overwatch bulk retry --from=-12h --spread 10m");
  const auto add_action = [&](const char* action, const char* meaning, bulk_verb verb, const std::string& example) {
    auto* command = bulk->add_subcommand(action, meaning);
    command->add_flag("--all", options->all, "Select all tasks instead of giving filters");
    command->add_flag("--dry-run", options->dry_run, "Count the tasks without changing them");
    command->option_defaults()->group("Filters");
    options->filter.add_to(command);
    command->option_defaults()->group("Options");
    command->footer(std::string{"Example:\n  overwatch bulk "} + action + ' ' + example);
    const body_flags flags{command, context};
    runs(command, context, [=, &context] {
      return run_bulk_request(context, "/tasks/bulk", bulk_body(context, action, *options, flags), verb);
    });
    return flags;
  };
  add_action("cancel", "Cancel the unfinished tasks that match", {"cancel", "cancelled"}, "--fairness-key acme")
    .text("--reason", "reason", "Reason to store with the tasks");
  auto retry = add_action("retry", "Retry the failed tasks that match, or those with --status, or resume --held ones",
                          {"retry", "retried"}, "--type mail");
  add_retry_flags(retry);
  retry.duration("--spread", "spread", "Start the retries evenly over this time");
  add_action("run-now", "End the delay or backoff of the tasks that match, oldest first", {"queue", "queued"},
             "--status retrying --type mail");
  add_action("unpin", "Let workers of any version run the pinned tasks that match", {"unpin", "unpinned"},
             "--pinned-version v1");
  add_action("delete", "Delete the finished tasks that match", {"delete", "deleted"}, "--status cancelled --tag test");
  add_action("priority", "Change the priority of the unfinished tasks that match", {"change", "changed"},
             "low --tag import")
    .value("LEVEL", "priority", "New priority, by name or as 0 to 4", "TEXT", priority_value)
    ->required();
}

} // namespace overwatch::cli
