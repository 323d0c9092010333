#pragma once

#include "messages/actors.hpp"

#include <type_traits>

/// What nodes and clients need to know about a request in order to pass it on.
namespace overwatch {

template <class T, class... Ts>
inline constexpr bool is_any_of = (std::is_same_v<T, Ts> || ...);

template <class Request, class Signatures>
struct reply_among {};
template <class Request, class Other, class... Rest>
struct reply_among<Request, caf::detail::type_list<Other, Rest...>>
  : reply_among<Request, caf::detail::type_list<Rest...>> {};
template <class Request, class Reply, class... Rest>
struct reply_among<
  Request, caf::detail::type_list<caf::typed_mpi<caf::detail::type_list<Request>, caf::output_tuple<Reply>>, Rest...>> {
  using type = Reply;
};

/// The type of the gateway's response to a request.
template <class Request>
using reply_to = reply_among<Request, gateway_actor::signatures>::type;

template <class Request, class = void>
struct only_reads : std::false_type {};
template <class Request>
struct only_reads<Request, std::enable_if_t<Request::only_reads>> : std::true_type {};

/// Whether the request chooses its consistency level.
template <class Request, class = void>
struct has_level : std::false_type {};
template <class Request>
struct has_level<Request, std::void_t<decltype(std::declval<Request>().level)>> : std::true_type {};

/// Whether the request is known to change nothing.
template <class Request>
bool is_read(const Request&) {
  return only_reads<Request>::value || has_level<Request>::value ||
         is_any_of<Request, log_request, get_snapshot_request, status_request, pools_request, workers_request,
                   subsystems_request, cluster_request, event_request, metrics_request>;
}
inline bool is_read(const settings_request& x) { return x.set.empty(); }

template <class Request>
constexpr bool is_resent_by(resender who) {
  if constexpr (requires { Request::resent_by; })
    return Request::resent_by == who || Request::resent_by == resender::both;
  else
    return false;
}

/// Whether a client may send the request again after it got no response.
template <class Request>
bool is_idempotent(const Request& x) {
  return is_read(x) || is_resent_by<Request>(resender::client);
}
inline bool is_idempotent(const signal_request& x) { return !x.message_id.empty(); }

/// How long the request may wait on purpose.
template <class Request>
milliseconds patience_of(const Request&) {
  return milliseconds{0};
}
inline milliseconds patience_of(const wait_request& x) { return bounded_wait(x.limit); }
inline milliseconds patience_of(const values_request& x) { return bounded_wait(x.wait); }
inline milliseconds patience_of(const claim_request& x) { return bounded_wait(x.wait); }
inline milliseconds patience_of(const sync_request& x) { return bounded_wait(x.wait); }
inline milliseconds patience_of(const event_request& x) { return bounded_wait(x.wait); }

} // namespace overwatch
