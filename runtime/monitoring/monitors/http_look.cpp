#include "runtime/monitoring/monitors/http_look.hpp"

#include "config/text/digits.hpp"
#include "config/monitors/monitor_options.hpp"
#include "config/url/url.hpp"
#include "runtime/handlers/output_lines.hpp"
#include "runtime/monitoring/monitors/paths.hpp"
#include "runtime/platform/system/curl_setup.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <sstream>

namespace overwatch::monitors {

namespace {

constexpr long first_status = 100;
constexpr long last_status = 599;

std::string origin_of(const url_parts& x) { return x.scheme + "://" + x.host + ":" + std::to_string(x.port); }

/// True for the same origin, and for its upgrade to HTTPS.
bool trusts(const url_parts& x, const url_parts& other) {
  return origin_of(x) == origin_of(other) ||
         (origin_of(x) == "http://" + x.host + ":80" && origin_of(other) == "https://" + x.host + ":443");
}

std::string common_name_of(const X509* certificate) {
  std::array<char, 128> name{};
  X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name.data(), int{name.size()});
  return valid_utf8(name.data(), name.size());
}

// In quotes, with the escapes of the options `send` and `expect`.
std::string quoted_bytes(std::string_view bytes) {
  constexpr size_t max_quoted_bytes = 100;
  constexpr std::string_view digits = "0123456789abcdef";
  std::string result = "\"";
  for (const unsigned char c : bytes.substr(0, max_quoted_bytes))
    if (c == '\r' || c == '\n')
      result += c == '\r' ? "\\r" : "\\n";
    else if (c < ' ' || c > '~')
      result.append("\\x").append({digits[c / 16], digits[c % 16]});
    else
      result.append(c == '\\' ? 2 : 1, static_cast<char>(c));
  return result + (bytes.size() > max_quoted_bytes ? "...\"" : "\"");
}

/// The transfers of one check. They share one time limit and their cookies, and add their results to one `http_look`.
class check_session {
public:
  check_session(tls_trust trust, std::string proxy, milliseconds limit)
    : trust_{std::move(trust)}, proxy_{std::move(proxy)}, limit_{limit}, deadline_{std::chrono::steady_clock::now() +
                                                                                   limit} {
    set(CURLOPT_ERRORBUFFER, error_.data());
    set(CURLOPT_COOKIEFILE, "");
    set(CURLOPT_ACCEPT_ENCODING, "");
    set(CURLOPT_WRITEFUNCTION, take_body);
    set(CURLOPT_WRITEDATA, this);
    set(CURLOPT_SSL_VERIFYPEER, trust_.verify ? 1L : 0L);
    set(CURLOPT_SSL_VERIFYHOST, trust_.verify ? 2L : 0L);
    set(CURLOPT_SSL_CTX_FUNCTION, prepare_tls);
    set(CURLOPT_SSL_CTX_DATA, this);
  }

  check_session(const check_session&) = delete;
  check_session& operator=(const check_session&) = delete;

  template <class Value>
  void set(CURLoption option, Value value) {
    curl_easy_setopt(handle_.get(), option, value);
  }

  /// Returns false, with `result.problem`, if the transfer fails. `timer` says up to which step latency is measured.
  bool transfer(const std::string& url, CURLINFO timer, bool use_proxy = false) {
    auto left =
      std::max(milliseconds{1}, std::chrono::ceil<milliseconds>(deadline_ - std::chrono::steady_clock::now()));
    configure_curl(handle_.get(), {url, left, left, trust_.ca_file, use_proxy});
    if (!proxy_.empty()) {
      set(CURLOPT_PROXY, proxy_.c_str());
      set(CURLOPT_NOPROXY, ""); // the environment must not exempt a host
    }
    result.body.clear();
    result.truncated = false;
    result.body_bytes = 0;
    if (auto code = perform_transfer(handle_.get()); code != CURLE_OK && result.body_bytes) {
      result.latency_ms.reset();
      result.status.reset();
      result.unreachable = !handle_ || code == CURLE_SSL_CACERT_BADFILE;
      result.problem = reason_of(code);
      return false;
    }
    curl_off_t us = 0;
    curl_easy_getinfo(handle_.get(), timer, &us);
    result.latency_ms = result.latency_ms.value_or(0) + static_cast<double>(us) / 1000;
    return true;
  }

  /// Connects without sending a request, and runs the exchange. Its time counts as latency.
  void converse(const std::string& url, CURLINFO timer, const socket_exchange& x) {
    set(CURLOPT_CONNECT_ONLY, 1L);
    set(CURLOPT_HTTPPROXYTUNNEL, 1L);
    if (!transfer(url, proxy_.empty() ? timer : CURLINFO_TOTAL_TIME_T) || (x.send.empty() && x.expect.empty()))
      return;
    const auto began = std::chrono::steady_clock::now();
    result.problem = send(x.send);
    if (result.problem.empty())
      result.problem = receive(x.expect);
    if (result.problem.empty())
      *result.latency_ms += std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - began).count();
    else
      result.latency_ms.reset();
  }

  /// Sends `x` without following a redirect.
  bool request(const http_question& x) {
    measures_whole_body_ = x.measures_whole_body;
    std::vector<std::string> lines;
    if (x.sends_via)
      lines.emplace_back("Via: 1.1 overwatch");
    set(CURLOPT_COOKIE, nullptr);
    for (const auto& [name, value] : x.headers)
      if (is_header_named(name, "Cookie"))
        set(CURLOPT_COOKIE, value.c_str()); // joined with the cookies of redirects
      else
        lines.push_back(value.empty() ? name + ";" : name + ": " + value);
    const auto list = make_curl_list(lines);
    set(CURLOPT_HTTPHEADER, list.get());
    auto has_body = x.method != "GET" && x.method != "HEAD";
    set(CURLOPT_HTTPGET, 1L);
    set(CURLOPT_CUSTOMREQUEST, has_body ? x.method.c_str() : nullptr);
    if (has_body)
      set_request_body(handle_.get(), x.body);
    else if (x.method == "HEAD")
      set(CURLOPT_NOBODY, 1L);
    if (!transfer(x.address, CURLINFO_TOTAL_TIME_T, /*use_proxy=*/true))
      return false;
    curl_easy_getinfo(handle_.get(), CURLINFO_RESPONSE_CODE, &result.status.emplace());
    result.headers.clear();
    for (curl_header* field = nullptr;
         (field = curl_easy_nextheader(handle_.get(), CURLH_HEADER, -1, field)) != nullptr;)
      result.headers.emplace_back(field->name, field->value);
    return true;
  }

  http_look result;

private:
  std::string reason_of(CURLcode code) const {
    if (code == CURLE_OPERATION_TIMEDOUT)
      return "timed out after " + std::to_string(limit_.count()) + " ms";
    std::string detail = error_.data();
    if (proxy_.empty())
      return detail.empty() ? curl_easy_strerror(code) : detail;
    if (code == CURLE_COULDNT_CONNECT || code == CURLE_COULDNT_RESOLVE_PROXY)
      return "cannot connect to the proxy";
    const auto names_proxy = detail.find(parse_url(proxy_).host) != std::string::npos;
    return (detail.empty() || names_proxy ? curl_easy_strerror(code) : detail) + " (through the proxy)";
  }

  // False: the time is up.
  bool wait_for(short event) const {
    curl_socket_t socket = CURL_SOCKET_BAD;
    curl_easy_getinfo(handle_.get(), CURLINFO_ACTIVESOCKET, &socket);
    const auto left = std::chrono::ceil<milliseconds>(deadline_ - std::chrono::steady_clock::now());
    pollfd wanted{socket, event, 0};
    return left.count() > 0 && ::poll(&wanted, 1, static_cast<int>(left.count())) != 0;
  }

  // Empty, or the problem.
  std::string send(std::string_view bytes) {
    while (!bytes.empty()) {
      size_t sent = 0;
      auto code = curl_easy_send(handle_.get(), bytes.data(), bytes.size(), &sent);
      if (code == CURLE_AGAIN && !wait_for(POLLOUT))
        code = CURLE_OPERATION_TIMEDOUT;
      if (code != CURLE_OK && code != CURLE_AGAIN)
        return "cannot send: " + reason_of(code);
      bytes.remove_prefix(sent);
    }
    return {};
  }

  // Empty, or the problem.
  std::string receive(const std::string& expected) {
    std::string response;
    for (std::array<char, 4096> chunk{}; response.find(expected) == std::string::npos;) {
      const auto capacity = std::min(chunk.size(), max_exchange_bytes - response.size());
      size_t size = 0;
      auto code = capacity == 0 ? CURLE_OK : curl_easy_recv(handle_.get(), chunk.data(), capacity, &size);
      response.append(chunk.data(), size);
      if (size > 0 || (code == CURLE_AGAIN && wait_for(POLLIN)))
        continue;
      return "expected " + quoted_bytes(expected) + ", but received " +
             (response.empty() ? "nothing" : quoted_bytes(response)) +
             (capacity == 0         ? " in the first 64 KiB"
              : code == CURLE_AGAIN ? " within " + std::to_string(limit_.count()) + " ms"
                                    : " before the connection was closed");
    }
    return {};
  }

  static size_t take_body(char* data, size_t size, size_t count, void* context) {
    auto& session = *static_cast<check_session*>(context);
    auto& into = session.result;
    into.body.append(data, std::min(size * count, max_http_body - into.body.size()));
    into.body_bytes = into.body_bytes.value_or(0) + size * count;
    into.truncated = *into.body_bytes > max_http_body;
    if (!into.truncated || session.measures_whole_body_)
      return size * count;
    into.body_bytes.reset();
    return 0; // ends the transfer
  }

  static CURLcode prepare_tls(CURL* handle, void* tls, void* session) {
    auto* context = static_cast<SSL_CTX*>(tls);
    SSL_CTX_set_cert_verify_callback(context, verify_chain, session);
    // Without verification libcurl loads no CAs, but they decide which of the server's certificates form the chain.
    if (const auto& trust = static_cast<check_session*>(session)->trust_; !trust.verify) {
      auto cas = trust.ca_file.empty() ? system_ca_locations(handle) : ca_locations{trust.ca_file, {}};
      SSL_CTX_load_verify_dir(context, cas.directory.c_str());
      if (cas.directory.empty() || cas.file.rfind(cas.directory + '/', 0) != 0) // else it only repeats the directory
        SSL_CTX_load_verify_file(context, cas.file.c_str());
      ERR_clear_error();
    }
    return CURLE_OK;
  }

  // Verifies as OpenSSL does by default. The chain that it builds, even when it fails, has only the certificates that a
  // client depends on; the server may send others.
  static int verify_chain(X509_STORE_CTX* store, void* session) {
    auto verified = X509_verify_cert(store);
    auto& first = static_cast<check_session*>(session)->result.certificate;
    auto* chain = X509_STORE_CTX_get0_chain(store);
    for (int i = 0; i < sk_X509_num(chain); ++i) {
      const auto* certificate = sk_X509_value(chain, i);
      int days = 0;
      int seconds = 0;
      if (ASN1_TIME_diff(&days, &seconds, nullptr, X509_get0_notAfter(certificate)) != 1)
        continue;
      if (auto left = days + seconds / 86'400.0; !first || left < first->days)
        first = certificate_expiry{left, common_name_of(certificate)};
    }
    return verified > 0 ? 1 : 0;
  }

  const tls_trust trust_;
  const std::string proxy_;
  const milliseconds limit_;
  const std::chrono::steady_clock::time_point deadline_;
  bool measures_whole_body_ = false;
  std::array<char, CURL_ERROR_SIZE> error_{};
  const curl_ptr handle_ = make_curl_handle(); // if null, every transfer fails
};

// Empty if the response is not a redirect.
std::string redirect_location(const http_look& response) {
  if (*response.status / 100 == 3)
    for (const auto& [name, value] : response.headers)
      if (is_header_named(name, "Location"))
        return value;
  return {};
}

// Makes `next` the request that follows a redirect to `url`, by the rules of the Fetch standard.
void follow_redirect(const http_question& first, long status, const std::string& url, http_question& next) {
  auto trusted = trusts(parse_url(first.address), parse_url(url));
  next.address = trusted ? with_login_of(url, first.address) : url;
  if (status == 303 ? next.method != "HEAD" : next.method == "POST" && (status == 301 || status == 302))
    next.method = "GET";
  next.headers.clear();
  for (const auto& [name, value] : first.headers) {
    auto may_send = trusted || (is_public_header(name) && !is_header_named(name, "Host"));
    if (may_send && (next.method == first.method || !is_header_named(name, "Content-Type")))
      next.headers.emplace_back(name, value);
  }
}

} // namespace

std::optional<status_ranges> parse_statuses(const std::string& text) {
  status_ranges result;
  std::istringstream in{text};
  for (std::string part; std::getline(in, part, ',');) {
    auto dash = part.find('-');
    auto low = strings::parse_number<long>(part.substr(0, dash));
    auto high = dash == std::string::npos ? low : strings::parse_number<long>(part.substr(dash + 1));
    if (!low || !high || *low < first_status || *high > last_status || *low > *high)
      return std::nullopt;
    result.emplace_back(*low, *high);
  }
  return result.empty() ? std::nullopt : std::optional{std::move(result)};
}

// libcurl can follow redirects, but it would send secret headers such as X-Api-Key to every host.
http_look look_at_http(const http_question& x, milliseconds limit) {
  check_session session{x.trust, x.proxy, limit};
  auto& result = session.result;
  auto next = x;
  for (long redirects = 0; result.problem.empty(); ++redirects) {
    if (!session.request(next)) {
      result.problem += redirects > 0 ? " (after a redirect to " + origin_of(parse_url(next.address)) + ")" : "";
      break;
    }
    auto location = redirect_location(result);
    if (location.empty() || x.redirects == 0)
      break;
    if (redirects == x.redirects)
      result.problem = "more than " + std::to_string(x.redirects) + " redirects";
    else if (const auto url = resolve_url(next.address, location))
      follow_redirect(x, *result.status, *url, next);
    else
      result.problem = "a redirect has an invalid Location header";
  }
  return std::move(result);
}

http_look look_at_port(const std::string& address, const std::string& proxy, const socket_exchange& exchange,
                       milliseconds limit) {
  check_session session{{}, proxy, limit};
  session.converse("http://" + address, CURLINFO_CONNECT_TIME_T, exchange);
  return std::move(session.result);
}

http_look look_at_tls_port(const std::string& address, const std::string& server_name, const tls_trust& trust,
                           const std::string& proxy, const socket_exchange& exchange, milliseconds limit) {
  const auto destination = make_curl_list({"::" + address}); // for every host and port
  check_session session{trust, proxy, limit};
  session.set(CURLOPT_SSL_ENABLE_ALPN, 0L); // servers of other protocols refuse a client that offers only HTTP
  session.set(CURLOPT_CONNECT_TO, destination.get());
  auto authority = server_name.empty() ? address : server_name + address.substr(address.rfind(':'));
  session.converse("https://" + authority, CURLINFO_APPCONNECT_TIME_T, exchange);
  return std::move(session.result);
}

http_look look_at_unix_socket(const std::string& path, const socket_exchange& exchange, milliseconds limit) {
  check_session session{{}, {}, limit};
  auto& result = session.result;
  if (const auto error = access_error(path, W_OK); error == EACCES || error == ENOENT) {
    result.unreachable = error == EACCES;
    result.problem = result.unreachable ? "the node's user has no permission to connect" : std::strerror(error);
    return std::move(result);
  }
  session.set(CURLOPT_UNIX_SOCKET_PATH, path.c_str());
  session.converse("http://localhost", CURLINFO_CONNECT_TIME_T, exchange);
  if (result.problem.find("localhost port") != std::string::npos) // libcurl names the host of the URL
    result.problem = "no program accepts connections on this socket";
  return std::move(result);
}

} // namespace overwatch::monitors
