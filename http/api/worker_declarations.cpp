#include "http/api/worker_declarations.hpp"

#include "http/api/door_limits.hpp"
#include "http/auth/sessions.hpp"
#include "http/json/described_json.hpp"
#include "http/json/json_text.hpp"
#include "http/json/task_template.hpp"
#include "messages/codec.hpp"
#include "messages/constraint_scope.hpp"
#include "messages/fields/tables.hpp"
#include "messages/needs_upgrade.hpp"

#include <ranges>
#include <utility>

namespace overwatch::http {

namespace {

// Calls `read(name, input)` for each member.
template <class Read>
void read_named_entries(const input& in, Read read) {
  if (!in.value.is_object()) {
    in.refuse("an object");
    return;
  }
  for (const auto& [name, value] : in.value.get_object())
    read(std::string{name}, input{value, in.at.child(name), in.errors});
}

void read_declared_constraints(const input& in, stated_declarations& x) {
  read_named_entries(in, [&](const std::string& task_type, const input& one) {
    if (const auto served = x.declared.types.find(task_type); served != x.declared.types.end())
      read_fields(one, {{fields::type_constraint_fields(), served->second}}, now());
    else
      in.errors.add(one.at, "value_error", "the worker does not serve this type: add it to `types`, or omit it here");
  });
}

struct declared_schedule {
  const std::string& app;
  schedule_definition& definition;
};

void read_marked_task(const input& in, declared_schedule& x) {
  auto task = in.value;
  if (auto* members = task.if_object()) {
    auto& context = (*members)["context"];
    if (context.is_null())
      context.emplace_object();
    if (auto* entries = context.if_object())
      (*entries)[app_context_name] = x.app;
  }
  read_spelled_template({task, in.at, in.errors}, x.definition.task, x.definition.task_json);
}

void read_declared_schedules(const input& in, stated_declarations& x) {
  static constexpr std::array<field_rule<declared_schedule>, 1> own{{{"task", read_marked_task}}};
  auto& all = x.declared.schedules.emplace();
  read_named_entries(in, [&](const std::string& name, const input& one) {
    declared_schedule schedule{x.declared.app, all[name]};
    read_fields(one, {{fields::schedule_fields(), schedule.definition}}, now(), {own, schedule});
  });
}

constexpr std::array<field_rule<stated_declarations>, 3> declaration_rules{{
  {"types", read_declared_constraints},
  {"schedules", read_declared_schedules},
  {"other_types",
   [](const input& in, stated_declarations& x) {
     read_texts(in, worker_limits::task_types, task_limits::type_bytes, x.other_types);
   }},
}};

// A key can declare a type only for a schedule that it may have.
caf::error declare_scheduled_types(service& s, const stated_declarations& x) {
  settings_request request{{}, true};
  if (x.declared.schedules)
    for (const auto& definition : std::views::values(*x.declared.schedules))
      if (const auto& task_type = definition.task.spec->task_type; std::ranges::contains(x.other_types, task_type))
        request.set["task_types." + task_type] = "1";
  if (request.set.empty())
    return {};
  const auto reply = s.ask<settings_reply>(std::move(request));
  return reply ? caf::error{} : reply.error();
}

} // namespace

stated_declarations read_declarations(const input& in, const std::string& app, const std::vector<served_type>& served) {
  stated_declarations result{{app}, {}, json_of(in.value)};
  for (const auto& x : served)
    result.declared.types.try_emplace(x.task_type);
  read_object(in, declaration_rules, result);
  return result;
}

std::optional<problem> limit_declarations(const caller& who, stated_declarations& x) {
  auto& declared = x.declared;
  if (who.key)
    declared.limits = who.key->limits;
  declared.worker_role = who.role == access_role::worker;
  for (auto& constraints : std::views::values(declared.types))
    limit_rates(who, constraints.rates);
  if (declared.schedules)
    for (auto& [name, definition] : *declared.schedules)
      if (auto refused = limit_task(who, definition.task)) {
        refused->message = "the schedule " + name + " was refused, because " + refused->message +
                           "; use another key, or start this worker with --no-schedules";
        return refused;
      }
  return std::nullopt;
}

void restrict_to_subsystems(const std::vector<std::string>& subsystems, stated_declarations& x) {
  if (subsystems.empty())
    return;
  for (const auto& [task_type, constraints] : std::exchange(x.declared.types, {}))
    for (const auto& subsystem : subsystems)
      x.declared.types[subsystem_scope(task_type, subsystem)] = constraints;
}

std::string digest_of(const caller& who, const stated_declarations& x) {
  constexpr size_t digits = 16;
  const auto& [app, types, schedules, limits, worker_role, refused_types] = x.declared;
  const auto* prefix = who.key && who.key->has_prefix ? "+" : "-";
  return hash_of_secret(encode(worker_declarations{app, types, {}, limits, worker_role}) + prefix + x.json)
    .substr(0, digits);
}

caf::error declare(service& s, const std::string& worker, stated_declarations x) {
  if (auto error = declare_scheduled_types(s, x))
    return error;
  const auto reply = s.ask<declare_reply>(declare_request{worker, std::move(x.declared)});
  if (reply)
    return {};
  // A worker waits for a cluster that is unavailable, but waiting does not upgrade a server.
  const auto fault = describe(reply.error());
  return fault.field != needs_upgrade_field
           ? reply.error()
           : make_error(ec::conflict, "this worker's library needs every server upgraded: " + fault.message);
}

} // namespace overwatch::http
