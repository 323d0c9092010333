#include "http/api/shared_parameters.hpp"
#include "http/json/base64.hpp"
#include "http/json/json_text.hpp"
#include "http/api/preconditions.hpp"
#include "http/api/service.hpp"

#include <charconv>

/// The key-value space.
namespace overwatch::http {

namespace {

constexpr std::string_view bytes_type = "application/octet-stream";

std::string tag_of(uint64_t version) { return '"' + std::to_string(version) + '"'; }

void append_key(std::string& out, const key_record& x, bool with_value) {
  object_writer json{out};
  json.text("key", x.key);
  if (with_value && is_utf8(x.value))
    json.text("value", x.value);
  else if (with_value)
    json.text("value_base64", to_base64(x.value));
  json.integer("version", x.version).time("changed_at", x.changed_at).close();
}

response key_response(const key_record& key) {
  response out;
  append_key(out.body, key, true);
  return out.header("ETag", tag_of(key.version));
}

// The version that `?version=` or If-Match expects. False and reported when it is none, or they differ.
bool read_expected(const request& x, std::optional<uint64_t>& out, error_list& errors) {
  int64_t number = -1;
  if (!x.parameters.read_integer("version", 0, INT64_MAX, number, errors))
    return false;
  if (number >= 0)
    out = static_cast<uint64_t>(number);
  if (x.if_match.empty())
    return true;
  auto digits = x.if_match;
  if (digits.size() > 2 && digits.front() == '"' && digits.back() == '"')
    digits = digits.substr(1, digits.size() - 2);
  uint64_t tagged = 0;
  auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), tagged);
  if (error != std::errc{} || end != digits.data() + digits.size() || (out && *out != tagged)) {
    errors.add(place{place::document::query}.child("version"), "value_error",
               "expected one version, in ETag format, in either If-Match or version");
    return false;
  }
  out = tagged;
  return true;
}

// The answer to a change. One that met another version says in ETag which one is there.
response change_response(service& s, const std::string& key, const caf::expected<key_record>& changed) {
  if (changed)
    return key_response(*changed);
  auto out = error_response(changed.error());
  if (out.status == 409)
    if (auto present = s.ask<key_record>(get_key_request{key}))
      out.header("ETag", tag_of(present->version));
  return out;
}

response get_key(service& s, const request& x) {
  error_list errors;
  bool raw = x.accept.starts_with(bytes_type);
  if (!x.parameters.read_boolean("raw", raw, errors))
    return error_response(errors);
  get_key_request get{x.values.front()};
  if (auto refusal = read_consistency(x, get.level))
    return std::move(*refusal);
  auto key = s.ask<key_record>(std::move(get));
  if (!key)
    return error_response(key.error());
  if (!raw)
    return key_response(*key);
  response out;
  out.body = std::move(key->value);
  out.content_type = bytes_type;
  return out.header("ETag", tag_of(key->version));
}

struct value_body {
  std::optional<std::string> value;
};

void read_value(const input& in, value_body& x, bool encoded) {
  std::string text;
  constexpr auto max_bytes = key_limits::value_bytes;
  if (x.value) {
    in.errors.add(in.at, "value_error", "value and value_base64 are mutually exclusive; send only one of them");
    return;
  }
  if (!read_text(in, 0, encoded ? base64_size(max_bytes) : max_bytes, text))
    return;
  x.value = encoded ? from_base64(text) : std::move(text);
  if (!x.value)
    in.errors.add(in.at, "value_error", "expected base64 (RFC 4648) with padding");
}

constexpr std::array<field_rule<value_body>, 2> value_rules{{
  {"value", [](const input& in, value_body& x) { read_value(in, x, false); }},
  {"value_base64", [](const input& in, value_body& x) { read_value(in, x, true); }},
}};

// The value that a PUT sends: its body, or a field of it when that is JSON.
std::optional<response> read_sent_value(const request& x, std::string& out) {
  if (!x.content_type.starts_with("application/json")) {
    out = x.body;
    return std::nullopt;
  }
  value_body body;
  auto check = [](const value_body& read, error_list& errors) {
    if (!read.value)
      refuse_missing(place{}, errors, "value");
  };
  if (auto error = read_body(x, value_rules, body, check))
    return error;
  out = std::move(*body.value);
  return std::nullopt;
}

// A PUT with If-None-Match.
response create_key(service& s, const request& x, put_key_request change) {
  if (x.if_none_match != "*" || change.expected)
    return error_response(make_error(
      ec::invalid, "for a KV key, If-None-Match must be *, and cannot be combined with If-Match or version"));
  change.expected = 0;
  auto created = s.ask<key_record>(change);
  if (!created && describe(created.error()).code == ec::conflict)
    return error_response(
      to_problem(precondition_failed('"' + change.key + "\" already exists; choose another key, or edit it")));
  return change_response(s, change.key, created);
}

response put_key(service& s, const request& x) {
  error_list errors;
  put_key_request change;
  change.key = x.values.front();
  if (!read_expected(x, change.expected, errors))
    return error_response(errors);
  if (auto error = read_sent_value(x, change.value))
    return std::move(*error);
  if (change.value.size() > key_limits::value_bytes)
    return error_response(413, "too_large",
                          "a value may have at most " + std::to_string(key_limits::value_bytes) +
                            " bytes, but this one has " + std::to_string(change.value.size()));
  if (x.if_none_match.empty())
    return change_response(s, change.key, s.ask<key_record>(change));
  return create_key(s, x, std::move(change));
}

response remove_key(service& s, const request& x) {
  error_list errors;
  remove_key_request removal;
  removal.key = x.values.front();
  if (!read_expected(x, removal.expected, errors))
    return error_response(errors);
  return change_response(s, removal.key, s.ask<key_record>(removal));
}

response list_keys(service& s, const request& x) {
  error_list errors;
  list_keys_request list;
  x.parameters.read_integer("limit", 1, 1000, list.limit, errors);
  x.parameters.read_boolean("values", list.values, errors);
  if (!errors.empty())
    return error_response(errors);
  if (const auto* prefix = x.parameters.find("prefix"))
    list.prefix = *prefix;
  if (const auto* after = x.parameters.find("after"))
    list.after = *after;
  if (auto refusal = read_consistency(x, list.level))
    return std::move(*refusal);
  auto with_values = list.values;
  auto page = s.ask<key_page>(std::move(list));
  if (!page)
    return error_response(page.error());
  response out;
  object_writer json{out.body};
  auto& keys = json.member("keys");
  append_array(keys, page->keys, [&](const key_record& key) { append_key(keys, key, with_values); });
  json.text_or_null("next", page->more && !page->keys.empty() ? page->keys.back().key : std::string{}).close();
  return out;
}

} // namespace

std::vector<route> key_routes() {
  std::vector<route> rows{
    route{"GET", "/api/overwatch/keys", needs::viewer, list_keys}
      .named("listKeys", "List keys in order")
      .takes(consistency_parameter())
      .takes(in_query("prefix", "string", "Only keys with this prefix."))
      .takes(in_query("after", "string", "Only keys after this one; pass the `next` value of the previous page."))
      .takes(in_query("limit", "integer", "Maximum number of keys per page. A page also ends at 4 MiB.")
               .between(1, 1000)
               .by_default("100"))
      .takes(in_query("values", "boolean", "False omits the values.").by_default("true"))
      .returns(200, "Keys", "One page of results."),
    route{"GET", "/api/overwatch/keys/{key}", needs::viewer, get_key}
      .named("getKey", "Get a key")
      .details("Returns the raw bytes with `raw` or `Accept: application/octet-stream`.")
      .takes(in_path("key", "string", "The key: the rest of the path, so slashes need no encoding. Up to 512 bytes.")
               .example(R"("app/mode")"))
      .takes(consistency_parameter())
      .takes(in_query("raw", "boolean", "Return the raw bytes of the value.").by_default("false"))
      .returns(200, "Key", "The key.")
      .as("application/octet-stream", R"({"description": "The value."})")
      .with_header(key_version_header())
      .fails_with({404})
      .with_slashes(),
    route{"PUT", "/api/overwatch/keys/{key}", needs::operator_, put_key}
      .named("putKey", "Set a key")
      .details("The body is the value, for any content type except `application/json`, where the value is a field of "
               "the body.")
      .takes(key_version_parameter())
      .takes(if_version_parameter())
      .takes(in_header("If-None-Match", R"({"type": "string", "enum": ["*"]})",
                       "Set the key only if it does not exist. Cannot be combined with `version` or If-Match."))
      .needs_body("NewValue")
      .example("text", R"({"value": "blue"})")
      .as("application/octet-stream", R"({"description": "The value."})")
      .returns(200, "Key", "The key.")
      .with_header(key_version_header())
      .returns(
        409, "Error",
        "The key's version does not match. ETag has the current version, and is absent if the key does not exist.")
      .with_header(key_version_header())
      .fails_with({412, 507})
      .with_slashes(),
    route{"DELETE", "/api/overwatch/keys/{key}", needs::operator_, remove_key}
      .named("removeKey", "Delete a key")
      .takes({key_version_parameter(), if_version_parameter()})
      .returns(200, "Key", "The deleted key.")
      .with_header(key_version_header())
      .returns(
        409, "Error",
        "The key's version does not match. ETag has the current version, and is absent if the key does not exist.")
      .with_header(key_version_header())
      .fails_with({404, 507})
      .with_slashes(),
  };
  return tagged("keys", std::move(rows));
}

} // namespace overwatch::http
