#include "messages/fields/tables.hpp"

#include "messages/compensation.hpp"
#include "messages/held_tasks.hpp"
#include "messages/replacement.hpp"
#include "messages/retry.hpp"

namespace overwatch::fields {

namespace {

std::string_view latest_error_message(const task_state& x) {
  return x.error.kind == violation::none ? std::string_view{} : std::string_view{x.error.message};
}

std::string_view kind_of_owed_undo(const open_undo& x) {
  return name_of(x.is_compensation ? owed_kind::compensation : owed_kind::restore);
}

bool has_cached_result(const task_state& x) { return !x.cached_from.is_nil(); }

template <const auto& Field>
task_id linked_task(const task_spec& x) {
  return x.further.get(Field).value_or(task_id{});
}

task_id retried_task(const task_spec& x) { return x.further.get(retry_of).value_or(retry_source{}).id; }
std::optional<uint32_t> generation_of_task(const task_spec& x) { return x.further.get(task_generation); }

// The lines of a client that drives a task are not counted.
std::optional<uint32_t> counted_log_lines(const attempt_record& x) {
  return x.finished_at && !x.node.empty() ? std::optional{x.log_lines} : std::nullopt;
}

const table<approval>& approval_fields() {
  static const auto rows = {
    field<&approval::gate>("gate", "The gate's name."),
    field<&approval::by>("by", "Who approved."),
    field<&approval::reason>("reason", "The reason given."),
    field<&approval::time>("time", "Time of the approval."),
  };
  static const table<approval> all{"approval", rows};
  return all;
}

const table<resource_usage>& usage_fields() {
  static const auto rows = {
    field<&resource_usage::cpu_seconds>("cpu_seconds", "CPU time of its processes."),
    field<&resource_usage::peak_memory_bytes>("peak_memory_bytes", "Peak memory use."),
    field<&resource_usage::read_bytes>("read_bytes", "Bytes read from storage."),
    field<&resource_usage::written_bytes>("written_bytes", "Bytes written to storage."),
  };
  static const table<resource_usage> all{"usage", rows};
  return all;
}

const table<owed_item>& owed_item_fields() {
  static const auto rows = {
    field<&owed_item::kind>("kind", "What is owed.").one_of(owed_kind_names),
    field<&owed_item::name>(
      "name", "Of the step or the signal, or of the node on which a restore or a compensation has to run."),
    field<&owed_item::count>("count", "How many signals were not taken; otherwise 1."),
    field<&owed_item::child>("task", "The child.").or_null(),
  };
  static const table<owed_item> all{"owed_item", rows};
  return all;
}

const table<snapshot_entry>& captured_file_fields() {
  static const auto rows = {
    field<&snapshot_entry::path>("path", "Path on the executing node."),
    field<&snapshot_entry::kind>("kind", "`absent`: the path did not exist, and a rollback removes it.")
      .one_of(snapshot_entry_kind_names),
    field<&snapshot_entry::bytes>("bytes", "Size of the file."),
    field<&snapshot_entry::mode>("mode", "Permission bits in octal.").spelled_as(notation::file_mode),
  };
  static const table<snapshot_entry> all{"captured_file", rows};
  return all;
}

const table<captured_key>& captured_key_fields() {
  static const auto rows = {
    field<&captured_key::key>("key", "The KV key."),
    field<&captured_key::version>("version", "The version of its value."),
    field<&captured_key::bytes>("bytes", "Size of the value."),
  };
  static const table<captured_key> all{"captured_key", rows};
  return all;
}

} // namespace

const table<task_state>& task_state_fields() {
  static const auto rows = {
    field<&task_state::status>("status", "The task's status.").one_of(task_status_names),
    field<&task_state::fence, &fencing_token::attempt>("attempt", "Number of the latest attempt; 0 before the first."),
    field<&task_state::failures>(
      "failed_attempts",
      "The attempts that count against `retry.max_attempts`. Wake-ups and restarts raise only `attempt`."),
    field<&task_state::queued_at>("queued_at", "When the task became eligible.").or_null(),
    field<&task_state::started_at>("started_at", "When the latest attempt started.").or_null(),
    field<&task_state::finished_at>("finished_at", "When the task finished.").or_null(),
    field<&task_state::execution>("execution_time", "Duration of the latest attempt in seconds; null until it ends.")
      .or_null(),
    view<latest_error_message>("error_message", "The message of `error`.").or_null(),
    field<&task_state::rollback>("rollback", "Outcome of the rollback after a violation.")
      .one_of(rollback_status_names),
    field<&task_state::rollback_message>("rollback_message", "What was restored, or why the rollback failed.")
      .or_null(),
    field<&task_state::snapshot_until>("snapshot_until", "A completed task can be rolled back until this time.")
      .or_null(),
    field<&task_state::waits_for>(
      "waits_for", "What blocks the task from starting, such as `gate:deploy`, or `tenant:acme` for a paused fairness "
                   "key. For a suspended task: `sleep:STEP`, `signal:NAME` or `children`.")
      .or_null(),
    field<&task_state::parents_left>("parents_left", "Number of unfinished tasks in `depends_on`."),
    field<&task_state::approvals>("approvals", "Approvals given for this task.").of(approval_fields()),
    view<has_cached_result>("cached", "The result was reused from another task."),
    field<&task_state::cached_from>("cached_from", "The task that produced the cached result.").or_null(),
    field<&task_state::usage>("usage", "What the latest finished attempt used.").of(usage_fields()),
    field<&task_state::node>("node", "The node that ran the latest attempt.").or_null(),
    field<&task_state::worker>("worker", "The worker that ran the latest attempt.").or_null(),
    field<&task_state::cancel_requested>("cancel_requested", "Cancellation of the running attempt was requested."),
    field<&task_state::cancel_reason>("cancel_reason", "The reason given by the client.").or_null(),
  };
  static const table<task_state> all{"task_state", rows};
  return all;
}

const table<task_spec>& task_link_fields() {
  static const auto rows = {
    field<&task_spec::workflow>("workflow", "The workflow that the task belongs to.").or_null(),
    view<retried_task>("retry_of", "The task of which this one is a retry.").or_null(),
    view<linked_task<replaced_by>>(
      "replaced_by",
      "The task that took over this task's unique key through `on_conflict` and continues its work. It may be replaced "
      "in turn. Follow it only if this task is `cancelled`: a running task can still complete.")
      .or_null(),
    view<linked_task<compensates>>("compensates", "The workflow task that this task undoes.").or_null(),
    view<linked_task<compensated_by>>("compensated_by", "The newest task that undoes this one.").or_null(),
    view<linked_task<parent_task>>("parent", "The task that submitted this one as a child.").or_null(),
    view<linked_task<rollback_of>>("rollback_of", "Set for a rollback task: the task whose steps it undoes.").or_null(),
    view<linked_task<signal_successor>>("successor", "The task that got the signals which this one did not take.")
      .or_null(),
    view<is_held>(
      "held",
      "The task has failed and waits for a retry or a cancel. Its status is `pending`, and `error` has the failure."),
    view<generation_of_task>("generation", "How often the task has started over with a new payload; absent if never.")
      .if_set(),
  };
  static const table<task_spec> all{"task_link", rows};
  return all;
}

const table<open_undo>& owed_undo_fields() {
  static const auto rows = {
    field<&open_undo::task>("task", "The task that owes it."),
    field<&open_undo::name>("name", "The name of that task."),
    field<&open_undo::task_type>("task_type", "The type of that task."),
    field<&open_undo::workflow>("workflow", "The workflow of that task.").or_null(),
    view<kind_of_owed_undo>("kind", "What is owed: `restore` or `compensation`."),
    field<&open_undo::node>("node", "The node on which it has to run.").or_null(),
    field<&open_undo::reason>("reason", "Why it has not run."),
  };
  static const table<open_undo> all{"owed_undo", rows};
  return all;
}

const table<unsettled_work>& unsettled_fields() {
  static const auto rows = {
    field<&unsettled_work::items>("unsettled", "What the finished task still owes; at most 10 entries of each kind.")
      .of(owed_item_fields()),
    field<&unsettled_work::settling>("settling", "The cluster is still working on `unsettled`."),
  };
  static const table<unsettled_work> all{"unsettled", rows};
  return all;
}

const table<attempt_record>& attempt_fields() {
  static const auto rows = {
    field<&attempt_record::attempt>("attempt", "Attempt number, starting at 1."),
    field<&attempt_record::node>("node", "The node that ran it; null for a client-driven task.").or_null(),
    field<&attempt_record::worker>("worker", "The worker that ran it.").or_null(),
    field<&attempt_record::started_at>("started_at", "When its handler was called.").or_null(),
    field<&attempt_record::finished_at>("finished_at", "Null while it runs.").or_null(),
    field<&attempt_record::execution>("execution_time", "Duration in seconds, as measured by the worker.").or_null(),
    view<counted_log_lines>(
      "log_lines", "Number of log lines that the leader received. Null while it runs, and for a client-driven task.")
      .or_null(),
  };
  static const table<attempt_record> all{"attempt", rows};
  return all;
}

const table<status_change>& status_change_fields() {
  static const auto rows = {
    field<&status_change::time>("time", "Time of the change."),
    field<&status_change::status>("status", "The new status.").one_of(task_status_names),
    field<&status_change::attempt>("attempt", "The attempt that started or ended with this change.").or_null(),
  };
  static const table<status_change> all{"status_change", rows};
  return all;
}

const table<log_entry>& log_entry_fields() {
  static const auto rows = {
    field<&log_entry::sequence>("sequence",
                                "Increases within the task: attempt * 2^32 + the number within the attempt."),
    field<&log_entry::time>("time", "When the line was written."),
    field<&log_entry::level>("level", "Its severity.").one_of(log_level_names),
    field<&log_entry::attempt>("attempt", "The attempt that wrote the line."),
    field<&log_entry::message>("message", "Up to 4096 bytes. A longer line is split into several entries."),
    field<&log_entry::data>(
      "data", "Any JSON; null if there is none. `{\"continued\": true}`: the line continues in the next entry. With "
              "`dropped_lines` and `dropped_bytes`: the entry stands for output that was not kept.")
      .spelled_as(notation::json),
  };
  static const table<log_entry> all{"log_entry", rows};
  return all;
}

const table<why_reply>& why_fields() {
  static const auto rows = {
    field<&why_reply::id>("id", "The task."),
    field<&why_reply::status>("status", "Its status.").one_of(task_status_names),
    field<&why_reply::kind>("kind", "What the task is waiting for; `nothing` if it is running or finished.")
      .one_of(wait_kind_names),
    field<&why_reply::sentence>("sentence", "Human-readable text."),
    field<&why_reply::data>(
      "data", "Machine-readable details, as strings: seconds, slots, busy, ahead, waiting, limit, limit_waiting, "
              "override, task_type. With `ahead_is_lower_bound`, more tasks may be ahead."),
  };
  static const table<why_reply> all{"why", rows};
  return all;
}

const table<snapshot_record>& snapshot_state_fields() {
  static const auto rows = {
    field<&snapshot_record::id>("id", "The task."),
    field<&snapshot_record::attempt>("attempt", "Attempt number."),
    field<&snapshot_record::stored>("stored", "False if no snapshot was captured or it is no longer kept."),
    field<&snapshot_record::kept_until>("kept_until", "When the snapshot is deleted; null: when the task completes.")
      .or_null(),
    field<&snapshot_record::entries>("entries", "Number of files, directories and links."),
    field<&snapshot_record::bytes>("bytes", "Total size of the files."),
    field<&snapshot_record::files>("files", "At most 10,000.").of(captured_file_fields()),
    field<&snapshot_record::keys>("keys", "At most 10,000.").of(captured_key_fields()),
    field<&snapshot_record::truncated>("truncated", "The listing is incomplete."),
    field<&snapshot_record::handler_state>("handler_state", "The handler captured state through its own hook."),
  };
  static const table<snapshot_record> all{"snapshot_state", rows};
  return all;
}

const table<approve_request>& new_approval_fields() {
  static const auto rows = {
    field<&approve_request::gate>("gate", "Optional if the task requires only one approval gate.")
      .bytes(1, task_limits::label_bytes),
    field<&approve_request::by>("by", "Who approves.").bytes(1, task_limits::label_bytes),
    reason_field<&approve_request::reason>().at_least(1).required(),
  };
  static const table<approve_request> all{"new_approval", rows};
  return all;
}

const table<rollback_request>& rollback_fields() {
  static const auto rows = {
    author_field<&rollback_request::by>(),
    reason_field<&rollback_request::reason>(),
  };
  static const table<rollback_request> all{"rollback", rows};
  return all;
}

const table<cancel_request>& cancel_fields() {
  static const table<cancel_request> all{"cancel", {reason_field<&cancel_request::reason>()}};
  return all;
}

const table<task_count>& task_count_fields() {
  static const auto rows = {
    field<&task_count::task_type>("task_type", "The task type."),
    field<&task_count::status>("status", "The status.").one_of(task_status_names),
    field<&task_count::importance>("priority", "The priority.").one_of(priority_names),
    field<&task_count::count>("count", "Number of stored tasks."),
  };
  static const table<task_count> all{"task_count", rows};
  return all;
}

} // namespace overwatch::fields
