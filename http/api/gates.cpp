#include "config/text/nearest_name.hpp"
#include "http/api/single_request.hpp"
#include "http/api/shared_parameters.hpp"
#include "messages/guarded_name.hpp"

#include <algorithm>

/// Gates: list, get, declare, switch and forget.
namespace overwatch::http {

namespace {

// The gates are useful without their readings, so a failure to read them is no error.
gate_readings_reply gate_readings_of(service& s, const std::vector<gate_record>& gates) {
  const auto is_health = [](const gate_record& x) { return x.definition.kind == gate_kind::health; };
  if (std::none_of(gates.begin(), gates.end(), is_health))
    return {};
  auto reply = s.ask<gate_readings_reply>(gate_readings_request{});
  return reply ? std::move(*reply) : gate_readings_reply{};
}

void append_gate(std::string& out, const gate_record& gate, const gate_readings_reply& readings, bool whole) {
  object_writer json{out};
  add_fields(json, fields::gate_state_fields(), gate);
  add_fields(json, fields::gate_fields(), gate.definition);
  if (const auto found = readings.gates.find(gate.name); // a dry run may name another metric
      found != readings.gates.end() && found->second.metric == gate.definition.closes_while.metric)
    object_writer{json.member("reading")}
      .number_or_null("value", found->second.value)
      .seconds("age", found->second.age)
      .text_or_null("node", found->second.node)
      .close();
  if (whole)
    append_fields(json.member("history"), fields::gate_change_fields(), gate.history);
  json.close();
}

response gate_response(service& s, const caf::expected<gate_record>& gate) {
  return definition_response(
    gate, [&](std::string& out, const gate_record& x) { append_gate(out, x, gate_readings_of(s, {x}), true); });
}

response list_gates(service& s, const request&) {
  auto reply = s.ask<gates_reply>(gates_request{});
  if (!reply)
    return error_response(reply.error());
  const auto readings = gate_readings_of(s, reply->gates);
  return list_response("gates", reply->gates,
                       [&](std::string& out, const gate_record& x) { append_gate(out, x, readings, false); });
}

response count_approvals(service& s, const request& /*unused*/) {
  const auto reply = s.ask<type_health_reply>(type_health_request{});
  if (!reply)
    return error_response(reply.error());
  response out;
  object_writer{out.body}.integer("waiting", reply->awaiting_approval).close();
  return out;
}

response get_gate(service& s, const request& x) {
  auto reply = s.ask<gates_reply>(gates_request{});
  if (!reply)
    return error_response(reply.error());
  const auto& name = x.values.front();
  std::set<std::string> others;
  for (auto& gate : reply->gates) {
    if (gate.name == name)
      return gate_response(s, std::move(gate));
    others.insert(gate.name);
  }
  return error_response(404, "not_found",
                        "gate \"" + name + "\" is not declared" + strings::nearest_name_hint(name, others) +
                          ". `overwatch gates set` or a PUT declares a gate");
}

// In a gate that was read, `by` and `reason` describe its latest change. They describe the new one only if the client
// has replaced them.
void drop_earlier_author_and_reason(const std::vector<gate_record>& gates, set_gate_request& change) {
  for (const auto& gate : gates) {
    if (gate.name != change.name || gate.history.empty())
      continue;
    if (change.by == gate.history.front().by)
      change.by.clear();
    if (change.reason == gate.history.front().reason)
      change.reason.clear();
  }
}

caf::expected<gate_record> change_or_create_closed(service& s, const request& x, set_gate_request change) {
  auto only_existing = x;
  only_existing.if_match = "*";
  if (auto changed = put_definition(s, only_existing, change);
      changed || describe(changed.error()).field != precondition_field)
    return changed;
  auto only_new = x;
  only_new.if_none_match = "*";
  change.open = false;
  return put_definition(s, only_new, std::move(change));
}

constexpr std::array<field_rule<bool>, 1> own_gate_members{{
  {"create_closed", [](const input& in, bool& x) { read_boolean(in, x); }},
}};

response put_gate(service& s, const request& x) {
  set_gate_request change;
  auto creates_closed = false;
  if (!x.body.empty())
    if (auto error =
          read_body_fields(x, {{fields::gate_fields(), change.definition}, {fields::gate_switch_fields(), change}},
                           {own_gate_members, creates_closed}))
      return std::move(*error);
  change.name = x.values.front();
  if (x.is_own_reply) {
    const auto present = s.ask<gates_reply>(gates_request{});
    if (!present)
      return error_response(present.error());
    drop_earlier_author_and_reason(present->gates, change);
  }
  change.by = author(x.who, std::move(change.by));
  const auto is_manual = !change.definition || change.definition->kind == gate_kind::manual;
  return gate_response(s, creates_closed && is_manual && !change.open && x.if_match.empty()
                            ? change_or_create_closed(s, x, std::move(change))
                            : put_definition(s, x, std::move(change)));
}

} // namespace

std::vector<route> gate_routes() {
  std::vector<route> rows{
    route{"GET", "/api/overwatch/gates", needs::viewer, list_gates}
      .named("listGates", "List gates")
      .returns(200, "Gates", "All declared gates."),
    route{"GET", "/api/overwatch/approvals", needs::viewer, count_approvals}
      .named("countApprovals", "Count the tasks that wait for an approval")
      .details("It reads no tasks. `GET /tasks?waits_for=approval` lists them.")
      .returns(200, "Approvals", "The count."),
    route{"GET", "/api/overwatch/gates/{name}", needs::viewer, get_gate}
      .named("getGate", "Get a gate with its history")
      .takes(name_parameter())
      .returns(200, "Gate", "The gate.")
      .with_header(definition_tag_header())
      .fails_with({404}),
    route{"PUT", "/api/overwatch/gates/{name}", needs::operator_, definition_handler<put_gate>}
      .ignores_reply_fields()
      .named("setGate", "Create or update a gate")
      .details("With `kind`, the body replaces the definition, and omitted fields get their defaults. Without it, the "
               "body only switches the gate. A new gate is manual and open by default.")
      .takes({dry_run_parameter(), if_match_parameter(), if_none_match_parameter()})
      .allows_body("GateChange")
      .example("switch", R"({"open": false, "by": "ann", "reason": "release"})")
      .example("health", R"({"kind": "health", "condition": {"metric": "cpu_percent", "above": 90, "margin": 5,
        "for": "30s"}})")
      .example("window", R"({"kind": "window", "windows": [{"days": ["mon-fri"], "from": "22:00",
        "to": "06:00"}], "time_zone": "Europe/Berlin"})")
      .returns(200, "Gate", "The gate.")
      .with_header(definition_tag_header())
      .fails_with({412, 507}),
    route{"DELETE", "/api/overwatch/gates/{name}", needs::operator_,
          asks<remove_gate_request, gate_response, path_name>}
      .named("removeGate", "Delete a gate")
      .details("Fails while an unfinished task or a stored definition requires the gate.")
      .takes({if_match_parameter(), if_none_match_parameter()})
      .returns(200, "Gate", "The deleted gate.")
      .fails_with({404, 409, 412, 507}),
  };
  return tagged("gates", std::move(rows));
}

} // namespace overwatch::http
