#include "http/compat/heady/json.hpp"
#include "http/compat/import/id.hpp"
#include "http/compat/import/reader.hpp"
#include "messages/front_bytes.hpp"

namespace overwatch::http {

namespace {

constexpr std::array<std::string_view, 6> heady_statuses{"pending",   "queued", "running",
                                                         "completed", "failed", "cancelled"};
constexpr std::array<task_status, 6> heady_meanings{task_status::pending, task_status::queued,
                                                    task_status::running, task_status::completed,
                                                    task_status::failed,  task_status::cancelled};

void read_heady_definition(const foreign_object& x, import_draft& out) {
  auto& spec = out.spec;
  auto type = x.text("type", task_limits::label_bytes);
  if (type.empty())
    x.miss("type");
  spec.task_type = heady::task_type_of(type);
  if (spec.task_type != type)
    spec.context[std::string{heady::type_entry}] = type;
  out.payload = heady::describe_work(spec, x.text("description", task_limits::payload_bytes), x.find("context"));
  auto first_line = std::string_view{spec.description}.substr(0, spec.description.find_first_of("\r\n"));
  spec.name = front_bytes(first_line.empty() ? type : first_line, task_limits::name_bytes);
  spec.timeout = std::chrono::hours{24}; // Heady has none
  if (auto number = x.number("priority")) {
    if (auto meant = heady::priorities_of(static_cast<int64_t>(*number)); !meant.empty())
      spec.importance = meant.front();
    else
      x.refuse("priority", "a number from 0 to 3");
  }
  spec.assigned_to = x.text("assignedTo", task_limits::label_bytes);
  spec.tags = x.texts("tags", task_limits::list_entries, task_limits::label_bytes);
}

} // namespace

void read_heady_task(const foreign_object& x, import_draft& out) {
  const auto* task = x.find("task");
  if (task == nullptr) {
    x.miss("task");
    return;
  }
  auto at = x.in().at.child("task");
  input definition{*task, at, x.in().errors};
  read_heady_definition(foreign_object{definition}, out);
  auto& state = out.state;
  size_t position = 0;
  if (const auto* status = x.find("status")) {
    auto place = x.in().at.child("status");
    find_name({*status, place, x.in().errors}, heady_statuses.data(), heady_statuses.size(), position);
  }
  state.status = heady_meanings[position];
  if (state.status == task_status::pending)
    out.spec.context[heady::created_entry] = heady::created_pending;
  state.percent = x.number("progress").value_or(0);
  state.started_at = x.time("startedAt");
  state.finished_at = x.time("completedAt");
  if (auto ms = x.number("executionTime"))
    state.execution = std::chrono::microseconds{static_cast<int64_t>(*ms * 1000)};
  out.result = x.json_text("result", task_limits::result_bytes);
  auto error = x.text("error", task_limits::message_bytes);
  if (state.status == task_status::cancelled)
    state.cancel_reason = std::move(error);
  else
    state.error.message = std::move(error);
  // An id such as `task_12_1760000000000` has the time in it, and so has the one that is made of it.
  auto id = x.text("id", task_limits::label_bytes);
  out.spec.created_at = created_in(id).value_or(timestamp{});
  if (!parse_task_id(id))
    out.spec.context[heady_id_entry] = std::move(id);
}

} // namespace overwatch::http
