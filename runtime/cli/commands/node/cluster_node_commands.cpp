#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"
#include "runtime/cli/commands/node/drain_wait.hpp"

#include "runtime/cli/render/field_text.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/cli/views/edge_view.hpp"
#include "runtime/cli/views/member_lag.hpp"
#include "config/text/json.hpp"

#include <boost/json.hpp>
#include <algorithm>
#include <memory>
#include <ostream>

/// `overwatch cluster status|add|remove|transfer|drain|resume`
namespace overwatch::cli {

namespace {

namespace json = boost::json;

struct node_options {
  std::string node;
  std::string address;
  std::string limit;
  unsigned partition = 0;
  bool wait = false;
};

std::string node_path(const std::string& node) { return "/cluster/nodes/" + percent_encode(node); }

table::cell node_state_of(const json::value& node) {
  if (text_of(node, "status") != "up")
    return {"down", colour::red};
  return is_true(node, "draining") ? table::cell{"draining", colour::yellow} : table::cell{"up", colour::green};
}

void print_nodes(const command_context& context, const json::value& cluster) {
  table nodes{{{"NODE", false, true},
               {"STATE", false, true},
               {"SINCE", false, true, 4},
               {"ADDRESS", false, true},
               {"VERSION", false, true, 3},
               {"ROUND TRIP", true, true, 2},
               {"CLOCK", true, true, 1},
               {"PROBLEM"}}};
  for (const auto& node : list_of(cluster, "nodes")) {
    const auto is_self = text_of(node, "name") == text_of(cluster, "node");
    auto milliseconds = [&](std::string_view field) {
      const auto x = number_of(node, field);
      return is_self || !x || text_of(node, "status") != "up" ? std::string{} : format_duration(*x / 1000);
    };
    auto version = text_of(node, "version");
    if (!version.empty())
      version += " (protocol " + text_of(node, "protocol") + ", format " + text_of(node, "format") + ")";
    nodes.add({text_of(node, "name") + (is_self ? " *" : ""), node_state_of(node), short_time(text_of(node, "since")),
               text_of(node, "address"), version, milliseconds("round_trip_ms"), milliseconds("clock_offset_ms"),
               text_of(node, "problem")});
  }
  nodes.print(context.console);
  context.console.out << "* the queried node\n";
}

// `a (leader), b, c (learner, 120 behind)`
std::string members_of(const json::value& group) {
  std::string result;
  for (const auto& member : list_of(group, "members")) {
    const auto node = text_of(member, "node");
    std::string note = node == text_of(group, "leader") ? "leader" : "";
    if (text_of(member, "role") == "learner")
      note = "learner";
    if (const auto sent = number_of(member, "snapshot_bytes"))
      note += (note.empty() ? "" : ", ") + ("received " + format_bytes(*sent) + " of a Raft snapshot");
    else if (const auto lag = lag_of(group, member); lag.is_behind)
      note += (note.empty() ? "" : ", ") + (lag.entries > 0 ? format_count(lag.entries) + " behind" : "behind");
    result += (result.empty() ? "" : ", ") + node + (note.empty() ? "" : " (" + note + ")");
  }
  return result;
}

void print_partitions(const command_context& context, const json::value& cluster) {
  table groups{{{"PARTITION", true, true},
                {"LEADER", false, true},
                {"TERM", true, true, 1},
                {"COMMITTED", true, true, 2},
                {"APPLIED HERE", true, true, 3},
                {"REPLICAS"}}};
  for (const auto& group : list_of(cluster, "partitions")) {
    auto leader = text_of(group, "leader");
    const auto is_lost = leader.empty() && !is_receiving_state(cluster);
    if (leader.empty())
      leader = is_lost ? "none since " + short_time(text_of(group, "leaderless_since")) : "not known yet";
    groups.add({text_of(group, "partition"),
                {leader, is_lost ? colour::red : colour::plain},
                text_of(group, "term"),
                text_of(group, "commit_index"),
                text_of(group, "applied_index"),
                members_of(group)});
  }
  groups.print(context.console);
  for (const auto& group : list_of(cluster, "partitions"))
    if (const auto progress = snapshot_progress_of(group); !progress.empty())
      context.console.out << "partition " << text_of(group, "partition") << " is " << printable(progress)
                          << (is_receiving_state(cluster) ? "" : ", but the transfer has stalled") << '\n';
  if (const auto indexing = joined_field(cluster, "indexing"); !indexing.empty())
    context.console.out << "this node is " << printable(indexing) << '\n';
  if (const auto note = note_on_unknown_lag(cluster); !note.empty())
    context.console.out << printable(note) << '\n';
}

void print_cluster(const command_context& context, const json::value& cluster) {
  const auto waits = text_of(cluster, "waiting_for");
  if (!waits.empty())
    context.console.out << (text_of(cluster, "cluster_id").empty() ? "this node has not joined a cluster yet: "
                                                                   : "this node is not ready and is waiting for ")
                        << waits << "\n\n";
  print_nodes(context, cluster);
  context.console.out << '\n';
  print_partitions(context, cluster);
  if (const auto removed = joined_field(cluster, "removed"); !removed.empty())
    context.console.out << "\nremoved, and rejected until added again: " << removed << '\n';
}

// Only the leader knows the edge nodes, and the status must not wait for one. Status 0: no response.
rest_reply ask_for_edges(const command_context& context, const json::value& cluster) {
  constexpr milliseconds edge_timeout{3'000};
  const auto& partitions = list_of(cluster, "partitions");
  if (partitions.empty() || text_of(partitions.front(), "leader").empty())
    return {};
  try {
    return context.client(edge_timeout).send("GET", "/edges");
  } catch (const command_failure&) {
    return {};
  }
}

exit_code show(const command_context& context, bool all_edges) {
  constexpr long older_release = 404;
  auto cluster = content_of(context.client().request("GET", "/cluster"));
  const auto reply = ask_for_edges(context, cluster);
  if (reply.good() && cluster.is_object()) {
    const auto content = content_of(reply);
    cluster.get_object()["edges"] = list_of(content, "edges");
  }
  if (context.options.json) {
    context.print_raw(json_of(cluster));
    return exit_code::good;
  }
  print_cluster(context, cluster);
  if (const auto& edges = list_of(cluster, "edges"); !edges.empty()) {
    context.console.out << '\n';
    print_edges(context.console, edges, all_edges);
  } else if (!reply.good() && reply.status != older_release) {
    context.console.out << "\nedge nodes: unknown until a leader of this version responds\n";
  }
  return exit_code::good;
}

// For the changes that also apply to an edge node, which the response does not list.
exit_code change_node(const command_context& context, const char* method, const std::string& node, const char* action,
                      const std::string& body, const char* done) {
  const auto reply = context.client().request(method, node_path(node) + action, body);
  return answer(context, reply, [&](const json::value& cluster) {
    auto servers = texts_of(list_of(cluster, "nodes"), "name");
    for (const auto& removed : list_of(cluster, "removed"))
      servers.push_back(text_of(removed));
    if (std::find(servers.begin(), servers.end(), node) != servers.end())
      print_cluster(context, cluster);
    else
      context.console.out << printable(node) << "  " << done << '\n';
  });
}

exit_code add_server(const command_context& context, const node_options& x) {
  const auto reply = context.client().request("PUT", node_path(x.node), json_of(json::object{{"address", x.address}}));
  return answer(context, reply, [&](const json::value& cluster) { print_cluster(context, cluster); });
}

exit_code transfer(const command_context& context, const node_options& x) {
  const auto body = x.node.empty() ? std::string{} : json_of(json::object{{"node", x.node}});
  const auto path = "/cluster/partitions/" + std::to_string(x.partition) + "/transfer";
  const auto reply = context.client().request("POST", path, body);
  return answer(context, reply, [&](const json::value&) {
    context.console.out << "transferring the leadership of partition " << x.partition << " to "
                        << (x.node.empty() ? "another node" : x.node)
                        << "; `overwatch cluster status` shows the result\n";
  });
}

CLI::App* add_node_command(CLI::App* group, const std::string& name, const std::string& description, node_options& x) {
  auto* command = group->add_subcommand(name, description);
  command->add_option("NODE", x.node, "Node name")->required()->type_name("NODE");
  return command;
}

} // namespace

void add_cluster_node_commands(CLI::App* group, command_context& context) {
  auto* status = group->add_subcommand("status", "Show the nodes and leaders, as seen by the queried node");
  auto all_edges = std::make_shared<bool>(false);
  status->add_flag("--all", *all_edges, "List all edge nodes; of more than 20, the default is those with a problem");
  status->footer("Example:\n  overwatch cluster status");
  runs(status, context, [&context, all_edges] { return show(context, *all_edges); });

  auto x = std::make_shared<node_options>();
  auto* add = add_node_command(group, "add", "Add a node, or readmit a removed one", *x);
  add->add_option("ADDRESS", x->address, "The node's caf.address and caf.port, as host:port")
    ->required()
    ->type_name("ADDRESS");
  add->footer("Start the new node with cluster.nodes listing itself and at least one current member.\n"
              "Example:\n"
              "  overwatch cluster add d 10.0.0.4:4242");
  runs(add, context, [&context, x] { return add_server(context, *x); });
  auto* remove =
    add_node_command(group, "remove", "Remove a server or edge node; it is rejected until it is added again", *x);
  remove->footer("Example:\n  overwatch cluster remove c");
  runs(remove, context, [&context, x] { return change_node(context, "DELETE", x->node, "", "", "removed"); });
  auto* drain = add_node_command(group, "drain", "Move a node's work to other nodes", *x);
  drain->add_option("--limit", x->limit, "Requeue tasks that are still running after this time [no limit]")
    ->type_name("DURATION");
  drain->add_flag("--wait", x->wait, "Return when the node can be stopped without interrupting a task");
  drain->footer("Example:\n  overwatch cluster drain c --wait --limit 10m");
  runs(drain, context, [&context, x] {
    const auto body = x->limit.empty() ? std::string{} : json_of(json::object{{"limit", x->limit}});
    const auto result = change_node(context, "POST", x->node, "/drain", body, "draining");
    if (x->wait)
      wait_until_drained(context, x->node);
    report_stop_safety(context, x->node, x->wait);
    return result;
  });
  auto* resume = add_node_command(group, "resume", "Let a drained node start tasks again", *x);
  resume->footer("Example:\n  overwatch cluster resume c");
  runs(resume, context, [&context, x] { return change_node(context, "POST", x->node, "/resume", "", "resumed"); });
  auto* hand = group->add_subcommand("transfer", "Transfer the leadership of a partition to another node");
  hand->add_option("NODE", x->node, "New leader [any node that has caught up]")->type_name("NODE");
  hand->add_option("--partition", x->partition, "Partition number")
    ->capture_default_str()
    ->check(CLI::Range(0U, 65'535U));
  hand->footer("Example:\n  overwatch cluster transfer b");
  runs(hand, context, [&context, x] { return transfer(context, *x); });
}

} // namespace overwatch::cli
