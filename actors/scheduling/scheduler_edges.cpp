#include "actors/scheduling/scheduler.hpp"
#include "actors/state/values/wait_reason.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <algorithm>
#include <utility>

/// The part of the scheduler that deals with edge nodes, and with tasks that wait for an absent node.
namespace overwatch {

// The connection of an older session may be dead without its server knowing.
void scheduler_state::offer(const edge_offer& x, const pool_actor& session) {
  const auto& name = x.pool.node;
  if (fleet_.is_removed(name))
    return;
  auto who = address_of(session.address());
  if (const auto* other = fleet_.at(name).session; other && other->who != who) {
    if (other->edge.epoch > x.epoch)
      return;
    self_->demonitor(other->handle.address());
    remove_pool(fleet::address{other->who});
  }
  if (!fleet_.find(who))
    self_->monitor(session);
  auto& known = fleet_.put(session, who, x);
  if (fleet_.update(known, x.pool) && has_loaded())
    agree(known, x.pool);
  schedule_send();
}

// Output is proposed before the outcomes, so the log of a task is complete when it has ended.
void scheduler_state::apply_delivery(edge_delivery& x, caf::typed_response_promise<edge_receipt> promise) {
  auto keep_own = [&](auto& items, auto attempt_of) {
    auto is_other = [&](const auto& one) { return !lead_->running.find_on_edge(one.id, attempt_of(one), x.node); };
    items.erase(std::remove_if(items.begin(), items.end(), is_other), items.end());
  };
  x.output.unpack_delays();
  auto& outcomes = x.output.ended.outcomes;
  keep_own(x.progress.attempts, [](const auto& one) { return one.fence.attempt; });
  keep_own(x.output.chunks, [](const auto& one) { return one.attempt; });
  keep_own(outcomes, [](const auto& one) { return one.fence.attempt; });
  progress(x.progress);
  auto missing = std::make_shared<size_t>(1);
  auto count_down = [promise, missing](auto&&...) mutable {
    if (--*missing == 0)
      promise.deliver(edge_receipt{});
  };
  if (!x.output.chunks.empty()) {
    ++*missing;
    propose_output(std::move(x.output.chunks), [promise, count_down](const caf::expected<propose_reply>& done) mutable {
      if (done)
        count_down();
      else
        promise.deliver(done.error());
    });
  }
  for (auto& outcome : outcomes) {
    const auto* running = lead_->running.find(outcome.id, outcome.fence);
    if (!running)
      continue;
    if (running->finishing) { // that may yet fail to commit
      promise.deliver(make_error(ec::unavailable, "an outcome of this attempt is being committed"));
      return;
    }
    ++*missing;
    lead_->running.take_from_edge(outcome, options_.clock(), count_down);
    end_attempt(std::move(outcome));
  }
  count_down();
}

void scheduler_state::set_removed(const std::string& node, bool removed) {
  if (const auto* known = fleet_.find_node(node); removed && known && known->session) {
    self_->demonitor(known->session->handle.address());
    remove_pool(fleet::address{known->session->who});
  }
  fleet_.set_removed(node, removed);
  if (!removed || !has_loaded())
    return;
  lead_->running.give_up_edge(node, self_->clock().now());
  lead_->undone.node_left(node);
}

void scheduler_state::park_stranded() {
  constexpr size_t at_once = 1'024;
  auto is_absent = [this](const std::string& name) {
    const auto* node = fleet_.find_node(name);
    return !node || node->pools == 0;
  };
  for (const auto& task : lead_->waiting.ready().take_stranded(is_absent, at_once))
    lead_->entries.add(park_command{task.id, task.where->node});
}

void scheduler_state::release_parked(const std::string& node) {
  if (const auto* known = fleet_.find_node(node); known && known->pools > 0)
    lead_->waiting.release(wait_reason{wait_cause::node, node}.text());
}

// Otherwise tasks that can run anywhere would take the node's slots, even from more urgent ones that have waited for
// it.
void scheduler_state::await_parked(const std::string& node) {
  if (!lead_->waiting.parked().waits_for(wait_reason{wait_cause::node, node}.text()))
    return;
  hold_node(node, hold_cause::parked_tasks, {}, true);
  lead_->returned_nodes.insert(node);
}

// Those whose first parked tasks can be let go now, or that have none.
std::vector<std::string> scheduler_state::take_returned_nodes() {
  std::vector<std::string> result;
  auto& all = lead_->returned_nodes;
  for (auto i = all.begin(); i != all.end();)
    if (lead_->waiting.parked().awaits_page(wait_reason{wait_cause::node, *i}.text()))
      ++i;
    else
      result.push_back(std::move(all.extract(i++).value()));
  return result;
}

} // namespace overwatch
