#pragma once

#include "messages/actors.hpp"
#include "messages/compensation.hpp"

#include <caf/deduce_mpi.hpp>
#include <caf/message_handler.hpp>
#include <caf/result.hpp>

#include <algorithm>
#include <tuple>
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
std::tuple<request_handler<Signatures, Function>...> handle_each(caf::detail::type_list<Signatures...>, Function f) {
  return {request_handler<Signatures, Function>{f}...};
}

/// One handler for each request of the group: it calls `f` with the request and its `reply_of`.
template <class Group, class Function>
auto handle_all(Function f) {
  return handle_each(typename Group::signatures{}, std::move(f));
}

template <class... Handlers>
caf::detail::type_list<caf::deduce_mpi_t<Handlers>...> signatures_of(const std::tuple<Handlers...>&);

/// The behavior that has all these handlers, in the order of the interface. Each tuple is a part of its own: one
/// behavior of a hundred handlers takes four times as long to compile.
template <class Behavior, class... Tuples>
Behavior behavior_of(Tuples... handlers) {
  using found = typename caf::detail::tl_concat<decltype(signatures_of(handlers))...>::type;
  static_assert(std::is_same_v<found, typename Behavior::signatures>,
                "each request of the interface has a handler, in the same order");
  caf::message_handler all;
  (...,
   (all = all.or_else(std::apply([](auto&... each) { return caf::message_handler{std::move(each)...}; }, handlers))));
  return {typename Behavior::unsafe_init{}, std::move(all)};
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
inline uint32_t needed_protocol(const submit_workflow_request& x) {
  auto is_compensated = [](const workflow_task& y) { return y.task.spec && has_compensating_task(*y.task.spec); };
  return std::any_of(x.tasks.begin(), x.tasks.end(), is_compensated) ? compensation_protocol : 0;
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
