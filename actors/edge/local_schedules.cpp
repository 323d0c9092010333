#include "actors/edge/local_schedules.hpp"

#include "actors/automation/node_histories.hpp"
#include "actors/automation/schedule_slots.hpp"
#include "actors/automation/schedule_targets.hpp"
#include "actors/state/values/setting_suffix.hpp"
#include "config/log/log.hpp"
#include "messages/codec.hpp"

#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>

namespace overwatch {

namespace {

// Two values, so that a slot does not write the task's payload to the device's flash again.
constexpr std::string_view schedule_orders_prefix = "schedule/orders/";
constexpr std::string_view schedule_progress_prefix = "schedule/progress/";
constexpr auto schedule_boot_value = "schedule/boot"; // exists while the runs of a boot are owed

constexpr size_t max_handled_spans = 32;

using handled_spans = std::vector<std::pair<timestamp, timestamp>>;

/// Keeps the spans sorted and apart. Above the limit it closes the smallest gap.
void add_handled_span(handled_spans& spans, timestamp first, timestamp last) {
  spans.emplace_back(first, last);
  std::ranges::sort(spans);
  while (spans.size() > 1) {
    auto gap = [&](size_t i) { return spans[i].first - spans[i - 1].second; };
    size_t closest = 1;
    for (size_t i = 2; i < spans.size(); ++i)
      closest = gap(i) < gap(closest) ? i : closest;
    if (gap(closest).count() > 0 && spans.size() <= max_handled_spans)
      return;
    spans[closest - 1].second = std::max(spans[closest - 1].second, spans[closest].second);
    spans.erase(spans.begin() + static_cast<std::ptrdiff_t>(closest));
  }
}

/// When the cluster sent the schedule, at the earliest, by the cluster's clock.
timestamp earliest_receipt(const schedule_record& orders) {
  return std::max(orders.created_at, orders.handled.value_or(orders.created_at));
}

bool is_without_task(const schedule_slot& x) { return x.how != slot_outcome::submitted; }

std::string slots_without_task(std::vector<schedule_slot> history) {
  std::erase_if(history, std::not_fn(is_without_task));
  return encode(node_history{{}, std::move(history)});
}

schedule_definition pinned_definition(schedule_definition x, const std::string& node) {
  auto spec = std::make_shared<task_spec>(*x.task.spec);
  spec->placement = {node, {}};
  spec->further.take(on_each_node);
  x.task.spec = std::move(spec);
  x.task_json.clear();
  return x;
}

} // namespace

local_schedules::local_schedules(std::string node, uint64_t seed, const edge_values& stored,
                                 const std::vector<task_id>& unfinished, timestamp now)
  : node_{std::move(node)}, unfinished_{unfinished.begin(), unfinished.end()}, last_time_{now},
    book_{[ids = task_id_generator{seed}](timestamp time) mutable { return ids.next(time, control_partition); },
          [schedules = schedules_.get()](const schedule_record& x, timestamp slot) {
            const auto& spans = schedules->at(x.name).done.spans;
            return std::ranges::any_of(spans,
                                       [&](const auto& span) { return span.first <= slot && slot <= span.second; });
          }} {
  for (const auto& [key, value] : stored) {
    auto name = setting_suffix(key, schedule_orders_prefix);
    auto done = name ? stored.find(std::string{schedule_progress_prefix} + *name) : stored.end();
    if (entry x; done != stored.end() && decode(value, x.orders) && decode(done->second, x.done))
      schedules_->emplace(*name, std::move(x));
  }
  owes_boot_runs_ = stored.contains(schedule_boot_value);
  reload(now, false);
}

void local_schedules::note_boot(edge_effects& out) {
  owes_boot_runs_ = true;
  out.values[schedule_boot_value] = "1";
}

void local_schedules::run_boot_schedules(timestamp now, edge_effects& out) {
  owes_boot_runs_ = false;
  out.values[schedule_boot_value].reset();
  for (const auto& [name, x] : *schedules_) {
    if (!runs_after_boot(x.orders.definition, node_, now))
      continue;
    if (auto change = book_.run_now(name, now)) {
      carry_out(*change, out);
      book_.committed(*change, {});
    }
  }
}

void local_schedules::obey(const std::vector<schedule_record>& schedules, timestamp now, edge_effects& out) {
  const auto step = step_to(now);
  std::set<std::string> names;
  auto changed = false;
  for (const auto& x : schedules) {
    if (!x.definition.task.spec || !x.definition.task.payload)
      continue;
    names.insert(x.name);
    changed = accept(x, now, out) || changed;
  }
  for (auto i = schedules_->begin(); i != schedules_->end();) {
    if (names.contains(i->first)) {
      ++i;
      continue;
    }
    out.values[std::string{schedule_orders_prefix} + i->first].reset();
    out.values[std::string{schedule_progress_prefix} + i->first].reset();
    book_.forget(i->first);
    with_news_.erase(i->first);
    i = schedules_->erase(i);
  }
  if (changed || step)
    reload(now, step && step->forward());
}

bool local_schedules::accept(const schedule_record& x, timestamp now, edge_effects& out) {
  auto [place, is_new] = schedules_->try_emplace(x.name);
  auto& [orders, done] = place->second;
  auto definition = pinned_definition(x.definition, node_);
  if (!is_new && orders.created_at == x.created_at && encode(orders.definition) == encode(definition))
    return false;
  if (is_new || orders.created_at != x.created_at) {
    done.origin = x.created_at;
    done.history.clear();
  }
  orders = {x.name, std::move(definition), x.created_at, x.handled, {}, {}, {}, {}};
  done.handled = is_new ? now : std::max(done.handled, now);
  if (x.definition.overlap != overlap_policy::queue && !done.queued.empty()) {
    schedule_record waited;
    waited.queued = std::exchange(done.queued, {});
    waited.history = std::move(done.history);
    skip_queued(waited);
    done.history = std::move(waited.history);
    with_news_.insert(x.name);
  }
  // What a clock that was ahead has handled says nothing about the slots of the new definition.
  const auto receipt = earliest_receipt(x);
  const auto present = std::max(now, receipt);
  while (!done.spans.empty() && done.spans.back().first > present)
    done.spans.pop_back();
  if (!done.spans.empty())
    done.spans.back().second = std::min(done.spans.back().second, present);
  if (receipt <= now + longest_wait_for_clock) // a later boot with an old time must not run these either
    add_handled_span(done.spans, receipt - longest_outage, receipt);
  out.values[std::string{schedule_orders_prefix} + x.name] = encode(orders);
  out.values[std::string{schedule_progress_prefix} + x.name] = encode(done);
  return true;
}

// The cluster's times are valid only once this node's clock has reached them.
void local_schedules::reload(timestamp now, bool jumped) {
  auto is_reached = [&](timestamp time) { return time <= now + longest_wait_for_clock; };
  for (const auto& [name, x] : *schedules_) {
    auto record = x.orders;
    auto receipt = earliest_receipt(x.orders);
    if (!is_reached(record.created_at))
      record.created_at = x.done.origin;
    record.handled = is_reached(receipt) ? std::max(x.done.handled, receipt) : x.done.handled;
    record.queued = x.done.queued;
    record.last_task = x.done.last_task;
    record.history = x.done.history;
    if (auto fault = book_.load(std::move(record), unfinished_.contains(x.done.last_task)))
      log_line(severity::error, "edge", "cannot run a schedule on this node",
               {{"schedule", name}, {"reason", fault.message}});
  }
  book_.follow_clock(now, jumped);
}

// Calls come every few seconds, so a longer gap is a step of the clock, or a machine that was suspended.
std::optional<clock_step> local_schedules::step_to(timestamp now) {
  const clock_step step{std::exchange(last_time_, now), now};
  return step.by() < -clock_tolerance || step.by() > longest_wait_for_clock ? std::optional{step} : std::nullopt;
}

void local_schedules::task_ended(const task_record& task, timestamp now, edge_effects& out) {
  unfinished_.erase(task.spec.id);
  if (book_.task_ended(task.spec.id))
    tick(now, out);
}

std::optional<timestamp> local_schedules::next_due() const {
  return owes_boot_runs_ ? std::optional{last_time_} : book_.next_due();
}

void local_schedules::tick(timestamp now, edge_effects& out) {
  if (auto step = step_to(now))
    reload(now, step->forward());
  if (owes_boot_runs_)
    run_boot_schedules(now, out);
  for (auto& change : book_.take_due(now, max_schedules)) {
    carry_out(change, out);
    book_.committed(change, {});
  }
}

void local_schedules::carry_out(schedule_change& change, edge_effects& out) {
  auto& [orders, done] = schedules_->at(change.name);
  const auto& before = *book_.find(change.name);
  const auto& after = *change.record;
  auto first = *after.handled; // of the slots that were taken now
  auto take = [&](timestamp slot) { first = slot > *before.handled ? std::min(first, slot) : first; };
  for (auto slot : after.queued)
    take(slot);
  for (const auto& task : std::vector{change.tasks}) {
    take(*task.spec->scheduled_at);
    if (const auto reason = start(task, out); !reason.empty())
      refuse_task(change, task.spec->id, reason);
  }
  // A clock that is far behind shows the same times after each boot, and they are no slots of the schedule.
  if (after.handled != before.handled && first >= earliest_receipt(orders) - longest_outage)
    add_handled_span(done.spans, first == before.next ? *before.handled : first, *after.handled);
  done.origin = after.created_at;
  done.handled = *after.handled;
  done.queued = after.queued;
  done.last_task = after.last_task;
  if (slots_without_task(before.history) != slots_without_task(after.history))
    with_news_.insert(change.name);
  done.history = after.history;
  trim_node_history(done.history);
  out.values[std::string{schedule_progress_prefix} + change.name] = encode(done);
}

std::vector<edge_slots> local_schedules::take_news() {
  std::vector<edge_slots> result;
  for (; !with_news_.empty() && result.size() < max_reported_schedules; with_news_.erase(with_news_.begin()))
    result.push_back({*with_news_.begin(), schedules_->at(*with_news_.begin()).done.history});
  return result;
}

void local_schedules::repeat_news() {
  for (const auto& [name, x] : *schedules_)
    if (std::ranges::any_of(x.done.history, is_without_task))
      with_news_.insert(name);
}

std::string local_schedules::start(const submission& task, edge_effects& out) {
  if (out.disk_is_full || out.outbox_is_full || unfinished_.size() >= max_edge_attempts) {
    const auto* reason = out.disk_is_full     ? "the node's disk is full"
                         : out.outbox_is_full ? "the node's outbox is full"
                                              : "too many of the node's tasks are unfinished";
    log_line(severity::warning, "edge", "skipped a scheduled run",
             {{"schedule", task.spec->origin.id}, {"reason", reason}});
    return reason;
  }
  auto spec = std::make_shared<task_spec>(*task.spec);
  spec->unique_key.clear(); // it has a meaning only in the cluster
  unfinished_.insert(spec->id);
  out.tasks.push_back({std::move(spec), task.payload});
  return {};
}

} // namespace overwatch
