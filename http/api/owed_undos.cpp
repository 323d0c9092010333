#include "http/api/described_bodies.hpp"
#include "http/api/door_limits.hpp"
#include "http/api/shared_parameters.hpp"
#include "messages/owed_undo.hpp"
#include "messages/type_health.hpp"

#include <map>

/// Listing the restores and compensations that tasks owe, and giving up those of a workflow.
namespace overwatch::http {

namespace {

response owed_undos_response(const std::vector<open_undo>& undos, uint64_t more) {
  response out;
  object_writer json{out.body};
  json.array("undos", undos, with_fields(fields::owed_undo_fields()));
  json.integer("more", more).close();
  return out;
}

response list_owed_undos(service& s, const request& /*unused*/) {
  const auto reply = s.ask<type_health_reply>(type_health_request{consistency::current, task_id{}});
  return reply ? owed_undos_response(reply->owed, reply->more_owed) : error_response(reply.error());
}

// Giving up an undo lets the next older one of its node run, so the oldest goes first.
response give_up_workflow_undos(service& s, const request& x, const task_id& id) {
  rollback_request body;
  if (auto error = read_optional_body(x, {{fields::rollback_fields(), body}}))
    return std::move(*error);
  if (const auto workflow = s.ask<workflow_record>(get_workflow_request{id}); !workflow)
    return error_response(workflow.error());
  auto reply = s.ask<type_health_reply>(type_health_request{consistency::current, id});
  if (!reply)
    return error_response(reply.error());
  if (reply->owed.empty())
    return error_response(
      make_error(ec::conflict, "workflow " + to_string(id) + " owes no restore and no compensation"));
  std::multimap<std::optional<timestamp>, task_id> oldest_first;
  for (const auto& undo : reply->owed) {
    if (auto refused = refuse_rollback(s, x.who, undo.task))
      return std::move(*refused);
    const auto task = s.ask<task_record>(get_request{undo.task});
    if (!task)
      return error_response(task.error());
    oldest_first.emplace(task->state.finished_at, undo.task);
  }
  const auto by = author(x.who, std::move(body.by));
  for (const auto& [finished_at, task] : oldest_first)
    if (const auto done = s.ask<task_record>(give_up_undo_request{task, by, body.reason}); !done)
      return error_response(done.error());
  return owed_undos_response(reply->owed, reply->more_owed);
}

} // namespace

std::vector<route> owed_undo_routes() {
  std::vector<route> rows{
    route{"GET", "/api/overwatch/undos", needs::viewer, list_owed_undos}
      .named("listOwedUndos", "List the restores and compensations that tasks owe")
      .returns(200, "OwedUndos", "What is owed."),
    route{"POST", "/api/overwatch/workflows/{id}/rollback/give-up", needs::task_operator,
          with_id<give_up_workflow_undos, no_such_workflow>}
      .named("giveUpWorkflowUndos", "Give up all restores and compensations that a workflow owes")
      .details("The same as giving up each of its tasks. After an error, repeat it for the remaining ones.")
      .takes(workflow_id_parameter())
      .allows_body("Rollback")
      .example("superseded", R"({"by": "ann", "reason": "the next release has replaced it"})")
      .returns(200, "OwedUndos", "What was given up.")
      .fails_with({404, 409, 507}),
  };
  return tagged("workflows", std::move(rows));
}

} // namespace overwatch::http
