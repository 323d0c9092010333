#include "http/mcp/tools.hpp"

#include "http/json/json_reader.hpp"
#include "http/json/json_text.hpp"

#include <algorithm>

namespace overwatch::http {

namespace {

constexpr std::string_view id_only =
  R"({"type": "object", "required": ["id"], "additionalProperties": false, "properties": {
  "id": {"type": "string", "description": "The task's id, a UUID."}}})";

constexpr std::string_view no_arguments = R"({"type": "object", "additionalProperties": false, "properties": {}})";

constexpr std::string_view submit_input =
  R"({"type": "object", "required": ["name"], "additionalProperties": false, "properties": {
  "name": {"type": "string", "description": "For people: what is to be done, in a few words.", "maxLength": 256},
  "description": {"type": "string", "description": "For people: more about it.", "maxLength": 4096},
  "task_type": {"type": "string", "default": "user_task", "description": "What runs it: see list_task_types."},
  "payload": {"type": "object", "description": "What it gets to work with; which members it knows depends on the type."},
  "priority": {"type": "string", "enum": ["critical", "high", "normal", "low", "background"], "default": "normal"},
  "tags": {"type": "array", "items": {"type": "string"}, "description": "To find it again."},
  "context": {"type": "object", "additionalProperties": {"type": "string"}, "description": "Texts by name, such as a session; in every line of its log."},
  "scheduled_at": {"type": "string", "description": "Not before this time: 2026-01-31T12:00:00Z, or +5m from now."},
  "deadline": {"type": "string", "description": "It fails when it has not ended by this time; written likewise."},
  "timeout": {"type": ["number", "string"], "description": "Limit of one attempt: seconds, or a text like 5m. 30 minutes unless it is said."},
  "retry": {"type": "object", "additionalProperties": false, "description": "Whether it is tried again when it fails.", "properties": {
    "max_attempts": {"type": "integer", "minimum": 1, "maximum": 1000, "default": 1},
    "backoff": {"type": "string", "enum": ["fixed", "exponential"]},
    "base": {"type": ["number", "string"], "description": "Pause before the second attempt: seconds, or a text like 10s."}}},
  "required_gates": {"type": "array", "items": {"type": "string"}, "description": "Gates that must be open when it starts. One of kind approval opens for this task when a person approves it."},
  "on_closed_gate": {"type": "string", "enum": ["fail", "wait"], "default": "fail", "description": "What it does when one of them is closed."},
  "depends_on": {"type": "array", "items": {"type": "string"}, "description": "Ids of tasks that must have ended well before."},
  "unique_key": {"type": "string", "description": "While a task with this key has not ended, another submit returns that one instead of making a second."},
  "id": {"type": "string", "description": "A UUID of your own: then the same submit can be sent twice and makes one task."}}})";

constexpr std::string_view list_input = R"({"type": "object", "additionalProperties": false, "properties": {
  "status": {"type": "array", "items": {"type": "string", "enum": ["pending", "queued", "running", "completed", "failed", "cancelled", "retrying"]}},
  "task_type": {"type": "array", "items": {"type": "string"}},
  "priority": {"type": "array", "items": {"type": "string", "enum": ["critical", "high", "normal", "low", "background"]}},
  "tags": {"type": "array", "items": {"type": "string"}, "description": "It has one of them."},
  "q": {"type": "string", "description": "Part of its name, in any case."},
  "created_from": {"type": "string", "description": "A time: 2026-01-31T12:00:00Z."},
  "created_to": {"type": "string"},
  "limit": {"type": "integer", "minimum": 1, "maximum": 1000, "default": 20},
  "cursor": {"type": "string", "description": "`next` of the answer before: what comes after it."}}})";

constexpr std::string_view wait_input =
  R"({"type": "object", "required": ["id"], "additionalProperties": false, "properties": {
  "id": {"type": "string", "description": "The task's id, a UUID."},
  "seconds": {"type": "number", "minimum": 0, "maximum": 600, "default": 45, "description": "The answer comes then at the latest, with the task as it is."}}})";

constexpr std::string_view cancel_input =
  R"({"type": "object", "required": ["id"], "additionalProperties": false, "properties": {
  "id": {"type": "string", "description": "The task's id, a UUID."},
  "reason": {"type": "string", "description": "Why: people read it in the task."}}})";

constexpr std::string_view retry_input =
  R"({"type": "object", "required": ["id"], "additionalProperties": false, "properties": {
  "id": {"type": "string", "description": "The task's id, a UUID."},
  "fresh": {"type": "boolean", "default": false, "description": "Start over instead of keeping finished steps."},
  "force": {"type": "boolean", "default": false, "description": "Retry even if a retry is under way or has completed."}}})";

constexpr std::string_view log_input =
  R"({"type": "object", "required": ["id"], "additionalProperties": false, "properties": {
  "id": {"type": "string", "description": "The task's id, a UUID."},
  "after": {"type": "integer", "minimum": 0, "default": 0, "description": "`next` of the answer before: only newer lines."},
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
  "data": {"type": ["object", "array", "string", "number", "boolean", "null"], "description": "What the task receives: any JSON of at most 1 MiB."}}})";

constexpr std::string_view approve_input =
  R"({"type": "object", "required": ["id", "reason"], "additionalProperties": false, "properties": {
  "id": {"type": "string", "description": "The task's id, a UUID."},
  "reason": {"type": "string", "description": "Why it may run."},
  "by": {"type": "string", "description": "The person who approves. Needed without an access key; with one, its name counts."},
  "gate": {"type": "string", "description": "Which of its approval gates; all of them unless it is said."}}})";

constexpr std::string_view gate_input =
  R"({"type": "object", "required": ["name", "open"], "additionalProperties": false, "properties": {
  "name": {"type": "string", "description": "As list_gates shows it. A name that is new declares a gate."},
  "open": {"type": "boolean", "description": "false: tasks that require it do not start."},
  "reason": {"type": "string", "description": "Why: people read it at the gate."},
  "by": {"type": "string", "description": "Who asked for it; with an access key, its name counts."}}})";

// A schema of the table above, or its mistake at the first look.
json::value parsed(std::string_view text) {
  json::value out;
  if (auto error = parse_json(text, {}, out))
    throw std::logic_error{"a tool's description: " + error->message};
  return out;
}

} // namespace

const std::vector<mcp_tool>& mcp_tools() {
  static const std::vector<mcp_tool> table{
    {"submit_task", "Submit a task",
     "Submits a task, which is stored durably and run as soon as it may. Answers at once with its id and status; use "
     "wait_for_task for its result. A task type that is not known is refused with those that are.",
     "POST", "/api/overwatch/tasks", submit_input},
    {"list_tasks", "List tasks", "Tasks that meet all conditions, newest first, without payloads and results.", "GET",
     "/api/overwatch/tasks", list_input, false, false, "limit=20"},
    {"show_task", "Show a task", "All about one task: status, progress, payload, result, error.", "GET",
     "/api/overwatch/tasks/{id}", id_only},
    {"wait_for_task", "Wait for a task",
     "Answers when the task has ended, with its result or error. When it has not ended in time it says so: call again.",
     "GET", "/api/overwatch/tasks/{id}", wait_input, false, true},
    {"cancel_task", "Cancel a task",
     "Stops a task that has not ended. It cannot be taken back; retry_task makes a new one.", "POST",
     "/api/overwatch/tasks/{id}/cancel", cancel_input, true},
    {"retry_task", "Run a task again",
     "Retries a finished task as a new task with its own id. If it has a retry that is under way or has fixed the "
     "failure, returns that one. A failed task of a workflow resumes the workflow.",
     "POST", "/api/overwatch/tasks/{id}/retry", retry_input},
    {"read_task_log", "Read a task's log", "What a task wrote while it ran, oldest line first.", "GET",
     "/api/overwatch/tasks/{id}/logs", log_input},
    {"why_task", "Ask why a task does not run",
     "Says in a sentence what a task that has not ended waits for: a time, a gate, an approval, another task, a "
     "worker.",
     "GET", "/api/overwatch/tasks/{id}/why", id_only},
    {"approve_task", "Approve a task",
     "Lets one task pass its approval gates. Only for a person who said so: do not approve on your own account.",
     "POST", "/api/overwatch/tasks/{id}/approve", approve_input},
    {"list_gates", "List gates",
     "Gates are named switches that tasks can require to be open. Shows which are, since when, and why.", "GET",
     "/api/overwatch/gates", no_arguments},
    {"set_gate", "Open or close a gate",
     "Closed, it holds up or fails every task that requires it, in the whole cluster.", "PUT",
     "/api/overwatch/gates/{name}", gate_input, true},
    {"list_task_types", "List task types",
     "What can run: the types that something serves now, with a sentence about each, and those that wait for a worker.",
     "GET", "/api/overwatch/pools", no_arguments},
    {"read_task_steps", "Read a task's steps",
     "The durable steps of a task in order, with status, times and results: work, sleeps, signals and child tasks.",
     "GET", "/api/overwatch/tasks/{id}/steps", steps_input},
    {"signal_task", "Send a signal to a task",
     "Delivers a named signal with data, and resumes the task if it waits for it. An early signal is kept. The first "
     "signal with a name wins and cannot be changed.",
     "POST", "/api/overwatch/tasks/{id}/signals/{name}", signal_input, false, false, "", "data"},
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
    .boolean("destructiveHint", x.destroys)
    .boolean("openWorldHint", false);
  hints.close();
  json.close();
  return out;
}

} // namespace overwatch::http
