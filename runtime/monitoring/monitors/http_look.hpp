#pragma once

#include "messages/time.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

/// Network requests of `service` monitors. Each call blocks for at most `limit`, uses its own connections and is
/// thread-safe.
namespace overwatch::monitors {

/// Ranges of status codes, both ends included.
using status_ranges = std::vector<std::pair<long, long>>;

/// Reads `200-299,401`; nothing for what is none.
std::optional<status_ranges> parse_statuses(const std::string& text);

/// Names and values.
using header_fields = std::vector<std::pair<std::string, std::string>>;

struct tls_trust {
  bool verify = true;
  std::string ca_file; ///< empty: the system's CAs
};

struct http_question {
  std::string address;
  std::string method = "GET";
  header_fields headers; ///< without control characters
  std::string body;
  long redirects = 5;
  tls_trust trust;
  bool sends_via = false; ///< adds a `Via` header, so that a node does not treat the request as a local client's
  std::string proxy;      ///< a URL, which no problem quotes; empty: the proxy of the environment
  bool measures_whole_body = false; ///< reads past `max_http_body`, only to count the bytes
};

/// What follows a connection. Empty members are skipped.
struct socket_exchange {
  std::string send;
  std::string expect; ///< must occur in the first `max_exchange_bytes` that arrive
};

inline constexpr size_t max_exchange_bytes = 64 * 1024;

struct certificate_expiry {
  double days = 0;     ///< negative: it has expired
  std::string subject; ///< its common name
};

struct http_look {
  std::string problem;      ///< why there is no response; empty: there is one
  bool unreachable = false; ///< the problem is on this node, so nothing is known about the service
  std::optional<double> latency_ms;
  std::optional<certificate_expiry> certificate; ///< the first to expire, of the chains of all connections

  // The last response:
  std::optional<long> status;
  header_fields headers;
  std::string body;
  bool truncated = false;             ///< the body is longer than `max_http_body`
  std::optional<uint64_t> body_bytes; ///< none: the body was not read to its end
};

/// Bytes of a response body that are read.
inline constexpr size_t max_http_body = 1024 * 1024;

/// Sends a request and follows its redirects as a browser does, with the cookies that they set. Credentials and secret
/// headers go only to the origin of `x.address`.
http_look look_at_http(const http_question& x, milliseconds limit);

/// Connects to `host:port`, through `proxy` unless that is empty, and runs the exchange.
http_look look_at_port(const std::string& address, const std::string& proxy, const socket_exchange& exchange,
                       milliseconds limit);

/// Likewise with TLS. A `server_name` replaces the host for SNI and verification.
http_look look_at_tls_port(const std::string& address, const std::string& server_name, const tls_trust& trust,
                           const std::string& proxy, const socket_exchange& exchange, milliseconds limit);

/// Likewise with a stream socket in the file system.
http_look look_at_unix_socket(const std::string& path, const socket_exchange& exchange, milliseconds limit);

} // namespace overwatch::monitors
