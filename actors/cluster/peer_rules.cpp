#include "actors/cluster/peer_rules.hpp"

#include "actors/state/values/retry.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

constexpr milliseconds first_redial{100};
constexpr milliseconds last_redial{2'000};
constexpr double redial_jitter = 0.2;
constexpr milliseconds patience{2'000};

std::string in_quotes(const std::string& x) { return "\"" + x + "\""; }

std::string versions_differ(const hello& theirs, const hello_view& view) {
  if (fits(theirs))
    return {};
  auto too_old = theirs.protocol < oldest_protocol ? theirs.node : view.node;
  return in_quotes(theirs.node) + " (Overwatch " + theirs.version + ") supports versions " +
         std::to_string(theirs.oldest) + " to " + std::to_string(theirs.protocol) + " of the cluster protocol, " +
         in_quotes(view.node) + " versions " + std::to_string(oldest_protocol) + " to " +
         std::to_string(protocol_version) + ": " + in_quotes(too_old) +
         " is too old for a rolling upgrade. Stop all servers of the cluster and start them with the newer release, or "
         "upgrade them one release at a time";
}

std::string too_old_for_the_log(const hello& theirs, const hello_view& view) {
  if (theirs.format >= view.format)
    return {};
  return in_quotes(theirs.node) + " (Overwatch " + theirs.version + ") supports data format " +
         std::to_string(theirs.format) + ", but the cluster uses format " + std::to_string(view.format) + ": upgrade " +
         in_quotes(theirs.node) + " so that it can join";
}

std::string same_as_this(const hello& theirs, const hello_view& view) {
  if (theirs.instance == view.instance)
    return in_quotes(theirs.node) + " at " + theirs.address + " and " + in_quotes(view.node) +
           " are the same process: check whether cluster.nodes lists its address twice, or two containers share a MAC "
           "address and process id";
  if (theirs.node == view.node)
    return "two nodes are named " + in_quotes(view.node) + ", one of them at " + theirs.address +
           ": give each a unique node.name";
  if (theirs.member == view.identity.member)
    return in_quotes(theirs.node) + " and " + in_quotes(view.node) +
           " have the same member id: one data directory is a copy "
           "of the other's. Start one of the nodes with an empty data directory";
  return {};
}

using named_contents = std::pair<std::string, std::string>;

// Both nodes show this sentence, so it must not depend on which of them words it.
std::string different_clusters(const named_contents& one, const named_contents& other) {
  const auto holds = [](const named_contents& x) {
    return in_quotes(x.first) + " holds " + (x.second.empty() ? "data that it has not described" : x.second);
  };
  const auto [first, second] = std::minmax(one, other);
  return in_quotes(first.first) + " and " + in_quotes(second.first) + " belong to different clusters (" + holds(first) +
         "; " + holds(second) +
         "): keep the one whose data you want, and restart the other after moving its data directory aside";
}

std::string partitions_differ(const hello& theirs, const hello_view& view) {
  const auto& own = view.identity;
  if (own.settled() && theirs.cluster == own.cluster && theirs.partitions != own.partitions)
    return in_quotes(theirs.node) + " has " + std::to_string(theirs.partitions) + " partitions, " +
           in_quotes(view.node) + " " + std::to_string(own.partitions) +
           ", in the same cluster: one of their data directories is corrupt";
  return {};
}

std::string same_as_another(const hello& theirs, const hello_view& view) {
  for (const auto& peer : view.up) {
    if (peer.node == theirs.node && peer.instance != theirs.instance)
      return "two nodes are named " + in_quotes(theirs.node) + ", at " + peer.address + " and " + theirs.address +
             ": give each a unique node.name";
    if (peer.node != theirs.node && (peer.instance == theirs.instance || peer.member == theirs.member))
      return in_quotes(theirs.node) + " and " + in_quotes(peer.node) +
             " have the same identity: one data directory is a copy "
             "of the other's. Start one of the nodes with an empty data directory";
  }
  return {};
}

} // namespace

failure why_refused(const hello& theirs, const hello_view& view) {
  for (auto* rule : {versions_differ, too_old_for_the_log, same_as_this, partitions_differ})
    if (auto reason = rule(theirs, view); !reason.empty())
      return {ec::conflict, {}, std::move(reason)};
  const auto both_are_members = view.identity.settled() && theirs.cluster != 0;
  if (both_are_members && theirs.cluster != view.identity.cluster)
    return {ec::conflict, refused_cluster,
            different_clusters({theirs.node, theirs.contents}, {view.node, view.contents})};
  const auto add = "run `overwatch cluster add " + theirs.node + " " + theirs.address + "`";
  if (view.removed)
    return {ec::conflict, refused_name,
            in_quotes(theirs.node) + " was removed from the cluster: " + add + " to add it again"};
  // One of its cluster was let in by somebody; this node may be behind, and need just that one to be told so.
  auto reason = view.known || both_are_members ? same_as_another(theirs, view)
                                               : in_quotes(theirs.node) + " is not in cluster.nodes of " +
                                                   in_quotes(view.node) + " and has not been added: " + add;
  return {reason.empty() ? ec::none : ec::conflict, {}, std::move(reason)};
}

milliseconds dial_patience(const std::string& own, const std::string& peer) {
  return own < peer ? milliseconds{0} : patience;
}

milliseconds redial_delay(uint32_t failures, double random) {
  retry_policy policy;
  policy.backoff = backoff_kind::exponential;
  policy.base = first_redial;
  policy.max = last_redial;
  policy.jitter = redial_jitter;
  return backoff_delay(policy, failures, random);
}

} // namespace overwatch
