#include "http/api/single_request.hpp"
#include "http/api/health.hpp"
#include "http/api/totals.hpp"
#include "messages/restore_pause.hpp"

#include <boost/json.hpp>

#include <algorithm>

/// Status, start and stop.
namespace overwatch::http {

namespace {

constexpr uint32_t newest_backups = 20; // that are looked at for one that made a backup

response dispatch_response(const dispatch_request& x, const dispatch_reply& reply) {
  const auto* done = x.run ? "Overwatch system starting" : "Overwatch system stopped";
  const auto* was_so = x.run ? "Overwatch system is already running" : "Overwatch system is not running";
  response out;
  object_writer{out.body}.text("message", reply.changed ? done : was_so).boolean("changed", reply.changed).close();
  return out;
}

response stop_dispatch(service& s, const request& x) {
  error_list errors;
  bool cancel_running = false;
  x.parameters.read_boolean("now", cancel_running, errors);
  if (!errors.empty())
    return error_response(errors);
  return single_request::send<dispatch_response>(s, x, dispatch_request{false, cancel_running});
}

// Tasks of this type also list, verify, restore and prune.
bool makes_a_backup(const std::string& payload) {
  boost::system::error_code error;
  auto value = boost::json::parse(payload, error);
  const auto* fields = error ? nullptr : value.if_object();
  const auto* action = fields ? fields->if_contains("action") : nullptr;
  return fields && (!action || *action == "create");
}

std::optional<timestamp> last_backup(service& s) {
  list_request list;
  list.filter.task_types = {"data_backup"};
  list.filter.statuses = {task_status::completed};
  list.limit = newest_backups;
  auto page = s.ask<task_page>(std::move(list));
  if (page)
    for (const auto& x : page->tasks)
      if (auto task = s.ask<task_record>(get_request{x.spec.id}); task && makes_a_backup(task->payload))
        return task->state.finished_at;
  return std::nullopt;
}

// Ids sort by time.
std::optional<timestamp> last_generation(service& s) {
  task_id newest;
  if (auto reply = s.ask<schedules_reply>(schedules_request{}))
    for (const auto& x : reply->schedules)
      newest = std::max(newest, x.last_task);
  if (newest.is_nil())
    return std::nullopt;
  auto task = s.ask<task_record>(get_request{newest});
  return task ? std::optional{task->spec.created_at} : std::nullopt;
}

void append_scheduler_stats(std::string& out, const stats_reply& stats) {
  auto sums = sum_up(stats);
  object_writer json{out};
  json.integer("queue_size", sums.waiting)
    .integer("running_tasks", sums.running)
    .integer("completed_tasks", stats.completed)
    .integer("failed_tasks", stats.failed);
  object_writer counts{json.member("task_stats")};
  counts.integer("submitted", stats.submitted)
    .integer("completed", stats.completed)
    .integer("failed", stats.failed)
    .integer("cancelled", stats.cancelled)
    .close();
  json.number("average_execution_time", sums.average_execution_time).close();
}

response status(service& s, const request&) {
  auto status = s.ask<node_status>(status_request{});
  if (!status)
    return error_response(status.error());
  auto stats = s.ask<stats_reply>(stats_request{});
  if (!stats)
    return error_response(stats.error());
  auto settings = s.ask<settings_reply>(settings_request{});
  if (!settings)
    return error_response(settings.error());
  auto uptime = std::chrono::duration<double>(now() - status->started_at).count();
  auto health = health_of(*status);
  response out;
  object_writer json{out.body};
  json.boolean("running", status->dispatching && !status->stopping).number("uptime", uptime);
  json.boolean("paused_by_restore", settings->values.contains(restore_pause_setting));
  object_writer system{json.member("system_state")};
  system.time("started_at", status->started_at)
    .number("uptime", uptime)
    .time("last_backup", last_backup(s))
    .text("health_status", health)
    .close();
  append_scheduler_stats(json.member("scheduler_stats"), *stats);
  json.time("last_generation", last_generation(s))
    .raw("generation_interval", settings->values["generation_interval"])
    .text("health_status", health)
    .text("access", name_of(s.options.mode ? s.options.mode() : access_mode::open));
  append_fields(json.member("node"), fields::node_status_fields(), *status);
  json.close();
  return out;
}

} // namespace

std::vector<route> control_routes() {
  std::vector<route> rows{
    route{"GET", "/api/overwatch/status", needs::viewer, status}
      .named("getStatus", "Get the status of the node and its dispatch")
      .returns(200, "Status", "The status."),
    route{"POST", "/api/overwatch/start", needs::operator_, asks<dispatch_request, dispatch_response, true>}
      .named("startDispatch", "Resume dispatch")
      .details("Persists across restarts.")
      .returns(200, "Message", "The requested state is in effect, whether or not it changed.")
      .example(R"({"message": "Overwatch system starting", "changed": true})")
      .fails_with({507}),
    route{"POST", "/api/overwatch/stop", needs::operator_, stop_dispatch}
      .named("stopDispatch", "Pause dispatch")
      .details("Persists across restarts. Running tasks continue unless `now` is true.")
      .takes(
        in_query("now", "boolean", "Also cancel running tasks. `1` and `0` are also accepted.").by_default("false"))
      .returns(200, "Message", "The requested state is in effect, whether or not it changed.")
      .example(R"({"message": "Overwatch system stopped", "changed": true})")
      .fails_with({507}),
  };
  return tagged("node", std::move(rows));
}

} // namespace overwatch::http
