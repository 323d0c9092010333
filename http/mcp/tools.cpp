#include "http/mcp/tools.hpp"

#include "http/json/json_reader.hpp"
#include "http/json/json_text.hpp"
#include "messages/task_fields.hpp"

#include <algorithm>

namespace overwatch::http {

namespace {

constexpr std::string_view id_only =
  R"({"type": "object", "required": ["id"], "additionalProperties": false, "properties": {
  "id": {"type": "string", "description": "The task's id, a UUID."}}})";

constexpr std::string_view no_arguments = R"({"type": "object", "additionalProperties": false, "properties": {}})";

// What `task_fields` cannot express.
constexpr std::string_view submit_details = R"({
  "task_type": {"default": "user_task", "description": "Selects the handler; see list_task_types."},
  "context": {"additionalProperties": {"type": "string"}},
  "concurrency": {"type": ["object", "array"], "items": {"type": "object"}},
  "rate": {"type": ["object", "array"], "items": {"type": "object"}},
  "retry": {"additionalProperties": false, "properties": {
    "max_attempts": {"type": "integer", "minimum": 1, "maximum": 1000, "default": 1},
    "backoff": {"type": "string", "enum": ["fixed", "exponential"]},
    "base": {"type": ["number", "string"], "description": "Delay before the second attempt: seconds, or a string such as 10s."}}}})";

constexpr std::string_view list_input = R"({"type": "object", "additionalProperties": false, "properties": {
  "status": {"type": "array", "items": {"type": "string", "enum": ["pending", "queued", "running", "completed", "failed", "cancelled", "retrying"]}},
  "task_type": {"type": "array", "items": {"type": "string"}},
  "priority": {"type": "array", "items": {"type": "string", "enum": ["critical", "high", "normal", "low", "background"]}},
  "tags": {"type": "array", "items": {"type": "string"}, "description": "Matches tasks with any of these tags."},
  "q": {"type": "string", "description": "Substring of the name, ignoring case."},
  "search": {"type": "string", "maxLength": 256, "description": "Substring of the name, a key, a tag, the context or the first 2 KiB of the payload, ignoring case."},
  "unique_key": {"type": "string"},
  "waits_for": {"type": "array", "items": {"type": "string"}, "description": "Pending tasks that wait for any of: approval, gate, gate:NAME, signal, signal:NAME."},
  "fairness_key": {"type": "string", "description": "The tenant."},
  "held": {"type": "boolean", "description": "true: only tasks that wait for a retry or a cancel."},
  "created_from": {"type": "string", "description": "Created at or after this time, such as 2026-01-31T12:00:00Z."},
  "created_to": {"type": "string"},
  "limit": {"type": "integer", "minimum": 1, "maximum": 1000, "default": 20},
  "cursor": {"type": "string", "description": "`next` of the previous response, to get the next page."}}})";

constexpr std::string_view wait_input =
  R"({"type": "object", "required": ["id"], "additionalProperties": false, "properties": {
  "id": {"type": "string", "description": "The task's id, a UUID."},
  "seconds": {"type": "number", "minimum": 0, "maximum": 600, "default": 45, "description": "Maximum time to wait, after which the task's current state is returned."}}})";

constexpr std::string_view cancel_input =
  R"({"type": "object", "required": ["id"], "additionalProperties": false, "properties": {
  "id": {"type": "string", "description": "The task's id, a UUID."},
  "reason": {"type": "string", "description": "The reason, shown on the task."}}})";

constexpr std::string_view retry_input =
  R"({"type": "object", "required": ["id"], "additionalProperties": false, "properties": {
  "id": {"type": "string", "description": "The task's id, a UUID."},
  "fresh": {"type": "boolean", "default": false, "description": "Start over instead of keeping finished steps."},
  "force": {"type": "boolean", "default": false, "description": "Keep stale steps, and the work that has held a retry. Without steps, retry even if a retry is in progress or has completed. This can repeat effects."}}})";

constexpr std::string_view log_input =
  R"({"type": "object", "required": ["id"], "additionalProperties": false, "properties": {
  "id": {"type": "string", "description": "The task's id, a UUID."},
  "after": {"type": "integer", "minimum": 0, "default": 0, "description": "`next` of the previous response: only newer lines."},
  "oldest": {"type": "boolean", "default": false, "description": "Return the oldest lines after `after`, not the newest."},
  "q": {"type": "string", "description": "Search the whole log: only lines that contain this text."},
  "limit": {"type": "integer", "minimum": 1, "maximum": 1000, "default": 100}}})";

constexpr std::string_view steps_input =
  R"({"type": "object", "required": ["id"], "additionalProperties": false, "properties": {
  "id": {"type": "string", "description": "The task's id, a UUID."},
  "after": {"type": "integer", "minimum": 0, "default": 0, "description": "`next` of the previous response: only later steps."}}})";

constexpr std::string_view signal_input =
  R"({"type": "object", "required": ["id", "name"], "additionalProperties": false, "properties": {
  "id": {"type": "string", "description": "The task's id, a UUID."},
  "name": {"type": "string", "maxLength": 256, "description": "The signal's name. why_task names the one that a task waits for."},
  "message_id": {"type": "string", "maxLength": 256, "description": "Identifies the signal, so that a repeated call has no effect."},
  "data": {"type": ["object", "array", "string", "number", "boolean", "null"], "items": {}, "description": "What the task receives: any JSON of at most 1 MiB."}}})";

constexpr std::string_view approve_input =
  R"({"type": "object", "required": ["id", "reason"], "additionalProperties": false, "properties": {
  "id": {"type": "string", "description": "The task's id, a UUID."},
  "reason": {"type": "string", "description": "The reason for the approval."},
  "by": {"type": "string", "description": "The person who approves. Required without an access key; with one, the key's name is used."},
  "gate": {"type": "string", "description": "The approval gate to open. Default: all of the task's approval gates."}}})";

constexpr std::string_view gate_input =
  R"({"type": "object", "required": ["name", "open"], "additionalProperties": false, "properties": {
  "name": {"type": "string", "description": "The gate's name, as list_gates returns it. A new name creates a gate."},
  "open": {"type": "boolean", "description": "false: tasks that require it do not start."},
  "reason": {"type": "string", "description": "The reason, shown on the gate."},
  "by": {"type": "string", "description": "Who requested the change. With an access key, the key's name is used."}}})";

// A schema of the table above, or its mistake at the first look.
json::value parsed(std::string_view text) {
  json::value out;
  if (auto error = parse_json(text, {}, out))
    throw std::logic_error{"a tool's description: " + error->message};
  return out;
}

json::object schema_of_field(const task_field& x) {
  const std::string summary{x.summary};
  json::object out{{"type", "string"}, {"description", summary}};
  if (x.type == field_type::string) {
    out["maxLength"] = x.max;
  } else if (x.type == field_type::strings || x.type == field_type::ids) {
    out["type"] = "array";
    out["items"] = json::object{{"type", "string"}};
    out["maxItems"] = x.max;
  } else if (x.type == field_type::choice) {
    auto& names = out["enum"].emplace_array();
    for (const auto name : x.choices)
      names.emplace_back(std::string{name});
    out["default"] = std::string{x.choices.at(static_cast<size_t>(x.usual))};
  } else if (x.type == field_type::duration) {
    out["type"] = json::array{"number", "string"};
    out["description"] = summary + " Seconds, or a string such as 5m." +
                         (x.usual > 0 ? " Default: " + std::to_string(x.usual / 1000) + " seconds." : "");
  } else if (x.type == field_type::time) {
    out["description"] = summary + " A time such as 2026-01-31T12:00:00Z, or relative to now, such as +5m.";
  } else if (x.type != field_type::id) {
    out["type"] = x.type == field_type::boolean ? "boolean" : "object";
  }
  return out;
}

std::string submit_schema() {
  auto schema = parsed(R"({"type": "object", "required": ["name"], "additionalProperties": false})");
  auto& properties = schema.get_object()["properties"].emplace_object();
  for (const auto& field : task_fields())
    if (field.is(taken_by::clients))
      properties[std::string{field.name}] = schema_of_field(field);
  const auto details = parsed(submit_details);
  for (const auto& field : details.get_object())
    for (const auto& detail : field.value().get_object())
      properties.at(field.key()).get_object()[detail.key()] = detail.value();
  return json_of(schema);
}

} // namespace

const std::vector<mcp_tool>& mcp_tools() {
  static const auto submit_input = submit_schema();
  static const std::vector<mcp_tool> table{
    {"submit_task", "Submit a task",
     "Submits a task, which is stored durably and runs as soon as it is eligible. Returns its id and status "
     "immediately; use wait_for_task to get its result. An unknown task type is rejected with a list of the known "
     "ones.",
     "POST", "/api/overwatch/tasks", submit_input},
    {"list_tasks", "List tasks", "Lists the tasks that match all filters, newest first, without payloads and results.",
     "GET", "/api/overwatch/tasks", list_input, false, "limit=20"},
    {"show_task", "Show a task", "Returns one task with its status, progress, payload, result and error.", "GET",
     "/api/overwatch/tasks/{id}", id_only},
    {"wait_for_task", "Wait for a task",
     "Waits until the task finishes and returns its result or error. If the wait times out, call it again.", "GET",
     "/api/overwatch/tasks/{id}", wait_input, true},
    {"cancel_task", "Cancel a task",
     "Cancels an unfinished task. This cannot be undone; retry_task creates a new task.", "POST",
     "/api/overwatch/tasks/{id}/cancel", cancel_input},
    {"retry_task", "Retry a task",
     "Retries a finished task as a new task with its own id. If it has a retry that is in progress or has fixed the "
     "failure, returns that one. A failed task of a workflow resumes the workflow.",
     "POST", "/api/overwatch/tasks/{id}/retry", retry_input},
    {"read_task_log", "Read a task's log", "Returns a task's log, oldest line first.", "GET",
     "/api/overwatch/tasks/{id}/logs", log_input},
    {"why_task", "Explain why a task is waiting",
     "Explains in one sentence what an unfinished task is waiting for: a time, a gate, an approval, another task or a "
     "worker.",
     "GET", "/api/overwatch/tasks/{id}/why", id_only},
    {"approve_task", "Approve a task",
     "Lets one task pass its approval gates. Call it only when a person has approved the task; never approve on your "
     "own initiative.",
     "POST", "/api/overwatch/tasks/{id}/approve", approve_input},
    {"list_gates", "List gates",
     "Gates are named switches that tasks can require to be open. Lists each gate's state, with the time and reason of "
     "its latest change.",
     "GET", "/api/overwatch/gates", no_arguments},
    {"set_gate", "Open or close a gate", "A closed gate blocks or fails every task in the cluster that requires it.",
     "PUT", "/api/overwatch/gates/{name}", gate_input},
    {"list_task_types", "List task types",
     "Lists the task types that are served now, each with a description, and those that have no worker.", "GET",
     "/api/overwatch/pools", no_arguments},
    {"read_task_steps", "Read a task's steps",
     "The durable steps of a task in order, with status, times and results: work, sleeps, signals and child tasks.",
     "GET", "/api/overwatch/tasks/{id}/steps", steps_input},
    {"signal_task", "Send a signal to a task",
     "Delivers a named signal with data, and resumes the task if it waits for it. Signals with one name form a queue. "
     "Only a repeat with the same message_id is ignored.",
     "POST", "/api/overwatch/tasks/{id}/signals/{name}", signal_input, false, "", "data"},
    {"list_edge_nodes", "List edge nodes",
     "Lists the machines and vehicles that run tasks for the cluster, with their labels and status: online, offline, "
     "or overdue (offline for longer than allowed).",
     "GET", "/api/overwatch/edges", no_arguments},
  };
  return table;
}

const mcp_tool* find_mcp_tool(std::string_view name) {
  const auto& all = mcp_tools();
  auto found = std::find_if(all.begin(), all.end(), [&](const mcp_tool& x) { return x.name == name; });
  return found == all.end() ? nullptr : &*found;
}

std::vector<std::string> needed_arguments(const mcp_tool& x) {
  std::vector<std::string> out;
  auto schema = parsed(x.input);
  if (const auto* required = schema.get_object().if_contains("required"))
    for (const auto& name : required->get_array())
      out.emplace_back(*if_text(name));
  return out;
}

std::string listed_tool(const mcp_tool& x) {
  std::string out;
  object_writer json{out};
  json.text("name", x.name).text("title", x.title).text("description", x.description);
  json.raw("inputSchema", json_of(parsed(x.input)));
  object_writer hints{json.member("annotations")};
  hints.boolean("readOnlyHint", x.method == "GET")
    .boolean("destructiveHint", x.method != "GET") // each starts, resumes or stops tasks, which can run commands
    .boolean("openWorldHint", false);
  hints.close();
  json.close();
  return out;
}

} // namespace overwatch::http
