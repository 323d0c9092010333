#include "http/api/door_limits.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/json/json_text.hpp"
#include "http/api/service.hpp"
#include "http/json/task_json.hpp"
#include "http/json/task_reader.hpp"

/// Changing one task, approving it, and its rollback snapshot.
namespace overwatch::http {

namespace {

namespace limits = task_limits;

// A time, or null for none.
void read_time_or_none(const input& in, std::optional<std::optional<timestamp>>& out) {
  timestamp time;
  if (in.value.is_null())
    out.emplace(std::nullopt);
  else if (read_time(in, now(), time))
    out.emplace(time);
}

constexpr std::array<field_rule<patch_request>, 4> patch_rules{{
  {"priority",
   [](const input& in, patch_request& x) {
     priority value{};
     if (read_priority(in, value))
       x.importance = value;
   }},
  {"scheduled_at", [](const input& in, patch_request& x) { read_time_or_none(in, x.scheduled_at); }},
  {"deadline", [](const input& in, patch_request& x) { read_time_or_none(in, x.deadline); }},
  {"tags",
   [](const input& in, patch_request& x) {
     std::vector<std::string> tags;
     if (read_texts(in, limits::list_entries, limits::label_bytes, tags))
       x.tags = std::move(tags);
   }},
}};

response patch_task(service& s, const request& x) {
  auto id = id_of(x);
  if (!id)
    return no_such_task(x);
  patch_request patch;
  patch.id = *id;
  auto check = [](const patch_request& read, error_list& errors) {
    if (!read.importance && !read.scheduled_at && !read.deadline && !read.tags)
      errors.add(place{}, "missing", "nothing to change; send priority, scheduled_at, deadline or tags");
  };
  if (auto error = read_body(x, patch_rules, patch, check))
    return std::move(*error);
  if (auto refused = refuse_task(s, x.who, *id))
    return std::move(*refused);
  return task_response(s.ask<task_record>(std::move(patch)));
}

constexpr std::array<field_rule<approve_request>, 3> approval_rules{{
  {"gate", [](const input& in, approve_request& x) { read_text(in, 1, limits::label_bytes, x.gate); }},
  {"by", [](const input& in, approve_request& x) { read_text(in, 1, limits::label_bytes, x.by); }},
  {"reason", [](const input& in, approve_request& x) { read_text(in, 1, limits::message_bytes, x.reason); }},
}};

response approve_task(service& s, const request& x) {
  auto id = id_of(x);
  if (!id)
    return no_such_task(x);
  approve_request approval;
  approval.id = *id;
  auto check = [&](const approve_request& read, error_list& errors) {
    if (read.by.empty() && !x.who.key)
      refuse_missing(place{}, errors, "by");
    if (read.reason.empty())
      refuse_missing(place{}, errors, "reason");
  };
  if (auto error = read_body(x, approval_rules, approval, check))
    return std::move(*error);
  if (auto refused = refuse_task(s, x.who, *id))
    return std::move(*refused);
  approval.by = author(x.who, std::move(approval.by));
  return task_response(s.ask<task_record>(std::move(approval)));
}

constexpr std::array<field_rule<rollback_request>, 2> rollback_rules{{
  {"by", [](const input& in, rollback_request& x) { read_text(in, 0, limits::label_bytes, x.by); }},
  {"reason", [](const input& in, rollback_request& x) { read_text(in, 0, limits::message_bytes, x.reason); }},
}};

response roll_back_task(service& s, const request& x) {
  auto id = id_of(x);
  if (!id)
    return no_such_task(x);
  rollback_request rollback;
  rollback.id = *id;
  if (!x.body.empty())
    if (auto error = read_body(x, rollback_rules, rollback))
      return std::move(*error);
  if (auto refused = refuse_rollback(s, x.who, *id))
    return std::move(*refused);
  rollback.by = author(x.who, std::move(rollback.by));
  return task_response(s.ask<task_record>(std::move(rollback)));
}

std::string mode_text(uint32_t mode) {
  std::string out = "0000";
  for (auto digit = out.rbegin(); digit != out.rend(); ++digit, mode >>= 3)
    *digit = static_cast<char>('0' + (mode & 7));
  return out;
}

void append_entry(std::string& out, const snapshot_entry& x) {
  object_writer json{out};
  json.text("path", x.path)
    .text("kind", name_of(x.kind))
    .integer("bytes", x.bytes)
    .text("mode", mode_text(x.mode))
    .close();
}

void append_captured(std::string& out, const captured_key& x) {
  object_writer json{out};
  json.text("key", x.key).integer("version", x.version).integer("bytes", x.bytes).close();
}

response task_snapshot(service& s, const request& x) {
  auto id = id_of(x);
  if (!id)
    return no_such_task(x);
  auto snapshot = s.ask<snapshot_record>(get_snapshot_request{*id});
  if (!snapshot)
    return error_response(snapshot.error());
  response out;
  object_writer json{out.body};
  json.text("id", to_string(snapshot->id))
    .integer("attempt", snapshot->attempt)
    .boolean("stored", snapshot->stored)
    .time("kept_until", snapshot->kept_until)
    .integer("entries", snapshot->entries)
    .integer("bytes", snapshot->bytes);
  auto& files = json.member("files");
  append_array(files, snapshot->files, [&](const snapshot_entry& entry) { append_entry(files, entry); });
  auto& keys = json.member("keys");
  append_array(keys, snapshot->keys, [&](const captured_key& key) { append_captured(keys, key); });
  json.boolean("truncated", snapshot->truncated).boolean("handler_state", snapshot->handler_state).close();
  return out;
}

} // namespace

std::vector<route> task_control_routes() {
  std::vector<route> rows{
    route{"PATCH", "/api/overwatch/tasks/{id}", needs::task_operator, patch_task}
      .named("changeTask", "Update an unfinished task")
      .details("A running attempt keeps the values it started with, except for the deadline.")
      .takes(task_id_parameter())
      .needs_body("TaskChange")
      .example("sooner", R"({"priority": "high", "scheduled_at": null})")
      .returns(200, "WholeTask", "The complete task.")
      .fails_with({404, 409, 507}),
    route{"POST", "/api/overwatch/tasks/{id}/approve", needs::task_operator, approve_task}
      .named("approveTask", "Open an approval gate for one task")
      .takes(task_id_parameter())
      .needs_body("NewApproval")
      .example("seen", R"({"gate": "deploy", "by": "ann", "reason": "I have read the plan"})")
      .returns(200, "WholeTask", "The complete task.")
      .fails_with({404, 409, 507}),
    route{"POST", "/api/overwatch/tasks/{id}/rollback", needs::task_operator, roll_back_task}
      .named("rollBackTask", "Undo a completed task")
      .details("Restores the snapshot captured before the latest attempt, if it is still kept (`keep_snapshot`). "
               "Responds when the rollback has finished.")
      .takes(task_id_parameter())
      .allows_body("Rollback")
      .example("wrong", R"({"by": "ann", "reason": "the wrong file"})")
      .returns(200, "WholeTask", "The complete task.")
      .fails_with({404, 409, 507}),
    route{"GET", "/api/overwatch/tasks/{id}/snapshot", needs::viewer, task_snapshot}
      .named("getSnapshot", "Get the snapshot of a task's latest attempt")
      .takes(task_id_parameter())
      .returns(200, "Snapshot", "The snapshot. `stored` is false if none is kept.")
      .fails_with({404}),
  };
  return tagged("tasks", std::move(rows));
}

} // namespace overwatch::http
