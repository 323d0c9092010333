#include "http/auth/door.hpp"
#include "http/json/json_text.hpp"
#include "http/api/service.hpp"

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
    .boolean("session", !x.who.session.empty())
    .close();
  return out;
}

response access_log(service& s, const request& x) {
  error_list errors;
  int64_t limit = 100;
  if (!x.parameters.read_integer("limit", 1, 10'000, limit, errors))
    return error_response(errors);
  response out;
  object_writer json{out.body};
  auto& entries = json.member("entries");
  append_array(entries, s.entrance.history().newest(static_cast<size_t>(limit)),
               [&](const std::string& line) { entries += line; });
  json.close();
  return out;
}

} // namespace

std::vector<route> door_routes() {
  return {
    {"POST", session_path, needs::nothing, "", sign_in, body_size::usual, last_segment::one,
     audited::no}, // the door notes it, with the key
    {"GET", session_path, needs::any_role, "", show_caller},
    {"DELETE", session_path, needs::nothing, "", sign_out},
    {"GET", "/api/overwatch/access/log", needs::admin, "limit", access_log},
  };
}

} // namespace overwatch::http
