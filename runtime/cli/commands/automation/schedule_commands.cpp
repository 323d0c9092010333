#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/automation/schedule_changes.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "messages/schedule.hpp"
#include "runtime/cli/render/field_text.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/client/short_ids.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/commands/tasks/task_options.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/cli/views/receiver_view.hpp"
#include "config/text/json.hpp"

#include <boost/json.hpp>
#include <algorithm>
#include <memory>
#include <ostream>

/// `overwatch schedules ...`
namespace overwatch::cli {

namespace {

namespace json = boost::json;

constexpr uint32_t most_shown_slots = 100; // the node's own limit
constexpr size_t max_template_bytes = 2 * task_limits::payload_bytes;

std::string schedule_path(const std::string& name) { return "/schedules/" + percent_encode(name); }

std::string when_of(const json::value& schedule) {
  const auto interval = number_of(schedule, "interval");
  return interval ? "every " + format_duration(*interval) : text_of(schedule, "cron");
}

table::cell next_of(const json::value& schedule) {
  if (!text_of(schedule, "undeclared_since").empty())
    return {"undeclared", colour::yellow};
  if (is_true(schedule, "paused"))
    return {"paused", colour::yellow};
  if (text_of(schedule, "cron") == "@reboot")
    return {"boot"};
  const auto next = short_time(text_of(schedule, "next"));
  return next.empty() ? table::cell{"ended", colour::dim} : table::cell{next};
}

// How the run ended or, until then, what became of the slot.
table::cell outcome_of_slot(const json::value& slot) {
  const auto status = text_of(slot, "status");
  const auto word = status.empty() ? text_of(slot, "outcome") : status;
  return {word, word == "completed"                     ? colour::green
                : word == "failed" || word == "refused" ? colour::red
                : word == "submitted"                   ? colour::plain
                                                        : colour::yellow};
}

table::cell last_run_of(const json::value& schedule) {
  const auto* run = find_field(schedule, "last_run");
  if (run == nullptr || !run->is_object())
    return "";
  auto result = outcome_of_slot(*run);
  if (const auto duration = duration_field(*run, "duration"); !duration.empty())
    result.text += " in " + duration;
  return result;
}

exit_code list_schedules(const command_context& context) {
  const auto reply = context.client().request("GET", "/schedules");
  return answer(context, reply, [&](const json::value& content) {
    table result{{{"SCHEDULE"},
                  {"WHEN"},
                  {"TIME ZONE", false, false, 1},
                  {"NEXT", false, true},
                  {"LAST TASK", false, true, 2},
                  {"LAST RUN"}}};
    const auto& schedules = list_of(content, "schedules");
    const auto tasks = shown_ids(context.console, texts_of(schedules, "last_task"));
    for (size_t i = 0; i < schedules.size(); ++i)
      result.add({text_of(schedules[i], "name"), when_of(schedules[i]), text_of(schedules[i], "time_zone"),
                  next_of(schedules[i]), tasks[i], last_run_of(schedules[i])});
    if (result.empty())
      context.console.out << "no schedules\n";
    else
      result.print(context.console);
  });
}

std::string note_of_slot(const json::value& slot) {
  const auto count = count_of(slot, "count");
  auto note = text_of(slot, "note") + text_of(slot, "error");
  if (count > 1)
    note = std::to_string(count) + " runs" + (note.empty() ? "" : ", " + note);
  if (is_true(slot, "by_hand"))
    note = "manual" + (note.empty() ? "" : ", " + note);
  return note;
}

void print_history(const console& console, const json::value& schedule) {
  table result{
    {{"SLOT", false, true}, {"OUTCOME", false, true}, {"DURATION", true, true}, {"TASK", false, true}, {"NOTE"}}};
  const auto& slots = list_of(schedule, "history");
  const auto tasks = shown_ids(console, texts_of(slots, "task"));
  for (size_t i = 0; i < slots.size(); ++i) {
    const auto& slot = slots[i];
    result.add({short_time(text_of(slot, "time")), outcome_of_slot(slot), duration_field(slot, "duration"), tasks[i],
                note_of_slot(slot)});
  }
  if (result.empty())
    return;
  console.out << '\n';
  result.print(console);
}

void print_schedule(const console& console, const json::value& schedule) {
  const auto next = next_of(schedule);
  const auto queued = list_of(schedule, "queued").size();
  fact_list facts;
  facts.add("schedule", text_of(schedule, "name"));
  facts.add("description", text_of(schedule, "description"));
  facts.add("when", when_of(schedule));
  facts.add("time zone", text_of(schedule, "time_zone"));
  facts.add("next", next.text, next.shade);
  facts.add("notifies", notified_text(schedule));
  facts.add("missed runs", text_of(schedule, "missed"));
  facts.add("overlap", text_of(schedule, "overlap"));
  facts.add("runs on", is_true(schedule, "each_node") ? "every node with the labels of its task" : "");
  facts.add("home", text_of(schedule, "home"));
  facts.add("starts", short_time(text_of(schedule, "starts_at")));
  facts.add("ends", short_time(text_of(schedule, "ends_at")));
  facts.add("queued runs", queued == 0 ? "" : std::to_string(queued));
  facts.add("last task", text_of(schedule, "last_task"));
  facts.add("created", short_time(text_of(schedule, "created_at")));
  if (const auto* task = find_field(schedule, "task"); task != nullptr)
    facts.add("task", text_of(*task));
  facts.print(console);
  print_history(console, schedule);
}

exit_code show_schedule(const command_context& context, const std::string& name) {
  const auto reply = context.client().request("GET", schedule_path(name));
  return answer(context, reply, [&](const json::value& schedule) { print_schedule(context.console, schedule); });
}

// A node's row has its newest entry that is more than a submitted run.
void print_nodes(const console& console, const json::array& nodes) {
  table result{
    {{"NODE", false, true}, {"SLOT", false, true}, {"OUTCOME", false, true}, {"DURATION", true, true}, {"NOTE"}}};
  for (const auto& node : nodes) {
    const auto& slots = list_of(node, "history");
    if (slots.empty())
      continue;
    const auto* found =
      std::find_if(slots.begin(), slots.end(), [](const auto& x) { return outcome_of_slot(x).text != "submitted"; });
    const auto& slot = found == slots.end() ? slots.front() : *found;
    result.add({text_of(node, "node"), short_time(text_of(slot, "time")), outcome_of_slot(slot),
                duration_field(slot, "duration"), note_of_slot(slot)});
  }
  if (result.empty())
    console.out << "no runs by node: the schedule has not run yet, or runs neither on each node nor on an edge node\n";
  else
    result.print(console);
}

exit_code show_nodes(const command_context& context, const std::string& name, const std::string& node) {
  const auto path = schedule_path(name) + "/nodes" + (node.empty() ? "" : "?node=" + percent_encode(node));
  return answer(context, context.client().request("GET", path), [&](const json::value& content) {
    const auto& nodes = list_of(content, "nodes");
    if (node.empty()) {
      print_nodes(context.console, nodes);
      return;
    }
    context.console.out << printable(name) << (nodes.empty() ? " has no runs on " : " on ") << printable(node) << '\n';
    if (!nodes.empty())
      print_history(context.console, nodes.front());
  });
}

exit_code remove_schedule(const command_context& context, const std::string& name) {
  const auto reply = context.client().request("DELETE", schedule_path(name));
  return answer(context, reply, [&](const json::value&) { context.console.out << printable(name) << "  deleted\n"; });
}

void print_next(const console& console, const std::string& name, const json::value& schedule) {
  const auto next = next_of(schedule);
  console.out << printable(name) << "  " << (next.shade == colour::yellow ? "" : "next ")
              << paint(console, next.shade, printable(next.text)) << '\n';
}

void print_saved(const console& console, const std::string& name, const json::value& schedule) {
  print_next(console, name, schedule);
  print_notified(console, schedule);
}

exit_code control_schedule(const command_context& context, const std::string& name, const char* action) {
  const auto reply = context.client().request("POST", schedule_path(name) + "/" + action, "{}");
  return answer(context, reply, [&](const json::value& schedule) { print_next(context.console, name, schedule); });
}

exit_code pause_schedule(const command_context& context, const std::string& name) {
  return control_schedule(context, name, "pause");
}

exit_code resume_schedule(const command_context& context, const std::string& name) {
  return control_schedule(context, name, "resume");
}

// The exit code is `failed` when no task came of it.
exit_code run_schedule(const command_context& context, const std::string& name) {
  const auto reply = context.client().request("POST", schedule_path(name) + "/run", "{}");
  const auto schedule = content_of(reply);
  const auto& history = list_of(schedule, "history");
  const auto outcome = history.empty() ? std::string{} : text_of(history.front(), "outcome");
  answer(context, reply, [&](const json::value&) {
    if (history.empty())
      return;
    const auto task = text_of(history.front(), "task");
    const auto note = text_of(history.front(), "note");
    context.console.out << (task.empty() ? printable(name) : "task " + printable(task)) << "  " << printable(outcome)
                        << (note.empty() ? "" : ": " + printable(note)) << '\n';
  });
  return outcome == "refused" ? exit_code::failed : exit_code::good;
}

exit_code show_slots(const command_context& context, const std::string& name, const json::object& query) {
  const auto path = schedule_path(name) + "/next?" + query_text(query);
  return answer(context, context.client().request("GET", path), [&](const json::value& content) {
    for (const auto& slot : list_of(content, "slots"))
      context.console.out << printable(short_time(text_of(slot))) << '\n';
    if (list_of(content, "slots").empty())
      context.console.out << "no upcoming runs: the schedule has ended\n";
  });
}

// The default name of the task is the schedule's. It is added last, so that it counts as dropping another name.
exit_code set_schedule(const command_context& context, const std::string& name, json::object body) {
  if (body.contains("cron") == body.contains("interval"))
    throw usage_failure("schedules set: pass exactly one of --cron and --every");
  const auto client = context.client();
  const auto before = client.send("GET", schedule_path(name));
  const auto stored = before.good() ? content_of(before) : json::value{};
  auto& task = body["task"].get_object();
  if (const auto* old = find_field(stored, "task"); old != nullptr && text_of(*old, "name") == name)
    task.emplace("name", name);
  const auto dropped = dropped_settings(stored, body);
  task.emplace("name", name);
  const auto reply = client.request("PUT", schedule_path(name), json_of(body));
  if (!dropped.empty()) {
    context.console.err << "warning: `schedules set` replaced " << printable(name) << " and dropped these settings:\n";
    for (const auto& setting : dropped)
      context.console.err << "  " << printable(setting) << '\n';
    context.console.err << "`overwatch schedules update` changes only the settings that you name\n";
  }
  return answer(context, reply, [&](const json::value& schedule) { print_saved(context.console, name, schedule); });
}

// The write is conditional, so that it cannot undo a concurrent change.
exit_code update_schedule(const command_context& context, const std::string& name, const body_flags& flags) {
  auto changes = flags.read();
  if (changes.contains("cron") && changes.contains("interval"))
    throw usage_failure("schedules update: pass at most one of --cron and --every");
  auto& task = changes["task"].get_object();
  if (task.contains("concurrency") && flags.command()->count("--concurrency-limit") == 0)
    object_at(task, "concurrency").erase("limit"); // the stored one stays
  if (changes.size() == 1 && task.empty())
    throw usage_failure("schedules update: name at least one setting, such as --cron");
  const auto client = context.client();
  auto before = client.request("GET", schedule_path(name));
  const auto condition = "If-Match: " + before.headers["etag"];
  const auto reply = client.send("PUT", schedule_path(name), json_of(updated_schedule(content_of(before), changes)), {},
                                 rest_client::json_type, condition.c_str());
  if (!reply.good())
    throw failure_of(reply);
  return answer(context, reply, [&](const json::value& schedule) { print_saved(context.console, name, schedule); });
}

body_flags add_schedule_options(CLI::App* command, const command_context& context) {
  body_flags schedule{command, context};
  schedule.text("--cron", "cron", "Five fields (minute hour day month weekday), or six that begin with seconds",
                "FIELDS");
  schedule.duration("--every", "interval", "Interval between runs, at least 1s; replaces --cron");
  schedule.text("--time-zone", "time_zone", "Time zone of --cron [UTC]", "ZONE");
  schedule.choice("--missed", "missed", "Policy for runs missed during downtime [once]", missed_policy_names);
  schedule.choice("--overlap", "overlap", "Policy while the previous run is unfinished [skip]", overlap_policy_names);
  schedule.time("--starts", "starts_at", "Earliest run");
  schedule.time("--ends", "ends_at", "No run at or after this time");
  schedule.text("--description", "description", "Description");
  schedule.sets("--paused", "paused", "Pause it");
  schedule.object_file("--task", "task", "The task as JSON for POST /tasks; the options below override its fields",
                       max_template_bytes, R"({"name": "backup", "task_type": "noop"})");
  body_flags task{command, context};
  task.text("--task-name", "name", "Name of its tasks [the schedule's]");
  auto* each_node =
    schedule.sets("--each-node", "each_node", "Run on every server and edge node that has the labels of --label");
  add_task_options(task);
  each_node->excludes("--node");
  schedule.then([task](json::object& body) {
    auto& from_file = object_at(body, "task");
    for (const auto& [field, value] : task.read())
      from_file[field] = value;
  });
  return schedule;
}

void add_update_schedule_command(CLI::App* schedules, command_context& context) {
  auto* update = schedules->add_subcommand("update", "Change the named settings of a schedule and keep the others");
  const auto name = required_argument(update, "NAME", "Schedule name");
  const auto flags = add_schedule_options(update, context);
  update->footer(
    "The defaults in brackets do not apply. A payload or a list is replaced as a whole. To remove a setting, use\n"
    "`schedules set`.\n\n"
    "Example:\n  overwatch schedules update nightly --cron \"0 4 * * *\"");
  runs(update, context, [=, &context] { return update_schedule(context, *name, flags); });
}

void add_set_schedule_command(CLI::App* schedules, command_context& context) {
  auto* set = schedules->add_subcommand("set", "Create or replace a schedule");
  const auto name = required_argument(set, "NAME", "Schedule name");
  const auto flags = add_schedule_options(set, context);
  set->footer("A run that fails, is missed or overruns raises an alert; --tag no-alert turns that off.\n\n"
              "Examples:\n"
              "  overwatch schedules set nightly --cron \"0 3 * * mon-fri\" --time-zone Europe/Berlin \\\n"
              "    --payload '{\"command\": \"hello\"}' --overlap queue\n"
              "  overwatch schedules set pulse --every 5m --type system_health\n"
              "  overwatch schedules set checkup --every 1h --each-node --label role=web --type system_health\n"
              "  echo '{\"name\": \"report\", \"task_type\": \"noop\"}' |\n"
              "    overwatch schedules set report --cron \"0 8 1 * *\" --task -");
  runs(set, context, [=, &context] { return set_schedule(context, *name, flags.read()); });
}

void add_schedule_nodes_command(CLI::App* schedules, command_context& context) {
  auto names = std::make_shared<std::pair<std::string, std::string>>();
  auto* nodes = schedules->add_subcommand("nodes", "Show the latest run on each node, or the history on one");
  nodes->add_option("NAME", names->first, "Schedule name")->required();
  nodes->add_option("NODE", names->second, "Node name");
  nodes->footer("Examples:\n  overwatch schedules nodes checkup\n  overwatch schedules nodes checkup web-1");
  runs(nodes, context, [&context, names] { return show_nodes(context, names->first, names->second); });
}

void add_next_command(CLI::App* schedules, command_context& context) {
  auto* next = schedules->add_subcommand("next", "List the next run times");
  const auto name = required_argument(next, "NAME", "Schedule name");
  body_flags query{next, context};
  query.count("--count", "count", "Number of run times", 10, most_shown_slots);
  next->footer("Example:\n  overwatch schedules next nightly --count 3");
  runs(next, context, [=, &context] { return show_slots(context, *name, query.read()); });
}

} // namespace

void add_schedule_commands(CLI::App& app, command_context& context) {
  const auto list = [&context] { return list_schedules(context); };
  auto* schedules = add_group(app, context, "schedules", "Manage schedules (default: list)", list);
  schedules->footer("Examples:\n"
                    "  overwatch schedules set pulse --every 5m --type system_health\n"
                    "  overwatch schedules next pulse\n"
                    "  overwatch schedules");
  auto* all = schedules->add_subcommand("list", "List schedules");
  all->footer("Example:\n  overwatch schedules list");
  runs(all, context, list);
  const named_commands by_name{schedules, context, "Schedule name", "nightly"};
  by_name.add("show", "Show a schedule and its latest runs", show_schedule);
  add_set_schedule_command(schedules, context);
  add_update_schedule_command(schedules, context);
  by_name.add("delete", "Delete a schedule; its tasks are kept", remove_schedule);
  by_name.add("pause", "Skip all runs until `resume`", pause_schedule);
  by_name.add("resume", "Resume a schedule; skipped runs are not repeated", resume_schedule);
  by_name.add("run", "Submit its task now; exits 1 if the task is rejected", run_schedule);
  add_next_command(schedules, context);
  add_schedule_nodes_command(schedules, context);
}

} // namespace overwatch::cli
