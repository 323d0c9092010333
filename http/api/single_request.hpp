#pragma once

#include "http/api/definitions.hpp"
#include "http/api/described_bodies.hpp"
#include "http/api/door_limits.hpp"

#include <type_traits>

/// Handlers for the routes that make one request to the gateway. Such a route names the request:
///
///     route{"POST", ".../{name}/pause", needs::operator_,
///           asks<control_schedule_request, schedule_response, path_name, schedule_action::pause>}
///
/// `Members` are the first members of the request: constants, or functions of the HTTP request. A member `by` gets the
/// author, from the body or from `?by=`. `Respond` determines the reply's type. It is the function that returns the
/// reply's table, or one of the other functions that `respond_with` takes.
namespace overwatch::http {

/// The first `{...}` segment of the path.
inline std::string path_name(const request& x) { return x.values.front(); }

inline std::string node_in_query(const request& x) { return x.parameters.text("node"); }

/// For a member that the body sets.
inline std::string from_body(const request& /*unused*/) { return {}; }

namespace single_request {

template <class Reply, class Request>
caf::expected<Reply> reply_to(service& s, const request& x, const Request& message) {
  if constexpr (requires { remove_definition(s, x, message); })
    return remove_definition(s, x, message);
  else
    return s.ask<Reply>(message);
}

template <class Reply>
response respond_with(const fields::table<Reply>& (*table)(), service& s, const request& x, const auto& message) {
  return fields_response(table(), reply_to<Reply>(s, x, message));
}

template <class Reply>
response respond_with(response (*make)(const caf::expected<Reply>&), service& s, const request& x,
                      const auto& message) {
  return make(reply_to<Reply>(s, x, message));
}

template <class Reply>
response respond_with(response (*make)(service&, const caf::expected<Reply>&), service& s, const request& x,
                      const auto& message) {
  return make(s, reply_to<Reply>(s, x, message));
}

/// For a response that repeats a part of the request.
template <class Reply, class Request>
response respond_with(response (*make)(const Request&, const Reply&), service& s, const request& x,
                      const Request& message) {
  const auto reply = reply_to<Reply>(s, x, message);
  return reply ? make(message, *reply) : error_response(reply.error());
}

template <auto Member>
auto value_for(const request& x) {
  if constexpr (std::is_invocable_v<decltype(Member), const request&>)
    return Member(x);
  else
    return Member;
}

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wmissing-field-initializers" // the other members keep their defaults
template <class Request, auto... Members>
Request request_of([[maybe_unused]] const request& x) {
  return Request(value_for<Members>(x)...);
}
#pragma GCC diagnostic pop

template <auto Respond, class Request>
response send(service& s, const request& x, Request message) {
  if constexpr (requires { message.by; })
    message.by = author(x.who, message.by.empty() ? x.parameters.text("by") : message.by);
  return respond_with(Respond, s, x, message);
}

template <class Request>
Request owner_of(const fields::table<Request>& (*table)());

} // namespace single_request

template <class Request, auto Respond, auto... Members>
response asks(service& s, const request& x) {
  return single_request::send<Respond>(s, x, single_request::request_of<Request, Members...>(x));
}

/// Likewise, for a request whose other members are in the body. `Fields` returns their table.
template <auto Fields, auto Respond, auto... Members>
response asks_with_body(service& s, const request& x) {
  auto message = single_request::request_of<decltype(single_request::owner_of(Fields)), Members...>(x);
  if (auto refusal = read_body_fields(x, {{Fields(), message}}))
    return std::move(*refusal);
  return single_request::send<Respond>(s, x, std::move(message));
}

template <auto Fields, auto Respond, auto... Members>
response asks_with_optional_body(service& s, const request& x) {
  return x.body.empty() ? asks<decltype(single_request::owner_of(Fields)), Respond, Members...>(s, x)
                        : asks_with_body<Fields, Respond, Members...>(s, x);
}

/// For a request whose only member is the id in the path.
template <class Request, auto Respond, auto Missing = no_such_task>
response asks_by_id(service& s, const request& x) {
  const auto id = id_of(x);
  return id ? single_request::send<Respond>(s, x, Request{*id}) : Missing(x);
}

/// Likewise, for a change of a task, which a limited key must be permitted. The response is the task.
template <class Request>
response changes_task(service& s, const request& x) {
  const auto id = id_of(x);
  auto refusal = id ? refuse_task(s, x.who, *id) : no_such_task(x);
  return refusal ? std::move(*refusal) : task_response(s.ask<task_record>(Request{*id}));
}

} // namespace overwatch::http
