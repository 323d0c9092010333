#pragma once

#include "actors/interfaces/wire.hpp"
#include "actors/front/handler_table.hpp"
#include "messages/actors.hpp"
#include "messages/request_traits.hpp"

#include <caf/result.hpp>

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

/// Since which version of the protocol nodes know it.
template <class Request, class = void>
struct first_protocol : std::integral_constant<uint32_t, oldest_protocol> {};
template <class Request>
struct first_protocol<Request, std::void_t<decltype(Request::since_protocol)>>
  : std::integral_constant<uint32_t, Request::since_protocol> {};

} // namespace overwatch
