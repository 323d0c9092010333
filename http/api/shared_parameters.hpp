#pragma once

#include "http/api/route.hpp"

/// The parameters and response headers that several routes have.
namespace overwatch::http {

inline parameter task_type_parameter() {
  return in_path("type", "string", "The task type: 1 to 64 characters of a-z, 0-9, `_`, `.` and `-`.")
    .example(R"("resize")");
}

inline parameter machine_parameter() {
  return in_query("node", "string",
                  "The server or edge node that runs the task. Default: the node that receives the request.");
}

inline parameter dry_run_parameter() {
  return in_query("dry_run", "boolean",
                  "Validate the definition and return it as it would be stored, without storing it. Conflicts between "
                  "monitors and limits on the number of definitions are not checked.")
    .by_default("false");
}

inline parameter assumed_types_parameter() {
  return in_query("assume_task_types", "string[]", "With `dry_run`: validate as if these task types were declared.");
}

inline parameter consistency_parameter() {
  return in_query("consistency", R"({"enum": ["current", "local"]})",
                  "`current`: a linearizable read that includes every acknowledged write. `local`: the queried node's "
                  "state, which may be stale but is always available.")
    .by_default(R"("current")");
}

inline parameter task_id_parameter() { return in_path("id", "TaskId", "Task id."); }

inline parameter name_parameter() { return in_path("name", "string", "The name: printable characters, except `/`."); }

inline parameter workflow_id_parameter() { return in_path("id", "TaskId", "Workflow id."); }

inline parameter alert_id_parameter() { return in_path("id", "TaskId", "Id of the alert."); }

inline parameter key_version_parameter() {
  return in_query("version", "integer", "Require this current version (compare-and-set); 0: the key must not exist.")
    .at_least(0);
}

inline parameter if_match_parameter() {
  return in_header("If-Match", "string",
                   "Apply the change only if the definition has one of these entity tags; `*`: only if it exists.");
}

inline parameter if_none_match_parameter() {
  return in_header(
    "If-None-Match", "string",
    "Apply the change only if the definition has none of these entity tags; `*`: only if it does not exist.");
}

inline parameter if_version_parameter() {
  return in_header("If-Match", R"({"type": "string", "pattern": "^(\\d+|\"\\d+\")$"})",
                   "Like `version`, in ETag format.");
}

inline parameter executor_worker_parameter() {
  return in_path("worker", "string", "Worker id, such as `worker-001-kind`.");
}

inline parameter worker_parameter() {
  return in_path("worker", "string", "The id of an attached worker.").example(R"("node-1:8d0b1f6a52c3e974")");
}

inline parameter by_parameter() { return in_query("by", "string", "Who makes the change.").at_most(256); }

inline parameter cursor_parameter() { return in_query("cursor", "TaskId", "The `next` value of the previous page."); }

inline parameter executor_task_parameter() { return in_path("task_id", "TaskId", "Task id."); }

inline parameter heady_task_parameter() {
  return in_path("id", "string", "The task's id, or the id that it had in Heady.");
}

inline parameter rollout_id_parameter() { return in_path("id", "TaskId", "Rollout id."); }

inline parameter definition_tag_header() {
  return in_header("ETag", R"({"type": "string", "pattern": "^\"\\d+\"$"})",
                   "For If-Match. Changes with the definition or the live settings, and not with runs, readings, "
                   "history or hidden secrets.");
}

inline parameter key_version_header() {
  return in_header("ETag", R"({"type": "string", "pattern": "^\"\\d+\"$"})", "The version of the key.");
}

inline parameter location_header() { return in_header("Location", "string", "Path of the created resource."); }

inline parameter cut_short_header() {
  return in_header("Overwatch-Cut-Short", R"({"type": "string", "const": "true"})",
                   "`true` if there are more tasks than one request scans.");
}

inline parameter next_page_header() { return in_header("Link", "string", "The next page (`rel=\"next\"`)."); }

inline parameter next_cursor_header() {
  return in_header("Overwatch-Next-Cursor", "TaskId", "The `cursor` of the next page; absent on the last page.");
}

/// The conditions that select tasks, except for `status` and `q`, which differ by route.
inline std::vector<parameter> task_filter_parameters() {
  return {
    in_query("task_type", "string[]", "Filter by task type. Repeat the parameter or separate values with commas."),
    in_query("priority", "Priority[]", "Filter by priority. Repeat the parameter or separate values with commas."),
    in_query("tags", "string[]", "Filter by tag. Repeat the parameter or separate values with commas."),
    in_query("assigned_to", "string[]", "Filter by name. Repeat the parameter or separate values with commas."),
    in_query("subsystem", "string[]", "Filter by subsystem. Repeat the parameter or separate values with commas."),
    in_query("context.*", "string", "Filter by context, with one parameter per entry: `context.user_id=u1`."),
    in_query("origin", R"({"type": "string", "enum": ["api", "rule", "schedule", "alert", "task"]})",
             "Filter by kind of origin."),
    in_query("required_gate", "string", "Only tasks that require this gate."),
    in_query("waits_for", "string[]",
             "Only pending tasks that wait for any of these: `approval`, `gate`, `gate:NAME`, `signal` or "
             "`signal:NAME`. At most 20."),
    in_query("unique_key", "string", "Only tasks with this unique key."),
    in_query("fairness_key", "string", "Only tasks with this fairness key."),
    in_query("pinned_version", "string", "Only tasks that are pinned to this version of their workers.").at_most(64),
    in_query("origin_id", "string", "Id of the rule, schedule, alert or task that created the task."),
    in_query("workflow", "TaskId", "Workflow id."),
    in_query("created_from", "TimeInput", "Created at or after this time."),
    in_query("created_to", "TimeInput", "Created before this time."),
    in_query(
      "search", "string",
      "Substring of the name, a key, a tag, a context entry or the first 2 KiB of the payload, ignoring ASCII case.")
      .at_most(256),
    in_query("held", R"({"type": "boolean", "enum": [true]})", "Only held tasks."),
  };
}

} // namespace overwatch::http
