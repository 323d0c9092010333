#include "http/api/described_bodies.hpp"

/// The supervision tree of a server.
namespace overwatch::http {

namespace {

response list_actors(service& s, const request& x) {
  return fields_response(fields::actors_fields(), s.ask<actors_reply>(actors_request{x.parameters.text("node")}));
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
