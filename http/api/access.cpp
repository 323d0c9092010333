#include "http/api/shared_parameters.hpp"
#include "http/auth/access_secret.hpp"
#include "http/json/json_text.hpp"
#include "http/api/service.hpp"
#include "http/auth/sessions.hpp"

/// Access keys: list, create, get, revoke; and whether the cluster is open.
namespace overwatch::http {

namespace {

namespace limits = task_limits;

constexpr size_t max_types_of_key = 100;
constexpr int64_t most_requests_per_minute = 1'000'000;

struct access_key_body {
  access_key key;
  timestamp now;
  bool has_role = false;
};

constexpr std::array<field_rule<access_key_body>, 8> access_key_rules{{
  {"name", [](const input& in, access_key_body& x) { read_text(in, 1, limits::label_bytes, x.key.name); }},
  {"role", [](const input& in, access_key_body& x) { x.has_role = read_name(in, access_role_names, x.key.role); }},
  {"task_types",
   [](const input& in, access_key_body& x) {
     read_texts(in, max_types_of_key, limits::label_bytes, x.key.limits.task_types);
   }},
  {"subsystem",
   [](const input& in, access_key_body& x) {
     if (!in.value.is_null())
       read_text(in, 0, limits::label_bytes, x.key.limits.subsystem);
   }},
  {"fairness_key",
   [](const input& in, access_key_body& x) {
     if (!in.value.is_null())
       read_text(in, 0, limits::label_bytes, x.key.limits.fairness_key);
   }},
  {"requests_per_minute",
   [](const input& in, access_key_body& x) {
     if (!in.value.is_null())
       read_unsigned(in, 1, most_requests_per_minute, x.key.requests_per_minute);
   }},
  {"expires_at", [](const input& in, access_key_body& x) { read_optional_time(in, x.now, x.key.expires_at); }},
  {"by", [](const input& in, access_key_body& x) { read_text(in, 0, limits::label_bytes, x.key.by); }},
}};

void check_access_key(const access_key_body& x, error_list& errors) {
  const place root;
  if (x.key.name.empty())
    refuse_missing(root, errors, "name");
  if (!x.has_role)
    refuse_missing(root, errors, "role");
}

/// `secret`: only in the answer that makes the key.
void append_access_key(std::string& out, const access_key& x, std::string_view secret = {}) {
  object_writer json{out};
  json.text("name", x.name)
    .text("role", name_of(x.role))
    .texts("task_types", x.limits.task_types)
    .text_or_null("subsystem", x.limits.subsystem)
    .text_or_null("fairness_key", x.limits.fairness_key);
  if (x.requests_per_minute > 0)
    json.integer("requests_per_minute", x.requests_per_minute);
  else
    json.null("requests_per_minute");
  json.text_or_null("by", x.by).time("created_at", x.created_at).time("expires_at", x.expires_at);
  json.boolean("expired", x.expires_at && *x.expires_at <= now());
  if (!secret.empty())
    json.text("secret", secret);
  json.close();
}

response access_key_response(const caf::expected<access_key>& key, std::string_view secret = {}) {
  if (!key)
    return error_response(key.error());
  response out;
  append_access_key(out.body, *key, secret);
  return out;
}

response access_response(const caf::expected<access_reply>& reply) {
  if (!reply)
    return error_response(reply.error());
  response out;
  object_writer json{out.body};
  json.text("mode", name_of(reply->mode));
  auto& list = json.member("keys");
  append_array(list, reply->keys, [&](const access_key& x) { append_access_key(list, x); });
  json.close();
  return out;
}

response get_access(service& s, const request&) { return access_response(s.ask<access_reply>(access_request{})); }

struct access_mode_body {
  set_access_mode_request change;
  bool has_mode = false;
};

constexpr std::array<field_rule<access_mode_body>, 2> access_mode_rules{{
  {"mode", [](const input& in, access_mode_body& x) { x.has_mode = read_name(in, access_mode_names, x.change.mode); }},
  {"by", [](const input& in, access_mode_body& x) { read_text(in, 0, limits::label_bytes, x.change.by); }},
}};

response put_access(service& s, const request& x) {
  access_mode_body body;
  auto check = [](const access_mode_body& sent, error_list& errors) {
    if (!sent.has_mode)
      refuse_missing(place{}, errors, "mode");
  };
  if (auto error = read_body(x, access_mode_rules, body, check))
    return std::move(*error);
  body.change.by = author(x.who, std::move(body.change.by));
  return access_response(s.ask<access_reply>(std::move(body.change)));
}

// The node applies a new key a moment after the leader has confirmed it, and the client's next request may use it.
void wait_until_accepted(const service& s, const std::string& hash) {
  if (s.options.find_key)
    s.options.wait_for_access(milliseconds{1'000}, [&] { return s.options.find_key(hash).has_value(); });
}

response create_access_key(service& s, const request& x) {
  access_key_body body;
  body.now = now();
  if (auto error = read_body(x, access_key_rules, body, check_access_key))
    return std::move(*error);
  body.key.by = author(x.who, std::move(body.key.by));
  auto secret = new_access_secret();
  body.key.hash = hash_of_secret(secret);
  auto key = s.ask<access_key>(create_access_key_request{body.key});
  if (key)
    wait_until_accepted(s, body.key.hash);
  return access_key_response(key, secret);
}

response get_access_key(service& s, const request& x) {
  auto reply = s.ask<access_reply>(access_request{});
  if (!reply)
    return error_response(reply.error());
  for (auto& key : reply->keys)
    if (key.name == x.values.front())
      return access_key_response(std::move(key));
  return error_response(404, "not_found", "access key \"" + x.values.front() + "\" does not exist");
}

response revoke_access_key(service& s, const request& x) {
  return access_key_response(
    s.ask<access_key>(revoke_access_key_request{x.values.front(), author(x.who, x.parameters.text("by"))}));
}

} // namespace

std::vector<route> access_routes() {
  std::vector<route> rows{
    route{"GET", "/api/overwatch/access", needs::admin, get_access}
      .named("getAccess", "Get the authentication mode and access keys")
      .returns(200, "Access", "All keys, without their secrets."),
    route{"PUT", "/api/overwatch/access", needs::admin, put_access}
      .named("setAccess", "Enable or disable authentication")
      .details("In a closed cluster, remote clients need an access key.")
      .needs_body("AccessChange")
      .example(R"({"mode": "closed", "by": "ann"})")
      .returns(200, "Access", "The new state.")
      .fails_with({507}),
    route{"POST", "/api/overwatch/access/keys", needs::admin, create_access_key}
      .named("createAccessKey", "Create an access key")
      .details("The first key enables authentication in an open cluster. The secret appears only in this response.")
      .needs_body("NewAccessKey")
      .example(R"({"name": "ci", "role": "operator", "task_types": ["build"], "expires_at": "+90d"})")
      .returns(200, "CreatedAccessKey", "The key, with its secret.")
      .with_header(in_header("Cache-Control", R"({"type": "string", "const": "no-store"})"))
      .fails_with({409, 507}),
    route{"GET", "/api/overwatch/access/keys/{name}", needs::admin, get_access_key}
      .named("getAccessKey", "Get an access key")
      .takes(name_parameter())
      .returns(200, "AccessKey", "The key, without its secret.")
      .fails_with({404}),
    route{"DELETE", "/api/overwatch/access/keys/{name}", needs::admin, revoke_access_key}
      .named("revokeAccessKey", "Revoke an access key")
      .details("Takes effect on all connected nodes within a second.")
      .takes(by_parameter())
      .returns(200, "AccessKey", "The revoked key.")
      .fails_with({404, 507}),
  };
  return tagged("access", std::move(rows));
}

} // namespace overwatch::http
