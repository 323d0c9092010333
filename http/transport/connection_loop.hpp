#pragma once

#include "http/transport/civetweb_workers.hpp"
#include "http/transport/connection_thread.hpp"
#include "http/transport/exchange.hpp"
#include "http/transport/http_metrics.hpp"
#include "http/transport/listener.hpp"
#include "http/transport/tls.hpp"
#include "http/transport/waiting_client.hpp"

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace overwatch::http {

/// Does all socket I/O of the server on one thread, without blocking: TLS handshakes, requests, responses, streams and
/// WebSockets. It runs fast-path requests itself and passes all others to `civetweb_workers`. Thread-safe.
class connection_loop {
public:
  struct options {
    /// Connections that are idle or sending a request, and separately those that are slow to read a response. Beyond
    /// it, the one that has been inactive for longest is closed.
    size_t max_silent = 4096;
    size_t max_unsent_bytes = 0; ///< of all responses that wait for slow readers; enforced likewise
    /// For each of a handshake, the headers and a body to arrive, and for a client to take any part of a response.
    milliseconds timeout{30'000};
    std::function<void(log_level, std::string)> log;
  };

  /// How exact deadlines are.
  static constexpr milliseconds precision{100};

  /// With `identity`, clients from elsewhere have to speak TLS, and those on this machine may. `workers` must be
  /// stopped after this is stopped and before it is destroyed.
  connection_loop(std::vector<listener> listeners, std::unique_ptr<tls_identity> identity, request_handler& requests,
                  civetweb_workers& workers, http_metrics& metrics, options x);
  ~connection_loop(); ///< stops

  /// Begins to accept connections.
  void start();

  /// Its thread, which may be asked for things before it starts, too.
  std::shared_ptr<connection_thread> thread() const;

  /// Closes the connections that are idle between two requests, and from now on each other one after its response.
  /// New connections are still served.
  void end_keep_alive();

  /// Takes no connections any more, waits up to `farewell` until all who wait for an answer have got one, and ends.
  void stop(milliseconds farewell);

private:
  class state;
  std::unique_ptr<state> state_;
};

} // namespace overwatch::http
