#include "http/compat/executor/workers.hpp"

#include "http/api/door_limits.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/auth/sessions.hpp"
#include "http/compat/compat_service.hpp"
#include "http/transport/key_pages.hpp"
#include "messages/front_bytes.hpp"

#include <algorithm>

/// Workers that register, beat, claim, complete and fail.
namespace overwatch::http::executor {

namespace {

constexpr size_t backend_bytes = 100;
constexpr size_t details_bytes = 16 * 1024;
constexpr uint32_t most_workers = 1'000; // there are no more names
constexpr int most_tries = 8;            // of a change that others are in the way of
constexpr std::chrono::seconds longest_answer{30};

std::string key_of(const std::string& name) { return std::string{worker_keys} + name; }

bool is_worker_name(std::string_view x) {
  constexpr std::string_view begin = "worker-";
  constexpr std::string_view end = "-kind";
  constexpr size_t digits = 3;
  return x.size() == begin.size() + digits + end.size() && x.substr(0, begin.size()) == begin &&
         x.substr(begin.size() + digits) == end &&
         x.substr(begin.size(), digits).find_first_not_of("0123456789") == std::string_view::npos;
}

// -- records ---------------------------------------------------------------------

/// The worker and the version of its key; the version is 0 when nobody registered it.
struct found_worker {
  worker_record record;
  uint64_t version = 0;
};

caf::expected<found_worker> look_up(service& s, const std::string& name) {
  found_worker out;
  out.record.name = name;
  if (!is_worker_name(name))
    return out;
  auto key = s.ask<key_record>(get_key_request{key_of(name), {}});
  if (!key && describe(key.error()).code != ec::not_found)
    return std::move(key.error());
  if (auto worker = key ? parse_worker(*key) : std::nullopt)
    return found_worker{std::move(*worker), key->version};
  return out;
}

/// Changes a worker as it is now, also when others do at the same time. `change` may be called several times.
template <class Function>
caf::expected<worker_record> change_worker(service& s, const std::string& name, Function change) {
  for (int i = 0; i < most_tries; ++i) {
    auto found = look_up(s, name);
    if (!found)
      return std::move(found.error());
    auto before = text_of(found->record);
    change(found->record);
    auto after = text_of(found->record);
    if (found->version > 0 && after == before)
      return std::move(found->record);
    auto stored = s.ask<key_record>(put_key_request{key_of(name), after, found->version});
    if (stored)
      return std::move(found->record);
    if (describe(stored.error()).code != ec::conflict)
      return std::move(stored.error());
  }
  return make_error(ec::overloaded, "too many requests about " + name + " at once; try again");
}

/// Says whose a worker is, as only the key that registered it can; see `own_id` of attached workers.
std::string proof_of(const caller& who, const std::string& name) {
  constexpr size_t digits = 32;
  return who.key ? hash_of_secret(who.key->hash + name).substr(0, digits) : std::string{};
}

std::optional<response> refuse_other(const caller& who, const worker_record& x) {
  if (manages_all_workers(who) || hash_of_secret(x.owner) == hash_of_secret(proof_of(who, x.name)))
    return std::nullopt;
  return refuse(403, x.name + " was registered with another access key");
}

/// The worker that the path names, for who acts as it; or the refusal.
std::optional<worker_record> acting_worker(service& s, const request& x, int missing, response& refusal) {
  const auto& name = x.values.front();
  if (auto refused = refuse_type(x.who, task_type)) {
    refusal = error_response(*refused);
    return std::nullopt;
  }
  auto found = look_up(s, name);
  if (!found)
    refusal = error_response(found.error());
  else if (found->version == 0)
    refusal = no_such_worker(name, missing);
  else if (auto refused = refuse_other(x.who, found->record))
    refusal = std::move(*refused);
  else
    return std::move(found->record);
  return std::nullopt;
}

// -- what is shown ---------------------------------------------------------------

// Whether it still has what it claimed: the task may have timed out, or been cancelled.
caf::expected<shown_worker> observe(service& s, worker_record x) {
  shown_worker out;
  if (!x.task.is_nil()) {
    auto task = s.ask<task_record>(get_request{x.task});
    if (!task && describe(task.error()).code != ec::not_found)
      return std::move(task.error());
    if (task && has_task(x, *task))
      out.task = x.task;
  }
  out.state = out.task ? worker_state::busy : is_silent(x, now()) ? worker_state::offline : x.said;
  out.record = std::move(x);
  return out;
}

void append_worker(std::string& out, const shown_worker& x) {
  const auto& record = x.record;
  object_writer{out}
    .text("id", record.name)
    .text("backend_type", record.backend_type)
    .text("status", worker_state_names[static_cast<size_t>(x.state)])
    .time("last_heartbeat", record.last_heartbeat)
    .text_or_null("current_task_id", x.task ? to_string(*x.task) : std::string{})
    .raw("capabilities", record.capabilities)
    .raw("metadata", record.metadata)
    .integer("tasks_completed", record.completed)
    .integer("tasks_failed", record.failed)
    .time("registered_at", record.registered_at)
    .close();
}

response worker_response(service& s, const caf::expected<worker_record>& x, int status = 200) {
  if (!x)
    return error_response(x.error());
  auto shown = observe(s, *x);
  if (!shown)
    return error_response(shown.error());
  response out;
  out.status = status;
  append_worker(out.body, *shown);
  return out;
}

// Any worker that a client may have read of.
std::optional<shown_worker> find_worker(service& s, const std::string& name, response& refusal) {
  auto found = look_up(s, name);
  if (!found) {
    refusal = error_response(found.error());
  } else if (found->version > 0) {
    auto shown = observe(s, std::move(found->record));
    if (shown)
      return std::move(*shown);
    refusal = error_response(shown.error());
  } else if (const auto registered = list_worker_keys(s, false); !registered) {
    refusal = error_response(registered.error());
  } else if (auto others = list_internal_workers(s, *registered); !others) {
    refusal = error_response(others.error());
  } else {
    for (auto& worker : *others)
      if (worker.record.name == name)
        return std::move(worker);
    refusal = no_such_worker(name);
  }
  return std::nullopt;
}

response show_workers(service& s, const request& x) {
  error_list errors;
  std::optional<worker_state> state;
  if (const auto* text = x.parameters.find("status")) {
    worker_state value{};
    place root{place::document::query};
    if (read_name({json::value(*text), root.child("status"), errors}, worker_state_names, value))
      state = value;
  }
  if (!errors.empty())
    return error_response(errors);
  auto workers = list_workers(s);
  if (!workers)
    return error_response(workers.error());
  const auto* backend = x.parameters.find("backend_type");
  workers->erase(std::remove_if(workers->begin(), workers->end(),
                                [&](const shown_worker& worker) {
                                  return (state && worker.state != *state) ||
                                         (backend != nullptr && worker.record.backend_type != *backend);
                                }),
                 workers->end());
  response out;
  object_writer json{out.body};
  json.array("workers", *workers, append_worker);
  json.integer("total", workers->size()).close();
  return out;
}

response show_worker(service& s, const request& x) {
  response out;
  if (auto worker = find_worker(s, x.values.front(), out))
    append_worker(out.body, *worker);
  return out;
}

response worker_statistics(service& s, const request& x) {
  response out;
  auto worker = find_worker(s, x.values.front(), out);
  if (!worker)
    return out;
  const auto& record = worker->record;
  average took;
  task_search ended;
  ended.state = task_state_name::completed;
  ended.worker = record.name;
  ended.of_internal_workers = worker->internal; // which of them solved a problem is not kept
  auto seen = visit_tasks(s, ended, most_looked_at, [&](const auto& task) {
    took.add(duration_of(task.state));
    return true;
  });
  if (!seen)
    return error_response(seen.error());
  auto total = record.completed + record.failed;
  object_writer json{out.body};
  json.text("worker_id", record.name)
    .integer("total_tasks", total)
    .number("success_rate", total == 0 ? 0 : static_cast<double>(record.completed) / static_cast<double>(total));
  took.append(json, "average_task_duration");
  json.number("uptime_seconds", std::max(0.0, std::chrono::duration<double>(now() - record.registered_at).count()))
    .text("current_status", worker_state_names[static_cast<size_t>(worker->state)])
    .close();
  return out;
}

// -- register and beat -----------------------------------------------------------

// A worker does not know of what it had: another one gets it. Not what it claimed less than `age` ago.
caf::error give_back(service& s, const worker_record& x, const std::string& reason, std::chrono::seconds age = {}) {
  if (x.task.is_nil())
    return {};
  auto task = s.ask<task_record>(get_request{x.task});
  if (!task)
    return describe(task.error()).code == ec::not_found ? caf::error{} : std::move(task.error());
  if (!has_task(x, *task) || now() - task->state.started_at.value_or(timestamp{}) < age)
    return {};
  auto lost = s.ask<task_record>(step_without(x, *task, compat_of(s).compat.executor.max_lost, reason));
  return lost || describe(lost.error()).code == ec::conflict ? caf::error{} : std::move(lost.error()); // it has ended
}

response register_worker(service& s, const request& x) {
  json::value value;
  if (auto refused = read_object_body(x, value))
    return std::move(*refused);
  const auto& body = value.as_object();
  error_list errors;
  worker_record sent;
  read_string(body, "worker_id", worker_limits::name_bytes, sent.name, errors);
  if (!sent.name.empty() && !is_worker_name(sent.name))
    errors.add(place{}.child("worker_id"), "string_pattern_mismatch",
               "String should match pattern '^worker-[0-9]{3}-kind$'", body.if_contains("worker_id"));
  read_string(body, "backend_type", backend_bytes, sent.backend_type, errors);
  read_dictionary(body, "capabilities", details_bytes, sent.capabilities, errors);
  read_dictionary(body, "metadata", details_bytes, sent.metadata, errors);
  if (!errors.empty())
    return error_response(errors);
  if (auto refused = refuse_type(x.who, task_type))
    return error_response(*refused);
  auto old = look_up(s, sent.name);
  if (!old)
    return error_response(old.error());
  if (old->version > 0)
    if (auto refused = refuse_other(x.who, old->record))
      return std::move(*refused);
  if (auto failed = give_back(s, old->record, "its worker " + sent.name + " began anew"))
    return error_response(failed);
  sent.owner = proof_of(x.who, sent.name);
  sent.registered_at = sent.last_heartbeat = now();
  auto stored = change_worker(s, sent.name, [&](worker_record& worker) {
    auto next = sent;
    next.completed = worker.completed;
    next.failed = worker.failed;
    if (worker.registered_at != timestamp{})
      next.registered_at = worker.registered_at;
    worker = std::move(next);
  });
  return worker_response(s, stored, 201);
}

response heartbeat(service& s, const request& x) {
  json::value value;
  if (auto refused = read_object_body(x, value))
    return std::move(*refused);
  const auto& body = value.as_object();
  error_list errors;
  std::string said;
  read_string(body, "status", worker_limits::name_bytes, said, errors);
  auto state = parse_name<worker_state>(worker_state_names, said);
  if (errors.empty() && !state)
    errors.add(place{}.child("status"), "enum", "Input should be 'idle', 'busy' or 'offline'",
               body.if_contains("status"));
  if (const auto* task = body.if_contains("current_task_id"); task != nullptr && !task->is_null())
    if (auto text = if_text(*task); !text || !parse_task_id(*text))
      errors.add(place{}.child("current_task_id"), "uuid_parsing", "Input should be a valid UUID", task);
  if (!errors.empty())
    return error_response(errors);
  response refusal;
  auto worker = acting_worker(s, x, 404, refusal);
  if (!worker)
    return refusal;
  const auto* current = body.if_contains("current_task_id");
  auto has_none = *state == worker_state::idle && current != nullptr && current->is_null();
  if (has_none) // the answer to its claim got lost, unless it is on its way
    if (auto failed = give_back(s, *worker, "its worker " + worker->name + " does not know of it", longest_answer))
      return error_response(failed);
  return worker_response(s, change_worker(s, worker->name, [&](worker_record& changed) {
                           changed.said = *state;
                           changed.beats = true;
                           changed.last_heartbeat = now();
                         }));
}

// -- claim -----------------------------------------------------------------------

// Attaches it to the runtime, unless another request of the same worker did so meanwhile.
caf::expected<worker_record> attach(service& s, const worker_record& x, const caller& who) {
  register_worker_request request{x.name, {{std::string{task_type}, 1}}, who.address, {}};
  auto subsystem = who.key ? who.key->limits.subsystem : std::string{};
  auto registered = subsystem.empty()
                      ? s.ask<worker_registration>(std::move(request))
                      : s.ask<worker_registration>(register_for_subsystems_request{std::move(request), {subsystem}});
  if (!registered)
    return std::move(registered.error());
  auto stored = change_worker(s, x.name, [&](worker_record& worker) {
    if (worker.session == x.session)
      worker.session = registered->worker;
  });
  if (stored && stored->session != registered->worker)
    static_cast<void>(s.ask<leave_reply>(leave_request{registered->worker}));
  return stored;
}

// Whether it may get a task: it has none, and is there.
caf::expected<bool> may_claim(service& s, const worker_record& x) {
  auto shown = observe(s, x);
  if (!shown)
    return std::move(shown.error());
  return !shown->task && x.said != worker_state::offline;
}

// What it gets, with the id by which it is attached in `x`. It attaches anew when its lease has ended, or when it left
// with a task: another request of the same worker may have done so meanwhile.
caf::expected<claim_reply> claim_for(service& s, worker_record& x, const caller& who) {
  for (bool attached_now = false;; attached_now = true) {
    auto allowed = may_claim(s, x);
    if (!allowed)
      return std::move(allowed.error());
    if (!*allowed)
      return claim_reply{};
    if (!x.session.empty()) {
      auto reply = s.ask<claim_reply>(claim_request{x.session, std::string{task_type}, 1, {}});
      auto code = reply ? ec::none : describe(reply.error()).code;
      if (code != ec::not_found && code != ec::conflict)
        return reply;
      if (attached_now)
        return claim_reply{};
    }
    auto attached = attach(s, x, who);
    if (!attached)
      return std::move(attached.error());
    x = std::move(*attached);
  }
}

// It goes on without the attached worker, which leaves before its slot is free: other requests of the same worker that
// wait there get nothing.
void leave_attempt(service& s, const worker_record& x, finished_attempt how) {
  static_cast<void>(s.ask<leave_reply>(leave_request{x.session}));
  s.gateway.line().ask_for<finish_reply>(finish_request{x.session, {std::move(how)}}, [](const auto&) {
    // When it got lost, the lease of the attempt ends.
  });
}

// Says in the worker what it has, and in the task who has it. Nothing: the task has ended meanwhile.
caf::expected<std::optional<task_record>> hand_over(service& s, const worker_record& x,
                                                    const claimed_attempt& attempt) {
  const auto& id = attempt.task.spec->id;
  auto stored = change_worker(s, x.name, [&](worker_record& worker) {
    worker.task = id;
    worker.session = x.session;
    worker.last_heartbeat = now();
  });
  if (!stored)
    return std::move(stored.error());
  drive_request start;
  start.id = id;
  start.driver = x.name;
  start.fence = attempt.fence;
  auto task = s.ask<task_record>(std::move(start));
  finished_attempt how;
  how.id = id;
  how.fence = attempt.fence;
  if (!task) {
    auto error = describe(task.error());
    if (error.code != ec::conflict)
      return std::move(task.error());
    how.completed = false;
    how.retryable = false;
    how.message = error.message;
  }
  leave_attempt(s, x, std::move(how));
  return task ? std::optional{std::move(*task)} : std::nullopt;
}

response claim(service& s, const request& x) {
  response refusal;
  auto worker = acting_worker(s, x, 404, refusal);
  if (!worker)
    return refusal;
  auto reply = claim_for(s, *worker, x.who);
  if (!reply)
    return error_response(reply.error());
  if (reply->attempts.empty())
    return json_response("null");
  auto task = hand_over(s, *worker, reply->attempts.front());
  if (!task)
    return error_response(task.error());
  return *task ? problem_task_response(std::move(**task)) : json_response("null");
}

// -- complete and fail -----------------------------------------------------------

// A value as Python prints it: its clients know the reasons of failures so.
void append_python(std::string& out, const json::value& x) {
  auto separate = [&out, first = true]() mutable {
    if (!std::exchange(first, false))
      out += ", ";
  };
  auto append_text = [&out](std::string_view text) {
    auto quote = text.find('\'') != std::string_view::npos && text.find('"') == std::string_view::npos ? '"' : '\'';
    out += quote;
    for (char c : text) {
      if (c == '\n' || c == '\r' || c == '\t') {
        out += c == '\n' ? "\\n" : c == '\r' ? "\\r" : "\\t";
        continue;
      }
      if (c == quote || c == '\\')
        out += '\\';
      out += c;
    }
    out += quote;
  };
  if (const auto* object = x.if_object()) {
    out += '{';
    for (const auto& member : *object) {
      separate();
      append_text({member.key().data(), member.key().size()});
      out += ": ";
      append_python(out, member.value());
    }
    out += '}';
  } else if (const auto* array = x.if_array()) {
    out += '[';
    for (const auto& value : *array) {
      separate();
      append_python(out, value);
    }
    out += ']';
  } else if (auto text = if_text(x)) {
    append_text(*text);
  } else if (x.is_bool()) {
    out += x.get_bool() ? "True" : "False";
  } else if (x.is_null()) {
    out += "None";
  } else {
    append_json(out, x);
  }
}

std::string transition_refusal(const std::string& id, bool completed, const task_state& state) {
  return "Task " + id + " cannot transition to " + (completed ? "completed" : "failed") + " from " +
         python_name(state_of(state));
}

response finish(service& s, const request& x, bool completed) {
  json::value body;
  if (auto refused = read_object_body(x, body, user_data::whole))
    return std::move(*refused);
  response refusal;
  auto worker = acting_worker(s, x, 400, refusal);
  if (!worker)
    return refusal;
  const auto& id = x.values.at(1);
  auto task = parse_task_id(id) ? find_problem(s, id, refusal) : std::nullopt;
  if (!task)
    return refusal.status >= 500 || refusal.status == 429 ? refusal : refuse(400, "Task " + id + " not found");
  if (state_of(task->state) != task_state_name::running)
    return refuse(400, transition_refusal(id, completed, task->state));
  if (const auto& runner = task->state.worker; runner != worker->name)
    return refuse(400, "Task " + id + " is run by " +
                         (has_internal_worker(task->state) ? "an internal worker" : runner) + ", not by " +
                         worker->name);
  drive_request how;
  how.id = task->spec.id;
  how.step = completed ? drive_step::complete : drive_step::fail;
  how.driver = worker->name;
  how.fence = task->state.fence;
  if (completed) {
    how.result = json_of(body);
    if (how.result.size() > task_limits::result_bytes)
      return refuse(413, "a result may have " + std::to_string(task_limits::result_bytes) +
                           " bytes as JSON; store it elsewhere and send where it is");
  } else {
    append_python(how.message, body);
    how.message = front_bytes(how.message, task_limits::message_bytes);
  }
  auto ended = s.ask<task_record>(std::move(how));
  if (!ended && describe(ended.error()).code == ec::conflict) { // something else was faster
    task = find_problem(s, id, refusal);
    return task ? refuse(400, transition_refusal(id, completed, task->state)) : refusal;
  }
  if (!ended)
    return error_response(ended.error());
  // The outcome is durable, so the answer is about the task, also when its worker cannot be told of it.
  static_cast<void>(change_worker(s, worker->name, [&](worker_record& changed) {
    ++(completed ? changed.completed : changed.failed);
    changed.said = worker_state::idle;
    if (changed.task == ended->spec.id)
      changed.task = {};
  }));
  return problem_task_response(ended);
}

response complete(service& s, const request& x) { return finish(s, x, true); }
response fail(service& s, const request& x) { return finish(s, x, false); }

} // namespace

caf::expected<key_page> list_worker_keys(service& s, bool with_values) {
  return read_key_pages(s.gateway, {std::string{worker_keys}, {}, most_workers, with_values, {}},
                        s.options.request_timeout);
}

caf::expected<std::vector<shown_worker>> list_workers(service& s) {
  auto page = list_worker_keys(s, true);
  if (!page)
    return std::move(page.error());
  std::vector<shown_worker> out;
  for (const auto& key : page->keys) {
    auto record = parse_worker(key);
    if (!record)
      continue;
    auto shown = observe(s, std::move(*record));
    if (!shown)
      return std::move(shown.error());
    out.push_back(std::move(*shown));
  }
  auto others = list_internal_workers(s, *page);
  if (!others)
    return std::move(others.error());
  for (auto& worker : *others)
    if (worker.record.name != internal_worker(0) && worker.state != worker_state::offline)
      out.push_back(std::move(worker));
  std::sort(out.begin(), out.end(), [](const auto& a, const auto& b) { return a.record.name < b.record.name; });
  return out;
}

std::vector<route> worker_routes() {
  std::vector<route> rows{
    route{"GET", "/api/v1/workers", needs::viewer, show_workers}
      .named("executorWorkers", "List workers (Task Executor API)")
      .takes(in_query("status", "ExecutorWorkerStatus"))
      .takes(in_query("backend_type", "string"))
      .ignores_unknown_parameters()
      .returns(200, "ExecutorWorkers", "Registered and internal workers."),
    route{"POST", "/api/v1/workers/register", needs::worker, register_worker}
      .named("executorRegister", "Register a worker (Task Executor API)")
      .ignores_unknown_parameters()
      .needs_body("ExecutorNewWorker")
      .returns(201, "ExecutorWorker", "The worker.")
      .fails_with({507}),
    route{"GET", "/api/v1/workers/{worker}", needs::viewer, show_worker}
      .named("executorWorker", "Get a worker (Task Executor API)")
      .takes(executor_worker_parameter())
      .ignores_unknown_parameters()
      .returns(200, "ExecutorWorker", "The worker.")
      .fails_with({404})
      .never_returns({422}),
    route{"GET", "/api/v1/workers/{worker}/stats", needs::viewer, worker_statistics}
      .named("executorWorkerStats", "Get a worker's statistics (Task Executor API)")
      .takes(executor_worker_parameter())
      .ignores_unknown_parameters()
      .returns(200, "ExecutorWorkerStats", "Counters, with times in seconds.")
      .fails_with({404})
      .never_returns({422}),
    route{"POST", "/api/v1/workers/{worker}/heartbeat", needs::worker, heartbeat}
      .named("executorHeartbeat", "Send a worker heartbeat (Task Executor API)")
      .takes(executor_worker_parameter())
      .ignores_unknown_parameters()
      .needs_body("ExecutorHeartbeat")
      .returns(200, "ExecutorWorker", "The worker.")
      .fails_with({404, 507})
      .unaudited(),
    route{"POST", "/api/v1/workers/{worker}/claim", needs::worker, claim}
      .named("executorClaim", "Claim the next problem (Task Executor API)")
      .takes(executor_worker_parameter())
      .ignores_unknown_parameters()
      .returns(200, R"({"oneOf": [{"$ref": "#/components/schemas/ExecutorTask"}, {"type": "null"}]})",
               "The claimed task, now running. Null if none is available or the worker already has one.")
      .fails_with({404, 507})
      .never_returns({422})
      .unaudited(),
    route{"POST", "/api/v1/workers/{worker}/tasks/{task}/complete", needs::worker, complete}
      .named("executorComplete", "Complete a problem (Task Executor API)")
      .takes(executor_worker_parameter())
      .takes(in_path("task", "string", "Task id."))
      .ignores_unknown_parameters()
      .needs_body(R"({"type": "object", "additionalProperties": true, "description": "The result."})")
      .returns(200, "ExecutorTask", "The task.")
      .fails_with({507})
      .unaudited(),
    route{"POST", "/api/v1/workers/{worker}/tasks/{task}/fail", needs::worker, fail}
      .named("executorFail", "Fail a problem (Task Executor API)")
      .takes(executor_worker_parameter())
      .takes(in_path("task", "string", "Task id."))
      .ignores_unknown_parameters()
      .needs_body("ExecutorFailRequest")
      .returns(200, "ExecutorTask", "The task.")
      .fails_with({507})
      .unaudited(),
  };
  return tagged("task executor", std::move(rows));
}

} // namespace overwatch::http::executor
