#include "http/compat/orchestrator.hpp"

#include "http/api/described_bodies.hpp"
#include "http/api/door_limits.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/json/json_text.hpp"
#include "http/compat/open_types.hpp"
#include "http/api/service.hpp"
#include "http/json/task_reader.hpp"
#include "messages/receiving_server.hpp"
#include "messages/required_gates.hpp"

namespace overwatch::http {

namespace {

namespace limits = task_limits;

constexpr double default_deadline_seconds = 30;
constexpr double shortest_deadline_seconds = 0.001;

constexpr std::array<std::string_view, 4> dialect_priorities{"LOW", "NORMAL", "HIGH", "CRITICAL"};
constexpr std::array<priority, 4> priorities{priority::low, priority::normal, priority::high, priority::critical};

// `background` has no name of its own here; LOW is where such tasks belong.
std::string_view dialect_name(priority x) {
  for (size_t i = 0; i < priorities.size(); ++i)
    if (priorities[i] == x)
      return dialect_priorities[i];
  return dialect_priorities.front();
}

std::string_view dialect_name(task_status status, rollback_status rollback) {
  switch (status) {
  case task_status::running:
    return "RUNNING";
  case task_status::completed:
    return "COMPLETE";
  case task_status::failed:
    return rollback == rollback_status::done ? "ROLLED_BACK" : "FAILED";
  case task_status::cancelled:
    return "FAILED";
  default:
    return "READY";
  }
}

// -- submit --------------------------------------------------------------------

struct orchestrated_task {
  task_spec spec;
  std::string payload = "{}";
  std::string user_id;
  std::string session_id;
  double deadline_seconds = default_deadline_seconds;
};

// Null or empty: nobody's.
void read_owner(const input& in, std::string& out) {
  if (!in.value.is_null())
    read_text(in, 0, limits::label_bytes, out);
}

// A field that the native API has too.
void read_native(const input& in, std::string_view name, orchestrated_task& x) {
  read_field(in, *fields::task_spec_fields().find(name), &x.spec);
}

constexpr std::array<field_rule<orchestrated_task>, 10> submit_rules{{
  {"task_type", [](const input& in, orchestrated_task& x) { read_native(in, "task_type", x); }},
  {"name", [](const input& in, orchestrated_task& x) { read_native(in, "name", x); }},
  {"priority",
   [](const input& in, orchestrated_task& x) {
     size_t position = 0;
     if (find_name(in, dialect_priorities.data(), dialect_priorities.size(), position))
       x.spec.importance = priorities[position];
   }},
  {"deadline_seconds",
   [](const input& in, orchestrated_task& x) {
     read_number(in, shortest_deadline_seconds, std::chrono::duration<double>(limits::max_timeout).count(),
                 x.deadline_seconds);
   }},
  {"user_id", [](const input& in, orchestrated_task& x) { read_owner(in, x.user_id); }},
  {"session_id", [](const input& in, orchestrated_task& x) { read_owner(in, x.session_id); }},
  {"context", [](const input& in, orchestrated_task& x) { read_context(in, x.spec.context); }},
  {"payload", [](const input& in, orchestrated_task& x) { read_payload_object(in, x.payload); }},
  {"required_gates", [](const input& in, orchestrated_task& x) { read_native(in, "required_gates", x); }},
  {"snapshot", [](const input& in, orchestrated_task& x) { read_native(in, "snapshot", x); }},
}};

// What follows from the fields, once all are read.
submission complete(orchestrated_task&& x, timestamp time) {
  auto& spec = x.spec;
  if (spec.name.empty())
    spec.name = spec.task_type;
  if (!x.user_id.empty())
    spec.context["user_id"] = std::move(x.user_id);
  if (!x.session_id.empty())
    spec.context["session_id"] = std::move(x.session_id);
  auto allowed = std::chrono::round<milliseconds>(std::chrono::duration<double>(x.deadline_seconds));
  if (!spec.required_gates.empty()) // in this API, a gate that nobody has set is open
    spec.further.set(checks_gates, false);
  leave_unplaced(spec);
  spec.created_at = time;
  spec.deadline = time + allowed;
  spec.timeout = allowed; // only the deadline ends an attempt here
  return {std::make_shared<task_spec>(std::move(spec)), std::make_shared<std::string>(std::move(x.payload))};
}

void append_request(object_writer& json, const task_spec& spec, const task_id& id) {
  json.text("task_id", to_string(id))
    .text("task_type", spec.task_type)
    .text("name", spec.name)
    .text("priority", dialect_name(spec.importance))
    .time("created_at", spec.created_at)
    .time("deadline", spec.deadline)
    .map("context", spec.context)
    .texts("required_gates", spec.required_gates);
}

response submit(service& s, const request& x) {
  orchestrated_task read;
  read.spec.task_type.clear();
  const auto read_all = [&](const input& in) {
    if (read_object(in, submit_rules, read) && member_of(&in.value, "task_type") == nullptr)
      refuse_missing(in.at, in.errors, "task_type");
  };
  if (auto error = read_body(x, read_all))
    return std::move(*error);
  auto task = complete(std::move(read), now());
  if (auto refused = limit_task(x.who, task))
    return error_response(*refused);
  auto receipt = submit_of_any_type(s, task);
  if (!receipt)
    return error_response(receipt.error());
  response out;
  object_writer json{out.body};
  append_request(json, *task.spec, receipt->id);
  json.text("status", dialect_name(receipt->status, rollback_status::none)).close();
  return out.header("Location", "/orchestrator/tasks/" + to_string(receipt->id));
}

// -- one task --------------------------------------------------------------------

// Why it failed: null unless it did.
void append_failure(object_writer& json, const task_state& state) {
  if (state.status == task_status::cancelled)
    json.text("reason", "cancelled").text("error", state.cancel_reason);
  else if (state.status == task_status::failed)
    json.text("reason", name_of(state.error.kind)).text("error", state.error.message);
  else
    json.null("reason").null("error");
}

response show_task(service& s, const request& x) {
  auto id = id_of(x);
  if (!id)
    return no_such_task(x);
  auto task = s.ask<task_record>(get_request{*id});
  if (!task)
    return error_response(task.error());
  const auto& state = task->state;
  response out;
  object_writer json{out.body};
  append_request(json, task->spec, task->spec.id);
  json.text("status", dialect_name(state.status, state.rollback));
  append_failure(json, state);
  json.text("rollback", name_of(state.rollback))
    .time("started_at", state.started_at)
    .time("finished_at", state.finished_at);
  json.number_or_null("execution_time", execution_seconds(state));
  if (task->result.empty() || is_json(task->result))
    json.raw("result", task->result);
  else
    json.text("result", task->result); // a handler called it JSON and it is not
  json.close();
  return out;
}

// -- stats -----------------------------------------------------------------------

struct sums {
  std::map<std::string, uint64_t> queue_depth; // by priority
  std::map<std::string, uint64_t> states;      // READY to FAILED; what was rolled back is in FAILED
};

sums sum_up_states(const stats_reply& stats) {
  sums out;
  for (auto name : dialect_priorities)
    out.queue_depth[std::string{name}] = 0;
  for (auto name : {"READY", "RUNNING", "COMPLETE", "FAILED"})
    out.states[name] = 0;
  for (const auto& x : stats.counts) {
    auto name = dialect_name(x.status, rollback_status::none);
    out.states[std::string{name}] += x.count;
    if (name == "READY")
      out.queue_depth[std::string{dialect_name(x.importance)}] += x.count;
  }
  return out;
}

// The rollbacks since the node started, by their outcome.
std::map<std::string, uint64_t> rollbacks_of(const metrics_reply& metrics) {
  std::map<std::string, uint64_t> out{{"done", 0}, {"failed", 0}};
  for (const auto& family : metrics.families)
    if (family.name == "rollback_operations_total")
      for (const auto& sample : family.samples)
        out[sample.labels.at("outcome")] = static_cast<uint64_t>(sample.value);
  return out;
}

void append_share(object_writer& json, std::string_view key, uint64_t part, uint64_t whole) {
  if (whole == 0)
    json.null(key);
  else
    json.number(key, static_cast<double>(part) / static_cast<double>(whole));
}

response show_stats(service& s, const request&) {
  auto stats = s.ask<stats_reply>(stats_request{});
  if (!stats)
    return error_response(stats.error());
  auto metrics = s.ask<metrics_reply>(metrics_request{});
  if (!metrics)
    return error_response(metrics.error());
  auto status = s.ask<node_status>(status_request{});
  if (!status)
    return error_response(status.error());
  auto sums = sum_up_states(*stats);
  auto failed = stats->failed + stats->cancelled;
  auto ended = stats->completed + failed;
  response out;
  object_writer json{out.body};
  json.boolean("dispatching", status->dispatching)
    .map("queue_depth", sums.queue_depth)
    .integer("queue_size", sums.states["READY"])
    .integer("running", sums.states["RUNNING"])
    .integer("submitted", stats->submitted)
    .integer("completed", stats->completed)
    .integer("failed", failed);
  append_share(json, "completion_rate", stats->completed, ended);
  append_share(json, "failure_rate", failed, ended);
  json.map("rollbacks", rollbacks_of(*metrics)).map("states", sums.states).close();
  return out;
}

} // namespace

std::vector<route> orchestrator_routes() {
  std::vector<route> rows{
    route{"POST", "/orchestrator/submit", needs::task_operator, submit}
      .named("orchestratorSubmit", "Submit a task (orchestrator API)")
      .needs_body("OrchestratorSubmit")
      .example("small", R"({"task_type": "system_health", "priority": "HIGH", "deadline_seconds": 60,
        "user_id": "u1"})")
      .returns(200, "OrchestratorReceipt", "The accepted task.")
      .with_header(location_header())
      .fails_with({507})
      .unaudited(),
    route{"GET", "/orchestrator/tasks/{id}", needs::viewer, show_task}
      .named("orchestratorTask", "Get a task (orchestrator API)")
      .takes(task_id_parameter())
      .returns(200, "OrchestratorTask", "The task.")
      .fails_with({404}),
    route{"GET", "/orchestrator/stats", needs::viewer, show_stats}
      .named("orchestratorStats", "Get task counters (orchestrator API)")
      .returns(200, "OrchestratorStats", "The counters."),
  };
  return tagged("dialects", std::move(rows));
}

} // namespace overwatch::http
