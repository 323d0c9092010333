#include "http/api/described_bodies.hpp"
#include "http/api/door_limits.hpp"
#include "http/api/shared_parameters.hpp"
#include "messages/constraint_scope.hpp"
#include "messages/machine_tasks.hpp"
#include "messages/type_constraints.hpp"
#include "messages/vehicle.hpp"

#include <map>

/// List, declare, pause and resume task types.
namespace overwatch::http {

namespace {

struct type_totals {
  uint64_t slots = 0;
  uint64_t busy = 0;
  bool is_built_in = false;
};

std::string declaration_setting(const std::string& task_type) { return "task_types." + task_type; }
std::string pause_setting(const std::string& task_type) { return "paused_types." + task_type; }

object_writer write_task_type(std::string& out, const std::string& task_type, const settings_reply& settings) {
  object_writer json{out};
  json.text("task_type", task_type).boolean("paused", settings.values.contains(pause_setting(task_type)));
  return json;
}

// A node accepts these even if it has no handler for them.
bool is_always_known(const std::string& task_type) {
  return is_machine_task(task_type) || task_type == vehicle_task_type || task_type == "user_task" ||
         task_type == "custom";
}

void append_subsystem_constraints(object_writer& json, const std::string& task_type, const settings_reply& settings,
                                  const type_constraint_table& constraints) {
  const auto prefix = std::string{type_constraints_setting} + subsystem_scope(task_type, "");
  std::vector<std::pair<std::string, const type_constraints*>> all;
  for (auto i = settings.values.lower_bound(prefix); i != settings.values.end() && i->first.starts_with(prefix); ++i)
    if (const auto* declared = constraints.find(i->first.substr(type_constraints_setting.size())))
      all.emplace_back(i->first.substr(prefix.size()), declared);
  if (!all.empty())
    json.array("subsystems", all, [](std::string& out, const auto& x) {
      object_writer one{out};
      append_fields(one.text("subsystem", x.first).member("constraints"), fields::type_constraint_fields(), *x.second);
      one.close();
    });
}

response list_task_types(service& s, const request& /*unused*/) {
  auto settings = s.ask<settings_reply>(settings_request{});
  if (!settings)
    return error_response(settings.error());
  auto pools = s.ask<pools_reply>(pools_request{});
  if (!pools)
    return error_response(pools.error());
  std::map<std::string, type_totals> types;
  for (const auto& task_type : pools->types_without_handler)
    types[task_type].is_built_in = is_always_known(task_type);
  for (const auto& pool : pools->pools) {
    types[pool.task_type].slots += pool.slots;
    types[pool.task_type].busy += pool.busy;
    types[pool.task_type].is_built_in |= pool.worker.empty();
  }
  const type_constraint_table constraints{settings->values};
  return list_response("task_types", types, [&](std::string& out, const auto& type) {
    auto json = write_task_type(out, type.first, *settings);
    json.integer("slots", type.second.slots)
      .integer("busy", type.second.busy)
      .boolean("declared", !type.second.is_built_in || settings->values.contains(declaration_setting(type.first)));
    if (const auto* declared = constraints.find(type.first))
      append_fields(json.member("constraints"), fields::type_constraint_fields(), *declared);
    append_subsystem_constraints(json, type.first, *settings, constraints);
    json.close();
  });
}

response change_task_type(service& s, const request& x, const std::string& setting, const std::string& value) {
  const auto& task_type = x.values.front();
  if (auto refused = refuse_type(x.who, task_type))
    return error_response(*refused);
  auto settings = s.ask<settings_reply>(settings_request{{{setting, value}}, setting != pause_setting(task_type)});
  if (!settings)
    return error_response(settings.error());
  response out;
  write_task_type(out.body, task_type, *settings).close();
  return out;
}

response declare_task_type(service& s, const request& x) {
  return change_task_type(s, x, declaration_setting(x.values.front()), "1");
}

response pause_task_type(service& s, const request& x) {
  return change_task_type(s, x, pause_setting(x.values.front()), "1");
}

response resume_task_type(service& s, const request& x) {
  return change_task_type(s, x, pause_setting(x.values.front()), "");
}

} // namespace

// A key that is limited to a subsystem shares its types with others, so only unlimited keys pause them.
std::vector<route> task_type_routes() {
  std::vector<route> rows{
    route{"GET", "/api/overwatch/task-types", needs::viewer, list_task_types}
      .named("listTaskTypes", "List the task types")
      .details("Every type that a node or worker serves, or that was declared.")
      .returns(200, "TaskTypes", "The task types, by name."),
    route{"PUT", "/api/overwatch/task-types/{type}", needs::task_operator, declare_task_type}
      .named("declareTaskType", "Declare a task type")
      .details("Its tasks are accepted, and wait, before any worker exists. Durable and idempotent.")
      .takes(task_type_parameter())
      .returns(200, "TaskType", "The task type after the change.")
      .fails_with({507}),
    route{"POST", "/api/overwatch/task-types/{type}/pause", needs::operator_, pause_task_type}
      .named("pauseTaskType", "Pause a task type")
      .details("Running attempts finish and submits are accepted, but no attempt starts. Durable and idempotent.")
      .takes(task_type_parameter())
      .returns(200, "TaskType", "The task type after the change.")
      .fails_with({404, 507}),
    route{"POST", "/api/overwatch/task-types/{type}/resume", needs::operator_, resume_task_type}
      .named("resumeTaskType", "Resume a task type")
      .details("Idempotent.")
      .takes(task_type_parameter())
      .returns(200, "TaskType", "The task type after the change.")
      .fails_with({507}),
  };
  return tagged("node", std::move(rows));
}

} // namespace overwatch::http
