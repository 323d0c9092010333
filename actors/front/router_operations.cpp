#include "actors/front/router.hpp"

#include "config/text/strings.hpp"
#include "messages/needs_upgrade.hpp"
#include "messages/snapshot_progress.hpp"

#include <caf/event_based_actor.hpp>

#include <algorithm>

/// Who leads, and what becomes of requests that wait for that.
namespace overwatch {

void router_state::set_up(pointer self, router_options options) {
  self_ = self;
  options_ = std::move(options);
  ids_ = task_id_generator{options_.seed};
  batch_budget_ = in_flight_budget{options_.max_in_flight};
  own_.resize(1);
  next_retry_ = options_.first_retry;
}

void router_state::connect(partition_id partition, partition_gateway_actor own) {
  if (partition >= own_.size())
    own_.resize(partition + size_t{1});
  own_[partition] = std::move(own);
}

// -- who leads -----------------------------------------------------------------

void router_state::set_leader(const leader_report& x) {
  leaders_[x.partition] = x;
  partitions_ = x.partitions;
  if (!x.node.empty())
    leaderless_since_.erase(x.partition);
  else
    leaderless_since_.try_emplace(x.partition, self_->clock().now());
  next_retry_ = options_.first_retry;
  tick();
}

void router_state::set_peer(const peer_report& x) {
  peers_[x.node] = x;
  if (!x.up) { // CAF does not fail what was asked over a connection that is gone
    std::vector<operation_ptr> lost;
    std::copy_if(operations_.begin(), operations_.end(), std::back_inserter(lost),
                 [&](const auto& one) { return one->node == x.node; });
    for (const auto& one : lost) {
      ++one->attempt;
      not_done(
        one, make_error(
               ec::timed_out,
               "the connection to node " + x.node +
                 " was lost before it responded; the outcome is unknown: check the result, or retry with the same id"));
    }
  }
  tick();
}

partition_gateway_actor router_state::gateway_of(const std::string& node, partition_id partition) const {
  if (node == options_.node)
    return partition < own_.size() ? own_[partition] : partition_gateway_actor{};
  auto i = peers_.find(node);
  if (i == peers_.end() || !i->second.up || i->second.handles.gateways.size() <= partition)
    return {};
  return caf::actor_cast<partition_gateway_actor>(i->second.handles.gateways[partition]);
}

bool router_state::leads_alone(partition_id partition) const {
  auto leader = leaders_.find(partition);
  return peers_.empty() && partition < own_.size() && leader != leaders_.end() && leader->second.here;
}

std::optional<partition_id> router_state::any_without_leader() const {
  if (partitions_ == 0)
    return control_partition;
  for (partition_id partition = 0; partition < partitions_; ++partition)
    if (auto leader = leaders_.find(partition); leader == leaders_.end() || leader->second.node.empty())
      return partition;
  return std::nullopt;
}

bool router_state::is_leaderless(partition_id partition) const {
  auto i = leaderless_since_.find(partition);
  return i != leaderless_since_.end() && self_->clock().now() - i->second >= options_.leader_patience;
}

// Without its sender, a transfer is no sign of a healthy cluster. The node's alarms follow the same rule.
std::string router_state::describe_snapshot_wait() const {
  for (const auto& [partition, x] : leaders_)
    if (const auto sender = peers_.find(x.receiving_from); sender != peers_.end() && sender->second.up)
      return describe_receiving(partition, x.receiving_from, x.received_bytes) +
             ". It serves requests when it has the whole state; use another node until then";
  return {};
}

std::string router_state::describe_format_wait() const {
  for (const auto& [partition, x] : leaders_)
    if (x.has_old_format && !x.node.empty())
      return "partition " + std::to_string(partition) + " has not reached storage format " +
             std::to_string(oldest_served_format) + " on this node yet; try again in a moment";
  return {};
}

caf::error router_state::no_leader(partition_id partition) const {
  if (auto wait = describe_snapshot_wait(); !wait.empty())
    return make_error(ec::unavailable, wait + ". `overwatch cluster status` there shows whether the transfer stalls");
  if (auto wait = describe_format_wait(); !wait.empty() && !any_without_leader())
    return make_error(ec::unavailable, std::move(wait));
  std::string up = options_.node;
  std::string down;
  for (const auto& [node, peer] : peers_)
    (peer.up ? up : down) += (peer.up || !down.empty() ? ", " : "") + node;
  auto message = "partition " + std::to_string(partition) + " has no leader";
  if (auto i = leaderless_since_.find(partition); i != leaderless_since_.end()) {
    auto time = std::chrono::duration_cast<std::chrono::seconds>(self_->clock().now() - i->second);
    message =
      "partition " + std::to_string(partition) + " has had no leader for " + std::to_string(time.count()) + " s";
  }
  message +=
    ": a majority of its nodes must be up and reachable. Seen from this node: " + up +
    (up.find(',') == std::string::npos ? " is up" : " are up") + (down.empty() ? "" : "; unreachable: " + down) +
    ". Acknowledged data is safe; /api/overwatch/tasks?consistency=local returns this node's copy, which may be stale";
  return make_error(ec::unavailable, message);
}

// -- older nodes ---------------------------------------------------------------

std::vector<std::string> router_state::nodes_older_than(uint32_t protocol) const {
  std::vector<std::string> result;
  for (const auto& [name, peer] : peers_)
    if (peer.protocol < protocol)
      result.push_back(name);
  return result;
}

// -- operations ----------------------------------------------------------------

void router_state::go(const operation_ptr& x) {
  auto leader = leaders_.find(x->partition);
  auto node = leader == leaders_.end() ? std::string{} : leader->second.node;
  auto handle = gateway_of(node, x->partition);
  auto left = std::chrono::duration_cast<milliseconds>(x->until - self_->clock().now());
  auto waited = self_->clock().now() - x->since >= options_.least_patience; // a majority may be just back
  if (left.count() <= 0 || (!handle && waited && is_leaderless(x->partition))) {
    fail(x, no_leader(x->partition));
    return;
  }
  if (!handle) {
    wait_for_leader(x);
    return;
  }
  if (auto peer = peers_.find(node); peer != peers_.end() && peer->second.protocol < x->protocol) {
    auto others = nodes_older_than(x->protocol);
    others.erase(std::find(others.begin(), others.end(), node));
    const auto rest = others.empty() ? std::string{} : ", and also " + strings::join(others, ", ");
    fail(x, make_error(ec::unavailable, "node " + node + leader_too_old + rest, std::string{needs_upgrade_field}));
    return;
  }
  if (must_wait_for_link(*x, node)) {
    wait_for_link(x);
    return;
  }
  x->node = node;
  ++x->attempt;
  x->ask(handle, left);
}

void router_state::wait_for_leader(const operation_ptr& x) {
  x->node.clear();
  if (std::exchange(ticking_, true))
    return;
  self_->delayed_send(self_, next_retry_, caf::tick_atom::value);
  next_retry_ = std::min(next_retry_ * 2, options_.retry_interval);
}

void router_state::not_done(const operation_ptr& x, caf::error why) {
  const auto refusal = describe(why);
  const auto code = refusal.code;
  if (code == ec::unavailable && refusal.field == needs_upgrade_field) {
    fail(x, std::move(why));
    return;
  }
  auto again =
    code == ec::not_leader || (x->what != effect::once && (code == ec::timed_out || code == ec::unavailable));
  if (again && self_->clock().now() < x->until) {
    x->unclear |= code != ec::not_leader;
    wait_for_leader(x);
    return;
  }
  fail(x, code == ec::not_leader ? no_leader(x->partition) : std::move(why));
}

// The end of a batch makes room on its link.
void router_state::end(const operation_ptr& x) {
  operations_.erase(x);
  if (!x->batch || std::erase(batches_, x) == 0)
    return;
  batch_budget_.give_back({*x->batch, true});
  if (!x->node.empty())
    retry_waiting();
}

// A refusal means that nothing happened only if there was no earlier attempt that may have done it.
void router_state::fail(const operation_ptr& x, caf::error why) {
  end(x);
  if (auto now = describe(why); x->what != effect::none && x->unclear && now.code != ec::timed_out)
    why = make_error(ec::timed_out, "a previous leader did not respond; the outcome is unknown: check the result, or "
                                    "retry with the same id. Last error: " +
                                      now.message);
  x->fail(std::move(why));
}

void router_state::tick() {
  ticking_ = false;
  retry_waiting();
}

void router_state::retry_waiting() {
  std::vector<operation_ptr> waiting;
  std::copy_if(operations_.begin(), operations_.end(), std::back_inserter(waiting),
               [](const auto& x) { return x->node.empty(); });
  for (const auto& x : waiting)
    go(x);
}

router_state::operation_ptr router_state::operation_of(partition_id partition, effect what, milliseconds extra) const {
  auto x = std::make_shared<operation>();
  x->partition = partition;
  x->what = what;
  x->since = self_->clock().now();
  x->until = x->since + options_.request_timeout + extra;
  return x;
}

} // namespace overwatch
