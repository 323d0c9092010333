#include "http/api/blocking_call.hpp"
#include "http/api/door_limits.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/json/json_text.hpp"
#include "http/api/single_request.hpp"
#include "http/api/task_wait.hpp"
#include "http/json/task_conditions.hpp"
#include "http/json/task_json.hpp"
#include "http/json/task_reader.hpp"
#include "http/json/time_text.hpp"
#include "messages/flow_control.hpp"

#include <set>

/// Create, list, get and delete tasks.
namespace overwatch::http {

namespace {

std::string task_location(const task_id& id) { return std::string{api_root} + "/tasks/" + to_string(id); }

// The task that a request submits, or the answer to one that is refused.
std::optional<response> read_submission(const request& x, std::optional<submission>& out) {
  std::optional<syntax_error> syntax;
  error_list errors;
  out = parse_task(x.body, now(), syntax, errors);
  if (syntax)
    return error_response(to_problem(*syntax));
  if (!out)
    return error_response(errors);
  if (auto refused = limit_task(x.who, *out))
    return error_response(*refused);
  add_trace_context(x.trace, *out);
  return std::nullopt;
}

// Whether the task is as it was sent. Else it has ended at once, with a cached result or because of a parent, or was
// there before, or `max_delay` may have moved its start.
bool is_new(const submission& task, const submit_receipt& x) {
  const auto rule = task.spec->further.get(on_conflict);
  return !x.existing && !is_terminal(x.status) && !(rule && rule->max_delay);
}

response submitted(const submission& task, const submit_receipt& receipt) {
  return json_response(submitted_task_json(task, receipt)).header("Location", task_location(receipt.id));
}

response found(const submit_receipt& receipt, const caf::expected<task_record>& stored) {
  auto out = task_response(stored);
  out.header("Location", task_location(receipt.id));
  return receipt.existing ? out.header("Overwatch-Existing", "true") : out;
}

response create_task(service& s, const request& x) {
  std::optional<submission> task;
  if (auto refused = read_submission(x, task))
    return std::move(*refused);
  response out;
  out.later = [&s, task = std::move(*task)](const client_ptr& client) {
    s.submit_for(client, task, [&s, task, client](const caf::expected<submit_receipt>& receipt) {
      if (!receipt)
        client->answer(error_response(receipt.error()));
      else if (is_new(task, *receipt))
        client->answer(submitted(task, *receipt));
      else
        s.ask_for<task_record>(
          client, get_request{receipt->id}, milliseconds{0},
          [client, receipt](const caf::expected<task_record>& stored) { client->answer(found(*receipt, stored)); });
    });
  };
  return out;
}

// Reports those types of a filter that nobody knows: most likely they are misspelt.
void check_types(service& s, const std::vector<std::string>& types, error_list& errors) {
  auto reply = s.ask<pools_reply>(pools_request{});
  if (!reply)
    return;
  std::set<std::string> known{reply->types_without_handler.begin(), reply->types_without_handler.end()};
  for (const auto& pool : reply->pools)
    known.insert(pool.task_type);
  std::string names;
  for (const auto& name : known)
    names += (names.empty() ? "" : ", ") + name;
  place root{place::document::query};
  auto at = root.child("task_type");
  for (const auto& type : types)
    if (known.count(type) == 0)
      input{json::value(type), at, errors}.refuse("one of the known task types: " + names,
                                                  {known.begin(), known.end()});
}

response list_tasks(service& s, const request& x) {
  error_list errors;
  list_request list;
  list.payload_starts = true;
  int64_t limit = list.limit;
  x.parameters.read_integer("limit", 1, 1000, limit, errors);
  list.limit = static_cast<uint32_t>(limit);
  if (const auto* cursor = x.parameters.find("cursor")) {
    list.before = parse_task_id(*cursor);
    if (!list.before)
      errors.add(place{place::document::query}.child("cursor"), "value_error",
                 "expected the cursor of the previous page (header Overwatch-Next-Cursor)");
  }
  if (!read_conditions(x.parameters, list.filter, errors))
    return error_response(errors);
  if (auto refusal = read_consistency(x, list.level))
    return std::move(*refusal);
  auto page = s.ask<task_page>(list);
  if (!page)
    return error_response(page.error());
  if (page->tasks.empty() && !list.before && !list.filter.task_types.empty())
    check_types(s, list.filter.task_types, errors);
  if (!errors.empty())
    return error_response(errors);
  response out;
  append_array(out.body, page->tasks, [&](const task_record& task) { append_task(out.body, task, false); });
  if (page->next) {
    auto cursor = to_string(*page->next);
    auto link = "<" + std::string{x.path} + "?" + x.parameters.with("cursor", cursor) + ">; rel=\"next\"";
    out.header("Link", link).header("Overwatch-Next-Cursor", cursor);
  }
  if (page->cut_short)
    out.header("Overwatch-Cut-Short", "true");
  return out;
}

response get_task(service& s, const request& x) {
  auto id = id_of(x);
  if (!id)
    return no_such_task(x);
  error_list errors;
  const auto wait = read_task_wait(x.parameters, errors);
  if (!errors.empty())
    return error_response(errors);
  if (wait.count() > 0)
    return wait_for_task(s, *id, wait);
  get_request get{*id};
  if (auto refusal = read_consistency(x, get.level))
    return std::move(*refusal);
  return task_response(s.ask<task_record>(get));
}

} // namespace

response task_response(const caf::expected<task_record>& task) {
  if (!task)
    return error_response(task.error());
  response out;
  append_task(out.body, *task, true);
  return out;
}

std::vector<route> task_routes() {
  std::vector<route> rows{
    route{"POST", "/api/overwatch/tasks", needs::task_operator, blocking<create_task>}
      .named("createTask", "Submit a task")
      .details("Responds once the task is durable. Send an `id` to make the request idempotent.")
      .needs_body("NewTask")
      .example("small", R"({"name": "Check the machine", "task_type": "system_health"})")
      .example("full", R"({"name": "Nightly report", "task_type": "user_task", "priority": "low",
        "payload": {"command": "report"}, "tags": ["nightly"], "context": {"user_id": "u1"},
        "scheduled_at": "+5m", "timeout": "10m", "retry": {"max_attempts": 3, "backoff": "exponential",
        "base": "2s"}, "unique_key": "report:2026-11-22"})")
      .returns(200, "WholeTask", "The stored task. `queued_at` and later timestamps are null in this response.")
      .example(R"({"id": "01a201dd-1ea5-7000-8000-3530ffd7c7f1", "name": "Check the machine", "description": "",
        "task_type": "system_health", "subsystem": "core", "priority": "high", "tags": ["nightly"],
        "assigned_to": "", "context": {"user_id": "u1"}, "created_at": "2026-11-22T06:06:38.245026Z",
        "scheduled_at": null, "deadline": null, "timeout": 60, "retry": {"max_attempts": 3,
        "backoff": "exponential", "base": 1, "max": 600, "jitter": 0.2}, "required_gates": [],
        "on_closed_gate": "fail", "depends_on": [], "on_dependency_failure": "fail", "resources": {"cpu": 0.0,
        "memory_mb": 0, "io": 0.0, "exclusive": []}, "unique_key": null, "unique_for": null, "concurrency": null,
        "snapshot": null, "origin": {"kind": "api", "id": null}, "status": "queued", "attempt": 0,
        "queued_at": null, "started_at": null, "finished_at": null, "execution_time": null,
        "progress": {"percent": 0.0, "message": ""}, "error": null, "error_message": null, "rollback": "none",
        "node": null, "worker": null, "cancel_requested": false, "cancel_reason": null, "payload": {},
        "metadata": {}, "result": null, "cancel_on_gate_close": false, "keep_snapshot": 0, "fairness_key": null,
        "rate": null, "cache": null, "placement": null, "workflow": null, "rollback_message": null,
        "snapshot_until": null, "waits_for": null, "parents_left": 0, "approvals": [], "cached": false,
        "cached_from": null, "usage": {"cpu_seconds": 0.0, "peak_memory_bytes": 0, "read_bytes": 0,
        "written_bytes": 0}, "on_exhausted": "fail", "keep_locks": false, "keep_order": false, "failed_attempts": 0,
        "retry_of": null, "replaced_by": null, "compensates": null, "compensated_by": null, "parent": null,
        "rollback_of": null, "successor": null, "held": false, "unsettled": [], "settling": false})")
      .with_header(location_header())
      .with_header(in_header("Overwatch-Existing", R"({"type": "string", "const": "true"})",
                             "`true` if a task with this id or unique key already existed; the response is that task."))
      .fails_with({409, 507})
      .unaudited()
      .with_fast_path(create_task),
    route{"GET", "/api/overwatch/tasks", needs::viewer, list_tasks}
      .named("listTasks", "List tasks, newest first")
      .details("All given filters must match. Within a filter, any value may match.")
      .takes(consistency_parameter())
      .takes(
        in_query("status", "TaskStatus[]", "Filter by status. Repeat the parameter or separate values with commas."))
      .takes(task_filter_parameters())
      .takes(in_query("q", "string", "Substring of the name, ignoring case."))
      .takes(in_query("limit", "integer", "Maximum number of tasks per page.").between(1, 1000).by_default("50"))
      .takes(in_query("cursor", "TaskId", "The `Overwatch-Next-Cursor` header of the previous page."))
      .returns(200, "Task[]",
               "Tasks without payload and result. A cursor in the headers means that there are more pages.")
      .with_header(next_page_header())
      .with_header(next_cursor_header())
      .with_header(
        in_header("Overwatch-Cut-Short", R"({"type": "string", "const": "true"})",
                  "`true` if the search ran out of time before reaching `limit`. Continue with the cursor.")),
    route{"GET", "/api/overwatch/tasks/{id}", needs::viewer, get_task}
      .named("getTask", "Get a task, or wait for it to finish")
      .takes(consistency_parameter())
      .takes(in_query("wait", "DurationInput",
                      "Maximum time to wait for the task to finish, after which its current state is returned. 0 to 60 "
                      "seconds, as a number or a duration such as `30s`. For a held task it waits at most 1 s."))
      .returns(200, "WholeTask", "The complete task.")
      .fails_with({404}),
    route{"DELETE", "/api/overwatch/tasks/{id}", needs::task_operator, changes_task<remove_request>}
      .named("deleteTask", "Delete a finished task and its log")
      .returns(200, "WholeTask", "The deleted task.")
      .fails_with({404, 409, 507}),
  };
  return tagged("tasks", std::move(rows));
}

} // namespace overwatch::http
