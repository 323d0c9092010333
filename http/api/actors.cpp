#include "http/api/service.hpp"
#include "http/json/json_text.hpp"

/// The supervision tree of a server.
namespace overwatch::http {

namespace {

response list_actors(service& s, const request& x) {
  const auto reply = s.ask<actors_reply>(actors_request{x.parameters.text("node")});
  if (!reply)
    return error_response(reply.error());
  response out;
  object_writer json{out.body};
  auto& list = json.text("node", reply->node).member("actors");
  append_array(list, reply->groups, [&list](const actor_group& group) {
    object_writer{list}
      .text("kind", group.kind)
      .integer("depth", group.depth)
      .integer("count", group.count)
      .texts("serves", group.serves)
      .integer("restarts", group.restarts)
      .number("wait", std::chrono::duration<double>(group.wait).count())
      .integer("busy", group.busy)
      .integer("unanswered", group.unanswered)
      .texts("silent_for", group.silent_for)
      .close();
  });
  json.close();
  return out;
}

} // namespace

std::vector<route> actor_routes() { return {{"GET", "/api/overwatch/actors", needs::viewer, "node", list_actors}}; }

} // namespace overwatch::http
