#include "actors/execution/pool.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <algorithm>

/// The half of the pool that watches what runs: reports, time limits, stops, and questions about it.
namespace overwatch {

namespace {

constexpr size_t max_workers_in_reply = 1'000;

} // namespace

// -- reports -------------------------------------------------------------------

// True if the attempt has logged lines.
bool pool_state::pass_report(running_attempt& x, std::map<partition_id, progress_batch>& progress) const {
  auto report = x.take_progress(options_.clock);
  return report && !progress[x.what().partition].attempts.emplace_back(std::move(*report)).lines.empty();
}

void pool_state::pass_reports() {
  std::map<partition_id, progress_batch> progress;
  for (auto& [id, x] : running_)
    if (pass_report(x, progress))
      leaders_[x.what().partition].output.add(attempt_of(x.what()), x.report(), false);
  send_reports(std::move(progress));
  for (const auto& [partition, x] : leaders_)
    send_output(partition);
}

// Progress that no scheduler can take is not missed: the next replaces it.
void pool_state::send_reports(std::map<partition_id, progress_batch> progress) {
  for (auto& [partition, batch] : progress)
    if (auto i = leaders_.find(partition); i != leaders_.end() && i->second.handle)
      self_->send(i->second.handle, std::move(batch));
}

// -- stopping ------------------------------------------------------------------

running_attempt* pool_state::find_running(const attempt_name& name) {
  auto i = running_.find(name.id);
  return i != running_.end() && i->second.what().fence == name.fence ? &i->second : nullptr;
}

void pool_state::ask_to_stop(running_attempt& x, cancellation::cause why) {
  if (!x.request_stop(why, self_->clock().now() + options_.stop_grace))
    return;
  if (options_.make_worker)
    self_->send(workers_.at(x.worker()).handle, stop_attempt{x.what().task.spec->id, x.what().fence, why});
  tick_at(x.due_at());
}

void pool_state::stop(const stop_attempt& x) {
  auto is_meant = [&](const assignment& y) { return y.task.spec->id == x.id && y.fence == x.fence; };
  if (x.cause == cancellation::cause::gate) {
    send_back(waiting_.take(is_meant));
    send_outcomes();
    return;
  }
  if (auto* running = find_running({x.id, x.fence})) {
    ask_to_stop(*running, x.cause);
    return;
  }
  if (auto i = capturing_.find(x.id); i != capturing_.end() && i->second.what.fence == x.fence) {
    i->second.stop = x.cause;
    self_->send(options_.snapshotter, stop_capture{x.id});
    return;
  }
  for (const auto& what : waiting_.take_with_behind(is_meant))
    conclude(x.cause == cancellation::cause::shutdown
               ? sent_back(what)
               : never_began(what, outcome::failed("cancelled before the handler started")));
  send_outcomes();
  start_waiting();
}

void pool_state::set_deadline(const deadline_change& x) {
  if (auto* running = find_running({x.id, x.fence})) {
    tick_at(running->set_deadline(x.deadline, self_->clock().now(), options_.clock()));
    return;
  }
  auto change = [&](assignment& y) { // its handler was not called yet
    if (y.task.spec->id != x.id || y.fence != x.fence)
      return false;
    auto spec = std::make_shared<task_spec>(*y.task.spec);
    spec->deadline = x.deadline;
    y.task.spec = std::move(spec);
    return true;
  };
  if (auto i = capturing_.find(x.id); i != capturing_.end())
    change(i->second.what);
  waiting_.for_each_behind(change);
  waiting_.for_each([&](assignment& y) {
    if (change(y))
      watch_deadline_of(y);
  });
}

// The handler did not stop: its thread stays with it, its slot and its task go on without it.
void pool_state::abandon(running_map::iterator ignored) {
  const auto& x = ignored->second;
  workers_.at(x.worker()).abandoned = true;
  auto result =
    outcome_of(x, outcome::failed("the handler did not stop within " +
                                  std::to_string(options_.stop_grace.count() / 1000) + " s and may still be running"));
  result.execution = std::max(std::chrono::microseconds{0}, options_.clock() - x.began());
  conclude_with_output(std::move(result), x.report());
  forget(ignored);
}

void pool_state::watch_time(time_point time) {
  std::vector<task_id> fenced_off;
  for (auto& [id, x] : running_) {
    if (time >= x.due_at())
      ask_to_stop(x, x.limit_cause());
    if (time >= x.due_at()) // now the end of the grace period
      fenced_off.push_back(id);
  }
  for (const auto& id : fenced_off)
    abandon(running_.find(id));
}

// Its deadline is watched while it waits.
void pool_state::watch_deadline_of(const assignment& what) {
  if (const auto& deadline = what.task.spec->deadline)
    tick_at(self_->clock().now() + (*deadline - options_.clock()));
}

void pool_state::watch_waiting() {
  auto is_late = [time = options_.clock()](const assignment& x) { return has_expired(*x.task.spec, time); };
  for (const auto& what : waiting_.take(is_late)) {
    auto late =
      never_began(what, outcome::failed_for_good("the deadline passed while the task was waiting for a slot"));
    late.kind = violation::timeout;
    conclude(std::move(late));
  }
  waiting_.for_each([&](const assignment& x) { watch_deadline_of(x); });
}

void pool_state::tick_at(time_point time) {
  if (next_tick_ && *next_tick_ <= time)
    return;
  next_tick_ = time;
  auto wait = std::max(caf::actor_clock::duration_type{0}, time - self_->clock().now());
  self_->delayed_send(self_, wait, caf::tick_atom::value, ++tick_generation_);
}

void pool_state::tick(uint64_t generation) {
  if (generation != tick_generation_)
    return; // a nearer one was set since
  next_tick_.reset();
  pass_reports();
  auto time = self_->clock().now();
  watch_time(time);
  watch_waiting();
  watch_leaders(time);
  if (drain_.promise && time >= drain_.until)
    for (auto& [id, x] : running_)
      if (drain_.exempt.count(id) == 0)
        ask_to_stop(x, cancellation::cause::shutdown);
  outcomes_.queue_overdue(time, options_.resend_after);
  send_outcomes();
  start_waiting();
  if (auto due = outcomes_.timer())
    tick_at(*due);
  if (!running_.empty() && options_.handler.options.blocking)
    tick_at(time + options_.tick_interval);
  for (const auto& [id, x] : running_)
    tick_at(x.due_at());
}

void pool_state::exempt_from_drain(const std::vector<task_id>& ids) {
  drain_.node_stops = true;
  drain_.exempt.insert(ids.begin(), ids.end());
}

caf::result<drain_reply> pool_state::drain(const drain_request& x) {
  if (drain_.promise)
    return make_error(ec::conflict, "the pool is already draining");
  auto promise = self_->make_response_promise<drain_reply>();
  drain_.promise = promise;
  drain_.until = self_->clock().now() + x.limit;
  tick_at(drain_.until);
  offer_to_all(); // nothing, from now on
  drain_.reply.requeued += static_cast<uint32_t>(waiting_.size() + waiting_.behind());
  send_back(waiting_.take_with_behind([](const assignment&) { return true; }));
  for (auto& [id, x] : capturing_) {
    x.stop = cancellation::cause::shutdown;
    self_->send(options_.snapshotter, stop_capture{id});
  }
  send_outcomes();
  return promise;
}

// Over when nothing runs, and what has ended is in the log, or can not get there.
void pool_state::finish_drain() {
  const auto is_exempt = [this](const auto& x) { return drain_.exempt.count(x.first) > 0; };
  if (!drain_.promise || !drain_.promise->pending() || !std::all_of(running_.begin(), running_.end(), is_exempt) ||
      !waiting_.empty() || !capturing_.empty())
    return;
  auto time = self_->clock().now();
  if (!drain_.settled_by)
    drain_.settled_by = time + options_.settle_limit;
  if ((!outcomes_.empty() || may_get_assignments()) && time < *drain_.settled_by) {
    tick_at(*drain_.settled_by);
    return;
  }
  if (!outcomes_.empty() && options_.kept)
    keep_outcomes();
  drain_.promise->deliver(drain_.reply);
}

// -- looking -------------------------------------------------------------------

std::string describe_subsystems(const std::vector<std::string>& subsystems) {
  std::string result;
  for (const auto& subsystem : subsystems)
    result += (result.empty() ? " (only subsystems " : ", ") + subsystem;
  return result.empty() ? result : result + ')';
}

pool_status pool_state::status() const {
  pool_status result;
  result.task_type = options_.task_type;
  result.node = options_.node;
  result.description = options_.handler.options.description + describe_subsystems(options_.subsystems);
  result.slots = options_.slots;
  result.busy = static_cast<uint32_t>(running_.size() + capturing_.size());
  result.waiting = static_cast<uint32_t>(waiting_.size() + waiting_.behind());
  result.blocking = options_.handler.options.blocking;
  result.started = started_;
  for (const auto& [number, worker] : workers_)
    result.abandoned += worker.abandoned ? 1 : 0;
  return result;
}

workers_reply pool_state::workers() const {
  workers_reply reply;
  auto add = [&](uint64_t number, const worker_entry& worker) {
    worker_status x;
    x.id = options_.node + '/' + options_.task_type + '/' + std::to_string(number);
    x.task_type = options_.task_type;
    x.node = options_.node;
    x.completed = worker.completed;
    x.failed = worker.failed;
    x.busy = !worker.tasks.empty();
    if (x.busy) {
      x.task = worker.tasks.front();
      if (auto i = running_.find(*x.task); i != running_.end())
        x.since = i->second.began();
    }
    reply.workers.push_back(std::move(x));
  };
  if (options_.gives_all)
    for (auto i = running_.begin(); i != running_.end() && reply.workers.size() < max_workers_in_reply; ++i)
      add(i->second.worker(), {{}, {i->first}});
  for (auto busy : {true, false})
    for (const auto& [number, worker] : workers_)
      if (worker.tasks.empty() != busy && reply.workers.size() < max_workers_in_reply)
        add(number, worker);
  return reply;
}

} // namespace overwatch
