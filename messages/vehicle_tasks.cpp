#include "messages/vehicle_tasks.hpp"

#include "messages/vehicle.hpp"

namespace overwatch {

namespace {

task_spec spec_at_vehicle(const std::string& vehicle, std::string name) {
  task_spec spec;
  spec.name = std::move(name);
  spec.task_type = vehicle_task_type;
  spec.subsystem = "obd2";
  spec.created_at = now();
  spec.placement.labels.emplace(label_of_vehicle(vehicle), vehicle_label_value);
  spec.resources.exclusive = {exclusive_name_of_vehicle(vehicle)};
  return spec;
}

submission with_vehicle_action(task_spec spec, const std::string& vehicle, const std::string& action) {
  std::string payload = R"({"vehicle":")";
  for (const char c : vehicle)
    payload.append(c == '"' || c == '\\' ? "\\" : "").push_back(c);
  payload += R"(","action":")" + action + "\"}";
  return {std::make_shared<const task_spec>(std::move(spec)), std::make_shared<const std::string>(std::move(payload))};
}

} // namespace

submission vehicle_diagnosis(const std::string& vehicle, const vehicle_place& place) {
  auto spec = spec_at_vehicle(vehicle, "Read " + vehicle);
  if (!place.named_by_node)
    return with_vehicle_action(std::move(spec), vehicle, "diagnose");
  spec.placement = {vehicle, {}};
  return {std::make_shared<const task_spec>(std::move(spec)),
          std::make_shared<const std::string>(R"({"action":"diagnose"})")};
}

set_gate_request clear_codes_approval() {
  set_gate_request change;
  change.name = clear_codes_gate;
  auto& gate = change.definition.emplace();
  gate.kind = gate_kind::approval;
  gate.description = "Approval to clear a vehicle's trouble codes after reviewing its report.";
  return change;
}

submission vehicle_clearing(const std::string& vehicle, const task_id& diagnosis, std::string reason) {
  auto spec = spec_at_vehicle(vehicle, "Clear the codes of " + vehicle);
  spec.description = std::move(reason);
  spec.required_gates = {std::string{clear_codes_gate}};
  spec.on_closed_gate = gate_policy::wait;
  spec.depends_on = {diagnosis};
  spec.retry = {5, backoff_kind::fixed, std::chrono::seconds{30}}; // until somebody has switched the ignition on
  return with_vehicle_action(std::move(spec), vehicle, "clear");
}

} // namespace overwatch
