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
  return {
    {"GET", "/api/overwatch/metrics", needs::viewer, "", metrics},
    {"GET", "/api/overwatch/metrics/series", needs::viewer, "resource name from to step", metric_series},
    {"GET", "/metrics", needs::viewer, "", metrics},
  };
}

} // namespace overwatch::http
