#include "runtime/cli/commands/tasks/task_options.hpp"

#include "config/text/bounded_json.hpp"
#include "config/text/digits.hpp"
#include "messages/flow_control.hpp"
#include "messages/task.hpp"
#include "messages/task_fields.hpp"
#include "runtime/cli/commands/tasks/step_sends.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <algorithm>
#include <boost/json.hpp>
#include <limits>

namespace overwatch::cli {

namespace {

namespace json = boost::json;

void add_context_entry(json::object& task, const std::string& text) {
  const auto pair = parse_pair(text);
  if (!pair)
    throw usage_failure("--context: '" + printable(text) + "' is not KEY=VALUE");
  object_at(task, "context")[pair->first] = pair->second;
}

// `mail=10/1m`, or `mail=10` for each second.
json::object rate_value(const std::string& text, const char* flag) {
  constexpr const char* form = "KEY=LIMIT/DURATION, such as mail=10/1m";
  const auto [key, amount] = split_setting(text, flag, form);
  const auto slash = amount.find('/');
  const auto count = amount.substr(0, slash);
  const auto limit = strings::parse_number<uint32_t>(count).value_or(0);
  if (limit == 0 || limit > task_limits::max_rate)
    throw usage_failure("--rate: '" + printable(count) + "' is not an integer from 1 to " +
                        std::to_string(task_limits::max_rate) + " in " + form);
  json::object result{{"key", key}, {"limit", limit}};
  if (slash != std::string::npos)
    result["per"] = seconds_of(amount.substr(slash + 1), flag);
  return result;
}

json::object cache_value(const std::string& text, const char* flag) {
  const auto [key, ttl] = split_setting(text, flag, "KEY=DURATION, such as report:7=1h");
  return {{"key", key}, {"ttl", seconds_of(ttl, flag)}};
}

void complete_concurrency(json::object& task) {
  auto* concurrency = task.if_contains("concurrency");
  if (concurrency == nullptr)
    return;
  if (find_field(*concurrency, "key") == nullptr)
    throw usage_failure("--concurrency-limit: requires --concurrency-key");
  concurrency->get_object().emplace("limit", 1);
}

// The data is still text, from which the default id is derived.
void complete_signal(json::object& task) {
  auto* signal = task.if_contains("signal");
  if (signal == nullptr)
    return;
  const auto text = text_of(*signal, "data");
  const auto* key = task.if_contains("unique_key");
  const auto name = (key != nullptr ? text_of(*key) : "") + '/' + text_of(*signal, "name");
  signal->get_object().emplace("message_id", message_id_of_send({{}, name, text}));
  if (auto* data = signal->get_object().if_contains("data"))
    if (const auto error = parse_bounded_json(text, {}, *data, user_data::whole))
      throw usage_failure("--signal-data: " + error->message +
                          R"(; JSON is expected, such as '{"ok": true}' or '"text"')");
}

void add_label_options(body_flags& task) {
  task.text("--type", "task_type", "Task type, which selects the handler; `overwatch pools` lists them [user_task]");
  task.value("--priority", "priority", "Priority, by name or as 0 to 4; critical tasks run before all others [normal]",
             completable_priorities(), priority_value);
  add_payload_option(task, "JSON object for the handler; @FILE reads a file, - reads standard input");
  task.text("--subsystem", "subsystem", "Label for routing and filtering [core]");
  task.list("--tag", "tags", "Label for filtering; repeatable");
  task.apply_each("--context", "Entry added to every log line, such as user_id or a trace id; repeatable", "KEY=VALUE",
                  add_context_entry);
  task.text("--assigned-to", "assigned_to", "Assignee");
}

void add_extension_option(body_flags& task, const task_field& row) {
  auto flag = "--" + std::string{row.name};
  std::replace(flag.begin(), flag.end(), '_', '-');
  const std::string meaning{row.summary.substr(0, row.summary.rfind('.'))};
  if (row.type == field_type::boolean)
    task.sets(flag, row.name, meaning);
  else if (row.type == field_type::duration)
    task.duration(flag, row.name, meaning);
  else if (row.type == field_type::choice)
    task.choice(flag, row.name, meaning + " [" + std::string{row.choices.at(static_cast<size_t>(row.usual))} + ']',
                row.choices);
  else
    task.text(flag, row.name, meaning);
}

void add_attempt_options(body_flags& task) {
  task.duration("--timeout", "timeout",
                "Timeout per attempt [30m]; to set the global --timeout, put it before the command");
  task.number<uint32_t>("--max-attempts", "retry.max_attempts", "Maximum number of attempts for a failing task")
    ->check(CLI::Range(1U, task_limits::max_attempts))
    ->default_str("1");
  task.apply("--backoff", "Delay between attempts: fixed:1s, exponential:1s:10m [fixed:1s]", "KIND[:DELAY[:LONGEST]]",
             [](json::object& body, const std::string& text) { add_backoff(object_at(body, "retry"), text); });
  for (const auto& row : plain_options())
    if (row.number != 0)
      add_extension_option(task, row);
}

void add_gate_options(body_flags& task) {
  task.list("--gate", "required_gates", "Gate that must be open for the task to start; repeatable", "NAME");
  task.choice("--on-closed-gate", "on_closed_gate", "What to do if a gate is closed [fail]", gate_policy_names);
  task.sets("--cancel-on-gate-close", "cancel_on_gate_close",
            "Cancel the task if one of its gates closes while it runs");
}

void add_limit_options(body_flags& task) {
  const CLI::Range share{0.0, 1.0};
  task.number<double>("--cpu", "resources.cpu", "Share of the node's cores to reserve")->check(share);
  task.number<uint32_t>("--memory-mb", "resources.memory_mb", "Memory to reserve, in MiB")
    ->type_name("MIB")
    ->check(CLI::Range(0U, std::numeric_limits<uint32_t>::max()).description(""));
  task.number<double>("--io", "resources.io", "Share of the node's I/O capacity to reserve")->check(share);
  task.list("--exclusive", "resources.exclusive", "Name of a lock that one task holds at a time; repeatable", "NAME");
  task.text("--concurrency-key", "concurrency.key", "Limit how many tasks with this key run at once", "KEY");
  task
    .number<uint32_t>("--concurrency-limit", "concurrency.limit",
                      "Maximum number of running tasks with the concurrency key [1]")
    ->type_name("N")
    ->check(CLI::Range(1U, std::numeric_limits<uint32_t>::max()).description(""));
  task.then(complete_concurrency);
  task.value("--rate", "rate", "Rate limit on starts of tasks with this key, such as mail=10/1m", "KEY=LIMIT/DURATION",
             rate_value);
  task.text("--fairness-key", "fairness_key", "Share slots fairly between keys within a priority, such as user:17",
            "KEY");
  task.text("--node", "placement.node", "Run only on this node", "NAME");
  task.labels("placement.labels", "Run only on nodes with this label; repeatable");
  task.value("--cache", "cache",
             "Complete immediately with the result of an earlier task with this key, if within the given age",
             "KEY=DURATION", cache_value);
}

void add_snapshot_options(body_flags& task) {
  task.list("--snapshot-key", "snapshot.keys", "Restore the KV keys with this prefix if the task fails; repeatable",
            "PREFIX");
  task.list("--snapshot-file", "snapshot.files",
            "Restore this file or directory on the node if the task fails; repeatable", "FILE");
  task.duration("--keep-snapshot", "keep_snapshot",
                "Keep the snapshot this long after completion, for `overwatch rollback`");
}

} // namespace

void add_payload_option(body_flags& task, const char* meaning) {
  task.value("--payload", "payload", meaning, "JSON|@FILE|-", [&in = task.standard_input()](const auto& x, auto flag) {
    return object_argument(text_argument(x, flag, task_limits::payload_bytes, in), flag,
                           R"(, such as '{"command": "hello"}', @FILE or - for standard input)");
  });
}

// `exponential:2s:5m`: the kind, the first delay, the longest delay.
void add_backoff(json::object& retry, const std::string& text) {
  std::vector<std::string> parts{""};
  for (const char c : text)
    if (c == ':')
      parts.emplace_back();
    else
      parts.back() += c;
  if (parts.size() > 3 || !parse_name<backoff_kind>(backoff_kind_names, parts[0]))
    throw usage_failure("--backoff: '" + printable(text) + "' is not fixed[:DELAY] or exponential[:DELAY[:LONGEST]]");
  retry["backoff"] = parts[0];
  if (parts.size() > 1)
    retry["base"] = seconds_of(parts[1], "--backoff");
  if (parts.size() > 2)
    retry["max"] = seconds_of(parts[2], "--backoff");
}

void add_task_options(body_flags& task) {
  const auto add_group = [&](const char* title, void (*add)(body_flags&)) {
    task.command()->option_defaults()->group(title);
    add(task);
  };
  add_group("Task", add_label_options);
  add_group("Attempts", add_attempt_options);
  add_group("Gates", add_gate_options);
  add_group("Resources and limits", add_limit_options);
  add_group("Rollback", add_snapshot_options);
  task.command()->option_defaults()->group("Options");
}

void add_single_task_options(body_flags& task) {
  task.text("--description", "description", "Free-text description");
  task.time("--at", "scheduled_at", R"(Earliest start time, such as "2026-12-20 10:00", or +5m from now)");
  task.time("--deadline", "deadline", "Fail the task if it has not finished by this time");
  task.list("--depends-on", "depends_on", "Task that must finish first; repeatable", "ID");
  task.choice("--on-dependency-failure", "on_dependency_failure", "What to do if a dependency fails [fail]",
              dependency_policy_names);
  task.text("--unique-key", "unique_key",
            "Deduplication key: while a task holds it, return that task instead of creating one");
  task.duration("--unique-for", "unique_for", "How long the unique key is held");
  task.choice("--on-conflict", "on_conflict", "What to do if another task holds the unique key [keep]",
              conflict_policy_names);
  task.duration("--max-delay", "max_delay", "How long replacements can postpone the start in total");
  auto* signal = task.text("--signal", "signal.name",
                           "Send this signal to the holder of the unique key, or else to the new task", "NAME");
  task.source("--signal-data", "signal.data", "The signal's data", task_limits::result_bytes)
    ->type_name("JSON|@FILE|-")
    ->needs(signal);
  task.text("--message-id", "signal.message_id", "Identifies the signal, so that a repeat has no effect", "ID")
    ->needs(signal);
  task.then(complete_signal);
}

} // namespace overwatch::cli
