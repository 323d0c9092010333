#include "actors/execution/pool.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

/// The part of the pool that deals with schedulers: who leads, what is offered, and outcomes until they are settled.
namespace overwatch {

// -- who leads -----------------------------------------------------------------

void pool_state::join(const leader_in_sight& what) {
  auto& x = leaders_[what.partition];
  auto scheduler = caf::actor_cast<scheduler_actor>(what.scheduler);
  if (x.handle != scheduler) {
    if (x.handle)
      self_->demonitor(x.handle.address());
    if (scheduler)
      self_->monitor(scheduler);
    x.handle = std::move(scheduler);
    x.knows_subsystems = what.knows_subsystems;
    x.takes_output = what.takes_output;
    x.knows_failover = what.knows_failover;
    x.output_request = 0; // the new one gets the batch again
    if (x.handle) {       // leases of the last one count until they run out
      x.allows_starts = what.allows_starts;
      x.renew_at = self_->clock().now();
    }
  }
  x.repeat_at.reset();
  if (!x.handle)
    return;
  offer(what.partition, x);
  send_output(what.partition);
  send_all_outcomes(what.partition);
  ask_for_leases(what.partition, x, self_->clock().now());
  start_waiting();
}

void pool_state::scheduler_down(const caf::actor_addr& source) {
  for (auto& [partition, x] : leaders_)
    if (x.handle && x.handle.address() == source)
      join({partition, nullptr});
}

void pool_state::offer(partition_id partition, leader& to) {
  pool_offer x{options_.task_type, options_.node, options_.slots, !drain_.promise, own_name(), ++offers_, to.heard, {}};
  x.shared = keeper_ != nullptr;
  auto add = [&, partition = partition](const assignment& held, const std::optional<timestamp>& deadline) {
    if (held.partition == partition)
      x.held.push_back({held.task.spec->id, held.fence, false, deadline});
  };
  auto add_waiting = [&](const assignment& held) { add(held, held.task.spec->deadline); };
  for (const auto& [id, held] : running_)
    add(held.what, held.deadline);
  for (const auto& [id, held] : capturing_)
    add_waiting(held.what);
  waiting_.for_each(add_waiting);
  for (const auto& [id, held] : behind_)
    add_waiting(held);
  for (const auto& [key, held] : ended_)
    if (held.outcome.partition == partition)
      x.held.push_back({key.id, key.fence, true});
  auto own = caf::actor_cast<caf::strong_actor_ptr>(self_);
  x.live = x.live && (options_.capacity.empty() || to.knows_failover); // else it would get tasks meant for its node
  if (!options_.capacity.empty() && to.knows_failover) {
    self_->send(to.handle, worker_offer{{std::move(x), options_.subsystems}, options_.capacity}, own);
  } else if (!options_.subsystems.empty() && to.knows_subsystems) {
    self_->send(to.handle, subsystem_offer{std::move(x), options_.subsystems}, own);
  } else {
    x.live = x.live && options_.subsystems.empty(); // else it would get tasks of all subsystems
    self_->send(to.handle, std::move(x), own);
  }
  to.repeat_at = self_->clock().now() + options_.offer_interval;
  tick_at(*to.repeat_at);
}

void pool_state::offer_to_all() {
  for (auto& [partition, x] : leaders_)
    if (x.handle)
      offer(partition, x);
}

void pool_state::share_slots(slot_keeper_actor keeper) {
  keeper_ = std::move(keeper);
  tell_keeper();
}

void pool_state::tell_keeper() {
  if (keeper_)
    self_->send(keeper_,
                pool_slots{options_.task_type, own_name(), drain_.promise ? 0 : options_.slots, pool_actor{self_}});
}

void pool_state::hear(assignment_batch& x, const caf::strong_actor_ptr& sender) {
  auto& from = leaders_[x.partition];
  if (!(from.heard < x.mark))
    return; // it was overtaken by what the scheduler said later, or comes twice
  from.heard = x.mark;
  if (!from.handle || !sender || from.handle.address() == sender->address())
    from.repeat_at.reset(); // else it is from the one before: the one that leads now may not know of this pool
  if (x.partition == control_partition && options_.places)
    options_.places->set_limit(x.node_limit);
  settle(x.settled);
  for (auto& what : x.attempts) {
    what.partition = x.partition;
    take(std::move(what));
  }
  if (!x.attempts.empty() && waiting_.any_held_back())
    ask_for_leases(x.partition, from, self_->clock().now());
  if (x.partition == control_partition && std::exchange(node_limit_, x.node_limit) != x.node_limit &&
      options_.follows_node_limit)
    resize(set_slots_); // only now: its offer must name the attempts of this batch
  start_waiting();
  send_outcomes();
  if (!x.report || !from.handle)
    return;
  offer(x.partition, from);
  send_all_outcomes(x.partition);
}

void pool_state::watch_leaders(time_point time) {
  for (auto& [partition, x] : leaders_) {
    if (x.repeat_at && time >= *x.repeat_at && x.handle)
      offer(partition, x);
    if (x.repeat_at)
      tick_at(*x.repeat_at);
  }
}

// -- outcomes ------------------------------------------------------------------

pool_state::ended_attempt& pool_state::conclude(attempt_outcome&& x, uint64_t worker) {
  attempt_key key{x.id, x.fence};
  leases_.erase(key);
  out_[x.partition].push_back(key);
  if (worker)
    ++workers_.at(worker).unsettled;
  return ended_[key] = {std::move(x), self_->clock().now(), worker};
}

void pool_state::send_outcomes() {
  for (const auto& [partition, attempts] : std::exchange(out_, {})) {
    output_batch batch;
    for (const auto& key : attempts)
      if (auto i = ended_.find(key); i != ended_.end() && !i->second.waits_for_output) {
        batch.ended.outcomes.push_back(i->second.outcome);
        batch.chunks.insert(batch.chunks.end(), i->second.last_output.begin(), i->second.last_output.end());
      }
    if (const auto& to = leaders_[partition]; to.handle && !batch.ended.outcomes.empty())
      send_with_output(to, std::move(batch));
  }
  if (!ended_.empty() && !resend_at_) {
    resend_at_ = self_->clock().now() + options_.resend_after;
    tick_at(*resend_at_);
  }
  finish_drain();
}

void pool_state::send_all_outcomes(partition_id partition) {
  for (auto& [key, held] : ended_)
    if (held.outcome.partition == partition)
      out_[partition].push_back(key);
  send_outcomes();
}

void pool_state::send_again(time_point time) {
  if (!resend_at_ || time < *resend_at_)
    return;
  resend_at_.reset(); // set again when they are sent
  for (auto& [key, held] : ended_)
    if (held.sent_at + options_.resend_after <= time) {
      out_[held.outcome.partition].push_back(key);
      held.sent_at = time;
    }
}

void pool_state::settle(const std::vector<settled_outcome>& outcomes) {
  std::map<uint64_t, settled_batch> by_worker;
  for (const auto& x : outcomes) {
    auto i = ended_.find({x.id, x.fence});
    if (i == ended_.end())
      continue;
    by_worker[i->second.worker].outcomes.push_back(x);
    ended_.erase(i);
  }
  for (auto& [number, batch] : by_worker) {
    auto worker = workers_.find(number);
    if (worker == workers_.end())
      continue;
    worker->second.unsettled -= batch.outcomes.size();
    self_->send(worker->second.handle, std::move(batch));
    if (worker->second.retired)
      dismiss(worker);
  }
  finish_drain();
}

} // namespace overwatch
