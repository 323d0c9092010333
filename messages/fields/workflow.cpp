#include "messages/fields/tables.hpp"

namespace overwatch::fields {

const table<submit_workflow_request>& new_workflow_fields() {
  using workflow = submit_workflow_request;
  static const auto rows = {
    field<&workflow::name>("name", "Display name.").bytes(1, task_limits::name_bytes).required(),
    field<&workflow::id>("id", "Client-chosen id that makes the submit idempotent; null or omitted: generated.")
      .takes_null(),
    field<&workflow::compensate>("compensate", "If a task fails, cancel the unfinished tasks and roll back the "
                                               "completed ones in reverse order, where their snapshots are kept."),
    field<&workflow::tasks>("tasks", "Cycles, unknown names and duplicate names are rejected.")
      .required()
      .with_own_json(),
  };
  static const table<workflow> all{"new_workflow", rows};
  return all;
}

const table<workflow_record>& workflow_state_fields() {
  static const auto rows = {
    field<&workflow_record::id>("id", "The workflow's id."),
    field<&workflow_record::name>("name", "Display name."),
    field<&workflow_record::status>("status", "The workflow's status.").one_of(workflow_status_names),
    field<&workflow_record::compensation>("compensation", "`ready`: enabled, but not needed so far.")
      .one_of(compensation_status_names),
    field<&workflow_record::created_at>("created_at", "When it was submitted."),
    field<&workflow_record::finished_at>("finished_at", "When all tasks and any compensation had finished.").or_null(),
    field<&workflow_record::failed_task>("failed_task", "Name of the first task that failed.").or_null(),
    field<&workflow_record::cancel_reason>("cancel_reason", "The reason given by the client.").or_null(),
  };
  static const table<workflow_record> all{"workflow_state", rows};
  return all;
}

const table<workflow_member>& workflow_member_fields() {
  static const auto rows = {
    field<&workflow_member::name>("name", "Name within the workflow."),
    field<&workflow_member::id>("id", "The task's id."),
    field<&workflow_member::status>("status", "Its status.").one_of(task_status_names),
    field<&workflow_member::rollback>("rollback", "Outcome of its rollback.").one_of(rollback_status_names),
    field<&workflow_member::depends_on>("depends_on", "Names of its dependencies."),
  };
  static const table<workflow_member> all{"workflow_member", rows};
  return all;
}

} // namespace overwatch::fields
