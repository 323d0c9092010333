#include "http/api/service.hpp"

namespace overwatch::http {

const std::vector<route>& native_routes() {
  static const auto routes = [] {
    std::vector<route> out;
    for (auto* rows : {task_routes,      batch_routes,     task_action_routes, task_log_routes, task_control_routes,
                       workflow_routes,  owed_undo_routes, gate_routes,        key_routes,      schedule_routes,
                       rule_routes,      monitor_routes,   alert_routes,       silence_routes,  receiver_routes,
                       control_routes,   stats_routes,     config_routes,      pool_routes,     worker_routes,
                       resource_routes,  cluster_routes,   event_routes,       metrics_routes,  health_summary_routes,
                       health_routes,    access_routes,    door_routes,        vehicle_routes,  bulk_routes,
                       task_type_routes, step_routes,      failure_routes,     edge_routes,     rollout_routes,
                       task_wait_routes, limit_routes,     incident_routes,    actor_routes,    worker_version_routes})
      for (auto& row : rows())
        out.push_back(row);
    return out;
  }();
  return routes;
}

response too_many_long_requests() {
  return error_response(503, "unavailable",
                        "too many open event streams and long polls; try again, or raise http.max-long-requests");
}

response hold_place(long_requests& places, std::function<void(const client_ptr&)> later) {
  auto permit = places.enter();
  if (!permit)
    return too_many_long_requests();
  response out;
  out.ends_with_connection = true;
  out.later = [later = std::move(later), held = std::make_shared<long_requests::permit>(std::move(*permit))](
                const client_ptr& client) { later(client); };
  return out;
}

std::optional<task_id> id_of(const request& x) { return parse_task_id(x.values.front()); }

std::optional<response> read_body(const request& x, const std::function<void(const input&)>& read) {
  json::value value;
  if (auto error = parse_bounded_json(x.body, {}, value))
    return error_response(to_problem(*error));
  error_list errors;
  read({value, place{}, errors});
  return errors.empty() ? std::nullopt : std::optional{error_response(errors)};
}

std::optional<response> read_consistency(const request& x, consistency& out) {
  const auto* text = x.parameters.find("consistency");
  if (!text || *text == "current")
    return std::nullopt;
  if (*text == "local") {
    out = consistency::local;
    return std::nullopt;
  }
  error_list errors;
  errors.add(place{place::document::query}.child("consistency"), "value_error",
             "expected current or local, got \"" + text->substr(0, 64) + "\"");
  return error_response(errors);
}

response no_such_task(const request& x) {
  return error_response(404, "not_found", "no task has the id \"" + x.values.front() + "\"; an id is a UUID");
}

} // namespace overwatch::http
