#include "actors/execution/pool.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <algorithm>

/// The pool's protocol with the partition leaders: leader changes, slot offers, outcomes and leases.
namespace overwatch {

// -- who leads -----------------------------------------------------------------

void pool_state::join(const leader_in_sight& what) {
  auto& x = leaders_[what.partition];
  auto scheduler = caf::actor_cast<scheduler_actor>(what.scheduler);
  if (x.handle != scheduler) {
    if (x.handle && !options_.gives_all) // the sessions monitor the schedulers for their pools
      self_->demonitor(x.handle.address());
    if (scheduler && !options_.gives_all)
      self_->monitor(scheduler);
    x.handle = std::move(scheduler);
    if (x.handle) // without a leader, the leases last until they expire
      x.view.take_new_leader(self_->clock().now());
    x.output_request = 0; // the new one gets the batch again
  }
  x.view.stop_offering();
  if (!x.handle)
    return;
  offer(what.partition, x);
  send_output(what.partition);
  outcomes_.queue_all(what.partition);
  send_outcomes();
  ask_for_leases(what.partition, x, self_->clock().now());
  start_waiting();
}

void pool_state::offer(partition_id partition, leader& to) {
  pool_offer x{options_.task_type, options_.node, options_.slots, !drain_.promise, own_name(), ++offers_};
  x.shared = keeper_ != nullptr;
  auto add = [&, partition = partition](const assignment& held, const std::optional<timestamp>& deadline) {
    if (held.partition == partition)
      x.held.push_back({held.task.spec->id, held.fence, false, deadline});
  };
  auto add_waiting = [&](const assignment& held) { add(held, held.task.spec->deadline); };
  for (const auto& [id, held] : running_)
    add(held.what(), held.deadline());
  for (const auto& [id, held] : capturing_)
    add_waiting(held.what);
  waiting_.for_each(add_waiting);
  waiting_.for_each_behind(add_waiting);
  outcomes_.for_each(partition, [&](const attempt_name& name) { x.held.push_back({name.id, name.fence, true}); });
  if (std::exchange(to.owes_report, false))
    if (auto epochs = to.custody.epochs(); !epochs.empty())
      self_->send(to.handle, custody_report{x.number, std::move(epochs)});
  auto repeat_at = self_->clock().now() + options_.offer_interval;
  auto message = to.view.offer(std::move(x), options_.subsystems, options_.capacity, repeat_at);
  std::visit([&](auto& y) { self_->send(to.handle, std::move(y), caf::actor_cast<caf::strong_actor_ptr>(self_)); },
             message);
  tick_at(repeat_at);
  if (drain_.promise && options_.gives_all && to.view.ask_for_departure())
    ask_for_departure(partition, to);
}

void pool_state::ask_for_departure(partition_id partition, leader& to) {
  self_->request(to.handle, options_.settle_limit, departure_request{})
    .then(
      [this, partition, asked = to.handle.address()](bool is_confirmed) {
        if (auto& x = leaders_[partition]; is_confirmed && x.handle && x.handle.address() == asked)
          x.view.confirm_departure();
        finish_drain();
      },
      [](const caf::error&) {}); // the drain ends at its `settle_limit`
}

// A leader that is out of sight may return within the `settle_limit`, but a node that stops does not wait for that.
bool pool_state::may_get_assignments() const {
  return options_.gives_all && std::any_of(leaders_.begin(), leaders_.end(), [this](const auto& x) {
           return !x.second.view.has_confirmed_departure() && (x.second.handle || !drain_.node_stops);
         });
}

void pool_state::offer_to_all() {
  tell_keeper();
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
  if (!from.view.accept(x.mark))
    return;
  if (!from.handle || !sender || from.handle.address() == sender->address())
    from.view.stop_offering(); // else it is from the one before: the one that leads now may not know of this pool
  if (x.partition == control_partition && options_.places)
    options_.places->set_limit(x.node_limit);
  from.owes_report = from.owes_report || x.report;
  for (const auto& settled : x.settled)
    if (!settled.accepted && options_.gives_all) // its worker may go on with the attempt through another node
      from.custody.withdraw(settled.fence.epoch);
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
  if (auto settled = std::exchange(settled_, std::nullopt)) // no new work has taken it along
    self_->send(settled->first, std::move(settled->second));
  send_outcomes();
  if (!x.report || !from.handle)
    return;
  offer(x.partition, from);
  outcomes_.queue_all(x.partition);
  send_outcomes();
}

// -- outcomes ------------------------------------------------------------------

unsettled_outcomes::entry& pool_state::conclude(attempt_outcome&& x, uint64_t worker) {
  leases_.erase({x.id, x.fence});
  if (worker)
    ++workers_.at(worker).unsettled;
  auto& ended = outcomes_.add(std::move(x), self_->clock().now(), worker);
  if (!recorded_.empty())
    report_end(ended);
  return ended;
}

void pool_state::send_outcomes() {
  for (auto& [partition, batch] : outcomes_.take_queued())
    if (const auto& to = leaders_[partition]; to.handle && !batch.ended.outcomes.empty())
      send_with_output(to, std::move(batch));
  if (auto at = self_->clock().now() + options_.resend_after; outcomes_.set_timer(at))
    tick_at(at);
  finish_drain();
}

void pool_state::settle(const std::vector<settled_outcome>& outcomes) {
  for (auto& [number, batch] : outcomes_.settle(outcomes)) {
    auto worker = workers_.find(number);
    if (worker == workers_.end())
      continue;
    worker->second.unsettled -= batch.outcomes.size();
    if (options_.gives_all)
      settled_.emplace(worker->second.handle, std::move(batch));
    else
      self_->send(worker->second.handle, std::move(batch));
    if (worker->second.retired)
      dismiss(worker);
  }
  finish_drain();
}

// -- leases --------------------------------------------------------------------

bool pool_state::may_begin(const assignment& what) const { return self_->clock().now() < begin_by(what); }

// A command is ended by its guard when the lease has run out, also while this process stands still.
void pool_state::pass_lease(const running_attempt& x) {
  if (auto until = leases_.use(x.what()))
    x.stop()->let_run_for(*until - self_->clock().now());
}

// For all when it is time, in between only for those that cannot begin without. An attempt with gates is asked for once
// more right before it begins, in a request of its own.
void pool_state::ask_for_leases(partition_id partition, leader& to, time_point time) {
  lease_request lasting{partition, lease_table::stamp(time), {}};
  auto beginning = lasting;
  auto add = [&](const assignment& what, bool begins) {
    if (what.partition != partition)
      return;
    leases_.request(attempt_of(what), time, options_.fence_after, begins);
    (begins ? beginning.attempts : lasting.attempts).push_back({what.task.spec->id, what.fence});
  };
  auto renew = [&](const assignment& what) {
    if (must_not_run_twice(*what.task.spec))
      add(what, false);
  };
  waiting_.for_each_held_back([&](const assignment& what) { add(what, has_gates(what)); });
  if (time >= to.view.renew_at().value_or(time)) {
    for (const auto& [id, x] : running_)
      if (!x.is_stopping())
        renew(x.what());
    for (const auto& [id, x] : capturing_)
      if (x.stop == cancellation::cause::none)
        renew(x.what);
    waiting_.for_each_behind(renew);
    waiting_.for_each_next(renew);
    to.view.renewed(!lasting.attempts.empty() || !beginning.attempts.empty(), time, options_.lease_interval);
  }
  if (auto due = to.view.renew_at())
    tick_at(*due);
  if (!lasting.attempts.empty() && to.handle)
    self_->send(to.handle, std::move(lasting));
  if (!beginning.attempts.empty() && to.handle)
    self_->send(to.handle, start_request{std::move(beginning)});
}

void pool_state::take_leases(const lease_grant& x) {
  leaders_[x.partition].view.set_lease(x.lease);
  auto effect = leases_.grant(x, self_->clock().now());
  must_ask_ = must_ask_ || effect.too_late;
  for (const auto& name : effect.extended) {
    tick_at(effect.until);
    if (const auto* running = find_running(name))
      pass_lease(*running);
  }
  waiting_.let_begin([this](const assignment& y) { return may_begin(y); });
  start_waiting();
}

// Once a lease has expired, the leader may take its attempt for lost and start another.
void pool_state::watch_leaders(time_point time) {
  auto is_due = [&](std::optional<time_point> at) {
    if (at && time < *at)
      tick_at(*at);
    return at && time >= *at;
  };
  for (auto& [partition, x] : leaders_)
    if (is_due(x.view.repeat_at())) // never without a handle
      offer(partition, x);
  for (auto& [partition, x] : leaders_)
    if (is_due(x.view.renew_at()))
      ask_for_leases(partition, x, time);
  auto expired = leases_.expire(time, [this](time_point until) { tick_at(until); });
  if (expired.empty())
    return;
  auto must_stop = [&](const assignment& x) {
    return must_not_run_twice(*x.task.spec) && expired.count(attempt_of(x)) > 0;
  };
  for (auto& [id, x] : running_)
    if (must_stop(x.what()))
      ask_to_stop(x, cancellation::cause::shutdown);
  for (auto& [id, x] : capturing_)
    if (must_stop(x.what) && x.stop == cancellation::cause::none) {
      x.stop = cancellation::cause::shutdown;
      self_->send(options_.snapshotter, stop_capture{id});
    }
  send_back(waiting_.take_with_behind(must_stop));
}

} // namespace overwatch
