#include "http/api/single_request.hpp"
#include "http/api/door_limits.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/api/retries.hpp"
#include "http/json/task_json.hpp"
#include "messages/machine_tasks.hpp"

#include <algorithm>

/// What can be done with one task, and the tasks that a person starts with one call.
namespace overwatch::http {

namespace {

response cancel_task(service& s, const request& x, const task_id& id) {
  cancel_request body;
  if (auto error = read_optional_body(x, {{fields::cancel_fields(), body}}))
    return std::move(*error);
  if (auto refused = refuse_task(s, x.who, id))
    return std::move(*refused);
  return task_response(s.ask<task_record>(cancel_request{id, signed_reason(x.who, std::move(body.reason))}));
}

response retry_task(service& s, const request& x, const task_id& id) {
  retry_task_request retry{id};
  if (auto error = read_retry_body(x, retry.options))
    return std::move(*error);
  if (auto refused = refuse_task(s, x.who, id))
    return std::move(*refused);
  auto receipt = s.ask<submit_receipt>(std::move(retry));
  if (!receipt)
    return error_response(receipt.error());
  if (receipt->error)
    return error_response(retry_problem(receipt->error));
  auto task = s.ask<task_record>(get_request{receipt->id});
  if (!receipt->existing)
    return task_response(task);
  if (!task && describe(task.error()).code == ec::not_found)
    return error_response(409, "conflict",
                          "task " + to_string(receipt->id) + ", which has been deleted, already ran in place of task " +
                            to_string(id) + "; use force to run it again, or submit it anew if it has steps");
  return task_response(task).header("Overwatch-Existing", "true");
}

struct chosen_machine {
  std::string name;
  bool is_server = true;
};

// The server or edge node that `?node=` names, or else this node.
caf::expected<chosen_machine> machine_of(service& s, const request& x) {
  const auto cluster = s.ask<cluster_status>(cluster_request{});
  if (!cluster)
    return cluster.error();
  auto name = x.parameters.text("node");
  if (name.empty())
    return chosen_machine{cluster->node, true};
  if (std::any_of(cluster->nodes.begin(), cluster->nodes.end(), [&](const auto& y) { return y.node == name; }))
    return chosen_machine{name, true};
  const auto edge = s.ask<edges_reply>(edges_request{name});
  if (edge)
    return chosen_machine{name, false};
  if (describe(edge.error()).code != ec::not_found)
    return edge.error();
  return make_error(ec::not_found, "no node is named \"" + name + "\"; `overwatch cluster status --all` lists them");
}

response submit_manual(service& s, const request& x, const char* name, const char* type, priority importance,
                       const char* subsystem) {
  auto spec = std::make_shared<task_spec>();
  spec->name = name;
  spec->task_type = type;
  spec->importance = importance;
  spec->subsystem = subsystem;
  spec->created_at = now();
  if (is_machine_task(type)) {
    const auto node = machine_of(s, x);
    if (!node)
      return error_response(node.error());
    place_on_machine(*spec, node->name, node->is_server);
  }
  submission task{std::move(spec), std::make_shared<std::string>("{}")};
  if (auto refused = limit_task(x.who, task))
    return error_response(*refused);
  auto receipt = s.gateway.submit(task, s.options.request_timeout);
  if (!receipt)
    return error_response(receipt.error());
  return json_response(submitted_task_json(task, *receipt))
    .header("Location", std::string{api_root} + "/tasks/" + to_string(receipt->id));
}

response health_check(service& s, const request& x) {
  return submit_manual(s, x, "Manual Health Check", "system_health", priority::high, "core");
}
response performance_check(service& s, const request& x) {
  return submit_manual(s, x, "Manual Performance Check", "performance_check", priority::high, "core");
}
response backup(service& s, const request& x) {
  return submit_manual(s, x, "Manual Backup", "data_backup", priority::normal, "core");
}
response maintenance(service& s, const request& x) {
  return submit_manual(s, x, "Manual Maintenance", "maintenance", priority::normal, "core");
}
response security_scan(service& s, const request& x) {
  return submit_manual(s, x, "Manual Security Scan", "security_scan", priority::normal, "core");
}
response obd2_diagnostic(service& s, const request& x) {
  return submit_manual(s, x, "Manual OBD2 Diagnostic", "obd2_diagnostic", priority::normal, "obd2");
}

response generate(service& s, const request&) {
  auto status = s.ask<node_status>(status_request{});
  if (!status)
    return error_response(status.error());
  if (!status->dispatching)
    return error_response(400, "conflict", "Overwatch system is not running");
  auto reply = s.ask<submit_reply>(generate_request{});
  if (!reply)
    return error_response(reply.error());
  response out;
  object_writer json{out.body};
  auto& tasks = json.text("message", "Tasks generated successfully").member("tasks");
  append_array(tasks, reply->receipts, [&](const submit_receipt& receipt) {
    object_writer task{tasks};
    if (receipt.error)
      append_problem(task.member("error"), to_problem(receipt.error));
    else
      task.text("id", to_string(receipt.id))
        .text("status", name_of(receipt.status))
        .boolean("existing", receipt.existing);
    task.close();
  });
  json.close();
  return out;
}

} // namespace

std::vector<route> task_action_routes() {
  std::vector<route> rows{
    route{"POST", "/api/overwatch/tasks/{id}/cancel", needs::task_operator, with_id<cancel_task>}
      .named("cancelTask", "Cancel an unfinished task")
      .tagged("tasks")
      .takes(task_id_parameter())
      .allows_body("Cancel")
      .example("reason", R"({"reason": "no longer needed"})")
      .returns(200, "WholeTask",
               "The task is `cancelled`, or still `running` with `cancel_requested` while its handler stops. It then "
               "ends as `cancelled`, regardless of the handler's outcome.")
      .fails_with({404, 409, 507}),
    route{"POST", "/api/overwatch/tasks/{id}/retry", needs::task_operator, with_id<retry_task>}
      .named("retryTask", "Resubmit a finished task")
      .tagged("tasks")
      .details(
        "Resumes a held task, and returns it. Creates nothing if the task's retry is unfinished, or has "
        "completed although the task did not: the response is then that retry, with the header "
        "`Overwatch-Existing: true`, or 409 if it has been deleted. A failed or cancelled task of a workflow is "
        "rerun in the workflow, with the failed tasks before it and the tasks after it. 409 also: completed steps "
        "may be stale after an undo or a cleanup (use `force` or `fresh`), or another task holds the entity's key.")
      .takes(task_id_parameter())
      .allows_body("Retry")
      .returns(200, "WholeTask", "The retry. Its origin refers to the original.")
      .fails_with({404, 409, 507}),
    route{"GET", "/api/overwatch/tasks/{id}/why", needs::viewer, asks_by_id<why_request, fields::why_fields>}
      .named("explainTask", "Explain why a task is waiting")
      .tagged("tasks")
      .takes(task_id_parameter())
      .returns(200, "Why", "A human-readable explanation and machine-readable data.")
      .example(R"({"id": "01a201dd-1ea5-7000-8000-3530ffd7c7f1", "status": "queued", "kind": "pause",
        "sentence": "Dispatch is stopped on this node.", "data": {}})")
      .fails_with({404}),
    route{"POST", "/api/overwatch/tasks/generate", needs::operator_, generate}
      .named("generateTasks", "Create the periodic tasks now")
      .details("Returns 400 with the code `conflict` while dispatch is paused.")
      .returns(200, "GenerateReply", "One receipt per task.")
      .fails_with({507}),
    route{"POST", "/api/overwatch/tasks/health-check", needs::task_operator, health_check}
      .named("startHealthCheck", "Submit a health check")
      .details("Type `system_health`, priority high.")
      .takes(machine_parameter())
      .returns(200, "WholeTask", "The stored task. `queued_at` and later timestamps are null in this response.")
      .with_header(location_header())
      .fails_with({404, 507}),
    route{"POST", "/api/overwatch/tasks/performance-check", needs::task_operator, performance_check}
      .named("startPerformanceCheck", "Submit a performance check")
      .details("Type `performance_check`, priority high.")
      .takes(machine_parameter())
      .returns(200, "WholeTask", "The stored task. `queued_at` and later timestamps are null in this response.")
      .with_header(location_header())
      .fails_with({404, 507}),
    route{"POST", "/api/overwatch/tasks/backup", needs::task_operator, backup}
      .named("startBackup", "Submit a backup")
      .details("Type `data_backup`, priority normal, empty payload. Backs up the node's `backup.sources` to "
               "`backup.destination`, and fails with an explanation if they are not set. For other sources, or to "
               "verify, restore or prune, submit a task of this type with a payload (see docs/backup.md).")
      .takes(machine_parameter())
      .returns(200, "WholeTask", "The stored task. `queued_at` and later timestamps are null in this response.")
      .with_header(location_header())
      .fails_with({404, 507}),
    route{"POST", "/api/overwatch/tasks/maintenance", needs::task_operator, maintenance}
      .named("startMaintenance", "Submit a maintenance task")
      .details("Type `maintenance`, priority normal.")
      .takes(machine_parameter())
      .returns(200, "WholeTask", "The stored task. `queued_at` and later timestamps are null in this response.")
      .with_header(location_header())
      .fails_with({404, 507}),
    route{"POST", "/api/overwatch/tasks/security-scan", needs::task_operator, security_scan}
      .named("startSecurityScan", "Submit a security scan")
      .details("Type `security_scan`, priority normal, empty payload. Scans the machine for security problems and "
               "changes nothing. For a custom scan, submit a task of this type whose payload has `checks` (accounts, "
               "sshd, sudo, kernel, sockets, startup, node, packages, files, baseline, lynis), `paths`, `exclude`, "
               "`baseline` (lists), `root` (a directory to scan instead of /), `cross_file_systems` or "
               "`update_baseline` (booleans). The result has `score` (100 - 20 x high - 10 x medium, at least 0), "
               "`counts`, the first 200 `findings` (`id`, `severity`, `what`, `where`, `why`, `mend` (the recommended "
               "fix), `new`), `suppressed`, `difference`, `not_looked_at` (what the scan could not check) and "
               "`report`, the path of the full report. Suppressions are stored in the KV key `security/suppressions`.")
      .takes(machine_parameter())
      .returns(200, "WholeTask", "The stored task. `queued_at` and later timestamps are null in this response.")
      .with_header(location_header())
      .fails_with({404, 507}),
    route{"POST", "/api/overwatch/tasks/obd2-diagnostic", needs::task_operator, obd2_diagnostic}
      .named("startObd2Diagnostic", "Submit a vehicle diagnostic")
      .details("Type `obd2_diagnostic`, priority normal, subsystem `obd2`, empty payload. Reads the node's only "
               "vehicle. To select another, submit a task of this type with `vehicle` or `adapter` in the payload. Its "
               "`action` is diagnose, live (`values`, `every`, `for`), clear or raw (`lines`).")
      .returns(200, "WholeTask", "The stored task. `queued_at` and later timestamps are null in this response.")
      .with_header(location_header())
      .fails_with({507}),
  };
  return tagged("by hand", std::move(rows));
}

} // namespace overwatch::http
