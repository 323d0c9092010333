#include "http/json/json_text.hpp"
#include "http/api/service.hpp"
#include "http/json/task_json.hpp"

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
  response out;
  object_writer json{out.body};
  auto& list = json.member("nodes");
  append_array(list, reply->nodes, [&](const node_resources& x) {
    object_writer node{list};
    node.text("node", x.node)
      .number("cpus", x.cpus)
      .integer("memory_mb", x.memory_mb)
      .number("cpu_held", x.cpu_held)
      .integer("memory_mb_held", x.memory_mb_held)
      .number("io_held", x.io_held)
      .text_or_null("reserved_for", x.reserved_for ? text_of(*x.reserved_for) : std::string{})
      .map("labels", x.labels)
      .integer("running", running_on(x.node))
      .boolean("present", x.present)
      .boolean("draining", x.draining)
      .time("drain_until", x.drain_until)
      .close();
  });
  json.close();
  return out;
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
