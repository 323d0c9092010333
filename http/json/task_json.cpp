#include "http/json/task_json.hpp"

#include "http/json/described_json.hpp"
#include "http/json/json_reader.hpp"
#include "http/json/json_text.hpp"
#include "messages/fields/tables.hpp"
#include "messages/flow_control.hpp"
#include "messages/front_bytes.hpp"
#include "messages/retry.hpp"
#include "messages/owed_undo.hpp"
#include "messages/task_history.hpp"
#include "messages/task_waits.hpp"
#include "messages/worker_identity.hpp"
#include "messages/worker_versions.hpp"

namespace overwatch::http {

namespace {

// Most of a task without payload fits; saves growing the string.
constexpr size_t usual_task_bytes = 2200;
constexpr size_t preview_bytes = 120;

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

void append_state(object_writer& json, const task_state& state) {
  add_fields(json, fields::task_state_fields(), state);
  append_progress(json.member("progress"), state.percent, state.message);
  append_error(json.member("error"), state.error);
}

void append_links(object_writer& json, const task_spec& spec) {
  const auto& further = spec.further;
  add_fields(json, fields::task_link_fields(), spec);
  if (auto link = further.get(retried_by)) {
    object_writer retry{json.member("retried_by")};
    retry.text("id", to_string(link->id))
      .text("status", is_terminal(link->status) ? name_of(link->status) : "unfinished")
      .close();
  } else {
    json.null("retried_by");
  }
  json.texts("skipped_undos", further.get(skipped_undos).value_or(std::vector<std::string>{}))
    .texts("unreached_steps", further.get(unreached_steps).value_or(std::vector<std::string>{}));
  add_fields(json, fields::unsettled_fields(), all_unsettled_of(spec));
  if (const auto steps = further.get(running_steps))
    json.array("running_steps", *steps, [](std::string& out, const running_step& x) {
      object_writer{out}.text("name", x.name).time("since", x.since).close();
    });
  if (const auto version = further.get(pinned_version))
    json.text("pinned_version", *version);
  if (const auto loss = further.get(cancel_discards))
    object_writer{json.member("discards")}.boolean("state", loss->state).integer("signals", loss->signals).close();
}

// The members that a list has too.
void append_outline(object_writer& json, const task_spec& spec, const task_state& state) {
  add_fields(json, fields::task_spec_fields(), spec);
  add_fields(json, fields::task_request_fields(), spec).time("created_at", spec.created_at);
  append_one_or_many(json.member("concurrency"), fields::concurrency_fields(), concurrency_limits_of(spec));
  append_one_or_many(json.member("rate"), fields::rate_fields(), rate_limits_of(spec));
  append_state(json, state);
  if (const auto signals = signals_awaited_by(spec, state); !signals.empty())
    json.texts("waits_for_signals", signals);
  append_links(json, spec);
}

void append_attempt(std::string& out, const attempt_record& x) {
  object_writer json{out};
  append_error(add_fields(json, fields::attempt_fields(), x).member("error"), x.error);
  const auto [name, host, version, declarations] = identity_of(x.worker);
  if (!name.empty())
    json.text("worker_name", name);
  if (!host.empty())
    json.text("worker_host", host);
  if (!version.empty())
    json.text("worker_version", version);
  json.close();
}

void append_whole(object_writer& json, std::string_view payload, std::string_view result) {
  auto object = payload.empty() ? std::string_view{"{}"} : payload;
  json.raw("payload", object).raw("metadata", object).raw("result", result);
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

void append_task(std::string& out, const task_spec& spec, const task_state& state, std::string_view payload,
                 std::string_view result, bool whole) {
  out.reserve(out.size() + usual_task_bytes + 2 * payload.size() + result.size());
  object_writer json{out};
  append_outline(json, spec, state);
  if (whole)
    append_whole(json, payload, result);
  json.close();
}

void append_task(std::string& out, const task_record& task, bool whole) {
  if (!whole) {
    out.reserve(out.size() + usual_task_bytes);
    object_writer json{out};
    append_outline(json, task.spec, task.state);
    json.text_or_null("payload_preview", task.payload == "{}" ? "" : front_bytes(task.payload, preview_bytes)).close();
    return;
  }
  auto payload = checked_json(task.payload);
  auto result = checked_json(task.result);
  out.reserve(out.size() + usual_task_bytes + 2 * payload.size() + result.size());
  object_writer json{out};
  append_outline(json, task.spec, task.state);
  const auto attempts = attempts_of(task);
  json.array("attempts", attempts, append_attempt);
  append_fields(json.member("changes"), fields::status_change_fields(), changes_of(task, attempts));
  append_whole(json, payload, result); // last, as ever: scripts without a JSON parser cut the result out there
  json.close();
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
  append_fields(task.member("origin"), fields::origin_fields(), spec.origin);
  task.close();
  json.text("status", name_of(x.status)).integer("attempt", x.attempt);
  append_progress(json.member("progress"), x.percent, x.kind == event_kind::task_progress ? x.message : "");
  append_error(json.member("error"), x.error);
  json.text("message", x.message);
  if (x.kind == event_kind::task_log)
    json.text("level", name_of(x.level));
  json.number_or_null("execution_time", x.execution_time).text("rollback", name_of(x.rollback)).close();
}

} // namespace overwatch::http
