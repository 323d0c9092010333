#include "http/json/task_json.hpp"

#include "http/json/described_json.hpp"
#include "http/json/json_reader.hpp"
#include "http/json/json_text.hpp"
#include "messages/fields/tables.hpp"
#include "messages/flow_control.hpp"
#include "messages/compensation.hpp"
#include "messages/front_bytes.hpp"
#include "messages/replacement.hpp"
#include "messages/retry.hpp"
#include "messages/settlement.hpp"
#include "messages/task_fields.hpp"
#include "messages/task_history.hpp"

namespace overwatch::http {

namespace {

// Most of a task without payload fits; saves growing the string.
constexpr size_t usual_task_bytes = 2200;
constexpr size_t preview_bytes = 120;

void append_origin(std::string& out, const task_origin& origin) {
  object_writer json{out};
  json.text("kind", name_of(origin.kind)).text_or_null("id", origin.id).close();
}

void append_progress(std::string& out, double percent, std::string_view message) {
  object_writer json{out};
  json.number("percent", percent).text("message", message).close();
}

void append_error(std::string& out, const task_error& error) {
  if (error.kind == violation::none) {
    out += "null";
    return;
  }
  object_writer json{out};
  json.text("kind", name_of(error.kind)).text("message", error.message).close();
}

// Null, one limit, or an array of several.
template <class Limit>
void append_limit_list(std::string& out, const fields::table<Limit>& table, const std::vector<Limit>& all) {
  if (all.empty())
    out += "null";
  else if (all.size() == 1)
    append_fields(out, table, all.front());
  else
    append_fields(out, table, all);
}

void append_limits(object_writer& json, const task_spec& spec) {
  if (spec.unique_for)
    json.seconds("unique_for", *spec.unique_for);
  else
    json.null("unique_for");
  if (const auto rule = spec.further.get(on_conflict)) {
    json.text("on_conflict", name_of(rule->policy));
    if (rule->max_delay)
      json.seconds("max_delay", *rule->max_delay);
  }
  append_limit_list(json.member("concurrency"), fields::concurrency_fields(), concurrency_limits_of(spec));
  append_limit_list(json.member("rate"), fields::rate_fields(), rate_limits_of(spec));
  append_origin(json.member("origin"), spec.origin);
  json.text_or_null("workflow", text_of(spec.workflow));
}

void append_spec(object_writer& json, const task_spec& spec) {
  add_fields(json.text("id", to_string(spec.id)), fields::task_spec_fields(), spec)
    .map("context", spec.context)
    .time("created_at", spec.created_at)
    .time("scheduled_at", spec.scheduled_at)
    .time("deadline", spec.deadline);
  append_ids(json.member("depends_on"), spec.depends_on);
  append_limits(json, spec);
}

void append_approvals(std::string& out, const std::vector<approval>& approvals) {
  append_array(out, approvals, [&](const approval& x) {
    object_writer json{out};
    json.text("gate", x.gate).text("by", x.by).text("reason", x.reason).time("time", x.time).close();
  });
}

void append_usage(std::string& out, const resource_usage& usage) {
  object_writer json{out};
  json.number("cpu_seconds", usage.cpu_seconds)
    .integer("peak_memory_bytes", usage.peak_memory_bytes)
    .integer("read_bytes", usage.read_bytes)
    .integer("written_bytes", usage.written_bytes)
    .close();
}

// What it waits for, and what was measured.
void append_control(object_writer& json, const task_state& state) {
  json.text_or_null("waits_for", state.waits_for).integer("parents_left", state.parents_left);
  append_approvals(json.member("approvals"), state.approvals);
  json.boolean("cached", !state.cached_from.is_nil()).text_or_null("cached_from", text_of(state.cached_from));
  append_usage(json.member("usage"), state.usage);
}

void append_state(object_writer& json, const task_state& state) {
  json.text("status", name_of(state.status))
    .integer("attempt", state.fence.attempt)
    .integer("failed_attempts", state.failures)
    .time("queued_at", state.queued_at)
    .time("started_at", state.started_at)
    .time("finished_at", state.finished_at);
  if (auto seconds = execution_seconds(state))
    json.number("execution_time", *seconds);
  else
    json.null("execution_time");
  append_progress(json.member("progress"), state.percent, state.message);
  append_error(json.member("error"), state.error);
  if (state.error.kind == violation::none)
    json.null("error_message");
  else
    json.text("error_message", state.error.message);
  json.text("rollback", name_of(state.rollback))
    .text_or_null("rollback_message", state.rollback_message)
    .time("snapshot_until", state.snapshot_until);
  append_control(json, state);
  json.text_or_null("node", state.node)
    .text_or_null("worker", state.worker)
    .boolean("cancel_requested", state.cancel_requested)
    .text_or_null("cancel_reason", state.cancel_reason);
}

void append_unsettled(object_writer& json, const unsettled_work& x) {
  auto& list = json.member("unsettled");
  append_array(list, x.items, [&](const owed_item& item) {
    object_writer{list}
      .text("kind", name_of(item.kind))
      .text("name", item.name)
      .integer("count", item.count)
      .text_or_null("task", text_of(item.child))
      .close();
  });
  json.boolean("settling", x.settling);
}

void append_links(object_writer& json, const further_fields& fields) {
  json.text_or_null("retry_of", text_of(fields.get(retry_of).value_or(retry_source{}).id));
  if (auto link = fields.get(retried_by)) {
    object_writer retry{json.member("retried_by")};
    retry.text("id", to_string(link->id))
      .text("status", is_terminal(link->status) ? name_of(link->status) : "unfinished")
      .close();
  } else {
    json.null("retried_by");
  }
  json.text_or_null("replaced_by", text_of(fields.get(replaced_by).value_or(task_id{})))
    .text_or_null("compensates", text_of(fields.get(compensates).value_or(task_id{})))
    .text_or_null("compensated_by", text_of(fields.get(compensated_by).value_or(task_id{})))
    .text_or_null("parent", text_of(fields.get(parent_task).value_or(task_id{})))
    .text_or_null("rollback_of", text_of(fields.get(rollback_of).value_or(task_id{})));
  json.boolean("held", fields.get(held_task).has_value())
    .texts("skipped_undos", fields.get(skipped_undos).value_or(std::vector<std::string>{}))
    .texts("unreached_steps", fields.get(unreached_steps).value_or(std::vector<std::string>{}));
  append_unsettled(json, fields.get(unsettled).value_or(unsettled_work{}));
  json.text_or_null("successor", text_of(fields.get(signal_successor).value_or(task_id{})));
  if (auto generation = fields.get(task_generation))
    json.integer("generation", *generation);
}

void append_whole(object_writer& json, std::string_view payload, std::string_view result) {
  auto object = payload.empty() ? std::string_view{"{}"} : payload;
  json.raw("payload", object).raw("metadata", object).raw("result", result);
}

void append_attempt(std::string& out, const attempt_record& x) {
  object_writer json{out};
  json.integer("attempt", x.attempt)
    .text_or_null("node", x.node)
    .text_or_null("worker", x.worker)
    .time("started_at", x.started_at)
    .time("finished_at", x.finished_at);
  if (x.execution)
    json.number("execution_time", std::chrono::duration<double>(*x.execution).count());
  else
    json.null("execution_time");
  append_error(json.member("error"), x.error);
  if (x.finished_at && !x.node.empty()) // lines of who drives a task are not counted
    json.integer("log_lines", x.log_lines);
  else
    json.null("log_lines");
  json.close();
}

void append_status_change(std::string& out, const status_change& x) {
  object_writer json{out};
  json.time("time", x.time).text("status", name_of(x.status));
  if (x.attempt > 0)
    json.integer("attempt", x.attempt);
  else
    json.null("attempt");
  json.close();
}

void append_history(object_writer& json, const task_record& task) {
  auto attempts = attempts_of(task);
  auto& list = json.member("attempts");
  append_array(list, attempts, [&](const attempt_record& x) { append_attempt(list, x); });
  auto& changes = json.member("changes");
  append_array(changes, changes_of(task, attempts), [&](const status_change& x) { append_status_change(changes, x); });
}

} // namespace

std::string text_of(const task_id& id) { return id.is_nil() ? std::string{} : to_string(id); }

std::string checked_json(const std::string& text) {
  if (text.empty() || is_json(text))
    return text;
  std::string out;
  append_quoted(out, text);
  return out;
}

void append_ids(std::string& out, const std::vector<task_id>& ids) {
  append_array(out, ids, [&](const task_id& id) { append_quoted(out, to_string(id)); });
}

void append_task(std::string& out, const task_spec& spec, const task_state& state, std::string_view payload,
                 std::string_view result, bool whole) {
  out.reserve(out.size() + usual_task_bytes + 2 * payload.size() + result.size());
  object_writer json{out};
  append_spec(json, spec);
  append_state(json, state);
  append_links(json, spec.further);
  if (whole)
    append_whole(json, payload, result);
  json.close();
}

void append_task(std::string& out, const task_record& task, bool whole) {
  if (!whole) {
    out.reserve(out.size() + usual_task_bytes);
    object_writer json{out};
    append_spec(json, task.spec);
    append_state(json, task.state);
    append_links(json, task.spec.further);
    json.text_or_null("payload_preview", task.payload == "{}" ? "" : front_bytes(task.payload, preview_bytes)).close();
    return;
  }
  auto payload = checked_json(task.payload);
  auto result = checked_json(task.result);
  out.reserve(out.size() + usual_task_bytes + 2 * payload.size() + result.size());
  object_writer json{out};
  append_spec(json, task.spec);
  append_state(json, task.state);
  append_history(json, task);
  append_links(json, task.spec.further);
  append_whole(json, payload, result); // last, as ever: scripts without a JSON parser cut the result out there
  json.close();
}

std::string spec_json(const task_spec& spec) {
  std::string out;
  object_writer json{out};
  append_spec(json, spec);
  json.close();
  return out;
}

std::string submitted_task_json(const submission& task, const submit_receipt& receipt) {
  auto spec = *task.spec;
  spec.id = receipt.id;
  task_state state;
  state.status = receipt.status;
  std::string out;
  out.reserve(1024 + task.payload->size());
  append_task(out, spec, state, *task.payload, {}, true);
  return out;
}

void append_event(std::string& out, const event& x, std::string_view cursor) {
  object_writer json{out};
  json.text("cursor", cursor).time("time", x.time).text("kind", name_of(x.kind));
  if (x.spec == nullptr) {
    json.null("task").text("message", x.message).close();
    return;
  }
  const auto& spec = *x.spec;
  object_writer task{json.member("task")};
  task.text("id", to_string(spec.id))
    .text("name", spec.name)
    .text("task_type", spec.task_type)
    .text("subsystem", spec.subsystem)
    .text("priority", name_of(spec.importance))
    .texts("tags", spec.tags)
    .text("assigned_to", spec.assigned_to)
    .map("context", spec.context);
  append_origin(task.member("origin"), spec.origin);
  task.close();
  json.text("status", name_of(x.status)).integer("attempt", x.attempt);
  append_progress(json.member("progress"), x.percent, x.kind == event_kind::task_progress ? x.message : "");
  append_error(json.member("error"), x.error);
  json.text("message", x.message);
  if (x.kind == event_kind::task_log)
    json.text("level", name_of(x.level));
  if (x.execution_time)
    json.number("execution_time", *x.execution_time);
  else
    json.null("execution_time");
  json.text("rollback", name_of(x.rollback)).close();
}

void append_log_entry(std::string& out, const log_entry& entry) {
  object_writer json{out};
  json.integer("sequence", entry.sequence)
    .time("time", entry.time)
    .text("level", name_of(entry.level))
    .integer("attempt", entry.attempt)
    .text("message", entry.message)
    .raw("data", checked_json(entry.data))
    .close();
}

} // namespace overwatch::http
