#pragma once

#include "http/api/api_options.hpp"
#include "http/compat/compat_options.hpp"
#include "messages/actors.hpp"
#include "messages/in_flight_budget.hpp"

#include <caf/expected.hpp>
#include <caf/fwd.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace overwatch {

namespace http {
struct route;
} // namespace http

struct http_options : http::api_options, http::compat_options {
  std::string address = "127.0.0.1"; ///< numeric
  uint16_t port = 8765;              ///< 0: any free one
  std::vector<std::pair<std::string, uint16_t>>
    listen;                ///< all addresses, when there are several; instead of the two above
  std::string certificate; ///< PEM files, for HTTPS; empty: none. They are read again when they change
  std::string key;
  uint32_t threads = 256;            ///< requests served at once; each by a thread that starts on demand; more wait
  uint32_t max_long_requests = 4096; ///< event streams and waits at once; they cost no thread
  size_t max_body_bytes = 64u * 1024 * 1024;    ///< of a batch; other requests: at most 8 MiB of it
  size_t max_unsent_bytes = 256u * 1024 * 1024; ///< of responses that wait for slow readers; then the slowest is closed
  write_load max_in_flight = default_in_flight_limit;    ///< of submits that are not durable yet
  std::function<std::vector<http::route>()> more_routes; ///< beside those of the API; may be empty
};

/// Serves the HTTP API of `docs/api.md` by asking a gateway. Own threads; thread-safe.
class http_server {
public:
  /// Listens at once. Fails with `ec::conflict` when a port is taken, `ec::invalid` when an address or the certificate
  /// is wrong. With a certificate, clients on this machine may still speak plain HTTP; others may not.
  static caf::expected<std::unique_ptr<http_server>> start(caf::actor_system& system, gateway_actor gateway,
                                                           http_options options);

  ~http_server(); ///< stops

  /// Where it listens: the first one.
  uint16_t port() const;

  /// The actor that sends the requests of all HTTP clients to the gateway.
  caf::actor_id sender() const;

  /// Closes idle connections, and from now on each other one after its response. Clients behind a load balancer then
  /// reach another node. Requests are still served.
  void end_keep_alive();

  /// Ends waiting requests with 503 and event streams; returns when all threads are gone, in 3 s at most.
  void stop();

private:
  class state;
  explicit http_server(std::unique_ptr<state> x);

  std::unique_ptr<state> state_;
};

} // namespace overwatch
