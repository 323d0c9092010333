#pragma once

#include "http/api/definition_validator.hpp"
#include "http/api/described_bodies.hpp"
#include "messages/guarded_name.hpp"

/// What the routes of schedules, monitors, rules, gates and silences share: `?dry_run=true`, warnings, entity tags and
/// conditional requests.
namespace overwatch::http {

/// Each stores the definition, if the preconditions of `x` hold. With `dry_run` in `x`, it validates it and returns
/// what would be stored.
caf::expected<schedule_record> put_definition(service& s, const request& x, put_schedule_request put);
caf::expected<monitor_record> put_definition(service& s, const request& x, put_monitor_request put);
caf::expected<rule_record> put_definition(service& s, const request& x, put_rule_request put);
caf::expected<gate_record> put_definition(service& s, const request& x, set_gate_request put);
caf::expected<silence_record> put_definition(service& s, const request& x, put_silence_request put);

/// Each removes the definition, if the preconditions of `x` hold, and returns it.
caf::expected<schedule_record> remove_definition(service& s, const request& x, remove_schedule_request removal);
caf::expected<monitor_record> remove_definition(service& s, const request& x, remove_monitor_request removal);
caf::expected<rule_record> remove_definition(service& s, const request& x, remove_rule_request removal);
caf::expected<gate_record> remove_definition(service& s, const request& x, remove_gate_request removal);
caf::expected<silence_record> remove_definition(service& s, const request& x, remove_silence_request removal);

/// Changes live settings, if the preconditions of `x` hold for all live settings together.
caf::expected<settings_reply> change_settings(service& s, const request& x, settings_request change);

/// The value of `ETag`. It changes with the definition, and not with runs, readings or history.
template <class Record>
std::string entity_tag_of(const Record& x) {
  return '"' + fingerprint_of(x) + '"';
}

/// Leaves out the monitor's secrets, because viewers could test guesses against the tag.
std::string entity_tag_of(const monitor_record& x);

/// Rejects an invalid `dry_run`, calls `put`, and adds the `warnings_about` the definition to its response.
response handle_definition(service& s, const request& x, handler put);

/// `handle_definition` as the handler of a route.
template <handler Put>
response definition_handler(service& s, const request& x) {
  return handle_definition(s, x, Put);
}

/// What `append(out, *record)` appends, with the definition's `ETag`; or the error.
template <class Record, class Append>
response definition_response(const caf::expected<Record>& record, Append append) {
  auto out = reply_response(record, append);
  if (record)
    out.header("ETag", entity_tag_of(*record));
  return out;
}

} // namespace overwatch::http
