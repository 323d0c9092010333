#include "http/api/described_bodies.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/api/totals.hpp"

#include "http/json/task_json.hpp"
#include "messages/metric.hpp"

#include <boost/json.hpp>

namespace overwatch::http {

namespace {

constexpr uint32_t recent_tasks = 10;

// Interpolates within the bucket, like Prometheus' histogram_quantile. The histogram must not be empty.
double histogram_quantile(const histogram_value& histogram, double quantile) {
  auto rank = quantile * static_cast<double>(histogram.total());
  double lower = 0;
  for (size_t i = 0; i < histogram.bounds.size(); ++i) {
    auto count = static_cast<double>(histogram.counts[i]);
    if (rank <= count)
      return lower + (histogram.bounds[i] - lower) * rank / count;
    rank -= count;
    lower = histogram.bounds[i];
  }
  return lower;
}

void append_p95_by_type(std::string& out, const metrics_reply& metrics) {
  boost::json::object by_type;
  for (const auto& family : metrics.families)
    if (family.name == "task_execution_latency_seconds")
      for (const auto& sample : family.samples)
        if (auto type = sample.labels.find("task_type"); type != sample.labels.end() && sample.histogram.total() > 0)
          by_type[type->second] = histogram_quantile(sample.histogram, 0.95);
  out += boost::json::serialize(by_type);
}

response stats(service& s, const request& x) {
  error_list errors;
  bool percentiles = false;
  x.parameters.read_boolean("percentiles", percentiles, errors);
  if (!errors.empty())
    return error_response(errors);
  stats_request counters;
  if (auto refusal = read_consistency(x, counters.level))
    return std::move(*refusal);
  auto stats = s.ask<stats_reply>(counters);
  if (!stats)
    return error_response(stats.error());
  list_request newest;
  newest.limit = recent_tasks;
  newest.level = counters.level;
  auto recent = s.ask<task_page>(newest);
  if (!recent)
    return error_response(recent.error());
  auto sums = sum_up(*stats);
  response out;
  object_writer json{out.body};
  json.integer("total_submitted", stats->submitted)
    .integer("total_completed", stats->completed)
    .integer("total_failed", stats->failed)
    .integer("total_cancelled", stats->cancelled)
    .integer("currently_running", sums.running)
    .integer("queue_size", sums.waiting)
    .number("average_execution_time", sums.average_execution_time)
    .integer("attempts", stats->attempts)
    .integer("retries", stats->retries)
    .map("violations", stats->violations)
    .map("by_status", sums.by_status)
    .map("by_type", sums.by_type)
    .map("by_priority", sums.by_priority)
    .integer("applied", stats->applied);
  auto& tasks = json.member("recent_tasks");
  append_array(tasks, recent->tasks, [&](const task_record& task) { append_task(tasks, task, false); });
  json.array("counts", stats->counts, with_fields(fields::task_count_fields()));
  if (percentiles) {
    auto metrics = s.ask<metrics_reply>(metrics_request{});
    if (!metrics)
      return error_response(metrics.error());
    append_p95_by_type(json.member("p95_execution_time"), *metrics);
  }
  json.close();
  return out;
}

} // namespace

totals sum_up(const stats_reply& stats) {
  totals out;
  for (auto name : task_status_names)
    out.by_status[std::string{name}] = 0;
  for (auto name : priority_names)
    out.by_priority[std::string{name}] = 0;
  for (const auto& x : stats.counts) {
    out.by_status[std::string{name_of(x.status)}] += x.count;
    out.by_priority[std::string{name_of(x.importance)}] += x.count;
    out.by_type[x.task_type] += x.count;
    if (x.status == task_status::running)
      out.running += x.count;
    else if (!is_terminal(x.status))
      out.waiting += x.count;
  }
  if (stats.completed > 0)
    out.average_execution_time = stats.execution_seconds / static_cast<double>(stats.completed);
  return out;
}

std::vector<route> stats_routes() {
  return {
    route{"GET", "/api/overwatch/stats", needs::viewer, stats}
      .named("getStats", "Get task counters")
      .tagged("node")
      .takes(consistency_parameter())
      .takes(in_query("percentiles", "boolean", "Include `p95_execution_time`.").by_default("false"))
      .returns(200, "Stats", "The counters."),
  };
}

} // namespace overwatch::http
