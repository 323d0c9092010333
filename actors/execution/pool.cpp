#include "actors/execution/pool.hpp"

#include "actors/execution/worker.hpp"
#include "actors/seams/actor_list.hpp"
#include "actors/state/values/keys.hpp"
#include "messages/compensation.hpp"
#include "messages/workflow_ancestor.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <algorithm>

namespace overwatch {

namespace {

constexpr auto capture_timeout = std::chrono::seconds{7200}; // above the snapshotter's own limit, which says why

} // namespace

pool_state::~pool_state() {
  for (auto& [id, x] : running_)
    x.stop()->request(cancellation::cause::shutdown);
  for (auto& [attempt, traits] : recorded_) {
    traits.has_stopped = false;
    caf::anon_send(options_.snapshotter, attempt_end{attempt.id, attempt.fence.attempt, traits});
  }
  if (options_.places)
    options_.places->leave(member_);
}

void pool_state::set_up(pointer self, pool_options options, journal_actor journal) {
  self_ = self;
  options_ = std::move(options);
  configured_slots_ = options_.slots;
  journal_ = std::move(journal);
  if (options_.kept)
    for (auto& x : options_.kept->take(options_.task_type))
      conclude_kept(std::move(x));
  if (!options_.places)
    return;
  auto wake = [address = self->address()] {
    if (auto pool = caf::actor_cast<caf::strong_actor_ptr>(address))
      caf::anon_send(caf::actor_cast<pool_actor>(pool), caf::flush_atom::value);
  };
  member_ = options_.places->join(wake, kind_of_pool(options_.task_type, options_.name));
}

void pool_state::configure(uint32_t slots, bool follows_node_limit) {
  options_.follows_node_limit = follows_node_limit;
  configured_slots_ = slots;
  resize(set_slots_);
}

void pool_state::resize(uint32_t slots) {
  set_slots_ = slots;
  auto by_default = options_.follows_node_limit && node_limit_ > 0 ? node_limit_ : configured_slots_;
  options_.slots = slots > 0 ? slots : by_default;
  offer_to_all();
  start_waiting();
}

// -- starting ------------------------------------------------------------------

void pool_state::take(assignment&& what) {
  const auto id = what.task.spec->id;
  if (auto older = running_.find(id); older != running_.end()) { // this node was away, and the task went on
    ask_to_stop(older->second, cancellation::cause::stale);
    waiting_.put_behind(std::move(what));
    return;
  }
  if (what.fence.attempt > 1)
    send_back(waiting_.take([&](const assignment& x) { return x.task.spec->id == id; }));
  if (captures(*what.task.spec) && !options_.snapshotter) {
    conclude(never_began(
      what, outcome::failed_for_good("cannot capture the snapshot: file snapshots are not available on this node")));
    return;
  }
  watch_deadline_of(what);
  if (may_begin(what))
    waiting_.push(std::move(what));
  else
    waiting_.hold_back(std::move(what));
}

uint64_t pool_state::idle_worker() {
  if (!idle_.empty()) {
    auto number = idle_.back();
    idle_.pop_back();
    return number;
  }
  if (!options_.handler.options.blocking && workers_.size() >= options_.max_inline_workers)
    return 0;
  auto number = next_worker_++;
  auto owner = pool_actor{self_};
  const auto& handler = options_.handler;
  auto& handle = workers_[number].handle;
  if (options_.make_worker)
    handle = options_.make_worker(self_->system(), number, owner);
  else if (handler.options.blocking)
    handle = self_->spawn<caf::detached>(worker, number, handler.run, owner);
  else
    handle = self_->spawn(worker, number, handler.run, owner);
  if (!options_.gives_all) // that worker outlives its pools
    self_->monitor(listed(self_, handle, {"worker", options_.task_type, handler.options.blocking}));
  return number;
}

// Those of attempts that have ended.
void pool_state::return_slots() {
  auto used = static_cast<uint32_t>(running_.size() + capturing_.size() + waiting_.with_slot());
  auto ended = slots_taken_ - used;
  if (ended == 0)
    return;
  slots_taken_ = used;
  if (options_.places)
    options_.places->give_back(member_, ended);
}

// There was none when it was wanted, and one is kept for this pool now.
void pool_state::take_place() {
  start_waiting();
  options_.places->give_up_kept(member_);
}

std::optional<assignment> pool_state::next_to_start() {
  while (!waiting_.none_next()) {
    if (const auto& spec = *waiting_.front().task.spec; spec.deadline && has_expired(spec, options_.clock())) {
      watch_deadline_of(waiting_.front()); // the tick fails it, and starts the attempts behind it
      break;
    }
    if (!may_begin(waiting_.front())) { // it waited for a slot or its capture, or this process stood still
      waiting_.hold_back_front();
      must_ask_ = true;
      continue;
    }
    if (waiting_.front_has_slot())
      return waiting_.pop();
    if (running_.count(waiting_.front().task.spec->id) > 0) {
      waiting_.put_behind(waiting_.pop());
      continue;
    }
    if (!has_slot() || (options_.places && !options_.places->take(member_)))
      break;
    ++slots_taken_;
    auto what = waiting_.pop();
    if (!involves_snapshotter(*what.task.spec))
      return what;
    begin_capture(std::move(what));
  }
  return std::nullopt;
}

void pool_state::start_waiting() {
  return_slots();
  while (!waiting_.none_next() && (waiting_.front_has_slot() || has_slot()) && start_some()) {
  }
  if (std::exchange(must_ask_, false))
    for (auto& [partition, x] : leaders_)
      ask_for_leases(partition, x, self_->clock().now());
}

// False when there is no worker, or nothing that may begin.
bool pool_state::start_some() {
  auto batch_size = options_.handler.options.blocking ? size_t{1} : options_.inline_batch;
  if (options_.gives_all)
    batch_size = waiting_.size();
  auto number = idle_worker();
  if (number == 0)
    return false;
  std::vector<assignment> batch;
  while (batch.size() < batch_size) {
    auto next = next_to_start();
    if (!next)
      break;
    batch.push_back(std::move(*next));
  }
  if (batch.empty()) {
    idle_.push_back(number);
    return false;
  }
  start(number, std::move(batch));
  if (options_.gives_all)
    idle_.push_back(number);
  return true;
}

bool pool_state::may_be_prefetched(const assignment& what) const {
  return prefetch_of(options_.name) > 0 && may_prefetch(*what.task.spec, what.fence.attempt);
}

void pool_state::start(uint64_t number, std::vector<assignment> batch) {
  auto& worker = workers_.at(number);
  auto time = options_.clock();
  auto ticks = self_->clock().now();
  work message;
  journal_write forgotten;
  for (auto& what : batch) {
    const auto& spec = *what.task.spec;
    if (what.fence.attempt > keys::logged_attempts)
      forgotten.batch.erase_range(key_space::series,
                                  keys::log_lines_of(spec.id, what.fence.attempt - keys::logged_attempts),
                                  keys::log_lines_of(spec.id, what.fence.attempt - keys::logged_attempts + 1));
    auto parents = std::move(what.parents);
    auto report = std::make_shared<attempt_report>(options_.output_limit, options_.clock);
    running_attempt started{std::move(what), number, report, ticks, time};
    if (may_be_prefetched(started.what()))
      started.time_from(ticks + worker_limits::prefetch_wait, ticks, time);
    const auto& x = running_.insert_or_assign(spec.id, std::move(started)).first->second;
    message.attempts.push_back(std::make_shared<const attempt_context>(
      x.what().task.spec, x.what().task.payload, x.what().fence, x.stop(), std::move(report), std::move(parents),
      options_.services, begin_by(x.what()), options_.handler.options.blocking));
    pass_lease(x);
    if (!options_.gives_all)
      worker.tasks.push_back(spec.id);
    tick_at(x.due_at());
    ++started_;
  }
  if (!forgotten.batch.empty())
    self_->send(journal_, std::move(forgotten));
  if (auto settled = std::exchange(settled_, std::nullopt))
    message.settled = std::move(settled->second);
  self_->send(worker.handle, std::move(message));
  if (options_.handler.options.blocking)
    tick_at(ticks + options_.tick_interval);
}

// -- snapshots -----------------------------------------------------------------

bool pool_state::captures(const task_spec& spec) const {
  return !spec.snapshot.files.empty() || options_.handler.options.hooks.snapshot != nullptr;
}

bool pool_state::involves_snapshotter(const task_spec& spec) const {
  return captures(spec) || (options_.snapshotter && (spec.further.get(records_paths) || served_member_of(spec)));
}

// What a workflow's user does after the task's end must not count as its work, so that outcome waits for the record. An
// attached worker whose attempt is lost here may go on through another node.
void pool_state::report_end(unsettled_outcomes::entry& x) {
  const attempt_name attempt{x.outcome.id, x.outcome.fence};
  auto recorded = recorded_.extract(attempt);
  if (!recorded)
    return;
  auto& traits = recorded.mapped();
  traits.has_stopped = !options_.make_worker || x.outcome.kind != violation::lost;
  x.waits_for_record = !traits.workflow.is_nil();
  const auto go_on = [this, attempt] {
    outcomes_.changes_recorded(attempt);
    send_outcomes();
  };
  self_->request(options_.snapshotter, capture_timeout, attempt_end{attempt.id, attempt.fence.attempt, traits})
    .then([go_on](bool) { go_on(); }, [go_on](const caf::error&) { go_on(); });
}

void pool_state::begin_capture(assignment&& what) {
  const auto id = what.task.spec->id;
  const auto fence = what.fence;
  const auto& spec = *what.task.spec;
  capture_request request{id, fence.attempt, spec.snapshot.files, what.task, !captures(spec)};
  recorded_[{id, fence}] = {spec.further.get(records_paths) ? spec.workflow : task_id{},
                            has_compensating_task(spec) || spec.further.get(compensates).has_value(),
                            spec.origin.kind == origin_kind::alert};
  capturing_[id] = {std::move(what), cancellation::cause::none};
  self_->request(options_.snapshotter, capture_timeout, std::move(request))
    .then([this, id, fence](const capture_reply& reply) { captured(id, fence, reply.error, reply.retryable); },
          [this, id, fence](const caf::error& error) { captured(id, fence, describe(error), true); });
}

void pool_state::captured(const task_id& id, const fencing_token& fence, const failure& error, bool retryable) {
  auto i = capturing_.find(id);
  if (i == capturing_.end() || i->second.what.fence != fence)
    return;
  auto x = std::move(i->second);
  capturing_.erase(i);
  if (x.stop == cancellation::cause::none && !error) {
    waiting_.push_with_slot(std::move(x.what));
    start_waiting();
    return;
  }
  auto result = never_began(x.what, outcome::failed("cannot capture the snapshot: " + error.message));
  result.retryable = retryable;
  result.requeue = x.stop == cancellation::cause::shutdown;
  if (x.stop == cancellation::cause::cancelled)
    result.message = "cancelled during snapshot capture";
  conclude(std::move(result));
  send_outcomes();
  start_waiting();
}

// -- ending --------------------------------------------------------------------

attempt_outcome pool_state::never_began(const assignment& what, outcome how) {
  return outcome_for(attempt_of(what), std::move(how), what.partition);
}

attempt_outcome pool_state::sent_back(const assignment& what) {
  auto result = never_began(what, {});
  result.kind = violation::lost;
  result.requeue = true;
  return result;
}

void pool_state::send_back(const std::vector<assignment>& attempts) {
  for (const auto& what : attempts)
    conclude(sent_back(what));
}

attempt_outcome pool_state::outcome_of(const running_attempt& x, const outcome& how) const {
  auto time = self_->clock().now();
  return x.outcome_of(how, time, leases_.valid_until(x.what(), false) <= time);
}

// It is gone: a newer attempt of the task may begin.
void pool_state::forget(running_map::iterator ended) {
  auto next = waiting_.take_behind(ended->first);
  running_.erase(ended);
  if (next)
    take(std::move(*next));
}

void pool_state::take_outcomes(attempts_done& x) {
  auto i = workers_.find(x.worker);
  if (i == workers_.end())
    return;
  auto& worker = i->second;
  std::map<partition_id, progress_batch> progress;
  settled_batch unwanted;
  for (auto& item : x.items) {
    if (item.begun)
      ++(item.how.kind == violation::none ? worker.completed : worker.failed);
    auto found = running_.find(item.id);
    if (found == running_.end() || found->second.worker() != x.worker ||
        (options_.gives_all && found->second.what().fence != item.fence)) { // fenced off
      unwanted.outcomes.push_back({item.id, item.fence, false});
      continue;
    }
    auto& running = found->second;
    if (!item.begun) {
      conclude(sent_back(running.what()));
      forget(found);
      continue;
    }
    if (may_be_prefetched(running.what()) && item.execution >= running.what().task.spec->timeout) {
      auto time = self_->clock().now();
      running.time_from(time - item.execution, time, options_.clock());
      running.request_stop(running.limit_cause(), time);
    }
    pass_report(running, progress);
    auto result = outcome_of(running, item.how);
    result.started_at = item.started_at;
    result.execution = item.execution;
    drain_.reply.finished += drain_.promise && !result.requeue ? 1 : 0;
    drain_.reply.requeued += drain_.promise && result.requeue ? 1 : 0;
    auto is_wanted = (item.how.kind == violation::none) == (result.kind == violation::none);
    if (!is_wanted)
      unwanted.outcomes.push_back({item.id, item.fence, false});
    conclude_with_output(std::move(result), running.report(), options_.make_worker && is_wanted ? x.worker : 0);
    forget(found);
  }
  send_reports(std::move(progress)); // before the outcome, while the attempt still runs
  if (options_.make_worker && !unwanted.outcomes.empty())
    self_->send(worker.handle, std::move(unwanted));
  if (!options_.gives_all) {
    worker.tasks.clear();
    worker.retired =
      worker.abandoned || workers_.size() - 1 >= std::max<size_t>(options_.slots, options_.max_inline_workers);
    if (worker.retired)
      dismiss(i);
    else
      idle_.push_back(x.worker);
  }
  if (x.slots && *x.slots != set_slots_)
    resize(*x.slots);
  send_outcomes();
  start_waiting();
}

void pool_state::dismiss(std::map<uint64_t, worker_entry>::iterator worker) {
  if (worker->second.unsettled > 0)
    return;
  self_->demonitor(worker->second.handle.address());
  self_->send_exit(worker->second.handle, caf::exit_reason::user_shutdown);
  workers_.erase(worker);
}

void pool_state::actor_down(const caf::actor_addr& source) {
  auto i =
    std::find_if(workers_.begin(), workers_.end(), [&](const auto& x) { return x.second.handle.address() == source; });
  if (i == workers_.end()) {
    for (auto& [partition, x] : leaders_)
      if (x.handle && x.handle.address() == source)
        join({partition, nullptr});
    return;
  }
  count_restart(*self_, "worker");
  outcome lost;
  lost.kind = violation::lost;
  lost.message = "the worker failed";
  for (const auto& id : i->second.tasks)
    if (auto found = running_.find(id); found != running_.end() && found->second.worker() == i->first) {
      conclude_with_output(outcome_of(found->second, lost), found->second.report());
      forget(found);
    }
  idle_.erase(std::remove(idle_.begin(), idle_.end(), i->first), idle_.end());
  workers_.erase(i);
  send_outcomes();
  start_waiting();
}

// -- the actor -----------------------------------------------------------------

pool_state::interface::behavior_type pool(pool_state::pointer self, pool_options options, journal_actor journal) {
  self->state.set_up(self, std::move(options), std::move(journal));
  self->set_down_handler([=](const caf::down_msg& x) { self->state.actor_down(x.source); });
  return {
    [=](assignment_batch& x) { self->state.hear(x, self->current_sender()); },
    [=](const stop_attempt& x) { self->state.stop(x); },
    [=](const deadline_change& x) { self->state.set_deadline(x); },
    [=](const custody_notice& x) { self->state.take_notice(x); },
    [=](attempts_done& x) { self->state.take_outcomes(x); },
    [=](caf::update_atom, uint32_t slots) { self->state.resize(slots); },
    [=](caf::put_atom, uint32_t slots, bool follows_node_limit) { self->state.configure(slots, follows_node_limit); },
    [=](const lease_grant& x) { self->state.take_leases(x); },
    [=](const leader_in_sight& x) { self->state.join(x); },
    [=](caf::subscribe_atom, const caf::strong_actor_ptr& keeper) {
      self->state.share_slots(caf::actor_cast<slot_keeper_actor>(keeper));
    },
    [=](const drain_request& x) { return self->state.drain(x); },
    [=](const pools_request&) { return self->state.status(); },
    [=](const workers_request&) { return self->state.workers(); },
    [=](caf::flush_atom) { self->state.take_place(); },
    [=](caf::tick_atom, uint64_t generation) { self->state.tick(generation); },
    [=](const outliving_attempts& x) { self->state.exempt_from_drain(x.ids); },
  };
}

pool_interface spawn_pool(caf::actor_system& system, pool_options options, journal_actor journal) {
  return system.spawn(pool, std::move(options), std::move(journal));
}

} // namespace overwatch
