#pragma once

#include "messages/monitor.hpp"
#include "runtime/monitoring/monitors/dns_query.hpp"
#include "runtime/monitoring/monitors/http_response.hpp"

#include <caf/expected.hpp>

#include <string>

namespace overwatch::monitors {

enum class service_protocol : uint8_t { http, tcp, tls, dns, ping, unix_socket };

/// The target and options of a `service` monitor.
struct service_check {
  service_protocol protocol = service_protocol::http;
  std::string endpoint;              ///< the target after its scheme
  http_question request;             ///< HTTP; its `trust` and `proxy` also apply to TCP and TLS
  http_expectations expected;        ///< HTTP; its `text` also applies to DNS
  socket_exchange exchange;          ///< TCP, TLS and Unix sockets
  std::string server_name;           ///< TLS; empty: the target's host
  std::string address;               ///< DNS: an address that the name must have; empty: any
  std::optional<dns_question> query; ///< DNS; none: the system's lookup
  size_t ping_count = 0;
};

/// Fails with the field that is wrong. No error quotes a header value, a body, a text to send or a proxy.
/// `check_options` has accepted `x`.
caf::expected<service_check> read_service_check(const monitor_definition& x);

} // namespace overwatch::monitors
