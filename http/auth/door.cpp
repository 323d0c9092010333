#include "http/auth/door.hpp"

#include "config/text/strings.hpp"
#include "http/auth/access_secret.hpp"
#include "http/auth/account_policy.hpp"
#include "http/auth/shared_address.hpp"
#include "http/json/json_text.hpp"
#include "http/transport/client_socket.hpp"

#include <algorithm>
#include <array>
#include <random>
#include <utility>

namespace overwatch::http {

namespace {

constexpr milliseconds node_names_timeout{1'000};
constexpr uint32_t recorded_refusals = 60; // a minute, of one address

constexpr std::string_view preflight_headers =
  "Access-Control-Allow-Methods: GET, HEAD, POST, PUT, PATCH, DELETE\r\n"
  "Access-Control-Allow-Headers: Authorization, Content-Type, Content-Encoding, If-Match, If-None-Match, "
  "Last-Event-ID, Mcp-Method, Mcp-Name, Mcp-Protocol-Version, Mcp-Session-Id, X-Api-Key, X-Request-ID, Traceparent, "
  "Tracestate\r\n"
  "Access-Control-Max-Age: 600\r\n"
  "Access-Control-Allow-Private-Network: true\r\n";
constexpr std::string_view exposed_headers =
  "ETag, Link, Location, Overwatch-Cut-Short, Overwatch-Existing, Overwatch-Next-Cursor, RateLimit-Limit, "
  "RateLimit-Remaining, RateLimit-Reset, Retry-After, X-Request-ID";

bool only_reads(std::string_view method) { return intent_of(method) == intent::read; }

// `https://Example.org:443` and `example.org` are one authority: who ends TLS before us changes the scheme.
std::string authority_of(std::string_view text) {
  if (auto scheme = text.find("://"); scheme != std::string_view::npos)
    text.remove_prefix(scheme + 3);
  auto host = host_of(text);
  auto colon = text.rfind(':');
  if (colon == std::string_view::npos || text.find(']', colon) != std::string_view::npos)
    return host;
  auto port = text.substr(colon + 1);
  return port == "80" || port == "443" ? host : host + ':' + std::string{port};
}

// As browsers write an origin: in lower case, without a port that its scheme has anyway.
std::string origin_of(std::string_view text) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 2> usual_ports{
    {{"http://", ":80"}, {"https://", ":443"}}};
  if (!text.empty() && text.back() == '/')
    text.remove_suffix(1);
  for (auto [scheme, port] : usual_ports)
    if (text.size() > port.size() && text.substr(0, scheme.size()) == scheme &&
        text.substr(text.size() - port.size()) == port)
      text.remove_suffix(port.size());
  return strings::lower(text);
}

// A link that a person follows, from wherever: what it shows cannot be read there.
bool is_followed_link(const visitor& x) {
  return only_reads(x.method) && x.fetch_mode == "navigate" && x.fetch_destination == "document";
}

// The status badge is public, and is meant to be shown on other sites.
bool is_embedded_badge(const visitor& x) {
  return only_reads(x.method) && x.fetch_destination == "image" && x.path == "/status/badge.svg";
}

// It comes from this machine, and not through a proxy.
bool is_local_request(const visitor& x) {
  const auto peer = parse_ip(x.address);
  return !x.forwarded && peer && is_loopback(*peer);
}

// A key that was revoked or has expired does not count as none: that gives nobody more than it did.
bool is_keyless(const visitor& x, const caller& who) { return !who.key && !is_access_secret(secret_of(x)); }

problem too_soon(std::string message, uint32_t seconds) {
  problem out{429, "rate_limited", std::move(message), {}};
  out.retry_after = std::max(seconds, 1u);
  return out;
}

// The one that was sent, when it can be a line of the answer, else a new UUID.
std::string request_id_of(std::string_view sent) {
  constexpr size_t most = 128;
  auto is_plain = [](char c) { return c > ' ' && c < 0x7F; };
  if (!sent.empty() && sent.size() <= most && std::all_of(sent.begin(), sent.end(), is_plain))
    return std::string{sent};
  thread_local std::mt19937_64 random{std::random_device{}()};
  constexpr uint64_t version = 0xF000;
  constexpr uint64_t variant = 0xC000000000000000;
  return to_string(task_id{(random() & ~version) | 0x4000, (random() & ~variant) | 0x8000000000000000});
}

problem keys_not_current() {
  return {503,
          "unavailable",
          "this node cannot confirm that its access keys are current: it is starting, has no leader, or lags behind "
          "it. Try again, or use another node; trusted local users without a key are still served",
          {}};
}

response refuse_role(const caller& who, needs needed) {
  if (who.confined)
    return error_response(
      403, "forbidden",
      "this request requires the role admin; a program that runs as the `user` of a command or MCP server, or "
      "whose user cannot be determined, has at most the role operator without an access key");
  auto has = who.key ? "the key \"" + who.key->name + "\" has the role " + std::string{name_of(who.key->role)}
                     : "local clients without an access key have the role " + std::string{name_of(*who.role)} +
                         " (http.loopback-role)";
  return error_response(403, "forbidden",
                        "this request requires the role " + std::string{name_of(needed)} + "; " + has);
}

} // namespace

door::door(const auth_options& options, bridge& gateway)
  : options_{options}, hosts_{options.door.allowed_hosts, options.door.hosts_file,
                              [&gateway] {
                                known_hosts::names out;
                                auto cluster = gateway.ask<cluster_status>(cluster_request{}, node_names_timeout);
                                if (cluster)
                                  for (const auto& node : cluster->nodes) {
                                    out.push_back(node.node);
                                    out.push_back(node.address);
                                  }
                                return out;
                              }},
    audit_{options.door.audit_file} {
  for (const auto& text : options.door.trusted_proxies)
    if (auto range = parse_ip_range(text))
      proxies_.push_back(*range);
  for (const auto& text : options.door.allowed_origins)
    origins_.push_back(origin_of(text));
}

door::admission door::admit(const visitor& x, needs needed) {
  admission out;
  out.headers = "X-Request-ID: " + request_id_of(x.request_id) + "\r\n";
  auto peer = parse_ip(x.address);
  bool proxied = x.forwarded && peer && is_trusted(*peer);
  out.who.address = client_address(x, proxied);
  out.who.encrypted =
    x.encrypted || (proxied && x.forwarded_protocol.substr(0, x.forwarded_protocol.find(',')) == "https");
  out.who.cookie = "overwatch-" + std::to_string(x.port);
  if ((out.answer = refuse_host(x, proxied, out.who.address)))
    return out;
  if (!x.origin.empty() && std::find(origins_.begin(), origins_.end(), x.origin) != origins_.end()) {
    response cors;
    cors.header("Access-Control-Allow-Origin", x.origin)
      .header("Access-Control-Allow-Credentials", "true")
      .header("Access-Control-Expose-Headers", exposed_headers)
      .header("Vary", "Origin");
    out.headers += cors.headers;
    if (x.method == "OPTIONS" && !x.asked_method.empty()) {
      out.answer.emplace().status = 204;
      out.headers += preflight_headers;
      return out;
    }
  } else if ((out.answer = refuse_page(x, proxied))) {
    return out;
  }
  recognize_key(x, out.who);
  if (is_keyless(x, out.who))
    recognize_keyless(x, trusts_account(x), out.who);
  if ((out.answer = refuse_haste(out.who, out.headers)) || needed == needs::nothing)
    return out;
  if (needed == needs::admin || x.path == session_path) // elsewhere the role operator gives the same
    confine(x, out.who);
  if (!out.who.role)
    out.answer = refuse_stranger(x, out.who);
  else if (auto refusal = out.who.by_open_mode ? recheck(out.who, intent_of(x.method)) : std::nullopt)
    out.answer = error_response(*refusal);
  else if (!permits(*out.who.role, needed))
    out.answer = refuse_role(out.who, needed);
  else if (exceeds_limits(out.who, needed))
    out.answer = error_response(403, "forbidden",
                                "the key \"" + out.who.key->name +
                                  "\" is limited to some tasks, but this request is not; use a key without limits");
  return out;
}

std::optional<door::admission> door::admit_at_once(const visitor& x, needs needed) {
  bool is_program = x.origin.empty() && x.fetch_site.empty() && !x.forwarded;
  if (!is_program || options_.door.requests_per_minute > 0 || !hosts_.has_seen(x.host))
    return std::nullopt;
  admission out;
  out.who.address = x.address;
  out.who.encrypted = x.encrypted;
  out.who.cookie = "overwatch-" + std::to_string(x.port);
  recognize_key(x, out.who);
  if (is_keyless(x, out.who)) {
    const auto is_trusted_account = trusts_account_at_once(x);
    if (!is_trusted_account)
      return std::nullopt;
    recognize_keyless(x, *is_trusted_account, out.who);
  }
  bool is_counted = out.who.key && out.who.key->requests_per_minute > 0;
  if (is_counted || !out.who.role || !permits(*out.who.role, needed) || exceeds_limits(out.who, needed))
    return std::nullopt;
  if (needed == needs::admin || (out.who.by_open_mode && recheck(out.who, intent_of(x.method))))
    return std::nullopt;
  out.headers = "X-Request-ID: " + request_id_of(x.request_id) + "\r\n";
  return out;
}

// -- where it comes from ---------------------------------------------------------

bool door::is_trusted(const ip_address& x) const {
  return std::any_of(proxies_.begin(), proxies_.end(), [&](const ip_range& range) { return range.contains(x); });
}

// Each proxy adds who asked it, so the list is read from its end: what stands before the first address that is not
// trusted was written by who wanted to be somebody else.
std::string door::client_address(const visitor& x, bool proxied) const {
  std::string out{x.address};
  auto addresses = entries_of(x.forwarded_for);
  for (auto one = addresses.rbegin(); proxied && one != addresses.rend(); ++one) {
    auto ip = parse_ip(*one);
    if (!ip)
      break;
    out = *one;
    proxied = is_trusted(*ip);
  }
  return out;
}

// Programs of the time before HTTP/1.1 may leave the name out; browsers never do.
std::optional<response> door::refuse_host(const visitor& x, bool proxied, const std::string& address) {
  auto hosts = entries_of(proxied ? x.forwarded_host : std::string_view{});
  caller owner;
  if (const auto secret = secret_of(x); !secret.empty() && !x.host.empty() && !hosts_.know(x.host)) {
    find_key(hash_of_secret(secret), owner); // a page that rebinds a name has no key to send
    if (owner.unconfirmed)
      return error_response(keys_not_current());
    if (auto refusal = owner.key ? std::nullopt : std::optional{refuse_secret(address)};
        refusal && refusal->status == 429)
      return refusal;
  }
  if (!owner.key)
    hosts.push_back(x.host);
  for (auto host : hosts)
    if (!host.empty() && !hosts_.know(host))
      return error_response(421, "unknown_host",
                            "unknown host name \"" + host_of(host).substr(0, 253) +
                              "\"; if it is a name of this node, add it to http.allowed-hosts");
  return std::nullopt;
}

std::optional<response> door::refuse_page(const visitor& x, bool proxied) const {
  bool foreign = false;
  if (!x.fetch_site.empty()) {
    foreign = x.fetch_site != "same-origin" && x.fetch_site != "none" && !is_followed_link(x) && !is_embedded_badge(x);
  } else if (!x.origin.empty()) {
    auto hosts = entries_of(proxied ? x.forwarded_host : std::string_view{});
    hosts.push_back(x.host);
    foreign = std::none_of(hosts.begin(), hosts.end(),
                           [own = authority_of(x.origin)](auto host) { return authority_of(host) == own; });
  }
  if (!foreign)
    return std::nullopt;
  return error_response(403, "foreign_origin",
                        "cross-origin requests from " +
                          (x.origin.empty() ? "another site" : std::string{x.origin.substr(0, 253)}) +
                          " are not allowed; add the origin to http.allowed-origins");
}

// -- who it is -------------------------------------------------------------------

bool door::keys_are_current() const { return !options_.knows_access || options_.knows_access(); }

// Asks before and after the lookup: a valid key must not get 401 because the state changed in between.
void door::find_key(const std::string& hash, caller& who) const {
  bool was_current = keys_are_current();
  who.key = hash.empty() || !options_.find_key ? std::nullopt : options_.find_key(hash);
  who.unconfirmed = !who.key && !(was_current && keys_are_current());
}

void door::recognize_key(const visitor& x, caller& who) {
  if (auto secret = secret_of(x); !secret.empty()) {
    find_key(hash_of_secret(secret), who);
  } else if (auto session = find_cookie(x.cookies, who.cookie); !session.empty()) {
    who.session = session;
    find_key(sessions_.find(session), who);
  }
  if (who.key)
    who.role = who.key->role;
}

void door::recognize_keyless(const visitor& x, bool is_trusted_account, caller& who) const {
  if (is_trusted_account) {
    who.role = options_.door.loopback_role;
  } else if (!options_.mode || options_.mode() == access_mode::open) {
    // An account never gains by not being trusted.
    who.role = is_local_request(x) ? options_.door.loopback_role : access_role::admin;
    who.by_open_mode = who.role.has_value();
  }
}

bool door::trusts_account(const visitor& x) const {
  const auto& accounts = options_.door.accounts;
  return is_local_request(x) && (!accounts || accounts->rights_of(x.socket->owner().user).is_trusted);
}

// Nothing: it cannot be decided without blocking.
std::optional<bool> door::trusts_account_at_once(const visitor& x) const {
  const auto& accounts = options_.door.accounts;
  if (const auto is_local = is_local_request(x); !is_local || !accounts)
    return is_local;
  if (!x.socket->is_looked_up())
    return std::nullopt;
  return accounts->cached_rights_of(x.socket->owner().user).transform([](auto rights) { return rights.is_trusted; });
}

// In an open cluster, a confined user may also come through a proxy header or another address of this machine.
void door::confine(const visitor& x, caller& who) const {
  const auto& accounts = options_.door.accounts;
  if (who.key || who.role != access_role::admin || !accounts)
    return;
  const auto peer = parse_ip(x.address);
  const auto is_loopback_peer = peer && is_loopback(*peer);
  if (!is_loopback_peer && (!accounts->rights_of(std::nullopt).is_confined || !x.socket->owner().is_listed))
    return;
  who.confined = accounts->rights_of(x.socket->owner().user).is_confined;
  if (who.confined)
    who.role = access_role::operator_;
}

std::string door::recognize_late(caller& who, std::string_view secret) {
  caller owner;
  find_key(secret.empty() ? std::string{} : hash_of_secret(secret), owner);
  if (owner.key || is_access_secret(secret)) { // as in `is_keyless`
    who.role = owner.key ? std::optional{owner.key->role} : std::nullopt;
    who.key = std::move(owner.key);
    who.by_open_mode = false;
  }
  if (who.role)
    return recheck(who, intent::read).value_or(problem{}).message;
  if (owner.unconfirmed)
    return keys_not_current().message;
  if (!secret.empty() && !failures_.take(shared_address(who.address), failures_per_minute).allowed)
    return "too many invalid access keys from " + who.address;
  return secret.empty() ? "an access key is required; send it as `token` in `auth`"
                        : "invalid, expired or revoked access key";
}

std::optional<problem> door::recheck(const caller& who, intent purpose) const {
  if (who.key) {
    caller owner;
    find_key(who.key->hash, owner);
    if (owner.unconfirmed)
      return keys_not_current();
    if (!owner.key)
      return problem{401, "unauthorized", "the access key \"" + who.key->name + "\" was revoked or has expired", {}};
  } else if (who.by_open_mode) {
    if (options_.mode && options_.mode() != access_mode::open)
      return problem{401, "unauthorized", "authentication was enabled: remote clients need an access key", {}};
    if (purpose == intent::change && !keys_are_current()) // local reads stay available without a quorum
      return keys_not_current();
  }
  return std::nullopt;
}

std::optional<response> door::charge(const caller& who) {
  std::string headers;
  return refuse_haste(who, headers);
}

std::optional<response> door::refuse_stranger(const visitor& x, const caller& who) {
  if (who.unconfirmed || !keys_are_current())
    return error_response(keys_not_current());
  if (!secret_of(x).empty() || !who.session.empty())
    return refuse_secret(who.address);
  std::string message =
    "remote clients need an access key: create one on the node's machine, at 127.0.0.1 or ::1 (http.listen), with "
    "`overwatch access create NAME --role ROLE`, and send it as `Authorization: Bearer KEY`";
  if (is_local_request(x) && !options_.door.loopback_role)
    message = "local clients also need an access key (http.loopback-role). If none exists, start the node once with "
              "--http-loopback-role admin and create one";
  else if (is_local_request(x) && options_.door.accounts)
    message = options_.door.accounts->refusal_of(x.socket->owner().user);
  return error_response(401, "unauthorized", std::move(message))
    .header("WWW-Authenticate", "Bearer realm=\"overwatch\"");
}

response door::refuse_secret(const std::string& address) {
  auto failure = failures_.take(shared_address(address), failures_per_minute);
  if (!failure.allowed)
    return error_response(too_soon("too many invalid access keys from " + address, failure.seconds_to_next));
  return error_response(401, "unauthorized", "invalid, expired or revoked access key or session")
    .header("WWW-Authenticate", "Bearer realm=\"overwatch\", error=\"invalid_token\"");
}

std::optional<response> door::refuse_haste(const caller& who, std::string& headers) {
  auto limit =
    who.key && who.key->requests_per_minute > 0 ? who.key->requests_per_minute : options_.door.requests_per_minute;
  if (limit == 0)
    return std::nullopt;
  auto state = requests_.take(who.key ? "key " + who.key->name : shared_address(who.address), limit);
  response quota;
  quota.header("RateLimit-Limit", std::to_string(limit))
    .header("RateLimit-Remaining", std::to_string(state.remaining))
    .header("RateLimit-Reset", std::to_string(state.seconds_to_full));
  headers += quota.headers;
  if (state.allowed)
    return std::nullopt;
  return error_response(too_soon("rate limit exceeded: more than " + std::to_string(limit) +
                                   " requests per minute from " +
                                   (who.key ? "the key \"" + who.key->name + '"' : who.address) +
                                   (who.key && who.key->requests_per_minute > 0 ? "" : " (http.rate-limit)"),
                                 state.seconds_to_next));
}

// -- sessions --------------------------------------------------------------------

response door::sign_in(const caller& who, std::string_view secret) {
  auto hash = hash_of_secret(secret);
  caller owner;
  find_key(hash, owner);
  const auto& key = owner.key;
  if (!key)
    return owner.unconfirmed ? error_response(keys_not_current()) : refuse_secret(who.address);
  keep({now(), key->name, name_of(key->role), who.address, "SIGN-IN", "", 200});
  response out;
  object_writer{out.body}.text("key", key->name).text("role", name_of(key->role)).close();
  return out.header("Set-Cookie", who.cookie + '=' + sessions_.open(std::move(hash)) +
                                    "; Path=/; HttpOnly; SameSite=Strict" + (who.encrypted ? "; Secure" : ""));
}

response door::sign_out(const caller& who) {
  if (!who.session.empty())
    sessions_.close(who.session);
  response out;
  out.status = 204;
  return out.header("Set-Cookie", who.cookie + "=; Path=/; Max-Age=0; HttpOnly; SameSite=Strict");
}

// -- the audit log ---------------------------------------------------------------

void door::record(const visitor& x, const caller& who, bool is_traffic, int status, std::string_view details) {
  bool refused = status == 401 || status == 403 || status == 421;
  if (!refused && (only_reads(x.method) || is_traffic || status == 429))
    return;
  // Somebody who is refused again and again must not push out what others did.
  if (refused && !refusals_.take(shared_address(who.address), recorded_refusals).allowed)
    return;
  keep({now(), who.key ? std::string_view{who.key->name} : std::string_view{},
        who.role ? name_of(*who.role) : std::string_view{}, who.address, x.method, x.path, status, details});
}

void door::keep(const audit_log::entry& x) {
  bool failed = !audit_.add(x);
  if (failed && !audit_failed_.exchange(true) && options_.log)
    options_.log(log_level::error, "http: the audit log " + options_.door.audit_file + " cannot be written");
  if (!failed)
    audit_failed_ = false;
}

} // namespace overwatch::http
