#include "http/dispatcher.hpp"

#include "http/api/door_guard.hpp"
#include "http/api/heartbeat_ping.hpp"
#include "http/page/page.hpp"
#include "http/reply_fields.hpp"

#include <algorithm>
#include <chrono>

namespace overwatch::http {

namespace {

constexpr size_t usual_body_bytes = 8 * 1024 * 1024; // a payload of 1 MiB, however it is escaped, and the rest
constexpr size_t bodies_in_memory = 4;               // times `max_body_bytes`: all bodies together

// The connection thread parses this much in about the time that two visits to a worker thread take.
constexpr long long max_fast_body_bytes = 256 * 1024;

bool has_small_plain_body(const request_head& head) {
  return head.info().content_length <= max_fast_body_bytes && head.header("Transfer-Encoding").empty() &&
         head.header("Content-Encoding").empty();
}

request request_of(const request_head& head, std::vector<std::string> values, std::string body, caller who) {
  request out;
  out.path = head.path();
  out.values = std::move(values);
  out.body = std::move(body);
  out.content_type = head.header("Content-Type");
  out.last_event_id = head.header("Last-Event-ID");
  out.if_match = head.header("If-Match");
  out.accept = head.header("Accept");
  out.accept_encoding = head.header("Accept-Encoding");
  out.if_none_match = head.header("If-None-Match");
  out.mcp_version = head.header("MCP-Protocol-Version");
  out.mcp_method = head.header("Mcp-Method");
  out.mcp_name = head.header("Mcp-Name");
  out.trace = {head.header("traceparent"), head.header("tracestate")};
  if (head.asks_for("websocket")) {
    out.websocket_key = head.header("Sec-WebSocket-Key");
    out.websocket_version = head.header("Sec-WebSocket-Version");
  }
  out.who = std::move(who);
  return out;
}

response allowed_methods(const std::string& allow) {
  response out;
  out.status = 204;
  out.header("Allow", allow.empty() ? "GET, HEAD, POST, PUT, DELETE, OPTIONS" : allow + ", OPTIONS");
  return out;
}

} // namespace

struct dispatcher::routed_exchange final : exchange {
  routed_exchange(dispatcher& parent, std::string_view received, const connection_ends& ends)
    : exchange{received, ends, parent.budget_}, owner{parent} {}

  std::optional<response> run() override { return owner.run(*this); }
  bool has_admission() const override { return admission.has_value(); }
  void expect_body() override { owner.expect_body(*this); }
  std::function<void(int)> recorder(const response& answer) const override { return owner.recorder(*this, answer); }

  dispatcher& owner;
  std::chrono::steady_clock::time_point started = std::chrono::steady_clock::now();
  router::result route;
  visitor client;
  std::optional<door::admission> admission;
};

dispatcher::dispatcher(service& s, const std::vector<route>& routes, size_t max_body_bytes, dispatch_hooks hooks)
  : service_{s}, routes_{routes}, router_{routes},
    max_body_bytes_{max_body_bytes}, hooks_{std::move(hooks)}, budget_{bodies_in_memory * max_body_bytes} {
  for (size_t i = 0; i < routes.size(); ++i)
    if (routes[i].prompt != nullptr)
      fast_routes_.push_back(i);
}

std::shared_ptr<exchange> dispatcher::begin(std::string_view head, const connection_ends& ends) {
  auto x = std::make_shared<routed_exchange>(*this, head, ends);
  if (const auto& error = x->head.error()) {
    x->body.fail(*error);
    x->fast = true;
    return x;
  }
  const auto fields = x->head.fields();
  x->client = read_visitor(fields.info(), fields.path());
  x->client.socket = ends.socket;
  auto found = std::ranges::find_if(fast_routes_, [&](size_t i) {
    return routes_[i].method == x->client.method && routes_[i].pattern == x->client.path;
  });
  if (found == fast_routes_.end() || !has_small_plain_body(fields))
    return x;
  x->route.position = *found;
  x->admission = service_.entrance.admit_at_once(x->client, routes_[*found].role);
  x->fast = x->admission.has_value();
  return x;
}

std::optional<response> dispatcher::run(routed_exchange& x) {
  try {
    return respond(x);
  } catch (const std::exception& e) {
    return internal_error(x.head.fields(), e.what());
  } catch (...) {
    return internal_error(x.head.fields(), "unknown exception");
  }
}

std::optional<response> dispatcher::respond(routed_exchange& x) {
  const auto head = x.head.fields();
  if (auto error = x.head.error()) {
    hooks_.translate_error(head.method(), head.path(), true, *error);
    return error;
  }
  if (!x.admission) {
    x.route = router_.find(head.method(), page_path(head.path(), head.header("Accept")));
    if (const auto path = head.path(); route_at(x) == nullptr && path.size() > 1 && path.back() == '/')
      if (auto found = router_.find(head.method(), path.substr(0, path.size() - 1));
          found.position != router::none && is_ping_route(routes_[found.position]))
        x.route = std::move(found); // a script would not follow the redirect
    if (x.route.damaged)
      x.route.position = router::none;
    x.admission = service_.entrance.admit(x.client, route_at(x) == nullptr ? needs::any_role : route_at(x)->role);
  }
  const auto* row = route_at(x);
  auto& admitted = *x.admission;
  if (!admitted.answer && row != nullptr && x.body.wants_more())
    return std::nullopt;
  auto out = admitted.answer  ? closed(std::move(*admitted.answer))
             : row == nullptr ? closed(refuse_path(head, x.route))
                              : handle(x, *row);
  hooks_.translate_error(head.method(), head.path(), row != nullptr, out);
  out.headers += admitted.headers;
  service_.entrance.record(x.client, admitted.who, row != nullptr && !row->is_audited, out.status, out.audit);
  return out;
}

response dispatcher::handle(routed_exchange& x, const route& row) {
  if (is_ping_route(row))
    x.body.keep_only_end(max_body_bytes_);
  else if (!x.body.has_limit())
    x.body.set_limit(body_limit(x));
  std::string body;
  if (auto error = x.body.take(body))
    return std::move(*error);
  const auto head = x.head.fields();
  auto call = request_of(head, std::move(x.route.values), std::move(body), x.admission->who);
  error_list errors;
  call.parameters = query{head.query_text(), errors};
  call.parameters.check(row.query, errors);
  if (!errors.empty() && !is_ping_route(row))
    return error_response(errors);
  if (row.takes_own_reply)
    call.is_own_reply = drop_reply_fields(row, call.body);
  // The request would only wait for its timeout. The health report has the same sentence.
  if (const auto migration = service_.options.migration();
      !migration.empty() && row.role != needs::nothing && row.pattern != "/api/overwatch/health")
    return error_response(make_error(ec::unavailable, migration));
  return x.fast ? row.prompt(service_, call) : run_route(service_, row, call);
}

const route* dispatcher::route_at(const routed_exchange& x) const {
  return x.route.position == router::none ? nullptr : &routes_[x.route.position];
}

size_t dispatcher::body_limit(const routed_exchange& x) const {
  const auto& row = *route_at(x);
  if (row.body == body_size::batch)
    return max_body_bytes_;
  if (row.body == body_size::session && x.admission->who.role)
    return std::min(max_body_bytes_, hooks_.max_session_bytes);
  return std::min(max_body_bytes_, row.role == needs::nothing ? small_body_bytes : usual_body_bytes);
}

// A client may have sent its access key in an earlier message of its session, and not with this request.
void dispatcher::expect_body(routed_exchange& x) const {
  if (is_ping_route(*route_at(x))) {
    x.body.keep_only_end(max_body_bytes_);
    return;
  }
  error_list ignored; // `handle` reports them
  bool is_authenticated = route_at(x)->body == body_size::session &&
                          hooks_.has_authenticated_session(query{x.head.fields().query_text(), ignored});
  x.body.set_limit(is_authenticated ? std::min(max_body_bytes_, hooks_.max_session_bytes) : body_limit(x));
}

// The duration of a wait or a stream is the client's choice, so it is not recorded.
std::function<void(int)> dispatcher::recorder(const routed_exchange& x, const response& answer) const {
  const auto* row = route_at(x);
  bool is_timed = x.fast ? row != nullptr && row->is_timed : !answer.later;
  return [&metrics = service_.metrics, position = x.route.position, started = x.started, is_timed](int status) {
    metrics.finished(position, status, std::chrono::steady_clock::now() - started, is_timed);
  };
}

response dispatcher::refuse_path(const request_head& head, const router::result& found) const {
  constexpr size_t shown_path_bytes = 200;
  if (found.damaged)
    return error_response(400, "malformed", "the path is not percent-encoded UTF-8");
  if (head.method() == "OPTIONS" && (!found.allow.empty() || head.path() == "*"))
    return allowed_methods(found.allow);
  if (found.allow.empty()) {
    if (auto elsewhere = without_slash(head); !elsewhere.empty())
      return error_response(307, "moved", "the resource is at " + elsewhere).header("Location", elsewhere);
    // The client libraries recognize an unknown route by this prefix.
    return error_response(404, "not_found", "nothing is at " + std::string{head.path().substr(0, shown_path_bytes)});
  }
  auto text = std::string{head.method()} + " is not allowed on this path; allowed: " + found.allow + ", OPTIONS";
  return error_response(405, "method_not_allowed", text).header("Allow", found.allow + ", OPTIONS");
}

// The redirect target for a path with a superfluous trailing slash; empty if there is none.
std::string dispatcher::without_slash(const request_head& head) const {
  auto path = head.path();
  if (path.size() < 2 || path.back() != '/')
    return {};
  path.remove_suffix(1);
  if (router_.find(head.method(), path).position == router::none)
    return {};
  auto parameters = head.query_text();
  return std::string{path} + (parameters.empty() ? "" : "?") + std::string{parameters};
}

response dispatcher::internal_error(const request_head& head, const char* what) {
  auto id = std::to_string(failures_.fetch_add(1) + 1);
  if (const auto& log = service_.options.log)
    log(log_level::error, "http: internal error " + id + " in " + std::string{head.method()} + ' ' +
                            std::string{head.path()} + ": " + what);
  return closed(error_response(500, "internal", "internal error " + id + "; see the node log for details"));
}

} // namespace overwatch::http
