#include "http/api/definitions.hpp"
#include "http/json/gate_windows.hpp"
#include "http/json/json_text.hpp"
#include "http/api/service.hpp"

/// Silences: list, get, put, delete.
namespace overwatch::http {

namespace {

namespace limits = task_limits;

struct silence_body {
  silence what;
  timestamp now;
};

// A pattern with `*` and `?`; null: any.
void read_pattern(const input& in, std::string& out) {
  if (in.value.is_null())
    out.clear();
  else
    read_text(in, 0, limits::path_bytes, out);
}

constexpr std::array<field_rule<silence_body>, 11> silence_rules{{
  {"monitor", [](const input& in, silence_body& x) { read_pattern(in, x.what.monitor); }},
  {"resource_type", [](const input& in, silence_body& x) { read_pattern(in, x.what.resource_type); }},
  {"resource_id", [](const input& in, silence_body& x) { read_pattern(in, x.what.resource_id); }},
  {"metric", [](const input& in, silence_body& x) { read_pattern(in, x.what.metric); }},
  {"node", [](const input& in, silence_body& x) { read_pattern(in, x.what.node); }},
  {"reason", [](const input& in, silence_body& x) { read_text(in, 1, limits::message_bytes, x.what.reason); }},
  {"by", [](const input& in, silence_body& x) { read_text(in, 0, limits::label_bytes, x.what.by); }},
  {"starts_at",
   [](const input& in, silence_body& x) {
     if (!in.value.is_null())
       read_time(in, x.now, x.what.starts_at);
   }},
  {"ends_at", [](const input& in, silence_body& x) { read_optional_time(in, x.now, x.what.ends_at); }},
  {"hours", [](const input& in, silence_body& x) { read_windows(in, x.what.hours); }},
  {"time_zone", [](const input& in, silence_body& x) { read_text(in, 1, limits::label_bytes, x.what.time_zone); }},
}};

void check_silence(const silence_body& x, error_list& errors) {
  const place root;
  if (x.what.reason.empty())
    refuse_missing(root, errors, "reason");
  if (!x.what.ends_at && x.what.hours.empty())
    errors.add(root.child("ends_at"), "missing", "a silence requires ends_at, or hours if it recurs");
  else if (x.what.ends_at && *x.what.ends_at <= x.what.starts_at)
    errors.add(root.child("ends_at"), "value_error", "the silence ends before it starts");
}

void append_silence(std::string& out, const silence_record& x) {
  const auto& what = x.what;
  object_writer json{out};
  json.text("name", x.name)
    .boolean("active", x.active)
    .text_or_null("monitor", what.monitor)
    .text_or_null("resource_type", what.resource_type)
    .text_or_null("resource_id", what.resource_id)
    .text_or_null("metric", what.metric)
    .text_or_null("node", what.node)
    .text("reason", what.reason)
    .text_or_null("by", what.by)
    .time("starts_at", what.starts_at)
    .time("ends_at", what.ends_at);
  append_windows(json.member("hours"), what.hours);
  json.text("time_zone", what.time_zone).close();
}

response silence_response(const caf::expected<silence_record>& silence) {
  if (!silence)
    return error_response(silence.error());
  response out;
  append_silence(out.body, *silence);
  out.header("ETag", entity_tag_of(*silence));
  return out;
}

response list_silences(service& s, const request&) {
  auto reply = s.ask<silences_reply>(silences_request{});
  if (!reply)
    return error_response(reply.error());
  response out;
  object_writer json{out.body};
  auto& list = json.member("silences");
  append_array(list, reply->silences, [&](const silence_record& x) { append_silence(list, x); });
  json.close();
  return out;
}

response get_silence(service& s, const request& x) {
  auto reply = s.ask<silences_reply>(silences_request{});
  if (!reply)
    return error_response(reply.error());
  for (auto& one : reply->silences)
    if (one.name == x.values.front())
      return silence_response(std::move(one));
  return error_response(404, "not_found", "no silence has the name \"" + x.values.front() + "\"");
}

response store_silence(service& s, const request& x, std::string name) {
  silence_body body;
  body.now = now();
  body.what.starts_at = body.now;
  if (auto error = read_body(x, silence_rules, body, check_silence))
    return std::move(*error);
  body.what.by = author(x.who, std::move(body.what.by));
  return silence_response(put_definition(s, x, put_silence_request{std::move(name), std::move(body.what)}));
}

response put_silence(service& s, const request& x) { return store_silence(s, x, x.values.front()); }

// It gets a name.
response add_silence(service& s, const request& x) { return store_silence(s, x, {}); }

response remove_silence(service& s, const request& x) {
  return silence_response(
    remove_definition(s, x, remove_silence_request{x.values.front(), author(x.who, x.parameters.text("by"))}));
}

} // namespace

std::vector<route> silence_routes() {
  return {
    {"GET", "/api/overwatch/silences", needs::viewer, "", list_silences},
    {"POST", "/api/overwatch/silences", needs::operator_, "", add_silence},
    {"GET", "/api/overwatch/silences/{name}", needs::viewer, "", get_silence},
    {"PUT", "/api/overwatch/silences/{name}", needs::operator_, "dry_run", definition_handler<put_silence>},
    {"DELETE", "/api/overwatch/silences/{name}", needs::operator_, "by", remove_silence},
  };
}

} // namespace overwatch::http
