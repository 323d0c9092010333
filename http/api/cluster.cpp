#include "config/text/digits.hpp"
#include "http/api/single_request.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/api/replication.hpp"

/// The nodes of the cluster and who leads: show, add, remove, drain, transfer.
namespace overwatch::http {

namespace {

void append_node(std::string& out, const node_summary& x, const std::string& obstacle) {
  object_writer json{out};
  add_fields(json, fields::server_fields(), x)
    .text_or_null("id", x.id == 0 ? std::string{} : std::to_string(x.id))
    .text_or_null("stop_obstacle", obstacle)
    .close();
}

void append_member(std::string& out, const group_member& x, const member_lag* lag) {
  object_writer json{out};
  add_fields(json, fields::replica_fields(), x).text("id", std::to_string(x.id));
  if (x.sent_bytes)
    json.integer("snapshot_bytes", *x.sent_bytes);
  if (lag != nullptr)
    json.boolean("behind", lag->is_behind);
  if (lag != nullptr && lag->entries)
    json.integer("missing_entries", *lag->entries);
  json.close();
}

void append_group(std::string& out, const group_status& x, const lag_reply& lag = {}) {
  object_writer json{out};
  add_fields(json, fields::partition_fields(), x);
  if (!x.receiving_from.empty())
    json.text("receiving_from", x.receiving_from);
  if (x.received_at)
    json.number("received_seconds_ago", std::max(0.0, std::chrono::duration<double>(now() - *x.received_at).count()));
  json.array("members", x.members,
             [&](std::string& list, const group_member& one) { append_member(list, one, find_lag(lag, x, one)); });
  json.close();
}

response cluster_response(service& s, const caf::expected<cluster_status>& x) {
  if (!x)
    return error_response(x.error());
  const auto lag = ask_for_lag(s);
  response out;
  object_writer json{out.body};
  json.text("node", x->node).text_or_null("cluster_id", x->cluster == 0 ? std::string{} : std::to_string(x->cluster));
  json.text_or_null("waiting_for", x->waiting_for);
  json.array("nodes", x->nodes, [&](std::string& list, const node_summary& one) {
    append_node(list, one, stop_obstacle(*x, lag, one.node));
  });
  auto& partitions = json.member("partitions");
  append_array(partitions, x->partitions, [&](const group_status& group) { append_group(partitions, group, lag); });
  json.texts("removed", x->removed).texts("indexing", s.options.indexing());
  json.close();
  return out;
}

// A server, or else an edge node.
response remove_node(service& s, const request& x) {
  const auto& name = x.values.front();
  auto server = s.ask<cluster_status>(remove_node_request{name});
  if (server || server.error() != ec::not_found)
    return cluster_response(s, server);
  if (const auto edges = s.ask<edges_reply>(edges_request{name}); !edges && edges.error() != ec::timed_out)
    return cluster_response(s, server); // also if the leader is of a release without edge nodes
  if (const auto edge = s.ask<edge_record>(remove_edge_request{name, author(x.who, {})}); !edge)
    return error_response(edge.error());
  return asks<cluster_request, cluster_response>(s, x);
}

response transfer(service& s, const request& x) {
  transfer_request body;
  if (auto error = read_optional_body(x, {{fields::transfer_fields(), body}}))
    return std::move(*error);
  const auto& number = x.values.front();
  const auto partition = number.size() > 5 ? std::nullopt : strings::parse_number<partition_id>(number);
  if (!partition)
    return error_response(404, "not_found",
                          "\"" + number +
                            "\" is not a partition number; GET /api/overwatch/cluster lists the partitions");
  body.partition = *partition;
  return reply_response(s.ask<group_status>(std::move(body)),
                        [](std::string& out, const group_status& group) { append_group(out, group); });
}

} // namespace

std::vector<route> cluster_routes() {
  std::vector<route> rows{
    route{"GET", "/api/overwatch/cluster", needs::viewer, asks<cluster_request, cluster_response>}
      .named("getCluster", "Get the cluster's nodes and leaders")
      .details("Returns the queried node's view, even without a quorum.")
      .returns(200, "Cluster", "The cluster."),
    route{"PUT", "/api/overwatch/cluster/nodes/{name}", needs::admin,
          asks_with_body<fields::new_server_fields, cluster_response, path_name>}
      .named("addNode", "Add a node")
      .details("Also readmits a removed node. Its replicas receive a Raft snapshot and the log, then become voters.")
      .takes(name_parameter())
      .needs_body("AddNodeRequest")
      .example(R"({"address": "10.0.0.4:4242"})")
      .returns(200, "Cluster", "The cluster.")
      .fails_with({507}),
    route{"DELETE", "/api/overwatch/cluster/nodes/{name}", needs::admin, remove_node}
      .named("removeNode", "Remove a node")
      .details("Its replicas are removed, and it is rejected until it is added again. A removal that would end the "
               "quorum gets 409. An edge node is removed as by DELETE /edges/{name}.")
      .returns(200, "Cluster", "The cluster.")
      .fails_with({404, 409, 507}),
    route{"POST", "/api/overwatch/cluster/nodes/{name}/drain", needs::admin,
          asks_with_optional_body<fields::node_drain_fields, cluster_response, path_name>}
      .named("drainNode", "Drain a node")
      .details("No new tasks start on the node. Running tasks may finish.")
      .takes(name_parameter())
      .allows_body("DrainNodeRequest")
      .example(R"({"limit": "10m"})")
      .returns(200, "Cluster", "The cluster.")
      .fails_with({404, 507}),
    route{"POST", "/api/overwatch/cluster/nodes/{name}/resume", needs::admin,
          asks<drain_node_request, cluster_response, path_name, false>}
      .named("resumeNode", "Resume a drained node")
      .details("The node starts tasks again.")
      .takes(name_parameter())
      .returns(200, "Cluster", "The cluster.")
      .fails_with({404, 507}),
    route{"POST", "/api/overwatch/cluster/partitions/{number}/transfer", needs::admin, transfer}
      .named("transferLeadership", "Transfer the leadership of a partition")
      .details("The target must be a voter that has caught up. Returns 507 if its disk is nearly full.")
      .takes(in_path("number", "integer", "Partition number.").between(0, 65535))
      .allows_body("TransferLeadershipRequest")
      .example(R"({"node": "b"})")
      .returns(200, "Group", "The partition, while the transfer is in progress.")
      .fails_with({404, 409, 507}),
  };
  return tagged("cluster", std::move(rows));
}

} // namespace overwatch::http
