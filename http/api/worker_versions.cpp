#include "messages/worker_versions.hpp"

#include "http/api/described_bodies.hpp"
#include "http/api/door_limits.hpp"
#include "http/api/shared_parameters.hpp"

/// Deploying attached workers: their versions, retiring, draining, and freeing a pinned task.
namespace overwatch::http {

namespace {

std::vector<std::string> listed_names(const std::set<std::string>& names) { return {names.begin(), names.end()}; }

response unpin_task(service& s, const request& x, const task_id& id) {
  if (auto refused = refuse_task(s, x.who, id))
    return std::move(*refused);
  return task_response(s.ask<task_record>(unpin_request{id}));
}

response list_versions(service& s, const request& /*x*/) {
  const auto reply = s.ask<worker_versions_reply>(worker_versions_request{});
  if (!reply)
    return error_response(reply.error());
  response out;
  object_writer json{out.body};
  json.array("versions", reply->versions, [](std::string& list, const auto& entry) {
    const auto& [version, usage] = entry;
    object_writer{list}
      .text("version", version)
      .integer("workers", usage.workers)
      .integer("running", usage.running)
      .integer("pinned", usage.pinned)
      .texts("task_types", listed_names(usage.task_types))
      .texts("retired_types", listed_names(usage.retired_types))
      .time("retired_at", usage.retired_at)
      .close();
  });
  json.texts("drained_workers", listed_names(reply->drained_workers)).close();
  return out;
}

template <bool Retired>
response switch_version(service& s, const request& x) {
  const auto& version = x.values.front();
  const auto reply = s.ask<retire_version_reply>(retire_version_request{version, Retired});
  if (!reply)
    return error_response(reply.error());
  response out;
  object_writer{out.body}
    .text("version", version)
    .texts("retired_types", listed_names(reply->retired_types))
    .texts("kept_types", listed_names(reply->kept_types))
    .close();
  return out;
}

constexpr std::array<field_rule<drain_worker_request>, 1> worker_name_rules{{
  {"name", [](const input& in, drain_worker_request& x) { read_text(in, 1, worker_limits::name_bytes, x.name); }},
}};

template <bool Drained>
response switch_worker(service& s, const request& x) {
  drain_worker_request message{{}, Drained};
  auto check = [](const drain_worker_request& read, error_list& errors) {
    if (read.name.empty())
      refuse_missing(place{}, errors, "name");
  };
  if (auto error = read_body(x, worker_name_rules, message, check))
    return std::move(*error);
  const auto reply = s.ask<drain_worker_reply>(message);
  if (!reply)
    return error_response(reply.error());
  response out;
  object_writer{out.body}
    .text("name", message.name)
    .boolean("drained", Drained)
    .integer("workers", reply->workers)
    .close();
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
    route{"POST", "/api/overwatch/tasks/{id}/unpin", needs::task_operator, with_id<unpin_task>}
      .named("unpinTask", "Let workers of any version run a task")
      .tagged("tasks")
      .details("A queued task keeps its arrival. The next attempt that stores a step can pin the task again.")
      .takes(task_id_parameter())
      .returns(200, "WholeTask", "The complete task.")
      .fails_with({404, 409}),
    route{"GET", "/api/overwatch/worker-versions", needs::viewer, list_versions}
      .named("listWorkerVersions", "List the versions of attached workers")
      .details("The workers of a retired version may stop when it has no running attempt and no pinned task.")
      .returns(200, "WorkerVersions", "The versions."),
    route{"POST", "/api/overwatch/worker-versions/{version}/retire", needs::operator_, switch_version<true>}
      .named("retireWorkerVersion", "Retire a version")
      .details("Applies to those of its task types that a worker of another version, or without one, serves now. For "
               "these types, its workers get only the tasks that are pinned to it, also after restarts.")
      .takes(version_parameter())
      .returns(200, "RetiredVersion", "Its task types.")
      .fails_with({404}),
    route{"POST", "/api/overwatch/worker-versions/{version}/restore", needs::operator_, switch_version<false>}
      .named("restoreWorkerVersion", "Let a retired version take new tasks again")
      .takes(version_parameter())
      .returns(200, "RetiredVersion", "Its task types."),
    route{"POST", "/api/overwatch/workers/drain", needs::operator_, switch_worker<true>}
      .named("drainWorker", "Drain the attached workers with a name")
      .details("They get no new attempts, also after they restart. Running attempts finish.")
      .needs_body("WorkerName")
      .example("one", R"({"name": "resizer"})")
      .returns(200, "DrainedWorker", "The name is drained.")
      .fails_with({404}),
    route{"POST", "/api/overwatch/workers/resume", needs::operator_, switch_worker<false>}
      .named("resumeWorker", "End the drain of a worker")
      .needs_body("WorkerName")
      .example("one", R"({"name": "resizer"})")
      .returns(200, "DrainedWorker", "The name is not drained."),
  };
  return tagged("workers", std::move(rows));
}

} // namespace overwatch::http
