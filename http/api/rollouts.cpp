
#include "http/api/single_request.hpp"
#include "http/api/door_limits.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/api/trace_context.hpp"
#include "http/json/task_json.hpp"
#include "http/json/task_reader.hpp"

#include <algorithm>

/// Rollouts: create, list, get, cancel and resume.
namespace overwatch::http {

namespace {

struct rollout_body {
  rollout_definition definition;
  bool all = false;
};

void read_rollout_task(const input& in, rollout_body& x) {
  if (auto task = read_template(in, now()))
    x.definition.task = std::move(*task);
}

void read_rollout_nodes(const input& in, rollout_body& x) {
  if (std::vector<std::string> names; read_texts(in, max_edge_nodes, task_limits::label_bytes, names))
    x.definition.nodes.insert(names.begin(), names.end());
}

constexpr std::array<field_rule<rollout_body>, 3> own_rollout_members{{
  {"task", read_rollout_task},
  {"nodes", read_rollout_nodes},
  {"all", [](const input& in, rollout_body& x) { read_boolean(in, x.all); }},
}};

// An empty selection is more likely a mistake than a wish to run everywhere.
void check_rollout_body(const rollout_body& x, error_list& errors) {
  if (!x.definition.task.spec)
    refuse_missing(place{}, errors, "task");
  if (x.all == (!x.definition.labels.empty() || !x.definition.nodes.empty()))
    errors.add(place{}.child("all"), "value_error", "select nodes either with labels and nodes, or with \"all\": true");
}

void append_rollout(std::string& out, const rollout_record& x, bool whole) {
  const auto& definition = x.definition;
  std::map<std::string, uint64_t> counts;
  for (size_t i = 0; i < std::min(x.counts.size(), rollout_node_status_names.size()); ++i)
    if (x.counts[i] > 0)
      counts[std::string{rollout_node_status_names[i]}] = x.counts[i];
  object_writer json{out};
  add_fields(json, fields::rollout_state_fields(), x)
    .text("name", definition.task.spec->name)
    .text("tag", "run:" + to_string(x.id))
    .seconds("timeout", definition.task.spec->timeout);
  add_fields(json, fields::rollout_fields(), definition).map("counts", counts);
  if (whole) {
    json.text("task_type", definition.task.spec->task_type).raw("payload", checked_json(*definition.task.payload));
    json.array("nodes", x.nodes, with_fields(fields::rollout_node_fields()));
  }
  json.close();
}

response rollout_response(const caf::expected<rollout_record>& rollout) {
  return reply_response(rollout, [](std::string& out, const rollout_record& x) { append_rollout(out, x, true); });
}

response no_such_rollout(const request& x) {
  return error_response(404, "not_found", "no rollout has the id \"" + x.values.front() + "\"; an id is a UUID");
}

response create_rollout(service& s, const request& x) {
  rollout_body body;
  create_rollout_request create;
  const auto read = [&](const input& in) {
    if (read_fields(in, {{fields::new_rollout_fields(), create}, {fields::rollout_fields(), body.definition}}, now(),
                    {own_rollout_members, body}))
      check_rollout_body(body, in.errors);
  };
  if (auto error = read_body(x, read))
    return std::move(*error);
  if (auto refused = limit_task(x.who, body.definition.task))
    return error_response(*refused);
  add_trace_context(x.trace, body.definition.task);
  const auto rollout =
    s.ask<rollout_record>(create_rollout_request{create.id, std::move(body.definition), author(x.who, create.by)});
  auto out = rollout_response(rollout);
  if (rollout)
    out.header("Location", std::string{api_root} + "/rollouts/" + to_string(rollout->id));
  return out;
}

response list_rollouts(service& s, const request& x) {
  error_list errors;
  int64_t limit = 50;
  x.parameters.read_integer("limit", 1, 1000, limit, errors);
  const auto before = x.parameters.read_cursor(errors);
  if (!errors.empty())
    return error_response(errors);
  auto reply = s.ask<rollouts_reply>(rollouts_request{});
  if (!reply)
    return error_response(reply.error());
  auto& page = reply->rollouts;
  if (before)
    page.erase(page.begin(), std::ranges::find_if(page, [&](const auto& y) { return y.id < *before; }));
  const auto has_more = page.size() > static_cast<size_t>(limit);
  page.resize(std::min(page.size(), static_cast<size_t>(limit)));
  response out;
  object_writer json{out.body};
  json.array("rollouts", page, [](std::string& list, const rollout_record& y) { append_rollout(list, y, false); });
  json.text_or_null("next", has_more ? to_string(page.back().id) : std::string{}).close();
  return out;
}

// A limited key may cancel what it could cancel task by task, and resume what it could submit.
template <rollout_action Action>
response change_rollout(service& s, const request& x, const task_id& id) {
  control_rollout_request change{id, Action, {}};
  if (auto error = read_optional_body(x, {{fields::rollout_change_fields(), change}}))
    return std::move(*error);
  if (is_limited(x.who)) {
    auto stored = s.ask<rollout_record>(rollout_request{id});
    if (!stored)
      return error_response(stored.error());
    auto& task = stored->definition.task;
    if (auto refused = Action == rollout_action::resume ? limit_task(x.who, task) : refuse_spec(x.who, *task.spec))
      return error_response(*refused);
  }
  change.by = author(x.who, std::move(change.by));
  return rollout_response(s.ask<rollout_record>(std::move(change)));
}

} // namespace

std::vector<route> rollout_routes() {
  std::vector<route> rows{
    route{"POST", "/api/overwatch/rollouts", needs::task_operator, create_rollout}
      .named("createRollout", "Create a rollout")
      .details("Selects the nodes and returns once the rollout is durable. The caller needs the permission to submit "
               "its task. Returns 409 while 100 rollouts are running, or if a different rollout has the id.")
      .needs_body("NewRollout")
      .example(R"({"labels": {"role": "web"}, "parallel": 5, "max_failures": 1, "task": {"name": "upgrade",
        "payload": {"command": "upgrade"}, "timeout": "10m"}})")
      .returns(200, "Rollout", "The rollout.")
      .with_header(location_header())
      .fails_with({409, 507}),
    route{"GET", "/api/overwatch/rollouts", needs::viewer, list_rollouts}
      .named("listRollouts", "List rollouts, newest first")
      .takes(in_query("limit", "integer", "Maximum number of rollouts per page.").between(1, 1000).by_default("50"))
      .takes(cursor_parameter())
      .returns(200, "Rollouts", "One page of results."),
    route{"GET", "/api/overwatch/rollouts/{id}", needs::viewer,
          asks_by_id<rollout_request, rollout_response, no_such_rollout>}
      .named("getRollout", "Get a rollout with its nodes")
      .takes(rollout_id_parameter())
      .returns(200, "Rollout", "The rollout.")
      .fails_with({404}),
    route{"POST", "/api/overwatch/rollouts/{id}/cancel", needs::task_operator,
          with_id<change_rollout<rollout_action::cancel>, no_such_rollout>}
      .named("cancelRollout", "Cancel a rollout")
      .details("Skips the waiting nodes and cancels the unfinished tasks. The rollout is `running` until they have "
               "stopped. Returns 409 if it has completed or failed.")
      .takes(rollout_id_parameter())
      .allows_body("RolloutChange")
      .returns(200, "Rollout", "The rollout.")
      .fails_with({404, 409}),
    route{"POST", "/api/overwatch/rollouts/{id}/resume", needs::task_operator,
          with_id<change_rollout<rollout_action::resume>, no_such_rollout>}
      .named("resumeRollout", "Run a rollout again on the nodes that did not complete")
      .details("The failure count starts from zero. Returns 409 if the rollout is running or has completed.")
      .takes(rollout_id_parameter())
      .allows_body("RolloutChange")
      .returns(200, "Rollout", "The rollout.")
      .fails_with({404, 409}),
  };
  return tagged("rollouts", std::move(rows));
}

} // namespace overwatch::http
