#include "config/text/address.hpp"
#include "config/text/strings.hpp"
#include "messages/front_bytes.hpp"
#include "runtime/monitoring/monitors/dns_look.hpp"
#include "runtime/monitoring/monitors/kinds.hpp"
#include "runtime/monitoring/monitors/metrics.hpp"
#include "runtime/monitoring/monitors/ping.hpp"
#include "runtime/monitoring/monitors/service_options.hpp"

#include <algorithm>

namespace overwatch::monitors {

namespace {

/// Checks an HTTP URL, a TCP or TLS port, a Unix socket, a name in DNS, or a host's echo replies.
class service_probe : public probe {
public:
  service_probe(const monitor_definition& x, service_check check)
    : shown_{without_secrets(x.target)}, check_{std::move(check)} {}

  std::vector<probe_finding> look(milliseconds limit) override {
    probe_finding result;
    result.resource_id = shown_;
    limit = limit * 9 / 10;
    switch (check_.protocol) {
    case service_protocol::http:
      take(result, look_at_http(check_.request, limit));
      break;
    case service_protocol::tcp:
      take(result, look_at_port(check_.endpoint, check_.request.proxy, check_.exchange, limit));
      break;
    case service_protocol::tls:
      take(result, look_at_tls_port(check_.endpoint, check_.server_name, check_.request.trust, check_.request.proxy,
                                    check_.exchange, limit));
      break;
    case service_protocol::unix_socket:
      take(result, look_at_unix_socket(check_.endpoint, check_.exchange, limit));
      break;
    case service_protocol::dns:
      resolve(result, limit);
      break;
    case service_protocol::ping:
      ping_host(result, limit);
      break;
    }
    if (!result.problem.empty())
      result.problem = shown_ + ": " + result.problem;
    if (!result.unreachable)
      result.values.insert(result.values.begin(),
                           measured(monitor_kind::service, "up", result.problem.empty() ? 1 : 0));
    return {std::move(result)};
  }

private:
  static void add(probe_finding& result, std::string_view name, std::optional<double> value,
                  const std::string& note = {}) {
    result.values.push_back(measured(monitor_kind::service, name, value, note));
  }

  void take(probe_finding& result, const http_look& seen) const {
    result.problem = seen.problem;
    result.unreachable = seen.unreachable;
    if (seen.latency_ms)
      add(result, "latency_ms", *seen.latency_ms);
    if (seen.status)
      add(result, "status_code", static_cast<double>(*seen.status));
    if (seen.status && seen.body_bytes && check_.request.method != "HEAD" &&
        check_.expected.json_metrics.count("body_bytes") == 0)
      add(result, "body_bytes", static_cast<double>(*seen.body_bytes));
    if (seen.certificate)
      add(result, "certificate_days", seen.certificate->days, seen.certificate->subject);
    else if (check_.protocol == service_protocol::tls || shown_.rfind("https://", 0) == 0)
      add(result, "certificate_days", std::nullopt,
          seen.problem.empty() ? "the server sent no certificate" : seen.problem);
    if (seen.status && seen.problem.empty())
      evaluate_response(check_.expected, seen, result);
  }

  void resolve(probe_finding& result, milliseconds limit) {
    const auto answer = check_.query ? query_dns(*check_.query, limit) : dns_.ask(check_.endpoint, limit);
    const auto& found = answer.addresses;
    result.problem = answer.problem;
    add(result, "addresses", static_cast<double>(found.size()));
    if (!result.problem.empty())
      return;
    add(result, "latency_ms", answer.latency_ms);
    const auto& text = check_.expected.text;
    if (!check_.address.empty() && std::find(found.begin(), found.end(), check_.address) == found.end())
      result.problem = "expected the address " + check_.address;
    else if (std::none_of(found.begin(), found.end(), [&](const auto& x) { return x.find(text) != std::string::npos; }))
      result.problem = "expected a record that contains \"" + text + '"';
    else
      return;
    const auto all = strings::join(found, ", ");
    constexpr size_t max_shown_bytes = 500;
    result.problem.append(", but the name resolves to ").append(front_bytes(all, max_shown_bytes));
  }

  // Prefers IPv4, because many hosts with an IPv6 address cannot be reached over IPv6 from here.
  void ping_host(probe_finding& result, milliseconds limit) {
    auto began = std::chrono::steady_clock::now();
    auto host = dns_.ask(check_.endpoint, limit / 2);
    if (host.addresses.empty()) {
      result.problem = "cannot resolve the name: " + host.problem;
      return;
    }
    std::stable_partition(host.addresses.begin(), host.addresses.end(),
                          [](const auto& x) { return x.find(':') == std::string::npos; });
    auto left = limit - std::chrono::duration_cast<milliseconds>(std::chrono::steady_clock::now() - began);
    auto replies = ping(host.addresses.front(), check_.ping_count, std::max(left, limit / 2));
    result.problem = replies.problem;
    result.unreachable = replies.unreachable;
    if (replies.latency_ms)
      add(result, "latency_ms", *replies.latency_ms);
    if (!replies.unreachable)
      add(result, "packet_loss_percent", replies.loss_percent);
  }

  const std::string shown_;
  const service_check check_;
  dns_look dns_;
};

} // namespace

made_probe make_service_probe(const monitor_definition& x) {
  auto check = read_service_check(x);
  if (!check)
    return std::move(check.error());
  return std::unique_ptr<probe>{std::make_unique<service_probe>(x, std::move(*check))};
}

} // namespace overwatch::monitors
