#pragma once

#include "http/definition_validator.hpp"
#include "http/service.hpp"

/// What the PUT routes of schedules, monitors, rules, gates and silences share: `?dry_run=true`, and warnings.
namespace overwatch::http {

/// Each stores the definition. With `dry_run` in `x`, it validates it and returns what would be stored.
caf::expected<schedule_record> put_definition(service& s, const request& x, put_schedule_request put);
caf::expected<monitor_record> put_definition(service& s, const request& x, put_monitor_request put);
caf::expected<rule_record> put_definition(service& s, const request& x, put_rule_request put);
caf::expected<gate_record> put_definition(service& s, const request& x, set_gate_request put);
caf::expected<silence_record> put_definition(service& s, const request& x, put_silence_request put);

/// Rejects an invalid `dry_run`, calls `put`, and adds `warnings` to its response if the definition's task names a
/// command that this node does not have.
response handle_definition(service& s, const request& x, handler put);

/// `handle_definition` as the handler of a route.
template <handler Put>
response definition_handler(service& s, const request& x) {
  return handle_definition(s, x, Put);
}

} // namespace overwatch::http
