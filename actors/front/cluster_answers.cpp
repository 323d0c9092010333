#include "actors/front/cluster_answers.hpp"

#include "actors/front/gateway_requests.hpp"
#include "actors/state/documents/drain_setting.hpp"
#include "actors/state/documents/edge_documents.hpp"
#include "actors/state/documents/node_document.hpp"
#include "config/settings/cluster_nodes.hpp"
#include "messages/codec.hpp"

#include <algorithm>

namespace overwatch {

namespace {

std::string shown(const std::string& x) { return '"' + x.substr(0, max_node_name) + '"'; }

failure no_such_node(const group_status& group, const std::string& node) {
  auto is_it = [&](const auto& member) { return member.node == node; };
  if (std::any_of(group.members.begin(), group.members.end(), is_it))
    return {};
  return {ec::not_found, "/node", "there is no node " + shown(node) + " in this cluster"};
}

documents_request node_documents_request() { return {document_kind::node, {}, {}, max_members}; }

std::vector<std::string> removed_in(const document_page& nodes) {
  std::vector<std::string> names;
  for (const auto& one : nodes.documents)
    if (node_document x; one.value && decode(*one.value, x) && x.removed)
      names.push_back(one.name);
  return names;
}

node_summary summary_of(const peer_status& x) {
  node_summary y;
  y.node = x.node;
  y.address = x.address;
  y.id = x.member;
  y.version = x.version;
  y.protocol = x.protocol;
  y.format = x.format;
  y.up = x.up;
  y.since = x.since;
  y.round_trip = x.round_trip;
  y.clock_offset = x.clock_offset;
  y.problem = x.problem;
  y.is_expected_away = x.is_expected_away;
  return y;
}

} // namespace

void cluster_answers::describe(caf::typed_response_promise<cluster_status> promise) {
  auto result = std::make_shared<cluster_status>();
  auto with_settings = [promise, result](const scheduler_status& x) mutable {
    for (auto& node : result->nodes)
      node.draining = x.settings.count(drain_setting(node.node)) > 0;
    promise.deliver(std::move(*result));
  };
  auto with_documents = [this, promise, result, with_settings](const document_page& page) mutable {
    result->removed = removed_in(page);
    gateway_.ask(gateway_.links.scheduler, scheduler_status_request{}, with_settings, promise);
  };
  auto with_groups = [this, promise, result, with_documents]() mutable {
    std::sort(result->partitions.begin(), result->partitions.end(),
              [](const auto& a, const auto& b) { return a.partition < b.partition; });
    gateway_.ask(gateway_.links.replica, node_documents_request(), with_documents, promise);
  };
  auto with_group = [result, with_groups, count = gateway_.links.replicas.size()](group_status& x) mutable {
    result->partitions.push_back(std::move(x));
    if (result->partitions.size() == count)
      with_groups();
  };
  auto with_peers = [this, promise, result, with_group](const peers_reply& x) mutable {
    result->node = x.node;
    result->cluster = x.cluster;
    result->waiting_for = x.waiting_for;
    node_summary own;
    own.node = x.node;
    own.address = x.address;
    own.id = x.member;
    own.version = x.version;
    own.protocol = protocol_version;
    own.format = format_version;
    own.up = true;
    own.problem = x.problem;
    own.since = gateway_.options.status.started_at;
    result->nodes.push_back(std::move(own));
    for (const auto& peer : x.peers)
      result->nodes.push_back(summary_of(peer));
    std::sort(result->nodes.begin(), result->nodes.end(), [](const auto& a, const auto& b) { return a.node < b.node; });
    if (gateway_.links.replicas.empty())
      promise.deliver(std::move(*result)); // it waits for others
    for (const auto& replica : gateway_.links.replicas)
      gateway_.ask(replica, group_request{}, with_group, promise);
  };
  gateway_.ask(gateway_.links.membership, peers_request{}, with_peers, promise);
}

caf::result<cluster_status> cluster_answers::status(const cluster_request& x) {
  auto promise = gateway_.self->make_response_promise<cluster_status>();
  if (!x.confirmed) {
    describe(promise);
    return promise;
  }
  auto with_group = [this, promise](group_status& group) mutable {
    cluster_status result;
    result.node = gateway_.options.status.node;
    result.partitions.push_back(std::move(group));
    promise.deliver(std::move(result));
  };
  gateway_.when_current(
    consistency::current,
    [=, this]() mutable { gateway_.ask(gateway_.links.replica, group_request{}, with_group, promise); }, promise);
  return promise;
}

caf::result<lag_reply> cluster_answers::lag() {
  if (gateway_.links.replicas.empty())
    return lag_reply{};
  auto promise = gateway_.self->make_response_promise<lag_reply>();
  auto add = [promise, all = std::make_shared<lag_reply>(),
              missing = std::make_shared<size_t>(gateway_.links.replicas.size())](const lag_reply& x) mutable {
    all->members.insert(all->members.end(), x.members.begin(), x.members.end());
    if (--*missing == 0)
      promise.deliver(std::move(*all));
  };
  for (const auto& replica : gateway_.links.replicas)
    gateway_.ask(replica, lag_request{}, add, promise);
  return promise;
}

void cluster_answers::store(std::vector<command> commands, caf::typed_response_promise<cluster_status> promise) {
  gateway_.propose(
    std::move(commands),
    [this, promise](const propose_reply& done) mutable {
      if (const auto& error = done.results.front().error)
        promise.deliver(make_error(error));
      else
        gateway_.when_mirrored([this, promise]() mutable { describe(promise); }, promise);
    },
    promise);
}

caf::result<cluster_status> cluster_answers::add(const add_node_request& x) {
  if (!is_node_name(x.node))
    return make_error(
      ec::invalid, shown(x.node) + " is not a valid node name: use 1 to 64 letters, digits, '-', '_' or '.'", "/node");
  if (!read_node_address(x.address))
    return make_error(ec::invalid,
                      shown(x.address) +
                        " is not a valid address: use host:port, from the node's caf.address and caf.port",
                      "/address");
  auto promise = gateway_.self->make_response_promise<cluster_status>();
  auto with_document = [this, promise, x](const document_page& page) mutable {
    std::vector<command> commands{
      put_command{document_kind::node, x.node, encode(node_document{x.address, false}), {}}};
    // A drain outlasts the removal, because the node would otherwise get tasks until it has left every partition.
    if (removed_in(page) == std::vector{x.node})
      commands.emplace_back(setting_command{drain_setting(x.node), {}});
    store(std::move(commands), promise);
  };
  gateway_.look_up(gateway_.links.replica, documents_request{document_kind::node, x.node, {}, 1}, with_document,
                   promise);
  return promise;
}

caf::result<cluster_status> cluster_answers::remove(const remove_node_request& x) {
  auto promise = gateway_.self->make_response_promise<cluster_status>();
  auto with_group = [this, promise, node = x.node](const group_status& group) mutable {
    // The status also lists a node that was added or configured and has never joined.
    auto with_peers = [this, promise, node, fault = no_such_node(group, node)](const peers_reply& known) mutable {
      const auto is_it = [&](const peer_status& peer) { return peer.node == node; };
      if (fault && std::none_of(known.peers.begin(), known.peers.end(), is_it))
        promise.deliver(make_error(fault));
      else
        store({put_command{document_kind::node, node, encode(node_document{{}, true}), {}}}, promise);
    };
    if (gateway_.links.membership)
      gateway_.ask(gateway_.links.membership, peers_request{}, with_peers, promise);
    else
      with_peers({});
  };
  gateway_.look_up(gateway_.links.replica, x, with_group, promise);
  return promise;
}

caf::result<cluster_status> cluster_answers::drain(const drain_node_request& x) {
  auto promise = gateway_.self->make_response_promise<cluster_status>();
  // When the rest goes back to the queue, in seconds since 1970; 0: never.
  auto end = std::chrono::duration_cast<std::chrono::seconds>(gateway_.options.clock().time_since_epoch()) + x.limit;
  auto value = !x.drain ? std::string{} : x.limit.count() > 0 ? std::to_string(end.count()) : std::string{"0"};
  auto with_group = [this, promise, node = x.node, value](const group_status& group) mutable {
    auto fault = no_such_node(group, node);
    auto edge = edge_document_name(edge_node_prefix, node);
    auto with_edge = [=, this](const document_page& page) mutable {
      if (fault && (page.documents.empty() || page.documents.front().name != edge))
        promise.deliver(make_error(fault));
      else
        store({setting_command{drain_setting(node), value}}, promise);
    };
    gateway_.ask(gateway_.links.replica, documents_request{document_kind::edge, edge, {}, 1}, with_edge, promise);
  };
  gateway_.look_up(gateway_.links.replica, group_request{}, with_group, promise);
  return promise;
}

} // namespace overwatch
