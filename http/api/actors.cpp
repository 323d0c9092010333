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

std::vector<route> actor_routes() {
  return {
    route{"GET", "/api/overwatch/actors", needs::viewer, list_actors}
      .named("listActors", "Show a server's supervision tree")
      .tagged("node")
      .details("Sends a probe to the server's actors, and waits up to 2 seconds for their answers.")
      .takes(in_query("node", "string", "The server. Default: the one that receives the request."))
      .returns(200, "Actors", "The actors.")
      .fails_with({404}),
  };
}

} // namespace overwatch::http
