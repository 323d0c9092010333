#include "http/compat/executor/executor.hpp"
#include "http/compat/import/reader.hpp"
#include "http/json/json_text.hpp"

#include <algorithm>

namespace overwatch::http {

namespace {

constexpr std::array<std::string_view, 6> executor_statuses{"pending", "running", "completed",
                                                            "failed",  "timeout", "cancelled"};
constexpr std::array<task_status, 6> executor_meanings{task_status::pending,   task_status::running,
                                                       task_status::completed, task_status::failed,
                                                       task_status::failed,    task_status::cancelled};
constexpr size_t timeout_position = 4;

void read_parameters(const foreign_object& x, import_draft& out) {
  auto& spec = out.spec;
  std::string parameters = "{}";
  executor::set_priority(spec, executor::usual_priority);
  if (const auto* value = x.find("parameters")) {
    auto number = [object = value->if_object()](std::string_view name) {
      const auto* found = object == nullptr ? nullptr : object->if_contains({name.data(), name.size()});
      return found == nullptr ? std::nullopt : executor::parameter_number(*found);
    };
    if (auto urgency = number("priority"))
      executor::set_priority(spec, *urgency);
    if (auto minutes = number("timeout_minutes"); minutes && *minutes > 0)
      spec.timeout = std::clamp(milliseconds{static_cast<int64_t>(std::min(*minutes, 1e6) * 60'000)}, milliseconds{1},
                                task_limits::max_timeout);
    parameters = x.json_text("parameters", task_limits::payload_bytes);
  }
  out.payload.clear();
  object_writer json{out.payload};
  json.text("problem_id", x.text("problem_id", task_limits::label_bytes)).raw("parameters", parameters).close();
}

} // namespace

void read_executor_task(const foreign_object& x, import_draft& out) {
  auto& spec = out.spec;
  auto& state = out.state;
  spec.task_type = executor::task_type;
  spec.name = x.text("problem_id", task_limits::name_bytes);
  if (spec.name.empty())
    x.miss("problem_id");
  spec.context["problem_id"] = spec.name;
  spec.created_at = x.time("created_at").value_or(timestamp{});
  read_parameters(x, out);
  size_t position = 0;
  if (const auto* status = x.find("status")) {
    auto at = x.in().at.child("status");
    find_name({*status, at, x.in().errors}, executor_statuses.data(), executor_statuses.size(), position);
  }
  state.status = executor_meanings[position];
  state.started_at = x.time("started_at");
  state.finished_at = x.time("completed_at");
  state.worker = x.text("worker_id", task_limits::label_bytes);
  out.result = x.json_text("result", task_limits::result_bytes);
  auto error = x.text("error_details", task_limits::message_bytes);
  if (state.status == task_status::cancelled)
    state.cancel_reason = std::move(error);
  else
    state.error = {position == timeout_position ? violation::timeout : violation::exception, std::move(error)};
}

} // namespace overwatch::http
