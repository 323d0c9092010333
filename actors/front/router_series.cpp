#include "actors/front/merged_replies.hpp"
#include "actors/front/router.hpp"

#include <caf/event_based_actor.hpp>

#include <algorithm>

/// Reads metric history from all nodes.
namespace overwatch {

namespace {

constexpr milliseconds series_node_timeout{3'000};

/// The responses to one series request.
struct series_responses {
  std::map<uint64_t, series_part> sources;     ///< the most complete copy of each
  std::vector<series_reply> replies;           ///< from nodes older than `series_protocol`
  std::map<std::string, std::string> failures; ///< the reason, by node
  size_t pending = 0;

  void add(series_parts_reply& x) {
    for (auto& part : x.parts)
      if (auto& best = sources[part.source]; part.version > best.version)
        best = std::move(part);
  }

  void add(series_reply& x) { replies.push_back(std::move(x)); }

  series_reply merge() {
    for (auto& [source, part] : sources)
      add(part.series);
    series_reply all;
    for (auto& one : replies)
      if (all.points.empty() && (all.unit.empty() || !one.points.empty()))
        all = std::move(one);
      else
        add_points(all, std::move(one));
    return all;
  }
};

} // namespace

// Replicas stand in for nodes that are down; `cluster_request` names those. A node that is up and does not respond
// fails the request, because the client has no other way to learn that its points are missing.
caf::result<series_reply> router_state::series(const series_request& x) {
  auto promise = self_->make_response_promise<series_reply>();
  auto responses = std::make_shared<series_responses>();
  auto count_down = [this, promise, responses]() mutable {
    if (--responses->pending > 0)
      return;
    for (const auto& [node, reason] : responses->failures)
      if (node == options_.node || peers_.at(node).up) {
        promise.deliver(make_error(ec::unavailable,
                                   "node " + node + " did not return its metric history (" + reason + "); try again"));
        return;
      }
    promise.deliver(responses->merge());
  };
  auto ask = [&](const std::string& node, uint32_t protocol) {
    auto to = gateway_of(node, control_partition);
    if (!to) {
      responses->failures[node] = "the node is starting";
      return;
    }
    ++responses->pending;
    auto add = [responses, count_down](auto& reply) mutable {
      responses->add(reply);
      count_down();
    };
    auto failed = [responses, count_down, node](const caf::error& why) mutable {
      responses->failures[node] = describe(why).message;
      count_down();
    };
    auto limit =
      node == options_.node ? options_.request_timeout : std::min(options_.request_timeout, series_node_timeout);
    if (protocol >= series_protocol)
      self_->request(to, limit, series_parts_request{x}).then([add](series_parts_reply& y) mutable { add(y); }, failed);
    else
      self_->request(to, limit, x).then([add](series_reply& y) mutable { add(y); }, failed);
  };
  responses->pending = 1;
  ask(options_.node, protocol_version);
  for (const auto& [node, peer] : peers_)
    if (peer.up && peer.protocol >= health_protocol)
      ask(node, peer.protocol);
  count_down();
  return promise;
}

} // namespace overwatch
