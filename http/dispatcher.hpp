#pragma once

#include "http/transport/head_reader.hpp"
#include "http/transport/request_body.hpp"
#include "http/api/service.hpp"

#include <atomic>
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::http {

/// One request, from its headers to its response. Used by one thread at a time.
struct exchange {
  exchange(std::string_view received, const connection_ends& ends, body_budget& budget)
    : head{received, ends}, body{head.fields(), budget} {}

  parsed_head head;
  body_reader body;
  std::chrono::steady_clock::time_point started = std::chrono::steady_clock::now();
  router::result route;
  visitor client;
  std::optional<door::admission> admission; ///< empty until the client is authorized or refused
  bool fast = false;                        ///< takes the fast path: `dispatcher::run` does not block
};

/// Routes, authorizes and handles requests. The fast path (on the thread of `connection_loop`) and the normal path (on
/// `civetweb_workers`) both go through `run`.
class dispatcher {
public:
  /// `routes` must outlive it.
  dispatcher(service& s, const std::vector<route>& routes);

  /// Starts a request from the bytes that `head_scanner` delimited. It takes the fast path if it is malformed, or if it
  /// is small, its route has a non-blocking handler, and its client can be authorized without waiting. Never blocks.
  std::shared_ptr<exchange> begin(std::string_view head, const connection_ends& ends);

  /// Authorizes the request and, once its body has arrived, handles it. Returns nothing if the client may send the
  /// rest of its body: call `expect_body`, read the body, and call this again. An exception in a handler becomes a 500.
  /// Thread-safe.
  std::optional<response> run(exchange& x);

  /// Applies the size limit to a body that has yet to arrive. Only for the thread of `connection_loop`.
  void expect_body(exchange& x) const;

  /// Records the request in the metrics when it is called with the final status.
  std::function<void(int status)> recorder(const exchange& x, const response& answer) const;

  /// Sends the submits of the fast path that have accumulated since the last call.
  void send_gathered() { service_.gateway.send_gathered(); }

private:
  const route* route_at(const exchange& x) const;
  size_t body_limit(const exchange& x) const;
  std::optional<response> respond(exchange& x);
  response handle(exchange& x, const route& row);
  response refuse_path(const request_head& head, const router::result& found) const;
  std::string without_slash(const request_head& head) const;
  response internal_error(const request_head& head, const char* what);

  service& service_;
  const std::vector<route>& routes_;
  const router router_;
  std::vector<size_t> fast_routes_; // positions in `routes_`
  body_budget budget_;
  std::atomic<uint64_t> failures_{0};
};

} // namespace overwatch::http
