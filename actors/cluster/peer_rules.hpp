#pragma once

#include "actors/cluster/identity.hpp"
#include "actors/interfaces/wire.hpp"
#include "messages/error_code.hpp"

namespace overwatch {

/// What decides whether a node that says hello may belong.
struct hello_view {
  std::string node; ///< the own name (likewise below)
  std::string instance;
  node_identity identity;
  std::string contents;                   ///< see `hello::contents`
  bool known = false;                     ///< its name is in cluster.nodes, or was added by a command
  bool removed = false;                   ///< its name was removed from the cluster
  uint32_t format = oldest_served_format; ///< that is in force in the cluster
  struct peer {
    std::string node;
    std::string instance;
    std::string address;
    member_id member = 0;
  };
  std::vector<peer> up;
};

/// The `field` of a refusal that a node acts on. It points to the member of the `hello` that is at fault.
inline constexpr const char* refused_cluster = "/cluster"; ///< the nodes belong to different clusters
inline constexpr const char* refused_name = "/node";       ///< the node was removed

/// Why that node is refused, in a sentence for both sides; no failure: it is welcome.
failure why_refused(const hello& theirs, const hello_view& view);

/// How long a node leaves the dialling to its peer: two that dial each other at once would get in each other's way.
/// The name that sorts first dials; the other one only when it heard nothing for so long.
milliseconds dial_patience(const std::string& own, const std::string& peer);

/// The time before the next dial after so many failed ones: 100 ms to 2 s. `random` is in [0, 1).
milliseconds redial_delay(uint32_t failures, double random);

} // namespace overwatch
