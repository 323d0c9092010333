#include "config/text/run_note.hpp"
#include "http/api/single_request.hpp"
#include "http/api/door_limits.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/api/routing.hpp"
#include "http/json/task_json.hpp"
#include "http/json/task_template.hpp"
#include "messages/declarations.hpp"
#include "messages/schedule_home.hpp"

#include <algorithm>

/// Schedules: list, get, put, delete, pause, resume, run now, and the slots that come.
namespace overwatch::http {

namespace {

constexpr std::array<field_rule<schedule_definition>, 1> own_schedule_members{{
  {"task", [](const input& in, schedule_definition& x) { read_spelled_template(in, x.task, x.task_json); }},
}};

std::optional<run_note> run_of_slot(const schedule_slot& x) {
  return x.task.is_nil() ? std::nullopt : read_run_note(x.note);
}

void append_slot(std::string& out, const schedule_slot& x) {
  auto run = run_of_slot(x).value_or(run_note{});
  object_writer json{out};
  json.time("time", x.time)
    .text("outcome", name_of(x.how))
    .boolean("by_hand", x.by_hand)
    .text_or_null("task", text_of(x.task))
    .integer("count", x.count)
    .text_or_null("note", run.status.empty() ? x.note : std::string{})
    .text_or_null("status", run.status)
    .text_or_null("error", run.error)
    .number_or_null("duration", run.seconds)
    .close();
}

// `receivers` may be empty.
void append_schedule(std::string& out, const schedule_record& x, size_t history_entries,
                     const std::string& receivers = {}) {
  const auto& definition = x.definition;
  object_writer json{out};
  add_fields(json, fields::schedule_state_fields(), x);
  add_fields(json, fields::schedule_fields(), definition);
  json.raw("task", template_json(definition.task, definition.task_json));
  if (const auto home = definition.task.spec ? definition.task.spec->further.get(home_of_schedule) : std::nullopt)
    json.text("home", home->server);
  if (const auto since = undeclared_time_of(definition))
    json.time("undeclared_since", *since);
  auto last_run = std::find_if(x.history.begin(), x.history.end(), [](const auto& y) { return run_of_slot(y); });
  if (last_run == x.history.end())
    json.null("last_run");
  else
    append_slot(json.member("last_run"), *last_run);
  if (history_entries > 0) {
    const auto count = static_cast<std::ptrdiff_t>(std::min(history_entries, x.history.size()));
    const std::vector<schedule_slot> newest(x.history.begin(), x.history.begin() + count);
    json.array("history", newest, append_slot);
  }
  if (!receivers.empty())
    json.raw("receivers", receivers);
  json.close();
}

response schedule_response(service& s, const caf::expected<schedule_record>& schedule) {
  return definition_response(schedule, [&](std::string& out, const schedule_record& x) {
    append_schedule(out, x, max_schedule_history, receivers_json(s, x));
  });
}

response list_schedules(service& s, const request& x) {
  error_list errors;
  int64_t history = 0;
  if (!x.parameters.read_integer("history", 0, max_schedule_history, history, errors))
    return error_response(errors);
  auto reply = s.ask<schedules_reply>(schedules_request{});
  if (!reply)
    return error_response(reply.error());
  return list_response("schedules", reply->schedules, [&](std::string& out, const schedule_record& one) {
    append_schedule(out, one, static_cast<size_t>(history));
  });
}

response put_schedule(service& s, const request& x) {
  schedule_definition definition;
  if (auto error = read_body_fields(x, {{fields::schedule_fields(), definition}}, {own_schedule_members, definition}))
    return std::move(*error);
  if (auto refused = limit_task(x.who, definition.task))
    return error_response(*refused);
  return schedule_response(s, put_definition(s, x, put_schedule_request{x.values.front(), std::move(definition)}));
}

response next_slots(service& s, const request& x) {
  error_list errors;
  next_slots_request next;
  if (!x.parameters.read_integer("count", 1, 100, next.count, errors))
    return error_response(errors);
  next.name = x.values.front();
  auto reply = s.ask<next_slots_reply>(std::move(next));
  if (!reply)
    return error_response(reply.error());
  response out;
  object_writer{out.body}.text("name", x.values.front()).array("slots", reply->slots, append_quoted_time).close();
  return out;
}

response node_histories_response(const schedule_nodes_request& x, const schedule_nodes_reply& reply) {
  response out;
  object_writer json{out.body};
  json.text("name", x.name).array("nodes", reply.nodes, [](std::string& list, const node_history& one) {
    object_writer{list}.text("node", one.node).array("history", one.history, append_slot).close();
  });
  json.close();
  return out;
}

} // namespace

std::vector<route> schedule_routes() {
  std::vector<route> rows{
    route{"GET", "/api/overwatch/schedules", needs::viewer, list_schedules}
      .named("listSchedules", "List schedules")
      .takes(in_query("history", "integer", "How many of its newest history entries each schedule includes.")
               .between(0, 50)
               .by_default("0"))
      .returns(200, "Schedules", "All schedules."),
    route{"GET", "/api/overwatch/schedules/{name}", needs::viewer, asks<schedule_request, schedule_response, path_name>}
      .named("getSchedule", "Get a schedule with its history")
      .takes(name_parameter())
      .returns(200, "Schedule", "The schedule.")
      .with_header(definition_tag_header())
      .fails_with({404}),
    route{"PUT", "/api/overwatch/schedules/{name}", needs::operator_, definition_handler<put_schedule>}
      .ignores_reply_fields()
      .named("putSchedule", "Create or replace a schedule")
      .details(
        "Runs that were due before the change are not caught up. While an attached worker declares the schedule, "
        "only its pause can change.")
      .takes({dry_run_parameter(), assumed_types_parameter(), if_match_parameter(), if_none_match_parameter()})
      .needs_body("NewSchedule")
      .example("cron", R"({"cron": "0 3 * * mon-fri", "time_zone": "Europe/Berlin",
        "task": {"name": "Nightly report", "payload": {"command": "report"}}})")
      .example("interval", R"({"interval": "1h", "task": {"name": "Check", "task_type": "system_health"}})")
      .returns(200, "Schedule", "The schedule.")
      .with_header(definition_tag_header())
      .fails_with({409, 412, 507}),
    route{"DELETE", "/api/overwatch/schedules/{name}", needs::operator_,
          asks<remove_schedule_request, schedule_response, path_name>}
      .named("removeSchedule", "Delete a schedule")
      .takes({if_match_parameter(), if_none_match_parameter()})
      .returns(200, "Schedule", "The deleted schedule.")
      .fails_with({404, 409, 412, 507}),
    route{"POST", "/api/overwatch/schedules/{name}/pause", needs::operator_,
          asks<control_schedule_request, schedule_response, path_name, schedule_action::pause>}
      .named("pauseSchedule", "Pause a schedule")
      .takes(name_parameter())
      .returns(200, "Schedule", "The schedule after the change.")
      .fails_with({404, 507}),
    route{"POST", "/api/overwatch/schedules/{name}/resume", needs::operator_,
          asks<control_schedule_request, schedule_response, path_name, schedule_action::resume>}
      .named("resumeSchedule", "Resume a schedule")
      .takes(name_parameter())
      .returns(200, "Schedule", "The schedule after the change.")
      .fails_with({404, 507}),
    route{"POST", "/api/overwatch/schedules/{name}/run", needs::operator_,
          asks<control_schedule_request, schedule_response, path_name, schedule_action::run_now>}
      .named("runSchedule", "Run a schedule now")
      .details("Also during a pause. Unless `overlap` is `allow`, the task starts when the unfinished run has ended.")
      .takes(name_parameter())
      .returns(200, "Schedule", "The schedule after the change.")
      .fails_with({404, 507}),
    route{"GET", "/api/overwatch/schedules/{name}/next", needs::viewer, next_slots}
      .named("nextSlots", "List a schedule's upcoming runs")
      .takes(name_parameter())
      .takes(in_query("count", "integer", "Number of runs.").between(1, 100).by_default("10"))
      .returns(200, "Slots", "The upcoming runs.")
      .fails_with({404}),
    route{"GET", "/api/overwatch/schedules/{name}/nodes", needs::viewer,
          asks<schedule_nodes_request, node_histories_response, path_name, node_in_query>}
      .named("listScheduleNodes", "List a schedule's history on each node")
      .details(
        "Empty unless the schedule runs on each node, or on one edge node. A node is listed from its first run on.")
      .takes(name_parameter())
      .takes(in_query("node", "string", "Only this node."))
      .returns(200, "ScheduleNodes", "The nodes, by name.")
      .fails_with({404}),
  };
  return tagged("schedules", std::move(rows));
}

} // namespace overwatch::http
