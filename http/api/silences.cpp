#include "http/api/single_request.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/api/silence_scope.hpp"

/// Silences: list, get, put, delete.
namespace overwatch::http {

namespace {

void append_silence(std::string& out, const silence_record& x, const std::optional<silence_scope>& scope, bool warns) {
  object_writer json{out};
  add_fields(json, fields::silence_state_fields(), x);
  add_fields(json, fields::silence_fields(), x.what);
  if (scope)
    scope->describe(x.what, warns, json);
  json.close();
}

response scoped_silence_response(const caf::expected<silence_record>& silence,
                                 const std::optional<silence_scope>& scope) {
  return definition_response(silence,
                             [&](std::string& out, const silence_record& x) { append_silence(out, x, scope, true); });
}

response silence_response(const caf::expected<silence_record>& silence) { return scoped_silence_response(silence, {}); }

response list_silences(service& s, const request& x) {
  error_list errors;
  auto with_matches = false;
  x.parameters.read_boolean("matches", with_matches, errors);
  if (!errors.empty())
    return error_response(errors);
  auto reply = s.ask<silences_reply>(silences_request{});
  if (!reply)
    return error_response(reply.error());
  const auto scope = with_matches && !reply->silences.empty() ? silence_scope::read(s) : std::nullopt;
  return list_response("silences", reply->silences,
                       [&](std::string& out, const silence_record& one) { append_silence(out, one, scope, false); });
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
  error_list errors;
  auto with_matches = true;
  if (!x.parameters.read_boolean("matches", with_matches, errors))
    return error_response(errors);
  silence what;
  const auto read = [&, time = now()](const input& in) {
    const auto is_complete = read_members(in, {{fields::silence_fields(), what}}, time);
    if (what.starts_at == timestamp{})
      what.starts_at = time;
    if (is_complete)
      check_members(in, {fields::silence_fields(), what});
  };
  if (auto error = read_body(x, read))
    return std::move(*error);
  what.by = author(x.who, std::move(what.by));
  const auto stored = put_definition(s, x, put_silence_request{std::move(name), std::move(what)});
  return scoped_silence_response(stored, stored && with_matches ? silence_scope::read(s) : std::nullopt);
}

response put_silence(service& s, const request& x) { return store_silence(s, x, x.values.front()); }

// It gets a name.
response add_silence(service& s, const request& x) { return store_silence(s, x, {}); }

} // namespace

std::vector<route> silence_routes() {
  const auto matches =
    in_query("matches", "boolean", "Add what the silence applies to, and warnings. This reads every monitor.")
      .by_default("true");
  std::vector<route> rows{
    route{"GET", "/api/overwatch/silences", needs::viewer, list_silences}
      .named("listSilences", "List silences")
      .takes(in_query("matches", "boolean", "Add what each silence applies to.").by_default("false"))
      .returns(200, "Silences", "All silences."),
    route{"POST", "/api/overwatch/silences", needs::operator_, add_silence}
      .named("addSilence", "Create a silence")
      .details("Suppresses alert notifications; monitors keep running. The name is generated.")
      .takes(matches)
      .needs_body("NewSilence")
      .example("window", R"({"monitor": "web*", "reason": "upgrade", "by": "ann", "ends_at": "+2h"})")
      .example("weekly", R"({"monitor": "*", "reason": "maintenance window", "hours": [{"days": ["sun"],
        "from": "02:00", "to": "04:00"}], "time_zone": "Europe/Berlin"})")
      .returns(200, "Silence", "The silence.")
      .fails_with({507}),
    route{"GET", "/api/overwatch/silences/{name}", needs::viewer, get_silence}
      .named("getSilence", "Get a silence")
      .takes(name_parameter())
      .returns(200, "Silence", "The silence.")
      .with_header(definition_tag_header())
      .fails_with({404}),
    route{"PUT", "/api/overwatch/silences/{name}", needs::operator_, definition_handler<put_silence>}
      .ignores_reply_fields()
      .named("putSilence", "Create or replace a silence")
      .takes({dry_run_parameter(), if_match_parameter(), if_none_match_parameter(), matches})
      .needs_body("NewSilence")
      .example("window", R"({"monitor": "web*", "reason": "upgrade", "by": "ann", "ends_at": "+2h"})")
      .example("weekly", R"({"monitor": "*", "reason": "maintenance window", "hours": [{"days": ["sun"],
        "from": "02:00", "to": "04:00"}], "time_zone": "Europe/Berlin"})")
      .returns(200, "Silence", "The silence.")
      .with_header(definition_tag_header())
      .fails_with({412, 507}),
    route{"DELETE", "/api/overwatch/silences/{name}", needs::operator_,
          asks<remove_silence_request, silence_response, path_name>}
      .named("removeSilence", "Delete a silence")
      .takes(if_match_parameter())
      .takes(if_none_match_parameter())
      .takes(by_parameter())
      .returns(200, "Silence", "The deleted silence.")
      .fails_with({404, 412, 507}),
  };
  return tagged("monitors", std::move(rows));
}

} // namespace overwatch::http
