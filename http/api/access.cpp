#include "http/api/single_request.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/auth/access_secret.hpp"
#include "http/auth/sessions.hpp"

/// Access keys: list, create, get, revoke; and whether the cluster is open.
namespace overwatch::http {

namespace {

/// `secret`: only in the answer that makes the key.
void append_access_key(std::string& out, const access_key& x, std::string_view secret = {}) {
  object_writer json{out};
  add_fields(json, fields::access_key_fields(), x);
  add_fields(json, fields::access_key_state_fields(), x);
  if (!secret.empty())
    json.text("secret", secret);
  json.close();
}

response access_key_response(const caf::expected<access_key>& key) {
  return reply_response(key, [](std::string& out, const access_key& x) { append_access_key(out, x); });
}

response access_response(const caf::expected<access_reply>& reply) {
  if (!reply)
    return error_response(reply.error());
  response out;
  object_writer json{out.body};
  json.text("mode", name_of(reply->mode));
  json.array("keys", reply->keys, [](std::string& list, const access_key& x) { append_access_key(list, x); }).close();
  return out;
}

// The node applies a new key a moment after the leader has confirmed it, and the client's next request may use it.
void wait_until_accepted(const service& s, const std::string& hash) {
  if (s.options.find_key)
    s.options.wait_for_access(milliseconds{1'000}, [&] { return s.options.find_key(hash).has_value(); });
}

response create_access_key(service& s, const request& x) {
  access_key wanted;
  if (auto error = read_body_fields(x, {{fields::access_key_fields(), wanted}}))
    return std::move(*error);
  wanted.by = author(x.who, std::move(wanted.by));
  auto secret = new_access_secret();
  wanted.hash = hash_of_secret(secret);
  auto key = s.ask<access_key>(create_access_key_request{wanted});
  if (key)
    wait_until_accepted(s, wanted.hash);
  return reply_response(key, [&](std::string& out, const access_key& made) { append_access_key(out, made, secret); });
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

} // namespace

std::vector<route> access_routes() {
  std::vector<route> rows{
    route{"GET", "/api/overwatch/access", needs::admin, asks<access_request, access_response>}
      .named("getAccess", "Get the authentication mode and access keys")
      .returns(200, "Access", "All keys, without their secrets."),
    route{"PUT", "/api/overwatch/access", needs::admin, asks_with_body<fields::access_change_fields, access_response>}
      .ignores_reply_fields()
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
    route{"DELETE", "/api/overwatch/access/keys/{name}", needs::admin,
          asks<revoke_access_key_request, access_key_response, path_name>}
      .named("revokeAccessKey", "Revoke an access key")
      .details("Takes effect on all connected nodes within a second.")
      .takes(by_parameter())
      .returns(200, "AccessKey", "The revoked key.")
      .fails_with({404, 507}),
  };
  return tagged("access", std::move(rows));
}

} // namespace overwatch::http
