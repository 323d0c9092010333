#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "runtime/cli/client/account.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/commands/builtin/machine_task.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/local_time.hpp"
#include "runtime/cli/views/security_view.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/views/task_view.hpp"
#include "runtime/cli/render/text.hpp"
#include "config/text/json.hpp"

#include <boost/json.hpp>
#include <algorithm>
#include <memory>
#include <ostream>

/// `overwatch security ...`
namespace overwatch::cli {

namespace {

namespace json = boost::json;

constexpr const char* suppressions_path = "/keys/security%2Fsuppressions"; // one JSON object for all
constexpr int most_tries = 5; // when somebody else changes the suppressions at the same time

struct scan_options {
  std::string fail_on = "high";
  bool detach = false;
};

// Below another root, a path is not one of this machine.
void make_scanned_paths_absolute(json::object& payload) {
  for (const auto* field : {"paths", "baseline"})
    if (auto* paths = payload.if_contains(field); paths != nullptr && !payload.contains("root"))
      for (auto& path : paths->get_array())
        path = absolute_path_text(text_of(path));
}

// `failed` when something at least as severe as `limit` counts.
exit_code judge(const json::value& task, const std::string& limit) {
  const auto outcome = outcome_of(task);
  const auto* result = find_field(task, "result");
  const auto* counts = result == nullptr ? nullptr : find_field(*result, "counts");
  if (outcome != exit_code::good || counts == nullptr)
    return outcome;
  for (const auto* level : {"high", "medium", "low", "info"}) {
    if (limit == "never")
      break;
    if (count_of(*counts, level) > 0)
      return exit_code::failed;
    if (limit == level)
      break;
  }
  return exit_code::good;
}

exit_code run_scan(const command_context& context, json::object payload, const scan_options& options,
                   const std::string& on) {
  make_scanned_paths_absolute(payload);
  task_run run{payload.contains("update_baseline") ? "New baseline" : "Security scan", "security_scan", payload,
               options.detach};
  run.print_result = [&](const json::value& result) { return print_security(context.console, result); };
  run.node = on;
  return run_machine_task(context, std::move(run),
                          [&](const json::value& task) { return judge(task, options.fail_on); });
}

// Edge nodes and earlier releases store no report, but their scan's task may still exist.
exit_code show_last(const command_context& context, std::string node) {
  if (node.empty())
    node = asked_node(context.first_node());
  bool has_report = false;
  for (const auto& report : read_machine_reports(context.client(), node == "all" ? "" : node)) {
    if (text_of(report, "task_type") != "security_scan")
      continue;
    has_report = true;
    if (context.options.json) {
      const auto task = context.client().send("GET", "/tasks/" + percent_encode(text_of(report, "id")));
      context.print_raw(task.good() ? task.body : json_of(report));
    } else {
      context.console.out << "scanned " << age_of_report(report) << '\n';
      print_task(context.console, report);
    }
  }
  if (has_report)
    return exit_code::good;
  const auto reply = context.client().request("GET", "/tasks?task_type=security_scan&status=completed&limit=100");
  const auto content = content_of(reply);
  const auto& tasks = list_of(content, "tasks");
  const auto* newest = std::find_if(tasks.begin(), tasks.end(),
                                    [&](const auto& task) { return node == "all" || text_of(task, "node") == node; });
  if (newest == tasks.end()) {
    context.console.out << "no scan has run yet on " << printable(node) << ": run `overwatch security scan`\n";
    return exit_code::good;
  }
  const auto whole = context.client().request("GET", "/tasks/" + percent_encode(text_of(*newest, "id")));
  return answer(context, whole, [&](const json::value& task) { print_task(context.console, task); });
}

struct stored_suppressions {
  json::object all;
  std::string version = "0"; // there is none yet
};

stored_suppressions read_suppressions(const rest_client& client) {
  stored_suppressions result;
  const auto reply = client.send("GET", suppressions_path);
  if (reply.status == 404)
    return result;
  if (!reply.good())
    throw failure_of(reply);
  const auto key = content_of(reply);
  const auto value = parse_json(text_of(key, "value"));
  if (!value || !value->is_object())
    throw command_failure{exit_code::failed, "the KV key security/suppressions is not a JSON object: reset it with "
                                             "`overwatch keys delete security/suppressions`"};
  result.all = value->get_object();
  result.version = text_of(key, "version");
  return result;
}

// Reads, changes and writes; again when somebody else wrote in between.
template <class Change>
void change_suppressions(const command_context& context, Change change) {
  const auto client = context.client();
  for (int tries = 1;; ++tries) {
    auto stored = read_suppressions(client);
    change(stored.all);
    const auto reply = client.send("PUT", std::string{suppressions_path} + "?version=" + stored.version,
                                   json_of(stored.all), {}, rest_client::bytes_type);
    if (reply.good())
      return;
    const bool conflict = reply.status == 409 || reply.status == 412;
    if (!conflict || tries == most_tries)
      throw failure_of(reply);
  }
}

// Seconds since 1970: what the node compares with.
int64_t end_of(const std::string& duration, const char* flag) {
  const auto end =
    now() + std::chrono::duration_cast<timestamp::duration>(std::chrono::duration<double>(seconds_of(duration, flag)));
  return std::chrono::duration_cast<std::chrono::seconds>(end.time_since_epoch()).count();
}

std::string end_text(const json::value& suppression) {
  const auto until = number_of(suppression, "until");
  if (!until)
    return "permanent";
  const auto end = timestamp{std::chrono::seconds{static_cast<int64_t>(*until)}};
  return local_time(end) + (end <= now() ? " (expired)" : "");
}

exit_code suppress(const command_context& context, const std::string& id, const json::object& entry) {
  change_suppressions(context, [&](json::object& all) { all[id] = entry; });
  if (context.options.json)
    context.print_raw(json_of(json::object{{id, entry}}));
  else
    context.console.out << printable(id) << "  suppressed: " << printable(end_text(entry)) << '\n';
  return exit_code::good;
}

exit_code unsuppress(const command_context& context, const std::string& id) {
  bool known = false;
  change_suppressions(context, [&](json::object& all) { known = all.erase(id) > 0; });
  if (!known)
    throw command_failure{exit_code::refused,
                          "no suppression matches " + printable(id) + "; `overwatch security suppressions` lists them"};
  context.console.out << printable(id) << "  is no longer suppressed\n";
  return exit_code::good;
}

exit_code list_suppressions(const command_context& context) {
  const auto stored = read_suppressions(context.client());
  if (context.options.json) {
    context.print_raw(json_of(stored.all));
    return exit_code::good;
  }
  table rows{{{"FINDING"}, {"UNTIL", false, true}, {"BY"}, {"REASON"}}};
  for (const auto& [id, entry] : stored.all)
    rows.add({std::string{id}, end_text(entry), text_of(entry, "by"), text_of(entry, "reason")});
  if (rows.empty())
    context.console.out << "no suppressions\n";
  else
    rows.print(context.console);
  return exit_code::good;
}

void add_scan_command(CLI::App* security, command_context& context, const std::shared_ptr<std::string>& on) {
  auto options = std::make_shared<scan_options>();
  auto* scan = security->add_subcommand("scan", "Run a security scan and follow it until it finishes");
  body_flags payload{scan, context};
  payload.list(
    "--check", "checks",
    "Run only this check: accounts, sshd, sudo, kernel, sockets, startup, node, packages, files, baseline, lynis",
    "NAME");
  payload.list("--path", "paths", "Scan this directory tree instead of all local file systems", "PATH");
  payload.list("--exclude", "exclude", "Exclude a path, or a pattern such as */node_modules", "PATH");
  payload.list("--baseline", "baseline", "Compare this tree with its baseline instead of the configured trees", "PATH");
  payload.value("--root", "root", "Scan another root directory, such as a chroot or a mounted image", "DIRECTORY",
                absolute_path_text);
  payload.sets("--cross-file-systems", "cross_file_systems", "Also scan local file systems mounted below a path");
  scan->add_option("--fail-on", options->fail_on, "Exit with code 1 if a finding has at least this severity")
    ->check(CLI::IsMember({"high", "medium", "low", "info", "never"}))
    ->capture_default_str();
  add_on_option(scan, *on);
  scan->add_flag("--detach", options->detach, "Return as soon as the task is submitted");
  scan->footer("Examples:\n"
               "  overwatch security scan\n"
               "  overwatch security scan --check files --path /srv --exclude '*/node_modules'\n"
               "  overwatch security scan --root /srv --check files --fail-on never");
  runs(scan, context, [=, &context] { return run_scan(context, payload.read(), *options, *on); });
}

void add_baseline_command(CLI::App* security, command_context& context, const std::shared_ptr<std::string>& on) {
  auto* baseline = security->add_subcommand("baseline", "Manage file integrity baselines");
  baseline->require_subcommand(1);
  auto options = std::make_shared<scan_options>();
  auto trees = std::make_shared<std::vector<std::string>>();
  auto* update = baseline->add_subcommand("update", "Record the current contents of directory trees as their baseline");
  update->add_option("PATH", *trees, "Directory trees [security.baseline of the node]");
  add_on_option(update, *on);
  update->add_flag("--detach", options->detach, "Return as soon as the task is submitted");
  update->footer("Example:\n  overwatch security baseline update /etc /usr/bin");
  runs(update, context, [=, &context] {
    json::object payload{{"checks", to_array({"baseline"})}, {"update_baseline", true}};
    if (!trees->empty())
      payload["baseline"] = to_array(*trees);
    return run_scan(context, std::move(payload), *options, *on);
  });
}

void add_suppression_commands(CLI::App* security, command_context& context) {
  auto* add = security->add_subcommand("suppress", "Suppress a finding, temporarily or permanently");
  const auto finding = required_argument(add, "FINDING", "Finding id, or a pattern with * and ?", "ID");
  body_flags entry{add, context};
  entry.value("--for", "until", "Duration of the suppression [permanent]", "DURATION", end_of);
  add_account_flags(entry, true);
  add->footer("Examples:\n"
              "  overwatch security suppress 'listening:tcp 0.0.0.0:22' --reason \"SSH access\"\n"
              "  overwatch security suppress 'vulnerable-package:*' --for 7d --reason \"update on Monday\"");
  runs(add, context, [=, &context] { return suppress(context, *finding, entry.read({{"until", nullptr}})); });

  auto id = std::make_shared<std::string>();
  auto* remove = security->add_subcommand("unsuppress", "Remove a suppression");
  remove->add_option("FINDING", *id, "The id or pattern that was suppressed")->required()->type_name("ID");
  remove->footer("Example:\n  overwatch security unsuppress 'vulnerable-package:*'");
  runs(remove, context, [&context, id] { return unsuppress(context, *id); });

  auto* list = security->add_subcommand("suppressions", "List suppressions with their expiry, author and reason");
  list->footer("Example:\n  overwatch security suppressions");
  runs(list, context, [&context] { return list_suppressions(context); });
}

} // namespace

void add_security_commands(CLI::App& app, command_context& context) {
  auto on = std::make_shared<std::string>();
  auto* security =
    add_group(app, context, "security", "Scan the node's machine for security problems (default: show the latest scan)",
              [&context, on] { return show_last(context, *on); });
  add_on_option(security, *on);
  security->footer("Examples:\n"
                   "  overwatch security scan\n"
                   "  overwatch security\n"
                   "  overwatch security suppressions");
  add_scan_command(security, context, on);
  add_baseline_command(security, context, on);
  add_suppression_commands(security, context);
}

} // namespace overwatch::cli
