#include "actors/edge/agent.hpp"

#include "actors/seams/actor_list.hpp"
#include "config/log/log.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

constexpr milliseconds longest_sleep{5'000};
constexpr milliseconds report_interval{30'000};
constexpr milliseconds local_lease{30'000}; // a command ends by itself if the node stands still for so long
constexpr milliseconds last_delivery{2'000};
constexpr milliseconds first_orders_wait{10'000}; // for a server that neither answers nor refuses the connection
constexpr milliseconds full_disk_lasts{10'000};
constexpr milliseconds drain_slack{20'000};
constexpr std::chrono::minutes local_restore_timeout{120}; // above the snapshotter's own limit, which says why

// The cluster has no part in the restores of the node's own tasks, so their task logs lack this.
void log_restore_remark(const task_id& id, const std::string& remark) {
  if (!remark.empty())
    log_line(severity::info, "edge", "a restore has ended", {{"task", to_string(id)}, {"remark", remark}});
}

} // namespace

void edge_agent_state::set_up(caf::event_based_actor* self, edge_agent_options options) {
  self_ = self;
  options_ = std::move(options);
  random_.seed(options_.seed);
  const auto& node = options_.identity.node;
  const auto stored = outbox_.emplace(*options_.db, options_.outbox_limit).values();
  dropped_ = outbox_->dropped();
  incarnation_ = (random_() ^ static_cast<uint64_t>(options_.clock().time_since_epoch().count())) | 1U;
  awaits_orders_until_ = self_->clock().now() + first_orders_wait;
  if (auto found = stored.find(edge_standing_value); found != stored.end() && !decode(found->second, standing_))
    standing_ = {};
  if (!standing_.boot.empty() && standing_.boot == options_.boot)
    link_.skew = standing_.skew;
  attempts_.emplace(
    attempt_book::options{node, options_.max_lost, random_(), [this](edge_entry x) { return stamp(std::move(x)); }},
    *outbox_, stored);
  schedules_.emplace(node, random_(), stored, attempts_->own_tasks(), options_.clock() + schedule_shift());
  monitors_.emplace(node, random_(), stored, options_.clock());
  if (auto found = stored.find(edge_charter_value); found != stored.end() && !decode(found->second, charter_))
    charter_ = {};
  for (const auto& [task_type, pool] : options_.pools)
    self_->send(pool, leader_in_sight{control_partition, caf::actor_cast<caf::strong_actor_ptr>(self_)});
  for (auto& outcome : attempts_->interrupted())
    conclude(std::move(outcome));
  auto out = effects();
  if (options_.has_booted)
    schedules_->note_boot(out);
  monitors_->flush(out); // what the last run had gathered
  apply(std::move(out));
  link_.next_address = random_();
  report_at_ = self_->clock().now() + report_interval;
  outbox_->set(edge_identity_value, encode(options_.identity));
  if (options_.identity.joined) // also with a full disk
    dial();
  else
    after_commit(needs::disk, [this] { dial(); });
  settle();
}

milliseconds edge_agent_state::own_skew() const {
  return std::chrono::duration_cast<milliseconds>(options_.clock().time_since_epoch()) - options_.uptime();
}

outbox_entry edge_agent_state::stamp(edge_entry x) const {
  auto skew = own_skew();
  x.shift = clock_shift(link_.skew.value_or(skew) - skew);
  return {std::move(x), options_.boot, skew};
}

edge_effects edge_agent_state::effects() const {
  edge_effects x;
  x.outbox_is_full = outbox_->is_full();
  x.disk_is_full = outbox_->is_disk_full();
  return x;
}

void edge_agent_state::apply(edge_effects x) {
  for (const auto& repair : monitors_->take_rollbacks())
    if (options_.snapshotter) {
      ++rollbacks_;
      after_commit(needs::nothing, [this, repair] { roll_back(repair); });
    }
  for (auto& [value, bytes] : x.values)
    outbox_->set(value, std::move(bytes));
  for (auto& entry : x.entries)
    outbox_->add(stamp(std::move(entry)));
  for (auto& task : x.tasks)
    attempts_->submit(std::move(task), options_.clock());
}

// A repair may be what frees the disk, and repeating one does no harm.
edge_agent_state::needs edge_agent_state::needs_of(const attempt_book::record& x) {
  if (!x.own)
    return needs::consent;
  return x.what.task.spec->origin.kind == origin_kind::schedule ? needs::disk : needs::nothing;
}

void edge_agent_state::after_commit(needs what, std::function<void()> action) {
  then_.emplace_back(what, std::move(action));
}

// Ends the handling of every message that changed something.
void edge_agent_state::settle(bool sync) {
  for (const auto& task :
       attempts_->cancel_unwanted([this](const task_spec& x) { return why_not_to_start(x); }, options_.clock())) {
    own_task_ended(task);
    sync = true;
  }
  if (!drain_.promise && rollbacks_ == 0)
    for (auto& one : attempts_->take_startable(options_.clock(), [this](const auto& x) { return holds_back(x); })) {
      const auto what = needs_of(*attempts_->find(one.task.spec->id, one.fence));
      after_commit(what, [this, x = std::move(one)] { start(x); });
      sync = true;
    }
  const auto is_stored = outbox_->commit(sync);
  if (!is_stored && std::exchange(disk_full_until_, self_->clock().now() + full_disk_lasts) <= self_->clock().now())
    log_line(severity::error, "edge", "the disk is full: skipping scheduled runs, and keeping results in memory");
  for (auto& [what, action] : std::exchange(then_, {}))
    if (is_stored || what == needs::nothing || (what == needs::consent && charter_.knows_full_disk))
      action();
    else
      after_commit(what, std::move(action));
  send_outbox();
  finish_drain();
  wake();
}

// -- attempts ------------------------------------------------------------------

void edge_agent_state::tell_pool(const std::string& task_type, assignment_batch x) {
  x.mark = {1, ++marks_};
  if (auto pool = options_.pools.find(task_type); pool != options_.pools.end())
    self_->send(pool->second, std::move(x));
}

void edge_agent_state::greet_pool(const pool_offer& x) { tell_pool(x.task_type, {}); }

// `attempt_book::unleased` stands in for the cluster's lease. The cluster checked the gates when it assigned the
// attempt.
void edge_agent_state::grant(const lease_request& x) {
  self_->send(caf::actor_cast<pool_actor>(self_->current_sender()),
              lease_grant{x.partition, x.sent_at, local_lease, x.attempts});
}

void edge_agent_state::start(assignment x) {
  const auto task_type = x.task.spec->task_type;
  if (options_.pools.contains(task_type)) {
    assignment_batch batch;
    batch.attempts.push_back(std::move(x));
    tell_pool(task_type, std::move(batch));
    return;
  }
  auto refused = returned_attempt(x);
  refused.kind = violation::exception;
  refused.requeue = refused.retryable = false;
  refused.message = "edge node " + options_.identity.node + " has no handler for the task type " + task_type;
  self_->send(self_, outcome_batch{{std::move(refused)}});
}

void edge_agent_state::stop(const stop_attempt& x) {
  const auto* held = attempts_->find(x.id, x.fence);
  if (held == nullptr || held->own)
    return;
  if (held->stage == attempt_book::phase::waiting)
    finish(returned_attempt(held->what), {});
  else
    interrupt(*held, x.cause);
}

void edge_agent_state::interrupt(const attempt_book::record& x, cancellation::cause why) {
  const auto& spec = *x.what.task.spec;
  if (auto pool = options_.pools.find(spec.task_type); pool != options_.pools.end()) // behind its start
    after_commit(needs_of(x), [this, handle = pool->second, order = stop_attempt{spec.id, x.what.fence, why}] {
      self_->send(handle, order);
    });
}

bool edge_agent_state::captures(const task_spec& x) const {
  const auto& hooked = options_.inventory.hooked_types;
  return options_.snapshotter && (!x.snapshot.files.empty() || std::ranges::find(hooked, x.task_type) != hooked.end());
}

void edge_agent_state::take(output_batch x) {
  x.unpack_delays();
  for (auto& chunk : x.chunks)
    attempts_->add_output(std::move(chunk));
  for (auto& outcome : x.ended.outcomes)
    conclude(std::move(outcome));
  settle(!x.ended.outcomes.empty());
}

// Files are rolled back at once: when the cluster hears of the failure, others may have changed them.
void edge_agent_state::conclude(attempt_outcome x) {
  auto* held = attempts_->find(x.id, x.fence);
  if (held == nullptr || held->stage == attempt_book::phase::restoring ||
      (held->own && held->stage == attempt_book::phase::waiting))
    return; // the pool has repeated it
  if (held->stage != attempt_book::phase::running || x.kind == violation::none || !captures(*held->what.task.spec)) {
    finish(x, {});
    return;
  }
  held->stage = attempt_book::phase::restoring;
  auto restored = [this, x](const restore_reply& reply) {
    log_restore_remark(x.id, reply.error.message);
    finish(x, reply);
    settle();
  };
  const auto failed = [restored](const caf::error& why) { restored({describe(why), false, {}}); };
  // An attempt from before a restart has no snapshot if it had not begun, or if the snapshots were lost since.
  const auto may_be_lost = x.kind == violation::lost && !x.requeue && !held->what.task.spec->snapshot.files.empty();
  const auto check_absence = [restored, started_at = held->what.started_at](const snapshots_since& since) {
    const failure lost{ec::not_found, {}, "the snapshot no longer exists on this node"};
    restored({since.time > started_at ? lost : failure{}, false, {}});
  };
  self_->request(options_.snapshotter, local_restore_timeout, restore_request{x.id})
    .then(
      [this, restored, failed, check_absence, may_be_lost](const restore_reply& reply) {
        if (reply.found || reply.error || !may_be_lost)
          restored(reply);
        else
          self_->request(options_.snapshotter, local_restore_timeout, snapshots_since_request{})
            .then(check_absence, failed);
      },
      failed);
}

void edge_agent_state::finish(const attempt_outcome& x, const std::optional<restore_reply>& restored) {
  const auto* held = attempts_->find(x.id, x.fence);
  if (held == nullptr)
    return;
  if (const auto& spec = *held->what.task.spec; held->stage != attempt_book::phase::ended)
    after_commit(needs::nothing, [task = to_string(x.id), type = spec.task_type, attempt = x.fence.attempt,
                                  message = x.message,
                                  status = x.requeue                   ? "requeued"
                                           : x.kind == violation::none ? "completed"
                                                                       : "failed"] {
      log_line(severity::info, "edge", "attempt ended",
               {{"task", task}, {"task_type", type}, {"attempt", attempt}, {"status", status}, {"error", message}});
    });
  assignment_batch settled;
  settled.settled.push_back({x.id, x.fence});
  tell_pool(held->what.task.spec->task_type, std::move(settled));
  if (const auto task = attempts_->end(x, restored, options_.clock()))
    own_task_ended(*task);
}

void edge_agent_state::own_task_ended(const task_record& task) {
  run_schedules([&](timestamp now, edge_effects& out) { schedules_->task_ended(task, now, out); });
  auto out = effects();
  monitors_->task_ended(task, options_.clock(), out);
  apply(std::move(out));
  if (captures(task.spec))
    after_commit(needs::disk, [this, release = release_snapshot{task.spec.id, task.state.snapshot_until}] {
      self_->send(options_.snapshotter, release);
    });
}

void edge_agent_state::roll_back(const task_id& repair) {
  auto ended = [this, repair](const failure& why) {
    if (why)
      log_line(severity::warning, "edge", "cannot roll back a repair",
               {{"task", to_string(repair)}, {"reason", why.message}});
    else
      log_restore_remark(repair, why.message);
    --rollbacks_;
    settle();
  };
  const auto failed = [ended](const caf::error& why) { ended(describe(why)); };
  const auto decided = [this, repair, ended, failed](const undo_reply& x) {
    if (x.verdict && x.verdict->outcome == undo_outcome::refused)
      ended({ec::conflict, {}, x.verdict->reason});
    else if (x.restored.error)
      ended(x.restored.error);
    else if (x.verdict)
      ended({ec::none, {}, x.verdict->reason});
    else // there is no record of its paths
      self_->request(options_.snapshotter, local_restore_timeout, restore_request{repair})
        .then([ended](const restore_reply& y) { ended(y.error); }, failed);
  };
  self_->request(options_.snapshotter, local_restore_timeout, undo_request{repair, undo_cause::repair})
    .then(decided, failed);
}

// -- monitors ------------------------------------------------------------------

watch_orders edge_agent_state::hear(const watch_report& x) {
  auto out = effects();
  auto orders = monitors_->hear(x, options_.clock(), out);
  apply(std::move(out));
  enforce_orders(); // a repair that waits for a slot may no longer be wanted
  settle();
  return orders;
}

void edge_agent_state::add_samples(series_batch& x) {
  auto out = effects();
  monitors_->add(std::move(x.samples), out);
  apply(std::move(out));
  settle(false); // a sync for every check would wear out a memory card
}

// -- time ----------------------------------------------------------------------

void edge_agent_state::tick(uint64_t generation) {
  if (generation != generation_)
    return; // an earlier wake-up took its place
  wakes_at_.reset();
  if (awaits_orders_until_ && self_->clock().now() >= *awaits_orders_until_)
    awaits_orders_until_.reset();
  if (follows_schedules())
    run_schedules([this](timestamp now, edge_effects& out) { schedules_->tick(now, out); });
  auto out = effects();
  if (!drain_.promise)
    monitors_->tick(options_.clock(), out);
  if (self_->clock().now() >= report_at_) {
    report_at_ = self_->clock().now() + report_interval;
    monitors_->flush(out);
    link_.report_due = true;
    if (auto before = std::exchange(dropped_, outbox_->dropped()); before != dropped_)
      log_line(severity::warning, "edge", "the outbox or the disk is full: dropped entries, samples first",
               {{"entries", dropped_ - before}});
  }
  apply(std::move(out));
  for (const auto& one : attempts_->unleased(options_.uptime()))
    stop(one);
  enforce_orders();
  watch_clock();
  settle();
}

void edge_agent_state::wake() {
  const auto now = self_->clock().now();
  auto next = std::min<time_point>(now + longest_sleep, report_at_);
  if (drain_.promise) {
    next = std::min<time_point>(next, now + last_delivery);
  } else {
    auto slot = follows_schedules() ? schedules_->next_due() : std::nullopt;
    if (slot)
      *slot -= schedule_shift();
    next = std::min(next, awaits_orders_until_.value_or(next));
    for (const auto& due : {slot, attempts_->next_due()})
      if (due)
        next = std::min<time_point>(
          next, now + std::clamp<std::chrono::microseconds>(*due - options_.clock(), milliseconds{1}, longest_sleep));
  }
  if (wakes_at_ && *wakes_at_ <= next)
    return;
  wakes_at_ = next;
  self_->delayed_send(self_, std::max(next, now) - now, caf::tick_atom::value, ++generation_);
}

// -- stopping ------------------------------------------------------------------

caf::result<drain_reply> edge_agent_state::drain(const drain_request& x) {
  drain_.promise = self_->make_response_promise<drain_reply>();
  drain_.pools = options_.pools.size();
  options_.inventory.slots = 0;
  send_inventory();
  for (const auto& [task_type, pool] : options_.pools) {
    auto drained = [this](const drain_reply& reply) {
      drain_.reply = {drain_.reply.finished + reply.finished, drain_.reply.requeued + reply.requeued};
      drain_.until = self_->clock().now() + last_delivery;
      --drain_.pools;
      auto out = effects();
      monitors_->flush(out);
      apply(std::move(out));
      settle();
    };
    self_->request(pool, x.limit + drain_slack, x).then(drained, [drained](const caf::error&) { drained({}); });
  }
  for (const auto& [value, held] : attempts_->records())
    if (held.stage == attempt_book::phase::waiting)
      stop({held.what.task.spec->id, held.what.fence, cancellation::cause::shutdown});
  auto promise = *drain_.promise;
  settle();
  return promise;
}

// What is not delivered by then stays in the outbox.
void edge_agent_state::finish_drain() {
  if (!drain_.promise || drain_.pools > 0 || (link_.sending && self_->clock().now() < drain_.until))
    return;
  drain_.promise->deliver(drain_.reply);
  self_->quit();
}

caf::behavior edge_agent(caf::stateful_actor<edge_agent_state>* self, edge_agent_options options) {
  name_own_thread(self, "edge-agent");
  auto& state = self->state;
  state.set_up(self, std::move(options));
  return {
    // As the scheduler.
    [&state](const pool_offer& x, const caf::strong_actor_ptr&) { state.greet_pool(x); },
    [&state](const lease_request& x) { state.grant(x); },
    [&state](const start_request& x) { state.grant(x.asked); },
    [&state](outcome_batch& x) {
      state.take({{}, std::move(x)});
    },
    [&state](output_batch& x) {
      state.take(std::move(x));
      return output_reply{};
    },
    [&state](progress_batch& x) { state.pass_progress(x); },
    // As the health manager and the series keeper.
    [&state](const watch_report& x) { return state.hear(x); },
    [&state](series_batch& x) {
      state.add_samples(x);
      return series_written{};
    },
    [&state](const edge_frame& x) { state.read(x); },
    [&state](const edge_hangup& x) { state.hang_up(x); },
    [&state](const node_capacity& x) { state.set_capacity(x); },
    [&state](const drain_request& x) { return state.drain(x); },
    [&state](caf::tick_atom, uint64_t generation) { state.tick(generation); },
    [&state](caf::connect_atom) { state.dial(); },
  };
}

caf::actor spawn_edge_agent(caf::actor_system& system, bool own_thread, edge_agent_options options) {
  return own_thread ? system.spawn<caf::detached>(edge_agent, std::move(options))
                    : system.spawn(edge_agent, std::move(options));
}

} // namespace overwatch
