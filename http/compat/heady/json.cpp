#include "http/compat/heady/json.hpp"

#include "config/text/bounded_json.hpp"
#include "config/text/strings.hpp"
#include "http/json/json_text.hpp"
#include "http/json/task_json.hpp"
#include "http/api/totals.hpp"
#include "messages/front_bytes.hpp"

#include <algorithm>
#include <cmath>

namespace overwatch::http::heady {

namespace {

constexpr std::string_view task_type_letters = "abcdefghijklmnopqrstuvwxyz0123456789_.-";

constexpr std::string_view long_text_entry = "heady.description"; // in a context: the payload has the whole one

constexpr const char* told_status = "reported_status"; // the metric of what programs say of services
constexpr std::array<std::string_view, 4> service_statuses{"offline", "unhealthy", "degraded", "healthy"};

void append_ms(object_writer& json, std::string_view key, const std::optional<timestamp>& x) {
  if (x)
    append_number(json.member(key), to_ms(*x));
}

int64_t whole_ms(double seconds) { return std::llround(seconds * 1000); }

// -- context -----------------------------------------------------------------------

bool is_wrapped(const boost::json::value& x);

// An object that looks like a wrapped value has to be wrapped, too, or nobody could tell them apart.
bool needs_wrap(const boost::json::value& x) { return !x.is_object() || is_wrapped(x); }

bool is_wrapped(const boost::json::value& x) {
  const auto* object = x.if_object();
  return object != nullptr && object->size() == 1 && object->begin()->key() == "context" &&
         needs_wrap(object->begin()->value());
}

// The context as it came; empty: there was none.
std::string context_of(const std::string& payload) {
  if (payload.empty() || payload == "{}")
    return {};
  boost::json::value value;
  if (parse_bounded_json(payload, {}, value, user_data::whole))
    return checked_json(payload);
  return is_wrapped(value) ? json_of(value.as_object().begin()->value()) : payload;
}

// -- tasks -------------------------------------------------------------------------

// The work as its client described it.
struct work {
  std::string description;
  std::string context; // JSON; empty: there was none
};

work work_of(const task_record& task) {
  const auto& spec = task.spec;
  work out{spec.description.empty() ? spec.name : spec.description, {}};
  if (spec.context.count(std::string{long_text_entry}) == 0) {
    out.context = context_of(task.payload);
    return out;
  }
  boost::json::value payload;
  if (parse_bounded_json(task.payload, {}, payload) || !payload.is_object())
    return out; // it was too long for an event
  const auto& object = payload.as_object();
  if (const auto* whole = object.if_contains("description"))
    out.description = if_text(*whole).value_or(out.description);
  if (const auto* context = object.if_contains("context"))
    out.context = json_of(*context);
  return out;
}

void add_summary(object_writer& json, const task_spec& spec, const std::string& description) {
  json.text("id", to_string(spec.id))
    .text("type", type_of(spec))
    .text("description", description)
    .integer("priority", number_of(spec.importance));
}

void append_definition(std::string& out, const task_spec& spec, const work& x) {
  object_writer json{out};
  add_summary(json, spec, x.description);
  if (!x.context.empty())
    json.raw("context", x.context);
  if (!spec.assigned_to.empty())
    json.text("assignedTo", spec.assigned_to);
  auto tags = spec.tags;
  tags.erase(std::remove(tags.begin(), tags.end(), queued_tag), tags.end());
  if (!tags.empty())
    json.texts("tags", tags);
  json.close();
}

void append_outcome(object_writer& json, const task_record& task) {
  const auto& state = task.state;
  if (!task.result.empty())
    json.raw("result", checked_json(task.result));
  const auto& error = state.status == task_status::cancelled ? state.cancel_reason : state.error.message;
  if (!error.empty() && (state.status == task_status::cancelled || state.status == task_status::failed))
    json.text("error", error);
}

// -- alerts ------------------------------------------------------------------------

struct known_message {
  std::string_view type;
  std::string_view metric;
  std::string_view elevated;
  std::string_view high;
};
constexpr std::array<known_message, 3> known_messages{{
  {"system", "cpu_percent", "Elevated CPU usage", "High CPU usage detected"},
  {"system", "memory_percent", "Elevated memory usage", "High memory usage detected"},
  {"process", "memory_mb", "High process memory usage", "High process memory usage"},
}};

std::string message_of(const alert_record& x) {
  const bool is_told = x.resource_type == name_of(monitor_kind::service) && x.metric == told_status;
  if (is_told && !x.no_data)
    return "Service " + x.resource_id + (x.severity == health_status::critical ? " is unhealthy" : " is degraded");
  if (!x.no_data)
    for (const auto& known : known_messages)
      if (known.type == x.resource_type && known.metric == x.metric)
        return std::string{x.severity == health_status::critical ? known.high : known.elevated};
  return x.message;
}

std::string_view severity_of(health_status x) {
  switch (x) {
  case health_status::critical:
  case health_status::unhealthy:
    return "critical";
  case health_status::healthy:
    return "info";
  default:
    return "warning";
  }
}

} // namespace

int64_t to_ms(timestamp x) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(x.time_since_epoch()).count();
}

void append_plain_number(std::string& out, double x) {
  append_number(out, x);
  constexpr std::string_view fraction = ".0";
  if (out.size() > fraction.size() && out.compare(out.size() - fraction.size(), fraction.size(), fraction) == 0)
    out.resize(out.size() - fraction.size());
}

// -- words -------------------------------------------------------------------------

std::string_view word_of(task_status x) { return name_of(x == task_status::retrying ? task_status::queued : x); }

bool has_queued_tag(const task_spec& x) { return std::find(x.tags.begin(), x.tags.end(), queued_tag) != x.tags.end(); }

std::string_view word_of(const task_record& x) {
  const bool is_pending =
    x.state.status == task_status::queued && x.spec.context.count(created_entry) > 0 && !has_queued_tag(x.spec);
  return word_of(is_pending ? task_status::pending : x.state.status);
}

list_request pending_candidates() {
  list_request out;
  out.filter.statuses = {task_status::queued};
  out.filter.context[created_entry] = created_pending;
  out.limit = 1'000;
  return out;
}

void count_as_pending(stats_reply& stats, const task_page& candidates) {
  std::map<std::pair<std::string, priority>, uint64_t> pending;
  for (const auto& task : candidates.tasks)
    if (task.state.status == task_status::queued && word_of(task) == word_of(task_status::pending))
      ++pending[{task.spec.task_type, task.spec.importance}];
  for (size_t i = 0, size = stats.counts.size(); i < size; ++i) {
    auto moved = stats.counts[i];
    const auto found = pending.find({moved.task_type, moved.importance});
    if (moved.status != task_status::queued || found == pending.end())
      continue;
    moved.status = task_status::pending;
    moved.count = std::min(moved.count, found->second); // tasks may have changed between the two requests
    found->second -= moved.count;
    stats.counts[i].count -= moved.count;
    stats.counts.push_back(std::move(moved));
  }
}

std::vector<task_status> statuses_of(std::string_view word) {
  std::vector<task_status> out;
  for (size_t i = 0; i < task_status_names.size(); ++i)
    if (auto x = static_cast<task_status>(i); word_of(x) == word)
      out.push_back(x);
  return out;
}

uint32_t number_of(priority x) {
  switch (x) {
  case priority::critical:
    return 3;
  case priority::high:
    return 2;
  case priority::normal:
    return 1;
  default:
    return 0;
  }
}

std::vector<priority> priorities_of(int64_t number) {
  std::vector<priority> out;
  for (size_t i = 0; i < priority_names.size(); ++i)
    if (auto x = static_cast<priority>(i); number_of(x) == number)
      out.push_back(x);
  return out;
}

std::string task_type_of(std::string_view type) {
  auto out = strings::lower(type.substr(0, task_limits::type_bytes));
  for (auto& c : out)
    if (task_type_letters.find(c) == std::string_view::npos)
      c = '-';
  return out;
}

std::string type_of(const task_spec& x) {
  auto kept = x.context.find(std::string{type_entry});
  return kept == x.context.end() ? x.task_type : kept->second;
}

std::string describe_work(task_spec& spec, std::string_view description, const boost::json::value* context) {
  spec.description = front_bytes(description, task_limits::description_bytes);
  const bool is_whole = spec.description.size() == description.size();
  if (is_whole && context == nullptr)
    return "{}";
  auto text = context == nullptr ? std::string{} : json_of(*context);
  if (is_whole && !needs_wrap(*context))
    return text;
  std::string out;
  object_writer json{out};
  if (!is_whole) {
    spec.context[std::string{long_text_entry}] = "payload";
    json.text("description", description);
  }
  if (context != nullptr)
    json.raw("context", text);
  json.close();
  return out;
}

// -- tasks -------------------------------------------------------------------------

void append_log(std::string& out, const log_entry& x) {
  object_writer json{out};
  append_number(json.member("timestamp"), to_ms(x.time));
  json.text("level", x.level == log_level::error     ? "error"
                     : x.level == log_level::warning ? "warn"
                                                     : "info")
    .text("message", x.message);
  if (!x.data.empty())
    json.raw("data", checked_json(x.data));
  json.close();
}

void append_execution(std::string& out, const task_record& task, const std::vector<log_entry>& logs) {
  const auto& state = task.state;
  object_writer json{out};
  const auto described = work_of(task);
  add_summary(json, task.spec, described.description);
  append_definition(json.member("task"), task.spec, described);
  auto ended = state.status == task_status::completed || state.status == task_status::failed;
  json.text("status", word_of(task));
  append_plain_number(json.member("progress"), ended ? 100 : state.percent);
  auto& list = json.member("logs");
  append_array(list, logs, [&](const log_entry& x) { append_log(list, x); });
  append_outcome(json, task);
  append_ms(json, "startedAt", state.started_at);
  append_ms(json, "completedAt", state.finished_at);
  if (state.started_at && state.finished_at)
    append_number(json.member("executionTime"), to_ms(*state.finished_at) - to_ms(*state.started_at));
  else if (auto seconds = execution_seconds(state); seconds && is_terminal(state.status))
    append_number(json.member("executionTime"), whole_ms(*seconds));
  json.close();
}

// -- the machine, services, alerts ---------------------------------------------------

void append_metrics(std::string& out, const machine_sample& x) {
  object_writer json{out};
  append_number(json.member("timestamp"), to_ms(x.time));
  object_writer cpu{json.member("cpu")};
  append_plain_number(cpu.member("usage"), std::round(x.cpu_percent * 100) / 100);
  auto& load = cpu.member("loadAverage");
  append_array(load, x.load, [&](double value) { append_plain_number(load, value); });
  cpu.integer("cores", x.cores).close();
  auto used = x.memory_total - std::min(x.memory_free, x.memory_total);
  object_writer memory{json.member("memory")};
  memory.integer("total", x.memory_total).integer("free", x.memory_free).integer("used", used);
  append_plain_number(memory.member("usagePercent"),
                      x.memory_total == 0 ? 0 : 100 * static_cast<double>(used) / static_cast<double>(x.memory_total));
  memory.close();
  object_writer process{json.member("process")};
  append_plain_number(process.member("uptime"), x.uptime_seconds);
  object_writer parts{process.member("memory")};
  parts.integer("rss", x.resident)
    .integer("heapTotal", x.heap_total)
    .integer("heapUsed", x.heap_used)
    .integer("external", 0) // memory that belongs to JavaScript's objects: there are none
    .integer("arrayBuffers", 0)
    .close();
  append_plain_number(process.member("cpu"), x.cpu_seconds);
  process.close();
  json.close();
}

std::optional<pushed_metric> said_of_service(const std::string& name, std::string_view status) {
  auto found = std::find(service_statuses.begin(), service_statuses.end(), status);
  if (found == service_statuses.end())
    return std::nullopt;
  pushed_metric out;
  out.resource_type = name_of(monitor_kind::service);
  out.resource_id = name;
  out.metric = told_status;
  out.value = static_cast<double>(found - service_statuses.begin());
  metric_limits limits;
  limits.side = comparison::below;
  limits.warning = 2;
  limits.critical = 1;
  limits.clear = 3;
  out.limits = limits;
  return out;
}

std::optional<service_status> service_of(const resource_state& x) {
  if (x.resource_type != name_of(monitor_kind::service))
    return std::nullopt;
  service_status out;
  out.name = x.resource_id;
  out.checked_at = x.checked_at;
  out.status = x.status == health_status::healthy    ? "healthy"
               : x.status == health_status::degraded ? "degraded"
               : x.status == health_status::no_data  ? "offline"
                                                     : "unhealthy";
  for (const auto& reading : x.readings) {
    if (reading.status != health_status::healthy)
      ++out.errors;
    if (reading.metric == "latency_ms")
      out.response_ms = reading.value;
  }
  return out;
}

void append_service(std::string& out, const service_status& x) {
  object_writer json{out};
  json.text("name", x.name).text("status", x.status);
  append_number(json.member("lastCheck"), to_ms(x.checked_at));
  if (x.response_ms)
    append_plain_number(json.member("responseTime"), *x.response_ms);
  json.integer("errorCount", x.errors).integer("uptime", 0); // which nothing tells of services
  if (!x.metadata.empty())
    json.raw("metadata", checked_json(x.metadata));
  json.close();
}

void append_alert(std::string& out, const alert_record& x) {
  object_writer json{out};
  json.text("id", text_of(x.id)).text("severity", severity_of(x.severity)).text("message", message_of(x));
  append_number(json.member("timestamp"), to_ms(x.started_at));
  auto is_machine = x.resource_type == "system" || x.resource_type == "process";
  json.text("service", is_machine ? x.resource_type : x.resource_id)
    .boolean("resolved", x.state == alert_state::resolved);
  append_ms(json, "resolvedAt", x.resolved_at);
  json.close();
}

std::string statistics_of(const stats_reply& stats) {
  std::map<std::string, uint64_t> by_status;
  std::map<std::string, uint64_t> by_priority{{"0", 0}, {"1", 0}, {"2", 0}, {"3", 0}};
  uint64_t total = 0;
  for (auto name : task_status_names)
    if (auto status = parse_name<task_status>(task_status_names, name))
      by_status[std::string{word_of(*status)}] = 0;
  for (const auto& x : stats.counts) {
    total += x.count;
    by_status[std::string{word_of(x.status)}] += x.count;
    by_priority[std::to_string(number_of(x.importance))] += x.count;
  }
  auto sums = sum_up(stats);
  auto completed = static_cast<double>(by_status["completed"]);
  auto ended = completed + static_cast<double>(by_status["failed"]);
  std::string out;
  object_writer json{out};
  json.integer("total", total).map("byStatus", by_status).map("byPriority", by_priority).map("byType", sums.by_type);
  append_plain_number(json.member("avgExecutionTime"), sums.average_execution_time * 1000);
  append_plain_number(json.member("successRate"), ended > 0 ? completed / ended : 0);
  json.close();
  return out;
}

} // namespace overwatch::http::heady
