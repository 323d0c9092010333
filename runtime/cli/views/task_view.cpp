#include "runtime/cli/views/task_view.hpp"

#include "messages/task_fields.hpp"
#include "messages/worker_identity.hpp"
#include "runtime/cli/render/field_text.hpp"
#include "runtime/cli/views/backup_view.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/views/maintenance_view.hpp"
#include "runtime/cli/views/security_view.hpp"
#include "runtime/cli/client/short_ids.hpp"
#include "runtime/cli/views/task_log.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/cli/views/report_view.hpp"
#include "config/text/json.hpp"

#include <algorithm>
#include <boost/json.hpp>
#include <chrono>
#include <cmath>
#include <ostream>

namespace overwatch::cli {

namespace {

using steady = std::chrono::steady_clock;

constexpr std::chrono::seconds longest_wait{30}; // of one request; the node allows 60
constexpr std::chrono::seconds follow_step{1};   // how late a followed line may come

std::string error_of(const boost::json::value& task) {
  const auto* error = find_field(task, "error");
  if (error == nullptr || error->is_null())
    return text_of(task, "error_message");
  if (!error->is_object())
    return text_of(*error);
  const auto kind = text_of(*error, "kind");
  return kind.empty() || kind == "none" ? text_of(*error, "message") : kind + ": " + text_of(*error, "message");
}

std::string progress_of(const boost::json::value& task) {
  const auto* progress = find_field(task, "progress");
  if (progress == nullptr || !progress->is_object())
    return {};
  const auto percent = count_of(*progress, "percent");
  const auto message = text_of(*progress, "message");
  if (percent == 0 && message.empty())
    return {};
  return std::to_string(percent) + " %" + (message.empty() ? "" : "  " + message);
}

std::string unless(std::string text, std::string_view usual) { return text == usual ? std::string{} : text; }

std::string describe_limit(const boost::json::value* limit, const char* amount) {
  if (limit == nullptr || !limit->is_object())
    return {};
  const auto per = number_of(*limit, "per");
  const auto text = amount == std::string_view{"ttl"} ? format_duration(number_of(*limit, amount).value_or(0))
                                                      : text_of(*limit, amount);
  return text_of(*limit, "key") + ": " + text + (per ? " in " + format_duration(*per) : "");
}

std::string limited(const boost::json::value& task, std::string_view field, const char* amount) {
  auto text = describe_limit(find_field(task, field), amount);
  for (const auto& one : list_of(task, field))
    text += (text.empty() ? "" : ", ") + describe_limit(&one, amount);
  return text;
}

// What was asked of the node, and beside it what the newest attempt took.
std::string asked_of(const boost::json::value& task) {
  const auto* asked = find_field(task, "resources");
  if (asked == nullptr || !asked->is_object())
    return {};
  std::string result;
  const auto add = [&](const std::string& text) { result += (result.empty() ? "" : ", ") + text; };
  if (const auto cpu = number_of(*asked, "cpu").value_or(0); cpu > 0)
    add(text_of(*asked, "cpu") + " of the cores");
  if (const auto memory = count_of(*asked, "memory_mb"); memory > 0)
    add(format_bytes(static_cast<double>(memory) * 1024 * 1024) + " memory");
  if (const auto io = number_of(*asked, "io").value_or(0); io > 0)
    add(text_of(*asked, "io") + " of I/O capacity");
  if (const auto names = joined_field(*asked, "exclusive"); !names.empty())
    add("exclusive " + names);
  return result;
}

std::string usage_of(const boost::json::value& task) {
  const auto* usage = find_field(task, "usage");
  if (usage == nullptr || !usage->is_object())
    return {};
  const auto bytes = [&](const char* field) { return number_of(*usage, field).value_or(0); };
  const auto seconds = bytes("cpu_seconds");
  if (seconds == 0 && bytes("peak_memory_bytes") == 0)
    return {};
  return format_duration(seconds) + " CPU, " + format_bytes(bytes("peak_memory_bytes")) + " peak memory, " +
         format_bytes(bytes("read_bytes")) + " read, " + format_bytes(bytes("written_bytes")) + " written";
}

std::string scope_of(const boost::json::value& task) {
  const auto* scope = find_field(task, "snapshot");
  if (scope == nullptr || !scope->is_object())
    return {};
  const auto keys = joined_field(*scope, "keys");
  const auto files = joined_field(*scope, "files");
  return (keys.empty() ? "" : "keys " + keys) + (keys.empty() || files.empty() ? "" : "; ") +
         (files.empty() ? "" : "files " + files);
}

std::string placement_of(const boost::json::value& task) {
  const auto* placement = find_field(task, "placement");
  if (placement == nullptr || !placement->is_object())
    return {};
  auto result = text_of(*placement, "node");
  if (const auto* labels = find_field(*placement, "labels"); labels != nullptr && labels->is_object())
    for (const auto& label : labels->as_object())
      result += (result.empty() ? "" : " ") + std::string{label.key()} + '=' + text_of(*labels, label.key());
  return result;
}

std::string rollback_of(const boost::json::value& task) {
  const auto state = text_of(task, "rollback");
  const auto message = text_of(task, "rollback_message");
  return state == "none" ? message : state + (message.empty() ? "" : ": " + message);
}

void add_unsettled_facts(fact_list& facts, const boost::json::value& task) {
  const auto settling = is_true(task, "settling");
  for (const auto& item : list_of(task, "unsettled")) {
    const auto kind = text_of(item, "kind");
    auto text = kind + ' ' + text_of(item, "name");
    if (kind == "signal")
      text += " (" + text_of(item, "count") + " not taken)";
    else if (kind == "child")
      text += " (task " + text_of(item, "task") + ")";
    else if (const auto node = text_of(item, "name"); kind == "restore" || kind == "compensation")
      text = kind + (node.empty() ? "" : " on node " + node);
    facts.add(settling ? "settling" : "unsettled", text, settling ? colour::yellow : colour::red);
  }
  facts.add("successor", text_of(task, "successor"));
}

// The flags, choices and durations that differ from their defaults.
void add_option_facts(fact_list& facts, const boost::json::value& task) {
  for (const auto& field : task_fields()) {
    std::string label{field.name};
    std::replace(label.begin(), label.end(), '_', ' ');
    if (field.type == field_type::boolean && is_true(task, field.name))
      facts.add(label, "yes");
    else if (field.type == field_type::choice && field.name != "priority")
      facts.add(label, unless(text_of(task, field.name), field.choices.at(static_cast<size_t>(field.usual))));
    else if (const auto seconds = number_of(task, field.name);
             field.type == field_type::duration && seconds && std::llround(*seconds * 1000) != field.usual)
      facts.add(label, format_duration(*seconds));
  }
  if (const auto* retry = find_field(task, "retry"); retry != nullptr && count_of(*retry, "max_attempts") > 1)
    facts.add("retry", "up to " + text_of(*retry, "max_attempts") + " attempts, " + text_of(*retry, "backoff") +
                         " backoff of " + format_duration(number_of(*retry, "base").value_or(0)));
}

void add_control_facts(fact_list& facts, const boost::json::value& task) {
  facts.add("gates", joined_field(task, "required_gates"));
  for (const auto& approval : list_of(task, "approvals"))
    facts.add("approved", text_of(approval, "gate") + " by " + text_of(approval, "by") + ": " +
                            text_of(approval, "reason") + " (" + short_time(text_of(approval, "time")) + ")");
  facts.add("workflow", text_of(task, "workflow"));
  facts.add("retry of", text_of(task, "retry_of"));
  if (const auto* retry = find_field(task, "retried_by"); retry != nullptr && retry->is_object())
    facts.add("retried by", text_of(*retry, "id") + " (" + text_of(*retry, "status") + ")");
  facts.add("replaced by", text_of(task, "replaced_by"));
  facts.add("compensates", text_of(task, "compensates"));
  facts.add("undone by", text_of(task, "compensated_by"));
  facts.add("depends on", joined_field(task, "depends_on"));
  facts.add("parents left", unless(text_of(task, "parents_left"), "0"));
  facts.add("unique key", text_of(task, "unique_key"));
  facts.add("concurrency", limited(task, "concurrency", "limit"));
  facts.add("rate", limited(task, "rate", "limit"));
  facts.add("fairness key", text_of(task, "fairness_key"));
  facts.add("cache", limited(task, "cache", "ttl"));
  facts.add("placement", placement_of(task));
  facts.add("cached from", text_of(task, "cached_from"));
  facts.add("snapshot of", scope_of(task));
  facts.add("snapshot until", short_time(text_of(task, "snapshot_until")));
}

// What distinguishes tasks of one name.
std::string subject_of(const boost::json::value& task) {
  auto key = text_of(task, "unique_key");
  return key.empty() ? text_of(task, "payload_preview") : key;
}

std::string awaited_text(const boost::json::value& task) {
  return list_of(task, "waits_for_signals").size() > 1 ? "the signals " + joined_field(task, "waits_for_signals")
                                                       : text_of(task, "waits_for");
}

// What a list says beside the status.
std::string note_of(const boost::json::value& task) {
  if (is_true(task, "held"))
    return {};
  if (const auto reason = awaited_text(task); !reason.empty())
    return "waits for " + reason;
  if (const auto rollback = text_of(task, "rollback"); !rollback.empty() && rollback != "none")
    return "rollback " + rollback;
  return is_true(task, "cached") ? "cached" : "";
}

// Of the attempts that the task's newest status changes cover.
bool was_suspended(const boost::json::value& task, const boost::json::value& attempt) {
  const auto& changes = list_of(task, "changes");
  return error_of(attempt).empty() && std::any_of(changes.begin(), changes.end(), [&](const auto& change) {
           return text_of(change, "status") == "pending" && count_of(change, "attempt") == count_of(attempt, "attempt");
         });
}

std::string shown_worker(const boost::json::value& x) {
  const auto id = text_of(x, "worker");
  const auto described = describe_worker(id);
  return described.empty() ? id : described;
}

// One attempt is told by the facts of its task.
void print_attempts(const console& console, const boost::json::value& task) {
  const auto& attempts = list_of(task, "attempts");
  if (attempts.size() < 2)
    return;
  table tried{{{"ATTEMPT", true, true},
               {"NODE", false, true, 2},
               {"WORKER", false, false, 4},
               {"STARTED", false, true},
               {"TOOK", true, true, 1},
               {"LINES", true, true, 3},
               {"ERROR"}}};
  for (const auto& attempt : attempts)
    tried.add(
      {text_of(attempt, "attempt"), text_of(attempt, "node"), shown_worker(attempt),
       short_time(text_of(attempt, "started_at")), duration_field(attempt, "execution_time"),
       text_of(attempt, "log_lines"),
       was_suspended(task, attempt) ? table::cell{"(suspended)"} : table::cell{error_of(attempt), colour::red}});
  console.out << paint(console, colour::bold, "attempts") << '\n';
  tried.print(console);
  table changes{{{"TIME", false, true}, {"STATUS", false, true}, {"ATTEMPT", true, true, 1}}};
  for (const auto& change : list_of(task, "changes")) {
    const auto status = text_of(change, "status");
    changes.add({short_time(text_of(change, "time")), {status, colour_of_status(status)}, text_of(change, "attempt")});
  }
  console.out << paint(console, colour::bold, "changes") << '\n';
  changes.print(console);
}

void print_document(const console& console, const char* title, const boost::json::value& task) {
  const auto* value = find_field(task, title);
  if (value == nullptr || value->is_null() || (value->is_object() && value->get_object().empty()))
    return;
  console.out << paint(console, colour::bold, title) << '\n';
  // Strings in JSON text are escaped, but for what only a terminal minds; so each line is made printable.
  const auto text = pretty(*value);
  for (size_t from = 0; from < text.size();) {
    const auto to = std::min(text.find('\n', from), text.size());
    console.out << "  " << printable(std::string_view{text}.substr(from, to - from)) << '\n';
    from = to + 1;
  }
}

// The tables of a type that has some; false: it has none for this result.
bool print_result(const console& console, std::string_view type, const boost::json::value& result) {
  return (type == "maintenance" && print_maintenance(console, result)) ||
         (type == "data_backup" && print_backup(console, result)) ||
         (type == "security_scan" && print_security(console, result)) ||
         (type == "obd2_diagnostic" && print_vehicle(console, result));
}

// What is left until `end`, at most `most`.
milliseconds next_wait(std::optional<steady::time_point> end, milliseconds most) {
  if (!end)
    return most;
  const auto left = std::chrono::duration_cast<milliseconds>(*end - steady::now());
  return std::clamp(left, milliseconds{0}, most);
}

std::string wait_query(milliseconds wait) {
  const auto seconds = std::max<int64_t>(1, (wait.count() + 999) / 1000);
  return "?wait=" + std::to_string(seconds);
}

} // namespace

bool is_ended(const boost::json::value& task) {
  const auto status = text_of(task, "status");
  return status == "completed" || status == "failed" || status == "cancelled";
}

exit_code outcome_of(const boost::json::value& task) {
  if (!is_ended(task))
    return exit_code::server;
  return text_of(task, "status") == "completed" ? exit_code::good : exit_code::failed;
}

std::string shown_status(const boost::json::value& task) {
  return is_true(task, "held") ? "held" : text_of(task, "status");
}

void print_tasks(const console& console, const boost::json::array& tasks, timestamp now) {
  if (tasks.empty()) {
    console.out << "no tasks\n";
    return;
  }
  const bool noted =
    std::any_of(tasks.begin(), tasks.end(), [](const boost::json::value& task) { return !note_of(task).empty(); });
  std::vector<table::column> columns{
    {"ID", false, true}, {"STATUS", false, true}, {"PRIORITY", false, true, 3}, {"TYPE", false, false, 1}, {"NAME"},
    {"AGE", true, true}, {"TOOK", true, true, 2}};
  const bool has_subjects =
    std::any_of(tasks.begin(), tasks.end(), [](const boost::json::value& task) { return !subject_of(task).empty(); });
  if (has_subjects)
    columns.push_back({"KEY OR PAYLOAD"});
  if (noted)
    columns.push_back({"NOTE"});
  table result{columns};
  const auto ids = shown_ids(console, texts_of(tasks, "id"));
  for (size_t i = 0; i < tasks.size(); ++i) {
    const auto& task = tasks[i];
    const auto status = shown_status(task);
    std::vector<table::cell> cells{ids[i],
                                   {status, colour_of_status(status)},
                                   text_of(task, "priority"),
                                   text_of(task, "task_type"),
                                   text_of(task, "name"),
                                   time_since_field(task, "created_at", now),
                                   duration_field(task, "execution_time")};
    if (has_subjects)
      cells.emplace_back(subject_of(task));
    if (noted)
      cells.push_back(note_of(task));
    result.add(std::move(cells));
  }
  result.print(console);
}

std::string discarded_by_cancel(const boost::json::value& task) {
  const auto* loss = find_field(task, "discards");
  if (loss == nullptr)
    return {};
  std::string text = is_true(*loss, "state") ? "the entity's state" : "";
  if (const auto signals = count_of(*loss, "signals"); signals > 0)
    text += (text.empty() ? "" : " and ") + std::to_string(signals) +
            (signals == 1 ? " unread signal" : " unread signals") + " (a repeat needs a new message id)";
  return text;
}

void print_task(const console& console, const boost::json::value& task) {
  const auto status = text_of(task, "status");
  fact_list facts;
  facts.add("id", text_of(task, "id"));
  facts.add("name", text_of(task, "name"));
  facts.add("description", text_of(task, "description"));
  const auto& attempts = list_of(task, "attempts");
  const bool suspended = status == "pending" && !attempts.empty() && was_suspended(task, attempts.back());
  const bool held = is_true(task, "held");
  if (held)
    facts.add("status", "pending (held): retry it to resume, or cancel it", colour::red);
  else
    facts.add("status", suspended ? "pending (suspended)" : status, colour_of_status(status));
  facts.add("error", error_of(task), colour::red);
  facts.add("waits for", held ? "" : awaited_text(task), colour::yellow);
  facts.add("rollback", rollback_of(task), text_of(task, "rollback") == "failed" ? colour::red : colour::plain);
  add_unsettled_facts(facts, task);
  facts.add("skipped undos", joined_field(task, "skipped_undos"), colour::red);
  facts.add("unreached steps", joined_field(task, "unreached_steps"), colour::yellow);
  facts.add("cancel discards", discarded_by_cancel(task), colour::yellow);
  for (const auto& step : list_of(task, "running_steps"))
    facts.add("running step", text_of(step, "name") + " since " + short_time(text_of(step, "since")) + " (" +
                                time_since_field(step, "since", now()) + ")");
  facts.add("progress", progress_of(task));
  facts.add("type", text_of(task, "task_type"));
  facts.add("priority", text_of(task, "priority"));
  facts.add("subsystem", unless(text_of(task, "subsystem"), "core"));
  facts.add("tags", joined_field(task, "tags"));
  facts.add("context", joined_field(task, "context"));
  facts.add("assigned to", text_of(task, "assigned_to"));
  add_control_facts(facts, task);
  add_option_facts(facts, task);
  facts.add("parent", text_of(task, "parent"));
  facts.add("rollback of", text_of(task, "rollback_of"));
  facts.add("origin", unless(joined_field(task, "origin"), "kind=api, id="));
  facts.add("attempt", unless(text_of(task, "attempt"), "0"));
  facts.add("failed attempts", count_of(task, "attempt") > 1 ? text_of(task, "failed_attempts") : "");
  facts.add("created", short_time(text_of(task, "created_at")));
  facts.add("scheduled", short_time(text_of(task, "scheduled_at")));
  facts.add("deadline", short_time(text_of(task, "deadline")));
  facts.add("queued", short_time(text_of(task, "queued_at")));
  facts.add("started", short_time(text_of(task, "started_at")));
  facts.add("finished", short_time(text_of(task, "finished_at")));
  facts.add("took", duration_field(task, "execution_time"));
  facts.add("node", text_of(task, "node"));
  facts.add("worker", shown_worker(task));
  facts.add("pinned to", text_of(task, "pinned_version"));
  facts.add("requested", asked_of(task));
  facts.add("used", usage_of(task));
  facts.print(console);
  print_attempts(console, task);
  print_document(console, "payload", task);
  const auto* result = find_field(task, "result");
  if (result == nullptr || !print_result(console, text_of(task, "task_type"), *result))
    print_document(console, "result", task);
}

rest_reply wait_for_task(const rest_client& client, const std::string& id, std::optional<milliseconds> limit) {
  const auto end = limit ? std::optional{steady::now() + *limit} : std::nullopt;
  for (;;) {
    const auto wait = next_wait(end, longest_wait);
    auto reply = client.request("GET", "/tasks/" + percent_encode(id) + wait_query(wait), {}, longest_wait);
    if (const auto task = content_of(reply); is_ended(task) || is_true(task, "held") || (end && steady::now() >= *end))
      return reply;
  }
}

rest_reply follow_task(const command_context& context, const rest_client& client, const std::string& id,
                       std::optional<milliseconds> limit, bool result_follows) {
  const auto end = limit ? std::optional{steady::now() + *limit} : std::nullopt;
  const auto path = "/tasks/" + percent_encode(id);
  uint64_t after = 0;
  std::string progress;
  log_printer printer{context.console};
  for (;;) {
    auto reply = client.request("GET", path + wait_query(next_wait(end, follow_step)), {}, longest_wait);
    const auto task = content_of(reply);
    // Handlers say at their end what came of it: in the log, and as the message of their progress.
    const auto* state = find_field(task, "progress");
    const auto message = state == nullptr ? std::string{} : text_of(*state, "message");
    bool told = result_follows && is_ended(task);
    // The task is read before its log: so the lines of a task that has ended are complete.
    after = read_log(client, id, after, [&](const boost::json::value& entry) {
      const bool sums_up = !message.empty() && text_of(entry, "message") == message;
      if (context.options.json)
        context.print_raw(json_of(entry));
      else if (!sums_up || !result_follows)
        printer.print(entry);
      told = told || sums_up;
    });
    printer.end_line();
    context.console.out << std::flush;
    if (auto text = progress_of(task); text != progress && !text.empty() && !context.options.json) {
      progress = std::move(text);
      if (!told)
        context.console.out << paint(context.console, colour::cyan, printable(progress)) << '\n' << std::flush;
    }
    if (is_ended(task) || is_true(task, "held") || (end && steady::now() >= *end))
      return reply;
  }
}

} // namespace overwatch::cli
