#include "http/api/single_request.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/json/task_json.hpp"
#include "http/json/task_reader.hpp"
#include "messages/rule_trial.hpp"

#include <algorithm>

/// Rules: list, get, put, delete, and trying one out.
namespace overwatch::http {

namespace {

void read_fixed_task(const input& in, rule_definition& x) {
  if (!in.value.is_null() && read_task(in, now()))
    x.task_json = json_of(in.value);
}

constexpr std::array<field_rule<rule_definition>, 1> own_rule_members{{{"task", read_fixed_task}}};

std::optional<response> read_rule(const request& x, rule_definition& out) {
  return read_body_fields(x, {{fields::rule_fields(), out}}, {own_rule_members, out});
}

// The definition that a body means for the rule `name`: a whole one when it says what to make, else the stored one
// with the fields that the body names. Nothing when there is no such rule.
caf::expected<rule_definition> definition_of(service& s, const request& x, rule_definition body) {
  if (!body.make.empty() || !body.task_json.empty())
    return body;
  auto stored = s.ask<rule_record>(rule_request{x.values.front()});
  if (!stored)
    return stored.error();
  auto changed = stored->definition;
  if (read_rule(x, changed)) // was read without fault before
    return make_error(ec::internal, "cannot read the rule back");
  changed.make = std::move(stored->definition.make); // null does not remove it
  return changed;
}

caf::expected<rule_backlogs_reply> backlogs_of(service& s, const std::vector<rule_record>& rules) {
  const auto has_events = [](const rule_record& x) { return !x.definition.on.empty(); };
  if (std::none_of(rules.begin(), rules.end(), has_events))
    return rule_backlogs_reply{};
  return s.ask<rule_backlogs_reply>(rule_backlogs_request{});
}

void append_rule(std::string& out, const rule_record& x, const caf::expected<rule_backlogs_reply>& backlogs) {
  object_writer json{out};
  add_fields(json, fields::rule_state_fields(), x);
  add_fields(json, fields::rule_fields(), x.definition).raw("task", checked_json(x.definition.task_json));
  if (backlogs)
    if (const auto found = backlogs->rules.find(x.name); found != backlogs->rules.end())
      json.integer("waiting_events", found->second.waiting).integer("lost_events", found->second.lost);
  json.close();
}

response rule_response(service& s, const caf::expected<rule_record>& rule) {
  return definition_response(rule,
                             [&](std::string& out, const rule_record& x) { append_rule(out, x, backlogs_of(s, {x})); });
}

response list_rules(service& s, const request&) {
  auto reply = s.ask<rules_reply>(rules_request{});
  if (!reply)
    return error_response(reply.error());
  const auto backlogs = backlogs_of(s, reply->rules);
  return list_response("rules", reply->rules,
                       [&](std::string& out, const rule_record& x) { append_rule(out, x, backlogs); });
}

response put_rule(service& s, const request& x) {
  rule_definition body;
  if (auto error = read_rule(x, body))
    return std::move(*error);
  auto definition = definition_of(s, x, std::move(body));
  if (definition)
    return rule_response(s, put_definition(s, x, put_rule_request{x.values.front(), std::move(*definition)}));
  if (describe(definition.error()).code != ec::not_found)
    return error_response(definition.error());
  error_list errors;
  errors.add(place{}.child("make"), "missing", "a new rule requires make (a Lua script that returns tasks) or task");
  return error_response(errors);
}

response trial_response(service& s, const request& x, test_rule_request test) {
  if (const auto* id = x.parameters.find("task")) {
    const auto task = parse_task_id(*id);
    if (!task) {
      error_list errors;
      errors.add(place{place::document::query}.child("task"), "value_error", "expected a task id (a UUID)");
      return error_response(errors);
    }
    test.name = with_trial_task(std::move(test.name), *task);
  }
  return fields_response(fields::rule_trial_fields(), s.ask<test_rule_reply>(std::move(test)));
}

response test_rule(service& s, const request& x) {
  test_rule_request trial;
  trial.name = x.values.front();
  if (!x.body.empty()) {
    rule_definition body;
    if (auto error = read_rule(x, body))
      return std::move(*error);
    auto definition = definition_of(s, x, std::move(body));
    if (!definition)
      return error_response(definition.error());
    trial.definition = std::move(*definition);
  }
  return trial_response(s, x, std::move(trial));
}

response test_definition(service& s, const request& x) {
  rule_definition body;
  if (auto error = read_rule(x, body))
    return std::move(*error);
  return trial_response(s, x, {{}, std::move(body)});
}

} // namespace

std::vector<route> rule_routes() {
  const auto trial_task = in_query(
    "task", "string", "For a rule with `on`: the id of the task whose event is used, instead of the newest event.");
  std::vector<route> rows{
    route{"GET", "/api/overwatch/rules", needs::viewer, list_rules}
      .named("listRules", "List rules")
      .returns(200, "Rules", "All rules."),
    route{"GET", "/api/overwatch/rules/{name}", needs::viewer, asks<rule_request, rule_response, path_name>}
      .named("getRule", "Get a rule")
      .takes(name_parameter())
      .returns(200, "Rule", "The rule.")
      .with_header(definition_tag_header())
      .fails_with({404}),
    route{"PUT", "/api/overwatch/rules/{name}", needs::operator_, definition_handler<put_rule>}
      .ignores_reply_fields()
      .named("putRule", "Create, replace or update a rule")
      .details("With `make` or `task`, the body is a complete definition. Otherwise only the given fields change.")
      .takes({dry_run_parameter(), assumed_types_parameter(), if_match_parameter(), if_none_match_parameter()})
      .needs_body("RuleChange")
      .example("busy", R"({"condition": "(metrics.cpu_percent or 0) > 90", "for": "1m", "cooldown": "10m",
        "task": {"name": "Why so busy?", "task_type": "performance_check"}})")
      .example("off", R"({"enabled": false})")
      .returns(200, "Rule", "The rule.")
      .with_header(definition_tag_header())
      .fails_with({412, 507}),
    route{"DELETE", "/api/overwatch/rules/{name}", needs::operator_,
          asks<remove_rule_request, rule_response, path_name>}
      .named("removeRule", "Delete a rule")
      .takes({if_match_parameter(), if_none_match_parameter()})
      .returns(200, "Rule", "The deleted rule.")
      .fails_with({404, 409, 412, 507}),
    route{"POST", "/api/overwatch/rules/{name}/test", needs::operator_, test_rule}
      .named("testRule", "Test a stored rule")
      .details("Creates no tasks. Fields in the body override the stored rule for this test.")
      .takes({name_parameter(), trial_task})
      .allows_body("RuleChange")
      .example("other", R"({"condition": "(metrics.cpu_percent or 0) > 50"})")
      .returns(200, "RuleTrial", "What the rule would do.")
      .fails_with({404}),
    route{"POST", "/api/overwatch/rules/test", needs::operator_, test_definition}
      .named("testDefinition", "Test a rule definition")
      .details("Creates no tasks and stores nothing.")
      .takes(trial_task)
      .needs_body("RuleChange")
      .example("busy", R"({"condition": "(metrics.cpu_percent or 0) > 90", "for": "1m", "cooldown": "10m",
        "task": {"name": "Why so busy?", "task_type": "performance_check"}})")
      .returns(200, "RuleTrial", "What the rule would do.")
      .fails_with({404}),
  };
  return tagged("rules", std::move(rows));
}

} // namespace overwatch::http
