#include "config/text/run_note.hpp"
#include "http/api/definitions.hpp"
#include "http/api/door_limits.hpp"
#include "http/json/json_text.hpp"
#include "http/api/routing.hpp"
#include "http/api/service.hpp"
#include "http/json/task_json.hpp"
#include "http/json/task_reader.hpp"
#include "http/json/time_text.hpp"
#include "messages/edge.hpp"

#include <algorithm>

/// Schedules: list, get, put, delete, pause, resume, run now, and the slots that come.
namespace overwatch::http {

namespace {

namespace limits = task_limits;

constexpr milliseconds min_interval{1'000};
constexpr milliseconds max_interval = std::chrono::hours{24 * 3660};

struct schedule_body {
  schedule_definition definition;
  timestamp now;
  bool has_task = false;
  bool each_node = false;
};

void read_task_template(const input& in, schedule_body& x) {
  x.has_task = true;
  auto task = read_template(in, x.now);
  if (!task)
    return;
  x.definition.task = std::move(*task);
  append_json(x.definition.task_json, in.value);
}

constexpr std::array<field_rule<schedule_body>, 11> schedule_rules{{
  {"cron",
   [](const input& in, schedule_body& x) {
     if (!in.value.is_null())
       read_text(in, 1, limits::label_bytes, x.definition.cron);
   }},
  {"interval",
   [](const input& in, schedule_body& x) {
     if (!in.value.is_null())
       read_duration(in, min_interval, max_interval, x.definition.interval);
   }},
  {"task", read_task_template},
  {"time_zone",
   [](const input& in, schedule_body& x) { read_text(in, 1, limits::label_bytes, x.definition.time_zone); }},
  {"missed", [](const input& in, schedule_body& x) { read_name(in, missed_policy_names, x.definition.missed); }},
  {"overlap", [](const input& in, schedule_body& x) { read_name(in, overlap_policy_names, x.definition.overlap); }},
  {"starts_at", [](const input& in, schedule_body& x) { read_optional_time(in, x.now, x.definition.starts_at); }},
  {"ends_at", [](const input& in, schedule_body& x) { read_optional_time(in, x.now, x.definition.ends_at); }},
  {"description",
   [](const input& in, schedule_body& x) { read_text(in, 0, limits::description_bytes, x.definition.description); }},
  {"paused", [](const input& in, schedule_body& x) { read_boolean(in, x.definition.paused); }},
  {"each_node", [](const input& in, schedule_body& x) { read_boolean(in, x.each_node); }},
}};

void check_schedule(const schedule_body& x, error_list& errors) {
  place root;
  const auto& definition = x.definition;
  if (definition.cron.empty() == (definition.interval.count() == 0))
    errors.add(root.child("cron"), definition.cron.empty() ? "missing" : "value_error",
               "expected exactly one of cron and interval");
  if (!x.has_task)
    refuse_missing(root, errors, "task");
  if (definition.starts_at && definition.ends_at && *definition.ends_at <= *definition.starts_at)
    errors.add(root.child("ends_at"), "value_error", "the schedule ends before it starts, so it would never run");
  if (x.each_node && definition.task.spec && !definition.task.spec->placement.node.empty())
    errors.add(root.child("each_node"), "value_error",
               "the task is placed on one node; select nodes with task.placement.labels, or omit each_node");
}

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
    .text_or_null("error", run.error);
  if (run.seconds)
    json.number("duration", *run.seconds);
  else
    json.null("duration");
  json.close();
}

void append_times(std::string& out, const std::vector<timestamp>& times) {
  append_array(out, times, [&](timestamp time) { append_quoted(out, to_text(time)); });
}

// `receivers` may be empty.
void append_schedule(std::string& out, const schedule_record& x, size_t history_entries,
                     const std::string& receivers = {}) {
  const auto& definition = x.definition;
  object_writer json{out};
  json.text("name", x.name).text("description", definition.description).text_or_null("cron", definition.cron);
  if (definition.cron.empty())
    json.seconds("interval", definition.interval);
  else
    json.null("interval");
  json.text("time_zone", definition.time_zone)
    .text("missed", name_of(definition.missed))
    .text("overlap", name_of(definition.overlap))
    .time("starts_at", definition.starts_at)
    .time("ends_at", definition.ends_at)
    .boolean("paused", definition.paused)
    .raw("task", template_json(definition.task, definition.task_json))
    .time("created_at", x.created_at)
    .time("handled", x.handled)
    .time("next", x.next);
  append_times(json.member("queued"), x.queued);
  json.text_or_null("last_task", text_of(x.last_task));
  auto last_run = std::find_if(x.history.begin(), x.history.end(), [](const auto& y) { return run_of_slot(y); });
  if (last_run == x.history.end())
    json.null("last_run");
  else
    append_slot(json.member("last_run"), *last_run);
  if (history_entries > 0) {
    const auto count = static_cast<std::ptrdiff_t>(std::min(history_entries, x.history.size()));
    const std::vector<schedule_slot> newest(x.history.begin(), x.history.begin() + count);
    auto& history = json.member("history");
    append_array(history, newest, [&](const schedule_slot& slot) { append_slot(history, slot); });
  }
  json.boolean("each_node", definition.task.spec && definition.task.spec->further.get(on_each_node).value_or(false));
  if (!receivers.empty())
    json.raw("receivers", receivers);
  json.close();
}

response schedule_response(service& s, const caf::expected<schedule_record>& schedule) {
  if (!schedule)
    return error_response(schedule.error());
  response out;
  append_schedule(out.body, *schedule, max_schedule_history, receivers_json(s, *schedule));
  out.header("ETag", entity_tag_of(*schedule));
  return out;
}

response list_schedules(service& s, const request& x) {
  error_list errors;
  int64_t history = 0;
  if (!x.parameters.read_integer("history", 0, max_schedule_history, history, errors))
    return error_response(errors);
  auto reply = s.ask<schedules_reply>(schedules_request{});
  if (!reply)
    return error_response(reply.error());
  response out;
  object_writer json{out.body};
  auto& list = json.member("schedules");
  append_array(list, reply->schedules,
               [&](const schedule_record& one) { append_schedule(list, one, static_cast<size_t>(history)); });
  json.close();
  return out;
}

response get_schedule(service& s, const request& x) {
  return schedule_response(s, s.ask<schedule_record>(schedule_request{x.values.front()}));
}

response put_schedule(service& s, const request& x) {
  schedule_body body;
  body.now = now();
  if (auto error = read_body(x, schedule_rules, body, check_schedule))
    return std::move(*error);
  if (auto refused = limit_task(x.who, body.definition.task))
    return error_response(*refused);
  if (body.each_node) {
    auto spec = std::make_shared<task_spec>(*body.definition.task.spec);
    spec->further.set(on_each_node, true);
    body.definition.task.spec = std::move(spec);
  }
  return schedule_response(s, put_definition(s, x, put_schedule_request{x.values.front(), std::move(body.definition)}));
}

response remove_schedule(service& s, const request& x) {
  return schedule_response(s, remove_definition(s, x, remove_schedule_request{x.values.front()}));
}

response control(service& s, const request& x, schedule_action action) {
  return schedule_response(s, s.ask<schedule_record>(control_schedule_request{x.values.front(), action}));
}

response pause_schedule(service& s, const request& x) { return control(s, x, schedule_action::pause); }
response resume_schedule(service& s, const request& x) { return control(s, x, schedule_action::resume); }
response run_schedule(service& s, const request& x) { return control(s, x, schedule_action::run_now); }

response next_slots(service& s, const request& x) {
  error_list errors;
  next_slots_request next;
  int64_t count = next.count;
  if (!x.parameters.read_integer("count", 1, 100, count, errors))
    return error_response(errors);
  next.name = x.values.front();
  next.count = static_cast<uint32_t>(count);
  auto reply = s.ask<next_slots_reply>(std::move(next));
  if (!reply)
    return error_response(reply.error());
  response out;
  object_writer json{out.body};
  append_times(json.text("name", x.values.front()).member("slots"), reply->slots);
  json.close();
  return out;
}

response list_node_histories(service& s, const request& x) {
  const auto reply = s.ask<schedule_nodes_reply>(schedule_nodes_request{x.values.front(), x.parameters.text("node")});
  if (!reply)
    return error_response(reply.error());
  response out;
  object_writer json{out.body};
  auto& list = json.text("name", x.values.front()).member("nodes");
  append_array(list, reply->nodes, [&](const node_history& one) {
    object_writer node{list};
    append_array(node.text("node", one.node).member("history"), one.history,
                 [&](const schedule_slot& slot) { append_slot(list, slot); });
    node.close();
  });
  json.close();
  return out;
}

} // namespace

std::vector<route> schedule_routes() {
  return {
    {"GET", "/api/overwatch/schedules", needs::viewer, "history", list_schedules},
    {"GET", "/api/overwatch/schedules/{name}", needs::viewer, "", get_schedule},
    {"PUT", "/api/overwatch/schedules/{name}", needs::operator_, "dry_run", definition_handler<put_schedule>},
    {"DELETE", "/api/overwatch/schedules/{name}", needs::operator_, "", remove_schedule},
    {"POST", "/api/overwatch/schedules/{name}/pause", needs::operator_, "", pause_schedule},
    {"POST", "/api/overwatch/schedules/{name}/resume", needs::operator_, "", resume_schedule},
    {"POST", "/api/overwatch/schedules/{name}/run", needs::operator_, "", run_schedule},
    {"GET", "/api/overwatch/schedules/{name}/next", needs::viewer, "count", next_slots},
    {"GET", "/api/overwatch/schedules/{name}/nodes", needs::viewer, "node", list_node_histories},
  };
}

} // namespace overwatch::http
