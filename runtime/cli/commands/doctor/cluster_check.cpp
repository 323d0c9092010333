#include "config/text/strings.hpp"
#include "runtime/cli/commands/doctor/checks.hpp"
#include "runtime/cli/render/field_text.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/cli/views/member_lag.hpp"

#include <set>

/// Who is up, who leads, who is behind, and in which versions.
namespace overwatch::cli::doctor {

namespace {

namespace json = boost::json;

void judge_nodes(const json::value& cluster, report& out) {
  std::set<std::string> versions;
  for (const auto& node : list_of(cluster, "nodes")) {
    const auto name = text_of(node, "name");
    const auto problem = text_of(node, "problem");
    if (text_of(node, "status") != "up") {
      out.fail(name + " has been down since " + short_time(text_of(node, "since")) +
               (problem.empty() ? "" : " (" + problem + ")") +
               ": start it, or check its link to this node; if it is gone for good, remove it with `overwatch cluster "
               "remove " +
               name + "`");
      continue;
    }
    if (!problem.empty())
      out.warn(name + ": " + problem);
    if (is_true(node, "draining"))
      out.note(name + " is drained and starts no tasks: run `overwatch cluster resume " + name + "` to undo that");
    if (const auto version = text_of(node, "version"); !version.empty())
      versions.insert(version);
  }
  const auto all = strings::join(versions, ", ");
  if (versions.size() > 1)
    out.warn("the nodes run different versions (" + all + "): upgrade all to the newest");
}

// A new, removed or restored node is apart from its peers, which may be healthy. It must not advise changing them.
void explain_wait(const json::value& cluster, report& out) {
  out.fail((text_of(cluster, "cluster_id").empty() ? "this node has not joined a cluster yet and is waiting for "
                                                   : "this node is not ready and is waiting for ") +
           text_of(cluster, "waiting_for"));
  for (const auto& node : list_of(cluster, "nodes"))
    if (const auto problem = text_of(node, "problem"); !problem.empty())
      out.warn(text_of(node, "name") + ": " + problem);
}

void judge_group(const json::value& group, bool is_receiving, report& out) {
  const auto partition = "partition " + text_of(group, "partition");
  if (const auto progress = snapshot_progress_of(group); !progress.empty()) {
    if (is_receiving)
      out.warn(partition + " is " + progress + ". No action is needed while that grows");
    else
      out.fail(partition + " is " + progress + ", but the transfer has stalled: check the network and both disks");
    return;
  }
  if (text_of(group, "leader").empty() && is_receiving) {
    out.warn(partition + " waits for its Raft snapshot. No action is needed");
    return;
  }
  if (text_of(group, "leader").empty()) {
    out.fail("no leader for " + partition + " since " + short_time(text_of(group, "leaderless_since")) +
             ", so its tasks cannot progress: a quorum (more than half of its nodes) must be up and connected"
             ". If most of their disks are lost for good, create a new cluster from a survivor with `overwatch store "
             "recover`");
    return;
  }
  for (const auto& member : list_of(group, "members"))
    if (const auto sent = number_of(member, "snapshot_bytes"))
      out.warn(text_of(member, "node") + " is receiving " + partition + " as a Raft snapshot: " + format_bytes(*sent) +
               " so far. No action is needed while that grows");
    else if (const auto lag = lag_of(group, member); lag.is_behind)
      out.warn(text_of(member, "node") + " is " +
               (lag.entries > 0 ? format_count(lag.entries) + " Raft log entries " : "") + "behind in " + partition +
               ": it catches up automatically; if the lag grows, check its disk and network");
}

void check_overdue_edges(const json::value& edges, report& out) {
  constexpr size_t max_named = 5;
  size_t count = 0;
  std::string names;
  for (const auto& edge : list_of(edges, "edges"))
    if (text_of(edge, "status") == "overdue" && ++count <= max_named)
      names += (names.empty() ? "" : ", ") + text_of(edge, "name");
  if (count > max_named)
    names += " and " + format_count(count - max_named) + " more";
  if (count > 0)
    out.warn(
      "edge nodes are offline for longer than allowed (" + names +
      "): check their power and network; remove one with `overwatch cluster remove NAME` if it is gone for good");
}

} // namespace

void check_cluster(const subject& x, report& out) {
  const auto& cluster = x.answers.at("/cluster");
  if (cluster.is_null())
    return;
  if (!text_of(cluster, "waiting_for").empty())
    return explain_wait(cluster, out);
  judge_nodes(cluster, out);
  for (const auto& group : list_of(cluster, "partitions"))
    judge_group(group, is_receiving_state(cluster), out);
  if (const auto indexing = joined_field(cluster, "indexing"); !indexing.empty())
    out.note("this node is " + indexing + ". Until that is done, lists can be slower, or tasks with a lock can wait");
  if (const auto note = note_on_unknown_lag(cluster); !note.empty())
    out.note(note);
  check_overdue_edges(x.answers.at("/edges"), out);
  const auto nodes = list_of(cluster, "nodes").size();
  if (out.is_well())
    out.good(nodes < 2 ? "single node; it leads all partitions"
                       : "all " + format_count(nodes) + " nodes are up, and all partitions have a leader");
}

} // namespace overwatch::cli::doctor
