#pragma once

#include "http/api/service.hpp"
#include "http/transport/exchange.hpp"

#include <atomic>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::http {

/// What the compatibility APIs add to the handling of every request. All functions must be set.
struct dispatch_hooks {
  /// May rewrite an error response. `is_route`: the method and path match a route. Called from any thread.
  std::function<void(std::string_view method, std::string_view path, bool is_route, response&)> translate_error;
  /// For routes with `body_size::session`: whether the query names a session that has sent an access key. Called on
  /// the thread of `connection_loop`.
  std::function<bool(const query&)> has_authenticated_session;
  size_t max_session_bytes = 0; ///< the body limit of those routes for authenticated clients
};

/// Routes, authorizes and handles requests. The fast path (on the thread of `connection_loop`) and the normal path (on
/// `civetweb_workers`) both go through `run`.
class dispatcher final : public request_handler {
public:
  /// `routes` must outlive it. `max_body_bytes` is the body limit of a batch.
  dispatcher(service& s, const std::vector<route>& routes, size_t max_body_bytes, dispatch_hooks hooks);

  /// A request takes the fast path if it is malformed, or if it is small, its route has a non-blocking handler, and its
  /// client can be authorized without waiting.
  std::shared_ptr<exchange> begin(std::string_view head, const connection_ends& ends) override;

  void send_gathered() override { service_.gateway.send_gathered(); }

private:
  struct routed_exchange;

  std::optional<response> run(routed_exchange& x);
  void expect_body(routed_exchange& x) const;
  std::function<void(int status)> recorder(const routed_exchange& x, const response& answer) const;
  const route* route_at(const routed_exchange& x) const;
  size_t body_limit(const routed_exchange& x) const;
  std::optional<response> respond(routed_exchange& x);
  response handle(routed_exchange& x, const route& row);
  response refuse_path(const request_head& head, const router::result& found) const;
  std::string without_slash(const request_head& head) const;
  response internal_error(const request_head& head, const char* what);

  service& service_;
  const std::vector<route>& routes_;
  const router router_;
  const size_t max_body_bytes_;
  const dispatch_hooks hooks_;
  std::vector<size_t> fast_routes_; // positions in `routes_`
  body_budget budget_;
  std::atomic<uint64_t> failures_{0};
};

} // namespace overwatch::http
