#include "runtime/cli/client/command.hpp"
#include "runtime/cli/client/list_options.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "messages/rule.hpp"
#include "runtime/cli/client/body_flags.hpp"
#include "runtime/cli/render/field_text.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"
#include "config/text/json.hpp"

#include <boost/json.hpp>
#include <memory>
#include <ostream>

/// `overwatch rules ...`
namespace overwatch::cli {

namespace {

namespace json = boost::json;

constexpr size_t max_task_bytes = 2 * task_limits::payload_bytes;
constexpr size_t max_rule_bytes = max_task_bytes + 4 * max_chunk_bytes; // chunks are escaped in JSON

std::string rule_path(const std::string& name) { return "/rules/" + percent_encode(name); }

table::cell rule_state_of(const json::value& rule) {
  if (!is_true(rule, "enabled"))
    return {"off", colour::dim};
  if (!text_of(rule, "error").empty())
    return {"error", colour::red};
  if (count_of(rule, "lost_events") > 0)
    return {"lost events", colour::red};
  return {text_of(rule, "holds_since").empty() ? "on" : "met", colour::green};
}

exit_code list_rules(const command_context& context) {
  const auto reply = context.client().request("GET", "/rules");
  return answer(context, reply, [&](const json::value& content) {
    table result{{{"RULE"},
                  {"STATE", false, true},
                  {"FIRED", true, true, 1},
                  {"TASKS", true, true, 2},
                  {"LAST FIRED", false, true},
                  {"DESCRIPTION OR ERROR"}}};
    for (const auto& rule : list_of(content, "rules")) {
      const auto error = text_of(rule, "error");
      result.add({text_of(rule, "name"),
                  rule_state_of(rule),
                  format_count(count_of(rule, "fired")),
                  format_count(count_of(rule, "created")),
                  short_time(text_of(rule, "fired_at")),
                  {error.empty() ? text_of(rule, "description") : error, error.empty() ? colour::plain : colour::red}});
    }
    if (result.empty())
      context.console.out << "no rules\n";
    else
      result.print(context.console);
  });
}

// A text of several lines, each made printable.
void print_text(const console& console, const char* title, std::string_view text) {
  if (text.empty())
    return;
  console.out << paint(console, colour::bold, title) << '\n';
  while (!text.empty()) {
    const auto end = std::min(text.find('\n'), text.size());
    console.out << "  " << printable(text.substr(0, end)) << '\n';
    text.remove_prefix(std::min(end + 1, text.size()));
  }
}

std::string duration_of(const json::value& rule, std::string_view field) {
  const auto seconds = number_of(rule, field).value_or(0);
  return seconds > 0 ? format_duration(seconds) : "";
}

void print_rule(const console& console, const json::value& rule) {
  const auto state = rule_state_of(rule);
  fact_list facts;
  facts.add("rule", text_of(rule, "name"));
  facts.add("description", text_of(rule, "description"));
  facts.add("state", state.text, state.shade);
  facts.add("error", text_of(rule, "error"), colour::red);
  facts.add("failed", short_time(text_of(rule, "failed_at")));
  facts.add("built in", is_true(rule, "built_in") ? "yes: it can be disabled but not deleted" : "");
  facts.add("for", duration_of(rule, "for"));
  facts.add("cooldown", duration_of(rule, "cooldown"));
  facts.add("evaluated on", joined_field(rule, "on"));
  if (const auto waiting = count_of(rule, "waiting_events"); waiting > 0)
    facts.add("waiting events", format_count(waiting), colour::yellow);
  if (const auto lost = count_of(rule, "lost_events"); lost > 0)
    facts.add("lost events", format_count(lost), colour::red);
  facts.add("evaluated", short_time(text_of(rule, "judged_at")));
  facts.add("met since", short_time(text_of(rule, "holds_since")));
  facts.add("fired", format_count(count_of(rule, "fired")) + " times");
  facts.add("last fired", short_time(text_of(rule, "fired_at")));
  facts.add("tasks created", format_count(count_of(rule, "created")));
  facts.add("newest tasks", joined_field(rule, "tasks"));
  facts.print(console);
  print_text(console, "condition", text_of(rule, "condition"));
  print_text(console, "make", text_of(rule, "make"));
  if (const auto* task = find_field(rule, "task"); task != nullptr && task->is_object())
    print_text(console, "task", pretty(*task));
}

exit_code show_rule(const command_context& context, const std::string& name) {
  const auto reply = context.client().request("GET", rule_path(name));
  return answer(context, reply, [&](const json::value& rule) { print_rule(context.console, rule); });
}

exit_code put_rule(const command_context& context, const std::string& name, const json::object& body) {
  const auto reply = context.client().request("PUT", rule_path(name), json_of(body));
  return answer(context, reply, [&](const json::value& rule) {
    const auto state = rule_state_of(rule);
    context.console.out << printable(name) << "  " << paint(context.console, state.shade, state.text) << '\n';
  });
}

exit_code enable_rule(const command_context& context, const std::string& name) {
  return put_rule(context, name, {{"enabled", true}});
}

exit_code disable_rule(const command_context& context, const std::string& name) {
  return put_rule(context, name, {{"enabled", false}});
}

exit_code remove_rule(const command_context& context, const std::string& name) {
  const auto reply = context.client().request("DELETE", rule_path(name));
  return answer(context, reply, [&](const json::value&) { context.console.out << printable(name) << "  deleted\n"; });
}

exit_code set_rule(const command_context& context, const std::string& name, const json::object& body) {
  if (body.empty())
    throw usage_failure("rules set: pass --file, or an option to change, such as --cooldown 10m");
  return put_rule(context, name, body);
}

// The exit code is `failed` when a chunk could not be run.
exit_code test_rule(const command_context& context, const std::string& name, const json::object& body,
                    const json::object& query) {
  if (name.empty() && body.empty())
    throw usage_failure("rules test: name a stored rule, or define one with --file, or with --condition and --make");
  const auto path =
    (name.empty() ? "/rules" : rule_path(name)) + (query.empty() ? "/test" : "/test?") + query_text(query);
  const auto reply = context.client().request("POST", path, body.empty() ? std::string{} : json_of(body));
  const auto trial = content_of(reply);
  const auto error = text_of(trial, "error");
  answer(context, reply, [&](const json::value&) {
    const auto& tasks = list_of(trial, "tasks");
    fact_list facts;
    facts.add("condition", is_true(trial, "holds") ? "met" : "not met");
    facts.add("would fire", is_true(trial, "would_fire") ? "yes" : "no");
    facts.add("why", text_of(trial, "why"));
    facts.add("error", error, colour::red);
    facts.add("tasks", format_count(tasks.size()));
    facts.print(context.console);
    for (const auto& task : tasks)
      print_text(context.console, "task", pretty(task));
    std::string printed;
    for (const auto& line : list_of(trial, "printed"))
      printed += text_of(line) + "\n";
    print_text(context.console, "printed", printed);
  });
  return error.empty() ? exit_code::good : exit_code::failed;
}

body_flags add_rule_options(CLI::App* command, const command_context& context) {
  body_flags rule{command, context};
  rule.object_file("--file", "", "The rule as JSON, in the format of PUT /rules; other options override it",
                   max_rule_bytes, R"({"condition": "...", "make": "..."})");
  rule.text("--description", "description", "Free-text description");
  rule.source("--condition", "condition", "Lua expression, or script that returns true or false", max_chunk_bytes);
  auto* make = rule.source("--make", "make", "Lua script that returns a task or a list of tasks", max_chunk_bytes);
  rule
    .object_file("--task", "task", "The task as JSON, instead of --make", max_task_bytes,
                 R"({"name": "check", "task_type": "system_health"})")
    ->excludes(make);
  rule.duration("--for", "for", "How long the condition must be true [0s]");
  rule.duration("--cooldown", "cooldown", "Minimum time between firings [0s]");
  rule.comma_list("--on", "on", "Evaluate the rule only for this kind of event; repeatable")
    ->check(each_is_member(texts_of(event_kind_names)));
  return rule;
}

void add_set_rule_command(CLI::App* rules, command_context& context) {
  auto* set = rules->add_subcommand("set", "Create or replace a rule; without --make or --task, update it");
  const auto name = required_argument(set, "NAME", "Rule name");
  auto rule = add_rule_options(set, context);
  rule.sets("--disabled", "enabled", "Keep the rule disabled until `rules enable`", false);
  set->footer("Examples:\n"
              "  echo '{\"name\": \"check\", \"task_type\": \"system_health\"}' |\n"
              "    overwatch rules set failures --condition \"stats.failed_last_minute > 10\" --task - --cooldown 10m\n"
              "  overwatch rules set failures --on task_failed \\\n"
              "    --make 'return {name = \"check\", task_type = \"system_health\"}'\n"
              "  overwatch rules set failures --cooldown 1h");
  runs(set, context, [=, &context] { return set_rule(context, *name, rule.read()); });
}

void add_test_command(CLI::App* rules, command_context& context) {
  auto name = std::make_shared<std::string>();
  auto* test = rules->add_subcommand("test", "Evaluate a rule without creating tasks; exit code 1 if a script fails");
  test->add_option("NAME", *name,
                   "Stored rule to test, with any options as overrides; if omitted, the options define the rule");
  const auto rule = add_rule_options(test, context);
  body_flags query{test, context};
  query.text("--event-of", "task", "Test a rule that has --on with this task's event [the newest event]", "ID");
  test->footer("Examples:\n"
               "  overwatch rules test failures\n"
               "  overwatch rules test --condition @failures.lua --make @tasks.lua");
  runs(test, context, [=, &context] { return test_rule(context, *name, rule.read(), query.read()); });
}

} // namespace

void add_rule_commands(CLI::App& app, command_context& context) {
  const auto list = [&context] { return list_rules(context); };
  auto* rules =
    add_group(app, context, "rules", "Manage rules, the conditions that create tasks (default: list)", list);
  rules->footer("Examples:\n"
                "  overwatch rules\n"
                "  overwatch rules test failures\n"
                "  overwatch rules disable failures");
  auto* all = rules->add_subcommand("list", "List rules");
  all->footer("Example:\n  overwatch rules list");
  runs(all, context, list);
  const named_commands by_name{rules, context, "Rule name", "failures"};
  by_name.add("show", "Show a rule's details and scripts", show_rule);
  add_set_rule_command(rules, context);
  by_name.add("delete", "Delete a rule; its tasks are kept", remove_rule);
  by_name.add("enable", "Enable a rule", enable_rule);
  by_name.add("disable", "Disable a rule", disable_rule);
  add_test_command(rules, context);
}

} // namespace overwatch::cli
