#include "runtime/cli/commands/tasks/task_options.hpp"

#include "config/text/bounded_json.hpp"
#include "config/text/digits.hpp"
#include "messages/flow_control.hpp"
#include "messages/task.hpp"
#include "messages/task_fields.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/tasks/step_sends.hpp"
#include "runtime/cli/render/text.hpp"

#include <algorithm>
#include <boost/json.hpp>
#include <limits>

namespace overwatch::cli {

namespace {

namespace json = boost::json;

void add_label_options(CLI::App* command, task_options& options) {
  command->add_option("--type", options.type,
                      "Task type, which selects the handler; `overwatch pools` lists them [user_task]");
  command
    ->add_option("--priority", options.priority,
                 "Priority, by name or as 0 to 4; critical tasks run before all others [normal]")
    ->type_name(completable_priorities());
  command
    ->add_option("--payload", options.payload,
                 "JSON object for the handler; @FILE reads a file, - reads standard input")
    ->type_name("JSON|@FILE|-");
  command->add_option("--subsystem", options.subsystem, "Label for routing and filtering [core]");
  add_list_option(command, "--tag", options.tags, "Label for filtering; repeatable", "TEXT");
  add_list_option(command, "--context", options.context,
                  "Entry added to every log line, such as user_id or a trace id; repeatable", "KEY=VALUE");
  command->add_option("--assigned-to", options.assigned_to, "Assignee");
}

void add_extension_option(CLI::App* command, const task_field& row, json::object& given) {
  const std::string name{row.name};
  auto flag = "--" + name;
  std::replace(flag.begin(), flag.end(), '_', '-');
  std::string meaning{row.summary.substr(0, row.summary.rfind('.'))};
  if (row.type == field_type::boolean) {
    command->add_flag_callback(
      flag, [&given, name] { given[name] = true; }, meaning);
    return;
  }
  if (row.type == field_type::choice)
    meaning += " [" + std::string{row.choices.at(static_cast<size_t>(row.usual))} + ']';
  const auto take = [&given, &row, name, flag](const std::string& text) {
    given[name] = row.type == field_type::duration ? json::value(seconds_of(text, flag.c_str())) : json::value(text);
  };
  auto* option = command->add_option_function<std::string>(flag, take, meaning);
  if (row.type == field_type::choice)
    option->check(CLI::IsMember(std::vector<std::string>{row.choices.begin(), row.choices.end()}));
  else if (row.type == field_type::duration)
    option->type_name("DURATION");
}

void add_attempt_options(CLI::App* command, task_options& options) {
  command
    ->add_option("--timeout", options.timeout,
                 "Timeout per attempt [30m]; to set the global --timeout, put it before the command")
    ->type_name("DURATION");
  command->add_option("--max-attempts", options.max_attempts, "Maximum number of attempts for a failing task")
    ->check(CLI::Range(1U, task_limits::max_attempts))
    ->capture_default_str();
  command->add_option("--backoff", options.backoff, "Delay between attempts: fixed:1s, exponential:1s:10m [fixed:1s]")
    ->type_name("KIND[:DELAY[:LONGEST]]");
  for (const auto& row : plain_options())
    if (row.number != 0)
      add_extension_option(command, row, options.extensions);
}

void add_gate_options(CLI::App* command, task_options& options) {
  add_list_option(command, "--gate", options.gates, "Gate that must be open for the task to start; repeatable", "NAME");
  command->add_option("--on-closed-gate", options.on_closed_gate, "What to do if a gate is closed [fail]")
    ->check(CLI::IsMember(texts_of(gate_policy_names)));
  command->add_flag("--cancel-on-gate-close", options.cancel_on_gate_close,
                    "Cancel the task if one of its gates closes while it runs");
}

void add_limit_options(CLI::App* command, task_options& options) {
  command->add_option("--cpu", options.cpu, "Share of the node's cores to reserve")->check(CLI::Range(0.0, 1.0));
  command->add_option("--memory-mb", options.memory_mb, "Memory to reserve, in MiB")
    ->type_name("MIB")
    ->check(CLI::Range(0U, std::numeric_limits<uint32_t>::max()).description(""));
  command->add_option("--io", options.io, "Share of the node's I/O capacity to reserve")->check(CLI::Range(0.0, 1.0));
  add_list_option(command, "--exclusive", options.exclusive, "Name of a lock that one task holds at a time; repeatable",
                  "NAME");
  command->add_option("--concurrency-key", options.concurrency_key, "Limit how many tasks with this key run at once")
    ->type_name("KEY");
  command
    ->add_option("--concurrency-limit", options.concurrency_limit,
                 "Maximum number of running tasks with the concurrency key [1]")
    ->type_name("N")
    ->check(CLI::Range(1U, std::numeric_limits<uint32_t>::max()).description(""));
  command->add_option("--rate", options.rate, "Rate limit on starts of tasks with this key, such as mail=10/1m")
    ->type_name("KEY=LIMIT/DURATION");
  command
    ->add_option("--fairness-key", options.fairness_key,
                 "Share slots fairly between keys within a priority, such as user:17")
    ->type_name("KEY");
  command->add_option("--node", options.node, "Run only on this node")->type_name("NAME");
  add_list_option(command, "--label", options.labels, "Run only on nodes with this label; repeatable", "NAME=VALUE");
  command
    ->add_option("--cache", options.cache,
                 "Complete immediately with the result of an earlier task with this key, if within the given age")
    ->type_name("KEY=DURATION");
}

void add_snapshot_options(CLI::App* command, task_options& options) {
  add_list_option(command, "--snapshot-key", options.snapshot_keys,
                  "Restore the KV keys with this prefix if the task fails; repeatable", "PREFIX");
  add_list_option(command, "--snapshot-file", options.snapshot_files,
                  "Restore this file or directory on the node if the task fails; repeatable", "FILE");
  command
    ->add_option("--keep-snapshot", options.keep_snapshot,
                 "Keep the snapshot this long after completion, for `overwatch rollback`")
    ->type_name("DURATION");
}

// `exponential:2s:5m`: the kind, the first delay, the longest delay.
void add_retry(json::object& task, const task_options& options) {
  json::object retry;
  if (options.max_attempts != 1)
    retry["max_attempts"] = options.max_attempts;
  if (!options.backoff.empty())
    add_backoff(retry, options.backoff);
  if (!retry.empty())
    task["retry"] = std::move(retry);
}

void add_context(json::object& task, const task_options& options) {
  json::object context;
  for (const auto& text : options.context) {
    const auto pair = parse_pair(text);
    if (!pair)
      throw usage_failure("--context: '" + printable(text) + "' is not KEY=VALUE");
    context[pair->first] = pair->second;
  }
  if (!context.empty())
    task["context"] = std::move(context);
}

void add_resources(json::object& task, const task_options& options) {
  json::object resources;
  if (options.cpu)
    resources["cpu"] = *options.cpu;
  if (options.memory_mb)
    resources["memory_mb"] = *options.memory_mb;
  if (options.io)
    resources["io"] = *options.io;
  if (!options.exclusive.empty())
    resources["exclusive"] = to_array(options.exclusive);
  if (!resources.empty())
    task["resources"] = std::move(resources);
}

void add_placement(json::object& task, const task_options& options) {
  json::object placement;
  if (!options.node.empty())
    placement["node"] = options.node;
  if (!options.labels.empty())
    placement["labels"] = labels_argument(options.labels);
  if (!placement.empty())
    task["placement"] = std::move(placement);
}

// `mail=10/1m`, or `mail=10` for each second.
json::object rate_value(const std::string& text) {
  constexpr const char* form = "KEY=LIMIT/DURATION, such as mail=10/1m";
  const auto [key, amount] = split_setting(text, "--rate", form);
  const auto slash = amount.find('/');
  const auto count = amount.substr(0, slash);
  const auto limit = strings::parse_number<uint32_t>(count).value_or(0);
  if (limit == 0 || limit > task_limits::max_rate)
    throw usage_failure("--rate: '" + printable(count) + "' is not an integer from 1 to " +
                        std::to_string(task_limits::max_rate) + " in " + form);
  json::object result{{"key", key}, {"limit", limit}};
  if (slash != std::string::npos)
    result["per"] = seconds_of(amount.substr(slash + 1), "--rate");
  return result;
}

void add_limits(json::object& task, const task_options& options) {
  add_resources(task, options);
  add_placement(task, options);
  if (options.concurrency_limit && options.concurrency_key.empty())
    throw usage_failure("--concurrency-limit: requires --concurrency-key");
  if (!options.concurrency_key.empty())
    task["concurrency"] =
      json::object{{"key", options.concurrency_key}, {"limit", options.concurrency_limit.value_or(1)}};
  if (!options.rate.empty())
    task["rate"] = rate_value(options.rate);
  if (!options.cache.empty()) {
    const auto [key, ttl] = split_setting(options.cache, "--cache", "KEY=DURATION, such as report:7=1h");
    task["cache"] = json::object{{"key", key}, {"ttl", seconds_of(ttl, "--cache")}};
  }
}

void add_snapshot(json::object& task, const task_options& options) {
  json::object scope;
  if (!options.snapshot_keys.empty())
    scope["keys"] = to_array(options.snapshot_keys);
  if (!options.snapshot_files.empty())
    scope["files"] = to_array(options.snapshot_files);
  if (!scope.empty())
    task["snapshot"] = std::move(scope);
  if (!options.keep_snapshot.empty())
    task["keep_snapshot"] = seconds_of(options.keep_snapshot, "--keep-snapshot");
}

json::object payload_value(const std::string& argument, std::istream& standard_input) {
  return object_argument(text_argument(argument, "--payload", task_limits::payload_bytes, standard_input), "--payload",
                         ", such as '{\"command\": \"hello\"}', @FILE or - for standard input");
}

json::object signal_value(const task_options& options, std::istream& standard_input) {
  json::object signal{{"name", options.signal}};
  const auto text = text_argument(options.signal_data, "--signal-data", task_limits::result_bytes, standard_input);
  signal["message_id"] = options.message_id.empty()
                           ? message_id_of_send({{}, options.unique_key + '/' + options.signal, text})
                           : options.message_id;
  if (options.signal_data.empty())
    return signal;
  if (const auto error = parse_bounded_json(text, {}, signal["data"], user_data::whole))
    throw usage_failure("--signal-data: " + error->message +
                        R"(; JSON is expected, such as '{"ok": true}' or '"text"')");
  return signal;
}

} // namespace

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

void add_task_options(CLI::App* command, task_options& options) {
  const auto add_group = [&](const char* title, void (*add)(CLI::App*, task_options&)) {
    command->option_defaults()->group(title);
    add(command, options);
  };
  add_group("Task", add_label_options);
  add_group("Attempts", add_attempt_options);
  add_group("Gates", add_gate_options);
  add_group("Resources and limits", add_limit_options);
  add_group("Rollback", add_snapshot_options);
  command->option_defaults()->group("Options");
}

void add_single_task_options(CLI::App* command, task_options& options) {
  command->add_option("--description", options.description, "Free-text description")->type_name("TEXT");
  command->add_option("--at", options.at, "Earliest start time, such as \"2026-12-20 10:00\", or +5m from now")
    ->type_name("TIME|+DURATION");
  command->add_option("--deadline", options.deadline, "Fail the task if it has not finished by this time")
    ->type_name("TIME|+DURATION");
  add_list_option(command, "--depends-on", options.depends_on, "Task that must finish first; repeatable", "ID");
  command
    ->add_option("--on-dependency-failure", options.on_dependency_failure, "What to do if a dependency fails [fail]")
    ->check(CLI::IsMember(texts_of(dependency_policy_names)));
  command->add_option("--unique-key", options.unique_key,
                      "Deduplication key: while a task holds it, return that task instead of creating one");
  command->add_option("--unique-for", options.unique_for, "How long the unique key is held")->type_name("DURATION");
  command->add_option("--on-conflict", options.on_conflict, "What to do if another task holds the unique key [keep]")
    ->check(CLI::IsMember(texts_of(conflict_policy_names)));
  command->add_option("--max-delay", options.max_delay, "How long replacements can postpone the start in total")
    ->type_name("DURATION");
  auto* signal = command
                   ->add_option("--signal", options.signal,
                                "Send this signal to the holder of the unique key, or else to the new task")
                   ->type_name("NAME");
  command->add_option("--signal-data", options.signal_data, "The signal's data")
    ->type_name("JSON|@FILE|-")
    ->needs(signal);
  command->add_option("--message-id", options.message_id, "Identifies the signal, so that a repeat has no effect")
    ->type_name("ID")
    ->needs(signal);
}

json::object task_of(const task_options& options, std::istream& standard_input) {
  json::object task;
  task["name"] = options.name;
  const auto add_text = [&](const char* field, const std::string& text) {
    if (!text.empty())
      task[field] = text;
  };
  const auto add_texts = [&](const char* field, const std::vector<std::string>& texts) {
    if (!texts.empty())
      task[field] = to_array(texts);
  };
  add_text("description", options.description);
  add_text("task_type", options.type);
  add_text("subsystem", options.subsystem);
  add_text("assigned_to", options.assigned_to);
  add_text("unique_key", options.unique_key);
  add_text("on_conflict", options.on_conflict);
  if (!options.max_delay.empty())
    task["max_delay"] = seconds_of(options.max_delay, "--max-delay");
  if (!options.signal.empty())
    task["signal"] = signal_value(options, standard_input);
  add_text("fairness_key", options.fairness_key);
  for (const auto& member : options.extensions)
    task[member.key()] = member.value();
  add_text("on_closed_gate", options.on_closed_gate);
  add_text("on_dependency_failure", options.on_dependency_failure);
  add_texts("tags", options.tags);
  add_texts("depends_on", options.depends_on);
  add_texts("required_gates", options.gates);
  if (options.cancel_on_gate_close)
    task["cancel_on_gate_close"] = true;
  if (!options.priority.empty())
    task["priority"] = priority_value(options.priority);
  if (!options.payload.empty())
    task["payload"] = payload_value(options.payload, standard_input);
  if (!options.at.empty())
    task["scheduled_at"] = time_text(options.at, "--at");
  if (!options.deadline.empty())
    task["deadline"] = time_text(options.deadline, "--deadline");
  if (!options.timeout.empty())
    task["timeout"] = seconds_of(options.timeout, "--timeout");
  if (!options.unique_for.empty())
    task["unique_for"] = seconds_of(options.unique_for, "--unique-for");
  add_context(task, options);
  add_retry(task, options);
  add_limits(task, options);
  add_snapshot(task, options);
  return task;
}

} // namespace overwatch::cli
