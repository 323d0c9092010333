#include "http/api/described_bodies.hpp"
#include "http/api/door_limits.hpp"
#include "http/api/service.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/json/described_json.hpp"
#include "messages/fields/tables.hpp"

#include <algorithm>

/// Concurrency keys, exclusive names and rate keys: their tasks, and what operators and handlers change about them.
namespace overwatch::http {

namespace {

std::string limit_name(limit_kind kind, const std::string& key) { return std::string{name_of(kind)} + ':' + key; }

void append_limit_record(std::string& out, const limit_record& x) {
  object_writer json{out};
  add_fields(json.text("name", limit_name(x.kind, x.key)), fields::limit_state_fields(), x).close();
}

response list_limits(service& s, const request& x) {
  error_list errors;
  limits_request list;
  x.parameters.read_integer("limit", 1, max_listed_limits, list.limit, errors);
  if (!errors.empty())
    return error_response(errors);
  list.prefix = x.parameters.text("prefix");
  list.after = x.parameters.text("after");
  const auto page = s.ask<limit_page>(std::move(list));
  if (!page)
    return error_response(page.error());
  response out;
  object_writer json{out.body};
  const auto& found = page->limits;
  json.array("limits", found, append_limit_record);
  json.text_or_null("next", page->more && !found.empty() ? limit_name(found.back().kind, found.back().key) : "");
  json.close();
  return out;
}

response apply_limit_change(service& s, const std::string& name, change_limit_request change) {
  const auto colon = name.find(':');
  const auto kind = parse_name<limit_kind>(limit_kind_names, std::string_view{name}.substr(0, colon));
  if (!kind || colon == std::string::npos)
    return error_response(make_error(
      ec::invalid, '"' + name + "\" names no limit: use concurrency:KEY, exclusive:NAME or rate:KEY", "/name"));
  change.kind = *kind;
  change.key = name.substr(colon + 1);
  const auto page = s.ask<limit_page>(std::move(change));
  if (!page)
    return error_response(page.error());
  response out;
  append_limit_record(out.body, page->limits.at(0));
  return out;
}

response patch_limit(service& s, const request& x) {
  change_limit_request change;
  const auto read = [&](const input& in) {
    if (read_fields(in, {{fields::limit_change_fields(), change}}, now()) && in.value.get_object().empty())
      in.errors.add(in.at, "missing", "nothing to change: send limit, paused or hold");
  };
  if (auto error = read_body(x, read))
    return std::move(*error);
  return apply_limit_change(s, x.values.front(), std::move(change));
}

response reset_limit(service& s, const request& x) {
  change_limit_request change;
  change.reset = true;
  error_list errors;
  auto keeps_pause = false;
  if (!x.parameters.read_boolean("keep_pause", keeps_pause, errors))
    return error_response(errors);
  if (keeps_pause) { // one change does both, so no task starts in between
    limits_request list;
    list.prefix = x.values.front();
    list.limit = 1;
    const auto page = s.ask<limit_page>(list);
    if (!page)
      return error_response(page.error());
    for (const auto& before : page->limits) {
      if (limit_name(before.kind, before.key) != list.prefix)
        continue;
      if (before.paused)
        change.paused = true;
      if (const auto time = now(); before.held_until > time)
        change.hold = std::chrono::ceil<milliseconds>(*before.held_until - time);
    }
  }
  return apply_limit_change(s, x.values.front(), std::move(change));
}

struct limit_hold {
  std::optional<milliseconds> duration;
  std::string name;
};

constexpr std::array<field_rule<limit_hold>, 2> limit_hold_rules{{
  {"for", [](const input& in,
             limit_hold& x) { read_duration(in, milliseconds{1}, task_limits::max_timeout, x.duration.emplace()); }},
  {"name", [](const input& in, limit_hold& x) { read_text(in, 1, 2 * task_limits::label_bytes, x.name); }},
}};

// Rates come first, because they are what a service that answers 429 has limited.
std::vector<std::string> limit_names_of(const task_spec& spec) {
  std::vector<std::string> names;
  for (const auto& x : rate_limits_of(spec))
    names.push_back(limit_name(limit_kind::rate, x.key));
  for (const auto& x : concurrency_limits_of(spec))
    names.push_back(limit_name(limit_kind::concurrency, x.key));
  for (const auto& x : spec.resources.exclusive)
    names.push_back(limit_name(limit_kind::exclusive, x));
  return names;
}

// A worker may hold only a limit of a task that a worker of its own access key runs.
response hold_limit_of_task(service& s, const request& x, const task_id& id) {
  limit_hold body;
  auto check = [](const limit_hold& read, error_list& errors) {
    if (!read.duration)
      refuse_missing(place{}, errors, "for");
  };
  if (auto error = read_body(x, limit_hold_rules, body, check))
    return std::move(*error);
  const auto task = s.ask<task_record>(get_request{id});
  if (!task)
    return error_response(task.error());
  if (auto refused = refuse_spec(x.who, task->spec))
    return error_response(*refused);
  if (task->state.status != task_status::running)
    return error_response(make_error(ec::conflict, "only a running task can hold one of its limits", "/id"));
  if (!may_act_for(x.who, task->state.worker))
    return error_response(not_own_attempt(id));
  const auto names = limit_names_of(task->spec);
  const auto name = body.name.empty() ? names.begin() : std::ranges::find(names, body.name);
  if (name == names.end())
    return error_response(
      make_error(ec::invalid,
                 names.empty() ? "the task has no limit to hold: submit it with a rate or concurrency key"
                               : "the task has no limit \"" + body.name + "\": name one such as " + names.front(),
                 "/name"));
  change_limit_request change;
  change.hold = body.duration;
  return apply_limit_change(s, *name, std::move(change));
}

} // namespace

std::vector<route> limit_routes() {
  std::vector<route> rows{
    route{"GET", "/api/overwatch/limits", needs::viewer, list_limits}
      .named("listLimits", "List limits in name order")
      .details("Lists the limits that have waiting or running tasks, an override, a pause or a hold.")
      .takes(in_query("prefix", "string", "Only names with this prefix, such as `rate:`."))
      .takes(in_query("after", "string", "Only names after this one; pass the `next` value of the previous page."))
      .takes(in_query("limit", "integer", "Maximum number of limits per page.").between(1, 1000).by_default("100"))
      .returns(200, "SharedLimits", "One page of results."),
    route{"PATCH", "/api/overwatch/limits/{name}", needs::operator_, patch_limit}
      .named("changeLimit", "Override, pause or hold a limit")
      .details("The change also applies to the tasks that already wait. Running attempts finish.")
      .takes(
        in_path("name", "string", "`concurrency:KEY`, `exclusive:NAME` or `rate:KEY`. No task needs to use it yet.")
          .example(R"("rate:mail")"))
      .needs_body("SharedLimitChange")
      .example("rate", R"({"limit": 100, "per": "1m"})")
      .returns(200, "SharedLimit", "The limit.")
      .with_slashes(),
    route{"DELETE", "/api/overwatch/limits/{name}", needs::operator_, reset_limit}
      .named("resetLimit", "Remove a limit's override, pause and hold")
      .takes(in_query("keep_pause", "boolean", "Remove only the override.").by_default("false"))
      .returns(200, "SharedLimit", "The limit.")
      .with_slashes(),
    route{"POST", "/api/overwatch/tasks/{id}/hold-limit", needs::worker, with_id<hold_limit_of_task>}
      .named("holdLimitOfTask", "Hold a limit of a running task")
      .details("No task with that limit starts for the given time. A handler that got a 429 calls this, and then "
               "releases its attempt. Except for an operator key without limits, the key must have registered the "
               "worker that runs the task (403).")
      .takes(task_id_parameter())
      .needs_body("SharedLimitHold")
      .example("short", R"({"for": "30s"})")
      .returns(200, "SharedLimit", "The limit.")
      .fails_with({404, 409}),
  };
  return tagged("limits", std::move(rows));
}

} // namespace overwatch::http
