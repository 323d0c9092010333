#include "http/api/door_limits.hpp"
#include "http/api/service.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/api/trace_context.hpp"
#include "http/json/json_text.hpp"
#include "http/json/task_json.hpp"
#include "http/json/task_reader.hpp"

/// Rollouts: create, list, get, cancel and resume.
namespace overwatch::http {

namespace {

constexpr int64_t max_rollout_count = 1'000'000; // of `parallel` and `max_failures`

void read_rollout_task(const input& in, create_rollout_request& x) {
  if (auto task = read_template(in, now()))
    x.definition.task = std::move(*task);
}

void read_rollout_nodes(const input& in, create_rollout_request& x) {
  if (std::vector<std::string> names; read_texts(in, max_edge_nodes, task_limits::label_bytes, names))
    x.definition.nodes.insert(names.begin(), names.end());
}

void read_rollout_count(const input& in, uint32_t& out) {
  if (!in.value.is_null())
    read_unsigned(in, 1, max_rollout_count, out);
}

struct rollout_body : create_rollout_request {
  bool all = false;
};

constexpr std::array<field_rule<rollout_body>, 10> rollout_rules{{
  {"id",
   [](const input& in, rollout_body& x) {
     if (!in.value.is_null())
       read_id(in, x.id);
   }},
  {"task", [](const input& in, rollout_body& x) { read_rollout_task(in, x); }},
  {"labels",
   [](const input& in, rollout_body& x) {
     read_text_map(in, max_edge_labels, task_limits::label_bytes, x.definition.labels);
   }},
  {"nodes", [](const input& in, rollout_body& x) { read_rollout_nodes(in, x); }},
  {"all", [](const input& in, rollout_body& x) { read_boolean(in, x.all); }},
  {"parallel", [](const input& in, rollout_body& x) { read_rollout_count(in, x.definition.parallel); }},
  {"max_failures", [](const input& in, rollout_body& x) { read_rollout_count(in, x.definition.max_failures); }},
  {"wait_offline", [](const input& in, rollout_body& x) { read_boolean(in, x.definition.wait_offline); }},
  {"wait_restart", [](const input& in, rollout_body& x) { read_boolean(in, x.definition.wait_restart); }},
  {"by", [](const input& in, rollout_body& x) { read_text(in, 0, task_limits::label_bytes, x.by); }},
}};

// An empty selection is more likely a mistake than a wish to run everywhere.
void check_rollout_body(const rollout_body& x, error_list& errors) {
  if (!x.definition.task.spec)
    refuse_missing(place{}, errors, "task");
  if (x.all == (!x.definition.labels.empty() || !x.definition.nodes.empty()))
    errors.add(place{}.child("all"), "value_error", "select nodes either with labels and nodes, or with \"all\": true");
}

void append_rollout_node(std::string& out, const rollout_node& x) {
  object_writer json{out};
  json.text("node", x.node)
    .text("status", name_of(x.status))
    .text_or_null("obstacle", x.obstacle ? name_of(*x.obstacle) : std::string_view{})
    .raw("exit_code", x.exit_code ? std::to_string(*x.exit_code) : std::string{});
  if (x.seconds)
    json.number("seconds", *x.seconds);
  else
    json.null("seconds");
  json.text_or_null("last_line", x.last_line).text_or_null("task", text_of(x.task)).close();
}

void append_rollout(std::string& out, const rollout_record& x, bool whole) {
  const auto& definition = x.definition;
  const auto count_or_null = [](uint32_t count) { return count == 0 ? std::string{} : std::to_string(count); };
  std::map<std::string, uint64_t> counts;
  for (size_t i = 0; i < std::min(x.counts.size(), rollout_node_status_names.size()); ++i)
    if (x.counts[i] > 0)
      counts[std::string{rollout_node_status_names[i]}] = x.counts[i];
  object_writer json{out};
  json.text("id", to_string(x.id))
    .text("name", definition.task.spec->name)
    .text("status", name_of(x.status))
    .text("tag", "run:" + to_string(x.id))
    .map("labels", definition.labels)
    .raw("parallel", count_or_null(definition.parallel))
    .raw("max_failures", count_or_null(definition.max_failures))
    .seconds("timeout", definition.task.spec->timeout)
    .boolean("wait_offline", definition.wait_offline)
    .boolean("wait_restart", definition.wait_restart)
    .text_or_null("created_by", x.created_by)
    .time("created_at", x.created_at)
    .time("finished_at", x.finished_at)
    .boolean("cancel_requested", x.cancelled_by.has_value())
    .text_or_null("cancelled_by", x.cancelled_by.value_or(""))
    .integer("resumes", x.resumes)
    .map("counts", counts);
  if (whole) {
    json.text("task_type", definition.task.spec->task_type).raw("payload", checked_json(*definition.task.payload));
    auto& nodes = json.member("nodes");
    append_array(nodes, x.nodes, [&nodes](const rollout_node& node) { append_rollout_node(nodes, node); });
  }
  json.close();
}

response rollout_response(const caf::expected<rollout_record>& rollout) {
  if (!rollout)
    return error_response(rollout.error());
  response out;
  append_rollout(out.body, *rollout, true);
  return out;
}

response no_such_rollout(const request& x) {
  return error_response(404, "not_found", "no rollout has the id \"" + x.values.front() + "\"; an id is a UUID");
}

response create_rollout(service& s, const request& x) {
  rollout_body body;
  if (auto error = read_body(x, rollout_rules, body, check_rollout_body))
    return std::move(*error);
  if (auto refused = limit_task(x.who, body.definition.task))
    return error_response(*refused);
  add_trace_context(x.trace, body.definition.task);
  const auto rollout =
    s.ask<rollout_record>(create_rollout_request{body.id, std::move(body.definition), author(x.who, body.by)});
  auto out = rollout_response(rollout);
  if (rollout)
    out.header("Location", std::string{api_root} + "/rollouts/" + to_string(rollout->id));
  return out;
}

response list_rollouts(service& s, const request& x) {
  error_list errors;
  int64_t limit = 50;
  x.parameters.read_integer("limit", 1, 1000, limit, errors);
  const auto* cursor = x.parameters.find("cursor");
  const auto before = parse_task_id(cursor == nullptr ? std::string_view{} : *cursor);
  if (cursor != nullptr && !before)
    errors.add(place{place::document::query}.child("cursor"), "value_error",
               "expected the `next` value of the previous page");
  if (!errors.empty())
    return error_response(errors);
  auto reply = s.ask<rollouts_reply>(rollouts_request{});
  if (!reply)
    return error_response(reply.error());
  auto& page = reply->rollouts;
  if (before)
    page.erase(page.begin(), std::find_if(page.begin(), page.end(), [&](const auto& y) { return y.id < *before; }));
  const auto has_more = page.size() > static_cast<size_t>(limit);
  page.resize(std::min(page.size(), static_cast<size_t>(limit)));
  response out;
  object_writer json{out.body};
  auto& list = json.member("rollouts");
  append_array(list, page, [&list](const rollout_record& y) { append_rollout(list, y, false); });
  json.text_or_null("next", has_more ? to_string(page.back().id) : std::string{}).close();
  return out;
}

response get_rollout(service& s, const request& x) {
  const auto id = id_of(x);
  return id ? rollout_response(s.ask<rollout_record>(rollout_request{*id})) : no_such_rollout(x);
}

constexpr std::array<field_rule<control_rollout_request>, 1> rollout_control_rules{{
  {"by", [](const input& in, control_rollout_request& x) { read_text(in, 0, task_limits::label_bytes, x.by); }},
}};

// A limited key may cancel what it could cancel task by task, and resume what it could submit.
response change_rollout(service& s, const request& x, rollout_action action) {
  const auto id = id_of(x);
  if (!id)
    return no_such_rollout(x);
  control_rollout_request change{*id, action, {}};
  if (!x.body.empty())
    if (auto error = read_body(x, rollout_control_rules, change))
      return std::move(*error);
  if (is_limited(x.who)) {
    auto stored = s.ask<rollout_record>(rollout_request{*id});
    if (!stored)
      return error_response(stored.error());
    auto& task = stored->definition.task;
    if (auto refused = action == rollout_action::resume ? limit_task(x.who, task) : refuse_spec(x.who, *task.spec))
      return error_response(*refused);
  }
  change.by = author(x.who, std::move(change.by));
  return rollout_response(s.ask<rollout_record>(std::move(change)));
}

response cancel_rollout(service& s, const request& x) { return change_rollout(s, x, rollout_action::cancel); }
response resume_rollout(service& s, const request& x) { return change_rollout(s, x, rollout_action::resume); }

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
    route{"GET", "/api/overwatch/rollouts/{id}", needs::viewer, get_rollout}
      .named("getRollout", "Get a rollout with its nodes")
      .takes(rollout_id_parameter())
      .returns(200, "Rollout", "The rollout.")
      .fails_with({404}),
    route{"POST", "/api/overwatch/rollouts/{id}/cancel", needs::task_operator, cancel_rollout}
      .named("cancelRollout", "Cancel a rollout")
      .details("Skips the waiting nodes and cancels the unfinished tasks. The rollout is `running` until they have "
               "stopped. Returns 409 if it has completed or failed.")
      .takes(rollout_id_parameter())
      .allows_body("RolloutChange")
      .returns(200, "Rollout", "The rollout.")
      .fails_with({404, 409}),
    route{"POST", "/api/overwatch/rollouts/{id}/resume", needs::task_operator, resume_rollout}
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
