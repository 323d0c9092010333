#include "http/api/door_limits.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/compat/heady/answers.hpp"
#include "http/compat/heady/json.hpp"
#include "http/compat/import/id.hpp"
#include "http/json/json_text.hpp"
#include "http/compat/open_types.hpp"
#include "http/json/task_json.hpp"
#include "http/api/totals.hpp"
#include "http/compat/compat_service.hpp"
#include "messages/front_bytes.hpp"
#include "messages/receiving_server.hpp"

#include <algorithm>
#include <cmath>

/// `/api/tasks`: tasks as Heady's clients create, watch and drive them.
namespace overwatch::http::heady {

namespace {

// Heady never ends a task by itself. One that was forgotten must not hold its place for ever.
constexpr milliseconds longest_attempt = std::chrono::hours{24};

// How long a handler may take to stop before its client is told that it still runs.
constexpr milliseconds time_to_stop{10'000};

constexpr uint32_t most_tasks = 1'000; // in one answer
constexpr size_t tasks_at_once = 16;   // that are read whole: each may have a result of 1 MiB
constexpr size_t list_bytes = 16 * 1024 * 1024;
constexpr std::string_view no_task = "Task not found";

// Also that of a task which came from Heady, as Heady called it.
task_id id_in(const request& x) { return imported_id(x.values.front()); }

// -- answers -----------------------------------------------------------------------

log_request newest_lines(service& s, const task_id& id) { return {id, 0, compat_of(s).compat.heady.log_entries}; }

response execution_answer(const task_record& task, const std::vector<log_entry>& logs, int status = 200) {
  response out;
  out.status = status;
  append_execution(out.body, task, logs);
  return out;
}

response execution_answer(service& s, const task_record& task) {
  auto logs = s.ask<log_page>(newest_lines(s, task.spec.id));
  return logs ? execution_answer(task, logs->entries) : refusal(logs.error(), no_task);
}

// The same for a client that waits.
void answer_execution(service& s, const client_ptr& client, const task_record& task) {
  s.ask_for<log_page>(client, newest_lines(s, task.spec.id), milliseconds{0},
                      [client, task](const caf::expected<log_page>& logs) {
                        client->answer(logs ? execution_answer(task, logs->entries) : refusal(logs.error(), no_task));
                      });
}

// -- create ------------------------------------------------------------------------

// The first line, so much of it as fits in a name.
std::string name_in(std::string_view description) {
  return std::string{front_bytes(description.substr(0, description.find_first_of("\r\n")), task_limits::name_bytes)};
}

std::optional<response> read_labels(const json::object& body, task_spec& spec) {
  if (const auto* given = find_member(body, "priority")) {
    auto number = integer_of(*given);
    auto meant = number ? priorities_of(*number) : std::vector<priority>{};
    if (meant.empty())
      return refusal(400, "priority has to be 0 (LOW), 1 (MEDIUM), 2 (HIGH) or 3 (CRITICAL)");
    spec.importance = meant.front();
  }
  if (find_member(body, "assignedTo") != nullptr) {
    auto text = text_member(body, "assignedTo");
    if (!text)
      return refusal(400, "assignedTo has to be text");
    spec.assigned_to = std::move(*text);
  }
  if (const auto* tags = find_member(body, "tags")) {
    const auto* list = tags->if_array();
    for (size_t i = 0; list != nullptr && i < list->size(); ++i)
      if (auto text = if_text((*list)[i]))
        spec.tags.emplace_back(*text);
    if (list == nullptr || spec.tags.size() != list->size())
      return refusal(400, "tags has to be a list of texts");
  }
  return std::nullopt;
}

// Members that are not known are left out, as Heady does.
std::optional<response> read_definition(const request& x, submission& out) {
  json::object body;
  if (auto refused = read_members(x, body))
    return refused;
  auto type = text_member(body, "type").value_or("");
  auto description = text_member(body, "description").value_or("");
  if (type.empty() || description.empty())
    return refusal(400, "type and description are required");
  task_spec spec;
  spec.task_type = task_type_of(type);
  if (spec.task_type != type)
    spec.context[std::string{type_entry}] = type;
  spec.context[created_entry] = created_pending;
  spec.name = name_in(description);
  if (spec.name.empty())
    spec.name = spec.task_type;
  auto payload = describe_work(spec, description, find_member(body, "context"));
  spec.created_at = now();
  spec.timeout = longest_attempt;
  leave_unplaced(spec);
  if (auto refused = read_labels(body, spec))
    return refused;
  out = {std::make_shared<task_spec>(std::move(spec)), std::make_shared<std::string>(std::move(payload))};
  return std::nullopt;
}

// What is wrong with a member, by the name that the client knows.
response refuse_definition(const caf::error& error) {
  auto x = describe(error);
  for (auto [ours, theirs] : {std::pair{"/context/heady.type", "type"}, std::pair{"/assigned_to", "assignedTo"},
                              std::pair{"/payload", "description and context"}})
    if (x.field == ours)
      x.field = theirs;
  return refusal(make_error(x), no_task);
}

response create_execution(service& s, const request& x, int status) {
  submission task;
  if (auto refused = read_definition(x, task))
    return std::move(*refused);
  if (auto refused = limit_task(x.who, task))
    return error_response(*refused);
  auto receipt = submit_of_any_type(s, task);
  if (!receipt)
    return refuse_definition(receipt.error());
  task_record stored{*task.spec, {}, *task.payload, {}};
  stored.spec.id = receipt->id;
  stored.state.status = receipt->status;
  return execution_answer(stored, {}, status).header("Location", "/api/tasks/" + to_string(receipt->id));
}

response create_for_heady(service& s, const request& x) { return create_execution(s, x, 201); }
response execute_for_heady(service& s, const request& x) { return create_execution(s, x, 200); }

// -- lists -------------------------------------------------------------------------

// The tasks of a page with all that lists leave out elsewhere. `next`: where to go on.
caf::error append_executions(service& s, std::string& out, const task_page& page, size_t& count,
                             std::optional<task_id>& next) {
  next = page.next;
  out += '[';
  for (size_t start = 0; start < page.tasks.size(); start += tasks_at_once) {
    auto end = std::min(start + tasks_at_once, page.tasks.size());
    std::vector<get_request> tasks;
    std::vector<log_request> lines;
    for (size_t i = start; i < end; ++i) {
      const auto& id = page.tasks[i].spec.id;
      tasks.push_back({id});
      lines.push_back(newest_lines(s, id));
    }
    auto whole = ask_all<task_record>(s, tasks);
    auto logs = ask_all<log_page>(s, lines);
    for (size_t i = 0; i < whole.size(); ++i) {
      if (!whole[i] && describe(whole[i].error()).code == ec::not_found)
        continue; // it was removed meanwhile
      if (!whole[i])
        return whole[i].error();
      if (count++ > 0)
        out += ',';
      append_execution(out, *whole[i], logs[i] ? logs[i]->entries : std::vector<log_entry>{});
    }
    if (out.size() > list_bytes && end < page.tasks.size()) {
      next = page.tasks[end - 1].spec.id;
      break;
    }
  }
  out += ']';
  return {};
}

// The runtime does not tell `pending` from `queued` as Heady does, so tasks with the status `unwanted` are dropped
// here. When time runs out, the page is short and has a cursor.
caf::expected<task_page> find_page(service& s, list_request list, std::string_view unwanted) {
  const auto end = std::chrono::steady_clock::now() + s.options.request_timeout / 2;
  const auto limit = list.limit;
  task_page out;
  do {
    auto page = s.ask<task_page>(list);
    if (!page || unwanted.empty())
      return page;
    for (auto& task : page->tasks) {
      if (word_of(task) == unwanted)
        continue;
      if (out.tasks.size() == limit) {
        out.next = out.tasks.back().spec.id;
        return out;
      }
      out.tasks.push_back(std::move(task));
    }
    out.next = list.before = page->next;
    list.limit = most_tasks;
  } while (out.next && out.tasks.size() < limit && std::chrono::steady_clock::now() < end);
  return out;
}

response list_answer(service& s, const request& x, const list_request& list, std::string_view unwanted = {}) {
  auto page = find_page(s, list, unwanted);
  if (!page)
    return error_response(page.error());
  response out;
  object_writer json{out.body};
  size_t count = 0;
  std::optional<task_id> next;
  if (auto error = append_executions(s, json.member("tasks"), *page, count, next))
    return error_response(error);
  json.integer("count", count).close();
  if (next)
    out.header("Overwatch-Next-Cursor", to_string(*next))
      .header("Link",
              "<" + std::string{x.path} + "?" + x.parameters.with("cursor", to_string(*next)) + ">; rel=\"next\"");
  return out;
}

template <class Value>
void add_all(std::vector<Value>& to, const std::vector<Value>& more) {
  to.insert(to.end(), more.begin(), more.end());
}

std::optional<response> read_page(const request& x, list_request& out) {
  if (auto refused = read_limit(x, most_tasks, out.limit))
    return refused;
  if (const auto* cursor = x.parameters.find("cursor")) {
    out.before = parse_task_id(*cursor);
    if (!out.before)
      return refusal(400, "cursor has to be that of an earlier answer (header Overwatch-Next-Cursor)");
  }
  return std::nullopt;
}

response list_for_heady(service& s, const request& x) {
  list_request list;
  if (auto refused = read_page(x, list))
    return std::move(*refused);
  auto& filter = list.filter;
  for (const auto& word : x.parameters.list("status")) {
    auto meant = statuses_of(word);
    if (meant.empty())
      return refusal(400, "status has to be pending, queued, running, completed, failed or cancelled");
    add_all(filter.statuses, meant);
  }
  for (const auto& text : x.parameters.list("priority")) {
    auto meant = text.size() == 1 ? priorities_of(text.front() - '0') : std::vector<priority>{};
    if (meant.empty())
      return refusal(400, "priority has to be 0, 1, 2 or 3");
    add_all(filter.priorities, meant);
  }
  for (const auto& type : x.parameters.list("type"))
    filter.task_types.push_back(task_type_of(type));
  filter.assigned_to = x.parameters.list("assignedTo");
  filter.tags = x.parameters.list("tags");
  const auto wants = [&](task_status status) {
    return std::find(filter.statuses.begin(), filter.statuses.end(), status) != filter.statuses.end();
  };
  if (wants(task_status::pending) == wants(task_status::queued))
    return list_answer(s, x, list);
  if (wants(task_status::queued))
    return list_answer(s, x, list, word_of(task_status::pending));
  filter.statuses.push_back(task_status::queued);
  return list_answer(s, x, list, word_of(task_status::queued));
}

response list_active(service& s, const request& x) {
  list_request list;
  if (auto refused = read_page(x, list))
    return std::move(*refused);
  list.filter.statuses = {task_status::pending, task_status::queued, task_status::retrying, task_status::running};
  return list_answer(s, x, list);
}

response show_execution(service& s, const request& x) {
  auto id = id_in(x);
  auto task = s.ask<task_record>(get_request{id});
  return task ? execution_answer(s, *task) : refusal(task.error(), no_task);
}

// -- a client drives a task ----------------------------------------------------------

// Heady's tasks belong to nobody: who comes without a key may go on with what another began.
drive_request step_of(const request& x, const task_id& id, drive_step step) {
  constexpr size_t driver_bytes = 128;
  drive_request out;
  out.id = id;
  out.step = step;
  out.driver = front_bytes(author(x.who, "heady"), driver_bytes);
  return out;
}

std::string text_of_data(const json::value& data) {
  auto text = if_text(data);
  return std::string{front_bytes(text ? std::string{*text} : json_of(data), task_limits::message_bytes)};
}

// Nobody can take a task back; one that waits may be called either.
response keep_waiting(service& s, const task_id& id, bool queued) {
  auto task = s.ask<task_record>(get_request{id});
  if (!task)
    return refusal(task.error(), no_task);
  if (is_terminal(task->state.status) || task->state.status == task_status::running)
    return refusal(409, "the task is " + std::string{word_of(task->state.status)} + " and cannot go back to the queue");
  if (task->spec.context.count(created_entry) == 0 || has_queued_tag(task->spec) == queued)
    return execution_answer(s, *task);
  patch_request patch;
  patch.id = id;
  auto& tags = patch.tags.emplace(task->spec.tags);
  tags.erase(std::remove(tags.begin(), tags.end(), queued_tag), tags.end());
  if (queued)
    tags.emplace_back(queued_tag);
  task = s.ask<task_record>(std::move(patch));
  return task ? execution_answer(s, *task) : refusal(task.error(), no_task);
}

// Whether a step that was refused had been done before: clients repeat what they got no answer to.
bool was_done(const drive_request& step, const task_record& task) {
  switch (step.step) {
  case drive_step::start:
    return task.state.status == task_status::running;
  case drive_step::complete:
    return task.state.status == task_status::completed && task.result == step.result;
  case drive_step::fail:
    return task.state.status == task_status::failed && task.state.error.message == step.message;
  case drive_step::progress:
  case drive_step::lose:
    return false;
  }
  return false;
}

response drive(service& s, const drive_request& step) {
  auto task = s.ask<task_record>(step);
  if (!task && describe(task.error()).code == ec::conflict)
    if (auto present = s.ask<task_record>(get_request{step.id}); present && was_done(step, *present))
      return execution_answer(s, *present);
  return task ? execution_answer(s, *task) : refusal(task.error(), no_task);
}

response cancel_execution(service& s, const task_id& id, std::string reason) {
  auto task = s.ask<task_record>(cancel_request{id, std::move(reason)});
  if (!task) {
    auto code = describe(task.error()).code;
    return code == ec::not_found || code == ec::conflict ? refusal(404, no_unfinished_task)
                                                         : refusal(task.error(), no_unfinished_task);
  }
  if (is_terminal(task->state.status))
    return execution_answer(s, *task);
  auto permit = s.long_ones.enter();
  if (!permit)
    return too_many_long_requests();
  response out;
  out.later = [&s, id, held = std::make_shared<long_requests::permit>(std::move(*permit))](const client_ptr& client) {
    s.ask_for<task_record>(client, wait_request{id, time_to_stop}, time_to_stop,
                           [&s, client](const caf::expected<task_record>& ended) {
                             if (ended)
                               answer_execution(s, client, *ended);
                             else
                               client->answer(refusal(ended.error(), no_unfinished_task));
                           });
  };
  return out;
}

response change_status(service& s, const request& x) {
  auto id = id_in(x);
  json::object body;
  if (auto refused = read_members(x, body))
    return std::move(*refused);
  auto meant = statuses_of(text_member(body, "status").value_or(""));
  if (meant.empty())
    return refusal(400, "status has to be pending, queued, running, completed, failed or cancelled");
  if (auto refused = refuse_task(s, x.who, id))
    return std::move(*refused);
  const auto* data = find_member(body, "data");
  switch (meant.front()) {
  case task_status::running:
    return drive(s, step_of(x, id, drive_step::start));
  case task_status::completed: {
    auto step = step_of(x, id, drive_step::complete);
    step.result = data == nullptr ? std::string{} : json_of(*data);
    return drive(s, step);
  }
  case task_status::failed: {
    auto step = step_of(x, id, drive_step::fail);
    step.message = data == nullptr ? std::string{} : text_of_data(*data);
    return drive(s, step);
  }
  case task_status::cancelled:
    return cancel_execution(s, id, data == nullptr ? std::string{} : text_of_data(*data));
  default:
    return keep_waiting(s, id, meant.front() != task_status::pending);
  }
}

// Who tells of progress works on the task: one that waits is started.
response change_progress(service& s, const request& x) {
  auto id = id_in(x);
  json::object body;
  if (auto refused = read_members(x, body))
    return std::move(*refused);
  const auto* given = find_member(body, "progress");
  auto percent = given == nullptr ? std::nullopt : overwatch::number_of(*given);
  if (!percent || !std::isfinite(*percent))
    return refusal(400, "progress has to be a number from 0 to 100");
  if (auto refused = refuse_task(s, x.who, id))
    return std::move(*refused);
  auto step = step_of(x, id, drive_step::progress);
  step.percent = std::clamp(*percent, 0.0, 100.0);
  if (const auto* message = find_member(body, "message")) {
    step.message = text_of_data(*message);
    log_entry line;
    line.time = now();
    line.message = step.message;
    step.lines.push_back(std::move(line));
  }
  auto task = s.ask<task_record>(step);
  if (!task && describe(task.error()).code == ec::conflict) {
    auto present = s.ask<task_record>(get_request{id});
    auto waits = present && !is_terminal(present->state.status) && present->state.status != task_status::running;
    if (waits && s.ask<task_record>(step_of(x, id, drive_step::start)))
      task = s.ask<task_record>(step);
  }
  return task ? execution_answer(s, *task) : refusal(task.error(), no_task);
}

// -- the end of tasks ----------------------------------------------------------------

response cancel_for_heady(service& s, const request& x) {
  auto id = id_in(x);
  json::object body;
  if (auto refused = read_members(x, body))
    return std::move(*refused);
  if (auto refused = refuse_task(s, x.who, id))
    return std::move(*refused);
  const auto* reason = find_member(body, "reason");
  return cancel_execution(s, id, reason == nullptr ? std::string{} : text_of_data(*reason));
}

response deleted(const caf::expected<task_record>& task) {
  if (!task)
    return refusal(task.error(), no_task);
  response out;
  out.status = 204;
  return out;
}

// One that is not finished is cancelled first.
response delete_for_heady(service& s, const request& x) {
  auto id = id_in(x);
  if (auto refused = refuse_task(s, x.who, id))
    return std::move(*refused);
  auto removed = s.ask<task_record>(remove_request{id});
  if (removed || describe(removed.error()).code != ec::conflict)
    return deleted(removed);
  if (auto cancelled = s.ask<task_record>(cancel_request{id, "deleted"});
      !cancelled && describe(cancelled.error()).code != ec::conflict) // it ended meanwhile
    return refusal(cancelled.error(), no_task);
  auto permit = s.long_ones.enter();
  if (!permit)
    return too_many_long_requests();
  response out;
  out.later = [&s, id, held = std::make_shared<long_requests::permit>(std::move(*permit))](const client_ptr& client) {
    s.ask_for<task_record>(
      client, wait_request{id, time_to_stop}, time_to_stop, [&s, client, id](const caf::expected<task_record>& ended) {
        if (!ended)
          client->answer(deleted(ended));
        else
          s.ask_for<task_record>(client, remove_request{id}, milliseconds{0},
                                 [client](const caf::expected<task_record>& gone) { client->answer(deleted(gone)); });
      });
  };
  return out;
}

// As many as can be removed in half of the time that a client waits; it may ask again for the rest.
response clean_up(service& s, const request& x) {
  json::object body;
  if (auto refused = read_members(x, body))
    return std::move(*refused);
  double age_ms = 86'400'000;
  if (const auto* given = find_member(body, "olderThanMs")) {
    auto number = overwatch::number_of(*given);
    if (!number || !(*number >= 0) || *number > 1e13)
      return refusal(400, "olderThanMs has to be a number of milliseconds");
    age_ms = *number;
  }
  auto cutoff = now() - milliseconds{static_cast<int64_t>(age_ms)};
  auto end = std::chrono::steady_clock::now() + s.options.request_timeout / 2;
  list_request list;
  list.filter.statuses = {task_status::completed, task_status::failed, task_status::cancelled};
  list.filter.created_to = cutoff;
  list.limit = 1000;
  size_t cleared = 0;
  do {
    auto page = s.ask<task_page>(list);
    if (!page)
      return error_response(page.error());
    std::vector<remove_request> old;
    for (const auto& task : page->tasks)
      if (task.state.finished_at && *task.state.finished_at < cutoff)
        old.push_back({task.spec.id});
    for (const auto& gone : ask_all<task_record>(s, old))
      cleared += gone ? 1 : 0;
    list.before = page->next;
  } while (list.before && std::chrono::steady_clock::now() < end);
  response out;
  object_writer{out.body}.boolean("success", true).integer("cleared", cleared).close();
  return out;
}

// -- counters ------------------------------------------------------------------------

response show_statistics(service& s, const request&) {
  auto stats = s.ask<stats_reply>(stats_request{});
  if (!stats)
    return error_response(stats.error());
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds{1};
  auto list = pending_candidates();
  do {
    auto page = s.ask<task_page>(list);
    if (!page)
      return error_response(page.error());
    count_as_pending(*stats, *page);
    list.before = page->next;
  } while (list.before && std::chrono::steady_clock::now() < end);
  auto out = json_response(statistics_of(*stats));
  return list.before ? out.header("Overwatch-Cut-Short", "true") : out; // the rest counts as queued
}

response show_queue(service& s, const request&) {
  auto stats = s.ask<stats_reply>(stats_request{});
  if (!stats)
    return error_response(stats.error());
  auto status = s.ask<node_status>(status_request{});
  if (!status)
    return error_response(status.error());
  auto counts = sum_up(*stats).by_status;
  auto waiting = counts["queued"];
  response out;
  object_writer{out.body}
    .integer("waiting", status->dispatching ? waiting : 0)
    .integer("active", counts["running"])
    .integer("completed", counts["completed"])
    .integer("failed", counts["failed"])
    .integer("delayed", counts["pending"] + counts["retrying"])
    .integer("paused", status->dispatching ? 0 : waiting)
    .close();
  return out;
}

} // namespace

std::vector<route> task_routes() {
  constexpr auto standard = purpose::standard;
  std::vector<route> rows{
    route{"POST", "/api/tasks", needs::task_operator, writing<standard, create_for_heady>}
      .named("headyCreateTask", "Create a task (Heady API)")
      .ignores_unknown_parameters()
      .needs_body("HeadyTaskDefinition")
      .example(R"({"type": "code_generation", "description": "Generate React component", "priority": 2})")
      .returns(201, "HeadyExecution", "The task.")
      .with_header(location_header())
      .fails_with({507})
      .unaudited(),
    route{"GET", "/api/tasks", needs::viewer, limited<standard, list_for_heady>}
      .named("headyListTasks", "List tasks, newest first (Heady API)")
      .takes(in_query("status", "string", "Comma-separated values; any may match."))
      .takes(in_query("priority", "string", "Comma-separated numbers; any may match."))
      .takes(in_query("type", "string", "Comma-separated values; any may match."))
      .takes(in_query("assignedTo", "string", "Comma-separated values; any may match."))
      .takes(in_query("tags", "string", "Matches tasks with any of these."))
      .takes(in_query("limit", "integer", "Maximum number of items, capped at 1,000.")
               .between(1, 2147483647)
               .by_default("50"))
      .takes(in_query("cursor", "string", "The Overwatch-Next-Cursor header of the previous page."))
      .ignores_unknown_parameters()
      .returns(200, "HeadyExecutions", "Tasks.")
      .with_header(next_page_header())
      .with_header(next_cursor_header()),
    route{"GET", "/api/tasks/stats", needs::viewer, limited<standard, show_statistics>}
      .named("headyTaskStats", "Count tasks (Heady API)")
      .ignores_unknown_parameters()
      .returns(200, "HeadyTaskStats", "Counters."),
    route{"GET", "/api/tasks/active", needs::viewer, limited<standard, list_active>}
      .named("headyActiveTasks", "List unfinished tasks (Heady API)")
      .takes(in_query("limit", "integer", "Maximum number of items, capped at 1,000.")
               .between(1, 2147483647)
               .by_default("50"))
      .takes(in_query("cursor", "string", "The Overwatch-Next-Cursor header of the previous page."))
      .ignores_unknown_parameters()
      .returns(200, "HeadyExecutions", "Tasks.")
      .with_header(next_page_header())
      .with_header(next_cursor_header()),
    route{"POST", "/api/tasks/cleanup", needs::operator_, writing<standard, clean_up>}
      .named("headyCleanUp", "Delete old finished tasks (Heady API)")
      .ignores_unknown_parameters()
      .allows_body("HeadyCleanUpRequest")
      .example(R"({"olderThanMs": 3600000})")
      .returns(200, "HeadyCleanUpResponse", "What was deleted.")
      .fails_with({507}),
    route{"GET", "/api/tasks/{id}", needs::viewer, limited<standard, show_execution>}
      .named("headyGetTask", "Get a task (Heady API)")
      .takes(heady_task_parameter())
      .ignores_unknown_parameters()
      .returns(200, "HeadyExecution", "The task.")
      .fails_with({404}),
    route{"DELETE", "/api/tasks/{id}", needs::task_operator, writing<standard, delete_for_heady>}
      .named("headyDeleteTask", "Delete a task (Heady API)")
      .details("An unfinished task is cancelled first.")
      .ignores_unknown_parameters()
      .returns(204, "The task was deleted.")
      .fails_with({404, 507}),
    route{"PATCH", "/api/tasks/{id}/status", needs::task_operator, writing<standard, change_status>}
      .named("headySetStatus", "Set the status of a client-driven task (Heady API)")
      .takes(heady_task_parameter())
      .ignores_unknown_parameters()
      .needs_body("HeadySetStatusRequest")
      .example(R"({"status": "completed", "data": {"files": 2}})")
      .returns(200, "HeadyExecution", "The task.")
      .fails_with({404, 409, 507})
      .unaudited(),
    route{"PATCH", "/api/tasks/{id}/progress", needs::task_operator, writing<standard, change_progress>}
      .named("headySetProgress", "Report a task's progress (Heady API)")
      .takes(heady_task_parameter())
      .ignores_unknown_parameters()
      .needs_body("HeadySetProgressRequest")
      .example(R"({"progress": 50, "message": "Generating code..."})")
      .returns(200, "HeadyExecution", "The task.")
      .fails_with({404, 409, 507})
      .unaudited(),
    route{"POST", "/api/tasks/{id}/cancel", needs::task_operator, writing<standard, cancel_for_heady>}
      .named("headyCancelTask", "Cancel a task (Heady API)")
      .takes(heady_task_parameter())
      .ignores_unknown_parameters()
      .allows_body(R"({"type": "object", "properties": {"reason": {"type": "string"}}})")
      .example(R"({"reason": "not needed"})")
      .returns(200, "HeadyExecution", "The task.")
      .fails_with({404, 507}),
    route{"POST", "/api/task/execute", needs::task_operator, writing<purpose::execution, execute_for_heady>}
      .named("headyExecuteTask", "Create a task for a tool (Heady API)")
      .ignores_unknown_parameters()
      .needs_body("HeadyTaskDefinition")
      .example(R"({"type": "code_generation", "description": "Generate React component", "priority": 2})")
      .returns(200, "HeadyExecution", "The task.")
      .with_header(location_header())
      .fails_with({507})
      .unaudited(),
    route{"GET", "/api/queue/status", needs::viewer, limited<standard, show_queue>}
      .named("headyQueue", "Count waiting and running tasks (Heady API)")
      .ignores_unknown_parameters()
      .returns(200, "HeadyQueueResponse", "Counters."),
  };
  return tagged("dialects", std::move(rows));
}

} // namespace overwatch::http::heady
