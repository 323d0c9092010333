#pragma once

#include "actors/edge/effects.hpp"

#include <string>
#include <vector>

namespace overwatch {

inline constexpr const char* edge_identity_value = "identity";
inline constexpr const char* edge_charter_value = "charter";
inline constexpr const char* edge_standing_value = "standing";

/// Who an edge node is, and how it finds its cluster.
struct edge_identity {
  std::string node;
  edge_credential credential;
  std::string fingerprint;
  std::vector<std::string> addresses; ///< of its newest token
  std::string token;                  ///< the secret of that one
  bool offers_token = true;           ///< no server has admitted the node since it got that token
  bool joined = false;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_identity& x) {
  return f(x.node, x.credential, x.fingerprint, x.addresses, x.token, x.offers_token, x.joined);
}

/// What an edge node knows from its newest login.
struct edge_standing {
  uint64_t epoch = 0;   ///< of the newest welcome
  bool refused = false; ///< the cluster has refused its credential since then, so its own work waits
  std::string boot;     ///< of the machine at the welcome
  milliseconds skew{0}; ///< the cluster's clock minus the uptime of that boot
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_standing& x) {
  return f(x.epoch, x.refused, x.boot, x.skew);
}

/// The stored identity, brought up to date with `token`. `name` counts until the node has joined, and `secret` for a
/// node without an identity. Fails with `invalid` without both, or if the token is for another cluster.
caf::expected<edge_identity> open_edge_identity(const edge_values& stored, const std::optional<join_token>& token,
                                                const std::string& name, const std::string& secret);

} // namespace overwatch
