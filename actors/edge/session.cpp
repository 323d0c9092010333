#include "actors/edge/session.hpp"

#include "actors/automation/schedule_book.hpp"
#include "actors/edge/edge_samples.hpp"
#include "actors/edge/login.hpp"
#include "messages/front_bytes.hpp"

#include <caf/typed_response_promise.hpp>

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

constexpr size_t max_held_attempts = 16 * max_edge_attempts; // each partition may fill the node's slots
constexpr size_t max_snapshot_calls = 1'024;
constexpr size_t max_inventories = 100;
constexpr int slots_retry_factor = 5;
constexpr size_t max_listed_snapshots = 10'000;

void sanitize_answer(restore_reply& x) {
  x.error.message.resize(std::min(x.error.message.size(), task_limits::message_bytes));
}

void sanitize_answer(stored_snapshots& x) { x.tasks.resize(std::min(x.tasks.size(), max_listed_snapshots)); }

void sanitize_answer(later_changes_reply& x) { x.tasks.resize(std::min(x.tasks.size(), max_listed_snapshots)); }

void sanitize_answer(undo_reply& x) {
  sanitize_answer(x.restored);
  if (!x.verdict)
    return;
  if (x.verdict->outcome > undo_outcome::superseded)
    x.verdict->outcome = undo_outcome::refused;
  x.verdict->reason = std::string{front_bytes(x.verdict->reason, task_limits::message_bytes)};
  x.verdict->later_tasks.resize(std::min(x.verdict->later_tasks.size(), max_later_changes));
}

} // namespace

void edge_session_state::set_up(caf::event_based_actor* self, edge_session_options options) {
  self_ = self;
  options_ = std::move(options);
  leaders_.resize(options_.links.partitions, {{}, {}, false, self_->clock().now()});
  self_->send(options_.links.port, edge_ready{options_.connection, max_report_bytes});
  self_->send(options_.links.port, edge_frame{options_.connection, seal(encode(std::exchange(options_.welcome, {})))});
  if (options_.briefing.charter)
    send_charter();
  started_at_ = self_->clock().now();
  renew_at_ = started_at_ + credential_lifetime;
  welcomed_with_ = server_skew();
  tick_soon();
}

milliseconds edge_session_state::server_skew() const {
  return std::chrono::duration_cast<milliseconds>(options_.links.clock().time_since_epoch()) -
         std::chrono::duration_cast<milliseconds>(self_->clock().now().time_since_epoch());
}

void edge_session_state::send(const edge_orders& x) {
  self_->send(options_.links.port, edge_frame{options_.connection, seal(encode(x))});
}

void edge_session_state::end(const std::string& reason) {
  self_->send(options_.links.port, edge_hangup{options_.connection, reason});
  self_->quit(make_error(ec::unavailable, reason));
}

// -- the node ------------------------------------------------------------------

void edge_session_state::read(const edge_frame& x) {
  if (self_->clock().now() >= renew_at_) {
    end("the credential is due for renewal");
    return;
  }
  if (clock_shift(server_skew() - welcomed_with_).count() != 0) { // the node's schedules go by the time in its welcome
    end("the clock of this server was set");
    return;
  }
  auto report = read_message<edge_report>(x.bytes, max_report_bytes);
  if (!report) {
    end(describe(report.error()).message);
    return;
  }
  if ((!inventory_ && !report->inventory) || (!entries_.empty() && !report->entries.empty()) ||
      (report->inventory && report->inventory->held.size() > max_held_attempts)) {
    end("the node violated the protocol");
    return;
  }
  self_->send(options_.links.port, edge_ready{options_.connection, max_report_bytes});
  if (report->inventory)
    take_inventory(*report->inventory);
  for (const auto& answer : report->answers)
    if (auto waiting = calls_.extract(answer.number))
      waiting.mapped()(answer);
  pass_progress(std::move(report->progress));
  take_slots(std::move(report->slots));
  if (const auto host = caf::actor_cast<caf::actor>(options_.host); host && report->disk_full)
    self_->send(host, edge_disk_state{options_.node, options_.epoch, *report->disk_full});
  if (report->monitor_version) {
    monitor_version_ = *report->monitor_version;
    if (report->resources)
      resources_ = std::move(report->resources);
    ask_for_monitors();
  }
  if (report->entries.empty())
    return;
  std::move(report->entries.begin(), report->entries.end(), std::back_inserter(entries_));
  deliver();
}

// A later inventory only changes the node's capacity. Each costs an offer to every partition, so they are limited.
void edge_session_state::take_inventory(edge_inventory x) {
  if (++inventories_ > max_inventories) {
    end("the node has changed its capacity too often");
    return;
  }
  sanitize(x);
  if (inventory_) {
    inventory_->slots = x.slots;
    inventory_->cpus = x.cpus;
    inventory_->memory_mb = x.memory_mb;
  } else {
    for (const auto& one : std::exchange(x.held, {}))
      held_[key_of(one.attempt.id, one.attempt.fence)] = one;
    inventory_ = std::move(x);
  }
  for (partition_id partition = 0; partition < leaders_.size(); ++partition)
    offer(partition);
}

// Live progress is best effort: what comes while the last one is under way is left out.
void edge_session_state::pass_progress(progress_batch x) {
  if (x.attempts.empty() || progress_in_flight_ > 0)
    return;
  sanitize(x, terms_of(options_.shift));
  std::map<partition_id, edge_delivery> parts;
  for (auto& one : x.attempts)
    if (auto i = held_.find(key_of(one.id, one.fence)); i != held_.end() && i->second.partition < leaders_.size())
      parts[i->second.partition].progress.attempts.push_back(std::move(one));
  for (auto& [partition, part] : parts) {
    if (!leaders_[partition].handle)
      continue;
    part.node = options_.node;
    ++progress_in_flight_;
    self_->request(leaders_[partition].handle, options_.links.request_timeout, std::move(part))
      .then([this](const edge_receipt&) { --progress_in_flight_; },
            [this](const caf::error&) { --progress_in_flight_; });
  }
}

// -- schedules -----------------------------------------------------------------

void edge_session_state::take_slots(std::vector<edge_slots> x) {
  for (auto& [schedule, history] : x) {
    if (schedule.size() > max_schedule_name_bytes || (slots_.size() >= max_schedules && !slots_.contains(schedule)))
      continue;
    auto& kept = slots_[schedule];
    kept.assign(history.begin(),
                history.begin() + static_cast<std::ptrdiff_t>(std::min(history.size(), max_node_history)));
    for (auto& slot : kept)
      slot.note = std::string{front_bytes(slot.note, max_run_error_bytes)};
  }
  if (!passes_slots_)
    pass_slots();
}

// After a failure, they are repeated slowly.
void edge_session_state::pass_slots() {
  passes_slots_ = !slots_.empty();
  if (!passes_slots_)
    return;
  edge_slots_request request{options_.node, {}};
  for (; !slots_.empty() && request.schedules.size() < max_reported_schedules; slots_.erase(slots_.begin()))
    request.schedules.push_back({slots_.begin()->first, std::move(slots_.begin()->second)});
  self_->request(options_.links.router, options_.links.request_timeout, request)
    .then([this](const edge_receipt&) { pass_slots(); },
          [this, request](const caf::error&) {
            for (const auto& [schedule, history] : request.schedules)
              slots_.try_emplace(schedule, history);
            self_->delayed_send(self_, slots_retry_factor * options_.links.retry, caf::put_atom::value);
          });
}

// -- monitors ------------------------------------------------------------------

// After a failure the node's next report asks again.
void edge_session_state::ask_for_monitors() {
  if (std::exchange(asks_for_monitors_, true)) {
    asks_again_ = true;
    return;
  }
  auto resources = std::exchange(resources_, {});
  if (resources)
    shift_times(*resources, options_.shift, options_.links.clock());
  auto answered = [this] {
    asks_for_monitors_ = false;
    if (std::exchange(asks_again_, false))
      ask_for_monitors();
  };
  self_
    ->request(options_.links.router, options_.links.request_timeout,
              edge_watch_request{options_.node, monitor_version_, {}, std::move(resources)})
    .then(
      [this, answered](watch_orders& orders) {
        pass_monitors(orders);
        answered();
      },
      [answered](const caf::error&) { answered(); });
}

void edge_session_state::pass_monitors(watch_orders& x) {
  ordered_ = x.version;
  if (std::exchange(monitor_version_, x.version) == x.version && !x.changed && !x.report_all)
    return;
  edge_orders orders;
  orders.monitors = std::make_shared<const watch_orders>(std::move(x));
  send(orders);
}

// -- the host ------------------------------------------------------------------

// A new schedule counts from now on the cluster's clock, whatever the node's says.
void edge_session_state::send_charter() {
  auto charter = std::make_shared<edge_charter>(*options_.briefing.charter);
  for (auto& schedule : charter->schedules)
    schedule.handled = options_.links.clock();
  edge_orders orders;
  orders.charter = std::move(charter);
  send(orders);
}

void edge_session_state::brief(const edge_briefing& x) {
  auto before = std::exchange(options_.briefing, x);
  if (!before.charter || encode(*before.charter) != encode(*x.charter))
    send_charter();
  if (x.charter->removed || (before.charter && encode(before.terms) == encode(x.terms)))
    return;
  for (partition_id partition = 0; partition < leaders_.size(); ++partition)
    offer(partition);
  if (before.charter)
    ask_for_monitors();
}

void edge_session_state::join(const leader_in_sight& x) {
  if (x.partition >= leaders_.size())
    return;
  auto& known = leaders_[x.partition];
  if (known.handle)
    known.lost_at = self_->clock().now();
  known.handle = caf::actor_cast<scheduler_actor>(x.scheduler);
  known.answered = false;
  offer(x.partition);
  tick_soon();
}

// -- schedulers ----------------------------------------------------------------

void edge_session_state::offer(partition_id partition, message_mark answers) {
  const auto& to = leaders_[partition];
  if (!inventory_ || !to.handle || !options_.briefing.charter)
    return;
  const auto& terms = options_.briefing.terms;
  const auto slots = inventory_->slots;
  edge_offer x{{{}, options_.node, slots, slots > 0, edge_worker(terms.offline), ++offers_, answers},
               {options_.node, slots, inventory_->cpus, inventory_->memory_mb, terms.labels},
               inventory_->task_types,
               options_.epoch,
               terms.any_work,
               options_.remembers_since};
  for (const auto& [key, one] : held_)
    if (one.partition == partition)
      x.pool.held.push_back(one.attempt);
  self_->send(to.handle, std::move(x), caf::actor_cast<caf::strong_actor_ptr>(self_));
  tick_soon();
}

void edge_session_state::hear(assignment_batch& x, const caf::strong_actor_ptr& sender) {
  if (!inventory_ || x.partition >= leaders_.size())
    return;
  auto& from = leaders_[x.partition];
  if (!(from.heard < x.mark))
    return; // it was overtaken by what the scheduler said later
  from.heard = x.mark;
  // Only a scheduler that has accepted the offer learns of the snapshotter, so an older session cannot replace it.
  // It names no hooked types, because they would apply to the tasks of all nodes.
  if (from.handle && sender && from.handle.address() == sender->address() && !std::exchange(from.answered, true))
    self_->send(from.handle, snapshotter_offer{options_.node, caf::actor_cast<caf::strong_actor_ptr>(self_), {}});
  for (auto& one : x.attempts)
    assign(x.partition, std::move(one));
  if (x.report)
    answer_scheduler(x.partition, x.mark);
}

// The scheduler requeues what an answer does not name. A node that has moved to another server may have attempts that
// this session never saw, so the node first has to show that it still uses this connection.
void edge_session_state::answer_scheduler(partition_id partition, message_mark question) {
  calls_[++last_call_] = [this, partition, question](const snapshot_answer&) { offer(partition, question); };
  edge_orders orders;
  orders.partition = partition;
  orders.calls.push_back({last_call_, snapshot_action::ping, {}});
  send(orders);
}

// The node's clock decides when a deadline has passed there.
void edge_session_state::assign(partition_id partition, assignment x) {
  const held_attempt attempt{x.task.spec->id, x.fence, false, x.task.spec->deadline};
  if (attempt.deadline && options_.shift.count() != 0) {
    auto spec = std::make_shared<task_spec>(*x.task.spec);
    *spec->deadline -= options_.shift;
    x.task.spec = std::move(spec);
  }
  edge_orders orders;
  orders.partition = partition;
  orders.attempts.push_back(std::move(x));
  if (auto body = encode(orders); body.size() < max_orders_bytes / 2) {
    held_[key_of(attempt.id, attempt.fence)] = {partition, attempt};
    self_->send(options_.links.port, edge_frame{options_.connection, seal(body)});
    return;
  }
  attempt_outcome refused;
  refused.id = attempt.id;
  refused.fence = attempt.fence;
  refused.kind = violation::exception;
  refused.retryable = false;
  refused.message = "the results of its dependencies exceed the 32 MiB that an edge node accepts";
  if (const auto& to = leaders_[partition].handle)
    self_->send(to, outcome_batch{{std::move(refused)}});
}

void edge_session_state::set_deadline(deadline_change x) {
  if (auto i = held_.find(key_of(x.id, x.fence)); i != held_.end())
    i->second.attempt.deadline = x.deadline;
  if (x.deadline)
    *x.deadline -= options_.shift;
  edge_orders orders;
  orders.deadlines.push_back(x);
  send(orders);
}

workers_reply edge_session_state::workers() const {
  workers_reply result;
  for (const auto& [key, one] : held_) {
    auto& worker = result.workers.emplace_back();
    worker.node = options_.node;
    worker.busy = true;
    worker.task = one.attempt.id;
  }
  return result;
}

template <class Reply>
caf::result<Reply> edge_session_state::call(snapshot_action action, const task_id& id, edge_orders orders) {
  if (calls_.size() >= max_snapshot_calls)
    return make_error(ec::overloaded, "edge node " + options_.node + " does not answer");
  auto promise = self_->make_response_promise<Reply>();
  calls_[++last_call_] = [promise](const snapshot_answer& answer) mutable {
    if (Reply reply; !answer.error && decode(answer.body, reply)) {
      sanitize_answer(reply);
      promise.deliver(std::move(reply));
    } else {
      promise.deliver(make_error(ec::internal, answer.error.message.substr(0, task_limits::message_bytes)));
    }
  };
  orders.calls.push_back({last_call_, action, id});
  send(orders);
  return promise;
}

caf::result<restore_reply> edge_session_state::restore(const restore_request& x) {
  auto known = restored_.find(x.id);
  if (known == restored_.end())
    return call<restore_reply>(snapshot_action::restore, x.id);
  sanitize_answer(known->second);
  return known->second;
}

caf::result<later_changes_reply> edge_session_state::list_later_changes(const later_changes_request& x) {
  if (!inventory_ || !inventory_->lists_later_changes || restored_.contains(x.id))
    return later_changes_reply{};
  return call<later_changes_reply>(snapshot_action::list_later_changes, x.id);
}

// If the node has restored the files itself, the `restore_request` that follows gets that result.
caf::result<undo_reply> edge_session_state::undo(const undo_request& x) {
  if (!inventory_ || !inventory_->records_paths || restored_.contains(x.id))
    return undo_reply{};
  edge_orders orders;
  orders.undo = std::make_shared<const undo_request>(x);
  return call<undo_reply>(snapshot_action::undo, x.id, std::move(orders));
}

caf::result<stored_snapshots> edge_session_state::list_snapshots() {
  return call<stored_snapshots>(snapshot_action::list, {});
}

// -- the timer -----------------------------------------------------------------

void edge_session_state::tick_soon() {
  auto waits = [](const leader& x) { return !x.answered; };
  if (!ticking_ && std::ranges::any_of(leaders_, waits)) {
    ticking_ = true;
    self_->delayed_send(self_, options_.links.retry, caf::tick_atom::value);
  }
}

void edge_session_state::tick() {
  ticking_ = false;
  if (!options_.briefing.charter && self_->clock().now() - started_at_ >= options_.links.leaderless_limit) {
    end("the replica of this server is behind");
    return;
  }
  for (partition_id partition = 0; partition < leaders_.size(); ++partition) {
    const auto& known = leaders_[partition];
    if (!known.handle && self_->clock().now() - known.lost_at >= options_.links.leaderless_limit) {
      end("this server cannot reach the leader of partition " + std::to_string(partition));
      return;
    }
    if (!known.answered)
      offer(partition);
  }
  tick_soon();
}

caf::behavior edge_session(caf::stateful_actor<edge_session_state>* self, edge_session_options options) {
  auto& state = self->state;
  state.set_up(self, std::move(options));
  return {
    [&state](const edge_frame& x) { state.read(x); },
    [&state](const edge_hangup& x) { state.end(x.reason); },
    [&state](const edge_briefing& x) { state.brief(x); },
    [&state](const leader_in_sight& x) { state.join(x); },
    [&state](caf::update_atom) { state.ask_for_monitors(); },
    // As a pool. It has no leases and no slots of its own to set.
    [&state, self](assignment_batch& x) { state.hear(x, self->current_sender()); },
    [&state](const stop_attempt& x) {
      edge_orders orders;
      orders.stops.push_back(x);
      state.send(orders);
    },
    [&state](const deadline_change& x) { state.set_deadline(x); },
    [&state](const workers_request&) { return state.workers(); },
    [](const pools_request&) { return pool_status{}; },
    [](caf::update_atom, uint32_t) {},
    // As a snapshotter.
    [&state](const restore_request& x) { return state.restore(x); },
    [&state](const later_changes_request& x) { return state.list_later_changes(x); },
    [&state](const undo_request& x) { return state.undo(x); },
    [&state](const stored_snapshots_request&) { return state.list_snapshots(); },
    [&state](const release_snapshot& x) {
      edge_orders orders;
      orders.releases.push_back(x);
      state.send(orders);
    },
    [&state](caf::tick_atom) { state.tick(); },
    [&state](caf::put_atom) { state.pass_slots(); },
    [&state](caf::flush_atom) { state.deliver(); },
  };
}

} // namespace overwatch
