#include "actors/front/router_requests.hpp"

#include "messages/worker.hpp"

#include <caf/response_promise.hpp>

#include <algorithm>

/// Passes on the requests whose replies the router does not read.
namespace overwatch {

namespace {

std::function<void(caf::message&)> deliver_to(const caf::response_promise& promise) {
  return [promise = promise](caf::message& reply) mutable { promise.deliver(std::move(reply)); };
}

std::function<void(caf::error)> refuse_to(const caf::response_promise& promise) {
  return [promise = promise](caf::error why) mutable { promise.deliver(std::move(why)); };
}

} // namespace

void router_state::pass_to_own(partition_id partition, caf::message request) {
  self_->delegate(caf::actor_cast<caf::actor>(own_[partition]), std::move(request));
}

void router_state::pass_to_leader(partition_id partition, any_request x, effect what, milliseconds extra) {
  if (leads_alone(partition))
    return pass_to_own(partition, std::move(x.content));
  const auto promise = self_->make_response_promise();
  ask_leader<caf::message>(operation_of(partition, what, extra), std::make_shared<any_request>(std::move(x)),
                           deliver_to(promise), refuse_to(promise));
}

void router_state::pass_to_task(const task_id& id, any_request x, effect what, milliseconds extra) {
  if (partitions_ == 1)
    return pass_to_leader(control_partition, std::move(x), what, extra);
  const auto promise = self_->make_response_promise();
  search<caf::message>(
    id, std::make_shared<any_request>(std::move(x)), what, extra,
    [done = deliver_to(promise)](partition_id, caf::message& reply) { done(reply); }, refuse_to(promise));
}

void router_state::pass_to_worker(const std::string& worker, any_request x, milliseconds extra) {
  auto node = node_of_worker(worker);
  auto to = gateway_of(node, control_partition);
  // A sync is too frequent for the gateway's timeout, which wakes the clock thread twice, and its sender has a timeout
  // of its own. While the disk is short of space, the gateway must be able to report that as the cause of a delay.
  if (node == options_.node && sessions_ && disk_ == disk_state::ok && x.content.match_elements<sync_request>()) {
    self_->delegate(sessions_, std::move(x.content));
    return;
  }
  if (node == options_.node || node.empty() || (!to && (peers_.contains(node) || failover_terms_of(worker))))
    return pass_to_own(control_partition, std::move(x.content));
  const auto promise = self_->make_response_promise();
  const auto done = deliver_to(promise);
  const auto refuse = refuse_to(promise);
  if (to && peers_.at(node).protocol < x.protocol)
    return refuse(
      make_error(ec::unavailable, "this worker is registered at node " + node + ", which is too old: upgrade it"));
  const auto limit = options_.request_timeout + extra;
  auto ask_here = [this, x, limit, done, refuse] { send_request(own_.front(), limit, x, done, refuse); };
  auto op = operation_of(control_partition, effect::once);
  if (to) { // as an operation, it fails when the link to the node goes down
    op->node = node;
    op->number = ++newest_operation_;
    op->fail = [this, node, refuse, ask_here](caf::error why) {
      if (gateway_of(node, control_partition))
        refuse(std::move(why));
      else
        ask_here();
    };
    operations_.insert(op);
    send_request(
      to, limit, x,
      [this, op, done](caf::message& reply) {
        if (operations_.erase(op) > 0)
          done(reply);
      },
      [this, op](caf::error& why) {
        if (operations_.erase(op) > 0)
          op->fail(std::move(why));
      });
    return;
  }
  // This worker cannot fail over, and a node that has just started may not have met its node yet: the members decide.
  op->what = effect::none;
  ask_leader<cluster_status>(
    op, std::make_shared<cluster_request>(cluster_request{control_partition}),
    [node, ask_here, refuse](const cluster_status& found) {
      const auto& members = found.partitions.front().members;
      if (std::ranges::any_of(members, [&](const auto& member) { return member.node == node; }))
        refuse(make_error(ec::unavailable, "node " + node + " is unreachable; try again, or register at another node"));
      else
        ask_here();
    },
    refuse);
}

} // namespace overwatch
