#pragma once

#include "config/settings/settings.hpp"
#include "http/auth/door_options.hpp"
#include "http/compat/heady/options.hpp"
#include "http/compat/socketio/engine_options.hpp"
#include "http/compat/executor/options.hpp"
#include "messages/access.hpp"
#include "messages/actors.hpp"

#include <caf/expected.hpp>
#include <caf/fwd.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace overwatch {

namespace http {
class definition_validator;
struct route;
struct service;
namespace socketio {
class application;
}
} // namespace http

/// What the API shows of the node's configuration.
struct shown_configuration {
  std::map<std::string, std::string> restart_settings; ///< a PUT of one says that it changes in the file
  std::map<std::string, std::string> commands;         ///< named commands of this node -> description
  std::map<std::string, std::string> receivers;        ///< who is told of alerts -> kind

  std::shared_ptr<const http::definition_validator> validator = nullptr; ///< for dry runs; null: there are none
};

struct http_options {
  std::string address = "127.0.0.1"; ///< numeric
  uint16_t port = 8765;              ///< 0: any free one
  std::vector<std::pair<std::string, uint16_t>>
    listen;                ///< all addresses, when there are several; instead of the two above
  std::string certificate; ///< PEM files, for HTTPS; empty: none. They are read again when they change
  std::string key;
  uint32_t threads = 256;            ///< requests served at once; each costs a stack of 256 KB. More wait their turn
  uint32_t max_long_requests = 4096; ///< event streams and waits at once; they cost no thread
  size_t max_body_bytes = 64u * 1024 * 1024;    ///< of a batch; other requests: at most 8 MiB of it
  size_t max_unsent_bytes = 256u * 1024 * 1024; ///< of responses that wait for slow readers; then the slowest is closed
  size_t max_gathered = 100'000; ///< submits that are sent to the gateway as one: no more than it takes at once
  std::chrono::milliseconds request_timeout{30'000}; ///< for headers, a body, the runtime's answer, a stalled reader
  std::chrono::milliseconds event_heartbeat{15'000}; ///< an event stream is never silent for longer
  std::string version;
  /// As it is now; called from any thread.
  std::function<std::shared_ptr<const shown_configuration>()> configuration = [] {
    return std::make_shared<const shown_configuration>();
  };
  std::map<monitor_kind, std::vector<metric_rule>>
    monitor_limits; ///< those of each kind: they tell on which side a metric is bad when a client does not
  std::function<std::optional<access_key>(std::string_view hash)>
    find_key; ///< a key that counts now, by the hash of its secret; called from any thread; empty: there are none
  std::function<bool()> knows_access; ///< whether these two are current; any thread; empty: they are
  std::function<access_mode()> mode;  ///< whether strangers from elsewhere need a key; any thread; empty: `open`
  /// Blocks until a condition on the access keys holds, for at most the given time, and returns its last value.
  std::function<bool(std::chrono::milliseconds, const std::function<bool()>&)> wait_for_access =
    [](std::chrono::milliseconds, const std::function<bool()>& condition) { return condition(); };
  door_options door;
  heady_options heady;
  http::socketio::engine_options socketio; ///< `find_caller` is set by the server
  std::function<std::shared_ptr<http::socketio::application>(http::service&)>
    live; ///< makes what is served to clients of Socket.IO; empty: nothing is
  std::function<std::vector<http::route>()> more_routes; ///< beside those of the API; may be empty
  executor_options executor;
  std::map<std::string, vehicle_settings> vehicles; ///< whose adapters this node has
  std::function<void(log_level, std::string)> log;  ///< called from any thread; may be empty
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

  /// Ends waiting requests with 503 and event streams; returns when all threads are gone, in 3 s at most.
  void stop();

private:
  class state;
  explicit http_server(std::unique_ptr<state> x);

  std::unique_ptr<state> state_;
};

} // namespace overwatch
