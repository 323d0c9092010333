#include "actors/execution/pool.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <algorithm>

/// The part of the pool that deals with leases: attempts that must not run twice at a time begin and go on while the
/// scheduler says so, and for no longer than it thinks. A lease counts from the moment when it was asked for, on the
/// clock of this pool: an answer that was long under way, or waited while this process stood still, gives nothing that
/// the scheduler does not know.
namespace overwatch {

bool pool_state::lacks_lease(const assignment& what) const {
  auto i = leases_.find({what.task.spec->id, what.fence});
  return must_not_run_twice(*what.task.spec) &&
         (i == leases_.end() || !i->second.granted || i->second.until <= self_->clock().now());
}

// A gate that has closed since the attempt was assigned keeps it from beginning. Older schedulers do not say that.
bool pool_state::looks_at_gates(const assignment& what) const {
  auto leader = leaders_.find(what.partition);
  return !what.task.spec->required_gates.empty() && (leader == leaders_.end() || leader->second.allows_starts);
}

// The lowest time point: it has to be asked for first.
pool_state::time_point pool_state::begin_by(const assignment& what) const {
  auto has_gates = looks_at_gates(what);
  if (!must_not_run_twice(*what.task.spec) && !has_gates)
    return time_point::max();
  auto i = leases_.find({what.task.spec->id, what.fence});
  if (i == leases_.end() || !i->second.granted)
    return time_point::min();
  return has_gates ? std::min(i->second.until, i->second.gates_until) : i->second.until;
}

bool pool_state::may_begin(const assignment& what) const { return self_->clock().now() < begin_by(what); }

// A command is ended by its guard when the lease has run out, also while this process stands still.
void pool_state::pass_lease(const assignment& what, cancellation& to) {
  auto i = leases_.find({what.task.spec->id, what.fence});
  if (i == leases_.end())
    return;
  if (must_not_run_twice(*what.task.spec))
    to.let_run_for(i->second.until - self_->clock().now());
  else
    leases_.erase(i); // its gates are open, and it begins
}

// Those that go on, unless they were told to stop, or begin next.
template <class Visit>
void pool_state::each_to_lease(Visit visit) {
  auto look_at = [&](const assignment& what) {
    if (must_not_run_twice(*what.task.spec))
      visit(what);
  };
  for (const auto& [id, x] : running_)
    if (!x.fence_at)
      look_at(x.what);
  for (const auto& [id, x] : capturing_)
    if (x.stop == cancellation::cause::none)
      look_at(x.what);
  for (const auto& [id, what] : behind_)
    look_at(what);
  waiting_.for_each_next(look_at);
}

// For all when it is time, in between only for those that cannot begin without. An attempt with gates is asked for once
// more right before it begins: a scheduler that looks at gates then tells it from those that go on.
void pool_state::ask_for_leases(partition_id partition, leader& to, time_point time) {
  using std::chrono::duration_cast;
  lease_request lasting{partition, duration_cast<std::chrono::microseconds>(time.time_since_epoch()).count(), {}};
  auto beginning = lasting;
  auto add = [&](const assignment& what, bool begins) {
    const auto& id = what.task.spec->id;
    if (what.partition != partition)
      return;
    auto& known = leases_.try_emplace({id, what.fence}, lease{time + options_.fence_after, partition}).first->second;
    if (begins)
      known.gates_asked = beginning.sent_at;
    (begins ? beginning.attempts : lasting.attempts).push_back({id, what.fence});
  };
  waiting_.for_each_held_back([&](const assignment& what) { add(what, looks_at_gates(what)); });
  if (!to.renew_at || time >= *to.renew_at) {
    each_to_lease([&](const assignment& what) { add(what, false); });
    to.renew_at.reset();
    if (!lasting.attempts.empty() || !beginning.attempts.empty())
      to.renew_at = time + std::min(options_.lease_interval, to.lease / 4);
  }
  if (to.renew_at)
    tick_at(*to.renew_at);
  if (!lasting.attempts.empty() && to.handle)
    self_->send(to.handle, std::move(lasting));
  if (!beginning.attempts.empty() && to.handle)
    self_->send(to.handle, start_request{std::move(beginning)});
}

void pool_state::take_leases(const lease_grant& x) {
  auto asked_at = time_point{std::chrono::duration_cast<time_point::duration>(std::chrono::microseconds{x.sent_at})};
  auto until = asked_at + x.lease;
  leaders_[x.partition].lease = x.lease;
  for (const auto& attempt : x.attempts) {
    auto i = leases_.find({attempt.id, attempt.fence});
    if (i == leases_.end())
      continue;
    auto& lease = i->second;
    if (lease.gates_asked == x.sent_at) {
      lease.gates_until = asked_at + lease.patience;
      if (self_->clock().now() >= lease.gates_until) { // the way is long, or this process stood still
        lease.patience *= 2;
        must_ask_ = true;
      }
    }
    if (lease.granted && until < lease.until)
      continue;
    lease.until = until;
    lease.granted = true;
    tick_at(until);
    if (auto running = running_.find(attempt.id);
        running != running_.end() && running->second.what.fence == attempt.fence)
      pass_lease(running->second.what, *running->second.stop);
  }
  waiting_.let_begin([this](const assignment& y) { return may_begin(y); });
  start_waiting();
}

void pool_state::watch_leases(time_point time) {
  for (auto& [partition, x] : leaders_) {
    if (x.renew_at && time >= *x.renew_at)
      ask_for_leases(partition, x, time);
    else if (x.renew_at)
      tick_at(*x.renew_at);
  }
  std::unordered_map<attempt_key, lease, attempt_hash> over;
  for (auto i = leases_.begin(); i != leases_.end();)
    if (i->second.until <= time) {
      over.insert(*i);
      i = leases_.erase(i);
    } else {
      tick_at(i->second.until);
      ++i;
    }
  if (!over.empty())
    fence_off([&](const assignment& y) { return over.count({y.task.spec->id, y.fence}) > 0; });
}

// The scheduler that leads now, wherever it is, may take these attempts for lost and start others.
template <class Predicate>
void pool_state::fence_off(Predicate meant) {
  auto is_one = [&](const assignment& x) { return must_not_run_twice(*x.task.spec) && meant(x); };
  for (auto& [id, x] : running_)
    if (is_one(x.what))
      ask_to_stop(x, cancellation::cause::shutdown);
  for (auto& [id, x] : capturing_)
    if (is_one(x.what) && x.stop == cancellation::cause::none) {
      x.stop = cancellation::cause::shutdown;
      self_->send(options_.snapshotter, stop_capture{id});
    }
  for (const auto& what : waiting_.take(is_one))
    conclude(sent_back(what));
  for (auto i = behind_.begin(); i != behind_.end();) {
    if (is_one(i->second)) {
      conclude(sent_back(i->second));
      i = behind_.erase(i);
    } else {
      ++i;
    }
  }
}

} // namespace overwatch
