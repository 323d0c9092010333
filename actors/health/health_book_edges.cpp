#include "actors/health/alerts/alert_text.hpp"
#include "actors/health/checks/edge_rules.hpp"
#include "actors/health/health_book.hpp"
#include "actors/health/checks/node_view.hpp"
#include "actors/state/documents/edge_clone.hpp"
#include "messages/codec.hpp"

#include <algorithm>

/// The resources and alerts of edge nodes.
namespace overwatch {

namespace {

// One log entry takes further status changes only below these.
constexpr size_t replayed_alerts_per_entry = 200;
constexpr size_t progress_bytes_per_entry = 1 << 20;

constexpr auto late_after = std::chrono::seconds{30};   // a status change that took so long was not made online
constexpr auto overtaken_for = std::chrono::minutes{1}; // an older check shows that the node's clock was set back
constexpr auto overdue_interval = std::chrono::seconds{10};
constexpr auto dropped_alert_lasts = std::chrono::hours{1};
constexpr double wrong_clock_seconds = 30; // more than a slow login can explain

} // namespace

// -- documents -----------------------------------------------------------------

void health_book::edge_changed(const std::string& name, std::optional<edge_record> x) {
  if (const auto* known = edges_.find(name); known != nullptr && (!x || x->joined_at != known->record.joined_at)) {
    edges_.remove(name);
    removed_edges_.insert(name);
  }
  if (x)
    edges_.set(std::move(*x));
}

bool health_book::load_edge_progress(const std::string& name, std::string_view value) {
  edge_progress stored;
  if (!decode(value, stored))
    return false;
  auto* node = edges_.find(name);
  if (node == nullptr || node->record.joined_at != stored.joined_at) {
    removed_edges_.insert(name);
    return true;
  }
  for (const auto& state : std::exchange(stored.resources, {}))
    if (resources_.take(state) && options_.board)
      options_.board->set(state);
  node->progress = std::move(stored);
  return true;
}

void health_book::forget_removed_edges(timestamp now) {
  for (const auto& name : std::exchange(removed_edges_, {})) {
    auto why = title_of("node", name) + " was removed";
    for (const auto& key : std::set{resources_.of_node(name)})
      forget(key, why, now);
    for (const auto& id : std::set{alerts_.active()})
      if (const auto& x = *alerts_.find(id); x.memory.on_edge && x.record.node == name)
        alerts_.forget(x.record.resource_type, x.record.resource_id, why, now);
    forget_node(name, now);
    stage_progress(name);
  }
}

// The next entry gets the document, together with all alerts that have changed by now.
void health_book::stage_progress(const std::string& name) {
  changed_edges_.erase(name);
  auto& value = staged_progress_[name];
  value.reset();
  if (const auto* node = edges_.find(name)) {
    auto stored = node->progress;
    for (const auto& [type, id] : resources_.of_node(name))
      stored.resources.push_back(resources_.find(type, id)->state);
    value = encode(stored);
    staged_bytes_ += value->size();
  }
  for (const auto& id : alerts_.changed())
    if (const auto* x = alerts_.find(id); x != nullptr && x->memory.on_edge && x->record.node == name)
      staged_alerts_.insert(id);
}

void health_book::add_edge_documents(entry& x, std::set<task_id>& first) {
  while (!changed_edges_.empty() && has_room_for_edges())
    stage_progress(std::string{*changed_edges_.begin()});
  for (auto& [name, value] : std::exchange(staged_progress_, {}))
    x.commands.emplace_back(
      put_command{document_kind::monitor, std::string{edge_progress_prefix} + name, std::move(value), std::nullopt});
  first.merge(std::exchange(staged_alerts_, {}));
  staged_bytes_ = 0;
}

bool health_book::has_room_for_edges() const {
  return staged_alerts_.size() < replayed_alerts_per_entry && staged_bytes_ < progress_bytes_per_entry;
}

// -- requests ------------------------------------------------------------------

bool health_book::replay(const edge_watch_request& x, timestamp now) {
  forget_removed_edges(now);
  auto* node = edges_.find(x.node);
  if (node == nullptr)
    return true;
  if (!has_room_for_edges())
    return false;
  see_edge(*node, now);
  auto& progress = node->progress;
  const auto applied = progress.sequence;
  const auto changed_before = alerts_.changed().size();
  auto next = x.changes.begin();
  for (; next != x.changes.end() && alerts_.changed().size() < changed_before + replayed_alerts_per_entry; ++next)
    if (next->sequence > progress.sequence) {
      progress.sequence = next->sequence;
      apply_change(*node, *next, now);
    }
  if (progress.sequence != applied)
    stage_progress(x.node);
  return next == x.changes.end();
}

caf::expected<watch_orders> health_book::hear(const edge_watch_request& x, timestamp now) {
  forget_removed_edges(now);
  auto* node = edges_.find(x.node);
  if (node == nullptr)
    return make_error(ec::not_found, "there is no edge node \"" + x.node + '"', "/node");
  see_edge(*node, now);
  auto orders = edges_.orders_for(*node, x.orders);
  if (auto current = x.current)
    take_current(*node, *current, orders.version, now);
  return orders;
}

void health_book::apply_change(edge_book::node& node, const edge_status_change& x, timestamp now) {
  const auto& name = node.record.node;
  const auto time = std::min(std::max(x.time, node.progress.changed_at), now);
  const auto is_late = !node.record.online || time < node.record.since || now - time > late_after;
  node.progress.changed_at = time;
  edge_book::note_report(node, is_late, now);
  std::vector<resource_book::key> touched;
  auto usage = usage_of_edge(name);
  for (size_t i = 0; i < std::min(x.report.resources.size(), max_edge_resources); ++i) {
    auto state = x.report.resources[i];
    if (!admit(node, state, usage))
      continue;
    for (const auto* alert : alerts_.of_resource(state.resource_type, state.resource_id))
      alerts_.look_at(alert->record.id, time);
    evaluate_on_edge(state, usage, time);
    touched.emplace_back(state.resource_type, state.resource_id);
  }
  for (const auto& key : x.report.gone)
    if (resources_.of_node(name).contains(key))
      lose_on_edge(node, key, time);
  for (const auto& [type, id] : touched)
    for (const auto* alert : alerts_.of_resource(type, id))
      settle_debt(*alert, is_late, time);
  for (size_t i = 0; i < std::min(x.repairs.size(), max_edge_repair_steps); ++i)
    repairs_.take_from_edge(alerts_, name, x.repairs[i], time);
}

// Receivers hear of an incident that ended before the cluster learned of it, unless it was silenced throughout.
void health_book::settle_debt(const kept_alert& x, bool is_late, timestamp time) {
  const auto& record = x.record;
  if (x.is_open() && is_late && record.started_at == time)
    alerts_.owe_notification(record.id);
  else if (!x.is_open() && !x.memory.owed.empty() && silences_.covering(record, record.started_at) &&
           silences_.covering(record, time))
    alerts_.edit(record.id).memory.owed.clear();
}

void health_book::take_current(edge_book::node& node, const watch_report& x, uint64_t orders, timestamp now) {
  const auto& name = node.record.node;
  edge_book::note_report(node, false, now);
  auto missing = resources_.of_node(name);
  auto usage = usage_of_edge(name);
  auto is_news = false;
  for (size_t i = 0; i < std::min(x.resources.size(), max_edge_resources); ++i) {
    auto state = x.resources[i];
    missing.erase({state.resource_type, state.resource_id});
    const auto* known = resources_.find(state.resource_type, state.resource_id);
    if (known != nullptr && state.checked_at < known->state.checked_at &&
        state.checked_at > known->state.checked_at - overtaken_for)
      continue; // a request of the node's previous session, which a status change has overtaken
    if (!admit(node, state, usage))
      continue;
    is_news = is_news || known == nullptr || status_differs(known->state, state);
    evaluate_on_edge(state, usage, now);
  }
  if (x.all && x.orders == orders)
    for (const auto& key : missing)
      is_news = lose_on_edge(node, key, now) || is_news;
  if (is_news) {
    node.progress.changed_at = now;
    changed_edges_.insert(name);
  }
}

// -- resources -----------------------------------------------------------------

health_book::edge_usage health_book::usage_of_edge(const std::string& name) const {
  edge_usage result;
  for (const auto& [type, id] : resources_.of_node(name)) {
    result.metrics += resources_.find(type, id)->state.readings.size();
    result.alerts += alerts_.count_open(type, id);
  }
  return result;
}

// False: the node was not given this monitor, the resource is not its own, or it has too many.
bool health_book::admit(const edge_book::node& node, resource_state& x, const edge_usage& usage) const {
  const auto& name = node.record.node;
  const auto* monitor = monitors_.find(x.monitor);
  if (!edges_.is_assigned(node, x.monitor) || monitor->paused || name_of(monitor->kind) != x.resource_type ||
      !make_edge_resource(x, name))
    return false;
  const auto* known = resources_.find(x.resource_type, x.resource_id);
  if (known != nullptr ? known->pushed || known->state.node != name
                       : resources_.of_node(name).size() >= max_edge_resources)
    return false;
  add_pushed_readings(x);
  auto replaced = known != nullptr ? known->state.readings.size() : 0;
  return usage.metrics - replaced + x.readings.size() <= max_edge_metrics;
}

void health_book::evaluate_on_edge(const resource_state& x, edge_usage& usage, timestamp time) {
  const auto* known = resources_.find(x.resource_type, x.resource_id);
  auto replaced = known != nullptr ? known->state.readings.size() : 0;
  if (!resources_.take(x))
    return;
  usage.metrics = usage.metrics - replaced + x.readings.size();
  if (options_.board)
    options_.board->set(x);
  usage.alerts -= alerts_.count_open(x.resource_type, x.resource_id);
  auto terms = terms_of(x);
  terms.most_open = max_edge_alerts - std::min(usage.alerts, max_edge_alerts);
  alerts_.see(x, terms, time);
  usage.alerts += alerts_.count_open(x.resource_type, x.resource_id);
}

// The node no longer has the resource. False: it stays, because the alerts of a paused monitor stay open.
bool health_book::lose_on_edge(const edge_book::node& node, const resource_book::key& x, timestamp time) {
  const auto& name = resources_.find(x.first, x.second)->state.monitor;
  auto is_assigned = edges_.is_assigned(node, name);
  if (is_assigned && monitors_.find(name)->paused && alerts_.has_open(x.first, x.second))
    return false;
  forget(x,
         is_assigned ? title_of(x.first, x.second) + " no longer exists"
                     : "the monitor no longer runs on " + title_of("node", node.record.node),
         time);
  return true;
}

// -- alerts about the nodes ----------------------------------------------------

void health_book::see_edge(edge_book::node& node, timestamp now) {
  node.heard = now;
  node.evaluated_at = {};
  if (!alerts_.of_resource("node", node.record.node).empty())
    see_absence(node, std::nullopt, now);
}

void health_book::see_edge_metric(const std::string& name, metric_reading x, timestamp now) {
  resource_state state;
  state.monitor = "node";
  state.resource_type = "node";
  state.resource_id = name;
  state.node = x.metric == report_age_metric ? options_.node : name; // that observes it
  state.checked_at = x.time = now;
  resource_terms terms;
  terms.group = title_of("node", name);
  terms.on_edge = state.node == name;
  alerts_.see(state, x, terms, now);
}

void health_book::see_absence(const edge_book::node& node, std::optional<timestamp> since, timestamp now) {
  metric_reading age;
  age.metric = report_age_metric;
  age.value = std::chrono::floor<std::chrono::seconds>(now - since.value_or(now)).count();
  age.unit = "s";
  age.limits.critical = node.record.terms.offline.count();
  age.status = since ? health_status::critical : health_status::healthy;
  if (since)
    age.note = "the edge node has been offline for longer than its allowance";
  see_edge_metric(node.record.node, std::move(age), now);
}

void health_book::see_dropped(edge_book::node& node, timestamp now) {
  auto& progress = node.progress;
  auto more = node.record.dropped > progress.dropped;
  if (!more && (!progress.dropped_at || now - *progress.dropped_at < dropped_alert_lasts))
    return;
  metric_reading count;
  count.metric = "dropped_entries";
  count.value = more ? static_cast<double>(node.record.dropped - progress.dropped) : 0;
  count.limits.warning = 1;
  count.status = more ? health_status::degraded : health_status::healthy;
  if (more)
    count.note = "the node's outbox was full, so its history has gaps; raise edge.outbox-mb on the node";
  progress.dropped = node.record.dropped;
  progress.dropped_at = more ? std::optional{now} : std::nullopt;
  changed_edges_.insert(node.record.node);
  see_edge_metric(node.record.node, std::move(count), now);
}

// All of them follow from the node's document, so they need no state of their own.
void health_book::see_conditions(const edge_record& x, timestamp now) {
  const auto open = alerts_.of_resource("node", x.node);
  auto see = [&](const char* metric, double value, double limit, health_status bad, const char* note) {
    const auto known = std::ranges::find_if(open, [&](const auto* y) { return y->record.metric == metric; });
    const auto status = value >= limit ? bad : health_status::healthy;
    if (known == open.end() ? status == health_status::healthy
                            : (*known)->seen == status && (status != health_status::healthy || !(*known)->is_open()))
      return;
    metric_reading reading;
    reading.metric = metric;
    reading.value = value;
    (bad == health_status::critical ? reading.limits.critical : reading.limits.warning) = limit;
    reading.status = status;
    reading.note = status == bad ? note : "";
    see_edge_metric(x.node, std::move(reading), now);
  };
  const auto offset = std::chrono::round<std::chrono::seconds>(std::chrono::abs(x.clock_offset));
  see("clock_offset_s", static_cast<double>(offset.count()), wrong_clock_seconds, health_status::degraded,
      "the node's clock is wrong; set up time synchronization on it");
  see("cloned", is_cloned(x, now) ? 1 : 0, 1, health_status::critical,
      "two machines use this node's credential, and one of them is refused; delete node.edge in the data directory of "
      "the copy, and let it join under its own name");
  see("disk_full", x.disk_full ? 1 : 0, 1, health_status::critical,
      "the disk of the node's data directory is full, so it skips scheduled runs; free some space, for example with "
      "`overwatch run`");
}

// Only a request resolves the alert of an overdue node, so a new leader neither ends nor repeats it.
void health_book::look_at_edges(timestamp now) {
  if (now >= edges_passed_at_ && now - edges_passed_at_ < std::chrono::seconds{1})
    return;
  edges_passed_at_ = now;
  for (auto& [name, node] : edges_.all()) {
    node.acknowledged.clear();
    see_dropped(node, now);
    see_conditions(node.record, now);
    auto since = edges_.overdue_since(node, now);
    if (!since || now - node.evaluated_at < overdue_interval)
      continue;
    if (node.evaluated_at == timestamp{})
      changed_edges_.insert(name); // its document lets the next leader notice its removal
    node.evaluated_at = now;
    see_absence(node, since, now);
  }
  for (const auto& id : alerts_.active()) {
    const auto& record = alerts_.find(id)->record;
    auto* node = record.state == alert_state::acknowledged ? edges_.find(record.node) : nullptr;
    if (node == nullptr)
      continue;
    auto& what = node->acknowledged.emplace_back();
    what.monitor = record.monitor;
    what.resource_id = record.resource_id;
    what.metric = record.metric;
  }
}

bool health_book::is_stale(const kept_alert& x, timestamp now) const {
  return x.memory.on_edge && !edges_.is_current(x.record.node, now);
}

} // namespace overwatch
