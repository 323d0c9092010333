#include "http/api/shared_parameters.hpp"
#include "http/compat/executor/executor.hpp"

#include "http/api/door_limits.hpp"
#include "http/json/json_text.hpp"
#include "http/compat/open_types.hpp"
#include "http/compat/compat_service.hpp"
#include "messages/task_rank.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <random>

/// Problems: create, find, cancel, their logs and statistics.
namespace overwatch::http::executor {

namespace {

constexpr size_t problem_bytes = 255;
constexpr int64_t longest_minutes = std::chrono::duration_cast<std::chrono::minutes>(task_limits::max_timeout).count();
constexpr milliseconds most_for_a_stop{12'000}; // a program that ignores its cancel is killed after 10 s

// -- create ----------------------------------------------------------------------

void read_problem(const json::object& body, std::string& out, error_list& errors) {
  constexpr auto letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  read_string(body, problem_key, problem_bytes, out, errors);
  if (out.empty() || (out.find_first_not_of(letters) == std::string::npos && out.front() != '-' && out.front() != '_'))
    return;
  place root;
  errors.add(root.child(problem_key), "value_error",
             "Value error, a problem id has letters, digits, '-' and '_', and begins with a letter or digit",
             body.if_contains(problem_key));
}

// What the client sent, over what is usual. Its priority may stand beside the parameters, too.
json::object whole_parameters(const json::object& body, const executor_options& options, error_list& errors) {
  json::object out{
    {"max_steps", options.max_steps}, {"timeout_minutes", options.timeout_minutes}, {"priority", usual_priority}};
  if (const auto* priority = body.if_contains("priority"); priority != nullptr && !priority->is_null())
    out["priority"] = *priority;
  const auto* sent = body.if_contains("parameters");
  if (sent == nullptr)
    return out;
  if (const auto* object = sent->if_object()) {
    for (const auto& member : *object)
      if (!member.value().is_null() || !out.contains(member.key()))
        out[member.key()] = member.value();
  } else {
    place root;
    errors.add(root.child("parameters"), "dict_type", "Input should be a valid dictionary", sent);
  }
  return out;
}

double read_parameter(const json::object& parameters, std::string_view name, double low, double high,
                      std::string_view expected, error_list& errors) {
  place root;
  auto within = root.child("parameters");
  const auto& value = parameters.at(name);
  auto number = parameter_number(value);
  if (!number || !(*number > low) || !(*number <= high))
    errors.add(within.child(name), "value_error", std::string{expected}, &value);
  return number.value_or(0);
}

std::optional<submission> read_submission(const json::object& body, const executor_options& options,
                                          error_list& errors) {
  auto spec = std::make_shared<task_spec>();
  read_problem(body, spec->name, errors);
  auto parameters = whole_parameters(body, options, errors);
  auto urgency = read_parameter(parameters, "priority", -1e18, 1e18, "Input should be a number from 0 to 10", errors);
  auto minutes = read_parameter(parameters, "timeout_minutes", 0, static_cast<double>(longest_minutes),
                                "Input should be minutes, more than 0 and at most 43200", errors);
  auto payload = std::make_shared<std::string>();
  object_writer json{*payload};
  json.text(problem_key, spec->name).raw("parameters", json_of(parameters)).close();
  if (payload->size() > task_limits::payload_bytes)
    errors.add(place{}, "too_long",
               "Input should have at most " + std::to_string(task_limits::payload_bytes) + " bytes as JSON, not " +
                 std::to_string(payload->size()));
  if (!errors.empty())
    return std::nullopt;
  spec->task_type = task_type;
  spec->context[problem_key] = spec->name;
  set_priority(*spec, urgency);
  spec->timeout =
    std::max(milliseconds{1}, std::chrono::round<milliseconds>(std::chrono::duration<double, std::ratio<60>>(minutes)));
  spec->created_at = now();
  return submission{std::move(spec), std::move(payload)};
}

response create(service& s, const request& x) {
  json::value body;
  if (auto refused = read_object_body(x, body))
    return std::move(*refused);
  error_list errors;
  auto task = read_submission(body.as_object(), compat_of(s).compat.executor, errors);
  if (!task)
    return error_response(errors);
  if (auto refused = limit_task(x.who, *task))
    return error_response(*refused);
  auto receipt = submit_of_any_type(s, *task);
  if (!receipt)
    return error_response(receipt.error());
  task_record stored{*task->spec, {}, *task->payload, {}};
  stored.spec.id = receipt->id;
  return problem_task_response(std::move(stored), 201);
}

// -- find ------------------------------------------------------------------------

// The lookup reads the ids of all registered workers, so only a response that needs it makes it. If it fails, the id
// that stands for all internal workers is true as well.
std::string internal_worker_if(bool is_needed, service& s) {
  if (!is_needed)
    return internal_worker(0);
  auto first = first_internal_worker(s);
  return first ? std::move(*first) : internal_worker(0);
}

response show_problem(service& s, const request& x) {
  response refusal;
  auto task = find_problem(s, x.values.front(), refusal);
  if (!task)
    return refusal;
  const auto internal = internal_worker_if(has_internal_worker(task->state), s);
  return problem_task_response(std::move(*task), 200, internal);
}

enum class sort_key : uint8_t { created_at, updated_at, started_at, completed_at };
constexpr std::array<std::string_view, 4> sort_key_names{"created_at", "updated_at", "started_at", "completed_at"};

struct page_request {
  task_search search;
  int64_t page = 1;
  int64_t size = 20;
  sort_key key = sort_key::created_at;
  bool newest_first = true;

  bool as_stored() const { return key == sort_key::created_at && newest_first; }
  size_t first() const { return static_cast<size_t>(page - 1) * static_cast<size_t>(size); }
};

template <size_t N, class Enum>
void read_choice(const query& parameters, std::string_view name, const std::array<std::string_view, N>& names,
                 std::optional<Enum>& out, error_list& errors) {
  if (const auto* text = parameters.find(name)) {
    Enum value{};
    place root{place::document::query};
    if (read_name({json::value(*text), root.child(name), errors}, names, value))
      out = value;
  }
}

page_request read_page(const query& parameters, error_list& errors) {
  constexpr int64_t last_page = 1'000'000'000;
  page_request out;
  read_choice(parameters, "status", task_state_names, out.search.state, errors);
  out.search.problem = parameters.text(problem_key);
  out.search.worker = parameters.text("worker_id");
  parameters.read_integer("page", 1, last_page, out.page, errors);
  parameters.read_integer("page_size", 1, 100, out.size, errors);
  if (const auto* sort = parameters.find("sort")) {
    out.newest_first = sort->front() == '-';
    place root{place::document::query};
    auto key = parse_name<sort_key>(sort_key_names, std::string_view{*sort}.substr(out.newest_first ? 1 : 0));
    if (key)
      out.key = *key;
    else
      errors.add(root.child("sort"), "string_pattern_mismatch",
                 "String should be created_at, updated_at, started_at or completed_at, with or without '-' before it");
  }
  return out;
}

// Of a task that has no such time: after all others.
timestamp time_of(const task_record& x, sort_key key) {
  const auto& state = x.state;
  switch (key) {
  case sort_key::created_at:
    return x.spec.created_at;
  case sort_key::updated_at:
    return std::max({x.spec.created_at, state.queued_at.value_or(timestamp{}), state.started_at.value_or(timestamp{}),
                     state.finished_at.value_or(timestamp{})});
  case sort_key::started_at:
    return started_at_of(state).value_or(timestamp::max());
  case sort_key::completed_at:
    return state.finished_at.value_or(timestamp::max());
  }
  return {};
}

struct found_tasks {
  std::vector<task_id> ids; ///< of the page
  uint64_t total = 0;
  bool complete = true; ///< all were looked at
};

// The counters know how many there are, unless the search is for less than a status.
caf::expected<std::optional<uint64_t>> known_total(service& s, const task_search& x) {
  if (!x.problem.empty() || !x.worker.empty())
    return std::optional<uint64_t>{};
  auto is_failure = x.state == task_state_name::failed || x.state == task_state_name::timeout;
  auto counts = is_failure ? count_tasks(s) : count_statuses(s);
  if (!counts)
    return std::move(counts.error());
  return std::optional{x.state ? count_of(*counts, *x.state) : total_of(*counts)};
}

caf::expected<found_tasks> find_page(service& s, const page_request& x) {
  auto total = known_total(s, x.search);
  if (!total)
    return std::move(total.error());
  auto first = x.first();
  auto last = first + static_cast<size_t>(x.size);
  auto search = x.search;
  if (x.as_stored() && *total)
    search.at_once = static_cast<uint32_t>(std::min<size_t>(search.at_once, last));
  std::vector<std::pair<timestamp, task_id>> all;
  auto complete = visit_tasks(s, search, most_looked_at, [&](const task_record& task) {
    all.emplace_back(time_of(task, x.key), task.spec.id);
    return !x.as_stored() || !*total || all.size() < last;
  });
  if (!complete)
    return std::move(complete.error());
  if (!x.as_stored())
    std::sort(all.begin(), all.end(), [&](const auto& a, const auto& b) { return x.newest_first ? b < a : a < b; });
  found_tasks out;
  out.total = std::max<uint64_t>(total->value_or(0), all.size());
  out.complete = *complete;
  for (auto i = first; i < std::min(last, all.size()); ++i)
    out.ids.push_back(all[i].second);
  return out;
}

response list_problems(service& s, const request& x) {
  error_list errors;
  auto wanted = read_page(x.parameters, errors);
  if (!errors.empty())
    return error_response(errors);
  std::string internal;
  if (auto& search = wanted.search; !search.worker.empty()) {
    const auto first = first_internal_worker(s);
    if (!first)
      return error_response(first.error());
    internal = *first;
    search.of_internal_workers = search.worker == internal || search.worker == internal_worker(0);
  }
  auto found = find_page(s, wanted);
  if (!found)
    return error_response(found.error());
  response out;
  object_writer json{out.body};
  auto& tasks = json.member("tasks");
  std::vector<task_record> whole; // lists of ours have no parameters
  for (const auto& id : found->ids) {
    auto task = s.ask<task_record>(get_request{id});
    if (task)
      whole.push_back(std::move(*task));
    else if (describe(task.error()).code != ec::not_found) // it was removed meanwhile
      return error_response(task.error());
  }
  auto is_internal = [](const task_record& task) { return has_internal_worker(task.state); };
  if (internal.empty())
    internal = internal_worker_if(std::any_of(whole.begin(), whole.end(), is_internal), s);
  append_array(tasks, whole, [&](const task_record& task) { append_problem_task(tasks, task, internal); });
  json.integer("total", found->total).integer("page", wanted.page).integer("page_size", wanted.size).close();
  return found->complete ? out : out.header("Overwatch-Cut-Short", "true");
}

// -- cancel ----------------------------------------------------------------------

response refuse_cancel(const std::string& id, task_state_name state) {
  return refuse(400, "Task " + id + " cannot be cancelled from " + python_name(state));
}

// Tells apart who was first: the runtime keeps the reason of the first cancel.
std::string own_reason(const caller& who) {
  thread_local std::mt19937_64 random{std::random_device{}()};
  constexpr auto digits = "0123456789abcdef";
  std::string mark;
  for (auto rest = random(); mark.size() < 8; rest >>= 4)
    mark += digits[rest & 15];
  return signed_reason(who, "Task cancelled by user (" + mark + ')');
}

response cancel(service& s, const request& x) {
  const auto& id = x.values.front();
  response refusal;
  auto task = find_problem(s, id, refusal);
  if (!task)
    return refusal.status == 404 ? refuse(400, "Task " + id + " not found") : refusal;
  if (auto refused = refuse_task(s, x.who, task->spec.id))
    return std::move(*refused);
  auto state = state_of(task->state);
  if (state != task_state_name::pending && state != task_state_name::running)
    return refuse_cancel(id, state);
  auto reason = own_reason(x.who);
  auto cancelled = s.ask<task_record>(cancel_request{task->spec.id, reason});
  if (!cancelled) {
    if (describe(cancelled.error()).code != ec::conflict)
      return error_response(cancelled.error());
    task = find_problem(s, id, refusal);
    return task ? refuse_cancel(id, state_of(task->state)) : refusal;
  }
  if (!cancelled->state.cancel_reason.empty() && cancelled->state.cancel_reason != reason)
    return refuse_cancel(id, task_state_name::cancelled);
  const auto internal = internal_worker_if(has_internal_worker(cancelled->state), s);
  auto respond = [internal](const caf::expected<task_record>& ended) {
    return problem_task_response(ended, 200, internal);
  };
  if (cancelled->state.status != task_status::running)
    return respond(cancelled);
  return wait_for<task_record>(s, wait_request{cancelled->spec.id, most_for_a_stop}, most_for_a_stop, respond);
}

// -- logs ------------------------------------------------------------------------

constexpr std::array<std::string_view, 5> executor_levels{"debug", "info", "warning", "error", "critical"};

// What its clients look for, and we know without a log.
log_entry own_entry(timestamp time, log_level level, std::string message, std::string data) {
  return {time, level, 0, 0, std::move(message), std::move(data)};
}

std::vector<log_entry> whole_log(const task_record& task, std::vector<log_entry> entries) {
  const auto& [spec, state, payload, result] = task;
  auto add = [&](size_t place, log_entry x) { // unless it came with the task from a Task Executor
    if (std::none_of(entries.begin(), entries.end(), [&](const auto& known) { return known.message == x.message; }))
      entries.insert(entries.begin() + static_cast<std::ptrdiff_t>(place), std::move(x));
  };
  add(0, own_entry(spec.created_at, log_level::info, "Task created", payload));
  if (!state.finished_at)
    return entries;
  auto name = state_of(state);
  if (name == task_state_name::timeout)
    add(entries.size(), own_entry(*state.finished_at, log_level::warning, "Task timed out automatically", {}));
  else if (name == task_state_name::cancelled)
    add(entries.size(), own_entry(*state.finished_at, log_level::info, "Task cancelled by user", {}));
  return entries;
}

// The same for the same entry, whenever it is asked for.
task_id entry_id(const task_id& task, const log_entry& x) {
  constexpr uint64_t variant = 0xC000000000000000ULL;
  auto mark = std::hash<std::string>{}(x.message + std::to_string(x.time.time_since_epoch().count()));
  auto mixed = task.low ^ (mark * 0x9E3779B97F4A7C15ULL + x.sequence);
  return {task.high, (task.low & variant) | (mixed & ~variant)};
}

void append_entry(std::string& out, const task_id& task, const log_entry& x) {
  auto data = x.data.empty() ? std::string{"{}"} : as_object(x.data, "data");
  object_writer json{out};
  json.text("id", to_string(entry_id(task, x)))
    .text("task_id", to_string(task))
    .time("timestamp", x.time)
    .text("level", executor_levels[static_cast<size_t>(x.level)])
    .text("message", x.message)
    .raw("context", data)
    .close();
}

response logs(service& s, const request& x) {
  error_list errors;
  int64_t limit = 100;
  x.parameters.read_integer("limit", 1, 1000, limit, errors);
  if (!errors.empty())
    return error_response(errors);
  response refusal;
  auto task = find_problem(s, x.values.front(), refusal);
  if (!task)
    return refusal;
  const auto* level = x.parameters.find("level");
  if (level != nullptr && std::find(executor_levels.begin(), executor_levels.end(), *level) == executor_levels.end())
    return refuse(400, "'" + level->substr(0, 64) + "' is not a valid LogLevel");
  auto page = s.ask<log_page>(log_request{task->spec.id, 0, 1'000});
  if (!page)
    return error_response(page.error());
  auto entries = whole_log(*task, std::move(page->entries));
  if (level != nullptr)
    entries.erase(std::remove_if(entries.begin(), entries.end(),
                                 [&](const log_entry& entry) {
                                   return executor_levels[static_cast<size_t>(entry.level)] != *level;
                                 }),
                  entries.end());
  if (auto most = static_cast<size_t>(limit); entries.size() > most)
    entries.erase(entries.begin(), entries.end() - limit);
  response out;
  object_writer json{out.body};
  auto& list = json.member("logs");
  append_array(list, entries, [&](const log_entry& entry) { append_entry(list, task->spec.id, entry); });
  json.integer("total", entries.size()).close();
  return out;
}

// -- statistics ------------------------------------------------------------------

response problem_statistics(service& s, const request&) {
  auto counts = count_tasks(s);
  if (!counts)
    return error_response(counts.error());
  const auto internal = first_internal_worker(s);
  if (!internal)
    return error_response(internal.error());
  std::map<std::string, uint64_t> by_problem;
  std::map<std::string, uint64_t> by_worker;
  average took;
  auto complete = visit_tasks(s, {}, most_looked_at, [&](const task_record& task) {
    ++by_problem[problem_of(task.spec)];
    if (auto worker = worker_of(task, *internal); !worker.empty())
      ++by_worker[worker];
    if (task.state.status == task_status::completed)
      took.add(duration_of(task.state));
    return true;
  });
  if (!complete)
    return error_response(complete.error());
  response out;
  object_writer json{out.body};
  json.integer("total_tasks", total_of(*counts));
  for (size_t i = 0; i < task_state_names.size(); ++i)
    json.integer(std::string{task_state_names[i]} + "_tasks", (*counts)[i]);
  took.append(json, "avg_execution_time");
  json.number("success_rate", success_rate(*counts).value_or(0))
    .map("tasks_by_problem", by_problem)
    .map("tasks_by_worker", by_worker)
    .close();
  return *complete ? out : out.header("Overwatch-Cut-Short", "true");
}

} // namespace

priority importance_of(double x) {
  constexpr std::array<std::pair<double, priority>, 4> steps{
    {{9, priority::critical}, {6, priority::high}, {4, priority::normal}, {2, priority::low}}};
  for (auto [least, level] : steps)
    if (x >= least)
      return level;
  return priority::background;
}

void set_priority(task_spec& spec, double x) {
  constexpr double limit = 100;
  spec.importance = importance_of(x);
  spec.further.set(task_rank, static_cast<uint8_t>(1 + limit - std::floor(std::clamp(x, -limit, limit))));
}

// Query parameters that nobody knows are ignored there, so they are here.
std::vector<route> task_routes() {
  std::vector<route> rows{
    route{"POST", "/api/v1/tasks", needs::task_operator, create}
      .named("executorCreate", "Submit a problem (Task Executor API)")
      .ignores_unknown_parameters()
      .needs_body("ExecutorNewTask")
      .returns(201, "ExecutorTask", "The stored task.")
      .fails_with({507})
      .unaudited(),
    route{"GET", "/api/v1/tasks", needs::viewer, list_problems}
      .named("executorList", "List problems (Task Executor API)")
      .takes(in_query("status", "ExecutorStatus"))
      .takes(in_query("problem_id", "string"))
      .takes(in_query("worker_id", "string"))
      .takes(in_query("page", "integer").at_least(1).by_default("1"))
      .takes(in_query("page_size", "integer").between(1, 100).by_default("20"))
      .takes(in_query("sort", R"({"type": "string", "pattern": "^-?(created_at|updated_at|started_at|completed_at)$"})")
               .by_default(R"("-created_at")"))
      .ignores_unknown_parameters()
      .returns(200, "ExecutorTaskPage", "One page of tasks, and the number that match.")
      .with_header(cut_short_header()),
    route{"GET", "/api/v1/tasks/stats", needs::viewer, problem_statistics}
      .named("executorTaskStats", "Count problems (Task Executor API)")
      .ignores_unknown_parameters()
      .returns(200, "ExecutorTaskStats", "Counters, with averages in seconds.")
      .with_header(cut_short_header())
      .never_returns({422}),
    route{"GET", "/api/v1/tasks/{task_id}", needs::viewer, show_problem}
      .named("executorTask", "Get a problem (Task Executor API)")
      .takes(executor_task_parameter())
      .ignores_unknown_parameters()
      .returns(200, "ExecutorTask", "The task.")
      .fails_with({404}),
    route{"POST", "/api/v1/tasks/{task_id}/cancel", needs::task_operator, cancel}
      .named("executorCancel", "Cancel a problem (Task Executor API)")
      .details("Returns 400 if the task has finished or does not exist.")
      .takes(executor_task_parameter())
      .ignores_unknown_parameters()
      .returns(200, "ExecutorTask", "The cancelled task."),
    route{"PUT", "/api/v1/tasks/{task_id}/cancel", needs::task_operator, cancel}
      .named("executorPutCancel", "Cancel a problem with PUT, as the original documents it (Task Executor API)")
      .ignores_unknown_parameters()
      .returns(200, "ExecutorTask", "The cancelled task."),
    route{"GET", "/api/v1/tasks/{task_id}/logs", needs::viewer, logs}
      .named("executorLogs", "Get a problem's log (Task Executor API)")
      .takes(executor_task_parameter())
      .takes(in_query("level", "string", "debug, info, warning, error or critical. Any other value returns 400."))
      .takes(in_query("limit", "integer").between(1, 1000).by_default("100"))
      .ignores_unknown_parameters()
      .returns(200, "ExecutorLogs", "The newest entries, oldest first.")
      .fails_with({404}),
  };
  return tagged("task executor", std::move(rows));
}

} // namespace overwatch::http::executor
