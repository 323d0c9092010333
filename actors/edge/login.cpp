#include "actors/edge/login.hpp"

#include "actors/edge/clone_detection.hpp"
#include "config/settings/cluster_nodes.hpp"

#include <algorithm>
#include <array>

namespace overwatch {

namespace {

constexpr size_t max_version_bytes = 64;

template <class T>
void set_versioned(std::map<std::string, edge_registry::versioned<T>>& all, const std::string& name,
                   const std::string* value, uint64_t version) {
  T decoded;
  if (value == nullptr || !decode(*value, decoded))
    all.erase(name);
  else if (auto& known = all[name]; known.version <= version)
    known = {std::move(decoded), version};
}

std::string secret_of(const edge_node_document& node, uint64_t generation, const edge_crypto& crypto) {
  return crypto.digest(node.key + '/' + std::to_string(generation));
}

// Later generations than the stored one count too, so that nodes still log in after a restore of the cluster. Digests
// are compared, so the time of the comparison reveals nothing about a secret.
std::optional<uint64_t> generation_of(const edge_node_document& node, const edge_credential& x,
                                      const edge_crypto& crypto) {
  auto hash = crypto.digest(x.secret);
  if (node.generation == 0 && hash == node.first_hash)
    return 0;
  if (x.generation > 0 && x.generation >= node.generation &&
      hash == crypto.digest(secret_of(node, x.generation, crypto)))
    return x.generation;
  return std::nullopt;
}

login_step refuse_login(std::string why) { return {{ec::invalid, {}, std::move(why)}, {}, {}, {}}; }

login_step refuse_credential() {
  return refuse_login("the cluster does not accept this node's credential, probably because the node was removed; "
                      "start it with a new --join-file");
}

// Another device took the name while this one was offline, so two machines claim it. The record raises the alert.
login_step refuse_displaced(const edge_registry::versioned<edge_node_document>& holder, timestamp now) {
  auto node = holder.value;
  if (note_refused_rival(node.record, now))
    return {{}, {edge_document_name(edge_node_prefix, node.record.node), encode(node), holder.version}, {}, {}};
  return refuse_login("another machine has taken the name " + node.record.node +
                      ". Delete node.edge in this one's data directory, and let it join under another name");
}

login_step admit(edge_node_document node, uint64_t version, uint64_t generation, const edge_hello& hello,
                 const std::string& server, timestamp now, const edge_crypto& crypto) {
  const auto verdict = check_rivals(node, hello, now);
  if (verdict == rival_verdict::refuse)
    return refuse_login(
      "another machine is connected with the credential of " + node.record.node +
      ". If this one is the copy, delete node.edge in its data directory, and let it join with a new token");
  if (verdict == rival_verdict::record)
    return {{}, {edge_document_name(edge_node_prefix, node.record.node), encode(node), version}, {}, {}};
  if (std::exchange(node.generation, generation) != generation)
    node.renewed_at = now;
  ++node.epoch;
  auto& record = node.record;
  record.version = hello.version.substr(0, max_version_bytes);
  record.server = server;
  record.online = true;
  record.since = now;
  record.clock_offset = std::chrono::duration_cast<milliseconds>(plausible_time(hello.clock) - now);
  record.dropped = hello.dropped;
  login_step step{{}, {edge_document_name(edge_node_prefix, record.node), encode(node), version}, node, {}};
  if (generation == 0 || now - node.renewed_at >= credential_lifetime)
    step.renewed = {secret_of(node, generation + 1, crypto), generation + 1};
  return step;
}

// The device inherits the terms of the old node, so the token must have admitted that node, or grant as much itself.
bool may_replace(const edge_token_document& token, bool has_used, const edge_terms& old) {
  return token.fleet && (has_used || (old.labels == token.terms.labels && (token.terms.any_work || !old.any_work)));
}

login_step join(const edge_registry& known, const edge_hello& hello, const std::string& server, timestamp now,
                const edge_crypto& crypto) {
  auto first_hash = crypto.digest(hello.credential.secret);
  for (const auto& [name, node] : known.nodes) // it has joined, and the welcome with its name was lost
    if (node.value.generation == 0 && node.value.first_hash == first_hash)
      return admit(node.value, node.version, 0, hello, server, now, crypto);
  auto found = known.tokens.find(crypto.digest(hello.token));
  if (found == known.tokens.end() || found->second.value.expires_at <= now)
    return hello.rejoins
             ? refuse_credential()
             : refuse_login("the join token has expired or is unknown; create one with `overwatch cluster join-token`");
  auto token = found->second.value;
  const auto& name = token.node.empty() ? hello.node : token.node;
  if (!is_node_name(name))
    return refuse_login('"' + name.substr(0, max_node_name) +
                        "\" is not a valid node name: set --name to 1 to 64 letters, digits, '-', '_' or '.'");
  const auto mark = token.fleet ? name : token_mark(first_hash);
  const auto has_used = std::count(token.used_by.begin(), token.used_by.end(), mark) > 0;
  if (!has_used && !token.fleet && token.used_by.size() >= token.uses)
    return refuse_login("the join token is used up; create one for several nodes with `overwatch cluster join-token "
                        "--uses N`");
  const auto old = known.nodes.find(name);
  const auto replaces = old != known.nodes.end();
  if (known.servers.contains(name) || (replaces && !may_replace(token, has_used, old->second.value.record.terms)))
    return refuse_login("the node name " + name +
                        " is taken: choose another with --name, or remove the old node with " +
                        "`overwatch cluster remove " + name + '`');
  // A replacement continues the count of logins, so only a device that is ahead of a restored cluster has a higher one.
  if (replaces && hello.rejoins && hello.epoch <= old->second.value.epoch)
    return refuse_displaced(old->second, now);
  if (replaces && old->second.value.record.online) {
    auto step = refuse_login(
      "the node " + name + " is online: this device takes its name once it is offline, or choose another with --name");
    step.refusal.code = ec::unavailable; // the device keeps trying
    return step;
  }
  if (!replaces && known.nodes.size() >= max_edge_nodes)
    return refuse_login("the cluster has " + std::to_string(max_edge_nodes) + " edge nodes, which is the limit");
  if (!has_used) {
    token.used_by.push_back(mark);
    login_step step;
    step.put = {edge_document_name(edge_token_prefix, found->first), encode(token), found->second.version};
    return step;
  }
  edge_node_document node;
  node.record.node = name;
  node.record.terms = replaces ? old->second.value.record.terms : token.terms;
  node.epoch = replaces ? old->second.value.epoch : 0;
  node.record.joined_at = now;
  node.first_hash = first_hash;
  node.key = crypto.random();
  return admit(std::move(node), replaces ? old->second.version : 0, 0, hello, server, now, crypto);
}

} // namespace

void edge_registry::set(const std::string& name, const std::string* value, uint64_t version) {
  if (auto node = setting_suffix(name, edge_node_prefix)) {
    set_versioned(nodes, *node, value, version);
  } else if (auto hash = setting_suffix(name, edge_token_prefix)) {
    set_versioned(tokens, *hash, value, version);
  } else if (auto server = setting_suffix(name, edge_server_prefix)) {
    if (value != nullptr)
      servers[*server] = *value;
    else
      servers.erase(*server);
  } else if (edge_certificate x; name == edge_certificate_name && value != nullptr && decode(*value, x)) {
    certificate = std::move(x);
  }
}

login_step plan_login(const edge_registry& known, const edge_hello& hello, const std::string& server, timestamp now,
                      const edge_crypto& crypto) {
  if (std::ranges::any_of(std::array{"0.2.", "0.3.", "0.4."},
                          [&](auto release) { return hello.version.starts_with(release); }))
    return refuse_login("this edge node runs a release before Overwatch 0.5.0, which the cluster no longer supports: "
                        "upgrade the node and "
                        "start it on the same data directory, which keeps its credential and its undelivered results");
  if (auto found = known.nodes.find(hello.node); found != known.nodes.end())
    if (auto generation = generation_of(found->second.value, hello.credential, crypto))
      return admit(found->second.value, found->second.version, *generation, hello, server, now, crypto);
  if (!hello.token.empty())
    return join(known, hello, server, now, crypto);
  return refuse_credential();
}

} // namespace overwatch
