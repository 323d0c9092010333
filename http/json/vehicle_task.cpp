#include "http/json/vehicle_task.hpp"

#include "config/text/bounded_json.hpp"
#include "config/text/json_member.hpp"
#include "config/vehicles/vehicle_adapter.hpp"
#include "messages/vehicle.hpp"

namespace overwatch::http {

namespace {

void hold(const std::string& what, task_spec& spec) {
  auto name = exclusive_name_of_vehicle(what);
  if (spec.resources.exclusive.empty() && name.size() <= task_limits::label_bytes)
    spec.resources.exclusive.push_back(std::move(name));
}

} // namespace

void place_vehicle_task(std::string_view payload, task_spec& spec) {
  boost::json::value parsed;
  if (spec.task_type != vehicle_task_type || parse_bounded_json(payload, {}, parsed, user_data::whole) ||
      !parsed.is_object())
    return;
  const auto* object = &parsed.get_object();
  if (auto vehicle = text_in(*object, "vehicle"); !vehicle.empty()) {
    auto label = label_of_vehicle(vehicle);
    if (spec.placement.empty() && label.size() <= task_limits::label_bytes)
      spec.placement.labels.emplace(std::move(label), vehicle_label_value);
    hold(vehicle, spec);
  } else if (auto adapter = text_in(*object, "adapter"); !adapter.empty()) {
    hold(vehicles::normal_adapter(adapter), spec);
  }
}

} // namespace overwatch::http
