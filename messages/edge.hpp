#pragma once

#include "messages/envelope.hpp"
#include "messages/error_code.hpp"
#include "messages/further_fields.hpp"
#include "messages/inspect_std.hpp"
#include "messages/time.hpp"

#include <caf/expected.hpp>

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Edge nodes: machines that run tasks and monitors for a cluster, dial out to it, and hold none of its data.
namespace overwatch {

inline constexpr size_t max_edge_nodes = 10'000;
inline constexpr size_t max_join_tokens = 1'000; ///< that have not expired
inline constexpr size_t max_edge_labels = 64;
inline constexpr std::chrono::seconds max_offline = std::chrono::hours{24 * 365};
inline constexpr std::chrono::seconds max_token_lifetime = std::chrono::hours{24 * 365};
inline constexpr std::chrono::seconds max_fleet_token_lifetime = std::chrono::hours{24 * 3'650};

/// In a schedule's task template: each slot runs once on every node that has the labels of its placement.
inline constexpr further_field<bool> on_each_node{70};

/// What an admin decides about an edge node. The node itself has no say in it.
struct edge_terms {
  std::map<std::string, std::string> labels; ///< at most `max_edge_labels`
  std::chrono::seconds offline{600};         ///< 1 s to `max_offline`: how long it may be unreachable
  bool any_work = false;                     ///< it also takes tasks that are not placed on it by name or label
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_terms& x) {
  return f(x.labels, x.offline, x.any_work);
}

struct edge_record {
  std::string node;
  edge_terms terms;
  timestamp joined_at;
  std::string version; ///< of its program, at its last connection
  std::string server;  ///< that it is connected to, or was last
  bool online = false;
  timestamp since;                      ///< when it connected or disconnected
  uint32_t running = 0;                 ///< attempts that the cluster assigned to it; 0 while it is offline
  milliseconds clock_offset{0};         ///< its clock minus the server's, at its last connection
  uint64_t dropped = 0;                 ///< outbox entries that it dropped since it joined, as of its last connection
  std::optional<timestamp> cloned_at{}; ///< when two machines last used its credential in turn
  bool disk_full = false;               ///< it cannot write its store, as of its last report
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_record& x) {
  return in_envelope(f, {2, 1}, x.node, x.terms, x.joined_at, x.version, x.server, x.online, x.since, x.running,
                     x.clock_offset, x.dropped, x.cloned_at, x.disk_full);
}

/// All edge nodes, by name.
struct edges_request {
  static constexpr bool only_reads = true;
  std::string node; ///< only this one, or `not_found`; empty: all
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edges_request& x) {
  return in_envelope(f, {}, x.node);
}

struct edges_reply {
  std::vector<edge_record> nodes;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edges_reply& x) {
  return in_envelope(f, {}, x.nodes);
}

/// Lets nodes join that know a secret. Fails with `conflict` while no server listens for edge nodes.
struct create_join_token_request {
  std::string hash;                     ///< SHA-256 of the secret, as 64 lowercase hexadecimal digits
  edge_terms terms;                     ///< of the nodes that join with it
  std::string node;                     ///< the name that the node gets; empty: it brings its own
  uint32_t uses = 1;                    ///< 1 to `max_edge_nodes`
  std::chrono::seconds lifetime{3'600}; ///< 1 s to `max_token_lifetime`, or to `max_fleet_token_lifetime`
  std::string by;
  /// A fleet token ignores `uses`, outlasts the removal of its nodes, and lets a new device take the name of an offline
  /// node that joined with it or has its labels.
  bool fleet = false;
  bool awaits_server = false; ///< the sender listens for edge nodes, so wait until the cluster has recorded that
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, create_join_token_request& x) {
  return in_envelope(f, {2, 1}, x.hash, x.terms, x.node, x.uses, x.lifetime, x.by, x.fleet, x.awaits_server);
}

/// All that a node needs to join.
struct join_token {
  std::string secret;                 ///< letters, digits, `-` and `_`; empty in a reply, because only its hash is sent
  std::string fingerprint;            ///< SHA-256 of the certificate that all servers present, in hexadecimal
  std::vector<std::string> addresses; ///< host:port
  timestamp expires_at;               ///< not in the text form
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, join_token& x) {
  return in_envelope(f, {}, x.secret, x.fingerprint, x.addresses, x.expires_at);
}

/// One word: `owjoin1/SECRET/FINGERPRINT/ADDRESS,ADDRESS`.
std::string to_string(const join_token& x);

/// Finds the token in the text of a file; other words around it are ignored. Fails with `invalid` and the cause.
caf::expected<join_token> parse_join_token(std::string_view text);

/// A join token without its secret.
struct join_token_record {
  std::string id; ///< the first 12 digits of the hash of its secret
  edge_terms terms;
  std::string node;
  bool fleet = false;
  uint32_t uses = 0; ///< in all; 0 for a fleet token
  uint32_t used = 0;
  timestamp expires_at;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, join_token_record& x) {
  return in_envelope(f, {}, x.id, x.terms, x.node, x.fleet, x.uses, x.used, x.expires_at);
}

/// The join tokens that have not expired.
struct join_tokens_request {
  static constexpr bool only_reads = true;
  bool only_fleet = false;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, join_tokens_request& x) {
  return in_envelope(f, {}, x.only_fleet);
}

/// Nodes that have joined with the token stay. Answered with the revoked token, or `not_found`.
struct revoke_join_token_request {
  std::string id;
  std::string by;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, revoke_join_token_request& x) {
  return in_envelope(f, {}, x.id, x.by);
}

struct join_tokens_reply {
  std::vector<join_token_record> tokens;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, join_tokens_reply& x) {
  return in_envelope(f, {}, x.tokens);
}

/// Changes the terms that are set.
struct change_edge_request {
  std::string node;
  std::optional<std::map<std::string, std::string>> labels; ///< replaces all
  std::optional<std::chrono::seconds> offline;
  std::optional<bool> any_work;
  std::string by;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, change_edge_request& x) {
  return in_envelope(f, {}, x.node, x.labels, x.offline, x.any_work, x.by);
}

/// Revokes the credential of a node and disconnects it. Its running attempts are lost. Answers with what it was.
struct remove_edge_request {
  std::string node;
  std::string by;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, remove_edge_request& x) {
  return in_envelope(f, {}, x.node, x.by);
}

} // namespace overwatch
