#include "tests/actors/scheduling/scheduling_model.hpp"

#include "messages/exclusive_names.hpp"
#include "messages/lock_order.hpp"
#include "messages/replacement.hpp"
#include "messages/task_rank.hpp"
#include "messages/worker_versions.hpp"
#include "tests/support/exhaustive.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace overwatch::test {

namespace {

// The keys that running tasks hold, with the task's limit for each.
std::map<std::string, uint32_t> modelled_keys(const task_spec& x) {
  std::map<std::string, uint32_t> result;
  for (const auto& name : x.resources.exclusive)
    result["exclusive:" + name] = 1;
  for (const auto& [key, limit] : concurrency_limits_of(x))
    result["concurrency:" + key] = limit;
  for (const auto& prefix : x.snapshot.keys)
    result["snapshot:" + prefix] = 1;
  return result;
}

bool is_retry_with_names(const scheduling_model::task& x) { return x.spec.further.get(resumes_locks).has_value(); }

// A task holds all its keys while it runs, and only its exclusive names during its backoff.
bool holds_key(const scheduling_model::task& x, const std::string& key) {
  const auto keeps = x.state.status == task_status::retrying && is_retry_with_names(x) && key.starts_with("exclusive:");
  return (keeps || x.state.status == task_status::running) && modelled_keys(x.spec).contains(key);
}

std::set<std::string> rate_keys(const task_spec& x) {
  std::set<std::string> result;
  for (const auto& rate : rate_limits_of(x))
    result.insert(rate.key);
  return result;
}

bool has_same_limit(const task_spec& x, const task_spec& y) {
  const auto keys = modelled_keys(x);
  const auto rates = rate_keys(x);
  return std::ranges::any_of(keys, [&](const auto& key) { return modelled_keys(y).count(key.first); }) ||
         std::ranges::any_of(rates, [&](const auto& key) { return rate_keys(y).count(key); });
}

// Whether `x` is the older task of one tenant, and nothing can have parked it that did not park `y`.
bool arrived_before(const scheduling_model::task& x, const scheduling_model::task& y) {
  const auto has_same_limits = modelled_keys(x.spec) == modelled_keys(y.spec) &&
                               rate_keys(x.spec) == rate_keys(y.spec) && x.spec.on_closed_gate == y.spec.on_closed_gate;
  return (has_same_limits || !can_be_parked(x.spec)) && !is_retry_with_names(y) &&
         x.spec.fairness_key == y.spec.fairness_key && !x.moved && !y.moved && x.state.queued_at && y.state.queued_at &&
         *x.state.queued_at < *y.state.queued_at;
}

bool is_modelled_lock(const std::pair<const std::string, uint32_t>& key) {
  return key.second == 1 && !key.first.starts_with("snapshot:");
}

} // namespace

bool can_be_parked(const task_spec& x) {
  return !modelled_keys(x).empty() || !x.rate.key.empty() || !x.required_gates.empty();
}

bool has_same_class(const task_spec& x, const task_spec& y) {
  auto fields = [](const task_spec& z) {
    return std::tie(z.task_type, z.subsystem, z.placement.node, z.placement.labels, z.required_gates, z.resources.cpu,
                    z.resources.io, z.resources.memory_mb);
  };
  return fields(x) == fields(y) && x.further.get(pinned_version) == y.further.get(pinned_version);
}

std::pair<uint64_t, uint64_t> scheduling_seeds(uint64_t usual, uint64_t exhaustive) {
  const char* range = std::getenv("OVERWATCH_SCHEDULING_SEEDS");
  if (range == nullptr)
    return {1, usual_or_exhaustive(usual, exhaustive)};
  char* rest = nullptr;
  const auto first = std::strtoull(range, &rest, 10);
  return {first, *rest == '-' ? std::strtoull(rest + 1, nullptr, 10) : first};
}

std::string scheduling_model::obstacle(const task& x, milliseconds margin) const {
  const auto& spec = x.spec;
  const auto earliest = x.state.status == task_status::retrying ? x.state.due : spec.scheduled_at;
  if (earliest && *earliest + margin > now)
    return "its time";
  auto before = spec.depends_on;
  for (auto& id : before)
    while (tasks.at(id).state.status == task_status::cancelled && tasks.at(id).spec.further.get(replaced_by))
      id = *tasks.at(id).spec.further.get(replaced_by);
  if (const auto key = spec.further.get(succession_of_key); key && !key->after.is_nil())
    before.push_back(key->after);
  for (const auto& id : before)
    if (!is_terminal(tasks.at(id).state.status))
      return "task " + to_string(id);
  for (const auto& gate : spec.required_gates)
    if (closed_gates.contains(gate))
      return "gate:" + gate;
  if (paused_tenants.contains(spec.fairness_key))
    return "tenant:" + spec.fairness_key;
  auto change_of = [this](const std::string& name) {
    const auto i = changed.find(name);
    return i != changed.end() ? i->second : changed_limit{};
  };
  auto is_stopped = [&](const changed_limit& y) { return y.paused || y.held_until + margin > now; };
  for (const auto& [name, own] : modelled_keys(spec)) {
    uint32_t running = 0;
    for (const auto& [id, other] : tasks)
      running += id != spec.id && holds_key(other, name) ? 1 : 0;
    if (const auto change = change_of(name); is_stopped(change) || running >= (change.limit > 0 ? change.limit : own))
      return name;
  }
  for (const auto& rate : rate_limits_of(spec)) {
    const auto all = starts.contains(rate.key) ? starts.at(rate.key) : std::vector<timestamp>{};
    const auto recent =
      std::count_if(all.begin(), all.end(), [&](auto time) { return time + rate.per + margin > now; });
    if (is_stopped(change_of("rate:" + rate.key)) || std::cmp_greater_equal(recent, rate.limit))
      return "rate:" + rate.key;
  }
  return {};
}

bool scheduling_model::can_run(const task& y, const std::string& shared, bool in_doubt) const {
  auto is_closed = [&](const std::string& gate) { return closed_gates.contains(gate); };
  auto names = rate_keys(y.spec);
  auto is_paused = [&](const std::string& name) { return changed.contains(name) && changed.at(name).paused; };
  const auto keys = modelled_keys(y.spec);
  const auto margin = milliseconds{in_doubt ? -100 : 100};
  auto fits_if_idle = [&](worker idle) {
    idle.running.clear();
    idle.reserved_for.reset();
    return fits(y, idle);
  };
  auto has_worker = [&](const auto& entry) { return fits_if_idle(entry.second); };
  auto is_awaited = [&](const departure& gone) {
    const auto is_known = elected < gone.time || y.spec.created_at < gone.time; // or the leader has not seen its type
    return now + margin < gone.time + patience &&
           (in_doubt ? gone.who.task_type == y.spec.task_type : is_known && fits_if_idle(gone.who));
  };
  auto has_held_a_lock_for_long = [&](const auto& entry) {
    const auto& spec = entry.second.spec;
    if (now + margin < entry.second.state.started_at.value_or(now) + long_lock_hold_of(spec))
      return false;
    return std::any_of(keys.begin(), keys.end(), [&](const auto& key) {
      return key.first != shared && is_modelled_lock(key) && holds_key(entry.second, key.first);
    });
  };
  return (keeps_order(y.spec) || std::ranges::none_of(tasks, has_held_a_lock_for_long)) &&
         std::ranges::none_of(y.spec.required_gates, is_closed) && !paused_tenants.contains(y.spec.fairness_key) &&
         std::ranges::none_of(keys, [&](const auto& key) { return is_paused(key.first); }) &&
         std::ranges::none_of(names, [&](const auto& key) { return is_paused("rate:" + key); }) &&
         (std::ranges::any_of(workers, has_worker) || std::ranges::any_of(departures, is_awaited) ||
          (in_doubt && now + margin < elected + patience));
}

std::string scheduling_model::in_front_of(const task& x, bool in_doubt) const {
  auto place_of = [](const task& y) {
    if (is_retry_with_names(y))
      return std::tuple{false, static_cast<uint8_t>(y.spec.importance), timestamp{}, y.spec.id};
    return std::tuple{true, y.spec.further.get(task_rank).value_or(0), y.arrival.value_or(timestamp::max()), y.spec.id};
  };
  auto holds_up_its_priority = [&](const task& y) {
    const auto margin = milliseconds{in_doubt ? -400 : 400};
    return y.spec.importance == x.spec.importance ||
           (is_retry_with_names(y) &&
            (y.spec.importance < x.spec.importance || now + margin < y.backoff_ended.value_or(now) + precedence));
  };
  for (const auto& key : modelled_keys(x.spec))
    for (const auto& [id, other] : tasks)
      if (is_modelled_lock(key) && other.state.status == task_status::queued && holds_up_its_priority(other) &&
          place_of(other) < place_of(x) && modelled_keys(other.spec).contains(key.first) &&
          can_run(other, key.first, in_doubt))
        return other.spec.name;
  return {};
}

bool scheduling_model::fits(const task& x, const worker& on) const {
  const auto& where = x.spec.placement;
  if (x.spec.task_type != on.task_type || (!on.subsystem.empty() && on.subsystem != x.spec.subsystem) ||
      (!where.node.empty() && where.node != on.node) || !std::ranges::includes(on.labels, where.labels))
    return false;
  const auto pin = x.spec.further.get(pinned_version);
  if (on.is_drained || (pin ? *pin != on.version : on.is_retired))
    return false;
  auto sum = x.spec.resources;
  if (sum.cpu == 0 && sum.io == 0 && sum.memory_mb == 0)
    return true;
  for (const auto& id : on.running) {
    const auto& held = tasks.at(id).spec.resources;
    sum = {sum.cpu + held.cpu, sum.memory_mb + held.memory_mb, sum.io + held.io, {}};
  }
  return sum.cpu <= 1 && sum.io <= 1 && sum.memory_mb <= on.memory_mb &&
         on.reserved_for.value_or(x.spec.id) == x.spec.id;
}

std::string scheduling_model::stalled() const {
  for (const auto& [id, x] : tasks)
    if (!is_terminal(x.state.status) && x.state.status != task_status::running)
      for (const auto& [node, on] : workers)
        if (on.running.size() < on.slots && fits(x, on) && obstacle(x, milliseconds{100}).empty() &&
            in_front_of(x, true).empty())
          return "task " + x.spec.name + " could run on " + node + ", but is " + std::string{name_of(x.state.status)} +
                 " and waits for '" + x.state.waits_for + "'";
  return {};
}

// A queue is as old as its oldest task. A retry is in front of older tasks of its lock, which are in its queue.
double scheduling_model::risen_priority(const task& x) const {
  const auto own = static_cast<double>(x.spec.importance);
  if (x.spec.importance == priority::critical || ageing_step.count() == 0)
    return own;
  auto oldest = x.state.queued_at.value_or(now);
  for (const auto& [id, other] : tasks)
    if (other.state.status == task_status::queued &&
        (other.state.waits_for.empty() || (is_retry_with_names(x) && has_same_limit(other.spec, x.spec))) &&
        other.spec.importance == x.spec.importance && has_same_class(other.spec, x.spec) &&
        other.spec.further.get(task_rank).value_or(0) == x.spec.further.get(task_rank).value_or(0))
      oldest = std::min(oldest, other.state.queued_at.value_or(now));
  const auto steps = std::chrono::duration<double>{now - oldest} / ageing_step;
  return std::max(own - steps, static_cast<double>(priority::high));
}

bool scheduling_model::goes_before(const task& x, const task& y) const {
  if (x.spec.importance != y.spec.importance)
    return static_cast<double>(x.spec.importance) < risen_priority(y);
  const auto own_rank = x.spec.further.get(task_rank).value_or(0);
  if (const auto other_rank = y.spec.further.get(task_rank).value_or(0); own_rank != other_rank)
    return own_rank < other_rank;
  return has_same_class(x.spec, y.spec) && arrived_before(x, y) && (can_be_parked(x.spec) || !is_contested(y));
}

// Other tenants may wait behind the task under its limit, so it may go before its own tenant's older tasks.
bool scheduling_model::is_contested(const task& x) const {
  return std::ranges::any_of(tasks, [&](const auto& entry) {
    return entry.second.spec.fairness_key != x.spec.fairness_key && has_same_limit(entry.second.spec, x.spec);
  });
}

} // namespace overwatch::test
