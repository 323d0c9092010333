#include "http/compat/import/reader.hpp"
#include "http/json/task_reader.hpp"
#include "messages/front_bytes.hpp"
#include "messages/task_fields.hpp"
#include "messages/worker.hpp"

#include <algorithm>

namespace overwatch::http {

namespace {

void cut_member(json::object& x, std::string_view name, size_t max_bytes) {
  auto* value = x.if_contains({name.data(), name.size()});
  auto text = value == nullptr ? std::nullopt : if_text(*value);
  if (text && text->size() > max_bytes)
    *value = json::string{front_bytes(*text, max_bytes)};
}

// What was asked for, as a client would submit it.
json::value asked_of(const json::object& x) {
  json::object out;
  for (const auto& field : task_fields()) {
    const json::string_view name{field.name.data(), field.name.size()};
    if (const auto* value = x.if_contains(name); field.is(taken_by::imports) && value != nullptr && !value->is_null())
      out[name] = *value;
  }
  if (const auto* alias = x.if_contains("metadata"); alias != nullptr && !alias->is_null() && !out.contains("payload"))
    out["metadata"] = *alias;
  cut_member(out, "name", task_limits::name_bytes);
  cut_member(out, "description", task_limits::description_bytes);
  // The first Overwatch shows its numbers as text.
  if (auto* priority = out.if_contains("priority"))
    if (auto text = if_text(*priority); text && text->size() == 1 && (*text)[0] >= '0' && (*text)[0] <= '4')
      *priority = (*text)[0] - '0';
  return out;
}

void read_overwatch_origin(const foreign_object& x, task_origin& out) {
  const auto* value = x.find("origin");
  if (value == nullptr)
    return;
  auto at = x.in().at.child("origin");
  input in{*value, at, x.in().errors};
  foreign_object origin{in};
  out.kind = origin.name<origin_kind>("kind", origin_kind_names).value_or(origin_kind::api);
  out.id = origin.text("id", task_limits::label_bytes);
}

void read_overwatch_error(const foreign_object& x, task_error& out) {
  if (const auto* value = x.find("error"); value != nullptr && value->is_object()) {
    auto at = x.in().at.child("error");
    input in{*value, at, x.in().errors};
    foreign_object error{in};
    out.kind = error.name<violation>("kind", violation_names).value_or(violation::none);
    out.message = error.text("message", task_limits::message_bytes);
  }
  if (out.message.empty())
    out.message = x.text("error_message", task_limits::message_bytes);
}

void read_overwatch_progress(const foreign_object& x, task_state& out) {
  const auto* value = x.find("progress");
  if (value == nullptr)
    return;
  auto at = x.in().at.child("progress");
  input in{*value, at, x.in().errors};
  foreign_object progress{in};
  out.percent = std::clamp(progress.number("percent").value_or(0), 0.0, 100.0);
  out.message = progress.text("message", task_limits::message_bytes);
}

} // namespace

void read_overwatch_task(const foreign_object& x, import_draft& out) {
  const auto* object = x.in().value.if_object();
  if (object == nullptr)
    return;
  auto created = x.time("created_at").value_or(timestamp{});
  auto asked = asked_of(*object);
  auto task = read_task({asked, x.in().at, x.in().errors}, created);
  if (!task)
    return;
  auto id = out.spec.id;
  out.spec = *task->spec;
  out.spec.id = id;
  out.payload = *task->payload;
  read_overwatch_origin(x, out.spec.origin);
  auto& state = out.state;
  state.status = x.name<task_status>("status", task_status_names).value_or(task_status::pending);
  state.fence.attempt = static_cast<uint32_t>(std::clamp(x.number("attempt").value_or(0), 0.0, 1e9));
  state.queued_at = x.time("queued_at");
  state.started_at = x.time("started_at");
  state.finished_at = x.time("finished_at");
  if (auto seconds = x.number("execution_time"); seconds && *seconds >= 0 && *seconds < 1e10)
    state.execution = std::chrono::microseconds{static_cast<int64_t>(*seconds * 1e6)};
  state.node = x.text("node", task_limits::label_bytes);
  state.worker = x.text("worker", worker_limits::id_bytes);
  state.cancel_reason = x.text("cancel_reason", task_limits::message_bytes);
  state.rollback = x.name<rollback_status>("rollback", rollback_status_names).value_or(rollback_status::none);
  state.rollback_message = x.text("rollback_message", task_limits::message_bytes);
  read_overwatch_progress(x, state);
  read_overwatch_error(x, state.error);
  out.result = x.json_text("result", task_limits::result_bytes);
}

} // namespace overwatch::http
