#include "http/api/described_bodies.hpp"

#include <numeric>

/// What the nodes have for tasks that ask for resources.
namespace overwatch::http {

namespace {

response resources(service& s, const request&) {
  auto reply = s.ask<resources_reply>(resources_request{});
  if (!reply)
    return error_response(reply.error());
  // The scheduler that shares the resources out knows the tasks of its own partition; the pools have those of all.
  auto pools = s.ask<pools_reply>(pools_request{});
  if (!pools)
    return error_response(pools.error());
  auto running_on = [&all = pools->pools](const std::string& node) {
    return std::accumulate(all.begin(), all.end(), uint32_t{0},
                           [&](uint32_t sum, const pool_status& x) { return x.node == node ? sum + x.busy : sum; });
  };
  for (auto& x : reply->nodes)
    x.running = running_on(x.node);
  return list_response("nodes", reply->nodes, with_fields(fields::node_resources_fields()));
}

} // namespace

std::vector<route> resource_routes() {
  return {
    route{"GET", "/api/overwatch/resources", needs::viewer, resources}
      .named("getResources", "Get each node's resource capacity")
      .tagged("node")
      .returns(200, "Resources", "One entry per node."),
  };
}

} // namespace overwatch::http
