#include "actors/edge/agent.hpp"
#include "actors/state/values/unwanted_run.hpp"
#include "config/log/log.hpp"

#include <utility>

/// The part of the agent that keeps the cluster's last orders: its schedules, and when its own work has to stop.
namespace overwatch {

void edge_agent_state::take_charter(const edge_charter& x) {
  if (x.removed && !charter_.removed)
    log_line(severity::warning, "edge",
             "the node was removed from the cluster: ending its tasks, schedules and monitors");
  else if (x.held != charter_.held)
    log_line(severity::info, "edge", x.held ? "paused or drained: scheduled runs and repairs wait" : "resumed");
  auto addresses = x.removed ? charter_.addresses : x.addresses;
  charter_ = x;
  charter_.addresses = std::move(addresses);
  charter_.schedules.clear();
  awaits_orders_until_.reset();
  outbox_->set(edge_charter_value, encode(charter_));
  outbox_->bypass_full_disk(x.knows_full_disk);
  run_schedules([&](timestamp now, edge_effects& out) { schedules_->obey(x.schedules, now, out); });
  if (x.removed) {
    watch_orders none;
    none.changed = true;
    auto out = effects();
    monitors_->obey(none, options_.clock(), out);
    apply(std::move(out));
  }
  enforce_orders();
}

// A server whose replica is behind may refuse a valid credential, so only a removal ends anything.
void edge_agent_state::take_refusal(const edge_welcome& x) {
  if (!options_.identity.joined || x.refusal.code != ec::invalid)
    return;
  if (!std::exchange(standing_.refused, true))
    outbox_->set(edge_standing_value, encode(standing_));
  if (x.removed && !charter_.removed) {
    edge_charter last;
    last.removed = true;
    take_charter(last);
  }
}

void edge_agent_state::enforce_orders() {
  const auto is_past_drain = charter_.stop_at && options_.clock() + schedule_shift() >= *charter_.stop_at;
  std::vector<attempt_outcome> unstarted;
  for (const auto& [value, x] : attempts_->records()) {
    const auto is_in_pool = x.stage == attempt_book::phase::running;
    if (charter_.removed && x.stage == attempt_book::phase::waiting)
      unstarted.push_back(returned_attempt(x.what));
    else if (is_in_pool && (charter_.removed || (x.own && charter_.cancels)))
      interrupt(x, cancellation::cause::cancelled);
    else if (is_in_pool && x.own && is_past_drain)
      interrupt(x, cancellation::cause::shutdown);
    else if (is_in_pool && x.own &&
             (standing_.refused || charter_.holds_back(*x.what.task.spec) ||
              !why_not_to_start(*x.what.task.spec).empty()))
      interrupt(x, cancellation::cause::gate); // takes it back only if it still waits for a slot
  }
  for (auto& x : unstarted) {
    x.kind = violation::exception;
    x.requeue = x.retryable = false;
    x.message = "edge node " + options_.identity.node + " was removed";
    finish(x, {});
  }
}

std::string_view edge_agent_state::why_not_to_start(const task_spec& own) {
  return why_unwanted(own, {[this](const std::string& name) { return schedules_->has(name); },
                            [this](const task_id& id) { return monitors_->wants_repair(id, options_.clock()); }});
}

bool edge_agent_state::follows_schedules() const {
  return !drain_.promise && !standing_.refused && !awaits_orders_until_;
}

bool edge_agent_state::holds_back(const task_spec& x) const {
  return !follows_schedules() || charter_.holds_back(x) ||
         (outbox_->is_disk_full() && x.origin.kind == origin_kind::schedule);
}

std::chrono::seconds edge_agent_state::schedule_shift() const {
  return link_.skew ? clock_shift(*link_.skew - own_skew()) : std::chrono::seconds{0};
}

// Slots are on the cluster's clock. The pools and the outbox expect the other times of a task on the node's own.
void edge_agent_state::run_schedules(const std::function<void(timestamp, edge_effects&)>& step) {
  const auto shift = schedule_shift();
  auto out = effects();
  step(options_.clock() + shift, out);
  for (auto& task : out.tasks) {
    auto spec = std::make_shared<task_spec>(*task.spec);
    spec->created_at -= shift;
    if (spec->deadline)
      *spec->deadline -= shift;
    task.spec = std::move(spec);
  }
  apply(std::move(out));
}

void edge_agent_state::set_capacity(const node_capacity& x) {
  auto& own = options_.inventory;
  if (drain_.promise || (own.slots == x.max_concurrent_tasks && own.cpus == x.cpus && own.memory_mb == x.memory_mb))
    return;
  own.slots = x.max_concurrent_tasks;
  own.cpus = x.cpus;
  own.memory_mb = x.memory_mb;
  send_inventory();
}

} // namespace overwatch
