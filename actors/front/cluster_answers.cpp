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

answer<cluster_status> cluster_answers::describe() {
  const auto& links = gateway_.links;
  const auto known = co_await gateway_.ask(links.membership, peers_request{});
  cluster_status result;
  result.node = known.node;
  result.cluster = known.cluster;
  result.waiting_for = known.waiting_for;
  auto& own = result.nodes.emplace_back();
  own.node = known.node;
  own.address = known.address;
  own.id = known.member;
  own.version = known.version;
  own.protocol = protocol_version;
  own.format = format_version;
  own.up = true;
  own.problem = known.problem;
  own.since = gateway_.options.status.started_at;
  for (const auto& peer : known.peers)
    result.nodes.push_back(summary_of(peer));
  std::ranges::sort(result.nodes, {}, &node_summary::node);
  if (links.replicas.empty()) // it waits for others
    co_return result;
  result.partitions = co_await gateway_.ask_each(links.replicas, group_request{});
  result.removed = removed_in(co_await gateway_.ask(links.replica, node_documents_request()));
  const auto scheduler = co_await gateway_.ask(links.scheduler, scheduler_status_request{});
  for (auto& node : result.nodes)
    node.draining = scheduler.settings.contains(drain_setting(node.node));
  co_return result;
}

answer<cluster_status> cluster_answers::status(cluster_request x) {
  if (!x.confirmed)
    co_return co_await describe();
  cluster_status result;
  result.node = gateway_.options.status.node;
  result.partitions.push_back(co_await gateway_.read(gateway_.links.replica, group_request{}));
  co_return result;
}

answer<lag_reply> cluster_answers::lag() {
  const auto partitions = co_await gateway_.ask_each(gateway_.links.replicas, lag_request{});
  lag_reply all;
  for (const auto& one : partitions)
    all.members.append_range(one.members);
  co_return all;
}

answer<cluster_status> cluster_answers::store(std::vector<command> commands) {
  co_await first_accepted(gateway_.propose(std::move(commands)));
  co_await gateway_.when_mirrored();
  co_return co_await describe();
}

answer<cluster_status> cluster_answers::add(add_node_request x) {
  if (!is_node_name(x.node))
    co_return make_error(
      ec::invalid, shown(x.node) + " is not a valid node name: use 1 to 64 letters, digits, '-', '_' or '.'", "/node");
  if (!read_node_address(x.address))
    co_return make_error(ec::invalid,
                         shown(x.address) +
                           " is not a valid address: use host:port, from the node's caf.address and caf.port",
                         "/address");
  const auto page =
    co_await gateway_.read(gateway_.links.replica, documents_request{document_kind::node, x.node, {}, 1});
  std::vector<command> commands{put_command{document_kind::node, x.node, encode(node_document{x.address, false}), {}}};
  // A drain outlasts the removal, because the node would otherwise get tasks until it has left every partition.
  if (removed_in(page) == std::vector{x.node})
    commands.emplace_back(setting_command{drain_setting(x.node), {}});
  co_return co_await store(std::move(commands));
}

answer<cluster_status> cluster_answers::remove(remove_node_request x) {
  const auto group = co_await gateway_.read(gateway_.links.replica, x);
  // The status also lists a node that was added or configured and has never joined.
  peers_reply known;
  if (gateway_.links.membership)
    known = co_await gateway_.ask(gateway_.links.membership, peers_request{});
  if (auto fault = no_such_node(group, x.node);
      fault && !std::ranges::contains(known.peers, x.node, &peer_status::node))
    co_return make_error(fault);
  co_return co_await store({put_command{document_kind::node, x.node, encode(node_document{{}, true}), {}}});
}

answer<cluster_status> cluster_answers::drain(drain_node_request x) {
  const auto end = x.limit.count() > 0 ? gateway_.options.clock() + x.limit : timestamp{};
  const auto value = x.drain ? drain_end.encode(end) : std::string{};
  const auto group = co_await gateway_.read(gateway_.links.replica, group_request{});
  const auto edge = edge_document_name(edge_node_prefix, x.node);
  const auto page = co_await gateway_.ask(gateway_.links.replica, documents_request{document_kind::edge, edge, {}, 1});
  if (auto fault = no_such_node(group, x.node);
      fault && (page.documents.empty() || page.documents.front().name != edge))
    co_return make_error(fault);
  co_return co_await store({setting_command{drain_setting(x.node), value}});
}

} // namespace overwatch
