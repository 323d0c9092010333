#include "http/api/single_request.hpp"
#include "http/api/shared_parameters.hpp"

/// Deploying attached workers: their versions, retiring, draining, and freeing a pinned task.
namespace overwatch::http {

namespace {

response retirement_response(const retire_version_request& x, const retire_version_reply& reply) {
  response out;
  add_fields(object_writer{out.body}.text("version", x.version), fields::retired_version_fields(), reply).close();
  return out;
}

response drain_response(const drain_worker_request& x, const drain_worker_reply& reply) {
  response out;
  object_writer{out.body}.text("name", x.name).boolean("drained", x.drained).integer("workers", reply.workers).close();
  out.audit = out.body; // the path does not have the name
  return out;
}

parameter version_parameter() {
  return in_path("version", "string", "The version that the workers report.")
    .at_most(worker_limits::version_bytes)
    .example(R"("v1")");
}

} // namespace

// A version has workers of any type, so only unlimited keys change it.
std::vector<route> worker_version_routes() {
  std::vector<route> rows{
    route{"POST", "/api/overwatch/tasks/{id}/unpin", needs::task_operator, changes_task<unpin_request>}
      .named("unpinTask", "Let workers of any version run a task")
      .tagged("tasks")
      .details("A queued task keeps its arrival. The next attempt that stores a step can pin the task again.")
      .takes(task_id_parameter())
      .returns(200, "WholeTask", "The complete task.")
      .fails_with({404, 409}),
    route{"GET", "/api/overwatch/worker-versions", needs::viewer,
          asks<worker_versions_request, fields::worker_versions_fields>}
      .named("listWorkerVersions", "List the versions of attached workers")
      .details("The workers of a retired version may stop when it has no running attempt and no pinned task.")
      .returns(200, "WorkerVersions", "The versions."),
    route{"POST", "/api/overwatch/worker-versions/{version}/retire", needs::operator_,
          asks<retire_version_request, retirement_response, path_name, true>}
      .named("retireWorkerVersion", "Retire a version")
      .details("Applies to those of its task types that other workers serve now, in all of its subsystems. For "
               "these types, its workers get only the tasks that are pinned to it, also after restarts.")
      .takes(version_parameter())
      .returns(200, "RetiredVersion", "Its task types.")
      .fails_with({404}),
    route{"POST", "/api/overwatch/worker-versions/{version}/restore", needs::operator_,
          asks<retire_version_request, retirement_response, path_name, false>}
      .named("restoreWorkerVersion", "Let a retired version take new tasks again")
      .takes(version_parameter())
      .returns(200, "RetiredVersion", "Its task types."),
    route{"POST", "/api/overwatch/workers/drain", needs::operator_,
          asks_with_body<fields::worker_name_fields, drain_response, from_body, true>}
      .named("drainWorker", "Drain the attached workers with a name")
      .details("They get no new attempts, also after they restart. Running attempts finish.")
      .needs_body("WorkerName")
      .example("one", R"({"name": "resizer"})")
      .returns(200, "DrainedWorker", "The name is drained.")
      .fails_with({404}),
    route{"POST", "/api/overwatch/workers/resume", needs::operator_,
          asks_with_body<fields::worker_name_fields, drain_response, from_body, false>}
      .named("resumeWorker", "End the drain of a worker")
      .needs_body("WorkerName")
      .example("one", R"({"name": "resizer"})")
      .returns(200, "DrainedWorker", "The name is not drained."),
  };
  return tagged("workers", std::move(rows));
}

} // namespace overwatch::http
