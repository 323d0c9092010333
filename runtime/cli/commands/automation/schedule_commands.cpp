#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/automation/schedule_changes.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "messages/schedule.hpp"
#include "runtime/cli/client/arguments.hpp"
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
  console.out << printable(name) << "  " << (is_true(schedule, "paused") ? "" : "next ")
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

exit_code show_slots(const command_context& context, const std::string& name, uint32_t count) {
  const auto path = schedule_path(name) + "/next?count=" + std::to_string(count);
  return answer(context, context.client().request("GET", path), [&](const json::value& content) {
    for (const auto& slot : list_of(content, "slots"))
      context.console.out << printable(short_time(text_of(slot))) << '\n';
    if (list_of(content, "slots").empty())
      context.console.out << "no upcoming runs: the schedule has ended\n";
  });
}

struct schedule_options {
  std::string name, cron, every, time_zone, missed, overlap, starts, ends, description, task_file, task_name;
  bool paused = false;
  bool each_node = false;
  task_options task;
};

// The file's task with what the options say.
json::object template_of(const schedule_options& options, std::istream& in) {
  json::object result;
  if (!options.task_file.empty())
    result = object_argument(read_text_source(options.task_file, "--task", max_template_bytes, in), "--task",
                             R"(, such as {"name": "backup", "task_type": "noop"})");
  auto given = task_of(options.task, in);
  given.erase("name");
  for (auto& field : given)
    result[field.key()] = std::move(field.value());
  if (!options.task_name.empty())
    result["name"] = options.task_name;
  return result;
}

json::object body_of(const schedule_options& options, std::istream& in) {
  json::object body;
  const auto add = [&](const char* field, const std::string& text) {
    if (!text.empty())
      body[field] = text;
  };
  add("cron", options.cron);
  if (!options.every.empty())
    body["interval"] = seconds_of(options.every, "--every");
  add("time_zone", options.time_zone);
  add("missed", options.missed);
  add("overlap", options.overlap);
  add("description", options.description);
  if (!options.starts.empty())
    body["starts_at"] = time_text(options.starts, "--starts");
  if (!options.ends.empty())
    body["ends_at"] = time_text(options.ends, "--ends");
  if (options.paused)
    body["paused"] = true;
  if (options.each_node)
    body["each_node"] = true;
  body["task"] = template_of(options, in);
  return body;
}

// The default name of the task is the schedule's. It is added last, so that it counts as dropping another name.
exit_code set_schedule(const command_context& context, const schedule_options& options) {
  if (options.cron.empty() == options.every.empty())
    throw usage_failure("schedules set: pass exactly one of --cron and --every");
  auto body = body_of(options, context.console.in);
  const auto client = context.client();
  const auto before = client.send("GET", schedule_path(options.name));
  const auto stored = before.good() ? content_of(before) : json::value{};
  auto& task = body["task"].get_object();
  if (const auto* old = find_field(stored, "task"); old != nullptr && text_of(*old, "name") == options.name)
    task.emplace("name", options.name);
  const auto dropped = dropped_settings(stored, body);
  task.emplace("name", options.name);
  const auto reply = client.request("PUT", schedule_path(options.name), json_of(body));
  if (!dropped.empty()) {
    context.console.err << "warning: `schedules set` replaced " << printable(options.name)
                        << " and dropped these settings:\n";
    for (const auto& setting : dropped)
      context.console.err << "  " << printable(setting) << '\n';
    context.console.err << "`overwatch schedules update` changes only the settings that you name\n";
  }
  return answer(context, reply,
                [&](const json::value& schedule) { print_saved(context.console, options.name, schedule); });
}

// The write is conditional, so that it cannot undo a concurrent change.
exit_code update_schedule(const command_context& context, const schedule_options& options, const CLI::App& command) {
  if (!options.cron.empty() && !options.every.empty())
    throw usage_failure("schedules update: pass at most one of --cron and --every");
  auto changes = body_of(options, context.console.in);
  auto& task = changes["task"].get_object();
  // `task_of` omits one default and supplies another.
  if (command.count("--max-attempts") > 0) {
    auto& retry = task["retry"];
    (retry.is_object() ? retry.get_object() : retry.emplace_object())["max_attempts"] = options.task.max_attempts;
  }
  if (!options.task.concurrency_key.empty() && !options.task.concurrency_limit)
    task["concurrency"].get_object().erase("limit");
  if (changes.size() == 1 && task.empty())
    throw usage_failure("schedules update: name at least one setting, such as --cron");
  const auto client = context.client();
  auto before = client.request("GET", schedule_path(options.name));
  const auto condition = "If-Match: " + before.headers["etag"];
  const auto reply =
    client.send("PUT", schedule_path(options.name), json_of(updated_schedule(content_of(before), changes)), {},
                rest_client::json_type, condition.c_str());
  if (!reply.good())
    throw failure_of(reply);
  return answer(context, reply,
                [&](const json::value& schedule) { print_saved(context.console, options.name, schedule); });
}

std::shared_ptr<schedule_options> add_schedule_options(CLI::App* set) {
  auto options = std::make_shared<schedule_options>();
  set->add_option("NAME", options->name, "Schedule name")->required();
  set
    ->add_option("--cron", options->cron, "Five fields (minute hour day month weekday), or six that begin with seconds")
    ->type_name("FIELDS");
  set->add_option("--every", options->every, "Interval between runs, at least 1s; replaces --cron")
    ->type_name("DURATION");
  set->add_option("--time-zone", options->time_zone, "Time zone of --cron [UTC]")->type_name("ZONE");
  set->add_option("--missed", options->missed, "Policy for runs missed during downtime [once]")
    ->check(CLI::IsMember(texts_of(missed_policy_names)));
  set->add_option("--overlap", options->overlap, "Policy while the previous run is unfinished [skip]")
    ->check(CLI::IsMember(texts_of(overlap_policy_names)));
  set->add_option("--starts", options->starts, "Earliest run")->type_name("TIME|+DURATION");
  set->add_option("--ends", options->ends, "No run at or after this time")->type_name("TIME|+DURATION");
  set->add_option("--description", options->description, "Description")->type_name("TEXT");
  set->add_flag("--paused", options->paused, "Pause it");
  set
    ->add_option("--task", options->task_file,
                 "The task as JSON for POST /tasks; the options below override its fields")
    ->type_name("FILE|-");
  set->add_option("--task-name", options->task_name, "Name of its tasks [the schedule's]")->type_name("TEXT");
  auto* each_node = set->add_flag("--each-node", options->each_node,
                                  "Run on every server and edge node that has the labels of --label");
  add_task_options(set, options->task);
  each_node->excludes("--node");
  return options;
}

void add_update_schedule_command(CLI::App* schedules, command_context& context) {
  auto* update = schedules->add_subcommand("update", "Change the named settings of a schedule and keep the others");
  const auto options = add_schedule_options(update);
  update->footer(
    "The defaults in brackets do not apply. A payload or a list is replaced as a whole. To remove a setting, use\n"
    "`schedules set`.\n\n"
    "Example:\n  overwatch schedules update nightly --cron \"0 4 * * *\"");
  runs(update, context, [&context, options, update] { return update_schedule(context, *options, *update); });
}

void add_set_schedule_command(CLI::App* schedules, command_context& context) {
  auto* set = schedules->add_subcommand("set", "Create or replace a schedule");
  const auto options = add_schedule_options(set);
  set->footer("A run that fails, is missed or overruns raises an alert; --tag no-alert turns that off.\n\n"
              "Examples:\n"
              "  overwatch schedules set nightly --cron \"0 3 * * mon-fri\" --time-zone Europe/Berlin \\\n"
              "    --payload '{\"command\": \"hello\"}' --overlap queue\n"
              "  overwatch schedules set pulse --every 5m --type system_health\n"
              "  overwatch schedules set checkup --every 1h --each-node --label role=web --type system_health\n"
              "  echo '{\"name\": \"report\", \"task_type\": \"noop\"}' |\n"
              "    overwatch schedules set report --cron \"0 8 1 * *\" --task -");
  runs(set, context, [&context, options] { return set_schedule(context, *options); });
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
  struct next_options {
    std::string name;
    uint32_t count = 10;
  };
  auto options = std::make_shared<next_options>();
  auto* next = schedules->add_subcommand("next", "List the next run times");
  next->add_option("NAME", options->name, "Schedule name")->required();
  next->add_option("--count", options->count, "Number of run times")
    ->check(CLI::Range(1U, most_shown_slots))
    ->capture_default_str();
  next->footer("Example:\n  overwatch schedules next nightly --count 3");
  runs(next, context, [&context, options] { return show_slots(context, options->name, options->count); });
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
