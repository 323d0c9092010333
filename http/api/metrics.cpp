#include "http/api/edges.hpp"
#include "http/api/replication.hpp"
#include "http/api/service.hpp"

/// The node's metrics and those of HTTP, for Prometheus.
namespace overwatch::http {

namespace {

response metrics(service& s, const request& x) {
  auto reply = s.ask<metrics_reply>(metrics_request{});
  if (!reply)
    return error_response(reply.error());
  auto families = std::move(reply->families);
  for (auto& family : s.metrics.families(s.long_ones.count() + s.claims->count()))
    families.push_back(std::move(family));
  for (auto& family : edge_metrics(s))
    families.push_back(std::move(family));
  for (auto& family : replication_metrics(s))
    families.push_back(std::move(family));
  if (s.options.store_bytes)
    families.push_back({"overwatch_store_bytes",
                        "Disk space of the node's store, including its reserve.",
                        metric_type::gauge,
                        {{{}, static_cast<double>(s.options.store_bytes()), {}}}});
  if (x.path == "/metrics" && s.more_metrics != nullptr)
    for (auto& family : s.more_metrics(s))
      families.push_back(std::move(family));
  response out;
  out.content_type = "text/plain; version=0.0.4; charset=utf-8";
  out.body = prometheus_text(families);
  return out;
}

} // namespace

std::vector<route> metrics_routes() {
  std::vector<route> rows{
    route{"GET", "/api/overwatch/metrics", needs::viewer, metrics}
      .named("getMetrics", "Get Prometheus metrics")
      .returns(200, "Prometheus text format 0.0.4.")
      .as("text/plain", "string")
      .example(
        R"("# HELP overwatch_tasks_submitted_total Tasks ever submitted.\n# TYPE overwatch_tasks_submitted_total counter\noverwatch_tasks_submitted_total 1\n")"),
    route{"GET", "/api/overwatch/metrics/series", needs::viewer, metric_series}
      .named("getMetricSeries", "Get the history of a metric")
      .details("Monitor readings are kept at 10 s resolution for 2 days, 5 minutes for 30 days and 1 hour for 2 years. "
               "Percentiles have an error of up to 2%, or more for volatile metrics. Returns 503 instead of an empty "
               "result while a member is unreachable, and when a node that is up does not return its points.")
      .takes(in_query("resource", R"({"type": "string", "pattern": "^[^/]+/.+$"})",
                      "Resource type and id. The id may contain slashes.")
               .required()
               .example(R"("system/node-1")"))
      .takes(in_query("name", "string", "Metric name.").at_least(1).required().example(R"("cpu_percent")"))
      .takes(in_query("from", "TimeInput", "Start of the range; default: 6 hours before `to`.").example(R"("-1h")"))
      .takes(in_query("to", "TimeInput", "End of the range, exclusive; default: now."))
      .takes(in_query("step", "DurationInput",
                      "Interval between points, up to 366 days. 0 or omitted: the finest available. It is increased if "
                      "there would be more than 2,000 points, or if older data is kept at a lower resolution.")
               .example(R"("5m")"))
      .returns(200, "GetMetricSeriesResponse", "The points that have data, in time order."),
    route{"GET", "/metrics", needs::viewer, metrics}
      .named("scrapeMetrics", "Get Prometheus metrics at the default scrape path")
      .returns(200, "Prometheus text format 0.0.4.")
      .as("text/plain", "string")
      .example(
        R"("# HELP overwatch_tasks_submitted_total Tasks ever submitted.\n# TYPE overwatch_tasks_submitted_total counter\noverwatch_tasks_submitted_total 1\n")"),
  };
  return tagged("observation", std::move(rows));
}

} // namespace overwatch::http
