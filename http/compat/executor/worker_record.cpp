#include "config/text/json_member.hpp"
#include "http/compat/executor/workers.hpp"

/// Workers as the key-value space keeps them.
namespace overwatch::http::executor {

namespace {

int64_t ticks_of(timestamp x) { return x.time_since_epoch().count(); }

int64_t number_member(const json::object& x, std::string_view name) {
  const auto* value = x.if_contains(name);
  return value == nullptr ? 0 : integer_of(*value).value_or(0);
}

std::string object_member(const json::object& x, std::string_view name) {
  const auto* value = x.if_contains(name);
  return value != nullptr && value->is_object() ? json_of(*value) : "{}";
}

timestamp time_member(const json::object& x, std::string_view name) {
  return timestamp{std::chrono::microseconds{number_member(x, name)}};
}

} // namespace

std::string text_of(const worker_record& x) {
  std::string out;
  object_writer{out}
    .text("backend_type", x.backend_type)
    .raw("capabilities", x.capabilities)
    .raw("metadata", x.metadata)
    .text("owner", x.owner)
    .text("said", worker_state_names[static_cast<size_t>(x.said)])
    .boolean("beats", x.beats)
    .integer("registered_at", ticks_of(x.registered_at))
    .integer("last_heartbeat", ticks_of(x.last_heartbeat))
    .text("session", x.session)
    .text("task", x.task.is_nil() ? std::string{} : to_string(x.task))
    .integer("completed", x.completed)
    .integer("failed", x.failed)
    .close();
  return out;
}

std::optional<worker_record> parse_worker(const key_record& x) {
  json::value value;
  if (x.key.size() <= worker_keys.size() || parse_json(x.value, {}, value) || !value.is_object())
    return std::nullopt;
  const auto& object = value.as_object();
  worker_record out;
  out.name = x.key.substr(worker_keys.size());
  out.backend_type = text_in(object, "backend_type");
  out.capabilities = object_member(object, "capabilities");
  out.metadata = object_member(object, "metadata");
  out.owner = text_in(object, "owner");
  out.said = parse_name<worker_state>(worker_state_names, text_in(object, "said")).value_or(worker_state::idle);
  out.beats = is_true_in(object, "beats");
  out.registered_at = time_member(object, "registered_at");
  out.last_heartbeat = time_member(object, "last_heartbeat");
  out.session = text_in(object, "session");
  out.task = parse_task_id(text_in(object, "task")).value_or(task_id{});
  out.completed = static_cast<uint64_t>(number_member(object, "completed"));
  out.failed = static_cast<uint64_t>(number_member(object, "failed"));
  return out;
}

bool has_task(const worker_record& x, const task_record& task) {
  return is_driven(task.state) && task.state.worker == x.name && task.spec.id == x.task;
}

drive_request step_without(const worker_record& x, const task_record& task, uint32_t max_lost,
                           const std::string& reason) {
  drive_request out;
  out.id = task.spec.id;
  out.driver = x.name;
  out.fence = task.state.fence;
  out.step = drive_step::lose;
  out.message = reason;
  if (auto lost = task.state.lost_in_a_row + 1; lost >= max_lost) {
    out.step = drive_step::fail;
    out.message = "its workers were lost " + std::to_string(lost) + " times in a row; the last time: " + reason;
  }
  return out;
}

} // namespace overwatch::http::executor
