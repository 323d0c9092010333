#include "actors/automation/node_records.hpp"

#include "actors/state/documents/edge_incarnation.hpp"
#include "actors/state/documents/server_document.hpp"
#include "messages/codec.hpp"

#include <utility>

namespace overwatch {

void node_records::set(const std::string& name, const std::string* value) {
  if (const auto edge = setting_suffix(name, edge_node_prefix)) {
    edges_.erase(*edge);
    if (edge_node_document x; value != nullptr && decode(*value, x)) {
      auto& node = edges_[*edge];
      node.is_edge = true;
      node.labels = std::move(x.record.terms.labels);
      node.expected = x.record.online;
      node.incarnation = incarnation_of(x);
      node.version = std::move(x.record.version);
    }
  } else if (const auto server = setting_suffix(name, server_document_prefix)) {
    servers_.erase(*server);
    if (server_document x; value != nullptr && decode(*value, x)) {
      auto& node = servers_[*server];
      node.labels = std::move(x.labels);
      node.incarnation = static_cast<uint64_t>(x.started_at.time_since_epoch().count());
      node.version = std::move(x.version);
      node.instance = std::move(x.instance);
      node.started_at = x.started_at;
    }
  }
}

const node_record* node_records::find_edge(const std::string& node) const {
  const auto found = edges_.find(node);
  return found == edges_.end() ? nullptr : &found->second;
}

std::map<std::string, node_record> node_records::all(const std::vector<std::string>& servers,
                                                     const std::vector<node_resources>& reports) const {
  auto result = edges_;
  for (const auto& name : servers) {
    const auto stored = servers_.find(name);
    if (const auto [node, is_new] = result.emplace(name, stored == servers_.end() ? node_record{} : stored->second);
        is_new)
      node->second.expected = true;
  }
  for (const auto& x : reports) {
    const auto found = result.find(x.node);
    if (found == result.end())
      continue;
    auto& node = found->second;
    node.present = x.present;
    node.draining = x.draining;
    // A server reports new labels before it stores them. A setting alone also lists a node, without its capacity.
    if (!node.is_edge && (node.labels ? x.present && x.cpus > 0 : x.present || x.cpus > 0))
      node.labels = x.labels;
  }
  return result;
}

} // namespace overwatch
