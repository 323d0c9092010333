#include "actors/cluster/membership.hpp"

#include "config/text/strings.hpp"

#include <utility>

/// A restored node and the nodes that it replaces may share a load balancer, so they must never be ready together.
namespace overwatch {

namespace {

// One dial can fail although the peer is running.
constexpr uint32_t dials_until_gone = 3;

} // namespace

void membership_state::note_cluster(const std::string& node, peer_cluster found) {
  const auto i = peers_.find(node);
  if (i == peers_.end())
    return;
  auto& dials = i->second.foreign_for_dials;
  if (found == peer_cluster::other)
    dials = dials_until_gone;
  else
    dials = found == peer_cluster::unknown && dials.value_or(0) > 0 ? *dials - 1 : 0;
  if (auto reason = why_restored_node_waits(); identity_.settled() && std::exchange(waiting_for_, reason) != reason)
    self_->send(listener_, identity_report{identity_, std::move(reason)});
}

std::string membership_state::why_restored_node_waits() const {
  if (!identity_.restored)
    return {};
  std::vector<std::string> foreign;
  std::vector<std::string> unchecked;
  for (const auto& [node, x] : peers_) {
    if (x.known_by != source::configuration || removed_.contains(node))
      continue;
    if (!x.foreign_for_dials)
      unchecked.push_back(node);
    else if (*x.foreign_for_dials > 0)
      foreign.push_back(node);
  }
  if (!foreign.empty())
    return strings::join(foreign, ", ") +
           " to leave another cluster: this node was restored from a backup, and clients must not reach both "
           "clusters. Stop all of those nodes and then start them with empty data directories, or take them out of "
           "cluster.nodes";
  if (!unchecked.empty())
    return strings::join(unchecked, ", ") + ": a restored node first checks cluster.nodes for another cluster";
  return {};
}

} // namespace overwatch
