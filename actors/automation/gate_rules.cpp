#include "actors/automation/gate_rules.hpp"

#include "actors/automation/named_metrics.hpp"
#include "actors/automation/open_hours.hpp"
#include "actors/state/values/described_checks.hpp"
#include "actors/state/values/document_name.hpp"
#include "actors/state/values/field_checker.hpp"
#include "messages/codec.hpp"
#include "messages/fields/tables.hpp"

#include <algorithm>

namespace overwatch {

namespace {

failure check_changed_gate(const gate_definition& x, const gate_definition& before) {
  const auto& table = fields::gate_fields();
  if (failure fault = field_checker{}.part({}, check_fields(table, x)).part({}, check_kind(table, &x, &before)))
    return fault;
  if (x.kind != gate_kind::window)
    return {};
  auto zone = time_zone::find(x.time_zone);
  return zone ? failure{} : describe(zone.error());
}

failure check_gate_request(const set_gate_request& x, const gate_definition& before) {
  return field_checker{}
    .part({}, check_document_name(x.name, max_gate_name_bytes))
    .part({}, x.definition ? check_changed_gate(*x.definition, before) : failure{})
    .part({}, check_fields(fields::gate_switch_fields(), x));
}

/// Whether a gate is open that was just declared or declared anew.
bool open_after(const gate_record& gate, bool kind_changed, timestamp now) {
  switch (gate.definition.kind) {
  case gate_kind::approval:
    return false;
  case gate_kind::window: {
    auto zone = time_zone::find(gate.definition.time_zone);
    return zone ? is_open(gate.definition.windows, *zone, now) : gate.open;
  }
  case gate_kind::health:
    return kind_changed || gate.open;
  case gate_kind::manual:
    return gate.open;
  }
  return gate.open;
}

} // namespace

caf::expected<gate_record> changed_gate(const gate_record* present, const set_gate_request& request, timestamp now) {
  gate_record result;
  if (present)
    result = *present;
  result.name = request.name;
  auto before = result.definition;
  if (auto fault = check_gate_request(request, before))
    return make_error(fault);
  if (request.definition)
    result.definition = *request.definition;
  auto kind = result.definition.kind;
  if (request.open && kind != gate_kind::manual)
    return make_error(ec::invalid, fields::why_not_switchable(kind), "/open");
  auto open = request.open.value_or(open_after(result, kind != before.kind, now));
  auto same = present && open == result.open && encode(before) == encode(result.definition);
  if (!same || !request.reason.empty())
    switch_gate(result, open, request.by.empty() ? "api" : request.by, request.reason, now);
  return result;
}

void switch_gate(gate_record& gate, bool open, std::string by, std::string reason, timestamp now) {
  gate.open = open;
  gate.history.insert(gate.history.begin(), {now, open, std::move(by), std::move(reason)});
  gate.history.resize(std::min(gate.history.size(), max_gate_history));
}

} // namespace overwatch
