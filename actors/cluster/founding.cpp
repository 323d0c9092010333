#include "actors/cluster/founding.hpp"

#include "config/text/strings.hpp"

#include <algorithm>

namespace overwatch {

namespace {

founding_decision wait_for(std::string reason) {
  founding_decision x;
  x.waiting_for = std::move(reason);
  return x;
}

founding_decision join_unless_replaced(const founding_view& view, const founding_view::peer& member) {
  if (!view.unchecked.empty())
    return wait_for(strings::join(view.unchecked, ", ") +
                    ": a new node first checks cluster.nodes for another cluster");
  const auto is_counted_on = [&](const std::string& name) {
    const auto is_it = [&](const auto& peer) { return peer.node == name; };
    return name != view.node && std::none_of(view.up.begin(), view.up.end(), is_it) &&
           std::count(member.roster.begin(), member.roster.end(), name) > 0;
  };
  const auto away = std::count_if(view.nodes.begin(), view.nodes.end(), is_counted_on);
  const auto members = std::count_if(view.up.begin(), view.up.end(), [](const auto& x) { return x.cluster != 0; });
  if (away >= members && is_counted_on(view.nodes.front()))
    return wait_for(view.nodes.front() +
                    ", the first entry of cluster.nodes: it may have been restored as a new cluster, and too few other "
                    "members are up. Start " +
                    view.nodes.front() + ", or take it out of cluster.nodes");
  return {founding_decision::kind::join, member.cluster, member.partitions, {}};
}

} // namespace

founding_decision decide_founding(const founding_view& view) {
  using kind = founding_decision::kind;
  const founding_view::peer* member = nullptr;
  for (const auto& peer : view.up) {
    if (peer.cluster == 0)
      continue;
    if (member && member->cluster != peer.cluster)
      return wait_for(member->node + " and " + peer.node +
                      " to be in the same cluster: they belong to different clusters, so this node cannot join either. "
                      "Stop the one whose data you do not want");
    member = &peer;
  }
  if (member)
    return join_unless_replaced(view, *member);
  if (view.nodes.empty())
    return {kind::found, 0, 0, {}};
  if (view.nodes.front() != view.node)
    return wait_for(
      view.nodes.front() +
      ", the first entry of cluster.nodes, to bootstrap the cluster, or for any member of an existing cluster");
  std::vector<std::string> missing;
  for (const auto& name : view.nodes) {
    auto is_up = [&](const auto& peer) { return peer.node == name; };
    if (name != view.node && std::none_of(view.up.begin(), view.up.end(), is_up))
      missing.push_back(name);
  }
  if (missing.empty())
    return {kind::found, 0, 0, {}};
  return wait_for(
    strings::join(missing, ", ") +
    ": this node is the first entry of cluster.nodes, and bootstraps the cluster only when all nodes are up");
}

} // namespace overwatch
