#pragma once

#include "actors/state/values/setting_suffix.hpp"
#include "messages/edge.hpp"
#include "messages/schedule.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// What the replicated state knows of edge nodes: documents of the kind `edge`, one setting, and the worker name of
/// their attempts.
namespace overwatch {

inline constexpr std::string_view edge_node_prefix = "node/";     ///< its name follows
inline constexpr std::string_view edge_token_prefix = "token/";   ///< the hash of its secret follows
inline constexpr std::string_view edge_server_prefix = "server/"; ///< its name follows; the value is its host:port
inline constexpr std::string_view edge_certificate_name = "certificate";

inline std::string edge_document_name(std::string_view prefix, std::string_view name) {
  return std::string{prefix}.append(name);
}

struct edge_node_document {
  edge_record record;          ///< `online`: no server has recorded a disconnect since the last login
  uint64_t epoch = 0;          ///< counts logins; a session with a lower one is over
  std::string first_hash;      ///< of the secret that the node chose when it joined, which is generation 0
  std::string key;             ///< from which later credentials are derived
  uint64_t generation = 0;     ///< of the newest credential that the node has used; older ones are refused
  timestamp renewed_at;        ///< when it first used that one
  uint64_t incarnation = 0;    ///< of the process that logged in last; 0: its version sends none
  uint32_t rivalries = 0;      ///< recent logins that look like those of a second machine with the same credential
  timestamp remembers_since{}; ///< see `edge_offer`
};

/// The fields that the record had in 0.2.0. A document can grow only at its end, so its later fields are stored there.
struct first_edge_fields {
  edge_record& record;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, first_edge_fields& fields) {
  auto& x = fields.record;
  return f(x.node, x.terms, x.joined_at, x.version, x.server, x.online, x.since, x.running, x.clock_offset, x.dropped);
}

template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_node_document& x) {
  first_edge_fields first{x.record};
  return f(first, x.epoch, x.first_hash, x.key, x.generation, x.renewed_at, x.incarnation, x.rivalries,
           x.remembers_since, x.record.cloned_at, x.record.disk_full);
}

struct edge_token_document {
  edge_terms terms;
  std::string node;
  uint32_t uses = 0; ///< in all
  timestamp expires_at;
  std::vector<std::string> used_by; ///< see `token_mark`; so that a repeated join counts once
  bool fleet = false;               ///< see `create_join_token_request`; `used_by` then has the names of its nodes
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_token_document& x) {
  return f(x.terms, x.node, x.uses, x.expires_at, x.used_by, x.fleet);
}

/// How `used_by` names the node with this `first_hash`.
inline std::string token_mark(const std::string& first_hash) { return first_hash.substr(0, 16); }

/// The identity that all servers present to edge nodes.
struct edge_certificate {
  std::string pem; ///< certificate and private key
  std::string fingerprint;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_certificate& x) {
  return f(x.pem, x.fingerprint);
}

/// `removed_edge.<node>` = 1 tells every partition not to wait for the node. It is cleared when the name joins again.
inline constexpr std::string_view removed_edge_prefix = "removed_edge.";

inline std::string removed_edge_setting(std::string_view node) { return std::string{removed_edge_prefix}.append(node); }
inline std::optional<std::string> removed_edge(std::string_view setting) {
  return setting_suffix(setting, removed_edge_prefix);
}

/// The worker name of an edge node's attempts, such as `edge/600s`. It carries the offline allowance, so that a new
/// leader knows how long to wait for a node that it has never seen.
std::string edge_worker(std::chrono::seconds offline);

/// Nothing for other workers.
std::optional<std::chrono::seconds> offline_allowance_of(std::string_view worker);

/// Whether the task holds a name that another node could take: an exclusive name other than an adapter's, a concurrency
/// key, or keys in its snapshot scope.
bool holds_cluster_name(const task_spec& x);

/// Whether only the cluster can start the task: it has such a name, gates, dependencies, a rate limit, a unique key or
/// a result cache.
bool needs_cluster(const task_spec& x);

/// Whether each slot of the schedule runs on this node: by its name, or by its labels with `on_each_node`.
bool targets_node(const schedule_definition& x, const std::string& node,
                  const std::map<std::string, std::string>& labels);

/// Whether this edge node starts the schedule's tasks itself, online or not. The cluster then starts none for it.
inline bool fires_on_edge(const schedule_definition& x, const std::string& node,
                          const std::map<std::string, std::string>& labels) {
  return targets_node(x, node, labels) && !needs_cluster(*x.task.spec);
}

} // namespace overwatch
