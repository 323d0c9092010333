#include "messages/incident_actions.hpp"

#include "http/api/single_request.hpp"
#include "http/api/shared_parameters.hpp"

#include <algorithm>

/// Running a delayed task now, and pausing a tenant.
namespace overwatch::http {

namespace {

void append_tenant(std::string& out, const std::string& fairness_key, const std::optional<timestamp>& since) {
  object_writer json{out};
  json.text("fairness_key", fairness_key).boolean("paused", since.has_value()).time("since", since).close();
}

response list_tenant_pauses(service& s, const request& x) {
  const auto reply = s.ask<paused_tenants_reply>(paused_tenants_request{std::string{x.parameters.text("prefix")}});
  if (!reply)
    return error_response(reply.error());
  return list_response("tenants", reply->tenants,
                       [](std::string& out, const paused_tenant& y) { append_tenant(out, y.fairness_key, y.since); });
}

response tenant_response(const pause_tenant_request& x, const paused_tenants_reply& reply) {
  const auto own = std::ranges::find(reply.tenants, x.fairness_key, &paused_tenant::fairness_key);
  response out;
  append_tenant(out.body, x.fairness_key, own != reply.tenants.end() ? std::optional{own->since} : std::nullopt);
  return out;
}

} // namespace

// A tenant has tasks of any type and subsystem, so only unlimited keys pause it.
std::vector<route> incident_routes() {
  std::vector<route> rows{
    route{"POST", "/api/overwatch/tasks/{id}/run-now", needs::task_operator, changes_task<run_now_request>}
      .named("runTaskNow", "End the delay or backoff of a task")
      .tagged("tasks")
      .details("Dependencies, gates, limits and pauses still apply. A task that waits for neither its start time nor a "
               "backoff is a conflict, and so is one in a durable sleep.")
      .takes(task_id_parameter())
      .returns(200, "WholeTask", "The complete task.")
      .fails_with({404, 409}),
    route{"GET", "/api/overwatch/paused-tenants", needs::viewer, list_tenant_pauses}
      .named("listPausedTenants", "List the paused tenants")
      .takes(in_query("prefix", "string", "Only fairness keys with this prefix."))
      .returns(200, "PausedTenants", "The tenants."),
    route{"PUT", "/api/overwatch/paused-tenants/{key}", needs::operator_,
          asks<pause_tenant_request, tenant_response, path_name, true>}
      .named("pauseTenant", "Pause a tenant")
      .details("No task with this fairness key starts, whatever its type. Running attempts finish, and submits are "
               "still accepted. The pause survives restarts. At most 1,000 tenants can be paused.")
      .takes(in_path("key", "string", "A fairness key of 1 to 256 bytes. No task needs to have it yet.")
               .example(R"("tenant-7")"))
      .returns(200, "TenantPause", "The tenant.")
      .with_slashes(),
    route{"DELETE", "/api/overwatch/paused-tenants/{key}", needs::operator_,
          asks<pause_tenant_request, tenant_response, path_name, false>}
      .named("resumeTenant", "Resume a tenant")
      .details(
        "Its tasks take turns with those of other tenants again. Resuming a tenant that is not paused changes nothing.")
      .returns(200, "TenantPause", "The tenant.")
      .with_slashes(),
  };
  return tagged("limits", std::move(rows));
}

} // namespace overwatch::http
