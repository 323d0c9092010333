#include "http/api/single_request.hpp"
#include "http/api/door_limits.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/json/task_reader.hpp"
#include "messages/owed_database.hpp"

/// Changing one task, approving it, and its rollback snapshot.
namespace overwatch::http {

namespace {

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
     task_spec spec;
     read_field(in, *fields::task_spec_fields().find("tags"), &spec);
     x.tags = std::move(spec.tags);
   }},
}};

response patch_task(service& s, const request& x, const task_id& id) {
  patch_request patch;
  patch.id = id;
  auto check = [](const patch_request& read, error_list& errors) {
    if (!read.importance && !read.scheduled_at && !read.deadline && !read.tags)
      errors.add(place{}, "missing", "nothing to change; send priority, scheduled_at, deadline or tags");
  };
  if (auto error = read_body(x, patch_rules, patch, check))
    return std::move(*error);
  if (auto refused = refuse_task(s, x.who, id))
    return std::move(*refused);
  return task_response(s.ask<task_record>(std::move(patch)));
}

response approve_task(service& s, const request& x, const task_id& id) {
  approve_request approval;
  approval.id = id;
  const auto read = [&](const input& in) {
    const auto is_complete = read_members(in, {{fields::new_approval_fields(), approval}}, {});
    if (is_complete && approval.by.empty() && !x.who.key)
      refuse_missing(in.at, in.errors, "by");
    if (is_complete)
      check_members(in, {fields::new_approval_fields(), approval});
  };
  if (auto error = read_body(x, read))
    return std::move(*error);
  if (auto refused = refuse_task(s, x.who, id))
    return std::move(*refused);
  approval.by = author(x.who, std::move(approval.by));
  return task_response(s.ask<task_record>(std::move(approval)));
}

constexpr std::array<field_rule<bool>, 1> own_rollback_members{{
  {"force", [](const input& in, bool& x) { read_boolean(in, x); }},
}};

// `Request` is a `rollback_request`, or another one with the same fields.
template <class Request>
response ask_about_undo(service& s, const request& x, const task_id& id) {
  rollback_request rollback;
  rollback.id = id;
  auto is_forced = false;
  const auto own =
    std::is_same_v<Request, rollback_request> ? own_members{own_rollback_members, is_forced} : own_members{};
  if (auto error = x.body.empty() ? std::nullopt : read_body_fields(x, {{fields::rollback_fields(), rollback}}, own))
    return std::move(*error);
  if (auto refused = refuse_rollback(s, x.who, id))
    return std::move(*refused);
  rollback.by = author(x.who, std::move(rollback.by));
  if (is_forced)
    rollback = forced(std::move(rollback));
  return task_response(s.ask<task_record>(Request{id, rollback.by, rollback.reason}));
}

} // namespace

std::vector<route> task_control_routes() {
  std::vector<route> rows{
    route{"PATCH", "/api/overwatch/tasks/{id}", needs::task_operator, with_id<patch_task>}
      .named("changeTask", "Update an unfinished task")
      .details("A running attempt keeps the values it started with, except for the deadline.")
      .takes(task_id_parameter())
      .needs_body("TaskChange")
      .example("sooner", R"({"priority": "high", "scheduled_at": null})")
      .returns(200, "WholeTask", "The complete task.")
      .fails_with({404, 409, 507}),
    route{"POST", "/api/overwatch/tasks/{id}/approve", needs::task_operator, with_id<approve_task>}
      .named("approveTask", "Open an approval gate for one task")
      .takes(task_id_parameter())
      .needs_body("NewApproval")
      .example("seen", R"({"gate": "deploy", "by": "ann", "reason": "I have read the plan"})")
      .returns(200, "WholeTask", "The complete task.")
      .fails_with({404, 409, 507}),
    route{"POST", "/api/overwatch/tasks/{id}/rollback", needs::task_operator, with_id<ask_about_undo<rollback_request>>}
      .named("rollBackTask", "Undo a completed task")
      .details("Restores the snapshot captured before the latest attempt, if it is still kept (`keep_snapshot`). "
               "Responds when the rollback has finished; `rollback_message` names the tasks whose later changes it "
               "has erased. For a task that still owes its restore, it tries that again.")
      .takes(task_id_parameter())
      .allows_body("ForcedRollback")
      .example("wrong", R"({"by": "ann", "reason": "the wrong file"})")
      .returns(200, "WholeTask", "The complete task.")
      .fails_with({404, 409, 507}),
    route{"POST", "/api/overwatch/tasks/{id}/rollback/give-up", needs::task_operator,
          with_id<ask_about_undo<give_up_undo_request>>}
      .named("giveUpUndo", "Give up an owed restore or compensation")
      .details("For a finished task that lists one under `unsettled`. Its snapshot is deleted, its compensating task "
               "is cancelled, and other tasks may use its files.")
      .takes(task_id_parameter())
      .allows_body("Rollback")
      .example("replaced", R"({"by": "ann", "reason": "the machine was replaced"})")
      .returns(200, "WholeTask", "The complete task.")
      .fails_with({404, 409, 507}),
    route{"GET", "/api/overwatch/tasks/{id}/snapshot", needs::viewer,
          asks_by_id<get_snapshot_request, fields::snapshot_state_fields>}
      .named("getSnapshot", "Get the snapshot of a task's latest attempt")
      .takes(task_id_parameter())
      .returns(200, "Snapshot", "The snapshot. `stored` is false if none is kept.")
      .fails_with({404}),
  };
  return tagged("tasks", std::move(rows));
}

} // namespace overwatch::http
