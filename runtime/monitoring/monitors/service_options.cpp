#include "runtime/monitoring/monitors/service_options.hpp"

#include "config/text/address.hpp"
#include "config/monitors/monitor_options.hpp"
#include "config/text/strings.hpp"
#include "config/url/url.hpp"
#include "messages/error_code.hpp"
#include "runtime/monitoring/monitors/dns_look.hpp"
#include "runtime/monitoring/monitors/metrics.hpp"
#include "runtime/monitoring/monitors/options.hpp"
#include "runtime/monitoring/monitors/request_url.hpp"

#include <sys/un.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>

namespace overwatch::monitors {

namespace {

struct service_scheme {
  std::string_view prefix;
  service_protocol protocol;
};

constexpr std::array<service_scheme, 7> service_schemes{{{"http://", service_protocol::http},
                                                         {"https://", service_protocol::http},
                                                         {"tcp://", service_protocol::tcp},
                                                         {"tls://", service_protocol::tls},
                                                         {unix_socket_scheme, service_protocol::unix_socket},
                                                         {"dns:", service_protocol::dns},
                                                         {"ping:", service_protocol::ping}}};

// `host:port`, with an IPv6 address in brackets.
bool is_host_and_port(const std::string& text) {
  auto colon = text.rfind(':');
  unsigned port = 0;
  if (colon == 0 || colon == std::string::npos || text.find_first_of("/@ ") != std::string::npos ||
      (text.find(':') != colon && (text.front() != '[' || text[colon - 1] != ']')))
    return false;
  const auto* end = text.data() + text.size();
  auto read = std::from_chars(text.data() + colon + 1, end, port);
  return read.ec == std::errc{} && read.ptr == end && port > 0 && port < 65'536;
}

bool is_service_endpoint(service_protocol protocol, const std::string& text) {
  switch (protocol) {
  case service_protocol::http:
    return !text.empty() && text.find_first_of("/?# ") != 0;
  case service_protocol::tcp:
  case service_protocol::tls:
    return is_host_and_port(text);
  case service_protocol::ping:
    return strings::is_alphanumeric_or(text, ".-_") || !plain_address(text).empty();
  case service_protocol::unix_socket:
    return text.starts_with('/') && text.size() < sizeof(sockaddr_un::sun_path) && !text.contains('\0');
  case service_protocol::dns:
    break;
  }
  return !text.empty();
}

caf::error service_option_error(const std::string& name, const std::string& reason) {
  return make_error(ec::invalid, "option " + name + " " + reason, "/options/" + name);
}

// Empty if the option applies to `protocol`; otherwise the targets to which it does apply.
std::string targets_of_option(const std::string& name, service_protocol protocol) {
  if (name == "text" && protocol == service_protocol::dns)
    return {};
  if (name == "address" || name == "lookup" || name == "record" || name == "resolver")
    return protocol == service_protocol::dns ? "" : "dns:NAME";
  if (name == "count")
    return protocol == service_protocol::ping ? "" : "ping:HOST";
  if (name == "server-name")
    return protocol == service_protocol::tls ? "" : "tls://HOST:PORT";
  const auto is_port = protocol == service_protocol::tcp || protocol == service_protocol::tls;
  if (name == "send" || name == "expect")
    return is_port || protocol == service_protocol::unix_socket ? "" : "tcp://, tls:// and unix:";
  if (name == proxy_option)
    return is_port || protocol == service_protocol::http ? "" : "http://, https://, tcp:// and tls://";
  if (protocol == service_protocol::http)
    return {};
  if (name == "verify" || name == "ca-file")
    return protocol == service_protocol::tls ? "" : "https:// and tls://";
  return "http:// and https://";
}

caf::error check_header_option(const std::string& option, const std::string& name, const std::string& value) {
  if (!strings::is_alphanumeric_or(name, "!#$%&'*+-.^_`|~"))
    return service_option_error(option, "must end in a header name, such as X-Api-Key");
  if (std::ranges::any_of(value, [](unsigned char c) { return std::iscntrl(c) != 0 && c != '\t'; }))
    return service_option_error(option, "must not contain line breaks or other control characters");
  return {};
}

caf::error read_http_request(const monitor_definition& x, http_question& request) {
  request.redirects = static_cast<long>(number_option(x, "redirects"));
  request.body = text_option(x, "body");
  request.method = request.body.empty() || x.options.contains("method") ? text_option(x, "method") : "POST";
  if (!request.body.empty() && (request.method == "GET" || request.method == "HEAD"))
    return wrong_option(x, "method", "one that has a body, such as POST");
  auto has_type = false;
  for (const auto& [name, value] : option_family(x, request_header_option)) {
    auto option = std::string{request_header_option} + name;
    if (auto error = check_header_option(option, name, value))
      return error;
    if (is_header_named(name, "Content-Length") || is_header_named(name, "Transfer-Encoding"))
      return service_option_error(option, "is derived from the body; omit it");
    has_type = has_type || is_header_named(name, "Content-Type");
    request.headers.emplace_back(name, value);
  }
  if (!has_type && request.body.find_first_of("{[") == 0)
    request.headers.emplace_back("Content-Type", "application/json");
  return {};
}

caf::error read_http_expectations(const monitor_definition& x, http_expectations& expected) {
  auto statuses = parse_statuses(text_option(x, "status"));
  if (!statuses)
    return wrong_option(x, "status", "status codes from 100 to 599, such as 200-299,401");
  expected.statuses = std::move(*statuses);
  expected.text = text_option(x, "text");
  expected.absent_text = text_option(x, "absent-text");
  expected.headers = option_family(x, "response-header.");
  expected.json_fields = option_family(x, "json.");
  expected.json_metrics = option_family(x, "metric.");
  expected.loose_json = flag_option(x, "loose-json");
  for (const auto& [name, text] : expected.headers)
    if (auto error = check_header_option("response-header." + name, name, text))
      return error;
  for (const auto& [name, path] : expected.json_metrics) {
    // Monitors of earlier releases may have a metric of their own named `body_bytes`.
    if (!strings::is_alphanumeric_or(name, "_") || (find_metric(x.kind, name) != nullptr && name != "body_bytes"))
      return service_option_error("metric." + name, "must end in a new metric name of letters, digits and _");
    if (path.empty())
      return wrong_option(x, "metric." + name, "the path of a JSON field, such as queue.depth");
  }
  if (text_option(x, "method") != "HEAD" || !expected.needs_body())
    return {};
  return expected.text.empty() ? wrong_option(x, "method", "one whose response has a body, such as GET")
                               : wrong_option(x, "text", "omitted: a response to HEAD has no body");
}

// Decodes `\r`, `\n`, `\t`, `\\` and `\xNN`.
caf::error read_escaped_option(const monitor_definition& x, const std::string& name, std::string& out) {
  constexpr std::string_view letters = "rnt\\";
  constexpr std::string_view meanings = "\r\n\t\\";
  const auto text = text_option(x, name);
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\') {
      out += text[i];
      continue;
    }
    const auto rest = std::string_view{text}.substr(i + 1, 3);
    const auto* end = rest.data() + rest.size();
    uint8_t byte = 0;
    if (!rest.empty() && letters.contains(rest.front())) {
      out += meanings[letters.find(rest.front())];
      ++i;
    } else if (rest.size() == 3 && rest.front() == 'x' && std::from_chars(rest.data() + 1, end, byte, 16).ptr == end) {
      out += static_cast<char>(byte);
      i += rest.size();
    } else {
      return service_option_error(name, "has an invalid escape at byte " + std::to_string(i + 1) +
                                          R"(; use \r, \n, \t, \\ or \xNN)");
    }
  }
  return {};
}

caf::error read_socket_options(const monitor_definition& x, service_check& check) {
  if (auto error = read_escaped_option(x, "send", check.exchange.send))
    return error;
  if (auto error = read_escaped_option(x, "expect", check.exchange.expect))
    return error;
  const auto& proxy = check.request.proxy = text_option(x, proxy_option);
  constexpr std::array schemes{"http://", "https://", "socks4://", "socks4a://", "socks5://", "socks5h://"};
  const auto has_scheme = std::ranges::any_of(schemes, [&](auto y) { return proxy.starts_with(y); });
  if (proxy.empty() || (has_scheme && proxy.find_first_of(std::string_view{" \0", 2}) == std::string::npos &&
                        !parse_url(proxy).host.empty()))
    return {};
  return service_option_error(proxy_option, "must be SCHEME://[USER:PASSWORD@]HOST:PORT with the scheme http, https, "
                                            "socks4, socks4a, socks5 or socks5h; percent-encode the password");
}

// A monitor from before the option `lookup` has none of these options.
caf::error read_dns_question(const monitor_definition& x, service_check& check) {
  const auto lookup = text_option(x, "lookup");
  const auto record = text_option(x, "record");
  const auto resolver = text_option(x, "resolver");
  const auto has_dns_option = !record.empty() || !resolver.empty();
  if (lookup == "system" && has_dns_option)
    return wrong_option(x, "lookup", "dns with the options record and resolver");
  if (lookup != "dns" && !has_dns_option)
    return {};
  if (!strings::is_alphanumeric_or(check.endpoint, ".-_*") || !plain_address(check.endpoint).empty())
    return wrong_target(x, "dns:NAME with a name in ASCII (the xn-- form of an international one), or have the option "
                           "lookup=system");
  if (!check.address.empty() && !record.empty() && record != "A" && record != "AAAA")
    return service_option_error("address", "is for A and AAAA records; use the option text");
  check.query = {check.endpoint, record, parse_dns_server(resolver)};
  if (!resolver.empty() && !check.query->server)
    return wrong_option(x, "resolver", "an IP address with an optional port, such as 192.0.2.1 or [2001:db8::1]:5353");
  return {};
}

} // namespace

caf::expected<service_check> read_service_check(const monitor_definition& x) {
  const auto* scheme =
    std::ranges::find_if(service_schemes, [&x](const auto& one) { return x.target.starts_with(one.prefix); });
  if (scheme == service_schemes.end() || !is_service_endpoint(scheme->protocol, x.target.substr(scheme->prefix.size())))
    return wrong_target(x, "https://host/path, http://host:port/path, tcp://host:port, tls://host:port, unix:/PATH (up "
                           "to 107 bytes), ping:HOST or dns:NAME");
  service_check result;
  result.protocol = scheme->protocol;
  result.endpoint = x.target.substr(scheme->prefix.size());
  if (result.protocol == service_protocol::http) {
    auto url = request_url(x.target);
    if (!url)
      return wrong_target(
        x, "a valid URL: check its host and port, and write /, ? and # in a user name or password as %2F, %3F and %23");
    result.request.address = std::move(*url);
  }
  for (const auto& [name, value] : x.options)
    if (auto targets = targets_of_option(name, result.protocol);
        !targets.empty() && find_option(x.kind, name) != nullptr)
      return service_option_error(name, "is for " + targets + ", not for " + without_secrets(x.target));
  if (auto error = read_http_request(x, result.request))
    return error;
  if (auto error = read_http_expectations(x, result.expected))
    return error;
  if (auto error = read_socket_options(x, result))
    return error;
  auto& request = result.request;
  request.measures_whole_body = has_threshold_for(x, "body_bytes") && !x.options.contains("metric.body_bytes");
  if (request.measures_whole_body && (result.protocol != service_protocol::http || request.method == "HEAD"))
    return make_error(ec::invalid, "body_bytes needs an HTTP response with a body; remove this threshold",
                      "/limits/body_bytes");
  request.trust = {flag_option(x, "verify"), text_option(x, "ca-file")};
  // Otherwise an operator could change or read admin data through a node's loopback address.
  request.sends_via = (request.method != "GET" && request.method != "HEAD") || !request.headers.empty() ||
                      !result.expected.json_fields.empty() || !result.expected.json_metrics.empty();
  result.server_name = text_option(x, "server-name");
  if (!result.server_name.empty() && !strings::is_alphanumeric_or(result.server_name, ".-_"))
    return wrong_option(x, "server-name", "a host name, such as mail.example.org");
  result.address = plain_address(text_option(x, "address"));
  if (result.address.empty() && !text_option(x, "address").empty())
    return wrong_option(x, "address", "an IP address");
  if (auto error = read_dns_question(x, result))
    return error;
  result.ping_count = static_cast<size_t>(number_option(x, "count"));
  return result;
}

} // namespace overwatch::monitors
