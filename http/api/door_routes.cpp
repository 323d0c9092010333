#include "http/api/described_bodies.hpp"
#include "http/auth/door.hpp"

/// Signing in and out, who one is, and who did what.
namespace overwatch::http {

namespace {

struct sign_in_body {
  std::string key;
};

constexpr std::array<field_rule<sign_in_body>, 1> sign_in_rules{{
  {"key",
   [](const input& in, sign_in_body& x) {
     if (auto text = if_text(in.value))
       x.key = *text;
     else // without its value: that may be a secret
       in.errors.add(in.at, "value_error", "expected a string");
   }},
}};

response sign_in(service& s, const request& x) {
  sign_in_body body;
  auto check = [](const sign_in_body& read, error_list& errors) {
    if (read.key.empty() && errors.empty())
      refuse_missing(place{}, errors, "key");
  };
  if (auto error = read_body(x, sign_in_rules, body, check))
    return std::move(*error);
  return s.entrance.sign_in(x.who, body.key);
}

response sign_out(service& s, const request& x) { return s.entrance.sign_out(x.who); }

response show_caller(service&, const request& x) {
  response out;
  object_writer json{out.body};
  json.text_or_null("key", x.who.key ? x.who.key->name : std::string{})
    .text("role", name_of(*x.who.role))
    .text("address", x.who.address)
    .boolean("session", !x.who.session.empty());
  if (is_limited(x.who))
    object_writer{json.member("limits")}
      .texts("task_types", x.who.key->limits.task_types)
      .text_or_null("subsystem", x.who.key->limits.subsystem)
      .close();
  json.close();
  return out;
}

response access_log(service& s, const request& x) {
  error_list errors;
  int64_t limit = 100;
  if (!x.parameters.read_integer("limit", 1, 10'000, limit, errors))
    return error_response(errors);
  return list_response("entries", s.entrance.history().newest(static_cast<size_t>(limit)),
                       [](std::string& out, const std::string& line) { out += line; });
}

} // namespace

std::vector<route> door_routes() {
  std::vector<route> rows{
    // The door writes this audit entry itself, with the key.
    route{"POST", session_path, needs::nothing, sign_in}
      .named("signIn", "Sign in with an access key")
      .details("For browsers: sets a session cookie for this node. The session ends on sign-out, when its key becomes "
               "invalid, or after 12 hours of inactivity.")
      .needs_body("SignInRequest")
      .returns(200, "SignInResponse", "Signed in.")
      .with_header(in_header("Set-Cookie", "string", "The session cookie."))
      .never_returns({504})
      .unaudited(),
    route{"GET", session_path, needs::any_role, show_caller}
      .named("getCaller", "Get the caller's identity")
      .returns(200, "GetCallerResponse", "The caller, as identified by the node.")
      .never_returns({504}),
    route{"DELETE", session_path, needs::nothing, sign_out}
      .named("signOut", "Sign out")
      .returns(204, "The session has ended.")
      .never_returns({504}),
    route{"GET", "/api/overwatch/access/log", needs::admin, access_log}
      .named("getAccessLog", "Get this node's audit log of changes and rejected requests")
      .details("Newest first. Submits, claims and outcomes are omitted, because the tasks record them.")
      .takes(in_query("limit", "integer", "Maximum number of entries.").between(1, 10000).by_default("100"))
      .returns(200, "GetAccessLogResponse", "The entries.")
      .never_returns({504}),
  };
  return tagged("access", std::move(rows));
}

} // namespace overwatch::http
