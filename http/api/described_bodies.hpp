#pragma once

#include "http/api/service.hpp"
#include "http/json/described_json.hpp"
#include "messages/fields/tables.hpp"

/// The steps that many handlers share: reading the id of the path and a body, and writing a reply.
namespace overwatch::http {

/// The handler that calls `Handle(service, request, id)` with the id in the path, or `Missing` if that is no UUID.
template <auto Handle, auto Missing = no_such_task>
response with_id(service& s, const request& x) {
  const auto id = id_of(x);
  return id ? Handle(s, x, *id) : Missing(x);
}

/// Returns the response to a body that is refused.
inline std::optional<response> read_body_fields(const request& x, std::initializer_list<described_target> targets,
                                                const own_members& own = {}) {
  return read_body(x, [&](const input& in) { read_fields(in, targets, now(), own); });
}

/// Likewise, but the request may have no body.
inline std::optional<response> read_optional_body(const request& x, std::initializer_list<described_target> targets) {
  return x.body.empty() ? std::nullopt : read_body_fields(x, targets);
}

/// What `append(out, *reply)` appends, or the error.
template <class T, class Append>
response reply_response(const caf::expected<T>& reply, Append append) {
  if (!reply)
    return error_response(reply.error());
  response out;
  append(out.body, *reply);
  return out;
}

template <class T>
response fields_response(const fields::table<T>& table, const caf::expected<T>& reply) {
  return reply_response(reply, with_fields(table));
}

/// An object whose only member is an array. `append(out, entry)` appends one entry.
template <class Range, class Append>
response list_response(std::string_view name, const Range& entries, Append append) {
  response out;
  object_writer{out.body}.array(name, entries, append).close();
  return out;
}

} // namespace overwatch::http
