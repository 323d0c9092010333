#include "http/api/edges.hpp"

#include "config/settings/cluster_nodes.hpp"
#include "http/api/single_request.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/auth/access_secret.hpp"
#include "http/auth/sessions.hpp"

/// Edge nodes: list, get, change, remove; and join tokens.
namespace overwatch::http {

namespace {

constexpr milliseconds edge_list_timeout{2'000};
constexpr size_t max_token_addresses = 16;

enum class edge_status : uint8_t { online, offline, overdue };
constexpr std::array<std::string_view, 3> edge_status_names{"online", "offline", "overdue"};

size_t edge_status_index(const edge_record& x, timestamp time) {
  const auto away = time - x.since > x.terms.offline ? edge_status::overdue : edge_status::offline;
  return static_cast<size_t>(x.online ? edge_status::online : away);
}

void append_edge(std::string& out, const edge_record& x, timestamp time) {
  object_writer json{out};
  add_fields(json, fields::edge_fields(), x).text("status", edge_status_names[edge_status_index(x, time)]).close();
}

response edge_response(const caf::expected<edge_record>& edge) {
  return reply_response(edge, [](std::string& out, const edge_record& x) { append_edge(out, x, now()); });
}

response list_edges(service& s, const request&) {
  const auto reply = s.ask<edges_reply>(edges_request{});
  if (!reply)
    return error_response(reply.error());
  return list_response("edges", reply->nodes,
                       [time = now()](std::string& out, const edge_record& x) { append_edge(out, x, time); });
}

response get_edge(service& s, const request& x) {
  const auto& name = x.values.front();
  auto reply = s.ask<edges_reply>(edges_request{name});
  if (!reply)
    return error_response(reply.error());
  if (reply->nodes.empty())
    return error_response(404, "not_found", "no edge node has the name \"" + name + "\"");
  return edge_response(std::move(reply->nodes.front()));
}

void read_edge_labels(const input& in, std::map<std::string, std::string>& out) {
  read_text_map(in, max_edge_labels, task_limits::label_bytes, out);
}

// Rounds up to whole seconds.
void read_edge_seconds(const input& in, std::chrono::seconds max, std::chrono::seconds& out) {
  if (milliseconds duration{0}; read_duration(in, std::chrono::seconds{1}, max, duration))
    out = std::chrono::ceil<std::chrono::seconds>(duration);
}

constexpr std::array<field_rule<change_edge_request>, 4> edge_change_rules{{
  {"labels", [](const input& in, change_edge_request& x) { read_edge_labels(in, x.labels.emplace()); }},
  {"offline", [](const input& in, change_edge_request& x) { read_edge_seconds(in, max_offline, x.offline.emplace()); }},
  {"any_work", [](const input& in, change_edge_request& x) { read_boolean(in, x.any_work.emplace()); }},
  {"by", [](const input& in, change_edge_request& x) { read_text(in, 0, task_limits::label_bytes, x.by); }},
}};

response change_edge(service& s, const request& x) {
  change_edge_request change;
  if (auto error = read_body(x, edge_change_rules, change))
    return std::move(*error);
  change.node = x.values.front();
  change.by = author(x.who, std::move(change.by));
  return edge_response(s.ask<edge_record>(std::move(change)));
}

struct join_token_body {
  create_join_token_request token;
  std::vector<std::string> addresses; // empty: those that the servers advertise
  bool has_lifetime = false;
};

void read_token_node(const input& in, join_token_body& x) {
  if (!in.value.is_null() && read_text(in, 1, max_node_name, x.token.node) && !is_node_name(x.token.node))
    in.refuse("a node name of letters, digits, '-', '_' and '.'");
}

// The characters that end a token or separate its parts cannot be in an address.
void read_token_addresses(const input& in, join_token_body& x) {
  if (!read_texts(in, max_token_addresses, task_limits::label_bytes, x.addresses))
    return;
  for (size_t i = 0; i < x.addresses.size(); ++i)
    if (!read_node_address(x.addresses[i]) || x.addresses[i].find_first_of("/\"'\r\n") != std::string::npos)
      input{json::value(x.addresses[i]), in.at.child(i), in.errors}.refuse("host:port, such as hub.example.org:4243");
}

constexpr std::array<field_rule<join_token_body>, 9> join_token_rules{{
  {"labels", [](const input& in, join_token_body& x) { read_edge_labels(in, x.token.terms.labels); }},
  {"offline", [](const input& in, join_token_body& x) { read_edge_seconds(in, max_offline, x.token.terms.offline); }},
  {"any_work", [](const input& in, join_token_body& x) { read_boolean(in, x.token.terms.any_work); }},
  {"node", read_token_node},
  {"uses", [](const input& in, join_token_body& x) { read_unsigned(in, 1, max_edge_nodes, x.token.uses); }},
  {"expires_in",
   [](const input& in, join_token_body& x) {
     x.has_lifetime = true;
     read_edge_seconds(in, max_fleet_token_lifetime, x.token.lifetime);
   }},
  {"fleet", [](const input& in, join_token_body& x) { read_boolean(in, x.token.fleet); }},
  {"addresses", read_token_addresses},
  {"by", [](const input& in, join_token_body& x) { read_text(in, 0, task_limits::label_bytes, x.token.by); }},
}};

void check_join_token(const join_token_body& x, error_list& errors) {
  if (!x.token.node.empty() && x.token.uses > 1)
    errors.add(place{}.child("uses"), "value_error", "a token that names its node admits one node; omit uses or node");
  if (x.token.fleet && x.token.uses > 1)
    errors.add(place{}.child("uses"), "value_error", "a fleet token admits any number of nodes; omit uses or fleet");
  if (!x.token.fleet && x.token.lifetime > max_token_lifetime)
    errors.add(place{}.child("expires_in"), "value_error", "only a fleet token can last for more than 365 days");
}

// Only the hash of the secret leaves this function, except in the response.
response create_join_token(service& s, const request& x) {
  join_token_body body;
  if (!x.body.empty())
    if (auto error = read_body(x, join_token_rules, body, check_join_token))
      return std::move(*error);
  if (body.token.fleet && !body.has_lifetime)
    body.token.lifetime = max_fleet_token_lifetime;
  body.token.awaits_server = s.options.accepts_edge_nodes;
  auto secret = new_access_secret();
  body.token.hash = hash_of_secret(secret);
  body.token.by = author(x.who, std::move(body.token.by));
  auto token = s.ask<join_token>(std::move(body.token));
  if (!token)
    return error_response(token.error());
  token->secret = std::move(secret);
  if (!body.addresses.empty())
    token->addresses = std::move(body.addresses);
  response out;
  object_writer{out.body}
    .text("token", to_string(*token))
    .time("expires_at", token->expires_at)
    .texts("addresses", token->addresses)
    .close();
  return out;
}

} // namespace

std::optional<std::vector<edge_record>> edges_if_known(service& s) {
  const auto cluster = s.gateway.ask<cluster_status>(cluster_request{}, edge_list_timeout); // this node's own view
  if (!cluster || cluster->partitions.empty() || cluster->partitions.front().leader.empty())
    return std::nullopt;
  auto reply = s.gateway.ask<edges_reply>(edges_request{}, edge_list_timeout);
  if (!reply)
    return std::nullopt;
  return std::move(reply->nodes);
}

std::vector<metric_family> edge_metrics(service& s) {
  const auto edges = edges_if_known(s);
  if (!edges)
    return {};
  metric_family counts{"overwatch_edge_nodes", "Edge nodes of the cluster, by status.", metric_type::gauge, {}};
  metric_family up{"overwatch_edge_node_up", "1 if the edge node is connected to a server.", metric_type::gauge, {}};
  metric_family dropped{"overwatch_edge_dropped_entries_total",
                        "Entries that the edge node dropped from its full outbox.",
                        metric_type::counter,
                        {}};
  for (const auto status : edge_status_names)
    counts.samples.push_back({{{"status", std::string{status}}}, 0, {}});
  const auto time = now();
  for (const auto& x : *edges) {
    ++counts.samples[edge_status_index(x, time)].value;
    up.samples.push_back({{{"node", x.node}}, x.online ? 1.0 : 0.0, {}});
    dropped.samples.push_back({{{"node", x.node}}, static_cast<double>(x.dropped), {}});
  }
  return {std::move(counts), std::move(up), std::move(dropped)};
}

std::vector<route> edge_routes() {
  std::vector<route> rows{
    route{"GET", "/api/overwatch/edges", needs::viewer, list_edges}
      .named("listEdges", "List the edge nodes")
      .returns(200, "Edges", "All edge nodes, by name."),
    route{"POST", "/api/overwatch/edges/tokens", needs::admin, create_join_token}
      .named("createJoinToken", "Create a join token")
      .details("Only this response contains the token; the cluster stores a hash. Returns 409 while no server listens "
               "for edge nodes.")
      .allows_body("NewJoinToken")
      .example(R"({"labels": {"role": "web"}, "uses": 20, "expires_in": "1d"})")
      .returns(200, "JoinToken", "The token.")
      .fails_with({409, 507}),
    route{"GET", "/api/overwatch/edges/{name}", needs::viewer, get_edge}
      .named("getEdge", "Get an edge node")
      .takes(name_parameter())
      .returns(200, "Edge", "The edge node.")
      .fails_with({404}),
    route{"PATCH", "/api/overwatch/edges/{name}", needs::admin, change_edge}
      .named("changeEdge", "Change an edge node")
      .details("Fields that are omitted keep their values.")
      .needs_body("EdgeChange")
      .example(R"({"offline": "72h"})")
      .returns(200, "Edge", "The edge node.")
      .fails_with({404, 409, 507}),
    route{"DELETE", "/api/overwatch/edges/{name}", needs::admin, asks<remove_edge_request, edge_response, path_name>}
      .named("removeEdge", "Remove an edge node")
      .details("Revokes its credential and disconnects it. Its running attempts are lost.")
      .takes(by_parameter())
      .returns(200, "Edge", "The removed edge node.")
      .fails_with({404, 507}),
    route{"GET", "/api/overwatch/join-tokens", needs::admin, asks<join_tokens_request, fields::join_tokens_fields>}
      .named("listJoinTokens", "List the join tokens that have not expired")
      .returns(200, "JoinTokens", "The tokens, without their secrets."),
    route{"DELETE", "/api/overwatch/join-tokens/{token}", needs::admin,
          asks<revoke_join_token_request, fields::join_tokens_fields, path_name>}
      .named("revokeJoinToken", "Revoke a join token")
      .details("Nodes that have joined with it stay.")
      .takes(in_path("token", "string", "The id of the token."))
      .takes(by_parameter())
      .returns(200, "JoinTokens", "The revoked token.")
      .fails_with({404}),
  };
  return tagged("cluster", std::move(rows));
}

} // namespace overwatch::http
