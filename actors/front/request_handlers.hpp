#pragma once

#include "actors/front/handler_table.hpp"
#include "messages/actors.hpp"
#include "messages/compensation.hpp"

#include <caf/result.hpp>

#include <algorithm>
#include <type_traits>
#include <utility>

/// Handlers for whole groups of requests (see `messages/actors.hpp`), for who passes them on all alike.
namespace overwatch {

/// Says to a generic function which reply a request has.
template <class Reply>
struct reply_of {
  using type = Reply;
};

template <class Signature, class Function>
class request_handler;

template <class Request, class Reply, class Function>
class request_handler<caf::typed_mpi<caf::detail::type_list<Request>, caf::output_tuple<Reply>>, Function> {
public:
  explicit request_handler(Function f) : f_{std::move(f)} {}
  caf::result<Reply> operator()(Request& x) const { return f_(x, reply_of<Reply>{}); }

private:
  Function f_;
};

template <class Function, class... Signatures>
typed_handlers<Signatures...> handle_each(caf::detail::type_list<Signatures...>, Function f) {
  typed_handlers<Signatures...> list;
  (list.add(new handler_row{request_handler<Signatures, Function>{f}}), ...);
  return list;
}

/// One handler for each request of the group: it calls `f` with the request and its `reply_of`.
template <class Group, class Function>
auto handle_all(Function f) {
  return handle_each(typename Group::signatures{}, std::move(f));
}

// -- what requests say of themselves ---------------------------------------------

template <class Request, class = void>
struct only_reads : std::false_type {};
template <class Request>
struct only_reads<Request, std::enable_if_t<Request::only_reads>> : std::true_type {};

/// Does it say how old an answer may be?
template <class Request, class = void>
struct has_level : std::false_type {};
template <class Request>
struct has_level<Request, std::void_t<decltype(std::declval<Request>().level)>> : std::true_type {};

/// Since which version of the protocol nodes know it; 0: since ever.
template <class Request, class = void>
struct first_protocol : std::integral_constant<uint32_t, 0> {};
template <class Request>
struct first_protocol<Request, std::void_t<decltype(Request::since_protocol)>>
  : std::integral_constant<uint32_t, Request::since_protocol> {};

/// The same, given what the request contains.
template <class Request>
uint32_t needed_protocol(const Request&) {
  return first_protocol<Request>::value;
}
inline uint32_t needed_protocol(const submit_request& x) {
  auto holds = [](const submission& y) { return y.spec && holds_when_exhausted(*y.spec); };
  return std::any_of(x.tasks.begin(), x.tasks.end(), holds) ? held_protocol : 0;
}
inline uint32_t needed_protocol(const submit_workflow_request& x) {
  auto holds = [](const workflow_task& y) { return y.task.spec && holds_when_exhausted(*y.task.spec); };
  if (std::any_of(x.tasks.begin(), x.tasks.end(), holds))
    return held_protocol;
  auto is_compensated = [](const workflow_task& y) { return y.task.spec && has_compensating_task(*y.task.spec); };
  return std::any_of(x.tasks.begin(), x.tasks.end(), is_compensated) ? compensation_protocol : 0;
}
inline uint32_t needed_protocol(const create_join_token_request& x) {
  return x.fleet ? fleet_token_protocol : edge_protocol;
}

/// How long it may wait on purpose.
template <class Request>
milliseconds patience_of(const Request&) {
  return milliseconds{0};
}
inline milliseconds patience_of(const wait_request& x) { return std::max(milliseconds{0}, x.limit); }
inline milliseconds patience_of(const claim_request& x) { return x.wait; }
inline milliseconds patience_of(const sync_request& x) { return x.wait; }

} // namespace overwatch
