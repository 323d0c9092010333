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
  std::map<std::string, std::string> failures; ///< the reason, by node
  size_t pending = 0;

  void add(series_parts_reply& x) {
    for (auto& part : x.parts)
      if (auto& best = sources[part.source]; part.version > best.version)
        best = std::move(part);
  }

  series_reply merge() {
    series_reply all;
    for (auto& [source, part] : sources)
      if (all.points.empty() && (all.unit.empty() || !part.series.points.empty()))
        all = std::move(part.series);
      else
        add_points(all, std::move(part.series));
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
  auto ask = [&](const std::string& node) {
    auto to = gateway_of(node, control_partition);
    if (!to) {
      responses->failures[node] = "the node is starting";
      return;
    }
    ++responses->pending;
    auto add = [responses, count_down](series_parts_reply& reply) mutable {
      responses->add(reply);
      count_down();
    };
    auto failed = [responses, count_down, node](const caf::error& why) mutable {
      responses->failures[node] = describe(why).message;
      count_down();
    };
    auto limit =
      node == options_.node ? options_.request_timeout : std::min(options_.request_timeout, series_node_timeout);
    self_->request(to, limit, series_parts_request{x}).then(add, failed);
  };
  responses->pending = 1;
  ask(options_.node);
  for (const auto& [node, peer] : peers_)
    if (peer.up)
      ask(node);
  count_down();
  return promise;
}

} // namespace overwatch
