#include "actors/edge/local_monitors.hpp"

#include "actors/edge/edge_samples.hpp"
#include "actors/health/checks/edge_rules.hpp"
#include "actors/health/checks/node_view.hpp"
#include "messages/codec.hpp"

#include <algorithm>

namespace overwatch {

namespace {

constexpr const char* monitor_orders_key = "monitor/orders";
constexpr const char* monitor_counters_key = "monitor/counters";
constexpr const char* monitor_resources_key = "monitor/resources";
constexpr std::string_view monitor_alert_prefix = "monitor/alert/";

/// A sample that is not in the outbox yet. It is stored at once, so that a crash leaves no gap in the history.
struct gathered_sample : series_sample {};
template <class Inspector>
bool inspect(Inspector& f, gathered_sample& x) {
  return f(x.resource_type, x.resource_id, x.metric, x.unit, x.time, x.value);
}

std::string gathered_sample_key(size_t index) { return "monitor/sample/" + std::to_string(index); }

/// Resolved alerts are kept only for the hourly limit of repairs.
alert_book::options local_alert_options() {
  alert_book::options x;
  x.keep = std::chrono::hours{2};
  x.most_kept = max_edge_metrics;
  return x;
}

/// The default if it is missing or damaged: the cluster and the watcher supply it again.
template <class T>
T stored_monitor_value(const edge_values& stored, const char* key) {
  T result;
  auto i = stored.find(key);
  return i != stored.end() && decode(i->second, result) ? result : T{};
}

} // namespace

local_monitors::local_monitors(std::string node, uint64_t seed, const edge_values& stored, timestamp now)
  : node_{std::move(node)}, ids_{seed}, counters_{stored_monitor_value<counters>(stored, monitor_counters_key)},
    alerts_{local_alert_options(), [this](timestamp time) { return ids_.next(time, control_partition); }},
    holds_{monitors_, silences_}, repairs_{monitors_, silences_, holds_,
                                           [this](timestamp time) { return ids_.next(time, control_partition); }} {
  if (counters_.stream == 0)
    counters_.stream = ids_.next(now, control_partition).low;
  take_orders(stored_monitor_value<watch_orders>(stored, monitor_orders_key));
  for (const auto& [key, value] : stored)
    if (key.starts_with(monitor_alert_prefix))
      alerts_.load(value);
  for (auto key = gathered_sample_key(0); stored.contains(key); key = gathered_sample_key(samples_.size()))
    samples_.push_back(stored_monitor_value<gathered_sample>(stored, key.c_str()));
  follow_clock(now);
  for (const auto& state : stored_monitor_value<watch_report>(stored, monitor_resources_key).resources)
    resources_.expect(state, now);
}

// -- orders --------------------------------------------------------------------

uint64_t local_monitors::version() const { return version_; }

void local_monitors::take_orders(const watch_orders& orders) {
  version_ = orders.version;
  complete_ = false;
  while (!monitors_.all().empty())
    monitors_.set(std::string{monitors_.all().begin()->first}, monitor_document{});
  silences_ = {};
  for (const auto& record : orders.monitors) {
    if (record.name != edge_silences_monitor) {
      monitors_.set(record.name, monitor_document{std::make_shared<monitor_definition>(record.definition), {}, {}});
      continue;
    }
    for (const auto& [name, value] : record.definition.options)
      if (silence what; decode(value, what))
        silences_.set(name, std::move(what));
  }
}

void local_monitors::obey(const watch_orders& orders, timestamp now, edge_effects& out) {
  if (!orders.changed || orders.version == version_)
    return;
  follow_clock(now);
  take_orders(orders);
  out.values[monitor_orders_key] = encode(orders);
  for (const auto& key : std::set{resources_.of_node(node_)}) {
    const auto* monitor = monitors_.find(resources_.find(key.first, key.second)->state.monitor);
    if (monitor == nullptr || name_of(monitor->kind) != key.first)
      forget(key, now);
  }
  store(now, out);
}

// The watcher continues from the bad states, so that a restart neither resolves nor confirms them again.
watch_orders local_monitors::orders_for_watcher(uint64_t known) const {
  watch_orders result;
  result.version = version_;
  result.changed = known != version_;
  if (!result.changed)
    return result;
  for (const auto& [name, entry] : monitors_.all()) {
    auto& record = result.monitors.emplace_back(monitors_.record_of(name));
    for (const auto& [type, id] : resources_.of_monitor(name))
      if (const auto& state = resources_.find(type, id)->state; state.status != health_status::healthy)
        record.resources.push_back(state);
  }
  return result;
}

// -- resources -----------------------------------------------------------------

watch_orders local_monitors::hear(const watch_report& report, timestamp now, edge_effects& out) {
  follow_clock(now);
  const auto has_orders = version_ != 0 && report.orders == version_;
  reported_ = reported_ || has_orders;
  complete_ = complete_ || (has_orders && report.all);
  for (const auto& state : report.resources)
    take(state, now);
  for (const auto& key : report.gone) {
    const auto* known = resources_.find(key.first, key.second);
    if (known != nullptr && has_orders && !resources_.has_blind_sibling(known->state, true))
      forget(key, now);
    else
      resources_.miss(key, now);
  }
  if (report.all)
    resources_.miss_others(report, now);
  advance(now, out);
  auto result = orders_for_watcher(report.orders);
  result.report_all = version_ != 0 && !complete_ && !report.all;
  return result;
}

void local_monitors::take(resource_state x, timestamp now) {
  const auto* monitor = monitors_.find(x.monitor);
  if (monitor == nullptr || name_of(monitor->kind) != x.resource_type || !make_edge_resource(x, node_))
    return;
  const auto* known = resources_.find(x.resource_type, x.resource_id);
  if (known == nullptr && resources_.all().size() >= max_edge_resources)
    return;
  if (known == nullptr || known->state.monitor != x.monitor || status_differs(known->state, x))
    change_.report.resources.push_back(x);
  resources_.take(x);
  resource_terms terms;
  terms.interval = monitor->interval;
  terms.is_expected = [taken = resources_.find(x.resource_type, x.resource_id)](const std::string& metric) {
    return taken->had_value.contains(metric);
  };
  alerts_.see(x, terms, now);
}

void local_monitors::forget(const resource_book::key& x, timestamp now) {
  change_.report.gone.push_back(x);
  resources_.remove(x);
  alerts_.forget(x.first, x.second, {}, now);
}

watch_report local_monitors::all_resources() const {
  watch_report result{node_, version_, true, {}, {}};
  for (const auto& [key, x] : resources_.all())
    result.resources.push_back(x.state);
  return result;
}

std::optional<watch_report> local_monitors::current() const {
  if (!reported_)
    return std::nullopt;
  auto result = all_resources();
  result.all = complete_; // else the cluster would resolve the alerts of a monitor that has just been resumed
  return result;
}

// -- samples -------------------------------------------------------------------

void local_monitors::add(std::vector<series_sample> samples, edge_effects& out) {
  for (auto& x : samples) {
    if (!belongs_to_edge(node_, x.resource_type, x.resource_id) || !is_edge_metric(x.metric))
      continue;
    x.unit.resize(std::min(x.unit.size(), 2 * max_edge_unit_bytes)); // the server cuts it between two characters
    out.values[gathered_sample_key(samples_.size())] = encode(gathered_sample{x});
    samples_.push_back(std::move(x));
    if (samples_.size() >= max_batch_samples)
      flush(out);
  }
}

void local_monitors::flush(edge_effects& out) {
  if (samples_.empty())
    return;
  for (size_t i = 0; i < samples_.size(); ++i)
    out.values[gathered_sample_key(i)] = std::nullopt;
  counters_.batch = std::max(counters_.batch + std::chrono::microseconds{1}, samples_.back().time);
  out.entries.push_back(pack_samples(std::exchange(samples_, {}), counters_.stream, counters_.batch));
  out.values[monitor_counters_key] = encode(counters_);
}

// -- repairs and time ----------------------------------------------------------

void local_monitors::task_ended(const task_record& task, timestamp now, edge_effects& out) {
  follow_clock(now);
  if (task.state.status == task_status::cancelled) // it was no longer wanted
    repairs::withdrawn(alerts_, task.spec.id, now);
  for (const auto& id : alerts_.alerts_of_task(task.spec.id))
    for (auto& repair : alerts_.edit(id).memory.repairs)
      if (repair.task == task.spec.id && !repair.ended_at) {
        repair.ended_at = now;
        repair.completed = task.state.status == task_status::completed;
      }
  store(now, out);
}

bool local_monitors::wants_repair(const task_id& task, timestamp now) {
  const auto alerts = alerts_.alerts_of_task(task);
  return !alerts.empty() &&
         std::ranges::all_of(alerts, [&](const task_id& id) { return repairs_.may_start(*alerts_.find(id), now); });
}

void local_monitors::tick(timestamp now, edge_effects& out) {
  follow_clock(now);
  advance(now, out);
}

// A device without a clock battery starts in the past. Its repairs must not wait for that time to pass again.
void local_monitors::follow_clock(timestamp now) {
  if (auto by = now - std::exchange(counters_.clock, now); by < -std::chrono::seconds{1}) {
    alerts_.move_times(by);
    holds_.move_times(by);
    resources_.move_times(by);
  }
}

void local_monitors::advance(timestamp now, edge_effects& out) {
  auto may_exist = [this](const resource_state& x) { return !complete_ || resources_.has_blind_sibling(x, true); };
  for (const auto& key : resources_.lost(now, may_exist))
    forget(key, now);
  alerts_.look(now);
  holds_.look(alerts_, now);
  auto due = repairs_.take_due(alerts_, now, [&](const kept_alert& x) {
    return out.outbox_is_full || !repairs_on_edge(*monitors_.find(x.record.monitor), node_);
  });
  for (auto& task : due.tasks) {
    auto spec = std::make_shared<task_spec>(*task.spec);
    spec->unique_key.clear(); // it is stored with its alert, so it cannot be submitted twice
    out.tasks.push_back({std::move(spec), std::move(task.payload)});
  }
  for (const auto& id : due.rollbacks)
    if (rollbacks_.size() < max_edge_alerts)
      rollbacks_.push_back(id);
  store(now, out);
}

void local_monitors::collect_repair_steps() {
  for (const auto& id : alerts_.changed()) {
    const auto* alert = alerts_.find(id);
    if (alert == nullptr)
      continue;
    const auto& record = alert->record;
    const auto& story = record.story;
    for (auto i = story.size() - std::min<size_t>(alert->news, story.size()); i < story.size(); ++i)
      if (const auto& line = story[i]; line.step >= alert_step::repair && line.step <= alert_step::gave_up)
        change_.repairs.push_back(
          {record.resource_type, record.resource_id, record.metric, id, line.step, line.task, line.text});
  }
}

void local_monitors::store(timestamp now, edge_effects& out) {
  collect_repair_steps();
  auto change = std::exchange(change_, {});
  auto resources_changed = !change.report.resources.empty() || !change.report.gone.empty();
  if (!resources_changed && !alerts_.has_changed())
    return;
  for (auto& alert : alerts_.take_changed(SIZE_MAX))
    out.values[std::string{monitor_alert_prefix} + to_string(alert.id)] = std::move(alert.value);
  if (resources_changed)
    out.values[monitor_resources_key] = encode(all_resources());
  if (resources_changed || !change.repairs.empty()) {
    // By the clock where it can be, so that a data directory that was restored from a copy repeats no number.
    auto clock = static_cast<uint64_t>(std::max<int64_t>(now.time_since_epoch().count(), 0));
    change.sequence = counters_.sequence = std::max(counters_.sequence + 1, clock);
    change.time = now;
    out.entries.push_back({edge_entry_kind::status, encode(change), {}});
  }
  out.values[monitor_counters_key] = encode(counters_);
}

} // namespace overwatch
