#include "actors/cluster/membership.hpp"

#include "config/log/log.hpp"

#include <algorithm>
#include <utility>

/// Which nodes there are besides this one.
namespace overwatch {

void membership_state::add_peer(const node_address& entry, source by) {
  if (entry.node == options_.node)
    return;
  auto& x = peer_named(entry.node);
  if (by < x.known_by)
    return;
  x.address = entry.address;
  if (std::exchange(x.known_by, by) == source::none && x.session == 0)
    schedule_dial(entry.node, dial_patience(options_.node, entry.node));
}

// A node that was added names only some of the others perhaps; a peer that is in its cluster knows them.
void membership_state::learn(const hello& theirs) {
  if (theirs.cluster == 0)
    return;
  for (const auto& entry : theirs.roster) {
    auto has_room = peers_.count(entry.node) > 0 || peers_.size() + 1 < max_members + removed_.size();
    if (has_room && told_to_go_.count(entry.node) == 0)
      add_peer(entry, source::peers);
  }
}

std::vector<node_address> membership_state::roster() const {
  std::vector<node_address> result;
  for (const auto& [node, x] : peers_)
    if (x.known_by > source::peers && told_to_go_.count(node) == 0)
      result.push_back({node, x.address});
  return result;
}

void membership_state::change_roster(const node_roster& x) {
  auto before = removed_;
  auto known_before = roster();
  members_[x.partition] = x.members;
  auto known_problems = std::exchange(problems_[x.partition], x.problems);
  for (const auto& [node, problem] : x.problems) {
    if (known_problems[node] == problem)
      continue;
    const auto failed = x.snapshot_failures.find(node);
    const auto is_snapshot = failed != x.snapshot_failures.end();
    log_line(severity::warning, "membership",
             is_snapshot ? "a node cannot receive a Raft snapshot; it retries with pauses" : "a node is behind",
             {{"node", node}, {"partition", x.partition}, {"reason", is_snapshot ? failed->second : problem}});
  }
  if (x.partition == control_partition)
    told_to_go_ = {x.removed.begin(), x.removed.end()};
  removed_ = told_to_go_;
  removed_.erase(options_.node);
  for (const auto& [partition, members] : members_)
    for (const auto& member : members) // without its vote the group may not be able to let it go
      removed_.erase(member);
  for (const auto& entry : x.nodes)
    add_peer(entry, source::state);
  format_ = std::max(format_, x.format);
  if (roster() != known_before)
    ++revision_;
  for (const auto& [node, peer] : peers_) {
    if (removed_.count(node) > 0)
      end_session(node, "the peer was removed from the cluster");
    else if (peer.session != 0 && peer.theirs.format < format_)
      end_session(node, judge(peer.theirs).message); // it came while the others agreed on it
    else if (before.count(node) > 0)
      schedule_dial(node, milliseconds{0});
    if (removed_.count(node) != before.count(node))
      forget(node);
    tell_news(node);
  }
}

// When a node is removed, and when it is added again. Its entry stays, because subscribers hold its link.
void membership_state::forget(const std::string& node) {
  auto& x = peers_.at(node);
  x.theirs = {};
  x.is_expected_away = true;
  x.failures = 0;
  x.since = options_.clock();
  x.problem.clear();
  x.stats = {};
  x.has_removed_this_node = false;
  note_cluster(node, peer_cluster::own);
}

// A node that was down during its removal learns of it only from a refusal.
std::string membership_state::why_removed_node_waits() const {
  if (std::none_of(peers_.begin(), peers_.end(), [](const auto& x) { return x.second.has_removed_this_node; }))
    return {};
  return "an operator: this node was removed from the cluster. Stop it, or run `overwatch cluster add " +
         options_.node + " " + options_.address + "` on a member";
}

} // namespace overwatch
