#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"
#include "runtime/cli/commands/tasks/owed_undos.hpp"

#include "runtime/cli/client/account.hpp"
#include "runtime/cli/render/field_text.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/client/short_ids.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"
#include "config/text/json.hpp"

#include <boost/json.hpp>
#include <memory>
#include <ostream>

/// Commands that steer one task: approve, rollback, snapshot, patch, run-now, unpin.
namespace overwatch::cli {

namespace {

namespace json = boost::json;

constexpr std::chrono::minutes longest_rollback{10}; // the node answers when all is put back

std::string path_of_task(const std::string& id) { return "/tasks/" + percent_encode(id); }

exit_code approve_task(const command_context& context, const std::string& given, const json::value& body) {
  const auto client = context.client();
  const auto id = whole_id(client, given);
  const auto reply = client.request("POST", path_of_task(id) + "/approve", json_of(body));
  return answer(context, reply, [&](const json::value& task) {
    const auto& approvals = list_of(task, "approvals");
    const auto gate = text_of(approvals.empty() ? body : approvals.back(), "gate");
    const auto waits_for = text_of(task, "waits_for");
    context.console.out << printable(id) << "  approved for gate " << printable(gate) << ", "
                        << printable(text_of(task, "status"))
                        << (waits_for.empty() ? "" : ", waits for " + printable(waits_for)) << '\n';
  });
}

struct rollback_options {
  std::string id;
  bool gives_up = false;
  bool lists = false;
};

// The exit code is `failed` unless all was put back.
exit_code roll_back_task(const command_context& context, const rollback_options& options, const std::string& body) {
  if (options.lists)
    return list_owed_undos(context);
  if (options.id.empty())
    throw usage_failure("TASK is required: give the id of a task, or use --list");
  if (options.gives_up)
    return give_up_undos(context, options.id, body);
  const auto client = context.client();
  const auto id = whole_id(client, options.id);
  const auto reply = client.request("POST", path_of_task(id) + "/rollback", body, longest_rollback);
  const auto task = content_of(reply);
  const auto state = text_of(task, "rollback");
  answer(context, reply, [&](const json::value&) {
    const auto message = text_of(task, "rollback_message");
    context.console.out << printable(id) << "  "
                        << (state == "done"     ? "rolled back"
                            : state == "failed" ? "could not be rolled back"
                                                : "rollback " + printable(state))
                        << (message.empty() ? "" : ": " + printable(message)) << '\n';
  });
  return state == "done" ? exit_code::good : exit_code::failed;
}

void print_captured(const console& console, const json::value& snapshot) {
  table files{{{"PATH"}, {"KIND", false, true}, {"SIZE", true, true}, {"MODE", true, true}}};
  for (const auto& file : list_of(snapshot, "files")) {
    const auto kind = text_of(file, "kind");
    const bool has_size = kind == "file";
    files.add({text_of(file, "path"), kind, has_size ? format_bytes(number_of(file, "bytes").value_or(0)) : "",
               kind == "absent" ? "" : text_of(file, "mode")});
  }
  if (!files.empty())
    files.print(console);
  table keys{{{"KEY"}, {"VERSION", true, true}, {"SIZE", true, true}}};
  for (const auto& key : list_of(snapshot, "keys"))
    keys.add({text_of(key, "key"), text_of(key, "version"), format_bytes(number_of(key, "bytes").value_or(0))});
  if (!keys.empty())
    keys.print(console);
  if (is_true(snapshot, "truncated"))
    console.err << "the lists are truncated; the snapshot itself is complete\n";
}

exit_code show_snapshot(const command_context& context, const std::string& id) {
  const auto client = context.client();
  const auto reply = client.request("GET", path_of_task(whole_id(client, id)) + "/snapshot");
  return answer(context, reply, [&](const json::value& snapshot) {
    fact_list facts;
    facts.add("task", text_of(snapshot, "id"));
    facts.add("attempt", text_of(snapshot, "attempt"));
    facts.add("kept", is_true(snapshot, "stored") ? "yes" : "no");
    facts.add("kept until", short_time(text_of(snapshot, "kept_until")));
    facts.add("files", format_count(count_of(snapshot, "entries")) + ", " +
                         format_bytes(number_of(snapshot, "bytes").value_or(0)));
    facts.add("keys", format_count(list_of(snapshot, "keys").size()));
    facts.add("handler", is_true(snapshot, "handler_state") ? "captured its own state" : "");
    facts.print(context.console);
    print_captured(context.console, snapshot);
  });
}

// A time, or null for `word`.
auto time_or_null(std::string_view word) {
  return [word](const std::string& x, const char* flag) {
    return x == word ? json::value{} : json::value(time_text(x, flag));
  };
}

exit_code patch_task(const command_context& context, const std::string& id, const json::object& body) {
  if (body.empty())
    throw usage_failure("nothing to change: pass --priority, --at, --deadline, --tag or --no-tags");
  const auto client = context.client();
  const auto reply = client.request("PATCH", path_of_task(whole_id(client, id)), json_of(body));
  return answer(context, reply, [&](const json::value& task) {
    const auto deadline = short_time(text_of(task, "deadline"));
    fact_list facts;
    facts.add("id", text_of(task, "id"));
    facts.add("status", text_of(task, "status"), colour_of_status(text_of(task, "status")));
    facts.add("priority", text_of(task, "priority"));
    facts.add("scheduled", short_time(text_of(task, "scheduled_at")));
    facts.add("deadline", deadline.empty() ? "none" : deadline);
    facts.add("tags", joined_field(task, "tags"));
    facts.print(context.console);
  });
}

exit_code release_task(const command_context& context, const std::string& given, const char* action) {
  const auto client = context.client();
  const auto id = whole_id(client, given);
  return answer(context, client.request("POST", path_of_task(id) + action, "{}"), [&](const json::value& task) {
    const auto waits_for = text_of(task, "waits_for");
    context.console.out << printable(id) << "  " << printable(text_of(task, "status"))
                        << (waits_for.empty() ? "" : ", waits for " + printable(waits_for)) << '\n';
  });
}

void add_patch_command(CLI::App& app, command_context& context) {
  auto* command = app.add_subcommand("patch", "Change the priority, times or tags of an unfinished task");
  const auto id = required_argument(command, "TASK", "Task id", "ID");
  body_flags change{command, context};
  change.value("--priority", "priority", "New priority, by name or as 0 to 4", completable_priorities(),
               priority_value);
  change.value("--at", "scheduled_at", "Earliest start time; now: immediately", "TIME|+DURATION|now",
               time_or_null("now"));
  change.value("--deadline", "deadline", "Fail the task if it has not finished by this time", "TIME|+DURATION|none",
               time_or_null("none"));
  auto* tags = change.list("--tag", "tags", "Replace all tags; repeatable");
  change.sets("--no-tags", "tags", "Remove all tags", json::array{})->excludes(tags);
  command->footer("Example:\n  overwatch patch 019ab3d2-8f41-7c05-a3e1-5d0c9f2b7a64 --priority high --at now");
  runs(command, context, [=, &context] { return patch_task(context, *id, change.read()); });
}

} // namespace

void add_control_commands(CLI::App& app, command_context& context) {
  add_patch_command(app, context);

  auto* approve = app.add_subcommand("approve", "Open an approval gate for one task");
  const auto approved = required_argument(approve, "TASK", "Task id", "ID");
  body_flags approval{approve, context};
  approval.text("--gate", "gate", "Gate name; required if the task has several approval gates", "NAME");
  add_account_flags(approval, true);
  approve->footer("Example:\n  overwatch approve 019ab3d2-8f41-7c05-a3e1-5d0c9f2b7a64 --reason \"change 4711\"");
  runs(approve, context, [=, &context] { return approve_task(context, *approved, approval.read()); });

  auto undo = std::make_shared<rollback_options>();
  auto* rollback = app.add_subcommand("rollback", "Undo a completed task while its snapshot is kept");
  auto* undone = rollback->add_option("TASK", undo->id, "Task id, or with --give-up also a workflow id");
  undone->type_name("ID");
  rollback->add_flag("--list", undo->lists, "List the restores and compensations that are owed")->excludes(undone);
  body_flags account{rollback, context};
  add_account_flags(account, false);
  rollback->add_flag("--give-up", undo->gives_up, "Give up the restores and compensations that it still owes")
    ->needs(undone);
  account.sets("--force", "force", "Restore an owed database although a later task with its scope has completed")
    ->excludes("--give-up");
  rollback->footer("Waits for the rollback to finish. The exit code is 1 if anything could not be restored.\n"
                   "Example:\n"
                   "  overwatch rollback 019ab3d2-8f41-7c05-a3e1-5d0c9f2b7a64 --reason \"wrong release\"");
  runs(rollback, context, [=, &context] { return roll_back_task(context, *undo, json_of(account.read())); });

  auto id = std::make_shared<std::string>();
  auto* run_now = app.add_subcommand("run-now", "End the delay or backoff of a task");
  run_now->add_option("TASK", *id, "Task id")->required()->type_name("ID");
  run_now->footer("Dependencies, gates, limits and pauses still apply. For many tasks, use `overwatch bulk run-now`.\n"
                  "Example:\n  overwatch run-now 019ab3d2-8f41-7c05-a3e1-5d0c9f2b7a64");
  runs(run_now, context, [&context, id] { return release_task(context, *id, "/run-now"); });

  auto* unpin = app.add_subcommand("unpin", "Let workers of any version run a task");
  unpin->add_option("TASK", *id, "Task id")->required()->type_name("ID");
  unpin->footer("For many tasks, use `overwatch bulk unpin`.\n"
                "Example:\n  overwatch unpin 019ab3d2-8f41-7c05-a3e1-5d0c9f2b7a64");
  runs(unpin, context, [&context, id] { return release_task(context, *id, "/unpin"); });

  auto* snapshot = app.add_subcommand("snapshot", "Show the snapshot captured before a task's latest attempt");
  snapshot->add_option("TASK", *id, "Task id")->required()->type_name("ID");
  snapshot->footer("Example:\n  overwatch snapshot 019ab3d2-8f41-7c05-a3e1-5d0c9f2b7a64");
  runs(snapshot, context, [&context, id] { return show_snapshot(context, *id); });
}

} // namespace overwatch::cli
