#include "runtime/cli/client/rest_client.hpp"

#include "config/text/pem.hpp"
#include "config/url/url.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/platform/system/curl_setup.hpp"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <optional>

namespace overwatch::cli {

namespace {

constexpr std::string_view api_prefix = "/api/overwatch";

// Ends a transfer that must not go on; libcurl only wants a value that differs from the size.
constexpr size_t stop_transfer = 0;

using steady = std::chrono::steady_clock;

struct sink {
  rest_reply* reply;
  const std::function<bool(std::string_view)>* on_data = nullptr; // of streams, once the answer is good
  const std::atomic<bool>* stop = nullptr;
  milliseconds longest_silence{}; // likewise
  steady::time_point heard = steady::now();
  bool ended_here = false;
};

size_t take_body(char* data, size_t size, size_t count, void* context) {
  auto& into = *static_cast<sink*>(context);
  const std::string_view piece{data, size * count};
  into.heard = steady::now();
  if (into.on_data != nullptr && into.reply->good()) {
    if ((*into.on_data)(piece))
      return piece.size();
    into.ended_here = true;
    return stop_transfer;
  }
  if (into.reply->body.size() + piece.size() > rest_client::max_reply_bytes)
    return stop_transfer;
  into.reply->body += piece;
  return piece.size();
}

size_t take_header(char* data, size_t size, size_t count, void* context) {
  auto& reply = *static_cast<sink*>(context)->reply;
  std::string_view line{data, size * count};
  if (line.starts_with("HTTP/")) {
    reply.headers.clear();
    const auto space = line.find(' ');
    reply.status =
      space == std::string_view::npos ? 0 : std::strtol(std::string{line.substr(space)}.c_str(), nullptr, 10);
    return size * count;
  }
  if (auto [name, value] = parse_header_line(line); !name.empty())
    reply.headers[name] = std::move(value);
  return size * count;
}

// libcurl calls it at least each second. Its own limit of idleness (CURLOPT_LOW_SPEED_TIME) counts bytes per second,
// and takes the few of a node that has nothing to tell for silence.
int watch_progress(void* context, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  auto& into = *static_cast<sink*>(context);
  if (into.stop == nullptr)
    return 0;
  into.ended_here = into.ended_here || into.stop->load();
  return into.ended_here || steady::now() - into.heard > into.longest_silence ? 1 : 0;
}

CURLcode perform_into(CURL* handle, sink& into) {
  curl_easy_setopt(handle, CURLOPT_WRITEFUNCTION, take_body);
  curl_easy_setopt(handle, CURLOPT_WRITEDATA, &into);
  curl_easy_setopt(handle, CURLOPT_HEADERFUNCTION, take_header);
  curl_easy_setopt(handle, CURLOPT_HEADERDATA, &into);
  set_progress_callback(handle, watch_progress, &into);
  return perform_transfer(handle);
}

command_failure transport_failure(const std::string& url, CURLcode code, bool connected) {
  switch (code) {
  case CURLE_URL_MALFORMAT:
  case CURLE_UNSUPPORTED_PROTOCOL:
    return {exit_code::usage,
            "'" + printable(url) + "' is not a valid node URL; use a URL such as http://127.0.0.1:8765"};
  case CURLE_COULDNT_RESOLVE_HOST:
  case CURLE_COULDNT_CONNECT:
    break;
  case CURLE_OPERATION_TIMEDOUT:
    if (connected)
      return {exit_code::server, "the node at " + url +
                                   " did not respond in time, so the outcome is unknown; check "
                                   "`overwatch list-tasks`, or put a longer --timeout SECONDS before the command"};
    break;
  case CURLE_PEER_FAILED_VERIFICATION:
  case CURLE_SSL_CACERT_BADFILE:
    return {exit_code::unreachable, "the certificate of " + url +
                                      " is not trusted, or is for another host name; specify the CA certificate with "
                                      "--ca-file or OVERWATCH_CA_FILE"};
  case CURLE_WRITE_ERROR:
    return {exit_code::server, "the response from " + url + " is larger than " +
                                 format_bytes(static_cast<double>(rest_client::max_reply_bytes)) +
                                 "; request less data"};
  default:
    return {exit_code::unreachable, "the connection to " + url + " failed: " + curl_easy_strerror(code)};
  }
  return {exit_code::unreachable,
          "cannot connect to a node at " + url + ": start one with `overwatch start`, or specify another with --url"};
}

std::string base_url_of(std::string url) {
  if (url.find("://") == std::string::npos)
    url = "http://" + url;
  url.erase(url.find_last_not_of('/') + 1);
  return url;
}

// Not the time of the connect: that is 0 when a connection was used again.
bool has_begun_transfer(CURL* handle) {
  curl_off_t begin_us = 0;
  curl_easy_getinfo(handle, CURLINFO_PRETRANSFER_TIME_T, &begin_us);
  return begin_us > 0;
}

// 429 and 503 mean that nothing was done. After 502 and 504, the outcome is unknown.
bool suggests_another_node(const rest_reply& x, bool is_read) {
  return x.status == 429 || x.status == 503 || (is_read && (x.status == 502 || x.status == 504));
}

} // namespace

void rest_client::handle_closer::operator()(void* handle) const { curl_easy_cleanup(handle); }

rest_client::rest_client(std::string url, milliseconds timeout, std::string key, std::string ca_file)
  : rest_client{std::make_shared<node_addresses>(std::vector{std::move(url)}), timeout, std::move(key),
                std::move(ca_file)} {}

rest_client::rest_client(std::shared_ptr<node_addresses> nodes, milliseconds timeout, std::string key,
                         std::string ca_file)
  : nodes_{std::move(nodes)}, timeout_{timeout}, key_{std::move(key)}, ca_file_{std::move(ca_file)} {
  for (const auto& one : nodes_->urls)
    if (const auto url = base_url_of(one); !parse_url(url).scheme.starts_with("http"))
      throw transport_failure(url, CURLE_URL_MALFORMAT, false);
  handle_.reset(make_curl_handle().release());
  if (!handle_)
    throw command_failure{exit_code::failed, "cannot initialize libcurl"};
}

std::string rest_client::url() const { return base_url_of(nodes_->urls[nodes_->current]); }

// A frozen node accepts connections, so a change that was sent to it could be repeated nowhere else. A node therefore
// gets a change only once it has responded, or if it is the last one. For the same reason, only the last try of a read
// has the whole timeout.
rest_reply rest_client::try_in_turn(bool is_read, const exchange& send_once) const {
  const auto count = nodes_->urls.size();
  const auto share = std::max(milliseconds{1}, timeout_ / static_cast<int64_t>(std::min<size_t>(count, 3)));
  const size_t first = nodes_->current;
  std::optional<rest_reply> refusal;
  std::string failures;
  for (size_t tries = 1;; ++tries) {
    const auto node = (first + tries - 1) % count;
    const auto is_last = tries == count;
    url_ = base_url_of(nodes_->urls[node]);
    auto is_begun = false;
    try {
      if (!is_read && !is_last && !nodes_->has_responded)
        transfer("GET", "/health/live", {}, share, json_type, nullptr);
      is_begun = true;
      auto reply = send_once(is_read && !is_last ? share : timeout_);
      if (!suggests_another_node(reply, is_read)) {
        nodes_->has_responded = !reply.was_cut;
        return reply;
      }
      refusal = std::move(reply);
      nodes_->leave(node);
    } catch (const command_failure& failure) {
      nodes_->leave(node);
      if (failure.code == exit_code::usage || (!is_read && is_begun && has_begun_transfer(handle_.get())))
        throw;
      if (is_last && !refusal)
        throw command_failure{failure.code, failures + failure.what()};
      failures += std::string{failure.what()} + "\n  ";
    }
    if (is_last)
      return std::move(*refusal);
  }
}

void rest_client::prepare(const std::string& method, const std::string& path) const {
  auto* handle = handle_.get();
  curl_easy_reset(handle);
  curl_options options{url_ + std::string{api_prefix} + path, connect_timeout, {}, ca_file_};
  options.user_agent = "overwatch-cli/" OVERWATCH_VERSION;
  configure_curl(handle, options);
  curl_easy_setopt(handle, CURLOPT_PATH_AS_IS, 1L); // a key may be `..`
  curl_easy_setopt(handle, CURLOPT_CUSTOMREQUEST, method.c_str());
  if (!key_.empty()) {
    curl_easy_setopt(handle, CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
    curl_easy_setopt(handle, CURLOPT_XOAUTH2_BEARER, key_.c_str());
  }
}

rest_reply rest_client::send(const std::string& method, const std::string& path, const std::string& body,
                             milliseconds longer, const char* media_type, const char* header) const {
  return try_in_turn(method == "GET", [&](milliseconds timeout) {
    return transfer(method, path, body, timeout + longer, media_type, header);
  });
}

rest_reply rest_client::transfer(const std::string& method, const std::string& path, const std::string& body,
                                 milliseconds timeout, const char* media_type, const char* header) const {
  prepare(method, path);
  auto* handle = handle_.get();
  rest_reply reply;
  sink into{&reply};
  // Without `Expect:` libcurl holds larger bodies back until the server says 100-continue.
  const auto headers = make_curl_list({std::string{"Content-Type: "} + media_type, "Expect:"});
  if (header != nullptr)
    curl_slist_append(headers.get(), header);
  curl_easy_setopt(handle, CURLOPT_TIMEOUT_MS, static_cast<long>(timeout.count()));
  if (method != "GET") {
    curl_easy_setopt(handle, CURLOPT_HTTPHEADER, headers.get());
    set_request_body(handle, body);
  }
  const auto code = perform_into(handle, into);
  if (code == CURLE_SSL_CACERT_BADFILE && !ca_file_.empty())
    if (const auto error = pem_file_error(ca_file_); !error.empty())
      throw command_failure{exit_code::unreachable, "--ca-file '" + printable(ca_file_) + "' " + error};
  if (code != CURLE_OK)
    throw transport_failure(url_, code, has_begun_transfer(handle));
  return reply;
}

rest_reply rest_client::request(const std::string& method, const std::string& path, const std::string& body,
                                milliseconds longer, const char* media_type) const {
  auto reply = send(method, path, body, longer, media_type);
  if (!reply.good())
    throw failure_of(reply);
  return reply;
}

rest_reply rest_client::stream(const std::string& path, const std::function<bool(std::string_view)>& on_data,
                               const std::atomic<bool>& stop, milliseconds silence) const {
  // Like a change, it is not repeated once it has begun, because `on_data` would get a part twice.
  return try_in_turn(false, [&](milliseconds) {
    prepare("GET", path);
    return read_stream(on_data, stop, silence);
  });
}

rest_reply rest_client::post_and_stream(const std::string& path, const std::string& body,
                                        const std::function<bool(std::string_view)>& on_data,
                                        const std::atomic<bool>& stop, milliseconds silence) const {
  const auto headers = make_curl_list(
    {std::string{"Content-Type: "} + json_type, "Accept: application/json, text/event-stream", "Expect:"});
  return try_in_turn(false, [&](milliseconds) {
    prepare("POST", path);
    curl_easy_setopt(handle_.get(), CURLOPT_HTTPHEADER, headers.get());
    set_request_body(handle_.get(), body);
    return read_stream(on_data, stop, silence);
  });
}

rest_reply rest_client::read_stream(const std::function<bool(std::string_view)>& on_data, const std::atomic<bool>& stop,
                                    milliseconds silence) const {
  auto* handle = handle_.get();
  rest_reply reply;
  sink into{&reply, &on_data, &stop, silence};
  const auto code = perform_into(handle, into);
  if (into.ended_here)
    return reply;
  reply.was_cut = code != CURLE_OK;
  // A node that stops ends its streams without a last chunk: for the reader that is an end like any other.
  // So it is for one that fell silent: its machine may be gone.
  const bool node_ended = code == CURLE_PARTIAL_FILE || code == CURLE_RECV_ERROR || code == CURLE_GOT_NOTHING ||
                          code == CURLE_ABORTED_BY_CALLBACK;
  if (code != CURLE_OK && !(node_ended && reply.good()))
    throw transport_failure(url_, code == CURLE_ABORTED_BY_CALLBACK ? CURLE_OPERATION_TIMEDOUT : code, false);
  return reply;
}

command_failure failure_of(const rest_reply& reply) {
  const auto code = reply.status >= 400 && reply.status < 500 ? exit_code::refused : exit_code::server;
  const auto content = parse_json(reply.body);
  const auto* error = content ? find_field(*content, "error") : nullptr;
  std::string message = error != nullptr ? text_of(*error, "message") : std::string{};
  if (message.empty() && error != nullptr)
    message = text_of(*content, "error");
  if (message.empty())
    message = "HTTP " + std::to_string(reply.status) +
              " without an error message; check that the URL points to an Overwatch node";
  message = (code == exit_code::refused ? "the node refused: " : "the node failed: ") + printable(message);
  const auto* parts = error != nullptr ? find_field(*error, "errors") : nullptr;
  if (parts != nullptr && parts->is_array())
    for (const auto& part : parts->get_array()) {
      // Of one fault alone the message says it already.
      const auto fault = printable(text_of(part, "field")) + ": " + printable(text_of(part, "message"));
      if (message.find(fault) == std::string::npos)
        message += "\n  " + fault;
    }
  if (const auto retry = reply.headers.find("retry-after"); retry != reply.headers.end())
    message += "\n  try again in " + printable(retry->second) + " s";
  return {code, message};
}

} // namespace overwatch::cli
