#include "http/api/single_request.hpp"

/// The supervision tree of a server.
namespace overwatch::http {

std::vector<route> actor_routes() {
  return {
    route{"GET", "/api/overwatch/actors", needs::viewer, asks<actors_request, fields::actors_fields, node_in_query>}
      .named("listActors", "Show a server's supervision tree")
      .tagged("node")
      .details("Sends a probe to the server's actors, and waits up to 2 seconds for their answers.")
      .takes(in_query("node", "string", "The server. Default: the one that receives the request."))
      .returns(200, "Actors", "The actors.")
      .fails_with({404}),
  };
}

} // namespace overwatch::http
