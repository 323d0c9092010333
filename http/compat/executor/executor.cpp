#include "http/compat/executor/executor.hpp"

#include "http/json/json_text.hpp"
#include "http/json/task_json.hpp"

#include <algorithm>
#include <cmath>

namespace overwatch::http {

std::vector<route> executor_routes() {
  std::vector<route> out;
  for (auto* rows :
       {executor::task_routes, executor::worker_routes, executor::internal_worker_routes, executor::health_routes})
    for (auto& row : rows())
      out.push_back(row);
  return out;
}

} // namespace overwatch::http

namespace overwatch::http::executor {

namespace {

// Of what a problem was given: natively submitted tasks may have any payload.
std::string parameters_of(const std::string& payload) {
  json::value value;
  if (parse_bounded_json(payload, {}, value, user_data::whole) || !value.is_object())
    return "{}";
  const auto* parameters = value.as_object().if_contains("parameters");
  return json_of(parameters != nullptr && parameters->is_object() ? *parameters : value);
}

std::string why_it_failed(const task_record& x) {
  const auto& error = x.state.error;
  if (state_of(x.state) != task_state_name::timeout || x.spec.further.get(imported_at))
    return error.message;
  json::value value;
  if (x.spec.deadline || parse_json(parameters_of(x.payload), {}, value))
    return error.message;
  const auto* minutes = value.as_object().if_contains("timeout_minutes");
  return minutes == nullptr ? error.message : "Task exceeded timeout limit of " + json_of(*minutes) + " minutes";
}

timestamp changed_at(const task_spec& spec, const task_state& state) {
  auto out = spec.created_at;
  for (const auto& time : {state.queued_at, state.started_at, state.finished_at})
    if (time)
      out = std::max(out, *time);
  return out;
}

std::vector<task_status> statuses_of(task_state_name x) {
  switch (x) {
  case task_state_name::pending:
    return {task_status::pending, task_status::queued, task_status::retrying};
  case task_state_name::running:
    return {task_status::running};
  case task_state_name::completed:
    return {task_status::completed};
  case task_state_name::failed:
  case task_state_name::timeout:
    return {task_status::failed};
  case task_state_name::cancelled:
    return {task_status::cancelled, task_status::running};
  }
  return {};
}

// A claim takes two steps: an attempt starts for the session `NODE:ID`, then the worker takes it over under its own
// name. A task that is cancelled between them never reaches the worker.
bool never_reached_worker(const task_state& x) {
  const auto state = state_of(x);
  return state == task_state_name::pending ||
         (state == task_state_name::cancelled && !x.node.empty() && x.worker.rfind(x.node + ':', 0) == 0);
}

bool fits(const task_record& task, const task_search& x) {
  if (x.state && state_of(task.state) != *x.state)
    return false;
  if (x.of_internal_workers && has_internal_worker(task.state))
    return true;
  return x.worker.empty() ? !x.of_internal_workers : worker_of(task, {}) == x.worker;
}

} // namespace

// -- one task --------------------------------------------------------------------

task_state_name state_of(const task_state& x) {
  switch (x.status) {
  case task_status::pending:
  case task_status::queued:
  case task_status::retrying:
    return task_state_name::pending;
  case task_status::running:
    return x.cancel_requested ? task_state_name::cancelled : task_state_name::running;
  case task_status::completed:
    return task_state_name::completed;
  case task_status::failed:
    return x.error.kind == violation::timeout ? task_state_name::timeout : task_state_name::failed;
  case task_status::cancelled:
    return task_state_name::cancelled;
  }
  return task_state_name::pending;
}

std::string python_name(task_state_name x) {
  std::string out{task_state_names[static_cast<size_t>(x)]};
  std::transform(out.begin(), out.end(), out.begin(), [](char c) { return static_cast<char>(c - 'a' + 'A'); });
  return "TaskStatus." + out;
}

std::optional<double> parameter_number(const json::value& x) {
  auto text = if_text(x);
  if (!text)
    return number_of(x);
  std::string written{*text};
  char* end = nullptr;
  auto number = std::strtod(written.c_str(), &end);
  return written.empty() || *end != '\0' || !std::isfinite(number) ? std::nullopt : std::optional{number};
}

std::string problem_of(const task_spec& x) {
  auto named = x.context.find(problem_key);
  return named == x.context.end() ? x.name : named->second;
}

std::string internal_worker(size_t number) {
  auto digits = std::to_string(number);
  return "worker-" + std::string(digits.size() < 3 ? 3 - digits.size() : 0, '0') + digits + "-kind";
}

// The pool of a type has its name.
bool has_internal_worker(const task_state& x) { return x.worker == task_type && !never_reached_worker(x); }

std::string worker_of(const task_record& x, const std::string& internal) {
  if (never_reached_worker(x.state))
    return {};
  return has_internal_worker(x.state) ? internal : x.state.worker;
}

std::optional<timestamp> started_at_of(const task_state& x) {
  return never_reached_worker(x) ? std::nullopt : x.started_at;
}

std::string as_object(const std::string& text, std::string_view name) {
  auto out = checked_json(text);
  auto begin = out.find_first_not_of(" \t\r\n");
  if (begin == std::string::npos || out[begin] == '{')
    return out;
  std::string wrapped;
  object_writer{wrapped}.raw(name, out).close();
  return wrapped;
}

void append_problem_task(std::string& out, const task_record& x, const std::string& internal) {
  const auto& [spec, state, payload, result] = x;
  auto name = state_of(state);
  auto has_failed = name == task_state_name::failed || name == task_state_name::timeout;
  object_writer json{out};
  json.text("id", to_string(spec.id))
    .text("problem_id", problem_of(spec))
    .text("status", task_state_names[static_cast<size_t>(name)])
    .raw("parameters", parameters_of(payload))
    .text_or_null("worker_id", worker_of(x, internal))
    .raw("result", name == task_state_name::completed ? as_object(result, "result") : std::string{})
    .text_or_null("error_details", has_failed ? why_it_failed(x) : std::string{})
    .time("created_at", spec.created_at)
    .time("updated_at", changed_at(spec, state))
    .time("started_at", started_at_of(state))
    .time("completed_at", state.finished_at)
    .close();
}

response problem_task_response(const caf::expected<task_record>& task, int status, const std::string& internal) {
  if (!task)
    return error_response(task.error());
  response out;
  out.status = status;
  append_problem_task(out.body, *task, internal);
  return out;
}

caf::error declare_type(service& s) {
  auto declared = s.ask<settings_reply>(settings_request{{{std::string{type_setting}, "1"}}});
  return declared ? caf::error{} : std::move(declared.error());
}

std::optional<task_record> find_problem(service& s, const std::string& text, response& refusal) {
  auto id = parse_task_id(text);
  if (!id) {
    field_error wrong{"task_id", R"(["path","task_id"])", "uuid_parsing", "Input should be a valid UUID", {}, {}};
    append_quoted(wrong.value, text.substr(0, 64));
    refusal = error_response(problem{422, "invalid", "task_id: " + wrong.message, {wrong}});
    return std::nullopt;
  }
  auto task = s.ask<task_record>(get_request{*id});
  if (task && task->spec.task_type == task_type)
    return std::move(*task);
  if (task || describe(task.error()).code == ec::not_found)
    refusal = refuse(404, "Task " + text + " not found");
  else
    refusal = error_response(task.error());
  return std::nullopt;
}

// -- what is sent ----------------------------------------------------------------

response refuse(int status, std::string detail) {
  return error_response(status,
                        status == 404   ? "not_found"
                        : status == 403 ? "forbidden"
                        : status == 413 ? "too_large"
                                        : "conflict",
                        std::move(detail));
}

response no_such_worker(const std::string& name, int status) {
  return refuse(status, "Worker " + name.substr(0, worker_limits::name_bytes) + " not found");
}

std::optional<response> read_object_body(const request& x, json::value& out, user_data where) {
  error_list errors;
  place root;
  if (auto wrong = parse_bounded_json(x.body, {}, out, where))
    errors.add(root, x.body.empty() ? "missing" : "json_invalid", x.body.empty() ? "Field required" : wrong->message);
  else if (!out.is_object())
    errors.add(root, "dict_type", "Input should be a valid dictionary", &out);
  if (errors.empty())
    return std::nullopt;
  return error_response(errors);
}

void read_dictionary(const json::object& body, std::string_view name, size_t max_bytes, std::string& out,
                     error_list& errors) {
  place root;
  auto at = root.child(name);
  const auto* value = body.if_contains(name);
  out = "{}";
  if (value == nullptr)
    return;
  if (!value->is_object()) {
    errors.add(at, "dict_type", "Input should be a valid dictionary", value);
    return;
  }
  out = json_of(*value);
  if (out.size() > max_bytes)
    errors.add(at, "too_long",
               "Input should have at most " + std::to_string(max_bytes) + " bytes as JSON, not " +
                 std::to_string(out.size()));
}

void read_string(const json::object& body, std::string_view name, size_t max_bytes, std::string& out,
                 error_list& errors) {
  place root;
  auto at = root.child(name);
  const auto* value = body.if_contains(name);
  auto text = value == nullptr ? std::nullopt : if_text(*value);
  if (value == nullptr)
    errors.add(at, "missing", "Field required");
  else if (!text)
    errors.add(at, "string_type", "Input should be a valid string", value);
  else if (text->empty())
    errors.add(at, "string_too_short", "String should have at least 1 character", value);
  else if (text->size() > max_bytes)
    errors.add(at, "string_too_long", "String should have at most " + std::to_string(max_bytes) + " characters", value);
  else
    out = *text;
}

// -- many tasks ------------------------------------------------------------------

caf::expected<bool> visit_tasks(service& s, const task_search& x, size_t most,
                                const std::function<bool(const task_record&)>& visit) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds{5};
  list_request list;
  list.filter.task_types = {std::string{task_type}};
  if (x.state)
    list.filter.statuses = statuses_of(*x.state);
  if (!x.problem.empty())
    list.filter.context[problem_key] = x.problem;
  list.limit = x.at_once;
  size_t looked_at = 0;
  do {
    auto page = s.ask<task_page>(list);
    if (!page)
      return std::move(page.error());
    for (const auto& task : page->tasks)
      if (fits(task, x) && !visit(task))
        return true;
    looked_at += page->tasks.size();
    list.before = page->next;
  } while (list.before && looked_at < most && std::chrono::steady_clock::now() < end);
  return !list.before;
}

caf::expected<task_counts> count_statuses(service& s) {
  auto stats = s.ask<stats_reply>(stats_request{});
  if (!stats)
    return std::move(stats.error());
  task_counts out{};
  for (const auto& x : stats->counts) {
    if (x.task_type != task_type)
      continue;
    task_state state;
    state.status = x.status;
    out[static_cast<size_t>(state_of(state))] += x.count;
  }
  return out;
}

caf::expected<task_counts> count_tasks(service& s) {
  auto out = count_statuses(s);
  if (!out || count_of(*out, task_state_name::failed) == 0)
    return out;
  auto& failed = (*out)[static_cast<size_t>(task_state_name::failed)];
  auto& late = (*out)[static_cast<size_t>(task_state_name::timeout)];
  task_search timeouts;
  timeouts.state = task_state_name::timeout;
  auto seen = visit_tasks(s, timeouts, most_failures, [&](const task_record&) {
    ++late;
    return true;
  });
  if (!seen)
    return std::move(seen.error());
  late = std::min(late, failed); // some may have ended between the two questions
  failed -= late;
  return out;
}

uint64_t total_of(const task_counts& x) {
  uint64_t out = 0;
  for (auto count : x)
    out += count;
  return out;
}

std::optional<double> success_rate(const task_counts& x) {
  auto completed = count_of(x, task_state_name::completed);
  auto ended = completed + count_of(x, task_state_name::failed) + count_of(x, task_state_name::timeout);
  return ended == 0 ? std::nullopt : std::optional{static_cast<double>(completed) / static_cast<double>(ended)};
}

std::optional<double> duration_of(const task_state& x) {
  if (!x.started_at || !x.finished_at)
    return std::nullopt;
  return std::max(0.0, std::chrono::duration<double>(*x.finished_at - *x.started_at).count());
}

void average::add(std::optional<double> x) {
  if (!x)
    return;
  sum += *x;
  ++count;
}

void average::append(object_writer& json, std::string_view key) const {
  if (count == 0)
    json.null(key);
  else
    json.number(key, sum / static_cast<double>(count));
}

} // namespace overwatch::http::executor
