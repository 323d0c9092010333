#include "http/compat/executor/workers.hpp"

#include "http/api/health.hpp"

#include <algorithm>
#include <cmath>
#include <set>

/// Health, the queue in numbers, and the names in `/metrics` that the Task Executor's users have in their dashboards.
namespace overwatch::http::executor {

namespace {

using worker_counts = std::array<uint64_t, worker_state_names.size()>;

void append_counts(object_writer& json, const task_counts& counts) {
  for (size_t i = 0; i < task_state_names.size(); ++i)
    json.integer(task_state_names[i], counts[i]);
}

caf::expected<worker_counts> count_workers(const caf::expected<std::vector<shown_worker>>& workers) {
  if (!workers)
    return workers.error();
  worker_counts out{};
  for (const auto& worker : *workers)
    ++out[static_cast<size_t>(worker.state)];
  return out;
}

// A health answer says what is wrong, whatever that is.
template <class Value, class Function>
void append_known(object_writer& json, std::string_view key, const caf::expected<Value>& value, Function append) {
  object_writer part{json.member(key)};
  if (value)
    append(part, *value);
  else
    part.text("error", describe(value.error()).message);
  part.close();
}

response show_health(service& s, const request&) {
  auto asked = std::chrono::steady_clock::now();
  auto status = s.ask<node_status>(status_request{});
  auto counts = status ? count_tasks(s) : caf::expected<task_counts>{status.error()};
  std::chrono::duration<double, std::milli> latency = std::chrono::steady_clock::now() - asked;
  const auto listed = counts ? list_workers(s) : caf::expected<std::vector<shown_worker>>{counts.error()};
  auto workers = count_workers(listed);
  auto name = status && counts ? health_of(*status) : "unhealthy";
  auto is_stopping = [](const shown_worker& x) { return x.is_stopping; };
  if (name == "healthy" && listed && std::all_of(listed->begin(), listed->end(), is_stopping))
    name = "degraded"; // nobody solves anything
  response out;
  object_writer json{out.body};
  json.text("status", name).text("version", s.options.version).time("timestamp", now());
  object_writer database{json.member("database")};
  database.boolean("connected", status && counts && status->ready);
  if (counts)
    database.number("latency_ms", std::round(latency.count() * 100) / 100);
  else
    database.text("error", describe(counts.error()).message);
  database.close();
  append_known(json, "workers", workers, [](object_writer& part, const worker_counts& x) {
    part.integer("total", x[0] + x[1] + x[2]);
    for (size_t i = 0; i < x.size(); ++i)
      part.integer(worker_state_names[i], x[i]);
  });
  append_known(json, "queue", counts, [](object_writer& part, const task_counts& x) { append_counts(part, x); });
  json.close();
  return out;
}

response show_queue(service& s, const request&) {
  auto counts = count_tasks(s);
  if (!counts)
    return error_response(counts.error());
  average waited;
  average took;
  auto complete = visit_tasks(s, {}, most_failures, [&](const task_record& task) {
    auto state = state_of(task.state);
    if (state != task_state_name::running && state != task_state_name::completed)
      return true;
    if (task.state.started_at)
      waited.add(std::max(0.0, std::chrono::duration<double>(*task.state.started_at - task.spec.created_at).count()));
    if (state == task_state_name::completed)
      took.add(duration_of(task.state));
    return true;
  });
  if (!complete)
    return error_response(complete.error());
  auto completed = count_of(*counts, task_state_name::completed);
  auto ended = completed + count_of(*counts, task_state_name::failed);
  response out;
  object_writer json{out.body};
  append_counts(json, *counts);
  json.integer("total", total_of(*counts));
  if (ended == 0)
    json.null("success_rate");
  else
    json.number("success_rate", static_cast<double>(completed) / static_cast<double>(ended));
  waited.append(json, "average_wait_time");
  took.append(json, "average_execution_time");
  json.close();
  return out;
}

// -- metrics ---------------------------------------------------------------------

const std::set<std::string>& own_routes() {
  static const auto names = [] {
    std::set<std::string> out{"GET /", "GET /metrics"};
    for (const auto& row : executor_routes())
      out.insert(std::string{row.method} + ' ' + std::string{row.pattern});
    return out;
  }();
  return names;
}

// Our family with their name and labels, of their routes.
metric_family renamed(metric_family x, std::string name) {
  x.name = std::move(name);
  std::vector<metric_sample> samples;
  for (auto& sample : x.samples) {
    auto route = sample.labels.at("route");
    if (own_routes().count(route) == 0)
      continue;
    auto blank = route.find(' ');
    sample.labels.erase("route");
    sample.labels["method"] = route.substr(0, blank);
    sample.labels["endpoint"] = route.substr(blank + 1);
    samples.push_back(std::move(sample));
  }
  x.samples = std::move(samples);
  return x;
}

template <size_t N>
metric_family gauge_by_status(std::string name, std::string help, const std::array<std::string_view, N>& names,
                              const std::array<uint64_t, N>& counts) {
  metric_family out{std::move(name), std::move(help), metric_type::gauge, {}};
  for (size_t i = 0; i < N; ++i)
    out.samples.push_back({{{"status", std::string{names[i]}}}, static_cast<double>(counts[i]), {}});
  return out;
}

} // namespace

std::vector<metric_family> metrics(service& s) {
  std::vector<metric_family> out;
  for (auto& family : s.metrics.families(0)) {
    if (family.name == "overwatch_http_requests_total")
      out.push_back(renamed(std::move(family), "http_requests_total"));
    else if (family.name == "overwatch_http_request_duration_seconds")
      out.push_back(renamed(std::move(family), "http_request_duration_seconds"));
  }
  if (auto counts = count_tasks(s))
    out.push_back(gauge_by_status("task_queue_size", "Problems by status.", task_state_names, *counts));
  if (auto workers = count_workers(list_workers(s)))
    out.push_back(
      gauge_by_status("worker_count", "Workers that solve problems, by status.", worker_state_names, *workers));
  return out;
}

std::vector<route> health_routes() {
  std::vector<route> rows{
    route{"GET", "/health", needs::any_role, show_health}
      .named("executorHealth", "Get health, with workers and queue (Task Executor API)")
      .ignores_unknown_parameters()
      .returns(200, "ExecutorHealth", "Returned even if the node is unhealthy.")
      .never_returns({422, 504}),
    route{"GET", "/queue/stats", needs::viewer, show_queue}
      .named("executorQueue", "Get queue statistics (Task Executor API)")
      .ignores_unknown_parameters()
      .returns(200, "ExecutorQueue", "Counters, with averages in seconds over the newest 10,000 tasks.")
      .never_returns({422}),
  };
  return tagged("task executor", std::move(rows));
}

} // namespace overwatch::http::executor
